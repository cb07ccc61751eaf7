"""List the checks of a test, without any student's code.

Every student must get the same list, or an answer could remove the checks that it would fail. A
cell with `check` is run once with `Unknown` in place of the student's names. If that is not
possible, or if the cell has no `check`, it earns all points or none, as in nbgrader. Its visible
and its hidden part are then one check each.
"""

import builtins
import io
import random
import re
import sys
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, chdir, contextmanager, redirect_stdout, suppress
from copy import deepcopy
from tempfile import TemporaryDirectory
from types import CodeType
from typing import Any

from k8sedu.homework.assignment.checking import (
    Answer,
    Claim,
    IndirectCall,
    intercepting_checks,
)
from k8sedu.homework.assignment.direct_calls import direct_call
from k8sedu.homework.assignment.judging import Judge
from k8sedu.homework.assignment.rewriting import COMPARED, IDENTICAL
from k8sedu.homework.assignment.scopes import LiveTest
from k8sedu.homework.sandbox.inside.shared_containers import is_changeable
from k8sedu.language import Words

type Key = tuple[int, str, int]
"""The line of a check, its label, and the number of times that both have occurred."""

LABELS = {
    False: Words("the tests in {}", "{} 中的测试"),
    True: Words("the hidden tests in {}", "{} 中的隐藏测试"),
}
WRITES = re.compile(r"""\b(?:write\w*|to_csv|save\w*|mkdir|makedirs|unlink)\(|["'][wa]b?["']\)""")
OPERATORS = "add sub mul truediv floordiv mod pow matmul and or"


class Passes(Judge):
    """Accepts True, the value of a test that ran to its end. Any other value is the fault."""

    def fault(self, value: Any) -> str:
        """Return the reason."""
        return "" if value is True else str(value)


class Unknown:
    """A placeholder for a student's value. Operations return it again; a condition on it fails."""

    def _return_self(self, *_: Any, **__: Any) -> Unknown:
        return self

    def _refuse_operation(self, *_: Any) -> Any:
        raise TypeError("the checks depend on a student's value")

    def __getattr__(self, name: str) -> Unknown:
        return self._refuse_operation() if name.startswith("_") else self

    __call__ = __getitem__ = __setitem__ = __neg__ = _return_self
    __bool__ = __len__ = __iter__ = __repr__ = __format__ = __eq__ = _refuse_operation
    __hash__ = None  # type: ignore[assignment]  # it must not be a key of a dict


for _name in OPERATORS.split():
    setattr(Unknown, f"__{_name}__", Unknown._return_self)
    setattr(Unknown, f"__r{_name}__", Unknown._return_self)


class _Builtins(dict[str, Any]):
    def __missing__(self, _: str) -> Unknown:
        return Unknown()


def outline(
    name: str, live: LiveTest, namespace: Mapping[str, Any]
) -> tuple[tuple[Claim, ...], tuple[bool, ...], tuple[tuple[str, float], ...], bool]:
    """Return the checks of a test, whether each is hidden, its calls of `earned`, and whether it
    earns all points or none.

    Raises:
        Exception: the test fails, although it has only direct calls and needs no student's value.
    """
    if live.calls and not live.patched:
        *_, visible_code, whole_code = live.drafts
        has_hidden_part = True in live.parts
        # If the test is not direct, grading the instructor's solution reports any real errors.
        ignored_errors = () if live.direct else (Exception,)
        with suppress(*ignored_errors), _use_scratch_folder(live):
            claims, earned = _record_checks(live, whole_code, namespace)
            visible_claims = claims
            if has_hidden_part:
                visible_claims, _ = _record_checks(live, visible_code, namespace)
            for index, claim in enumerate(claims.values()):
                claim.call.test = f"{name} {index}"
            hidden = tuple(key not in visible_claims for key in claims)
            return tuple(claims.values()), hidden, earned, False
    parts = []
    for index, is_hidden in enumerate(live.parts):
        label = LABELS[is_hidden].in_().format(name)
        parts.append(Claim(label, IndirectCall(name, name, (), test=f"{name} {index}"), Passes()))
    return tuple(parts), live.parts, (), True


def key_of(claim: Claim, counts: Counter[tuple[int, str]]) -> Key:
    """Return the key of the next check in a run of a cell, and count it."""
    counts[claim.line, claim.label] += 1
    return claim.line, claim.label, counts[claim.line, claim.label]


def copy_mutable_values(namespace: Mapping[str, Any]) -> dict[str, Any]:
    """Return the names with a copy of the parameters and other data, which a test may change."""
    names = dict(namespace)
    copies: dict[int, Any] = {}
    for name, value in namespace.items():
        if name == "given" or (is_changeable(value) and name != "__builtins__"):
            with suppress(TypeError):  # a list of modules, for example
                names[name] = deepcopy(value, copies)
    return names


@contextmanager
def fixed_random_seed(live: LiveTest) -> Iterator[None]:
    """Give a test the same random numbers for every student."""
    state = random.getstate()
    random.seed(live.whole.co_filename)
    if live.uses_numpy:
        with suppress(ImportError):
            __import__("numpy.random")
            sys.modules["numpy.random"].seed(random.getrandbits(32))
    try:
        yield
    finally:
        random.setstate(state)


@contextmanager
def _use_scratch_folder(live: LiveTest) -> Iterator[None]:
    """Keep the files that a test may write out of the instructor's folder."""
    with ExitStack() as stack:
        if WRITES.search(live.source):
            stack.enter_context(chdir(stack.enter_context(TemporaryDirectory(prefix="k8sedu-"))))
        yield


def call_of(claim: Claim, live: LiveTest, names: Mapping[str, Any]) -> Answer:
    """Return the call in a check's lambda: a direct one with its arguments, or else its text."""
    text, name = live.calls.get(claim.line, ("", ""))
    call = direct_call(claim.written_call, live.direct, names) if live.direct else None
    if call is None:
        return IndirectCall(text, name or text, None if text == name else ())
    if claim.judge.batch:
        call = Answer(call.name, (claim.judge.batch,))
    call.is_labelled = call.is_labelled or claim.judge.reads_labels
    return call


def _record_checks(
    live: LiveTest, code: CodeType, namespace: Mapping[str, Any]
) -> tuple[dict[Key, Claim], tuple[tuple[str, float], ...]]:
    """Run a test without making its calls, and return its checks and its calls of `earned`."""
    disabled = dict.fromkeys(("__forget__", "__seeded__", COMPARED, "eval", "exec"), Unknown())
    tools = {
        IDENTICAL: lambda left, right, expects_same: (left is right) == expects_same,
    }
    names = copy_mutable_values(namespace) | {
        "__builtins__": _Builtins(vars(builtins) | disabled | tools)
    }
    claims: list[Claim] = []

    def record_claim(claim: Claim) -> None:
        claims.append(claim._replace(call=call_of(claim, live, names)))

    with redirect_stdout(io.StringIO()), fixed_random_seed(live):
        for earlier_code in live.drafts[:-2]:
            with suppress(Exception):
                exec(earlier_code, names)  # the instructor's own code
        for name in live.owned:
            names.pop(name, None)
        with intercepting_checks(record_claim) as ledger:
            exec(code, names)  # the instructor's own test
    counts: Counter[tuple[int, str]] = Counter()
    return {key_of(claim, counts): claim for claim in claims}, tuple(ledger.earned)
