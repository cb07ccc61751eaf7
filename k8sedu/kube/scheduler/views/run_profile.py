"""The settings of a run that can decide an attempt, as values and as sentences.

A sentence is about a difference from the release's default profile, since that is what a reader has
changed.
"""

from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from typing import Any

from k8sedu.kube.scheduler.config.profiles import Profile, default_profile
from k8sedu.kube.scheduler.framework.sampling import (
    MIN_FEASIBLE_NODES_TO_FIND,
    num_feasible_nodes_to_find,
)
from k8sedu.language import Words, duration, say
from k8sedu.trace import Frozen
from k8sedu.workload.views.past import list_few

FIT = "NodeResourcesFit"
DEFAULT_STRATEGY = "LeastAllocated"
SLOW_US = 1_000_000
"""A delay of this length is a cause of its own."""


class RunProfile:
    """The profile and the timing of a run. `stored` is as in `RunSource.profile`."""

    def __init__(self, parameters: Frozen, stored: Mapping[str, Any] | None) -> None:
        self._parameters = parameters
        self._stored = stored

    @cached_property
    def _default(self) -> Profile:
        return default_profile((self._stored or {}).get("release", self._parameters.release))

    @cached_property
    def strategy(self) -> str:
        """The scoring strategy of NodeResourcesFit; empty if it is unknown."""
        if self._stored is None:
            return ""
        if not self._stored:
            return str(self._parameters.strategy)
        settings = self._stored
        for field in ("args", FIT, "scoringStrategy"):
            settings = settings.get(field) or {}
        return str(settings.get("type", DEFAULT_STRATEGY))

    def list_disabled(self, point: str) -> list[str]:
        """Return the default plugins of an extension point that this profile does not run there."""
        enabled = (self._stored or {}).get("only", {}).get(point, self._parameters.profile.plugins)
        return [plugin for plugin in self._default.at(point) if plugin not in enabled]

    def explain_plugin(self, plugin: str) -> Iterator[Words]:
        """Yield the unusual settings of a score plugin."""
        if plugin == FIT and self.strategy not in {"", DEFAULT_STRATEGY}:
            yield say("The scoring strategy is {x}.", "打分策略是 {x}。", x=self.strategy)
        weight = self._parameters.profile.weights.get(plugin) or 1
        if plugin in self._default.plugins and weight != self._default.weight(plugin):
            yield say(
                "The weight of {x} is {n} instead of {usual}.",
                "{x} 的权重是 {n}，而不是默认的 {usual}。",
                x=plugin,
                n=weight,
                usual=self._default.weight(plugin),
            )

    def explain_disabled(self, *points: str) -> Iterator[Words]:
        """Yield a sentence on the plugins that are disabled at "filter" and "score"."""
        disabled = (plugin for point in points for plugin in self.list_disabled(point))
        plugins = list(dict.fromkeys(disabled))
        missing = [plugin for plugin in plugins if plugin not in self._parameters.profile.plugins]
        if missing:
            yield say("The profile disables {x}.", "调度配置禁用了 {x}。", x=list_few(missing))
        for point in points:
            if partly := [plugin for plugin in self.list_disabled(point) if plugin not in missing]:
                templates = "The profile skips {x} at {point}.", "调度配置在 {point} 阶段跳过 {x}。"
                yield say(*templates, x=list_few(partly), point=point.title())

    def explain_sample(self, verdicts: Iterable[str], nodes: int) -> Words | None:
        """Return why a search with these reasons per node has stopped early, if a setting did."""
        percentage = (self._stored or {}).get("percentage_of_nodes_to_score")
        percentage = percentage or self._parameters.percentage_of_nodes_to_score
        feasible = sum(not reason for reason in verdicts)
        if feasible != num_feasible_nodes_to_find(nodes, percentage):
            return None
        if feasible == MIN_FEASIBLE_NODES_TO_FIND:
            return say(
                "The search stops at {n} feasible nodes, the least that percentageOfNodesToScore"
                " allows.",
                "找到 {n} 个可行节点就停止搜索，这是 percentageOfNodesToScore 允许的下限。",
                n=feasible,
            )
        value = str(percentage) if percentage else Words("its default", "默认值")
        return say(
            "With percentageOfNodesToScore at {x}, the search stops at {n} feasible nodes.",
            "percentageOfNodesToScore 为 {x}，找到 {n} 个可行节点就停止搜索。",
            x=value,
            n=feasible,
        )

    def describe_requests(self) -> Words:
        """Return how fast the scheduler can store its bindings."""
        parameters = self._parameters
        templates = "A request of the scheduler takes {x}.", "调度器的一次请求需要 {x}。"
        if parameters.client_qps:
            templates = (
                "A request of the scheduler takes {x}, and its rate limit is {n:g} per second.",
                "调度器的一次请求需要 {x}，限速为每秒 {n:g} 次。",
            )
        return say(*templates, x=f"{parameters.bind_ms:g} ms", n=parameters.client_qps)

    def describe_heartbeats(self) -> Words:
        """Return when a node counts as unreachable, and if that can happen to a healthy one."""
        parameters = self._parameters
        templates = "The grace period for heartbeats is {n:g} s.", "心跳的宽限期是 {n:g} 秒。"
        if parameters.heartbeat_ms > parameters.node_grace_ms:
            templates = (
                "The grace period is {n:g} s, but a node sends a heartbeat only every {gap:g} s.",
                "宽限期是 {n:g} 秒，但节点每 {gap:g} 秒才发一次心跳。",
            )
        grace_s = parameters.node_grace_ms / 1_000
        return say(*templates, n=grace_s, gap=parameters.heartbeat_ms / 1_000)

    def explain_slow_watch(self) -> Iterator[Words]:
        """Yield the delay of watch events, if it is long enough to be noticed."""
        if 1_000 * self._parameters.watch_ms >= SLOW_US:
            templates = "A watch event takes {n:g} ms.", "监视（watch）事件需要 {n:g} 毫秒才送达。"
            yield say(*templates, n=self._parameters.watch_ms)

    def describe_backoff(self) -> Words:
        """Return the rule by which a Pod's backoff grows."""
        return say(
            "A backoff starts at {first}, and doubles with each failure up to {most}.",
            "退避时间从 {first}开始，每失败一次翻倍，最长 {most}。",
            first=duration(round(1_000 * self._parameters.initial_backoff_ms)),
            most=duration(round(1_000 * self._parameters.max_backoff_ms)),
        )
