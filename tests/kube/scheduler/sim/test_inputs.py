"""Tests for the input: a workload is converted to Kubernetes objects, and objects to machines and
jobs.
"""

import pytest

from k8sedu import scheduler
from k8sedu.kube.api.objects import Namespace, Pod
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.sim.inputs import inputs_from_objects, inputs_from_workload
from k8sedu.kube.scheduler.sim.settings import RunError, Settings
from k8sedu.trace import Frozen
from k8sedu.workload import Job, Machine, Resources, Workload
from k8sedu.workload.jobs import WorkloadError


def test_a_job_is_a_replica_set_or_a_job_with_its_pods() -> None:
    """Services belong to a ReplicaSet, and finite tasks to a Job; priorities become priority
    classes, constraints node affinity, and GPUs whole devices.
    """
    web = Job(
        "web",
        "ann",
        Resources.of(cpu="500m", gpu="0.5"),
        tasks=2,
        priority=200,
        constraints=Frozen(zone="a|b"),
    )
    cell = Workload.of(
        [Machine("m1", Resources.of(cpu="4", gpu="2"), Frozen(zone="a"))],
        [web, web._replace(name="b", duration_ms=5)],
    )
    inputs = inputs_from_workload(cell, Settings())
    kinds = [document["kind"] for document in inputs.objects]
    assert (kinds, inputs.classes) == (["PriorityClass", "Node"], {200: "priority-200"})
    assert [entrance.objects[0]["kind"] for entrance in inputs.entrances] == ["ReplicaSet", "Job"]
    spec = inputs.entrances[0].parts[1].document["spec"]
    assert spec["containers"][0]["resources"] == {
        "requests": {"cpu": "500m", "memory": "0", "nvidia.com/gpu": "1"},
        "limits": {"nvidia.com/gpu": "1"},
    }
    (term,) = spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"][
        "nodeSelectorTerms"
    ]
    assert term["matchExpressions"] == [
        {"key": "topology.kubernetes.io/zone", "operator": "In", "values": ["a", "b"]}
    ]


def test_a_pod_is_a_job_of_one_task() -> None:
    """Objects become machines and jobs; the namespace of a Pod is part of its name unless it is the
    default; a Pod with a node is already running.
    """
    other = Pod.of({**pod("web").document(), "metadata": {"name": "web", "namespace": "shop"}})
    inputs = inputs_from_objects(
        [node("n1", zone="a"), pod("web", cpu="1", node="n1", priority=-2)], [(500, other)]
    )
    assert [job.name for job in inputs.workload.jobs] == ["web", "shop.web"]
    assert (
        [part.task for part in inputs.running],
        [entrance.at_ms for entrance in inputs.entrances],
    ) == (["web/0"], [500])
    assert inputs.workload.machines[0].attributes == {"zone": "a"}
    assert inputs.classes == {-2: "priority-minus-2"}


def test_names_and_annotations_must_make_sense() -> None:
    """Two Pods with the same name, and a duration that is not a number, are rejected."""
    with pytest.raises(WorkloadError, match="the job 'p' is defined twice"):
        inputs_from_objects([node("n1"), pod("p")], [(0, pod("p"))])
    strange = pod("p").evolve(
        metadata=pod("p").metadata.evolve(annotations={"k8sedu/runs-ms": "soon"})
    )
    with pytest.raises(
        RunError,
        match=(
            "the Pod p has the annotation k8sedu/runs-ms 'soon', expected a number of milliseconds"
        ),
    ):
        inputs_from_objects([node("n1"), strange], [])


@pytest.mark.parametrize("given", [[], [Namespace.of({"metadata": {"name": "shop"}})]])
def test_missing_namespaces_are_created(given: list[Namespace]) -> None:
    """Pods run in a missing, a given or a built-in namespace, also if they arrive later."""
    *first, late = (pod("web", namespace=name) for name in ("shop", "kube-system", "blog"))
    run = scheduler.simulate(objects=[node("n1"), *given, *first], arrivals=[("1s", [late])])
    running = run.fork("at 5s cordon n1").to_dataframe("placements").query("outcome == 'running'")
    assert set(running.task) == {"shop.web/0", "kube-system.web/0", "blog.web/0"}
