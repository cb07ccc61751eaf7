"""Tests for the calls of earlier releases: older keywords, members and forms still work."""

import inspect
import pickle
import pkgutil
from collections.abc import Iterator
from operator import attrgetter
from random import Random
from typing import Any

import pytest
from compat.breaks import has_member

from k8sedu import kube
from k8sedu.borg.cluster_state.quota import Grant, Quota
from k8sedu.etcd.sim import PACING, Clients, Parameters
from k8sedu.etcd.sim.clients import Client
from k8sedu.kube.api.objects import Pod, ReplicaSet
from k8sedu.kube.images.shell.running import Script
from k8sedu.kube.kubelet.behavior_language import Scenario
from k8sedu.kube.kubelet.pod_workers import PodWorkers
from k8sedu.kube.kubelet.sim.node_run import NodeRun
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.loading.older_calls import KEYWORDS, MEMBERS
from k8sedu.loading.older_parameters import PARAMETERS
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.scenario import parse

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


def older(path: str) -> Any:
    """Return what a program for 0.2.0 imports from `k8sedu.kube`."""
    return pkgutil.resolve_name(f"k8sedu.kube.{path}")


def rows(table: dict[str, Any]) -> Iterator[tuple[Any, str, str]]:
    """Yield each function or class of a table with an older name and today's."""
    for module, names in table.items():
        for name, renamed in names.items():
            for old, new in renamed.items():
                yield pkgutil.resolve_name(f"{module}:{name}"), old, new


def test_the_node_controller_takes_patience() -> None:
    """The grace period of the older class and keyword takes effect."""
    server = kube.ApiServer(Random(1))
    status = {"conditions": [{"type": "Ready", "status": "True"}]}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}, "status": status}
    server.create(node, now_ms=0)
    module = older("controllers.node_lifecycle")
    with pytest.deprecated_call(match="argument patience") as warned:
        controller = module.NodeLifecycleController(server, patience=module.Patience(5_000, 7_000))
    assert warned[-1].filename == __file__
    assert controller.patience.grace_ms == 7_000
    controller.run(now_ms=0)
    assert controller.run(now_ms=10_001)[0] == "lose n1"


def test_a_named_tuple_takes_its_older_fields() -> None:
    """The class is still today's: it can be copied, compared and pickled."""
    delays = older("sim.autoscaling.Delays")
    made = delays(look_s=30)._replace(metrics_s=60)
    assert (made.metrics_s, made.sync_period_s) == (60, 30)
    assert pickle.loads(pickle.dumps(made)) == delays(5, 60, 30)
    with pytest.raises(TypeError, match="both look_s= and sync_period_s="):
        delays(look_s=1, sync_period_s=2)


def test_a_rewritten_function_takes_its_older_form() -> None:
    """A call that fits neither form gets today's error."""
    ready = Pod.of({"status": {"conditions": [{"type": "Ready", "status": "True"}]}})
    function = older("controllers.replica_status.replica_status")
    status = function(ReplicaSet(), [ready, Pod()], [Pod()], now_ms=0)
    assert (status.replicas, status.available_replicas, status.terminating_replicas) == (2, 1, 1)
    with pytest.raises(TypeError, match="active"):
        function(ReplicaSet(), now_ms=0)
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}
    assert older("apiserver.bodies.taken")(body, "shop").namespace == "shop"
    assert "pods" in [each.name for each in older("kubectl.discovering.served")()]
    written = older("rest.go_form.as_written")({"status": {"readyReplicas": 0}}, "ReplicaSet")
    assert written["status"] == {"replicas": 0}


@pytest.mark.parametrize("system", ["raft", "etcd"])
def test_settings_are_read_and_written_without_the_system(system: str) -> None:
    """In 0.1.0, each system had its own functions."""
    module = pkgutil.resolve_name(f"k8sedu.{system}.sim.settings")
    parameters, seed = module.read_settings(parse(f"system {system}\nsize 7\nseed 4"))
    assert (parameters.size, seed) == (7, 4)
    assert module.write_settings(parameters, seed=seed).system == system


def test_each_keyword_leads_to_an_argument() -> None:
    """No row hides an argument of today."""
    for function, old, new in rows(KEYWORDS):
        parameters = inspect.signature(function).parameters
        takes_new = new in parameters or "settings" in parameters
        assert (old in parameters, takes_new) == (False, True), (function, old)


def test_each_older_parameter_leads_to_a_parameter() -> None:
    """The function of each row has today's parameters."""
    for path, parameters in PARAMETERS.items():
        signature = inspect.signature(pkgutil.resolve_name(path))
        assert set(parameters.values()) <= set(signature.parameters), path
        assert set(parameters).isdisjoint(signature.parameters), path


def create_etcd_client() -> Client:
    """Return a client of a simulated cluster that keeps a lease alive."""
    parameters = Parameters(clients=Clients(guests=1))
    recorder = Recorder("etcd", seed=0, parameters=parameters.frozen(), frames=False)
    client = PACING.create_world(parameters, recorder, seed=0, checks=False).people["c1"]
    client.keep(7, 5)
    return client


def test_each_member_leads_to_a_member() -> None:
    """A member that has moved into a part of its class is read from a real instance."""
    recorder = Recorder("kube.kubelet", seed=0, parameters={})
    run = NodeRun({}, Scenario({}, {}), memory="1Gi", recorder=recorder)
    workers = run.state.workers
    instances = {
        NodeRun: run,
        PodWorkers: workers,
        PodWorker: PodWorker(Pod(), workers.new_runtime("a"), Random(0), now_ms=0),
        Script: Script(["true"]),
        Client: create_etcd_client(),
    }
    for cls, old, new in rows(MEMBERS):
        path = new.removesuffix("()")
        if cls in instances:
            value, today = getattr(instances[cls], old), attrgetter(path)(instances[cls])
            assert callable(today) if path != new else value == today, (cls, old)
        else:
            assert has_member(cls, path), (cls, old)


def test_an_older_member_can_be_set_and_called() -> None:
    """Both reach the part that has the member today."""
    workers: Any = PodWorkers(Scenario({}, {}), Random(0))
    workers.allocatable = {"cpu": 1}
    assert workers.allocation.allocatable == {"cpu": 1}
    assert list(workers.usage(0)) == []


def test_a_renamed_function_takes_its_older_keyword() -> None:
    """Only the function's older name accepts the keyword."""
    output = pkgutil.resolve_name("k8sedu.cli.output")
    with pytest.deprecated_call(match="argument found"):
        assert output.as_json(found=7) == "7\n"
    with pytest.raises(TypeError, match="found"):
        output.format_as_json(found=7)


def test_a_renamed_method_is_called_by_its_older_name() -> None:
    """Positional arguments and keywords reach today's method."""
    amount = (8_000, 0, 0, 0, 0)
    quota: Any = Quota([Grant("ann", 200, amount, from_s=0, until_s=100)])
    with pytest.deprecated_call(match="total_granted"):
        assert quota.granted("ann", 200, now_s=5) == amount
