"""The map's first answer follows the student's edits."""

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


CLAIMS = {
    "journey": {
        "survive a crash": "Deployment; replicas: 1; rev. 16  Service web",
        "watch for new": "ReplicaSet; watch",
        "one replica missing": "Pod; no node",
        "chooses one": "scheduler; node-1",
        "reports it ready": "kubelet; Ready",
        "lists your Pod": "EndpointSlice; 1 ready",
    },
}


@pytest.mark.parametrize("step", CLAIMS)
def test_a_walkthrough_shows_what_it_says(attempt, step):
    """The names and numbers in its sentences are typed, so the run has to agree with them."""
    assert attempt.find_missing(step, CLAIMS[step]) == []


def test_a_station_appears_with_its_sentence(attempt):
    """The picture of the first station names nothing that has not been explained."""
    picture = attempt.run("journey").still(1)
    assert ">kubectl<" in picture
    assert ">kubelet<" not in picture


@pytest.mark.parametrize(("replicas", "is_done"), [(4, False), (5, True), (6, False)])
def test_five_replicas_are_just_enough(attempt, replicas, is_done):
    """The task states the customers, not the number."""
    outcome = attempt("five", typed=[f"scale deployment/web --replicas={replicas}"])
    assert outcome.is_done is is_done
