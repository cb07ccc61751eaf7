"""One call of a controller that you write yourself, and what the run records about it.

To explain a mistake, it is not enough to know what the function wrote. The reason is often what it
saw: a cache without the Pod that it had just created. So the step of a call also records which
objects the function has read, and which newer versions existed at that moment.
"""

import linecache
import math
from collections.abc import Iterable
from traceback import walk_tb
from typing import Any, NamedTuple

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.controllers.custom.controller import ControllerError, Reconcile
from k8sedu.kube.sim.connection import Journal, format_object_name


class Call:
    """One call of the function.

    Args:
        journal: the record of the run.
        actor: the name of the controller.
        found: the object that the function is called with.
        because: the step that led to the call.
    """

    def __init__(self, journal: Journal, actor: str, found: ApiObject, because: int) -> None:
        self.journal = journal
        self.actor = actor
        self.object = found
        self.step = because
        """The last step of this call, which the run records as the cause of the next write."""
        self.again_ms: int | None = None
        """The delay before the next call, if the function has returned a delay."""
        self.error: BaseException | None = None
        self._reads: list[tuple[str, str, int]] = []
        self._missing_versions: dict[str, int] = {}
        self._is_recorded = False

    def read(self, kind: str, name: str, number: int) -> None:
        """Take note of a read from the cache.

        Args:
            kind: the kind of the objects.
            name: the name of the object, or "" for a list.
            number: how many objects were found.
        """
        self._reads.append((kind, name, number))

    def lack(self, newer: Iterable[tuple[str, int]]) -> None:
        """Take note of objects whose current version is missing in the cache, each with the step
        that wrote this version.
        """
        self._missing_versions.update(newer)

    def record(self) -> None:
        """Record what the function has read since this method was last called. The first time,
        record the step of the call itself.
        """
        if self._is_recorded and not self._reads:
            return
        reads = tuple(self._reads)
        missing_versions = tuple(self._missing_versions.items())
        self._record_step(
            "read" if self._is_recorded else "call",
            object=format_object_name(self.object),
            saw=reads,
            newer=missing_versions,
        )
        self._reads = []
        self._missing_versions = {}
        self._is_recorded = True

    def _record_step(self, kind: str, **detail: Any) -> None:
        steps_before = self.journal.steps_taken
        self.journal.note(kind, self.actor, because=self.step, **detail)
        if self.journal.steps_taken > steps_before:
            self.step = self.journal.steps_taken - 1

    def end(self, returned: Any) -> None:
        """Store the delay before the next call, if the function has returned a delay."""
        self.again_ms = to_requeue_delay_ms(returned)

    def fail(self, error: BaseException, function: Reconcile) -> None:
        """Record an error with its line in the file of the function."""
        self.record()
        self.error = error
        message, _, line, code = failure_of(function, error)
        self._record_step(
            "failed", object=format_object_name(self.object), error=message, line=line, code=code
        )


def to_requeue_delay_ms(returned: Any) -> int | None:
    """Convert the return value of the function, which is a number of seconds or None, to the
    milliseconds until its next call.

    >>> to_requeue_delay_ms(0.5), to_requeue_delay_ms(None)
    (500, None)

    Raises:
        ControllerError: the function has returned something else.
    """
    if returned is None:
        return None
    is_number = isinstance(returned, int | float) and not isinstance(returned, bool)
    if not is_number or not math.isfinite(returned):
        raise ControllerError(
            f"the function returned {returned!r}, expected the seconds until the next call, or"
            " nothing"
        )
    return max(1, round(float(returned) * 1_000))


class Failure(NamedTuple):
    """An error that the function has raised."""

    message: str
    file: str
    """The file of the function."""
    line: int
    """The last line of this file that was running, or 0 if there is none."""
    code: str
    """The text of this line."""


def failure_of(function: Reconcile, error: BaseException) -> Failure:
    """Return an error with its line in the file of the function. An object with `__call__` has no
    known file.
    """
    file = getattr(getattr(function, "__code__", None), "co_filename", "")
    lines = [
        number for frame, number in walk_tb(error.__traceback__) if frame.f_code.co_filename == file
    ]
    line = lines[-1] if lines else 0
    code = linecache.getline(file, line).strip() if line else ""
    return Failure(f"{type(error).__name__}: {error}".removesuffix(": "), file, line, code)
