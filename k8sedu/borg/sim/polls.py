"""Rounds of polls in simulated time, and the master's reactions to the answers.

In each round, every link shard polls its borglets and forwards the changes. The master writes their
consequences to the log: tasks that have ended, and machines that answer again. It stops tasks that
run on the wrong machine at once, without a log entry, because the log already contains the correct
machine.

Left out: the two milliseconds that a poll takes; a round happens in one instant.
"""

from collections.abc import Callable, Container, Iterable, Mapping
from typing import Any

from k8sedu.borg.machine.borglet import Running
from k8sedu.borg.master.borgmaster import CellState, encode_change
from k8sedu.borg.master.link_shards import Difference, LinkShard, divide_among_shards
from k8sedu.borg.master.reachability import Reachability
from k8sedu.borg.sim.machines import Machines
from k8sedu.borg.sim.masters import Masters
from k8sedu.trace import Frozen, freeze

type EventCallback = Callable[[str, str, Mapping[str, Any]], None]


class Polls:
    """The link shards of all replicas, and the master's handling of their messages.

    Args:
        masters: the replicas and the log.
        machines: the borglets.
        watch: tracks which machines answer.
        on_event: called with (kind, actor, detail) for each round and its results.
    """

    def __init__(
        self, masters: Masters, machines: Machines, watch: Reachability, *, on_event: EventCallback
    ) -> None:
        self.masters = masters
        self.machines = machines
        self.watch = watch
        self.told = on_event
        self.shards = {name: LinkShard(name) for name in masters.names}
        self.elections = self.rounds = 0
        self.counts: dict[str, Frozen] = {}
        """Link shard → its counts in the last round."""
        self.news: list[Difference] = []
        """The differences from the last round."""
        self.heard: Callable[[str, str], None] = _ignore_reachability
        """Called with (machine, "answers" or "silent") when a machine stops or starts answering."""

    def assign_shards(self) -> None:
        """Divide the borglets among the running replicas."""
        running_replicas = [name for name in self.masters.names if self.masters.is_up(name)]
        machines_by_shard = (
            divide_among_shards(
                list(self.machines.borglets), running_replicas, election=self.elections
            )
            if running_replicas
            else {}
        )
        for name, shard in self.shards.items():
            shard.take_over(machines_by_shard.get(name, ()))

    def begin(self) -> None:
        """Reset the state for a new master and divide the borglets again."""
        state = self.masters.state
        assert state is not None
        self.elections += 1
        self.assign_shards()
        self.watch.reset(name for name in self.machines.borglets if not state.books.is_up(name))
        for name in self.machines.borglets:
            self.heard(name, "answers")
        self.round()

    def round(self) -> None:
        """Poll every borglet once, and forward the differences to the master."""
        state = self.masters.state
        if state is None:
            return
        self.rounds += 1
        counts = dict[str, Frozen]()
        all_differences = list[Difference]()
        silent = list[str]()
        self.counts = counts
        for name, shard in self.shards.items():
            if shard.machines:
                counts[name], differences = self._poll_shard(shard, silent)
                all_differences += differences
        silent_but_up = tuple(machine for machine in silent if state.books.is_up(machine))
        detail = {
            "round": self.rounds,
            "shards": Frozen(counts),
            "missed": silent_but_up,
            "lines": _count_lines(all_differences),
        }
        self.told("poll", self.masters.ready or "", detail)
        for machine in silent:
            if self.watch.record_missed_poll(machine) and state.books.is_up(machine):
                self.heard(machine, "silent")
                self.told("unreachable", machine, {"missed": self.watch.missed_max})
        self.news = all_differences
        for difference in all_differences:
            self._handle_difference(state, difference)
        self._propose_unreported_tasks(state)

    def give_up(self, now_ms: int) -> None:
        """Propose to mark the next unreachable machine as down, if the pause after the previous one
        is over.
        """
        while (
            self.masters.ready is not None
            and (machine := self.watch.due(now_ms=now_ms)) is not None
        ):
            self.masters.propose(encode_change("down", machine=machine))

    def _poll_shard(self, shard: LinkShard, silent: list[str]) -> tuple[Frozen, list[Difference]]:
        """Poll the borglets of one shard, and return its counts and the differences that it
        forwards. Machines that do not answer are appended to `silent`.
        """
        lines = 0
        answer_count = 0
        differences = list[Difference]()
        for machine in shard.machines:
            report = self.machines.ask(machine)
            if report is None:
                shard.lose(machine)
                silent.append(machine)
                continue
            answer_count += 1
            lines += report.items
            if self.watch.record_answered_poll(machine):
                self.heard(machine, "answers")
            difference = shard.receive(report)
            if difference is not None:
                differences.append(difference)
        counts = {
            "machines": len(shard.machines),
            "answered": answer_count,
            "lines": lines,
            "passed_on": len(differences),
            "passed_lines": _count_lines(differences),
        }
        return freeze(counts), differences

    # -- consequences of the reports ---------------------------------------------------------------

    def _handle_difference(self, state: CellState, difference: Difference) -> None:
        """Propose the log entries that follow from the changes on one machine."""
        machine = difference.machine
        if not state.books.is_up(machine):
            self.masters.propose(encode_change("up", machine=machine))
        finished_tasks = [
            task for task, status in difference.changed.items() if status.state == "finished"
        ]
        finished_here = [task for task in finished_tasks if state.books.where(task) == machine]
        if finished_here:
            self.masters.propose(encode_change("finish", tasks=finished_here, machine=machine))
        self.machines.borglets[machine].forget(
            task for task in finished_tasks if task not in finished_here
        )
        for task, status in difference.changed.items():
            self._handle_task_status(state, machine, task, status)
        self._propose_lost_tasks(state, difference)

    def _handle_task_status(
        self, state: CellState, machine: str, task: str, status: Running
    ) -> None:
        if status.state == "failed":
            self.masters.propose(encode_change("fail", task=task, machine=machine))
        elif status.state == "killed":
            self.masters.propose(encode_change("fail", task=task, machine=machine, is_killed=True))
        elif status.state == "running" and state.books.where(task) != machine:
            assigned_machine = state.books.where(task)
            if self.machines.borglets[machine].stop(task):
                self.told(
                    "kill_duplicate", machine, {"task": task, "runs_on": assigned_machine or ""}
                )
                self.machines.share_resources(machine)

    def _propose_lost_tasks(self, state: CellState, difference: Difference) -> None:
        """Propose to mark tasks as lost if their borglet no longer knows them. This happens if the
        machine was switched off and on between two polls.
        """
        missing = difference.gone
        if difference.whole:
            missing = self._list_missing_tasks(state, difference.machine, difference.changed)
        self._propose_loss(state, difference.machine, missing)

    def _propose_unreported_tasks(self, state: CellState) -> None:
        """Propose to mark tasks as lost that were placed and lost between two polls. They are in
        neither report, so no difference names them.
        """
        differences = {difference.machine: difference for difference in self.news}
        for shard in self.shards.values():
            for machine, report in shard.last_reports.items():
                difference = differences.get(machine, Difference(machine, {}))
                if not difference.whole:
                    known_tasks = {*report.tasks, *difference.gone}
                    missing = self._list_missing_tasks(state, machine, known_tasks)
                    self._propose_loss(state, machine, missing)

    def _list_missing_tasks(
        self, state: CellState, machine: str, known_tasks: Container[str]
    ) -> tuple[str, ...]:
        """Return the other tasks on record for a machine, unless their start is in transit."""
        tasks = (placement.task for placement in state.books.on(machine))
        starting = self.machines.ordered
        return tuple(task for task in tasks if task not in known_tasks and task not in starting)

    def _propose_loss(self, state: CellState, machine: str, tasks: Iterable[str]) -> None:
        if lost_tasks := [task for task in tasks if state.books.where(task) == machine]:
            self.masters.propose(encode_change("lost", tasks=lost_tasks, machine=machine))


def _count_lines(differences: list[Difference]) -> int:
    return sum(difference.items for difference in differences)


def _ignore_reachability(_machine: str, _status: str) -> None:
    """Do nothing; the default callback."""
