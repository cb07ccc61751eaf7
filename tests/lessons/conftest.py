"""Give a task of a lesson an answer, and see what the student would see.

`test_NAME.py` in this folder tests the tasks of the lesson NAME. An attempt needs no kernel, and
runs only the lines of the lesson on which the task and the answer depend.
"""

import ast
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from textwrap import dedent
from typing import Any, NamedTuple
from unittest.mock import Mock

import pytest
from support.moves import PLACEHOLDER
from support.picture_laws import said

from k8sedu.course import lessons, source
from k8sedu.course.steps import card, tasks
from k8sedu.course.steps.markup import parts
from k8sedu.course.steps.progress import Progress
from k8sedu.language import using_language
from k8sedu.markup.needed import free_names, lines_for


class Outcome(NamedTuple):
    """The result of an attempt."""

    is_done: bool
    case: str
    """The NAME of the reply `not yet NAME:`; empty for `not yet:` and `done:`."""
    reply: str
    """The reply on the card as plain text, with the values of the run."""
    names: dict[str, Any]
    """The notebook's variables afterwards."""


class Revealed(NamedTuple):
    """The answer to a question whose experiment the student has edited."""

    holds: bool
    values: dict[str, Any]
    pictures: list[Any]
    names: dict[str, Any]


class Attempt:
    """Tries answers to the tasks of one lesson. Each call starts from scratch."""

    def __init__(self, lesson: source.Source, names: dict[str, Any]) -> None:
        self.lesson, self.names = lesson, names

    def __call__(
        self,
        task: str,
        code: str = "",
        *,
        typed: Sequence[str] = (),
        after: Sequence[str] = (),
        language: str = "en",
    ) -> Outcome:
        """Set a task, answer it, and return the outcome.

        Args:
            task: the id of the task's step.
            code: Python that the student runs, or that stands for clicks in the lab.
            typed: lines that the student types into the task's lab.
            after: earlier tasks that the student has solved, with their solutions.
            language: the language of the reply.
        """
        self.names.clear()
        with using_language(language):
            lessons.begin(self.lesson.name, language=language, edition=self.lesson.edition)
            lines, _ = lines_for(self._wanted(task, code, after), self._before(task, after))
            self.names |= {"lessons": lessons, "__name__": "__main__", "_posed": self._posed}
            exec(compile(ast.Module(lines, []), "<lesson>", "exec"), self.names)
            lessons.step(task)
            posed = self._posed(task)
            if not isinstance(posed.subject, str):
                posed.follow()
            exec(dedent(code), self.names)
            for line in typed:
                posed.subject.type(line)
            posed.look()
            reply = card.text_of(posed.card.state.get("reply") or "")
            is_stopped = reply.startswith((tasks.STOPPED.in_().format(""), tasks.GONE.in_()))
            case = "" if posed.is_done or is_stopped else posed.judge().reply
        assert not PLACEHOLDER.search(reply), f"the reply lacks a value: {reply}"
        return Outcome(posed.is_done, case, reply, dict(self.names))

    def edited(self, cell: str, old: str, new: str) -> str:
        """Return the code of a visible cell, as a student has changed it."""
        (code,) = (section.code for section in self.lesson.sections if section.id == cell)
        assert old in code, f"the cell {cell} does not contain {old!r}"
        return code.replace(old, new)

    def rerun(self, cell: str, old: str, new: str) -> Revealed:
        """Edit the experiment of a question, and return what its answer then shows."""
        ids = [section.id for section in self.lesson.sections]
        step = next(
            one for one in self.lesson.sections[ids.index(cell) :] if ".reveal(" in one.code
        )
        code = f"{self.edited(cell, old, new)}\n{step.code}"
        (question,) = re.findall(r"(\w+)\.reveal\(", step.code)
        wanted = free_names(ast.parse(code).body) - {question}
        lines, _ = lines_for(wanted, self._before(cell, ()))
        names = {"lessons": lessons, question: Mock()}
        exec(compile(ast.Module(lines, []), "<lesson>", "exec"), names)
        exec(code, names)
        shown, values = names[question].reveal.call_args
        pictures = [each() if callable(each) else each for each in shown]
        return Revealed(values.pop("holds", True), values, pictures, names)

    def run(self, cell: str, old: str = "", new: str = "") -> Any:
        """Return the value of a step or a cell, or the first picture that it reveals. A cell can
        be edited first.
        """
        (section,) = (each for each in self.lesson.sections if each.id == cell)
        code = self.edited(cell, old, new)
        questions = {name: Mock() for name in re.findall(r"(\w+)\.reveal\(", code)}
        lessons.begin(self.lesson.name, edition=self.lesson.edition)
        wanted = free_names(ast.parse(code).body) - questions.keys()
        lines, _ = lines_for(wanted, self._before(cell, ()))
        self.names.clear()
        self.names |= {"lessons": lessons, **questions}
        exec(compile(ast.Module(lines, []), "<lesson>", "exec"), self.names)
        if section.kind == "cell":
            return self.lesson.run(replace(section, code=code), "en", self.names)
        value = lessons.step(cell)
        return next((each.reveal.call_args.args[0] for each in questions.values()), value)

    def find_missing(self, step: str, claims: Mapping[str, str]) -> list[str]:
        """Return what a walkthrough says, but does not show at that sentence.

        Args:
            step: the id of the walkthrough.
            claims: words of one sentence → labels of its picture, with `;` between them. With
                `ID=` before it, a label must be that shape's.
        """
        frames = [frame for frame in self.run(step).film.frames if frame.is_key]
        missing = []
        for words, labels in claims.items():
            (frame,) = (each for each in frames if words in each.scene.caption.en)
            texts = said(frame)
            seen = {*texts.values(), *(f"{name}={text}" for name, text in texts.items())}
            missing += [f"{words}: {each}" for each in labels.split("; ") if each not in seen]
        return missing

    def _posed(self, task: str) -> tasks.Task:
        (posed,) = (step for step in lessons._Current.steps if step.id == task)
        assert isinstance(posed, tasks.Task), f"{task} is not a task"
        return posed

    def _wanted(self, task: str, code: str, after: Sequence[str]) -> set[str]:
        """Return the names that the task and the answer need."""
        step = self.lesson.step(task)
        used = free_names(ast.parse(f"{step.code}\n{dedent(code)}").body)
        return used | _subject(step) | {f"_solved_{place}" for place in range(len(after))}

    def _before(self, task: str, after: Sequence[str]) -> Iterator[str]:
        """Yield the code above a task, without questions and without the tasks that are skipped."""
        for section in self.lesson.sections:
            if section.id == task:
                return
            if section.id in after:
                # The tuple makes the slice keep all that this task and its solution need.
                needs = _subject(section) | _read_by(section)
                known = "".join(f"lambda: {name}, " for name in sorted(needs))
                solved = f"lessons.step({section.id!r}), _posed({section.id!r}).solve()"
                yield _without_cards(section.code)
                yield f"_solved_{after.index(section.id)} = ({known}{solved})"
            elif section.kind != "text":
                yield _without_cards(section.code)


def _subject(step: source.Section) -> set[str]:
    """Return the variable that a task names in `on="..."`."""
    return {
        str(node.value.value)
        for node in ast.walk(ast.parse(step.code))
        if isinstance(node, ast.keyword) and node.arg == "on"
        if isinstance(node.value, ast.Constant)
    }


def _read_by(step: source.Section) -> set[str]:
    """Return the names that a task's code and its solution use."""
    blocks = tasks.CODE.finditer(parts(step.texts["en"]).text("solution"))
    code = [step.code, *(dedent(one["code"]) for one in blocks if one["language"] == "python")]
    return free_names(ast.parse("\n".join(code)).body)


def _without_cards(code: str) -> str:
    lines = (ast.unparse(line) for line in ast.parse(code).body)
    cards = ("lessons.ask(", "lessons.task(", ".reveal(")
    return "\n".join(line for line in lines if not any(call in line for call in cards))


@pytest.fixture
def attempt(
    request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> Attempt:
    """Return a function that answers a task of the lesson after which the test file is named."""
    names: dict[str, Any] = {}
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(Progress, "is_on", False)
    for module in (lessons, tasks):
        monkeypatch.setattr(module, "find_user_names", lambda: names)
    for name in ("lesson", "language", "source"):  # `begin` sets them; this restores them
        monkeypatch.setattr(lessons._Current, name, getattr(lessons._Current, name))
    monkeypatch.setattr(lessons._Current, "steps", [])
    return Attempt(source.read_lesson_source(request.path.stem.removeprefix("test_")), names)
