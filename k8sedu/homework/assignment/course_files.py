"""Recognize the files that students must not get: an assignment's source, and what k8sedu reads or
keeps for a course. They are recognized by their content, because a copy can have any name.

>>> describe_private(b"student,name,points,max,status"), describe_private(b"station,mm")
('has grades', '')
>>> lists_people(b"Name;E-Mail"), lists_people(b"station;mm")
(True, False)
"""

import bz2
import gzip
import io
import lzma
import re
import zlib
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from k8sedu.homework.submissions.class_columns import EMAILS, IDENTIFIERS, LOGINS, NUMBERS
from k8sedu.outputs.kinds import member, members

PRIVATE_CONTENT = {
    "has solutions or hidden tests": re.compile(
        rb"BEGIN (?:SOLUTION|HIDDEN TESTS|MARK SCHEME|QUESTION)"
        # An answer in Markdown or in a notebook needs no markers.
        rb'|^```\w+ +[\w-]+,? +[\d.]+\b|"nbgrader": ?\{',
        re.MULTILINE,
    ),
    "is a course's secret": re.compile(rb"\A[0-9a-f]{64}\s*\Z"),
    "has grades": re.compile(
        rb"\A.{0,99}\bstudent\b.{0,99}\bpoints\W+max\W+(?:status|comment)\b"
        rb'|<meta name="k8sedu-submission"|<h1>Similarity</h1>|"extra_data": \{\s*"assignment"'
    ),
}
"""What a file is, as the end of a sentence → a pattern for its content."""
PRIVATE_NAMES = re.compile(
    r"\..*|.*\.(?:results|released|pictures|secret|report\.html)|_record\.sqlite.*|_superseded"
    r"|.*_variants\.diff|.*_misconceptions\.py|__pycache__|__MACOSX|.*\.pyc"
)
"""Matches the names of a course's own files and folders, of what tools leave behind, and of hidden
files such as `.env`, which may have passwords.
"""
COLLECTED = "_collected.json"
STUDENTS_NOTEBOOK = re.compile(rb'"edition": ?"|STUDENT, SEED[\w, ]* = \\"(?!reference\\")')
PERSONAL_COLUMNS = frozenset(
    {"student", "student_id", *EMAILS, *IDENTIFIERS, *LOGINS, *NUMBERS}
) - {"number", "nummer", "numéro", "número", "numero", "编号", "編號"}
EMAIL_CELL = re.compile(r'[,;\t>]"?[\w.+-]+@[\w-]+\.\w|^"?[\w.+-]+@[\w-]+\.\w', re.MULTILINE)
MAX_MEMBERS = 200
"""The number of files that are read in an archive."""
MAX_UNPACKED_BYTES = 50_000_000


def describe_private(content: bytes) -> str:
    """Return why students must never get a file, or an empty string if they may."""
    for text in _list_texts(content):
        for description, pattern in PRIVATE_CONTENT.items():
            if pattern.search(text):
                return description
    return ""


def lists_people(content: bytes) -> bool:
    """Return True if a file looks like a class list or a platform's table of grades. The data for
    an exercise can look the same.
    """
    for data in _list_texts(content):
        text = data[:100_000].decode(errors="replace").removeprefix("\ufeff").casefold()
        header = text.removeprefix("sep=;").strip().partition("\n")[0]
        columns = {column.strip(' "\r\ufffd') for column in re.split(r"[,;\t]", header)}
        if not PERSONAL_COLUMNS.isdisjoint(columns) or EMAIL_CELL.search(text):
            return True
    return False


def _list_texts(content: bytes, *, depth: int = 2) -> Iterator[bytes]:
    """Yield the text of a file, or of each file in an archive. A workbook's cells become a row."""
    for open_compressed in (gzip.open, bz2.open, lzma.open):
        with suppress(OSError, EOFError, zlib.error, lzma.LZMAError):  # it has another format
            content = open_compressed(io.BytesIO(content)).read(MAX_UNPACKED_BYTES)
    names = members(content)[:MAX_MEMBERS] if depth else []
    if not names:
        yield content.replace(b"\0", b"")  # as in UTF-16
    for name in names:
        data = member(content, name)
        if name.startswith("xl/") or name == "content.xml":
            data = re.sub(rb"(?:<[^>]*>\s*)+", b",", data)
        yield from _list_texts(data, depth=depth - 1)


def is_course_folder(folder: Path, names: list[str]) -> bool:
    """Return True if a folder with these files has notebooks that were released or submitted."""
    notebooks = (folder / name for name in names if name.endswith(".ipynb"))
    return COLLECTED in names or any(
        path.is_file() and STUDENTS_NOTEBOOK.search(path.read_bytes()) for path in notebooks
    )
