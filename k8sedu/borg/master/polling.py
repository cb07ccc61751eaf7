"""The cost of polling: count the messages and lines that link shards and master must read, for any
number of shards.

The experiment uses the real code of borglets and link shards, but no simulated time. In every
round, each borglet is polled once; between rounds, some tasks end and others start. The *counts*
are exact. The minimum duration of a round is estimated from them: reading a message takes
`MESSAGE_US`, and each of its lines another `LINE_US`. A shard reads one message at a time, and
shards and master work in parallel. So a round takes as long as the busiest of them needs.

The experiment shows why the borglets are divided among shards. A single shard reads all reports.
With k shards, each reads 1/k of them, and rounds can be k times as frequent, until the master
becomes the bottleneck. The master reads only the *changes*, whose number does not depend on k. It
has little to read because of the differences, not because of the number of shards;
`differences=False` shows this.

Source: Verma et al., EuroSys 2015, sections 3.3 and 3.4 (95 % of all polls come back within 10 s).
The two costs and the share of changing tasks are our assumptions.
"""

from collections.abc import Iterable, Iterator
from numbers import Integral
from random import Random
from typing import Any, NamedTuple

from k8sedu.borg.machine.borglet import Borglet
from k8sedu.borg.master.link_shards import LinkShard, divide_among_shards
from k8sedu.errors import K8sEduError

MESSAGE_US = 200
LINE_US = 20


class PollingError(K8sEduError, ValueError):
    """Raised for invalid parameters of the experiment."""


class Load(NamedTuple):
    """The average cost of one round of polls after the first round. A line is one line of a report
    or of a difference.
    """

    shards: int
    """Number of link shards; with 0, the master polls every borglet itself."""
    machines: int
    polls: float
    """Number of polls, which is also the number of reports."""
    report_lines: float
    """Number of lines in all reports."""
    shard_lines: float
    """Number of lines that the busiest shard reads."""
    master_messages: float
    master_lines: float
    shard_ms: float
    """Time that the busiest shard needs for a round."""
    master_ms: float
    first_ms: float
    """Duration of the first round after an election, in which every report is forwarded in full."""

    @property
    def round_ms(self) -> float:
        """The shortest time in which all borglets can be polled."""
        return max(self.shard_ms, self.master_ms)

    @property
    def reports_per_s(self) -> float:
        """Maximum number of reports per second, without pauses between rounds."""
        return 1_000 * self.machines / self.round_ms

    @property
    def busiest(self) -> str:
        """The bottleneck: "link shards" or "master"."""
        return "link shards" if self.shard_ms > self.master_ms else "master"


class _Traffic(NamedTuple):
    """What one shard, or the master, reads in one round."""

    messages: int
    lines: int


class _Round(NamedTuple):
    """Messages and lines that each shard and the master read in one round."""

    shards: tuple[_Traffic, ...]
    master: _Traffic


def load(
    *,
    shards: int = 5,
    machines: int = 2_000,
    tasks_per_machine: int = 20,
    rounds: int = 4,
    change_share: float = 0.002,
    seed: int = 0,
    differences: bool = True,
) -> Load:
    """Count the messages and lines of some rounds of polls.

    >>> [load(shards=shards, machines=200).busiest for shards in (1, 5, 20, 200)]
    ['link shards', 'link shards', 'link shards', 'master']

    Args:
        shards: number of link shards; with 0, the master polls the borglets itself.
        machines: number of machines, each with a borglet.
        tasks_per_machine: number of running tasks on each machine.
        rounds: number of rounds to count, after a first one in which all reports are new.
        change_share: the share of tasks that end between two rounds; the same number of new tasks
            start.
        seed: for the random choice of these tasks.
        differences: whether shards forward only changes.

    Raises:
        PollingError: a count is not a whole number, there is no machine or no round, or the share
            is not between 0 and 1.
    """
    counts: dict[str, object] = {
        "shards": shards,
        "machines": machines,
        "tasks_per_machine": tasks_per_machine,
        "rounds": rounds,
    }
    for name, count in counts.items():
        if not isinstance(count, Integral) or int(count) < 0:
            raise PollingError(f"{name} is {count!r}, expected a whole number, 0 or more")
    if machines < 1 or rounds < 1 or not 0 <= change_share <= 1:
        raise PollingError(
            f"got {machines} machines, {rounds} rounds and a change share of {change_share},"
            " expected at least 1 machine, at least 1 round, and a share from 0 to 1"
        )
    borglets = _create_borglets(machines, tasks_per_machine)
    link_shards = _create_shards(shards, list(borglets))
    first_round, *later_rounds = _run_rounds(
        link_shards,
        borglets,
        rounds=rounds,
        rng=Random(f"{seed}/polling"),
        change_share=change_share,
        differences=differences,
    )
    return _average_rounds(first_round, later_rounds, shards=shards, machines=machines)


def _average_rounds(
    first: _Round, later_rounds: list[_Round], *, shards: int, machines: int
) -> Load:
    """Return the mean load of the later rounds, with the duration of the first round."""
    weight = 1 / len(later_rounds)
    idle = _Traffic(messages=0, lines=0)
    busiest = [
        max(polling_round.shards, key=_work_us, default=idle) for polling_round in later_rounds
    ]
    master = [polling_round.master for polling_round in later_rounds]
    shard_lines = sum(traffic.lines for traffic in busiest) * weight
    master_messages = sum(traffic.messages for traffic in master) * weight
    master_lines = sum(traffic.lines for traffic in master) * weight
    shard_us = sum(map(_work_us, busiest)) * weight
    master_us = sum(map(_work_us, master)) * weight
    first_us = max(map(_work_us, [*first.shards, first.master]))
    return Load(
        shards=shards,
        machines=machines,
        polls=float(machines),
        report_lines=sum(map(_count_report_lines, later_rounds)) * weight,
        shard_lines=shard_lines,
        master_messages=master_messages,
        master_lines=master_lines,
        shard_ms=shard_us / 1_000,
        master_ms=master_us / 1_000,
        first_ms=first_us / 1_000,
    )


def loads(shards: Iterable[int] = (1, 5, 20), **more: Any) -> list[Load]:
    """Count the messages and lines in the same cell with different numbers of link shards. `more`
    is passed to `load`.
    """
    return [load(shards=count, **more) for count in shards]


def _create_borglets(machines: int, tasks: int) -> dict[str, Borglet]:
    names = [f"m{number}" for number in range(1, machines + 1)]
    borglets = {name: Borglet(name) for name in names}
    for name, borglet in borglets.items():
        for index in range(tasks):
            borglet.start(f"{name}-{index}/0")
    return borglets


def _create_shards(shards: int, machines: list[str]) -> list[LinkShard]:
    link_shards = [LinkShard(f"s{number}") for number in range(1, shards + 1)]
    if link_shards:
        machines_by_shard = divide_among_shards(machines, [shard.name for shard in link_shards])
        for shard in link_shards:
            shard.take_over(machines_by_shard[shard.name])
    return link_shards


def _run_rounds(
    link_shards: list[LinkShard],
    borglets: dict[str, Borglet],
    *,
    rounds: int,
    rng: Random,
    change_share: float,
    differences: bool,
) -> Iterator[_Round]:
    yield _poll_once(link_shards, borglets, differences=differences)
    for round_number in range(rounds):
        for borglet in borglets.values():
            _churn_tasks(borglet, round_number, rng, change_share)
        yield _poll_once(link_shards, borglets, differences=differences)


def _churn_tasks(borglet: Borglet, round_number: int, rng: Random, change_share: float) -> None:
    """Replace some tasks with new ones between two rounds."""
    for index, task in enumerate(borglet.running):
        if rng.random() < change_share:
            borglet.stop(task)
            borglet.start(f"{borglet.machine}-{round_number}-{index}/1")


def _poll_once(
    link_shards: list[LinkShard], borglets: dict[str, Borglet], *, differences: bool
) -> _Round:
    """Run one round and count the messages and lines that each shard and the master read."""
    if not link_shards:
        report_lines = sum(borglet.report().items for borglet in borglets.values())
        return _Round(shards=(), master=_Traffic(len(borglets), report_lines))
    shard_traffic = []
    messages = 0
    lines = 0
    for shard in link_shards:
        reports = [borglets[machine].report() for machine in shard.machines]
        shard_traffic.append(_Traffic(len(reports), sum(report.items for report in reports)))
        for report in reports:
            difference = shard.receive(report)
            message = difference if differences else report
            if message is not None:
                messages += 1
                lines += message.items
    return _Round(tuple(shard_traffic), _Traffic(messages, lines))


def _count_report_lines(polling_round: _Round) -> int:
    return (
        sum(shard.lines for shard in polling_round.shards)
        if polling_round.shards
        else polling_round.master.lines
    )


def _work_us(traffic: _Traffic) -> int:
    return MESSAGE_US * traffic.messages + LINE_US * traffic.lines
