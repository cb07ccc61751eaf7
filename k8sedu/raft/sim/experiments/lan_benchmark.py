"""Figure 16 of the Raft paper: how the election timeouts determine the time without a leader after
a crash.

The leader of five servers crashes. The benchmark creates a difficult case: just before the crash, a
heartbeat reaches all followers at the same moment, so that their timers start together, and two of
the four survivors cannot win because their logs are too short. It measures the time from the crash
until the other servers have received a message from the new leader. Little randomness causes split
votes, each of which is a step in the curve. Without randomness, all candidates time out at the same
moment forever, and each votes for itself. In the real benchmark, jitter in the operating system
ended that after half a minute; in this ideal model nothing does, so a trial is stopped after
`limit_ms`.

The paper says only that a broadcast took "roughly 15 ms". The delays in `Lan` were fitted once, to
all curves together. They are an assumption; the timers and rules are not.

Source: raft.pdf §9.3 and Figure 16; thesis §9.4 (leaderelection/real.tex); curves digitized from
the thesis' vector figures (CC-BY).
Left out: CPU time, and the time a candidate takes to write its own vote (it overlaps with the
requests).
"""

import math
from collections.abc import Sequence
from random import Random
from typing import NamedTuple

from k8sedu.limits import RAFT_DURATION, SERVERS, check_numbers
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.papers.curves import Curve
from k8sedu.raft.sim.experiments.elections import Group, create_server, curves_of, server_names
from k8sedu.raft.sim.experiments.errors import ExperimentError, expect_trials
from k8sedu.raft.sim.experiments.runner import Block, Executor, measure
from k8sedu.sim.seeds import stream

CONVERGING = (
    "150-151",
    "150-155",
    "150-175",
    "150-200",
    "150-300",
    "12-24",
    "25-50",
    "50-100",
    "100-200",
)
"""The nine curves of Figure 16 that reach a leader: first with more and more randomness, then with
shorter and shorter timeouts.
"""
LIVELOCK = "150-150"
"""The tenth curve, without randomness."""
TIMEOUTS_MAX = 400
"""Number of election timeouts without a leader after which a trial is stopped."""
LIVELOCK_LIMIT_MS = 10_000
"""Limit without randomness, where waiting longer shows nothing new; the paper reports consistently
more than ten seconds.
"""


class Lan(NamedTuple):
    """The network and the disks of the benchmark, with fitted numbers (see above)."""

    size: int = 5
    """Number of servers, including the crashed leader."""
    delay_us: tuple[int, int] = (500, 6_000)
    """One-way delay of a message (shortest, longest)."""
    persist_us: tuple[int, int] = (0, 2_000)
    """Time to write a vote to disk before replying (shortest, longest)."""


def fig16(
    curves: Sequence[str] = CONVERGING,
    *,
    trials: int = 1_000,
    seed: int = 0,
    lan: Lan = Lan(),
    limit_ms: float | None = None,
    executor: Executor | None = None,
    workers: int | None = None,
    progress: bool | None = None,
) -> dict[str, Curve]:
    """Measure election times for each range of timeouts, named `low-high` in milliseconds.

    A trial is stopped after `limit_ms`; by default after 400 timeouts, or 10 s without randomness.

    The trials run on `executor`, which is anything with `submit`, such as a concurrent.futures pool
    or a Dask client. By default they run in this process, or for large jobs in one process per CPU,
    at most `workers`. The result is the same, because each block of 50 trials has its own random
    streams. `progress` shows the progress; by default, only after two seconds.

    >>> curve = fig16(["12-24"], trials=100, seed=7)["12-24"]
    >>> curve.trials, 24 < curve.median_ms < 37
    (100, True)

    Raises:
        ExperimentError: a name is not a range, or the number of trials is below 1.
    """
    expect_trials(trials)
    check_numbers(seed=seed, lan=lan)
    SERVERS.check("the size of the group", lan.size)
    if lan.size < 2:
        raise ExperimentError(
            f"the group has {lan.size} servers, expected at least 2, because its leader crashes."
        )
    ranges = {name: parse_range(name) for name in curves}
    jobs = {
        name: (low_us, high_us, lan, _choose_limit_us(low_us, high_us, limit_ms))
        for name, (low_us, high_us) in ranges.items()
    }
    return curves_of(
        measure(
            run_block,
            jobs,
            trials=trials,
            seed=seed,
            executor=executor,
            workers=workers,
            progress=progress,
        )
    )


def parse_range(name: str) -> tuple[int, int]:
    """Return the shortest and the longest election timeout of a curve, in microseconds.

    >>> parse_range("12-24")
    (12000, 24000)
    >>> parse_range("24-12")
    Traceback (most recent call last):
        ...
    k8sedu.raft.sim.experiments.errors.ExperimentError: the curve is '24-12', expected LOW-HIGH in
    milliseconds with 0 < LOW <= HIGH, ...
    """
    parts = name.split("-")
    try:
        low_us, high_us = (round(float(part) * 1000) for part in parts)
    except ValueError, OverflowError:
        low_us = 0
        high_us = -1
    # The heartbeat interval is half of the shortest timeout, and must be at least one tick.
    if not 2 <= low_us <= high_us:
        raise ExperimentError(
            f"the curve is {name!r}, expected LOW-HIGH in milliseconds with 0 < LOW <= HIGH, such"
            " as 150-300."
        )
    RAFT_DURATION.check(f"the longest timeout of the curve {name[:30]!r}", high_us / 1_000)
    return low_us, high_us


def run_block(block: Block, job: tuple[int, int, Lan, int], *, seed: int) -> list[float | None]:
    """Run some trials of one curve; return times in ms, None for a trial that was stopped."""
    low_us, high_us, lan, limit_us = job
    config = Config(
        election_ticks_min=low_us, election_ticks_max=high_us, heartbeat_ticks=low_us // 2
    )
    streams = {
        actor: stream(seed, "fig16", block.name, block.number, actor)
        for actor in (*server_names(lan.size), "network", "disk", "crash")
    }
    times_us = [_run_trial_us(config, lan, streams, limit_us) for _ in range(block.trials)]
    return [None if time_us is None else time_us / 1000 for time_us in times_us]


def _run_trial_us(
    config: Config, lan: Lan, streams: dict[str, Random], limit_us: int
) -> int | None:
    """Measure the time from the crash until the last server receives a message from the new
    leader.
    """
    voters = server_names(lan.size)
    nodes: dict[str, Node] = {
        name: create_server(name, voters, config, streams[name], log_length=rank, term=1)
        for rank, name in enumerate(voters[1:], start=1)
    }
    network = streams["network"]
    disk = streams["disk"]

    def delay_us(message: Message) -> int:
        # A voter writes its vote to disk before it replies.
        is_grant = message.kind == "request_vote_reply" and not message.reject
        network_us = _draw_between(network, lan.delay_us)
        disk_us = _draw_between(disk, lan.persist_us) if is_grant else 0
        return network_us + disk_us

    # Time 0 is the last heartbeat; the leader crashes at some point before the next one.
    crash_us = int(streams["crash"].random() * config.heartbeat_ticks)
    group = Group(nodes, delay_us=delay_us)
    while group.now_us < limit_us:
        node, ready = group.advance()
        if node.role == "leader":
            delays_us = [
                delay_us(message) for message in ready.messages if message.receiver in nodes
            ]
            return group.now_us + max(delays_us, default=0) - crash_us
    return None


def _draw_between(generator: Random, limits: tuple[int, int]) -> int:
    low, high = limits
    return low + int(generator.random() * (high - low))


def _choose_limit_us(low_us: int, high_us: int, limit_ms: float | None) -> int:
    if limit_ms is not None:
        if not 0 < limit_ms < math.inf:
            raise ExperimentError(
                f"the time limit per trial is {limit_ms:g} ms, expected more than 0 ms."
            )
        RAFT_DURATION.check("the time limit per trial", limit_ms)
        return round(limit_ms * 1000)
    return LIVELOCK_LIMIT_MS * 1000 if low_us == high_us else TIMEOUTS_MAX * high_us
