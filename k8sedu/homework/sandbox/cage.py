"""A sandbox on Linux: it starts zygotes, sends jobs to them, and reads within size and time limits.

What a zygote has imported affects its children: their memory, and which modules they can use
without importing them. So each set of packages has its own zygote, and a job finds the same state
whichever jobs came before it. After each job, a zygote is either intact or replaced.

Left out: several jobs at once in one cage. To use more processors, the grader's pool starts more
processes, each with its own cage.
"""

import marshal
import os
import select
import socket
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from k8sedu.homework.sandbox import bubblewrap, clock, troubles
from k8sedu.homework.sandbox.inside.run_queue import STRETCH_RATIO
from k8sedu.homework.sandbox.interface import Exit, Needs
from k8sedu.homework.sandbox.job import Job, Limits, Outcome, SandboxError
from k8sedu.homework.sandbox.talks import run_in
from k8sedu.host.operating_system import anonymous_file

START_S = 120.0
GRACE_S = 2.0
"""Time that a job may take beyond its own time limit before its zygote is replaced."""
CHUNK = 65_536
MAX_ZYGOTES = 6
LIGHT_MODULES = (
    *("random", "collections", "itertools", "heapq", "bisect", "statistics", "dataclasses"),
    *("datetime", "fractions", "decimal", "string", "threading", "pickle"),
)
"""Modules that every zygote imports if it imports anything, so that a class needs few zygotes."""
IMPLIED_IMPORTS = {"pandas": {"numpy"}, "scipy": {"numpy"}, "seaborn": {"numpy", "pandas", "scipy"}}
"""A package → those that it imports anyway."""


class Cage:
    """The zygotes of one process, in bubblewrap.

    Raises:
        SandboxError: bubblewrap is not installed.
    """

    def __init__(self, preload: tuple[str, ...] = bubblewrap.PRELOAD) -> None:
        self.preload = preload
        self._zygotes: dict[tuple[str, ...], _Zygote] = {}
        """The zygotes by their imports; the last one was used last."""
        self.check()

    def check(self) -> None:
        """Raise an error if this machine lacks something that is needed to start a zygote."""
        bubblewrap.find_bwrap()

    def launch(
        self, descriptor: int, preload: tuple[str, ...], _: ExitStack
    ) -> subprocess.Popen[bytes]:
        """Start a zygote that listens on a descriptor. The stack is closed when it has exited."""
        with bubblewrap.open_account_files() as accounts:
            command = bubblewrap.command(descriptor, preload=preload, files=accounts)
            return spawn_zygote(command, pass_fds=[descriptor, *accounts.values()])

    def refusal(self, said: str, *, starts: bool, exit_code: int = 0) -> str:
        """Return the cause and the remedy for the last message of a zygote that does not work."""
        return troubles.explain_bwrap_failure(said, starts=starts, exit_code=exit_code)

    def run(self, job: Job, limits: Limits) -> Outcome:
        """Run one job. It returns an outcome, whatever the student's code does."""
        return run_in(self, job, limits)

    def start(self, text: bytes, limits: Limits, needs: Needs) -> _Child:
        """Start a worker for a job."""
        included = {*LIGHT_MODULES}.union(
            *(IMPLIED_IMPORTS.get(name, ()) for name in needs.imports)
        )
        large = (name for name in needs.imports if name not in included)
        imports = (*LIGHT_MODULES, *large) if needs.imports else ()
        for _ in range(2):  # an idle zygote may have died since its last job
            zygote = self._zygotes.pop(imports, None) or _Zygote(self, (*self.preload, *imports))
            self._zygotes[imports] = zygote
            if len(self._zygotes) > MAX_ZYGOTES:
                least_recently_used = next(iter(self._zygotes))
                self._drop_zygote(least_recently_used)
            try:
                return _Child(zygote, text, limits, needs, lambda: self._drop_zygote(imports))
            except OSError:
                self._drop_zygote(imports)
        raise SandboxError("the sandbox exited twice before it received a job")

    def _drop_zygote(self, imports: tuple[str, ...]) -> None:
        self._zygotes.pop(imports).close()

    def close(self) -> None:
        """Stop the zygotes, and with them everything in the cage."""
        for imports in list(self._zygotes):
            self._drop_zygote(imports)


def spawn_zygote(command: list[str], **options: Any) -> subprocess.Popen[bytes]:
    """Start a zygote, whose error messages can be read if it fails."""
    devnull = subprocess.DEVNULL
    return subprocess.Popen(
        command, stdin=devnull, stdout=devnull, stderr=subprocess.PIPE, **options
    )


class _Zygote:
    """A zygote that is ready for jobs."""

    def __init__(self, cage: Cage, preload: tuple[str, ...]) -> None:
        self._cleanup = ExitStack()
        self.control, zygote_end = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._cleanup.enter_context(self.control)
        try:
            with zygote_end:
                self.process = cage.launch(zygote_end.fileno(), preload, self._cleanup)
        except OSError as error:
            self._cleanup.close()
            message = f"{error.filename}: {error.strerror}"
            raise SandboxError(cage.refusal(message, starts=False)) from None
        self.control.settimeout(START_S)
        try:
            greeting = self.control.recv(16)
        except OSError:
            greeting = b""
        if greeting != b"ready":
            lines = self.close().decode(errors="replace").strip().splitlines()
            if not lines:
                exit_code = self.process.returncode
                message = f"it exited with {exit_code} and gave no reason"
                raise SandboxError(cage.refusal(message, starts=False, exit_code=exit_code))
            message = lines[-1][:300]
            # Only Python prints "[Errno", so the sandbox around it has started.
            raise SandboxError(cage.refusal(message, starts="[Errno" in message))
        self.threads = clock.list_threads(self.process.pid)
        """The threads of the sandbox itself, which belong to no job."""

    def close(self) -> bytes:
        """Let the zygote stop its job and exit, and return its error messages."""
        with self._cleanup:
            with suppress(OSError):
                self.control.shutdown(socket.SHUT_RDWR)  # a forked grader may have a copy
            try:
                return self.process.communicate(timeout=GRACE_S)[1]
            except subprocess.TimeoutExpired:
                self.process.kill()
                return self.process.communicate()[1]


class _Child:
    """The child of a zygote. `drop` replaces the zygote if it no longer responds."""

    def __init__(
        self,
        zygote: _Zygote,
        text: bytes,
        limits: Limits,
        needs: Needs,
        drop: Callable[[], None],
    ) -> None:
        self._zygote = zygote
        self._control = zygote.control
        self._is_overdue: Callable[[], bool] = lambda: False
        self._drop_zygote = drop
        self._deadline_s = time.monotonic() + STRETCH_RATIO * limits.wall_s + GRACE_S
        self._results, results = os.pipe()
        self._output, output = os.pipe()
        requests, self._requests = os.pipe()
        to_close = [anonymous_file(text), results, output, requests]
        self._bytes_left = {self._results: limits.result_bytes, self._output: limits.output_bytes}
        """The pipes that are still open → the number of bytes that may follow."""
        self._printed: list[bytes] = []
        self._unsent = bytearray()
        self._status: dict[str, Any] | None = None
        self._is_cut = False
        self._has_exited = False
        self._has_hung_up = False
        self._is_kill_requested = False
        try:
            os.fchmod(output, 0o666)  # so that another user can open /dev/stdout
            os.set_blocking(self._requests, False)
            message = limits._asdict() | {"starts_programs": needs.starts_programs}
            socket.send_fds(self._control, [marshal.dumps(message)], to_close)
        except OSError:
            to_close += [*self._bytes_left, self._requests]
            raise
        finally:
            for descriptor in to_close:
                os.close(descriptor)

    def send(self, data: bytes) -> None:
        """Send as much as fits into the pipe; `receive` sends the rest."""
        if self._requests < 0:  # already closed
            return
        self._unsent += data
        try:
            if self._unsent:
                sent_bytes = os.write(self._requests, self._unsent)
                del self._unsent[:sent_bytes]
        except BlockingIOError:
            pass
        except OSError:  # the child has exited
            self._unsent.clear()
        if self._has_hung_up and not self._unsent:
            os.close(self._requests)
            self._requests = -1

    def hang_up(self) -> None:
        """Close the pipe, so that a waiting child stops waiting."""
        self._has_hung_up = True
        self.send(b"")

    def receive(self, seconds: float | None = None) -> bytes:
        """Return the next bytes of the results, or none if the child has exited."""
        due_s = (
            self._deadline_s
            if seconds is None
            else min(self._deadline_s, time.monotonic() + seconds)
        )
        while True:
            next_check_s = min(due_s, time.monotonic() + clock.PERIOD_S)
            ready = self._poll_descriptors(
                self._deadline_s if self._is_kill_requested else next_check_s
            )
            if not ready and (self._has_exited or self._is_kill_requested):
                self._has_exited = True
                return b""
            data = b"".join(map(self._serve_descriptor, ready))
            if self._is_cut or time.monotonic() >= due_s or self._is_overdue():
                self._request_kill()
            if data:
                return data

    def stop_when(self, is_overdue: Callable[[], bool]) -> None:
        """Let `receive` stop the worker as soon as this function returns True."""
        self._is_overdue = is_overdue

    def list_threads(self) -> set[Path]:
        """Return the folders in /proc for the job's threads."""
        return clock.list_threads(self._zygote.process.pid) - self._zygote.threads

    def finish(self) -> Exit:
        """Kill the child if it still runs, and close its pipes."""
        self._request_kill()
        while not self._has_exited:
            self.receive()
        self._unsent.clear()
        self.hang_up()
        for pipe in self._bytes_left:
            os.close(pipe)
        if self._status is None:
            self._drop_zygote()
        return Exit(self._status, b"".join(self._printed), self._is_cut)

    def _request_kill(self) -> None:
        if not self._is_kill_requested and not self._has_exited:
            self._is_kill_requested = True
            self._deadline_s = time.monotonic() + START_S / 4
            with suppress(OSError):
                self._control.send(b"kill")

    def _poll_descriptors(self, deadline_s: float) -> list[int]:
        """Wait for the pipes and for the zygote's message. After that message, do not wait."""
        poll = select.poll()
        for pipe in self._bytes_left:
            poll.register(pipe, select.POLLIN)
        if not self._has_exited:
            poll.register(self._control.fileno(), select.POLLIN)
        if self._unsent:
            poll.register(self._requests, select.POLLOUT)
        timeout_s = 0 if self._has_exited else max(deadline_s - time.monotonic(), 0)
        return [descriptor for descriptor, _ in poll.poll(1000 * timeout_s)]

    def _serve_descriptor(self, descriptor: int) -> bytes:
        """Read from or write to a descriptor that is ready. Return any new bytes of the results."""
        if descriptor == self._requests:
            self.send(b"")
        elif descriptor in self._bytes_left:
            data = os.read(descriptor, CHUNK)
            accepted = data[: self._bytes_left[descriptor]]
            self._bytes_left[descriptor] -= len(accepted)
            self._is_cut = self._is_cut or len(accepted) < len(data)
            if not data or (self._has_exited and not accepted):
                del self._bytes_left[descriptor]
                os.close(descriptor)
            if descriptor == self._results:
                return accepted
            self._printed.append(accepted)
        else:  # the zygote reports how the child has ended
            self._has_exited = True
            with suppress(OSError, ValueError):  # the zygote itself has exited
                code, cpu_ms, queued_ms, killed = self._control.recv(CHUNK).decode().split(",")
                self._status = {"exit": int(code), "cpu_ms": int(cpu_ms), "killed": killed}
                self._status["queued_ms"] = int(queued_ms)
        return b""
