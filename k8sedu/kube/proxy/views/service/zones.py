"""The words for a Service that prefers nearby endpoints.

They describe the rules of a node's last sync, so they stay true while those rules are stale.
"""

from k8sedu.kube.controllers.services.topology_hints import AUTO
from k8sedu.kube.proxy.backends import Locality
from k8sedu.kube.proxy.views.service.moment import Routing
from k8sedu.language import Words, say

_EFFECTS = {
    "node": Words("the rules lead only to Pods on the same node", "规则只通向本节点上的 Pod"),
    "zone": Words("the rules lead only to Pods in the same zone", "规则只通向同一可用区的 Pod"),
    "none near": Words(
        "kube-proxy found no ready Pod in its zone, so it uses the other zones",
        "kube-proxy 在本可用区没有找到就绪的 Pod，于是使用其他可用区",
    ),
    "no zone": Words(
        "without a zone label on its node, kube-proxy uses all ready Pods",
        "节点没有可用区标签，所以 kube-proxy 使用所有就绪的 Pod",
    ),
    "no hints": Words(
        "an endpoint had no zone hint, so kube-proxy uses all ready Pods",
        "有端点缺少可用区提示，所以 kube-proxy 使用所有就绪的 Pod",
    ),
    "unsupported": Words(
        "this kube-proxy is too old for the setting, and ignores it",
        "这个 kube-proxy 太旧，会忽略该设置",
    ),
}
_SPECIAL_EFFECTS = {
    # With Auto, a zone that has too few Pods borrows some from another zone.
    (AUTO, "zone"): Words(
        "the rules lead only to Pods that are assigned to the node’s zone",
        "规则只通向分配给本可用区的 Pod",
    ),
    (AUTO, "none near"): Words(
        "no Pod was assigned to the node’s zone, so all ready Pods are used",
        "没有 Pod 分配给本可用区，所以使用所有就绪的 Pod",
    ),
    (AUTO, "no hints"): Words(
        "the controller had set no hints, so all ready Pods are used",
        "控制器没有设置拓扑提示，所以使用所有就绪的 Pod",
    ),
    ("PreferSameNode", "zone"): Words(
        "the rules fall back to the Pods in the same zone", "规则退而使用同一可用区的 Pod"
    ),
    ("PreferSameNode", "no zone"): Words(
        "the node has no zone to fall back to, so all ready Pods are used",
        "节点没有可供回退的可用区，所以使用所有就绪的 Pod",
    ),
}
AUTO_CONDITIONS = Words(
    "Auto needs at least two zones, a zone label on every worker node, and enough ready Pods to"
    " divide them in proportion to the zones' CPUs.",
    "Auto 要求至少有两个可用区、每个工作节点都有可用区标签，并且就绪的 Pod 多到能按各可用区的 CPU 比例分配。",
)


def name_zone(zone: str) -> Words:
    """Return a zone's name, with the word "zone" unless the name has it."""
    return Words(zone, zone) if zone.startswith("zone") else Words(f"zone {zone}", f"可用区 {zone}")


def describe_effect(preference: str, locality: Locality) -> Words:
    """Return what a Service's preference has done to the rules of one node."""
    return _SPECIAL_EFFECTS.get((preference, locality), _EFFECTS[locality])


def explain_locality(routing: Routing) -> Words:
    """Return one sentence on the effect of the Service's preference on the client's node."""
    preference = routing.service.preference
    effect = describe_effect(preference, routing.locality)
    return say("{name}: {effect}.", "{name}：{effect}。", name=preference, effect=effect)


def describe_reach(routing: Routing, pods: Words) -> Words:
    """Return the headline for rules that follow the hints for a zone."""
    hosts = {pod.node for pod in routing.pods if pod.endpoint in routing.rules.inside}
    templates = (
        "The ClusterIP leads to {pods} in the client’s zone",
        "ClusterIP 只通向本可用区的 {pods}",
    )
    if {routing.zones.get(host) for host in hosts} != {routing.zones.get(routing.node)}:
        templates = "Hints assign {pods} to the client’s zone", "拓扑提示为本可用区分配了 {pods}"
    return say(*templates, pods=pods)
