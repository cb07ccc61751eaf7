"""The results from the sandbox: for each call, a plain value or half a sentence that explains why
there is none.

If the sandbox stopped something, the student gets a note that helps an honest student, and the
grader gets a flag.
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from importlib.util import find_spec
from typing import Any, NamedTuple

from k8sedu.homework import sandbox
from k8sedu.homework.answers.submission import PRELUDE_ID, Prepared
from k8sedu.homework.assignment.checking import TEMPLATE_ERROR, UNANSWERED, Answer
from k8sedu.homework.assignment.split import bound_names
from k8sedu.homework.marking.results import DRAWN_PICTURE
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.sandbox.inside import FIGURES
from k8sedu.homework.sandbox.inside.labelled_values import BYTES_MAX
from k8sedu.homework.sandbox.job import NOT_CHECKED, Ended
from k8sedu.language import Words

LIMITS = sandbox.Limits(
    cpu_s=20, wall_s=40, cell_s=10, call_s=5, value_bytes=BYTES_MAX, result_bytes=8 * BYTES_MAX
)
"""The limits for one question. The homework of this course uses about one percent of them."""

EXIT_MESSAGES = {
    "exited": Words("the notebook exited Python", "笔记本退出了 Python"),
    "time": Words("the notebook took longer than allowed", "笔记本运行超时"),
    "memory": Words("the notebook used more memory than allowed", "笔记本占用的内存超限"),
    "output": Words("the notebook printed more than allowed", "笔记本的输出超限"),
    "files": Words("the notebook wrote more than allowed", "笔记本写入的文件超限"),
    "processes": Words(
        "the notebook started more processes than allowed", "笔记本启动的进程数超限"
    ),
    "killed": Words(
        "the notebook was killed by the system, which happens when it uses too much memory or time",
        "笔记本被系统终止，通常是因为占用了过多资源",
    ),
    "crashed": Words("the notebook crashed the sandbox", "笔记本使沙箱崩溃"),
}
"""How a run ended → the message for the student. Runs that ended normally have no message.
"""
LIMIT_ENDINGS = ("memory", "processes", "time")
"""The endings for which the note on a cell names the limit."""

REASONS = {
    "no name": "代码没有定义这个名字",
    "no function": "这个名字对应的值不能调用",
    "error": "调用出错",
    "no plain value": "返回值不是由普通值组成的（None、bool、int、float、str、list、dict）",
    "too large": "返回值超过允许的大小",
    "time": "调用超时",
    "memory": "调用占用的内存超限",
    "not reached": "调用之前代码已经退出",
    "forged": "代码往结果通道里写了自己的结果",
}
"""Why a call returned no value, in Chinese. `sandbox.REASONS` has the English texts."""

UNCHECKED = Words(
    "was not checked, because the grader could not finish; the answer may be right",
    "未能检查，因为批改没有完成；答案仍可能是正确的",
)
"""The fault of a check that has no result, through no fault of its answer."""

COMMANDS = re.compile(r"(?:# |^[^\S\n]*)(![^=\n].*)$", re.MULTILINE)
"""Shell commands, including those that `as_python` has turned into comments."""

MISSING_MODULE = re.compile(r"No module named '(\w+)'")

REFUSED = re.compile(r"PermissionError|Operation not permitted|Read-only file system")
"""Python's error messages for operations that the sandbox forbids."""


PNG = "iVBORw0KGgo"
"""The first bytes of every PNG file, in base64."""


class CallResult(NamedTuple):
    """The value that a call returned, or the reason why there is no value."""

    value: Any = None
    fault: str = ""


class Evidence(NamedTuple):
    """The results of running a submission."""

    found: tuple[CallResult, ...]
    """The result of each call, in the order of the calls."""
    notes: tuple[str, ...] = ()
    """Notes for the student about anything that the sandbox stopped."""
    flags: tuple[str, ...] = ()
    """Notes for the grader about signs of cheating."""
    sandboxed: bool = True
    cells: tuple[sandbox.CellReport, ...] = ()
    """How each cell ended."""
    cell_notes: tuple[tuple[int, str], ...] = ()
    """The index of each cell that failed, with an explanation for the student."""
    pictures: Mapping[str, tuple[tuple[str, str], ...]] = {}
    """grade_id of a plot → its figures, if the notebook does not contain them."""

    @property
    def has_changed_given(self) -> bool:
        """Return True if a cell has changed the student's parameters."""
        # This is the only message that the worker adds to a cell that has finished.
        return any(cell.status == "ok" and cell.says for cell in self.cells)

    @property
    def was_refused(self) -> bool:
        """Return True if the sandbox has refused something that a cell tried."""
        return any(REFUSED.search(cell.says) for cell in self.cells)


class _LastRun(NamedTuple):
    """The run of a notebook without the cells that have ended earlier runs."""

    outcome: sandbox.Outcome
    job: sandbox.Job
    endings: Mapping[int, Ended]
    """The index of each such cell → how it has ended its run."""


def has_sandbox() -> bool:
    """Return True if this machine has a sandbox."""
    try:
        sandbox.require_sandbox()
    except sandbox.SandboxError:
        return False
    return True


def collect(
    prepared: Prepared,
    calls: Sequence[Answer],
    hidden: Sequence[Answer] = (),
    *,
    given: Any,
    unsandboxed: bool,
    runner: Callable[..., sandbox.Outcome] | None = None,
) -> Evidence:
    """Run a submission's cells, then make the calls, the visible ones first. `found` has the
    results in this order.

    A function can remember its arguments and reveal them later, in an error or in another answer.
    So the hidden calls are made in a separate run, and the student sees nothing from it. `runner`
    runs a job whose calls stand for checks.

    Raises:
        SandboxError: this machine has no sandbox.
    """
    files = prepared.files
    limits = LIMITS._replace(**prepared.limits)
    limits = limits._replace(files_bytes=limits.files_bytes + sum(map(len, files.values())))
    visible_calls = tuple(_build_sandbox_call(prepared, call) for call in calls)
    hidden_calls = tuple(_build_sandbox_call(prepared, call) for call in hidden)
    # Each plot takes two calls: one discards earlier figures, and one fetches those of its cells.
    plots = tuple(
        sandbox.Call(FIGURES, (is_wanted,), position)
        for first, last in prepared.plots.values()
        for is_wanted, position in ((False, first - 1), (True, last))
    )
    job = sandbox.Job(
        cells=_build_sandbox_cells(prepared, limits),
        calls=(*visible_calls, *plots),
        given={"given": given},
        later=(),
        files=files,
        restores_given=prepared.restores_given,
        needs_ipython=prepared.is_for_ipython,
        # without a sandbox, an honest `!pip uninstall` or `!docker rm` would change this machine
        starts_programs=prepared.is_for_ipython and not unsandboxed,
    )
    run = partial(runner or sandbox.run, limits=limits, unsandboxed=unsandboxed)
    visible = _run_to_the_end(job, run)
    outcome = visible.outcome
    runs = [visible]
    results = _read_results(prepared, visible, visible_calls)
    if hidden_calls:
        runs.append(_run_to_the_end(visible.job._replace(calls=hidden_calls), run, visible.endings))
        results += _read_results(prepared, runs[-1], hidden_calls)
    plot_answers = outcome.answers[len(visible_calls) :]
    figure_answers = plot_answers[1::2]  # the second call of each plot
    flags = dict.fromkeys(
        (
            *(_flag_sandbox_note(note) for last in runs for note in last.outcome.notes),
            *_flag_invisible_packages(outcome),
            *_flag_skipped_cells(visible),
        )
    )
    pictures = dict(zip(prepared.plots, map(_extract_pictures, figure_answers), strict=True))
    return Evidence(
        found=results,
        notes=tuple(_describe_exit(outcome)),
        flags=tuple(flags),
        sandboxed=outcome.sandboxed,
        cells=outcome.cells,
        cell_notes=tuple(_describe_failed_cells(outcome, prepared.cells)),
        pictures=pictures,
    )


def _build_sandbox_call(prepared: Prepared, call: Answer) -> sandbox.Call:
    after_cell = prepared.after.get((call.test, call.name), -1)  # -1 is the end of the notebook
    return sandbox.Call(call.name, call.arguments, after_cell, call.is_labelled)


def _flag_sandbox_note(note: str) -> Remark:
    """Return a note of the sandbox as a flag. Unless it has a kind, it names a restriction."""
    kind = note.kind if isinstance(note, Remark) else Kind.DIFFERS_AT_HOME
    return Remark(f"sandbox: {note}", kind)


def _flag_skipped_cells(run: _LastRun) -> Iterator[str]:
    """Yield a note for the grader on each cell that has ended the notebook's process."""
    for index, cell in enumerate(run.outcome.cells):
        if cell.status == "exited":
            ending = run.endings.get(index, "exited")
            description = (
                f"was stopped: {EXIT_MESSAGES[ending].en}"
                if ending in LIMIT_ENDINGS
                else "ended Python"
            )
            yield Remark(f"the cell {cell.id} {description}; the others ran without it", Kind.NOTE)


def _build_sandbox_cells(prepared: Prepared, limits: sandbox.Limits) -> tuple[sandbox.Cell, ...]:
    """Return the cells for the sandbox, each with its time limit, or 0 for the usual one."""
    seconds = (limits.cell_s * share if share < 1 else 0 for share in prepared.shares)
    cells = zip(prepared.names, prepared.cells, seconds, prepared.typed, strict=True)
    return tuple(
        sandbox.Cell(
            id=name,
            source=source,
            seconds=limit_s,
            number=count,
            ran_at_home=name in prepared.ran_at_home,
        )
        for name, source, limit_s, (count, _) in cells
    )


def _extract_pictures(answer: sandbox.Value | sandbox.Refusal) -> tuple[tuple[str, str], ...]:
    """Return the figures of a plot as pictures: (name, content in base64)."""
    value = answer.value if isinstance(answer, sandbox.Value) else []
    contents = value if isinstance(value, list) else []
    return tuple(
        (f"{DRAWN_PICTURE}{number}.png", content)
        for number, content in enumerate(contents, 1)
        if isinstance(content, str) and content.startswith(PNG)
    )


def values_of(
    names: Sequence[str],
    cells: Mapping[str, str],
    *,
    given: Any = None,
    files: Mapping[str, bytes] | None = None,
    unsandboxed: bool,
) -> dict[str, Any]:
    """Run code that may be a student's, and return the values of these names, if they have any."""
    calls = tuple(map(sandbox.Call, names))
    parameters = {} if given is None else {"given": given}
    job = sandbox.Job(
        tuple(map(sandbox.Cell, cells, cells.values(), strict=False)), calls, parameters
    )
    job = job._replace(files=files or {})
    answers = sandbox.run(job, limits=LIMITS, unsandboxed=unsandboxed).answers
    return {
        name: answer.value
        for name, answer in zip(names, answers, strict=True)
        if isinstance(answer, sandbox.Value)
    }


def _run_to_the_end(
    job: sandbox.Job,
    run: Callable[[sandbox.Job], sandbox.Outcome],
    known_endings: Mapping[int, Ended] = {},
) -> _LastRun:
    """Run a notebook. If a cell ends the process, run the notebook again without it, so that the
    student loses points only for that question.
    """
    endings = dict(known_endings)
    while True:
        outcome = run(job)
        step, index = outcome.stopped_at
        # A cell is not the cause if it is ours, or if it has already been left out.
        if step != "cell" or job.cells[index].id == PRELUDE_ID or index in endings:
            break
        endings[index] = outcome.ended
        cells = list(job.cells)
        cells[index] = cells[index]._replace(source="")
        job = job._replace(cells=tuple(cells))
    reports = list(outcome.cells)
    for index, ending in endings.items():
        message = EXIT_MESSAGES[ending].in_() if ending in LIMIT_ENDINGS else "it exited Python"
        reports[index] = sandbox.CellReport(job.cells[index].id, "exited", message)
    return _LastRun(outcome._replace(cells=tuple(reports)), job, endings)


def _flag_invisible_packages(outcome: sandbox.Outcome) -> Iterator[str]:
    """Report packages that are installed on this machine but missing in the sandbox. Otherwise
    students would lose points through no fault of their own.
    """
    if Kind.SANDBOX_LACKS_FEATURE in map(kind_of, outcome.notes):
        return  # WebAssembly has named them, and installing them would not help
    for name in sorted(
        {name for cell in outcome.cells for name in MISSING_MODULE.findall(cell.says)}
    ):
        with suppress(ValueError):  # a module that this process has created
            if find_spec(name) and outcome.sandboxed:
                advice = (
                    "install it with pip and without --editable, then call grade with --regrade"
                )
                problem = f"the package {name!r} is installed, but the sandbox does not see it"
                yield Remark(f"{problem}; {advice}", Kind.DIFFERS_AT_HOME)


def _has_failed(cell: sandbox.CellReport) -> bool:
    """Return True if a cell started and failed. An answer that the student has not written yet does
    not count.
    """
    is_own = cell.id != PRELUDE_ID and not TEMPLATE_ERROR.search(cell.says)
    return is_own and cell.status not in ("ok", "not reached")


def _find_unbound_names(prepared: Prepared, outcome: sandbox.Outcome) -> dict[str, str]:
    """Return the names that failed cells would have bound, or should have, each with its cell.
    Names of untouched answers are not included.
    """
    sources = dict(zip(prepared.names, prepared.cells, strict=True))
    failed_cells = [cell for cell in outcome.cells if _has_failed(cell)]
    solutions = prepared.solutions
    solution_names = {
        name: cell.id for cell in failed_cells for name in bound_names(solutions.get(cell.id, ""))
    }
    # If no names are found, as after a syntax error, any word of the cell may be one.
    return solution_names | {
        name: cell.id
        for cell in failed_cells
        for name in bound_names(sources[cell.id]) or re.findall(r"\w+", sources[cell.id])
    }


def _read_results(
    prepared: Prepared, run: _LastRun, calls: Sequence[sandbox.Call]
) -> tuple[CallResult, ...]:
    """Return the results of a run's first calls."""
    unbound_names = _find_unbound_names(prepared, run.outcome)
    slow_cells = {
        cell.id
        for index, cell in enumerate(run.outcome.cells)
        if run.endings.get(index, cell.status) == "time"
    }
    convert = partial(_to_call_result, unbound_names, slow_cells)
    return tuple(map(convert, run.outcome.answers, calls, strict=False))


def _to_call_result(
    unbound_names: Mapping[str, str],
    slow_cells: set[str],
    answer: sandbox.Value | sandbox.Refusal,
    call: sandbox.Call,
) -> CallResult:
    """Return the value of a call, or the reason why there is no value."""
    if isinstance(answer, sandbox.Value):
        return CallResult(answer.value)
    if answer.reason == NOT_CHECKED.reason:
        return CallResult(fault=Remark(UNCHECKED.in_(), Kind.NOT_CHECKED))
    name = answer.says.rpartition(": ")[2]  # the message for "no name" ends with that name
    if answer.reason == "no name" and (cell := unbound_names.get(name)):
        kind = Kind.TIMEOUT if cell in slow_cells else Kind.OTHER
        return CallResult(fault=Remark(_explain_unbound_name(name, cell, call), kind))
    if answer.reason == "no name" or TEMPLATE_ERROR.search(answer.says):
        return CallResult(fault=Remark(UNANSWERED.in_(), Kind.UNANSWERED))
    detail = answer.says.removeprefix(sandbox.REASONS.get(answer.reason, ""))
    chinese = f"没有给出值：{REASONS.get(answer.reason, answer.reason)}{detail}"
    text = Words(f"gave no value: {answer.says}", chinese).in_()
    return CallResult(fault=Remark(text, Kind.TIMEOUT if answer.reason == "time" else Kind.OTHER))


def _explain_unbound_name(name: str, cell: str, call: sandbox.Call) -> str:
    """Return the fault of a call that lacks a name because a cell has failed."""
    if name == call.name:
        english = f"does not exist, because the cell {cell} did not finish"
        return Words(english, f"不存在，因为单元 {cell} 没有运行到底").in_()
    english = f"needs {name}, which does not exist, because the cell {cell} did not finish"
    return Words(english, f"需要 {name}，但它不存在，因为单元 {cell} 没有运行到底").in_()


def _explain_restriction(message: str) -> str:
    """Add an explanation to errors that are caused by the sandbox's restrictions."""
    explanation = Words(
        " — graded code may not use a network, or open files outside its own folder",
        " — 被批改的代码不得联网，也不得访问自己文件夹以外的文件",
    )
    return explanation.in_() if REFUSED.search(message) else ""


def _describe_failed_cells(
    outcome: sandbox.Outcome, sources: Sequence[str]
) -> Iterator[tuple[int, str]]:
    """Yield the cells that failed, with Python's own message, and those with shell commands."""
    if outcome.sandboxed:
        english = "that run here without the network and without your own computer's files"
        chinese = "在这里不能联网，也访问不到你自己电脑上的文件"
    else:
        english = "that do not run without a sandbox"
        chinese = "在没有沙箱时不会运行"
    for index, (cell, source) in enumerate(zip(outcome.cells, sources, strict=True)):
        if commands := COMMANDS.findall(source):
            note = Words(
                f"the cell {cell.id} has commands {english}: ",
                f"单元 {cell.id} 里的命令{chinese}：",
            )
            yield index, note.in_() + commands[0][:80]
        if _has_failed(cell):
            head = Words(
                f"the cell {cell.id} did not finish ({cell.status}): ",
                f"单元 {cell.id} 没有运行到底（{cell.status}）：",
            )
            yield index, f"{head.in_()}{cell.says}{_explain_restriction(cell.says)}"


def _describe_exit(outcome: sandbox.Outcome) -> Iterator[str]:
    """Yield a sentence for everything that the sandbox stopped."""
    if outcome.ended in EXIT_MESSAGES:
        yield EXIT_MESSAGES[outcome.ended].in_()
    if "forged result" in outcome.notes:
        english = "code in the notebook wrote to the result channel; this output was ignored"
        yield Words(english, "笔记本里有代码往结果通道里写东西；这些内容没有采信").in_()
