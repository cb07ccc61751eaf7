"""Tests for `kubectl` on a machine without the real one."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from k8sedu.course.practice.channel import Command, Reply
from k8sedu.course.practice.task_cluster import TaskCluster
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[TaskCluster]:
    """Serve the cluster of a task."""
    served = TaskCluster(draw(find("undo"), 1), seed=1, folder=tmp_path / "undo")
    with served:
        yield served


def kubectl(cluster: TaskCluster, line: str) -> Reply:
    """Run a command in the task's folder."""
    return cluster.kubectl.answer(Command(("kubectl", *line.split()), cluster.folder))


def test_the_judge_sees_each_version_of_a_file(cluster: TaskCluster) -> None:
    """A file that is applied, edited and applied again creates both objects in the replay."""
    for name, flag in (("first", "-f a.yaml"), ("second", "--filename=a.yaml")):
        text = f"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}}}"
        (cluster.folder / "a.yaml").write_text(text, encoding="utf-8")
        assert kubectl(cluster, f"apply {flag}").out == f"configmap/{name} created"
    kubectl(cluster, "create configmap third --from-file a.yaml")
    missing = kubectl(cluster, "apply -f b.yaml")
    assert (missing.err, missing.code) == ('error: the path "b.yaml" does not exist', 1)
    end = cluster.work().judged().attempt.end
    assert {"ConfigMap first", "ConfigMap second"} <= set(end.objects)
    assert list(end.get("ConfigMap third", "data")) == ["a.yaml"]


def test_a_waiting_command_prints_its_result(cluster: TaskCluster) -> None:
    """`rollout status` continues until the rollout has finished."""
    kubectl(cluster, "rollout undo deployment/shop --to-revision=2")
    waiting = kubectl(cluster, "rollout status deployment/shop")
    cluster.skip(60)
    done = cluster.kubectl.answer(Command(waiting.then))
    assert done.out.endswith("successfully rolled out")
    assert (done.code, done.then) == (0, ())
