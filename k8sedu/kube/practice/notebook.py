"""A task in a notebook or on a live page: a cluster's laboratory, with the story of the task and a
button that checks the result.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace

from k8sedu.kube.kubectl import Result
from k8sedu.kube.lab.laboratory import Laboratory
from k8sedu.kube.lab.menu_commands import OUTAGES
from k8sedu.kube.lab.plan import Plan, check_wait, parse_line
from k8sedu.kube.practice.attempt import SECOND_US
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import (
    Verdict,
    commands_of,
    draw,
    judge,
    lines_of,
    settings_of,
)
from k8sedu.kube.practice.sheet import solution_files, solution_text, story_html, story_text
from k8sedu.kube.practice.task import NeedsTerminalError, Task
from k8sedu.kube.sim.faults import FAULTS
from k8sedu.language import LANGUAGES, Words, language, using_language
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.stage.animation.document import Button, Control, Document, Prompt, Slider, TextBox
from k8sedu.stage.widgets.explore import Event, opens
from k8sedu.stage.widgets.player import show_html
from k8sedu.stage.widgets.running_lab import LabActionError
from k8sedu.trace import Frozen

CHECK = "check"
HINT = "hint"
SOLUTION = "solution"
MANIFEST = Words("your manifest (YAML)", "你的清单（YAML）")
BUTTONS = (
    Button(CHECK, Words("check", "检查")),
    Button(HINT, Words("hint", "提示")),
    Button(SOLUTION, Words("solution", "解法")),
)
TELLING_PARTS = "reasons, labels, bounds, autoscaler, title, caption"
"""The parts of the picture that name causes. The student has to find those with kubectl."""
ONLY_KUBECTL = Words("This task allows only kubectl commands.", "这个任务只允许 kubectl 命令。")


class PracticeLaboratory(Laboratory):
    """A cluster with a problem. Type kubectl commands, then check the result.

    >>> laboratory = practice("undo", seed=1)
    >>> laboratory.check().holds
    False
    >>> laboratory.type("rollout undo deployment/shop --to-revision=2").lines
    ('deployment.apps/shop rolled back',)
    >>> laboratory.check().holds
    True
    """

    has_clock = False  # a task is judged by the time of its commands

    def __init__(self, task: Task, *, seed: int, language: str | None = None) -> None:
        self.task = task
        self._hints_shown = 0
        self._needs_manifest = bool(task.hidden_files and solution_files(task, seed=seed))
        super().__init__(settings=settings_of(task), seed=seed, language=language, shows="pods")
        self.show_parts(hide=TELLING_PARTS)

    def _plan_opening(self, manifest: str, prepared: Sequence[str]) -> tuple[Plan, int]:  # noqa: ARG002 (the task has both)
        begin_us = self.task.begin_s * SECOND_US
        lines = lines_of(self.task.prepare)
        return Plan(lines, Frozen(self.task.all_files), begin_us), begin_us

    def check(self) -> Verdict:
        """Judge the session so far."""
        plan = self.history.done
        student_lines = plan.lines[len(lines_of(self.task.prepare)) :]
        return judge(
            self.task, student_lines, seed=self._runs.seed, now_us=plan.end_us, files=plan.files
        )

    def _handle_lab_event(self, event: Event) -> Document:
        """Handle an action of the reader and return the new film."""
        if event.control not in {CHECK, HINT, SOLUTION}:
            return super()._handle_lab_event(event)
        self._input_text = ""
        self._output_time_us = None
        self.printed = Result()
        if event.control == CHECK:
            verdict = self.check()
            self._explanation = _render_in_both_languages(lambda: str(verdict))
            if verdict.holds:
                en, zh = self._explanation
                lesson_en, lesson_zh = self.task.lesson
                self._explanation = Words(f"{en}\n\n{lesson_en}", f"{zh}\n\n{lesson_zh}")
        elif event.control == HINT:
            self._hints_shown = min(self._hints_shown + 1, len(self.task.hints))
            self._explanation = self.task.hints[self._hints_shown - 1]
        else:
            self._explanation = _render_in_both_languages(
                lambda: solution_text(self.task, seed=self._runs.seed)
            )
        return self._build_film()

    def _enter_line(
        self, plan: Plan, text: str, now_us: int, *, is_playing: bool = False
    ) -> Result | None:
        """Run a kubectl command. All other lines, such as faults, are errors."""
        if parse_line(text, now_us).kind != "command":
            raise LabActionError(ONLY_KUBECTL.in_())
        commands_of(f"at {now_us // 1_000} {text}")  # which refuses a time of the reader's own
        return super()._enter_line(plan, text, now_us, is_playing=is_playing)

    def _run_outage(self, plan: Plan, text: str, now_us: int) -> Document:
        """Refuse the fault like a typed one."""
        return self._run_line(plan, text, now_us)

    def _build_film(self, from_us: int | None = None, *, plays: bool = False) -> Document:
        """Return the film. Its menus offer no faults, only actions that a kubectl command can
        perform.
        """
        document = super()._build_film(from_us, plays=plays)
        faults = {kind.name for kind in FAULTS} | OUTAGES.keys()
        menus = {
            name: tuple(action for action in actions if action.name not in faults)
            for name, actions in document.menus.items()
        }
        return replace(document, menus=menus)

    def _build_controls(self) -> Iterator[Control]:
        """Yield the controls of a laboratory without the slider, and add the buttons of a task
        after the command line. The box for a manifest appears only if the solution needs one.
        """
        for control in super()._build_controls():
            if isinstance(control, TextBox) and self._needs_manifest:
                yield control._replace(label=MANIFEST, value=self._find_student_manifest())
            if isinstance(control, Slider | TextBox):
                continue
            yield control
            if isinstance(control, Prompt):
                yield from BUTTONS

    def _find_student_manifest(self) -> str:
        """Return the manifest that the student applied last, or an empty string."""
        task_files = self.task.all_files
        manifests = [
            text for name, text in self.history.done.files.items() if name not in task_files
        ]
        return manifests[-1] if manifests else ""

    def _ipython_display_(self) -> None:
        """Show the story above the cluster."""
        with using_language(self.language or language()):
            show_html(story_html(self.task), story_text(self.task).strip())
        super()._ipython_display_()


def _load_notebook_task(name: str, seed: int, code: str | None = None) -> Task:
    """Return a task that the built-in kubectl can solve. `code` is the language of the error.

    Raises:
        NeedsTerminalError: the task needs real programs.
    """
    task = draw(find(name), seed)
    if not task.programs:
        return task
    command = f"`k8sedu practice {name}`"
    programs = Words(" and ".join(task.programs), "、".join(task.programs))
    refusal = Words(
        f"the task {name} needs the real {programs.en}, so it works only in a"
        f" terminal: run {command}",
        f"题目 {name} 需要真正的 {programs.zh}，只能在终端里做：请运行 {command}",
    )
    with using_language(code or language()):
        raise NeedsTerminalError(refusal.in_())


def _render_in_both_languages(render: Callable[[], str]) -> Words:
    """Call a function once in each language, and return both texts."""
    texts = []
    for code in LANGUAGES:
        with using_language(code):
            texts.append(render())
    return Words(*texts)


@suggests_keywords
@opens("kube.practice")
def practice(
    name: str = "undo", *, seed: int = 0, language: str | None = None
) -> PracticeLaboratory:
    """Open a task: a cluster with a problem that you solve with kubectl.

    Args:
        name: the name of a task, which `k8sedu practice` lists, or the path of a file with your own
            task.
        seed: the seed for the names, the numbers and the cause of the problem.
        language: "en" or "zh"; by default, the chosen language.

    Raises:
        TaskError: there is no such task, or it needs real programs.
    """
    return PracticeLaboratory(
        _load_notebook_task(name, seed, language), seed=seed, language=language
    )


@suggests_keywords
def solves(
    name: str, commands: str, *, seed: int = 0, files: Mapping[str, str] | None = None
) -> Verdict:
    """Judge the commands that a student hands in, one per line.

    >>> solves("undo", "kubectl rollout undo deployment/shop", seed=1).failed
    ('the newest version that worked', 'shop answers every request')

    Args:
        name: the name of a task, or the path of a file with your own task.
        commands: kubectl commands. Each one runs five seconds after the one before, unless it
            begins with its time since the start, such as "at 2m get pods".
        seed: the seed with which the student opened the task.
        files: the manifests that the student hands in with the commands, by file name.
    """
    task = _load_notebook_task(name, seed)
    lines: list[str] = []
    for line in filter(None, map(str.strip, commands.splitlines())):
        at_s = 5 * (len(lines) + 1)
        timed_line = (
            line if line.startswith("at ") else f"at {at_s}s {line.removeprefix('kubectl ')}"
        )
        lines.append(timed_line)
    parsed_commands = commands_of("\n".join(lines), since_us=task.begin_s * SECOND_US)
    for command in parsed_commands:
        check_wait(command, since_us=task.begin_s * SECOND_US)
    return judge(task, parsed_commands, seed=seed, files=files)
