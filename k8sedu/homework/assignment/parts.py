"""Select some questions of an assignment, so that a class can get a part of it each week.

A part is named after the whole and its questions, such as `raft-q1-q2`. Its seal is a hash of its
content, which shows whether it has been edited.
"""

import json
import os
import re
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError, assemble
from k8sedu.language import Words, inflect

HEADING = re.compile(r"^(?=## )", re.MULTILINE)
"""Matches the position before a `## ` heading, so that splitting keeps the heading."""
DRAFT_HASHES = ("text", "settings")
"""Metadata of `homework new` that a part inherits, and that depends on all questions."""


class Origin(NamedTuple):
    """Where a part comes from. Only the instructor's notebook has this in its metadata."""

    whole: str = ""
    """The path of the whole assignment, from the part's folder."""
    seal: str = ""
    """The part's seal when it was made."""
    replaces: str = ""
    """The seal of the released part, if this version was made later from a corrected whole."""


def part_of(assignment: Assignment, wanted: Sequence[str], *, suffix: str = "") -> Assignment:
    """Return an assignment with only these questions, and with a name that lists them. `q2`, or
    just `2`, stands for `q2a` and `q2b`, too.

    Raises:
        AssignmentError: there is no such question.
    """
    requested = dict.fromkeys(_read_names(assignment, wanted))
    questions = [
        question
        for question in assignment.questions
        if question.id in _match_question_ids(assignment, requested)
    ]
    order = [question.id for question in assignment.questions]
    sorted_names = sorted(
        requested, key=lambda name: order.index(_match_question_ids(assignment, [name])[0])
    )
    name = "-".join(filter(None, (assignment.name, *sorted_names, suffix)))
    points = sum(question.points for question in questions)
    question_list = ", ".join(question.id for question in questions)
    unit = inflect(points, "point")
    english = f"**This part of the assignment has only {question_list}: {points:g} {unit}.**"
    chinese = f"**本次只布置这份作业中的 {question_list}，共 {points:g} 分。**"
    remark = Words(english, chinese).in_(assignment.language)
    data = dict(assignment.notebook.data)
    cells = list(_select_cells(assignment, {question.id for question in questions}, remark))
    section = data["metadata"].get("k8sedu", {})
    homework = {**assignment.notebook.homework, "name": name}
    metadata = {**data["metadata"], "k8sedu": {**section, "homework": homework}}
    text = nb.to_text(data | {"cells": cells, "metadata": metadata})
    return assemble(nb.parse(text.encode(), name=f"{name}.ipynb"))


def split_name(part: Assignment) -> tuple[str, list[str]]:
    """Return the name of the whole assignment, and the questions that a part's name lists. There
    are none if the assignment is not a part.
    """
    name = str(part.notebook.homework.get("name", "")).removesuffix("-zh")
    questions: list[str] = []
    # The whole's name may contain hyphens, too, so remove only known questions, from the end.
    for question in reversed(part.questions):
        for word in (question.id, _strip_letter(question.id)):
            if name.endswith(f"-{word}") and word not in questions:
                name = name.removesuffix(f"-{word}")
                questions.insert(0, word)
    return name, questions


def link_to_whole(part: Assignment, whole: Path) -> Assignment:
    """Return a new part for the current folder, which records the file that it was made from."""
    path = Path(part.notebook.name)
    if path.is_file() and path.read_bytes() == part.notebook.content:
        return part  # 0.6.0 released it without an origin, and a late student gets that edition
    try:
        relative = Path(os.path.relpath(whole)).as_posix()
    except ValueError:  # on a different drive of Windows
        relative = whole.name
    return record_origin(part, Origin(relative, seal_of(part.notebook)))


def record_origin(part: Assignment, origin: Origin) -> Assignment:
    """Return the part with its name and this origin in its metadata."""
    data = part.notebook.data
    homework = {**part.notebook.homework, "name": part.name, "origin": origin._asdict()}
    metadata = {**data["metadata"], "k8sedu": {**data["metadata"]["k8sedu"], "homework": homework}}
    text = nb.to_text({**data, "metadata": metadata})
    return assemble(nb.parse(text.encode(), name=f"{part.name}.ipynb"))


def read_origin(part: nb.Notebook) -> Origin:
    """Return a part's origin. It is empty for the course's assignments, and for parts of 0.6.0."""
    origin = part.homework.get("origin")
    if not isinstance(origin, dict):
        return Origin()
    return Origin(*(str(origin.get(field, "")) for field in Origin._fields))


def seal_of(part: nb.Notebook) -> str:
    """Return a hash of a part's cells, settings and files. Running and saving do not change it."""
    ignored = ("name", "origin", *DRAFT_HASHES)
    homework = {key: value for key, value in part.homework.items() if key not in ignored}
    content: list[Any] = [{**part.data["metadata"].get("k8sedu", {}), "homework": homework}]
    for raw, cell in zip(part.data["cells"], part.cells, strict=True):
        role = (
            cell.kind,
            cell.grade_id,
            float(cell.points),
            cell.grade,
            cell.solution,
            cell.locked,
        )
        if cell.source or cell.grade_id:  # running the last cell adds an empty one
            content.append((cell.source, role, raw.get("metadata", {}).get("k8sedu")))
    return nb.digest_of(json.dumps(content, sort_keys=True).encode())[:12]


def _read_names(assignment: Assignment, selections: Sequence[str]) -> Iterator[str]:
    """Yield the names in lists such as `q1,2`, each with its `q`."""
    # An empty selection becomes one empty word, which is reported as unknown.
    for word in re.findall(r"[^,\s]+", ",".join(selections)) or [""]:
        name = (
            f"q{word}"
            if word[:1].isdecimal() and not _match_question_ids(assignment, [word])
            else word
        )
        if not name or not _match_question_ids(assignment, [name]):
            choices = ", ".join(question.id for question in assignment.questions)
            raise AssignmentError(f"unknown question {word!r}, expected one of {choices}")
        yield name


def _match_question_ids(assignment: Assignment, names: Collection[str]) -> list[str]:
    """Return the questions with these names, and their lettered parts."""
    ids = (question.id for question in assignment.questions)
    return [
        question_id
        for question_id in ids
        if question_id in names or _strip_letter(question_id) in names
    ]


def _strip_letter(question: str) -> str:
    """Return `q2` for `q2a`."""
    return re.sub(r"(?<=\d)[a-z]$", "", question)


def _select_cells(assignment: Assignment, questions: Collection[str], remark: str) -> Iterator[Any]:
    """Yield the introduction, all code that students are given, and the cells of these questions.
    Text and pictures belong to the question below them.
    """
    pairs = list(zip(assignment.notebook.data["cells"], assignment.notebook.cells, strict=True))
    # The question of each cell. Cells below the last question have none, and are always kept.
    owners: list[str] = []
    owner = ""
    for _, cell in reversed(pairs):
        owner = cell.question if cell.grade or cell.solution else owner
        owners.insert(0, owner)
    is_introduction = True
    for index, ((raw, cell), owner) in enumerate(zip(pairs, owners, strict=True)):
        is_text = cell.kind == "markdown" and not cell.solution
        is_selected = owner in ("", *questions)
        if is_text and is_introduction:
            # One cell can have both the end of the introduction and the first question.
            head, *sections = HEADING.split(cell.source)
            is_introduction = not sections
            texts = (
                head.strip(),
                remark if index == 0 else "",
                "".join(sections) if is_selected else "",
            )
            if any(texts):
                yield {**raw, "source": "\n\n".join(filter(None, texts)).splitlines(keepends=True)}
            continue
        is_introduction = is_introduction and not (cell.grade or cell.solution)
        is_shared_code = cell.kind == "code" and not (
            cell.grade or cell.solution or cell.is_picture or cell.is_lab
        )
        if is_selected or is_shared_code:
            yield raw
