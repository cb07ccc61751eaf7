"""Drop-down lists that set a Pod's tolerations, affinity and topology spread without YAML. Their
options depend on the cluster.

Each list sets a part of the Pod's spec. If you type a value that is not in the list, it is shown as
"as written".
"""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.scheduler.builders import HOSTNAME, ZONE
from k8sedu.kube.scheduler.lab.older.lab_state import LabState
from k8sedu.language import Words
from k8sedu.stage.animation.document import Choice

WRITTEN = "written"
Part = Mapping[str, Any]
"""Some fields of a Pod's spec."""
_NamedOption = tuple[str, tuple[Words, Part]]
"""The name of an option, then its label and the fields that it sets."""


class SpecDropdown(NamedTuple):
    """A drop-down list: the fields of the spec that it sets, and the value of each option."""

    id: str
    label: Words
    holder: tuple[str, ...]
    """The path from the spec to the mapping with the fields."""
    fields: tuple[str, ...]
    options: Mapping[str, tuple[Words, Part]]

    def find_selected_option(self, state: LabState) -> str:
        """Return the option that matches the Pod's spec."""
        current_fields = self._read_fields(state)
        return next(
            (name for name, (_, part) in self.options.items() if part == current_fields), WRITTEN
        )

    def _read_fields(self, state: LabState) -> Part:
        spec: Any = state.pod.document().get("spec", {})
        for step in self.holder:
            spec = spec.get(step, {})
        return {field: spec[field] for field in self.fields if spec.get(field)}

    def put(self, state: LabState, option: str) -> LabState:
        """Return the state with a different option."""
        if option not in self.options:
            return state
        document = state.pod.document()
        holder = document.setdefault("spec", {})
        for step in self.holder:
            holder = holder.setdefault(step, {})
        for field in self.fields:
            holder.pop(field, None)
        _, values = self.options[option]
        holder.update(values)
        if self.holder and not holder:
            document["spec"].pop(self.holder[0])
        return state.with_pod(document)

    def control(self, state: LabState) -> Choice:
        """Return the control for this list."""
        selected = self.find_selected_option(state)
        entries = [(name, label) for name, (label, _) in self.options.items()]
        if selected == WRITTEN:
            entries.append((WRITTEN, Words("as written below", "如下所写")))
        return Choice(self.id, self.label, tuple(entries), selected)


NOTHING: tuple[Words, Part] = (Words("none", "无"), {})


def build_dropdowns(state: LabState) -> tuple[SpecDropdown, ...]:
    """Return the lists for this state."""
    tolerations = SpecDropdown(
        id="tolerations",
        label=Words("tolerates", "容忍"),
        holder=(),
        fields=("tolerations",),
        options=dict(_list_toleration_options(state)),
    )
    node_affinity = SpecDropdown(
        id="node_affinity",
        label=Words("node affinity", "节点亲和性"),
        holder=("affinity",),
        fields=("nodeAffinity",),
        options=dict(_list_node_affinity_options(state)),
    )
    pod_affinity = SpecDropdown(
        id="pod_affinity",
        label=Words("other Pods", "其他 Pod"),
        holder=("affinity",),
        fields=("podAffinity", "podAntiAffinity"),
        options=dict(_list_pod_affinity_options(state)),
    )
    spread = SpecDropdown(
        id="spread",
        label=Words("spread", "分布"),
        holder=(),
        fields=("topologySpreadConstraints",),
        options=dict(_list_spread_options(state)),
    )
    return tolerations, node_affinity, pod_affinity, spread


def _list_toleration_options(state: LabState) -> Iterator[_NamedOption]:
    yield "none", NOTHING
    for key in sorted({taint.key for node in state.nodes for taint in node.spec.taints}):
        label = Words(f"taint {key}", f"污点 {key}")
        yield key, (label, {"tolerations": [{"key": key, "operator": "Exists"}]})
    label = Words("every taint", "所有污点")
    yield "everything", (label, {"tolerations": [{"operator": "Exists"}]})


def _list_node_labels(state: LabState) -> Iterator[tuple[str, str]]:
    """Yield up to eight labels of the nodes, except the host name."""
    labels = {
        (key, value)
        for node in state.nodes
        for key, value in node.labels.items()
        if key != HOSTNAME
    }
    yield from sorted(labels)[:8]


def _list_node_affinity_options(state: LabState) -> Iterator[_NamedOption]:
    yield "none", NOTHING
    for key, value in _list_node_labels(state):
        selector = f"{key.rpartition('/')[2]}={value}"
        term = {"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]}
        required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
        preferred = {
            "preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": term}]
        }
        label = Words(f"required: {selector}", f"必须：{selector}")
        yield f"must {selector}", (label, {"nodeAffinity": required})
        label = Words(f"preferred: {selector}", f"偏好：{selector}")
        yield f"rather {selector}", (label, {"nodeAffinity": preferred})


def _build_affinity_term(labels: Mapping[str, str], topology_key: str) -> dict[str, Any]:
    return {"labelSelector": {"matchLabels": dict(labels)}, "topologyKey": topology_key}


def _require_term(term: dict[str, Any]) -> dict[str, Any]:
    return {"requiredDuringSchedulingIgnoredDuringExecution": [term]}


def _prefer_term(term: dict[str, Any]) -> dict[str, Any]:
    return {
        "preferredDuringSchedulingIgnoredDuringExecution": [
            {"weight": 100, "podAffinityTerm": term}
        ]
    }


def _list_pod_affinity_options(state: LabState) -> Iterator[_NamedOption]:
    yield "none", NOTHING
    pod_labels = dict(state.pod.labels)
    if pod_labels:
        same_node = _build_affinity_term(pod_labels, HOSTNAME)
        same_zone = _build_affinity_term(pod_labels, ZONE)
        label = Words("required: one replica per node", "必须：每节点一个副本")
        yield "apart", (label, {"podAntiAffinity": _require_term(same_node)})
        label = Words("preferred: one replica per node", "偏好：每节点一个副本")
        yield "rather apart", (label, {"podAntiAffinity": _prefer_term(same_node)})
        label = Words("required: one replica per zone", "必须：每区一个副本")
        yield "zone apart", (label, {"podAntiAffinity": _require_term(same_zone)})
    for app in sorted({pod.labels["app"] for pod in state.running if "app" in pod.labels})[:4]:
        zone_with_app = _build_affinity_term({"app": app}, ZONE)
        label = Words(f"required: a zone with {app}", f"必须：区内有 {app}")
        yield f"near {app}", (label, {"podAffinity": _require_term(zone_with_app)})
        label = Words(f"preferred: a zone with {app}", f"偏好：区内有 {app}")
        yield f"preferred: near {app}", (label, {"podAffinity": _prefer_term(zone_with_app)})


def _list_spread_options(state: LabState) -> Iterator[_NamedOption]:
    yield "none", NOTHING
    labels = dict(state.pod.labels)
    for name, key, domains in (
        ("zone", ZONE, Words("zones", "可用区")),
        ("node", HOSTNAME, Words("nodes", "节点")),
    ):
        for policy, strictness in (
            ("DoNotSchedule", Words("required", "必须")),
            ("ScheduleAnyway", Words("preferred", "偏好")),
        ):
            constraint = {
                "maxSkew": 1,
                "topologyKey": key,
                "whenUnsatisfiable": policy,
                "labelSelector": {"matchLabels": labels},
            }
            label = Words(
                f"{strictness.en}: across {domains.en}, maxSkew 1",
                f"{strictness.zh}：跨{domains.zh}，maxSkew 1",
            )
            yield f"{name} {policy}", (label, {"topologySpreadConstraints": [constraint]})
