"""The corrections of Borg's model, and the earlier behavior that saved runs keep."""

import pytest

from k8sedu import borg, use_defaults
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.sim.program import write_program
from k8sedu.trace import Trace
from k8sedu.workload import Job, Machine, Resources, Workload

SIZE = Resources.of(cpu="8")
WEB = Job("web", "shop", SIZE, priority=200, usage=Resources.of(cpu="1"))
CELL = Workload.of([Machine("m1", SIZE)], [WEB])
REBOOT = "at 1s crash m1 until 1500ms"


def simulate_as(version, script, **settings):
    """Return a run with the defaults of a release."""
    with use_defaults(version):
        return borg.simulate(CELL, script, **{"duration": "5s", **settings})


@pytest.mark.parametrize(("version", "millicores"), [("0.8.0", []), ("0.9.0", [1_250])])
def test_a_new_master_lowers_the_reservations_again(version, millicores):
    """A steady usage is only in the first report that a new master gets."""
    lending = {"reclamation": True, "estimation": Estimation(1, 25, 100)}
    run = simulate_as(version, "at 3s crash master", duration="22s", **lending)
    estimates = run[-1].frame.more.estimates.values()
    assert [estimate.reservation["cpu"] for estimate in estimates] == millicores


@pytest.mark.parametrize("script", [REBOOT, "at 400ms pause m1 until 1500ms"])
@pytest.mark.parametrize(("version", "tasks"), [("0.8.0", ()), ("0.9.0", ("web/0",))])
def test_a_task_that_no_poll_has_seen_is_placed_again(script, version, tasks):
    """Between two polls, its machine reboots or misses the order to start it."""
    run = simulate_as(version, script)
    assert len(run.where("lost")) == len(tasks)
    assert tuple(run[-1].frame.more.borglets["m1"].tasks) == tasks


@pytest.mark.parametrize("version", ["0.8.0", "0.9.0"])
def test_a_run_keeps_its_defaults(version, tmp_path):
    """So do its forks, its lab and its program, also after it was saved."""
    run = simulate_as(version, REBOOT)
    run.save(tmp_path / "run.json")
    losses = len(run.where("lost"))
    for source in (run, Trace.load(tmp_path / "run.json")):
        assert len(source.fork("at 4s crash scheduler").where("lost")) == losses
        assert len(source.lab().trace.where("lost")) == losses
    variables = {}
    exec(write_program(run).rpartition("run.play")[0], variables)
    assert variables["run"].digest() == run.digest()
