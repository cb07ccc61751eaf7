"""The tasks of the lesson on leader election reject wrong answers and accept other right ones."""

import logging
from unittest.mock import Mock

import pytest
from support.picture_laws import said

from k8sedu import raft
from k8sedu.course import lessons, sketch


def stops(*numbers: int) -> str:
    """Return code that stops these servers in the first lab."""
    return "\n".join(f'servers.click("node/n{number}", "stop")' for number in numbers)


@pytest.mark.parametrize(("numbers", "count"), [((5,), 1), ((1, 2, 3), 3)])
def test_a_cluster_that_still_has_a_leader_is_not_stopped(attempt, numbers, count):
    """One crash is too few, and stopping followers leaves the leader in office."""
    outcome = attempt("stop", stops(*numbers))
    assert (outcome.is_done, outcome.case) == (False, "next")
    assert f"stopped {count} of the 5" in outcome.reply


def test_the_reply_counts_the_servers_that_were_stopped(attempt):
    """Stopping the followers first takes more than three crashes."""
    outcome = attempt("stop", stops(1, 2, 3, 4, 5))
    assert outcome.is_done
    assert outcome.reply.startswith("With 5 of the 5 servers stopped")


@pytest.mark.parametrize(
    ("code", "case"),
    [
        ('healthy.click("node/n5", "stop")', "stopped"),
        ('healthy.click("node/n3", "timeout")', ""),
        ('healthy.click("node/n5", "isolate"); healthy.click("node/n2", "timeout")', "both"),
    ],
    ids=["stop the leader", "another candidate", "isolate the leader"],
)
def test_n2_must_be_the_only_leader_of_five_running_servers(attempt, code, case):
    """The old leader has to step down without a crash."""
    outcome = attempt("depose", code)
    assert (outcome.is_done, outcome.case) == (False, case)


def test_the_reply_names_the_term_that_n2_has_won(attempt):
    """A leadership transfer counts, also after another election."""
    outcome = attempt(
        "depose",
        """
        healthy.click("node/n3", "timeout")
        healthy.stand_at(600_000)
        healthy.click("node/n2", "transfer")
        """,
    )
    assert outcome.is_done
    assert "term 3" in outcome.reply


@pytest.mark.parametrize(
    ("code", "case"),
    [
        ('apart.click("node/n5", "stop")', "stopped"),
        ('apart.click("node/n1", "isolate")', ""),
    ],
    ids=["stop the leader", "isolate a follower"],
)
def test_two_leaders_need_an_old_leader_that_is_cut_off(attempt, code, case):
    """Neither a crash nor an isolated follower gives two leaders."""
    outcome = attempt("crowns", code)
    assert (outcome.is_done, outcome.case) == (False, case)


def test_any_leader_may_be_the_one_that_is_cut_off(attempt):
    """The solution isolates n5, but the check looks at the result."""
    outcome = attempt(
        "crowns",
        """
        apart.click("node/n2", "timeout")
        apart.stand_at(apart.trace.where("become_leader")[-1].time_us + 50_000)
        apart.click("node/n2", "isolate")
        """,
    )
    assert outcome.is_done
    assert "n2 still leads term 2" in outcome.reply


def test_a_stopped_follower_does_not_spoil_two_leaders(attempt):
    """Only the two leaders have to be running."""
    outcome = attempt("crowns", 'apart.click("node/n2", "stop"); apart.click("node/n5", "isolate")')
    assert outcome.is_done


def test_the_answer_opens_on_the_split_vote(attempt):
    """The lesson finds this step by its caption, which a rewording could change."""
    names = {"raft": raft, "lessons": lessons, "sketch": sketch, "split": Mock()}
    for section in attempt.lesson.sections:
        if section.id in {"split-run", "split-film"}:
            exec(section.code, names)
    player = names["film"]
    assert "no candidate has a quorum" in player.film.frames[player.step].scene.caption.en


@pytest.mark.parametrize(
    ("cell", "old", "new", "holds"),
    [
        ("crash", "until 1300ms", "until 1100ms", True),
        ("crash", "n1 n2 | n3 n4", "n1 | n2 n3 n4", False),
        ("crash", " until 1300ms", "", False),
        ("split-run", "(150, 150)", "(150, 300)", False),
        ("split-run", "at 1ms align_timers", "", False),
        ("sizes-run", "(3, 4, 5)", "(2, 6, 7)", True),
        ("half-run", "size=4", "size=2", True),
    ],
)
def test_the_answer_follows_an_edit(attempt, cell, old, new, holds):
    """The card keeps its explanation only if the edited run bears it out."""
    assert attempt.rerun(cell, old, new).holds is holds


CLAIMS = {
    "one-film": {"single server": "web=3"},
    "replicas": {
        "several servers": "role/n1/note=web=3; role/n4/note=web=3",
        "four still": "role/n2/note=web=3; role/n5/note=web=3",
        "every change": "role/n2/note=web=5; role/n3/note=web=5; role/n4/note=web=5",
    },
    "takeover": {
        "first election": "role/n5/role=leader",
        "leader crashes": "role/n5/role=down",
        "three of five": "quorum: 3 of 5; term 2: voting",
        "grants its vote": "role/n2/note=voted for n4; role/n2/1=in term 2; role/n1/1=in term 1",
        "majority of the votes": "term 2: n4 wins",
    },
    "tie-steps": {
        "n1 and n3 time out": "role/n1/role=candidate; role/n3/role=candidate; term 2: voting",
        "no votes are left": "term 2: split vote",
        "only candidate": "term 3: voting",
        "wins before": "term 3: n2 wins",
    },
}


@pytest.mark.parametrize("step", CLAIMS)
def test_a_walkthrough_shows_what_it_says(attempt, step):
    """The names and numbers in its sentences are typed, so the run has to agree with them."""
    assert attempt.find_missing(step, CLAIMS[step]) == []


def test_a_phone_shows_the_values_of_five_replicas(attempt):
    """Without them, the walkthrough would show five equal circles."""
    labels = said(attempt.run("replicas").film.phone[-1])
    assert [labels.get(f"role/n{number}/note") for number in range(2, 6)] == ["web=5"] * 4


@pytest.mark.parametrize(("hide", "has_log"), [("logs", False), ("timers", True)])
def test_the_details_of_a_server_wait_for_their_part(hide, has_log):
    """The log is taught in a later lesson."""
    scene = raft.lab(hide=hide).film.frames[-1].scene
    server = next(shape for shape in scene.shapes if shape.id == "node/n1")
    assert ("commit" in str(server.details)) is has_log


def test_the_numbers_of_the_election_are_those_of_the_run(attempt):
    """The walkthrough speaks of heartbeats every 75 ms, and timeouts from 150 to 300 ms."""
    attempt.run("takeover")
    run = attempt.names["takeover"]
    first, second = run.where("heartbeat_timeout")[:2]
    assert second.time_ms - first.time_ms == pytest.approx(75)
    assert (
        run.digest()
        == raft.simulate(
            "at 450ms crash n5", size=5, seed=7, duration="800ms", election_timeout_ms=(150, 300)
        ).digest()
    )


def test_a_first_chart_does_not_mention_the_font_cache(attempt, caplog):
    """Jupyter would show the notice in red. Other warnings still appear."""
    lessons.begin(attempt.lesson.name, edition=attempt.lesson.edition)
    logger = logging.getLogger("matplotlib.font_manager")
    logger.warning("Matplotlib is building the font cache; this may take a moment.")
    logger.warning("A font is missing.")
    assert caplog.messages == ["A font is missing."]


def test_shorter_timeouts_shorten_the_failovers(attempt):
    """The text invites this edit, and says that the real ones were measured 40 times."""
    attempt.run("experiment-run", "(1000, 2000)", "(500, 1000)")
    times = attempt.names["times"]
    assert len(times) == 40
    assert 0 < times.model.min() <= times.model.mean() < times["real"].mean() * 0.7
