"""Name the tests in which a student's code could learn an expected value or influence the verdict.

Most of them show when the instructor's solution runs, because it is the first to need a student's
own comparison (`conversation`). The others show in the text of a test.
"""

import re
from collections.abc import Collection, Iterator

from k8sedu.homework.assignment.assignment import REFERENCE, Assignment
from k8sedu.homework.assignment.scopes import LOADS_CODE, RUNS_TEXT, LiveTest
from k8sedu.homework.assignment.split import checks
from k8sedu.homework.marking.conversation import OUT_OF_ORDER
from k8sedu.homework.proxies.link import CHANGES, RAISES, TEST_FILE_PREFIX, Site, Sites
from k8sedu.homework.proxies.proxies import ARITHMETIC

OPENS = re.compile(
    r"""(?<!def )\b(?:open|read_\w+|loadtxt|np\.load|imread)\(\s*(?:f["']|[^"'\s)])"""
)
"""Matches a call that opens a file whose name is not a plain string, such as `open(path)`."""
EVALUATES = re.compile(r"(?<![\w.])(?:eval|exec)\(")
COMMAND = re.compile(r"\s*(?:\w+ *= *)?(?:![^=]|%%(?:bash|sh|script)|%run)")
"""Matches IPython's ways to run a program, such as `files = !ls` or `%%bash`."""
INPUT_OPERATORS = frozenset(
    f"__{side}{name}__" for name in ARITHMETIC if name != "sub" for side in ("", "r", "i")
)
"""Operators whose other operand is an input, as in `vector * 2`."""


def weak_tests(assignment: Assignment, sites: Sites) -> list[str]:
    """Return one sentence for each cause in each test cell."""
    first_lines: dict[tuple[str, str], int] = {}
    """(test cell, message) → the first line to which the message applies."""
    for site in sorted(sites):
        if site.lines and site.operation not in {*INPUT_OPERATORS, RAISES}:
            name, line = _locate_in_test(site)
            first_lines.setdefault((name, _describe_operation(site.operation)), line)
    for name, split in assignment.splits.items():
        if split.live and not split.live.direct:
            for line, message in _scan_source(split.live):
                first_lines.setdefault((name, message), line)
    order = [*assignment.splits]
    places_in_order = sorted(
        first_lines, key=lambda key: order.index(key[0]) if key[0] in order else -1
    )
    return [
        f"{name}, line {first_lines[name, message]} {message}" for name, message in places_in_order
    ]


def describe_doubts(assignment: Assignment, doubts: Sites, tests: Collection[str]) -> list[str]:
    """Return a sentence for each reason why Python might judge one of these tests differently."""
    sentences = []
    for site in sorted(doubts):
        name, _ = _locate_in_test(site)
        reason = site.operation
        # `check("q1")` lets students run checks again, so their order is no surprise.
        if name in tests and (reason != OUT_OF_ORDER or assignment.splits[name].is_strict):
            sentences.append(f"Jupyter may give another verdict: {name} {reason}")
    return list(dict.fromkeys(sentences))


def find_all_or_nothing_cells(assignment: Assignment) -> list[str]:
    """Return the cells with `check` that earn all points or none, because their checks cannot be
    listed without an answer.
    """
    names = assignment.namespace(student=REFERENCE[0], seed=REFERENCE[1])
    live_splits = (split for split in assignment.splits.values() if split.live and split.live.calls)
    return [split.name for split in live_splits if checks(split, names).is_strict]


def _locate_in_test(site: Site) -> tuple[str, int]:
    """Return the test cell and the line of a site's outermost call, if it has one."""
    if not site.lines:
        return "", 0
    file, line = site.lines[-1]
    return file[len(TEST_FILE_PREFIX) : -1], line  # the file name is "<test NAME>"


def _describe_operation(operation: str) -> str:
    if operation == CHANGES:
        return (
            "lets the student's code change the test's data; write expected values out, or compute"
            " them before the call"
        )
    return (
        f"hands a value to the method {operation} of a student's object, which can read it and"
        " return any result; to prevent that, compare attributes or plain values"
    )


def _scan_source(live: LiveTest) -> Iterator[tuple[int, str]]:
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
            message = (
                "opens a file outside the sandbox; if an answer supplies the name, write it out"
            )
            yield number, message
        if COMMAND.match(code):
            yield number, "is a shell command, which does not run in a test; use Python instead"
        if names := sorted(live.varying.intersection(re.findall(r"\w+", code))):
            yield (
                number,
                f"reads {names[0]!r} from the student's notebook, where it can be changed, because"
                " it is random or has a state; create it in the test or in the cell setup",
            )
