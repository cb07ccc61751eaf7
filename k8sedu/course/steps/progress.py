"""Store a reader's progress in the lessons of a folder in one small file.

The file is `.k8sedu-progress.json`: lesson → its answers, finished tasks, and whether the reader
has finished it. It is written atomically, and a damaged file counts as empty. If the folder is
read-only or the file is from a newer release, only the notebook stores the answers.

A question or a task is stored under the id of its step. Release 0.3.0 stored it under its text;
`earlier_texts.json` has the id for each of these texts, and never changes. In a notebook without
steps, the id is the first wording, and a later wording is recognized by its cell.

A lesson's entry has these keys:

- "answers": id → the reader's answer.
- "asked": id → the outline of the question as it was answered (see `answer_migration`).
- "worded": id → the latest text and cell of a question or task outside a step.
- "tasks": the ids of the solved tasks.
- "finished", and for the map, the chosen "order" of the lessons.
"""

import hashlib
import json
from collections.abc import Mapping
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any

from k8sedu.course.steps.answer_migration import (
    MIN_REWORDING_SIMILARITY,
    migrate_answer,
    outline,
    similarity,
)
from k8sedu.host.files import read_progress, write_whole
from k8sedu.stage.widgets.turns import takes_turn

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
        name = self._step or self._resolve_id(text)
        if self._step or name != text or not self.is_on:
            return name
        # Neither a step nor a text of 0.3.0 gives an id, so look for an earlier wording.
        entry = self._read_entry()
        name = _match_wording(text, self._cell_position, _read_dict(entry, "worded"))
        self._wordings = {name: {"text": text, "place": self._cell_position}}
        is_stored = name in _read_dict(entry, "answers") or name in entry.get("tasks", [])
        if is_stored and _read_dict(entry, "worded").get(name) != self._wordings[name]:
            self._update_entry()  # stores the new wording
        return name

    def answer(self, question: str, form: Mapping[str, Any] | None = None) -> Any:
        """Return the stored answer to a question, or None. With the question's form, the answer
        follows choices that have been reworded or reordered since.
        """
        if not self.is_on:
            return None
        entry = self._read_entry()
        name = self._resolve_id(question)
        answer = _read_dict(entry, "answers").get(name)
        stored_outline = _read_dict(_read_dict(entry, "asked"), name)
        if answer is None or form is None or not stored_outline:
            return answer
        return migrate_answer(answer, stored_outline, outline(form))

    def keep_answer(
        self, question: str, answer: Any, form: Mapping[str, Any] | None = None
    ) -> None:
        """Store an answer, and an outline of the form to which it refers; None deletes it."""
        entry = self._read_entry()
        name = self._resolve_id(question)
        form_outline = None if form is None or answer is None else outline(form)
        self._update_entry(
            answers=_set_or_delete(_read_dict(entry, "answers"), name, answer),
            asked=_set_or_delete(_read_dict(entry, "asked"), name, form_outline),
        )

    def is_solved(self, task: str) -> bool:
        """Return whether the reader has finished a task."""
        return self.is_on and self._resolve_id(task) in self._read_entry().get("tasks", [])

    def keep_solved(self, task: str) -> None:
        """Mark a task as finished."""
        if self.is_on and not self.is_solved(task):
            self._update_entry(tasks=[*self._read_entry().get("tasks", []), self._resolve_id(task)])

    def is_finished(self) -> bool:
        """Return whether the reader has finished the lesson, in this edition or an earlier one."""
        return self.is_on and bool(self._read_entry().get("finished"))

    def finish(self) -> None:
        """Record that the reader has finished the lesson."""
        self._update_entry(finished=True)

    def keep_order(self, title: str) -> None:
        """Store the order of the parts that the reader has chosen on the map."""
        self._update_entry(order=title)

    def _resolve_id(self, name: str) -> str:
        """Return the id for a text of release 0.3.0. Any other name is its own id."""
        return str(_look_up_legacy_text(self.lesson, name).get("id", name))

    def _read_entry(self) -> dict[str, Any]:
        return dict(read(self.folder).get(self.lesson, {}))

    @takes_turn
    def _update_entry(self, **change: Any) -> None:
        """Store these keys of the lesson's entry, and the current wordings, if that is possible."""
        if not self.is_on or not self.lesson:
            return
        try:
            lessons = _read_lessons(self.folder)
            entry = lessons.pop(self.lesson, {})
            if self._wordings:
                change["worded"] = _read_dict(entry, "worded") | self._wordings
            lessons[self.lesson] = {**entry, **change}  # the newest lesson is the last one
            text = json.dumps({"format": FORMAT, "lessons": lessons}, ensure_ascii=False, indent=1)
            write_whole(self.folder / FILE, text + "\n")
        except OSError:
            return


def read(folder: Path) -> dict[str, Any]:
    """Return lesson → the reader's progress in it, with the most recent lesson last."""
    try:
        return _read_lessons(folder)
    except OSError:
        return {}


def read_with_translations(folder: Path) -> dict[str, Any]:
    """Return the result of `read`, in which a lesson also counts as finished if the reader has
    finished it in the other language.
    """
    other_folder = folder.parent if folder.name == "zh" else folder / "zh"
    own_lessons = read(folder)
    finished = [name for name, entry in read(other_folder).items() if entry.get("finished")]
    # This folder's lessons stay last, because the most recent one decides where to continue.
    lessons: dict[str, Any] = {name: {} for name in finished if name not in own_lessons}
    lessons |= own_lessons
    return lessons | {name: lessons[name] | {"finished": True} for name in finished}


def digest(text: str) -> str:
    """Return the key of a text in `earlier_texts.json`."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:16]


@cache
def earlier_texts() -> dict[str, dict[str, dict[str, Any]]]:
    """Return lesson → digest of a text of release 0.3.0 → its id, and the question's outline."""
    file = files("k8sedu.course.steps") / "earlier_texts.json"
    return dict(json.loads(file.read_text(encoding="utf-8")))


def _look_up_legacy_text(lesson: str, text: str) -> dict[str, Any]:
    return earlier_texts().get(lesson, {}).get(digest(text), {})


def _read_lessons(folder: Path) -> dict[str, Any]:
    lessons = _read_dict(read_progress(folder / FILE, FORMAT), "lessons")
    return {
        name: _migrate_to_ids(name, entry)
        for name, entry in lessons.items()
        if isinstance(entry, dict)
    }


def _migrate_to_ids(lesson: str, stored: dict[str, Any]) -> dict[str, Any]:
    """Return a lesson's entry with ids in place of the texts of release 0.3.0."""
    entry = dict(stored)
    if "tasks" in entry:
        tasks = entry["tasks"] if isinstance(entry["tasks"], list) else []
        ids = (
            _look_up_legacy_text(lesson, task).get("id", task)
            for task in tasks
            if isinstance(task, str)
        )
        entry["tasks"] = list(dict.fromkeys(ids))
    if "answers" in entry:
        entry["answers"] = {}
    for text, answer in _read_dict(stored, "answers").items():
        legacy_outline = dict(_look_up_legacy_text(lesson, text))
        name = legacy_outline.pop("id", text)
        entry["answers"][name] = answer
        if legacy_outline:
            entry["asked"] = {**_read_dict(entry, "asked"), name: legacy_outline}
    return entry


def _match_wording(text: str, position: str, wordings: Mapping[str, Any]) -> str:
    """Return the id of the same text, or of a similar text at the same place, or else the text."""
    records = {name: _read_dict(wordings, name) for name in wordings}
    identical = [name for name, record in records.items() if record.get("text") == text]
    similar = [
        name
        for name, record in records.items()
        if position
        and record.get("place") == position
        and similarity(str(record.get("text")), text) >= MIN_REWORDING_SIMILARITY
    ]
    if identical:
        return identical[0]
    return similar[-1] if similar else text


def _read_dict(record: Mapping[str, Any], name: str) -> dict[str, Any]:
    """Return a dictionary in a record, or an empty one if it is missing or damaged."""
    part = record.get(name)
    return part if isinstance(part, dict) else {}


def _set_or_delete(values: Mapping[str, Any], name: str, value: Any) -> dict[str, Any]:
    return {key: item for key, item in {**values, name: value}.items() if item is not None}
