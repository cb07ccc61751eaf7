"""Read the picture of promises and usage from a run.

Limits and reservations are the master's records, while usage is that of the Borglets.

When a need changes, a run has one step for the change, and more at the same instant for each
machine's reaction. In between, the loads in the frames are only wishes, which may exceed the
machine. So a machine keeps its earlier loads until its first reaction, and then has its final ones.
"""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import groupby
from operator import attrgetter, itemgetter

from k8sedu.borg.cluster_state.bands import is_prod
from k8sedu.borg.frames import (
    CellFrame,
    LoadFrame,
    estimates_of,
    frame_of,
    killed_needs_of,
    list_killed_tasks,
    loads_of,
    read_needs,
)
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.running import find_running_tasks
from k8sedu.borg.views.usage.periods import WINDOW_US, list_periods
from k8sedu.borg.views.usage.pressure import spares_equal_priority
from k8sedu.borg.views.usage.state import CellUsage, Layer, MachineUsage, Share, Shortage, Timeline
from k8sedu.language import as_bilingual
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.trace import Step, Trace
from k8sedu.workload.views.decision.board import MAX_ROWS, Moment, Row, State
from k8sedu.workload.views.task_labels import label_replicas

KILL_NOTE_US = 10_000_000
"""How long a row reports a kill. The end of a run reports all of them."""
KILL_FOCUS_US = 4_000_000
"""How long a kill decides which resource is drawn, even if tasks are throttled."""
REACTIONS = frozenset({"kill", "throttle"})
MASTER_FAULTS = ("replica_down", "partition", "scheduler_down", "master_lost")
STAGES_BEFORE_OUTCOME = frozenset({"scan", "check", "feasibility", "scoring"})
LABEL_WIDTH = 104
TIME = attrgetter("time_us")
INDEX = attrgetter("index")

type Loads = Mapping[str, LoadFrame]


class UsageReader:
    """Finds the values for the moments of a run. A lab (`is_live`) names its first moment's time,
    so that a long past is not read again, and the time that its chart spans.
    """

    def __init__(
        self,
        trace: Trace,
        boards: CellBoards,
        *,
        is_live: bool = False,
        since_us: int = 0,
        window_us: int = WINDOW_US,
    ) -> None:
        self._trace = trace
        self._boards = boards
        self._is_live = is_live
        self._window_us = window_us
        self._since_us = max(since_us - window_us, 0)
        self._periods = list_periods(trace)
        self._histories: dict[str, list[tuple[int, Loads]]] = {}
        self._known_machines: dict[MachineUsage, MachineUsage] = {}
        self._order = tuple(trace.parameters.machines)

    def read_moment(self, moment: Moment) -> CellUsage:
        """Return the cell at a moment."""
        step = self._find_step(moment)
        frame = frame_of(step)
        sources = self._settle_machines(step)
        loads = self._collect_loads(step, sources)
        last_index = max([step.index, *map(INDEX, sources.values())])
        kills = [
            kill
            for kill in _cut_until(self._trace.where("kill"), last_index)
            if kill.index <= max(step.index, sources.get(kill.actor, step).index)
        ]
        shortages = self._find_shortages(moment, loads, kills)
        resource = self._choose_resource(moment, step, shortages)
        names = self._rank_machines(moment, step, shortages)
        machines = tuple(
            self._read_machine(
                moment, frame, name, resource, loads[name], shortages=shortages.get(name, ())
            )
            for name in names
        )
        other_shortages = (
            shortage for name in shortages if name not in names for shortage in shortages[name]
        )
        down = (name for name, borglet in frame.more.borglets.items() if not borglet.answers)
        # Following the machine that acts would make the chart jump with every placement.
        charted = min(shortages.keys() & names, key=self._order.index, default=None)
        charted = charted or min(names, key=lambda name: (not loads[name], self._order.index(name)))
        return CellUsage(
            resource,
            machines,
            self._order,
            frozenset(down),
            tuple(other_shortages),
            self._read_timeline(moment, charted, resource, loads[charted], kills),
            self._role_pairs,
            self._labels,
            killed_pending=self._list_killed_pending(step, kills),
            finished_count=self._count_finished(step),
            preemption_count=len(_cut_until(self._trace.where("preempt"), step.index)),
            kill_count=len(kills),
            has_reclamation=self._trace.parameters.reclamation,
            shows_masters=self._concerns_masters(moment, step),
        )

    def _find_step(self, moment: Moment) -> Step:
        """Return the step whose cell a moment shows. The stages of a decision share its last."""
        index = moment.step
        if moment.board.task is not None and moment.kind == "preempt":
            index -= 1
        elif moment.kind in STAGES_BEFORE_OUTCOME and self._trace[index].kind == "place":
            index -= 1
            while self._trace[index].kind == "preempt":
                index -= 1
        return self._trace[index]

    def _settle_machines(self, step: Step) -> dict[str, Step]:
        """Return the machines that have yet to react at this instant, each with the step that has
        the loads to show.
        """
        steps = self._trace.steps
        first = bisect_left(steps, step.time_us, key=TIME)
        instant = steps[first : bisect_right(steps, step.time_us, key=TIME)]
        reactions = [other for other in instant if other.kind in REACTIONS]
        begun = {other.actor for other in reactions if other.index <= step.index}
        return {
            other.actor: other if other.actor in begun else steps[max(first - 1, 0)]
            for other in reactions
            if other.index > step.index
        }

    def _collect_loads(self, step: Step, sources: Mapping[str, Step]) -> dict[str, Loads]:
        """Return the loads of each machine, without the tasks that were just told to stop."""
        loads: dict[str, Loads] = {}
        for name, running in find_running_tasks(self._trace, step).items():
            recorded = loads_of(frame_of(sources.get(name, step)).more.borglets[name])
            loads[name] = {task: load for task, load in recorded.items() if task in running}
        return loads

    # -- shortages ---------------------------------------------------------------------------------

    def _find_shortages(
        self, moment: Moment, loads: Mapping[str, Loads], kills: Sequence[Step]
    ) -> dict[str, tuple[Shortage, ...]]:
        """Return the shortages by machine. Those with the latest kills come first."""
        since_us = 0 if moment.kind == "end" else moment.time_us - KILL_NOTE_US
        by_machine: dict[str, dict[object, list[Step]]] = {}
        for kill in reversed(kills[bisect_left(kills, since_us, key=TIME) :]):
            job = self._name_job(kill.detail.task) if kill.detail.is_over_limit else ""
            cause = kill.detail.resource, job
            by_machine.setdefault(kill.actor, {}).setdefault(cause, []).insert(0, kill)
        shortages = {
            name: tuple(map(self._read_kills, by_cause.values()))
            for name, by_cause in by_machine.items()
        }
        for name, machine_loads in loads.items():
            if any(load.speed_percent < 100 for load in machine_loads.values()):
                throttling = self._read_throttling(name, machine_loads)
                shortages[name] = (*shortages.get(name, ()), *throttling)
        return shortages

    def _read_kills(self, kills: Sequence[Step]) -> Shortage:
        """Return kills that have the same machine and cause."""
        # The first kill of the last instant has seen the whole shortage.
        first = next(kill for kill in kills if kill.time_us == kills[-1].time_us)
        resource = first.detail.resource
        borglet = frame_of(first).more.borglets[first.actor]
        needed = killed_needs_of(borglet).get(first.detail.task, {}).get(resource, 0)
        allowed = self._read_limit(first.detail.task, resource)
        if not first.detail.is_over_limit:
            allowed = self._read_capacity(first.actor, resource)
            if needed:
                needed += sum(load.usage.get(resource, 0) for load in loads_of(borglet).values())
        tasks = self._add_jobs({kill.detail.task for kill in kills})
        return Shortage(
            tasks,
            resource,
            needed,
            allowed,
            first.detail.is_over_limit,
            killed_us=first.time_us,
            is_repeated=first is not kills[0],
            is_tied=spares_equal_priority(kills[-1]),
        )

    def _read_throttling(self, machine: str, loads: Loads) -> Iterator[Shortage]:
        """Yield the tasks for which the machine has too few cores, and those above their limit."""
        needs = {task: read_needs(load, "cpu") for task, load in loads.items()}
        limits = {task: self._read_limit(task, "cpu") for task in loads}
        allowances = {task: min(needs[task], limits[task]) for task in loads}
        starved = [task for task in loads if loads[task].usage.get("cpu", 0) < allowances[task]]
        if starved:
            prod_tasks = {task for task in loads if is_prod(self._boards.job(task).priority)}
            yield Shortage(
                self._add_jobs(starved),
                "cpu",
                sum(allowances.values()),
                self._read_capacity(machine, "cpu"),
                is_over_limit=False,
                spares_prod=bool(prod_tasks) and prod_tasks.isdisjoint(starved),
            )
        capped = sorted(task for task in loads if needs[task] > limits[task])
        for (needed, limit), tasks in groupby(capped, lambda task: (needs[task], limits[task])):
            yield Shortage(self._add_jobs(tasks), "cpu", needed, limit, is_over_limit=True)

    def _choose_resource(
        self, moment: Moment, step: Step, shortages: Mapping[str, Sequence[Shortage]]
    ) -> str:
        """Return the resource that is short, or else the one that the jobs ask most of."""
        if moment.kind == "kill":
            return str(step.detail.resource)
        all_shortages = [shortage for some in shortages.values() for shortage in some]
        # A kill often frees cores. Then the kill is the news, and not the return to full speed.
        if moment.kind == "throttle" and (
            not all_shortages or min(step.detail.speed_percent.values()) < 100
        ):
            return "cpu"
        if all_shortages:
            latest = all_shortages[0]
            is_fresh = (latest.killed_us or 0) > moment.time_us - KILL_FOCUS_US
            is_throttling = any(shortage.killed_us is None for shortage in all_shortages)
            return "cpu" if is_throttling and not is_fresh else latest.resource
        tasks = frame_of(step).tasks
        all_jobs = self._trace.parameters.jobs
        jobs = [job for name, job in all_jobs.items() if f"{name}/0" in tasks]
        jobs = jobs or list(all_jobs.values())[:1]
        if not any(job.get("usage", job.request).get("memory") for job in jobs):
            return "cpu"
        demands = {
            resource: sum(job.tasks * job.request.get(resource, 0) for job in jobs)
            / max(self._total_capacity[resource], 1)
            for resource in ("memory", "cpu")  # memory wins a tie, because its lack kills
        }
        return max(demands, key=demands.__getitem__)

    # -- machines ----------------------------------------------------------------------------------

    def _rank_machines(
        self, moment: Moment, step: Step, shortages: Mapping[str, Sequence[Shortage]]
    ) -> list[str]:
        """Return the machines that may get a row, the most important first."""
        frame = frame_of(step)
        subjects = [moment.actor, moment.board.chosen, *moment.board.first[:1]]
        if moment.kind == step.kind:
            subjects.append(step.detail.get("machine", ""))
        # One machine for each cause comes before the second machine of any cause.
        examples: dict[object, str] = {}
        for name in self._order:
            for shortage in shortages.get(name, ()):
                examples.setdefault((shortage.resource, shortage.is_over_limit), name)
        silent = [name for name, borglet in frame.more.borglets.items() if not borglet.answers]
        troubled = [name for name in self._order if name in shortages]
        ranking = [*subjects, *examples.values(), *silent, *troubled, *moment.board.first]
        names = dict.fromkeys([*ranking, *self._order[:MAX_ROWS]])
        return [name for name in names if name in frame.machines][:MAX_ROWS]

    def _read_machine(
        self,
        moment: Moment,
        frame: CellFrame,
        name: str,
        resource: str,
        loads: Loads,
        *,
        shortages: tuple[Shortage, ...],
    ) -> MachineUsage:
        row = self._find_row(moment, frame, name)
        states: dict[str, State] = {task.name: task.state for task in row.tasks}
        if moment.board.task is not None and moment.board.task.name in states:
            states[moment.board.task.name] = "acting"
        for task in list_killed_tasks(frame.more.borglets[name]):
            if task in states and task not in loads:
                states[task] = "victim"
        capacity = self._read_capacity(name, resource)
        machine = MachineUsage(
            name,
            capacity,
            tuple(self._share_machine(frame, name, resource, loads, states)),
            shortages,
            row.verdict,
            row.is_down,
            row.details,
            row.menu,
            is_idle=not loads,
        )
        return self._known_machines.setdefault(machine, machine)

    def _find_row(self, moment: Moment, frame: CellFrame, name: str) -> Row:
        """Return a machine with the marks of a moment, unless those are about a decision."""
        rows = moment.board.rows if moment.board.task is None else ()
        return next((row for row in rows if row.name == name), self._boards.row(frame, name))

    def _share_machine(
        self, frame: CellFrame, name: str, resource: str, loads: Loads, states: Mapping[str, State]
    ) -> Iterator[Share]:
        """Yield the shares of the tasks on record, which have `states`, and of those that run."""
        room = self._read_capacity(name, resource)
        usages = {}
        for task in sorted({**states, **loads}, key=self._order_task):
            usages[task] = min(loads[task].usage.get(resource, 0), room) if task in loads else 0
            room -= usages[task]
        if not frame.more.borglets[name].works:
            room = 0
        estimates = estimates_of(frame)
        killed = set(list_killed_tasks(frame.more.borglets[name])) - loads.keys()
        for task, usage in usages.items():
            limit = self._read_limit(task, resource) if task in states else 0
            reservation = limit
            if limit and task in estimates:
                reservation = estimates[task].reservation.get(resource, 0)
            margin = 0 if task in killed else min(max(reservation - usage, 0), room)
            room -= margin
            drawn_task = self._boards.task(task)
            is_slow = task in loads and loads[task].speed_percent < 100
            yield Share(
                task,
                drawn_task.owner,
                as_bilingual(drawn_task.tag),
                self._roles[drawn_task.owner],
                limit,
                usage,
                margin,
                needs=read_needs(loads[task], resource) if is_slow else usage,
                state=states.get(task, ""),
                about=drawn_task.about,
            )

    def _order_task(self, task: str) -> tuple[int, str, int, str]:
        return -self._boards.job(task).priority, self._name_job(task), len(task), task

    # -- the past ----------------------------------------------------------------------------------

    def _read_timeline(
        self, moment: Moment, machine: str, resource: str, loads: Loads, kills: Sequence[Step]
    ) -> Timeline:
        now_us = moment.time_us
        start_us = 0
        end_us = max(self._trace.duration_us, now_us, 1)
        if self._is_live:
            start_us = max(now_us - self._window_us, 0)
            end_us = start_us + self._window_us
        history = self._list_changes(machine)
        first = max(bisect_right(history, start_us, key=itemgetter(0)) - 1, 0)
        changes = [*history[first : bisect_left(history, now_us, key=itemgetter(0))]]
        changes.append((now_us, loads))
        times_us: list[int] = []
        totals: list[Counter[str]] = []
        for time_us, past_loads in changes:
            by_job: Counter[str] = Counter()
            for task, load in past_loads.items():
                by_job[self._name_job(task)] += load.usage.get(resource, 0)
            if not totals or by_job != totals[-1]:
                times_us.append(max(time_us, start_us))
                totals.append(by_job)
        layers = tuple(
            Layer(job, role, tuple(by_job[job] for by_job in totals))
            for job, role in self._roles.items()
            if any(by_job[job] for by_job in totals)
        )
        own_kills = [
            kill
            for kill in kills[bisect_left(kills, start_us, key=TIME) :]
            if kill.actor == machine and kill.detail.resource == resource
        ]
        # A lab lists its planned lines anyway, but an animation must not give its future away.
        horizon_us = end_us if self._is_live else now_us
        periods = tuple(
            period._replace(
                start_us=max(period.start_us, start_us), end_us=min(period.end_us, horizon_us)
            )
            for period in self._periods
            if period.start_us < horizon_us and period.end_us > start_us
        )
        return Timeline(
            machine,
            self._read_capacity(machine, resource),
            start_us,
            now_us,
            end_us,
            tuple(times_us),
            layers,
            tuple(map(TIME, own_kills)),
            frozenset(kill.time_us for kill in own_kills if not kill.detail.is_over_limit),
            periods,
        )

    def _list_changes(self, machine: str) -> list[tuple[int, Loads]]:
        """Return the loads of a machine at the end of each instant that has changed them."""
        if machine not in self._histories:
            steps = self._trace.steps
            first = max(bisect_right(steps, self._since_us, key=TIME) - 1, 0)
            last_steps = {step.time_us: step for step in steps[first:]}
            changes: list[tuple[int, Loads]] = []
            for time_us, step in last_steps.items():
                loads = loads_of(frame_of(step).more.borglets[machine])
                if not changes or loads != changes[-1][1]:
                    changes.append((time_us, loads))
            self._histories[machine] = changes
        return self._histories[machine]

    def _list_killed_pending(self, step: Step, kills: Sequence[Step]) -> tuple[str, ...]:
        if not kills:
            return ()
        placements = _cut_until(self._trace.where("place"), step.index)
        last_placed = {placement.detail.task: placement.index for placement in placements}
        victims = (
            kill.detail.task
            for kill in reversed(kills)
            if kill.index > last_placed.get(kill.detail.task, -1)
        )
        queue = frame_of(step).queue
        return tuple(task for task in dict.fromkeys(victims) if task in queue)

    def _count_finished(self, step: Step) -> int:
        # The Borglets know of ends that the master has not recorded, or has discarded.
        ends = _cut_until(self._trace.where("task_ended"), step.index)
        return len({end.detail.task for end in ends if end.detail.state == "finished"})

    def _concerns_masters(self, moment: Moment, step: Step) -> bool:
        """A lab that lends nothing is not about usage, so its replicas are there to be clicked."""
        if moment.board.is_failing or (self._is_live and not self._trace.parameters.reclamation):
            return True
        return any(_cut_until(self._trace.where(kind), step.index) for kind in MASTER_FAULTS)

    # -- what holds for the whole run --------------------------------------------------------------

    def _name_job(self, task: str) -> str:
        return self._boards.task(task).owner

    def _add_jobs(self, tasks: Iterable[str]) -> tuple[tuple[str, str], ...]:
        return tuple((task, self._name_job(task)) for task in sorted(tasks, key=self._order_task))

    def _read_limit(self, task: str, resource: str) -> int:
        return int(self._boards.job(task).request.get(resource, 0))

    def _read_capacity(self, machine: str, resource: str) -> int:
        return int(self._trace.parameters.machines[machine].capacity.get(resource, 0))

    @cached_property
    def _total_capacity(self) -> Counter[str]:
        total: Counter[str] = Counter()
        for machine in self._trace.parameters.machines.values():
            total.update(machine.capacity)
        return total

    @cached_property
    def _roles(self) -> dict[str, str]:
        """Job → its color, from the highest priority down."""
        names = sorted((f"{job}/0" for job in self._trace.parameters.jobs), key=self._order_task)
        return {task.owner: task.role for task in map(self._boards.task, names)}

    @cached_property
    def _role_pairs(self) -> tuple[tuple[str, str], ...]:
        return tuple(self._roles.items())

    @cached_property
    def _labels(self) -> Labels:
        jobs = self._trace.parameters.jobs
        tasks = (f"{name}/{number}" for name, job in jobs.items() for number in range(job.tasks))
        labels = (
            label_names(self._order, LABEL_WIDTH, weight=600)
            | label_names(self._roles, LABEL_WIDTH)
            | label_replicas(tasks, LABEL_WIDTH)
        )
        return Labels({name: label for name, label in labels.items() if label != name})


def _cut_until(steps: Sequence[Step], last_index: int) -> Sequence[Step]:
    return steps[: bisect_right(steps, last_index, key=INDEX)]
