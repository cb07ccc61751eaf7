"""The past of a scheduler's run: its cycles in words, and the lines behind the state of a node."""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.api.matching.node_affinity import matches_node
from k8sedu.kube.api.matching.taints import first_untolerated
from k8sedu.kube.api.objects import Node, Taint
from k8sedu.kube.api.zones import zone_key
from k8sedu.kube.controllers.nodes.zone_disruption import EvictionRateConfig
from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.frames import RunFrame, frame_of
from k8sedu.kube.scheduler.views.picture.film import draw_film
from k8sedu.kube.scheduler.views.plugin_colors import is_taint_message
from k8sedu.kube.scheduler.views.pod_rules import SYSTEM_TAINT_PREFIX
from k8sedu.kube.scheduler.views.run import POD, cycle_at
from k8sedu.kube.scheduler.views.run_board import RunBoards, read_node
from k8sedu.kube.scheduler.views.run_cycle import RunCycle
from k8sedu.kube.scheduler.views.run_preemption import explain_no_preemption, outranks_no_pod
from k8sedu.kube.scheduler.views.run_profile import SLOW_US
from k8sedu.kube.scheduler.views.run_state import describe_blocked_drain
from k8sedu.kube.scheduler.views.run_words import caption, describe_undetected_failure
from k8sedu.language import Words, as_bilingual, join_with_commas, say, sentences
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import Entry, Question
from k8sedu.trace import Step
from k8sedu.workload.pod_steps import is_stranding
from k8sedu.workload.pods import RunPods
from k8sedu.workload.views.decision.board import Moment
from k8sedu.workload.views.decision.runs import describe_task_counts
from k8sedu.workload.views.line_steps import COMMAND
from k8sedu.workload.views.past import MAX_VERDICTS, SEMICOLON, Past, quote_title, quote_verdicts

UNREACHABLE = Taint(key=f"{SYSTEM_TAINT_PREFIX}unreachable", effect="NoExecute")
REMOVALS = ("finish", "fail", "delete", "preempt", "lost")
NODE_EVENTS = ("node_join", "machine_up", "machine_down")
NO_VICTIMS = Words(
    "No placed Pod has a lower priority, so none can be preempted.",
    "没有优先级更低的 Pod 可供抢占。",
)
NO_REBALANCING = Words(
    "The scheduler never moves a Pod that is already bound.", "调度器不会移动已经绑定的 Pod。"
)
TOLERATION_START = Words(
    "That time counts from when the node controller adds the taint.",
    "这段时间从节点控制器打上该污点时算起。",
)


class Attempt(NamedTuple):
    """A scheduling cycle, with the moment that shows all its verdicts."""

    cycle: RunCycle
    moment: Moment


class SchedulerPast(Past):
    """A run of kube-scheduler up to the moment of a question."""

    def __init__(self, question: Question) -> None:
        self.pods = RunPods(question.run)
        super().__init__(question._replace(run=self.pods.run), caption)
        self.boards = RunBoards.of(self.run)
        self.frame = frame_of(question.step)
        self.creations = {
            key: step
            for step in self.list_steps("submit", "create")
            for key in self.pods.named_by(step)
        }
        """Pod → the step that created it last."""
        for step in self.list_steps("pop"):
            # Runs up to 0.6.0 have no step for the creation of a replacement.
            self.creations.setdefault(step.detail.pod, step)

    def replay_attempt(self, outcome: Step, first: Sequence[str] = ()) -> Attempt | None:
        """Return the cycle that ends with an "assume" or a "refuse"."""
        pop = self.find_last("pop", until=outcome, pod=outcome.detail.pod)
        cycle = (
            cycle_at(self.run, pop, self.boards, first, recalls_departures=False) if pop else None
        )
        if cycle is None or cycle.outcome.index != outcome.index:
            return None
        *_, moment = cycle.begin()
        if outcome.kind == "refuse" and not cycle.victims:
            moment = cycle.show_refusal(outcome)
        return Attempt(cycle, moment)

    def explain_attempt(self, outcome: Step) -> list[Entry]:
        """Return the verdicts of a cycle, followed by the lines that closed nodes to its Pod."""
        attempt = self.replay_attempt(outcome)
        if attempt is None:
            return self.cite(outcome)
        cycle, moment = attempt
        demand = join_with_commas(moment.board.demands[0].clauses, SEMICOLON)
        chosen = cycle.node if outcome.kind == "assume" else ""
        texts = [quote_title(moment)]
        if chosen:
            texts = [say("**{pod} gets {x}.**", "**{pod} 选中 {x}。**", pod=cycle.name, x=chosen)]
            texts.append(cycle.why_chosen or _describe_only_choice(cycle))
        rivals = [row for row in moment.board.rows if row.name in cycle.verdicts.keys() - {chosen}]
        texts.append(say("The Pod: {x}.", "该 Pod：{x}。", x=demand))
        texts += quote_verdicts(rivals, len(cycle.verdicts) - bool(chosen))
        if not cycle.verdicts:
            texts.append(as_bilingual(outcome.detail.message))
        texts += self._list_deciding_settings(cycle)
        # The scheduler decides when it takes the Pod, before it chooses any victim.
        entries = [Entry.of(cycle.pop, sentences(*texts))]
        for row in rivals[:MAX_VERDICTS]:
            entries += self._explain_rejection(cycle, row.name)
        return entries

    def _list_deciding_settings(self, cycle: RunCycle) -> Iterator[Words]:
        """Yield the settings and the priorities that have had a part in a cycle's outcome."""
        profile = self.boards.profile
        outcome = cycle.outcome
        if cycle.is_partial:
            yield cycle.explain_partial_search()
        if outcome.kind == "assume":
            for plugin, scores in frame_of(outcome).more.scores.items():
                # `why_chosen` has the settings of the plugin that decides against the runner-up.
                if plugin != cycle.find_weakness() and len(set(scores.values())) > 1:
                    yield from profile.explain_plugin(plugin)
            points = ("filter", "score") if cycle.why_chosen else ("filter",)
            yield from profile.explain_disabled(*points)
        elif obstacle := explain_no_preemption(outcome, profile):
            yield obstacle
        elif not cycle.node and outranks_no_pod(outcome):
            yield NO_VICTIMS

    def _explain_rejection(self, cycle: RunCycle, name: str) -> list[Entry]:
        reason, _ = cycle.verdicts[name]
        pod = self.boards.infos[cycle.task]
        if reason == reasons.CORDONED:
            return self.explain_cordon(name, cycle.pop)
        if reason == reasons.OTHER_LABELS:
            return self._cite_change(name, cycle.pop, lambda node: not matches_node(pod.pod, node))
        if is_taint_message(reason):
            taint = first_untolerated(pod.spec.tolerations, self.list_taints(name, cycle.pop))
            return self.explain_taint(name, taint, cycle.pop) if taint else []
        return []

    def list_taints(self, name: str, step: Step) -> Sequence[Taint]:
        """Return the taints of a node after a step."""
        node = frame_of(step).more.nodes.get(name)
        return read_node(name, node).spec.taints if node else ()

    def explain_cordon(self, name: str, step: Step) -> list[Entry]:
        """Return the line because of which a node is cordoned after a step, if any."""
        return self._cite_change(name, step, lambda node: bool(node.spec.unschedulable))

    def explain_taint(self, name: str, taint: Taint, step: Step) -> list[Entry]:
        """Return why a node has a taint after a step."""
        if taint.key == UNREACHABLE.key:
            return self.explain_outage(name, step)
        return self._cite_change(name, step, lambda node: taint in node.spec.taints)

    def explain_outage(self, name: str, step: Step) -> list[Entry]:
        """Return the failure of a node as of a step, and its detection."""
        failures = self.list_failures(name, step)
        entries = self.cite(*failures)
        detection = self.find_last("machine_down", "machine_up", actor=name, until=step)
        grace = self.boards.profile.describe_heartbeats()
        if detection and detection.kind == "machine_down":
            entries += self._cite_missed_heartbeats(detection)
            entries.append(self.cite_with(detection, grace))
        elif failures and step == self.question.step:
            entries.append(self.note_now(describe_undetected_failure(name), grace))
        return entries

    def explain_taint_delay(self, name: str, step: Step) -> Iterator[Words]:
        """Yield when a failed node got the taint from which a toleration counts, as of a step."""
        if frame_of(step).machines[name].up:
            yield TOLERATION_START
            return
        marking = self.find_last("machine_down", actor=name, until=step)
        now_us = self.question.time_us if step == self.question.step else step.time_us
        # Tainting has no step, so only a later frame can tell whether it has happened by now.
        witness = (
            step if now_us == step.time_us else self.run[min(step.index + 1, len(self.run) - 1)]
        )
        node = frame_of(witness).more.nodes[name]
        tainted_us = getattr(node, "tainted_us", None)
        is_unknown = tainted_us is None and witness.time_us < now_us
        if marking is None or is_unknown or not hasattr(node, "tainted_us"):
            yield TOLERATION_START  # runs up to 0.8.0 do not record the time
            return
        if tainted_us is None or tainted_us > now_us:
            yield say("{x} does not have that taint yet.", "{x} 还没有这个污点。", x=name)
            tainted_us = now_us
        else:
            templates = "{x} got that taint at {t:.1f} s.", "{x} 在 {t:.1f} 秒时被打上这个污点。"
            yield say(*templates, x=name, t=tainted_us / 1e6)
        if tainted_us - marking.time_us >= SLOW_US:
            yield from _explain_taint_rate(frame_of(witness), name, tainted_us)

    def _cite_missed_heartbeats(self, detection: Step) -> list[Entry]:
        """Return an outage of the API server in the grace period before a node was marked."""
        repair = self.find_last("apiserver_up", until=detection)
        grace_us = 1_000 * self.run.parameters.node_grace_ms
        if repair is None or detection.time_us - repair.time_us > grace_us:
            return []
        return self.cite(self.find_last("apiserver_down", until=repair), repair)

    def explain_control_plane(self, *servers: str) -> list[Entry]:
        """Return the failures of those of these servers that are down now."""
        latest = (self.find_last(f"{server}_down", f"{server}_up") for server in servers)
        return self.cite(*(step for step in latest if step and step.kind.endswith("_down")))

    def explain_blocked_drain(self, name: str) -> list[Entry]:
        """Return the PodDisruptionBudget that blocks the drain of a node now, if any."""
        text = describe_blocked_drain(self.boards, self.frame, self.question.time_us, name)
        return [self.note_now(text)] if text else []

    def note_now(self, *texts: Words) -> Entry:
        """Return an entry about the moment of the question."""
        return Entry(self.question.time_us, sentences(*texts))

    def _cite_change(self, name: str, until: Step, holds: Callable[[Node], bool]) -> list[Entry]:
        """Return the line since which something holds for a node, if a line brought it about."""

        def holds_after(index: int) -> bool:
            if index < 0:
                # No frame shows the nodes before the first step.
                labels = dict(self.run.parameters.machines[name].attributes)
                plain_node = Node.of({"metadata": {"name": name, "labels": labels}})
                return holds(self.boards.source.find_node(name) or plain_node)
            node = frame_of(self.run[index]).more.nodes.get(name)
            return node is not None and holds(read_node(name, node))

        if holds_after(until.index):
            for command in reversed(self.list_commands(name, until=until)):
                if not holds_after(command.detail.line.position - 1):
                    return self.cite(command) if holds_after(command.index) else []
        return []

    def list_commands(
        self, target: str, *, after: Step | None = None, until: Step | None = None
    ) -> list[Step]:
        """Return the steps of the commands for a node or a Pod."""
        steps = self.list_steps(COMMAND, after=after, until=until)
        return [
            step for step in steps if "line" in step.detail and target in step.detail.line.targets
        ]

    def list_node_changes(self, name: str, *, after: Step, until: Step | None = None) -> list[Step]:
        """Return the steps that change a node or free resources on it, in their order."""
        removals = self.list_steps(*REMOVALS, after=after, until=until, machine=name)
        changes = [
            *(step for step in removals if not is_stranding(step)),
            *self.list_steps(*NODE_EVENTS, after=after, until=until, actor=name),
            *self.list_commands(name, after=after, until=until),
        ]
        return sorted(changes, key=lambda step: step.index)

    def list_openings(self, after: Step | None = None) -> list[tuple[str, Step]]:
        """Return each node that has joined or has been opened to Pods again, with that step."""
        openings = []
        for step in self.list_steps("node_join", "machine_up", COMMAND, after=after):
            if step.kind != COMMAND:
                openings.append((step.actor, step))
            elif "line" in step.detail and step.detail.line.kind in {"uncordon", "untaint"}:
                openings.append((step.detail.line.arguments.node, step))
        return openings

    def draw_attempt(self, outcome: Step, node: str = "") -> Frame:
        """Draw the verdicts of a cycle."""
        attempt = self.replay_attempt(outcome, [node])
        return self._draw(attempt.moment, outcome) if attempt else self.draw_cluster(outcome, node)

    def draw_cluster(self, step: Step, node: str = "", pod: str = "") -> Frame:
        """Draw the cluster after a step, with a node and a Pod in focus."""
        frame = frame_of(step)
        subjects = (node,) if node else ()
        board = self.boards.board(frame, step.time_us, subjects, acting=[pod])
        title = say("The cluster at {t:.1f} s", "{t:.1f} 秒时的集群", t=step.time_us / 1e6)
        counts = describe_task_counts(frame, POD)
        board = board._replace(subjects=subjects)
        return self._draw(Moment(step.time_us, step.kind, step.actor, board, title, counts), step)

    def _draw(self, moment: Moment, step: Step) -> Frame:
        board = moment.board._replace(footnotes=self.boards.list_footnotes(step))
        return draw_film([moment._replace(board=board)], title=moment.title, lecture=None).frames[0]


def _explain_taint_rate(frame: RunFrame, name: str, until_us: int) -> Iterator[Words]:
    """Yield the node whose taint has held up that of another one until a time, if any."""
    nodes = frame.more.nodes
    zone = zone_key(read_node(name, nodes[name]))
    pause_us = 1_000 * EvictionRateConfig().usual_ms
    for other, node in nodes.items():
        if other == name or node.tainted_us is None or zone_key(read_node(other, node)) != zone:
            continue
        if 0 < until_us - node.tainted_us <= pause_us + SLOW_US:
            yield say(
                "The node controller taints at most one node per zone every {n:g} s, and {x} came"
                " first, at {t:.1f} s.",
                "节点控制器在每个可用区每 {n:g} 秒最多给一个节点打污点，而 {x} 排在前面（{t:.1f} 秒）。",
                n=pause_us / 1e6,
                x=other,
                t=node.tainted_us / 1e6,
            )
            return


def _describe_only_choice(cycle: RunCycle) -> Words:
    if cycle.is_partial:
        return say("{x} passes the filter.", "{x} 通过了过滤。", x=cycle.node)
    return say("Only {x} passes the filter.", "只有 {x} 通过过滤。", x=cycle.node)
