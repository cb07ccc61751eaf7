"""Tests for the settings: an invalid run is rejected with one sentence before it starts."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.sim import RunError, simulate
from k8sedu.kube.scheduler.sim.settings import Settings
from k8sedu.sim.seeds import stream
from k8sedu.workload import make

WRONG: list[tuple[dict[str, Any], str]] = [
    ({"backoff": 3}, "unknown setting 'backoff', expected one of .*max_backoff_ms, "),
    ({"duration_ms": 0}, "duration_ms is 0, expected a positive number"),
    ({"strategy": "best"}, "strategy is 'best', expected one of LeastAllocated, MostAllocated"),
    ({"release": "1.99"}, "got the release '1.99', expected 1.22 to 1.37"),
    ({"release": 1.3}, "release must be a string such as .1.30., got the number 1.3"),
    (
        {"faults": ["at 1 crash n9"]},
        (
            "got the fault 'at 1 crash n9', expected 'crash', 'restart', 'pause' or 'resume' for a"
            " node"
        ),
    ),
    (
        {"script": ["at 1s cordon n9"]},
        "the command 'cordon n9' names an unknown node; the nodes include n1",
    ),
    (
        {"script": ["at 40s cordon n1"], "duration": "30s"},
        "'cordon n1' is after the end of the run at 30000 ms",
    ),
    ({"workload": make(stream(0, "w"))}, "give either a workload or objects, not both"),
]


@pytest.mark.parametrize(
    ("given_settings", "sentence"), WRONG, ids=[sentence[:40] for _, sentence in WRONG]
)
def test_what_cannot_be_is_told_in_one_sentence(
    given_settings: dict[str, Any], sentence: str
) -> None:
    """The error for an invalid setting, fault or order contains what was expected."""
    with pytest.raises(ValueError, match=sentence.replace("(", r"\(")):
        simulate(objects=[node("n1")], **given_settings)


def test_an_object_that_the_api_server_refuses_is_named() -> None:
    """A cluster that starts without a node, an invalid Pod, and a Pod on an unknown node each
    raise an error of one sentence.
    """
    with pytest.raises(RunError, match="the objects include no node; at least one is needed"):
        simulate(arrivals=[("1s", node("late"))])
    with pytest.raises(RunError, match='the API server rejects the Pod p: Pod "p" is invalid'):
        simulate(objects=[node("n1")], arrivals=[(0, Pod.of({"metadata": {"name": "p"}}))])
    with pytest.raises(RunError, match="the Pod p is assigned to the unknown node 'n9'"):
        simulate(objects=[node("n1"), pod("p", node="n9")])


def test_releases_differ_in_how_long_a_node_may_be_silent() -> None:
    """By default, a node is marked as unreachable after 40 seconds without a heartbeat before 1.32,
    and after 50 since then.
    """
    assert [Settings(release=release).node_grace_ms for release in ("1.31", "1.32")] == [
        40_000,
        50_000,
    ]
    assert Settings(grace_period_ms=7).node_grace_ms == 7
