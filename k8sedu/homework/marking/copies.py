"""Flag a notebook that has the instructor's hidden text, or a copy of a public solution.

Only the solutions of the course's own assignments are public. A student who matches an instructor's
private solution has most likely found the natural answer.

The comparison is stricter than that of `reports.similarity`, because a match holds a grade back.
Independent answers often have nearly the solution's structure, but with other names. So a copy
either keeps the names and may be edited, or has new names and is otherwise the same. Layout and
comments never matter.

Left out: a solution that was both renamed and edited, and results that were computed at home.
"""

import builtins
import io
import keyword
import tokenize
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from difflib import SequenceMatcher
from functools import lru_cache
from typing import NamedTuple

from k8sedu.course.reader.copies import LessonsError
from k8sedu.homework.answers.packed_code import packed_code
from k8sedu.homework.answers.unanswered import list_changed_cells
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.notebook import HIDDEN, REGIONS, SOLUTION, Cell, Notebook
from k8sedu.homework.assignment.variants import is_variant
from k8sedu.homework.marking.results import Result
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.submissions.sources import list_built_in_assignments

MIN_LINES = 9
"""The number of copied lines that are evidence. It allows for one edited line in ten."""
MIN_SHARE = 0.85
"""The share of a solution's tokens that an edited copy has."""
SHORT_RUN = 8
"""In an edited copy, a token counts if it is in a common sequence of this length."""
LONG_RUN = 70
"""A common sequence of this length counts even with other names, or if the rest differs."""
MIN_RESEMBLANCE = 0.7
"""A solution that is this similar to a public one is based on it."""
MIN_PUBLIC_LENGTH = 100
"""A shorter solution may resemble a public one by chance."""
MIN_HIDDEN_LENGTH = 12
"""Shorter lines of a hidden test, such as `)`, appear everywhere."""
MIN_HIDDEN_LINES = 3
"""A student's own test may equal a hidden one, but not in this many lines."""

FIXED_NAMES = frozenset((*keyword.kwlist, *dir(builtins)))
LAYOUT = frozenset(("(", ")", ",", ""))
"""The tokens that a formatter adds and removes."""


class Token(NamedTuple):
    """A word or a sign of a program, in a form that formatting does not change."""

    text: str
    line: int
    is_variable: bool


def flag_copies(assignment: Assignment, submitted: Notebook, result: Result) -> Iterator[Remark]:
    """Yield a flag if the answers may not be the student's own."""
    if hidden_text := _find_hidden_text(assignment, submitted):
        yield Remark(f"the notebook has {hidden_text} from the instructor's version", Kind.COPY)
    elif questions := find_copied_questions(assignment, [code for _, code in result.code]):
        text = f"the code for {', '.join(questions)} matches the public solutions"
        yield Remark(text, Kind.COPY, questions)


def _find_hidden_text(assignment: Assignment, submitted: Notebook) -> str:
    """Name what `release` would have removed from the notebook."""
    released_lines = _collect_lines(map(nb.visible, assignment.notebook.cells))
    own_cells = list_changed_cells(submitted)
    own_lines = _collect_lines(cell.source for cell in own_cells) - released_lines
    if any(region.begin in line for region in REGIONS for line in own_lines):
        return "markers such as BEGIN SOLUTION"
    hidden_lines = _collect_lines(
        nb.inside_region(cell.source, HIDDEN) for cell in assignment.notebook.cells if cell.is_test
    )
    found = {line for line in hidden_lines & own_lines if len(line) >= MIN_HIDDEN_LENGTH}
    in_test_cells = found & _collect_lines(cell.source for cell in own_cells if cell.is_test)
    return "hidden tests" if in_test_cells or len(found) >= MIN_HIDDEN_LINES else ""


def _collect_lines(sources: Iterable[str]) -> set[str]:
    return {line.strip() for source in sources for line in source.splitlines()}


def has_public_solutions(assignment: Assignment) -> bool:
    """Return True if an assignment is based on one of the course's own."""
    return bool(
        _list_public_solutions(assignment.notebook.cells, is_public=is_variant(assignment.notebook))
    )


def find_copied_questions(assignment: Assignment, sources: Sequence[str]) -> tuple[str, ...]:
    """Return the questions whose public solutions are in this code, if together they are evidence:
    about ten lines, or a match for each of several questions.
    """
    solutions = _list_public_solutions(
        assignment.notebook.cells, is_public=is_variant(assignment.notebook)
    )
    if not solutions:
        return ()
    programs = [_read_tokens(code) for source in sources for code in (source, *packed_code(source))]
    edited = _count_copied_lines(solutions, programs, _keep_name, SHORT_RUN)
    renamed = _count_copied_lines(solutions, programs, _drop_name, LONG_RUN)
    matches = edited | renamed
    if len(matches) > 1 and matches.keys() == {cell.question for cell in solutions}:
        return tuple(sorted(matches))
    # With other names, several short matches are likely to be the natural answers.
    long_matches = {question for question, count in renamed.items() if count >= MIN_LINES}
    return tuple(sorted(long_matches.union(edited if edited.total() >= MIN_LINES else ())))


@lru_cache(maxsize=4)  # the whole class shares one assignment
def _list_public_solutions(
    cells: tuple[Cell, ...], *, is_public: bool
) -> dict[Cell, list[list[Token]]]:
    """Return the versions of each solution, if the assignment is based on one of the course's own.
    Its own version counts as public, too, because any student can create the variants.
    """
    answers = [cell for cell in cells if cell.is_answer]
    originals = _find_original_answers(answers)
    if not (originals or is_public):
        return {}
    return {
        cell: [
            _read_tokens(_extract_solution(version))
            for version in (cell, originals.get(cell.grade_id, cell))
        ]
        for cell in answers
    }


def _find_original_answers(answers: Sequence[Cell]) -> dict[str, Cell]:
    """Return the answer cells of the course's assignment on which these are based, if any."""
    with suppress(LessonsError):  # Gradescope's autograder lacks them, so that no answer reads them
        for path in list_built_in_assignments().values():
            public = {cell.grade_id: cell for cell in nb.read(path).cells if cell.is_answer}
            if any(_is_based_on(cell, public.get(cell.grade_id)) for cell in answers):
                return public
    return {}


def _is_based_on(cell: Cell, public: Cell | None) -> bool:
    if public is None or len(public.source) < MIN_PUBLIC_LENGTH:
        return False
    matcher = SequenceMatcher(a=cell.source.split(), b=public.source.split(), autojunk=False)
    return matcher.ratio() >= MIN_RESEMBLANCE


def _extract_solution(cell: Cell) -> str:
    return nb.inside_region(cell.source, SOLUTION) if SOLUTION.begin in cell.source else cell.source


def _keep_name(token: Token) -> str:
    return token.text


def _drop_name(token: Token) -> str:
    return "v" if token.is_variable else token.text


def _count_copied_lines(
    solutions: Mapping[Cell, Sequence[Sequence[Token]]],
    programs: Sequence[Sequence[Token]],
    spell: Callable[[Token], str],
    run_length: int,
) -> Counter[str]:
    """Return question → how many lines of its solution the programs have, if they have any."""
    text = "".join(_join_words(list(map(spell, program))) for program in programs)

    def count_lines(solution: Sequence[Token]) -> int:
        words = list(map(spell, solution))
        share = _measure_share(words, text, min(run_length, len(words)))
        if share < MIN_SHARE:
            share = _measure_share(words, text, LONG_RUN)
        return round(share * len({token.line for token in solution}))

    counts: Counter[str] = Counter()
    for cell, versions in solutions.items():
        counts[cell.question] += max(map(count_lines, filter(None, versions)), default=0)
    return +counts


def _measure_share(words: Sequence[str], text: str, length: int) -> float:
    """Return the share of the words that are in a common sequence of this length."""
    covered: set[int] = set()
    for start in range(len(words) - length + 1):
        if _join_words(words[start : start + length]) in text:
            covered.update(range(start, start + length))
    return len(covered) / len(words)


def _join_words(words: Sequence[str]) -> str:
    """Return one word in each line, so that a search for a text finds only whole words."""
    return "\n" + "".join(f"{word}\n" for word in words)


def _read_tokens(code: str) -> list[Token]:
    """Return the tokens of a piece of code, up to its first syntax error.

    >>> list(map(_drop_name, _read_tokens("  best = max(votes.count('n1'), 2)  # why")))
    ['v', '=', 'max', 'v', '.', 'count', 'n1', '2']
    """
    # A solution is a part of a cell, whose indentation need not be valid on its own.
    unindented = "\n".join(line.strip() for line in code.splitlines())
    tokens: list[Token] = []
    with suppress(tokenize.TokenError, SyntaxError, ValueError):
        for token in tokenize.generate_tokens(io.StringIO(unindented).readline):
            is_attribute = bool(tokens) and tokens[-1].text == "."
            text = " ".join(token.string.strip("\"'").replace(r"\n", " ").split())
            is_variable = token.type == tokenize.NAME and not (is_attribute or text in FIXED_NAMES)
            if text not in LAYOUT and token.type not in (tokenize.COMMENT, tokenize.FSTRING_START):
                tokens.append(Token(text, token.start[0], is_variable))
    return tokens
