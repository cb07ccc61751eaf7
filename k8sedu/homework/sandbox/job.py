"""The input and the output of the sandbox. The output consists only of plain values.

The input is the source text of the cells, the calls to make afterwards, and initial values.
Arguments that JSON cannot represent, such as a table of the instructor's, go in as a pickle. The
output is, for each call, a plain value or a reason why there is none. No object, exception or
pickle leaves the sandbox. So whatever a student's code does to Python inside, the result outside is
a value of type `None`, `bool`, `int`, `float`, `str`, `list` or `dict`, and can be compared.

Left out: bytes. Use a string instead, such as hexadecimal digits.
"""

from collections.abc import Mapping
from typing import Any, Literal, NamedTuple

from k8sedu.errors import K8sEduError

type Ended = Literal[
    "finished", "exited", "time", "memory", "output", "files", "processes", "killed", "crashed"
]
"""How a run ended. `exited`: the student's code made Python exit; `killed`: a signal killed the
process;
`crashed`: the sandbox itself did not respond.
"""

REASONS = {
    "no name": "the code does not define this name",
    "no function": "the value of this name cannot be called",
    "error": "the call raised an error",
    "no plain value": (
        "the value is not made of plain values (None, bool, int, float, str, list, dict)"
    ),
    "too large": "the value is larger than a result may be",
    "time": "the call took longer than allowed",
    "memory": "the call used more memory than allowed",
    "not reached": "the code exited before this call was made",
    "forged": "the code wrote its own result to the result channel",
}
"""Why a call returned no value: a short key, and the sentence for it."""


class SandboxError(K8sEduError, RuntimeError):
    """The sandbox is not available here, or JSON cannot represent a job."""


class Cell(NamedTuple):
    """Source text that runs like a notebook cell. All cells share one namespace, and messages name
    a cell by its `id`.
    """

    id: str
    source: str
    seconds: float = 0
    """The time limit of this cell; by default, `Limits.cell_s`."""
    number: int = 0
    """The number of the cell in IPython's history, as in `Out[3]`; 0 if it has none."""
    ran_at_home: bool = False
    """True if the cell ran without an error on the student's machine. Then any error is caused by
    a difference between the machines, so the statements after it still run.
    """


class Call(NamedTuple):
    """A call to make: the value of a name, or with `arguments`, the result of the function with
    that name.
    """

    name: str
    arguments: tuple[Any, ...] | None = None
    after: int = -1
    """The cell after which the call is made, because a later cell may use the names for something
    else. By default, this is the last cell. A call without a value is made again after the last
    cell.
    """
    is_labelled: bool = False
    """True if the value may contain tables, dates and other values of
    `k8sedu.homework.sandbox.inside.labelled_values`.
    """


class Job(NamedTuple):
    """One submission: the cells, followed by the calls, in order. `given` contains the names that
    exist before the first cell.

    The process receives the `later` calls only after it has answered all others, so that it cannot
    change those answers.
    """

    cells: tuple[Cell, ...]
    calls: tuple[Call, ...] = ()
    given: Mapping[str, Any] = {}
    later: tuple[Call, ...] = ()
    files: Mapping[str, bytes] = {}
    """The files beside the notebook, by their paths."""
    restores_given: bool = True
    """True if the given names get their values again before each cell and each call. In Jupyter,
    changes remain.
    """
    needs_ipython: bool = False
    """True if IPython runs the cells, which may then contain magics."""
    starts_programs: bool = False
    """True if the code may start processes and the system's programs. They are in the same sandbox,
    and share its limits.
    """
    led: tuple[Cell, ...] = ()
    """Cells that run only on request, so that tests can run between them."""


class Limits(NamedTuple):
    """The maximum resources that one submission may use.

    `cell_s` and `call_s` stop one cell or one call, and the rest continues. After a function has
    timed out, its further calls get a fifth of `call_s`. `cpu_s` and `wall_s` stop everything;
    in grading, each question has them for itself (`k8sedu.homework.proxies.timing`).
    `files_bytes` is the size of the scratch folder; `value_bytes` is the maximum size of a value as
    JSON.
    """

    cpu_s: float = 20
    wall_s: float = 40
    cell_s: float = 10
    call_s: float = 5
    memory_bytes: int = 1024**3
    output_bytes: int = 100_000
    files_bytes: int = 8 * 1024**2
    value_bytes: int = 500_000
    result_bytes: int = 4_000_000
    open_files: int = 256


class Value(NamedTuple):
    """The result of a call, as a plain value."""

    value: Any


class Refusal(NamedTuple):
    """The reason why a call returned no value: a key of `REASONS`, and a sentence with the
    details.
    """

    reason: str
    says: str


NOT_CHECKED = Refusal("not checked", "the grader could not finish this check")
"""The result of a call that has no value through no fault of its code. Its reason is not among the
`REASONS`, so the code in the sandbox cannot claim it.
"""


class CellReport(NamedTuple):
    """How a cell ended: "ok", "error", "time", "memory", "exited" or "not reached", with Python's
    message and the lines in the cell. If the cell is "ok", the message says whether it has changed
    a given name.
    """

    id: str
    status: str
    says: str = ""


class Outcome(NamedTuple):
    """All results of a job. `answers` has one entry for each call, in order."""

    answers: tuple[Value | Refusal, ...]
    cells: tuple[CellReport, ...]
    output: str
    """The printed output, cut at `output_bytes`."""
    ended: Ended
    sandboxed: bool
    wall_ms: int
    cpu_ms: int
    notes: tuple[str, ...] = ()
    """Notes for the grader, such as "forged result" or "output cut", or that the system killed the
    process.
    """
    later: tuple[Value | Refusal, ...] = ()
    """The results of the later calls; empty if they were not made, because the process had exited
    or there is no sandbox.
    """
    stopped_at: tuple[str, int] = ("", 0)
    """What ended the process early: "cell" or "call", and its number."""
    has_told: bool = False
    """True if the later calls were sent, so that the process knows their arguments."""


def make_refusal(reason: str, detail: str = "") -> Refusal:
    """Return a refusal with the sentence for its reason.

    >>> make_refusal("no name", "'answer'").says
    "the code does not define this name: 'answer'"
    """
    return Refusal(reason, REASONS[reason] + (f": {detail}" if detail else ""))
