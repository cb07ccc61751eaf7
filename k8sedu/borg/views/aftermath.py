"""Sum up what the loss or the return of a machine has led to, once the scheduler has reacted."""

from collections.abc import Iterator, Sequence

from k8sedu.borg.frames import frame_of
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.decisions import Decision
from k8sedu.borg.views.outages import find_outage
from k8sedu.language import Words, inflect, join_with_commas, plural, say, sentences
from k8sedu.trace import Step
from k8sedu.workload.views.decision.board import Board, Moment, replace_task_states

MACHINE_STATE_AFTER = {
    "machine_crash": Words("is down", "宕机"),
    "machine_cut_off": Words("is cut off", "失联"),
    "machine_restart": Words("is back", "已恢复"),
    "machine_reconnected": Words("is back", "已恢复"),
}
"""Kind of a step that changes a machine → the machine's new state."""
AND = Words(" and ", " 和 ")
SEMICOLON = Words("; ", "；")
_MAX_CLAUSES = 2
_MAX_NAMES_LENGTH = 24


class Aftermath:
    """The `steps` from the change of a machine to the last decision that it has caused."""

    def __init__(self, steps: Sequence[Step], boards: CellBoards) -> None:
        self.steps = steps
        self.boards = boards
        self.machine = steps[0].actor
        self.frame = frame_of(steps[-1])
        self.lost = self._find_tasks("lost")
        placements = {
            step.detail.task: step.detail.machine for step in steps if step.kind == "place"
        }
        self.placed = {
            task: machine
            for task, machine in placements.items()
            if self._is_consequence(task, machine)
        }
        """Task → its new machine: for the lost tasks, or else for those that the machine got."""
        self.waiting = [task for task in self.lost if task in self.frame.queue]

    def _is_consequence(self, task: str, machine: str) -> bool:
        """Return whether a placement still holds, and follows from the machine's change."""
        if task not in self.frame.machines[machine].tasks:
            return False
        return task in self.lost if self.lost else machine == self.machine

    def moment(self) -> Moment:
        """Return the summary, with the cell as it is after the last step."""
        last = self.steps[-1]
        title, caption = self._describe_loss() if self.lost else self._describe_no_loss()
        if self.frame.queue and (outage := find_outage(self.frame)):
            caption = sentences(caption, outage.value)
        board = self._build_board()
        return Moment(
            last.time_us,
            kind="summary",
            actor=self.machine,
            board=board,
            title=title,
            caption=caption,
            step=last.index,
        )

    def _find_tasks(self, kind: str) -> list[str]:
        """Return the tasks that the steps of a kind on this machine are about."""
        matching_steps = (
            step for step in self.steps if step.kind == kind and step.actor == self.machine
        )
        return list(dict.fromkeys(step.detail.task for step in matching_steps))

    def _find_victims(self, tasks: Sequence[str]) -> list[str]:
        preemptions = (step.detail for step in self.steps if step.kind == "preempt")
        return sorted({preemption.task for preemption in preemptions if preemption.by in tasks})

    def _examine_task(self, task: str) -> Decision:
        """Return the explanation of why a pending task waits after the last step."""
        # With the kind "follow", the verdicts are computed from the frame instead of being read.
        steps = [self.steps[-1]._replace(kind="follow")]
        return Decision(self.boards, self.frame, task, steps, (self.machine, *self.placed.values()))

    def _build_board(self) -> Board:
        """Return the cell with the new tasks highlighted. If a task waits, the rows say why."""
        key_machines = (self.machine, *self.placed.values())
        board = self.boards.board(self.frame, self.steps[-1].time_us, key_machines)
        waiting = self.waiting
        if self.placed and not self.lost:
            # The reader will ask why the machine did not go to the head of the queue.
            head_of_queue = board.queue[0].tasks[:1] if board.queue else ()
            waiting = [task.name for task in head_of_queue]
        if waiting:
            *_, last_moment = self._examine_task(waiting[0]).moments()
            board = last_moment.board
        rows = (
            row._replace(tasks=replace_task_states(row.tasks, self.placed, "acting"))
            for row in board.rows
        )
        victims = self._find_victims(list(self.placed))
        queue = self.boards.queue(self.frame.queue, acting=waiting, victims=victims)
        return board._replace(rows=tuple(rows), queue=queue)

    def _build_title(self, consequence: Words) -> Words:
        if "label" in self.steps[0].detail:
            return Words(*self.steps[0].detail.label)  # the machine has a second outage
        name = self.machine
        state = MACHINE_STATE_AFTER[self.steps[0].kind]
        return Words(f"{name} {state.en}, {consequence.en}", f"{name} {state.zh}，{consequence.zh}")

    def _describe_loss(self) -> tuple[Words, Words]:
        """Return the title and the caption if the machine has lost tasks."""
        task_names = _name_or_count(self.lost)
        need = inflect(len(self.lost), "needs", "need")
        consequence = Words(
            f"so {task_names.en} {need} a new machine", f"{task_names.zh} 需要新的机器"
        )
        if self.frame.more.borglets[self.machine].answers:
            consequence = Words(f"but has lost {task_names.en}", f"但丢失了 {task_names.zh}")
        clauses = list(self._describe_moves())
        if self.waiting:
            task_names = _name_or_count(self.waiting)
            wait = inflect(len(self.waiting), "waits", "wait")
            is_stuck = not any(self._examine_task(task).feasible for task in self.waiting)
            stuck = Words(
                f"{task_names.en} {wait}: no machine is feasible", f"{task_names.zh} 没有可行的机器"
            )
            queued = Words(f"{task_names.en} still {wait}", f"{task_names.zh} 仍在等待")
            clauses.append(stuck if is_stuck else queued)
        if not clauses:
            clauses.append(self._count_pending_tasks())
        return self._build_title(consequence), _join_clauses(clauses)

    def _describe_moves(self) -> Iterator[Words]:
        """Yield where the lost tasks went, and whom they have preempted."""
        # Each move gets its own clause if there is room. The waiting tasks need one clause, too.
        free_clauses = _MAX_CLAUSES - 1 if self.waiting else _MAX_CLAUSES
        if len(self.placed) <= free_clauses:
            groups = [[task] for task in self.placed]
        else:
            groups = [list(self.placed)]
        for tasks in groups:
            task_names = _name_or_count(tasks)
            verb = inflect(len(tasks), "moves", "move")
            machines = dict.fromkeys(self.placed[task] for task in tasks)
            destination = _name_or_count(list(machines), Words("machine", "台机器"))
            move = Words(
                f"{task_names.en} {verb} to {destination.en}",
                f"{task_names.zh} 移到 {destination.zh}",
            )
            if list(machines) == [self.machine]:
                move = say(
                    "{x} {are} placed on {y} again",
                    "{x} 再次被放到 {y} 上",
                    x=task_names,
                    are=inflect(len(tasks), "is", "are"),
                    y=self.machine,
                )
            elif self.machine in machines:
                move = say("{x} go to {y}", "{x} 被放到 {y}", x=task_names, y=destination)
            if victims := self._find_victims(tasks):
                victim_names = _name_or_count(victims)
                move = Words(
                    f"{move.en}, preempting {victim_names.en}",
                    f"{move.zh}，抢占了 {victim_names.zh}",
                )
            yield move

    def _count_pending_tasks(self) -> Words:
        count = len(self.frame.queue)
        return Words(
            f"{plural(count, 'task')} {inflect(count, 'is', 'are')} pending",
            f"有 {count} 个任务在等待",
        )

    def _describe_no_loss(self) -> tuple[Words, Words]:
        """Return the title and the caption if the machine has lost no task."""
        status = self._count_pending_tasks()
        if duplicates := self._find_tasks("kill_duplicate"):
            task_names = _name_or_count(duplicates)
            copy = inflect(len(duplicates), "copy", "copies")
            status = Words(
                f"the master killed the old {copy} of {task_names.en}",
                f"主控杀掉了 {task_names.zh} 的旧实例",
            )
        if self.placed:
            task_names = _name_or_count(list(self.placed))
            first_task = next(iter(self.placed))
            reason = Words(
                f"{first_task} got there first in the scan of the queue",
                f"扫描队列时，{first_task} 最先得到它",
            )
            consequence = Words(f"and gets {task_names.en}", f"得到了 {task_names.zh}")
        elif self.frame.machines[self.machine].up:
            reason = Words("It is on record as up", "它在记录中是在线的")
            consequence = Words("but has no new task", "但没有得到新任务")
        else:
            reason = Words("The master had no task on it", "主控在它上面没有任务")
            consequence = Words("but no task is lost", "但没有任务丢失")
        return self._build_title(consequence), _join_clauses([reason, status])


def _join_clauses(clauses: Sequence[Words]) -> Words:
    return say("{x}.", "{x}。", x=join_with_commas(clauses, SEMICOLON))


def _name_or_count(names: Sequence[str], noun: Words | None = None) -> Words:
    """Return one or two names, or else their number.

    >>> _name_or_count(["a/0", "b/0"]).en, _name_or_count(["a/0", "b/0", "c/0"]).en
    ('a/0 and b/0', '3 tasks')
    """
    name_list = join_with_commas(names, AND)
    if len(names) == 1 or (len(names) == 2 and len(name_list.en) <= _MAX_NAMES_LENGTH):
        return name_list
    noun = noun or Words("task", "个任务")
    return Words(plural(len(names), noun.en), f"{len(names)} {noun.zh}")
