"""Every type of run can be saved and played with `k8sedu play`."""

import inspect
from collections.abc import Callable, Iterator
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

import k8sedu
from k8sedu import borg, docker, etcd, kube, mesos, protocol, raft, swarm
from k8sedu.cli import main
from k8sedu.loading.lazy import public_names
from k8sedu.protocol.examples import bully, lock
from k8sedu.trace import Trace

ROOT = Path(k8sedu.__file__).parent
POD = """
apiVersion: v1
kind: Pod
metadata: {name: web}
spec: {containers: [{name: web, image: nginx}]}
"""
RUNS: dict[Callable[..., Any], Callable[[], Trace]] = {
    borg.simulate: lambda: borg.simulate(duration_ms=3_000),
    docker.simulate: docker.simulate,
    etcd.simulate: lambda: etcd.simulate(seed=7, duration_ms=300),
    etcd.run_commands: lambda: etcd.run_commands("put a 1"),
    etcd.write_log: lambda: etcd.write_log(["append 1 1 put a 1"]),
    kube.apiserver.tell: lambda: kube.apiserver.tell(["ann create db a=1"]),
    kube.autoscale: lambda: kube.autoscale(duration_s=120),
    kube.kubelet.simulate: lambda: kube.kubelet.simulate(POD, duration_s=5),
    kube.proxy.simulate: lambda: kube.proxy.simulate(duration_ms=5_000),
    kube.scheduler.simulate: lambda: kube.scheduler.simulate(duration_ms=3_000),
    kube.simulate: lambda: kube.simulate(POD, duration_s=5),
    mesos.simulate: lambda: mesos.simulate(duration_ms=3_000),
    protocol.simulate: lambda: protocol.simulate(bully.system(), duration_ms=300),
    protocol.trace_of: lambda: protocol.trace_of(
        protocol.explore(lock.system(fencing=False)).counterexample
    ),
    raft.simulate: lambda: raft.simulate(size=3, seed=7, duration_ms=300),
    swarm.simulate: lambda: swarm.simulate(duration_ms=3_000),
    swarm.simulate_services: lambda: swarm.simulate_services(duration_ms=3_000),
}
SAME_RUNS = {"day_with", "fork", "rerun", "run_scenario"}
"""Functions that return the same type of run as one in the table."""


def _returns_trace(function: Callable[..., Any]) -> bool:
    return inspect.signature(function).return_annotation in (Trace, "Trace")


def _makers() -> Iterator[tuple[str, Any]]:
    """Return every public function that returns a run."""
    for file in sorted(ROOT.rglob("__init__.py")):
        if "attach(__name__" in file.read_text(encoding="utf-8"):
            package = import_module(".".join(["k8sedu", *file.parent.relative_to(ROOT).parts]))
            for name in set(public_names(package)) - SAME_RUNS:
                value = getattr(package, name)
                if inspect.isfunction(value) and _returns_trace(value):
                    yield f"{package.__name__}.{name}", value


def test_every_maker_of_runs_is_tried() -> None:
    """A new function that returns a run must be added to the table above."""
    assert [name for name, function in _makers() if function not in RUNS] == []


@pytest.mark.parametrize("run", RUNS.values(), ids=[f"{f.__module__}.{f.__name__}" for f in RUNS])
def test_every_run_is_played(run: Callable[[], Trace], tmp_path: Path) -> None:
    """The saved run is converted to a page."""
    run().save(tmp_path / "run.jsonl")
    page = tmp_path / "run.html"
    result = CliRunner().invoke(
        main, ["play", str(tmp_path / "run.jsonl"), "--no-open", "-o", str(page)]
    )
    assert result.exit_code == 0, result.output
    assert page.read_text(encoding="utf-8").startswith("<!doctype html>")


def test_a_view_is_chosen_by_name(tmp_path: Path) -> None:
    """A cluster's run has several views; an unsupported one is rejected with one sentence."""
    kube.simulate(POD, duration_s=5).save(tmp_path / "run.jsonl")
    words = ["play", str(tmp_path / "run.jsonl"), "--no-open", "-o", str(tmp_path / "a.html")]
    assert CliRunner().invoke(main, [*words, "--view", "cluster"]).exit_code == 0
    assert "no external load" in CliRunner().invoke(main, [*words, "--view", "scaling"]).output
    assert "cluster, scaling, ordinals" in CliRunner().invoke(main, [*words, "--view", "x"]).output
