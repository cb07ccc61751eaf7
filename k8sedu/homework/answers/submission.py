"""Prepare a student's notebook for grading: the cells that run in the sandbox, and notes on
anything unusual.

Students move, copy and delete cells, edit tests, and leave experiments in the notebook that run for
a minute. None of this may cost a student any points. So the checks always come from the
instructor's notebook, and answers are found anywhere in the notebook: `own_code` has the code, and
`written` finds written answers.
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.homework.answers.as_python import (
    bind_last_value,
    needs_ipython,
    remove_check_imports,
    runnable,
)
from k8sedu.homework.answers.models import describe_borrowing, flag_model_use, models_of
from k8sedu.homework.answers.names import names_of
from k8sedu.homework.answers.own_code import Piece, own_code, repair_own_code, stops_early
from k8sedu.homework.answers.places import places
from k8sedu.homework.answers.plots import plots
from k8sedu.homework.answers.written import Written, find_missing_pictures, written
from k8sedu.homework.assignment.assignment import Assignment, Question, is_trusted
from k8sedu.homework.assignment.companion_files import files_of, localize_paths
from k8sedu.homework.assignment.judging import choose_translation
from k8sedu.homework.assignment.limits import limits_of
from k8sedu.homework.assignment.notebook import (
    HIDDEN,
    Cell,
    Notebook,
    NotebookError,
    remove_region,
)
from k8sedu.homework.assignment.pasted_answers import has_own_answer
from k8sedu.homework.assignment.short_checks import list_short_forms
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.sandbox.inside import JUDGE
from k8sedu.language import plural

WITHOUT_CHECKS = f"""
def check(*_, **__): pass
earned, judge = check, {JUDGE}
"""
"""Students also call `check`, `earned` and functions of `judge` in their own cells. In the sandbox,
these functions do nothing.
"""
PRELUDE = f"""{WITHOUT_CHECKS}
display = check
get_ipython = lambda: {JUDGE}
"""
"""The first cell of a notebook that runs without IPython."""
PRELUDE_ID = "prelude"
"""Its name, which no message may show, because no user knows this cell."""

SCRATCH_CELL_TIME_SHARE = 0.2
"""Fraction of the time limit that a cell has at first, unless it is locked or contains an answer.
Most of these cells are experiments, and some never end.
"""

USES_MODELS = re.compile(r"^[^#\n]*\bk8sedu\b", re.MULTILINE)
"""Matches a line that mentions k8sedu outside a comment."""
BEGINS_LESSON = re.compile(r"^lessons\.begin\(", re.MULTILINE)


class Prepared(NamedTuple):
    """The code to run, the answers to grade by hand, and notes on anything unusual."""

    cells: tuple[str, ...]
    names: tuple[str, ...]
    """The name of each cell in the feedback."""
    manual: dict[str, Written]
    """grade_id → an answer that is graded by hand. Answers that the student has not started are
    absent.
    """
    notes: tuple[str, ...]
    """Remarks for the student."""
    flags: tuple[str, ...]
    """Remarks for the grader."""
    code: tuple[tuple[str, str], ...]
    """The student's own code, with the name of each cell or module."""
    after: Mapping[tuple[str, str], int] = {}
    """(grade_id, grade_id) of a test → the index of the cell after which the test runs."""
    shares: tuple[float, ...] = ()
    """The time limit for each cell, as a fraction of the usual one."""
    limits: Mapping[str, Any] = {}
    """The limits that the assignment sets."""
    files: Mapping[str, bytes] = {}
    """The files beside the notebook: those of the assignment, and any others that the student
    handed in.
    """
    plots: Mapping[str, tuple[int, int]] = {}
    """grade_id of a plot whose picture is not in the notebook → the first and the last cell needed
    to draw the plot.
    """
    restores_given: bool = False
    """True if the parameters get their original values before each cell and each call."""
    typed: tuple[tuple[int, str], ...] = ()
    """For each cell, its number in `In` and its text as the student typed it; or 0 and no text."""
    is_for_ipython: bool = False
    ran_at_home: frozenset[str] = frozenset()
    """The names of the cells that the saved notebook shows without an error."""
    as_typed: tuple[tuple[str, str], ...] = ()
    """The name and the original text of each answer that was converted to plain Python."""
    solutions: Mapping[str, str] = {}
    """grade_id of an answer → the instructor's code for it, which never enters the sandbox."""

    @property
    def needs_ipython(self) -> bool:
        """Return True if the student's code may do more in IPython than in plain Python."""
        return any(needs_ipython(text) for _, text in (*self.typed, *self.code))

    @property
    def for_ipython(self) -> Prepared:
        """Return the notebook as it was typed."""
        # The first cell is the prelude, of which IPython needs only a part.
        pairs = zip(self.cells[1:], self.typed[1:], strict=True)
        cells = (remove_check_imports(text) or source for source, (_, text) in pairs)
        return self._replace(cells=(WITHOUT_CHECKS, *cells), is_for_ipython=True)

    @property
    def patient(self) -> Prepared:
        """Return the same notebook with the whole time limit for each cell."""
        return self._replace(shares=(1.0,) * len(self.shares))


def prepare(assignment: Assignment, submitted: Notebook, *, is_lenient: bool = False) -> Prepared:
    """Prepare a submission for grading: as Jupyter runs it, or with `is_lenient`, with the repairs
    of `own_code.repair_own_code`, with paths to the files beside it, and with parameters that no
    cell can change.
    """
    cells_by_id = {cell.grade_id: cell for cell in assignment.notebook.cells if cell.grade_id}
    extract_code = repair_own_code if is_lenient else own_code
    code = [Piece(PRELUDE_ID, PRELUDE), *extract_code(assignment, submitted)]
    student_code = tuple((piece.name, piece.own) for piece in code if piece.own)
    student_sources = [source for _, source in student_code]
    # Code that reads `_` without binding it relies on Jupyter's name for the last cell's value.
    uses_last_value = any(
        "_" in names.needs - names.gives for names in map(names_of, student_sources)
    )
    cells = [
        bind_last_value(piece.source) if uses_last_value or piece.draws else piece.source
        for piece in code
    ]
    models = models_of(assignment)
    cells = [models.guard_cell(text, piece.role) for text, piece in zip(cells, code, strict=True)]
    manual = written(assignment, submitted)
    is_same_edition = submitted.homework.get("edition") in (None, "", assignment.edition)
    answered = {*manual, *(name for name, _ in student_code)}
    # The assignment's files replace the student's copies.
    files = {**files_of(submitted), **models.guard_files(files_of(assignment.notebook))}
    notes = (
        *_write_student_notes(submitted, cells_by_id, answered, is_same_edition=is_same_edition),
        *_report_missing_pictures(manual),
    )
    flags = (
        *_write_grader_flags(assignment, submitted),
        *describe_borrowing(assignment, student_sources),
    )
    unsaved_plots = {
        name: span
        for name, span in plots(code).items()
        if name in manual and not manual[name].pictures
    }
    return Prepared(
        cells=localize_paths(cells, files) if is_lenient else tuple(cells),
        names=tuple(piece.name for piece in code),
        manual=manual,
        notes=notes,
        flags=flags,
        code=(*student_code, *_read_student_modules(assignment, submitted)),
        after=dict(_locate_tests(assignment, code)),
        shares=tuple(_choose_time_share(piece, assignment) for piece in code),
        limits=limits_of(assignment.notebook),
        files=files,
        plots=unsaved_plots,
        restores_given=is_lenient,
        typed=tuple(piece.typed for piece in code),
        ran_at_home=frozenset(piece.name for piece in code if piece.ran_at_home),
        as_typed=tuple(_list_converted_answers(assignment, code)),
        solutions={name: cell.source for name, cell in cells_by_id.items() if cell.is_answer},
    )


def _list_converted_answers(
    assignment: Assignment, code: Sequence[Piece]
) -> Iterable[tuple[str, str]]:
    """Yield the answers that the student typed differently than they run here, such as those with a
    magic. If an answer appears twice, the last one counts.
    """
    last_by_name = {piece.name: piece for piece in code if piece.own}
    for name, piece in last_by_name.items():
        _, text = piece.typed
        if name in assignment.answers and text not in ("", piece.own):
            yield name, text


def _read_student_modules(assignment: Assignment, submitted: Notebook) -> Iterable[tuple[str, str]]:
    """Return the modules that the student handed in beside the notebook, with their names."""
    released_files = files_of(assignment.notebook)
    for name, content in files_of(submitted).items():
        if name.endswith(".py") and name not in released_files:
            yield name, content.decode(errors="replace")


def _choose_time_share(piece: Piece, assignment: Assignment) -> float:
    """Return the fraction of the time limit that a piece of code has at first."""
    is_released = piece.role is not None and (piece.role.is_test or is_trusted(piece.role))
    return (
        1.0
        if is_released or piece.draws or piece.name in assignment.answers
        else SCRATCH_CELL_TIME_SHARE
    )


def _locate_tests(
    assignment: Assignment, code: Sequence[Piece]
) -> Iterable[tuple[tuple[str, str], int]]:
    """Yield the piece after which each test runs. Tests share names, so they keep the
    instructor's order.
    """
    position_by_test = {piece.checks: index for index, piece in enumerate(code)}
    for index, piece in enumerate(code):
        # As in the notebook, no later cell replaces the answer to a lab question.
        if (
            piece.role
            and (variable := piece.role.lab_answer)
            and has_own_answer(piece.own, variable)
        ):
            position_by_test[f"{piece.role.grade_id}-tests"] = index
    place = 0
    for name in assignment.splits:
        place = max(place, position_by_test[name])
        yield (name, name), place


def _write_student_notes(
    submitted: Notebook,
    cells_by_id: dict[str, Cell],
    answered: Collection[str],
    *,
    is_same_edition: bool,
) -> Iterable[str]:
    """Return notes on the notebook for the student. If `is_same_edition` is False, the instructor
    may have changed the assignment after its release, so cells that are missing or different are
    not mentioned.
    """
    submitted_ids = [cell.grade_id for cell in submitted.cells if cell.grade_id]
    # In a notebook without metadata, no cell counts as missing.
    expected_cells = cells_by_id if submitted_ids else {}
    for name, cell in expected_cells.items():
        is_missing = is_same_edition and name not in submitted_ids and name not in answered
        if is_missing and cell.is_answer:
            english = f"the cell {name} is missing, and no other cell contains its answer"
            yield choose_translation(english, f"缺少单元 {name}，其他单元里也没有它的答案")
        if is_missing and cell.is_manual:
            yield choose_translation(f"the answer {name} is missing", f"缺少答案 {name}")
        if cell.is_answer and submitted_ids.count(name) > 1:
            count = submitted_ids.count(name)
            yield choose_translation(
                f"the cell {name} appears {count} times; the last one counts",
                f"单元 {name} 出现了 {count} 次；以最后一个为准",
            )
    for cell in submitted.cells:
        if cell.grade_id in cells_by_id:
            yield from _describe_cell_changes(
                cell, cells_by_id[cell.grade_id], is_same_edition=is_same_edition
            )
    foreign_ids = sorted(set(submitted_ids) - cells_by_id.keys())
    if foreign_ids and is_same_edition:
        yield _describe_foreign_cells(foreign_ids)


def _describe_cell_changes(cell: Cell, original: Cell, *, is_same_edition: bool) -> Iterable[str]:
    """Yield notes on what the student did to one cell of the assignment."""
    name = cell.grade_id
    if original.is_answer and cell.kind != "code":
        yield choose_translation(
            f"the cell {name} was changed to a text cell; it was run as code",
            f"单元 {name} 变成了文本单元；仍按代码运行",
        )
    if original.is_answer and stops_early(cell.source) and not stops_early(original.source):
        yield choose_translation(
            f"{name} still has the line raise NotImplementedError() above your code, so nothing"
            " below it runs",
            f"{name} 里你的代码上面还有 raise NotImplementedError() 这一行，它下面的代码不会运行",
        )
    if (
        is_same_edition
        and original.is_test
        and cell.source.strip() not in list_released_forms(original)
    ):
        yield choose_translation(
            f"the checks {name} were changed; the original ones were used",
            f"检查 {name} 被改动；使用的是原来的检查",
        )


def list_released_forms(locked_cell: Cell) -> set[str]:
    """Return the texts that a student's copy of a locked cell may have."""
    text = remove_region(locked_cell.source, HIDDEN).strip()
    return {text, *list_short_forms(text)}


def _describe_foreign_cells(grade_ids: Sequence[str]) -> str:
    name, *others = grade_ids
    if not others:
        return choose_translation(
            f"the cell {name} belongs to another assignment", f"单元 {name} 属于别的作业"
        )
    return choose_translation(
        f"{name} and {plural(len(others), 'more cell')} belong to another assignment",
        f"{name} 和另外 {len(others)} 个单元属于别的作业",
    )


def _report_missing_pictures(manual: Mapping[str, Written]) -> Iterable[str]:
    for name, answer in manual.items():
        for picture in find_missing_pictures(answer):
            english = (
                f"{name} refers to the picture {picture[:60]!r}, which is not in the notebook: drag"
                " the file into the cell"
            )
            yield choose_translation(
                english, f"{name} 引用了图片 {picture[:60]!r}，但它不在笔记本里：请把文件拖进单元"
            )


def _write_grader_flags(assignment: Assignment, submitted: Notebook) -> Iterable[str]:
    """Return notes on the notebook for the grader."""
    homework = submitted.homework
    # Any script is a fair answer to a lab question, and a lab's program imports its model.
    cells = assignment.notebook.cells
    answers = assignment.answers - {cell.grade_id for cell in cells if cell.lab_answer}
    for cell in submitted.cells:
        if cell.grade_id in answers and USES_MODELS.search(cell.source):
            yield flag_model_use(assignment, cell.grade_id, "k8sedu, which graded code should not")
    name = str(homework.get("name", ""))
    edition = str(homework.get("edition", ""))
    if name not in ("", assignment.name):
        text = f"the notebook belongs to the assignment {name[:60]!r}, expected {assignment.name!r}"
        yield Remark(text, Kind.OTHER_EDITION)
    if edition != assignment.edition:
        yield from _flag_other_edition(
            assignment, submitted, edition if name == assignment.name else ""
        )


def _flag_other_edition(assignment: Assignment, submitted: Notebook, edition: str) -> Iterable[str]:
    """Return notes on a notebook that may have been released before the assignment changed. If only
    checks were corrected, there is no note.
    """
    texts = _list_texts(assignment, submitted)
    unchanged = [question for question in assignment.questions if question.prose.strip() in texts]
    if edition and not unchanged and not has_same_visible_checks(assignment, submitted):
        text = (
            f"the notebook is from edition {edition[:20]!r}, but was graded with"
            f" {assignment.edition!r}"
        )
        yield Remark(text, Kind.OTHER_EDITION)
    elif unchanged or any(cell.grade_id for cell in submitted.cells):
        for question in assignment.questions:
            if _lacks_task(assignment, question, submitted, has_text=question in unchanged):
                text = (
                    f"the notebook has no cells for {question.id}; if you added this after the"
                    " release, its points are missing"
                )
                yield Remark(text, Kind.MISSING_QUESTION, [question.id])


def _lacks_task(
    assignment: Assignment, question: Question, submitted: Notebook, *, has_text: bool
) -> bool:
    """Return True if nothing in a notebook asks for a question, or for one of its answers."""
    submitted_ids = {cell.grade_id for cell in submitted.cells if cell.grade_id}
    if submitted_ids and any(cell.grade_id not in submitted_ids for cell in question.manual):
        return True
    # A new question may have taken the number of an old one, so the names decide.
    words = set(re.findall(r"\w+", "\n".join(cell.source for cell in submitted.cells)))
    names = {name for cell in question.tests for name in assignment.splits[cell.grade_id].answers}
    if not names <= words:
        return True
    texts = {cell.source.strip() for cell in submitted.cells} - {""}
    has_checks = any(texts & list_released_forms(cell) for cell in question.tests)
    has_cells = any(cell.grade_id in submitted_ids for cell in question.cells)
    return not (has_text or has_checks or has_cells)


def require_same_assignment(assignment: Assignment, submitted: Notebook) -> None:
    """Raise an error if a notebook contains nothing from the assignment, neither released text nor
    a name that the checks call.

    Raises:
        NotebookError: the student handed in the wrong file.
    """
    assignment_name = str(submitted.homework.get("name") or "")
    if assignment_name == assignment.name:
        return
    if _has_traces_of(assignment, submitted):
        return
    problem = (
        f"belongs to the assignment {assignment_name[:60]!r}"
        if assignment_name
        else "contains nothing from the assignment"
    )
    raise NotebookError(
        f"{submitted.name} {problem}, expected the student's notebook for {assignment.name!r}"
    )


def _has_traces_of(assignment: Assignment, submitted: Notebook) -> bool:
    """Return True if a notebook has enough of an assignment that its metadata does not name."""
    # A cell with only hidden checks is released empty, and every new notebook has an empty cell.
    texts = _list_texts(assignment, submitted) - {""}
    shared_cells = [
        cell
        for cell in assignment.notebook.cells
        if cell.is_test or (cell.kind != "code" and not cell.solution)
        if remove_region(cell.source, HIDDEN).strip() in texts
    ]
    if any(cell.is_test for cell in shared_cells):
        return True
    required_names = {name for split in assignment.splits.values() for name in split.answers}
    has_name = any(
        names_of(runnable(cell.source)).gives & required_names for cell in submitted.cells
    )
    if submitted.homework.get("name"):
        # Two assignments may have the same introduction, or the same name for an answer.
        return bool(shared_cells) and has_name
    # A lesson defines many names, such as `run`, that an assignment may ask for.
    return bool(shared_cells) or (has_name and not is_teaching_material(submitted))


def _list_texts(assignment: Assignment, submitted: Notebook) -> set[str]:
    """Return the texts of a notebook's cells, with the questions as their author wrote them."""
    return {places(assignment).remove_values(cell.source).strip() for cell in submitted.cells}


def is_teaching_material(notebook: Notebook) -> bool:
    """Return True if a notebook begins a lesson, or has the slides of a lecture."""
    for cell, raw in zip(notebook.cells, notebook.data["cells"], strict=True):
        match raw:
            case {"metadata": {"slideshow": {"slide_type": "slide"}}}:
                return True
        if BEGINS_LESSON.search(cell.source):
            return True
    return False


def has_same_visible_checks(assignment: Assignment, submitted: Notebook) -> bool:
    """Return True if both editions have the same visible checks and generate the same parameters,
    so that only hidden checks differ.
    """
    submitted_texts = {cell.source.strip() for cell in submitted.cells}
    fixed_cells = [
        cell for cell in assignment.notebook.cells if cell.is_test or cell.purpose == "setup"
    ]
    return all(submitted_texts & list_released_forms(cell) for cell in fixed_cells)
