import pytest

from k8sedu.kube.api.examples import WEB
from k8sedu.kube.api.fields import Value
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.lab.plan import Plan, Runs
from k8sedu.kube.sim import LiveCluster, Settings
from k8sedu.kube.sim.live import ACCESSES
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.sim.faults import Fault
from k8sedu.sim.saved_state import Accesses, SavedState
from k8sedu.trace import Frozen


@pytest.mark.parametrize("settings", [Settings(), Settings(nodes=1), Settings(start_ms=12_000)])
def test_a_ready_deployment_is_quiet(settings: Settings) -> None:
    """Both ways of waiting give the same plan, even if the Pods start slowly."""
    plan = Plan((Fault.parse("at 0 apply web.yaml", "kube"),), Frozen({"web.yaml": WEB}))
    assert Runs(settings, seed=0).ready(plan) == Runs(settings, seed=0).quiet(plan)


def test_a_cluster_goes_back_while_its_scheduler_works() -> None:
    """The checkpoint is used even if the cluster was paused in the middle of an attempt."""
    line = Fault.parse("at 1s create deployment web --image=web:1 --replicas=20", "kube")
    runs, plan = Runs(Settings(nodes=1), seed=0), Plan().then(line, run_us=1_000_000)
    created_us = runs.run(plan).where("create", actor="replicaset-controller")[0].time_us
    for now_us in range(created_us, created_us + 20_000, 100):
        cluster = runs.at(plan, now_us)
        if cluster.cluster.components["kube-scheduler"].loop.thinking:  # type: ignore[attr-defined]  # a Scheduler
            break
    else:
        pytest.fail("the scheduler was never paused in an attempt")
    assert runs.at(plan, line.at_us) is cluster


def test_a_checkpoint_has_all_of_its_cluster_and_nothing_else() -> None:
    """The types that are not searched contain nothing mutable, and what two clusters share does
    not change, so that restoring one cannot disturb the other.
    """
    saved = []
    for _ in range(2):
        cluster = LiveCluster(Settings(nodes=1), seed=0, files={"web.yaml": WEB})
        cluster.go_on(["at 0 apply web.yaml"], until_us=5_000_000)
        searched = SavedState(cluster, Accesses(Value, Quantity, Rules), without=cluster.counters)
        saved.append(SavedState(cluster, ACCESSES, without=cluster.counters).objects())
        assert set(map(id, searched.objects())) == set(map(id, saved[-1]))
    others = set(map(id, saved[0]))
    shared = [each for each in saved[1] if id(each) in others]
    before = repr(shared)
    cluster.go_on(["at 5s set image deployment/web web=web:2"], until_us=15_000_000)
    assert repr(shared) == before
