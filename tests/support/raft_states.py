"""States of Raft groups for tests: those of the paper, reachable ones, and arbitrary ones."""

from collections.abc import Iterator
from random import Random

from hypothesis import strategies as st

from k8sedu.raft import Group, Rules
from k8sedu.raft.drivers.group import CONFIG
from k8sedu.raft.drivers.schedule import Action
from k8sedu.raft.situations.given import (
    GivenServer,
    ImpossibleLogsError,
    Terms,
    check_and_fill_terms,
    log_contains,
    recency,
)

FIGURE_7 = """
log index           1 2 3 4 5 6 7 8 9 10 11 12
leader for term 8:  1 1 1 4 4 5 5 6 6 6
(a)                 1 1 1 4 4 5 5 6 6
(b)                 1 1 1 4
(c)                 1 1 1 4 4 5 5 6 6 6 6
(d)                 1 1 1 4 4 5 5 6 6 6 7 7
(e)                 1 1 1 4 4 4 4
(f)                 1 1 1 2 2 2 3 3 3 3 3
"""
FIGURE_8C = """
S1: 1:x←3 2:y←1 4:jmp, leader, term 4, commit 1
S2: 1 2
S3: 1 2
S4: 1
S5: 1 3:x←9, crashed
"""


def reached(seed: int, rounds: int = 14) -> Iterator[tuple[GivenServer, ...]]:
    """Yield the states of a model run in which leaders change often and send single entries."""
    random = Random(seed)
    rules = Rules.without("no_op_on_election") if seed % 2 else Rules()
    config = CONFIG._replace(entries_per_append_max=1)
    group = Group(random.choice((2, 3, 3, 4, 5, 5)), config=config, rules=rules)
    for _ in range(rounds):
        name = random.choice(group.names)
        if random.random() < 0.8:
            group.do(Action("crash", name))
            group.do(Action("restart", name))
        for _ in range(random.randint(1, 2)):
            group.lose_all()
            group.do(Action("timeout", name))
        awake = {name, *random.sample(group.names, len(group.names) // 2 + 1)}
        for _ in range(random.randint(4, 30)):
            if random.random() < 0.15:
                group.do(Action("propose", name, "x=1"))
            if not group.messages:
                group.do(Action("heartbeat", name))
            ready = [number for number, sent in group.messages.items() if sent.receiver in awake]
            if ready:
                group.deliver(random.choice(ready))
            yield tuple(
                GivenServer(
                    each, group.terms(each), node.term, node.commit_index, node.role == "leader"
                )
                for each, node in group.nodes.items()
            )
    assert group.violation is None


def successors(logs: tuple[Terms, ...], term: int, most: int) -> set[tuple[Terms, ...]]:
    """Return all logs after one term of the paper's Raft, in which the leader adds up to `most`
    entries and sends any part of its log to any server. The order of servers is ignored.
    """
    found = {logs}
    for place, log in enumerate(logs):
        if 2 * sum(recency(other) <= recency(log) for other in logs) <= len(logs):
            continue
        for count in range(most + 1):
            written = log + (term,) * count
            states = {(written,)}
            for other in logs[:place] + logs[place + 1 :]:
                sent = (written[:end] for end in range(len(written) + 1))
                options = {other if log_contains(other, part) else part for part in sent}
                states = {tuple(sorted((*state, each))) for state in states for each in options}
            found |= states
    return found


@st.composite
def accepted(draw: st.DrawFn, sizes: tuple[int, ...] = (3, 4, 5)) -> tuple[GivenServer, ...]:
    """Draw servers that pass the checks, from a random tree of entries and not from a run."""
    random = Random(draw(st.integers(0, 2**32)))
    while True:
        entries: list[Terms] = [(), (1,)]
        for term in range(2, random.randint(3, 6)):
            before = random.choice(entries)
            entries += [before + (term,) * count for count in range(1, random.randint(2, 3))]
        servers = [
            GivenServer(
                f"s{number}",
                log := random.choice(entries),
                random.choice((None, None, None, random.randint(1, 6))),
                random.choice((None, None, None, random.randint(0, len(log)))),
                random.random() < 0.15,
                random.random() < 0.1,
            )
            for number in range(random.choice(sizes))
        ]
        try:
            return check_and_fill_terms(servers)
        except ImpossibleLogsError:
            continue
