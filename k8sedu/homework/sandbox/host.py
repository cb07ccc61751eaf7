"""The trusted side, which encodes a job for the worker, and builds the outcome from its output.

`word` is a random token that marks the worker's result lines. A job's `later` calls are sent only
after the others have been answered, and its `led` cells run only on request.
"""

import json
import math
import re
from base64 import b64encode
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.sandbox import causes, contents
from k8sedu.homework.sandbox.inside import ipython
from k8sedu.homework.sandbox.job import (
    Call,
    CellReport,
    Ended,
    Job,
    Limits,
    Outcome,
    Refusal,
    SandboxError,
    Value,
    make_refusal,
)
from k8sedu.homework.sandbox.reply import Reply, read

USE_NUMPY = {"numpy", "pandas", "scipy"}
PLOTS = re.compile(r"\.(?:plot|hist|boxplot)\b")
"""Matches a method that plots a DataFrame. It makes pandas import matplotlib, although the code
does not name it.
"""
IMPORTS = re.compile(r"^[^\S\n]*(?:import|from)\s(.*)", re.MULTILINE)
WORDS = re.compile(r"\w+")
MAY_USE_COLAB = re.compile(r"^[^\S\n]+(?:import|from)\s+google\.colab\b", re.MULTILINE)
"""Matches an indented import, in a `try` or an `if`, with which a notebook finds out whether it
runs in Colab.
"""
KILLED = (
    "the system killed the notebook, probably because memory ran out; grade it again with fewer"
    " --workers"
)
EXCEEDED: dict[str, Ended] = {"memory": "memory", "processes": "processes", "files": "files"}
"""Why the zygote has killed a child → how its run ended."""
_ENCODER = json.JSONEncoder(allow_nan=False)
# The exit codes of a process that a signal has killed. On Windows, `signal` lacks both names.
_SIGKILL_EXIT = -9
_SIGXCPU_EXIT = -24


class Raw(NamedTuple):
    """The unverified output of a process."""

    results: bytes
    output: bytes
    status: dict[str, Any] | None
    """The exit code, the processor time, and why it was killed; None if the sandbox crashed."""
    is_cut: bool
    """True if the process wrote more than its limit."""
    wall_ms: int
    later: bytes | None = None
    """The output after the later calls were sent, or None if these calls were not sent."""
    reply: Reply | None = None
    """The verified `results`, if they were read before the later calls were sent."""


def clamp_limits(limits: Limits, max_limits: Mapping[str, int]) -> Limits:
    """Return the limits, lowered where the grader's own process has a lower limit.

    >>> clamp_limits(Limits(), {"open_files": 50, "cpu_s": 3600}) == Limits(open_files=50)
    True
    """
    # The hard limit applies one second later.
    cpu_s = min(limits.cpu_s, max_limits.get("cpu_s", math.inf) - 1)
    clamped: dict[str, Any] = {
        name: min(getattr(limits, name), value) for name, value in max_limits.items()
    }
    clamped["cpu_s"] = cpu_s
    return limits._replace(**clamped)


def find_heavy_imports(job: Job) -> list[str]:
    r"""Return the packages of `contents.HEAVY_PACKAGES` that the cells or the modules beside them
    name, or that an argument needs.

    >>> from k8sedu.homework.sandbox.job import Cell
    >>> find_heavy_imports(
    ...     Job((Cell("q1", "import numpy as np"), Cell("q2", "from pandas import Series")))
    ... )
    ['numpy', 'pandas', 'numpy.random']
    >>> find_heavy_imports(Job((Cell("q1", "import pandas as pd"), Cell("q2", "table.plot()"))))
    ['pandas', 'matplotlib.pyplot', 'numpy.random']
    >>> find_heavy_imports(
    ...     Job((Cell("q1", "try:\n    import google.colab\nexcept ImportError:\n    pass"),))
    ... )
    []
    """
    modules = (content for name, content in job.files.items() if name.endswith(".py"))
    sources = (
        *(cell.source for cell in (*job.cells, *job.led)),
        *(content.decode(errors="replace") for content in modules),
    )
    imported_names = {
        word
        for source in sources
        for line in IMPORTS.findall(source)
        for word in WORDS.findall(line)
    }
    if "pandas" in imported_names and any(map(PLOTS.search, sources)):
        imported_names |= {"matplotlib", "pyplot"}
    if any(map(MAY_USE_COLAB.search, sources)):
        imported_names.discard("colab")
    arguments = (value for call in (*job.calls, *job.later) for value in call.arguments or ())
    pickled = [
        value
        for value in (*arguments, *job.given.values())
        if isinstance(value, dict) and "$pickle" in value
    ]
    imported_names.update(name for value in pickled for name in value["needs"])
    # `matplotlib.pyplot` counts if the imports contain both words, in any form of the statement.
    names = [
        name for name in contents.HEAVY_PACKAGES if imported_names.issuperset(name.split(".")[:2])
    ]
    if USE_NUMPY.intersection(names):
        names.append("numpy.random")
    if pickled:
        names.append("pickle")
    if job.needs_ipython:
        names.append(ipython.MODULE)
    return names


def encode(job: Job, limits: Limits, word: str, imports: list[str] | None = None) -> bytes:
    """Return a job in the worker's format. `imports` is the result of `find_heavy_imports`, if it
    is known.

    Raises:
        SandboxError: JSON cannot represent a value in the job.
    """
    cells = [cell._asdict() for cell in job.cells]
    checkpoint_cells = {call.after for call in (*job.calls, *job.later) if call.after >= 0}
    on_demand_cells = [cell._asdict() for cell in job.led]
    files = {name: b64encode(content).decode() for name, content in job.files.items()}
    message = {
        "cells": cells,
        "led": on_demand_cells,
        "calls": _calls_to_dicts(job.calls),
        "kept": sorted(checkpoint_cells),
        "given": dict(job.given),
        "files": files,
        "imports": find_heavy_imports(job) if imports is None else imports,
        "restores_given": job.restores_given,
        "needs_ipython": job.needs_ipython,
        "starts_programs": job.starts_programs,
        "limits": limits._asdict(),
        "word": word,
    }
    return _encode_json(message)


def encode_later(job: Job) -> bytes:
    """Return the later calls of a job in the worker's format."""
    return _encode_json(_calls_to_dicts(job.later))


def _calls_to_dicts(calls: tuple[Call, ...]) -> list[dict[str, Any]]:
    return [
        {
            "name": call.name,
            "arguments": None if call.arguments is None else list(call.arguments),
            "after": call.after,
            "is_labelled": call.is_labelled,
        }
        for call in calls
    ]


def _encode_json(value: Any) -> bytes:
    try:
        return _ENCODER.encode(value).encode()
    except (TypeError, ValueError, RecursionError) as error:
        raise SandboxError(
            f"the job contains a value that JSON cannot represent: {error}"
        ) from None


def build_outcome(job: Job, raw: Raw, word: str, *, sandboxed: bool) -> Outcome:
    """Build the outcome from the output that can be trusted."""
    reply = raw.reply or read(raw.results, job, word)
    later_reply = None if raw.later is None else read(raw.later, Job((), job.later), word)
    ended = _classify_ending(
        raw,
        is_whole=reply.is_whole and (later_reply is None or later_reply.is_whole),
        cells=tuple(reply.cells.values()),
    )
    why = {"finished": "", "exited": "it exited Python"}.get(ended, f"it was stopped ({ended})")
    answers = _list_answers(reply, len(job.calls), why)
    reports = tuple(
        reply.cells.get(index) or CellReport(cell.id, "not reached")
        for index, cell in enumerate(job.cells)
    )
    later_answers = () if later_reply is None else _list_answers(later_reply, len(job.later), why)
    notes = list(reply.notes)
    if later_reply:
        notes += later_reply.notes
    if raw.is_cut:
        notes.append(Remark("output cut", Kind.NOTE))
    if ended == "time" and later_reply is not None:
        notes.append(causes.HIDDEN_TIME)
    if ended == "killed" and raw.status is not None and raw.status["exit"] == _SIGKILL_EXIT:
        notes.append(KILLED)
    if sandboxed:
        notes += _explain_failures(raw, (*reports, *answers, *later_answers))
    cpu_ms = raw.status["cpu_ms"] if raw.status else 0
    text = raw.output.decode("utf-8", "replace")
    return Outcome(
        answers,
        cells=reports,
        output=text,
        ended=ended,
        sandboxed=sandboxed,
        wall_ms=raw.wall_ms,
        cpu_ms=cpu_ms,
        notes=tuple(dict.fromkeys(notes)),
        later=later_answers,
        stopped_at=("", 0) if reply.is_whole else reply.started,
        has_told=raw.later is not None,
    )


def _list_answers(reply: Reply, call_count: int, why_missing: str) -> tuple[Value | Refusal, ...]:
    """Return one result for each call, with a refusal for each call that was not reached."""
    return tuple(
        reply.answers.get(index) or make_refusal("not reached", why_missing)
        for index in range(call_count)
    )


def _explain_failures(raw: Raw, results: Iterable[CellReport | Value | Refusal]) -> list[str]:
    """Return the reasons for all failures that the sandbox has caused."""
    errors = {result.says: None for result in results if not isinstance(result, Value)}
    status = raw.status or {}
    reported_causes = (causes.LIMITS.get(status.get("killed", ""), ""), *status.get("causes", ()))
    error_causes = (causes.cause_of(error, status.get("errors")) for error in errors if error)
    return [cause for cause in (*error_causes, *reported_causes) if cause]


def _classify_ending(raw: Raw, *, is_whole: bool, cells: tuple[CellReport, ...]) -> Ended:
    """Return how the run ended, as one of the values of `Ended`."""
    if raw.status is None:
        return "crashed"
    if raw.is_cut:
        return "output"
    if raw.status["killed"]:
        return EXCEEDED.get(raw.status["killed"], "time")
    code = raw.status["exit"]
    if code in (_SIGXCPU_EXIT, _SIGKILL_EXIT) and not is_whole:
        # SIGKILL means either the hard limit on CPU time, or that the machine was out of memory.
        return "time" if code == _SIGXCPU_EXIT or raw.status["cpu_ms"] >= 900 else "killed"
    if code < 0:
        return "killed"
    if is_whole:
        return "memory" if any(cell.status == "memory" for cell in cells) else "finished"
    return "exited"
