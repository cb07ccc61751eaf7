"""Checks whose judges have `shares_call` make one call, and lose nothing by it."""

import pytest

from tests.homework.conftest import from_text, grade_answers

TEXT = """
```python judges locked
from k8sedu.homework import Criterion, check, earned, judged_by

def expect(number):
    return judged_by(lambda value: None if value == [number] else f"is {value}", shares_call=SHARES)
FIRST = [Criterion(label, expect(1)) for label in "abc"]
```
```python q1
calls = []
def count():
    calls.append(1)
    return len(calls)
```
```python q1-tests 4 points
check(FIRST, lambda: [count()])
### BEGIN HIDDEN TESTS
check("another line", lambda: [count()], expect(0))
### END HIDDEN TESTS
```
"""


@pytest.mark.parametrize(
    ("shares", "faults"),
    [(True, ["", "", "", "is [1]"]), (False, ["", "is [2]", "is [3]", "is [4]"])],
)
def test_one_line_makes_one_call(shares: bool, faults: list[str]) -> None:
    """The run for the hidden tests does not repeat it either, but another line has its own."""
    (question,) = grade_answers(from_text(TEXT.replace("SHARES", str(shares))), {}).questions
    assert [check.fault for check in question.checks] == faults


def test_a_failing_call_fails_every_check() -> None:
    """An error is not a value to share."""
    answer = {"q1": "def count():\n    return 1 / 0"}
    (question,) = grade_answers(from_text(TEXT.replace("SHARES", "True")), answer).questions
    assert all("ZeroDivisionError" in check.fault for check in question.checks[:3])
