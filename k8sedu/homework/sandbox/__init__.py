"""The sandbox, which isolates a student's code from everything that the code must not see.

    cells = (Cell("q1", "def majority(n): return n // 2 + 1"),)
    outcome = sandbox.run(Job(cells=cells, calls=(Call("majority", (5,)),)))
    outcome.answers        # (Value(value=3),)

Code never shares a process with checks or answers, and has no network. It runs in the first sandbox
that works on the machine (`choice`). It returns only plain values. Outside the sandbox, their exact
types are checked, and the answers are graded. Without any sandbox, `run` raises an error, unless
you set `unsandboxed=True`, which every outcome then records.

Read in this order:

1. `job`: what goes in and what comes out
2. `interface`, `choice`: what every kind of sandbox offers, and which one is used
3. `inside`: everything that runs in the sandbox: the worker, the code that gives up its privileges,
   and the zygote from which it is forked
4. `contents`, `cage`, `bubblewrap`, `landlock`: the isolated system on Linux
5. `host`, `talks`, `clock`, `time_left`: the trusted side
6. `reply`: reading the output as if an attacker had written it
7. `plain`, `piped`: running without a sandbox
8. `webassembly`: the sandbox for macOS and Windows
9. `troubles`, `causes`: why a sandbox may not work on a machine, or an answer in the sandbox
"""

import atexit
import os
from collections.abc import Iterator
from contextlib import closing, contextmanager

from k8sedu.homework.sandbox import choice, plain
from k8sedu.homework.sandbox.cage import Cage
from k8sedu.homework.sandbox.choice import MIN_MEMORY_BYTES, choose_kind, require_sandbox, use_only
from k8sedu.homework.sandbox.interface import Sandbox
from k8sedu.homework.sandbox.job import (
    REASONS,
    Call,
    Cell,
    CellReport,
    Job,
    Limits,
    Outcome,
    Refusal,
    SandboxError,
    Value,
)
from k8sedu.homework.sandbox.talks import Talk, run_in, talk_in
from k8sedu.homework.sandbox.time_left import share_time_limit

__all__ = [
    "MIN_MEMORY_BYTES",
    "REASONS",
    "Cage",
    "Call",
    "Cell",
    "CellReport",
    "Job",
    "Limits",
    "Outcome",
    "Refusal",
    "SandboxError",
    "Talk",
    "Value",
    "choose_kind",
    "close",
    "require_sandbox",
    "use_only",
    "run",
    "talk",
    "share_time_limit",
]

_idle: dict[tuple[int, str], list[Sandbox]] = {}
"""The sandboxes without a job, by process ID and kind. A forked process needs its own."""


def run(job: Job, *, limits: Limits = Limits(), unsandboxed: bool = False) -> Outcome:  # noqa: B008  # a NamedTuple never changes
    """Run a student's cells, then the calls, and return the results.

    Args:
        job: the cells, the calls, and the names that exist before the first cell.
        limits: the resources that the job may use.
        unsandboxed: run without a sandbox.

    Raises:
        SandboxError: this machine has no sandbox, or JSON cannot represent the job. The student's
            code never causes this error.
    """
    with _borrow_sandbox(unsandboxed=unsandboxed) as sandbox:
        return run_in(sandbox, job, limits, sandboxed=not unsandboxed)


@contextmanager
def talk(job: Job, *, limits: Limits = Limits(), unsandboxed: bool = False) -> Iterator[Talk]:  # noqa: B008  # as above
    """Run a job like `run`, and keep its process for requests until the block ends.

    Raises:
        SandboxError: this machine has no sandbox, or JSON cannot represent the job.
    """
    with (
        _borrow_sandbox(unsandboxed=unsandboxed) as sandbox,
        talk_in(sandbox, job, limits, sandboxed=not unsandboxed) as session,
    ):
        yield session


@contextmanager
def _borrow_sandbox(*, unsandboxed: bool) -> Iterator[Sandbox]:
    """Yield a sandbox that no other thread or talk uses."""
    if unsandboxed:
        with closing(plain.Plain()) as no_sandbox:
            yield no_sandbox
        return
    kind = choose_kind()
    if all(pid != os.getpid() for pid, _ in _idle):
        atexit.register(close)  # a forked worker does not inherit its parent's exit functions
    idle = _idle.setdefault((os.getpid(), kind), [])
    try:
        sandbox = idle.pop()
    except IndexError:
        sandbox = choice.make(kind)
    try:
        yield sandbox
    finally:
        idle.append(sandbox)


def close() -> None:
    """Stop this process's sandboxes; the next `run` starts a new one."""
    for (pid, _), idle in list(_idle.items()):
        while idle and pid == os.getpid():
            idle.pop().close()
