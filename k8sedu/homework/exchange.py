"""Send personal notebooks and feedback pages through nbgrader's exchange, as on a JupyterHub.

nbgrader releases one folder for the whole class, and returns only the feedback that it has written
itself. `configure` replaces four steps of its exchange. Other assignments work as before.

| nbgrader's command | what changes |
|---|---|
| `list`, `fetch_assignment`, `submit` | they use the student's folder in `release/ASSIGNMENT/` |
| `release_feedback` | it also returns the pages in `feedback/ASSIGNMENT/` |

Source: nbgrader 0.9.5, exchange/default.
Left out: secrecy of the released notebooks. The exchange lets each student read all of them.
"""

import shutil
from datetime import datetime
from pathlib import Path
from typing import Any

from k8sedu.homework.submissions.students import EVERYONE, place_name
from k8sedu.outputs.private import create_private_folder

RECEIPT = ("timestamp.txt", "submission_secret.txt")
"""The files of a submission by which nbgrader addresses its feedback."""


def configure(config: Any) -> None:
    """Set up the exchange. Call this in `nbgrader_config.py`, with its `c`."""
    from nbgrader.exchange import default
    from nbgrader.utils import get_username

    def require_personal_folder(step: Any, released: str) -> str:
        folder = personal_folder(Path(released), get_username())
        if folder is None:
            step.fail(f"There is no notebook for {get_username()}; ask your instructor for one.")
        return str(folder)

    class List(default.ExchangeList):  # type: ignore[misc]  # it has no types
        def parse_assignments(self) -> Any:
            releases: list[str] = self.assignments
            is_outbound = not (self.inbound or self.cached)
            self.release_of = {
                str(_choose_folder_to_list(Path(path), get_username()))
                if is_outbound
                else path: path
                for path in releases
            }
            self.assignments: list[str] = list(self.release_of)
            try:
                return super().parse_assignments()
            finally:
                self.assignments = releases  # `list --remove` deletes these

        def parse_assignment(self, assignment: str) -> Any:
            return super().parse_assignment(self.release_of[assignment])

    class Fetch(default.ExchangeFetchAssignment):  # type: ignore[misc]  # it has no types
        def init_src(self) -> None:
            super().init_src()
            self.src_path: str = require_personal_folder(self, self.src_path)

    class Submit(default.ExchangeSubmit):  # type: ignore[misc]  # it has no types
        def init_release(self) -> None:
            super().init_release()
            self.release_path: str = require_personal_folder(self, self.release_path)

    class ReleaseFeedback(default.ExchangeReleaseFeedback):  # type: ignore[misc]  # it has no types
        def copy_files(self) -> None:
            course = self.coursedir
            submitted = Path(course.root, course.submitted_directory)
            feedback = Path(course.root, course.feedback_directory)
            for student in address_pages(submitted, feedback, course.assignment_id):
                self.log.warning(
                    f"No feedback for the latest submission of {student}. If it came from"
                    " `nbgrader submit`, run `k8sedu homework grade` and `feedback` again."
                )
            super().copy_files()

    config.ExchangeFactory.list = List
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


def _choose_folder_to_list(released: Path, user: str) -> Path:
    """Return the folder whose notebooks `list` names. An instructor has no personal folder, but the
    notebook has the same name in all of them.
    """
    return personal_folder(released, user) or min(released.glob("*/*.ipynb")).parent


def address_pages(submitted: Path, feedback: Path, assignment: str) -> list[str]:
    """Copy the pages of `k8sedu homework feedback` to where nbgrader expects its own. Return the
    students who get none: the page is missing or belongs to another submission, or the
    submission has no receipt.
    """
    if not any((feedback / assignment).glob("*.html")):
        return []
    without_feedback = []
    for stamp in sorted(submitted.glob(f"*/{assignment}/{RECEIPT[0]}")):
        submission = stamp.parent
        student = submission.parent.name
        page = feedback / assignment / f"{place_name(student)}.html"
        is_graded = page.is_file() and _is_page_for(page, submission)
        if not (is_graded and all((submission / name).is_file() for name in RECEIPT)):
            without_feedback.append(student)
            continue
        target = feedback / student / assignment
        # nbgrader sends the copies with their permissions, so only their folder is private.
        create_private_folder(target)
        for name in RECEIPT:
            shutil.copyfile(submission / name, target / name)
        for notebook in submission.glob("*.ipynb"):
            shutil.copyfile(page, target / f"{notebook.stem}.html")
    return without_feedback


def _is_page_for(page: Path, submission: Path) -> bool:
    """Return True if a page grades this submission, or a later one of the student's group."""
    # Every nbgrader command imports this module, so the rest is loaded only here.
    from k8sedu.homework.reports.page_labels import read_label

    label = read_label(page)
    if label is None:
        # Only file times can date a page of 0.6.0. `collect` sets both of these times, whereas
        # `chmod` moves only the first, and collecting another assignment only the second.
        times = ((submission / RECEIPT[0]).stat().st_ctime, submission.parent.stat().st_mtime)
        return page.stat().st_mtime >= min(times)
    own_time = _read_time(submission)
    for member in label.group:
        folder = submission.parents[1] / member / submission.name
        time = _read_time(folder)
        if time and own_time and time >= own_time and label.describes(folder, time):
            return True
    return label.describes(submission, own_time)


def _read_time(submission: Path) -> datetime | None:
    from k8sedu.homework.submissions.times import read_stamp

    try:
        return read_stamp((submission / RECEIPT[0]).read_text(encoding="utf-8"))
    except OSError, ValueError:
        return None
