"""Measure how long a cell of any size is without a master.

The election runs on five servers of `k8sedu.raft`. The time that the winner needs to read its state
is computed with the formula in `masters`, so it is not necessary to create a cell of 200,000 tasks
five times.

Source: Verma et al., EuroSys 2015, section 3.1: about 10 s, and up to a minute in a large cell.
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

import simpy

from k8sedu.borg.master.borgmaster import REPLICAS, CellState
from k8sedu.borg.sim.masters import Masters, rebuild_us
from k8sedu.errors import K8sEduError
from k8sedu.language import plural
from k8sedu.limits import check_numbers

SETTLE_US = 5_000_000
ELECTION_DEADLINE_US = 120_000_000


class FailoverError(K8sEduError, ValueError):
    """Raised for a negative number of machines or tasks."""


class Failover(NamedTuple):
    """The phases of one failover, in seconds."""

    silence_s: float
    """From the crash to the last election timeout."""
    votes_s: float
    """From that timeout until a replica is elected."""
    state_s: float
    """The time that the winner needs to read its state."""

    @property
    def whole_s(self) -> float:
        """Time from the loss of the master until a new master is ready."""
        return self.silence_s + self.votes_s + self.state_s


def failover(*, seed: int = 0, machines: int = 30, tasks: int = 300) -> Failover:
    """Crash the master, and measure the time until a new master is ready.

    >>> small, large = failover(), failover(machines=10_000, tasks=200_000)
    >>> 8 < small.whole_s < 15, 50 < large.whole_s < 70
    (True, True)

    Raises:
        FailoverError: the number of machines or tasks is negative.
    """
    check_numbers(seed=seed, machines=machines, tasks=tasks)
    if machines < 0 or tasks < 0:
        raise FailoverError(
            f"got a cell of {plural(machines, 'machine')} and {plural(tasks, 'task')}, expected"
            " numbers of 0 or more"
        )
    env = simpy.Environment(initial_time=0)
    events = list[tuple[str, int]]()

    def record_event(kind: str, _actor: str, _detail: Mapping[str, Any]) -> None:
        events.append((kind, int(env.now)))

    masters = Masters(
        env,
        REPLICAS,
        lambda: CellState([]),
        seed=seed,
        on_event=record_event,
        on_commit=lambda _: None,
    )
    masters.start()
    env.run(until=SETTLE_US)
    events.clear()
    masters.crash(REPLICAS[0])
    while not any(kind == "become_leader" for kind, _ in events) and env.now < ELECTION_DEADLINE_US:
        env.step()
    elected_us = int(env.now)
    last_timeout_us = max(
        (at_us for kind, at_us in events if kind == "election_timeout"), default=elected_us
    )
    return Failover(
        silence_s=(last_timeout_us - SETTLE_US) / 1e6,
        votes_s=(elected_us - last_timeout_us) / 1e6,
        state_s=rebuild_us(machines + tasks) / 1e6,
    )
