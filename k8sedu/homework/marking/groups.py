"""Groups that hand in together. All members share one submission and its marks, except for marks
that a person changes for one student.

Gradescope's download includes the groups. For the other platforms, provide a table as
`--groups FILE`, with a student and a group in each row. Canvas and Blackboard export such a table,
Moodle's list of participants works, too, or you can write it yourself. You must name it explicitly,
because the groups in a class list may be for something else, such as a room.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path

from k8sedu.homework.marking.results import Result
from k8sedu.homework.submissions.class_columns import COLUMNS, GROUP, GROUP_HEADERS
from k8sedu.homework.submissions.class_list import open_class_table
from k8sedu.homework.submissions.students import Directory, RosterError, Student
from k8sedu.homework.submissions.worksheet import read_worksheet
from k8sedu.homework.tables.saved_tables import read_saved
from k8sedu.text.csv_tables import CellError, Table, TableError, is_sum
from k8sedu.text.decoding import TextInputError
from k8sedu.text.spelling import fold_word

_NON_IDENTIFYING_COLUMNS = ("due", "role", "identifier", "handed in", "status")
STUDENT_COLUMNS = tuple(
    column._replace(is_needed=False)
    for column in COLUMNS
    if column.name not in _NON_IDENTIFYING_COLUMNS
)
NO_GROUP_LABELS = frozenset(
    {"", "-", "no groups", "keine gruppen", "aucun groupe", "sin grupos", "没有小组"}
)

type Groups = Mapping[str, tuple[str, ...]]
"""The group's name → the ids of its students."""


def read_groups(
    path: Path, students: Sequence[Student], *, note: Callable[[str], None] = lambda _: None
) -> dict[str, tuple[str, ...]]:
    """Return the groups in a table. Without a class list, the students in the table are the class.
    `note` is called with everything that had to be guessed, such as the encoding.

    Raises:
        RosterError: no column has the group, a row does not name a student of the class, or a
            student is in two groups.
    """
    try:
        saved_table = read_saved(path, (GROUP, *STUDENT_COLUMNS))
        if worksheet := read_worksheet(saved_table):
            saved_table = saved_table._replace(text=worksheet.translate())
        table = Table(saved_table.lines, (GROUP, *STUDENT_COLUMNS), where=path.name, least=1)
    except (TableError, TextInputError) as error:
        raise RosterError(str(error)) from None
    for guess in saved_table.notes:
        note(guess)
    directory = Directory(students)
    seen_ids = set()
    previous_group = ""
    groups: dict[str, list[str]] = defaultdict(list)
    first_header = fold_word(next(filter(None, table.header)))
    # If the group is the first column, its name may be only in the row of its first member.
    is_group_first = first_header in map(fold_word, (GROUP.name, *GROUP_HEADERS))
    for line, row in table:
        if isinstance(row, CellError):
            raise RosterError(f"{path.name}, line {line}: {row}")
        names = [name for key, name in row.items() if key != GROUP.name and name]
        names.append(f"{row['first name']} {row['last name']}".strip())
        group = _normalize_group_name(row["group"])
        if not group and is_group_first:
            group = previous_group
        previous_group = group
        if group.casefold() in NO_GROUP_LABELS or is_sum(next(filter(None, names), "")):
            continue
        student = (
            next(filter(None, map(directory.find, names)), None) if students else Student(names[0])
        )
        if student is None or student.id in seen_ids:
            problem = (
                f"{names[0]!r} is in two groups"
                if student
                else f"no student of the class is called {names[0]!r}"
            )
            raise RosterError(
                f"{path.name}, line {line}: {problem}; list only students of the class, each in one"
                " group"
            )
        seen_ids.add(student.id)
        first_spelling = next(
            (name for name in groups if name.casefold() == group.casefold()), group
        )
        groups[first_spelling].append(student.id)
    _expect_one_group_per_row(path, groups)
    return {name: tuple(members) for name, members in groups.items()}


def groups_in(class_list: Path, students: Sequence[Student]) -> dict[str, tuple[str, ...]]:
    """Return the groups in a class list. The result is empty if the list has no groups, or several
    groups for one student.
    """
    try:
        return read_groups(class_list, students)
    except RosterError:
        return {}


def has_group_column(class_list: Path | None) -> bool:
    """Return True if a class list has a column for groups. Moodle's grading worksheet has one
    exactly if students submit in groups.
    """
    if class_list is None:
        return False
    _, table = open_class_table(class_list)
    group_headers = set(map(fold_word, (GROUP.name, *GROUP_HEADERS)))
    return not group_headers.isdisjoint(map(fold_word, table.header))


def _normalize_group_name(group: str) -> str:
    """Return a group's name without a spreadsheet's changes, such as 1.0 instead of 1."""
    return re.sub(r"^(\d+)[.,]0$", r"\1", " ".join(group.split()))


def _expect_one_group_per_row(path: Path, groups: Iterable[str]) -> None:
    """Check that each row has one group, because Moodle writes all of a student's groups into one
    field.

    Raises:
        RosterError: there is no group, or two groups share a part of their names.
    """
    field_by_group: dict[str, str] = {}
    for name in groups:
        for part in map(str.strip, name.split(",")):
            if other := field_by_group.get(part):
                raise RosterError(
                    f"{path.name} lists the group {part!r} in {other!r} and in {name!r}; list one"
                    " group per row"
                )
            field_by_group[part] = name
    if not field_by_group:
        raise RosterError(
            f"{path.name} assigns no student to a group; each row needs a student and a group"
        )


def one_per_group(results: Iterable[Result]) -> list[Result]:
    """Return one result per group, so that the same answer is read and compared only once."""
    covered_students: set[str] = set()
    unique = []
    for result in results:
        if result.student not in covered_students:
            unique.append(result)
        covered_students.update(result.group)
    return unique
