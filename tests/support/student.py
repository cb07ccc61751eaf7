"""Take every question and task of a lesson through wrong, right, wrong again and reopen.

    PYTHONPATH=tests python -m support.student raft_election [zh]

The source runs once in a kernel, as for a page; that gives the stills and the slides. In the same
kernel, a student then opens the lesson twice. The cells with cards, and those with the lab or the
code of a task, run again each time. The other cells only provide their results from the first run.
"""

import ast
import json
import re
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import comm
from IPython.utils.capture import capture_output

from k8sedu.course import lesson_cells, lessons, source
from k8sedu.course.steps import progress
from k8sedu.course.steps.card import text_of
from k8sedu.course.steps.instructions import cells_to_edit
from k8sedu.course.steps.lab_cards import LabCards
from k8sedu.course.steps.questions import Question
from k8sedu.course.steps.tasks import Task
from k8sedu.markup.needed import assigned_names, free_names
from k8sedu.markup.notebook import Notebook, NotebookError
from k8sedu.publishing import generate
from k8sedu.stage.animation.long_runs import is_long
from k8sedu.stage.widgets import reruns
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.stage.widgets.player import Player
from k8sedu.web.pages.execution import execute
from support.moves import PLACEHOLDER, answer_to, miss_in, return_to, solution_code

ENTER = """import sys
sys.path.append({folder!r})
from support.student import Student as _Student
_student = _Student(get_ipython(), {name!r}, {language!r})
del sys"""


def take(name: str, language: str) -> Notebook:
    """Return a lesson that has run. What the student meets is among its `generate.remarks`."""
    enter = ENTER.format(folder=str(Path(__file__).parents[1]), name=name, language=language)
    cells = [
        generate.REHEARSAL | {"id": "k8sedu-student", "source": enter},
        *lesson_cells.cells(source.read_lesson_source(name), language),
        generate.REHEARSAL | {"source": "_student.study()"},
    ]
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        path = Path(folder, language, f"{name}.ipynb")
        path.parent.mkdir()
        path.write_text(generate._serialize_notebook(cells, {}), encoding="utf-8")
        return execute(path, language=language)


class Kernel:
    """The cells of a lesson, and what their first run has left."""

    def __init__(self, shell: Any, lesson: source.Source, language: str) -> None:
        self.shell = shell
        self.lesson = lesson
        cells = lesson_cells.cells(lesson, language)
        self.code = {each["id"]: each["source"] for each in cells if each["cell_type"] == "code"}
        self.names: list[dict[str, Any]] = []
        """The variables before each cell."""
        self.reveals: dict[str, list[Any]] = defaultdict(list)
        self.live: set[str] = set()
        """The cells that run again."""
        shell.events.register("pre_run_cell", self._keep_names)
        reveal = Question.reveal

        def record(question: Question, *shown: object, **values: Any) -> None:
            self.reveals[lessons._Current.step].append((question.id, shown, values))
            reveal(question, *shown, **values)

        self._recording = patch.object(Question, "reveal", record)
        self._recording.start()

    def _keep_names(self, _info: object) -> None:
        self.names.append(dict(self.shell.user_ns))

    def end_first_run(self) -> None:
        """Stop recording, and choose the cells that run again."""
        self._recording.stop()
        self.shell.events.unregister("pre_run_cell", self._keep_names)
        # This class holds the old labs, so a garbage collection after each cell would be in vain.
        patch.object(reruns, "_release").start()
        after = dict(zip(self.code, self.names[1:], strict=True))
        steps = lessons._Current.steps
        followed = {id(each.subject) for each in steps if isinstance(each, Task)}
        self.live = self.code.keys() - {each.id for each in self.lesson.sections}
        for section in (each for each in self.lesson.sections if each.id in self.code):
            used = free_names(ast.parse(section.code).body) | assigned_names(section.code)
            values = [after[section.id].get(name) for name in used]
            labs = [each for each in values if isinstance(each, Explorer)]
            if (
                section.calls & {"ask", "task", "finish"}
                or any(id(lab) in followed for lab in labs)
                or any(isinstance(each, Task) for each in values)
                or (section.kind == "cell" and ".reveal(" in section.code)
            ):
                self.live |= {section.id, *(one.id for one in cells_to_edit(self.lesson, section))}

    def run(self, cell: str, code: str = "") -> None:
        """Run a cell, or other code in its place."""
        self.shell.k8sedu_cell_id = cell
        result = self.shell.run_cell(code or self.code[cell], store_history=True, cell_id=cell)
        assert result.success, f"{cell}: {result.error_before_exec or result.error_in_exec!r}"

    def open_lesson(self, edits: dict[str, str], *, draws: bool) -> Iterator[str]:
        """Go through the cells from the top, and yield the id of each after it has run."""
        for cell, before, after in zip(self.code, self.names, self.names[1:], strict=False):
            if cell in self.live:
                self.run(cell, edits.get(cell, ""))
            else:
                new = {name: one for name, one in after.items() if before.get(name, ...) is not one}
                self.shell.user_ns.update(new)
                self.shell.k8sedu_cell_id = cell
                for question, shown, values in self.reveals[cell]:
                    step_named(question).reveal(*(shown if draws else ()), **values)
            yield cell


def step_named(name: str) -> Any:
    """Return a question or a task of the open lesson."""
    return next(step for step in lessons._Current.steps if step.id == name)


def expect(is_true: object, step: str, problem: str) -> None:
    """Report a problem, and go on to find the others."""
    if not is_true:
        sys.stderr.write(f"{step}: {problem}\n")


def expect_verdict(task: Task, kind: str | None, when: str, *, has_point: bool) -> None:
    """Check the card of a task."""
    state = task.card.state
    reply = text_of(state.get("reply") or "")
    shown = f"{when}, the verdict is {state.get('verdict')}"
    expect(state.get("verdict") == kind, task.id, f"{shown}, expected {kind}: {reply}")
    expect(not PLACEHOLDER.search(reply), task.id, f"{when}, a value is missing: {reply}")
    expect(task.is_done == has_point, task.id, f"{when}, the point is {task.is_done}")


def report_long_runs() -> None:
    """From now on, report each animation that a student would get only as key steps."""
    write_output = Player.page_part

    def check(player: Player, **options: Any) -> str:
        is_complete = isinstance(player, Explorer) or not is_long(player.film)
        expect(is_complete, repr(player), "the animation exceeds limits.LONG_RUN")
        return write_output(player, **options)

    patch.object(Player, "page_part", check).start()


class Student:
    """Makes mistakes, corrects them, and comes back."""

    def __init__(self, shell: Any, name: str, language: str) -> None:
        self.lesson = source.read_lesson_source(name)
        self.kernel = Kernel(shell, self.lesson, language)
        report_long_runs()
        self.edits: dict[str, str] = {}
        self.left: dict[object, tuple[str, str]] = {}
        """A lab or a cell → the last task that was solved there, and its reply."""

    def study(self) -> None:
        """Take the lesson, reopen it, and write each problem to stderr."""
        self.kernel.end_first_run()
        progress.Progress.is_on = True
        # No browser listens, and the first run has rendered the charts.
        self.kernel.shell.display_formatter.active_types = ["text/plain"]
        with capture_output(stderr=False), patch.object(comm, "create_comm", comm.DummyComm):
            self._take_lesson()
            self._reopen()

    def _take_lesson(self) -> None:
        seen: set[str] = set()
        waiting: list[Task] = []
        for cell in self.kernel.open_lesson({}, draws=True):
            seen.add(cell)
            if cell in self.lesson.questions:
                question = step_named(cell)
                question.card.change(skipped=True)
            elif cell in self.lesson.tasks:
                waiting.append(step_named(cell))
            # The lab or the code of a task may come after it.
            for task in [each for each in waiting if seen.issuperset(each.card.card["cells"])]:
                if isinstance(task.subject, str) or task.subject._session is not None:
                    waiting.remove(task)
                    self._work_on(task)
        expect(not waiting, "lesson", f"no lab is shown for {[each.id for each in waiting]}")
        expect(not self._is_finished(), "lesson", "finished, although its questions were skipped")
        for name in self.lesson.questions:
            for is_right in (False, True, False):
                question = step_named(name)
                answer = answer_to(question.form, is_right=is_right)
                question.card.change(answer=answer, skipped=False)
                self._expect_reply(question, is_right=is_right)
        expect(self._is_finished() or "finish" not in seen, "lesson", "not finished at its end")

    def _is_finished(self) -> bool:
        return bool(progress.read(Path.cwd()).get(self.lesson.name, {}).get("finished"))

    def _reopen(self) -> None:
        list(self.kernel.open_lesson(self.edits, draws=False))
        for name in self.lesson.questions:
            self._expect_reply(step_named(name), is_right=False)
        for name in self.lesson.tasks:
            expect(step_named(name).is_done, name, "after reopening, the point is lost")
        for name, reply in self.left.values():
            task = step_named(name)
            expect_verdict(task, "right", "after reopening", has_point=True)
            now = task.card.state.get("reply")
            expect(now == reply, name, f"after reopening, {reply} has become {now}")

    def _expect_reply(self, question: Question, *, is_right: bool) -> None:
        answer = answer_to(question.form, is_right=is_right)
        expect(question.is_right in (is_right, None), question.id, f"{answer} is misjudged")
        cards = [each.card for each in question._reveals]
        expect(all(card.state.get("open") for card in cards), question.id, "the result is hidden")
        for card in cards or [question.card]:
            expect("answer" in card.card, question.id, "nothing explains the answer")
            expect(card.state.get("answer") == answer, question.id, f"the card lacks {answer}")
            missing = PLACEHOLDER.findall(json.dumps(card.card, ensure_ascii=False))
            expect(not missing, question.id, f"values are missing: {missing}")

    def _work_on(self, task: Task) -> None:
        expect(task.card.card["hints"], task.id, "there is no hint")
        expect(not PLACEHOLDER.search(task.name), task.id, "the instruction lacks a value")
        if isinstance(task.subject, str):
            self._edit_code(task)
        else:
            self._act_in_lab(task, task.subject)

    def _edit_code(self, task: Task) -> None:
        cells = task.card.card["cells"]
        setting = [each for each in cells if task.subject in assigned_names(self.kernel.code[each])]
        assert setting, f"{task.id}: no visible cell sets {task.subject}"
        cell = setting[-1]
        if not task.card.card["text"]:
            points_up = re.search("cell above|` above|上面的?(单元格| `)", task.name)
            expect(not points_up, task.id, "the code is below the instruction, not above it")
        wrong = self.edits.get(cell, self.kernel.code[cell])
        solution = solution_code(task.card.card["source"])
        if cell not in self.edits:  # otherwise, an earlier task shares the cell
            expect_verdict(task, None, "before an attempt", has_point=False)
        self._submit(task, cell, wrong)
        expect_verdict(task, "open", "with the original code", has_point=False)
        # The original code has just run, so the solution need not repeat it.
        self._submit(task, cell, f"{solution}\n{task.subject};")
        expect_verdict(task, "right", "with the solution", has_point=True)
        self.left[cell] = (task.id, task.card.state["reply"])
        self.edits[cell] = f"{wrong}\n{solution}"
        solved = dict(task.names)
        self._submit(task, cell, wrong)
        expect_verdict(task, "open", "with the original code again", has_point=True)
        task.names.update(solved)  # later tasks build on the solution

    def _submit(self, task: Task, cell: str, code: str) -> None:
        """Press Shift+Enter. `k8sedu lab` then runs the task's step, too."""
        with patch.object(Task, "judge", autospec=True, side_effect=Task.judge) as judge:
            self.kernel.run(cell, code)
            self.kernel.run(task.id)
        checks = [call.args[0].id for call in judge.call_args_list]
        expect(checks.count(task.id) == 1, task.id, f"one attempt runs the checks {checks}")

    def _act_in_lab(self, task: Task, lab: Any) -> None:
        expect(LabCards.of(lab).current.card is task.card, task.id, "the lab shows another card")
        expect_verdict(task, None, "before an attempt", has_point=False)
        before = lab._capture_beginning()
        miss_in(lab, task.card.card["controls"])
        expect_verdict(task, "open", "after a wrong action", has_point=False)
        return_to(lab, before)
        task.solve()
        lab.step = lab.pause_step
        expect_verdict(task, "right", "with the solution", has_point=True)
        self.left[lab] = (task.id, task.card.state["reply"])
        solved = lab._capture_beginning()
        events = list(lab.events)
        return_to(lab, before)
        miss_in(lab, task.card.card["controls"])
        expect_verdict(task, "open", "after a wrong action again", has_point=True)
        lab.events[:] = events
        return_to(lab, solved)
        # A lab stores only what comes from a browser, and the solution stands for that.
        lab._session.keep(events[lab._beginning.events :], lab.run_digest)


def main(name: str, language: str = "en") -> str | None:
    """Take one lesson, and return its problems."""
    try:
        return (
            "\n".join(generate.remarks(source.read_lesson_source(name), take(name, language)))
            or None
        )
    except (NotebookError, source.SourceError) as error:
        return str(error)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
