"""Tests for the host of one server: what its disk stores, and when it responds to clients."""

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Entry, Snapshot
from k8sedu.raft.algorithm.ready import Read, Ready
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.drivers.host import Answer, Host, make_disk


def single(**off):
    """Return a group of one server, which is its leader."""
    host = Host("n1", make_disk(Snapshot(0, 0, ("n1",))), config=Config(), rules=Rules(tuple(off)))
    host.carry_out(host.node.campaign())
    return host


def test_reboot_keeps_disk_and_forgets_the_rest():
    """Term, vote and log survive a restart; role, commit index and state machine are restored from
    messages.
    """
    host = single()
    host.carry_out(host.node.propose("x=4"))
    host.boot()
    node = host.node
    assert (node.term, node.voted_for, node.last_index) == (1, "n1", 2)
    assert (node.role, node.commit_index, host.machine.values) == ("follower", 0, {})


def test_snapshot_brings_the_state_back():
    """After a crash, the state of the last snapshot is available at once, including client
    sessions.
    """
    host = single()
    host.carry_out(host.node.propose("c1:1 x+=1"))
    host.compact()
    host.boot()
    assert host.machine.read("x") == "1"
    host.carry_out(host.node.campaign())
    assert host.carry_out(host.node.propose("c1:1 x+=1")) == [Answer("c1", 1, "1")]


def test_read_waits_until_its_index_is_applied():
    """A confirmed read is answered from the state at its index or later, never earlier."""
    host = single()
    assert host.carry_out(Ready(reads=(Read("c1:1 x?", 2),))) == []
    assert host.carry_out(host.node.propose("x=4")) == [Answer("c1", 1, "4")]
    assert host.carry_out(host.node.propose("x=5")) == []


def test_empty_entries_are_not_executed():
    """The empty entry of a new leader and membership changes are not executed as commands."""
    host = single()
    ready = Ready(committed=(Entry(1, 1, "no_op"), Entry(1, 2, "change", "add n2")))
    assert host.carry_out(ready) == []
    assert host.machine.values == {}


def test_disk_told_by_terms():
    """A log is created from the terms of its entries; the server's term is at least that of the
    last one.
    """
    disk = make_disk(Snapshot(0, 0, ("n1",)), (1, 1, 4), term=9)
    assert ([entry.term for entry in disk.entries], disk.hard_state.term) == ([1, 1, 4], 9)
    assert make_disk(Snapshot(0, 0, ("n1",)), (1, 1, 4), term=2).hard_state.term == 4
