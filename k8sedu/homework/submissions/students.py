"""The students of a class, and how to find one by any name that a platform uses.

A class list identifies a student in several ways: by a number, a login, an email address, or a full
name. A download uses one of these, but first and last name may be swapped, macOS may have
decomposed accents, and a spreadsheet may have removed leading zeros. `Directory` finds the matching
student, or none if several could match.

>>> ada, bob = Student("00123456", "Ada Lovelace", "ada@example.org"), Student("bob")
>>> people = Directory([ada, bob])
>>> [
...     people.find(name) == ada
...     for name in ("123456", "lovelaceada", "Ada Lovelace", "ada@example.org", "ada")
... ]
[True, True, True, True, True]
>>> people.find("eve")
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple
from unicodedata import combining, normalize

from k8sedu.errors import K8sEduError
from k8sedu.text.spelling import fold_word

EVERYONE = "everyone"
"""The student name in a notebook that is the same for the whole class."""

ACCOUNTS = ("Canvas", "Moodle", "GitHub")
"""Platforms with their own account numbers or usernames. These may be another student's university
number or login, so they are never used as one.
"""

_PLAIN_SPELLINGS = str.maketrans(
    {"ø": "o", "ł": "l", "đ": "d", "ð": "d", "þ": "th", "æ": "ae", "œ": "oe", "ı": "i"}
)
_TWO_LETTER_SPELLINGS = str.maketrans({"ä": "ae", "ö": "oe", "ü": "ue", "ø": "oe", "å": "aa"})

NAME = re.compile(r"[^\W_][\w.@+ -]{0,99}")
DEVICE = re.compile(r"(?i)(con|prn|aux|nul|com[0-9]|lpt[0-9])(?=\.|$)")
"""Names that Windows reserves for devices, in any letter case and with any extension. No file can
have such a name.
"""


class RosterError(K8sEduError, ValueError):
    """A class list or a folder of submissions that cannot be read."""


class Student(NamedTuple):
    """A student: the id, which is also used in file names, and other data from the class list."""

    id: str
    name: str = ""
    email: str = ""
    due: str = ""
    """This student's own deadline; empty if the deadline of the class applies."""
    others: Mapping[str, str] = {}
    """Other names that platforms use for the student: column name → value."""
    submitted: str = ""
    """The submission time, if the platform's export contains it."""
    is_draft: bool = False
    """True if the platform says that the student has uploaded a file, but not submitted it."""
    group: str = ""
    """The group with which the student submits, according to Moodle's grading worksheet."""


def check_student_id(name: str) -> str:
    """Check a student's id, which must be valid as a file name.

    >>> check_student_id("ada@example.org")
    'ada@example.org'
    >>> check_student_id("../ada")
    Traceback (most recent call last):
    RosterError: the student's id is '../ada', expected a letter or a digit, then letters, ...

    Raises:
        RosterError: it is not valid.
    """
    if not NAME.fullmatch(name) or name != name.strip():
        raise RosterError(
            f"the student's id is {name[:60]!r}, expected a letter or a digit, then letters, digits,"
            " spaces or any of _ . @ + -"
        )
    return name


def place_name(student: str) -> str:
    """Return the name of a student's folder or file, valid on any system.

    >>> place_name("ada"), place_name("Con"), place_name("aux.li")
    ('ada', 'Con_', 'aux_.li')

    Raises:
        RosterError: the student's id is not valid as a file name.
    """
    checked_id = check_student_id(student)
    return DEVICE.sub(r"\1_", checked_id, count=1) if DEVICE.match(student) else checked_id


def file_name(name: str) -> str:
    """Create a student's id from any name, replacing characters that are not valid.

    >>> file_name("@me!")
    'x@me_'
    """
    if NAME.fullmatch(name) and name == name.strip():
        return name
    cleaned = re.sub(r"[^\w.@+ -]", "_", normalize("NFC", name)).strip()[:90].strip()
    return cleaned if NAME.fullmatch(cleaned) else f"x{cleaned}"


def label_student(student_id: str, students: Iterable[Student]) -> str:
    """Return an id for people to read, followed by the name unless the id already contains it.

    >>> [
    ...     label_student(one, [Student("0042", "Ada Lovelace"), Student("bob", "Bob Noyce")])
    ...     for one in ("0042", "bob", "eve")
    ... ]
    ['0042 (Ada Lovelace)', 'bob', 'eve']
    """
    name = next((student.name for student in students if student.id == student_id), "")
    return (
        f"{student_id} ({name})"
        if name and fold_word(student_id) not in fold_word(name)
        else student_id
    )


class Directory:
    """Finds the students of a class by any of their names. A reliable match takes precedence over
    one that could be another student.
    """

    def __init__(self, students: Iterable[Student]) -> None:
        self._levels: list[dict[str, set[str]]] = [{} for _ in range(5)]
        """For each level of `_list_names_by_level`: a name → the ids of its students."""
        self._students = {student.id: student for student in students}
        for student in self._students.values():
            for level, names in enumerate(_list_names_by_level(student)):
                for name in filter(None, names):
                    self._levels[level].setdefault(name, set()).add(student.id)

    def find(self, name: str) -> Student | None:
        """Return the student with this name, or None if no student or several students match."""
        matches = self.all_called(name)
        return matches[0] if len(matches) == 1 else None

    def find_same_student(self, student: Student | None) -> Student | None:
        """Find a student from another list of the same class, using any data that both lists
        contain.
        """
        if student is None:
            return None
        accounts = (
            f"{platform} {number}"
            for platform, number in student.others.items()
            if platform in ACCOUNTS
        )
        ids = (value for name, value in student.others.items() if name not in ACCOUNTS)
        for key in (*accounts, *ids, student.email, student.name):
            if key and (match := self.find(key)):
                return match
        return None

    def all_called(self, name: str) -> list[Student]:
        """Return all students who match a name at the most reliable level that has a match."""
        orders = list(rotate_words(name))
        keys_by_level = (
            [_normalize_name(name)],
            [strip_leading_zeros(name)],
            map(fold_word, orders),
            map(plain_letters, orders),
            map(two_letters, orders),
        )
        for index, keys in zip(self._levels, keys_by_level, strict=True):
            matches = set().union(*(index.get(key, ()) for key in keys))
            if matches:
                return [self._students[student] for student in sorted(matches)]
        return []


def _normalize_name(name: str) -> str:
    return normalize("NFC", name).casefold().strip()


def _list_names_by_level(student: Student) -> Iterator[list[str]]:
    """Yield the names at each level: unchanged, numbers without leading zeros, names in any order,
    names without accents, and names with ue for ü.
    """
    accounts = [
        f"{platform} {number}"
        for platform, number in student.others.items()
        if platform in ACCOUNTS
    ]
    ids = [
        student.id,
        student.email,
        *(value for name, value in student.others.items() if name not in ACCOUNTS),
    ]
    yield [_normalize_name(name) for name in (*ids, *accounts) if name]
    yield [strip_leading_zeros(name) for name in ids]
    orders = list(rotate_words(student.name))
    yield [fold_word(name) for name in (*orders, student.id, student.email.partition("@")[0])]
    yield [plain_letters(name) for name in orders]
    yield [two_letters(name) for name in orders]


def rotate_words(name: str) -> Iterator[str]:
    """Yield both `Ada Lovelace` and `Lovelace Ada`, because no platform says which name is the last
    name.
    """
    words = re.split(r"[,_\s]+", name.strip(" ,_"))
    yield from (" ".join(words[start:] + words[:start]) for start in range(len(words)))


def strip_leading_zeros(name: str) -> str:
    """Return a number without leading zeros, as a spreadsheet saves it; empty if it is not a
    number.

    >>> (
    ...     strip_leading_zeros("00123456"),
    ...     strip_leading_zeros("123456.0"),
    ...     strip_leading_zeros("ada01"),
    ... )
    ('123456', '123456', '')
    """
    digits = name.strip().removeprefix("'").removesuffix(".0")
    if not digits.isdecimal():
        return ""
    return digits.lstrip("0") or "0"


def plain_letters(name: str) -> str:
    """Return a name for comparison, without accents.

    >>> plain_letters("Søren Żak"), plain_letters("Łukasz")
    ('sorenzak', 'lukasz')
    """
    decomposed = normalize("NFD", name.casefold().translate(_PLAIN_SPELLINGS))
    return fold_word("".join(letter for letter in decomposed if not combining(letter)))


def two_letters(name: str) -> str:
    """Return a name for comparison in which a letter such as ü is written as two letters.

    >>> two_letters("Jürgen Groß") == two_letters("Juergen Gross")
    True
    """
    return plain_letters(normalize("NFC", name).casefold().translate(_TWO_LETTER_SPELLINGS))


def restore_leading_zeros(
    students: Iterable[Student], notebook_ids: Iterable[str]
) -> tuple[Student, ...]:
    """Restore the leading zeros that a spreadsheet removed from ids, if a notebook still has them.

    >>> restore_leading_zeros([Student("123456", "Zoe")], ["00123456"])[0].id
    '00123456'
    """
    padded_ids = {
        strip_leading_zeros(name): name
        for name in notebook_ids
        if name.startswith("0") and strip_leading_zeros(name)
    }
    return tuple(
        student._replace(id=padded_ids.get(student.id, student.id)) for student in students
    )
