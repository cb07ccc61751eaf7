"""Tests for taking an exam, and for its report."""

from collections.abc import Callable
from pathlib import Path

import pytest
from recorded.practice_programs import with_programs

from k8sedu.course.practice.report import report
from k8sedu.course.practice.sitting import Sitting
from k8sedu.course.practice.task_cluster import TaskCluster
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.served import Work
from k8sedu.kube.practice.tasks.backup_first import ETCDCTL
from k8sedu.language import using_language


def test_an_exam_from_start_to_report(
    home: Path, monkeypatch: pytest.MonkeyPatch, typing: Callable[..., Callable[[str], str]]
) -> None:
    """The student skips a task, returns to it, and solves it; work after the end does not count."""
    monkeypatch.chdir(home)
    now_s = [0.0]
    said: list[str] = []
    ask = typing(
        *("kubectl create namespace mine", "check", "next", "k get namespace mine", "task 9"),
        lambda: now_s.append(90),
        *("tasks", 'cat "$K8SEDU_SESSION/prompt"', "task 1", "k get namespace mine -o name"),
        "kubectl rollout undo deployment/shop --to-revision=2",
        lambda: now_s.append(601),
        *("next", "kubectl create namespace late"),
    )
    exam = Sitting(("undo", "one-letter"), 10, seed=1, say=said.append, now_s=lambda: now_s[-1])
    works = exam.run(ask)
    assert {"check is not available during an exam.", "namespace/mine"} <= set(said)
    assert {"[2/2 8:30 left]", "got '9', expected a task from 1 to 2"} <= set(said)
    assert sum("NotFound" in text for text in said) == 1
    assert sum("Time is up." in text for text in said) == 1
    assert works["one-letter"].lines == ()
    assert any("→  2  worth  3 of 6 points" in text for text in said)

    text = "\n".join(report(works))
    solved, missed = (work.task for work in works.values())
    share = 100 * solved.minutes // (solved.minutes + missed.minutes)
    assert f"Score: {share}%. Pass mark: 66%." in text
    assert "(undo): 100%" in text
    assert "100%  Workloads (tasks solved: 1 of 1)" in text
    assert "(one-letter): 0%" in text
    assert text.count("Solution:") == 1
    assert "✗" in text
    assert text.endswith("Deployment: rolling update and rollback (for one-letter)")
    assert [page.name for page in home.glob("practice-exam-1/*")] == ["one-letter.html"]


def test_the_report_survives_an_unusable_folder(
    home: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The result is printed, here in Chinese, even if no replay can be saved."""
    monkeypatch.chdir(home)
    Path("practice-exam-1").write_text("mine", encoding="utf-8")
    with using_language("zh"):
        text = "\n".join(report({"undo": Work(draw(find("undo"), 1), 1)}))
    assert "无法保存回放" in text
    assert "得分：0%。及格线：66%。你没有通过。" in text


def test_a_paused_cluster_keeps_its_time_and_its_kubeconfig(home: Path) -> None:
    """No request is lost while the student works on another task."""
    config = home / "kubeconfig"
    cluster = TaskCluster(draw(find("undo"), 1), seed=1, folder=home / "undo")
    with cluster:
        config.write_text("edited", encoding="utf-8")
        cluster.pause(config)
        paused_us = cluster.work().now_us
        config.write_text("another task", encoding="utf-8")
        assert cluster.work().now_us == paused_us
        cluster.resume(config)
        assert config.read_text(encoding="utf-8") == "edited"
        assert cluster.now_us >= paused_us


@pytest.mark.needs("etcdctl", "helm")
def test_an_exam_with_real_programs(
    home: Path, monkeypatch: pytest.MonkeyPatch, typing: Callable[..., Callable[[str], str]]
) -> None:
    """A snapshot earns credit although it writes nothing to the cluster. A task that was never
    opened gets its solution and its replay, too.
    """
    monkeypatch.chdir(home)
    names = ("backup-first", "second-release")
    for name in names:
        with_programs(name, 1, home, monkeypatch)
    url = "$(sed -n 's/.*--listen-client-urls=//p' etc/kubernetes/manifests/etcd.yaml)"
    ask = typing(f"{ETCDCTL.replace('ENDPOINT', url)} snapshot save before-cleanup.db")
    text = "\n".join(report(Sitting(names, 30, seed=1, say=lambda _: None).run(ask)))
    assert "(backup-first): 33%, 2.33 of 7 points\n   +1/3 ✓ before-cleanup.db is a valid" in text
    assert "Total: 2.33 of 12 points" in text
    assert "(second-release): 0%" in text
    assert "helm install shop-canada ./chart" in text
    assert "write-ahead log and snapshots (for backup-first)" in text
    page = Path("practice-exam-1/second-release.html").read_text(encoding="utf-8")
    assert "helm install shop-canada ./chart" in page
