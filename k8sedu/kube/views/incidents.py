"""The faults, the changes of etcd's leader and the commands of a cluster's run, for its charts."""

from collections.abc import Iterator

from k8sedu.kube.views.script_steps import (
    read_script_step,
)
from k8sedu.language import Words
from k8sedu.stage.plots.incidents import Incident, quote_line
from k8sedu.trace import Trace


def incidents_of(trace: Trace, *, with_commands: bool = False) -> Iterator[Incident]:
    """Yield what happened to a cluster from outside, and each new leader of its etcd."""
    for step in trace:
        if step.kind == "fault":
            fault = read_script_step(trace.script, step)
            name = step.actor.rpartition("/")[2]
            yield Incident(
                step.time_us, "command" if fault.futile_line else "fault", fault.label, (name,)
            )
        elif step.kind == "elected":
            text = Words(f"{step.actor} leads", f"{step.actor} 成为领导者")
            yield Incident(step.time_us, "leader", text, (step.actor,))
        elif step.kind == "command":
            command = read_script_step(trace.script, step)
            # Nothing else in a chart shows a command that has changed nothing.
            if not (with_commands or command.futile_line):
                continue
            quotation = quote_line(
                step.time_us, "command", step.detail.text.removeprefix("kubectl ")
            )
            yield quotation._replace(text=command.label)
