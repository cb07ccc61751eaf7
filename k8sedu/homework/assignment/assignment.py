"""An assignment: the instructor's notebook, checked before release so that grading brings no
surprises.

The notebook has nbgrader's format: answers with `### BEGIN SOLUTION`, tests with
`### BEGIN HIDDEN TESTS`, points and `grade_id` in the cells' metadata. k8sedu adds two kinds of
cells: `seed`, one line with the student's name and seed, and `setup`, which generates `given` from
the seed. For nbgrader, they are ordinary cells.

A question is a group of cells whose `grade_id` has the same beginning: `q2` is the answer,
`q2-tests` judges it, `q2-why` is graded by hand. Its heading and prose are the Markdown before it,
so feedback can repeat the question.

Source: nbgrader 0.9, nbgraderformat/v3.py (validate_cell, validate_nb).
"""

import ast
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from types import CodeType
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import (
    companion_files,
    external_cells,
    from_nbgrader,
    markers,
)
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.checking import IndirectCall
from k8sedu.homework.assignment.direct_calls import direct_names, write_asserts_as_checks
from k8sedu.homework.assignment.judging import AnswerError, plain
from k8sedu.homework.assignment.limits import faults_of_limits
from k8sedu.homework.assignment.notebook import (
    HIDDEN,
    REGIONS,
    SOLUTION,
    Cell,
    Notebook,
    NotebookError,
    inside_region,
    region_lines,
)
from k8sedu.homework.assignment.scopes import prepared_cells
from k8sedu.homework.assignment.sent_values import Packed, pack_for_sandbox
from k8sedu.homework.assignment.split import (
    BUILTIN,
    Split,
    SplitError,
    bound_names,
    checks,
    split_cells,
    used_names,
)
from k8sedu.homework.assignment.statements import (
    DISPLAY_FUNCTIONS,
    Statement,
    name_of,
    parse_without_magics,
    statements,
)
from k8sedu.language import inflect, using_language

REFERENCE = ("reference", 0)
"""The student name and the seed in the instructor's notebook."""


STAR_IMPORT = re.compile(r"^\s*(from\s+[\w.]+\s+import\s+\*)", re.MULTILINE)
HANDED_OUT = "_handed_out"
"""Name of the function that replaces newly generated parameters with the student's original ones.
"""


class AssignmentError(K8sEduError, ValueError):
    """An instructor's notebook that cannot be released or graded."""


class RubricItem(NamedTuple):
    """One line of a rubric: a statement that the answer must contain, and the points for that
    statement.
    """

    points: float
    says: str


class Question(NamedTuple):
    """One question: its prose, and the cells that belong to it."""

    id: str
    title: str
    prose: str
    cells: tuple[Cell, ...]

    @property
    def points(self) -> float:
        """Return the points for tests and for answers graded by hand."""
        return sum(cell.points for cell in self.cells if cell.grade)

    @property
    def tests(self) -> tuple[Cell, ...]:
        """Return the cells that test answers."""
        return tuple(cell for cell in self.cells if cell.is_test)

    @property
    def manual(self) -> tuple[Cell, ...]:
        """Return the answers that are graded by hand."""
        return tuple(cell for cell in self.cells if cell.is_manual)


class Assignment(NamedTuple):
    """A whole assignment, ready to be released and graded."""

    name: str
    notebook: Notebook
    questions: tuple[Question, ...]
    splits: Mapping[str, Split]
    """grade_id of a test cell → the test, split into calls and judges."""

    @property
    def points(self) -> float:
        """Return the maximum number of points."""
        return sum(question.points for question in self.questions)

    @property
    def answers(self) -> frozenset[str]:
        """Return the grade_ids of the cells in which students write code."""
        return frozenset(cell.grade_id for cell in self.notebook.cells if cell.is_answer)

    @property
    def is_live(self) -> bool:
        """Return True if a test does more with the student's names than make direct calls."""
        return any(test.live and not test.live.direct for test in self.splits.values())

    @property
    def is_seeded(self) -> bool:
        """Return True if each student has their own parameters, which needs the course's secret."""
        return any(cell.purpose for cell in self.notebook.cells)

    @property
    def language(self) -> str:
        """Return the language of the prose, "zh" or "en". Labels, hints and error messages are in
        the same language.
        """
        openings = (question.prose[:200] for question in self.questions)
        return "zh" if any(re.search("[\u4e00-\u9fff]", text) for text in openings) else "en"

    @property
    def edition(self) -> str:
        """Return a short hash of the assignment's text. Submissions and results record this hash to
        identify the edition of the assignment.
        """
        return self.notebook.edition

    def namespace(self, *, student: str, seed: int, given: Any = None) -> dict[str, Any]:
        """Return the names that the locked cells up to `setup` bind for a student, such as
        `given`. This runs only the instructor's code.

        Args:
            student: the name in the cell `seed`.
            seed: the number in the cell `seed`.
            given: the parameters that the student was given, if the cells generate different ones
                today.

        Raises:
            AssignmentError: a locked cell fails.
        """
        names: dict[str, Any] = {
            "__name__": "__main__",
            HANDED_OUT: lambda generated: _restore_parameters(generated, given),
        }
        for cell in prepared_cells(self.notebook.cells):
            name = cell.grade_id or cell.purpose
            is_seed = cell.purpose == "seed"
            source = self.seed_line(student=student, seed=seed) if is_seed else cell.source
            try:
                code = _compile_locked_cell(source, name, restores_given=given is not None)
                with using_language(self.language), companion_files.reachable(self.notebook):
                    exec(code, names)  # the instructor's own code
            except Exception as error:
                problem = f"the locked cell {name!r} fails with {type(error).__name__}: {error}"
                raise AssignmentError(f"{problem}, expected it to run with every seed") from error
        # An `Exam` (recognized by its `hidden_checks`) caches what its model has computed, so the
        # whole class shares the first student's.
        exams = _open_exam_cache(self.notebook.digest, self.notebook.cells)
        for name in _find_shared_names(self.notebook.cells):
            if hasattr(type(names.get(name)), "hidden_checks"):
                names[name] = exams.setdefault(name, names[name])
        return names

    def seed_line(self, *, student: str, seed: int) -> str:
        """Return the text of the cell `seed` for a student. The line also sets the language if the
        instructor's cell does.
        """
        sets_language = any(
            "LANGUAGE" in cell.source for cell in self.notebook.cells if cell.purpose == "seed"
        )
        return seed_line(
            student=student, seed=seed, language=self.language if sets_language else ""
        )

    def rubric(self, cell: Cell) -> tuple[RubricItem, ...]:
        """Return the rubric of an answer graded by hand. The rubric is part of the reference
        answer, in lines such as `- 2: says that …`, or `# - 2: labels both axes` in code; a Chinese
        colon works, too.
        """
        items = re.findall(
            r"^\s*(?:#\s*)?[-*] (\d+(?:\.\d+)?)(?:: |：)(.+)$",
            inside_region(cell.source, SOLUTION),
            re.MULTILINE,
        )
        return tuple(RubricItem(float(points), criterion.strip()) for points, criterion in items)


@lru_cache(maxsize=4)
def _open_exam_cache(*_edition: object) -> dict[str, Any]:
    """Return one dict per edition, in which the whole class shares its exams."""
    return {}


@lru_cache(maxsize=16)
def _find_shared_names(cells: tuple[Cell, ...]) -> frozenset[str]:
    """Return the variables of the locked cells that do not depend on a student's parameters."""
    lines = [line for cell in prepared_cells(cells) for line in statements(cell.source)]
    varying = {"STUDENT", "SEED", "given"}
    # One pass is not enough, because a function may use a name that is bound below it.
    for _ in lines:
        varying.update(*(line.binds | line.changes for line in lines if line.reads & varying))
    imported = {name for line in lines if line.is_import for name in line.binds}
    if any(_sets_hidden_state(line, varying, imported) for line in lines):
        return frozenset()
    return frozenset[str]().union(*(line.binds for line in lines)) - imported - varying


def _sets_hidden_state(line: Statement, varying: set[str], imported: set[str]) -> bool:
    """Return True if a statement may pass a student's parameters to others without a variable, as
    `seed(SEED)` does.
    """
    if any(name_of(node).endswith("seed") for node in ast.walk(line.node)):
        return True
    called_name = name_of(line.node.value) if isinstance(line.node, ast.Expr) else ""
    # A call whose result is not used must be there for its side effect.
    is_command = called_name not in ("", *DISPLAY_FUNCTIONS)
    return bool(line.reads & varying) and (is_command or bool(line.changes & imported))


@lru_cache(maxsize=64)
def _compile_locked_cell(source: str, name: str, *, restores_given: bool = False) -> CodeType:
    """Compile a locked cell. If `restores_given` is set, `given` is replaced after every statement
    that may change it, because later ones may use it.
    """
    tree = ast.parse(source, f"<{name}>")
    if restores_given:
        restoration = ast.parse(f"given = {HANDED_OUT}(given)").body
        body = []
        for statement in tree.body:
            body.append(statement)
            if changes_given(statement):
                body += restoration
        tree.body = body
    return compile(tree, f"<{name}>", "exec", dont_inherit=True)


def changes_given(statement: ast.stmt) -> bool:
    """Return True if the statement may bind or change `given`."""
    return not isinstance(statement, ast.FunctionDef | ast.ClassDef) and any(
        isinstance(node, ast.Name) and node.id == "given" for node in ast.walk(statement)
    )


def _restore_parameters(generated: Any, released: Any) -> Any:
    """Return the parameters that a student was given, with any that were added later."""
    return (
        generated | released
        if isinstance(generated, dict) and isinstance(released, dict)
        else released
    )


def seed_line(*, student: str, seed: int, language: str = "") -> str:
    """Return the text of the cell `seed`.

    >>> print(seed_line(student="ada", seed=7))
    STUDENT, SEED = "ada", 7
    >>> print(seed_line(student="ada", seed=7, language="zh"))
    STUDENT, SEED, LANGUAGE = "ada", 7, "zh"
    """
    quoted = student.replace("\\", "\\\\").replace('"', '\\"').replace("\n", " ")
    return (
        f'STUDENT, SEED, LANGUAGE = "{quoted}", {seed}, "{language}"'
        if language
        else f'STUDENT, SEED = "{quoted}", {seed}'
    )


def is_trusted(cell: Cell) -> bool:
    """Return True if the cell contains code from the instructor that is not a test. Such code also
    runs in the trusted process.
    """
    return cell.is_trusted


def sent_given(names: Mapping[str, Any]) -> Any:
    """Return a student's parameters in the form that is sent to the sandbox.

    Raises:
        AssignmentError: the parameters cannot be sent.
    """
    try:
        return pack_for_sandbox(names.get("given", {}))
    except AnswerError as error:
        raise AssignmentError(f"'given' {error}") from None


def given_of(names: Mapping[str, Any]) -> Any:
    """Return a student's parameters as plain values, after conversion to JSON and back.

    Raises:
        AssignmentError: JSON cannot represent the parameters, or they contain tables or arrays,
            which would become dicts and lists.
    """
    encoded = sent_given(names)
    if isinstance(encoded, Packed) and encoded["needs"]:
        raise AssignmentError("'given' has tables or arrays, expected plain values")
    try:
        return plain(names.get("given", {}))
    except AnswerError as error:
        raise AssignmentError(f"'given' {error}") from None


def load(path: Path) -> Assignment:
    """Read and check an instructor's notebook.

    Raises:
        NotebookError: the file is not a notebook.
        AssignmentError: the notebook is not a valid assignment; the message has the first problem
            and the number of others.
    """
    return assemble(nb.parse(companion_files.read(path, is_instructors=True), name=path.name))


def assemble(notebook: Notebook, *, is_copy: bool = False) -> Assignment:
    """Create an assignment from a notebook, either the instructor's or a released one. The copy of
    an assembled notebook already has its final questions, so none of its code runs.

    Raises:
        AssignmentError: the message has the first problem and the number of others.
    """
    name = str(notebook.homework.get("name") or notebook.name.removesuffix(".ipynb"))
    notebook = from_nbgrader.upgrade_metadata(notebook)
    if problems := [*faults(notebook), *_find_invalid_tests(notebook).values()]:
        suffix = f" (and {len(problems) - 1} more)" if len(problems) > 1 else ""
        raise AssignmentError(f"{notebook.name}: {problems[0]}{suffix}")
    grouped = notebook if is_copy else from_nbgrader.group_into_questions(notebook)
    # Grouping changes the edition and the names of the questions. Stored results refer to both, and
    # those of an assignment with only direct calls are stored without grouping.
    if grouped is not notebook and not has_only_direct_calls(notebook):
        notebook = grouped
    return Assignment(
        name, notebook, tuple(_group_into_questions(notebook)), _split_tests(notebook)
    )


def remove_invalid_tests(notebook: Notebook) -> tuple[Notebook, dict[str, str]]:
    """Leave out the test cells that are not valid Python, so that the other tests can still run.
    Return the remaining notebook, and the grade_id and the problem of each cell that was left out.
    """
    problems = _find_invalid_tests(notebook)
    if not problems:
        return notebook, {}
    pairs = zip(notebook.data["cells"], notebook.cells, strict=True)
    cells = [raw for raw, cell in pairs if cell.grade_id not in problems]
    text = nb.to_text({**notebook.data, "cells": cells})
    return nb.parse(text.encode(), name=notebook.name), problems


def _find_invalid_tests(notebook: Notebook) -> dict[str, str]:
    """Return the test cells that are not valid Python, each with a sentence."""
    problems = {}
    for cell in notebook.cells:
        try:
            if cell.is_test:
                flags = ast.PyCF_ALLOW_TOP_LEVEL_AWAIT
                compile(parse_without_magics(cell.source), "test", "exec", flags, dont_inherit=True)
        except SyntaxError as error:
            problems[cell.grade_id] = (
                f"{cell.grade_id}, line {error.lineno}: the test is not valid Python ({error.msg}),"
                " expected code that Jupyter can run"
            )
    return problems


def _split_tests(notebook: Notebook) -> dict[str, Split]:
    tests = _split_tests_cached(notebook.cells)
    return {test.name: test._replace(notebook=notebook) for test in tests}


@lru_cache(maxsize=64)  # a command reads the same assignment several times
def _split_tests_cached(cells: tuple[Cell, ...]) -> tuple[Split, ...]:
    lines = (line for cell in prepared_cells(cells) for line in statements(cell.source))
    locked_names = frozenset[str]().union(*(line.binds for line in lines))
    return tuple(split_cells(cells, locked_names))


def has_only_direct_calls(notebook: Notebook) -> bool:
    """Return True if every test compares direct calls with data from its own or locked cells,
    either with `check` or with `assert`.
    """
    answers = {name: test.answers for name, test in _split_tests(notebook).items()}
    cells = tuple(
        cell._replace(source=write_asserts_as_checks(cell.source, answers[cell.grade_id]))
        if cell.is_test
        else cell
        for cell in notebook.cells
    )
    tests = {test.name: test._replace(notebook=notebook) for test in _split_tests_cached(cells)}
    live_tests = [test.live for test in tests.values() if test.live]
    if notebook.homework.get("imported") or not all(
        direct_names(parse_without_magics(live.source)) for live in live_tests
    ):
        return False
    # Apart from the names that it calls, a test may use only its own and the instructor's.
    trusted = trusted_names(notebook) | BUILTIN
    for live in live_tests:
        called = {name for _, name in live.calls.values()}
        if called != used_names(live.source) - bound_names(live.source) - trusted:
            return False
    # Finally list the checks, since only then do their actual arguments show.
    try:
        names = Assignment("", notebook, (), tests).namespace(student=REFERENCE[0], seed=0)
        direct = (test for test in tests.values() if test.live and test.live.direct)
        claims = [claim for test in direct for claim in checks(test, names).claims]
    except AssignmentError, SplitError:
        return False
    return not any(isinstance(claim.call, IndirectCall) for claim in claims)


def trusted_names(notebook: Notebook) -> frozenset[str]:
    """Return the names that locked cells bind, including those of `from math import *`."""
    sources = [cell.source for cell in notebook.cells if is_trusted(cell)]
    names: dict[str, Any] = {}
    with companion_files.reachable(notebook):
        for line in STAR_IMPORT.findall("\n".join(sources)):
            with suppress(Exception):  # `rehearse` reports the error
                exec(line, names)  # the instructor's own code
    return frozenset(names).union(*map(bound_names, sources))


def faults(notebook: Notebook) -> Iterator[str]:
    """Yield the problems in the cells of an assignment, one sentence each."""
    notebook = from_nbgrader.upgrade_metadata(notebook)
    if reason := from_nbgrader.needs_import(notebook):
        yield f"{reason}; convert it once with k8sedu homework import {notebook.name}"
        return
    seen_ids: set[str] = set()
    cells = zip(notebook.cells, notebook.data["cells"], strict=True)
    for number, (cell, raw) in enumerate(cells, 1):
        cell_name = f"cell {number}" + (f" ({cell.grade_id})" if cell.grade_id else "")
        yield from (
            f"{cell_name} {fault}" for fault in _find_cell_faults(cell, nb.metadata_of(raw))
        )
        if cell.grade_id in seen_ids:
            yield f"{cell_name} has the same grade_id as another cell, expected a unique one"
        if cell.grade_id:
            seen_ids.add(cell.grade_id)
    for purpose in ("seed", "setup"):
        count = sum(cell.purpose == purpose for cell in notebook.cells)
        if count > 1:
            yield f"{count} cells are marked as {purpose!r}, expected at most one"
    yield from faults_of_limits(notebook)
    if not any(cell.grade for cell in notebook.cells):
        yield (
            "no cell has points, expected tests or manually graded answers with nbgrader's metadata"
        )


def _find_cell_faults(cell: Cell, nbgrader: Mapping[str, Any]) -> Iterator[str]:
    try:
        regions = [region for region in REGIONS if any(region_lines(cell.source, region))]
    except NotebookError as error:
        yield next(markers.find_marker_faults(cell), f"has misplaced markers: {error}")
        return
    if SOLUTION in regions and not cell.solution:
        yield (
            "contains BEGIN SOLUTION, expected it only in cells that nbgrader's metadata marks as a"
            " solution"
        )
    if HIDDEN in regions and not cell.is_test:
        yield "contains BEGIN HIDDEN TESTS, expected it only in test cells"
    if nbgrader:
        yield from _find_metadata_faults(cell, nbgrader)
    if cell.is_external:
        yield from external_cells.find_faults(cell)


def _find_metadata_faults(cell: Cell, nbgrader: Mapping[str, Any]) -> Iterator[str]:
    if nbgrader.get("schema_version") != nb.SCHEMA_VERSION:
        yield (
            f"has schema_version {nbgrader.get('schema_version')!r}, expected at most"
            f" {nb.SCHEMA_VERSION}"
        )
    if not re.fullmatch(r"[\w-]+", cell.grade_id):
        yield f"has the grade_id {cell.grade_id!r}, expected a name such as q1 or q1-tests"
    if cell.grade and cell.points != nbgrader.get("points"):
        yield f"is worth {nbgrader.get('points')!r} points, expected a number that is not negative"
    if cell.kind == "markdown" and cell.grade != cell.solution:
        yield (
            "is Markdown with only one of grade and solution, expected both, for a manually graded"
            " answer"
        )


def _group_into_questions(notebook: Notebook) -> Iterator[Question]:
    """Return the questions in order. The prose before a question belongs to it."""
    cells_by_question: dict[str, list[Cell]] = {}
    prose: dict[str, list[str]] = {}
    pending: list[str] = []
    for cell in notebook.cells:
        if cell.kind == "markdown" and not cell.solution:
            # A heading begins the prose afresh, which drops the introduction.
            pending = [cell.source] if cell.source.startswith("#") else [*pending, cell.source]
        elif cell.grade or cell.is_answer:
            prose.setdefault(cell.question, []).extend(pending)
            cells_by_question.setdefault(cell.question, []).append(cell)
            pending = []
    for question, cells in cells_by_question.items():
        text = "\n\n".join(prose[question])
        titles = re.findall(r"^#+ +(.+)$", text, re.MULTILINE)
        yield Question(question, titles[-1].strip() if titles else question, text, tuple(cells))


def rehearse(
    assignment: Assignment, *, student: str = REFERENCE[0], seed: int = REFERENCE[1]
) -> list[str]:
    """List all checks as in grading, but without the sandbox. Return any problems with points,
    markers and parameters, one sentence each.
    """
    names = assignment.namespace(student=student, seed=seed)
    sent_given(names)
    # Only a release stops for these: a class that already has the notebook must still be graded.
    problems = list(markers.faults(assignment.notebook))
    for question in assignment.questions:
        for cell in question.tests:
            try:
                recorded = checks(assignment.splits[cell.grade_id], names)
            except SplitError as error:
                problems.append(str(error))
                continue
            if cell.points and not sum(claim.weight for claim in recorded.claims):
                problems.append(
                    f"{cell.grade_id} checks nothing, so every answer would earn its"
                    f" {cell.points:g} {inflect(cell.points, 'point')}"
                )
            if not recorded.is_strict and recorded.earned != ((question.id, cell.points),):
                expectation = f"earned({question.id!r}, {cell.points:g}) as its last line"
                problems.append(
                    f"{cell.grade_id} earns {list(recorded.earned)!r}, expected {expectation}; otherwise"
                    " nbgrader gives full points to any answer"
                )
    for question in assignment.questions:
        for cell in question.manual:
            total = sum(item.points for item in assignment.rubric(cell))
            if total and total != cell.points:
                problems.append(
                    f"the rubric of {cell.grade_id} adds up to {total:g}"
                    f" {inflect(total, 'point')}, expected {cell.points:g}"
                )
    return problems
