"""Two pictures of a Service: how it balances load, and how the Service, its endpoints and its Pods
are related.

In the first picture, requests arrive at the cluster IP and at a node port, and the same rules
choose a Pod for both. The kube-proxy process only writes the rules; packets do not pass through it,
unlike in the old userspace mode. In the second picture, the selector selects Pods, and the
controller writes their addresses into an EndpointSlice. Pods that are not ready are listed too, but
get no requests.

The layout is fixed in columns: clients on the left, the node's rules in the middle, Pods on the
right. So a Pod keeps its place when others are added or removed, unlike in a force-directed layout.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from k8sedu.errors import choices
from k8sedu.kube.proxy.packet import Walk, socket_text
from k8sedu.kube.proxy.views.pod_boxes import HIGH, PODS, pod_boxes, pods
from k8sedu.kube.proxy.views.walk import WalkError
from k8sedu.kube.proxy.views.walk_words import backends_of
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.kube.views.pod_box import pod_box
from k8sedu.language import Words
from k8sedu.stage.box import Box
from k8sedu.stage.named_box import TextRow, named_box
from k8sedu.stage.scene import Scene
from k8sedu.stage.shapes import Label, Line, Path, Rect, Shape
from k8sedu.stage.text_metrics import fit

WIDTH, HEIGHT = 904.0, 440.0
LETTERS = 12.0
PRIVATE = ("KUBE-SVC-", "KUBE-SVL-", "KUBE-SEP-", "KUBE-POST")
"""Chains that other parts of the picture show."""
SERVICE_NAME = "kubernetes.io/service-name"


def balancing_scene(
    inside: Sequence[Walk],
    outside: Sequence[Walk],
    node: Any,
    *,
    names: Mapping[str, str] | None = None,
) -> Scene:
    """Draw how requests from a Pod and from outside the cluster reach the same Pods through the
    rules of one node.

    Args:
        inside: walks of requests to the cluster IP.
        outside: walks of requests to the node port.
        node: the node of the walks.
        names: address → name of its Pod.

    Raises:
        WalkError: one of the two kinds has no walks.
    """
    if not inside or not outside:
        raise WalkError(
            f"got {len(inside)} walks from inside and {len(outside)} from outside; at least one of"
            " each is needed"
        )
    backends = backends_of(inside[0], node)
    served = Counter(walk.endpoint for walk in (*inside, *outside))
    shapes = (
        *_panel(node),
        *_door(
            "inside",
            56,
            inside[0],
            Words("client in a Pod", "集群内的 Pod"),
            Words("cluster IP", "Cluster IP"),
        ),
        *_door(
            "outside",
            186,
            outside[0],
            Words("external client", "集群外的主机"),
            Words("node port", "NodePort"),
        ),
        *_choice(inside[0], backends),
        *_writer(),
        *pods(backends, names or {}, chosen="", served=served),
    )
    count, mode = len(inside) + len(outside), inside[0].mode
    caption = Words(
        f"**Two ways in, one choice:** the rules ({mode}) spread {count} requests over the Pods."
        " kube-proxy itself forwarded none.",
        f"**两个入口，一个选择：** {count} 个请求进来，规则（{mode}）让每个 Pod 得到一份。"
        "kube-proxy 程序没有转发任何一个。",
    )
    return Scene(shapes=shapes, caption=caption, width=WIDTH, height=HEIGHT, card_width=0)


def _panel(node: Any) -> Iterator[Shape]:
    rules = Words("rules in the kernel", "内核中的规则")
    return named_box(
        Rect("node", 190, 0, 520, 306, r=10, fill="card", stroke="line"),
        TextRow("name", node.settings.node_name, 20, left=16, weight=600, size=13),
        TextRow("rules", rules, 20, right=16, fill="muted"),
        size=LETTERS,
    )


def _chains(walk: Walk) -> list[str]:
    """Return the chains that a packet passes before an endpoint is chosen, without the kernel's
    built-in chains.
    """
    asked = [
        step
        for step in walk.steps
        if step.is_match and step.table not in {"filter", "routing", "conntrack"}
    ]
    chains = dict.fromkeys(step.chain for step in asked)
    return [name for name in chains if name.startswith("KUBE-") and not name.startswith(PRIVATE)]


def _door(key: str, y: float, walk: Walk, who: Words, door: Words) -> Iterator[Shape]:
    """Draw a client, the address to which it sends requests, and the chains for this address."""
    asked = socket_text(walk.packet.destination, walk.packet.destination_port)
    source = fit(walk.packet.source, 132, LETTERS)
    yield from named_box(
        Rect(f"{key}/client", 0, y, 142, 54, r=8, fill="paper", stroke="line"),
        TextRow("name", who, 19, weight=600, size=13),
        TextRow("ip", source, 38, fill="muted"),
        size=LETTERS,
    )
    yield Line(f"{key}/way", 144, y + 27, 202, y + 27, stroke="orange", width=3, arrow=True)
    yield from named_box(
        Rect(
            f"{key}/door", 206, y, 176, 54, r=8, fill="tint:blue", stroke="blue", width=2, layer=1
        ),
        TextRow("name", door, 19, weight=600, size=13),
        TextRow("ip", asked, 38),
        size=LETTERS,
    )
    for place, chain in enumerate(_chains(walk)[:3]):
        at, text = (206, y + 70 + 17 * place), fit(chain, 200, LETTERS)
        yield Label(f"{key}/chain/{place}", *at, text, anchor="start", size=LETTERS, fill="muted")
    yield Path(
        f"{key}/on", f"M382 {y + 27:g}C424 {y + 27:g} 402 148 444 148", stroke="orange", width=3
    )


def _choice(walk: Walk, backends: Sequence[Any]) -> Iterator[Shape]:
    """Draw the chain where both paths meet. Draw a line from there to each Pod, with the Pod's
    share of the requests.
    """
    count = len([backend for backend in backends if backend.is_ready])
    yield Path("choice/head", "M438 142L446 148L438 154", stroke="orange", width=3)
    yield Rect(
        "choice", 450, 118, 176, 60, r=8, fill="tint:orange", stroke="orange", width=2, layer=1
    )
    yield Label(
        "choice/name", 538, 139, Words(f"choose 1 of {count}", f"{count} 选 1"), weight=600, layer=2
    )
    last = (
        next((step.chain for step in walk.steps if step.chain.startswith("KUBE-SVC-")), "")
        or walk.service_port
    )
    yield Label("choice/chain", 538, 160, fit(last, 168, LETTERS), size=LETTERS, layer=2)
    for box in pod_boxes(backends, ""):
        y, key = box.y + HIGH / 2, f"share/{box.backend.text}"
        is_asked = box.backend.is_ready
        stroke, width = ("orange", 3) if is_asked else ("grey", 1.5)
        yield Path(
            key, f"M626 148C690 148 690 {y:g} {PODS - 6:g} {y:g}", stroke=stroke, width=width
        )
        if is_asked:
            yield Path(
                f"{key}/head",
                f"M{PODS - 11:g} {y - 5:g}L{PODS - 5:g} {y:g}L{PODS - 11:g} {y + 5:g}",
                stroke="orange",
                width=3,
            )
            yield Label(
                f"{key}/told",
                PODS - 26,
                y - 13,
                f"1/{count}",
                size=LETTERS,
                weight=600,
                halo="paper",
                layer=2,
            )


def _writer() -> Iterator[Shape]:
    """Draw the program that writes the rules, and its input."""
    yield from named_box(
        Rect("api", 0, 352, 142, 54, r=8, fill="paper", stroke="line"),
        TextRow("name", "API server", 19, weight=600, size=13),
        TextRow("told", Words("Services, slices", "Service 与端点"), 38, fill="muted"),
        size=LETTERS,
    )
    yield Line("api/way", 144, 379, 226, 379, stroke="muted", width=2, dashed=True, arrow=True)
    yield Label("api/watch", 184, 364, "watch", size=LETTERS, fill="muted")
    description = Words("writes rules, forwards no packets", "写规则，不转发数据包")
    yield from named_box(
        Rect("proxy", 232, 352, 290, 54, r=8, fill="paper", stroke="ink", dashed=True),
        TextRow(
            "name", Words("the kube-proxy process", "kube-proxy 程序"), 19, weight=600, size=13
        ),
        TextRow("told", description, 38, fill="muted"),
        size=LETTERS,
    )
    yield Line("proxy/way", 538, 350, 538, 182, stroke="muted", width=2, dashed=True, arrow=True)
    yield Line("proxy/out", 522, 379, 538, 379, stroke="muted", width=2, dashed=True)
    yield Line("proxy/up", 538, 379, 538, 350, stroke="muted", width=2, dashed=True)


# -- Service, endpoint and Pod ---------------------------------------------------------------------


def service_scene(cluster: Any, service: str, *, namespace: str = "default") -> Scene:
    """Draw one Service, its EndpointSlices and its Pods: which Pods the selector selects, and which
    of them get requests.

    Args:
        cluster: a `ProxyCluster`, for its Services, slices and Pods.
        service: the Service's name.
        namespace: the Service's namespace.

    Raises:
        WalkError: there is no such Service.
    """
    service_object = cluster.services.get((namespace, service))
    if service_object is None:
        there = choices((name for _, name in cluster.services), nothing="it has no Services")
        raise WalkError(f"Service {namespace}/{service} is not in the cluster{there}")
    rows = _endpoints(cluster, service_object)
    shown = _pods(cluster, service_object, rows)
    shapes = (
        *_service(service_object),
        *_slice(service_object, rows),
        *_pod_column(shown, rows),
        *_selector(service_object),
    )
    ready = sum(is_ready for _, is_ready, _ in rows)
    caption = Words(
        f"**The selector selects Pods; the controller lists their addresses:** {ready} of"
        f" {len(rows)} endpoints get requests.",
        f"**选择算符选出 Pod，控制器记录它们的地址：** {len(rows)} 个端点中有 {ready} 个可以接收请求。",
    )
    return Scene(shapes=shapes, caption=caption, width=WIDTH, height=HEIGHT - 40, card_width=0)


def _endpoints(cluster: Any, service: Any) -> list[tuple[str, bool, str]]:
    """Return address, readiness and ports of all endpoints of a Service."""
    mine = [
        endpoint_slice
        for endpoint_slice in cluster.slices
        if endpoint_slice.namespace == service.namespace
        and endpoint_slice.labels.get(SERVICE_NAME) == service.name
    ]
    return [
        (
            endpoint.addresses[0],
            endpoint.conditions.ready is not False,
            ",".join(str(port.port) for port in endpoint_slice.ports),
        )
        for endpoint_slice in mine
        for endpoint in endpoint_slice.endpoints
    ][:8]


def _pods(cluster: Any, service: Any, rows: Sequence[tuple[str, bool, str]]) -> list[Any]:
    """Return the selected Pods in the order of their endpoints, then up to two Pods that the
    selector does not match.
    """
    at = {ip: place for place, (ip, *_) in enumerate(rows)}
    mine = [pod for pod in cluster.pods.values() if pod.status.pod_ip in at]
    others = [
        pod
        for pod in cluster.pods.values()
        if pod.status.pod_ip not in at and pod.namespace == service.namespace
    ]
    return [*sorted(mine, key=lambda pod: at[pod.status.pod_ip]), *others[: min(2, 8 - len(mine))]]


def _service(service: Any) -> Iterator[Shape]:
    ports = ", ".join(
        f"{port.port} → {port.target_port or port.port}" for port in service.spec.ports
    )
    selector = ",".join(f"{key}={value}" for key, value in service.spec.selector.items())
    lines = (
        (Words("cluster IP", "Cluster IP"), service.spec.cluster_ip),
        (Words("port", "端口"), ports),
        (Words("DNS", "DNS"), f"{service.name}.{service.namespace}.svc"),
        (Words("selector", "选择算符"), selector or "–"),
    )
    tops = [50 + 24 * place for place in range(len(lines))]
    yield from named_box(
        Rect("service", 0, 112, 214, 150, r=8, fill="tint:blue", stroke="blue", width=2),
        TextRow("name", f"Service {service.name}", 22, left=16, weight=600, size=14),
        *(
            TextRow(f"{place}/name", name, tops[place], left=16)
            for place, (name, _) in enumerate(lines)
        ),
        *(
            TextRow(str(place), fit(value, 122, LETTERS), tops[place], right=14, weight=600)
            for place, (_, value) in enumerate(lines)
        ),
        size=LETTERS,
    )


def _slice(service: Any, rows: Sequence[tuple[str, bool, str]]) -> Iterator[Shape]:
    height = 46 + 30 * max(1, len(rows))
    yield Line("named", 216, 187, 288, 187, stroke="muted", width=2)
    yield Label("named/told", 252, 174, Words("by label", "按标签"), size=LETTERS, fill="muted")
    yield Rect("slice", 292, SLICE_TOP, 250, height, r=8, fill="card", stroke="line")
    yield Label(
        "slice/name",
        308,
        SLICE_TOP + 21,
        fit(f"EndpointSlice {service.name}-…", 220),
        anchor="start",
        weight=600,
        layer=1,
    )
    for place, (ip, is_ready, ports) in enumerate(rows):
        look = POD_LOOKS["Ready" if is_ready else "Running"]
        fill, stroke, _ = look.paint()
        row = Rect(
            f"endpoint/{ip}",
            306,
            _row_y(place) - 12,
            222,
            24,
            r=5,
            fill=fill,
            stroke=stroke,
            layer=1,
        )
        yield from named_box(
            row,
            TextRow("ip", fit(f"{ip}:{ports}", 140, LETTERS), left=10, weight=600),
            TextRow("said", look.words, right=8),
            size=LETTERS,
        )
    if not rows:
        yield Label(
            "slice/none",
            308,
            _row_y(0),
            Words("no endpoint", "没有端点"),
            anchor="start",
            size=LETTERS,
            fill="muted",
            layer=1,
        )


SLICE_TOP = 96.0


def _row_y(place: int) -> float:
    return SLICE_TOP + 52 + 30 * place


def _pod_column(shown: Sequence[Any], rows: Sequence[tuple[str, bool, str]]) -> Iterator[Shape]:
    states = {ip: is_ready for ip, is_ready, _ in rows}
    pitch = min(58.0, 340 / max(1, len(shown)))
    for place, pod in enumerate(shown):
        y, ip, high = 58 + pitch * place, pod.status.pod_ip, min(48.0, pitch - 8)
        is_mine, key = ip in states, f"pod/{pod.name}"
        labels = ", ".join(f"{name}={value}" for name, value in sorted(pod.labels.items()))
        labels_text = fit(labels, 190, LETTERS) or Words("no label", "没有标签")
        state, box = "Ready" if states.get(ip) else "Running", Box(690, y, 214, high)
        if is_mine:
            yield pod_box(
                key, box, fit(pod.name, 90), state, note=labels_text, size=LETTERS, label=pod.name
            )
        else:
            top = 15.0 if high > 40 else None
            below = (
                (TextRow("labels", labels_text, 33, left=10, fill="muted"),) if high > 40 else ()
            )
            name = TextRow("name", fit(pod.name, 100), top, left=10, weight=600, fill="muted")
            yield from named_box(
                Rect(key, *box, r=5, fill="paper", stroke="line"), name, *below, size=LETTERS
            )
        middle = y + (15 if high > 40 else high / 2)
        yield Label(f"{key}/ip", 894, middle, ip, anchor="end", size=LETTERS, layer=1)
        if is_mine:
            stroke = POD_LOOKS[state].role
            at = _row_y([row[0] for row in rows].index(ip))
            way = f"M688 {y + high / 2:g}C616 {y + high / 2:g} 616 {at:g} 536 {at:g}"
            yield Path(
                f"{key}/way",
                way,
                stroke=stroke,
                width=2.5 if states[ip] else 1.5,
                dashed=not states[ip],
            )
            yield Path(
                f"{key}/head", f"M541 {at - 5:g}L535 {at:g}L541 {at + 5:g}", stroke=stroke, width=2
            )


def _selector(service: Any) -> Iterator[Shape]:
    """Draw the selector above the picture."""
    if not service.spec.selector:
        description = Words(
            "no selector: you add the endpoints yourself", "没有选择算符：端点要自己写"
        )
        yield Label("selector/told", 417, 24, description, size=LETTERS, fill="muted")
        return
    yield Path(
        "selector",
        "M107 110C107 34 130 34 170 34L760 34C790 34 797 36 797 50",
        stroke="blue",
        width=2,
        dashed=True,
    )
    yield Path("selector/head", "M791 46L797 53L803 46", stroke="blue", width=2)
    text = ",".join(f"{key}={value}" for key, value in service.spec.selector.items())
    description = Words(f"the selector {text} selects Pods", f"选择算符 {text} 选出 Pod")
    yield Label("selector/told", 417, 20, fit(description, 480, LETTERS), size=LETTERS)
    note = Words("the EndpointSlice controller writes addresses", "EndpointSlice 控制器写入地址")
    yield Label("controller/told", 417, 76, note, size=LETTERS, fill="muted")
