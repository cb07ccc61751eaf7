"""Name the tests in which a student's code could learn an expected value or influence the verdict.

Most of them show when the instructor's solution runs, because it is the first to need a student's
own comparison (`conversation`). The others show in the text of a test.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator

from k8sedu.homework.assignment.assignment import REFERENCE, Assignment
from k8sedu.homework.assignment.scopes import LOADS_CODE, RUNS_TEXT, Live
from k8sedu.homework.assignment.split import checks
from k8sedu.homework.marking.conversation import OUT_OF_ORDER
from k8sedu.homework.proxies.link import CHANGES, RAISES, TEST, Sites
from k8sedu.homework.proxies.proxies import ARITHMETIC

OPENS = re.compile(
    r"""(?<!def )\b(?:open|read_\w+|loadtxt|np\.load|imread)\(\s*(?:f["']|[^"'\s)])"""
)
EVALUATES = re.compile(r"(?<![\w.])(?:eval|exec)\(")
COMMAND = re.compile(r"\s*(?:\w+ *= *)?(?:![^=]|%%(?:bash|sh|script)|%run)")
INPUTS = frozenset(
    f"__{side}{name}__" for name in ARITHMETIC if name != "sub" for side in ("", "r", "i")
)
"""Operators whose other operand is an input, as in `vector * 2`."""


def weak_tests(assignment: Assignment, sites: Sites) -> list[str]:
    """Return one sentence for each cause in each test cell."""
    found: dict[tuple[str, str], int] = {}
    for site in sorted(sites):
        places = [(file[len(TEST) : -1], line) for file, line in site.lines]
        if places and site.operation not in {*INPUTS, RAISES}:
            found.setdefault((places[-1][0], _of_operation(site.operation)), places[-1][1])
    for name, split in assignment.splits.items():
        for line, says in _in_the_text(split.live) if split.live and not split.live.direct else ():
            found.setdefault((name, says), line)
    order = [*assignment.splits]
    places_in_order = sorted(found, key=lambda key: order.index(key[0]) if key[0] in order else -1)
    return [f"{name}, line {found[name, says]} {says}" for name, says in places_in_order]


def describe_doubts(assignment: Assignment, doubts: Sites, tests: Collection[str]) -> list[str]:
    """Return a sentence for each reason why Python might judge one of these tests differently."""
    sentences = []
    for lines, says in sorted(doubts):
        name = lines[-1][0][len(TEST) : -1] if lines else ""
        # `check("q1")` lets students run checks again, so their order is no surprise.
        if name in tests and (says != OUT_OF_ORDER or assignment.splits[name].is_strict):
            sentences.append(f"Jupyter may give another verdict: {name} {says}")
    return list(dict.fromkeys(sentences))


def without_partial_credit(assignment: Assignment) -> list[str]:
    """Return the cells with `check` that earn all points or none, because their checks cannot be
    listed without an answer.
    """
    names = assignment.namespace(student=REFERENCE[0], seed=REFERENCE[1])
    found = (split for split in assignment.splits.values() if split.live and split.live.calls)
    return [split.name for split in found if checks(split, names).is_strict]


def _of_operation(operation: str) -> str:
    if operation == CHANGES:
        return (
            "lets the student's code change the test's data; write expected values out, or compute"
            " them before the call"
        )
    return (
        f"hands a value to the method {operation} of a student's object, which can read it and"
        " return any result; to prevent that, compare attributes or plain values"
    )


def _in_the_text(live: Live) -> Iterator[tuple[int, str]]:
    for number, line in enumerate(live.source.split("\n"), 1):
        code = line.partition("#")[0]
        if word := RUNS_TEXT.search(code) or LOADS_CODE.search(code):
            yield (
                number,
                f"uses {word[0]} outside the sandbox, where it must never get a student's text or"
                " file",
            )
        if EVALUATES.search(code):
            yield (
                number,
                "runs text as code; that happens in the sandbox, where students can read it",
            )
        if OPENS.search(code):
            says = "opens a file outside the sandbox; if an answer supplies the name, write it out"
            yield number, says
        if COMMAND.match(code):
            yield number, "is a shell command, which does not run in a test; use Python instead"
        if names := sorted(live.varying.intersection(re.findall(r"\w+", code))):
            yield (
                number,
                f"reads {names[0]!r} from the student's notebook, where it can be changed, because"
                " it is random or has a state; create it in the test or in the cell setup",
            )
