"""The zygote, which imports everything that homework needs, and forks one child for each
submission.

Starting Python and importing the models takes longer than most homework. So this happens once,
inside the sandbox. Each submission gets a fork of that process, which the kernel creates in a few
milliseconds by sharing all unmodified memory. The zygote itself never runs a student's code and
never has an answer; the child gives up all privileges before it runs its job.

It handles one job at a time: it receives a message with four descriptors (job, results, output, and
further requests), and sends back one message that says how the child exited. If it receives a
message in between, it kills the child. It imports nothing for a job, so each child starts from the
same state.

Source: Android, for the name and the idea.
"""

import gc
import importlib
import json
import marshal
import os
import select
import signal
import socket
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Protocol

from k8sedu.homework.sandbox.inside import confine, run_queue, stand_ins, usage, worker

MESSAGE_BYTES = 65_536
REHEARSALS = 20
"""Number of empty runs after which Python has optimized the code."""


class Walls(Protocol):
    """What isolates each child: `confine.Walls` or `landlock.Walls`, which describe the methods."""

    folder: str

    @property
    def listener(self) -> int | None:
        """Return the descriptor that becomes readable when the job waits for `answer`."""

    def fork(self, limits: dict[str, Any]) -> int:
        """Fork a child."""

    def lock_in(self, limits: dict[str, Any], text: bytes, arrange: Callable[[], None], /) -> None:
        """Isolate the child, and call `arrange` to close its other descriptors."""

    def answer(self) -> None:
        """Decide about one system call of the job."""

    def exceeded(self, limits: dict[str, Any]) -> str:
        """Return the limit that the job has exceeded, or "" for none."""

    def queued_s(self, child: int) -> float:
        """Return the time for which the child has waited for a processor."""

    def kill(self) -> None:
        """Kill the processes that the child has started."""

    def clear(self) -> None:
        """Remove everything that the child has left behind."""

    def leave(self) -> None:
        """Remove what the zygote would leave behind."""


def main(descriptor: int, preload: list[str], view: dict[str, Any] | None = None) -> None:
    """Import the modules, report that the zygote is ready, and run jobs until the other side closes
    the connection. With a `view`, it uses Landlock.
    """
    control = socket.socket(fileno=descriptor)
    walls: Walls = (
        confine.Walls()
        if view is None
        else importlib.import_module(f"{__package__}.landlock").Walls(view)
    )
    stand_ins.install()
    bring(preload)
    _open_standard_streams()
    _warm_up()
    _freeze_memory()
    with suppress(ConnectionError):  # the grader has exited
        control.send(b"ready")
        while True:
            message, descriptors, _, _ = socket.recv_fds(control, MESSAGE_BYTES, 4)
            if not message:
                break
            if descriptors:  # or it asks to kill a child that has just exited
                control.send(serve(marshal.loads(message), descriptors, control, walls))
    walls.leave()
    os._exit(0)


def bring(names: list[str]) -> None:
    """Import packages for all children. If one cannot be imported, the submission itself reports
    the error.
    """
    for name in names:
        with suppress(Exception):  # a package may be damaged in any way
            importlib.import_module(name)


def _open_standard_streams() -> None:
    """Create the output streams for the children, which connect them to their own pipes."""
    sys.stdout = os.fdopen(
        1, "w", buffering=8192, encoding="utf-8", errors="backslashreplace", closefd=False
    )
    sys.stderr = os.fdopen(
        2, "w", buffering=1, encoding="utf-8", errors="backslashreplace", closefd=False
    )
    sys.stdin = os.fdopen(0, encoding="utf-8", closefd=False)


def _warm_up() -> None:
    """Run an empty submission, so that everything Python creates on first use already exists in all
    children.
    """
    main_module = sys.modules["__main__"]
    cell = {"id": "", "source": "def answer(number):\n    return [number]\n", "seconds": 0}
    cell["ran_at_home"] = False
    calls = [{"name": "answer", "arguments": [1], "after": 0, "is_labelled": False}]
    limits = {"cell_s": 1, "call_s": 1, "value_bytes": 100, "output_bytes": 100}
    job = json.dumps(
        {
            "cells": [cell],
            "calls": calls,
            "kept": [],
            "given": {},
            "limits": limits,
            "word": "",
            "files": {},
            "imports": [],
            "restores_given": True,
            "needs_ipython": False,
            "starts_programs": False,
        }
    )
    for _ in range(REHEARSALS):
        worker.run(worker.decoded(job.encode()), lambda _: None)
    sys.modules["__main__"] = main_module


def _freeze_memory() -> None:
    """Prevent garbage collection from touching this memory, so that it stays shared with the
    children.
    """
    gc.collect()
    gc.freeze()


def serve(
    limits: dict[str, Any], descriptors: list[int], control: socket.socket, walls: Walls
) -> bytes:
    """Run one job in its own child. Return its exit code, its processor time and its time in the
    run queue in milliseconds, and why it was killed.
    """
    child = walls.fork(limits)
    if child == 0:
        live(limits, descriptors, control.fileno(), walls)
    for inherited in descriptors:
        os.close(inherited)
    reason = watch(child, control, limits, walls)
    queued_ms = round(1000 * walls.queued_s(child))
    _, status, resource_usage = os.wait4(child, 0)
    walls.clear()
    cpu_ms = round((resource_usage.ru_utime + resource_usage.ru_stime) * 1000)
    return f"{os.waitstatus_to_exitcode(status)},{cpu_ms},{queued_ms},{reason}".encode()


def watch(child: int, control: socket.socket, limits: dict[str, Any], walls: Walls) -> str:
    """Wait until the child exits. Kill it if the trusted side requests it ("asked") or if the job
    exceeds a limit, and return the reason.
    """
    exit_descriptor = confine.exit_descriptor(child)
    poll = select.poll()
    for watched in (control.fileno(), exit_descriptor, walls.listener):
        if watched is not None:
            poll.register(watched, select.POLLIN)
    start_s = time.monotonic()
    deadline_s = start_s + limits["wall_s"]
    next_check_s = start_s + usage.PERIOD_S
    try:
        reason = ""
        while not reason:
            ready = dict(poll.poll(1000 * usage.PERIOD_S))
            if os.waitid(os.P_PID, child, os.WEXITED | os.WNOHANG | os.WNOWAIT):
                return ""
            if ready.get(walls.listener or -1, 0) & select.POLLIN:
                walls.answer()
            if control.fileno() in ready:
                reason = "asked"
            elif time.monotonic() >= deadline_s:
                deadline_s = start_s + run_queue.stretched_s(
                    limits["wall_s"], walls.queued_s(child)
                )
                reason = "time" if time.monotonic() >= deadline_s else walls.exceeded(limits)
            elif time.monotonic() >= next_check_s:
                reason = walls.exceeded(limits)
                next_check_s = time.monotonic() + usage.PERIOD_S
        os.kill(child, signal.SIGKILL)
        walls.kill()
        return reason
    finally:
        if exit_descriptor is not None:
            os.close(exit_descriptor)


def live(limits: dict[str, Any], descriptors: list[int], control: int, walls: Walls) -> None:
    """Run the child process, which isolates itself, reads the job, runs it and exits. This function
    never returns.
    """
    exit_code = 1
    try:
        os.close(control)
        job, results, output, requests = descriptors
        os.dup2(output, 2)
        os.chdir(walls.folder)
        text = os.read(job, os.fstat(job).st_size)
        walls.lock_in(limits, text, lambda: _arrange_descriptors(results, output, requests))
        sys.path.insert(0, "")  # the student's own modules
        worker.run(worker.decoded(text), worker.writer(RESULTS), more=MORE)
        exit_code = 0
    except BaseException as error:  # if it left this function, there would be two zygotes
        os.write(2, f"sandbox: {type(error).__name__}: {error}\n".encode())
    finally:
        os._exit(exit_code)


RESULTS = 3
MORE = 4
"""The child's descriptors for the results, and for further requests."""


def _arrange_descriptors(results: int, output: int, requests: int) -> None:
    """Set up the child's streams: no input, output and errors in one pipe, results in another;
    close all other descriptors.
    """
    results = os.dup2(results, 0)  # out of the way of the next two
    requests = os.dup2(requests, 1)
    os.dup2(output, 2)
    os.dup2(results, RESULTS, inheritable=False)
    os.dup2(requests, MORE, inheritable=False)
    os.closerange(MORE + 1, 1024)
    os.dup2(2, 1)
    devnull = os.open("/dev/null", os.O_RDONLY)
    os.dup2(devnull, 0)
    os.close(devnull)
