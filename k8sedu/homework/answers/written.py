"""Find a student's written answers, even in a notebook without metadata.

The rule: whatever a student added to the released text (`places`) belongs to the written answer
of the surrounding question. If an answer is still empty, the grader gets the text that is most
likely meant for it (`_find_misplaced_answer`), because reading an irrelevant text takes a second,
but losing an answer costs points. Drawings and plots are included.

A place is the position of a cell in the assignment, and `raw` is a submitted cell's JSON data. A
manual cell is an answer that is graded by hand.

Source: nbgrader's issues 424 and 1546 on cells without metadata.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.homework.answers.as_python import extract_fenced_code
from k8sedu.homework.answers.names import find_required_names, names_of
from k8sedu.homework.answers.outputs import (
    Pictures,
    extract_inline_pictures,
    format_output_as_comments,
    output_of,
    read_attached_pictures,
    within_limit,
)
from k8sedu.homework.answers.places import Places, find_manually_graded_code, has_letters, places
from k8sedu.homework.answers.words_in_code import (
    contains_prose,
    extract_added_sentences,
    is_only_prose,
    is_sentence,
)
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.notebook import Cell, Notebook

TEXT_MAX = 30_000
"""Maximum length of an answer. A spreadsheet cell holds only slightly more, and silently cuts off
the rest.
"""
_CONTROL_CHARACTERS = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f]")
_IMAGE_LINK = re.compile(r"""!\[[^\]]*\]\(<?([^)>\s]+)|<img\b[^>]*\bsrc=["']?([^"'>\s]+)""")
"""Matches `![…](a.png)` or `<img src="a.png">`; the file is in group 1 or 2."""
_SHOWS_IMAGE_FILE = re.compile(r"\b(?:Image|imread|imshow)\b")
_PLOT_CALL = re.compile(
    r"^[^#\n]*(?:\b(?:plt|sns|px)\.\w+|\.(?:plot|hist)\b[.\w]*)\(", re.MULTILINE
)
"""Matches a call such as `plt.bar(` or `rain.plot.line(` outside a comment."""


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
    released_cells = places(assignment)
    if not any(cell.is_manual for cell in released_cells.cells):
        return {}
    parts = list(_collect_parts(assignment, released_cells, submitted))
    parts_by_answer: dict[str, list[Part]] = {
        cell.grade_id: [] for cell in released_cells.cells if cell.is_manual
    }
    for part in parts:
        if part.is_sure or (part.place >= 0 and released_cells.cells[part.place].is_manual):
            # A part whose question has no written answer is dropped here.
            parts_by_answer.get(released_cells.answer_at(part.place), []).append(part)
    empty = [name for name, answer in parts_by_answer.items() if not answer]
    is_foreign = bool(empty) and all(
        place is None for place in released_cells.locate_cells(submitted)
    )
    parts_by_answer |= {
        name: _find_misplaced_answer(name, released_cells, parts, is_foreign=is_foreign)
        for name in empty
    }
    return {name: _join_parts(answer) for name, answer in parts_by_answer.items() if answer}


def find_missing_pictures(answer: Written) -> list[str]:
    """Return the pictures to which an answer refers but which the notebook does not contain. This
    happens if a student copies only the text of a cell.

    >>> find_missing_pictures(
    ...     Written("see ![](attachment:a.png) and <img src='b.jpg'>", (("a.png", ""),))
    ... )
    ['b.jpg']
    """
    stored_stems = {name.rpartition(".")[0] for name, _ in answer.pictures}
    links = (match[1] or match[2] for match in _IMAGE_LINK.finditer(answer.text))
    names = (
        name.removeprefix("attachment:")
        for name in links
        if "://" not in name and not name.startswith("data:")
    )
    return [
        name
        for name in dict.fromkeys(names)
        if (name.rpartition(".")[0] or name) not in stored_stems
    ]


def _find_misplaced_answer(
    name: str, released_cells: Places, parts: Sequence[Part], *, is_foreign: bool
) -> list[Part]:
    """Return the text that may answer a question whose own cell is empty: text that names the
    question, text nearest to the question, or comments next to code.

    `is_foreign` means that the notebook contains no released cells. Its parts then have no
    position in the assignment, so all its unassigned prose counts as near.
    """
    number = re.search(r"\d+", name)
    labeled = [
        part for part in parts if part.is_free and number and _mentions_question(part, number[0])
    ]
    if labeled:
        return labeled
    unassigned = [
        part
        for part in parts
        if part.is_free and part.is_sure and not released_cells.answer_at(part.place)
    ]
    nearest = {part.place: _find_nearest_answer(released_cells, part.place) for part in unassigned}
    nearby = [part for part in unassigned if is_foreign or nearest[part.place] == name]
    if nearby:
        return nearby
    return [
        part for part in parts if not part.is_sure and released_cells.answer_at(part.place) == name
    ]


def _mentions_question(part: Part, number: str) -> bool:
    """Return True if a line begins with the question's number or with "Answer to question 4". In
    code, only the number itself counts.
    """
    # In prose, up to four words may precede the number. In code, it must be a label like "# 4a:".
    pattern = (
        rf"^\W*(?:[^\W\d]+\W*){{0,4}}{number}(?!\d)"
        if part.is_sure
        else rf"^\W*{number}[a-z]?\W*[:=)]"
    )
    return bool(re.search(pattern, part.text, re.MULTILINE))


def _find_nearest_answer(released_cells: Places, place: int) -> str:
    """Return the next written answer in the notebook, or the last one if no other follows."""
    candidates = (*released_cells.cells[max(place, 0) :], *reversed(released_cells.cells))
    return next((cell.grade_id for cell in candidates if cell.is_manual), "")


def _join_parts(parts: Sequence[Part]) -> Written:
    """Join several parts into one answer without duplicates, and number the pictures."""
    unique_texts: dict[str, None] = {}
    pictures: list[tuple[str, str]] = []
    for part in parts:
        text, inline = extract_inline_pictures(part.text, len(pictures))
        unique_texts[text] = None
        pictures += [*inline, *part.pictures]
    accepted = within_limit(pictures)
    size_notices = [
        f"[{name} is too large to be shown here: see the notebook]"
        for name, _ in pictures
        if name not in dict(accepted)
    ]
    text = _CONTROL_CHARACTERS.sub("", "\n\n".join([*unique_texts, *size_notices]))
    return Written(
        text if len(text) <= TEXT_MAX else f"{text[:TEXT_MAX]}\n[the rest is in the notebook]",
        accepted,
    )


# -- what a student wrote --------------------------------------------------------------------------


def _collect_parts(
    assignment: Assignment, released_cells: Places, submitted: Notebook
) -> Iterator[Part]:
    """Yield the texts and pictures that the student added, from top to bottom."""
    is_same_edition = submitted.homework.get("edition") in (None, "", assignment.edition)
    last_place = -1
    place_by_name = {
        name: released_cells.names[answer]
        for answer, names in find_required_names(assignment).items()
        for name in names
    }
    manual_answers = find_manually_graded_code(released_cells, submitted)
    cells = zip(submitted.cells, submitted.data["cells"], strict=True)
    for number, (cell, raw) in enumerate(cells, 1):
        place = released_cells.of(cell, raw)
        if place is None and (
            released_cells.is_piece(cell.source)
            or (not is_same_edition and _is_of_another_edition(cell, raw))
        ):
            continue  # released text: a split-off part of a cell, or from an earlier edition
        # A new cell takes the position of the code answer whose names it binds.
        answer_places = _find_answer_places(cell, place_by_name) if place is None else []
        origin = answer_places[0] if answer_places else place
        if origin is not None:
            last_place = origin
        if answer_places and cell.kind != "code":
            continue  # a code answer that was typed into a text cell
        if place is not None and (
            released_cells.is_untouched(cell, place)
            or not (is_same_edition or released_cells.cells[place].is_manual)
        ):
            # In another edition, a difference outside an answer may be the instructor's change.
            continue
        if number in manual_answers and not answer_places:
            # Code that a person grades, such as a plot, with its output.
            code = released_cells.own_lines(cell.source)
            text = f"{code}{format_output_as_comments(raw)}" if code else ""
            part = Part(manual_answers[number], text, _read_output_pictures(raw), is_free=False)
        elif cell.kind == "code" and (place is None or released_cells.cells[place].kind == "code"):
            # Other code, which may contain sentences or draw a picture.
            part = _read_code_cell(
                cell, raw, last_place, None if origin is None else released_cells.texts[origin]
            )
            if (
                origin is None
                and _is_plot(cell, raw)
                and not _expects_code_answer(released_cells, last_place)
            ):
                part = _read_plot_cell(cell, raw, _skip_to_answer(released_cells, last_place))
        else:
            # A text cell, even if the student has changed its type to code.
            is_answer = place is not None and released_cells.cells[place].is_manual
            pictures = (
                *read_attached_pictures(raw.get("attachments")),
                *_read_output_pictures(raw),
            )
            part = Part(
                last_place, released_cells.own_lines(cell.source), pictures, is_free=not is_answer
            )
        if part.text:
            yield part


def _find_answer_places(cell: Cell, place_by_name: Mapping[str, int]) -> list[int]:
    """Return the positions of the code answers whose names a cell binds."""
    code = cell.source if cell.kind == "code" else extract_fenced_code(cell.source)
    return [place_by_name[name] for name in sorted(names_of(code).gives) if name in place_by_name]


def _read_output_pictures(raw: Mapping[str, Any]) -> Pictures:
    _, pictures = output_of(raw)
    return pictures


def _is_plot(cell: Cell, raw: Mapping[str, Any]) -> bool:
    """Return True if a code cell draws a picture, even if its output was cleared."""
    if _SHOWS_IMAGE_FILE.search(cell.source):
        return False
    return bool(_read_output_pictures(raw) or _PLOT_CALL.search(cell.source))


def _expects_code_answer(released_cells: Places, place: int) -> bool:
    """Return True if the answer for this place is code, whose cells are found as code."""
    name = released_cells.answer_at(_skip_to_answer(released_cells, place))
    return any(
        cell.is_manual and cell.kind == "code"
        for cell in released_cells.cells
        if cell.grade_id == name
    )


def _read_plot_cell(cell: Cell, raw: Mapping[str, Any], place: int) -> Part:
    """Return a plot with its code, which is fenced so that it is not read as Markdown."""
    code = f"{cell.source.strip()}{format_output_as_comments(raw)}"
    return Part(place, f"```python\n{code}\n```", _read_output_pictures(raw), is_sure=False)


def _skip_to_answer(released_cells: Places, place: int) -> int:
    """Return the position of a written answer if `place` is its question, otherwise `place`."""
    is_text = (
        0 <= place < len(released_cells.cells) - 1
        and released_cells.cells[place].kind == "markdown"
    )
    is_question = (
        is_text
        and not released_cells.cells[place].is_manual
        and released_cells.cells[place + 1].is_manual
    )
    return place + 1 if is_question else place


def _is_of_another_edition(cell: Cell, raw: Mapping[str, Any]) -> bool:
    """Return True if the cell was released with a question that no longer exists. Programs give
    cells random ids, whereas people choose readable ones.
    """
    # A generated id is hexadecimal; the pattern also accepts an empty one.
    is_named = not re.fullmatch(r"|[0-9a-f-]{8,36}", str(raw.get("id") or ""))
    return bool(cell.grade_id) if cell.kind == "code" else is_named and not cell.grade_id


def _read_code_cell(cell: Cell, raw: Mapping[str, Any], place: int, released: str | None) -> Part:
    """Return the text of a code cell: the cell itself, its output, or the sentences next to the
    code of an answer. `released` is the cell's original text; None if the student added it.
    """
    if released is not None:
        return Part(place, extract_added_sentences(cell.source, released), is_sure=False)
    if is_only_prose(cell.source):
        return Part(place, cell.source if has_letters(cell.source) else "")
    output_text, output_pictures = output_of(raw)
    pictures = output_pictures if _SHOWS_IMAGE_FILE.search(cell.source) else ()
    if contains_prose(cell.source) or pictures:
        return Part(place, cell.source, pictures, is_sure=False)
    return Part(place, output_text if is_sentence(output_text) else "", is_sure=False)
