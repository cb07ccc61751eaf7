"""A Service's run up to one moment, and how a change went from a Pod to the nodes' rules.

A replaced Pod keeps its name but gets a new address, so Pods are identified by their endpoints.
"""

from collections.abc import Collection, Iterable, Iterator
from itertools import pairwise

from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.setting_lines import read_settings
from k8sedu.kube.proxy.views.runs import syncs
from k8sedu.kube.proxy.views.runs.captions import Narrator, is_shutdown, list_nodes_leading_to
from k8sedu.kube.proxy.views.runs.routing import read_routing
from k8sedu.kube.proxy.views.service.moment import PodFacts, address_of
from k8sedu.kube.proxy.views.service.names import join_names
from k8sedu.language import Words, duration, join_with_commas, say, sentences
from k8sedu.stage.explanation import Entry, Question
from k8sedu.trace import Step

SLOW_SYNC_MS = 100
"""The duration from which a sync is worth mentioning."""


class Past:
    """The steps so far, and the picture after them as one node sees it."""

    def __init__(self, question: Question, node: str) -> None:
        self.question = question
        self.steps = question.run[: question.step.index + 1]
        self.settings = read_settings(question.run, question.step.time_us)
        self.routing, self.rules_by_sync, self.rules = read_routing(
            question.run, node, question.step
        )
        self.nodes = tuple(frame_of(question.step).nodes)
        self.pods = {pod.endpoint: pod for pod in self.routing.pods}
        self.requests = question.list_steps("request")
        self.syncs = question.list_steps("synced")
        self.pod_events = [
            step for step in self.steps if "ip" in step.detail and not is_shutdown(step)
        ]
        names = {address_of(pod.endpoint): pod.name for pod in self.routing.pods}
        self.narrator = Narrator(names, question.run)

    def describe(self, step: Step) -> Entry:
        """Return a step with its caption."""
        caption = self.narrator.describe(step)
        if self._is_overtaken(step):
            caption = caption._replace(remark=None)
        line = self.question.script.find_line(step.index)
        if line is None or line.kind != "start":
            return Entry.of(step, caption.full)
        if step.kind == "gone":
            templates = (
                "{n} is removed at once, to free its name for a new Pod",
                "{n} 被立即移除，把名字让给新的 Pod",
            )
            caption = caption._replace(lead=say(*templates, n=step.actor))
        # A line lists its own step first, which would put the new Pod before the old one's end.
        line = line._replace(steps=tuple(sorted(line.steps)))
        return Entry(step.time_us, caption.full, step.index, line)

    def _is_overtaken(self, step: Step) -> bool:
        """Return whether no rule led to a Pod at its change, but a sync that was under way has
        added one since.
        """
        if step.kind not in {"kill", "gone", "unready"}:
            return False
        ip = step.detail.ip
        later = (event for event in self.pod_events if event > step and event.detail.ip == ip)
        end = next(later, self.question.step)
        return not list_nodes_leading_to(step, ip) and any(
            list_nodes_leading_to(sync, ip) for sync in self.syncs if step < sync <= end
        )

    def recall(self, step: Step) -> Entry:
        """Return a step for the history, without a remark on rules that have changed since."""
        entry = self.describe(step)
        if step.kind not in {"kill", "gone", "unready", "ready"}:
            return entry
        ip = step.detail.ip
        if list_nodes_leading_to(step, ip) == list_nodes_leading_to(self.question.step, ip):
            return entry
        return entry._replace(text=self.narrator.describe(step).brief)

    def name_pods(self, endpoints: Iterable[str], step: Step | None = None) -> Words:
        """Return the names that some Pods have at a step; by default, now."""
        at = step or self.question.step
        return join_names(self.narrator.name_endpoint(at, endpoint) for endpoint in endpoints)

    def list_events(self, pod: PodFacts, *kinds: str) -> list[Step]:
        """Return the steps that have changed a Pod, or only those of some kinds."""
        ip = address_of(pod.endpoint)
        events = (step for step in self.pod_events if step.detail.ip == ip)
        return [step for step in events if not kinds or step.kind in kinds]

    def find_local_policy(self, client: str) -> str:
        """Return the name of the policy that keeps a client's connections on a node, if any."""
        service = self.routing.service
        if self.settings.mode == "userspace":  # this mode is older than traffic policies
            return ""
        if client == "outside":
            return "externalTrafficPolicy" if service.is_external_local else ""
        return "internalTrafficPolicy" if service.is_internal_local else ""

    def follow_change(self, pod: PodFacts, event: Step, nodes: Collection[str]) -> Iterator[Entry]:
        """Yield the steps in which the EndpointSlice and these nodes followed a Pod's change."""
        is_joining = event.kind == "ready"
        updates = (step for step in self.steps[event.index :] if step.kind == "endpoints_changed")
        update = next((step for step in updates if _is_listed_ready(step, pod) == is_joining), None)
        if update is None or _is_listed_ready(event, pod) == is_joining:
            return
        templates = (
            "The controller updates the EndpointSlice: {pod} is {now} a ready endpoint.",
            "控制器更新 EndpointSlice：{pod} {now}就绪的端点。",
        )
        now = Words("now", "现在是") if is_joining else Words("no longer", "不再是")
        text = say(*templates, pod=self.name_pods([pod.endpoint], update), now=now)
        yield Entry.of(update, sentences(text, *self._describe_controller_delay()))
        candidates = (self._find_sync(node, pod, update, is_joining=is_joining) for node in nodes)
        if updates_of_rules := [step for step in candidates if step is not None]:
            yield self._describe_syncs(pod, updates_of_rules, is_joining=is_joining)

    def _describe_syncs(self, pod: PodFacts, steps: list[Step], *, is_joining: bool) -> Entry:
        """Say at the last of these syncs which nodes have followed a change, and what took time."""
        last = max(steps)
        rules = {step.actor: self.rules_by_sync[step.index] for step in self.syncs if step <= last}
        # A faster node may have followed the opposite change by then.
        nodes = [
            step.actor
            for step in steps
            if (pod.endpoint in rules[step.actor].endpoints) == is_joining
        ]
        text = say(
            "kube-proxy has synced: the rules on {nodes} {lead} to {pod}.",
            "kube-proxy 完成同步：{nodes} 上的规则{lead} {pod}。",
            nodes=join_names(nodes),
            lead=Words("now lead", "开始通向")
            if is_joining
            else Words("no longer lead", "不再通向"),
            pod=self.name_pods([pod.endpoint], last),
        )
        return Entry.of(last, sentences(text, *self._describe_delays(last)))

    def _find_sync(
        self, node: str, pod: PodFacts, update: Step, *, is_joining: bool
    ) -> Step | None:
        for previous, step in pairwise(step for step in self.syncs if step.actor == node):
            had_rule = pod.endpoint in self.rules_by_sync[previous.index].endpoints
            has_rule = pod.endpoint in self.rules_by_sync[step.index].endpoints
            if step.index > update.index and had_rule != has_rule == is_joining:
                return step
        return None

    def find_fallback_us(self, node: str, pod: PodFacts) -> int:
        """Return the time of the sync since which a node knowingly uses a terminating Pod."""
        since_us = self.question.time_us
        starts = self.question.run.where("sync_started", actor=node)
        for sync in reversed([step for step in self.syncs if step.actor == node]):
            start = max((step for step in starts if step.index < sync.index), default=sync)
            has_rule = pod.endpoint in self.rules_by_sync[sync.index].endpoints
            if not has_rule or _is_listed_ready(start, pod):
                break
            since_us = sync.time_us
        return since_us

    def _describe_controller_delay(self) -> Iterator[Words]:
        span_ms = self.settings.endpoints_delay_ms
        if span_ms[-1] >= syncs.NOTABLE_DELAY_MS:
            templates = "The controller has a delay of {span}.", "控制器有 {span}的延迟。"
            yield say(*templates, span=syncs.format_span(span_ms))

    def _describe_delays(self, sync: Step) -> Iterator[Words]:
        span_ms = self.settings.watch_delay_ms
        if span_ms[-1] >= syncs.NOTABLE_DELAY_MS:
            templates = (
                "A node is notified with a delay of {span}.",
                "节点收到通知有 {span}的延迟。",
            )
            yield say(*templates, span=syncs.format_span(span_ms))
        if waits := list(syncs.describe_waits(sync)):
            yield say(
                "On {node}, this sync waited {waits}.",
                "在 {node} 上，这次同步先等待 {waits}。",
                node=sync.actor,
                waits=join_with_commas(waits, Words(", and then ", "，再等待 ")),
            )
        if sync.detail.took_ms >= SLOW_SYNC_MS:
            yield say(
                "With {count:.0f} Services, writing the rules took {time}.",
                "集群有 {count:.0f} 个 Service，写入规则用了 {time}。",
                count=self.settings.services,
                time=duration(1_000 * sync.detail.took_ms),
            )

    def describe_lag(self, pod: PodFacts, nodes: Collection[str]) -> Iterator[Entry]:
        """Yield the place that does not know about a Pod's current state yet, if there is one."""
        listed_state = self.routing.listed.get(pod.endpoint)
        is_outlived = pod.state == "dead" and listed_state == "terminating"
        if is_outlived or pod in self.routing.list_misreported_pods():
            templates = (
                "The controller has not updated {pod} in the EndpointSlice yet.",
                "控制器还没有更新 EndpointSlice 中的 {pod}。",
            )
            text = say(*templates, pod=self.name_pods([pod.endpoint]))
            yield Entry(self.question.time_us, sentences(text, *self._describe_controller_delay()))
            return
        yield from self.describe_stale_nodes(
            node
            for node in nodes
            if (pod.endpoint in self.rules[node].endpoints) != (listed_state == "ready")
        )

    def describe_stale_nodes(self, nodes: Iterable[str]) -> Iterator[Entry]:
        """Yield why those of these nodes whose rules are behind the EndpointSlice are late."""
        question = self.question
        nodes_by_holdup: dict[Words | None, list[str]] = {}
        for node in nodes:
            if self.rules[node].is_stale:
                holdup = syncs.describe_holdup(question.run, question.step, node, question.time_us)
                nodes_by_holdup.setdefault(holdup, []).append(node)
        for holdup, late_nodes in nodes_by_holdup.items():
            templates = (
                "The rules on {nodes} are behind the EndpointSlice.",
                "{nodes} 上的规则落后于 EndpointSlice。",
            )
            text = say(*templates, nodes=join_names(late_nodes))
            if holdup is not None:
                text = sentences(text, say("kube-proxy {x}.", "kube-proxy {x}。", x=holdup))
            took_ms = self.syncs[-1].detail.took_ms
            if frame_of(question.step).nodes[late_nodes[0]].is_syncing and took_ms >= SLOW_SYNC_MS:
                time = duration(1_000 * took_ms)
                text = sentences(text, say("A sync takes {t}.", "每次同步要用 {t}。", t=time))
            yield Entry(question.time_us, text)


def _is_listed_ready(step: Step, pod: PodFacts) -> bool:
    return (address_of(pod.endpoint), True) in (row[:2] for row in frame_of(step).slice)
