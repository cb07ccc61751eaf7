"""Report a search as plain data, which is all that can leave the homework sandbox.

A report is a dict. If the search found nothing, the report has the `transcript` that proves it.
Otherwise it has the `sentence` on what is wrong and, for a run, the violated `rule`, the `events`
as text and the `trace` for the animation. Only a transcript earns points, so the grader shows the
other parts without checking them.
"""

from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from k8sedu.protocol.counterexample import Counterexample
from k8sedu.protocol.errors import CodeError, truncate_text
from k8sedu.protocol.node import Node
from k8sedu.protocol.sim.replayed import trace_of
from k8sedu.protocol.transcript import Task, compress_text, decompress_text, record
from k8sedu.trace import Trace

MAX_TRACE_LENGTH = 12_000
"""The grader stores a value for the feedback only up to 20,000 characters."""
STEPS_MAX = 200
EVENTS_MAX = 30
MAX_EVENT_LENGTH = 200


def report(task: Task, *classes: type[Node]) -> dict[str, Any]:
    """Search a student's classes, and return the report for the judge of this task."""
    try:
        result = record(task, *classes)
    except CodeError as error:
        return {"sentence": list(error.words)}
    if isinstance(result, str):
        return {"transcript": result}
    return {
        "sentence": list(result.sentence),
        "rule": result.violation.name,
        "events": _list_last_events(result),
        "trace": _encode_trace(trace_of(result)),
    }


def trace_in(text: str) -> Trace:
    """Return the trace that a report contains.

    Raises:
        ValueError: the text is damaged.
    """
    with TemporaryDirectory() as folder:
        path = Path(folder, "run.jsonl")
        path.write_bytes(decompress_text(text).encode())
        return Trace.load(path)


def _list_last_events(counterexample: Counterexample) -> list[str]:
    *lines, _ = repr(counterexample).splitlines()
    if len(lines) > EVENTS_MAX:
        lines = ["…", *lines[1 - EVENTS_MAX :]]
    return [truncate_text(line, MAX_EVENT_LENGTH) for line in lines]


def _encode_trace(trace: Trace, max_steps: int = STEPS_MAX) -> str:
    """Return a trace as a short text. A long run keeps its beginning and its violation."""
    if len(trace) > max_steps + 1:
        steps = (*trace[:max_steps], trace[-1]._replace(index=max_steps))
        script = trace.script.rewind_to(trace[max_steps - 1].time_us, step_count=max_steps)
        trace = replace(trace, steps=steps, script=script)
    with TemporaryDirectory() as folder:
        path = Path(folder, "run.jsonl")
        trace.save(path)
        text = compress_text(path.read_bytes().decode())
    if len(text) <= MAX_TRACE_LENGTH:
        return text
    return _encode_trace(trace, 2 * max_steps // 3) if max_steps > 1 else ""
