"""Why one node wins and each other node loses: by score, or by the criteria of preemption.

A reason always compares two nodes. What the winner has in common with its rival decides nothing,
however many points it is worth.

Preemption compares its candidates in *rounds*, one criterion each. The lowest cost wins, so the
cost of "latest_start" is the negated start time. A round's `left` has the nodes that survive it.
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.kube.scheduler.preemption.candidates import choose
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.preemption.victims import NOT_YET_NS, priority_of
from k8sedu.kube.scheduler.views.plugin_colors import short_name
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say

type Weighted = Mapping[str, Mapping[str, int]]
"""Plugin → node → its weighted score."""
OTHERS = Words("others", "其他插件")
_MAX_PLUGIN_NAME_LENGTH = 20


class Merit(NamedTuple):
    """What a difference means, said of the winner and of the loser."""

    better: Words
    worse: Words


MERITS = {
    "LeastAllocated": Merit(
        Words("it stays emptier", "放入后它更空"), Words("would be fuller", "会更满")
    ),
    "MostAllocated": Merit(
        Words("it gets fuller", "放入后它更满"), Words("would be emptier", "会更空")
    ),
    "RequestedToCapacityRatio": Merit(
        Words("its load suits the profile better", "它的利用率更符合配置"),
        Words("suits the profile less", "利用率较不符合配置"),
    ),
    "TaintToleration": Merit(
        Words("it has fewer untolerated taints", "它不被容忍的污点更少"),
        Words("has a PreferNoSchedule taint", "有 PreferNoSchedule 污点"),
    ),
    "NodeAffinity": Merit(
        Words("the Pod prefers its labels", "Pod 更偏好它的标签"),
        Words("has less preferred labels", "标签较不受偏好"),
    ),
    "PodTopologySpread": Merit(
        Words("it spreads Pods more evenly", "它让 Pod 分布更均匀"),
        Words("spreads Pods less evenly", "Pod 分布较不均匀"),
    ),
    "InterPodAffinity": Merit(
        Words("the Pods near it suit better", "它附近的 Pod 更合适"),
        Words("the Pods near it suit less", "附近的 Pod 较不合适"),
    ),
    "NodeResourcesBalancedAllocation": Merit(
        Words("its resources are used more evenly", "它的各项资源用得更均衡"),
        Words("is used less evenly", "各项资源用得较不均衡"),
    ),
    "ImageLocality": Merit(
        Words("it has more of the images", "它已有的镜像更多"),
        Words("has fewer of the images", "已有的镜像较少"),
    ),
}
"""Score plugin, or strategy of NodeResourcesFit → what a higher score means. A node is scored with
the new Pod on it, so an empty node can lose to a larger one.
"""


class Scores:
    """The scores of one cycle, compared with those of the chosen `node`. `strategy` is that of
    NodeResourcesFit, if it is known.

    >>> scores = Scores({"A": {"x": 300, "y": 300, "z": 0}, "B": {"x": 8, "y": 5, "z": 9}}, "x")
    >>> scores.runner_up, scores.deciding("y"), scores.deciding("z")
    ('y', 'B', 'A')
    """

    def __init__(self, weighted: Weighted, node: str, strategy: str = "") -> None:
        self.weighted = weighted
        self.node = node
        self.strategy = strategy
        self.totals: dict[str, int] = {}
        for scores in weighted.values():
            for name, score in scores.items():
                self.totals[name] = self.totals.get(name, 0) + score
        others = (name for name in self.totals if name != node)
        ranked = sorted(others, key=lambda name: -self.totals[name])
        self.runner_up = ranked[0] if ranked else ""
        deciding_plugins = map(self.deciding, ranked if node in self.totals else ())
        self.decisive = next(filter(None, deciding_plugins), "")
        """The plugin that decides against the best node with a lower total."""

    def deciding(self, rival: str) -> str:
        """Return the plugin in which a rival falls furthest behind; "" if it is not behind."""
        if rival not in self.totals or self.totals[rival] >= self.totals[self.node]:
            return ""
        return max(self.weighted, key=lambda plugin: self.gain(plugin, rival))

    def why(self) -> Words:
        """Return the sentence that says what decides against the runner-up."""
        node = self.node
        rival = self.runner_up
        plugin = self.deciding(self.runner_up)
        if not rival:
            return Words(
                "No plugin has scored the nodes, so a tie-break decides.",
                "没有插件给节点打分，于是按平局处理。",
            )
        if not plugin:
            return self._explain_tie()
        lead = self.totals[self.node] - self.totals[self.runner_up]
        explains_only_part = self.gain(plugin, self.runner_up) < lead
        mainly = Words("mainly ", "主要") if explains_only_part else Words("", "")
        name = _shorten_if_long(plugin)
        because = say("because {merit}", "因为 {merit}", merit=self._describe_merit(plugin).better)
        terms = join_with_commas(
            join_with_commas(term, as_bilingual(" ")) for term in self.terms(self.runner_up, name)
        )
        english = f"{node} beats {rival} by {lead}, {mainly.en}{because.en} ({rival}: {terms.en})."
        chinese = (
            f"{node} 比 {rival} 多 {lead} 分，{mainly.zh}{because.zh}（{rival}：{terms.zh}）。"
        )
        return Words(english, chinese)

    def _explain_tie(self) -> Words:
        total = self.totals[self.node]
        tied = list(self.totals.values()).count(total)
        if tied <= 2:
            return Words(
                f"{self.node} and {self.runner_up} both score {total}, so a tie-break decides.",
                f"{self.node} 和 {self.runner_up} 都得 {total} 分，平局时任取其一。",
            )
        english = f"{tied} nodes score {total}, so a tie-break decides."
        chinese = f"{tied} 个节点都得 {total} 分，平局时任取其一。"
        lowest = min(reversed(self.totals), key=lambda node: self.totals[node])
        if weakness := self.deciding(lowest):
            points = self.gain(weakness, lowest)
            name = _shorten_if_long(weakness)
            english += f" {lowest} loses {points} in {name}."
            chinese += f"{lowest} 的 {name} 少 {points} 分。"
        return Words(english, chinese)

    def terms(self, rival: str, name: str) -> tuple[tuple[str | Words, str], ...]:
        """Return the terms that lead from the winner's total to that of a rival that is behind:
        the deciding plugin, called `name`, and all other plugins together.

        >>> Scores({"A": {"x": 9, "y": 2}, "B": {"x": 1, "y": 4}}, "x").terms("y", "A")[1][1]
        '+3'
        """
        deficit = self.gain(self.deciding(rival), rival)
        remainder = self.totals[rival] - self.totals[self.node] + deficit
        others = [(OTHERS, f"{remainder:+}".replace("-", "−"))] if remainder else []
        return ((name, f"−{deficit}"), *others)

    def why_not(self, rival: str) -> Words:
        """Return the verdict on a feasible node that is not chosen."""
        return say("passes, but {merit}", "通过，但 {merit}", merit=self.flaw(rival))

    def flaw(self, rival: str) -> Words:
        """Return why a feasible node is not chosen, as the words after "but"."""
        plugin = self.deciding(rival)
        return (
            self._describe_merit(plugin).worse
            if plugin
            else Words("loses the tie-break", "平局时未被选中")
        )

    def gain(self, plugin: str, rival: str) -> int:
        """Return how many more points a plugin gives to the chosen node than to a rival."""
        return self.weighted[plugin].get(self.node, 0) - self.weighted[plugin].get(rival, 0)

    def _describe_merit(self, plugin: str) -> Merit:
        unknown = Merit(
            Words("it gets more points", "它的这一项得分更高"),
            Words(f"scores lower in {plugin}", f"在 {plugin} 上得分较低"),
        )
        return MERITS.get(self.strategy if plugin == "NodeResourcesFit" else plugin, unknown)


def _shorten_if_long(plugin: str) -> str:
    return short_name(plugin) if len(plugin) > _MAX_PLUGIN_NAME_LENGTH else plugin


# -- preemption ------------------------------------------------------------------------------------


def explain_nomination(preemption: Preemption) -> Words:
    """Return the sentence that says what decides against the second-best candidate."""
    node = preemption.nominated_node
    if not preemption.rounds:
        return Words(
            f"{node} is the only node on which evicting Pods of lower priority makes room.",
            f"只有在 {node} 上，驱逐低优先级的 Pod 才能腾出位置。",
        )
    runner_up, _ = choose(
        [
            candidate
            for candidate in preemption.candidates
            if candidate.node != preemption.nominated_node
        ]
    )
    merit = _compare_with_rival(preemption, runner_up.node).better
    rival = runner_up.node
    return Words(
        f"Preemption picks the least harm, and {node} beats {rival}: {merit.en}.",
        f"抢占选择代价最小的节点，{node} 胜过 {rival}：{merit.zh}。",
    )


def explain_lost_nomination(preemption: Preemption, rival: str) -> Words:
    """Return why a candidate has lost, as the words after "but"."""
    return _compare_with_rival(preemption, rival).worse


def describe_top_victim(preemption: Preemption) -> Words:
    """Return the priority of the nominated node's top victim, and its start if that has decided."""
    top = max(map(priority_of, preemption.victims))
    en = f"priority {top}"
    zh = f"优先级 {top}"
    if len(preemption.victims) > 1:
        en = f"top {en}"
        zh = f"最高{zh}"
    start_round = next(
        (round_ for round_ in preemption.rounds if round_.criterion == "latest_start"), None
    )
    if start_round is None:
        return Words(en, zh)
    start_ns = -dict(start_round.costs)[preemption.nominated_node]
    if start_ns >= NOT_YET_NS:
        return Words(f"{en}, not started yet", f"{zh}，尚未启动")
    return Words(
        f"{en}, started at {_format_seconds(start_ns)}", f"{zh}，启动于 {_format_seconds(start_ns)}"
    )


def _format_seconds(time_ns: int) -> str:
    return f"{time_ns / 1e9:.13g} s"


def _compare_with_rival(preemption: Preemption, rival: str) -> Merit:
    """Compare the nominated node with a rival by the criterion that has ruled the rival out."""
    deciding_round = next(
        (round_ for round_ in preemption.rounds if rival not in round_.left), None
    )
    if deciding_round is None:
        return Merit(
            Words("they are equal, and it was found first", "两者代价相同，它先被找到"),
            Words("loses the tie-break", "平局时未被选中"),
        )
    costs = dict(deciding_round.costs)
    cost = costs[preemption.nominated_node]
    rival_cost = costs[rival]
    if deciding_round.criterion == "pdb_violations":
        worse = Words("violates a disruption budget", "会违反干扰预算")
        if cost:
            worse = Words("has more PDB violations", "违反的干扰预算更多")
        return Merit(
            Words(
                f"it has {plural(cost, 'PDB violation')}, not {rival_cost}", "它违反的干扰预算更少"
            ),
            worse,
        )
    if deciding_round.criterion == "highest_priority":
        return Merit(
            Words(
                f"its top victim has priority {cost}, not {rival_cost}",
                f"它的牺牲者最高优先级是 {cost}，而不是 {rival_cost}",
            ),
            Words(f"a victim has priority {rival_cost}", f"有优先级为 {rival_cost} 的牺牲者"),
        )
    if deciding_round.criterion == "latest_start":
        return Merit(
            Words("its top victim started later", "它最重要的牺牲者启动得更晚"),
            Words(
                f"its top victim started earlier, at {_format_seconds(-rival_cost)}",
                f"最重要的牺牲者启动更早（{_format_seconds(-rival_cost)}）",
            ),
        )
    rival_candidate = next(
        candidate for candidate in preemption.candidates if candidate.node == rival
    )
    return _compare_victims(preemption.victims, rival_candidate.victims)


def _compare_victims(victims: Any, rival_victims: Any) -> Merit:
    """Compare two sets of victims. Each adds 2³¹ to the sum of priorities, so their number counts
    before their priorities.
    """
    count = len(victims)
    rival_count = len(rival_victims)
    if count < rival_count:
        better = Words(
            f"it needs {plural(count, 'victim')}, not {rival_count}",
            f"它只需 {count} 个牺牲者，而不是 {rival_count} 个",
        )
        worse = Words(
            f"needs {plural(rival_count, 'victim')}, not {count}",
            f"需要 {rival_count} 个牺牲者，而不是 {count} 个",
        )
        return Merit(better, worse)
    low = sum(map(priority_of, victims))
    high = sum(map(priority_of, rival_victims))
    return Merit(
        Words(
            f"its victims' priorities sum to {low}, not {high}",
            f"它的牺牲者优先级之和是 {low}，而不是 {high}",
        ),
        Words(f"their priorities sum to {high}", f"牺牲者的优先级之和为 {high}"),
    )
