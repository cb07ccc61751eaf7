r"""Judges for resource managers: they replay a placement machine by machine, and run offers and
queues in the models.

A student writes the function that scores a machine. The loop that calls it is given, and returns a
*placement*: for each task, the number of its machine, or None. The judge does not trust it. It
places every task again, reports tasks that do not fit or that were refused although a machine had
room, and counts the placed tasks and the stranded resources.

>>> cell = {
...     "machines": [{"capacity": [4, 8], "free": [4, 8]}, {"capacity": [4, 8], "free": [2, 8]}],
...     "tasks": [[2, 4], [4, 8]],
... }
>>> fills(cell, at_least=2).fault([1, 0]), fills(cell, at_least=2).fault([0, 0])
('', 'puts task 1 on machine 0, which has too little room: it needs [4, 8], and [2, 4] is left')

Source: `k8sedu.borg` (Verma et al., EuroSys 2015, sections 2.5 and 3.2) and `k8sedu.mesos` (NSDI
2011, both papers).
Left out: preemption and constraints, because each check covers one topic.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from random import Random
from typing import Any, NamedTuple

from k8sedu import borg
from k8sedu.borg.cluster_state.jobs import BorgJob, Vector, tasks_of
from k8sedu.borg.cluster_state.quota import Grant, Quota
from k8sedu.borg.scheduling import scoring
from k8sedu.borg.scheduling.queue import FifoQueue, PendingQueue, positions
from k8sedu.homework.assignment.judging import (
    Judge,
    JudgeError,
    choose_translation,
    describe_mismatch,
    shown,
)
from k8sedu.homework.judges import manager_pictures
from k8sedu.homework.judges.among import among  # noqa: F401  # notebooks say judge.among
from k8sedu.homework.judges.ports import (  # noqa: F401  # the same
    HOST,
    host_with_ports,
    started,
    who_answers,
)
from k8sedu.homework.reports.hybrid_score import hybrid_in_shares
from k8sedu.language import Words, plural
from k8sedu.mesos.drf import check_demands, dominant_shares
from k8sedu.mesos.master import Master, Running
from k8sedu.workload.jobs import Machine
from k8sedu.workload.resources import GIB, Resources

type Cell = Mapping[str, Any]
"""`machines`, each with `capacity` and `free` as [cores, GB], and `tasks`, each [cores, GB], in
order of arrival.
"""

type Score = Callable[[Sequence[float], Sequence[float], Sequence[float]], float]
"""(free, request, capacity) → score; a higher score is better. Students write functions with the
same signature.
"""

TRIES = 2_000


# -- placements ------------------------------------------------------------------------------------


class Outcome(NamedTuple):
    """The result of a placement: the number of placed tasks, and the average fraction of a machine
    that is free but unusable.
    """

    placed: int
    stranded: float


class Placement(Judge):
    """Replays a placement, then checks one property of the result."""

    def __init__(self, cell: Cell, question: Callable[[Outcome], str]) -> None:
        self.cell = cell
        self.question = question

    def fault(self, value: Any) -> str:
        """Replay the placement, then check the property."""
        outcome = played(self.cell, value)
        return outcome if isinstance(outcome, str) else self.question(outcome)

    def picture(self, value: Any) -> str:
        """Return the cell after the placement as HTML, with the tasks that found no room."""
        if isinstance(_replay_placement(self.cell, value), str):
            return ""
        return manager_pictures.cell(self.cell, value).html()


def played(cell: Cell, value: Any) -> Outcome | str:
    """Return the result of a placement, or its first error."""
    free = _replay_placement(cell, value)
    if isinstance(free, str):
        return free
    shares = [
        _to_shares(remaining, machine["capacity"])
        for remaining, machine in zip(free, cell["machines"], strict=True)
    ]
    stranded = sum(scoring.stranded_share(share) for share in shares) / len(shares)
    return Outcome(sum(place is not None for place in value), stranded)


def _replay_placement(cell: Cell, value: Any) -> list[list[int]] | str:
    """Return what is free on each machine after a placement, or the placement's first error."""
    machines = cell["machines"]
    tasks = cell["tasks"]
    if type(value) is not list or len(value) != len(tasks):
        return describe_mismatch(
            value,
            Words(
                f"a list of {plural(len(tasks), 'machine')}, one per task",
                f"{len(tasks)} 个位置的列表，每个任务一个",
            ),
        )
    free = [list(machine["free"]) for machine in machines]
    for number, (place, request) in enumerate(zip(value, tasks, strict=True)):
        if place is None:
            fitting = next(
                (index for index, remaining in enumerate(free) if _fits_in(request, remaining)),
                None,
            )
            if fitting is not None:
                english = (
                    f"refuses task {number}, which needs {request}, although machine {fitting} has"
                    f" {free[fitting]} left"
                )
                return choose_translation(
                    english,
                    f"拒绝了任务 {number}，它需要 {request}，而机器 {fitting} 还剩 {free[fitting]}",
                )
            continue
        if type(place) is not int or not 0 <= place < len(machines):
            last = len(machines) - 1
            english = (
                f"puts task {number} on {shown(place)}, expected a machine from 0 to {last} or None"
            )
            return choose_translation(
                english, f"把任务 {number} 放到 {shown(place)}，应为 0 到 {last} 的机器或 None"
            )
        if not _fits_in(request, free[place]):
            english = (
                f"puts task {number} on machine {place}, which has too little room: it needs"
                f" {request}, and {free[place]} is left"
            )
            return choose_translation(
                english,
                f"把任务 {number} 放到机器 {place}，那里空闲不够：需要 {request}，只剩"
                f" {free[place]}",
            )
        free[place] = _subtract_request(free[place], request)
    return free


def fills(cell: Cell, *, at_least: int) -> Judge:
    """Return a judge that checks whether the placement is legal, and at least this many tasks
    run.
    """
    count = len(cell["tasks"])

    def find_fault(outcome: Outcome) -> str:
        share = f"{100 * outcome.stranded:.0f} %"
        english = (
            f"places {outcome.placed} of {plural(count, 'task')}, expected {at_least}; {share} of"
            " the machines is stranded"
        )
        chinese = (
            f"{count} 个任务中放置了 {outcome.placed} 个，应为 {at_least} 个；机器的 {share} 搁浅"
        )
        return "" if outcome.placed >= at_least else choose_translation(english, chinese)

    return Placement(cell, find_fault)


def place(cell: Cell, score: Score) -> list[int | None]:
    """Place the tasks in a loop, each on the machine with the best score. If several machines have
    the best score, the first one gets the task. Scores are cached until a machine changes.

    >>> cell = {
    ...     "machines": [
    ...         {"capacity": [4, 8], "free": [4, 8]},
    ...         {"capacity": [4, 8], "free": [2, 8]},
    ...     ],
    ...     "tasks": [[2, 4], [4, 8]],
    ... }
    >>> place(cell, SCORES["best_fit"]), place(cell, SCORES["epvm"])
    ([1, 0], [0, None])
    """
    free = [list(machine["free"]) for machine in cell["machines"]]
    placement = list[int | None]()
    cache: list[dict[tuple[int, ...], float]] = [{} for _ in free]
    for request in cell["tasks"]:
        shape = tuple(request)
        best = None
        highest = float("-inf")
        for index, remaining in enumerate(free):
            if shape not in cache[index]:
                cache[index][shape] = (
                    score(remaining, request, cell["machines"][index]["capacity"])
                    if _fits_in(request, remaining)
                    else float("-inf")
                )
            if cache[index][shape] > highest:
                best = index
                highest = cache[index][shape]
        if best is not None:
            free[best] = _subtract_request(free[best], request)
            cache[best] = {}
        placement.append(best)
    return placement


def placed(cell: Cell, score: Score) -> int:
    """Return how many tasks find a machine with this scorer."""
    return sum(machine is not None for machine in place(cell, score))


def _adapt_scorer(scorer: scoring.Scorer) -> Score:
    def score(free: Sequence[float], request: Sequence[float], capacity: Sequence[float]) -> float:
        return float(
            scorer(
                _to_shares(free, capacity), _to_shares(_subtract_request(free, request), capacity)
            )
        )

    return score


def _score_raw_units(
    free: Sequence[float], request: Sequence[float], _capacity: Sequence[float]
) -> float:
    return -float(sum(_subtract_request(free, request)))


SCORES: dict[str, Score] = {
    **{name: _adapt_scorer(scorer) for name, scorer in scoring.SCORERS.items()},
    "first fit": lambda *_: 0.0,
    "cores plus gigabytes": _score_raw_units,
}
"""Borg's three scorers, and two that students often try: using the first machine that fits, and
adding cores and gigabytes.
"""

WORSE = ("best_fit", "epvm", "first fit", "cores plus gigabytes")
"""All scorers except Borg's hybrid, the closest competitor first."""


# -- cells -----------------------------------------------------------------------------------------


def large_after_small(*, cores: int, machines: int, halves: int = 0) -> Cell:
    """Return a cell whose first tasks, one for each machine, need a quarter of a machine, and whose
    later tasks need a whole one. Spreading the small tasks leaves no room for the large ones.

    The machines are empty. They may be followed by `halves` half-full machines, which a first-fit
    scorer never uses.
    """
    capacity = [cores, 4 * cores]
    half = [cores // 2, 2 * cores]
    small = [[cores // 4, cores]] * max(machines, 2 * halves)
    # A half-full machine has room for two small tasks, and an empty one for four.
    overflow = len(small) - 2 * halves
    large = [capacity] * (machines - (overflow + 3) // 4)
    return _build_cell(
        [(capacity, capacity)] * machines + [(capacity, half)] * halves, small + large
    )


def two_shapes(*, cores: int) -> Cell:
    """Return a cell with one machine short of cores and one short of memory. Its first task needs
    cores; the second needs memory that only the first machine still has.
    """
    sixteenth = cores // 16
    capacity = [cores, 4 * cores]
    free = [[4 * sixteenth, 44 * sixteenth], [12 * sixteenth, 16 * sixteenth]]
    return _build_cell(
        [(capacity, amount) for amount in free],
        [[4 * sixteenth, 4 * sixteenth], [4 * sixteenth, 32 * sixteenth]],
    )


def cores_and_gigabytes(*, cores: int) -> Cell:
    """Return a cell with one machine that has few cores but much memory, and one that is nearly
    empty. The first has more left if you add cores and gigabytes, the second if you add shares.
    """
    unit = cores // 16
    capacity = [cores, 4 * cores]
    free = [[unit, 56 * unit], [16 * unit, 36 * unit]]
    return _build_cell(
        [(capacity, amount) for amount in free], [[unit, 4 * unit], [16 * unit, 36 * unit]]
    )


@lru_cache(maxsize=64)  # several checks use the same student's cell
def whole_cell(*, seed: int, machines: int = 12) -> Cell:
    """Return a partly used cell and a mix of tasks, for which the shape of the remaining resources
    matters.

    Cells are generated until Borg's hybrid places at least two tasks more than each of `WORSE`, and
    at least one more if it is written step by step. So every student's cell is equally difficult.

    Raises:
        JudgeError: none of 2,000 cells meets this condition.
    """
    random = Random(seed)
    for _ in range(TRIES):
        cell = _generate_cell(random, machines)
        goal = placed(cell, SCORES["hybrid"]) - 2
        if any(placed(cell, SCORES[name]) > goal for name in WORSE):
            continue
        if placed(cell, hybrid_in_shares) > max(placed(cell, SCORES[name]) for name in WORSE):
            return cell
    raise JudgeError(
        f"seed {seed} gave no cell of {machines} machines on which scoring matters, expected one"
        f" within {TRIES} tries"
    )


def enough(cell: Cell) -> int:
    """Return how many tasks a good scorer must place: one more than the best scorer in `WORSE`, but
    at most as many as the hybrid when it is written step by step.
    """
    return min(
        1 + max(placed(cell, SCORES[name]) for name in WORSE), placed(cell, hybrid_in_shares)
    )


def _generate_cell(random: Random, machines: int) -> Cell:
    capacity = [16, 64]
    # The ranges of free cores and free GB: a used machine is short of one or the other.
    shapes = (((2, 7), (30, 60)), ((9, 16), (6, 24)))
    ranges = [random.choice(shapes) if random.random() < 0.8 else None for _ in range(machines)]
    free = [
        capacity if shape is None else [random.randrange(*bounds) for bounds in shape]
        for shape in ranges
    ]
    small = ((4, 4), (1, 12), (3, 2), (2, 8))
    large = ((8, 32), (4, 16))
    tasks = [random.choice(small) for _ in range(5 * machines // 2)]
    tasks += [random.choice(large) for _ in range(2 * machines)]
    return _build_cell([(capacity, amount) for amount in free], tasks)


def _build_cell(
    machines: Sequence[tuple[Sequence[int], Sequence[int]]], tasks: Sequence[Sequence[int]]
) -> Cell:
    return {
        "machines": [
            {"capacity": list(capacity), "free": list(free)} for capacity, free in machines
        ],
        "tasks": [list(task) for task in tasks],
    }


def _fits_in(request: Sequence[float], free: Sequence[float]) -> bool:
    return all(need <= available for need, available in zip(request, free, strict=True))


def _subtract_request(free: Sequence[float], request: Sequence[float]) -> list[Any]:
    return [available - need for available, need in zip(free, request, strict=True)]


def _to_shares(amounts: Sequence[float], capacity: Sequence[float]) -> list[float]:
    return [amount / total for amount, total in zip(amounts, capacity, strict=True)]


# -- turns and offers ------------------------------------------------------------------------------


def next_turn(
    capacity: Mapping[str, int], demands: Mapping[str, Mapping[str, int]], tasks: Mapping[str, int]
) -> str | None:
    """Return the user whose task DRF starts next: of the users whose task fits, the one with the
    lowest dominant share. If shares are equal, the first in alphabetical order is next.

    >>> demands = {"A": {"cpu": 1, "gb": 4}, "B": {"cpu": 3, "gb": 1}}
    >>> (
    ...     next_turn({"cpu": 9, "gb": 18}, demands, {"A": 1, "B": 1}),
    ...     next_turn({"cpu": 9, "gb": 18}, demands, {"A": 3, "B": 2}),
    ... )
    ('A', None)
    """
    check_demands(capacity, demands)
    used = {
        name: sum(tasks[user] * demand[name] for user, demand in demands.items())
        for name in capacity
    }
    fitting = [
        user
        for user, demand in demands.items()
        if all(used[name] + demand[name] <= capacity[name] for name in capacity)
    ]
    shares = dominant_shares(capacity, demands, tasks)
    return min(fitting, key=lambda user: (shares[user], user), default=None)


def offered(
    agent: Sequence[int], running: Mapping[str, Sequence[int]], launched: Sequence[int]
) -> list[str | None]:
    """Return the frameworks to which the Mesos master offers a free agent: at first, after a
    refusal, after a launch on part of the agent, and 6 s later. None means that there is no offer.

    `agent` is the size of the agent, `running` is the size of each framework's tasks on other
    agents, and `launched` is the size of the second framework's launch; all are [cores, GB].

    >>> offered([8, 32], {"x": [4, 8], "y": [6, 8]}, [2, 8])
    ['x', 'y', None, 'x']
    """
    agents = {"agent": _to_resources(agent)} | {
        f"busy-{name}": _to_resources(size) for name, size in running.items()
    }
    master = Master(agents)
    for name in running:
        master.register(name)
    for name, size in running.items():
        _add_running_task(master, name, _to_resources(size))
    first = master.offers(now_ms=0)[0]
    master.decline(first.offer_id, now_ms=0)
    second = master.offers(now_ms=0)[0]
    master.accept(second.offer_id, {"new": _to_resources(launched)}, now_ms=0)
    third = master.offers(now_ms=1)
    fourth = master.offers(now_ms=6_000)
    return [
        first.framework,
        second.framework,
        *(offers[0].framework if offers else None for offers in (third, fourth)),
    ]


class Listed(Judge):
    """Accepts a list of this length in which each item is one of the possible values. It checks
    only the form of an answer.
    """

    def __init__(self, possible: Sequence[Any], count: int) -> None:
        self.possible = list(possible)
        self.count = count

    def fault(self, value: Any) -> str:
        """Check the length and each item."""
        if type(value) is not list or len(value) != self.count:
            return describe_mismatch(
                value, Words(f"a list of {plural(self.count, 'item')}", f"{self.count} 项的列表")
            )
        invalid = [item for item in value if item not in self.possible]
        possible = ", ".join(map(shown, self.possible))
        if not invalid:
            return ""
        item_text = shown(invalid[0])
        return choose_translation(
            f"contains {item_text}, expected each item to be one of {possible}",
            f"里面有 {item_text}，每项应为其中之一：{possible}",
        )


def listed(*possible: Any, count: int) -> Judge:
    """Return a judge that accepts a list of `count` items, each of which is one of the possible
    values.
    """
    return Listed(possible, count)


class Counts(Judge):
    """Accepts a list of this many integers of at least 0. It checks only the form of an answer."""

    def __init__(self, count: int) -> None:
        self.count = count

    def fault(self, value: Any) -> str:
        """Check the length and each number."""
        is_valid = (
            type(value) is list
            and len(value) == self.count
            and all(type(item) is int and item >= 0 for item in value)
        )
        if is_valid:
            return ""
        english = f"a list of {plural(self.count, 'whole number')}, 0 or more"
        return describe_mismatch(value, Words(english, f"{self.count} 个不小于 0 的整数的列表"))


def counts(count: int) -> Judge:
    """Return a judge that accepts a list of `count` integers of at least 0."""
    return Counts(count)


def _add_running_task(master: Master, framework: str, resources: Resources) -> None:
    """Let a framework run a task of this size on its own agent, as if it had accepted an offer long
    ago.
    """
    task = f"old-{framework}"
    master.running[task] = Running(task, framework, f"busy-{framework}", resources)


def _to_resources(pair: Sequence[int]) -> Resources:
    return Resources(pair[0] * 1000, pair[1] * GIB)


# -- who waits -------------------------------------------------------------------------------------


def scan(jobs: Sequence[Sequence[Any]]) -> list[str]:
    """Return the order in which Borg examines pending tasks. A job is [name, user, priority,
    tasks]; its tasks are named name/0, name/1, …

    >>> scan([["big", "ann", 200, 2], ["one", "bob", 200, 1], ["top", "eve", 300, 1]])
    ['top/0', 'big/0', 'one/0', 'big/1']
    """
    return [task.name for task in _build_queue(jobs).order()]


def first_looks(jobs: Sequence[Sequence[Any]], user: str) -> list[int]:
    """Return how many tasks Borg examines before it reaches a user's first task: without and with
    round-robin scheduling within a priority.
    """
    waiting = [task for job in jobs for task in tasks_of(_build_job(job))]
    return [positions(FifoQueue(waiting))[user], positions(PendingQueue(waiting))[user]]


def waiting(jobs: Sequence[Sequence[Any]], *, cores: int) -> list[str]:
    """Return which one-core tasks are still pending after one pass of Borg's scheduler over a
    machine with this many cores.

    >>> waiting([["big", "ann", 200, 3], ["one", "bob", 200, 1]], cores=2)
    ['big/1', 'big/2']
    """
    cell = borg.Cell([Machine("m1", Resources(cores * 1000))])
    result = borg.Scheduler(cell, rng=Random(0)).schedule(_build_queue(jobs))
    return [task.name for task in result.refused]


def admitted(jobs: Sequence[Sequence[Any]], grants: Mapping[str, Mapping[str, int]]) -> list[bool]:
    """Return which jobs are admitted, in order. A job is [user, priority, cores]; a grant is user →
    priority (as a string) → cores.

    >>> admitted(
    ...     [["ann", 200, 6], ["ann", 200, 6], ["ann", 200, 2], ["ann", 0, 99]], {"ann": {"200": 8}}
    ... )
    [True, False, True, True]
    """
    rows = [
        Grant(user, priority=int(priority), amount=_to_quota_vector(cores), from_s=0, until_s=1)
        for user, grant in grants.items()
        for priority, cores in grant.items()
    ]
    quota = Quota(rows)
    answers = list[bool]()
    for number, (user, priority, cores) in enumerate(jobs):
        job = BorgJob(f"job-{number}", user, Resources(cores * 1000), priority=priority)
        answers.append(not quota.why_not(job, now_s=0))
        if answers[-1]:
            quota.admit(job, now_s=0)
    return answers


def _build_queue(jobs: Sequence[Sequence[Any]]) -> PendingQueue:
    return PendingQueue(task for job in jobs for task in tasks_of(_build_job(job)))


def _build_job(job: Sequence[Any]) -> BorgJob:
    name, user, priority, tasks = job
    return BorgJob(name, user, Resources(1000), tasks=tasks, priority=priority)


def _to_quota_vector(cores: int) -> Vector:
    return (cores * 1000, 0, 0, 0, 0)
