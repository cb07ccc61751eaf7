"""How often votes split, computed with formulas and measured in elections.

Of `n` servers, `s` are up, and their timers expire at random moments within a range after the last
heartbeat. The length of that range is the unit of time. The first server to time out gets the votes
of all servers whose timers expire more than `l` later, where `l` is the latency of a message; the
others vote for themselves. The vote is split if the first server has no majority. This depends only
on sorted random numbers, so there is a closed formula.

For the measurement, real servers hold the election, and the votes in the first term are counted.
They continue until there is a leader, which gives the full distribution. The formulas give only its
mean, and only approximately, because they treat every term as a fresh start. The latency can also
vary in the measurement; there is no formula for that, because a later request may overtake an
earlier one.

Source: thesis §9.1-§9.3 (leaderelection/nosplit.tex, splitrate.tex, splittotal.tex).
Left out: logs that differ.
"""

import math
from collections import Counter
from typing import Any, NamedTuple

from k8sedu.limits import SERVERS, check_numbers
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.papers.curves import Curve
from k8sedu.raft.sim.experiments.elections import Group, create_server, curves_of, server_names
from k8sedu.raft.sim.experiments.errors import ExperimentError, expect_trials
from k8sedu.raft.sim.experiments.runner import Block, Executor, measure
from k8sedu.sim.seeds import stream

UNIT_TICKS = 1_000_000
"""Ticks per unit; timeouts are between one and two units."""
UNITS_MAX = 60
"""Units after which an election is stopped; if messages are slower than timeouts, there is never a
leader.
"""


class SplitModel(NamedTuple):
    """The thesis' formulas, with all times in units of the timeout range.

    >>> model = SplitModel(size=5, available=4, latency=0.1)
    >>> (
    ...     f"{model.split_probability:.2%}",
    ...     f"{model.first_timeout_by(0.25):.2f}",
    ...     model.first_timeout_mean,
    ... )
    ('5.23%', '0.68', 0.2)
    """

    size: int = 5
    available: int = 4
    latency: float = 0.1
    disk: float = 0.0
    """Mean time to write a vote to disk."""

    def checked(self) -> SplitModel:
        """Return this model if it is valid.

        Raises:
            ExperimentError: no majority is up, or the latency exceeds the timeout range.
        """
        if self.size < 1:
            raise ExperimentError(f"the group has {self.size} servers, expected at least 1.")
        quorum = majority(self.size)
        if not quorum <= self.available <= self.size:
            raise ExperimentError(
                f"{self.available} of {self.size} servers are up, but a majority ({quorum} to"
                f" {self.size}) is required."
            )
        if not 0 < self.latency <= 1:
            raise ExperimentError(
                f"the latency is {self.latency:g} times the timeout range, expected more than 0 and"
                " at most 1."
            )
        if not 0 <= self.disk < math.inf:
            raise ExperimentError(
                f"the disk latency is {self.disk:g} times the timeout range, expected 0 or more."
            )
        return self

    @property
    def candidates(self) -> int:
        """The number of servers that must time out within the latency of the first one for the vote
        to split (c in the thesis).
        """
        return self.available - self.size // 2 + 1

    @property
    def split_probability(self) -> float:
        """The probability that a term ends without a leader, from a binomial distribution: at least
        c-1 of s timers expire within the latency.
        """
        if self.candidates > self.available:
            return 0.0  # a group of one has no competitors
        return math.fsum(
            self._binomial_probability(count)
            for count in range(self.candidates - 1, self.available + 1)
        )

    def _binomial_probability(self, count: int) -> float:
        return (
            math.comb(self.available, count)
            * self.latency**count
            * (1 - self.latency) ** (self.available - count)
        )

    def first_timeout_by(self, time: float) -> float:
        """Return the probability that the first timer has expired at this time after the range
        began.
        """
        return 1 - (1 - min(max(time, 0), 1)) ** self.available

    @property
    def first_timeout_mean(self) -> float:
        """The mean time at which the first of s timers expires."""
        return 1 / (self.available + 1)

    @property
    def terms_mean(self) -> float:
        """The mean number of terms until there is a leader, if all terms are independent."""
        return 1 / (1 - self.split_probability) if self.split_probability < 1 else math.inf

    @property
    def election_mean_without_split(self) -> float:
        """The mean time from the crash to a leader if the first term succeeds; on average, the
        crash is half a heartbeat interval (1/4) after the last heartbeat.
        """
        return 1 + self.first_timeout_mean + 2 * self.latency + self.disk - 1 / 4

    @property
    def election_mean(self) -> float:
        """The mean time from the crash to a leader, including split votes."""
        return (
            self.terms_mean * (1 + self.first_timeout_mean + self.latency)
            + self.latency
            + self.disk
            - 1 / 4
        )


class SplitCount(NamedTuple):
    """A model with its measurement: how many first terms ended in a split vote, and the times until
    there was a leader.
    """

    model: SplitModel
    splits: int
    elections: Curve
    """Times from the crash to a leader, in units of the timeout range (not in ms)."""

    @property
    def trials(self) -> int:
        """The number of elections."""
        return self.elections.trials

    @property
    def rate(self) -> float:
        """The share of first terms in which no server had a majority."""
        return self.splits / self.trials

    @property
    def standard_error(self) -> float:
        """The standard error of the rate."""
        return math.sqrt(max(self.rate * (1 - self.rate), 1 / self.trials) / self.trials)

    def as_json(self) -> dict[str, Any]:
        """Return the object that `k8sedu raft experiment split --json` writes; an infinite mean is
        null.
        """
        model = self.model
        means = {"terms_mean": model.terms_mean, "election_mean": model.election_mean}
        finite_means = {name: mean if math.isfinite(mean) else None for name, mean in means.items()}
        rates = {"split_rate": self.rate, "split_rate_error": self.standard_error}
        curves = {self.elections.name: self.elections.as_json() | rates}
        return {
            "n": model.size,
            "s": model.available,
            "l": model.latency,
            "c": model.candidates,
            "split_probability": model.split_probability,
            "first_timeout_mean": model.first_timeout_mean,
            "election_mean_without_split": model.election_mean_without_split,
            **finite_means,
            "curves": curves,
        }


def split(
    size: int = 5,
    available: int = 4,
    latency: float = 0.1,
    *,
    latency_max: float | None = None,
    trials: int = 10_000,
    seed: int = 0,
    executor: Executor | None = None,
    workers: int | None = None,
    progress: bool | None = None,
) -> SplitCount:
    """Compute how often votes split, and measure it.

    With `latency_max`, each message in the measured elections takes between `latency` and
    `latency_max`; the formulas use only `latency`. For `executor`, `workers` and `progress` see
    `fig16`.

    >>> result = split(5, 3, 0.2, trials=500, seed=7)
    >>> round(result.model.split_probability, 3), abs(result.rate - 0.488) < 0.1
    (0.488, True)

    Raises:
        ExperimentError: no majority is up, a latency is not in (0, 1], or the number of trials is
            below 1.
    """
    expect_trials(trials)
    check_numbers(seed=seed, available=available)
    SERVERS.check("the size of the group", size)
    model = SplitModel(size, available, latency).checked()
    if latency_max is not None and not latency <= latency_max <= 1:
        raise ExperimentError(f"the largest latency is {latency_max:g}, expected {latency:g} to 1.")
    job = (size, available, latency, latency if latency_max is None else latency_max)
    name = f"{size}-{available}-{latency:g}"
    results = measure(
        run_block,
        {name: job},
        trials=trials,
        seed=seed,
        executor=executor,
        workers=workers,
        progress=progress,
    )
    (elections,) = results.values()
    splits = sum(is_split for is_split, _ in elections)
    curves = curves_of({name: [time for _, time in elections]})
    return SplitCount(model, splits, curves[name])


def run_block(
    block: Block, job: tuple[int, int, float, float], *, seed: int
) -> list[tuple[bool, float | None]]:
    """Run some elections; return whether the vote of the first term was split, and when there was a
    leader.
    """
    size, available, latency, latency_max = job
    streams = {
        name: stream(seed, "split", block.number, name)
        for name in (*server_names(available), "network", "crash")
    }
    config = Config(
        election_ticks_min=UNIT_TICKS,
        election_ticks_max=2 * UNIT_TICKS,
        heartbeat_ticks=UNIT_TICKS // 2,
    )
    low_us = round(latency * UNIT_TICKS)
    high_us = round(latency_max * UNIT_TICKS)
    results = []
    for _ in range(block.trials):
        nodes = {
            name: create_server(name, server_names(size), config, streams[name])
            for name in server_names(available)
        }
        group = Group(
            nodes, delay_us=lambda _: low_us + int(streams["network"].random() * (high_us - low_us))
        )
        is_split = _is_split(group, needed=majority(size))
        leader_ticks = _run_until_leader(group)
        crash_ticks = streams["crash"].random() * config.heartbeat_ticks
        results.append(
            (is_split, None if leader_ticks is None else (leader_ticks - crash_ticks) / UNIT_TICKS)
        )
    return results


def _is_split(group: Group, *, needed: int) -> bool:
    """Let the election continue until every server has voted, and return whether the vote is split:
    no server has the needed number of votes.
    """
    nodes: list[Node] = list(group.nodes.values())
    while any(node.voted_for is None for node in nodes):
        group.advance()
    votes = Counter(node.voted_for for node in nodes)
    return max(votes.values()) < needed


def _run_until_leader(group: Group) -> int | None:
    """Return the time until there is a leader, over any number of terms."""
    while not any(node.role == "leader" for node in group.nodes.values()):
        if group.now_us > UNITS_MAX * UNIT_TICKS:
            return None
        group.advance()
    return group.now_us
