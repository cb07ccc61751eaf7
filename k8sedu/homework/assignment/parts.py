"""Select some questions of an assignment, so that a class can get a part of it each week."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from typing import Any

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError, assemble
from k8sedu.language import Words, inflected

HEADING = re.compile(r"^(?=## )", re.MULTILINE)


def part_of(assignment: Assignment, wanted: Sequence[str], *, suffix: str = "") -> Assignment:
    """Return an assignment with only these questions, and with a name that lists them. `q2`, or
    just `2`, stands for `q2a` and `q2b`, too.

    Raises:
        AssignmentError: there is no such question.
    """
    chosen = dict.fromkeys(_read_names(assignment, wanted))
    questions = [one for one in assignment.questions if one.id in _ids(assignment, chosen)]
    order = [one.id for one in assignment.questions]
    listed = sorted(chosen, key=lambda name: order.index(_ids(assignment, [name])[0]))
    name = "-".join(filter(None, (assignment.name, *listed, suffix)))
    points = sum(question.points for question in questions)
    names = ", ".join(question.id for question in questions)
    remark = Words(
        f"**This part of the assignment has only {names}: {points:g}"
        f" {inflected(points, 'point')}.**",
        f"**本次只布置这份作业中的 {names}，共 {points:g} 分。**",
    ).in_(assignment.language)
    data = dict(assignment.notebook.data)
    cells = list(_cells(assignment, {question.id for question in questions}, remark))
    own = data["metadata"].get("k8sedu", {})
    homework = {**assignment.notebook.homework, "name": name}
    metadata = {**data["metadata"], "k8sedu": {**own, "homework": homework}}
    text = nb.to_text(data | {"cells": cells, "metadata": metadata})
    return assemble(nb.parse(text.encode(), name=f"{name}.ipynb"))


def _read_names(assignment: Assignment, wanted: Sequence[str]) -> Iterator[str]:
    """Yield the names in lists such as `q1,2`, each with its `q`."""
    for word in re.findall(r"[^,\s]+", ",".join(wanted)) or [""]:
        name = f"q{word}" if word[:1].isdecimal() and not _ids(assignment, [word]) else word
        if not name or not _ids(assignment, [name]):
            known = ", ".join(question.id for question in assignment.questions)
            raise AssignmentError(f"unknown question {word!r}, expected one of {known}")
        yield name


def _ids(assignment: Assignment, names: Collection[str]) -> list[str]:
    """Return the questions with these names, and their lettered parts."""
    ids = (question.id for question in assignment.questions)
    return [one for one in ids if one in names or re.sub(r"(?<=\d)[a-z]$", "", one) in names]


def _cells(assignment: Assignment, questions: Collection[str], remark: str) -> Iterator[Any]:
    """Yield the introduction, all code that students are given, and the cells of these questions.
    Text and pictures belong to the question below them.
    """
    pairs = list(zip(assignment.notebook.data["cells"], assignment.notebook.cells, strict=True))
    owners: list[str] = []
    owner = ""
    for _, cell in reversed(pairs):
        owner = cell.question if cell.grade or cell.solution else owner
        owners.insert(0, owner)
    is_introduction = True
    for at, ((raw, cell), owner) in enumerate(zip(pairs, owners, strict=True)):
        is_text = cell.kind == "markdown" and not cell.solution
        is_wanted = owner in ("", *questions)
        if is_text and is_introduction:
            # One cell can have both the end of the introduction and the first question.
            head, *rest = HEADING.split(cell.source)
            is_introduction = not rest
            texts = (head.strip(), remark if at == 0 else "", "".join(rest) if is_wanted else "")
            if any(texts):
                yield {**raw, "source": "\n\n".join(filter(None, texts)).splitlines(keepends=True)}
            continue
        is_introduction = is_introduction and not (cell.grade or cell.solution)
        is_given = cell.kind == "code" and not (cell.grade or cell.solution or cell.is_picture)
        if is_wanted or is_given:
            yield raw
