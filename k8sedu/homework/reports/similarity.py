"""Find students who may have worked together: pairs of submissions that share an unusual amount of
code.

Names, numbers and comments are normalized first, so that renaming does not hide copied code. Then
every window of tokens is hashed, and only the smallest of neighboring hashes is kept (winnowing):
this finds any copied passage longer than a window, even if it was moved. Code from the released
notebook, and code that most of the class has, is not a sign of copying and is removed.

The solutions of a public course can be found on the web. So every submission is also compared with
the reference solutions, answer by answer, including code that is packed in a text. This comparison
includes code that most of the class has, because half the class may have found them. The share is
that of the whole submission, and the similar answers are named beside it. `signs` finds
copies that leave no code.

A high share is a reason to look, not a verdict: for a task of five lines, honest answers are
similar. So the report shows the shared code.

Why not use an existing tool? copydetect has had no release since 2024, requires files in folders by
language, and creates its report from templates. MOSS sends students' code to an external server.

Source: Schleimer, Wilkerson, Aiken: Winnowing (2003).
Left out: written answers. To compare two of them, read them.
"""

import hashlib
import io
import keyword
import tokenize
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from html import escape
from typing import NamedTuple

from k8sedu.homework.answers.packed_code import packed_code
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.notebook import Notebook
from k8sedu.homework.marking.groups import one_per_group
from k8sedu.homework.marking.results import Result
from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.reports.signs import Sign
from k8sedu.homework.reports.variants import original_of
from k8sedu.homework.submissions import sources

GRAM = 12
"""Number of tokens in a window. Shorter sequences occur in every program."""
WINDOW = 6
"""Number of neighboring hashes of which winnowing keeps the smallest."""
MAX_CLASS_SHARE = 0.5
"""Code that more than this share of the class has is not a sign of copying."""

REFERENCE = "reference solutions"
"""The name of the reference solutions in a pair."""
BY_CHANCE = 8
"""Number of windows that even honest answers may share, because there are few ways to count a
majority.
"""
CAUTION = "a short task has few natural solutions, so independent answers often match"

type Fingerprints = Mapping[int, int]
"""Hash of a window → the line in which it begins."""


class Pair(NamedTuple):
    """Two submissions and the code they share."""

    first: str
    second: str
    share: float
    """The shared fraction of the smaller submission's fingerprints. With the reference solutions,
    it is the fraction of the student's whole submission.
    """
    shared: int
    lines: tuple[str, ...] = ()
    """The shared passages, as the first student wrote them."""
    answers: tuple[str, ...] = ()
    """The similar answers, if the second submission is the reference solutions."""


def tokens(code: str) -> list[tuple[str, int]]:
    """Return (token, line), with names, numbers and strings normalized. If the code has a syntax
    error, the tokens end at the error.

    >>> tokens("total = votes + 1  # all")
    [('v', 1), ('=', 1), ('v', 1), ('+', 1), ('n', 1)]
    """
    token_list = []
    try:
        for token in tokenize.generate_tokens(io.StringIO(code).readline):
            word = _normalize_token(token)
            if word:
                token_list.append((word, token.start[0]))
    except tokenize.TokenError, SyntaxError, ValueError:
        pass  # the tokens before the error are compared
    return token_list


def _normalize_token(token: tokenize.TokenInfo) -> str:
    if token.type == tokenize.NAME:
        return token.string if keyword.iskeyword(token.string) else "v"
    if token.type in (tokenize.NUMBER, tokenize.STRING):
        return "n" if token.type == tokenize.NUMBER else "s"
    return token.string.strip() if token.type == tokenize.OP else ""


def fingerprints(code: str) -> dict[int, int]:
    """Return the winnowed hashes of a piece of code, each with the line in which its window
    begins.
    """
    token_list = tokens(code)
    hashes = []
    for start in range(len(token_list) - GRAM + 1):
        gram = [word for word, _ in token_list[start : start + GRAM]]
        _, first_line = token_list[start]
        hashes.append((_hash_tokens(gram), first_line))
    if not hashes:
        return {}
    winnowed: dict[int, int] = {}
    # Code with fewer hashes than a window still gets one fingerprint.
    for start in range(max(len(hashes) - WINDOW + 1, 1)):
        value, line = min(hashes[start : start + WINDOW])
        winnowed.setdefault(value, line)
    return winnowed


def _hash_tokens(gram: list[str]) -> int:
    return int.from_bytes(
        hashlib.blake2b("\0".join(gram).encode("utf-8", "surrogatepass"), digest_size=8).digest(),
        "big",
    )


def pairs(
    codes: Mapping[str, str], *, known: Iterable[str] = (), at_least: float = 0.3
) -> list[Pair]:
    """Return all pairs that share at least this much, the most similar first. O(students² ·
    fingerprints).

    Args:
        codes: student → all code of the answers.
        known: code that all students were given.
        at_least: minimum share of a reported pair.
    """
    prints = _fingerprint_students(codes, known)
    count = Counter(value for fingerprints in prints.values() for value in fingerprints)
    common = {
        value for value, times in count.items() if times > max(2, MAX_CLASS_SHARE * len(prints))
    }
    rare = {
        student: {value: line for value, line in fingerprints.items() if value not in common}
        for student, fingerprints in prints.items()
    }
    names = sorted(name for name in rare if rare[name])
    candidates = [
        _compare_students(name, other, rare, codes)
        for number, name in enumerate(names)
        for other in names[number + 1 :]
    ]
    return sorted(
        (pair for pair in candidates if pair.share >= at_least),
        key=lambda pair: (-pair.share, -pair.shared, pair.first, pair.second),
    )


def like_reference(
    codes: Mapping[str, str | Sequence[str]],
    solutions: str | Mapping[str, str],
    *,
    known: Iterable[str] = (),
    at_least: float = 0.3,
) -> list[Pair]:
    """Return the students whose whole code, or one of whose answers, is like the reference.

    Args:
        codes: student → all code of the answers, as one text or cell by cell.
        solutions: the solutions, or a name for each answer → its solution.
        known: code that all students were given.
        at_least: minimum share of the submission, or of one solution.
    """
    by_answer = {"": solutions} if isinstance(solutions, str) else solutions
    given_hashes = {value for code in known for value in fingerprints(code)}
    answers = {name: fingerprints(code).keys() - given_hashes for name, code in by_answer.items()}
    reference = frozenset().union(*answers.values())
    matches = []
    for student, code in codes.items():
        cells = [code] if isinstance(code, str) else code
        prints = _fingerprint_cells(cells)
        student_hashes = prints.keys() - given_hashes
        common = student_hashes & reference
        if len(common) <= BY_CHANCE:
            continue
        share = round(len(common) / len(student_hashes), 3)
        similar_answers = [
            name
            for name, solution in answers.items()
            if len(solution & student_hashes) >= max(BY_CHANCE + 1, at_least * len(solution))
        ]
        if similar_answers or share >= at_least:
            lines = _quote_lines("\n".join(cells), (prints[value] for value in common))
            names = tuple(dict.fromkeys(name.partition(" ")[0] for name in similar_answers if name))
            matches.append(
                Pair(
                    first=student,
                    second=REFERENCE,
                    share=share,
                    shared=len(common),
                    lines=lines,
                    answers=names,
                )
            )
    return matches


def _fingerprint_cells(cells: Iterable[str]) -> dict[int, int]:
    """Return the fingerprints of cells, with lines counted through all of them. No window spans two
    cells, because it could match no solution even in a complete copy.
    """
    prints: dict[int, int] = {}
    lines_above = 0
    for cell in cells:
        for value, line in fingerprints(cell).items():
            prints.setdefault(value, lines_above + line)
        lines_above += cell.count("\n") + 1
    return prints


def _fingerprint_students(
    codes: Mapping[str, str], given_code: Iterable[str]
) -> dict[str, dict[int, int]]:
    """Return each student's fingerprints, without those of code that all students were given."""
    given_hashes = {value for code in given_code for value in fingerprints(code)}
    return {
        student: {
            value: line for value, line in fingerprints(code).items() if value not in given_hashes
        }
        for student, code in codes.items()
    }


def _compare_students(
    first: str, second: str, prints: Mapping[str, Fingerprints], codes: Mapping[str, str]
) -> Pair:
    shared = prints[first].keys() & prints[second].keys()
    smaller = min(len(prints[first]), len(prints[second]))
    lines = _quote_lines(codes[first], (prints[first][value] for value in shared))
    return Pair(
        first=first,
        second=second,
        share=round(len(shared) / smaller, 3),
        shared=len(shared),
        lines=lines,
    )


def _quote_lines(code: str, lines: Iterable[int]) -> tuple[str, ...]:
    """Return the text of the lines in which the shared passages begin."""
    text = code.splitlines()
    return tuple(text[line - 1].strip() for line in sorted(set(lines)) if line <= len(text))


def find_similar_pairs(
    assignment: Assignment,
    results: Iterable[Result],
    *,
    at_least: float = 0.3,
    editions: Mapping[str, Assignment] = {},
) -> list[Pair]:
    """Return the pairs in a class, from the code in its results. A group counts as one student, and
    short answers, which everybody writes alike, do not count.
    """
    codes, given_code = _collect_code([assignment, *editions.values()], results)
    texts = {student: "\n".join(cells) for student, cells in codes.items()}
    similar = pairs(texts, known=given_code, at_least=at_least)
    return [pair for pair in similar if pair.shared > BY_CHANCE]


def find_reference_copies(
    assignment: Assignment,
    results: Iterable[Result],
    *,
    at_least: float = 0.3,
    editions: Mapping[str, Assignment] = {},
) -> list[Pair]:
    """Return the students of a class whose code matches the reference solutions, the most similar
    first.
    """
    codes, given_code = _collect_code([assignment, *editions.values()], results)
    solutions = {
        f"{cell.grade_id} {number}": cell.source
        for number, notebook in enumerate(releases(assignment))
        for cell in notebook.cells
        if cell.is_answer
    }
    similar = like_reference(codes, solutions, known=given_code, at_least=at_least)
    return sorted(similar, key=lambda pair: (-pair.share, -pair.shared, pair.first))


def releases(assignment: Assignment) -> list[Notebook]:
    """Return the instructor's notebook, and both languages of one of the course's own assignments,
    because the notebook may be a variant of that assignment.
    """
    others = map(nb.read, sources.releases((original_of(assignment) or assignment).name))
    return [
        assignment.notebook,
        *(notebook for notebook in others if notebook.digest != assignment.notebook.digest),
    ]


def _collect_code(
    editions: Iterable[Assignment], results: Iterable[Result]
) -> tuple[dict[str, list[str]], list[str]]:
    """Return the code that each student wrote, and the code that all students were given."""
    given_code = []
    for edition in editions:
        cells = make_student_notebook(edition, student="everyone", seed=0)["cells"]
        given_code += ["".join(cell["source"]) for cell in cells if cell["cell_type"] == "code"]
        given_code += [nb.visible(cell) for cell in edition.notebook.cells if cell.is_external]
    untouched = {source.strip() for source in given_code}
    code_by_student = {
        result.student: [
            text
            for _, source in result.code
            if source.strip() not in untouched
            for text in (source, *packed_code(source))
        ]
        for result in one_per_group(results)
    }
    return {student: cells for student, cells in code_by_student.items() if cells}, given_code


def _render_pair(pair: Pair) -> str:
    students = f"<td>{escape(pair.first)}</td><td>{escape(pair.second)}</td>"
    amounts = f"<td>{pair.share:.0%}</td><td>{pair.shared}</td>"
    answers = escape(", ".join(pair.answers))
    code = escape("\n".join(pair.lines[:12]))
    return f"<tr>{students}{amounts}<td>{answers}</td><td><pre>{code}</pre></td></tr>"


def page(similar_pairs: Iterable[Pair], signs: Iterable[Sign] = ()) -> str:
    """Return the report as an HTML page."""
    sign_items = "".join(f"<li>{escape(sign.student)}: {escape(str(sign))}</li>" for sign in signs)
    rows = "".join(map(_render_pair, similar_pairs))
    style = (
        ":root{color-scheme:light dark}body{font:16px/1.5 system-ui;margin:24px auto;padding:0"
        " 24px;max-width:1100px}table{border-collapse:collapse;width:100%}td,th{padding:6px"
        " 12px;text-align:left;vertical-align:top;border-bottom:1px solid"
        " #9999}pre{margin:0;min-width:36ch;font:14px/1.45"
        " ui-monospace,monospace;white-space:pre-wrap;overflow-wrap:anywhere}"
    )
    introduction = (
        f"These are reasons to look, not verdicts: {CAUTION}. A share refers to the whole"
        " submission, without the code that all students were given. For two students, it refers to"
        " the shorter submission, and also leaves out code that most of the class has."
    )
    head = "".join(
        f"<th>{name}</th>"
        for name in (
            "student",
            "compared with",
            "share",
            "passages",
            "similar answers",
            "shared code",
        )
    )
    start = '<!doctype html>\n<html lang="en"><head><meta charset="utf-8"><title>Similarity</title>'
    table = f'<div style="overflow-x:auto"><table><tr>{head}</tr>{rows}</table></div>'
    return f"{start}<style>{style}</style></head><body><h1>Similarity</h1><p>{introduction}</p>{table}<ul>{sign_items}</ul></body></html>\n"
