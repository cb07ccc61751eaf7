"""Start Deno, with permission to read the runtime and nothing else.

Pyodide alone is no sandbox, because Python can call the JavaScript around it. Deno denies that
JavaScript the network, other files, environment variables, programs and native libraries. Two more
ways out need no permission, so they are closed here: imports from well-known hosts, and the storage
of web pages, in which one job could leave something for the next.

Source: Deno's manual, "Security and permissions".
"""

import json
import os
import subprocess
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

from k8sedu.homework.sandbox.inside.run_queue import STRETCH_RATIO
from k8sedu.homework.sandbox.job import Limits, SandboxError
from k8sedu.host.installing import install_hint_for_extra

BROKEN = 70
MEMORY = 71
TIME = 72
"""The exit codes of `supervisor.mjs`."""
START_S = 600
"""The longest time until Python is ready."""
PAGE_BYTES = 65_536
MAX_PAGES = 65_536
OWN_BYTES = 400 * 1024**2
"""The memory that Deno may use in addition to Python's."""
OPTIONS = (
    *("--quiet", "--no-prompt", "--no-config", "--no-lock", "--no-code-cache"),
    *("--no-remote", "--no-npm", "--cached-only", "--deny-import"),
)
ENGINE = ("--disallow-code-generation-from-strings", "--wasm-tiering-budget=1000000000")
"""Options of V8. Without `eval`, a student's code cannot write JavaScript in the first place. V8
optimizes only code that runs for long, because that takes longer than most homework.
"""
FOLDERS = ("DENO_DIR", "TMPDIR", "TMP", "TEMP")
"""The variables that name the places where Deno stores something."""
INHERITED_VARIABLES = ("SYSTEMROOT",)


class Runtime(NamedTuple):
    """Two folders beside each other: Python with its packages, and k8sedu with the snapshot."""

    python: Path
    models: Path


def find_deno() -> str:
    """Return the path of Deno.

    Raises:
        SandboxError: its package is not installed.
    """
    try:
        return str(import_module("deno").find_deno_bin())
    except ImportError, AttributeError, FileNotFoundError:
        raise SandboxError(
            f"the WebAssembly sandbox needs Deno; install it: {install_hint_for_extra('sandbox')}"
        ) from None


def start(runtime: Runtime, task: str, limits: Limits) -> subprocess.Popen[bytes]:
    """Start a process for one task of `python.mjs`, with three pipes.

    Raises:
        SandboxError: Deno is not installed or cannot be started.
    """
    python = runtime.python.name
    models = runtime.models.name
    pages = min(limits.memory_bytes // PAGE_BYTES, MAX_PAGES)
    settings = {
        "task": task,
        "python": python,
        "models": models,
        "cpu_s": limits.cpu_s,
        "life_s": STRETCH_RATIO * limits.wall_s + START_S,
        "files_bytes": limits.files_bytes,
        "resident_bytes": limits.memory_bytes + limits.files_bytes + OWN_BYTES,
    }
    v8_flags = ",".join((*ENGINE, f"--wasm-max-mem-pages={pages}"))
    options = [*OPTIONS, f"--allow-read={python},{models}", f"--v8-flags={v8_flags}"]
    command = [find_deno(), "run", *options, f"{models}/supervisor.mjs", json.dumps(settings)]
    unwritable_path = str(
        runtime.models / "supervisor.mjs" / "nowhere"
    )  # no folder can be below a file
    environment = {name: os.environ[name] for name in INHERITED_VARIABLES if name in os.environ}
    environment |= dict.fromkeys(FOLDERS, unwritable_path)
    environment |= dict.fromkeys(("HOME", "USERPROFILE"), str(runtime.models))
    environment |= dict.fromkeys(("NO_COLOR", "DENO_NO_UPDATE_CHECK", "DENO_NO_PACKAGE_JSON"), "1")
    pipe = subprocess.PIPE
    folder = runtime.python.parent
    try:
        return subprocess.Popen(
            command, cwd=folder, env=environment, stdin=pipe, stdout=pipe, stderr=pipe
        )
    except OSError as error:
        raise make_startup_error(str(error).encode()) from None


def request(text: bytes) -> bytes:
    """Return JSON in the form in which a task reads it.

    >>> request(b"[]").hex()
    '000000025b5d'
    """
    return len(text).to_bytes(4) + text


def output_of(runtime: Runtime, task: str, text: bytes = b"") -> bytes:
    """Run a task without any student's code, and return what it writes.

    Raises:
        SandboxError: Deno cannot run Python on this machine.
    """
    with start(runtime, task, Limits()) as process:
        output, errors = process.communicate(request(text))
    if process.returncode:
        raise make_startup_error(errors or f"exit code {process.returncode}".encode())
    return output


def make_startup_error(errors: bytes) -> SandboxError:
    """Return the error for a Deno that has not started Python, with the last line that it wrote."""
    lines = errors.decode(errors="replace").strip().splitlines()
    message = lines[-1] if lines else "no reason was given"
    return SandboxError(f"the WebAssembly sandbox does not start on this machine ({message[:300]})")
