"""Tests for clients and their sessions."""

import pytest

from k8sedu.raft.drivers.client import ClientSessions
from k8sedu.raft.drivers.state_machine import CommandError


@pytest.fixture
def clientele():
    """Return clients without any requests."""
    return ClientSessions()


def test_one_request_at_a_time(clientele):
    """A client sends no new request while it waits, and its serial numbers increase by one."""
    first = clientele.begin("c1", "x=1", is_log_entry=True, now=1)
    assert first.entry == "c1:1 x=1"
    assert clientele.begin("c1", "x=2", is_log_entry=True, now=2) is None
    first.asked["n1"] = True
    clientele.record_answer("c1", server="n1", serial=1, answer="1", now=3)
    assert clientele.begin("c1", "x=2", is_log_entry=True, now=4).entry == "c1:2 x=2"


def test_only_asked_servers_answer(clientele):
    """A response only counts for the pending request, and if it comes from a server that received
    the request and has not crashed since.
    """
    client = clientele.begin("c1", "x=1", is_log_entry=True, now=1)
    assert clientele.record_answer("c1", server="n1", serial=1, answer="1", now=2) is None
    client.asked |= {"n1": True, "n2": True}
    clientele.forget_server("n1")
    assert clientele.record_answer("c1", server="n1", serial=1, answer="1", now=2) is None
    assert clientele.record_answer("c1", server="n2", serial=7, answer="1", now=2) is None
    assert clientele.record_answer("c1", server="n2", serial=1, answer="1", now=2).answered == 2
    assert clientele.record_answer("c1", server="n2", serial=1, answer="1", now=3) is None


def test_commands_without_client_may_take_effect(clientele):
    """A value that no client wrote is valid if it comes from a command in the log."""
    read = clientele.begin("c1", "x?", is_log_entry=False, now=2)
    read.asked["n1"] = True
    operation = clientele.record_answer("c1", server="n1", serial=1, answer="7", now=3)
    assert not clientele.explains(operation)
    clientele.record_command("x=7", now=1)
    assert clientele.explains(operation)


def test_nonsense_is_refused(clientele):
    """A command that the state machine does not support is rejected."""
    with pytest.raises(CommandError):
        clientele.begin("c1", "make tea", is_log_entry=True, now=1)
    assert clientele.operations == []
