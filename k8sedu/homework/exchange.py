"""Send personal notebooks and feedback pages through nbgrader's exchange, as on a JupyterHub.

nbgrader releases one folder for the whole class, and returns only the feedback that it has written
itself. `configure` replaces three steps of its exchange. Other assignments work as before.

| nbgrader's command | what changes |
|---|---|
| `fetch_assignment`, `submit` | they use the student's own folder in `release/ASSIGNMENT/` |
| `release_feedback` | it also returns the pages in `feedback/ASSIGNMENT/` |

Source: nbgrader 0.9.5, exchange/default.
Left out: secrecy of the released notebooks. The exchange lets each student read all of them.
"""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

from k8sedu.homework.submissions.students import EVERYONE, place_name

RECEIPT = ("timestamp.txt", "submission_secret.txt")
"""The files of a submission by which nbgrader addresses its feedback."""


def configure(config: Any) -> None:
    """Set up the exchange. Call this in `nbgrader_config.py`, with its `c`."""
    from nbgrader.exchange import default
    from nbgrader.utils import get_username

    def own_folder(step: Any, released: str) -> str:
        folder = personal_folder(Path(released), get_username())
        if folder is None:
            step.fail(f"There is no notebook for {get_username()}; ask your instructor for one.")
        return str(folder)

    class Fetch(default.ExchangeFetchAssignment):  # type: ignore[misc]  # it has no types
        def init_src(self) -> None:
            super().init_src()
            self.src_path: str = own_folder(self, self.src_path)

    class Submit(default.ExchangeSubmit):  # type: ignore[misc]  # it has no types
        def init_release(self) -> None:
            super().init_release()
            self.release_path: str = own_folder(self, self.release_path)

    class ReleaseFeedback(default.ExchangeReleaseFeedback):  # type: ignore[misc]  # it has no types
        def copy_files(self) -> None:
            course = self.coursedir
            submitted = Path(course.root, course.submitted_directory)
            feedback = Path(course.root, course.feedback_directory)
            for student in address_pages(submitted, feedback, course.assignment_id):
                self.log.warning(
                    f"No feedback for the latest submission of {student}: it is not graded yet,"
                    " or it did not come from `nbgrader submit`."
                )
            super().copy_files()

    config.ExchangeFactory.fetch_assignment = Fetch
    config.ExchangeFactory.submit = Submit
    config.ExchangeFactory.release_feedback = ReleaseFeedback


def personal_folder(released: Path, student: str) -> Path | None:
    """Return a student's part of a released assignment, or None if the student has none. An
    assignment with a notebook at its top is nbgrader's own, and the same for all.
    """
    if any(released.glob("*.ipynb")) or not any(released.glob("*/*.ipynb")):
        return released
    folders = (released / place_name(name) for name in (student, EVERYONE))
    return next((folder for folder in folders if folder.is_dir()), None)


def address_pages(submitted: Path, feedback: Path, assignment: str) -> list[str]:
    """Copy the pages of `k8sedu homework feedback` to where nbgrader expects its own. Return the
    students who get none: the page is missing or older than the collected submission, or the
    submission has no receipt.
    """
    if not any((feedback / assignment).glob("*.html")):
        return []
    waiting = []
    for stamp in sorted(submitted.glob(f"*/{assignment}/{RECEIPT[0]}")):
        submission = stamp.parent
        student = submission.parent.name
        page = feedback / assignment / f"{place_name(student)}.html"
        # `collect` keeps the time of submitting as st_mtime, so only st_ctime shows when it ran.
        is_graded = page.is_file() and page.stat().st_mtime >= stamp.stat().st_ctime
        if not (is_graded and all((submission / name).is_file() for name in RECEIPT)):
            waiting.append(student)
            continue
        target = feedback / student / assignment
        target.mkdir(parents=True, exist_ok=True)
        for name in RECEIPT:
            shutil.copyfile(submission / name, target / name)
        for notebook in submission.glob("*.ipynb"):
            shutil.copyfile(page, target / f"{notebook.stem}.html")
    return waiting
