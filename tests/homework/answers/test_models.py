"""An author's model cannot answer for a student, and honest answers are not suspected."""

from pathlib import Path

import pytest

from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment.assignment import Assignment, load
from k8sedu.homework.assignment.notebook import to_text
from tests.homework.conftest import from_text, grade_answers

MODEL = """def last(renewals):
    return max(renewals, default=0)
def model(ttl, renewals):
    return ttl + last(renewals)
"""
TEXT = """```python setup
from k8sedu.homework import Exam, Rule
given = {{}}
def plus(a, b):
    return a + b
{code}
exam = Exam({model}, {{"last": Rule("last", lambda r: (9, r.sample(range(1, 9), 3)))}})
```
```python q1
def expiry(ttl, renewals):
    return plus(ttl, max([0, *renewals]))
```
```python q1-tests 2 points
{test}
```
"""
EXAMINED = "check(exam.checks(), lambda: expiry)"
HONEST = "def expiry(ttl, renewals):\n    return plus(ttl, max(renewals + [0]))\n"


def create(model: str = "model", test: str = EXAMINED) -> Assignment:
    """Return an assignment whose model is in the cell `setup`."""
    return from_text(TEXT.format(code=MODEL, model=model, test=test))


@pytest.mark.parametrize(
    ("answer", "points", "is_flagged"),
    [
        (HONEST, 2, False),
        (HONEST + "print(model(9, [1]), last([1]))", 2, False),
        (MODEL + "expiry = model", 2, False),
        ("expiry = model", 0, True),
        ("def helper(*a):\n    return model(*a)\nexpiry = lambda *a: helper(*a)", 0, True),
        ("expiry = globals()['mo' + 'del']", 0, False),
        ("expiry = exam.model", 0, False),
        ("expiry = lambda ttl, renewals: ttl + last(renewals)", 2, True),
    ],
)
@pytest.mark.parametrize("model", ["model", "lambda ttl, renewals: plus(model(ttl, renewals), 0)"])
def test_only_own_work_counts(model: str, answer: str, points: int, is_flagged: bool) -> None:
    """Experiments with the model, and the helpers that the solution uses, are allowed."""
    result = grade_answers(create(model), {"q1": answer})
    assert (result.points, any("model answered" in one for one in result.flags)) == (
        points,
        is_flagged,
    )


@pytest.mark.parametrize(
    ("line", "model", "answer"),
    [
        ("from leases import model", "model", "from leases import model as expiry"),
        ("from leases import model as right", "right", "expiry = right"),
        ("import leases", "leases.model", "expiry = leases.model"),
    ],
)
def test_a_model_in_a_module_is_protected(tmp_path: Path, line: str, model: str, answer: str):
    """Students get the module, because the visible checks need it."""
    (tmp_path / "leases.py").write_text(MODEL)
    data = drafts.notebook(TEXT.format(code=line, model=model, test=EXAMINED))
    (tmp_path / "own.ipynb").write_text(to_text(data))
    assignment = load(tmp_path / "own.ipynb")
    assert [grade_answers(assignment, {"q1": one}).points for one in (HONEST, answer)] == [2, 0]


@pytest.mark.parametrize(
    "test",
    [
        "check('one', lambda: expiry(9, [2]), model(9, [2]))",
        "assert expiry(9, [2]) == model(9, [2])",
    ],
)
def test_a_model_without_an_exam_is_flagged(test: str) -> None:
    """It may also be a helper for students, so the points stay."""
    result = grade_answers(create("max", test), {"q1": "expiry = model"})
    assert (result.points, result.flags[0][:13]) == (2, "q1 uses model")


PERSONAL = """```python setup
import random
from random import Random, randint, seed
from k8sedu.homework import Exam, Rule
{code}
given = {{"extra": extra}}
exam = Exam(lambda n: n + extra, {{"sum": Rule("sum", lambda r: (r.randint(1, 9),))}})
```
```python q1
def add(n):
    return n + given["extra"]
```
```python q1-tests 2 points
check(exam.checks(), lambda: add)
```
"""


@pytest.mark.parametrize(
    ("code", "is_shared"),
    [
        ("extra = 3\nprint(SEED)", True),
        ("extra = Random(SEED).randint(1, 9999)", False),
        ("seed(SEED)\nextra = randint(1, 9999)", False),
        ("def start(n):\n    random.seed(n)\nnone = start(SEED)\nextra = randint(1, 9999)", False),
        (
            "from random import setstate\nsetstate(Random(SEED).getstate())\nextra = randint(1, 9999)",
            False,
        ),
    ],
)
def test_a_class_shares_only_an_exam_that_is_the_same_for_all(code: str, is_shared: bool) -> None:
    """Otherwise, everyone would be graded with the parameters of the first student."""
    assignment = from_text(PERSONAL.format(code=code))
    spaces = [assignment.namespace(student="ada", seed=seed) for seed in (1, 2)]
    assert (spaces[0]["exam"] is spaces[1]["exam"]) == is_shared
    assert [one["exam"].model(0) for one in spaces] == [one["given"]["extra"] for one in spaces]
