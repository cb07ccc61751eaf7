"""Single settings of `raft.simulate` and `etcd.simulate`."""

from typing import Any

import pytest

from k8sedu import etcd, raft
from k8sedu.sim import Network
from k8sedu.sim.scenario import SimulationError


def test_a_setting_changes_no_other() -> None:
    """The run equals the one with the whole configuration spelled out."""
    run = etcd.simulate(duration="0.1s", pre_vote=False, heartbeat_ms=200, delay_ms=(12, 24))
    config = raft.Config.etcd()._replace(pre_vote=False, heartbeat_ticks=2)
    assert run == etcd.simulate(duration_ms=100, config=config, network=Network((12, 24)))


def test_raft_timers_in_etcd_cause_a_warning() -> None:
    """A configuration that makes elections take 15 s by accident does not pass silently."""
    with pytest.warns(UserWarning, match="pre_vote=False"):
        etcd.simulate(duration_ms=1, config=raft.Config(pre_vote=False))


@pytest.mark.parametrize(
    "setting",
    [
        {"pre_vote": "off"},
        {"heartbeat_ms": 50},
        {"heartbeat_ms": 1_000},
        {"election_timeout_ms": (2_000, 1_000)},
        {"delay_ms": (1, 2, 3)},
        {"loss": "10%"},
        {"duration": "long"},
    ],
)
def test_a_wrong_setting_is_named(setting: dict[str, Any]) -> None:
    """The error uses the name that the user typed."""
    with pytest.raises(SimulationError, match=f"^{next(iter(setting))} is "):
        etcd.simulate(**setting)
