"""Find tasks: the built-in ones by name, and a lecturer's own tasks by the path of their file."""

import difflib
import importlib
import pkgutil
import runpy
from dataclasses import replace
from functools import cache
from pathlib import Path
from random import Random
from typing import cast

from k8sedu.kube.practice import tasks
from k8sedu.kube.practice.rules import GROUND_RULES
from k8sedu.kube.practice.task import GROUPS, LEVELS, Task, TaskError, TaskFactory


@cache
def names() -> tuple[str, ...]:
    """Return the names of all tasks, sorted by group and level."""
    task_names = [module.name.replace("_", "-") for module in pkgutil.iter_modules(tasks.__path__)]
    groups = list(GROUPS)
    levels = list(LEVELS)

    def sort_key(name: str) -> tuple[int, int, float, str]:
        task = summary_of(name)
        return groups.index(task.group), levels.index(task.level), task.minutes, name

    return tuple(sorted(task_names, key=sort_key))


def find(name: str) -> TaskFactory:
    """Return the function that creates a task with random values. Built-in tasks have the ground
    rules.

    Args:
        name: the name of a task, such as "undo", or the path of a Python file with a function
            `task`.

    Raises:
        TaskError: there is no such task, or the file does not define one.
    """
    if name.endswith(".py"):
        return _load_task_file(Path(name))
    try:
        module = importlib.import_module(f"{tasks.__name__}.{name.replace('-', '_')}")
    except ModuleNotFoundError:
        close_matches = difflib.get_close_matches(name, names(), n=3)
        hint = (
            f"did you mean {' or '.join(close_matches)}?"
            if close_matches
            else "`k8sedu practice` lists them"
        )
        raise TaskError(f"there is no task {name!r}; {hint}") from None
    return lambda random: _add_ground_rules(module.task(random))


def _add_ground_rules(task: Task) -> Task:
    return replace(task, rules=task.rules or GROUND_RULES)


def _load_task_file(path: Path) -> TaskFactory:
    if not path.is_file():
        raise TaskError(f"there is no file {path.name!r}")
    try:
        make_task = runpy.run_path(str(path)).get("task")
    except Exception as error:
        raise TaskError(f"{path.name} cannot be run: {type(error).__name__}: {error}") from error
    if not callable(make_task):
        raise TaskError(f"{path.name} does not define a function task(random) -> Task")
    return cast(TaskFactory, make_task)


def summary_of(name: str) -> Task:
    """Return a task with the values of seed 0, for a list."""
    return find(name)(Random(0))
