"""A run that stops at a violated invariant warns the user who asked for it."""

from collections.abc import Callable

import pytest

from k8sedu import ViolationWarning, etcd, protocol, raft
from k8sedu.protocol.examples import bully
from k8sedu.trace import Trace

pytestmark = pytest.mark.filterwarnings("error")

LYING_DISKS = "at 5ms timeout n1; at 20ms unsafe_disk n1 n2 n3 loses 1; at 100ms x=1"
POWER_CUT = "at 200ms crash n1 n2 n3 until 300ms"
RECOVERY = "at 0 timeout n1; use n1; crash n3; put a 1; crash n1 n2; force_new_cluster n3"


def simulate(script: str = "", **settings: bool) -> Trace:
    """Run three Raft servers whose disks lose their last write in a crash."""
    return raft.simulate(f"{LYING_DISKS}; {script}", size=3, seed=1, duration="1s", **settings)


@pytest.mark.parametrize(
    "create_run",
    [
        lambda: simulate(POWER_CUT),
        lambda: simulate().fork(POWER_CUT),
        lambda: simulate().fork(POWER_CUT, at=150),
        lambda: raft.sim.rerun(simulate(POWER_CUT, check=False), seed=2),
        lambda: raft.run_scenario(raft.scenario_of(simulate(POWER_CUT, check=False))),
        lambda: etcd.simulate(RECOVERY),
        lambda: protocol.simulate(bully.system(exclusive=True), "at 0ms partition n4"),
    ],
)
def test_one_warning_names_the_invariant(create_run: Callable[[], Trace]) -> None:
    """Each way to get a run warns once, at the user's own line."""
    with pytest.warns(ViolationWarning) as caught:
        detail = create_run()[-1].detail
    (warning,) = caught
    assert f"violates {detail.get('invariant') or detail.name}." in str(warning.message)
    assert warning.filename == __file__
    assert '{"id"' not in str(warning.message)


def test_labs_and_searches_are_quiet() -> None:
    """They show the violation themselves."""
    lab = raft.lab(size=3, seed=1, faults=f"{LYING_DISKS}; {POWER_CUT}")
    assert lab.trace.where("violation")
    assert raft.find_violation(raft.Rules.without("one_vote_per_term")).where("violation")
