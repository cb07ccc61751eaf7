"""Tests for requests: each has a result, and if responses are slow, a healthy container may fail
its probe.
"""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube import kubelet
from k8sedu.kube.kubelet.load import CLIENT_GIVE_UP_MS, Flow, flow, wait_ms
from k8sedu.trace import Trace

POD = """
{{apiVersion: v1, kind: Pod, metadata: {{name: web}}, spec: {{containers: [
  {{name: app, image: "app:1", livenessProbe: {{{probe}, periodSeconds: 5}}}}]}}}}
"""
HTTP = "httpGet: {path: /healthz, port: 8080}"
RATES = st.integers(0, 500)


@given(st.lists(st.tuples(RATES, st.none() | RATES, st.integers(0, 20_000)), max_size=8))
def test_each_request_waits_is_served_or_is_lost(spans: list[tuple[int, int | None, int]]) -> None:
    """Each request waits, is served or is lost, and none waits longer than the client's timeout."""
    found = Flow()
    for comes, answers, ms in spans:
        found = flow(found, comes_per_s=comes, answers_per_s=answers, ms=ms)
        assert min(found) >= 0
        assert wait_ms(found, answers) <= CLIENT_GIVE_UP_MS
    assert sum(found) == sum(comes * ms for comes, _, ms in spans)


@given(RATES, RATES, st.integers(0, 9_000), st.integers(0, 9_000))
def test_it_does_not_matter_how_often_one_looks(
    comes: int, answers: int, first_ms: int, then_ms: int
) -> None:
    """The result does not depend on how often the state is updated."""
    halfway = flow(Flow(), comes_per_s=comes, answers_per_s=answers, ms=first_ms)
    assert flow(halfway, comes_per_s=comes, answers_per_s=answers, ms=then_ms) == flow(
        Flow(), comes_per_s=comes, answers_per_s=answers, ms=first_ms + then_ms
    )


def _under_load(probe: str, rate: int = 150) -> Trace:
    does = "app: answers 100 requests/s"
    return kubelet.simulate(
        POD.format(probe=probe),
        does,
        duration_s=40,
        faults=[f"at 10s send web {rate}"],
        frames=False,
    )


@pytest.mark.parametrize(
    ("probe", "rate", "restarts"),
    [
        (HTTP, 100, 0),
        (HTTP, 150, 1),
        (f"{HTTP}, timeoutSeconds: 11", 150, 0),
        (f"{HTTP}, failureThreshold: 30", 150, 0),
        ("exec: {command: [ok]}", 150, 0),
        ("tcpSocket: {port: 8080}", 150, 0),
    ],
)
def test_a_liveness_probe_kills_a_healthy_container_under_load(
    probe: str, rate: int, restarts: int
) -> None:
    """The probe waits in the same queue as other requests; a longer timeout, or a probe that
    bypasses the queue, solves this.
    """
    trace = _under_load(probe, rate)
    assert len(trace.where("call", call="StartContainer")) == 1 + restarts


def test_a_connection_says_nothing_about_answers() -> None:
    """A TCP probe succeeds even if the program hangs, because it only opens a connection."""
    for probe, restarts in ((HTTP, 1), ("tcpSocket: {port: 8080}", 0)):
        trace = kubelet.simulate(POD.format(probe=probe), "app: hangs at 10s", duration_s=40)
        assert len(trace.where("call", call="StartContainer")) == 1 + restarts


def test_a_restart_loses_what_was_waiting() -> None:
    """Each request was served, is lost, or still waits."""
    steps = _under_load(HTTP).where("requests")
    assert sum(step.detail.lost for step in steps) > 0
    sent = 150 * len(steps)
    assert (
        sent - 150 * CLIENT_GIVE_UP_MS // 1_000
        <= sum(step.detail.lost + step.detail.served for step in steps)
        <= sent
    )
