"""What each action on a group returns, and what its listener hears."""

from typing import Any

import pytest

from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.drivers.group import Group


def elected_group(*lines: str) -> Group:
    """Return a group that has elected n1, and then carried out some actions."""
    group = Group(3)
    group.elect("n1")
    for line in lines:
        assert group.do(line) is True, line
    return group


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("crash n2", ("crash", "n2", {})),
        ("crash n2; restart n2", ("restart", "n2", {})),
        ("unsafe_disk n2 3", ("unsafe_disk", "n2", {"writes": 3})),
        ("compact n1", ("snapshot", "n1", {"index": 1, "term": 1})),
        ("propose n1 x=1", ("client_request", "n1", {"command": "x=1"})),
        ("change n1 remove n3", ("propose_change", "n1", {"change": "remove n3"})),
        ("cut n1->n2", ("partition", "", {"sender": "n1", "receiver": "n2"})),
        ("partition n1 | n2", ("partition", "", {"groups": (("n1",), ("n2",), ("n3",))})),
        ("cut n1->n2; heal", ("heal", "", {})),
        (
            "crash n2; request n2 c1 x=1; retry n3 c1",
            ("client_request", "c1", {"serial": 1, "command": "x=1", "to": "n3", "attempt": 2}),
        ),
    ],
)
def test_the_listener_hears_an_action_first(script: str, expected: tuple[Any, ...]) -> None:
    """The action happens, and is the last one in the schedule."""
    *before, line = script.split("; ")
    group = elected_group(*before)
    events = []
    group.listener = lambda *event: events.append(event)
    assert group.do(line) is True
    assert events[0] == expected
    assert str(group.actions[-1]) == line


@pytest.mark.parametrize(
    "script",
    [
        *("timeout n1", "wait n1", "wait n2; wait n2", "heartbeat n2", "restart n1"),
        *("crash n2; crash n2", "crash n2; wait n2", "crash n2; timeout n2"),
        *("compact n1; compact n1", "crash n1; compact n1", "cut n1->n2; cut n1->n2"),
        *("propose n2 x=1", "transfer n1 n9", "transfer n1 n2; propose n1 x=1"),
        *("retry n1 c1", "request n2 c1 x=1; read n1 c1 x", "drop 99", "duplicate 99"),
    ],
)
def test_an_impossible_action_stays_out_of_the_schedule(script: str) -> None:
    """Only the last action of each script is impossible."""
    *before, line = script.split("; ")
    group = elected_group(*before)
    schedule = list(group.actions)
    assert group.do(line) is False
    assert group.actions == schedule


def test_waiting_leaves_one_tick() -> None:
    """The timer does not expire."""
    assert elected_group("wait n2").nodes["n2"].due_ticks() == 1


def test_messages_can_be_handled_by_number() -> None:
    """Numbers start at 1, a copy gets the next one, and the schedule has each action."""
    group = Group(3)
    group.do("timeout n1")
    events = []
    group.listener = lambda kind, actor, detail: events.append((kind, actor, detail.get("message")))
    assert group.do("duplicate 1")
    group.lose(2)
    assert group.do("deliver 1")
    assert events[:3] == [
        ("message_duplicated", "n2", 1),
        ("message_lost", "n3", 2),
        ("receive_request_vote", "n2", 1),
    ]
    assert group.deliver(3) == (group.messages[5],)
    assert list(group.messages) == [4, 5]
    assert [str(action) for action in group.actions[2:]] == ["drop 2", "deliver 1", "deliver 3"]


def test_the_leader_is_the_one_with_the_newest_term() -> None:
    """An isolated leader does not know that it has been replaced."""
    group = elected_group("partition n1")
    group.elect("n2")
    assert (group.nodes["n1"].role, group.leader) == ("leader", "n2")


def test_equal_messages_are_named_by_their_position() -> None:
    """`lose_all` drops each one."""
    group = Group(2)
    group.do("timeout n1")
    group.do("duplicate 1")
    assert group.name_of(2) == "request_vote n1->n2 #2"
    group.lose_all()
    assert not group.messages


def test_an_addition_that_counts_twice_is_not_linearizable() -> None:
    """Without sessions, a retry is executed again, and the next read shows it."""
    group = Group(3, rules=Rules.without("client_sessions"), invariants=["linearizability"])
    group.elect("n1")
    group.do("request n1 c1 x+=1")
    group.do("retry n1 c1")
    group.deliver_all()
    group.do("read n1 c2 x")
    group.deliver_all()
    assert group.violation.name == "linearizability"
