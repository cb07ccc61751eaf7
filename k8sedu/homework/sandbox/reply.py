"""Read the output of the sandbox without trusting it, because an attacker may have written it.

The channel contains lines of text. Each line is one JSON object that contains the job's secret
word. The student's code runs in the same process as the trustworthy writer, so it can write to the
channel, too. But this gives the student no advantage, because the code could simply have returned
the forged value. Lines without the word, second answers to a call, and invalid JSON are ignored and
reported.

Left out: a proof that the function really returned the value, which is not possible. That is why
expected values never enter the sandbox.
"""

import json
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.remarks import Remark
from k8sedu.homework.sandbox.job import REASONS, CellReport, Job, Refusal, Value, make_refusal

MAX_MESSAGE_CHARS = 2_000
DEPTH_MAX = 100
STATUSES = ("ok", "error", "time", "memory", "exited")


class Reply(NamedTuple):
    """The verified output: answers by call, reports by cell, whether the writer finished, and notes
    on anything unusual.
    """

    answers: dict[int, Value | Refusal]
    cells: dict[int, CellReport]
    is_whole: bool
    notes: tuple[str, ...]
    started: tuple[str, int] = ("", 0)
    """The cell or the call that was started last."""


class StrangeLineError(K8sEduError, ValueError):
    """A line that the worker would not write. This error becomes a note, and never leaves this
    file.
    """


def read(text: bytes, job: Job, word: str) -> Reply:
    """Read the whole channel. No content can make this function raise an error."""
    answers: dict[int, Value | Refusal] = {}
    cells: dict[int, CellReport] = {}
    is_complete = False
    forged_count = 0
    started = ("", 0)
    for line in text.split(b"\n"):
        if not line:
            continue
        try:
            kind, index, entry = _parse_line(line, job, word)
        except StrangeLineError:
            forged_count += 1
            continue
        if kind == "end":
            is_complete = True
        elif kind == "start":
            started = (entry, index)
        elif kind == "cell" and index not in cells:
            cells[index] = entry
        elif kind == "call" and index not in answers:
            answers[index] = entry
        else:
            forged_count += 1
            if kind == "call":
                answers[index] = make_refusal("forged")
    return Reply(
        answers,
        cells,
        is_complete,
        notes=(Remark("forged result"),) if forged_count else (),
        started=started,
    )


def _parse_line(line: bytes, job: Job, word: str) -> tuple[str, int, Any]:
    """Read one line: its type, its cell or call, and its content."""
    try:
        data = _DECODER.decode(line.decode("utf-8"))
    except ValueError, RecursionError:
        raise StrangeLineError from None
    if type(data) is not dict or data.get("word") != word:
        raise StrangeLineError
    if data.get("kind") == "end":
        return "end", 0, None
    kind = data.get("kind")
    index = data.get("index")
    started_kind = data.get("what")
    counts = {"cell": len(job.cells), "call": len(job.calls)}
    count = counts.get(str(started_kind if kind == "start" else kind), 0)
    if type(index) is not int or not 0 <= index < count:
        raise StrangeLineError
    if kind == "start":
        return "start", index, started_kind
    if kind == "cell":
        return "cell", index, parse_cell_report(data, job.cells[index].id)
    return "call", index, parse_answer(data)


def parse_cell_report(data: dict[str, Any], cell_id: str) -> CellReport:
    """Return the report on a cell, or raise `StrangeLineError`."""
    status = data.get("status")
    message = data.get("says", "")
    if status not in STATUSES or type(message) is not str:
        raise StrangeLineError
    return CellReport(cell_id, status, message[:MAX_MESSAGE_CHARS])


def parse_answer(data: dict[str, Any]) -> Value | Refusal:
    """Return the result of a call, or raise `StrangeLineError`."""
    if "value" in data:
        check_depth(data["value"])
        return Value(data["value"])
    reason = data.get("reason")
    message = data.get("says", "")
    if type(reason) is not str or reason not in REASONS or type(message) is not str:
        raise StrangeLineError
    return make_refusal(reason, message[:MAX_MESSAGE_CHARS])


def check_depth(value: Any, room: int = DEPTH_MAX) -> None:
    """Raise an error if a value is nested too deeply."""
    if room == 0:
        raise StrangeLineError
    if type(value) is list:
        for item in value:
            check_depth(item, room - 1)
    elif type(value) is dict:
        for item in value.values():
            check_depth(item, room - 1)


def _reject_constant(text: str) -> Any:
    """Reject `NaN` and `Infinity`, which Python's decoder accepts although they are not JSON."""
    raise ValueError(text)


def _reject_duplicate_keys(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    """Build a dict from the keys and values of a JSON object, which must not have duplicate
    keys.
    """
    mapping = dict(pairs)
    if len(mapping) != len(pairs):
        raise ValueError("a key twice")
    return mapping


_DECODER = json.JSONDecoder(
    parse_constant=_reject_constant, object_pairs_hook=_reject_duplicate_keys
)
