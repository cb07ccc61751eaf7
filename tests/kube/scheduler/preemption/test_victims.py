"""Tests for the choice of victims: their order, and the effect of budgets. `test_preemption`
compares them with the real scheduler.
"""

from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.objects import Pod, PodDisruptionBudget
from k8sedu.kube.scheduler.builders import budget, node, pod
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.preemption.victims import (
    Search,
    importance,
    priority_of,
    select_together,
    select_victims,
    split_by_pdb_violation,
    started_ns,
)
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.kube.scheduler.statuses import Code, Status


def search(wanted: Pod, *running: Pod, cpu: str = "4", budgets: Any = (), **more: Any) -> Search:
    """Search for victims on one node with only CPU requests."""
    table = NodeTable([node("n1", cpu=cpu)])
    for each in running:
        table.add_pod(each, "n1")
    asked = table.requested("cpu").tolist()

    def fits(_: str) -> Status:
        free = int(table.allocatable("cpu")[0] - table.requested("cpu")[0])
        amount = wanted.spec.containers[0].resources.requests["cpu"].milli_value
        return Status() if amount <= free else Status(Code.UNSCHEDULABLE, ("Insufficient cpu",))

    found = select_victims(table, wanted, "n1", budgets, fits, **more)
    assert table.requested("cpu").tolist() == asked, "the trial has left a trace"
    return found


def victims(found: Search) -> list[str]:
    return [each.name for each in found.candidate.victims] if found.candidate else []


def test_the_important_are_spared_first() -> None:
    """Of the Pods with lower priority, the most important and longest running ones are kept
    first.
    """
    old, new = (
        pod(name, cpu="1", priority=5, started_ms=start)
        for name, start in (("old", 0), ("new", 9_000))
    )
    found = search(pod("p", cpu="2", priority=9), pod("low", cpu="2", priority=1), old, new)
    assert victims(found) == ["low"]
    assert [(each.pod, each.spared) for each in found.reprieves] == [
        ("default/old", True),
        ("default/new", True),
        ("default/low", False),
    ]


def test_it_is_not_the_smallest_set() -> None:
    """Important Pods are kept first, even if a larger one must then be evicted that could have
    stayed.
    """
    running = [pod("important", cpu="1", priority=5), pod("large", cpu="3", priority=1)]
    assert victims(search(pod("p", cpu="1", priority=9), *running)) == ["large"]


def test_nobody_of_the_same_priority_is_a_victim() -> None:
    """If no Pod has a lower priority, there are no victims, whatever resources the Pods use."""
    found = search(pod("p", cpu="1", priority=5), pod("q", cpu="4", priority=5))
    assert (found.candidate, found.status) == (
        None,
        Status(Code.UNRESOLVABLE, ("No preemption victims found for incoming pod",)),
    )


def test_who_does_not_fit_even_then_costs_nobody_his_place() -> None:
    """If evicting all Pods of lower priority is not enough, the reason of the filter remains."""
    found = search(
        pod("p", cpu="4", priority=9), pod("q", cpu="1", priority=9), pod("r", cpu="3", priority=1)
    )
    assert (found.candidate, found.status.reasons) == (None, ("Insufficient cpu",))


def test_budgets_turn_the_order_round() -> None:
    """A Pod whose eviction would violate a budget is kept before more important ones without a
    budget.
    """
    running = [
        pod("web", cpu="2", priority=1, labels={"app": "web"}),
        pod("batch", cpu="2", priority=5),
    ]
    keep = [budget("keep", {"app": "web"}, allowed=0)]
    assert victims(search(pod("p", cpu="2", priority=9), *running)) == ["web"]
    assert victims(search(pod("p", cpu="2", priority=9), *running, budgets=keep)) == ["batch"]
    found = search(pod("p", cpu="4", priority=9), *running, budgets=keep)
    assert found.candidate is not None
    assert (victims(found), found.candidate.pdb_violations) == (["batch", "web"], 1)


def test_a_budget_is_used_up() -> None:
    """A budget allows its first evictions and is violated by the next one; it does not apply to
    other namespaces or to Pods without labels.
    """
    pods = [pod(f"w{number}", labels={"app": "web"}) for number in range(3)]
    stranger = pods[0].evolve(metadata=pods[0].metadata.evolve(namespace="other"))
    protected, others = split_by_pdb_violation(
        [*pods, stranger, pod("bare")], [budget("keep", {"app": "web"}, allowed=2)]
    )
    assert ([found.name for found in protected], [found.name for found in others]) == (
        ["w2"],
        ["w0", "w1", "w0", "bare"],
    )
    assert split_by_pdb_violation(pods, [budget("none", {}, allowed=0)])[0] == []


def test_somebody_may_be_let_off() -> None:
    """A custom rule can exclude Pods from eviction."""
    running = [pod("web", cpu="2", priority=1), pod("batch", cpu="2", priority=1)]
    assert victims(
        search(
            pod("p", cpu="2", priority=9), *running, eligible=lambda found: found.name == "batch"
        )
    ) == ["batch"]


POD = st.tuples(st.integers(1, 4), st.integers(0, 3), st.integers(0, 3))


@given(st.lists(POD, max_size=7), st.integers(1, 6), st.integers(0, 4))
def test_the_victims_are_needed_and_enough(
    running: list[tuple[int, int, int]], wanted: int, priority: int
) -> None:
    """Without the victims, the Pod fits; if any one of them is kept, it does not; and each has a
    lower priority.
    """
    pods = [
        pod(f"r{number}", cpu=str(cpu), priority=each, started_ms=start * 1_000)
        for number, (cpu, each, start) in enumerate(running)
    ]
    size = sum(cpu for cpu, _, _ in running) or 1
    found = search(pod("p", cpu=str(wanted), priority=priority), *pods, cpu=str(size))
    lower = sum(cpu for cpu, each, _ in running if each < priority)
    if found.candidate is None:
        assert lower < wanted or not any(each < priority for _, each, _ in running)
        return
    chosen = {each.name for each in found.candidate.victims}
    free = {
        name: cpu
        for name, (cpu, _, _) in zip((each.name for each in pods), running, strict=True)
        if name in chosen
    }
    assert sum(free.values()) >= wanted
    assert all(sum(free.values()) - cpu < wanted for cpu in free.values())
    assert list(found.candidate.victims) == sorted(found.candidate.victims, key=importance)
    assert all((each.spec.priority or 0) < priority for each in found.candidate.victims)


NODES = st.lists(st.tuples(st.integers(2, 8), st.lists(POD, max_size=6)), min_size=1, max_size=5)


@given(NODES, st.integers(1, 8), st.integers(0, 4), st.integers(0, 2))
def test_many_nodes_at_once_are_each_by_itself(
    drawn: list[tuple[int, list[tuple[int, int, int]]]], wanted: int, priority: int, allowed: int
) -> None:
    """Checking all nodes in one pass gives the same victims and reasons as checking each one, and
    does not change the table.
    """
    names, running = [f"n{number}" for number in range(len(drawn))], []
    for name, (_, pods) in zip(names, drawn, strict=True):
        for number, (cpu, each, start) in enumerate(pods):
            labels = {"app": "web"} if start % 2 else {}
            running.append(
                pod(
                    f"{name}-{number}",
                    cpu=str(cpu),
                    priority=each,
                    started_ms=start * 1_000,
                    node=name,
                    labels=labels,
                )
            )
    cluster = Cluster(
        [
            *(node(name, cpu=str(size)) for name, (size, _) in zip(names, drawn, strict=True)),
            *running,
        ]
    )
    framework, asked = Framework(None, cluster), pod("p", cpu=str(wanted), priority=priority)
    cycle = framework.cycle(asked)
    framework.pre_filter(cycle)
    before, budgets = (
        cluster.table.requested("cpu").tolist(),
        [budget("keep", {"app": "web"}, allowed=allowed)],
    )

    def fits(name: str) -> Status:
        return framework.passes(cycle, name)

    alone = [select_victims(cluster.table, asked, name, budgets, fits) for name in names]
    together = select_together(
        cluster.table, asked, names, budgets, lambda some: [fits(name) for name in some]
    )
    assert together == alone
    assert cluster.table.requested("cpu").tolist() == before


def test_a_pod_without_a_priority_has_priority_zero() -> None:
    """Without a PriorityClass and a global default, the priority is 0."""
    assert priority_of(Pod.of({})) == 0


def test_start_times_are_compared_to_the_nanosecond() -> None:
    """Seconds and their fraction both count."""
    first, second = (
        Pod.of({"status": {"startTime": text}})
        for text in ("2026-01-02T00:00:00Z", "2026-01-02T01:00:00.25Z")
    )
    assert started_ns(second) - started_ns(first) == 3_600_250_000_000


def test_a_budget_with_an_invalid_selector_protects_no_pod() -> None:
    """The scheduler skips a budget whose selector it cannot read."""
    selector = {"matchExpressions": [{"key": "app", "operator": "In", "values": []}]}
    broken = PodDisruptionBudget.of({"spec": {"selector": selector}})
    web = pod("web", labels={"app": "web"})
    assert split_by_pdb_violation([web], [broken]) == ([], [web])


def test_a_victim_leaves_its_room_to_less_important_pods() -> None:
    """A small Pod is spared after a large, more important one was not; node by node, and on nodes
    with different numbers of Pods at once.
    """
    running = [
        pod("large", cpu="3", priority=5, node="n1"),
        pod("small", cpu="1", priority=1, node="n1"),
        pod("whole", cpu="4", priority=1, node="n2"),
    ]
    table = Cluster([node("n1"), node("n2"), *running]).table
    wanted = pod("p", cpu="2", priority=9)

    def fits(name: str) -> Status:
        used = table.requested("cpu")[table.names.index(name)]
        return Status() if used <= 2_000 else Status(Code.UNSCHEDULABLE)

    alone = [select_victims(table, wanted, name, [], fits) for name in table.names]
    together = select_together(table, wanted, table.names, [], lambda some: [*map(fits, some)])
    assert [victims(found) for found in alone] == [["large"], ["whole"]]
    assert together == alone
