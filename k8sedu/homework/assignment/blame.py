"""Charge each difference from a model to the rule that causes it.

The inputs for one rule often need others, too: a history that revokes a lease may also renew it. If
all wrong results of a rule come from inputs that need another rule, and that rule fails on its own,
only that rule is blamed. The first rule then passes if it has enough inputs without the other one.

>>> renew = Results("leases", "renew", "renewals", [Result({"renew"}, None)])
>>> mixed = [Result({"revoke"}, "[]"), Result({"revoke"}, "[1]"), Result({"revoke", "renew"}, None)]
>>> corrected_faults([renew, Results("leases", "revoke", "revocations", mixed)])
{1: ''}

Any bug at all fails the most basic rule, so a failure alone does not show that a rule's hint fits.
`classify_faults` looks for evidence, and without it a student gets only the failing input.

Left out: a mistake that shows only where two rules meet. Both of them fail.
"""

from collections.abc import Hashable, Sequence, Set
from typing import NamedTuple

from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.language import Words

BLOCKED = Words(
    "cannot pass while “{}” fails, because its inputs need that rule, too",
    "它的输入也要用到“{}”这条规则，请先改正那一项",
)


WITHOUT_HINT = frozenset(
    (Kind.BLOCKED, Kind.MALFORMED, Kind.NOT_CHECKED, Kind.TIMEOUT, Kind.UNFORESEEN)
)
"""The faults that the hint of their check does not describe."""


class Result(NamedTuple):
    """What a function has done with one input."""

    rules: Set[str]
    """The rules that the input exercises."""
    answer: str | None
    """The value as text, or None if it is wrong."""
    is_malformed: bool = False
    """True if the function raised an error, or returned something unlike the model's answers."""


class Results(NamedTuple):
    """The results for the inputs of a rule that has failed."""

    exam: Hashable
    """Only the rules of one exam can explain each other's differences."""
    rule: str
    label: str
    results: Sequence[Result]
    """The simplest input comes first."""
    other_rules: Set[str] = frozenset()
    """The remaining rules of the exam."""
    is_explained: bool | None = None
    """Whether the rule's hint describes the first wrong result, or None if the rule cannot say."""

    def fails_without(self, rules: Set[str]) -> bool:
        """Return True if a result is wrong although its input needs no other of these rules."""
        others = rules - {self.rule}
        return any(
            result.answer is None and others.isdisjoint(result.rules) for result in self.results
        )


def corrected_faults(checks: Sequence[Results | None], *, may_pass: bool = True) -> dict[int, str]:
    """Return the index of each check that fails only because of other rules, with its new fault.
    The fault is empty if the check now passes.
    """
    failed = {index: check for index, check in enumerate(checks) if check is not None}
    corrected = {}
    for index, check in failed.items():
        peers = [peer for peer in failed.values() if peer.exam == check.exam]
        failed_rules = {peer.rule for peer in peers}
        culprits = {peer.rule: peer.label for peer in peers if peer.fails_without(failed_rules)}
        if check.rule in culprits or check.fails_without(culprits.keys()):
            continue
        answers = {
            result.answer
            for result in check.results
            if check.rule in result.rules and result.rules.isdisjoint(culprits)
        }
        first_wrong = next(result for result in check.results if result.answer is None)
        label = next(label for rule, label in culprits.items() if rule in first_wrong.rules)
        # A function that always returns the same value would get a single answer right.
        passes = may_pass and len(answers) > 1
        corrected[index] = "" if passes else Remark(BLOCKED.in_().format(label), Kind.BLOCKED)
    return corrected


def classify_faults(checks: Sequence[Results | None]) -> dict[int, Kind]:
    """Return the place of each rule that has failed, with the kind of its fault."""
    failed = {index: check for index, check in enumerate(checks) if check is not None}
    kinds = {}
    for index, check in failed.items():
        failed_rules = {peer.rule for peer in failed.values() if peer.exam == check.exam}
        kinds[index] = _classify_fault(check, failed_rules)
    return kinds


def _classify_fault(check: Results, failed_rules: Set[str]) -> Kind:
    if check.is_explained is not None:
        return Kind.OTHER if check.is_explained else Kind.UNFORESEEN
    first_wrong = next(result for result in check.results if result.answer is None)
    # If another rule passes, the function works until this rule comes in. If there is no other
    # rule, the hint is about the whole question.
    if check.other_rules - failed_rules or not check.other_rules:
        return Kind.MALFORMED if first_wrong.is_malformed else Kind.OTHER
    # A misconception gets ordinary inputs right. Even a constant would get one answer right.
    right_answers = {result.answer for result in check.results} - {None}
    is_near_miss = len(right_answers) > 1 and not first_wrong.is_malformed
    return Kind.OTHER if is_near_miss else Kind.UNFORESEEN


def select_hint(fault: str, hint: str) -> str:
    """Return the hint of a check, unless the check passes or the hint would mislead."""
    return hint if fault and kind_of(fault) not in WITHOUT_HINT else ""


def is_blocked(fault: str) -> bool:
    """Return True if a check fails because of another rule, so that its own hint would mislead."""
    return kind_of(fault) is Kind.BLOCKED
