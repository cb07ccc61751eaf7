import json
import os
import subprocess
import sys
from dataclasses import replace
from typing import Any

import pytest

from k8sedu.course.reference_raft import Server
from k8sedu.protocol import CodeError, Counterexample
from k8sedu.protocol.transcript import compress_text, decompress_text, record, verify
from k8sedu.raft.whole import stages

TASK = stages.task("store", steps=1_200)


@pytest.fixture(scope="module")
def transcript() -> str:
    """The transcript of the reference Raft."""
    text = record(TASK, Server)
    assert isinstance(text, str)
    return text


def test_a_correct_protocol_is_verified_without_its_code(transcript: str) -> None:
    """The search on the stand-ins uses up the transcript, and finds nothing."""
    assert verify(TASK, transcript) is None


def test_a_wrong_protocol_gives_the_run_that_its_author_sees() -> None:
    """The counterexample is that of the task's own search."""

    class Forgetful(Server):
        durable = ()

    found = record(TASK, Forgetful)
    seen = TASK.search(Forgetful).counterexample
    assert isinstance(found, Counterexample)
    assert seen is not None
    assert (found.events, found.violation) == (seen.events, seen.violation)


def test_the_graders_own_rules_decide() -> None:
    """A transcript that was recorded without the invariants shows the violation outside."""

    class Greedy(Server):
        def on_election_timeout(self) -> None:
            super().on_election_timeout()
            self.become_leader()

    stage = stages.STAGES["election"]
    task = stages.task("election", steps=300)
    lax = stage._replace(always=stage.always[:1], eventually=(lambda _: True,))
    text = record(replace(task, systems=lambda server: stages.groups(server, lax)), Greedy)
    assert isinstance(text, str)
    found = verify(task, text)
    assert found is not None
    assert found.violation.name == "leaders_have_a_majority"


@pytest.mark.parametrize(
    "change",
    [
        lambda parts, rows: [parts, rows[:-2]],
        lambda parts, rows: [parts, rows + rows[:2]],
        lambda parts, rows: [parts[:1], rows],
        lambda parts, rows: [['{"code": []}', *parts], rows],
        lambda parts, rows: [[], []],
        lambda parts, rows: None,
    ],
)
def test_a_damaged_transcript_is_refused(transcript: str, change: Any) -> None:
    """Missing, additional and malformed rows never pass."""
    damaged = compress_text(json.dumps(change(*json.loads(decompress_text(transcript)))))
    with pytest.raises(CodeError, match="does not belong to this task"):
        verify(TASK, damaged)


def test_a_transcript_fits_only_its_own_search(transcript: str) -> None:
    """With another seed, the rows answer other questions."""
    assert verify(replace(TASK, seed=1), transcript) is not None
    for text in ("", "not base64", transcript[:-8]):
        with pytest.raises(CodeError):
            verify(TASK, text)


def test_the_hash_seed_does_not_matter(transcript: str) -> None:
    """The sandbox and the grader order their sets differently."""
    program = (
        "from k8sedu.course.reference_raft import Server\n"
        "from k8sedu.protocol.transcript import record\n"
        "from k8sedu.raft.whole.stages import task\n"
        f"print(record(task('store', steps={TASK.steps}), Server))"
    )
    for seed in ("0", "1"):
        environment = os.environ | {"PYTHONHASHSEED": seed}
        printed = subprocess.check_output([sys.executable, "-c", program], env=environment)
        assert printed.decode().strip() == transcript
