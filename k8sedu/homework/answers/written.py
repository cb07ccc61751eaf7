"""Find a student's written answers, even in a notebook without metadata.

The rule: whatever a student added to the released text (`places`) belongs to the written answer
of the surrounding question. If an answer is still empty, the grader gets the text that is most
likely meant for it (`_elsewhere`), because reading an irrelevant text takes a second,
but losing an answer costs points. Drawings and plots are included.

Source: nbgrader's issues 424 and 1546 on cells without metadata.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.homework.answers.as_python import fenced
from k8sedu.homework.answers.names import asked, names_of
from k8sedu.homework.answers.outputs import (
    Pictures,
    attached,
    output_of,
    printed,
    within_limit,
    without_pictures,
)
from k8sedu.homework.answers.places import Places, code_for_a_person, has_letters, places
from k8sedu.homework.answers.words_in_code import (
    is_said,
    is_sentence,
    remarks,
    says_something,
)
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.notebook import Cell, Notebook

TEXT_MAX = 30_000
"""Maximum length of an answer. A spreadsheet cell holds only slightly more, and silently cuts off
the rest.
"""
_CONTROLS = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f]")
_NAMED = re.compile(r"""!\[[^\]]*\]\(<?([^)>\s]+)|<img\b[^>]*\bsrc=["']?([^"'>\s]+)""")
_SHOWS = re.compile(r"\b(?:Image|imread|imshow)\b")
_PLOTS = re.compile(r"^[^#\n]*(?:\b(?:plt|sns|px)\.\w+|\.(?:plot|hist)\b[.\w]*)\(", re.MULTILINE)


class Written(NamedTuple):
    """A written answer, and the pictures in it: (name, content in base64)."""

    text: str
    pictures: Pictures = ()


class Part(NamedTuple):
    """A text or picture that a student added to the notebook."""

    place: int
    """Position of the cell in the assignment, or of the last known cell above; -1 if there is no
    known cell above.
    """
    text: str
    pictures: Pictures = ()
    is_sure: bool = True
    """True for prose, False for code that may contain an answer."""
    is_free: bool = True
    """True if the text or picture is not in an answer cell."""


def written(assignment: Assignment, submitted: Notebook) -> dict[str, Written]:
    """Return grade_id → answer for all answers to grade by hand, except those that the student has
    not started.
    """
    known = places(assignment)
    if not any(cell.is_manual for cell in known.cells):
        return {}
    parts = list(_parts(assignment, known, submitted))
    parts_by_answer: dict[str, list[Part]] = {
        cell.grade_id: [] for cell in known.cells if cell.is_manual
    }
    for part in parts:
        if part.is_sure or (part.place >= 0 and known.cells[part.place].is_manual):
            parts_by_answer.get(known.answer_at(part.place), []).append(part)
    empty = [name for name, answer in parts_by_answer.items() if not answer]
    is_strange = bool(empty) and all(place is None for place in known.of_all(submitted))
    parts_by_answer |= {
        name: _elsewhere(name, known, parts, is_foreign=is_strange) for name in empty
    }
    return {name: _joined(answer) for name, answer in parts_by_answer.items() if answer}


def without_file(answer: Written) -> list[str]:
    """Return the pictures to which an answer refers but which the notebook does not contain. This
    happens if a student copies only the text of a cell.

    >>> without_file(Written("see ![](attachment:a.png) and <img src='b.jpg'>", (("a.png", ""),)))
    ['b.jpg']
    """
    held = {name.rpartition(".")[0] for name, _ in answer.pictures}
    named = (match[1] or match[2] for match in _NAMED.finditer(answer.text))
    names = (
        name.removeprefix("attachment:")
        for name in named
        if "://" not in name and not name.startswith("data:")
    )
    return [name for name in dict.fromkeys(names) if (name.rpartition(".")[0] or name) not in held]


def _elsewhere(name: str, known: Places, parts: Sequence[Part], *, is_foreign: bool) -> list[Part]:
    """Return the text that may answer a question whose own cell is empty: text that names the
    question, text nearest to the question, or comments next to code.

    A notebook from another source contains no released cells, so its cells have no position in the
    assignment.
    """
    number = re.search(r"\d+", name)
    named = [part for part in parts if part.is_free and number and _names(part, number[0])]
    if named:
        return named
    homeless = [
        part for part in parts if part.is_free and part.is_sure and not known.answer_at(part.place)
    ]
    nearest = {part.place: _nearest(known, part.place) for part in homeless}
    near = [part for part in homeless if is_foreign or nearest[part.place] == name]
    if near:
        return near
    return [part for part in parts if not part.is_sure and known.answer_at(part.place) == name]


def _names(part: Part, number: str) -> bool:
    """Return True if a line begins with the question's number or with "Answer to question 4". In
    code, only the number itself counts.
    """
    pattern = (
        rf"^\W*(?:[^\W\d]+\W*){{0,4}}{number}(?!\d)"
        if part.is_sure
        else rf"^\W*{number}[a-z]?\W*[:=)]"
    )
    return bool(re.search(pattern, part.text, re.MULTILINE))


def _nearest(known: Places, place: int) -> str:
    """Return the next written answer in the notebook, or the last one if no other follows."""
    candidates = (*known.cells[max(place, 0) :], *reversed(known.cells))
    return next((cell.grade_id for cell in candidates if cell.is_manual), "")


def _joined(parts: Sequence[Part]) -> Written:
    """Join several parts into one answer without duplicates, and number the pictures."""
    words: dict[str, None] = {}
    pictures: list[tuple[str, str]] = []
    for part in parts:
        text, inline = without_pictures(part.text, len(pictures))
        words[text] = None
        pictures += [*inline, *part.pictures]
    kept = within_limit(pictures)
    left = [
        f"[{name} is too large to be shown here: see the notebook]"
        for name, _ in pictures
        if name not in dict(kept)
    ]
    text = _CONTROLS.sub("", "\n\n".join([*words, *left]))
    return Written(
        text if len(text) <= TEXT_MAX else f"{text[:TEXT_MAX]}\n[the rest is in the notebook]",
        kept,
    )


# -- what a student wrote --------------------------------------------------------------------------


def _parts(assignment: Assignment, known: Places, submitted: Notebook) -> Iterator[Part]:
    """Yield the texts and pictures that the student added, from top to bottom."""
    is_same = submitted.homework.get("edition") in (None, "", assignment.edition)
    last = -1
    answers = {
        name: known.names[answer] for answer, names in asked(assignment).items() for name in names
    }
    read = code_for_a_person(known, submitted)
    cells = zip(submitted.cells, submitted.data["cells"], strict=True)
    for number, (cell, raw) in enumerate(cells, 1):
        place = known.of(cell, raw)
        if place is None and (
            known.is_piece(cell.source) or (not is_same and _is_of_another_edition(cell, raw))
        ):
            continue
        # A new cell takes the position of the code answer whose names it binds.
        answered = _find_answer_places(cell, answers) if place is None else []
        origin = answered[0] if answered else place
        if origin is not None:
            last = origin
        if answered and cell.kind != "code":
            continue  # the code in an answer
        if place is not None and (
            known.is_untouched(cell, place) or not (is_same or known.cells[place].is_manual)
        ):
            continue
        if number in read and not answered:
            code = known.own_lines(cell.source)
            text = f"{code}{printed(raw)}" if code else ""
            part = Part(read[number], text, _read_output_pictures(raw), is_free=False)
        elif cell.kind == "code" and (place is None or known.cells[place].kind == "code"):
            part = _in_code(cell, raw, last, None if origin is None else known.texts[origin])
            if origin is None and _is_plot(cell, raw) and not _wants_code(known, last):
                part = _plot(cell, raw, _answer_below(known, last))
        else:
            is_answer = place is not None and known.cells[place].is_manual
            pictures = (*attached(raw.get("attachments")), *_read_output_pictures(raw))
            part = Part(last, known.own_lines(cell.source), pictures, is_free=not is_answer)
        if part.text:
            yield part


def _find_answer_places(cell: Cell, place_by_name: Mapping[str, int]) -> list[int]:
    """Return the positions of the code answers whose names a cell binds."""
    code = cell.source if cell.kind == "code" else fenced(cell.source)
    return [place_by_name[name] for name in sorted(names_of(code).gives) if name in place_by_name]


def _read_output_pictures(raw: Mapping[str, Any]) -> Pictures:
    _, pictures = output_of(raw)
    return pictures


def _is_plot(cell: Cell, raw: Mapping[str, Any]) -> bool:
    """Return True if a code cell draws a picture, even if its output was cleared."""
    if _SHOWS.search(cell.source):
        return False
    return bool(_read_output_pictures(raw) or _PLOTS.search(cell.source))


def _wants_code(known: Places, place: int) -> bool:
    """Return True if the answer for this place is code, whose cells are found as code."""
    name = known.answer_at(_answer_below(known, place))
    return any(one.is_manual and one.kind == "code" for one in known.cells if one.grade_id == name)


def _plot(cell: Cell, raw: Mapping[str, Any], place: int) -> Part:
    """Return a plot with its code, which is fenced so that it is not read as Markdown."""
    code = f"{cell.source.strip()}{printed(raw)}"
    return Part(place, f"```python\n{code}\n```", _read_output_pictures(raw), is_sure=False)


def _answer_below(known: Places, place: int) -> int:
    """Return the position of a written answer if `place` is its question, otherwise `place`."""
    is_text = 0 <= place < len(known.cells) - 1 and known.cells[place].kind == "markdown"
    is_question = is_text and not known.cells[place].is_manual and known.cells[place + 1].is_manual
    return place + 1 if is_question else place


def _is_of_another_edition(cell: Cell, raw: Mapping[str, Any]) -> bool:
    """Return True if the cell was released with a question that no longer exists. Programs give
    cells random ids, whereas people choose readable ones.
    """
    is_named = not re.fullmatch(r"|[0-9a-f-]{8,36}", str(raw.get("id") or ""))
    return bool(cell.grade_id) if cell.kind == "code" else is_named and not cell.grade_id


def _in_code(cell: Cell, raw: Mapping[str, Any], last: int, given: str | None) -> Part:
    """Return the text of a code cell: the cell itself, its output, or the sentences next to the
    code of an answer.
    """
    if given is not None:
        return Part(last, remarks(cell.source, given), is_sure=False)
    if is_said(cell.source):
        return Part(last, cell.source if has_letters(cell.source) else "")
    texts, shown = output_of(raw)
    pictures = shown if _SHOWS.search(cell.source) else ()
    if says_something(cell.source) or pictures:
        return Part(last, cell.source, pictures, is_sure=False)
    return Part(last, texts if is_sentence(texts) else "", is_sure=False)
