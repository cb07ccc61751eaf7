"""The corrections of Borg's model, and the earlier behavior that saved runs keep."""

import pytest

from k8sedu import borg
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.sim.program import write_program
from k8sedu.trace import Trace
from k8sedu.workload import Job, Machine, Resources, Workload

SIZE = Resources.of(cpu="8")
WEB = Job("web", "shop", SIZE, priority=200, usage=Resources.of(cpu="1"))
CELL = Workload.of([Machine("m1", SIZE)], [WEB])
REBOOT = "at 1s crash m1 until 1500ms"


def test_a_new_master_lowers_the_reservations_again():
    """A steady usage is only in the first report that a new master gets."""
    lending = {"reclamation": True, "estimation": Estimation(1, 25, 100)}
    run = borg.simulate(CELL, "at 3s crash master", duration="22s", **lending)
    estimates = run[-1].frame.more.estimates.values()
    assert [estimate.reservation["cpu"] for estimate in estimates] == [1_250]


@pytest.mark.parametrize("script", [REBOOT, "at 400ms pause m1 until 1500ms"])
def test_a_task_that_no_poll_has_seen_is_placed_again(script):
    """Between two polls, its machine reboots or misses the order to start it."""
    run = borg.simulate(CELL, script, duration="5s")
    assert len(run.where("lost")) == 1
    assert tuple(run[-1].frame.more.borglets["m1"].tasks) == ("web/0",)


def test_a_run_can_be_repeated(tmp_path):
    """Its forks, its lab and its program lose the same task, also after it was saved."""
    run = borg.simulate(CELL, REBOOT, duration="5s")
    run.save(tmp_path / "run.json")
    losses = len(run.where("lost"))
    for source in (run, Trace.load(tmp_path / "run.json")):
        assert len(source.fork("at 4s crash scheduler").where("lost")) == losses
        assert len(source.lab().trace.where("lost")) == losses
    variables = {}
    exec(write_program(run).rpartition("run.play")[0], variables)
    assert variables["run"].digest() == run.digest()
