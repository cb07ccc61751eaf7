"""Find the code that a task asks the reader to edit, and put the instruction before that code.

A source defines a task below its code, because the check may need the names in it. The notebook
gets one more hidden cell above the code, so the reader sees instruction, code and verdict in this
order.

Left out: code that first serves as the experiment of a question. Its task keeps the instruction,
which would otherwise come before the explanation that it builds on.
"""

import ast

from k8sedu.course.source import Section, Source
from k8sedu.course.steps.attempts import TaskCode
from k8sedu.markup.needed import assigned_names, task_arguments


def variable_of(section: Section) -> str:
    """Return the name in `on="…"`, or an empty string if the section sets no such task."""
    subject = task_arguments(section.code).get("on") if "task" in section.calls else None
    return str(subject.value) if isinstance(subject, ast.Constant) else ""


def cells_to_edit(lesson: Source, task: Section) -> list[Section]:
    """Return the nearest visible cell that sets a task's variable, with the cells next to it."""
    variable = variable_of(task)
    sections = lesson.sections
    assigning_indexes = [
        index
        for index, section in enumerate(sections)
        if variable and section.kind == "cell" and variable in assigned_names(section.code)
    ]
    if not assigning_indexes:
        return []
    task_index = sections.index(task)
    # Prefer the nearest cell above the task or directly below it. A cell further down belongs to
    # a later experiment, unless there is no other.
    nearest = min(
        assigning_indexes, key=lambda index: (index > task_index + 1, abs(index - task_index))
    )
    first = last = nearest
    while sections[first - 1].kind == "cell":
        first -= 1
    while last < task_index and sections[last + 1].kind == "cell":
        last += 1
    return list(sections[first : last + 1])


def code_of(lesson: Source, task: Section, variable: str) -> TaskCode:
    """Return the lesson's visible cells, divided into those of a task and the others."""
    others = {
        section.id: section.code.strip() for section in lesson.sections if section.kind == "cell"
    }
    editable = {section.id: others.pop(section.id) for section in cells_to_edit(lesson, task)}
    return TaskCode(variable, editable, others)


def instruction_places(lesson: Source) -> dict[str, str]:
    """Return the id of a task → the id of the cell above which its instruction is shown."""
    places = {}
    for index, task in enumerate(lesson.sections):
        cells = cells_to_edit(lesson, task)
        # A text that the step's code builds is not known before that step runs.
        if not cells or ast.unparse(task_arguments(task.code)["text"]) != "TEXT":
            continue
        between = lesson.sections[lesson.sections.index(cells[0]) : index]
        # The instruction must not move above prose or a question's answer, on which it may build.
        if between and all(
            section.kind != "text" and ".reveal(" not in section.code for section in between
        ):
            places[task.id] = cells[0].id
    return places


def instruction_id(task: str) -> str:
    """Return the id of the cell with a task's instruction. An id has at most 64 characters."""
    return f"{task[-52:]}-instruction"
