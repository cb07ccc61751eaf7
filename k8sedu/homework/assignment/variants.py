"""A variant of an assignment: some of its questions have a changed rule, so that the public
solutions are wrong.

The solutions of the course's assignments can be read by everybody. Different numbers do not help,
because a solution calculates with `given`. So a variant changes the task itself: a candidate needs
two thirds of the votes, or a log begins with its newest entry. The text, the reference solution and
the checks change together.

The changes are in a file next to the notebook, `raft_variants.diff` for `raft.ipynb`. Each begins
with its question and the new rule, in English and in Chinese. Then each `-` text is replaced by the
`+` text below it. A variant has one change for each question, with one of the words in `⟨a|b⟩`:

    @@ q2 @@ a candidate needs two thirds of the votes / 候选者需要三分之二的选票
    -majority = len(logs) // 2 + 1
    +majority = -(-2 * len(logs) // 3)
"""

import copy
import re
from collections.abc import Iterable
from itertools import groupby, product
from random import Random
from typing import Any, NamedTuple

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import AssignmentError
from k8sedu.homework.assignment.notebook import Notebook

VARIANT_OF = "variant_of"
"""The field in the metadata that names the original assignment. Parts and students' notebooks
inherit it.
"""
HEAD = re.compile(r"^@@ (\w+) @@ (.+) / (.+)$", re.MULTILINE)
CHOICE = re.compile(r"⟨(.+?)⟩")


class Change(NamedTuple):
    """A change that gives one question a new rule."""

    question: str
    rule: tuple[str, str]
    """The new rule, in English and in Chinese."""
    texts: tuple[tuple[str, str], ...]
    """Old text → new text."""


def is_variant(notebook: Notebook) -> bool:
    """Return True for a variant, a part of one, or a student's notebook of either."""
    return VARIANT_OF in notebook.homework


def draw_changes(text: str, random: Random) -> list[Change]:
    """Return a random change for each question in a file of variants."""
    changes = [parse_change(part, random.random()) for part in _split_changes(text)]
    return [random.choice(options) for options in _group_by_question(changes)]


def combine_changes(text: str) -> list[tuple[Change, ...]]:
    """Return the changes of every variant that a file of variants allows."""
    changes = []
    for part in _split_changes(text):
        count = max((words.count("|") + 1 for words in CHOICE.findall(part)), default=1)
        changes += [parse_change(part, (index + 0.5) / count) for index in range(count)]
    return list(product(*_group_by_question(changes)))


def _split_changes(text: str) -> list[str]:
    _, *parts = re.split(r"^(?=@@ )", text, flags=re.MULTILINE)
    return parts


def _group_by_question(changes: Iterable[Change]) -> Iterable[list[Change]]:
    by_question: dict[str, list[Change]] = {}
    for change in changes:
        by_question.setdefault(change.question, []).append(change)
    return by_question.values()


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


def apply_changes(
    original: Notebook, changes: Iterable[Change], *, translated: Notebook, name: str
) -> Notebook:
    """Return the instructor's notebook of a variant. `translated` is the original in the other
    language.

    Raises:
        AssignmentError: the assignment's text has changed since its variants were written.
    """
    original_name = original.name.removesuffix(".ipynb")
    # A change has the texts of both languages, so some occur only in the other notebook.
    other_text = "\n".join(cell.source for cell in translated.cells)
    data = copy.deepcopy(dict(original.data))
    for change in changes:
        for old, new in change.texts:
            if not _replace_in_cells(data["cells"], old, new) and old not in other_text:
                raise AssignmentError(
                    f"{change.question}: {original_name} does not contain {old!r} any more"
                )
    data["metadata"]["k8sedu"] = {"homework": {"name": name, VARIANT_OF: original_name}}
    return nb.parse(nb.to_text(data).encode(), name=f"{name}.ipynb")


def _replace_in_cells(cells: list[dict[str, Any]], old: str, new: str) -> bool:
    """Replace a text in all cells. Return True if a cell contains it."""
    sources = ["".join(cell["source"]) for cell in cells]
    for cell, source in zip(cells, sources, strict=True):
        cell["source"] = source.replace(old, new).splitlines(keepends=True)
    return any(old in source for source in sources)
