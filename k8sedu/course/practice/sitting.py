"""An exam in the student's own shell: a clock, and several tasks to switch between."""

import time
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta

from k8sedu.course.practice.channel import MOVE, Command, Reply
from k8sedu.course.practice.progress import format_minutes_seconds
from k8sedu.course.practice.terminal import AIDS, TaskTerminal
from k8sedu.course.practice.workspace import Workspace
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.served import Work
from k8sedu.kube.practice.sheet import story_text
from k8sedu.language import Words

HELP = Words(
    "This is your own shell, with `k` for kubectl and these commands:\nnext, previous, task 3:"
    " switch tasks; each cluster keeps its state   tasks: list them\ntask: show the task   skip"
    " 30s: let the cluster's time pass   quit: submit the exam",
    "这是你自己的 shell，`k` 是 kubectl 的别名，另有以下命令：\nnext、previous、task 3：切换题目，"
    "每个集群都保留原状   tasks：列出所有题目\ntask：显示题目   skip 30s：让集群的时间快进   "
    "quit：交卷",
)
LEFT = Words("Task {} of {}, {} left", "第 {} 题，共 {} 题，剩余 {}")
PROMPT = Words("[{}/{} {} left]", "[{}/{} 剩余 {}]")
TIME_IS_UP = Words("Time is up.", "时间到。")
TOO_LATE = Words(
    "Later changes do not count. Type `quit` to see your result.",
    "之后的改动不计分。输入 `quit` 查看成绩。",
)
OVER_PROMPT = Words("[time is up: type quit]", "[时间到，请输入 quit]")
NO_SUCH_TASK = Words("got {!r}, expected a task from 1 to {}", "没有第 {} 题，题号应为 1 到 {}")
LAST = Words(
    "This is the last task. `tasks` lists all of them, and `quit` submits the exam.",
    "这是最后一题。用 `tasks` 列出所有题目，用 `quit` 交卷。",
)
FIRST = Words("This is the first task.", "这是第一题。")
POINTS = Words("worth {:2} of {} points", "分值 {:2}（共 {} 分）")
UNOPENED = Words(" (not opened yet)", "（尚未打开）")


class Sitting:
    """A student's exam.

    Args:
        names: the tasks, in their order.
        minutes: the time for all of them.
        seed: the seed of the tasks and of their clusters.
        say: prints a message.
        now_s: returns the time in seconds.
    """

    words = (*AIDS, "task", "tasks", "next", "previous", "skip", "again")
    """The names of the commands."""
    _workspace: Workspace

    def __init__(
        self,
        names: Sequence[str],
        minutes: float,
        *,
        seed: int,
        say: Callable[[str], object],
        now_s: Callable[[], float] = time.monotonic,
    ) -> None:
        self._terminals = [
            TaskTerminal(name, draw(find(name), seed), seed=seed, say=say, is_exam=True)
            for name in names
        ]
        self._say = say
        self._now_s = now_s
        self._deadline_s = now_s() + 60 * minutes
        self._end = datetime.now().astimezone() + timedelta(minutes=minutes)
        self._task_index = 0
        self._opened: list[TaskTerminal] = []
        self._submitted: dict[str, Work] | None = None

    def run(self, ask: Callable[[str], str] = input) -> dict[str, Work]:
        """Run the shell until the student quits. Return the work that was done on each task in
        time. `ask` is the same as in `TaskTerminal.run`.
        """
        with Workspace() as self._workspace:
            try:
                for line in (self._enter_task(0), *self._workspace.advice, HELP.in_()):
                    self._say(line)
                self._workspace.run(self, ask=ask, say=self._say)
                return self._submitted or self._collect_work()
            finally:
                for terminal in self._opened:
                    terminal.cluster.stop()

    def tick(self) -> None:
        """Show the remaining time in the prompt. When the time is up, collect the work."""
        if self._submitted is None and not self._remaining_s:
            self._submitted = self._collect_work()
            self._say(f"\n{TIME_IS_UP.in_()} {TOO_LATE.in_()}")
        position = (self._task_index + 1, len(self._terminals))
        prompt = PROMPT if self._submitted is None else OVER_PROMPT
        self._workspace.label(
            prompt.in_().format(*position, format_minutes_seconds(self._remaining_s)),
            # cmd cannot compute in its prompt, but `$T` is the time of day; `$H` erases a digit.
            for_cmd="[{}/{} $T$H$H$H / {:%H:%M:%S}]".format(*position, self._end),
        )

    def answer(self, command: Command) -> Reply:
        """Run one of the commands, or the built-in kubectl."""
        word, *arguments = command.words
        if word == "tasks":
            return Reply("\n".join(self._list_tasks()))
        if word == "task":
            return (
                self._switch_to_number(arguments[0]) if arguments else Reply(self._describe_task())
            )
        if word == "next":
            return self._switch_task(self._task_index + 1, range_error=LAST.in_())
        if word == "previous":
            return self._switch_task(self._task_index - 1, range_error=FIRST.in_())
        return self._current.answer(command)

    @property
    def _remaining_s(self) -> float:
        return max(self._deadline_s - self._now_s(), 0)

    @property
    def _current(self) -> TaskTerminal:
        return self._terminals[self._task_index]

    def _switch_to_number(self, number: str) -> Reply:
        count = len(self._terminals)
        indexes = {str(index + 1): index for index in range(count)}
        refusal = NO_SUCH_TASK.in_().format(number, count)
        return self._switch_task(indexes.get(number, -1), range_error=refusal)

    def _switch_task(self, index: int, *, range_error: str) -> Reply:
        if not 0 <= index < len(self._terminals):
            return Reply(err=range_error, code=1)
        self._current.cluster.pause(self._workspace.kubeconfig)
        return Reply(self._enter_task(index), code=MOVE)

    def _enter_task(self, index: int) -> str:
        """Make a task the current one, and return its text."""
        terminal = self._terminals[index]
        if terminal in self._opened:
            terminal.cluster.resume(self._workspace.kubeconfig)
            terminal.cluster.folder.mkdir(parents=True, exist_ok=True)
            self._workspace.enter(terminal.cluster.folder)
        else:
            terminal.open(self._workspace)
            self._opened.append(terminal)
        self._task_index = index
        return self._describe_task()

    def _describe_task(self) -> str:
        status = LEFT.in_().format(
            self._task_index + 1, len(self._terminals), format_minutes_seconds(self._remaining_s)
        )
        return f"\n{status}\n{story_text(self._current.task)}"

    def _list_tasks(self) -> list[str]:
        """Return a line for each task, with its share of the score."""
        total = sum(terminal.task.minutes for terminal in self._terminals)
        lines = []
        for number, terminal in enumerate(self._terminals, start=1):
            mark = "→" if terminal is self._current else " "
            remark = "" if terminal in self._opened else UNOPENED.in_()
            share = POINTS.in_().format(terminal.task.minutes, total)
            lines.append(f"{mark} {number:2}  {share}  {terminal.task.title.in_()}{remark}")
        return lines

    def _collect_work(self) -> dict[str, Work]:
        return {
            terminal.name: terminal.cluster.work()
            if terminal in self._opened
            else Work(terminal.task, terminal.seed)
            for terminal in self._terminals
        }
