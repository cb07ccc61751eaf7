"""The code that is mutated, and the tests that must notice."""

from typing import NamedTuple


class Area(NamedTuple):
    """Code with its tests."""

    sources: tuple[str, ...]
    """Patterns of `FILE::FUNCTION`, below k8sedu/."""
    tests: tuple[str, ...]
    """Arguments for pytest."""
    goal: float = 0.95
    """The share of the mutants that the tests must kill."""


def _skipping(*names: str) -> tuple[str, str]:
    """Return the arguments that leave out long random tests, given by a part of their names."""
    return "-k", " and ".join(f"not {name}" for name in names)


SAMPLED_GOAL = 0.7
"""For an area of which only samples were tried, so that most equivalent mutants are not listed."""
MARKING = "homework/marking"
AREAS = {
    "raft": Area(("raft/algorithm/*.py::*",), ("tests/raft/algorithm", "k8sedu/raft/algorithm")),
    "etcd": Area(
        ("etcd/store/*.py::*",),
        ("tests/etcd/store", "k8sedu/etcd/store", "--ignore=tests/etcd/store/test_lease_lab.py"),
    ),
    "raft-drivers": Area(
        ("raft/sim/*.py::*", "raft/drivers/*.py::*"),
        (
            *("tests/raft/sim", "tests/raft/drivers", "k8sedu/raft/sim", "k8sedu/raft/drivers"),
            *("tests/raft/test_sim_replicas.py", "tests/raft/test_frames.py"),
            *_skipping(
                *("experiments", "a_resumed_run", "needs_no_code", "fires_late"),
                *("no_run_breaks", "same_seed", "no_returning_server"),
            ),
        ),
        goal=SAMPLED_GOAL,
    ),
    "etcd-drivers": Area(
        ("etcd/sim/*.py::*",),
        (
            *("tests/etcd/sim", "k8sedu/etcd/sim", "tests/raft/sim/test_processes.py"),
            *_skipping(
                "test_simulate.py", "the_recorder_sees", "a_continued_frame", "needs_no_code"
            ),
        ),
        goal=SAMPLED_GOAL,
    ),
    "etcdserver": Area(
        ("etcd/etcdserver/*.py::*",),
        (
            *("tests/etcd/etcdserver", "k8sedu/etcd/etcdserver"),
            "tests/raft/drivers/test_lockstep.py",
            *_skipping("test_server_oracle.py", "acknowledged_is_lost", "on_real_disks"),
        ),
        goal=SAMPLED_GOAL,
    ),
    "plugins": Area(
        ("kube/scheduler/plugins/*.py::*",),
        (
            *("tests/kube/scheduler/plugins", "k8sedu/kube/scheduler/plugins"),
            *("tests/kube/scheduler/framework", "tests/kube/scheduler/preemption"),
        ),
        goal=SAMPLED_GOAL,
    ),
    "scheduler": Area(
        ("kube/scheduler/queue/*.py::*", "kube/scheduler/framework/*.py::*"),
        tuple(
            f"{root}/kube/scheduler/{folder}"
            for root in ("tests", "k8sedu")
            for folder in ("queue", "framework", "plugins", "explain")
        ),
        goal=SAMPLED_GOAL,
    ),
    "proxy": Area(
        tuple(
            f"kube/proxy/{name}.py::*"
            for name in (
                *("backends", "changes", "cluster", "conntrack", "netfilter_path", "node", "ports"),
                *("iptables/blocks", "iptables/probability", "iptables/proxier", "iptables/recent"),
                *("iptables/chains", "iptables/walk", "ipvs/director", "ipvs/graceful"),
                *("ipvs/proxier", "ipvs/schedulers", "ipvs/walk"),
            )
        ),
        ("tests/kube/proxy", "k8sedu/kube/proxy", *_skipping("views", "laboratory", "test_verbs")),
        goal=SAMPLED_GOAL,
    ),
    "borgmaster": Area(
        ("borg/master/*.py::*",), ("tests/borg/master", "k8sedu/borg/master"), goal=SAMPLED_GOAL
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
            f"{MARKING}/manual_points.py::*",
        ),
        tuple(
            f"tests/{MARKING}/test_{name}.py"
            for name in (
                "marking_points",
                "tries",
                "results_sums",
                "late_penalty",
                "manual_points_marks",
            )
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
    "tables": Area(
        (
            "raft/views/run_tables.py::*",
            "etcd/views/run_tables.py::*",
            "workload/views/placement_data.py::*tab*",
            "kube/scheduler/views/waiting.py::backoff_table",
            "kube/proxy/views/runs/tables.py::*",
            "kube/proxy/views/failover.py::*table*",
            "trace/data_frame.py::*",
        ),
        (
            "tests/raft/views/test_run_tables.py",
            "tests/etcd/views/test_run_tables.py",
            "tests/workload/views/test_placement_data.py",
            "tests/kube/proxy/views/runs/test_tables.py",
            "tests/trace/test_data_frame.py",
        ),
        goal=SAMPLED_GOAL,
    ),
    "lesson-score": Area(("course/steps/score.py::*",), ("tests/course/steps/test_score.py",)),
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
