"""Tests of films side by side."""

import pytest

from k8sedu import raft
from k8sedu.language import Words
from k8sedu.stage import together


def test_two_films_have_different_titles() -> None:
    """Of two runs with the same title, the one with a crash is called after it."""
    calm = raft.simulate(size=3, seed=7, duration_ms=600)
    crashed = raft.simulate(size=3, seed=7, duration_ms=600, faults=["at 500 crash n1"])
    row = together(crashed.play(), calm.play())
    titles = [player.film.title for player in row.children]
    assert titles == [
        Words("n1 crashes", "n1 崩溃"),
        Words("Raft with 3 servers", "3 台服务器的 Raft"),
    ]


def test_a_row_is_shown_with_its_live_widget(capsys: pytest.CaptureFixture[str]) -> None:
    """A notebook gets the row's widget."""
    row = together(raft.simulate(size=3, seed=7, duration_ms=600).play())
    row._ipython_display_()
    assert f"'model_id': '{row.model_id}'" in capsys.readouterr().out
