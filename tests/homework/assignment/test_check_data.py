"""The data of a check is the same value in the notebook, the stored result and the reports."""

import json

import pytest

from k8sedu.homework.assignment.check_data import Data, Table, dump_check_data, load_check_data
from k8sedu.homework.assignment.checking import ask
from k8sedu.homework.assignment.judging import Judge, all_of, judge_of, verdict
from k8sedu.homework.marking.results import (
    CheckResult,
    QuestionResult,
    Result,
    as_json,
    from_json,
)
from k8sedu.homework.reports.visible import lines

LONG = [f"pod-{number}" for number in range(30)]
WRONG = [*LONG[:7], "pod-70", *LONG[8:]]
TABLE = Table(("item", "yours", "expected"), (("7", '"pod-70"', '"pod-7"'),))


def _result(data: tuple[Data, ...]) -> Result:
    check = CheckResult("names", False, 0, 1, "gave another list", value=WRONG, data=data)
    return Result("ada", "raft", "1", "graded", (QuestionResult("q1", "Names", 1, (check,)),))


def test_a_long_answer_has_a_table_of_what_differs() -> None:
    """If the message has no space for both values, a table shows the items that differ."""
    assert verdict(judge_of(LONG), WRONG).data == (TABLE,)
    assert verdict(all_of(judge_of(LONG)), WRONG).data == (TABLE,)
    assert verdict(judge_of([1, 2]), [1, 3]).data == verdict(judge_of(LONG), LONG).data == ()


def test_data_survives_the_stored_result() -> None:
    """The data is the same after it is saved as JSON; results of earlier releases have none, and
    unknown types of later ones are left out.
    """
    result = _result((TABLE,))
    document = json.loads(json.dumps(as_json(result)))
    assert from_json(document, "ada.json") == result
    del document["questions"][0]["checks"][0]["data"]
    assert from_json(document, "ada.json") == _result(())
    assert load_check_data([{"kind": "hologram"}, *dump_check_data([TABLE])]) == (TABLE,)


def test_data_is_shown_in_a_terminal() -> None:
    """When students run the checks, the table is below the message."""
    shown = "\n".join(lines(_result((TABLE,)).questions[0]))
    assert '    7    | "pod-70" | "pod-7"' in shown


class Broken(Judge):
    """A judge that raises an error."""

    def fault(self, value: object) -> str:
        """Raise an error."""
        raise KeyError(value)


@pytest.mark.parametrize("judge", [judge_of(LONG), judge_of(3), Broken()])
@pytest.mark.parametrize("value", [WRONG, LONG, 3, 4, None])
def test_notebook_and_grader_agree(judge: Judge, value: object) -> None:
    """A check in a notebook gives the same message as in the grader, even if the judge raises an
    error.
    """
    finding = ask("a check", lambda: value, judge)
    assert (finding.fault, finding.data) == verdict(judge, value)[:2]
