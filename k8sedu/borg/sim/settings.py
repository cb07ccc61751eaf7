"""The settings of a Borg run and their validation, and the faults that it supports."""

from collections import ChainMap
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.borg.cluster_state.jobs import BorgJob, Constraint
from k8sedu.borg.cluster_state.quota import Grant
from k8sedu.borg.job_lines import list_submitted_jobs
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.master.borgmaster import MASTER, MASTERS, REPLICAS, SCHEDULER
from k8sedu.borg.scheduling.scheduler import ALL_ON, Switches
from k8sedu.borg.scheduling.scoring import SCORERS
from k8sedu.borg.sim.own_scorer import OwnScorer, ScorerSetting, read_scorer
from k8sedu.errors import K8sEduError
from k8sedu.language import join_with_and, plural
from k8sedu.limits import TASKS
from k8sedu.loading.settings_classes import settings_class
from k8sedu.loading.suggestions import expected
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.other_models import describe_foreign_line, offer_line
from k8sedu.sim.purposes import Purpose
from k8sedu.sim.settings import (
    Reader,
    choice,
    expect,
    group_of,
    instance,
    number,
    positive,
    switch,
    whole_number_rule,
)
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Workload, check_run
from k8sedu.workload.resources import Resources
from k8sedu.workload.sim.line_planner import find_kinds

ORDERS = ("round robin", "fifo", "blocking")

PURPOSE_ELSEWHERE = {"crash": Purpose.REMOVE_WORK, "partition": Purpose.CUT_OFF}
"""A kind → what it does in other models to a target that it does not take in Borg."""


class BorgRunError(K8sEduError, ValueError):
    """Raised for invalid settings: a fault for an unknown machine, an unknown order or scorer, or a
    duration of 0.
    """


def _read_timed_scorer(name: str, pair: Any) -> tuple[int, ScorerSetting]:
    is_pair = isinstance(pair, tuple | list) and len(pair) == 2
    expect(is_pair, f"{name} is {pair!r}", "a time and a scorer")
    from_ms, scorer = pair
    read_time = number()
    return read_time("from_ms", from_ms), read_scorer("scorer", scorer)


READER = Reader(
    BorgRunError,
    **dict.fromkeys(("duration_ms", "poll_every_ms", "pass_every_ms"), positive),
    **dict.fromkeys(("missed_max", "checkpoint_every_ms"), positive),
    **dict.fromkeys(("drain_every_ms", "think_ms", "fetch_every_ms"), number()),
    **dict.fromkeys(("preemption", "reclamation", "avoid_crashed_pairs"), switch),
    **dict.fromkeys(("extras", "crashes"), instance(Mapping)),
    protect_prod=switch,
    nodes=whole_number_rule(1),
    ports=number(0, 65_535),
    order=choice(ORDERS),
    scorer=read_scorer,
    scorers=group_of(_read_timed_scorer),
    estimation=instance(Estimation),
    switches=instance(Switches),
    quota=group_of(instance(Grant)),
)


@settings_class
class Settings(NamedTuple):
    """Everything that a run depends on, apart from its workload and seed. Times are in
    milliseconds.

    Attributes:
        duration_ms: Length of the run.
        faults: The planned faults.
        scorer: How machines are scored: "epvm", "best_fit", "hybrid", or your own function
            `(before, after)` of a machine's free shares, whose highest result wins.
        scorers: Pairs (time, scorer): the scheduler uses this scorer from the given time onward.
        order: The order of pending tasks: "round robin" between users, "fifo", or "blocking", in
            which a task that fits nowhere holds up the later ones of its own priority.
        preemption: Whether a task can preempt tasks with a lower priority. If not, it waits for
            as long as its best-scored machine needs victims, even if another one has room.
        reclamation: Whether non-prod tasks can use resources that are reserved but unused.
        estimation: How fast reservations follow the usage. In the paper, they do not change in the
            first 300 s, which is longer than most runs here.
        quota: How much each user may submit at each priority; None admits every job.
        switches: The three ideas that make the scheduler fast.
        extras: Job → fields that only Borg jobs have: `{"web": {"ports": 2}}`.
        ports: Number of ports on each machine; 0 ignores ports.
        crashes: Job → the machines on which its tasks crash.
        avoid_crashed_pairs: Whether the scheduler keeps a task off a machine on which the task has
            crashed.
        poll_every_ms: Interval at which the master polls each Borglet.
        missed_max: Number of missed polls in a row that make a machine unreachable.
        drain_every_ms: Minimum time between giving up on two unreachable machines.
        pass_every_ms: Pause between two passes of the scheduler over the pending tasks.
        think_ms: Time that the scheduler needs for one decision.
        fetch_every_ms: Minimum time between two updates of the scheduler's copy of the cell.
        checkpoint_every_ms: Interval at which the master writes a checkpoint.
        protect_prod: Whether spreading a prod job outweighs packing, and a prod victim outweighs
            other victims.
    """

    duration_ms: int = 30_000
    faults: tuple[Fault, ...] = ()
    scorer: ScorerSetting = "hybrid"
    scorers: tuple[tuple[int, ScorerSetting], ...] = ()
    order: str = "round robin"
    preemption: bool = True
    reclamation: bool = False
    estimation: Estimation = Estimation()
    quota: tuple[Grant, ...] | None = None
    switches: Switches = ALL_ON
    extras: Mapping[str, Mapping[str, Any]] = {}
    ports: int = 0
    crashes: Mapping[str, tuple[str, ...]] = {}
    avoid_crashed_pairs: bool = True
    poll_every_ms: int = 2_000
    missed_max: int = 3
    drain_every_ms: int = 10_000
    pass_every_ms: int = 500
    think_ms: int = 10
    fetch_every_ms: int = 0
    checkpoint_every_ms: int = 10_000
    protect_prod: bool = True

    def checked(self, workload: Workload) -> Settings:
        """Return the settings if the workload can run with them.

        Raises:
            BorgRunError: see the class.
        """
        READER.read_group(self)
        _check_names(workload, self.extras, self.crashes)
        check_run(workload, duration_ms=self.duration_ms)
        LineChecker(workload, self).add_lines(self.faults)
        return self

    def borg_jobs(self, workload: Workload) -> dict[str, BorgJob]:
        """Return the jobs with the fields that only Borg jobs have.

        Raises:
            BorgRunError: an extra is not valid.
        """
        jobs_by_name = {job.name: job for job in workload.jobs}
        try:
            return {
                name: BorgJob.of(jobs_by_name[name])._replace(**extra_fields).checked()
                for name, extra_fields in self.extras.items()
            }
        except (ValueError, TypeError) as error:  # an unknown field is a TypeError
            raise BorgRunError(
                f"the extras {dict(self.extras)!r} are not valid: {error}"
            ) from error

    def list_own_scorers(self) -> list[OwnScorer]:
        """Return the user's functions among the scorers."""
        scorers = (self.scorer, *(scorer for _, scorer in self.scorers))
        return [scorer for scorer in scorers if isinstance(scorer, OwnScorer)]

    def name_scorers(self) -> dict[str, ScorerSetting]:
        """Return the scorers that a line can choose, by their names."""
        scorers: list[ScorerSetting] = [*SCORERS, *self.list_own_scorers()]
        return {str(scorer): scorer for scorer in scorers}

    def plain(self) -> dict[str, Any]:
        """Return the settings as plain values for a trace."""
        faults = tuple(fault.format("borg") for fault in self.faults)
        quota = None if self.quota is None else [list(grant) for grant in self.quota]
        values = {
            **self._asdict(),
            "scorer": str(self.scorer),
            "scorers": [(from_ms, str(scorer)) for from_ms, scorer in self.scorers],
            "switches": self.switches._asdict(),
            "estimation": self.estimation._asdict(),
            "faults": faults,
            "quota": quota,
        }
        if not self.protect_prod:
            del values["protect_prod"]  # a run stores this setting only if it is on
        return values


def rebuild_settings(stored: Frozen) -> dict[str, Any]:
    """Return the settings that lose their classes when a run is saved."""
    switches = Switches(**stored.switches)
    estimation = Estimation(**stored.estimation)
    quota = stored.quota
    if quota:
        quota = tuple(Grant(*grant) for grant in quota)
    extras = {
        job: {field: _rebuild_extra(field, value) for field, value in fields.items()}
        for job, fields in stored.extras.items()
    }
    return {"switches": switches, "estimation": estimation, "quota": quota, "extras": extras}


def _rebuild_extra(field: str, value: Any) -> Any:
    if field in {"hard", "soft"}:
        return tuple(Constraint(*fields) for fields in value)
    if field == "overrides":
        return tuple((index, Resources(*limit)) for index, limit in value)
    return Resources(*value) if field == "limit" else value


def read_script(script: OneOrMoreFaults, *, start_us: int = 0) -> tuple[Fault, ...]:
    """Parse a script. The error for an unknown fault lists only the faults that Borg supports."""
    return read_faults(script, "borg", start_us=start_us)


def read_sorted_faults(faults: OneOrMoreFaults) -> tuple[Fault, ...]:
    """Parse the faults and sort them by time. Faults at the same time keep their order."""
    return tuple(sorted(read_script(faults), key=lambda fault: fault.at_us))


def _check_names(
    workload: Workload, extras: Mapping[str, Any], crashes: Mapping[str, Iterable[str]]
) -> None:
    jobs = {job.name for job in workload.jobs}
    machines = {machine.name for machine in workload.machines}
    for name in (*extras, *crashes):
        if name not in jobs:
            raise BorgRunError(
                f"unknown job {name!r}, expected one of the workload's {plural(len(jobs), 'job')}"
            )
    for name in (machine for crash_machines in crashes.values() for machine in crash_machines):
        if name not in machines:
            raise BorgRunError(
                f"unknown machine {name!r} in crashes, expected one of the workload's"
                f" {plural(len(machines), 'machine')}"
            )


class LineChecker:
    """Checks the lines of one run, which a user's process adds a few at a time."""

    def __init__(self, workload: Workload, settings: Settings) -> None:
        self._settings = settings
        self._machines = {machine.name for machine in workload.machines}
        owners = (fields["owner"] for fields in settings.extras.values() if "owner" in fields)
        self._job_names = dict.fromkeys([*owners, *(job.name for job in workload.jobs)])
        self._task_count = sum(job.tasks for job in workload.jobs)

    def add_lines(self, faults: tuple[Fault, ...]) -> None:
        """Check lines, and note the jobs that they submit.

        Raises:
            BorgRunError: a line names something that the run lacks, or comes after its end.
        """
        for fault in faults:
            self._check_targets_and_time(fault)
        new_jobs = list_submitted_jobs(faults)
        task_count = self._task_count + sum(job.tasks for job in new_jobs)
        TASKS.check("the number of tasks", task_count)
        new_names: dict[str, None] = {}
        names = ChainMap(new_names, self._job_names)
        for job in new_jobs:
            if job.name in names:
                raise BorgRunError(f"there is already a job {job.name!r}; choose another name")
            new_names[job.name] = None
        for fault in faults:
            if fault.kind == "scorer":
                choice(self._settings.name_scorers())("the scorer", fault.arguments.scorer)
            elif "job" in fault.arguments and fault.arguments.job not in names:
                advice = expected(fault.arguments.job, names)
                raise BorgRunError(f"{fault.format('borg')!r} names an unknown job{advice}")
        # A process may catch an error and continue, so nothing changes before this point.
        self._job_names |= new_names
        self._task_count = task_count

    def _check_targets_and_time(self, fault: Fault) -> None:
        lines = find_kinds("borg")
        line = fault.format("borg")
        names = set(fault.names("borg"))
        roles = (MASTER, MASTERS, SCHEDULER) if len(names) == 1 else ()
        targets = {
            "machine": self._machines,
            "replica": {*REPLICAS, *roles},
            "scheduler": {SCHEDULER},
        }
        if fault.kind not in lines.kinds:  # one of Raft's, which the vocabulary reads, too
            raise BorgRunError(describe_foreign_line(lines, lines[fault.kind].words(fault)))
        if not any(names.issubset(targets.get(thing, ())) for thing in lines[fault.kind].acts_on):
            purpose = PURPOSE_ELSEWHERE.get(fault.kind)
            advice = f"; {offer_line(lines, purpose).en}" if purpose else ""
            raise BorgRunError(
                f"invalid fault {line!r}: machines support {_list_kinds('machine')};"
                f" {', '.join(REPLICAS)} support {_list_kinds('replica', 'network')}; 'master',"
                f" 'masters' and 'scheduler' support {_list_kinds('scheduler')}{advice}"
            )
        duration_ms = self._settings.duration_ms
        if fault.at_us > duration_ms * 1_000:
            raise BorgRunError(f"{line!r} is after the end of the run ({duration_ms} ms)")


def _list_kinds(*things: str) -> str:
    """Return the names of the lines that act on any of these things."""
    kinds = (kind for kind in find_kinds("borg") if set(things) & set(kind.acts_on))
    return join_with_and(repr(kind.name) for kind in kinds).en
