"""Store a reader's progress in the lessons of a folder in one small file.

The file is `.k8sedu-progress.json`: lesson → its answers, finished tasks, and whether the reader
has finished it. It is written atomically, and a damaged file counts as empty. If the folder is
read-only or the file is from a newer release, only the notebook stores the answers.

A question or a task is stored under the id of its step. Release 0.3.0 stored it under its text;
`earlier_texts.json` has the id for each of these texts, and never changes. In a notebook without
steps, the id is the first wording, and a later wording is recognized by its cell.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any

from k8sedu.course.steps.carried import ALIKE, carried, outline, similarity
from k8sedu.host.files import read_progress, write_whole

FILE = ".k8sedu-progress.json"
FORMAT = 2


class Progress:
    """The reader's stored progress in one lesson.

    Args:
        folder: the folder of the lesson.
        lesson: the name of the lesson in the syllabus; empty outside a lesson.
        step: the id of the step that is running, if any.
        place: outside a step, the cell that is running and the number of the question in it.
    """

    is_on = True
    """False while a deck or a page is built, where there are no answers yet."""

    def __init__(self, folder: Path, lesson: str, *, step: str = "", place: str = "") -> None:
        """Set the folder and the lesson. The file is read on each use, because other lessons write
        to it, too.
        """
        self.folder = folder
        self.lesson = lesson
        self._step = step
        self._cell_position = place
        self._wordings: dict[str, dict[str, str]] = {}
        """Id → the current text and position of a question or task outside a step."""

    def id_of(self, text: str) -> str:
        """Return the id of the question or task with this text, which is being set now."""
        name = self._step or self._id(text)
        if self._step or name != text or not self.is_on:
            return name
        entry = self._entry()
        name = _recognized(text, self._cell_position, _part(entry, "worded"))
        self._wordings = {name: {"text": text, "place": self._cell_position}}
        is_stored = name in _part(entry, "answers") or name in entry.get("tasks", [])
        if is_stored and _part(entry, "worded").get(name) != self._wordings[name]:
            self._write()
        return name

    def answer(self, question: str, form: Mapping[str, Any] | None = None) -> Any:
        """Return the stored answer to a question, or None. With the question's form, the answer
        follows choices that have been reworded or reordered since.
        """
        if not self.is_on:
            return None
        entry = self._entry()
        name = self._id(question)
        answer = _part(entry, "answers").get(name)
        before = _part(_part(entry, "asked"), name)
        if answer is None or form is None or not before:
            return answer
        return carried(answer, before, outline(form))

    def keep_answer(
        self, question: str, answer: Any, form: Mapping[str, Any] | None = None
    ) -> None:
        """Store an answer, and an outline of the form to which it refers; None deletes it."""
        entry = self._entry()
        name = self._id(question)
        seen = None if form is None or answer is None else outline(form)
        self._write(
            answers=_with(_part(entry, "answers"), name, answer),
            asked=_with(_part(entry, "asked"), name, seen),
        )

    def is_solved(self, task: str) -> bool:
        """Return whether the reader has finished a task."""
        return self.is_on and self._id(task) in self._entry().get("tasks", [])

    def keep_solved(self, task: str) -> None:
        """Mark a task as finished."""
        if self.is_on and not self.is_solved(task):
            self._write(tasks=[*self._entry().get("tasks", []), self._id(task)])

    def is_finished(self) -> bool:
        """Return whether the reader has finished the lesson, in this edition or an earlier one."""
        return self.is_on and bool(self._entry().get("finished"))

    def finish(self) -> None:
        """Record that the reader has finished the lesson."""
        self._write(finished=True)

    def keep_order(self, title: str) -> None:
        """Store the order of the parts that the reader has chosen on the map."""
        self._write(order=title)

    def _id(self, name: str) -> str:
        """Return the id for a text of release 0.3.0. Any other name is its own id."""
        return str(_earlier(self.lesson, name).get("id", name))

    def _entry(self) -> dict[str, Any]:
        return dict(read(self.folder).get(self.lesson, {}))

    def _write(self, **change: Any) -> None:
        if not self.is_on or not self.lesson:
            return
        try:
            lessons = _lessons(self.folder)
            entry = lessons.pop(self.lesson, {})
            if self._wordings:
                change["worded"] = _part(entry, "worded") | self._wordings
            lessons[self.lesson] = {**entry, **change}  # the newest lesson is the last one
            text = json.dumps({"format": FORMAT, "lessons": lessons}, ensure_ascii=False, indent=1)
            write_whole(self.folder / FILE, text + "\n")
        except OSError:
            return


def read(folder: Path) -> dict[str, Any]:
    """Return lesson → the reader's progress in it, with the most recent lesson last."""
    try:
        return _lessons(folder)
    except OSError:
        return {}


def digest(text: str) -> str:
    """Return the key of a text in `earlier_texts.json`."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:16]


@cache
def earlier_texts() -> dict[str, dict[str, dict[str, Any]]]:
    """Return lesson → digest of a text of release 0.3.0 → its id, and the question's outline."""
    file = files("k8sedu.course.steps") / "earlier_texts.json"
    return dict(json.loads(file.read_text(encoding="utf-8")))


def _earlier(lesson: str, text: str) -> dict[str, Any]:
    return earlier_texts().get(lesson, {}).get(digest(text), {})


def _lessons(folder: Path) -> dict[str, Any]:
    lessons = _part(read_progress(folder / FILE, FORMAT), "lessons")
    return {
        name: _under_ids(name, entry) for name, entry in lessons.items() if isinstance(entry, dict)
    }


def _under_ids(lesson: str, stored: dict[str, Any]) -> dict[str, Any]:
    """Return a lesson's entry with ids in place of the texts of release 0.3.0."""
    entry = dict(stored)
    if "tasks" in entry:
        tasks = entry["tasks"] if isinstance(entry["tasks"], list) else []
        ids = (_earlier(lesson, task).get("id", task) for task in tasks if isinstance(task, str))
        entry["tasks"] = list(dict.fromkeys(ids))
    if "answers" in entry:
        entry["answers"] = {}
    for text, answer in _part(stored, "answers").items():
        seen = dict(_earlier(lesson, text))
        name = seen.pop("id", text)
        entry["answers"][name] = answer
        if seen:
            entry["asked"] = {**_part(entry, "asked"), name: seen}
    return entry


def _recognized(text: str, position: str, wordings: Mapping[str, Any]) -> str:
    """Return the id of the same text, or of a similar text at the same place, or else the text."""
    known = {name: _part(wordings, name) for name in wordings}
    same = [name for name, seen in known.items() if seen.get("text") == text]
    alike = [
        name
        for name, seen in known.items()
        if position
        and seen.get("place") == position
        and similarity(str(seen.get("text")), text) >= ALIKE
    ]
    if same:
        return same[0]
    return alike[-1] if alike else text


def _part(record: Mapping[str, Any], name: str) -> dict[str, Any]:
    """Return a dictionary in a record, or an empty one if it is missing or damaged."""
    part = record.get(name)
    return part if isinstance(part, dict) else {}


def _with(values: Mapping[str, Any], name: str, value: Any) -> dict[str, Any]:
    return {key: each for key, each in {**values, name: value}.items() if each is not None}
