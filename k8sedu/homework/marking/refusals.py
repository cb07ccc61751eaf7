"""Decide whether a file is a student's work on the assignment, before any of its code runs.

The reason why it is not is recorded with the attempt, and such a file never displaces work
(`record.attempts`). If a student has sent nothing else, the grader still gets the file, so an
unanswered handout has its usual feedback.
"""

from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from k8sedu.homework.answers.submission import require_same_assignment
from k8sedu.homework.answers.unanswered import is_unanswered
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.notebook import Notebook, NotebookError
from k8sedu.homework.marking.marking import assembled
from k8sedu.homework.marking.own_edition import Editions
from k8sedu.homework.record.attempts import list_standing_attempts
from k8sedu.homework.record.facts import Attempt
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions.submitted_files import read_content


class Screen(NamedTuple):
    """The class's assignment, and the other editions that a student may have received."""

    assignment: Assignment
    published: Editions

    def find_refusal(self, content: bytes, file: str) -> str:
        """Return why a file is not work on the assignment, or an empty string if it is."""
        try:
            notebook = nb.parse(content, name=file)
            edition = self._find_edition(notebook)
            require_same_assignment(edition, notebook)
            if is_unanswered(edition, notebook):
                return f"{file} has no answers, expected the notebook with the student's work"
        except NotebookError as error:
            return str(error)
        except Exception:  # one file must not stop the class; its verdict will report the failure
            return ""
        return ""

    def refuses(self, path: Path) -> bool:
        """Return True if a file on the disk is not work on the assignment."""
        return bool(self.find_refusal(read_content(path), path.name))

    def _find_edition(self, notebook: Notebook) -> Assignment:
        if not self.published.notebooks:
            return self.assignment
        edition = self.published.identify(notebook, self.assignment)
        if edition == self.assignment.edition:
            return self.assignment
        return assembled(self.published.notebooks[edition].content, f"{self.assignment.name}.ipynb")


def update_refusals(store: Store, screen: Screen) -> None:
    """Screen the recorded files of each student who has several. The assignment may have changed,
    and a record may have the refusal of a readable file only in its verdict.
    """
    facts = store.facts
    rivals: dict[int, Attempt] = {}
    for student in facts.policy.students:
        attempts = list_standing_attempts(facts, student)
        if len(attempts) > 1:
            rivals |= {attempt.id: attempt for attempt in attempts if not attempt.fault}
    for attempt in rivals.values():
        content = store.read_file(attempt.digest)
        if content is None:  # a migrated attempt may lack its notebook
            continue
        refusal = screen.find_refusal(content, attempt.file)
        if bool(refusal) != bool(attempt.damage):
            facts.add(replace(attempt, damage=refusal, amends=attempt.id), at=store.now)
