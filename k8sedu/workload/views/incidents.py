"""The steps of a cluster manager's run that its charts mark: script lines and new leaders."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.trace import Trace
from k8sedu.workload.views.line_steps import COMMAND, NO_EFFECT, add_lines, name_command

if TYPE_CHECKING:
    from k8sedu.stage.plots.incidents import Incident, Kind

CRASHES: Kind = "fault", Words("{} crashes", "{} 崩溃")
IS_BACK: Kind = "repair", Words("{} is back", "{} 恢复")
CUT_OFF: Kind = "fault", Words("{} is cut off", "{} 失联")
KINDS: dict[str, Kind] = {
    **dict.fromkeys(("crash", "machine_crash", "machine_down", "node_crash"), CRASHES),
    **dict.fromkeys(("manager_down", "master_down", "replica_down"), CRASHES),
    **dict.fromkeys(("scheduler_down", "apiserver_down"), CRASHES),
    **dict.fromkeys(("machine_restart", "machine_reconnected", "machine_up"), IS_BACK),
    **dict.fromkeys(("node_restart", "node_back", "manager_up", "replica_up"), IS_BACK),
    **dict.fromkeys(("scheduler_up", "apiserver_up"), IS_BACK),
    **dict.fromkeys(("machine_cut_off", "node_cut_off"), CUT_OFF),
    "partition": ("fault", Words("partition", "网络分区")),
    "heal": ("repair", Words("network healed", "网络恢复")),
    "become_leader": ("leader", Words("{} leads", "{} 成为领导者")),
    "master_elected": ("leader", Words("a new master leads", "新的主控当选")),
}
"""Kind of step → what it is, and its label."""
DETECTING = frozenset({"borg", "kube.scheduler"})
"""The systems that record a machine's fault when it happens. In their runs, `machine_down` and
`machine_up` are what the master concludes later.
"""


def incidents_of(trace: Trace) -> Iterator[Incident]:
    """Yield the incidents of a run of Mesos, Swarm, Borg or kube-scheduler."""
    # Labs read `KINDS` on live pages, which have no matplotlib.
    from k8sedu.stage.plots.incidents import Incident, find_incidents_by_kind

    detections = {"machine_down", "machine_up"} if trace.system in DETECTING else set()
    for step in add_lines(trace):
        line = step.detail.get("line")
        if step.kind in {COMMAND, NO_EFFECT}:
            names = tuple(map(str, (*line.targets, *line.arguments.values()))) if line else ()
            yield Incident(step.time_us, "command", name_command(step), names)
        elif step.kind in KINDS and "label" in step.detail:
            # A machine with a second outage is not repaired, whatever this step does to it.
            yield Incident(step.time_us, "fault", step.detail.label, (step.actor,))
        elif step.kind in KINDS and step.kind not in detections:
            yield from find_incidents_by_kind([step], KINDS)
