"""An absurd answer is refused with one sentence, and an author's large question still works."""

import pytest
from support.puzzle_beds import make_sale, make_service_rush

from k8sedu import limits, raft, service
from k8sedu.homework import LabQuestion, judged_by
from k8sedu.homework.assignment.own_judges import TOO_LARGE
from k8sedu.homework.reports import feedback
from tests.homework.conftest import from_text, grade_answers
from tests.homework.labs.test_question import PUZZLE, open_with

TOO_LONG = "This question allows at most 200 lines."
STORM = "at 100ms set_timeout n2 from 0.001 to 0.002; at 110ms crash n1"


def make_election(duration: str = "1s", **options) -> LabQuestion:
    start = raft.simulate("at 0 timeout n1", duration="50ms")
    return LabQuestion(start, {"any": lambda _: True}, duration, **options)


def make_traffic() -> LabQuestion:
    return LabQuestion(service.simulate("", duration="1s"), {"any": lambda _: True}, "60s")


@pytest.mark.parametrize(
    ("make", "answer", "sentence"),
    [
        (make_election, "at 500ms timeout n2\n" * 20_000, TOO_LONG),
        (make_election, "heal; " * 60_000, TOO_LONG),
        (make_election, ["heal"] * 201, TOO_LONG),
        (make_election, "crash" + " n2" * 201, TOO_LONG),
        (lambda: LabQuestion(make_service_rush()), "scale 4；" * 201, TOO_LONG),
        (make_election, STORM, TOO_LARGE.en),
        (make_traffic, "customers to web: 15000/s", TOO_LARGE.en),
        (
            lambda: LabQuestion(make_sale()),
            [f"submit a{n} tasks=1000 cpu=1" for n in range(99)],
            TOO_LARGE.en,
        ),
    ],
    ids=range(8),
)
def test_the_check_and_the_lab_refuse_it(make, answer, sentence: str, monkeypatch, capsys) -> None:
    """The general limits are the same afterward."""
    usual = [limit.most for limit in limits.LIMITS]
    question = make()
    assert {check.expected.fault(answer) for check in question.checks()} == {
        f"cannot run: {sentence}"
    }
    lab = open_with(question, answer, monkeypatch)
    assert capsys.readouterr().err.endswith(f"cannot run: {sentence}\n")
    assert lab.card["answer"]["state"] == f"Your answer cannot run: {sentence}"
    assert [limit.most for limit in limits.LIMITS] == usual


def test_the_feedback_has_the_same_sentence() -> None:
    """It gives no advice about `simulate`."""
    assignment = from_text(PUZZLE)
    result = grade_answers(assignment, {"q1": "design = 'scale 4\\n' * 20_000"})
    page = feedback.page(assignment, result)
    assert (result.points, TOO_LONG in page, "frames=False" in page) == (0, True, False)


def test_a_script_without_a_lab_is_limited_too() -> None:
    """Earlier editions of `core` simulate an answer in a judge of their own."""
    judge = judged_by(lambda script: raft.simulate(script, duration="2s") and None)
    judge.memory_mib = 20
    assert judge.fault("at 500ms timeout n2\n" * 2_000) == f"cannot run: {TOO_LARGE.en}"
    assert judge.fault("at 500ms timeout n2") == ""


def test_an_author_can_ask_for_more() -> None:
    """`max_lines` raises the limit, and a long run has its share of steps."""
    assert make_election(max_lines=300).checks()[0].expected.fault(["heal"] * 300) == ""
    assert make_election("40s").checks()[0].expected.fault("crash n2") == ""
