"""A Service's run up to one moment, and how a change went from a Pod to the nodes' rules.

A replaced Pod keeps its name but gets a new address, so Pods are identified by their endpoints.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from itertools import pairwise

from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.setting_lines import find_setting
from k8sedu.kube.proxy.views.runs.film import caption, is_shutdown
from k8sedu.kube.proxy.views.runs.routing import read_routing
from k8sedu.kube.proxy.views.service.moment import PodFacts, address_of
from k8sedu.language import Words, duration, join_with_and, say, sentences
from k8sedu.stage.explanation import Entry, Question
from k8sedu.trace import Step

MAX_NAMES = 5
SLOW_SYNC_MS = 100
"""The duration from which a sync is worth mentioning."""


class Past:
    """The steps so far, and the picture after them as one node sees it."""

    def __init__(self, question: Question, node: str) -> None:
        self.question = question
        self.steps = question.run[: question.step.index + 1]
        self.settings = question.run.parameters
        self.routing, self.rules_by_sync = read_routing(question.run, node, question.step)
        self.nodes = tuple(frame_of(question.step).nodes)
        self.pods = {pod.endpoint: pod for pod in self.routing.pods}
        self.requests = question.list_steps("request")
        self.syncs = question.list_steps("synced")
        self.rules = {step.actor: self.rules_by_sync[step.index] for step in self.syncs}
        self.pod_events = [
            step for step in self.steps if "ip" in step.detail and not is_shutdown(step)
        ]
        self._names = {address_of(pod.endpoint): pod.name for pod in self.routing.pods}

    def describe(self, step: Step) -> Entry:
        """Return a step with its caption."""
        return Entry.of(step, caption(step, self._names))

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
        yield Entry.of(update, say(*templates, pod=pod.name, now=now))
        candidates = (self._find_sync(node, pod, update, is_joining=is_joining) for node in nodes)
        if syncs := [step for step in candidates if step is not None]:
            text = say(
                "kube-proxy has synced: the rules on {nodes} {lead} to {pod}.",
                "kube-proxy 完成同步：{nodes} 上的规则{lead} {pod}。",
                nodes=join_names([step.actor for step in syncs]),
                lead=Words("now lead", "开始通向")
                if is_joining
                else Words("no longer lead", "不再通向"),
                pod=pod.name,
            )
            yield Entry.of(max(syncs), sentences(text, *self._describe_delays(max(syncs))))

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

    def _describe_delays(self, sync: Step) -> Iterator[Words]:
        starts = self.question.run.where("sync_started", actor=sync.actor)
        start_us = max((step.time_us for step in starts if step.index < sync.index), default=0)
        proxy = frame_of(self.question.run.at_ms(max(start_us - 1, 0) / 1_000)).nodes[sync.actor]
        if proxy.is_stale and not proxy.is_syncing:
            templates = (
                "The sync had to wait, because the minimum sync period is {time}.",
                "最小同步周期是 {time}，所以这次同步先等了一段时间。",
            )
            period_ms = find_setting(self.question.run, "min_sync_ms", start_us - 1)
            yield say(*templates, time=duration(round(1_000 * period_ms)))
        if sync.detail.took_ms >= SLOW_SYNC_MS:
            yield say(
                "With {count} Services, writing the rules took {time}.",
                "集群有 {count} 个 Service，写入规则用了 {time}。",
                count=self.settings.services,
                time=duration(1_000 * sync.detail.took_ms),
            )

    def describe_lag(self, pod: PodFacts, nodes: Collection[str]) -> Iterator[Entry]:
        """Yield the place that does not know about a Pod's current state yet, if there is one."""
        stale_nodes = {node.name for node in self.routing.others if node.is_stale}
        if self.routing.rules.is_stale:
            stale_nodes.add(self.routing.node)
        is_ready = self.routing.listed.get(pod.endpoint) == "ready"
        stale_rules = (
            (node, self.rules[node]) for node in nodes if node in stale_nodes & self.rules.keys()
        )
        late_nodes = [
            node for node, rules in stale_rules if (pod.endpoint in rules.endpoints) != is_ready
        ]
        if pod in self.routing.list_misreported_pods():
            templates = (
                "The controller has not updated {pod} in the EndpointSlice yet.",
                "控制器还没有更新 EndpointSlice 中的 {pod}。",
            )
            yield Entry(self.question.time_us, say(*templates, pod=pod.name))
        elif late_nodes:
            templates = (
                "kube-proxy on {nodes} has not finished a sync with the new EndpointSlice yet.",
                "{nodes} 上的 kube-proxy 还没有按新的 EndpointSlice 完成同步。",
            )
            text = say(*templates, nodes=join_names(late_nodes))
            yield Entry(self.question.time_us, sentences(text, *self._describe_wait(late_nodes)))

    def _describe_wait(self, nodes: Sequence[str]) -> Iterator[Words]:
        """Yield the reason why nodes that have heard of a change are not syncing, if any."""
        proxies = frame_of(self.question.step).nodes
        waiting_nodes = [
            node for node in nodes if proxies[node].is_stale and not proxies[node].is_syncing
        ]
        period_ms = find_setting(self.question.run, "min_sync_ms", self.question.time_us)
        if waiting_nodes and period_ms:
            yield say(
                "On {nodes}, it is waiting for the minimum sync period of {time} to pass.",
                "在 {nodes} 上，它正在等 {time} 的最小同步周期过去。",
                nodes=join_names(waiting_nodes),
                time=duration(round(1_000 * period_ms)),
            )


def _is_listed_ready(step: Step, pod: PodFacts) -> bool:
    return (address_of(pod.endpoint), True) in (row[:2] for row in frame_of(step).slice)


def join_names(names: Sequence[str]) -> Words:
    """Join the first few distinct names, and count the others."""
    distinct = list(dict.fromkeys(names))
    if len(distinct) <= MAX_NAMES:
        return join_with_and(distinct)
    first = distinct[: MAX_NAMES - 1]
    return Words(
        f"{', '.join(first)} and {len(distinct) - len(first)} more",
        f"{'、'.join(first)} 等 {len(distinct)} 个",
    )
