"""Run the visible checks of a student's own notebook in a terminal, with hints, so that students
can check their work at home.

The notebook is split, run and judged as in grading, but with the tests in the student's file. If
this machine has the same edition of the course's own assignment, the tests come from that
assignment, so that a file from someone else cannot run its own tests.
"""

import ast
import json
from collections.abc import Iterator, Mapping
from pathlib import Path
from textwrap import indent

from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import (
    REFERENCE,
    AssignmentError,
    assemble,
)
from k8sedu.homework.assignment.checking import UNANSWERED, append_hint, describe_pass_count
from k8sedu.homework.assignment.external_cells import find_loaded_file
from k8sedu.homework.assignment.notebook import Notebook
from k8sedu.homework.external_checks import Checks, find_checks
from k8sedu.homework.marking.evidence import has_sandbox
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.results import QuestionResult, Result
from k8sedu.homework.remarks import Kind, kind_of
from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.submissions.sources import find_edition
from k8sedu.language import Words

PREVIEW_LENGTH = 60
"""Number of characters shown from an answer, so that the student can see that the answer was found.
"""


def check_file(path: Path) -> Result:
    """Run a student's notebook and its visible checks.

    Raises:
        NotebookError, AssignmentError, SplitError: the file is not a homework notebook, or its
            tests were changed and are no longer valid.
        ChecksFileError: a file with checks is missing, or has been changed.
    """
    submitted = nb.read(path)
    student, seed = owner(submitted)
    built_in = _release_built_in_edition(submitted, student, seed)
    external = _find_external_checks(built_in or submitted, path.parent)
    notes = [checks.note for checks in external.values() if checks.note]
    try:
        code = [checks.code for checks in external.values()]
        submitted = nb.parse(companion_files.read(path, external_code=code), name=path.name)
    except companion_files.FilesError as error:
        notes.append(str(error))
    result = mark(
        assemble(_insert_checks(built_in or submitted, external)),
        submitted,
        student=student,
        seed=seed,
        unsandboxed=not has_sandbox(),
    )
    return result._replace(notes=(*notes, *result.notes))


def _release_built_in_edition(submitted: Notebook, student: str, seed: int) -> Notebook | None:
    """Return the notebook as it was released, if it is one of the course's own assignments."""
    homework = submitted.homework
    source = find_edition(str(homework.get("name")), str(homework.get("edition")))
    if source is None:
        return None
    text = nb.to_text(make_student_notebook(assemble(source), student=student, seed=seed))
    return nb.parse(text.encode(), name=submitted.name)


def _find_external_checks(notebook: Notebook, folder: Path) -> dict[int, Checks]:
    """Return the position of each loader in a student's notebook, and the code that it runs."""
    external = {}
    for index, cell in enumerate(notebook.cells):
        if cell.is_trusted and (file := find_loaded_file(cell.source)):
            language = "zh" if 'language="zh"' in cell.source else "en"
            external[index] = find_checks(file, [folder], language=language)
    return external


def _insert_checks(notebook: Notebook, external: Mapping[int, Checks]) -> Notebook:
    """Return the notebook with the code of its external cells in place of their loaders."""
    if not external:
        return notebook
    cells = list(notebook.data["cells"])
    for index, checks in external.items():
        cells[index] = {**cells[index], "source": checks.code}
    text = json.dumps({**notebook.data, "cells": cells})
    return nb.parse(text.encode(), name=notebook.name)


def owner(submitted: Notebook) -> tuple[str, int]:
    """Return the notebook's owner and seed, from the cell `seed`.

    Raises:
        AssignmentError: that cell is missing or has different content.
    """
    source = next((cell.source for cell in submitted.cells if cell.purpose == "seed"), None)
    if source is None:
        return str(submitted.homework.get("student") or REFERENCE[0]), REFERENCE[1]
    try:
        # A third value, if there is one, is the language.
        student, seed, *_ = ast.literal_eval(source.partition("=")[2].strip())
        return str(student), int(seed)
    except ValueError, SyntaxError, TypeError:
        problem = f"{submitted.name}: the line with STUDENT and SEED is {source[:60]!r}"
        raise AssignmentError(f"{problem}; restore the original line") from None


def lines(question: QuestionResult) -> Iterator[str]:
    """Return a question's checks for a terminal, in the current language, and the answers that a
    person will read.
    """
    checks = question.checks
    if not checks:
        yield question.title
    elif all(kind_of(check.fault) is Kind.UNANSWERED for check in checks):
        yield f"{question.title}: {UNANSWERED.in_()}"
    else:
        yield f"{question.title}: {describe_pass_count(sum(check.holds for check in checks), len(checks))}"
        for check in checks:
            if not check.holds:
                sign = "?" if kind_of(check.fault) is Kind.NOT_CHECKED else "✗"
                message = append_hint(f"{check.answer} {check.fault}", check.hint)
                yield f"  {sign} {check.label}: {message}"
                yield from (indent(item.text(), "    ") for item in check.data)
    for answer in question.manual:
        text = " ".join(answer.answer.split())
        preview = text if len(text) <= PREVIEW_LENGTH else f"{text[:PREVIEW_LENGTH]}…"
        if text:
            status = Words(f"a person will read “{preview}”", f"由人工批阅：“{preview}”")
        else:
            status = Words("no written answer yet", "还没有文字回答")
        yield f"  {answer.id}: {status.in_()}"
