"""Choose the kind of sandbox: the first one that passes a trial, or the one that the user names."""

import os
from collections.abc import Iterator
from contextlib import closing, contextmanager
from importlib import import_module

from k8sedu.homework.sandbox.cage import Cage
from k8sedu.homework.sandbox.inside.limits import allowed
from k8sedu.homework.sandbox.interface import Sandbox
from k8sedu.homework.sandbox.job import Call, Cell, Job, Limits, SandboxError, Value
from k8sedu.homework.sandbox.talks import run_in
from k8sedu.homework.sandbox.time_left import share_time_limit

VARIABLE = "K8SEDU_SANDBOX"
KINDS = {
    "bubblewrap": "k8sedu.homework.sandbox.cage:Cage",
    "landlock": "k8sedu.homework.sandbox.landlock:Landlock",
    "webassembly": "k8sedu.homework.sandbox.webassembly:WebAssembly",
}
"""The name of each kind → its class, in the order in which they are tried."""
MIN_MEMORY_BYTES = 400 * 1024**2
"""Minimum memory of a process. With less, `import pandas` fails in a correct answer."""
UNSANDBOXED_HINT = ". Or use --unsandboxed, which marks every result"
TRIAL = Job((Cell("trial", "def double(n): return 2 * n"),), (Call("double", (21,)),))

_working_kinds: dict[tuple[str, str], str] = {}
"""The kind that the user requested, and the PATH → the kind that has passed its trial."""


def make(kind: str) -> Sandbox:
    """Return a new sandbox of this kind.

    Raises:
        SandboxError: this machine lacks what it needs.
    """
    module, _, name = KINDS[kind].partition(":")
    sandbox: Sandbox = getattr(import_module(module), name)()
    return sandbox


def choose_kind() -> str:
    """Return the name of the sandbox in use.

    Raises:
        SandboxError: this machine has no sandbox; the message names the cause and the solution.
    """
    if _read_settings() not in _working_kinds:
        require_sandbox()
    return _working_kinds[_read_settings()]


def require_sandbox() -> None:
    """Choose a sandbox with a call that must return a value. On some systems, a sandbox starts but
    cannot isolate a process.

    Raises:
        SandboxError: this machine has no sandbox; the message names the cause and the solution.
    """
    requested_kind, _ = _read_settings()
    if requested_kind and requested_kind not in KINDS:
        raise SandboxError(
            f"there is no sandbox {requested_kind!r}, expected one of {', '.join(KINDS)}"
        )
    if (memory := allowed().get("memory_bytes", MIN_MEMORY_BYTES)) < MIN_MEMORY_BYTES:
        problem = (
            f"this user's processes may use {memory >> 20} MB of memory, expected"
            f" {MIN_MEMORY_BYTES >> 20} or more for a notebook"
        )
        raise SandboxError(f"{problem}; remove the limit: ulimit -v unlimited")
    refusals = []
    for kind in [requested_kind] if requested_kind else KINDS:
        try:
            _run_trial(kind)
        except SandboxError as error:
            refusals.append(str(error))
        else:
            _working_kinds[_read_settings()] = kind
            return
    _working_kinds.pop(_read_settings(), None)
    reasons = ". ".join(refusals)
    raise SandboxError(
        reasons
        if requested_kind
        else f"no sandbox works on this machine: {reasons}{UNSANDBOXED_HINT}"
    )


@contextmanager
def use_only(kind: str | None) -> Iterator[str]:
    """Use one kind of sandbox in this block and in the processes that it starts: the named one, or
    the first that works. Yield its name.

    Raises:
        SandboxError: it does not work on this machine.
    """
    previous_kind = os.environ.get(VARIABLE)
    os.environ[VARIABLE] = (kind or previous_kind or "").lower()
    try:
        require_sandbox()
        os.environ[VARIABLE] = name = choose_kind()
        _working_kinds[_read_settings()] = name
        yield name
    finally:
        del os.environ[VARIABLE]
        if previous_kind is not None:
            os.environ[VARIABLE] = previous_kind


def _read_settings() -> tuple[str, str]:
    """Return what the choice depends on: the kind that the user requested, and the PATH."""
    return os.environ.get(VARIABLE, "").lower(), os.environ.get("PATH", "")


def _run_trial(kind: str) -> None:
    with closing(make(kind)) as sandbox, share_time_limit():
        outcome = run_in(sandbox, TRIAL, Limits())
    if outcome.answers != (Value(42),):
        # The child prints the reason if it cannot isolate itself.
        lines = outcome.output.strip().splitlines()
        message = lines[-1][:300] if lines else "it returned no value"
        if isinstance(sandbox, Cage):
            raise SandboxError(sandbox.refusal(message, starts=True))
        raise SandboxError(f"the sandbox {kind} does not work on this machine ({message})")
