"""The labs of the core lessons, as their cells open them."""

import ast
import re

from k8sedu.course import lessons, source
from k8sedu.course.syllabus import CORE_LESSONS
from k8sedu.markup.needed import task_arguments
from k8sedu.web.live.cells import build_namespace


def list_core_labs():
    """Return (lesson, variable) → the code up to the first task, for each lab that has a task."""
    labs = {}
    for lesson in CORE_LESSONS:
        cells = []
        for section in source.read_lesson_source(lesson.name).sections:
            cells.append(section.code)
            if "task" in section.calls and re.search(r"\bcontrols=", section.code):
                variable = ast.unparse(task_arguments(section.code)["on"])
                if any(f"{variable} = kube.lab(" in code for code in cells):
                    continue  # the lab of a whole cluster has kubectl instead of a script
                labs.setdefault((lesson.name, variable), [*cells])
    return labs


CORE_LABS = list_core_labs()


def open_core_lab(lesson, variable):
    """Return a lesson's lab without its tasks, so that it offers every action."""
    cells = CORE_LABS[lesson, variable]
    return build_namespace({variable}, cells, {"lessons": lambda: lessons})[variable]
