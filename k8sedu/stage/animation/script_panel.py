"""What a lab on a simulation shows beside its picture, and how its time passes."""

from typing import NamedTuple

from k8sedu.language import Words


class ListedOutcome(NamedTuple):
    """What has become of a line from a certain time on."""

    time_us: int
    is_futile: bool
    text: Words


class ListedLine(NamedTuple):
    """One line of the script, as the reader sees it."""

    time_us: int
    text: str
    """The whole line, such as "at 4s scale 3"."""
    outcomes: tuple[ListedOutcome, ...]
    is_fixed: bool = False
    """Whether the line belongs to a task, so that the reader cannot remove it."""
    is_setup: bool = False
    """Whether the line is fixed while the lab has a task."""


class ScriptPanel(NamedTuple):
    """The script of a lab, and the roles of its controls."""

    lines: tuple[ListedLine, ...]
    settings: tuple[str, ...]
    """The ids of the controls that start the run over."""
    can_undo: bool
    can_continue: bool
    """Whether the run gets longer when the reader reaches its end."""
    min_slowdown: float
    """Even while nothing happens, 1 ms of the run takes this many milliseconds. A lab without
    a clock has 0, and plays like an animation.
    """
    is_steady: bool = False
    """Whether time always passes at that pace, because something flows in the picture."""
    opens_running: bool = False
    is_extension: bool = False
    """Whether this film only continues the one before, so that the playhead must not move."""
