"""Inspect the test cell that is running in a notebook: its text, and the variables that it uses."""

from copy import deepcopy
from types import FunctionType
from typing import Any

from k8sedu.homework.assignment.notebook import HIDDEN, region_lines
from k8sedu.host.running_notebook import find_shell


def read_running_cell() -> str:
    """Return the text of the running cell, which IPython stores before it runs it."""
    shell = find_shell()
    history = getattr(getattr(shell, "history_manager", None), "input_hist_raw", [])
    return str(history[-1]) if history else ""


def is_in_hidden_tests(call: FunctionType) -> bool:
    """Return True if a check is between the markers of hidden tests, as in nbgrader's own copy of a
    notebook.
    """
    return any(
        call.__code__.co_firstlineno in lines for lines in region_lines(read_running_cell(), HIDDEN)
    )


def isolate_arguments(call: Any) -> Any:
    """Copy the lists, dicts, arrays and tables that a call uses, because an answer may modify its
    arguments, and the next check needs the original values.
    """
    if not isinstance(call, FunctionType):
        return call
    names = call.__globals__
    copies = {
        name: deepcopy(names[name])
        for name in call.__code__.co_names
        if _is_mutable(type(names.get(name)))
    }
    return FunctionType(
        call.__code__, names | copies, call.__name__, call.__defaults__, call.__closure__
    )


def _is_mutable(kind: type) -> bool:
    return kind in (list, dict, set) or kind.__module__.partition(".")[0] in ("numpy", "pandas")
