"""Tests for the lists of the kinds of steps."""

from collections.abc import Iterator
from pkgutil import resolve_name

import pytest
from generator.steps import SYSTEMS, System, run_other_faults

from k8sedu import etcd, scheduler
from k8sedu.etcd.sim.wal_recovery import write_log
from k8sedu.kube import kubelet
from k8sedu.trace import Trace
from k8sedu.trace.step_kinds import KINDS, OF_ANY_MANAGER
from k8sedu.trace.verbs import TABLES
from k8sedu.workload import Job, Machine, Resources, Workload

RUNS: dict[str, dict[str, object]] = {
    "raft": {"duration_ms": 1_500, "clients": 1, "faults": "at 900 crash n1"},
    "etcd": {"duration_ms": 3_000, "clients": 1, "faults": "at 2500 crash n1"},
    "docker": {"faults": "at 3s crash host"},
    "mesos": {"duration_ms": 4_000, "faults": "at 2s crash m1"},
    "swarm": {"duration_ms": 4_000, "faults": "at 2s crash m1"},
    "borg": {"duration_ms": 4_000, "faults": "at 2s crash m1"},
    "kube": {"duration_s": 3, "faults": "at 2s stop node-1"},
    "kube.scheduler": {"duration_ms": 4_000, "faults": "at 2s crash m1"},
    "kube.proxy": {"duration_ms": 2_000, "script": "at 1000 kill web-1"},
}


@pytest.mark.parametrize("system", RUNS)
def test_the_kinds_of_a_run_with_one_fault_are_listed(system: str) -> None:
    """Every system takes one fault without a list, and records only kinds that are listed."""
    simulate = resolve_name(f"k8sedu.{system}:simulate")
    key = "script" if system == "kube.proxy" else "faults"
    trace = simulate(**RUNS[system], frames=False)
    listed = {**RUNS[system], key: [RUNS[system][key]]}
    assert trace == simulate(**listed, frames=False)
    assert {step.kind for step in trace} <= KINDS[system]


def simulate_rare_steps(system: str) -> Iterator[Trace]:
    """Yield runs with the kinds that the samples of the manual lack."""
    if system == "kube.scheduler":
        job = Job("batch", "ann", Resources(1, 1), duration_ms=500)
        workload = Workload.of([Machine("m1", Resources(1_000, 1_000))], [job])
        script = """
            at 4s crash scheduler; at 5s restart scheduler
            at 6s crash apiserver; at 7s restart apiserver
            at 8s pause m1 until 80s; at 90s crash m1; at 91s restart m1
        """
        yield scheduler.simulate(workload, script=script, frames=False)
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "late"}}
        web = node | {"kind": "Service", "spec": {"ports": [{"port": 80}]}}
        node["status"] = {"allocatable": {"cpu": "1", "memory": "1Gi", "pods": "9"}}
        first_node = node | {"metadata": {"name": "first"}}
        yield scheduler.simulate(
            objects=[first_node], arrivals=[(500, node), (500, web)], duration="3s"
        )
    elif system == "kube.kubelet":
        script = "at 1s send web 5; at 2s disconnect; at 70s reconnect"
        yield kubelet.simulate(kubelet.story.PODS, faults=script, duration_s=71, frames=False)
    elif system == "etcd":
        yield etcd.run_commands("get a at 9")
        yield write_log(
            ["append 1 1", "state 1 1 1", "mark 1 1", "cut", "append 1 2", "tear 5", "repair"]
        )


UNSAMPLED = {
    "etcd-store": "",
    "etcd-wal": "",
    "kube": "call conflict elected evict failed notified read refused unschedulable violation",
    "kube.apiserver": "refused",
    "kube.kubelet": "",
    "kube.proxy": "conflict refused",
    "kube.scheduler": "denominate fail permit_wait",
}
"""For the systems that share a package, the kinds that no run here contains. Most need a race, or
a user's own controller or plugin.
"""


@pytest.mark.parametrize("samples", SYSTEMS, ids=lambda samples: samples.title)
def test_the_lists_agree_with_sample_runs(samples: System) -> None:
    """No recorded kind is missing, and no system lists the kinds of its neighbors."""
    runs = list(samples.runs())
    runs += simulate_rare_steps(runs[0].system)
    runs += list(run_other_faults(runs))
    for system in {run.system for run in runs}:
        recorded = {step.kind for run in runs if run.system == system for step in run}
        assert recorded <= KINDS[system]
        if system in UNSAMPLED:
            assert KINDS[system] - recorded <= {*UNSAMPLED[system].split(), *OF_ANY_MANAGER.split()}


def test_every_system_has_a_list() -> None:
    """A system without one would never warn."""
    assert set(KINDS) == set(TABLES)
