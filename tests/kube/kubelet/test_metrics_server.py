"""Tests for metrics-server, which computes usage from two readings of the same run."""

import pytest

from k8sedu.kube.controllers.runtime.metrics import MetricsError
from k8sedu.kube.kubelet.metrics_server import MetricsServer, PodReadings, Reading, Usage

KEY = "default/web"


def scraped(*readings: Reading) -> MetricsServer:
    """Return a server that has read these values for one container."""
    server = MetricsServer()
    for each in readings:
        server.scrape({KEY: PodReadings({"app": "web"}, {"c": each})}, {"n1": each})
    return server


def test_one_reading_is_not_enough() -> None:
    """A single reading contains only the total usage, not the current one."""
    server = scraped(Reading(0, -3_600_000, 900_000_000))
    assert server.pod(KEY) == {}
    with pytest.raises(MetricsError, match="no metrics returned"):
        server.resource("cpu", selector="app=web")


def test_a_fresh_container_needs_only_one() -> None:
    """After ten seconds, the start of the container counts as the first reading."""
    assert scraped(Reading(9_000, 0, 900_000)).pod(KEY) == {}
    assert scraped(Reading(12_000, 0, 1_200_000)).pod(KEY) == {"c": Usage(100, 0, 12_000, 12_000)}


def test_a_restart_begins_anew() -> None:
    """After a restart, the counter starts at zero, so the server does not compare it with the old
    one.
    """
    server = scraped(
        Reading(0, -60_000, 5_000_000),
        Reading(15_000, -60_000, 6_500_000),
        Reading(30_000, 25_000, 50_000),
    )
    assert server.pod(KEY) == {}
    assert server.node("n1") is None


def test_an_old_reading_is_not_used_twice() -> None:
    """If the kubelet has no new reading, the server returns the previous result."""
    old = Reading(0, -60_000, 0), Reading(10_000, -60_000, 2_000_000)
    assert (
        scraped(*old, old[1]).pod(KEY)
        == scraped(*old).pod(KEY)
        == {"c": Usage(200, 0, 10_000, 10_000)}
    )


def test_who_is_not_told_of_is_forgotten() -> None:
    """Pods on an unreachable node have no metrics, so an autoscaler counts them as missing."""
    server = scraped(Reading(0, -60_000, 0), Reading(15_000, -60_000, 1))
    server.scrape({})
    assert (server.pod(KEY), server.node("n1")) == ({}, None)
