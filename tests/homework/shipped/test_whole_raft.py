import json
from dataclasses import replace
from typing import Any

import pytest

from k8sedu.course.reference_raft import Server
from k8sedu.homework.assignment import assignment
from k8sedu.homework.assignment.judging import verdict
from k8sedu.homework.judges import protocols
from k8sedu.homework.marking.cell_checks import VALUE_MAX
from k8sedu.homework.reports import trial
from k8sedu.language import using_language
from k8sedu.protocol import Node
from k8sedu.protocol.sim.report import report
from k8sedu.raft.whole import stages
from tests.homework.conftest import HOMEWORK, Classroom

BELIEFS = trial.misconceptions(trial.wrong_answers(HOMEWORK / "whole_raft.ipynb"), "whole_raft")
TASK = stages.task("election", steps=500)


class SameTimeout(Server):
    """Never elects a leader, so its counterexample is a long calm phase."""

    def reset_election_timer(self) -> None:
        """Wait as long as every other server."""
        self.set_timer("election_timeout", 200)


def fault_of(stage: str, group: str, edits: dict[str, str]) -> str:
    """Judge the edited reference solution by the notebook's own task, with few random runs."""
    homework = Classroom("whole_raft")
    names = homework.assignment.namespace(student="ada", seed=0)
    source = "\n".join(homework.reference[f"q{number}"] for number in range(1, 5))
    for old, new in edits.items():
        assert old in source
        source = source.replace(old, new)
    exec(source, names)
    task = replace(names["task"](stage, group), steps=300)
    return protocols.passes(task).fault(report(task, names[stage.capitalize()]))


BEYOND_A_BATCH = {
    "self.log[prev + 1 :]": "self.log[prev + 1 :][:4]",
    "min(leader_commit, prev + len(entries))": "min(leader_commit, len(self.log) - 1)",
    "self.next_index[follower] -= 1": "self.next_index[follower] = 1",
}
OLD_REPLIES = {'"leader" or term != self.current_term:': '"leader":', "match_index": "acked"}


@pytest.mark.parametrize(("group", "edits"), [("small", BEYOND_A_BATCH), ("large", OLD_REPLIES)])
def test_scripts_find_unsafe_servers(group: str, edits: dict[str, str]) -> None:
    """Random runs alone rarely reach these mistakes."""
    assert "committed" in fault_of("replication", group, edits)


@pytest.mark.parametrize(
    ("stage", "group"), [("replication", "small"), ("persistence", "large"), ("store", "large")]
)
def test_the_reference_passes_the_scripts(stage: str, group: str) -> None:
    """The judge repeats them on the transcript."""
    assert fault_of(stage, group, {}) == ""


def test_a_transcript_without_the_scripts_earns_nothing() -> None:
    """A student's code could leave them out in the sandbox."""
    judge = protocols.passes(stages.task("replication", steps=1, strict=True))
    assert judge.fault(report(stages.task("replication", steps=1), Server))


def test_the_store_may_not_encode_its_keys() -> None:
    """The judge looks for the key of an answered request in the log."""
    edits = {"(client, *request)))": "(client, request[0], ord(request[1][0]), *request[2:])))"}
    assert "contains its key" in fault_of("store", "small", edits)


def test_the_trial_needs_only_one_seed() -> None:
    """Nothing in this assignment depends on the student, unlike in the other one on Raft."""
    assert not trial.reads_the_seed(assignment.load(HOMEWORK / "whole_raft.ipynb"))
    assert trial.reads_the_seed(assignment.load(HOMEWORK / "raft.ipynb"))


def test_a_failure_has_its_events_its_reason_and_its_animation() -> None:
    """Even a long run is small enough to be stored for the feedback."""
    judge = protocols.passes(TASK)
    value = report(TASK, SameTimeout)
    assert len(json.dumps(value)) <= VALUE_MAX
    fault, (table,), _ = verdict(judge, value)
    assert "One server becomes the leader" in fault
    assert "needs a random election timeout" in fault
    assert "calm" in table.text()
    assert 'class="k8sedu-film"' in judge.picture(value)
    with using_language("zh"):
        assert "需要一个随机的选举超时" in judge.fault(value)


def test_code_that_cannot_be_searched_is_explained() -> None:
    """The fault is the sentence of the refusal."""
    assert protocols.passes(TASK).fault(report(TASK, Node)).startswith("cannot be checked: Node")


@pytest.mark.parametrize(
    "value",
    [True, None, {}, {"ok": True}, {"transcript": ""}, {"transcript": 1}, {"sentence": ["", ""]}],
)
def test_a_claim_of_success_earns_nothing(value: Any) -> None:
    """Only a transcript that the judge has searched itself passes."""
    assert verdict(protocols.passes(TASK), value).fault


def test_a_shorter_search_earns_nothing() -> None:
    """A student's code could lower the budget in the sandbox."""
    judge = protocols.passes(TASK)
    assert judge.fault(report(TASK, Server)) == ""
    assert "does not belong" in judge.fault(report(stages.task("election", steps=100), Server))


def test_a_stage_earns_its_points_although_later_ones_fail() -> None:
    """In the sandbox, the reference Raft is out of reach, and a mistake costs its own stage."""
    answers = BELIEFS["the leader may answer before the commit"][0]
    borrowed = (
        "from k8sedu.course.reference_raft import Server\n"
        "def store_runs(group, seed):\n"
        "    return report(task('store', group, seed), Server)"
    )
    result = Classroom("whole_raft").mark({**answers, "q4": borrowed})
    points = [question.auto for question in result.questions]
    assert points[:3] == [20, 0, 0]
    assert points[3] == 0 or not result.sandboxed
    assert "no committed entry contains its key" in result.questions[1].checks[0].fault


@pytest.mark.nightly
@pytest.mark.parametrize("belief", BELIEFS)
def test_a_misconception_costs_points_and_an_alternative_does_not(belief: str) -> None:
    """The assignment has no parameters, so one student stands for all."""
    assignment = Classroom("whole_raft").assignment
    assert (
        trial.summarize_findings(trial.faults(assignment, BELIEFS, [trial.Student(0, (belief,))]))
        == []
    )
