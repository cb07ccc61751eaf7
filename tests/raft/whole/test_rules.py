import re
import runpy
from pathlib import Path
from statistics import median

import pytest

from k8sedu import raft
from k8sedu.protocol import find_violation
from k8sedu.raft.whole.stages import groups

TABLE = runpy.run_path(str(Path(__file__).with_name("mistakes.py")))
STYLES = runpy.run_path(str(Path(__file__).with_name("styles.py")))["STYLES"]
MISTAKES = TABLE["MISTAKES"]


@pytest.mark.parametrize(
    ("name", "stage", "rule"),
    [
        ("votes-twice", "election", "votes_are_final"),
        ("old-votes-counted", "election", "leaders_have_a_majority"),
        ("vote-ignores-log", "replication", "votes_need_a_current_log"),
        ("match-from-present-log", "replication", "matches_are_true"),
        ("answer-before-commit", "replication", "answers_are_committed"),
        ("term-not-durable", "persistence", "terms_never_fall"),
        ("stale-read", "store", "linearizable"),
    ],
)
def test_a_mistake_is_found_at_its_stage(name: str, stage: str, rule: str) -> None:
    """The verdict names the rule, explains it, and has a run that breaks it again."""
    verdict = raft.check_server(TABLE["edited"](MISTAKES[name]), stage)
    assert verdict.counterexample is not None
    assert verdict.counterexample.violation.name == rule
    assert verdict.counterexample.replay().violation == verdict.counterexample.violation
    assert str(verdict).endswith(verdict.why.en)
    assert verdict.why.en


@pytest.mark.parametrize(
    ("name", "stage"),
    [
        ("vote-ignores-log", "election"),
        ("term-not-durable", "replication"),
        ("duplicate-applied-twice", "persistence"),
    ],
)
def test_a_stage_does_not_demand_the_next_one(name: str, stage: str) -> None:
    """A student can finish one stage before starting the next."""
    assert raft.check_server(TABLE["edited"](MISTAKES[name]), stage, steps=2_000)


def test_all_mistakes_are_found_soon_and_shrunk() -> None:
    """Half of the mistakes need at most 5,000 steps, and half of the runs at most ten events."""
    verdicts = {name: raft.check_server(TABLE["edited"](edit)) for name, edit in MISTAKES.items()}
    assert len(verdicts) == 36
    assert [name for name, verdict in verdicts.items() if verdict.ok] == []
    assert median(verdict.steps for verdict in verdicts.values()) <= 5_000
    assert max(verdict.steps for verdict in verdicts.values()) <= 100_000
    found = [verdict.counterexample for verdict in verdicts.values()]
    assert median(len(one.events) for one in found if one) <= 10


@pytest.mark.parametrize("server", STYLES, ids=lambda server: server.__name__)
@pytest.mark.parametrize("steps", [5_000, pytest.param(None, marks=pytest.mark.nightly)])
def test_a_correct_server_is_not_accused(server: type, steps: int | None) -> None:
    """The rules hold for each style of Raft, in all stages, and none is skipped."""
    verdict = raft.check_server(server, "store", steps=steps)
    assert verdict.ok, str(verdict)
    assert verdict.unchecked == ()


@pytest.mark.parametrize("seed", range(4))
def test_a_read_that_old_replies_confirm_is_found_with_any_seed(seed: int) -> None:
    """The replies must wait while another leader commits a write."""
    server = TABLE["edited"](MISTAKES["read-confirmed-by-old-replies"])
    found = find_violation(*groups(server, "store"), steps=40_000, seed=seed)
    assert found is not None
    assert found.violation.name == "linearizable"


def test_reads_that_skip_the_log_can_be_correct() -> None:
    """The same server passes if it waits for the replies to a later round."""
    verdict = raft.check_server(TABLE["edited"](TABLE["READ_INDEX"]), steps=40_000)
    assert verdict.ok, str(verdict)


def test_unlucky_timeouts_are_only_a_hint_for_a_correct_server() -> None:
    """A server that restarts its timer in every new term stalls only if it is always the last."""
    (server,) = (style for style in STYLES if style.__name__ == "Restarting")
    verdict = raft.check_server(server, "store", steps=40_000)
    assert verdict.ok
    assert verdict.hint is not None
    assert verdict.hint.is_unkind
    assert "not a mistake" in str(verdict)


def test_a_stale_read_cites_only_requests_that_its_run_shows() -> None:
    """A client's open request that reached no server is in no event, so the sentence omits it."""
    found = raft.check_server(TABLE["edited"](MISTAKES["stale-read"])).counterexample
    assert found is not None
    run = found.replay()
    arrived = [step.values[1:] for step in run.steps if step.message]
    assert any(call.request not in arrived for call in run.history)
    for call in run.history:
        key, verb, value = call.request
        if verb == "+=":
            is_cited = re.search(rf"{key} \+= {value}\b", found.sentence.en) is not None
            assert is_cited == (call.request in arrived)
