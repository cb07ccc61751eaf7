"""Show the progress of work that takes more than two seconds.

Long work runs inside `task` or `counting`. A thread reads how far the work has come and draws one
line, so the work itself pays nothing, and the line also moves while one step takes long. The thread
only reads; a run is the same with and without it.

    Simulating raft: 42% (252/600 s), 00:05 elapsed, about 00:07 left

A terminal and a notebook get one line that is redrawn, and removed at the end. If standard error is
a file or a pipe, a program gets no output that it did not ask for; the command line asks for an
occasional plain line. Without any of these, and in a browser, no thread starts.

Left out: work outside the main thread and in worker processes, which would draw over each other.
"""

import os
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Any, Literal, Protocol

from k8sedu.host.running_notebook import find_shell, is_in_kernel
from k8sedu.language import Words, localize
from k8sedu.text.control_characters import escape_controls

type Mode = Literal["off", "interactive", "always"]

__all__ = ["show"]

AFTER_S = 2.0
"""Work that ends sooner shows nothing."""
REDRAW_S = 0.25
LOG_EVERY_S = 20.0
"""Time between two lines in a file or a pipe."""

MEASURED = Words(
    "{desc}: {percentage:.0f}% ({unit}), {elapsed} elapsed",
    "{desc}：{percentage:.0f}%（{unit}），已用 {elapsed}",
)
UNMEASURED = Words("{desc}: {elapsed} elapsed", "{desc}：已用 {elapsed}")
ESTIMATE = Words(", about {remaining} left", "，大约还需 {remaining}")
"""These three are formats of tqdm."""

_mode: Mode = "interactive"


def show(mode: Mode) -> None:
    """Choose where progress appears: nowhere ("off"), in a terminal or a notebook ("interactive",
    the default), or also as plain lines in a file or a pipe ("always").
    """
    global _mode
    _mode = mode


@dataclass
class Task:
    """Work in progress. Without a `total`, only its name and the time are shown.

    >>> Task("Simulating raft", 600, "s", lambda: 250).line(elapsed_s=5, rate=50)
    'Simulating raft: 42% (250/600 s), 00:05 elapsed, about 00:07 left'
    """

    what: str
    total: float = 0
    unit: str = ""
    done: Callable[[], float] = float
    """Returns the completed part of `total`, by default 0.0. Another thread calls this function."""
    is_hidden: bool = False

    def line(self, *, elapsed_s: float, rate: float = 0) -> str:
        """Return the line that describes this task. `rate` is its progress per second, if known."""
        from tqdm import tqdm

        form = (MEASURED if self.total else UNMEASURED).in_() + (ESTIMATE.in_() if rate else "")
        done = min(self.done(), self.total)
        has_fractions = isinstance(done + self.total, float)
        digits = 1 if self.total < 10 and has_fractions else 0
        count = f"{done:,.{digits}f}/{self.total:,.{digits}f} {self.unit}"
        return tqdm.format_meter(
            done, self.total, elapsed_s, prefix=self.what, unit=count, rate=rate, bar_format=form
        )


_tasks: list[Task] = []
"""The tasks in progress, the outermost first."""


@contextmanager
def task(work: Task, *, wanted: bool | None = None) -> Iterator[None]:
    """Show the progress of the block if it takes long. With `wanted`, show it at once and wherever
    standard error goes; with `wanted=False`, hide it and that of the tasks inside.
    """
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    work.is_hidden = wanted is False
    screen = None if _tasks or work.is_hidden else _choose_screen(is_wanted=bool(wanted))
    _tasks.append(work)
    try:
        if screen is None:
            yield
        else:
            with _Painter(screen, is_immediate=bool(wanted)).painting():
                yield
    finally:
        _tasks[:] = [running for running in _tasks if running is not work]


@contextmanager
def doing(what: Words | str) -> Iterator[None]:
    """Show the name and the time of work whose end is unknown, if it takes long. This also works as
    a decorator.
    """
    with task(Task(localize(what))):
        yield


@contextmanager
def counting(
    what: Words | str, total: int, unit: Words | str, *, wanted: bool | None = None
) -> Iterator[Callable[..., None]]:
    """Yield a function that the block calls after each item, or with a number of items.

    >>> with counting("Grading", 300, "submissions") as advance:
    ...     advance(50)
    """
    done = 0

    def advance(items: int = 1) -> None:
        nonlocal done
        done += items

    with task(Task(localize(what), total, localize(unit), lambda: done), wanted=wanted):
        yield advance


def collect_with_progress[ItemT](
    what: Words | str,
    items: Iterable[ItemT],
    total: int,
    unit: Words | str,
    *,
    wanted: bool | None = None,
) -> list[ItemT]:
    """Return the items of a slow iterator, and show how many are complete."""
    results: list[ItemT] = []
    with task(Task(localize(what), total, localize(unit), results.__len__), wanted=wanted):
        results.extend(items)
    return results


# -- drawing ---------------------------------------------------------------------------------------


class _Screen(Protocol):
    every_s: float

    def draw(self, line: str) -> None:
        """Show this line; an empty one removes the last line where that is possible."""


class _Painter:
    """The thread that draws the current task."""

    def __init__(self, screen: _Screen, *, is_immediate: bool) -> None:
        self.screen = screen
        self.is_immediate = is_immediate
        self.ended = threading.Event()
        self.begun_s = time.monotonic()
        self.has_drawn = False
        self.first_look: tuple[Task, float, float] | None = None
        """The task that is shown, the time at which it was first seen, and its progress then."""

    @contextmanager
    def painting(self) -> Iterator[None]:
        thread = threading.Thread(
            target=self._redraw_until_ended, name="k8sedu progress", daemon=True
        )
        if self.is_immediate and (describe := self._look_at_progress()):
            self._draw_line(describe())
        with suppress(RuntimeError):  # a sandbox may allow no threads
            thread.start()
        try:
            yield
        finally:
            self.ended.set()
            if thread.is_alive():
                thread.join()
            if self.has_drawn:
                self._draw_line("")

    def _redraw_until_ended(self) -> None:
        due_s = self.begun_s + (self.screen.every_s if self.is_immediate else AFTER_S)
        while not self.ended.wait(REDRAW_S):
            describe = self._look_at_progress()
            if describe and time.monotonic() >= due_s and not _has_other_bar():
                self._draw_line(describe())
                due_s = time.monotonic() + self.screen.every_s

    def _draw_line(self, line: str) -> None:
        self.has_drawn = True
        with suppress(OSError, ValueError):  # a closed stream must not end the work
            self.screen.draw(escape_controls(line))

    def _look_at_progress(self) -> Callable[[], str] | None:
        """Return a function that describes the outermost task that knows its total, or else the
        innermost task. Short work never calls it, and so does not load tqdm.
        """
        tasks = _tasks[:]
        if not tasks or any(work.is_hidden for work in tasks):
            return None
        work = next((work for work in tasks if work.total), tasks[-1])
        now_s = time.monotonic()
        done = work.done()
        if self.first_look is None or self.first_look[0] is not work:
            self.first_look = (work, now_s, done)
        # what was complete at the first look may have come from a cache, so it sets no pace
        _, first_s, first_done = self.first_look
        rate = (done - first_done) / (now_s - first_s) if first_done < done < work.total else 0
        return partial(work.line, elapsed_s=now_s - self.begun_s, rate=rate)


def _has_other_bar() -> bool:
    """Return whether the program draws a bar of its own with tqdm, which uses the same line."""
    bar = getattr(sys.modules.get("tqdm"), "tqdm", None)
    return bool(getattr(bar, "_instances", None))


def _choose_screen(*, is_wanted: bool) -> _Screen | None:
    """Return where to draw, or None if nobody is looking."""
    processes = sys.modules.get("multiprocessing")
    is_worker = processes is not None and processes.parent_process() is not None
    if is_worker or sys.stderr is None or (_mode == "off" and not is_wanted):
        return None
    if "ipykernel" in sys.modules and is_in_kernel():
        return _Notebook(find_shell())
    if sys.platform == "emscripten":  # it has no thread that could draw, and a page has no tqdm
        return None
    if sys.stderr.isatty():
        return _Terminal()
    return _Log() if is_wanted or _mode == "always" else None


class _Terminal:
    every_s = 0.0

    @cached_property
    def overwrite(self) -> Callable[[str], None]:
        from tqdm import tqdm

        return tqdm.status_printer(sys.stderr)

    def draw(self, line: str) -> None:
        from tqdm.utils import disp_trim

        # a line that wraps cannot be redrawn
        self.overwrite(disp_trim(line, _count_terminal_columns() - 1))
        if not line:
            sys.stderr.write("\r")


def _count_terminal_columns() -> int:
    try:
        return os.get_terminal_size(sys.stderr.fileno()).columns or 80
    except OSError:
        return 80


class _Log:
    def __init__(self) -> None:
        self.every_s = LOG_EVERY_S

    def draw(self, line: str) -> None:
        if line:
            sys.stderr.write(f"{line}\n")
            sys.stderr.flush()


class _Notebook:
    """An output that is updated in place. Standard error would leave a red box below the cell."""

    every_s = 0.5

    def __init__(self, shell: Any) -> None:
        self.shell = shell
        self.name = ""

    def draw(self, line: str) -> None:
        is_update = bool(self.name)
        self.name = self.name or f"k8sedu-progress-{os.getpid()}-{time.monotonic_ns()}"
        self.shell.display_pub.publish(
            {"text/plain": line} if line else {},
            transient={"display_id": self.name},
            update=is_update,
        )
