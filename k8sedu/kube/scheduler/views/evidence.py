"""What a Pod's rules find on the nodes: the tested labels, and the numbers behind a verdict.

The verdict is the scheduler's. After the attempt, a picture keeps it only while its reason holds,
and a new cordon or taint replaces it.

The scheduler's message names no count, taint or Pod, so these are read from the nodes in the
picture. If they contradict the verdict, as when the cache lags, only the message is shown.
"""

from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from functools import cached_property

from k8sedu.kube.api.matching.node_affinity import matches_node
from k8sedu.kube.api.matching.taints import first_untolerated
from k8sedu.kube.api.objects import Node, Taint
from k8sedu.kube.api.selectors import Selector
from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.plugins.spread_constraints import ZONE, Constraint
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.terms import Term
from k8sedu.kube.scheduler.views import pod_rules
from k8sedu.kube.scheduler.views.node_rows import is_outdated_shortage
from k8sedu.kube.scheduler.views.plugin_colors import is_taint_message
from k8sedu.kube.scheduler.views.pod_rules import format_selector, name_domain, shorten_key
from k8sedu.kube.scheduler.views.spread_counts import NodeWithPods, SpreadCounter, SpreadCounts
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say
from k8sedu.workload.views.decision.board import Row, Task, Verdict, ZoneCount

NOT_COUNTED = Words("not counted", "不计入")
type Explainer = Callable[[Node], Iterator[tuple[Words, ...]]]
"""Yields the rules that a node breaks, each in full clauses and then in brief."""


class LabelsInUse:
    """The node labels that some Pods' rules test. The label `zone_key` groups nodes into zones."""

    def __init__(self, pods: Sequence[PodInfo], neighbors: Sequence[PodInfo] = ()) -> None:
        """Of the `neighbors`, which are already placed, only a required anti-affinity counts."""
        repelling = [pod for pod in neighbors if pod.terms.required_anti_affinity]
        topology = pod_rules.list_topology_keys([*pods, *repelling])
        keys = dict.fromkeys([*topology, *pod_rules.list_selected_keys(pods)])
        self.zone_key = next(iter(topology), ZONE if ZONE in keys else "")
        self._other_keys = [key for key in keys if key != self.zone_key]

    def name_zone(self, value: str | None) -> str:
        """Return the title of the nodes with this value of the zone's label."""
        return f"{shorten_key(self.zone_key)}={'<none>' if value is None else value}"

    def describe(self, row: Row, node: Node) -> Row:
        """Return a row with the zone, the taints and the tested labels of its node."""
        notes = [NODE_LOOKS["cordoned"].words] if node.spec.unschedulable else []
        # A cordon is also a taint, and an unreachable node has one key with two effects.
        for taint in node.spec.taints:
            if not taint.key.startswith(pod_rules.SYSTEM_TAINT_PREFIX):
                notes.append(as_bilingual(pod_rules.format_taint(taint)))
            elif shorten_key(taint.key) != "unschedulable":
                notes.append(say("taint {x}", "污点 {x}", x=taint.key))
        labels = [
            as_bilingual(f"{key}={node.labels[key]}".removesuffix("="))
            for key in self._other_keys
            if key in node.labels
        ]
        all_notes = tuple(dict.fromkeys((*row.notes, *notes, *labels)))
        zone = self.name_zone(node.labels.get(self.zone_key)) if self.zone_key else ""
        return row._replace(notes=all_notes, zone=zone, is_tainted=bool(notes))


class Evidence:
    """The rules of one Pod, checked against all nodes. `sites` has each node with its Pods."""

    def __init__(
        self, pod: PodInfo, sites: Mapping[str, NodeWithPods], counter: SpreadCounter
    ) -> None:
        self._counter = counter
        self.pod = pod
        self.sites = sites
        self._constraints = pod_rules.list_constraints(pod)

    def count_zones(self, labels: LabelsInUse, landing: str = "") -> tuple[ZoneCount, ...]:
        """Return each zone's title, with the Pods that the first rule about zones counts there.
        `landing` is the node that has just got the Pod.
        """
        key = labels.zone_key
        rule = next(self._count_by_rule(key), None)
        if rule is None:
            return ()
        selector, counts = rule
        text = format_selector(selector)
        # A selector with a single condition, such as app=web, is shown as just its value.
        name = text.partition("=")[2] if text.count("=") == 1 and "," not in text else text
        values = (node.labels[key] for node, _ in self.sites.values() if key in node.labels)
        numbers: dict[str, str | Words] = dict.fromkeys(values, NOT_COUNTED)
        numbers.update({value: str(count) for value, count in counts.items()})
        zone = self.sites[landing].node.labels.get(key, "") if landing in self.sites else ""
        if zone in counts and selector.matches(self.pod.labels):
            numbers[zone] = f"{counts[zone]} → {counts[zone] + 1}"
        return tuple(ZoneCount(labels.name_zone(value), name, numbers[value]) for value in numbers)

    def _count_by_rule(self, key: str) -> Iterator[tuple[Selector, dict[str, int]]]:
        """Yield, for each rule with this topology key, its selector and its Pod count by domain."""
        for constraint, _ in self._constraints:
            if constraint.topology_key == key:
                yield constraint.selector, self._spread_counts[constraint].pods
        for term, matches in self._matches.items():
            if term.topology_key == key:
                yield term.selector, {value: len(names) for value, names in matches.items()}

    @cached_property
    def _spread_counts(self) -> dict[Constraint, SpreadCounts]:
        return self._counter.count(self.pod, self.sites)

    @cached_property
    def _matches(self) -> dict[Term, dict[str, list[str]]]:
        """Affinity term → each domain → the Pods that the term selects there."""
        terms = (term for kind in self.pod.terms for term in kind if _is_decidable(term))
        matches: dict[Term, dict[str, list[str]]] = {term: {} for term in terms}
        for term, domains in matches.items():
            for node, pods in self.sites.values():
                if term.topology_key in node.labels:
                    names = domains.setdefault(node.labels[term.topology_key], [])
                    names += [name for name, pod in pods.items() if _is_selecting(term, pod)]
        return matches

    @cached_property
    def _repellers(self) -> dict[tuple[str, str], str]:
        """Label and value of a domain → a Pod there whose anti-affinity selects this Pod."""
        repellers = {}
        for node, pods in self.sites.values():
            for name, pod in pods.items():
                for term in pod.terms.required_anti_affinity:
                    if term.topology_key in node.labels and _is_selecting(term, self.pod):
                        repellers[term.topology_key, node.labels[term.topology_key]] = name
        return repellers

    def find_barrier(self, name: str, disabled: Container[str] = ()) -> str:
        """Return the filter's message if a cordon or a taint keeps the Pod off a node. The filter
        plugins in `disabled` do not run.
        """
        spec = self.sites[name].node.spec
        tolerations = self.pod.spec.tolerations
        cordon = Taint(key=f"{pod_rules.SYSTEM_TAINT_PREFIX}unschedulable", effect="NoSchedule")
        minds_cordon = "NodeUnschedulable" not in disabled
        if minds_cordon and spec.unschedulable and first_untolerated(tolerations, (cordon,)):
            return reasons.CORDONED
        if "TaintToleration" not in disabled and first_untolerated(tolerations, spec.taints):
            return reasons.TAINTED
        return ""

    def is_outdated(self, name: str, message: str) -> bool:
        """Return whether a node is known to have lost the reason for an earlier rejection."""
        node, residents = self.sites[name]
        if message == reasons.CORDONED:
            return not node.spec.unschedulable
        if message == reasons.PORT_TAKEN:
            taken = {port.port for pod in residents.values() for port in pod.amounts.ports}
            return taken.isdisjoint(port.port for port in self.pod.amounts.ports)
        explainer = self._find_explainer(message)
        if explainer is None or not self._can_check(message):
            return False
        return next(explainer(node), None) is None

    def _can_check(self, message: str) -> bool:
        """Return whether the picture has all that the filter with this message has looked at."""
        if message in {reasons.UNEVEN, reasons.LABEL_MISSING}:
            return bool(self._constraints)  # otherwise, the profile's defaults apply
        pods = [self.pod]
        if message == reasons.ANTI_AFFINITY_OF_EXISTING_PODS:
            pods = [pod for site in self.sites.values() for pod in site.pods.values()]
        elif message not in {reasons.AFFINITY_UNMET, reasons.ANTI_AFFINITY}:
            return True
        return all(_is_decidable(term) for pod in pods for terms in pod.terms for term in terms)

    def explain(self, verdict: Verdict, name: str, messages: Sequence[str]) -> Verdict:
        """Return the rejection of a node with its numbers or names, if the nodes show them."""
        if name not in self.sites or len(messages) != 1:
            return verdict
        explainer = self._find_explainer(messages[0])
        wordings = next(explainer(self.sites[name].node), None) if explainer else None
        if not wordings:
            return verdict
        *clauses, summary = wordings
        return verdict._replace(reasons=tuple(clauses), brief=summary)

    def _find_explainer(self, message: str) -> Explainer | None:
        explainers: dict[str, Explainer] = {
            reasons.UNEVEN: self._explain_skew,
            reasons.LABEL_MISSING: self._explain_missing_key,
            reasons.OTHER_LABELS: self._explain_labels,
            reasons.AFFINITY_UNMET: self._explain_affinity,
            reasons.ANTI_AFFINITY: self._explain_anti_affinity,
            reasons.ANTI_AFFINITY_OF_EXISTING_PODS: self._explain_repulsion,
        }
        # The message about taints differs between releases.
        return self._explain_taint if is_taint_message(message) else explainers.get(message)

    def update_rejection(
        self,
        row: Row,
        messages: Sequence[str],
        task: Task,
        resources: Sequence[str],
        disabled: Container[str] = (),
    ) -> list[str]:
        """Return those messages of an earlier attempt that still hold for a node, or that of a new
        cordon or taint. A change that cannot help a Pod causes no new attempt.
        """
        if row.name not in self.sites:
            return []
        if barrier := self.find_barrier(row.name, disabled):
            return [barrier]
        return [
            message
            for message in messages
            if not self.is_outdated(row.name, message)
            and not is_outdated_shortage(row, message, resources, task.request)
        ]

    @cached_property
    def _spans_namespaces(self) -> bool:
        residents = (pod for site in self.sites.values() for pod in site.pods.values())
        return pod_rules.spans_namespaces([self.pod, *residents])

    def _describe_selection(self, term: Term) -> Words:
        return pod_rules.describe_selection(term, self.pod, names_namespace=self._spans_namespaces)

    def _explain_skew(self, node: Node) -> Iterator[tuple[Words, ...]]:
        hard = [constraint for constraint, is_hard in self._constraints if is_hard]
        for constraint in hard:
            counts = self._spread_counts[constraint]
            value = node.labels.get(constraint.topology_key, "")
            # `self_match` adds the new Pod, if the constraint selects it.
            pod_count = counts.pods.get(value, 0) + counts.self_match
            skew = pod_count - counts.minimum
            if skew <= constraint.max_skew:
                continue
            full_text = say(
                "skew would be {x}", "偏差将是 {x}", x=f"{pod_count} − {counts.minimum} = {skew}"
            )
            if len(hard) > 1:
                full_text = join_with_commas(
                    (name_domain(constraint.topology_key), full_text), as_bilingual(" ")
                )
            if counts.has_enough_domains:
                yield full_text, say("skew would be {x}", "偏差将是 {x}", x=skew)
            else:
                why = _explain_minimum(len(counts.pods), constraint.min_domains)
                yield full_text, why, say("skew {x} (minDomains)", "偏差 {x}（minDomains）", x=skew)

    def _explain_missing_key(self, node: Node) -> Iterator[tuple[Words, Words]]:
        for constraint, is_hard in self._constraints:
            if is_hard and constraint.topology_key not in node.labels:
                full_text = say("has no label {x}", "没有标签 {x}", x=constraint.topology_key)
                yield (
                    full_text,
                    say("no {x} label", "没有 {x} 标签", x=shorten_key(constraint.topology_key)),
                )

    def _explain_labels(self, node: Node) -> Iterator[tuple[Words, Words]]:
        if not matches_node(self.pod.pod, node):
            labels = pod_rules.format_required_labels(self.pod)
            full_text = say("does not match {x}", "不符合 {x}", x=labels)
            yield full_text, Words("labels do not match", "标签不符")

    def _explain_taint(self, node: Node) -> Iterator[tuple[Words, Words]]:
        if taint := first_untolerated(self.pod.spec.tolerations, node.spec.taints):
            full_text = say("taint {x} is not tolerated", "未容忍污点 {x}", x=taint.key)
            yield full_text, Words("taint not tolerated", "未容忍污点")

    def _explain_affinity(self, node: Node) -> Iterator[tuple[Words, Words]]:
        for term in filter(_is_decidable, self.pod.terms.required_affinity):
            if not self._matches[term].get(node.labels.get(term.topology_key, "")):
                pods = self._describe_selection(term)
                domain = name_domain(term.topology_key)
                full_text = say("this {y} has no {x}", "该 {y} 没有 {x}", x=pods, y=domain)
                yield full_text, say("no {x}", "没有 {x}", x=pods)

    def _explain_anti_affinity(self, node: Node) -> Iterator[tuple[Words, Words]]:
        for term in filter(_is_decidable, self.pod.terms.required_anti_affinity):
            if self._matches[term].get(node.labels.get(term.topology_key, "")):
                pods = self._describe_selection(term)
                domain = name_domain(term.topology_key)
                full_text = say("this {y} already has {x}", "该 {y} 已有 {x}", x=pods, y=domain)
                yield full_text, say("already has {x}", "已有 {x}", x=pods)

    def _explain_repulsion(self, node: Node) -> Iterator[tuple[Words, Words]]:
        for label in node.labels.items():
            if pod := self._repellers.get(label):
                full_text = say("anti-affinity of {x} keeps it out", "被 {x} 的反亲和性排斥", x=pod)
                yield full_text, say("{x} repels it", "被 {x} 排斥", x=pod)


def _explain_minimum(domains: int, min_domains: int) -> Words:
    return Words(
        f"the minimum is 0, as {plural(domains, 'domain')} < minDomains {min_domains}",
        f"{domains} 个域少于 minDomains {min_domains}，最小值按 0 计",
    )


def _is_decidable(term: Term) -> bool:
    """Return whether a term can be evaluated without namespace labels, which a picture lacks."""
    return term.namespace_selector is None or not term.namespace_selector.requirements


def _is_selecting(term: Term, pod: PodInfo) -> bool:
    return _is_decidable(term) and term.matches(pod.namespace, pod.labels, {})
