"""Tests for tasks whose real programs are missing, and for the environment of these programs."""

from pathlib import Path

import pytest

from k8sedu import kube
from k8sedu.kube.practice import programs
from k8sedu.kube.practice.task import TaskError


def test_a_notebook_refers_to_the_terminal() -> None:
    """Neither a lab nor `solves` can run real programs."""
    with pytest.raises(TaskError, match=r"needs the real helm.*`k8sedu practice lost-values`"):
        kube.practice("lost-values")
    with pytest.raises(TaskError, match="只能在终端里做"):
        kube.practice("one-base", language="zh")
    with pytest.raises(TaskError, match="needs the real etcdctl"):
        kube.solves("backup-first", "kubectl get pods")


def test_settings_for_a_real_cluster_are_dropped() -> None:
    """These variables take precedence over the task's kubeconfig and flags."""
    kept = {"HOME": "/home/ann", "ETCDCTL_API": "3", "HELM_CACHE_HOME": "cache"}
    dropped = {"HELM_KUBEAPISERVER": "x", "HELM_DRIVER": "sql", "ETCDCTL_ENDPOINTS": "x"}
    assert programs.strip_client_settings(kept | dropped) == kept


def test_a_huge_file_does_not_hide_the_others(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The largest files are left out first."""
    monkeypatch.setattr(programs, "MAX_FOLDER_BYTES", 10)
    programs.write_folder(tmp_path, {"a-download": b"x" * 10, "base/small": b"yes"})
    assert programs.read_folder(tmp_path) == {"base/small": b"yes"}
