"""The boards of a running lab: those of a run, with menus and with the preview of the new Pod."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import product

from k8sedu.kube.scheduler.builders import ZONE
from k8sedu.kube.scheduler.frames import KubeParts, NodeFrame, RunFrame
from k8sedu.kube.scheduler.views import node_rows
from k8sedu.kube.scheduler.views.cycle_board import CycleBoards
from k8sedu.kube.scheduler.views.live.preview import Preview
from k8sedu.kube.scheduler.views.moment import Moment
from k8sedu.kube.scheduler.views.pod_rules import SYSTEM_TAINT_PREFIX
from k8sedu.kube.scheduler.views.run_board import RunBoards
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, say
from k8sedu.trace import Frozen, Trace
from k8sedu.workload.views.decision.board import Board, Demand, Row, Task, replace_task_states
from k8sedu.workload.views.owners import COLORS, SHOP_COLORS

MAX_NAMED_PODS = 4
"""On a node with more Pods, those of one owner share a chip. Its menu acts on the first of them."""
NODE_STATES = product(
    ("running", "crashed"),
    ("connected", "isolated"),
    ("schedulable", "cordoned"),
    ("untainted", "tainted"),
)
POD_STATES = (("active",), ("active", "gated"), ("terminating",))
MENU_STATES = (*NODE_STATES, *POD_STATES)
"""The states that have a menu. Joined by spaces, they are its name."""
NOTES = {
    NODE_LOOKS["off"].words: Words("crashed", "已崩溃"),
    NODE_LOOKS["cut off"].words: Words("isolated", "已隔离"),
}
"""A note of the animation → the word of the lab's menu."""


class LabBoards(RunBoards):
    """The boards for a period of a run. `parameters` has only the Pods of that period."""

    def __init__(self, run: Trace, parameters: Frozen, colors: Mapping[str, str]) -> None:
        self.colors = dict(colors)
        """Owner → color. An owner keeps its color when others come and go."""
        super().__init__(parameters, steps=(run[-1],), script=run.script, is_lazy=True)
        # What only a later Pod needs would rearrange the picture while the reader watches.
        self._selector_footnotes = ()
        if all("zone" in machine.attributes for machine in parameters.machines.values()):
            self.labels.zone_key = self.labels.zone_key or ZONE

    def choose_colors(self, owners: Iterable[str]) -> dict[str, str]:
        """Give each new owner the color that the fewest others have."""
        for owner in sorted(owners, key=lambda owner: owner not in SHOP_COLORS):
            rarest = min(COLORS, key=list(self.colors.values()).count)
            self.colors.setdefault(owner, SHOP_COLORS.get(owner, rarest))
        return self.colors

    def list_current_demands(self, frame: RunFrame) -> tuple[Demand, ...]:
        """Return what the newest Pod of each owner demands, the newest first."""
        demands: dict[str, Demand] = {}
        for key, pod in reversed(list(frame.more.pods.items())):
            task, clauses = self.demand(key, pod.task)
            demands.setdefault(task.owner, Demand(task._replace(state=""), clauses))
        return tuple(demands.values())

    def show_preview(self, frame: RunFrame, time_us: int, preview: Preview, task: str) -> Board:
        """Return the cluster with the verdicts on the new Pod, which is dashed."""
        key = preview.explanation.pod.key
        pod = self.pod(key, task, "planned")
        _, (request, *rules) = self.demand(key, task)
        request = say("not created yet, {x}", "尚未创建，{x}", x=request)
        demands = (Demand(pod, (request, *rules)),)
        if preview.obstacle:
            return self.board(frame, time_us)._replace(demands=demands)
        cycle = CycleBoards(preview.explanation, preview.preemption)
        failure = "nominate" if preview.victims else "fit_error"
        kind = "select_host" if preview.node else failure
        outcome = Moment(
            kind,
            len(cycle.filters),
            len(cycle.scorers),
            chosen=preview.node,
            nominated=cycle.nominated,
        )
        decision = cycle.board(outcome)
        judged_rows = {row.name: row for row in decision.rows}
        board = self.board(frame, time_us, (*cycle.first, *judged_rows)).complete()
        rows = []
        for row in board.rows:
            judged = _copy_verdict(row, judged_rows.get(row.name, row), pod)
            if row.name == decision.chosen:
                residents = replace_task_states(row.tasks, preview.victims, "exposed")
                judged = judged._replace(tasks=(*residents, pod))
            rows.append(judged)
        return board._replace(
            rows=tuple(rows),
            task=pod,
            chosen=decision.chosen,
            demands=demands,
            zone_counts=decision.zone_counts,
        )


def _copy_verdict(row: Row, judged: Row, pod: Task) -> Row:
    verdict = judged.verdict
    if verdict and verdict.asks:
        # The two rows may have bars for different resources.
        verdict = verdict._replace(asks=tuple(node_rows.find_shortages(row, pod.request).items()))
    return row._replace(verdict=verdict, score=judged.score)


def list_own_taints(node: NodeFrame) -> list[str]:
    """Return the keys of a node's taints, without those that the control plane sets."""
    keys = dict.fromkeys(taint.partition(":")[0].partition("=")[0] for taint in node.taints)
    return [key for key in keys if not key.startswith(SYSTEM_TAINT_PREFIX)]


def add_menus(board: Board, kube: KubeParts) -> Board:
    """Return a board whose nodes and Pods have menus. A preview has none."""
    board = board.complete()
    rows = []
    for row in board.rows:
        menu = _name_node_menu(kube.nodes[row.name]) if row.name in kube.nodes else None
        notes = tuple(NOTES.get(note, note) for note in row.notes)
        pods = tuple(map(_spell_priority, _add_pod_menus(row.tasks, kube)))
        rows.append(row._replace(menu=menu, notes=notes, tasks=pods))
    queue = tuple(part._replace(tasks=_add_pod_menus(part.tasks, kube)) for part in board.queue)
    return board._replace(rows=tuple(rows), queue=queue)


def _spell_priority(pod: Task) -> Task:
    """Return a Pod whose chip needs no key. The default priority goes without saying."""
    if pod.tag in ("", "0"):
        return pod._replace(tag="")
    return pod._replace(tag=say("priority {n}", "优先级 {n}", n=pod.tag))


def _name_node_menu(node: NodeFrame) -> str:
    states = (
        "running" if node.works else "crashed",
        "connected" if node.reachable else "isolated",
        "cordoned" if node.unschedulable else "schedulable",
        "tainted" if list_own_taints(node) else "untainted",
    )
    return " ".join(states)


def _add_pod_menus(pods: Sequence[Task], kube: KubeParts) -> tuple[Task, ...]:
    is_crowded = len(pods) > MAX_NAMED_PODS
    return tuple(
        pod._replace(menu=_name_pod_menu(pod.name, kube), owner=pod.owner if is_crowded else "")
        for pod in pods
    )


def _name_pod_menu(name: str, kube: KubeParts) -> str | None:
    key = name if "/" in name else f"default/{name}"
    if key not in kube.pods:
        return None
    if kube.pods[key].phase == "Terminating":
        return "terminating"
    is_gated = any(entry.pod == key and entry.gated_by == "SchedulingGates" for entry in kube.queue)
    return "active gated" if is_gated else "active"
