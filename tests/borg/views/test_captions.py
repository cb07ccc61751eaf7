"""Tests that captions do not describe tasks that are not running."""

import pytest

from k8sedu import borg
from k8sedu.workload import Job, Machine, Resources, Workload

WORKLOAD = Workload.of(
    [Machine("m1", Resources.of(cpu="4"))], [Job("web", "shop", Resources.of(cpu="1"))]
)


@pytest.mark.parametrize("fault", ["crash", "isolate"])
def test_a_task_does_not_run_on_a_silent_machine(fault):
    """The master assigns it before it notices the outage."""
    run = borg.simulate(WORKLOAD, f"at 1s {fault} m1; at 2s submit late cpu=1", duration="3s")
    explanation = str(run.explain("m1"))
    assert "web/0 runs on m1" in explanation
    assert "late/0 is assigned to m1, but does not start" in explanation


@pytest.mark.parametrize(
    ("fault", "caption"), [("", "web has no tasks left"), ("at 1s isolate m1;", "now needs")]
)
def test_usage_needs_a_task(fault, caption):
    """A canceled job has none, unless its machine has missed the order to stop."""
    run = borg.simulate(WORKLOAD, f"{fault}at 2s cancel web; at 3s usage web 10%", duration="4s")
    assert caption in run.play("scheduling").still("3s")
