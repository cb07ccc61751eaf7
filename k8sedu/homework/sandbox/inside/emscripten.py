"""The start of the worker in WebAssembly, where Python has no operating system.

`prepare` runs once, and Python's memory is then saved as a snapshot. Every job starts from a copy
of it. The alarm, `sleep` and the event loop are replaced, so that they work as they do on Linux.
Threads, programs and many packages cannot be replaced. Each attempt to use one is reported to the
trusted side at once, because the student's code may catch the error. None of this protects
anything.

Left out: `signal.alarm` and `signal.setitimer` in a student's code, which have no effect.
"""

import _thread
import asyncio
import gc
import io
import json
import os
import signal
import socket
import subprocess
import sys
import threading
import time
import types
import zipfile
from collections.abc import Callable
from contextlib import suppress
from importlib import import_module, invalidate_caches
from importlib.machinery import SourceFileLoader
from typing import Any, NoReturn

from k8sedu.homework.sandbox.inside import SCRATCH, worker

PRELOAD = (
    *("random", "statistics", "dataclasses", "datetime", "fractions", "decimal", "string"),
    *("bisect", "copy", "ipaddress", "pickle", "concurrent.futures", "k8sedu.language"),
)
"""The modules in the snapshot. It cannot contain a package with compiled code, such as NumPy."""
PROGRAMS = ("fork", "forkpty", "system", "execv", "execve", "posix_spawn", "posix_spawnp")
"""The functions of `os` that start a program."""
MARK = b"\0lacks "
"""Starts a line of the output that names what the job has missed: "threads", "programs", "time",
or "package" and a name.
"""
LACKS_MOST = 20
LIBRARY = "/lib/"

_system: Any = None
"""The functions of `python.mjs`."""
_output = 2
_missing_features: set[str] = set()
_write = os.write


def prepare() -> None:
    """Bring Python into the state in which every job starts."""
    asyncio.run = asyncio.runners.run
    vars(time).update(sleep=_sleep)
    asyncio._set_running_loop(None)
    vars(asyncio.events).update(_event_loop_policy=None)
    asyncio.events._get_event_loop_policy()._loop_factory = _Loop  # type: ignore[attr-defined]  # Python 3.14 has it
    _disable_unsupported_features()
    for name in PRELOAD:
        import_module(name)
    sys.meta_path.append(_MissingModuleReporter())
    worker._alarm.listen()
    signal.signal(signal.SIGALRM, _handle_alarm)
    gc.collect()
    gc.freeze()


def run(system: Any, results: int, more: int, output: int) -> None:
    """Run the job in the first line of `more`."""
    _connect_to_host(system, output)
    system.ready()
    _write(results, b"\n")
    job, environment = _read_request(more)
    os.environ.clear()
    os.environ.update(environment)
    sys.argv[:] = ["-c"]
    worker.run(job, worker.writer(results), more=more)


def compile_modules(system: Any, results: int, more: int, output: int) -> None:
    """Import the modules that the request names, and write an archive with the bytecode of all that
    had none. No student's code runs here.
    """
    _connect_to_host(system, output)
    sys.dont_write_bytecode = False
    with io.BytesIO() as buffer:
        with zipfile.ZipFile(buffer, "w") as archive:
            SourceFileLoader.set_data = lambda _, path, data, **__: archive.writestr(path, data)  # type: ignore[method-assign]  # the folders are read-only
            for name in _read_request(more):
                with suppress(Exception):  # the job itself reports it
                    import_module(name)
        worker.writer(results)(buffer.getvalue())


def _connect_to_host(system: Any, output: int) -> None:
    """Connect the standard streams, the clocks and the alarm to the JavaScript side."""
    global _system, _output
    _system = system
    _output = output
    devnull = os.open(os.devnull, os.O_RDONLY)
    for source, target in ((devnull, 0), (output, 1), (output, 2)):
        os.dup2(source, target)
    os.close(devnull)
    for name, device in (("stdin", "null"), ("stdout", "deno-stderr"), ("stderr", "deno-stderr")):
        os.unlink(f"/dev/{name}")  # noqa: PTH108  # as in `jupyter`
        os.symlink(f"/dev/{device}", f"/dev/{name}")  # noqa: PTH211  # as above
    os.chdir(SCRATCH)
    invalidate_caches()
    set_alarm = system.set_alarm
    spent_s = system.spent_s
    start_s = spent_s()
    time.process_time = worker._spent_s = lambda: spent_s() - start_s
    # Here, code that neither computes nor sleeps is waiting for a processor.
    worker._queued_s = lambda: worker._now_s() - spent_s() - _slept["s"]
    worker._setitimer = lambda _, delay_s, interval_s=0: set_alarm(delay_s, interval_s)


def _read_request(descriptor: int) -> Any:
    """Read a size, and then that many bytes of JSON, but none of the lines that follow."""
    remaining_bytes = int.from_bytes(b"".join(os.read(descriptor, 1) for _ in range(4)))
    parts = []
    while remaining_bytes and (part := os.read(descriptor, min(remaining_bytes, 65_536))):
        parts.append(part)
        remaining_bytes -= len(part)
    return json.loads(b"".join(parts))


def _handle_alarm(signal_number: int, frame: types.FrameType | None) -> None:
    """Handle the alarm as the worker does, and report a timeout."""
    try:
        worker._alarm.ring(signal_number, frame)
    finally:
        if worker._alarm.rang:
            _report_missing("time")


SLEEP_STEP_S = 0.05
_slept = {"s": 0.0}
"""The time that the job has slept, to within one step."""


def _sleep(seconds: float) -> None:
    """Sleep without using the processor, and let the alarm interrupt."""
    if seconds < 0:
        raise ValueError("sleep length must be non-negative")
    deadline_s = time.monotonic() + seconds
    while (remaining_s := deadline_s - time.monotonic()) > 0:
        step_s = min(remaining_s, SLEEP_STEP_S)
        _slept["s"] += step_s  # in advance, because the alarm may interrupt
        _system.sleep(float(step_s))


class _Loop(asyncio.BaseEventLoop):
    """An event loop with timers only. Pyodide's own loop cannot wait for a result."""

    def __init__(self) -> None:
        super().__init__()
        self._selector = types.SimpleNamespace(select=self._wait_for_timer)

    def _wait_for_timer(self, seconds: float | None) -> None:
        _sleep(1 if seconds is None else seconds)

    def _process_events(self, _: None) -> None:
        pass

    def _write_to_self(self) -> None:
        pass

    async def _make_subprocess_transport(self, *_: Any, **__: Any) -> None:
        subprocess.Popen([])


def _disable_unsupported_features() -> None:
    """Make every attempt to use a thread, a process or a socket raise an error."""
    refuse_thread = _make_refusing_stub("threads", RuntimeError)
    refuse_program = _make_refusing_stub("programs", OSError)
    vars(_thread).update(start_new_thread=refuse_thread)
    vars(os).update(dict.fromkeys(PROGRAMS, refuse_program))
    locks = sys.modules["_multiprocessing"] = types.ModuleType("_multiprocessing")
    lock = type("SemLock", (), {"SEM_VALUE_MAX": 1, "__init__": refuse_program})
    vars(locks).update(SemLock=lock, sem_unlink=refuse_program, flags={})
    sys.modules["_posixshmem"] = types.ModuleType("_posixshmem")
    vars(sys.modules["_posixshmem"]).update(shm_open=refuse_program, shm_unlink=refuse_program)
    base_process = import_module("multiprocessing.process").BaseProcess
    for owner, name, replacement in (
        (threading.Thread, "start", refuse_thread),
        (subprocess.Popen, "__init__", refuse_program),
        (base_process, "start", refuse_program),
        (socket, "socketpair", refuse_program),  # `multiprocessing.Pipe` calls it
        (socket.socket, "__init__", _refuse_socket),
        (socket, "getaddrinfo", _refuse_socket),
        (signal, "alarm", lambda _: 0),
        (signal, "setitimer", lambda *_: (0.0, 0.0)),
        (signal, "ITIMER_REAL", 0),
    ):
        setattr(owner, name, replacement)


def _make_refusing_stub(feature: str, error_type: type[Exception]) -> Callable[..., NoReturn]:
    def refuse(*_: Any, **__: Any) -> NoReturn:
        _report_missing(feature)
        raise error_type(f"the WebAssembly sandbox has no {feature}")

    return refuse


def _refuse_socket(*_: Any, **__: Any) -> NoReturn:
    raise PermissionError(13, "Permission denied")  # as on Linux


class _MissingModuleReporter:
    """The last finder of `sys.meta_path`, which is asked only for modules that do not exist."""

    def find_spec(self, name: str, path: Any, _: Any = None) -> None:
        """Report the module, unless a library only checks whether it can use it."""
        if path is not None:
            return
        frame: types.FrameType | None = sys._getframe(1)
        while frame and (file := frame.f_code.co_filename).startswith((LIBRARY, "<frozen")):
            is_optional = frame.f_code.co_name == "<module>" or name in sys.stdlib_module_names
            if is_optional and "importlib" not in file:
                return
            frame = frame.f_back
        _report_missing(f"package {name[:50]}")


def _report_missing(feature: str) -> None:
    if feature not in _missing_features and len(_missing_features) < LACKS_MOST:
        _missing_features.add(feature)
        _write(_output, MARK + feature.encode("ascii", "replace") + b"\n")
