"""Simulate Raft's elections with a student's timeouts: an election, a crash, and another election.

The runs measure time in ticks, and the longest delay always has the same number of them. So
timeouts that are the same multiple of the delay get the same runs on a fast and on a slow network.
"""

from functools import lru_cache
from typing import NamedTuple

from k8sedu import raft
from k8sedu.raft.algorithm.config import Config
from k8sedu.sim.faults import crash
from k8sedu.sim.network import Network
from k8sedu.trace import Step, Trace

RUN_SEEDS = (5, 8, 9, 14, 19, 24)
"""The seeds of the runs. They are chosen so that short timeouts are not accepted by luck while
longer ones are rejected.
"""
DELAY_TICKS = 60
"""The longest delay of a message."""
STEP_TICKS = 6
"""Timeouts are rounded to a tenth of the longest delay, so that it does not matter how a student
rounds them to whole milliseconds.
"""
CRASH_AFTER_TICKS = 500


class Elections(NamedTuple):
    """The elections in one run: an election, a crash of the winner, and another election."""

    terms: int
    """Number of terms in which a server was a candidate."""
    leaders: int
    recovery_ms: float | None
    """Time from the crash to the next leader; None if no other leader was elected."""


class Timing(NamedTuple):
    """A group, its network and its election timeouts, in ticks."""

    size: int
    shortest_delay: float
    timeouts: tuple[int, int]


def tick_length(delay_ms: tuple[float, float]) -> float:
    """Return the length of a tick on this network, in milliseconds."""
    return delay_ms[1] / DELAY_TICKS or 1.0


def _convert_to_ticks(
    size: int, delay_ms: tuple[float, float], timeouts_ms: tuple[int, int]
) -> Timing:
    """Convert milliseconds to ticks.

    >>> _convert_to_ticks(5, (40, 60), (439, 900)) == _convert_to_ticks(5, (320, 480), (3518, 7200))
    True
    """
    tick_ms = tick_length(delay_ms)
    # The inner rounding removes floating-point noise, which could otherwise decide a tie.
    steps = (round(round(ms / tick_ms / STEP_TICKS, 6)) for ms in timeouts_ms)
    low, high = (max(count, 1) * STEP_TICKS for count in steps)
    return Timing(size, round(delay_ms[0] / tick_ms, 1), (low, max(high, low + 1)))


def elections(
    size: int, delay_ms: tuple[float, float], timeouts_ms: tuple[int, int]
) -> tuple[Elections, ...]:
    """Return the elections from six runs with these timeouts, on a network with these delays."""
    tick_ms = tick_length(delay_ms)
    return tuple(
        run._replace(recovery_ms=run.recovery_ms and run.recovery_ms * tick_ms)
        for run in _measure_all_seeds(_convert_to_ticks(size, delay_ms, timeouts_ms))
    )


def first_run(
    size: int, delay_ms: tuple[float, float], timeouts_ms: tuple[int, int], seed: int = RUN_SEEDS[0]
) -> Trace:
    """Return one of these runs, by default the first, with frames, in the time of this network."""
    timing = _convert_to_ticks(size, delay_ms, timeouts_ms)
    elected = _simulate_group(timing, seed, None).where("become_leader")
    planned_crash = (elected[0].actor, _crash_tick(elected[0])) if elected else None
    return _simulate_group(timing, seed, planned_crash, tick_ms=tick_length(delay_ms), frames=True)


@lru_cache(maxsize=1_024)  # room for all answers of a class
def _measure_all_seeds(timing: Timing) -> tuple[Elections, ...]:
    return tuple(_measure_elections(timing, seed) for seed in RUN_SEEDS)


def _measure_elections(timing: Timing, seed: int) -> Elections:
    """Return the elections of one run in which a tick takes a millisecond."""
    without_crash = _simulate_group(timing, seed, None)
    elected = without_crash.where("become_leader")
    if not elected:
        return Elections(len(_find_candidate_terms(without_crash)), 0, None)
    crash_ms = _crash_tick(elected[0])
    trace = _simulate_group(timing, seed, (elected[0].actor, crash_ms))
    leaders = trace.where("become_leader")
    recoveries_ms = [step.time_ms - crash_ms for step in leaders if step.time_ms > crash_ms]
    return Elections(
        len(_find_candidate_terms(trace)),
        len({step.detail.term for step in leaders}),
        recoveries_ms[0] if recoveries_ms else None,
    )


def _crash_tick(elected: Step) -> int:
    return round(elected.time_ms + CRASH_AFTER_TICKS)


def _simulate_group(
    timing: Timing,
    seed: int,
    planned_crash: tuple[str, int] | None,
    *,
    tick_ms: float = 1.0,
    frames: bool = False,
) -> Trace:
    """Simulate one run, which lasts as long as two elections can take. `planned_crash` names
    the server that crashes, and the tick.
    """
    low, high = timing.timeouts
    config = Config(election_ticks_min=low, election_ticks_max=high, heartbeat_ticks=low // 2)
    faults = []
    crash_tick = 0
    if planned_crash:
        victim, crash_tick = planned_crash
        faults.append(crash(victim, at_ms=crash_tick * tick_ms))
    ticks = crash_tick + 2 * high + 8 * DELAY_TICKS
    network = Network(delay_ms=(timing.shortest_delay * tick_ms, DELAY_TICKS * tick_ms))
    return raft.simulate(
        size=timing.size,
        seed=seed,
        duration_ms=ticks * tick_ms,
        network=network,
        config=config,
        tick_us=max(round(1000 * tick_ms), 1),
        faults=faults,
        frames=frames,
        check=False,
    )


def _find_candidate_terms(trace: Trace) -> set[int]:
    return {step.detail.term for step in trace.where("become_candidate")}
