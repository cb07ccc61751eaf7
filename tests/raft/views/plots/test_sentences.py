import pytest

from k8sedu import raft
from k8sedu.raft.papers.curves import Curve
from k8sedu.raft.views.messages.flights import list_flights
from k8sedu.raft.views.plots import sentences
from k8sedu.trace import Trace


def crashes(*times_ms: int) -> Trace:
    """Return a run in which leaders crash: seed 7 elects n5, n1, then others."""
    return raft.simulate(
        size=5,
        seed=7,
        duration_ms=2_000,
        faults=[
            f"at {time_ms} crash {name}"
            for time_ms, name in zip(times_ms, ("n5", "n1"), strict=False)
        ],
    )


def test_the_title_of_terms_names_the_leaders() -> None:
    """The titles for no leader, one leader and several leaders differ."""
    assert (
        "No server" in sentences.summarize_terms(raft.simulate(size=5, seed=7, duration_ms=100)).en
    )
    assert "n5 wins term 1" in sentences.summarize_terms(crashes()).en
    assert sentences.summarize_terms(crashes(900)).en == "n5 leads term 1, then n1 term 2"
    assert "n1 领导任期 2" in sentences.summarize_terms(crashes(900)).zh


def test_the_title_of_messages_counts_losses() -> None:
    """The titles for no messages, no lost messages and some lost messages differ."""
    assert sentences.summarize_messages(()).en == "No messages are sent"
    assert sentences.summarize_messages(list_flights(crashes())).en.endswith("none lost")
    lost = sum(flight.is_lost for flight in list_flights(crashes(900)))
    assert f"{lost} are lost" in sentences.summarize_messages(list_flights(crashes(900))).en


def test_the_title_of_commits_counts_entries() -> None:
    """The leader's empty entry counts, too, in the interval in which it is committed; without a
    leader, nothing is committed.
    """
    assert sentences.summarize_commits(crashes()).en.startswith(
        "1 entry is committed; the leader knows first"
    )
    assert (
        sentences.summarize_commits(crashes(), start_us=500_000).en == "No new entry is committed"
    )
    assert (
        sentences.summarize_commits(raft.simulate(size=5, seed=7, duration_ms=100)).en
        == "No new entry is committed"
    )


@pytest.mark.parametrize("language", ["en", "zh"])
def test_the_title_of_elections_names_the_fastest_and_the_slowest(language: str) -> None:
    """The medians in the title are those of the curves."""
    curves = [
        Curve.measured("12-24", [20.0, 30.0, 40.0]),
        Curve.measured("150-300", [150.0, 170.0, 1_190.0]),
    ]
    said = sentences.summarize_elections(curves).in_(language)
    assert "30" in said
    assert "170" in said
    assert (
        "No election"
        in sentences.summarize_elections([Curve.measured("150-150", [], unfinished=3)]).en
    )


def test_the_title_of_terms_is_true_of_its_range() -> None:
    """A leader that crashes does not "remain leader", and later leaders are not named."""
    trace = raft.simulate(size=5, seed=7, duration_ms=1_600, faults=["at 900 crash n5"])
    assert sentences.summarize_terms(trace, end_us=800_000).en.endswith("and remains leader")
    assert sentences.summarize_terms(trace, end_us=950_000).en.endswith("and no leader follows it")
    assert sentences.summarize_terms(trace, start_us=910_000, end_us=950_000).en.startswith(
        "No server"
    )
    assert sentences.summarize_terms(trace, start_us=1_200_000).en.startswith("n1 wins term 2")
