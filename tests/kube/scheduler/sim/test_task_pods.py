"""Tests for tasks and Pods: a Pod runs one task, and its replacement has a new name and no node."""

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.sim.inputs import PlannedPod
from k8sedu.kube.scheduler.sim.task_pods import TaskPods
from k8sedu.workload import Job, Resources

DOCUMENT = {
    "kind": "Pod",
    "metadata": {"name": "web-0", "namespace": "shop"},
    "spec": {"nodeName": "n1"},
}


def test_a_replacement_runs_the_same_task() -> None:
    """The second Pod of a task has a new name and no node, and the first one no longer counts for
    the task.
    """
    task_pods, part = (
        TaskPods(),
        PlannedPod("web/0", Job("web", "ann", Resources()), DOCUMENT, is_replaced=True),
    )
    first, second = (Pod.of(task_pods.next_pod(part)) for _ in range(2))
    assert (first.spec.node_name, second.name, second.spec.node_name) == ("n1", "web-0-2", "")
    assert (
        task_pods.current_task(first),
        task_pods.current_task(second),
        task_pods.task_of(first.key),
    ) == ("", "web/0", "web/0")
    assert list(task_pods) == [("web/0", "shop/web-0-2")]


def test_people_call_pods_by_many_names() -> None:
    """A Pod is found by its key, its name, its task, or the job of a single task."""
    task_pods = TaskPods()
    task_pods.next_pod(
        PlannedPod("web/0", Job("web", "ann", Resources()), DOCUMENT, is_replaced=False)
    )
    assert {task_pods.find(name) for name in ("shop/web-0", "web-0", "web/0", "web")} == {
        "shop/web-0"
    }
    assert task_pods.find("db") == ""
