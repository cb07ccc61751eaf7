r"""A homework notebook as plain data: its cells, their roles, and the regions that students must
not see.

The format is nbgrader's (cell metadata, schema version 3, and its comment markers), so a course can
switch between nbgrader and k8sedu. Notebooks are read as plain JSON, because grading opens hundreds
of them, and validating each against a schema would take longer than running it. Only the fields
that grading needs are checked. Every error is one sentence, for a teaching assistant who has to
handle 300 files.

>>> remove_region(
...     "def f(n):\n    ### BEGIN SOLUTION\n    return n\n    ### END SOLUTION",
...     SOLUTION,
...     stub=CODE_STUB,
... )
'def f(n):\n    # YOUR CODE HERE\n    raise NotImplementedError()'

Source: nbgrader 0.9, docs "Creating assignments", nbgraderformat/v3.py,
preprocessors/clearsolutions.py.
"""

import hashlib
import json
import os
import re
import stat
from collections.abc import Iterator, Mapping
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.notebook_recovery import UnreadableError, as_format_4, recover_json
from k8sedu.language import plural

BYTES_MAX = 40_000_000
"""Maximum size of a submission. Photos of drawings take up to 4 MB each. A notebook above this size
is an accident or an attack.
"""

CELLS_MAX = 1_000

CODE_STUB = "# YOUR CODE HERE\nraise NotImplementedError()"
TEXT_STUB = "YOUR ANSWER HERE"
"""The placeholder for a written answer; this is nbgrader's own text."""
PICTURE_IMPORT = "from k8sedu.homework import picture"

SCHEMA_VERSION = 3

OPEN_FLAGS = os.O_RDONLY | sum(
    getattr(os, name, 0) for name in ("O_NOFOLLOW", "O_NONBLOCK", "O_BINARY")
)
"""Flags for opening a file, as far as the system supports them: links are not followed, opening a
pipe does not block, and Windows does not change line endings.
"""


class NotebookError(K8sEduError, ValueError):
    """A file that is not a homework notebook; the message names the file."""


class Region(NamedTuple):
    """A part of a cell between two marked lines."""

    name: str

    @property
    def begin(self) -> str:
        """Return the marker line at the start of the region."""
        return f"BEGIN {self.name}"

    @property
    def end(self) -> str:
        """Return the marker line at the end of the region."""
        return f"END {self.name}"


SOLUTION = Region("SOLUTION")
HIDDEN = Region("HIDDEN TESTS")
SCHEME = Region("MARK SCHEME")
REGIONS = (SOLUTION, HIDDEN, SCHEME)
"""The regions that a student's version must not contain."""


class Cell(NamedTuple):
    """One cell: its text, and its role according to three nbgrader flags."""

    kind: str
    """`code`, `markdown` or `raw`."""
    source: str
    grade_id: str = ""
    points: float = 0
    grade: bool = False
    solution: bool = False
    locked: bool = False
    purpose: str = ""
    """The cell's role in k8sedu, which nbgrader ignores: `setup` generates a student's parameters,
    `seed` is the line that release fills in.
    """
    group: str = ""
    """The cell's question, if its grade_id does not name it."""
    is_picture: bool = False
    """True if the cell only draws the situation of a question."""
    is_external: bool = False
    """True if students get the cell's code in a file (see `external_cells`)."""
    lab_answer: str = ""
    """In the answer to a `LabQuestion`, the variable that has the script."""
    is_lab: bool = False
    """True if the cell only opens the lab of a question."""

    @property
    def stub(self) -> str:
        """Return what students see in place of the solution."""
        if self.kind != "code":
            return TEXT_STUB
        return "" if self.lab_answer else CODE_STUB

    @property
    def is_trusted(self) -> bool:
        """Return True if the cell has code that students cannot change, and that is not a test."""
        is_fixed = self.locked and not self.grade and not self.solution
        return self.kind == "code" and (self.purpose in ("seed", "setup") or is_fixed)

    @property
    def is_answer(self) -> bool:
        """Return True if the cell is for code that the student writes and that tests judge."""
        return self.solution and not self.grade and self.kind == "code"

    @property
    def is_test(self) -> bool:
        """Return True if the cell contains tests."""
        return self.grade and not self.solution and self.kind == "code"

    @property
    def is_manual(self) -> bool:
        """Return True if the cell is for an answer that is graded by hand."""
        return self.grade and self.solution

    @property
    def question(self) -> str:
        """Return the question that the cell belongs to: `q2` for the grade_id `q2-why`.

        >>> Cell("code", "", "q2-tests").question
        'q2'
        """
        return self.group or self.grade_id.partition("-")[0]


class Notebook(NamedTuple):
    """A notebook: its parsed cells, and the original JSON data."""

    name: str
    cells: tuple[Cell, ...]
    data: Mapping[str, Any]
    digest: str = ""
    """SHA-256 of the file's bytes."""
    content: bytes = b""
    """The file's bytes, which are sent to a worker."""

    @property
    def edition(self) -> str:
        """Return the short hash that identifies an instructor's notebook."""
        return self.digest[:12]

    @property
    def homework(self) -> Mapping[str, Any]:
        """Return the homework's entry in the notebook's metadata: name, student, edition."""
        metadata = _as_mapping(_as_mapping(self.data).get("metadata"))
        section = _as_mapping(metadata.get("k8sedu"))
        return _as_mapping(section.get("homework"))


def read(path: Path, *, bytes_max: int = BYTES_MAX) -> Notebook:
    """Read a notebook from any source.

    Raises:
        NotebookError: the file is not a regular file, is too large, is not JSON, is not a notebook,
            or is not for Python.
    """
    content = read_bytes(path, bytes_max=bytes_max)
    return parse(content, name=path.name)


def read_bytes(path: Path, *, bytes_max: int = BYTES_MAX) -> bytes:
    """Return the bytes of a regular file. Links are not followed, because they could lead to one of
    the grader's files.

    Raises:
        NotebookError: the file does not exist or is too large.
    """
    try:
        # Not every system has O_NOFOLLOW.
        if path.is_symlink():
            raise OSError
        descriptor = os.open(path, OPEN_FLAGS)
    except OSError as error:
        reason = (
            "a symbolic link"
            if path.is_symlink()
            else f"a file that cannot be opened ({error.strerror})"
        )
        raise NotebookError(f"{path.name} is {reason}, expected the notebook file itself") from None
    status = os.fstat(descriptor)
    if not stat.S_ISREG(status.st_mode):
        os.close(descriptor)
        raise NotebookError(f"{path.name} is not a regular file, expected a notebook")
    with os.fdopen(descriptor, "rb") as file:
        if status.st_size > bytes_max:
            size = f"{status.st_size / 1e6:.0f} MB, expected at most {bytes_max / 1e6:.0f} MB"
            raise NotebookError(f"{path.name} is {size}: clear its outputs or shrink its pictures")
        return file.read(bytes_max + 1)


def parse(content: bytes, *, name: str = "notebook") -> Notebook:
    """Return the notebook in these bytes.

    >>> parse(b"", name="ada.ipynb")
    Traceback (most recent call last):
    k8sedu.homework.assignment.notebook.NotebookError: ada.ipynb is empty, expected a
    notebook

    Raises:
        NotebookError: they are not a notebook.
    """
    if not content.strip():
        raise NotebookError(f"{name} is empty, expected a notebook")
    data = _decode_json(content, name)
    _check_notebook(data, name)
    cells = tuple(
        _parse_cell(cell, f"{name}, cell {number}") for number, cell in enumerate(data["cells"], 1)
    )
    return Notebook(name, cells, data, digest=digest_of(content), content=content)


def _decode_json(content: bytes, name: str) -> Any:
    try:
        data = json.loads(content.decode("utf-8-sig"))
    except ValueError, RecursionError:
        try:
            data = recover_json(content, name)
        except UnreadableError as error:
            raise NotebookError(str(error)) from None
    is_format_3 = isinstance(data, dict) and data.get("nbformat") == 3 and data.get("worksheets")
    return as_format_4(data) if is_format_3 else data


def digest_of(content: bytes) -> str:
    """Return the SHA-256 hash that identifies a file, or an empty string if the file is empty."""
    return hashlib.sha256(content).hexdigest() if content else ""


def _check_notebook(data: object, name: str) -> None:
    if (
        not isinstance(data, dict)
        or data.get("nbformat") != 4
        or not isinstance(data.get("cells"), list)
    ):
        raise NotebookError(
            f"{name} is JSON but not in notebook format 4; save it with a current version of"
            " Jupyter"
        )
    if len(data["cells"]) > CELLS_MAX:
        raise NotebookError(
            f"{name} has {plural(len(data['cells']), 'cell')}, expected at most {CELLS_MAX}"
        )
    metadata = _as_mapping(data.get("metadata"))
    language = (
        _as_mapping(metadata.get("language_info")).get("name")
        or _as_mapping(metadata.get("kernelspec")).get("language")
        or "python"
    )
    if str(language).lower() not in ("python", "python3", "ipython"):
        raise NotebookError(
            f"{name} is written for the kernel {str(language)[:40]!r}, expected Python 3"
        )


def _parse_cell(cell: object, cell_name: str) -> Cell:
    data = _as_mapping(cell)
    kind = data.get("cell_type")
    source = data.get("source", "")
    text = "".join(map(str, source)) if isinstance(source, list) else source
    if kind not in ("code", "markdown", "raw") or not isinstance(text, str):
        raise NotebookError(
            f"{cell_name} has the type {str(kind)[:40]!r}, expected code, markdown or raw with a string"
            " as source"
        )
    metadata = _as_mapping(data.get("metadata"))
    nbgrader = _as_mapping(metadata.get("nbgrader"))
    section = _as_mapping(metadata.get("k8sedu"))
    points = nbgrader.get("points", 0)
    grade_id = nbgrader.get("grade_id", "")
    return Cell(
        kind,
        replace_lone_surrogates(text).replace("\r\n", "\n"),
        grade_id=grade_id[:100] if isinstance(grade_id, str) else "",
        points=float(points) if _is_valid_points(points) else 0,
        grade=nbgrader.get("grade") is True,
        solution=nbgrader.get("solution") is True,
        locked=nbgrader.get("locked") is True,
        purpose=str(section.get("homework", "")),
        group=str(section.get("question", ""))[:100],
        is_picture=bool(section.get("picture")),
        is_external=bool(section.get("external")),
        lab_answer=str(section.get("lab_answer", ""))[:100],
        is_lab=bool(section.get("lab")),
    )


def replace_lone_surrogates(text: str) -> str:
    r"""Return the text without lone surrogates, which JSON can contain but no file can store.

    >>> replace_lone_surrogates("a\ud800b")
    'a?b'
    """
    return text if text.isascii() else text.encode("utf-8", "replace").decode("utf-8")


def metadata_of(raw: object) -> Mapping[str, Any]:
    """Return nbgrader's metadata from a cell's JSON data, or an empty mapping if the cell has no
    such metadata.
    """
    return _as_mapping(_as_mapping(_as_mapping(raw).get("metadata")).get("nbgrader"))


def _as_mapping(value: object) -> Mapping[str, Any]:
    """Return the value if it is a JSON object, otherwise an empty object. Metadata can come from
    any tool.
    """
    return value if isinstance(value, dict) else {}


def _is_valid_points(value: object) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool) and 0 <= value < 1e6


# -- regions ---------------------------------------------------------------------------------------


def region_lines(source: str, region: Region) -> Iterator[range]:
    """Return the line numbers of a region, counted from 1, including the marker lines.

    Raises:
        NotebookError: the region begins twice or does not end.
    """
    start = 0  # the line on which the open region begins; 0 outside a region
    for number, line in enumerate(source.split("\n"), 1):
        if region.begin in line:
            if start:
                raise NotebookError(
                    f"{region.begin} appears again on line {number}, before {region.end}"
                )
            start = number
        elif region.end in line:
            if not start:
                raise NotebookError(
                    f"{region.end} is on line {number}, but no {region.begin} comes before it"
                )
            yield range(start, number + 1)
            start = 0
    if start:
        raise NotebookError(f"{region.begin} is on line {start}, but no {region.end} follows it")


@lru_cache(maxsize=512)  # every submission needs the assignment's own cells
def remove_region(source: str, region: Region, *, stub: str = "") -> str:
    """Return the text with a region replaced by a placeholder, which gets the region's
    indentation.
    """
    lines = source.split("\n")
    # Work from the bottom up, so that the line numbers (from 1) of earlier regions stay valid.
    for span in reversed(list(region_lines(source, region))):
        indent = re.match(r"\s*", lines[span.start - 1])
        prefix = indent[0] if indent else ""
        replacement = [prefix + line for line in stub.split("\n")] if stub else []
        lines[span.start - 1 : span.stop - 1] = replacement
    return "\n".join(lines)


def visible(cell: Cell) -> str:
    """Return the text of an instructor's cell that all students may read."""
    source = cell.source
    for region in REGIONS:
        source = remove_region(source, region)
    # In an answer without markers, the whole cell is the solution.
    return "" if cell.solution and SOLUTION.begin not in cell.source else source


def inside_region(source: str, region: Region) -> str:
    """Return the text inside a region, without its marker lines."""
    lines = source.split("\n")
    # A span counts lines from 1, and includes both marker lines.
    return "\n".join(
        line for span in region_lines(source, region) for line in lines[span.start : span.stop - 2]
    )


def checksum(cell: Cell) -> str:
    """Return nbgrader's checksum of a cell, which shows whether an answer has changed."""
    parts = [
        cell.source,
        cell.kind,
        str(cell.grade),
        str(cell.solution),
        str(cell.locked),
        cell.grade_id,
    ]
    if cell.grade:
        parts.append(str(float(cell.points)))
    return hashlib.md5("".join(parts).encode(), usedforsecurity=False).hexdigest()


def to_text(data: Mapping[str, Any]) -> str:
    """Return a notebook's data in the format that Jupyter writes."""
    return json.dumps(data, indent=1, ensure_ascii=False, sort_keys=True) + "\n"
