"""The student's solved tasks and times, in a file on their own machine."""

import json
from pathlib import Path

from k8sedu.host.files import read_progress, write_whole
from k8sedu.outputs.claims import user_folder

FILE = "practice.json"


def folder() -> Path:
    """Return the standard folder for user data on this operating system. To use a different one,
    set `K8SEDU_HOME`.
    """
    return user_folder()


def times() -> dict[str, float]:
    """Return the name of each solved task with its best time in seconds."""
    try:
        return _read_times()
    except OSError:
        return {}


def _read_times() -> dict[str, float]:
    return {
        name: float(seconds)
        for name, seconds in read_progress(folder() / FILE).items()
        if isinstance(seconds, int | float) and name != "format"
    }


def record_solved_task(name: str, seconds: float) -> bool:
    """Record a solved task. Return whether this is the best time so far."""
    try:
        best_times = _read_times()
    except PermissionError:
        return False
    if best_times.get(name, float("inf")) <= seconds:
        return False
    path = folder() / FILE
    path.parent.mkdir(parents=True, exist_ok=True)
    write_whole(path, json.dumps({**best_times, name: round(seconds, 1)}, indent=1, sort_keys=True))
    return True


def format_minutes_seconds(seconds: float) -> str:
    """Format a duration in seconds as text.

    >>> format_minutes_seconds(161.4)
    '2:41'
    """
    minutes, remainder = divmod(round(seconds), 60)
    return f"{minutes}:{remainder:02}"
