"""Tests for the functions that lessons call."""

from pathlib import Path

import pytest

from k8sedu import raft
from k8sedu.course import lessons, sketch
from k8sedu.language import language


def test_a_lesson_speaks_the_language_of_its_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """In a folder named zh, the language is Chinese; elsewhere, the current setting is kept."""
    (tmp_path / "zh").mkdir()
    before = language()
    try:
        monkeypatch.chdir(tmp_path)
        assert lessons.speak() == before
        monkeypatch.chdir(tmp_path / "zh")
        assert (lessons.speak(), language()) == ("zh", "zh")
    finally:
        language(before)


def test_a_situation_has_no_later_step_and_an_answer_has_all() -> None:
    """Neither a page nor a slide can play on from the picture of a question."""
    run = raft.simulate(size=3, seed=7, duration_ms=300)
    time_us = run.where("become_candidate")[0].time_us
    situation = lessons.freeze(run.play(), "Who wins?", "A timer expires.", time_us).film
    assert [frame.time_us for frame in situation.frames] == [time_us]
    assert situation.lecture is None
    answer = sketch.open_at(run.play())
    assert answer.step == answer.film.start == len(answer.film.frames) - 1
