"""The code that is mutated, and the tests that must notice."""

from __future__ import annotations

from typing import NamedTuple


class Area(NamedTuple):
    """Code with its tests."""

    sources: tuple[str, ...]
    """Patterns of `FILE::FUNCTION`, below k8sedu/."""
    tests: tuple[str, ...]
    """Arguments for pytest."""


MARKING = "homework/marking"
AREAS = {
    "raft": Area(("raft/algorithm/*.py::*",), ("tests/raft/algorithm", "k8sedu/raft/algorithm")),
    "etcd": Area(
        ("etcd/store/*.py::*",),
        ("tests/etcd/store", "k8sedu/etcd/store", "--ignore=tests/etcd/store/test_lease_lab.py"),
    ),
    "borg": Area(("borg/scheduling/*.py::*",), ("tests/borg/scheduling", "k8sedu/borg/scheduling")),
    "preemption": Area(
        ("kube/scheduler/preemption/*.py::*",),
        ("tests/kube/scheduler/preemption", "k8sedu/kube/scheduler/preemption"),
    ),
    "marking": Area(
        (
            *(
                f"{MARKING}/marking.py::{function}"
                for function in ("_mark_question", "_collect_manual_answer", "_find_lost_checks")
            ),
            *(
                f"{MARKING}/cell_checks.py::{function}"
                for function in ("judged_cell", "_judge_claim*", "_summarize_answer")
            ),
            f"{MARKING}/tries.py::*",
            f"{MARKING}/results.py::*Result.*",
            f"{MARKING}/late.py::LatePolicy.*",
            f"{MARKING}/late.py::days_begun",
            f"{MARKING}/hands.py::*",
        ),
        tuple(
            f"tests/{MARKING}/test_{name}.py"
            for name in ("marking_points", "tries", "results_sums", "late_penalty", "hands_marks")
        ),
    ),
    "record": Area(
        ("homework/record/*.py::*",),
        (
            "tests/homework/record",
            "k8sedu/homework/record",
            f"tests/{MARKING}/test_grade_again.py",
            "--ignore=tests/homework/record/test_grades_laws.py",
        ),
    ),
    "walkthroughs": Area(
        ("stage/walkthroughs/*.py::*",),
        (
            "tests/stage/walkthroughs",
            "k8sedu/stage/walkthroughs",
            "--ignore-glob=*/test_drawing*.py",
        ),
    ),
    "sweeps": Area(
        ("stage/sweeps.py::*", "host/batches.py::*"),
        (
            "tests/stage/test_sweeps.py",
            "tests/host/test_batches.py",
            "-k",
            "not dask and not script",
        ),
    ),
}
