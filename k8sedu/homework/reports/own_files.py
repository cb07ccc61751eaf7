"""The kinds of files that the homework commands write; see `k8sedu/outputs/kinds.py`.

A platform's download and our upload have the same form, so their content distinguishes them.
"""

import csv
import io
import re
from collections.abc import Callable, Collection, Sequence
from pathlib import Path

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.record.facts import Total
from k8sedu.homework.record.store import Store
from k8sedu.homework.tables.written_tables import escape_formula
from k8sedu.outputs.kinds import PAGE, Kind, form, member, members
from k8sedu.text.decoding import decode_unicode

SCORES = re.compile(r"[\w-]+: -?[\d.]+/[\d.]+")
"""Matches the start of the line that an export gives each student."""


def _is_draft(data: bytes) -> bool:
    try:
        return not drafts.is_edited(nb.parse(data).data)
    except K8sEduError, AttributeError, KeyError, TypeError:
        return False


def _has_columns(data: bytes, *names: str) -> bool:
    """Return whether a table begins with a row that has these names, in any format."""
    if members(data):  # an .xlsx file is a ZIP archive
        text = member(data, "xl/sharedStrings.xml") + member(data, "xl/worksheets/sheet1.xml")
        return all(f">{name}<".encode() in text for name in names)
    # Remove the zero bytes of UTF-16, and the line that tells Excel the separator.
    header = data[:4096].replace(b"\0", b"").removeprefix(b"sep=;").strip().split(b"\n")[0]
    return {name.encode() for name in names} <= set(re.findall(rb"\w+", header))


def _make_archive_test(has_form: Callable[[str, bytes], bool]) -> Callable[[bytes], bool]:
    def test(data: bytes) -> bool:
        names = members(data)
        return bool(names) and all(has_form(name, member(data, name)) for name in names)

    return test


def _is_released(name: str, data: bytes) -> bool:
    """Return whether a member of an archive is a notebook that we have released for Moodle.

    Moodle's download has the same names, but students have run or changed its notebooks.
    """
    if name.endswith(".zip"):
        data = member(data, f"{Path(name).stem}.ipynb")
    return "_assignsubmission_file/" in name and is_untouched(data)


def is_untouched(data: bytes) -> bool:
    """Return whether a file is a student's notebook in which nobody has answered or run a cell."""
    try:
        notebook = nb.parse(data)
    except K8sEduError:
        return False
    if "student" not in notebook.homework:
        return False
    for cell, raw in zip(notebook.cells, notebook.data["cells"], strict=True):
        if not cell.is_picture and raw.get("outputs"):
            return False
        if cell.solution and nb.metadata_of(raw).get("checksum") != nb.checksum(cell):
            return False
    return True


def _is_feedback(name: str, data: bytes) -> bool:
    """Return whether a file is our page, an archive of it, or a notebook without code cells."""
    if name.lower().endswith(".zip"):
        return members(data) == ["feedback.html"]
    return PAGE.has_form(data) or (b'"cell_type"' in data and b'"cell_type": "code"' not in data)


TABLES = (".csv", ".xlsx")
DRAFT = Kind("a notebook", _is_draft, guards_edits=False)
"""It has its own checksum, which stays right when Jupyter only runs and saves the notebook."""
VARIANT = Kind("a variant", lambda _: False, suffixes=(".ipynb",))
"""A variant is meant to be edited, so its form says nothing."""
PART = Kind("a part of an assignment", lambda _: False)
"""A teacher may have corrected it, so only its checksum shows that it can be replaced."""
ANSWERS = Kind(
    "a table of answers",
    lambda data: _has_columns(data, "question", "points", "comment"),
    guards_edits=False,
    suffixes=TABLES,
)
"""The points that a grader has typed are kept under another name."""
DRAWING = Kind("a drawing", lambda _: True)
"""A student's picture or code has any form, but its name and its folder are ours."""
GRADESCOPE = Kind("a result", form(rb'\{\n "score": ', rb'"extra_data": \{\n  "assignment"'))
AUTOGRADER = Kind(
    "an autograder",
    lambda data: {"run_autograder", "k8sedu/__init__.py"} <= set(members(data)),
    suffixes=(".zip",),
)
NOTEBOOKS_ARCHIVE = Kind("an archive of notebooks", _make_archive_test(_is_released))
FEEDBACK_ARCHIVE = Kind("an archive of feedback", _make_archive_test(_is_feedback))
GRADES = Kind(
    "a table of grades",
    lambda data: _has_columns(data, "student", "points", "max", "status"),
    guards_edits=False,
    suffixes=TABLES,
)
"""A table that was changed is kept under another name."""


def make_export_kind(rows: Sequence[Sequence[str]], store: Store) -> Kind:
    """Return the kind of a platform's table with these rows. An earlier export differs from it only
    in its comments, and in marks that the results once had.
    """

    def has_form(data: bytes) -> bool:
        old = _read_rows(data)
        new = [[str(escape_formula(cell)) for cell in row] for row in rows]
        marks = _list_past_points(store)
        if len(old) < 2 or old[0] != new[0]:
            return False
        return all(any(_is_earlier_version(row, other, marks) for other in new) for row in old[1:])

    # Blackboard calls its table with tabs .xls.
    return Kind("an export", has_form, suffixes=(*TABLES, ".tsv", ".xls"))


def _read_rows(data: bytes) -> list[list[str]]:
    try:
        text = decode_unicode(data, "the table")
        separator = "\t" if "\t" in text.partition("\n")[0] else ","
        return list(csv.reader(io.StringIO(text), delimiter=separator))
    except K8sEduError, csv.Error:
        return []


def _list_past_points(store: Store) -> set[float]:
    facts = store.facts
    marks = {total.points for total in facts.select(Total, *facts.graded_students())}
    for latest in store.readable():
        for result in (latest, *store.migrated_history(latest.student)):
            marks |= {result.points, round(result.raw + result.extra, 2)}
    return marks


def _is_earlier_version(old: Sequence[str], new: Sequence[str], marks: Collection[float]) -> bool:
    if len(old) != len(new):
        return False
    return all(
        before == after or SCORES.search(before) or _parse_number(before) in marks
        for before, after in zip(old, new, strict=True)
    )


def _parse_number(cell: str) -> float | None:
    try:
        return float(cell.replace(",", "."))
    except ValueError:
        return None
