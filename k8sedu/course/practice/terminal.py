"""A task in the student's own shell, where `check`, `hint` and the others are commands."""

import re
import time
import webbrowser
from collections.abc import Callable
from pathlib import Path

from k8sedu.course.practice import progress
from k8sedu.course.practice.channel import LEAVE, MOVE, Command, Reply
from k8sedu.course.practice.task_cluster import TaskCluster
from k8sedu.course.practice.workspace import Workspace
from k8sedu.host.files import write_whole
from k8sedu.kube.practice.comparison import comparison_page
from k8sedu.kube.practice.judge import Verdict
from k8sedu.kube.practice.programs import require_programs
from k8sedu.kube.practice.rehearsal import set_up
from k8sedu.kube.practice.sheet import solution_text, story_text
from k8sedu.kube.practice.task import Task
from k8sedu.language import Words
from k8sedu.outputs.claims import OutputError, Outputs
from k8sedu.outputs.kinds import PAGE
from k8sedu.sim.grammar import parse_time

HELP = Words(
    "This is your own shell, with `k` for kubectl and these commands:\ncheck: is it solved?   hint"
    "   solution   replay: your session next to a model solution\ntask: show the task   skip 30s:"
    " let time pass   again: start over   quit",
    "这是你自己的 shell，`k` 是 kubectl 的别名，另有以下命令：\ncheck：检查结果   hint：提示   "
    "solution：解法   replay：你的操作与参考解法对照\ntask：显示题目   skip 30s：快进   "
    "again：重新开始   quit：退出",
)
EXAM_HELP = Words(
    "next: submit this task   task: show the task   skip 30s: let time pass   quit",
    "next：提交这一题   task：显示题目   skip 30s：快进   quit：退出",
)
NOT_IN_AN_EXAM = Words("{} is not available during an exam.", "考试期间不能使用 {}。")
AIDS = ("check", "hint", "solution", "replay", "film")
"""The commands that an exam refuses. `film` is another name for `replay`."""
QUIT = ("quit", "exit")
"""The commands that end the shell."""
MAX_SKIP_S = 3600
"""Maximum number of simulated seconds that one `skip` can advance."""
PAGE_NUMBERS = 1_000


class TaskTerminal:
    """A shell with one task.

    Args:
        name: the task's name, under which the time is recorded.
        task: the task.
        seed: the seed of the task and of its cluster.
        say: prints a message.
        is_exam: whether checks, hints and solutions are unavailable until the end.
    """

    _workspace: Workspace
    cluster: TaskCluster
    """The task's cluster, after `open`."""

    def __init__(
        self,
        name: str,
        task: Task,
        *,
        seed: int,
        say: Callable[[str], object],
        is_exam: bool = False,
    ) -> None:
        self.name = name
        self.task = task
        self.seed = seed
        self.say = say
        self.is_exam = is_exam
        self.verdict: Verdict | None = None
        self.has_quit = False
        """Whether the student has quit the whole practice, not only this task."""
        self.hints = 0
        """The number of hints that were given."""
        self._has_seen_solution = False
        self._is_submitted = False
        self._begin_s = time.monotonic()
        self._short_name = re.sub(r"[^\w-]", "-", Path(name).stem)

    def run(self, ask: Callable[[str], str] = input) -> Verdict | None:
        """Serve the cluster until the student quits. Return the last verdict.

        Args:
            ask: returns the next line for the shell, whose output then goes to `say`. By default,
                the student's own shell reads the standard input.

        Raises:
            TaskError: a real program that the task needs is missing.
        """
        require_programs(self.task)
        self.say(story_text(self.task))
        self._is_submitted = False
        with Workspace() as workspace:
            self.open(workspace)
            try:
                for line in (*workspace.advice, (EXAM_HELP if self.is_exam else HELP).in_()):
                    self.say(line)
                workspace.run(self, ask=ask, say=self.say)
                self.has_quit = not self._is_submitted
                if self.is_exam:
                    self.verdict = self._judge_work()
            finally:
                self.cluster.stop()
        return self.verdict

    def open(self, workspace: Workspace) -> None:
        """Start a new cluster, and make it the workspace's current one."""
        self._workspace = workspace
        self.verdict = None
        folder = workspace.root / "tasks" / self._short_name
        self.task = set_up(self.task, seed=self.seed)
        self.cluster = TaskCluster(self.task, seed=self.seed, folder=folder)
        self.cluster.resume(workspace.kubeconfig)
        workspace.enter(folder)

    @property
    def words(self) -> tuple[str, ...]:
        """The names of the commands."""
        return (*AIDS, "task", "skip", "again", *(["next"] if self.is_exam else []))

    def tick(self) -> None:
        """Show the task's name in the prompt."""
        self._workspace.label(f"({self._short_name})", for_cmd="(practice)")

    def answer(self, command: Command) -> Reply:
        """Run one of the commands, or the built-in kubectl."""
        word = command.words[0]
        if self.is_exam and word in AIDS:
            return Reply(err=NOT_IN_AN_EXAM.in_().format(word), code=1)
        if word == "task":
            return Reply(story_text(self.task))
        if word == "skip":
            return self._skip_time(" ".join(command.words[1:]))
        actions: dict[str, Callable[[], Reply]] = {
            "check": self._check_task,
            "hint": self._give_hint,
            "solution": self._show_solution,
            "replay": self._open_replay,
            "film": self._open_replay,
            "again": self._reset_task,
            "next": self._submit_task,
        }
        return actions[word]() if word in actions else self.cluster.kubectl.answer(command)

    def _judge_work(self) -> Verdict:
        return self.cluster.work().judged()

    def _check_task(self) -> Reply:
        """Return the result of the check. If the task is solved, record its time."""
        self.verdict = verdict = self._judge_work()
        if not verdict.holds:
            return Reply(str(verdict), code=1)
        elapsed_s = time.monotonic() - self._begin_s
        time_text = progress.format_minutes_seconds(elapsed_s)
        lines = [Words(f"Solved in {time_text}.", f"完成，用时 {time_text}。")]
        if not self._has_seen_solution and progress.record_solved_task(self.name, elapsed_s):
            lines.append(Words("That is your best time.", "这是你的最好成绩。"))
        lines.append(self.task.lesson)
        return Reply("\n".join([str(verdict), *(line.in_() for line in lines)]))

    def _give_hint(self) -> Reply:
        """Return the next hint. After the last hint, repeat it."""
        self.hints = min(self.hints + 1, len(self.task.hints))
        if not self.hints:
            return Reply(Words("This task has no hints.", "这道题没有提示。").in_())
        return Reply(self.cluster.insert_endpoint(self.task.hints[self.hints - 1].in_()))

    def _show_solution(self) -> Reply:
        self._has_seen_solution = True
        text = solution_text(self.task, seed=self.seed, clock_ms=self.cluster.work().clock_ms)
        return Reply(self.cluster.insert_endpoint(text))

    def _open_replay(self) -> Reply:
        path = write_replay(
            self.task, self._judge_work(), self.seed, f"practice-{self._short_name}"
        )
        webbrowser.open(path.as_uri())
        return Reply(str(path))

    def _skip_time(self, duration: str) -> Reply:
        """Advance the simulated time without waiting."""
        self.cluster.skip(min(parse_time(duration or "30s") / 1_000_000, MAX_SKIP_S))
        return Reply()

    def _reset_task(self) -> Reply:
        """Replace the cluster and the task's files. The student's own files stay."""
        self.cluster.stop()
        self.open(self._workspace)
        confirmation = Words(
            "The cluster and the task's files are reset.", "集群和题目的文件已重置。"
        )
        etcd_notice = Words(
            " etcd has a new port and new certificates.", "etcd 的端口和证书都变了。"
        )
        suffix = etcd_notice.in_() if "etcdctl" in self.cluster.task.programs else ""
        return Reply(confirmation.in_() + suffix, code=MOVE)

    def _submit_task(self) -> Reply:
        self._is_submitted = True
        return Reply(code=LEAVE)


def write_replay(task: Task, verdict: Verdict, seed: int, stem: str) -> Path:
    """Write a page that animates the student's session next to a good one. Return its absolute
    path. There is no `--force`, so the page gets a number if its name belongs to one of the
    student's files.

    Raises:
        OutputError: no name is free.
    """
    page = comparison_page(task, verdict, seed=seed)
    with Outputs() as outputs:
        for suffix in ("", *(f"-{number}" for number in range(2, PAGE_NUMBERS))):
            try:
                path = outputs.claim(Path(f"{stem}{suffix}.html"), PAGE)
            except OutputError:
                continue
            write_whole(path, page, private=True)  # the typed commands may contain Secrets
            return path.resolve()
    raise OutputError(f"cannot write {stem}.html, or any numbered file with that name")
