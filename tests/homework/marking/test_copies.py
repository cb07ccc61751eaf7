"""A copy of a public solution is flagged, and a short or independent answer is not."""

import ast
import base64
import re
from unittest.mock import Mock

import pytest

from k8sedu.course.reader.copies import LessonsError
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import assemble, load
from k8sedu.homework.assignment.parts import part_of
from k8sedu.homework.marking import copies
from k8sedu.homework.marking.copies import find_copied_questions, flag_copies
from k8sedu.homework.marking.results import Result
from k8sedu.homework.remarks import Kind
from k8sedu.homework.reports.variants import make_variant
from k8sedu.homework.submissions.sources import find, list_built_in_assignments
from tests.homework.conftest import from_text, hand_in

OWN_NUMBERS = """
def numbers(lines):
    keys = {}
    revision = 1
    for line in lines:
        words = line.split()
        if words[0] == "put":
            revision += 1
            if words[1] in keys:
                keys[words[1]] = [keys[words[1]][0], revision, keys[words[1]][2] + 1]
            else:
                keys[words[1]] = [revision, revision, 1]
        elif words[1] in keys:
            revision += 1
            del keys[words[1]]
    return keys
"""
SIMILAR_NUMBERS = """
def numbers(lines):
    rev, keys = 1, {}
    for line in lines:
        op, key, *rest = line.split()
        if op == "put":
            rev += 1
            create, _, version = keys.get(key, [rev, 0, 0])
            keys[key] = [create, rev, version + 1]
        elif op == "delete" and key in keys:
            rev += 1
            del keys[key]
    return keys
"""
"""The natural answer has nearly the structure of the solution."""
SUMS = """
# Sums

## 1. Add

```python q1
def add(x):
    ### BEGIN SOLUTION
    return x + 1
    ### END SOLUTION
```

```python q1-tests 4 points
assert add(1) == 2
### BEGIN HIDDEN TESTS
assert add(-1) == 0
assert add(41) == 42
assert add(0.5) == 1.5
### END HIDDEN TESTS
```
"""
HIDDEN = "assert add(-1) == 0\nassert add(41) == 42\nassert add(0.5) == 1.5"


def read_solutions(assignment):
    cells = (cell for cell in assignment.notebook.cells if cell.is_answer)
    return {cell.grade_id: re.sub(r".*SOLUTION.*\n?", "", cell.source) for cell in cells}


@pytest.mark.parametrize("name", list_built_in_assignments())
def test_the_solutions_are_found_and_the_handout_is_not(name):
    """This holds for every assignment, also after a formatter has rewritten the code."""
    assignment = load(find(name))
    solutions = read_solutions(assignment)
    reformatted = [ast.unparse(ast.parse(code)) for code in solutions.values()]
    questions = {cell.question for cell in assignment.notebook.cells if cell.is_answer}
    assert set(find_copied_questions(assignment, list(solutions.values()))) == questions
    assert find_copied_questions(assignment, reformatted)
    assert not find_copied_questions(assignment, list(map(nb.visible, assignment.notebook.cells)))


@pytest.mark.parametrize(
    "disguise",
    [
        lambda code: code,
        lambda code: code.replace("found", "table").replace("revision", "counter"),
        lambda code: code.replace('"put"', "'put'").replace(":\n", ":  # my idea\n\n"),
        lambda code: code.replace("    return found", "    print(found)\n    return found"),
        lambda code: f"exec(b64decode({base64.b64encode(code.encode())!r}))",
    ],
)
def test_one_solution_of_about_ten_lines_is_evidence(disguise):
    """New names, comments, an added line and an encoding do not hide it."""
    etcd = load(find("etcd"))
    assert find_copied_questions(etcd, [disguise(read_solutions(etcd)["q1"])]) == ("q1",)


def test_an_independent_answer_and_a_short_one_are_not():
    """A short answer does not count even if it is the whole assignment."""
    etcd = load(find("etcd"))
    solutions = read_solutions(etcd)
    assert not find_copied_questions(etcd, [OWN_NUMBERS, solutions["q4a"], solutions["q5"]])
    assert not find_copied_questions(etcd, [SIMILAR_NUMBERS, solutions["q2a"], solutions["q2b"]])
    assert not find_copied_questions(part_of(etcd, ["q5"]), [solutions["q5"]])


def test_short_answers_are_evidence_if_every_question_matches():
    """Two of the same three answers are not."""
    part = part_of(load(find("etcd")), ["q4a", "q4b", "q5"])
    solutions = list(read_solutions(part).values())
    assert find_copied_questions(part, solutions) == ("q4a", "q4b", "q5")
    assert not find_copied_questions(part, solutions[1:])


def test_several_short_answers_add_up_only_with_the_same_names():
    """With other names, they are likely to be the natural answers."""
    core = load(find("core"))
    solutions = [read_solutions(core)[name] for name in ("q5a", "q5b")]
    assert find_copied_questions(core, solutions) == ("q5a", "q5b")
    renamed = [re.sub(r"\b(own|taint|key|value)\b", r"my_\1", code) for code in solutions]
    assert not find_copied_questions(core, renamed)


def test_a_variant_has_two_public_solutions():
    """A student can copy the original, or create the variant. Its file name does not matter."""
    text = make_variant("raft", seed="fall").notebook.content.decode()
    variant = assemble(nb.parse(text.encode(), name="renamed.ipynb"))
    for source in (variant, load(find("raft"))):
        assert "q2" in find_copied_questions(variant, [read_solutions(source)["q2"]])


def test_a_variant_is_compared_without_the_package(monkeypatch):
    """Gradescope's autograder has only the class's own edition."""
    variant = assemble(make_variant("write_raft", seed="gradescope").notebook)
    monkeypatch.setattr(copies, "list_built_in_assignments", Mock(side_effect=LessonsError))
    copies._list_public_solutions.cache_clear()
    assert find_copied_questions(variant, list(read_solutions(variant).values())) == ("q1", "q2")
    copies._list_public_solutions.cache_clear()


def test_an_instructors_own_solution_is_not_public():
    """A student who matches it has found the natural answer."""
    own = from_text(SUMS.replace("    return x + 1", "    x += 1 / 16\n" * 16 + "    return x"))
    assert not find_copied_questions(own, list(read_solutions(own).values()))


@pytest.mark.parametrize(
    ("answers", "found"),
    [
        ({"q1": "def add(x):\n    ### BEGIN SOLUTION\n    return x + 1"}, "markers"),
        ({"q1-tests": "assert add(1) == 2\nassert add(41) == 42"}, "hidden tests"),
        ({"q1": f"def add(x):\n    return x + 1\n{HIDDEN}"}, "hidden tests"),
        ({"q1": "def add(x):\n    return x + 1\nassert add(-1) == 0"}, None),
        ({}, None),
    ],
)
def test_the_instructors_hidden_text_is_flagged(answers, found):
    """One line of a student's own test may equal a hidden one."""
    sums = from_text(SUMS)
    flags = list(flag_copies(sums, hand_in(sums, answers), Result("ada", "own", "", "graded")))
    assert [(flag.kind, found in flag) for flag in flags] == ([(Kind.COPY, True)] if found else [])


def test_a_check_that_was_hidden_after_the_release_is_not_flagged():
    """The whole class has that check."""
    released = from_text(re.sub(r"### .* HIDDEN TESTS\n", "", SUMS))
    result = Result("ada", "own", "", "graded")
    assert not list(flag_copies(from_text(SUMS), hand_in(released, {}), result))
