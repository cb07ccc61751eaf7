"""Causal broadcast orders a message after its causes, and leaves concurrent ones unordered."""

from k8sedu import protocol
from k8sedu.protocol.examples import causal


def test_causal_order_holds_in_every_state():
    """No message overtakes a cause, and none is held back forever."""
    assert protocol.explore(causal.system()).is_complete
    assert protocol.search(causal.system(), steps=2_000).ok


def test_fifo_order_is_weaker():
    """With FIFO order, the answer can overtake its question."""
    found = protocol.explore(causal.system(causal.Fifo))
    assert "p3 delivers A1 before Q1" in found.sentence.en


def test_concurrent_messages_have_no_common_order():
    """Each sender delivers its own concurrent message first."""
    moves = ["timeout p1", "deliver message to p2", "timeout p1", "deliver all"]
    nodes = protocol.lab("causal", moves=moves).nodes
    assert nodes["p1"].delivered == ["Q1", "Q2", "A1"]
    assert nodes["p2"].delivered == ["Q1", "A1", "Q2"]
