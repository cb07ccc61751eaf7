"""Store a reader's progress in the lessons of a folder in one small file.

The file is `.k8sedu-progress.json`: lesson → its answers, finished tasks, and whether the reader
reached its end. It is written atomically, and a damaged file counts as empty. If the folder is
read-only, only the notebook stores the answers.

A task is stored under its text. If a release rewords one, `reworded.json` has its
earlier texts, so that the reader's progress stays.
"""

from __future__ import annotations

import json
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any

from k8sedu.files import read_record, write_whole

FILE = ".k8sedu-progress.json"
FORMAT = 1


class Progress:
    """The reader's stored progress in one lesson.

    Args:
        folder: the folder of the lesson.
        lesson: the name of the lesson in the syllabus; empty outside a lesson.
    """

    is_on = True
    """False while a deck or a page is built, where there are no answers yet."""

    def __init__(self, folder: Path, lesson: str) -> None:
        """Set the folder and the lesson. The file is read on each use, because other lessons write
        to it, too.
        """
        self.folder, self.lesson = folder, lesson

    def answer(self, question: str) -> Any:
        """Return the stored answer to a question, or None."""
        return self._entry().get("answers", {}).get(question) if self.is_on else None

    def keep_answer(self, question: str, answer: Any) -> None:
        """Store an answer; None deletes it."""
        answers = {**self._entry().get("answers", {}), question: answer}
        self._write(answers={name: each for name, each in answers.items() if each is not None})

    def is_solved(self, task: str) -> bool:
        """Return whether the reader has finished a task."""
        return self.is_on and task in self._entry().get("tasks", [])

    def keep_solved(self, task: str) -> None:
        """Mark a task as finished."""
        tasks = self._entry().get("tasks", [])
        if task not in tasks:
            self._write(tasks=[*tasks, task])

    def finish(self) -> None:
        """Record that the reader has reached the end of the lesson."""
        self._write(finished=True)

    def _entry(self) -> dict[str, Any]:
        entry = dict(read(self.folder).get(self.lesson, {}))
        today = reworded()
        if isinstance(entry.get("tasks"), list):
            # A lesson that the reader has changed keeps the earlier text, so both stay solved.
            newer = [today[text] for text in entry["tasks"] if text in today]
            entry["tasks"] = list(dict.fromkeys([*entry["tasks"], *newer]))
        return entry

    def _write(self, **change: Any) -> None:
        if not self.is_on or not self.lesson:
            return
        try:
            lessons = _lessons(self.folder)
            entry = lessons.pop(self.lesson, {})
            lessons[self.lesson] = {**entry, **change}  # the newest lesson is the last one
            text = json.dumps({"format": FORMAT, "lessons": lessons}, ensure_ascii=False, indent=1)
            write_whole(self.folder / FILE, text + "\n")
        except OSError:
            return


@cache
def reworded() -> dict[str, str]:
    """Return the text of a task in an earlier release → its text today."""
    file = files("k8sedu.course.steps") / "reworded.json"
    return dict(json.loads(file.read_text(encoding="utf-8")))


def read(folder: Path) -> dict[str, Any]:
    """Return lesson → the reader's progress in it, with the most recent lesson last."""
    try:
        return _lessons(folder)
    except OSError:
        return {}


def _lessons(folder: Path) -> dict[str, Any]:
    lessons = read_record(folder / FILE).get("lessons")
    return (
        {name: entry for name, entry in lessons.items() if isinstance(entry, dict)}
        if isinstance(lessons, dict)
        else {}
    )
