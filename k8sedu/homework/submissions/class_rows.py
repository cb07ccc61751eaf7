"""Read one row of a class list, and return the student, or the reason why the row does not contain
a student.

A student's id is the first of these that the row contains: the column `student`, a student number,
a login, or an email address. A row with an id is a student, whatever its name, unless its role or
its login shows that the person teaches the course. Rows without one are skipped if they contain a
total, the possible points, or a remark below the students.

Source: instructure/canvas-lms, lib/gradebook_exporter.rb; Moodle's language packs; Gradescope,
"Adding students".
"""

import re
from collections.abc import Sequence
from decimal import Decimal
from html import unescape
from unicodedata import decimal, normalize

from k8sedu.homework.submissions.students import (
    RosterError,
    Student,
    check_student_id,
)
from k8sedu.homework.submissions.times import has_written_time
from k8sedu.homework.tables.written_tables import as_written
from k8sedu.text.csv_tables import Row, is_sum
from k8sedu.text.spelling import fold_word

CANVAS_HEADINGS = frozenset({"", "pointspossible"})
"""The first cells of the rows that Canvas puts above the students."""
PREVIEW = "_previewuser"
"""Suffix of the login with which a teacher views a Blackboard course as a student."""
_STAFF = re.compile(
    r"\b(?:ta|(?:co-?)?instructor|teacher|teaching"
    r" assistant|grader|reader|observer|designer|manager|owner|trainer|dozent|tutor|tuteur|"
    r"enseignante?|profesora?|docente|professore?|docent)(?:in|/in|\*in|:in)?\b|教师|教師|助教|老师|老師",
    re.IGNORECASE,
)
_LEARNER = re.compile(
    r"student|learner|teilnehmer|étudiant|estudiante|studente|aluno|学生|學生", re.IGNORECASE
)
SHORTENED = re.compile(r"\d([.,]\d+)?[eE][+]?0?\d{2}|\d{15}00+")
"""Matches a long number that a spreadsheet has shortened to at most 15 digits."""
_MONTH = "(?:Jan|Feb|Mar|Mär|Mrz|Apr|May|Mai|Jun|Jul|Aug|Sep|Oct|Okt|Nov|Dec|Dez)"
DATE = re.compile(
    rf"\d{{4}}-\d\d-\d\d(?: .*)?|\d{{1,2}}(?:-|\. ?){_MONTH}|{_MONTH}[-"
    r" ]\d\d|(?:\d{4}年)?\d{1,2}月(?:\d{1,2}日)?|"
    r"\d{1,2}/\d{1,2}/(?:\d\d){1,2}|\d{1,2}\.\d{1,2}\.(?:19|20)\d\d"
)
"""Matches a date that a spreadsheet has created from an id such as 3-4."""
TIME = re.compile(r"\d{1,2}:\d\d(?::\d\d)?(?: [AP]M)?")
FAULT = re.compile(r"#[A-ZÜ/]+[0-9]?[!?]|#N/A|#NV")
"""Matches the text that a spreadsheet shows for a failed formula."""
PARTICIPANT = re.compile(
    r"(?:particip[^\W\d]*|partecipante|teilnehmer(?:/?in)?|deelnemer|参与[者人]|參與者|参加者)"
    r" ?(\d+)",
    re.IGNORECASE,
)
"""Matches Moodle's own number for a student."""
DRAFT = re.compile(
    "draft|entwurf|brouillon|borrador|bozza|rascunho|trabalho em curso|kladwerk|concept|草稿",
    re.IGNORECASE,
)
"""Matches Moodle's status of a file that a student has uploaded, but not submitted."""
MISSING = frozenset({"-", "–", "—", "N/A", "n/a", "#N/A", "#NV", "<NA>", "NaN"})
"""Placeholders for a missing id. Letters alone are not included, because they could be a login."""
_COUNT = re.compile(
    r"(?:count|number of students|students|anzahl|teilnehmer|nombre"
    r" d'étudiants|总人数|學生人數)\W*\d*|共\s*\d+\s*人.*",
    re.IGNORECASE,
)
"""Matches the label next to a total number of students."""
_TOTAL_START = re.compile(r"=|\d{1,4}(?!\d)")
"""Matches the start of a number that may be a total of students or points, or the start of a
formula for a total.
"""
EMPTY = "nobody"
"""The reason for skipping a row that needs no note."""


def convert_canvas_row(row: Row) -> Row:
    """Return a row of Canvas's gradebook with the column names of a class list.

    Canvas's import finds students by their account number, so the row keeps it.
    """
    return {
        "student": "",
        "account id": row["id"],
        "name": row["student"],
        "first name": row["first name"],
        "last name": row["last name"],
        "number": row["sis user id"],
        "account": row["sis login id"],
    }


def _is_from_canvas(row: Row) -> bool:
    """Return True for a result of `convert_canvas_row`."""
    return "account id" in row


def has_generated_login(row: Row) -> bool:
    """Return True if a row has the ids that Canvas gives the account behind its Student View: a
    random login, and no student number. Its name depends on the language.
    """
    is_random = re.fullmatch(r"[0-9a-f]{40}", row.get("account", "")) is not None
    return _is_from_canvas(row) and is_random and not row["number"]


def list_ids(row: Row) -> list[str]:
    """Return the distinct cells of a row that could identify a student."""
    columns = ("student", "number", "account", "email", "identifier", "account id")
    cells = dict.fromkeys(row.get(column, "") for column in columns)
    return [cell for cell in cells if cell and cell not in MISSING]


def find_skip_reason(row: Row) -> str:
    """Return why a row is skipped, such as a missing student or a person who does not hand in.
    Return an empty string for a student.
    """
    account = row.get("account", "")
    if _is_from_canvas(row) and not list_ids(row):
        if fold_word(full_name(row)) in CANVAS_HEADINGS:
            return EMPTY
        return f"{full_name(row)!r} has no number in Canvas and was skipped"
    role = row.get("role", "")
    if role and all(_STAFF.search(part) and not _LEARNER.search(part) for part in role.split(",")):
        return f"{full_name(row) or row['email']!r} has the role {role!r} and was skipped"
    if account.endswith(PREVIEW):
        return f"{account!r} is a teacher's view of the course and was skipped"
    cells = [
        value for name, value in row.items() if value and name != "role" and value not in MISSING
    ]
    return "" if cells else EMPTY


def is_count(cells: Sequence[str]) -> bool:
    """Return True if the cells of a row are a total or a count of the others.

    A student may be called Sum, but a student number is too long for a count.

    >>> (
    ...     is_count(["Total", "12"]),
    ...     is_count(["Sum", "Ada", "12"]),
    ...     is_count(["Sum Wong", "00123456"]),
    ...     is_count(["共12人"]),
    ... )
    (True, False, False, True)
    """
    labels = [cell for cell in cells if is_sum(cell) or _COUNT.fullmatch(cell)]
    return bool(labels) and all(cell in labels or _TOTAL_START.match(cell) for cell in cells)


def parse_student(row: Row, where: str) -> Student:
    """Create a student from a row of the class list.

    Raises:
        RosterError: the row has no valid id.
    """
    number = plain_id(row.get("number", ""))
    account = plain_id(row.get("account", ""))
    email = row.get("email", "")
    participant = PARTICIPANT.fullmatch(row.get("identifier", ""))
    if _is_from_canvas(row):
        _expect_id(row["account id"], where)
        student_id = _expect_id(account or number or row["account id"], where)
        other_ids = {"SIS User ID": number, "SIS Login ID": account, "Canvas": row["account id"]}
    else:  # Moodle's own number is an id only if grading is anonymous
        candidates = (plain_id(row["student"]), number, account, email if "@" in email else "")
        student_id = next(
            (name for name in candidates if name and not PARTICIPANT.fullmatch(name)), ""
        )
        if not student_id and participant:
            student_id = f"Participant {participant[1]}"
        student_id = _expect_id(student_id, where)
        other_ids = {
            "number": number,
            "account": account,
            "Moodle": participant[1] if participant else "",
            "Canvas": row["canvas user id"],
        }
    other_ids["GitHub"] = row.get("github", "").removeprefix("@")
    present_ids = {name: value for name, value in other_ids.items() if value}
    # A date in Moodle's status is always that of an extension.
    extension = row["status"] if participant and has_written_time(row["status"]) else ""
    override = row["override"] if has_written_time(row.get("override", "")) else ""
    due = row.get("due", "") or extension or override  # Moodle's own precedence
    return Student(
        id=student_id,
        name=full_name(row),
        email=email,
        due=due,
        others=present_ids,
        submitted=row.get("handed in", ""),
        is_draft=bool(participant and DRAFT.match(row["status"])),
        group=row.get("group", ""),
    )


def _expect_id(student_id: str, where: str) -> str:
    """Raise an error if an id is damaged or missing.

    Raises:
        RosterError: a spreadsheet has changed the id, the id is not valid as a file name, or the
            row has no id.
    """
    if not student_id:
        raise RosterError(
            f"{where} has no student number, login or email address; each student needs one of"
            " these"
        )
    if SHORTENED.fullmatch(student_id):
        raise RosterError(
            f"{where}: a spreadsheet has shortened a student's number to {student_id!r}; format that"
            " column as text"
        )
    if DATE.fullmatch(student_id):
        raise RosterError(
            f"{where}: a spreadsheet has converted a student's id to the date {student_id!r}; format"
            " that column as text"
        )
    if FAULT.fullmatch(student_id):
        raise RosterError(
            f"{where}: a formula has failed and shows {student_id!r}, expected a student's number,"
            " login or email address"
        )
    if student_id.startswith("="):
        advice = "not its result; open the file in a spreadsheet and save it again"
        raise RosterError(f"{where}: a student's id is the formula {student_id[:60]!r}, {advice}")
    try:
        return check_student_id(student_id)
    except RosterError as error:
        raise RosterError(f"{where}: {error}") from None


def plain_id(cell: str) -> str:
    """Return the original id if a spreadsheet has converted it to a number. An id that has lost
    digits is returned unchanged, and rejected later.

    >>> [
    ...     plain_id(cell)
    ...     for cell in (
    ...         "'0012",
    ...         "20261234,00",
    ...         "2.0261234E+07",
    ...         "20.261.234",
    ...         "２０２６",
    ...         "N/A",
    ...         "#0012",
    ...         "2.02612E+11",
    ...     )
    ... ]
    ['0012', '20261234', '20261234', '20261234', '2026', '', '0012', '2.02612E+11']
    """
    with_ascii_digits = "".join(str(decimal(letter, letter)) for letter in normalize("NFKC", cell))
    text = with_ascii_digits.removeprefix("'").strip()
    if text in MISSING:
        return ""
    # Brightspace writes ids as #0012. A failed formula, such as #REF!, keeps its sign.
    text = re.sub(r"^#(?=\w)(?![A-Z/0-9]+[!?])", "", text)
    if re.fullmatch(r"\d{1,3}([.,'’]\d{3})+", text) or "\xa0" in cell or "\u202f" in cell:
        text = re.sub(r"(?<=\d)[.,'’ ](?=\d)", "", text)  # remove thousands separators
    # Scientific notation has lost no digit if it has as many decimals as its exponent says.
    if (shortened := SHORTENED.fullmatch(text)) and len(shortened[1] or "") > int(text[-2:]):
        text = str(int(Decimal(text.replace(",", "."))))
    return re.sub(r"^(\d+)[.,]00?$", r"\1", text)


def full_name(row: Row) -> str:
    """Return first and last name, in the order that is usual in their language."""
    name, first, last = (
        _clean_name(row.get(key, "")) for key in ("name", "first name", "last name")
    )
    # Next to a column for first names, as in German lists, "Name" means the last name.
    if name and first and not last and first not in name:
        last = name
        name = ""
    if name or not (first or last):
        return name
    is_chinese = all("\u4e00" <= letter <= "\u9fff" for letter in first + last)
    return f"{last}{first}" if is_chinese else f"{first} {last}".strip()


def _clean_name(cell: str) -> str:
    """Return a name with single spaces and without HTML characters; empty if a formula has
    failed.
    """
    return "" if FAULT.fullmatch(cell) else " ".join(unescape(as_written(cell)).split())
