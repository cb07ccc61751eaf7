"""Tasks that check themselves.

    lessons.task(TEXT, came_back, on=cluster)       # beside a lab, with what is on screen
    lessons.task(TEXT, has_probe, on="manifest")    # after each cell, with the value of a variable

A check returns whether the task is done. It can also return the name of a `not yet` reply, or a
`verdict` with values for the texts.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from functools import cached_property
from textwrap import dedent
from typing import Any, TypeAlias

from k8sedu.course.steps.beside import Beside, Posed, known_controls
from k8sedu.course.steps.card import Card
from k8sedu.course.steps.forms import StepError, html, items_of, with_values
from k8sedu.course.steps.markup import Marked, parts
from k8sedu.course.steps.progress import Progress
from k8sedu.course.steps.verdict import Verdict
from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.explore import Explorer

STOPPED = Words("The check stopped: {}", "检查中断：{}")
GONE = Words(
    "Something that this task needs is missing. If you have deleted it, press *undo*.",
    "这个任务要用的东西不见了。如果是你删掉的，按“撤销”。",
)
HOW_TO_RUN = Words(
    "Edit the code, then press Shift+Enter to run it and have it checked.",
    "修改代码后，按 Shift+Enter 运行，结果会自动检查。",
)
CODE = re.compile(r"```(?P<language>\w*)\n(?P<code>.*?)```", re.DOTALL)


Check: TypeAlias = Callable[[Any], "bool | str | Verdict"]


class Task:
    """One task of a lesson."""

    def __init__(
        self,
        text: str,
        check: Check,
        on: Any,
        progress: Progress,
        *,
        controls: Sequence[str] | None = None,
    ) -> None:
        """Read the text. `show` displays the task and begins to check it."""
        self._text: Marked = parts(text)
        self._check, self._on, self._progress = check, on, progress
        self._controls = known_controls(on, controls) if isinstance(on, Explorer) else None
        self._due_step: int | None = None
        """The step that shows the consequence of the reader's last action."""
        self.name = self._text.body
        self.id = progress.id_of(self.name)
        if not self._text.text("solution") or not self._text.text("done"):
            raise StepError(f"the task {self.name!r} needs the parts 'solution:' and 'done:'")
        content = {
            "text": html(self.name),
            "hints": [html(item.whole) for item in self._text.under("hint")],
            "solution": html(self._text.text("solution")),
            "done": html(self._text.text("done")),
        }
        if isinstance(on, str) and Progress.is_on:
            content["advice"] = HOW_TO_RUN.in_()
        is_solved = progress.is_solved(self.id)
        plain = f'<div class="k8sedu-task">{content["text"]}</div>'
        self.card = Card("task", content, plain=plain, state={"done": True} if is_solved else {})
        self.listeners: list[Callable[[], None]] = []
        """Functions that are called when the task is done."""

    @property
    def is_done(self) -> bool:
        """Return whether the reader has finished the task, now or earlier."""
        return bool(self.card.state.get("done"))

    def show(self) -> None:
        """Display the task, and check it after each action or each cell."""
        is_carried = isinstance(self._on, Explorer) and Progress.is_on
        if is_carried:
            Beside.of(self._on).add(Posed(self.name, self.card, self._controls))
        self.card.show(is_carried=is_carried)
        if isinstance(self._on, str):
            from IPython import get_ipython

            shell = get_ipython()
            if shell is not None:
                shell.events.register("post_run_cell", lambda _=None: self.look())
        elif isinstance(self._on, Explorer):
            self._on.listeners.append(self.look)
            self._on.observe(lambda _: self._moved(), "step")
            if self._on.kept:
                self._due_step = self._on.pause_step
        else:
            self._on.listeners.append(self.look)

    def look(self) -> None:
        """Check the task after an action, and show the reply. In a lab that the reader watches,
        wait until the picture shows what the action leads to.
        """
        lab = self._on
        if isinstance(lab, Explorer):
            self._due_step = lab.pause_step
            if lab.is_watched and lab.step < lab.pause_step:
                self._withdraw()
                return
        self._reply()

    def _moved(self) -> None:
        """Judge the step at which the reader has stopped. An earlier step than the consequence may
        be a passing state, or the time before the action.
        """
        if self._due_step is None or self._on.is_acting:
            return
        if self._on.step >= self._due_step:
            self._reply()
        else:
            self._withdraw()

    def _withdraw(self) -> None:
        self.card.change(**({"is_past": True} if self.is_done else {"reply": None}))

    def _ipython_display_(self) -> None:
        """Show nothing at the end of a cell, because `show` has displayed the task already."""

    def judge(self, step: int | None = None) -> Verdict:
        """Run the check. In a lab, it sees the run up to `step`: by default, the step on screen or
        the one at which the playback will pause.
        """
        subject = self._on
        if isinstance(subject, str):
            names = _namespace()
            if subject not in names:
                return Verdict(is_done=False)
            subject = names[subject]
        elif isinstance(subject, Explorer):
            seen = max(subject.step, self._due_step or 0) if step is None else step
            subject = subject.on_screen(seen)
        result = self._check(subject)
        if isinstance(result, str):
            return Verdict(is_done=False, reply=result)
        return result if isinstance(result, Verdict) else Verdict(is_done=bool(result))

    def _reply(self) -> None:
        """Check the task and show the reply. A finished task stays finished."""
        if self.is_done:
            self._look_again()
            return
        try:
            result = self.judge()
        except Exception as error:  # a student's code can raise anything
            self.card.change(reply=html(self._problem(error)))
            return
        name = "done" if result.is_done else f"not yet {result.reply}".strip()
        reply = with_values(html(self._text.text(name)), result.values)
        self.card.change(done=result.is_done, reply=reply)
        if result.is_done:
            self._progress.keep_solved(self.id)
            for listener in self.listeners:
                listener()

    def _look_again(self) -> None:
        """Keep the reply of a solved task beside a lab only while it is true of the picture."""
        if not isinstance(self._on, Explorer):
            return
        try:
            result = self.judge()
        except Exception:  # the reader may have deleted what the check needs
            result = Verdict(is_done=False)
        if result.is_done:
            self.card.change(reply=with_values(html(self._text.text("done")), result.values))
        self.card.change(is_past=not result.is_done)

    def _problem(self, error: Exception) -> str:
        """Return why the check raised an error. In a laboratory, a missing key is an object that
        the reader has deleted.
        """
        from k8sedu.kube.api.manifest import ManifestError  # slow, and only an error needs it

        if isinstance(error, KeyError | AttributeError) and not isinstance(self._on, str):
            return GONE.in_()
        if isinstance(error, ManifestError) and isinstance(self._on, str):
            # If the check has built the manifest, its line numbers mean nothing to the reader.
            has_lines = "\n" in str(_namespace().get(self._on)).strip()
            return STOPPED.in_().format(error if has_lines else error.problem)
        told = str(error) if isinstance(error, K8sEduError) else f"{type(error).__name__}: {error}"
        return STOPPED.in_().format(told)

    def solve(self) -> None:
        """Carry out the solution that the reader can see: Python code, or lines for the
        laboratory.
        """
        for match in CODE.finditer(self._text.text("solution")):
            code = dedent(match["code"])
            if match["language"] == "python":
                exec(code, _namespace())  # the lesson's own code
            else:
                for line in filter(None, map(str.strip, code.splitlines())):
                    self._on.type(line)

    @cached_property
    def problems(self) -> list[str]:
        """Return the problems of the task, after trying it once as a reader would."""
        found = [] if items_of(self._text, "hint") else [f"{self.name!r} has no hint"]
        if self.judge().is_done:
            found.append(f"{self.name!r} is already solved before the reader begins")
        self.solve()
        if not self.judge().is_done:
            found.append(f"{self.name!r} is not solved by its own solution")
        return found


def _namespace() -> dict[str, Any]:
    from IPython import get_ipython

    shell = get_ipython()
    return {} if shell is None else shell.user_ns
