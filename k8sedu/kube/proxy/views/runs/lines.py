"""How the views of a Service's run show the recorded lines of its script."""

from k8sedu.kube.proxy.faults import FAULTS, SYSTEM
from k8sedu.kube.proxy.frames import frame_of
from k8sedu.language import Words, join_with_and, say
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.trace import LineRecord, Step, Trace
from k8sedu.trace.script import UNKNOWN, WAITING

SCRIPT_LINE_CAPTION = Words("**The script runs “{script_line}”.**", "**脚本执行“{script_line}”。**")


def list_lines(trace: Trace) -> list[LineRecord]:
    """Return the lines as they began: a rollout that fails later has still started a Pod."""
    return [rewind_to_start(line) for line in trace.script]


def has_customers(trace: Trace) -> bool:
    """Return whether a run has customers, whose requests are not among its steps."""
    return any(line.kind == "customers" for line in trace.script)


def rewind_to_start(line: LineRecord) -> LineRecord:
    """Return a line without its later outcome, if it began by waiting."""
    start = line.rewind_to(line.time_us)
    return start if start.outcome == WAITING else line


def is_unready_deletion(step: Step) -> bool:
    """Return whether a step deletes a Pod that is not ready, and so may never have answered."""
    if step.kind != "delete" or step.frame is None:
        return False
    return not frame_of(step).pods[step.actor].is_ready


def find_own_step(trace: Trace, line: LineRecord) -> Step | None:
    """Return the step that says the same as a line. `scale` has none, only those of its Pods."""
    if not line.steps or line.kind not in FAULTS.kinds:
        return None
    step = trace[line.steps[0]]
    return step if step.kind == (FAULTS[line.kind].step or line.kind) else None


def needs_own_caption(trace: Trace, line: LineRecord) -> bool:
    """Return whether a line is known to have had an effect, which no single step describes."""
    has_acted = not line.is_futile and line.outcome != UNKNOWN
    return has_acted and line.kind in FAULTS.kinds and find_own_step(trace, line) is None


def describe_line(trace: Trace, line: LineRecord) -> Words:
    """Return the caption for the moment at which a line runs."""
    if line.is_futile:
        return describe_outcome(SYSTEM, line)
    if needs_own_caption(trace, line):
        return FAULTS[line.kind].explain(join_with_and(line.targets), line.arguments)
    return say(*SCRIPT_LINE_CAPTION, script_line=line.text)
