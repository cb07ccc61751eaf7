"""Tests for the choice of tests in `make quick`."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from support.affected_tests import IMPORTERS, changed, choose_tests, read_tests, touched

FILES = {
    "k8sedu/raft/log.py": "",
    "k8sedu/raft/node.py": "",
    "k8sedu/course/sources/lease.md": "",
    "tests/support/picture_laws.py": "",
    "tests/raft/test_log.py": "",
    "tests/raft/test_log_repair.py": "",
    "tests/raft/test_logic.py": "from k8sedu.raft.logic import x",
    "tests/etcd/test_store.py": "from k8sedu.raft import node, log",
    "tests/etcd/test_views.py": "from support.picture_laws import check",
    "tests/lessons/test_lease.py": "",
    "tests/documentation/test_readme.py": "README.md",
}


@pytest.fixture
def root(tmp_path: Path) -> Path:
    """Return a small project."""
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    return tmp_path


@pytest.mark.parametrize(
    ("file", "expected"),
    [
        ("k8sedu/raft/log.py", ["log", "test_store", "test_log", "test_log_repair"]),
        (
            "k8sedu/raft/node.py",
            ["node", "test_store", "test_log", "test_log_repair", "test_logic"],
        ),
        ("k8sedu/course/sources/lease.md", ["test_lease"]),
        ("tests/support/picture_laws.py", ["test_views"]),
        ("tests/raft/test_log.py", ["test_log"]),
        ("tests/raft/test_deleted.py", []),
        ("k8sedu/etcd/disk/pages/meta.py", ["test_store", "test_views"]),
        ("k8sedu/etcd/player.js", ["test_store", "test_views"]),
        ("notes.txt", []),
        ("README.md", ["test_readme"]),
    ],
)
def test_a_file_leads_to_its_tests(root: Path, file: str, expected: list[str]) -> None:
    """A module brings its doctests, its mirrors and its importers; other files bring the tests that
    name them. The nearest folder is the fallback.
    """
    assert [path.stem for path in touched(root, [Path(file)])] == expected


def test_every_module_of_the_package_has_tests() -> None:
    """`make quick` never reports success for a module without choosing a test file."""
    project = Path(__file__).parents[2]
    tests = read_tests(project)
    modules = [path.relative_to(project) for path in project.glob("k8sedu/**/*.py")]
    assert modules
    for module in modules:
        assert any(path in tests for path in choose_tests(module, tests)), module


@pytest.mark.parametrize(
    ("file", "is_behind_a_verb"),
    [
        ("raft/verbs.py", True),
        ("raft/views/run_tables.py", True),
        ("raft/views/election/scene.py", True),
        ("etcd/views/run_tables.py", True),
        ("workload/views/placement_data.py", True),
        ("kube/proxy/sim/runs.py", True),
        ("raft/algorithm/log.py", False),
    ],
)
def test_a_view_brings_the_tests_of_its_verbs(file: str, is_behind_a_verb: bool) -> None:
    """The manual lists the columns of each table, and its test reaches them only through verbs."""
    chosen = touched(Path(__file__).parents[2], [Path("k8sedu", file)])
    assert (Path("tests/documentation/test_python_page.py") in chosen) == is_behind_a_verb


def test_a_much_used_module_brings_the_nearest_tests(root: Path) -> None:
    """The choice stays small, and prefers the module's own system."""
    for folder in ("etcd", "raft"):
        for number in range(IMPORTERS):
            (root / f"tests/{folder}/test_{number}.py").write_text("import k8sedu.raft.log")
    assert {path.parent.name for path in touched(root, [Path("k8sedu/raft/log.py")])} == {"raft"}


@pytest.mark.needs("git")
def test_edited_and_new_files_count_as_changed(root: Path) -> None:
    """A file need not be added to git to be tested."""
    git = ["git", "-C", str(root), "-c", "user.name=test", "-c", "user.email=test@example.org"]
    for words in (["init"], ["add", "."], ["commit", "--no-gpg-sign", "-m", "Start"]):
        subprocess.run([*git, *words], check=True, capture_output=True)
    assert changed(root, "HEAD") == []
    (root / "k8sedu/raft/log.py").write_text("x = 1")
    (root / "k8sedu/raft/新.py").write_text("")
    assert changed(root, "HEAD") == [Path("k8sedu/raft/log.py"), Path("k8sedu/raft/新.py")]
