"""Borg's utilization has the limit, the reservation and the usage of the run."""

import pytest

from k8sedu import borg
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.workload import Job, Machine, Resources, Workload

SHOP = Workload.of(
    [Machine(name, Resources.of(cpu="8", memory="16Gi")) for name in ("m1", "m2")],
    [Job("web", "shop", Resources.of(cpu="4"), tasks=2, priority=200, usage=Resources.of(cpu="2"))],
)


def read_last_values(ax) -> dict[str, float]:
    lines = (line for line in ax.lines if not line.get_label().startswith("_"))
    return {line.get_label(): line.get_ydata()[-1] for line in lines}


def test_utilization_is_the_usage_chart_in_percent() -> None:
    """Two tasks ask for 8 of 16 cores and use 4, so their reservation settles in between."""
    quick = Estimation(startup_s=1, decay_percent=100)
    run = borg.simulate(SHOP, duration="9s", reclamation=True, estimation=quick)
    ax = run.plot("utilization")
    percents = read_last_values(ax)
    assert percents["usage"] == 25 < percents["reservation"] < percents["limit"] == 50
    cores = read_last_values(run.plot("usage"))
    assert percents == pytest.approx({name: 100 * value / 16 for name, value in cores.items()})
    assert ax.get_title("left") == "Limits reach 50%, and usage peaks at 25%"


def test_a_resource_that_no_machine_has_stays_at_zero() -> None:
    """There is no capacity to divide by."""
    ax = borg.simulate(SHOP, duration="4s").plot("utilization", resource="gpu")
    assert set(read_last_values(ax).values()) == {0}


def test_a_run_without_frames_shows_its_limits() -> None:
    """Only frames record the usage."""
    ax = borg.simulate(SHOP, duration="4s", frames=False).plot("utilization")
    assert ax.lines[0].get_ydata()[-1] == 50
