"""Create the student's version: the instructor's notebook without anything that a student must not
see.

Each cell is cleared separately, and then the whole file is checked: no line of a solution or a
hidden test may be left in its text, outputs or metadata. nbgrader creates the same file
(`generate_assignment`), except for checksums, the two values in the cell `seed`, external cells,
and the form of embedded pictures.

Left out: uploading. Every learning platform accepts a folder with one notebook per student.
"""

import ast
import copy
import json
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache, partial
from html import unescape
from itertools import takewhile
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import k8sedu
from k8sedu.homework.assignment import companion_files, external_cells
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError, rehearse
from k8sedu.homework.assignment.named_files import list_folders
from k8sedu.homework.assignment.notebook import (
    HIDDEN,
    REGIONS,
    SCHEME,
    SOLUTION,
    Cell,
    inside_region,
    remove_region,
    visible,
)
from k8sedu.homework.assignment.parts import read_origin
from k8sedu.homework.assignment.released_by import RELEASE_KEY
from k8sedu.homework.assignment.released_files import (
    HIDDEN_LIST,
    Selection,
    read_declarations,
    select_files,
)
from k8sedu.homework.assignment.scopes import prepared_cells
from k8sedu.homework.assignment.seeds import seed
from k8sedu.homework.assignment.short_checks import shorten_check
from k8sedu.homework.assignment.split import bound_names
from k8sedu.homework.assignment.stills import Still, picture
from k8sedu.homework.assignment.values import (
    find_edited_manifest,
    write_into_answer,
    write_into_prose,
)
from k8sedu.homework.assignment.variants import VARIANT_OF, is_variant
from k8sedu.homework.submissions.students import place_name
from k8sedu.host.files import write_whole
from k8sedu.language import using_language
from k8sedu.markup.data_addresses import write_data_as_html
from k8sedu.outputs.private import create_handout_folder

MIN_LEAK_LENGTH = 12
"""Minimum length of the hidden lines for which the released file is searched. Shorter ones, such as
`)`, appear everywhere.
"""
MAX_OPENING_LINES = 100
"""The lines of code that a student should have to pass, at most, to reach the first answer."""
MAX_NAMED_FILES = 20
RELEASE_CALL = re.compile(r"""^(?:k8sedu\.)?set_defaults\([\w="'.]*\) *$\n?""", re.MULTILINE)
"""Matches a line that would make a student's `check` name an earlier release than the class's."""
SHOWS_MACHINERY = re.compile(r"""\bhint=|\(\(["'][^\n]*[\u4e00-\u9fff]""")
"""Matches a hint, or a label in two languages. A test cell that has either is folded."""


def make_student_notebook(assignment: Assignment, *, student: str, seed: int) -> dict[str, Any]:
    """Return the notebook for one student as JSON data.

    Raises:
        AssignmentError: the notebook would contain part of a solution or a hidden test.
    """
    data = copy.deepcopy(dict(assignment.notebook.data))
    line = assignment.seed_line(student=student, seed=seed)
    language = assignment.language
    data["cells"] = [
        _clear_cell(raw, cell, seed_line=line, language=language)
        for raw, cell in zip(data["cells"], assignment.notebook.cells, strict=True)
    ]
    metadata = data.setdefault("metadata", {})
    metadata.pop("celltoolbar", None)
    metadata.pop("widgets", None)  # their saved state has the outputs of solutions
    homework = {"name": assignment.name, "student": student, "edition": assignment.edition}
    if is_variant(assignment.notebook):
        homework[VARIANT_OF] = assignment.notebook.homework[VARIANT_OF]
    metadata["k8sedu"] = {"homework": {**homework, RELEASE_KEY: k8sedu.__version__}}
    _expect_no_leak(assignment, data)
    return data


def _clear_cell(
    raw: dict[str, Any], cell: Cell, *, seed_line: str, language: str
) -> dict[str, Any]:
    """Return one cell of the student's version."""
    source = cell.source
    if cell.purpose == "seed":
        source = seed_line
    elif cell.is_external:
        source = external_cells.write_loader(cell, language)
    elif cell.solution:
        stub = cell.stub
        source = remove_region(source, SOLUTION, stub=stub) if SOLUTION.begin in source else stub
    elif cell.is_trusted:
        source = RELEASE_CALL.sub("", source)
    source = remove_region(remove_region(source, HIDDEN), SCHEME)
    if cell.kind == "markdown":
        source = write_data_as_html(source)
    cleared = {**raw, "source": source.splitlines(keepends=True)}
    if cell.kind == "code":
        cleared |= {"outputs": [], "execution_count": None}
    attachments = cleared.pop("attachments", None) or {}
    if used_attachments := {
        name: attachment
        for name, attachment in attachments.items()
        if _refers_to_attachment(source, name)
    }:
        cleared["attachments"] = used_attachments
    if cell.locked or cell.solution or cell.grade:
        nbgrader = {
            **raw["metadata"]["nbgrader"],
            "cell_type": cell.kind,
            "checksum": nb.checksum(cell._replace(source=source)),
        }
        permissions = {"deletable": False, **({"editable": False} if cell.locked else {})}
        cleared["metadata"] = {**raw["metadata"], **permissions, "nbgrader": nbgrader}
    return cleared


def _refers_to_attachment(source: str, attachment: str) -> bool:
    """Return True if a cell's text refers to an attachment. The others may be a mark scheme's."""
    link = re.compile(rf"attachment:{re.escape(attachment)}(?![\w.-])")
    return any(map(link.search, (source, unquote(unescape(source)).replace("\\", ""))))


def _expect_no_leak(assignment: Assignment, data: dict[str, Any]) -> None:
    """Raise an error if the file, except for its visible text, contains a longer line from a
    solution or hidden test.
    """
    visible_text = "\n".join((nb.CODE_STUB, nb.TEXT_STUB, *map(visible, assignment.notebook.cells)))
    text = json.dumps(data, ensure_ascii=False)
    for cell in assignment.notebook.cells:
        hidden_lines = (
            line.strip()
            for region in REGIONS
            for line in inside_region(cell.source, region).splitlines()
        )
        for line in hidden_lines:
            escaped_line = json.dumps(line, ensure_ascii=False)[1:-1]  # without the quotes
            if len(line) >= MIN_LEAK_LENGTH and line not in visible_text and escaped_line in text:
                raise AssignmentError(
                    f"{cell.grade_id}: the hidden line {line[:60]!r} would remain in the student"
                    " version"
                )


def write_values(assignment: Assignment, data: dict[str, Any], *, student: str, seed: int) -> None:
    """Write a student's parameters into the questions and the answer cells of their notebook."""
    if not assignment.is_seeded:
        return
    given = assignment.namespace(student=student, seed=seed).get("given")
    for raw, cell in zip(data["cells"], assignment.notebook.cells, strict=True):
        source = "".join(raw["source"])
        if cell.is_answer:
            manifest = find_edited_manifest(assignment.name, cell.grade_id)
            filled = write_into_answer(source, given, manifest)
            if filled != source:
                source = _drop_needless_stub(assignment, cell, filled)
        elif cell.kind == "markdown" and not cell.solution:
            source = write_into_prose(source, given)
        _replace_source(raw, cell, source)


def _drop_needless_stub(assignment: Assignment, answer: Cell, source: str) -> str:
    """Remove the placeholder below a manifest, if editing that manifest is the whole answer."""
    tests = (cell for cell in assignment.notebook.cells if cell.question == answer.question)
    splits = (assignment.splits[cell.grade_id] for cell in tests if cell.is_test)
    checked_names = {name for split in splits for name in split.answers}
    if checked_names and checked_names <= bound_names(source):
        return source.removesuffix(f"\n{nb.CODE_STUB}")
    return source


def _replace_source(raw: dict[str, Any], cell: Cell, source: str) -> None:
    raw["source"] = source.splitlines(keepends=True)
    if "checksum" in nb.metadata_of(raw):
        raw["metadata"]["nbgrader"]["checksum"] = nb.checksum(cell._replace(source=source))


def shorten_tests(assignment: Assignment, data: dict[str, Any]) -> None:
    """Put each test cell of a student's notebook on one line where that is possible, and fold those
    that show a hint or the other language.
    """
    cells = assignment.notebook.cells
    for raw, cell in zip(data["cells"], cells, strict=True):
        if not cell.is_test:
            continue
        source = shorten_check("".join(raw["source"]), with_earns=True)
        _replace_source(raw, cell, source)
        if SHOWS_MACHINERY.search(source):
            raw["metadata"]["jupyter"] = {"source_hidden": True}


def draw_pictures(assignment: Assignment, data: dict[str, Any], *, student: str, seed: int) -> None:
    """Give each picture cell of a student's notebook its output, so that it shows before any cell
    has run. Such a cell ends with an expression, and has the metadata
    `{"k8sedu": {"picture": true}}`.

    Raises:
        AssignmentError: a picture cell fails.
    """
    cells = assignment.notebook.cells
    if not any(cell.is_picture for cell in cells):
        return
    names = assignment.namespace(student=student, seed=seed)
    prepared = prepared_cells(cells)
    for raw, cell in zip(data["cells"], cells, strict=True):
        if cell.kind != "code" or cell in prepared or not (cell.is_picture or cell.is_trusted):
            continue
        with using_language(assignment.language), companion_files.reachable(assignment.notebook):
            if cell.is_picture:
                still = _draw_cell(cell.source, names)
                forms = {"text/html": still.html, "text/plain": still.text}
                raw["outputs"] = [{"output_type": "display_data", "metadata": {}, "data": forms}]
            else:
                with suppress(Exception):  # it may need an answer, which no picture can
                    exec(cell.source, names)  # the instructor's own code


def _draw_cell(source: str, names: dict[str, Any]) -> Still:
    """Run a picture cell, and return the picture of its last line."""
    try:
        *statements, last = ast.parse(source).body
        code = compile(ast.Module(statements, []), "<picture>", "exec")
        exec(code, names)  # the instructor's own code
        return picture(eval(ast.unparse(last), names))
    except Exception as error:
        line = source.strip().rpartition("\n")[2]
        raise AssignmentError(
            f"the picture cell that ends with {line[:60]!r} fails with {type(error).__name__}:"
            f" {error}"
        ) from error


def list_released_files(assignment: Assignment) -> dict[str, bytes]:
    """Return the files that each student gets with the notebook."""
    notebook = assignment.notebook
    # A part contains the files of the whole, and an older copy may contain a private file.
    names = _select_stored_files(notebook.content).released
    files = {
        name: data for name, data in companion_files.files_of(notebook).items() if name in names
    }
    return {**files, **external_cells.build_files(notebook)}


@lru_cache(maxsize=2)  # every student gets the same files
def _select_stored_files(content: bytes) -> Selection:
    notebook = nb.parse(content)
    files = companion_files.all_files_of(notebook)
    return select_files(notebook, {name: partial(bytes, data) for name, data in files.items()})


def find_file_faults(assignment: Assignment) -> Iterator[str]:
    """Yield what the author must settle before students can get the assignment's files."""
    notebook = assignment.notebook
    if read_origin(notebook).whole:
        return  # the files of the other questions would seem doubtful
    selection = _select_stored_files(notebook.content)
    for name, reason in selection.private.items():
        yield (
            f"students would need {name}, which {reason}; give them another file, or list this one"
            " under hidden_files"
        )
    if names := selection.doubtful:
        more = f" and {len(names) - MAX_NAMED_FILES} more" if len(names) > MAX_NAMED_FILES else ""
        yield (
            f"it is not clear whether students may get {', '.join(names[:MAX_NAMED_FILES])}{more};"
            " list each such file in a block ```text files if they may, or ```text hidden_files if"
            ' not (in a notebook, as the metadata {"k8sedu": {"homework": {"files": ["NAME"]}}})'
        )


def find_unknown_declarations(assignment: Assignment, folder: Path) -> Iterator[str]:
    """Yield the declared files that are not in the assignment's folder. A misspelled name would
    leave the real file unprotected.
    """
    notebook = assignment.notebook
    if notebook.homework.get("imported"):
        return  # `import` has named the missing files
    stored = companion_files.all_files_of(notebook)  # a kept copy has its files only inside
    places = {*stored, *(place for name in stored for place in list_folders(name))}
    for name, key in read_declarations(notebook).items():
        if name not in places and not (key == HIDDEN_LIST and (folder / name).exists()):
            yield (
                f"{key} lists {name!r}, which is missing or is never released; expected a file or a"
                " folder beside the notebook"
            )


def describe_long_opening(assignment: Assignment) -> str:
    """Return advice if too much code comes before the first answer, otherwise an empty string."""
    opening = takewhile(lambda cell: not cell.solution, assignment.notebook.cells)
    texts = (
        external_cells.write_loader(cell, assignment.language)
        if cell.is_external
        else visible(cell)
        for cell in opening
        if cell.kind == "code"
    )
    count = sum(len(text.splitlines()) for text in texts)
    if count <= MAX_OPENING_LINES:
        return ""
    return (
        f"students see {count} lines of code before the first answer, and VS Code folds none of"
        " them; move checking code to a block such as ```python exams external"
    )


def release(
    assignment: Assignment, students: Iterable[str], folder: Path, *, secret: bytes
) -> list[Path]:
    """Write one notebook per student: `FOLDER/STUDENT/ASSIGNMENT.ipynb`, with the files that belong
    to it.

    Raises:
        AssignmentError: the assignment has errors. In this case, no notebooks are written.
    """
    # Files can be sorted only once the markers are in order.
    problems = list(rehearse(assignment)) or list(find_file_faults(assignment))
    if problems:
        suffix = f" (and {len(problems) - 1} more)" if len(problems) > 1 else ""
        raise AssignmentError(f"{assignment.notebook.name}: {problems[0]}{suffix}")
    files = list_released_files(assignment)
    paths = []
    for student in students:
        own_seed = seed(secret, assignment.name, student)
        data = make_student_notebook(assignment, student=student, seed=own_seed)
        write_values(assignment, data, student=student, seed=own_seed)
        shorten_tests(assignment, data)
        draw_pictures(assignment, data, student=student, seed=own_seed)
        path = folder / place_name(student) / f"{assignment.name}.ipynb"
        create_handout_folder(path.parent)
        companion_files.write(files, path.parent)
        write_whole(path, nb.to_text(data))
        paths.append(path)
    return paths
