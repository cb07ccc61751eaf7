"""Draw the Services of the questions, and the answers to them, as the lessons draw a Service."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Any

from k8sedu.homework.judges.pictures import Picture, add_answer_rows
from k8sedu.homework.judges.services import walks
from k8sedu.homework.judges.services.endpoints import PlainPod, ready
from k8sedu.kube.api import selectors
from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.kube.proxy.node import route
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.views.service.layout import FOLDED_KEY
from k8sedu.kube.proxy.views.service.moment import (
    Count,
    PodFacts,
    Routing,
    Rules,
    ServiceFacts,
    State,
    address_of,
)
from k8sedu.kube.proxy.views.walk_pages import Moment, moments
from k8sedu.language import Words, say
from k8sedu.stage.scenes.scene import Scene

CONNECTIONS = 1_000
ELSE = Words("else", "其余")


# -- questions -------------------------------------------------------------------------------------


def chains(shop: Mapping[str, Any]) -> Picture:
    """Draw an example of a packet's path through the student's own chains."""
    service = shop["services"]["many"]
    _, gateway_ip = shop["nodes"]["node-a"]
    client_ip = gateway_ip + "50"  # x.y.z.1 becomes x.y.z.150, in the node's Pod network
    packet = [client_ip, service["ip"], service["port"]]
    title = Words("An example with draws = [0.6, 0.4]", "示例：draws = [0.6, 0.4]")
    return Picture(_draw_step(shop["manifest"], packet, [0.6, 0.4], 2), title)


def node_port(shop: Mapping[str, Any]) -> Picture:
    """Draw the Service with one Pod. The picture of `local` would reveal what its policy does."""
    from k8sedu.kube.proxy.views.graph import service_scene

    title = Words("Which sender does the Pod see?", "Pod 看到的发送者是谁？")
    return Picture(service_scene(walks.load_proxy_cluster(shop["manifest"]), "one"), title)


def ready_pods(scene: Mapping[str, Any]) -> Picture:
    """Draw the example of a Service and its Pods."""
    title = Words("An example in which both Pods count", "示例：两个 Pod 都算数")
    return Picture(draw_endpoints(ready(**scene), **scene), title)


def silent_service(scene: Mapping[str, Any]) -> Picture:
    """Draw the broken Service beside all Pods, without a diagnosis."""
    cluster = walks.load_proxy_cluster(f"{scene['around']}---\n{scene['manifest']}")
    title = Words("The Pods are ready, but none answers", "Pod 都已就绪，却没有一个应答")
    return Picture(draw_service(cluster, None), title)


def blank_chain(count: int) -> Picture:
    """Draw a chain without its probabilities."""
    title = Words("Which probability does each rule need?", "每条规则的概率应该是多少？")
    return Picture(_draw_chain(["p=?"] * (count - 1), None), title)


def written_chain(probabilities: Sequence[float]) -> Picture:
    """Draw a chain without the shares of its Pods."""
    title = Words("What share does each Pod get?", "每个 Pod 得到多大份额？")
    return Picture(draw_shares(None, probabilities), title)


# -- answers ---------------------------------------------------------------------------------------


def draw_wrong_turn(
    answer: Sequence[str], text: str, packet: walks.PlainPacket, draws: Sequence[float]
) -> str:
    """Return the packet's path as HTML, up to the step at which the answer leaves it."""
    path = walks.walk(text, next(iter(walks.load_proxy_cluster(text).machines)), packet, draws)
    pairs = enumerate(zip_longest(answer, path, fillvalue=Words("the path ends", "路径结束")))
    step, (answer_step, expected) = next((step, pair) for step, pair in pairs if pair[0] != pair[1])
    title = say("Your path differs at step {step}", "你的路径在第 {step} 步出现分歧", step=step + 1)
    caption = say(
        "**Your answer:** {yours}. **The kernel:** {right}.",
        "**你的回答：** {yours}。**内核：** {right}。",
        yours=answer_step,
        right=expected,
    )
    return Picture(_draw_step(text, packet, draws, step), title, caption).html()


def _draw_step(
    manifests: str, packet: walks.PlainPacket, draws: Sequence[float], step: int
) -> Scene:
    cluster = walks.load_proxy_cluster(manifests)
    node_name = next(iter(cluster.machines))
    node = cluster.node(node_name)
    # Masquerading uses a further number to choose its port.
    numbers = walks.ScriptedRandom([*draws, 0.1])
    walk = route(walks.build_first_packet(packet), node, "iptables", rng=numbers, with_misses=True)
    all_moments = list(moments(walk, node))
    routing_chains = walks.CLUSTER_IP_CHAINS[:3]  # all but KUBE-MARK-MASQ
    turns = [
        moment
        for moment in all_moments
        if moment.step and moment.step.chain.startswith(routing_chains)
    ]
    if turns:
        moment = turns[min(step, len(turns) - 1)]
    else:
        # If no rule matches, the first page shows all of them crossed out.
        moment = all_moments[0]._replace(number=len(walk.steps) - 1)
    return _draw_moment(moment, walk, cluster, node_name)


def _draw_moment(moment: Moment, walk: Walk, cluster: ProxyCluster, node: str) -> Scene:
    from k8sedu.kube.proxy.views.packet.scene import build_walk_context, walk_scene

    names = {pod.status.pod_ip: pod.name for pod in cluster.pods.values()}
    return walk_scene(moment, build_walk_context(walk, cluster.node(node), names))


def draw_sender(answer: Any, text: str, letter: str, case: Sequence[Any]) -> str:
    """Return one of the lettered packets as HTML, at the Pod or at the rule that stops it."""
    node_name, *packet = case
    walk = walks.follow_packet(text, node_name, packet)
    cluster = walks.load_proxy_cluster(text)
    all_moments = list(moments(walk, cluster.node(node_name)))
    moment = next((moment for moment in all_moments if moment.kind == "arrive"), all_moments[-1])
    scene = _draw_moment(moment, walk, cluster, node_name)
    title = say(
        "Packet {letter} on {node}", "{node} 上的数据包 {letter}", letter=letter, node=node_name
    )
    return Picture(
        add_answer_rows(scene, answer, walks.seen(text, node_name, packet), "Linux"), title
    ).html()


def draw_endpoints(
    answer: Sequence[str], service: Mapping[str, Any], pods: Sequence[PlainPod]
) -> Scene:
    """Draw rules that lead to these endpoints, and what is wrong with each Pod."""
    endpoints = {address_of(endpoint): endpoint for endpoint in answer}
    target = service["targetPort"]
    boxes = []
    selected_count = len(pods)
    for number, pod in enumerate(pods, 1):
        problem: str | Words = ""
        if missing := service["selector"].items() - pod["labels"].items():
            problem = say("lacks {label}", "缺少 {label}", label="=".join(min(missing)))
            selected_count -= 1
        elif pod["phase"] in ("Succeeded", "Failed"):
            problem = pod["phase"]
        elif not pod["ip"]:
            problem = Words("no address", "没有地址")
        elif isinstance(target, str) and target not in pod["ports"]:
            problem = say("no port {name}", "没有端口 {name}", name=target)
        state: State = "ready" if pod["ready"] else "not ready"
        state = "terminating" if pod["terminating"] else state
        default_endpoint = f"{pod['ip'] or number}:{pod['ports'].get(target, target)}"
        endpoint = endpoints.get(pod["ip"], default_endpoint)
        boxes.append(PodFacts(f"pod-{number}", endpoint, "node-1", state, problem=problem))
    selector = ",".join(map("=".join, service["selector"].items()))
    facts = ServiceFacts(service["selector"]["app"], selector=selector, target_port=str(target))
    return replace(_draw_routing(facts, boxes, answer, None, selected_count), caption=str(answer))


def draw_service(cluster: ProxyCluster, counts: Mapping[Count, int] | None) -> Scene:
    """Draw the only Service of a cluster with all Pods, including those that it does not select."""
    from k8sedu.kube.proxy.views.graph import service_facts

    (service,) = cluster.services.values()
    count_by_ip = {address_of(key.endpoint): key for key in counts or () if key.endpoint}
    boxes = []
    for pod in cluster.pods.values():
        key = count_by_ip.get(pod.status.pod_ip, Count("client", pod.status.pod_ip, ""))
        problem = Words("wrong port", "端口不对") if key.outcome == "lost" else ""
        name = pod.name.replace(f"{service.name}-", "…")  # the version must stay readable
        boxes.append(PodFacts(name, key.endpoint, pod.spec.node_name, "ready", problem=problem))
    selector = selectors.of_labels(service.spec.selector)
    selected_count = sum(selector.matches(pod.labels) for pod in cluster.pods.values())
    endpoints = [key.endpoint for key in count_by_ip.values()]
    return _draw_routing(
        service_facts(service),
        boxes,
        endpoints,
        counts,
        selected_count if service.spec.selector else 0,
    )


def draw_shares(answer: Sequence[float] | None, probabilities: Sequence[float]) -> Scene:
    """Draw a chain, and how many of a thousand connections each Pod gets with these shares."""
    return _draw_chain([f"p={probability:.2g}" for probability in probabilities], answer)


def draw_cost(answer: Any, right: float, count: int) -> str:
    """Return a chain with numbered rules as HTML, above both averages."""
    scene = _draw_chain(
        [f"#{number}" for number in range(1, count)], [1 / count] * count, f"#{count}"
    )
    title = Words(
        "A connection that matches rule #k has checked k rules",
        "匹配第 k 条规则的连接检查了 k 条规则",
    )
    return Picture(add_answer_rows(scene, answer, right, "Linux"), title).html()


def _draw_chain(
    labels: Sequence[str], shares: Sequence[float] | None, last_label: str | Words = ELSE
) -> Scene:
    endpoints = [f"10.244.1.{host + 2}:80" for host in range(len(labels) + 1)]
    pods = [
        PodFacts(f"web-{number}", endpoint, "node-1", "ready")
        for number, endpoint in enumerate(endpoints, 1)
    ]
    counts = {
        Count("client", endpoint, "answered"): round(CONNECTIONS * share)
        for endpoint, share in zip(endpoints, shares or (), strict=False)
    }
    # The lessons label a rule with its share, which these questions ask for.
    notes: dict[str, str | Words] = dict(zip(endpoints, [*labels, last_label], strict=True))
    notes[FOLDED_KEY] = "…"
    service = ServiceFacts(target_port="80")
    return _draw_routing(service, pods, endpoints, counts or None, len(pods), rule_notes=notes)


def _draw_routing(
    service: ServiceFacts,
    pods: Sequence[PodFacts],
    endpoints: Sequence[str],
    counts: Mapping[Count, int] | None,
    selected_count: int,
    *,
    rule_notes: Mapping[str, str | Words] | None = None,
) -> Scene:
    from k8sedu.kube.proxy.views.service.scene import routing_scene

    routed_endpoints = tuple(pod.endpoint for pod in pods if pod.endpoint in endpoints)
    # The slice also lists selected Pods that are not ready, although no rule leads to them.
    unready = [pod for pod in pods if pod.state != "ready" and not pod.problem]
    slice_states = {pod.endpoint: pod.state for pod in unready}
    for endpoint in routed_endpoints:
        slice_states[endpoint] = "ready"
    routing = Routing(
        service,
        pods=tuple(pods),
        listed=slice_states,
        rules=Rules(inside=routed_endpoints),
        node="node-1",
        node_ip="",
    )
    routing = routing._replace(counts=counts, selected=selected_count, rule_notes=rule_notes or {})
    return routing_scene(routing, title="", caption="")
