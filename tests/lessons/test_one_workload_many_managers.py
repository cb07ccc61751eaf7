"""The tasks of the comparison of managers reject wrong answers and accept other right ones."""

import pytest


@pytest.mark.parametrize("manager", ["swarm-binpack", "swarm-mode", "mesos"])
def test_the_urgent_job_waits_without_preemption(attempt, manager):
    """Neither another strategy nor resource offers make room."""
    assert not attempt("rush", f"run = simulate({manager!r})").is_done


def test_the_reply_counts_the_preemptions_of_this_run(attempt):
    """The check judges any run of the workload, also one with another seed."""
    code = 'run = managers.compare(morning.workload, managers=["borg"], seed=2)["borg"]'
    outcome = attempt("rush", code)
    assert outcome.is_done
    assert f"stopped {len(outcome.names['run'].where('preempt'))} lower" in outcome.reply


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("cpu=2", "cpu=3", (False, "both")),
        ("cpu=2", "cpu=5", (False, "none")),
        ("tasks=1 cpu=2", "tasks=2 cpu=4", (False, "none")),
        ("node cpu=4", "node cpu=2", (False, "others")),
        ("memory=4Gi", "memory=8Gi", (True, "")),
    ],
)
def test_the_whole_job_must_fit_only_under_binpack(attempt, old, new, expected):
    """Memory fragments as cores do, and smaller machines avoid the question."""
    outcome = attempt("pack", attempt.edited("text", old, new))
    assert (outcome.is_done, outcome.case) == expected
