import pytest

from k8sedu.kube.proxy.sim.plan import PlanError, read_plan


def test_round_trip() -> None:
    """Reading a line and writing it again gives the same line, and lines are sorted by time."""
    lines = ["at 3000 rollout", "at 0 kill web-1", "at 10 scale 5", "at 20 unready web-2"]
    assert [str(found) for found in read_plan(lines)] == [lines[1], lines[2], lines[3], lines[0]]
    assert read_plan(map(str, read_plan(lines))) == read_plan(lines)


@pytest.mark.parametrize(
    "line",
    [
        "at soon kill web-1",
        "at 5 kill",
        "at 5 scale many",
        "at 5 rollout now",
        "at 5 reboot node-1",
    ],
)
def test_unreadable(line: str) -> None:
    """An invalid line is reported with what was expected."""
    with pytest.raises(PlanError, match="expected"):
        read_plan(["", line])
