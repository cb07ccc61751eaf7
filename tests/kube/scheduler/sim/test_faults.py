"""Tests for runs in which the scheduler, the API server or a node's network fails."""

from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.sim import simulate


def test_without_a_scheduler_pods_wait_and_run_on() -> None:
    """Running Pods continue, and new ones stay pending; a restarted scheduler reads everything from
    the API server.
    """
    trace = simulate(
        objects=[node("n1"), pod("old", cpu="1", node="n1")],
        arrivals=[(2_000, pod("new", cpu="1"))],
        faults=["at 1000 crash scheduler", "at 5000 restart scheduler"],
        duration_ms=8_000,
    )
    (placed,) = [step for step in trace.where("place") if step.time_us]
    assert 5_000_000 < placed.time_us < 5_100_000


def test_without_an_api_server_nothing_is_bound_and_nothing_ends() -> None:
    """A failed binding counts as an error, not as a rejection: the Pod is bound after its backoff
    when the server responds again.
    """
    trace = simulate(
        objects=[node("n1"), pod("old", cpu="1", node="n1")],
        arrivals=[(990, pod("new", cpu="1")), (2_000, pod("later", cpu="1"))],
        faults=["at 1000 crash apiserver", "at 6000 restart apiserver"],
        duration_ms=12_000,
    )
    failed = trace.where("bind_failed")
    assert failed
    assert {step.detail.why for step in failed} == {
        "the server is currently unable to handle the request"
    }
    assert {step.detail.to for step in failed} == {"backoff"}
    assert {step.detail.pod for step in trace.where("place") if step.time_us > 6_000_000} == {
        "default/new",
        "default/later",
    }


def test_what_ends_while_nobody_hears_of_it_is_told_later() -> None:
    """If a Pod ends on a disconnected node, its task counts as finished when the node is connected
    again.
    """
    brief = pod("brief", cpu="1").evolve(
        metadata=pod("brief").metadata.evolve(annotations={"k8sedu/runs-ms": "9000"})
    )
    trace = simulate(
        objects=[node("n1")],
        arrivals=[(100, brief)],
        faults=["at 2000 pause n1", "at 30000 resume n1"],
        duration_ms=40_000,
        grace_period_ms=5_000,
    )
    story = ("machine_down", "machine_up", "finish")
    assert tuple(step.kind for step in trace if step.kind in story) == story


def test_the_scheduler_may_send_only_so_many_requests_a_second() -> None:
    """After a burst, the client's rate limit determines the rate of bindings, however fast the
    scheduler is.
    """
    arrivals = [(0, pod(f"p{number}")) for number in range(20)]
    trace = simulate(
        objects=[node("n1")],
        arrivals=arrivals,
        duration_ms=5_000,
        client_qps=10,
        client_burst=5,
        frames=False,
    )
    times = [step.time_us for step in trace.where("place")]
    assert times[-1] - times[0] > 1_400_000
    assert times[4] - times[0] < 10_000


def test_a_crashed_api_server_sends_no_error() -> None:
    """Every command is refused because nothing responds."""
    commands = "cordon n1", "taint n1 a:NoSchedule", "label n1 a=b", "delete old", "create new"
    trace = simulate(
        objects=[node("n1"), pod("old", node="n1")],
        script=["at 1s crash apiserver", *(f"at 2s {command}" for command in commands)],
        duration="3s",
    )
    assert [line.reason for line in trace.script][1:] == ["no_apiserver"] * len(commands)
