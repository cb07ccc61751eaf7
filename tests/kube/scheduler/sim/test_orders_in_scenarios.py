"""The scheduler's commands as lines of a scenario."""

import pytest

from k8sedu import scheduler
from k8sedu.sim import scenario


@pytest.mark.parametrize(
    "line",
    [
        "at 1s cordon m1 m2",
        "at 1s taint m1 gpu=yes:NoExecute",
        'at 1s request "drain m1"',
        "at 1s crash m1 m2 until 2s",
    ],
)
def test_a_scenario_of_the_scheduler_has_the_lines_of_its_script(line):
    """A line means the same in Python and in a file, and survives saving."""
    plan = scenario.parse(f"system kube.scheduler\nduration 3s\n{line}")
    assert scenario.parse(plan.format()) == plan
    expected = scheduler.simulate(line, duration="3s").parameters
    played = scheduler.run_scenario(plan).parameters
    assert (played.faults, played.changes) == (expected.faults, expected.changes)
    assert played.faults or played.changes


def test_a_misspelled_command_in_a_scenario_of_the_scheduler_gets_a_suggestion():
    """The suggestion comes from the scheduler's own lines."""
    with pytest.raises(scenario.ScenarioError, match=r"line 2: .*did you mean 'cordon'"):
        scenario.parse("system kube.scheduler\nat 1s cordn m1")
