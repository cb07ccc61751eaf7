"""With `Config.etcd()`, a server goes through the same states as in etcd's Raft library."""

from pathlib import Path

import pytest
from recorded.raft_library import Servers, find_difference, read_schedules

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Message


@pytest.mark.conformance("raft/library-schedules.jsonl.gz")
def test_every_schedule_has_the_states_of_the_library(conformance_path: Path) -> None:
    """All schedules agree after every action, but only with etcd's rules."""
    schedules = read_schedules(conformance_path)
    for schedule in schedules:
        assert not find_difference(schedule, Config.etcd())
    without_rules = Config.etcd()._replace(etcd_rules=False)
    assert any(find_difference(schedule, without_rules) for schedule in schedules)


@pytest.mark.parametrize("etcd_rules", [True, False])
def test_one_switch_decides_all_four_rules(*, etcd_rules: bool) -> None:
    """Each rule holds with the switch, and the paper's behavior holds without it."""
    servers = Servers(3, Config.etcd()._replace(etcd_rules=etcd_rules))
    servers.run_action("timeout", [1])
    servers.run_action("tick", 3)
    leader, voter, successor = servers.nodes.values()

    replies = voter.step(Message("request_vote", "3", "2", term=1)).messages
    assert len(replies) == (0 if etcd_rules else 1)

    successor.campaign()
    (timeout_now,) = leader.transfer_leadership("3").messages
    successor.step(timeout_now)
    assert successor.role == ("pre_candidate" if etcd_rules else "candidate")
    assert leader.quorum_due_ticks - leader.now_ticks == (10 if etcd_rules else 7)

    leader.transfer_leadership("1")
    assert leader.transferee == (None if etcd_rules else "3")


def test_only_the_current_settings_of_etcd_have_the_switch() -> None:
    """The paper's Raft stays as it is."""
    assert not Config().etcd_rules
    assert Config.etcd(release="3.4.23") == Config.etcd()._replace(pre_vote=False)
    assert Config.etcd().etcd_rules
