"""What a walkthrough takes from a script's record: the step of a line, and the line of a step."""

from typing import NamedTuple

from k8sedu.stage.walkthroughs.sentences import write_value
from k8sedu.trace import LineRecord, Step, Trace
from k8sedu.trace.verbs import verbs_of


class Cue(NamedTuple):
    """What has caused a step, and when. A step that no line or request causes has no text."""

    time_us: int
    text: str = ""
    subject: str = ""
    """The word by which a label about it is recognized, such as a key or a server."""


def find_step(run: Trace, line: LineRecord) -> Step | None:
    """Return the step in which a line takes effect, if it has one."""
    steps = [run[index] for index in line.steps]
    if not steps:
        return None
    outcome_of = verbs_of(run.system).outcome_of
    step: Step = outcome_of(steps, line) if outcome_of else steps[0]
    return step


def find_cue(run: Trace, step: Step) -> Cue:
    """Return the request or the line of which a step is a part."""
    line = run.script.find_line(step.index)
    if line is not None and step.index in line.steps:
        return make_line_cue(run, line)
    cause_of = verbs_of(run.system).cause_of
    command = (cause_of(run.steps, step) if cause_of else step).detail.get("command")
    if isinstance(command, str) and command.strip():
        return make_cue(command.strip(), step.time_us)
    return Cue(step.time_us)


def make_line_cue(run: Trace, line: LineRecord) -> Cue:
    """Return the cue of a line of the script."""
    cue = make_cue(name_line(line), line.time_us)
    actor = run[line.steps[0]].actor if line.steps else ""
    is_target = actor in line.targets and "data" not in line.arguments
    return cue._replace(subject=actor) if is_target else cue


def find_actor(line: LineRecord) -> str:
    """Return the sender of a request, or the only target of another line; otherwise no name."""
    if "data" in line.arguments:
        return str(line.arguments.get("node") or "")
    return line.targets[0] if len(line.targets) == 1 else ""


def name_line(line: LineRecord) -> str:
    """Return a line without its times; of `c1: get a`, only the command."""
    return str(line.arguments.get("data") or line.beginning)


def make_cue(text: str, time_us: int) -> Cue:
    """Return the cue of a line or a request.

    >>> make_cue("pause c1", 5)
    Cue(time_us=5, text='pause c1', subject='c1')
    """
    tokens = text.split()
    subject = tokens[1] if len(tokens) > 1 else tokens[0]
    return Cue(time_us, text, subject)


def list_names(step: Step) -> set[str]:
    """Return the words that pick a step among those of its kind. A number needs its key."""
    values = [value for value in (step.actor, *step.detail.values()) if isinstance(value, str)]
    names = {word for value in values for word in f"{value} {write_value(value)}".split()}
    return names | {f"{key}={write_value(value)}" for key, value in step.detail.items()}
