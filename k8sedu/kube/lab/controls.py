"""What a cluster's lab shows beside its picture: the prompt, the controls and the script."""

from collections.abc import Iterator

from k8sedu.kube.api.examples import WEB
from k8sedu.kube.kubectl import Result
from k8sedu.kube.lab.pictures import find_scalable_workload, known_commands, replicas_of
from k8sedu.kube.lab.plan import Plan
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.language import Words
from k8sedu.sim.grammar import round_time, write_line
from k8sedu.stage.animation.document import Button, Control, Prompt, Slider, TextBox
from k8sedu.stage.animation.script_panel import ListedLine
from k8sedu.stage.widgets.history import UNDO
from k8sedu.stage.widgets.script_listing import list_outcomes
from k8sedu.trace import Frozen, LineRecord, Trace

MAX_SLIDER_PODS = 12
"""The maximum number of Pods on the slider."""
TIME_CONTROLS = (
    Button("on", Words("run 10 s", "运行 10 秒")),
    Button("quiet", Words("run until it settles", "运行到没有变化")),
    UNDO,
)


def build_prompt(plan: Plan, frame: Frozen, since_us: int) -> Prompt:
    """Return the empty command prompt. It also suggests the commands since `since_us`."""
    past_commands = (
        line.arguments.text
        for line in reversed(plan.lines)
        if line.kind == "command" and line.at_us >= since_us
    )
    suggestions = tuple(dict.fromkeys((*known_commands(frame), *past_commands)))
    return Prompt(id="command", label="kubectl", known=suggestions)


def find_output(trace: Trace, now_us: int) -> Result | None:
    """Return the output of the last command that was run at this time. Earlier commands that are
    still printing, such as `rollout status`, do not count.
    """
    steps = trace.between(now_us, now_us + 1)
    commands = [step.index for step in steps if step.kind == "command"]
    if not commands:
        return None
    answers = [
        step.detail
        for step in steps
        if step.kind == "answer" and step.detail.because == commands[-1]
    ]
    return Result(answers[-1].lines, answers[-1].problem) if answers else None


def list_controls(plan: Plan, frame: Frozen) -> Iterator[Control]:
    """Yield the controls beside the picture."""
    yield from TIME_CONTROLS
    if workload := find_scalable_workload(frame):
        replicas = replicas_of(frame, workload)
        yield Slider(
            id="replicas",
            label=Words("desired Pods", "期望的 Pod 数"),
            low=0,
            high=max(MAX_SLIDER_PODS, replicas),
            step=1,
            value=replicas,
        )
    yield TextBox(
        "manifest",
        Words("a manifest (Ctrl+Enter applies it)", "清单（Ctrl+Enter 应用）"),
        next(reversed(plan.files.values()), WEB),
    )


def list_visible_lines(trace: Trace, since_us: int) -> list[LineRecord]:
    """Return the lines of the script. Earlier ones have prepared a task, and would give it away."""
    return [line for line in trace.script if line.time_us >= since_us]


def list_script(trace: Trace, since_us: int, opening: Plan) -> tuple[ListedLine, ...]:
    """Return the visible lines with their outcomes. Those of the `opening` belong to a task."""
    opening_times_us = {line.at_us for line in opening.lines}
    return tuple(
        ListedLine(
            line.time_us,
            write_line(round_time(line.time_us), line.text),
            list_outcomes(SYSTEM, line),
            is_setup=line.time_us in opening_times_us,
        )
        for line in list_visible_lines(trace, since_us)
    )


def remove_line(plan: Plan, trace: Trace, removed: LineRecord) -> Plan:
    """Return a plan without one line of its run."""
    recorded = [line for line in trace.script if line.time_us == removed.time_us]
    planned = [line for line in plan.lines if line.at_us == removed.time_us]
    # The record begins with the lines that a run adds by itself.
    place = next(place for place, line in enumerate(recorded) if line is removed) - len(recorded)
    if -place > len(planned):
        return plan
    return plan._replace(lines=tuple(line for line in plan.lines if line is not planned[place]))
