"""The judges of a question share the run of a schedule."""

from k8sedu.homework.judges.raft_questions import astray_checks, late_commit_checks
from k8sedu.homework.judges.raft_schedules import play

GIVEN = {
    "command": "x=1",
    "q3b": {"size": 3, "straggler": "n1"},
    "q7": {"size": 3, "old": "n1", "new": "n2"},
}
ONE_LEADER = """timeout n1
deliver request_vote n1->n2
deliver request_vote_reply n2->n1
propose n1 x=1"""


def test_a_schedule_runs_once_for_all_checks_of_its_question() -> None:
    """The checks of its form use the run that the checks of its steps need anyway."""
    for criteria in (astray_checks(GIVEN), late_commit_checks(GIVEN)):
        play.cache_clear()
        passes = [not judge.fault(ONE_LEADER) for _, judge, *_ in criteria]
        assert passes == [True, True, False, False]
        assert play.cache_info().misses == 1
