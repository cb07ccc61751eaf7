"""Judge the values that the sandbox has returned for one test cell, and award its points."""

import json
from typing import Any

from k8sedu.homework.assignment.blame import (
    classify_faults,
    corrected_faults,
    is_blocked,
    select_hint,
)
from k8sedu.homework.assignment.checking import Claim
from k8sedu.homework.assignment.constant_answers import (
    ObservedAnswer,
    as_text,
    find_constant_functions,
)
from k8sedu.homework.assignment.judging import Judge, Verdict, excerpt_of, judge_failure, verdict
from k8sedu.homework.assignment.sent_values import identify_arguments
from k8sedu.homework.assignment.split import Checks
from k8sedu.homework.marking.evidence import CallResult
from k8sedu.homework.marking.examined import key_of
from k8sedu.homework.marking.results import (
    CheckResult,
)
from k8sedu.homework.marking.volatile_text import strip_volatile_text
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.sandbox.inside.labelled_values import item_of
from k8sedu.language import Words

VALUE_MAX = 20_000
"""Maximum length of a stored value. Larger values are judged, but not stored with the result."""
CALL_MAX = 160


def judged_cell(asked: Checks, points: float, found: dict[str, CallResult]) -> list[CheckResult]:
    """Return the checks of one test cell. Checks that are written with assert earn all points or
    none.
    """
    verdicts = _judge_claims(asked, found)
    total_weight = sum(claim.weight for claim in asked.claims)
    forfeits_all = asked.is_strict and any(verdict.fault for verdict in verdicts)
    # As in nbgrader, a number in the cell's last line (`most`) gives partial credit.
    share = 1.0 if asked.most is None or not points else min(max(asked.most / points, 0), 1)
    results = []
    for claim, hidden, (fault, data, _) in zip(asked.claims, asked.hidden, verdicts, strict=True):
        # The visible checks of a released notebook may all have weight 0.
        max_points = points * claim.weight / total_weight if total_weight else 0.0
        value = excerpt_of(claim.judge, found[key_of(claim.call)].value)
        is_own = not is_blocked(fault)  # otherwise, another check has the picture
        stored_value = value if is_own and len(json.dumps(value)) <= VALUE_MAX else None
        earned = 0.0 if fault or forfeits_all else max_points * share
        result = CheckResult(
            label=claim.label,
            hidden=hidden,
            points=earned,
            max=max_points,
            fault=fault and strip_volatile_text(fault),
            hint=select_hint(fault, claim.hint),
            answer=_shorten_call(repr(claim.call)),
            value=stored_value,
            data=data,
        )
        results.append(result)
    return results


def _judge_claims(cell_checks: Checks, call_results: dict[str, CallResult]) -> list[Verdict]:
    """Return a verdict on each answer. All answers of a function that ignores its arguments are
    wrong.
    """
    verdicts = [
        _judge_claim(claim, call_results[key_of(claim.call)]) for claim in cell_checks.claims
    ]
    results = [verdict.results for verdict in verdicts]
    for index, kind in classify_faults(results).items():
        verdicts[index] = verdicts[index]._replace(fault=Remark(verdicts[index].fault, kind))
    for index, fault in corrected_faults(results).items():
        verdicts[index] = Verdict(fault)
    judged_claims = list(zip(cell_checks.claims, verdicts, cell_checks.hidden, strict=True))
    unearned_reasons = find_constant_functions(
        _summarize_answer(claim, call_results[key_of(claim.call)], verdict.fault, is_hidden=hidden)
        for claim, verdict, hidden in judged_claims
        # Calls that were never made would look like one constant, wrong answer.
        if kind_of(verdict.fault) is not Kind.NOT_CHECKED
    )
    # A check that has passed only thanks to the blame on another rule was not memorized.
    blocked_faults = corrected_faults(results, may_pass=False)
    for index, claim in enumerate(cell_checks.claims):
        if not verdicts[index].fault and claim.call.name in unearned_reasons:
            reason = Remark(unearned_reasons[claim.call.name].in_(), Kind.UNEARNED)
            verdicts[index] = Verdict(blocked_faults.get(index, reason))
    return verdicts


def _summarize_answer(
    claim: Claim, call_result: CallResult, fault: str, *, is_hidden: bool
) -> ObservedAnswer:
    name = "" if claim.call.arguments is None else claim.call.name
    answer = call_result.fault or as_text(call_result.value)
    return ObservedAnswer(
        function=name,
        arguments=identify_arguments(claim.call.arguments),
        answer=answer,
        is_right=not fault,
        is_hidden=is_hidden,
        weight=claim.weight,
    )


def _shorten_call(call: str) -> str:
    """Return the text of a call, shortened to fit in a sentence."""
    return call if len(call) <= CALL_MAX else f"{call[:CALL_MAX]} …)"


def _judge_claim(claim: Claim, call_result: CallResult) -> Verdict:
    """Return the judge's verdict on the value from the sandbox."""
    if call_result.fault:
        return judge_failure(claim.judge, call_result.fault)
    value = call_result.value
    for key in claim.call.path:
        try:
            value = item_of(value, key)
        except LookupError, ValueError, TypeError, AttributeError:
            text = Words(f"gave a value without the item {key!r}", f"给出的值没有 {key!r} 这一项")
            return Verdict(text.in_())
    return verdict(claim.judge, value)


def judged(judge: Judge, value: Any) -> str:
    """Return what a judge finds wrong with a value, or an empty string if it accepts the value."""
    return verdict(judge, value).fault
