"""What k8sedu knows about the notebook that this process runs: its shell and its running cell.

IPython promises only its `InteractiveShell`. Everything else, such as the `kernel` and the request
that it is handling, differs between ipykernel, JupyterLite and Colab. Only this module reads it.
"""

import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, Literal

NOTEBOOK_PATHS = ("__vsc_ipynb_file__", "__session__")
"""The variables in which VS Code and JupyterLab may store the notebook's path."""


def find_shell() -> Any:
    """Return the IPython shell, or None. IPython is slow to load, and a live page lacks it."""
    return getattr(sys.modules.get("IPython"), "get_ipython", lambda: None)()


def is_in_kernel() -> bool:
    """Return whether a notebook's kernel runs this code, and not a script or a terminal."""
    return hasattr(find_shell(), "kernel")


def find_user_names() -> dict[str, Any]:
    """Return the notebook's variables, or an empty dict outside a notebook."""
    return getattr(find_shell(), "user_ns", {})


def count_executions() -> int:
    """Return the number in the prompt of the running cell, or 0."""
    return getattr(find_shell(), "execution_count", 0)


def follow_cells(
    event: Literal["pre_run_cell", "post_run_cell"], callback: Callable[[Any], None]
) -> bool:
    """Call a function before or after each cell from now on. Return whether that is new."""
    events = getattr(find_shell(), "events", None)
    if events is None or callback in events.callbacks[event]:
        return False
    events.register(event, callback)
    return True


def read_cell_id(execution_info: object) -> str | None:
    """Return the id of the cell in an event of `follow_cells`, if the front end has sent one."""
    return getattr(execution_info, "cell_id", None)


def cell_id() -> str:
    """Return the notebook and the id of the cell that is running, or an empty string if the kernel
    does not say which one that is.

    A program that runs cells itself puts their id into `shell.k8sedu_cell_id`.
    """
    cell = getattr(find_shell(), "k8sedu_cell_id", "") or read_request_metadata().get("cellId")
    return f"{find_notebook_name()} {cell}".strip() if cell else ""


def read_request_metadata() -> dict[str, Any]:
    """Return what the front end has sent about the running cell. JupyterLab sends its metadata."""
    return _read_request().get("metadata") or {}


def find_notebook_name() -> str:
    """Return the file name of the notebook, or an empty string if Jupyter has not set it."""
    return Path(str(find_user_names().get("__session__", ""))).name


def find_output_cell() -> str:
    """Return a name for the cell that keeps what is displayed now. It is empty if that is unknown,
    if the output is captured, or if a widget's message and not a cell has caused it.
    """
    header = _read_request().get("header") or {}
    is_captured = hasattr(getattr(find_shell(), "display_pub", None), "outputs")
    if header.get("msg_type") != "execute_request" or is_captured:
        return ""
    return cell_id() or str(header.get("msg_id", ""))


def _read_request() -> dict[str, Any]:
    """Return the message that the kernel is handling. JupyterLite's shell has no `get_parent`."""
    try:
        request = find_shell().get_parent()
    except AttributeError, LookupError:  # ipykernel has no request before its first one
        return {}
    return request if isinstance(request, dict) else {}
