from itertools import pairwise

import pytest

from k8sedu.kube.proxy.node import MODES, ModeName
from k8sedu.kube.proxy.sim import ProxyRunError, compare_modes, simulate, stale_windows, summary
from k8sedu.trace import Trace

KERNEL_MODES: tuple[ModeName, ...] = ("iptables", "ipvs", "nftables")


def times_us(trace: Trace, kind: str) -> list[int]:
    return [step.time_us for step in trace if step.kind == kind]


@pytest.mark.parametrize("mode", MODES)
def test_same_seed_same_run(mode: ModeName) -> None:
    """The same seed gives the same trace, and a different seed a different one."""
    runs = [simulate(mode=mode, seed=seed, duration_ms=1_200) for seed in (4, 4, 5)]
    assert runs[0].digest() == runs[1].digest() != runs[2].digest()


def test_clients_ask_alike() -> None:
    """Clients send requests at the same times in every mode, so that traces can be compared."""
    traces = compare_modes(duration_ms=1_500, seed=2, frames=False)
    assert (
        len(
            {
                tuple((step.time_us, step.actor) for step in trace if step.kind == "request")
                for trace in traces.values()
            }
        )
        == 1
    )


def test_order_of_news() -> None:
    """If a Pod dies, first the controller updates the slice, then each node receives the change,
    and applies it in its next sync.
    """
    trace = simulate(["at 1000 kill web-1"], duration_ms=3_000)
    (death,), (written,) = times_us(trace, "kill"), times_us(trace, "endpoints_changed")
    syncs = [step for step in trace if step.kind == "synced" and step.time_us > death]
    assert death + 50_000 <= written <= death + 150_000
    assert sorted(step.actor for step in syncs) == ["node-1", "node-2", "node-3"]
    assert all(written + 10_000 <= step.time_us <= written + 60_000 + 100_000 for step in syncs)
    assert all("10.244.1.10:8080" not in step.detail.known for step in syncs)


@pytest.mark.parametrize("mode", KERNEL_MODES)
def test_packets_into_nothing(mode: ModeName) -> None:
    """Modes in the kernel lose connections to a dead Pod until the node has synced, and none
    afterwards.
    """
    trace = simulate(
        ["at 500 kill web-1"],
        mode=mode,
        requests_per_s=80,
        duration_ms=1_000,
        keep_open=0,
        frames=False,
    )
    windows = stale_windows(trace)
    assert sum(window.lost for window in windows) == summary(trace).lost > 0
    forgotten = {window.node: window.forgotten_ms for window in windows}
    lost = [step for step in trace if step.kind == "request" and step.detail.outcome == "lost"]
    assert all(500 <= step.time_us / 1_000 <= (forgotten[step.detail.node] or 0) for step in lost)


def test_userspace_tries_again() -> None:
    """In userspace mode, no request is lost: kube-proxy tries the next endpoint, and only open
    connections break.
    """
    found = summary(
        simulate(
            ["at 500 kill web-1"],
            mode="userspace",
            requests_per_s=60,
            duration_ms=1_000,
            frames=False,
        )
    )
    assert (found.lost, found.refused) == (0, 0)
    assert found.retried > 0


def test_many_services() -> None:
    """With ten thousand Services, a node in iptables mode uses outdated rules during its long sync,
    and one in IPVS mode only briefly.
    """
    traces = compare_modes(
        modes=["iptables", "ipvs"],
        services=10_000,
        duration_ms=12_000,
        requests_per_s=1,
        frames=False,
    )
    iptables, ipvs = (summary(trace) for trace in traces.values())
    assert iptables.stale_ms_max > 2_000
    assert ipvs.stale_ms_max < 300


@pytest.mark.parametrize("mode", MODES)
def test_rollout_is_gentle(mode: ModeName) -> None:
    """While all Pods are replaced one after the other, no request is rejected or lost, because
    terminating Pods still serve.
    """
    times = {"duration_ms": 3_500, "start_ms": 500, "grace_ms": 1_500, "requests_per_s": 20}
    trace = simulate(["at 100 rollout"], mode=mode, keep_open=0, frames=False, **times)  # type: ignore[arg-type]  # all are numbers
    found = summary(trace)
    assert (found.lost, found.rejected, found.dropped, found.refused) == (0, 0, 0, 0)
    last = [step for step in trace if step.kind == "endpoints_changed"][-1]
    assert len(times_us(trace, "gone")) == 3
    assert not {"10.244.1.10:8080", "10.244.2.10:8080", "10.244.3.10:8080"} & set(
        last.detail.endpoints
    )


def test_too_little_grace() -> None:
    """A Pod that does not serve while it terminates loses connections, because the nodes learn of
    it too late.
    """
    assert (
        summary(
            simulate(
                ["at 100 rollout"],
                grace_ms=0,
                start_ms=300,
                duration_ms=1_500,
                requests_per_s=60,
                frames=False,
            )
        ).lost
        > 0
    )


@pytest.mark.parametrize("mode", MODES)
def test_last_pod(mode: ModeName) -> None:
    """Without endpoints, clients are rejected at once: by the kernel, or in userspace mode by a
    closed connection.
    """
    trace = simulate(["at 500 kill web-1"], mode=mode, pods=1, duration_ms=1_500, keep_open=0)
    late = {
        step.detail.outcome for step in trace if step.kind == "request" and step.time_us > 1_000_000
    }
    assert late == {"refused" if mode == "userspace" else "rejected"}


def test_last_pod_leaves() -> None:
    """The last Pod still receives requests while it terminates, because there is no other."""
    trace = simulate(["at 500 delete web-1"], pods=1, grace_ms=1_000, duration_ms=1_400)
    assert summary(trace).answered == len(times_us(trace, "request"))


def test_udp_line() -> None:
    """A UDP client with a fixed port reaches a different Pod after its node's sync, without any
    change on its side.
    """
    trace = simulate(
        ["at 1000 kill web-1"], protocol="UDP", pods=2, keep_open=4, duration_ms=3_000, mode="ipvs"
    )
    broken = [step.detail for step in trace if step.kind == "connection_broken"]
    opened = [
        step.detail
        for step in trace
        if step.kind == "connection_opened" and step.time_us > 1_000_000
    ]
    assert broken
    assert {(detail.client, detail.line) for detail in broken} == {
        (detail.client, detail.line) for detail in opened
    }
    assert {detail.endpoint for detail in opened} == {"10.244.2.10:8080"}


def test_affinity() -> None:
    """With session affinity, each client uses one Pod until it dies."""
    trace = simulate(
        ["at 1000 kill web-1"],
        affinity_seconds=60,
        duration_ms=2_000,
        requests_per_s=20,
        frames=False,
    )
    asked: dict[str, list[str]] = {}
    for step in trace:
        if step.kind == "request" and step.detail.outcome == "answered":
            asked.setdefault(step.detail.client, []).append(step.detail.endpoint)
    assert all(len(set(ends)) <= 2 for ends in asked.values())


def test_frames() -> None:
    """Every step stores the whole cluster, and the counters match the requests up to then."""
    trace = simulate(duration_ms=1_500)
    last = trace[len(trace) - 1].frame
    assert set(last) == {"pods", "slice", "nodes", "counts", "last", "packets", "open"}
    assert sum(last.counts.values()) == len(times_us(trace, "request"))
    assert last.pods["web-1"].state == "dead"
    assert [each.ip for each in last.pods.values()] == ["10.244.1.10", "10.244.2.10", "10.244.3.10"]


def test_conditions() -> None:
    """A terminating Pod is serving but not ready; one that is dead, or has no address yet, is not
    in the slice.
    """
    trace = simulate(
        ["at 500 delete web-1", "at 500 kill web-2", "at 500 start web-4"], duration_ms=1_200
    )
    assert trace[-1].frame.slice == (
        ("10.244.1.10", False, True, True),
        ("10.244.3.10", True, True, False),
    )


def test_without_frames() -> None:
    """A run without frames has the same digest."""
    assert (
        simulate(duration_ms=1_200, frames=False).digest() == simulate(duration_ms=1_200).digest()
    )


def test_returning_pod() -> None:
    """A Pod that returns has a new address, and receives requests after the nodes have synced."""
    trace = simulate(
        ["at 500 kill web-1", "at 600 start web-1"],
        duration_ms=4_500,
        requests_per_s=20,
        keep_open=0,
        frames=False,
    )
    late = {
        step.detail.endpoint
        for step in trace
        if step.kind == "request" and step.time_us > 3_500_000
    }
    assert "10.244.1.11:8080" in late
    assert "10.244.1.10:8080" not in late


def test_scaling_up_and_down() -> None:
    """Scaling up starts Pods, and scaling down deletes those with the highest numbers."""
    trace = simulate(["at 500 scale 5", "at 3000 scale 1"], duration_ms=6_000, requests_per_s=2)
    states = {name: pod.state for name, pod in trace[len(trace) - 1].frame.pods.items()}
    assert states == {
        "web-1": "running",
        "web-2": "dead",
        "web-3": "dead",
        "web-4": "dead",
        "web-5": "dead",
    }


def test_pause_between_syncs() -> None:
    """After a burst of two syncs, a node waits, and then applies all changes of that time in one
    sync.
    """
    plan = [f"at {500 + 300 * turn} {'un' * (turn % 2 == 0)}ready web-1" for turn in range(8)]
    trace = simulate(plan, duration_ms=6_000, requests_per_s=0, nodes=1, min_sync_ms=1_000)
    syncs = times_us(trace, "sync_started")
    gaps = [later - earlier for earlier, later in pairwise(syncs[2:])]
    assert len(syncs) < len(times_us(trace, "endpoints_changed"))
    assert all(gap >= 1_000_000 for gap in gaps)


@pytest.mark.parametrize(
    ("plan", "settings", "said"),
    [
        ([], {"mode": "ebpf"}, "mode is 'ebpf', expected one of iptables"),
        ([], {"pods": -1}, "pods is -1, expected 0 to 100"),
        ([], {"protocol": "SCTP"}, "protocol is 'SCTP', expected one of TCP, UDP"),
        ([], {"watch_delay_ms": (9, 2)}, r"watch_delay_ms is \(9, 2\), expected a time, or two"),
        (
            ["at 10ms kill web-9"],
            {},
            ("'at 10 kill web-9': web-9 is not running at that time; running: web-1, web-2, web-3"),
        ),
        (
            ["at 9000 kill web-1"],
            {"duration": "6s"},
            "'at 9000 kill web-1' is after the end of the run at 6000 ms",
        ),
    ],
)
def test_impossible_runs(plan: list[str], settings: dict[str, object], said: str) -> None:
    """Invalid parameters are rejected with one sentence."""
    with pytest.raises(ProxyRunError, match=said):
        simulate(plan, **settings)  # type: ignore[arg-type]  # wrong on purpose
