"""Find answers that may not be the student's own work, although their code does not show it.

A student can run a public solution at home and type in the results, or hide its code in a text. The
signs are for a person to look at. Each has an innocent explanation, too: a student may have worked
in another notebook, or on paper.

Short answers are not a sign, because there are few ways to write them. Neither is a text that
differs from the given one in a few lines, such as a corrected manifest.

Left out: written answers in other words. To compare two of them, read them.
"""

import ast
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.answers.as_python import remove_check_imports
from k8sedu.homework.answers.packed_code import executes_packed_code
from k8sedu.homework.answers.submission import PRELUDE
from k8sedu.homework.assignment.assignment import Assignment, given_of
from k8sedu.homework.assignment.notebook import SOLUTION, inside_region
from k8sedu.homework.assignment.split import tree_of
from k8sedu.homework.marking.evidence import has_sandbox, values_of
from k8sedu.homework.marking.groups import one_per_group
from k8sedu.homework.marking.results import Result

PACKED = "code hidden in a string"
SAME = "the same long strings as the reference solutions produce"
QUOTED = "sentences of the reference answer"
TYPED = "long results without a calculation"

MIN_TEXT_LINES = 6
"""Minimum number of lines in a text that two people would not write alike. Lines that the student
was given do not count.
"""
MIN_TEXT_LENGTH = 80
"""Minimum number of characters in such a text."""
MIN_MATCHING_TEXTS = 2
"""Minimum number of such texts that counts as a sign."""
LONG_TEXT_LENGTH = 1_000
"""With this many characters in total, fewer texts or lines count, too."""
MIN_SENTENCE_LENGTH = 60
MIN_DIGITS = 8
"""Minimum number of digits in a result that suggests a calculation."""
MIN_NUMBER_COUNT = 20
"""Minimum count of numbers in an answer that suggests a calculation."""


class Sign(NamedTuple):
    """A reason why a person should look at some of a student's answers."""

    student: str
    answers: tuple[str, ...]
    what: str

    def __str__(self) -> str:
        return f"{self.what} ({', '.join(self.answers)})"


def signs(
    assignment: Assignment, results: Iterable[Result], editions: Mapping[str, Assignment] = {}
) -> list[Sign]:
    """Return signs of copying in a class's answers. A group counts as one student. `editions` has
    the other editions by which students were graded.
    """
    graded_results = [result for result in one_per_group(results) if result.status == "graded"]
    edition_by_student = {
        result.student: editions.get(result.edition, assignment) for result in graded_results
    }
    literal_answers = {
        result.student: set(_find_literal_answers(edition_by_student[result.student], result))
        for result in graded_results
    }
    count = Counter(name for names in literal_answers.values() for name in names)
    # If most of the class has typed an answer's numbers, that is no sign against anyone.
    common_literals = {
        name for name, number in count.items() if number > max(2, len(graded_results) / 2)
    }
    all_signs = []
    unsandboxed = not has_sandbox()  # only the instructor's own code runs
    for result in graded_results:
        edition = edition_by_student[result.student]
        packed_answers = [name for name, source in result.code if executes_packed_code(source)]
        answers_by_sign = {
            PACKED: packed_answers,
            SAME: _find_reference_texts(edition, result, unsandboxed=unsandboxed),
            QUOTED: _find_quoting_answers(edition, result),
            TYPED: sorted(literal_answers[result.student] - common_literals),
        }
        for description, names in answers_by_sign.items():
            if names:
                all_signs.append(Sign(result.student, tuple(names), description))
    return all_signs


# -- texts that the reference solutions produce ----------------------------------------------------


def _find_reference_texts(
    assignment: Assignment, result: Result, *, unsandboxed: bool
) -> list[str]:
    """Return the names whose long texts are the same as those of the reference solutions with this
    student's parameters.
    """
    values = {
        check.answer: check.value
        for question in result.questions
        for check in question.checks
        if check.answer.isidentifier()
        and check.holds
        and len(_join_strings(check.value)) >= MIN_TEXT_LENGTH
    }
    if not values or not result.is_reproducible:
        return []
    try:
        given = given_of(
            assignment.namespace(student=result.student, seed=result.seed, given=result.given)
        )
    except K8sEduError:  # the assignment does not work with this student's parameters
        return []
    cells = {
        cell.grade_id: remove_check_imports(cell.source)
        for cell in assignment.notebook.cells
        if cell.is_answer
    }
    reference_values = values_of(
        list(values),
        {"prelude": PRELUDE, **cells},
        given=given,
        unsandboxed=unsandboxed,
    )
    given_lines = set(_normalize_lines(given))
    match_lengths = {}
    for name, value in values.items():
        lines = [line for line in _normalize_lines(value) if line not in given_lines]
        expected = [
            line for line in _normalize_lines(reference_values.get(name)) if line not in given_lines
        ]
        length = sum(map(len, lines))
        if (
            lines == expected
            and length >= MIN_TEXT_LENGTH
            and (len(lines) >= MIN_TEXT_LINES or length >= LONG_TEXT_LENGTH)
        ):
            match_lengths[name] = length
    return (
        list(match_lengths)
        if len(match_lengths) >= MIN_MATCHING_TEXTS
        or sum(match_lengths.values()) >= LONG_TEXT_LENGTH
        else []
    )


def _join_strings(value: Any) -> str:
    """Return all strings in a value, each on its own line."""
    if isinstance(value, str):
        return value
    if isinstance(value, dict):
        return _join_strings([*value, *value.values()])
    if type(value) is list:
        return "\n".join(map(_join_strings, value))
    return ""


def _normalize_lines(value: Any) -> list[str]:
    """Return the lines of all strings in a value, without comments and additional spaces."""
    lines = (
        " ".join(line.partition(" #")[0].split()) for line in _join_strings(value).splitlines()
    )
    return [line for line in lines if line and not line.startswith("#")]


# -- written answers -------------------------------------------------------------------------------


def _find_quoting_answers(assignment: Assignment, result: Result) -> list[str]:
    """Return the written answers that contain a long sentence of the reference answer. Sentences of
    the question do not count.
    """
    question_text = _keep_alphanumerics(
        "\n".join(question.prose for question in assignment.questions)
    )
    sentences = {}
    for cell in assignment.notebook.cells:
        if cell.is_manual:
            solution = inside_region(cell.source, SOLUTION)
            sentences[cell.grade_id] = [
                sentence
                for sentence in re.split(r"[.\n。]", solution)
                if len(plain := _keep_alphanumerics(sentence)) >= MIN_SENTENCE_LENGTH
                and plain not in question_text
            ]
    return [
        answer.id
        for question in result.questions
        for answer in question.manual
        if any(
            _keep_alphanumerics(text) in _keep_alphanumerics(answer.answer)
            for text in sentences.get(answer.id, ())
        )
    ]


def _keep_alphanumerics(text: str) -> str:
    return "".join(filter(str.isalnum, text.casefold()))


# -- results without a calculation -----------------------------------------------------------------


def _find_literal_answers(assignment: Assignment, result: Result) -> Iterator[str]:
    """Yield the answers that consist of long numbers, if the reference calculates them and the
    student's notebook contains no calculation.
    """
    solutions = {cell.grade_id: cell.source for cell in assignment.notebook.cells if cell.is_answer}
    student_code: Mapping[str, str] = dict(result.code)
    if any(
        _has_calculation(source) for name, source in student_code.items() if name not in solutions
    ):
        return
    for name, source in student_code.items():
        if name in solutions and _has_calculation(solutions[name]) and not _has_calculation(source):
            tree = tree_of(source) or ast.Module([], [])
            numbers = [
                node.value
                for node in ast.walk(tree)
                if isinstance(node, ast.Constant) and type(node.value) in (int, float)
            ]
            if len(numbers) >= MIN_NUMBER_COUNT or any(
                type(number) is float and sum(map(str.isdigit, repr(number))) >= MIN_DIGITS
                for number in numbers
            ):
                yield name


def _has_calculation(source: str) -> bool:
    """Return True if the code does more than bind names to plain values."""
    calculation_types = (
        ast.Call,
        ast.BinOp,
        ast.For,
        ast.comprehension,
        ast.FunctionDef,
        ast.Subscript,
    )
    tree = tree_of(source)
    return tree is None or any(isinstance(node, calculation_types) for node in ast.walk(tree))
