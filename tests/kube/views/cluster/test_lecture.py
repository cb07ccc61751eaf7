"""Tests for the pictures of a cluster on slides."""

from __future__ import annotations

from itertools import groupby

import pytest
from support.legibility import unreadable

from k8sedu.kube.views import play
from k8sedu.stage import Document, Frame
from k8sedu.stage.animation.lecture import MAX_LECTURE_STEPS
from k8sedu.stage.scenes.shapes import Label
from k8sedu.trace import Trace


def lecture_of(run: Trace, start_s: float = 0) -> Document:
    """Return the film for a slide."""
    lecture = play(run, start_s=start_s).film.lecture
    assert lecture is not None
    return lecture


def captions(document: Document) -> list[str]:
    """Return the captions at which the film stops."""
    return [text for text, _ in groupby(str(f.scene.caption[0]) for f in document.frames)]


def ids(frame: Frame) -> set[str]:
    """Return the shapes of a picture."""
    return {shape.id for shape in frame.scene.shapes}


@pytest.mark.parametrize("name", ["rollout", "trouble", "daemons", "work"])
def test_any_run_has_a_short_readable_film(name: str, request: pytest.FixtureRequest) -> None:
    """It has about ten steps besides lines and results, and ends with the run's numbers."""
    run: Trace = request.getfixturevalue(name)
    shown = lecture_of(run)
    lines = len(run.where("command")) + len(run.where("fault"))
    assert 2 < len(captions(shown)) <= MAX_LECTURE_STEPS + 2 * lines
    assert not unreadable(shown)
    end = run[-1].frame
    assert end is not None
    lost = sum(service.lost for service in end.services.values())
    written = {s.text for s in shown.frames[-1].scene.shapes if isinstance(s, Label)}
    assert any(str(text[0]) == f"{lost:,} lost" for text in written) == (lost > 0)


def test_a_request_travels_and_ends_at_its_pod(rollout: Trace) -> None:
    """Between two steps, the requests are still at the Service. Then they move down."""
    _, between, after = lecture_of(rollout, start_s=10).frames[:3]
    dots = {s.id: s for s in after.scene.shapes if s.id.startswith("request/")}
    before = {s.id: s for s in between.scene.shapes if s.id.startswith("request/")}
    assert dots
    assert dots.keys() == before.keys()
    assert all(before[name].y < dots[name].y for name in dots)  # type: ignore[attr-defined]  # groups
    assert between.scene.caption != after.scene.caption
