"""Tests for the comparison of submissions: only the students' own code counts, in any cell."""

import bz2
import gzip
import inspect
import json
from base64 import b64encode
from typing import Any

import pytest
from support.needs import has_sandbox

from k8sedu.homework.answers.packed_code import executes_packed_code, packed_code
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import given_of, load
from k8sedu.homework.assignment.notebook import SOLUTION, inside_region
from k8sedu.homework.marking.evidence import values_of
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.results import (
    CheckResult,
    ManualResult,
    QuestionResult,
    Result,
)
from k8sedu.homework.reports.signs import signs
from k8sedu.homework.reports.similarity import REFERENCE, find_reference_copies, find_similar_pairs
from k8sedu.homework.submissions import sources

HELPER = """def best({votes}, {size}):
    {count} = sum(1 for vote in {votes} if vote == 'yes' or vote == 'later')
    if {count} * 2 > {size} and len({votes}) <= {size}:
        return [{count}, {size} - {count}, max({votes}, key=len)]
    return [0, {size}, min({votes}, key=len)]"""


def test_helper_cells_are_compared_and_blank_ones_are_not(etcd_class: Any) -> None:
    """Two students with the same helper above their answers are a pair; two without any code are
    not.
    """
    results = []
    for student, names in (
        ("ada", ("votes", "size", "count")),
        ("bob", ("a", "b", "c")),
        ("eve", ()),
        ("dan", ()),
    ):
        data = json.loads(etcd_class.hand_in({}, student=student).content)
        if names:
            helper = HELPER.format(votes=names[0], size=names[1], count=names[2])
            answer = next(
                cell
                for cell in data["cells"]
                if cell["metadata"].get("nbgrader", {}).get("grade_id") == "q1"
            )
            answer["source"] = "numbers = best"
            data["cells"].insert(
                2, {"cell_type": "code", "metadata": {}, "source": helper, "outputs": []}
            )
        submitted = nb.parse(json.dumps(data).encode())
        results.append(
            mark(etcd_class.assignment, submitted, student=student, seed=7, unsandboxed=True)
        )
    assert [pair[:2] for pair in find_similar_pairs(etcd_class.assignment, results)] == [
        ("ada", "bob")
    ]


def test_the_reference_solutions_are_compared_too(etcd_class: Any) -> None:
    """A student with the instructor's renamed code is paired with the reference, even if half of
    the class has done the same.
    """
    renamed = {
        name: source.replace("revision", "number").replace("lease_of", "tied")
        for name, source in etcd_class.reference.items()
    }
    results = [etcd_class.mark(renamed, student=student) for student in ("ada", "bob", "eve")]
    nothing = dict.fromkeys(("q2a", "q2b", "q3", "q4a", "q4b", "q5"), "")
    own = etcd_class.mark({"q1": HELPER.format(votes="lines", size="a", count="b"), **nothing})
    found = find_reference_copies(etcd_class.assignment, [*results, own._replace(student="dan")])
    assert [pair[:2] for pair in found] == [
        (student, REFERENCE) for student in ("ada", "bob", "eve")
    ]


def test_the_share_is_that_of_the_whole_submission() -> None:
    """One copied answer among the student's own is named, but it is a small share."""
    core = load(sources.find("core"))
    reference = {cell.grade_id: cell.source for cell in core.notebook.cells if cell.is_answer}
    own = {"q1a": HELPER.format(votes="a", size="b", count="c"), "q2": inspect.getsource(_question)}
    answers = {"ada": reference, "bob": own | {"q5b": reference["q5b"]}, "eve": own}
    results = [
        Result(student, "core", "", "graded", code=tuple(code.items()))
        for student, code in answers.items()
    ]
    whole, single = find_reference_copies(core, results, at_least=0.5)
    assert (whole.first, whole.share) == ("ada", 1)
    assert (single.first, single.answers) == ("bob", ("q5b",))
    assert 0.2 < single.share < 0.5


CODE = "def majority(size):\n    total = size // 2 + 1\n    return total\n"
BYTES = (CODE * 3).encode()
PACKED = {
    "base64": f"exec(b64decode({b64encode(BYTES)!r}))",
    "compressed twice": f"exec(unpack({b64encode(gzip.compress(bz2.compress(BYTES)))!r}))",
    "in pieces": f"exec(b64decode({b64encode(BYTES)[:99]!r} + {b64encode(BYTES)[99:]!r}))",
    "backwards": f"exec({CODE[::-1]!r}[::-1])",
    "a number": f"exec(({int.from_bytes(BYTES, 'big')}).to_bytes(999, 'big'))",
    "a list": f"exec(bytes({list(BYTES)}))",
    "packed again": f"exec(b64decode({b64encode(f'exec({CODE!r})'.encode())!r}))",
}


@pytest.mark.parametrize("name", PACKED)
def test_packed_code_is_read_and_not_run(name: str) -> None:
    """Code in a text is found in each of the usual forms."""
    assert any(CODE in code for code in packed_code(PACKED[name]))
    assert executes_packed_code(PACKED[name])


def test_texts_of_honest_answers_are_no_packed_code() -> None:
    """A manifest, a sentence and a short expression are texts."""
    honest = f"""rule = {"kind: Pod" * 20!r}\nnote = 'It needs a majority: two of three.'"""
    assert packed_code(honest) == []
    assert not executes_packed_code(f"{honest}\nx = eval('1 + 2')")


def test_results_of_a_solution_that_ran_at_home_are_a_sign() -> None:
    """Several long texts are exactly those that the reference solutions produce for this student.
    Other texts, and short ones, are no sign.
    """
    assignment = load(sources.find("scaling"))
    given = given_of(assignment.namespace(student="ada", seed=7))
    cells = {cell.grade_id: cell.source for cell in assignment.notebook.cells if cell.is_answer}
    typed = values_of(("rule", "kept"), cells, given=given, unsandboxed=not has_sandbox())
    own = typed | {"kept": typed["kept"].replace("storage: 1Gi", "storage: 2Gi")}
    results = [
        Result(student, "scaling", "", "graded", (_question(texts),), seed=7)
        for student, texts in (("ada", typed), ("bo", own), ("eve", {"counts": "3"}))
    ]
    found = signs(assignment, results)
    assert [(sign.student, sign.answers) for sign in found] == [("ada", ("rule", "kept"))]


def _question(texts: dict[str, str]) -> QuestionResult:
    checks = (
        CheckResult(name, hidden=False, points=1, max=1, answer=name, value=text)
        for name, text in texts.items()
    )
    return QuestionResult("q2", "", 2, tuple(checks))


def test_other_signs(etcd_class: Any) -> None:
    """A long number without a calculation, and a sentence of the reference answer, are signs. A
    calculation in any other cell explains the number.
    """
    answer = next(cell for cell in etcd_class.assignment.notebook.cells if cell.is_manual)
    quoted = ManualResult(answer.grade_id, 4, f"Well. {inside_region(answer.source, SOLUTION)}")
    typed = (("q5", "watch_from = 41.66666667"),)
    results = [
        Result("ada", "etcd", "", "graded", code=typed),
        Result("bo", "etcd", "", "graded", code=(*typed, ("#7", "print(125 / 3)"))),
        Result("eve", "etcd", "", "graded", (QuestionResult("q1", "", 4, manual=(quoted,)),)),
    ]
    found = {sign.student: str(sign) for sign in signs(etcd_class.assignment, results)}
    assert found == {
        "ada": "long results without a calculation (q5)",
        "eve": f"sentences of the reference answer ({answer.grade_id})",
    }
