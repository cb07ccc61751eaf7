"""Create a variant of an assignment: some of its questions get a changed rule, so that the public
solutions are wrong.

The solutions of the course's assignments can be read by everybody. Different numbers do not help,
because a solution calculates with `given`. So a variant changes the task itself: a candidate needs
two thirds of the votes, or a log begins with its newest entry. The text, the reference solution and
the checks change together.

The changes are in a file next to the notebook, `raft_variants.diff` for `raft.ipynb`. Each begins
with its question and the new rule, in English and in Chinese. Then each `-` text is replaced by the
`+` text below it. The seed chooses one change for each question, and one of the words in `⟨a|b⟩`:

    @@ q2 @@ a candidate needs two thirds of the votes / 候选者需要三分之二的选票
    -majority = len(logs) // 2 + 1
    +majority = -(-2 * len(logs) // 3)
"""

import copy
import re
from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import (
    REFERENCE,
    Assignment,
    AssignmentError,
    load,
)
from k8sedu.homework.assignment.notebook import Notebook
from k8sedu.homework.assignment.released_by import has_current_questions
from k8sedu.homework.marking.evidence import has_sandbox
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.own_edition import Editions
from k8sedu.homework.submissions.sources import list_built_in_assignments, releases, translation

VARIANT_OF = "variant_of"
"""The field in the notebook's metadata that names the original assignment."""
SEEDS = range(3)
HEAD = re.compile(r"^@@ (\w+) @@ (.+) / (.+)$", re.MULTILINE)
CHOICE = re.compile(r"⟨(.+?)⟩")


class Change(NamedTuple):
    """A change that gives one question a new rule."""

    question: str
    rule: tuple[str, str]
    """The new rule, in English and in Chinese."""
    texts: tuple[tuple[str, str], ...]
    """Old text → new text."""


class Variant(NamedTuple):
    """The instructor's notebook for a variant, and the new rule for each changed question."""

    data: dict[str, Any]
    rules: dict[str, str]


def changes(name: str, choose: Random) -> dict[str, list[Change]]:
    """Return the possible changes for each question in an assignment.

    Raises:
        AssignmentError: the course has no such assignment.
    """
    table: dict[str, list[Change]] = {}
    text = _current_file(name).with_name(f"{name}_variants.diff").read_text(encoding="utf-8")
    _, *parts = re.split(r"^(?=@@ )", text, flags=re.MULTILINE)
    for part in parts:
        change = parse_change(part, choose.random())
        table.setdefault(change.question, []).append(change)
    return table


def _current_file(name: str) -> Path:
    if name not in list_built_in_assignments():
        raise AssignmentError(
            f"there is no assignment {name!r}, expected one of {', '.join(list_built_in_assignments())}"
        )
    return list_built_in_assignments()[name]


def parse_change(text: str, chance: float) -> Change:
    r"""Parse one change from the file of variants. `chance` chooses among words.

    >>> parse_change("@@ q1 @@ ⟨two|three⟩ / ⟨二|三⟩\n-one\n-line\n+⟨two|three⟩", 0.7)
    Change(question='q1', rule=('three', '三'), texts=(('one\nline', 'three'),))
    """

    def choose_word(match: re.Match[str]) -> str:
        options = match[1].split("|")
        return options[int(chance * len(options))]

    text = CHOICE.sub(choose_word, text)
    question, english, chinese = HEAD.findall(text)[0]
    blocks = []  # old and new texts alternate
    for sign, lines in groupby(text.splitlines()[1:], key=lambda line: line[:1]):
        if sign in ("-", "+"):
            blocks.append("\n".join(line[1:] for line in lines))
    texts = tuple(zip(blocks[::2], blocks[1::2], strict=True))
    return Change(question, (english, chinese), texts)


def make_variant(name: str, *, seed: str, language: str = "en") -> Variant:
    """Return a variant of one of the course's assignments. The seed chooses among the changes.

    Raises:
        AssignmentError: there is no such assignment, or its text has changed since its variants
            were written.
    """
    path = _current_file(name)
    random = Random(f"{seed} {name}")
    table = changes(name, random)
    original = nb.read(translation(path, language))
    # A change has the texts of both languages, so some occur only in the other notebook.
    other = nb.read(translation(path, "en" if language == "zh" else "zh"))
    other_text = "\n".join(cell.source for cell in other.cells)
    data = copy.deepcopy(dict(original.data))
    rules = {}
    for question, options in table.items():
        change = random.choice(options)
        for old, new in change.texts:
            if not _replace_in_cells(data["cells"], old, new) and old not in other_text:
                raise AssignmentError(f"{question}: {name} does not contain {old!r} any more")
        english, chinese = change.rule
        rules[question] = chinese if language == "zh" else english
    homework = {"name": f"{name}-{seed}", VARIANT_OF: name}
    data["metadata"] = {**data["metadata"], "k8sedu": {"homework": homework}}
    return Variant(data, rules)


def published_editions(assignment: Assignment, kept: Sequence[Notebook] = ()) -> Editions:
    """Return both languages of one of the course's assignments, or of a variant under the name that
    `vary` gives it, and the `kept` editions that the class has received. Return none for a notebook
    that an instructor has written or changed.
    """
    notebooks = [nb.read(path) for path in releases(assignment.name)]
    original, _, seed = assignment.name.partition("-")
    if seed and original in list_built_in_assignments():
        for language in ("en", "zh"):
            text = nb.to_text(make_variant(original, seed=seed, language=language).data)
            notebooks.append(nb.parse(text.encode(), name=f"{assignment.name}.ipynb"))
    notebooks += kept
    is_published = any(notebook.edition == assignment.edition for notebook in notebooks)
    if is_published or has_current_questions(assignment.edition):
        return Editions([*notebooks, assignment.notebook])
    return Editions()


def _replace_in_cells(cells: list[dict[str, Any]], old: str, new: str) -> bool:
    """Replace a text in all cells. Return True if a cell contains it."""
    sources = ["".join(cell["source"]) for cell in cells]
    for cell, source in zip(cells, sources, strict=True):
        cell["source"] = source.replace(old, new).splitlines(keepends=True)
    return any(old in source for source in sources)


def original_of(assignment: Assignment) -> Assignment | None:
    """Return the original assignment if this one is a variant, otherwise None."""
    name = str(assignment.notebook.homework.get(VARIANT_OF, ""))
    if name not in list_built_in_assignments():
        return None
    # The variant may be in either language.
    texts = {cell.source for cell in assignment.notebook.cells}
    shared_cell_counts = {
        path: sum(cell.source in texts for cell in nb.read(path).cells) for path in releases(name)
    }
    return load(max(shared_cell_counts, key=shared_cell_counts.__getitem__))


def public_points(
    assignment: Assignment, original: Assignment
) -> Iterator[tuple[str, float, float]]:
    """Hand in the solutions of the original assignment to a variant. Yield each question whose text
    has changed, with the points that these solutions earn and the points for a right answer.
    """
    answers = {cell.grade_id: cell.source for cell in original.notebook.cells if cell.is_answer}
    changed_ids = _find_changed_questions(assignment, original)
    cells = tuple(
        cell._replace(source=answers.get(cell.grade_id, cell.source)) if cell.is_answer else cell
        for cell in assignment.notebook.cells
    )
    results = [
        mark(
            assignment,
            assignment.notebook._replace(cells=cells),
            student=REFERENCE[0],
            seed=seed,
            unsandboxed=not has_sandbox(),
        )
        for seed in SEEDS
    ]
    for question in assignment.questions:
        if question.id in changed_ids and question.tests:
            earned = [
                answer.auto
                for result in results
                for answer in result.questions
                if answer.id == question.id
            ]
            yield question.id, max(earned), sum(cell.points for cell in question.tests)


def _find_changed_questions(assignment: Assignment, original: Assignment) -> frozenset[str]:
    before = {question.id: question for question in original.questions}
    return frozenset(
        question.id for question in assignment.questions if question != before.get(question.id)
    )
