"""Keep an author's model from answering in place of a student.

A model is the author's own implementation, with which an `Exam` computes the expected answers.
The course's own models are not in the sandbox. An author's model is in a locked cell or in a
module that students get, so that they can run the visible checks. In the sandbox, the model of each
`Exam` is therefore replaced by a function that refuses. If an answer depends on it, on what it is
built from, or on another function that computes expected values, the grader gets a note.

Whatever the reference solutions use is meant for students, and stays as it is.

Left out: a student who copies the text of the model. Define a secret one in the hidden tests.
"""

import ast
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.homework.answers.names import find_required_names, names_of
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.companion_files import files_of
from k8sedu.homework.assignment.notebook import Cell
from k8sedu.homework.assignment.scopes import IMPORTS_CHECKS
from k8sedu.homework.assignment.statements import Statement, name_of, statements
from k8sedu.homework.remarks import Kind, Remark

REFUSAL = """
def {0}(*_, **__):
    raise ImportError("{0} is the model of the checks, so graded code cannot call it")
"""


class Models(NamedTuple):
    """The names with which an assignment computes its expected values."""

    refused: frozenset[str]
    """The models of its exams, as the notebook calls them."""
    in_modules: frozenset[tuple[str, str]]
    """The file and the name of each model that a module defines."""
    suspect: frozenset[str]
    """The names that an answer should not need."""

    def guard_cell(self, source: str, role: Cell | None) -> str:
        """Return the code of a cell, and after a locked one, code that replaces its models.

        `role` is the matching cell of the assignment; None if the student added the cell.
        """
        if role is None or not role.is_trusted or not self.refused:
            return source
        names = sorted(self.refused & names_of(role.source).gives)
        return source + "".join(map(REFUSAL.format, names))

    def guard_files(self, files: Mapping[str, bytes]) -> dict[str, bytes]:
        """Return the files, with code at the end of each module that replaces its models."""
        guarded = dict(files)
        for file, name in sorted(self.in_modules):
            guarded[file] += REFUSAL.format(name).encode()
        return guarded


def models_of(assignment: Assignment) -> Models:
    """Find the models in the instructor's code, without running it."""
    modules = frozenset(name for name in files_of(assignment.notebook) if name.endswith(".py"))
    return _find_models(assignment.notebook.cells, modules)


@lru_cache(maxsize=8)  # the whole class shares one assignment
def _find_models(cells: tuple[Cell, ...], modules: frozenset[str]) -> Models:
    locked = [line for cell in cells if cell.is_trusted for line in statements(cell.source)]
    tests = [line for cell in cells if cell.is_test for line in statements(cell.source)]
    solutions = [line for cell in cells if cell.is_answer for line in statements(cell.source)]
    origins = dict(_find_imports(locked, modules))
    # The functions and modules from locked cells are private, unless a solution depends on them.
    tools = [line for line in locked if _is_tool(line, origins)]
    allowed = _collect_dependencies(
        {name for line in solutions for name in line.reads | line.binds}, tools
    )
    private = {name for line in tools for name in line.binds} - allowed
    # Refuse the private names that are passed to `Exam`.
    nodes = [node for line in (*locked, *tests) for node in ast.walk(line.node)]
    models = [model for node in nodes for model in _find_exam_models(node)]
    refused = {model.id for model in models if isinstance(model, ast.Name)} & private
    in_modules = {origins[name] for name in refused if name in origins}
    for model in models:
        if isinstance(model, ast.Attribute):  # such as `helpers.majority`
            file, _ = origins.get(ast.unparse(model.value), ("", ""))
            if file:
                in_modules.add((file, model.attr))
    # Suspect every private name that goes into an expected value.
    expected = [*models, *(value for node in nodes for value in _find_expected_values(node))]
    names = {
        node.id for value in expected for node in ast.walk(value) if isinstance(node, ast.Name)
    }
    suspect = _collect_dependencies(names & private, tools) & private
    return Models(frozenset(refused), frozenset(in_modules), frozenset(suspect))


def _find_imports(
    lines: Iterable[Statement], modules: frozenset[str]
) -> Iterator[tuple[str, tuple[str, str]]]:
    """Yield each name that is imported from these files, with the file and its name there."""
    for line in lines:
        node = line.node
        if not isinstance(node, ast.Import | ast.ImportFrom):
            continue
        for alias in node.names:
            module = getattr(node, "module", None) or alias.name
            if (file := f"{module.replace('.', '/')}.py") in modules:
                yield alias.asname or alias.name, (file, alias.name)


def _is_tool(line: Statement, origins: Mapping[str, object]) -> bool:
    """Return True if a statement provides a function, a model of k8sedu or an author's module."""
    if not line.is_import:
        return line.is_definition or isinstance(getattr(line.node, "value", None), ast.Lambda)
    source = ast.unparse(line.node)
    is_model = "k8sedu" in source and not IMPORTS_CHECKS.match(source)
    return is_model or not line.binds.isdisjoint(origins)


def _find_exam_models(node: ast.AST) -> Iterator[ast.expr]:
    """Yield the model of a call of `Exam`, or the functions that its lambda calls."""
    if not isinstance(node, ast.Call) or name_of(node) != "Exam":
        return
    by_keyword = [keyword.value for keyword in node.keywords if keyword.arg == "model"]
    for model in (*node.args[:1], *by_keyword):
        inner_calls = (child for child in ast.walk(model) if isinstance(child, ast.Call))
        yield from (model, *(call.func for call in inner_calls))
        if name_of(model) == "partial" and isinstance(model, ast.Call):
            yield from model.args[:1]


def _find_expected_values(node: ast.AST) -> Sequence[ast.expr]:
    """Return the expected value of a check, or both sides of an assertion."""
    if isinstance(node, ast.Call) and name_of(node) == "check":
        return node.args[2:3]  # check(label, call, expected); empty for check("q1")
    return [node.test] if isinstance(node, ast.Assert) else []


def _collect_dependencies(names: set[str], lines: Sequence[Statement]) -> set[str]:
    """Return these names, and all that the statements read in order to bind or change them."""
    while True:
        writers = (line for line in lines if not names.isdisjoint(line.binds | line.changes))
        extended = names.union(*(line.reads for line in writers))
        if extended == names:
            return names
        names = extended


def describe_borrowing(assignment: Assignment, own_code: Iterable[str]) -> Iterator[str]:
    """Yield a note for the grader on each answer that depends on the model. A student's experiments
    with the model do not count.
    """
    models = models_of(assignment)
    model_names = {*models.suspect, *(name for _, name in models.in_modules)}
    code = list(own_code)
    if not any(name in source for source in code for name in model_names):
        return
    lines = [line for source in code for line in statements(source)]
    student_names = {name for line in lines if not line.is_import for name in line.binds}
    for grade_id, names in find_required_names(assignment).items():
        if borrowed := sorted(
            _collect_dependencies(set(names), lines) & (model_names - student_names)
        ):
            yield flag_model_use(
                assignment,
                grade_id,
                f"{borrowed[0]}, with which the checks compute the right answer",
            )


def flag_model_use(assignment: Assignment, grade_id: str, model: str) -> Remark:
    """Return the flag for an answer that may come from a model."""
    text = f"{grade_id} uses {model}: check whether the model answered instead of the student"
    cells = (cell for cell in assignment.notebook.cells if cell.grade_id == grade_id)
    return Remark(text, Kind.COPY, (cell.question for cell in cells))
