"""The map's first answer follows the student's edits."""

from __future__ import annotations

import pytest


@pytest.mark.parametrize("crash_ms", [500, 1_000])
def test_the_gap_begins_at_the_edited_crash(attempt, crash_ms):
    """The card counts from the crash of this run."""
    revealed = attempt.rerun("run", "900ms", f"{crash_ms}ms")
    elected_ms = revealed.names["trace"].to_dataframe("terms").elected_ms.max()
    assert (revealed.holds, revealed.values) == (True, {"gap": round(elected_ms - crash_ms)})


@pytest.mark.parametrize("script", ["at 900ms crash n2", "at 900ms crash n3 n4 n5", ""])
def test_without_a_takeover_no_gap_is_claimed(attempt, script):
    """A follower crashes, a majority does, or no server."""
    assert not attempt.rerun("run", "at 900ms crash n5", script).holds
