"""A worker that is an ordinary child process, on any system.

Its standard input carries the requests, its standard output the results, and its standard error
what it prints. Each has a thread, because Windows cannot wait for several pipes at once.
"""

import math
import os
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import IO

from k8sedu.homework.sandbox import clock
from k8sedu.homework.sandbox.inside.limits import spent_ms
from k8sedu.homework.sandbox.inside.run_queue import queued_s, stretched_s
from k8sedu.homework.sandbox.interface import Exit
from k8sedu.homework.sandbox.job import Limits
from k8sedu.host.operating_system import wait_for

CHUNK = 65_536
POLL_INTERVAL_S = 0.1
"""Time between two polls of the process, because a program that it started may keep a pipe open."""
DRAIN_S = 5.0


class Piped:
    """The process of one job, with three pipes. `kill` ends it and everything that it started."""

    def __init__(
        self,
        process: subprocess.Popen[bytes],
        limits: Limits,
        kill: Callable[[], None] | None = None,
    ) -> None:
        self._process = process
        self._kill = kill or process.kill
        self._start_s = time.monotonic()
        self._wall_s = limits.wall_s
        self._queued_before = self._read_queue_times()
        self._queued_s = 0.0
        self._sampled_s = self._start_s
        self._start_cpu_ms = spent_ms()
        self._requests = SimpleQueue[bytes]()
        self._results = SimpleQueue[bytes]()
        self._output: list[bytes] = []
        self._is_overdue: Callable[[], bool] = lambda: False
        self._kill_reason = ""
        self._is_cut = False
        self._has_ended = False
        self._is_stopped = False
        result_arguments = (process.stdout, limits.result_bytes, self._results.put)
        output_arguments = (process.stderr, limits.output_bytes, self._output.append)
        self._threads = [
            threading.Thread(target=self._write_requests, args=(process.stdin,), daemon=True),
            threading.Thread(target=self._read_pipe, args=result_arguments, daemon=True),
            threading.Thread(target=self._read_pipe, args=output_arguments, daemon=True),
        ]
        for thread in self._threads:
            thread.start()

    def send(self, data: bytes) -> None:
        """Send bytes to the worker, without waiting until it reads them."""
        self._requests.put(data)

    def hang_up(self) -> None:
        """Tell the worker that nothing more follows."""
        self._requests.put(b"")

    def receive(self, seconds: float | None = None) -> bytes:
        """Return the next bytes of the results, or none if the worker has ended."""
        silence_deadline_s = math.inf if seconds is None else time.monotonic() + seconds
        while not self._has_ended:
            deadline_s = min(self._compute_deadline_s(), silence_deadline_s)
            if not self._is_stopped and self._process.poll() is not None:
                self._stop_process()
            elif not self._is_stopped and (time.monotonic() >= deadline_s or self._is_overdue()):
                self._stop_process("time")
            try:
                data = self._results.get(timeout=DRAIN_S if self._is_stopped else POLL_INTERVAL_S)
            except Empty:
                self._has_ended = self._is_stopped
                continue
            if data:
                return data
            self._has_ended = True
            while wait_for(self._process, POLL_INTERVAL_S) is None:
                if time.monotonic() >= deadline_s or self._is_overdue():
                    self._stop_process("time")
        return b""

    def stop_when(self, is_overdue: Callable[[], bool]) -> None:
        """Let `receive` stop the worker as soon as this function returns True."""
        self._is_overdue = is_overdue

    def list_threads(self) -> set[Path]:
        """Return the folders in /proc for the job's threads."""
        return clock.list_threads(self._process.pid)

    def finish(self) -> Exit:
        """Stop the worker if it still runs, and clean up."""
        self._stop_process()
        self.hang_up()
        for thread in self._threads:
            thread.join(DRAIN_S)
        cpu_ms = spent_ms() - self._start_cpu_ms
        status = {"exit": self._process.returncode, "killed": self._kill_reason, "cpu_ms": cpu_ms}
        status["queued_ms"] = round(1000 * self._queued_s)
        return Exit(status, b"".join(self._output), self._is_cut)

    def _compute_deadline_s(self) -> float:
        """Return when the job's time is up, unless it has to wait for a processor again."""
        if time.monotonic() >= self._sampled_s + POLL_INTERVAL_S and not self._is_stopped:
            before = self._queued_before
            waits = (
                wait_s - before.get(name, 0) for name, wait_s in self._read_queue_times().items()
            )
            self._queued_s = max([self._queued_s, *waits])
            self._sampled_s = time.monotonic()
        return self._start_s + stretched_s(self._wall_s, self._queued_s)

    def _read_queue_times(self) -> dict[Path, float]:
        """Return each thread's time in the run queue. In Deno, Python is not the first thread."""
        with suppress(OSError):  # the process has exited, or this is not Linux
            threads = Path(f"/proc/{self._process.pid}/task").iterdir()
            return {thread: queued_s(str(thread)) for thread in threads}
        return {}

    def _stop_process(self, reason: str = "") -> None:
        if not self._is_stopped:
            self._kill_reason = reason
            self._is_stopped = True
            self._kill()
            self._process.wait()

    def _write_requests(self, pipe: IO[bytes]) -> None:
        with suppress(OSError), pipe:  # the worker may have exited
            while data := self._requests.get():
                pipe.write(data)
                pipe.flush()

    def _read_pipe(self, pipe: IO[bytes], bytes_left: int, store: Callable[[bytes], None]) -> None:
        """Read a pipe up to its limit. An empty part marks the end."""
        with pipe:
            while data := os.read(pipe.fileno(), CHUNK):
                store(data[:bytes_left])
                if len(data) > bytes_left:
                    self._is_cut = True
                    self._process.kill()
                    break
                bytes_left -= len(data)
        store(b"")
