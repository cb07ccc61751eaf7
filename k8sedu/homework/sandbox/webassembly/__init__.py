"""The sandbox for macOS and Windows: Python compiled to WebAssembly (Pyodide), inside Deno.

Every job has its own process, which can write nothing to the disk. So no job can affect another.
Starting Python would take seconds, so the process loads a snapshot of Python's memory instead.

Read in this order:

1. `deno`: the process and its permissions
2. `supervisor.mjs`: the limits on memory and processor time; `piped` keeps those on time and output
3. `python.mjs`, `files.mjs`, `inside.emscripten`: what replaces the operating system
4. `runtime`: the files, and the snapshot

Left out: threads, programs, and packages with compiled code other than NumPy. If a job needs one,
its outcome has a note that names it. So does a timeout, because code is slower here.
"""

import json
import os
import re
import subprocess
from contextlib import suppress
from importlib.util import find_spec

from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.sandbox.causes import NARROW_INTEGERS
from k8sedu.homework.sandbox.contents import SETTINGS
from k8sedu.homework.sandbox.interface import Exit, Needs
from k8sedu.homework.sandbox.job import Limits
from k8sedu.homework.sandbox.piped import Piped
from k8sedu.homework.sandbox.webassembly import deno, runtime

MISSING_FEATURE_LINE = re.compile(rb"\0lacks ([ -~]{1,60})\n")
"""Matches a line with which `inside.emscripten` names what the job has missed."""
LACKS_BYTES = 2_000
SLOW = ("numpy", "networkx", "simpy", "multiprocessing", "k8sedu.", "IPython")
"""The packages that are worth compiling in advance."""
CAUSE = "the code needs {}, which the WebAssembly sandbox lacks; grade this notebook on Linux"
ENDINGS = {
    "time": (
        "the code timed out in the WebAssembly sandbox, which is several times slower; unless it"
        " never ends, raise the time limits or grade this notebook on Linux"
    ),
    "crash": "Python crashed in the WebAssembly sandbox; grade this notebook on Linux",
}
ERRORS = {
    r"index-sized integer|too large to convert to C (?:ssize_t|long)|out of bounds for int32"
    r"|array is too big|Maximum allowed (?:dimension|size) exceeded"
    r"|from dtype\(\\?'int64\\?'\) to dtype\(\\?'int32": Remark(
        CAUSE.format("64-bit sizes and integers"), Kind.SANDBOX_LACKS_FEATURE
    )
}
"""A pattern in an error message that the same code may not have on Linux → the cause."""
KILLED = {deno.MEMORY: "memory", deno.TIME: "time"}
ABORTED = -6
"""The exit code of a Python that has crashed, as on Linux."""
TOO_DEEP = b"Maximum call stack size exceeded"


class WebAssembly:
    """Runs each job in a new process of Deno."""

    def __init__(self) -> None:
        runtime.runtime()

    def start(self, text: bytes, limits: Limits, needs: Needs) -> _Worker:
        """Start a worker. The job's time starts when Python is ready.

        Raises:
            SandboxError: Deno cannot run Python on this machine.
        """
        folders = runtime.runtime()
        for module in needs.imports:
            if module.startswith(SLOW) and module != "k8sedu.language":  # in the snapshot
                runtime.compile_once(folders, module)
        process = deno.start(folders, "run", limits)
        _wait_until_ready(process)
        worker = _Worker(process, limits, uses_numpy="numpy" in needs.imports)
        worker.send(deno.request(b"[%s, %s]" % (text, json.dumps(SETTINGS).encode())))
        return worker

    def close(self) -> None:
        """Do nothing, because no process outlives its job."""


def _wait_until_ready(process: subprocess.Popen[bytes]) -> None:
    assert process.stdout is not None, "it was started with pipes"
    try:
        if not os.read(process.stdout.fileno(), 1):
            raise deno.make_startup_error(process.communicate()[1])
    except BaseException:
        with process:
            process.kill()
        raise


class _Worker(Piped):
    """The process of one job."""

    def __init__(
        self, process: subprocess.Popen[bytes], limits: Limits, *, uses_numpy: bool
    ) -> None:
        super().__init__(process, limits._replace(output_bytes=limits.output_bytes + LACKS_BYTES))
        self._output_bytes = limits.output_bytes
        self._uses_numpy = uses_numpy

    def finish(self) -> Exit:
        """Stop the worker if it still runs, and say what it has missed."""
        status, output, is_cut = super().finish()
        assert status is not None, "a process always has an exit code"
        code = status["exit"]
        missing_features = [name.decode() for name in MISSING_FEATURE_LINE.findall(output)]
        if code == deno.BROKEN:
            missing_features.append("a deeper stack" if TOO_DEEP in output else "crash")
        kill_reason = status["killed"] or KILLED.get(code, "")
        if kill_reason == "time":
            missing_features.append("time")
        causes = [cause for name in missing_features if (cause := _explain_missing_feature(name))]
        if self._uses_numpy:
            causes.append(NARROW_INTEGERS)
        status |= {
            "exit": code if code <= 0 else ABORTED,
            "killed": kill_reason,
            "causes": causes,
            "errors": ERRORS,
        }
        return Exit(status, MISSING_FEATURE_LINE.sub(b"", output)[: self._output_bytes], is_cut)


def _explain_missing_feature(feature: str) -> str:
    """Return the sentence for the grader, or "" if the other sandboxes lack the same. A student's
    code may have written the line, so only known words are repeated.

    >>> _explain_missing_feature("threads")
    'the code needs threads, which the WebAssembly sandbox lacks; grade this notebook on Linux'
    >>> _explain_missing_feature("package no_such_package"), _explain_missing_feature("full points")
    ('', '')
    """
    if feature in ENDINGS:
        return ENDINGS[feature]
    kind, _, name = feature.partition(" ")
    if kind == "package" and _is_installed(name):
        return Remark(CAUSE.format(f"the package {name}"), Kind.SANDBOX_LACKS_FEATURE)
    if feature in ("threads", "programs", "a deeper stack"):
        return Remark(CAUSE.format(feature), Kind.SANDBOX_LACKS_FEATURE)
    return ""


def _is_installed(name: str) -> bool:
    with suppress(ValueError):  # a module that this process has created
        return name.isidentifier() and find_spec(name) is not None
    return False
