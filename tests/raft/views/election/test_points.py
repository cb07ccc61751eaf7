"""The short version of a run answers the question behind its script."""

from pathlib import Path

import pytest
from click.testing import CliRunner
from support.picture_laws import said, shown
from support.run_laws import check_total, slides_of

from k8sedu import raft
from k8sedu.cli.play import command
from k8sedu.raft.views.election.film import film as raft_film

FIGURE_8 = Path(raft.__file__).parent / "scenarios" / "figure-8.scenario"


@pytest.mark.parametrize(
    ("lines", "answer"),
    [
        ("restart n2", "“restart n2” has no effect: n2 is already running."),
        ("crash n2, crash n2", "“crash n2” has no effect: n2 is already down."),
        ("transfer n1", "has no effect: n1 is already the leader."),
        ("timeout n1", "has no effect: n1 is already the leader."),
        ("x=1 to n2", "“x=1” is rejected: n2 is not the leader."),
        ("drop_next heartbeat from n1 to n2", "Lost: heartbeat from n1 to n2"),
        ("block n1 to n3", "it cannot hear the leader n1."),
        ("crash n1 n2", "No quorum: only 1 of 3 servers is running."),
        ("partition n1 | n2, x=1", "x=1 is not committed: no server can reach a majority."),
    ],
)
def test_a_line_is_shown_with_its_result(lines: str, answer: str) -> None:
    """That includes a line that leaves no step in the trace."""
    script = ["at 0 timeout n1", *(f"at 50 {line}" for line in lines.split(", "))]
    film = raft_film(raft.simulate(script, size=3, duration="330ms"))
    assert answer in " ".join(text for _, text in slides_of(film))


def test_a_lost_quorum_is_not_called_a_split_vote() -> None:
    """The futile elections are counted, and no form blames the rivals."""
    run = raft.simulate("at 0 timeout n1; at 500 crash n1 n2 n3", seed=1, duration="2s")
    film = raft_film(run)
    check_total(film, "n[45] asks for votes", len(run.where("become_candidate")) - 1)
    assert not any(
        "split" in str(said(frame)) for frame in (*film.frames[::3], *film.lecture.frames)
    )


def test_a_split_vote_shows_its_candidates() -> None:
    """None of them has stepped down yet, or carries a cross."""
    film = raft_film(raft.simulate("at 1 align_timers", seed=1, duration="200ms"))
    split = next(frame for frame in film.lecture.frames if "Split" in frame.scene.caption.en)
    assert list(said(split).values()).count("candidate") == 5
    assert not any(own.startswith("ballot/") for own in shown(split))


def test_figure_8_has_all_its_stages() -> None:
    """x=2 reaches a majority, and is overwritten all the same."""
    film = raft_film(raft.run_scenario(FIGURE_8))
    check_total(film, r"^n\d leads term", 5)
    captions = [text for _, text in slides_of(film)]
    assert "A majority has x=2, but that does not commit it: its term is old." in captions
    assert captions[-1].endswith("x=2 was overwritten.")


def test_one_stage_can_be_cut_out_in_a_terminal(tmp_path: Path) -> None:
    """The range has its own opening and ending, under the scenario's title."""
    options = ["--short", "--start", "180ms", "--end", "0.21s", "--caption", "0", "Stage (c)"]
    result = CliRunner().invoke(command, [str(FIGURE_8), *options, "-o", str(tmp_path / "c.svg")])
    assert result.exit_code == 0, result.output
    svg = (tmp_path / "c.svg").read_text("utf-8")
    assert all(text in svg for text in ("Figure 8", "Stage (c)", "it is from an earlier term"))
