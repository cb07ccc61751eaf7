"""The thesis' wide-area simulation: five servers across a continent, with none, one or two of them
down.

Every message takes 30 to 40 ms, timeouts are 300 to 600 ms, and nothing else takes time. With
10,000 elections per curve, this reproduces the averages of the thesis without any fitting.

Note which leader counts. Another server may time out before it receives the winner's request; it
then enters a higher term, and the new leader steps down. So the thesis records the election of the
first leader that *stays*, not of the first leader; otherwise, the average with different logs would
be 3.6 % too small. AvailSim waits 16 heartbeats to see which leader stays. This simulation stops as
soon as it is certain: once all running servers follow the same leader in the same term, heartbeats
arrive more often than the shortest timeout, so no server starts another election. `heartbeats=16`
waits like the original, with the same result.

The first timeouts are not purely random but distributed evenly over all trials (see `sampling`).
Otherwise the averages of 10,000 elections would differ by 1 % from seed to seed. With many trials,
five of our six averages are within 0.4 % of the thesis; the one for two failures and equal logs
remains 1.7 % smaller.

Source: thesis §9.4 and §9.5 (leaderelection/real.tex, logsdiff.tex); ongardie/availsim raft.rs and
sim.rs (stable_leader_start_time).
Left out: acknowledgments, which matter only for replication, unless they contain a higher term.
"""

from collections.abc import Mapping, Sequence
from random import Random

from k8sedu.limits import REPETITIONS, check_numbers
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.papers.curves import Curve
from k8sedu.raft.sim.experiments.elections import Group, create_server, curves_of, server_names
from k8sedu.raft.sim.experiments.errors import ExperimentError, expect_trials
from k8sedu.raft.sim.experiments.runner import Block, Executor, measure
from k8sedu.raft.sim.experiments.sampling import EvenStart, even_points
from k8sedu.sim.seeds import derive, stream

SIZE = 5
DELAY_US = (30_000, 40_000)
WAN_CONFIG = Config(election_ticks_min=300_000, election_ticks_max=600_000, heartbeat_ticks=150_000)
LOGS = ("same", "diff")
EVEN_TIMEOUTS = 2
"""Number of timeouts per server that are distributed evenly over the trials: those of the first and
the second election.
"""


def wan(
    failed: Sequence[int] = (0, 1, 2),
    logs: Sequence[str] = LOGS,
    *,
    trials: int = 10_000,
    seed: int = 0,
    heartbeats: int = 0,
    executor: Executor | None = None,
    workers: int | None = None,
    progress: bool | None = None,
) -> dict[str, Curve]:
    """Measure the time from the start of all timers to the election of the first lasting leader.

    The curves are named `0_failed_same`, `1_failed_diff` and so on. With `diff`, all five logs have
    different lengths, in random order, so that with two servers down, only one of the other three
    can win. `heartbeats` is the number of heartbeats after which a leader counts as lasting; 0
    stops as soon as it is certain. For `executor`, `workers` and `progress` see `fig16`.

    >>> curve = wan([0], ["same"], trials=50, seed=7)["0_failed_same"]
    >>> 390 < curve.median_ms < 430
    True

    Raises:
        ExperimentError: the failures leave no majority, a word is neither same nor diff, or the
            number of trials is below 1.
    """
    expect_trials(trials)
    check_numbers(seed=seed, failed=failed)
    REPETITIONS.check("heartbeats", heartbeats)
    for count in failed:
        if not 0 <= count <= SIZE // 2:
            raise ExperimentError(
                f"{count} of {SIZE} servers fail, but the number must be from 0 to {SIZE // 2},"
                " because a majority must be up."
            )
    for log_kind in logs:
        if log_kind not in LOGS:
            raise ExperimentError(f"the logs are {log_kind!r}, expected 'same' or 'diff'.")
    jobs = {
        f"{count}_failed_{log_kind}": (count, log_kind, heartbeats)
        for log_kind in logs
        for count in failed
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


def run_block(block: Block, job: tuple[int, str, int], *, seed: int) -> list[float]:
    """Run some trials of one curve; return times in ms."""
    failed, logs, heartbeats = job
    timers = {
        name: EvenStart(derive(seed, "wan", block.name, block.number, name))
        for name in server_names(SIZE)[failed:]
    }
    streams = {
        actor: stream(seed, "wan", block.name, block.number, actor) for actor in ("network", "logs")
    }
    shifts = stream(seed, "wan", block.name, "shifts")
    times_ms = []
    for point in even_points(
        EVEN_TIMEOUTS * len(timers), shifts, start=block.first_trial, count=block.trials
    ):
        # A point holds the first timeout of every server, then the second timeout of every server.
        for number, timer in enumerate(timers.values()):
            timer.begin(point[number :: len(timers)])
        times_ms.append(_run_trial_us(logs, heartbeats, timers, streams) / 1000)
    return times_ms


def _run_trial_us(
    logs: str, heartbeats: int, timers: Mapping[str, Random], streams: dict[str, Random]
) -> int:
    """Return the time at which the lasting leader was elected."""
    group = _create_group(logs, timers, streams)
    elected_us = 0
    heartbeat_counts: dict[str, int] = {}
    while True:
        node, ready = group.advance()
        for event in ready.events:
            if event.kind == "become_leader":
                elected_us = group.now_us
                heartbeat_counts[node.id] = 0
            elif event.kind == "heartbeat_timeout":
                heartbeat_counts[node.id] += 1
        if (
            node.leader is not None
            and _is_followed_by_all(group, node)
            and heartbeat_counts[node.leader] >= heartbeats
        ):
            return elected_us


def _create_group(logs: str, timers: Mapping[str, Random], streams: dict[str, Random]) -> Group:
    voters = server_names(SIZE)
    lengths = streams["logs"].sample(range(SIZE), SIZE) if logs == "diff" else [0] * SIZE
    length_of = dict(zip(voters, lengths, strict=True))
    nodes = {
        name: create_server(name, voters, WAN_CONFIG, timer, log_length=length_of[name], term=1)
        for name, timer in timers.items()
    }
    network = streams["network"]
    low_us, high_us = DELAY_US

    def delay_us(message: Message) -> int | None:
        # An acknowledgment affects an election only if its higher term deposes the leader.
        is_acknowledgment = message.kind in ("append_entries_reply", "heartbeat_reply")
        if is_acknowledgment and nodes[message.receiver].term >= message.term:
            return None
        return low_us + int(network.random() * (high_us - low_us))

    return Group(nodes, delay_us=delay_us)


def _is_followed_by_all(group: Group, node: Node) -> bool:
    return all(
        other.leader == node.leader and other.term == node.term for other in group.nodes.values()
    )
