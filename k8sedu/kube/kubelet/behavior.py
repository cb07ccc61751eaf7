"""The behavior of a container: how long it runs, how it terminates, how it responds to probes, and
how it reacts to SIGTERM.

This model of the kubelet does not run real programs. Instead, a few facts describe each container,
and the runtime uses them to compute when the state of the container changes. `behavior_language`
reads these facts from a line such as `app: serves after 3s, exits 1 at 40s`.

Left out: the requests that a container sends to others.
"""

from collections.abc import Mapping
from typing import Literal, NamedTuple

from k8sedu.kube.api.fields import EMPTY

type ProbeKind = Literal["liveness", "readiness", "startup"]
type Answer = bool | None
"""The result of a probe: success, failure, or None for a timeout."""
ANY_PORT = -1
"""Stands for the port of a request that has already been accepted."""


class Run(NamedTuple):
    """One run of a container."""

    ends_after_ms: int | None = None
    """How long the container runs, or None if it runs until it is stopped."""
    exit_code: int = 0
    is_oom: bool = False
    """Whether the kernel ends this run because the container exceeds its memory limit.
    """


class Hook(NamedTuple):
    """A command that the kubelet runs in the container: postStart or preStop."""

    takes_ms: int = 0
    fails: bool = False


class Written(NamedTuple):
    """Data that a container writes to a folder."""

    path: str
    amount: int = 0
    """The number of bytes written at the start."""
    per_s: int = 0


class Behavior(NamedTuple):
    """The behavior of one container.

    >>> moody = Behavior(answers={"readiness": ((0, False), (3_000, True))})
    >>> (
    ...     moody.answer("readiness", 2_999),
    ...     moody.answer("readiness", 3_000),
    ...     moody.answer("liveness", 0),
    ... )
    (False, True, True)
    >>> Behavior(runs=(Run(100, 1), Run())).run(5)
    Run(ends_after_ms=None, exit_code=0, is_oom=False)
    """

    runs: tuple[Run, ...] = (Run(),)
    """The runs in order. If the container runs more often, each further run is like the last one
    listed.
    """
    stops_after_ms: int | None = 0
    """How long the container keeps running after SIGTERM. None means that the container ignores the
    signal and is killed at the end of its grace period.
    """
    stop_code: int = 0
    answers: Mapping[str, tuple[tuple[int, Answer], ...]] = EMPTY
    """Kind of probe → its results, each with the time since the container's start from which the
    result applies. A probe that is not listed always succeeds.
    """
    post_start: Hook = Hook()
    pre_stop: Hook = Hook()
    memory_bytes: int = 0
    leaks_bytes_per_s: int = 0
    cpu_milli: int = 0
    """The CPU that the container would use without a limit, in thousandths of a core."""
    error_status: int = 503
    """The HTTP status that the container returns while it is unhealthy."""
    port: int = 0
    """The port on which the container listens, or 0 if the port is not given."""
    writes: tuple[Written, ...] = ()
    command: tuple[str, ...] = ()
    """The container's command, which `shell.running` executes. Other fields take precedence.
    """
    works_ms: int | None = None
    """How long an unknown program in the command runs, or None if it runs forever."""
    prints: tuple[tuple[int, str], ...] = ()
    """The lines that the container prints, each with the time since its start."""
    answers_per_s: int | None = None
    """The number of requests that the container can answer per second, or None for no limit."""
    answer_ms: int = 0
    """The time that the container takes to answer a request when no other request is waiting."""

    def run(self, number: int) -> Run:
        """Return the run with this number, counted from 0."""
        return self.runs[min(number, len(self.runs) - 1)]

    def answer(self, kind: ProbeKind, running_ms: int) -> Answer:
        """Return the result of a probe after the container has run for this long."""
        succeeded: Answer = True
        for since_ms, answer in self.answers.get(kind, ()):
            if since_ms > running_ms:
                break
            succeeded = answer
        return succeeded

    def changes_after_ms(self, kind: ProbeKind, running_ms: int) -> int | None:
        """Return the time after the start when the result of a probe next changes, or None if it
        never does.
        """
        return next(
            (since_ms for since_ms, _ in self.answers.get(kind, ()) if since_ms > running_ms), None
        )

    def find_loading_ms(self, kind: ProbeKind) -> int:
        """Return when a probe stops failing after the start, or 0 if it never does."""
        timeline = self.answers.get(kind, ())
        return next((since_ms for since_ms, answer in timeline if answer is not False), 0)

    def memory_at(self, running_ms: int) -> int:
        """Return how many bytes of memory the container uses after it has run for this long."""
        return self.memory_bytes + self.leaks_bytes_per_s * running_ms // 1000

    def full_after_ms(self, limit_bytes: int) -> int | None:
        """Return how long after its start the container exceeds this memory limit, or None if it
        never does.

        >>> (
        ...     Behavior(memory_bytes=60, leaks_bytes_per_s=20).full_after_ms(100),
        ...     Behavior(memory_bytes=60).full_after_ms(100),
        ... )
        (2000, None)
        """
        if limit_bytes and self.memory_bytes > limit_bytes:
            return 0
        if not limit_bytes or not self.leaks_bytes_per_s:
            return None
        return (limit_bytes - self.memory_bytes) * 1000 // self.leaks_bytes_per_s
