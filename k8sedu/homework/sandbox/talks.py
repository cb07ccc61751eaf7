"""A conversation with the worker of one job, in any kind of sandbox.

The worker runs the cells and the calls, and writes an end line. Then it answers requests, one line
for each, until the trusted side hangs up. A student's code can write to the result channel, too. So
an end line counts only if every cell and every call has been reported before it. Only the first end
line is checked, because a student's code could write many of them to keep the grader busy.
"""

import secrets
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cached_property
from pathlib import Path

from k8sedu.homework.sandbox import host, time_left
from k8sedu.homework.sandbox.causes import cause_of
from k8sedu.homework.sandbox.clock import Clock
from k8sedu.homework.sandbox.host import Raw
from k8sedu.homework.sandbox.inside.limits import allowed
from k8sedu.homework.sandbox.inside.run_queue import queued_s
from k8sedu.homework.sandbox.interface import Exit, Needs, Running, Sandbox
from k8sedu.homework.sandbox.job import Job, Limits, Outcome
from k8sedu.homework.sandbox.reply import MAX_MESSAGE_CHARS, Reply, read

RUNNING_STATUS = {"exit": 0, "cpu_ms": 0, "killed": ""}
USED_RATIO = 0.75
"""A run that was stopped with this fraction of its processor time has used it up."""


class _TimedOutWorker:
    """Replaces the worker if the notebook has no time left, or after it has been stopped."""

    def send(self, data: bytes) -> None:
        pass

    def hang_up(self) -> None:
        pass

    def receive(self, _: float | None = None) -> bytes:
        return b""

    def stop_when(self, _: Callable[[], bool]) -> None:
        pass

    def list_threads(self) -> set[Path]:
        return set()

    def finish(self) -> Exit:
        return Exit(RUNNING_STATUS | {"killed": "time"}, b"", is_cut=False)


class Talk:
    """A job that has been started."""

    outcome: Outcome
    """The final outcome, after `end`."""

    def __init__(self, sandbox: Sandbox, job: Job, limits: Limits, *, sandboxed: bool) -> None:
        self._account = time_left.account()
        self._sandboxed = sandboxed
        self._job, run_limits = self._account.limit_next_run(
            job, host.clamp_limits(limits, allowed())
        )
        self._limits = limits
        self._wall_s = run_limits.wall_s
        self._cpu_s = run_limits.cpu_s
        self.word = secrets.token_hex(16)
        """A random token that marks the worker's result lines."""
        self.is_open = False
        """True while the worker takes requests."""
        needs = Needs(host.find_heavy_imports(job), job.starts_programs)
        text = host.encode(self._job, run_limits, self.word, needs.imports)
        self._worker: Running = (
            sandbox.start(text, run_limits, needs) if run_limits.wall_s > 0 else _TimedOutWorker()
        )
        self.clock = Clock(self._worker.list_threads)
        self._start_s = time.monotonic()
        self._queued_s = queued_s()
        self._end_marker = f'"{self.word}", "kind": "end"'.encode()
        self._unread = bytearray()
        self._results = b""
        self._later_results: bytes | None = None
        self._reply: Reply | None = None
        self._causes: dict[str, None] = {}
        """An ordered set of the ways in which the sandbox has made requests fail."""
        self._has_asked = False
        self._has_ended_mid_request = False

    def wait(self) -> None:
        """Wait until the cells have run and the calls have been made."""
        self._results = self._read_until_line_with(self._end_marker)
        reply = read(self._results, self._job, self.word)
        has_all_cells = len(reply.cells) == len(self._job.cells)
        has_all_answers = len(reply.answers) == len(self._job.calls)
        if reply.is_whole and not reply.notes and has_all_cells and has_all_answers:
            self._reply = reply
            self.is_open = True

    @cached_property
    def first(self) -> Outcome:
        """Return the outcome of the cells and the calls."""
        if not self.is_open and not self._has_asked:
            return self.end()
        raw = Raw(self._results, b"", RUNNING_STATUS, is_cut=False, wall_ms=0, reply=self._reply)
        return host.build_outcome(self._job, raw, self.word, sandboxed=self._sandboxed)

    def ask(self, line: bytes, seconds: float | None = None) -> bytes | None:
        """Send a line, and return the next line, which a student may have written. Return None if
        the worker has ended. It is stopped if it is silent for this time.
        """
        if not self.is_open:
            return None
        self._has_asked = True
        self.clock.has_exchanged = True
        self._worker.send(line + b"\n")
        answer = self._read_until_line_with(b"", seconds)
        if not answer.endswith(b"\n"):
            self.is_open = False
            self._has_ended_mid_request = True
            return None
        if self._sandboxed and b"Error" in answer[:MAX_MESSAGE_CHARS]:
            self._causes[cause_of(answer[:MAX_MESSAGE_CHARS].decode(errors="replace"))] = None
        return answer[:-1]

    def stop_when(self, is_overdue: Callable[[], bool]) -> None:
        """Stop the worker if this function returns True while a reply is awaited."""
        self._worker.stop_when(is_overdue)

    def make_later(self) -> None:
        """Make the later calls of the job."""
        if self.is_open and self._job.later:
            self._has_asked = True
            self._worker.send(host.encode_later(self._job) + b"\n")
            self._later_results = self._read_until_line_with(self._end_marker)

    def hang_up(self) -> None:
        """Tell the worker that no request follows."""
        self.is_open = False
        self._worker.hang_up()

    def end(self) -> Outcome:
        """Let the worker exit, and return the final outcome."""
        if hasattr(self, "outcome"):
            return self.outcome
        self.hang_up()
        while data := self._worker.receive():
            self._unread += data
        if self._later_results is not None:
            self._later_results += self._unread
        elif self._unread and not self._has_asked:
            # Any reply that was parsed earlier lacks this output, so it must be parsed again.
            self._results = self._results + self._unread
            self._reply = None
        status, output, is_cut = self.stop()
        wall_ms = round((time.monotonic() - self._start_s) * 1000)
        raw = Raw(
            results=self._results,
            output=output,
            status=status,
            is_cut=is_cut,
            wall_ms=wall_ms,
            later=self._later_results,
            reply=self._reply,
        )
        outcome = host.build_outcome(self._job, raw, self.word, sandboxed=self._sandboxed)
        if (
            self._has_ended_mid_request
            and outcome.ended == "killed"
            and self._has_used_up_cpu(outcome)
        ):
            # The kernel has enforced the limit on processor time; memory was not the cause.
            notes = tuple(note for note in outcome.notes if note != host.KILLED)
            outcome = outcome._replace(ended="time", notes=notes)
        elif self._has_ended_mid_request and outcome.ended == "finished":
            outcome = outcome._replace(ended="exited")
        unique_notes = dict.fromkeys((*outcome.notes, *self._causes))
        self.outcome = outcome._replace(notes=tuple(filter(None, unique_notes)))
        worker_queued_s = (status or {}).get("queued_ms", 0) / 1000
        self._account.charge(self._job, self.outcome, worker_queued_s + queued_s() - self._queued_s)
        if outcome.ended == "time" and self._account.is_used_up(self._limits):
            self.outcome = self.outcome._replace(notes=(*self.outcome.notes, time_left.USED_UP))
        return self.outcome

    def _has_used_up_cpu(self, outcome: Outcome) -> bool:
        return outcome.cpu_ms >= USED_RATIO * self._cpu_s * 1000

    def stop(self) -> Exit:
        """Stop the worker at once."""
        worker = self._worker
        self._worker = _TimedOutWorker()
        return worker.finish()

    @property
    def was_killed(self) -> bool:
        """Return True if the sandbox has ended early. Something outside may have killed it, so the
        job deserves another attempt. If the notebook killed it, that attempt ends in the same way.
        """
        outcome = self.end()
        return outcome.ended == "crashed" and outcome.wall_ms < self._wall_s * 1000

    def _read_until_line_with(self, mark: bytes, seconds: float | None = None) -> bytes:
        """Read up to the end of the first line with this mark, or all that the worker writes."""
        searched_bytes = 0
        mark_index = -1
        while True:
            if mark_index < 0:
                # The mark may be split between two chunks.
                mark_index = self._unread.find(mark, max(searched_bytes - len(mark), 0))
            if mark_index >= 0:
                newline_index = self._unread.find(b"\n", max(mark_index, searched_bytes))
                if newline_index >= 0:
                    return self._take_unread(newline_index + 1)
            searched_bytes = len(self._unread)
            data = self._worker.receive(seconds)
            if not data:
                return self._take_unread(searched_bytes)
            self._unread += data

    def _take_unread(self, size_bytes: int) -> bytes:
        text = bytes(self._unread[:size_bytes])
        del self._unread[:size_bytes]
        return text


@contextmanager
def talk_in(
    sandbox: Sandbox, job: Job, limits: Limits, *, sandboxed: bool = True
) -> Iterator[Talk]:
    """Run the cells and the calls of a job, and keep its worker for requests."""
    for attempt in (1, 2):
        talk = Talk(sandbox, job, limits, sandboxed=sandboxed)
        try:
            talk.wait()
            if attempt == 2 or talk.is_open or not talk.was_killed:
                yield talk
                talk.end()
                return
        finally:
            talk.stop()


def run_in(sandbox: Sandbox, job: Job, limits: Limits, *, sandboxed: bool = True) -> Outcome:
    """Run one job. It returns an outcome, whatever the student's code does."""
    for _ in range(2):  # see `Talk.was_killed`
        talk = Talk(sandbox, job, limits, sandboxed=sandboxed)
        try:
            if job.later:
                talk.wait()
                talk.make_later()
            if not talk.was_killed:
                break
        finally:
            talk.stop()
    return talk.outcome
