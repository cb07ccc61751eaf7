"""What a chart of customers marks: the lines of the script, and the containers that stop."""

from collections.abc import Iterator, Sequence

from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.kube.customers.records import Report, StopRow
from k8sedu.kube.customers.views.words import write_beginning
from k8sedu.language import say
from k8sedu.sim.outcomes import name_outcome
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.plots.incidents import Incident, quote_line
from k8sedu.trace import LineRecord, Trace


def list_incidents(run: Trace, reports: Sequence[Report]) -> list[Incident]:
    """Return the lines and the restarts, except for what sets the run up."""
    # The chart itself shows when a Service gets its first customers.
    openings = {line.targets: line for line in run.script[::-1] if line.kind == CUSTOMERS.name}
    incidents = [
        incident
        for line in run.script
        if line.has_run and line not in openings.values()
        for incident in _mark_line(run, line)
        if incident.time_us or incident.what == "fault"
    ]
    # Two Services can share a Pod.
    stops = dict.fromkeys(stop for report in reports for stop in report.stops)
    return incidents + [_mark_restart(stop) for stop in stops if stop.finding.get("is_restartable")]


def _mark_line(run: Trace, line: LineRecord) -> Iterator[Incident]:
    start = line.rewind_to(line.time_us)._replace(text=line.beginning)
    if start.is_futile:
        yield Incident(line.time_us, "command", name_outcome(start))
        return
    text = write_beginning(line)
    is_fault = any(run[index].kind in ("fault", "kill", "unready") for index in line.steps)
    yield quote_line(line.time_us, "fault" if is_fault else "command", text)
    for index in line.end_steps[:1]:
        yield Incident(run[index].time_us, "repair", say("end of “{x}”", "“{x}”结束", x=text))


def _mark_restart(stop: StopRow) -> Incident:
    """Mark the end of a container that the kubelet will start again."""
    templates = "{pod} crashes", "{pod} 崩溃"
    if stop.finding.get("stop", {}).get("reason") == "liveness":
        templates = "liveness probe restarts {pod}", "存活探针重启 {pod}"
    elif "stop" in stop.finding or not stop.finding.code:
        templates = "{pod} restarts", "{pod} 重启"
    pod = label_name(stop.pod)
    return Incident(stop.time_us, "fault", say(*templates, pod=pod), (pod,))
