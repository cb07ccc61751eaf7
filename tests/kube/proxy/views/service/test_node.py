"""Tests for the rules in the picture of a Service: a fraction is labeled as a share."""

from typing import Any

import pytest
from support.picture_laws import said

from k8sedu.kube.proxy import simulate
from k8sedu.kube.proxy.views.runs.routing import moments
from k8sedu.kube.proxy.views.service.moment import Routing
from k8sedu.kube.proxy.views.service.scene import routing_scene
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form

CROWDED = {"nodes": 2, "pods": 5, "outside_per_s": 6}


def read_last_moment(**settings: Any) -> Routing:
    """Return the end of a short run."""
    return moments(simulate("", duration_ms=200, **settings))[-1].routing


def read_heading(routing: Routing, form: Form = PAGE, language: str = "en") -> str | None:
    """Return the text above the shares, if there is one."""
    frame = Frame(time_us=0, kind="", actor="", scene=routing_scene(routing, form))
    return said(frame, language).get("rules/shares")


@pytest.mark.parametrize("settings", [{"nodes": 1}, CROWDED], ids=["plain", "crowded"])
@pytest.mark.parametrize("form", [PAGE, SLIDE, PHONE], ids=lambda form: form.name)
def test_the_fractions_are_labeled_as_shares(form: Form, settings: dict[str, int]) -> None:
    """The second of three rules has the share 1/3, but the probability 1/2."""
    routing = read_last_moment(**settings)
    assert read_heading(routing, form) == "share of connections"
    assert read_heading(routing, form, "zh") == "分到的连接比例"


def test_the_description_calls_them_shares_too() -> None:
    """A screen reader gets the same word."""
    rows = routing_scene(read_last_moment(nodes=1)).description
    assert str(rows).count("share of new connections: 1/3") == 3


@pytest.mark.parametrize("settings", [{"pods": 0}, {"affinity_seconds": 60}])
def test_rules_without_shares_have_no_heading(settings: dict[str, int]) -> None:
    """With session affinity, one Pod gets all connections of a client."""
    assert read_heading(read_last_moment(**settings)) is None


def test_probabilities_are_not_labeled_as_shares() -> None:
    """An assignment writes each rule's probability where its share would be."""
    routing = read_last_moment(nodes=1)
    notes = dict(zip(routing.rules.inside, ("1/3", "1/2", "1"), strict=True))
    assert read_heading(routing._replace(rule_notes=notes)) is None
