import runpy
from pathlib import Path
from typing import Any

import pytest

from k8sedu import raft

TABLE = runpy.run_path(str(Path(__file__).with_name("mistakes.py")))
MISTAKES = TABLE["MISTAKES"]
NO_OP = {
    '        self.cancel_timer("election_timeout")\n': """\
        self.cancel_timer("election_timeout")
        self.log.append((self.current_term, None))
"""
}


def verdict_of_scripts(edits: dict[str, str]) -> Any:
    """Check a server that has no `match_index`, almost without a random search."""
    return raft.check_server(TABLE["edited"](edits, match_index="acked"), "replication", steps=1)


@pytest.mark.parametrize("style", [{}, NO_OP], ids=["plain", "no-op"])
@pytest.mark.parametrize("mistake", ["old-replies-counted", "match-kept-from-last-term"])
def test_old_confirmations_are_found(mistake: str, style: dict[str, str]) -> None:
    """The run continues until the leader commits an entry that can be lost."""
    verdict = verdict_of_scripts(MISTAKES[mistake] | style)
    assert verdict.counterexample.replay().violation.name == "commits_are_safe"
    assert "confirmed in this term" in verdict.why.en


@pytest.mark.parametrize("batch", [3, 10])
def test_a_commit_beyond_a_batch_is_found(batch: int) -> None:
    """The same server passes if it commits only up to the last new entry."""
    edits = MISTAKES["commit-up-to-own-length"] | {
        "self.log[prev_index + 1 :]": f"self.log[prev_index + 1 :][:{batch}]"
    }
    assert verdict_of_scripts(edits).counterexample.violation.name == "state_machine_safety"
    del edits[TABLE["STEP_5"]]
    assert verdict_of_scripts(edits).ok


def test_a_script_that_cannot_be_played_is_reported() -> None:
    """Here, n3 never starts an election."""
    start = '        self.role = "candidate"\n'
    verdict = verdict_of_scripts({start: f'        if self.name == "n3": return\n{start}'})
    assert "Not checked: some scripted leader changes" in str(verdict)
