"""Measure how many actions the search for counterexamples plays in the time of one message in a
bare loop over the same servers.

The search also chooses the actions and checks all promises after each, so it can never reach 1.
"""

import time
from collections import deque

import pytest
from timing.goals import Expect, Target

from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.counterexamples.search import Search
from k8sedu.raft.drivers.group import Group

pytestmark = pytest.mark.bench

MESSAGES, SCHEDULES = 20_000, 100
IN_SMALL = {"MESSAGES": 50, "SCHEDULES": 2}
RULES = ("vote_persistence", "election_restriction", "reads_confirm_leadership")


def seconds_per_message() -> float:
    """Return the time of a message between three servers that replicate commands."""
    group = Group(3)
    group.elect("n1")
    nodes, queue = group.nodes, deque(group.messages.values())
    start = time.process_time()
    for number in range(MESSAGES):
        if not queue:
            queue.extend(nodes["n1"].propose(f"x={number}").messages)
        message = queue.popleft()
        queue.extend(nodes[message.receiver].step(message).messages)
    return (time.process_time() - start) / MESSAGES


def seconds_per_action() -> float:
    """Return the time of an action in random schedules without one rule."""
    start, actions = time.process_time(), 0
    for rule in RULES:
        search = Search(Rules.without(rule))
        actions += sum(len(search.play(number)[1].actions) for number in range(SCHEDULES))
    return (time.process_time() - start) / actions


def test_messages_per_action(expect: Expect) -> None:
    """An action of the search costs a few messages."""
    expect(
        lambda: seconds_per_action() / seconds_per_message(),
        {"an action of the Raft search / message in a bare loop": Target(goal=2, bound=4.35)},
        turns=7,
    )
