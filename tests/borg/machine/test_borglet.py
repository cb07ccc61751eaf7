"""Tests for the borglet: it always reports its full state, remembers ended tasks until the master
has recorded them, and works without polls.
"""

import pytest

from k8sedu.borg.machine.borglet import Borglet, BorgletError, Running
from k8sedu.workload import Resources


def test_a_report_is_the_whole_state_every_time() -> None:
    """Two reports without a change between them are equal, even if the first one went to a
    different master.
    """
    borglet = Borglet("m1")
    borglet.start("a/0")
    borglet.start("b/0", Resources.of(cpu="1"))
    assert borglet.report() == borglet.report()
    assert borglet.report().tasks == {
        "a/0": Running(),
        "b/0": Running("running", Resources.of(cpu="1")),
    }
    assert borglet.report().items == 3


def test_a_report_does_not_change_after_it_was_given() -> None:
    """A report is a copy of the state."""
    borglet = Borglet("m1")
    before = borglet.report()
    borglet.start("a/0")
    assert not before.tasks


def test_an_ended_task_is_reported_until_it_is_forgotten() -> None:
    """If a master fails before it has recorded the end of a task, the next one receives it
    again.
    """
    borglet = Borglet("m1")
    borglet.start("a/0")
    borglet.end("a/0", "finished")
    assert borglet.running == ()
    assert borglet.report() == borglet.report()
    assert borglet.report().tasks["a/0"].state == "finished"
    borglet.forget(["a/0", "never/0"])
    assert not borglet.report().tasks


def test_a_running_task_is_never_forgotten() -> None:
    """An order to forget a task only applies to ended ones, so a late one does not affect a new
    attempt.
    """
    borglet = Borglet("m1")
    borglet.start("a/0")
    borglet.end("a/0", "failed")
    borglet.start("a/0")
    borglet.forget(["a/0"])
    assert "a/0" in borglet


def test_orders_may_be_repeated() -> None:
    """Starting a running task and stopping a missing one have no effect, and the result says so."""
    borglet = Borglet("m1")
    borglet.start("a/0")
    borglet.start("a/0")
    assert borglet.running == ("a/0",)
    assert (borglet.stop("a/0"), borglet.stop("a/0")) == (True, False)


def test_what_does_not_run_cannot_end() -> None:
    """The error contains the task, the machine and the running tasks."""
    borglet = Borglet("m1")
    borglet.start("a/0")
    with pytest.raises(BorgletError, match="b/0 is not running on m1, expected one of a/0"):
        borglet.end("b/0", "finished")


def test_use_changes_only_what_runs() -> None:
    """The report contains the resource usage of running tasks; ended ones use nothing."""
    borglet = Borglet("m1")
    borglet.start("a/0")
    borglet.use("a/0", Resources.of(cpu="2"))
    borglet.use("b/0", Resources.of(cpu="2"))
    assert borglet.report().tasks == {"a/0": Running("running", Resources.of(cpu="2"))}


def test_a_crash_loses_everything() -> None:
    """After a crash, the machine is empty, and ended tasks that were not recorded are forgotten,
    too.
    """
    borglet = Borglet("m1")
    borglet.start("a/0")
    borglet.start("b/0")
    borglet.end("a/0", "finished")
    assert borglet.crash() == ("b/0",)
    assert borglet.report().items == 1


def test_a_second_failure_differs_from_the_first() -> None:
    """The reports differ even if there was no poll in between, so that a link shard notices the
    second failure.
    """
    borglet, reports = Borglet("m1"), []
    for _ in range(2):
        borglet.start("a/0")
        borglet.end("a/0", "failed")
        reports.append(borglet.report())
        borglet.forget(["a/0"])
    assert reports[0] != reports[1]
