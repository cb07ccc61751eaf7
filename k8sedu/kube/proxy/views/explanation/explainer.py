"""Answers `run.explain` for the Service of a run, and for its Pods, nodes and clients."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from functools import partial

from k8sedu.kube.customers.records import has_arrivals, has_customers
from k8sedu.kube.customers.views.explaining.explainer import add_customers, add_pod_customers
from k8sedu.kube.customers.views.explaining.load import explain_balancer
from k8sedu.kube.proxy.example_service import ADDRESS, OUTSIDE, addresses_on, number_node
from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.run_objects import objects_of
from k8sedu.kube.proxy.views.explanation import failures, shares
from k8sedu.kube.proxy.views.explanation.past import Past
from k8sedu.kube.proxy.views.runs.captions import describe_state
from k8sedu.kube.proxy.views.runs.routing import read_routing
from k8sedu.kube.proxy.views.service.labels import label_pods_and_nodes
from k8sedu.kube.proxy.views.service.moment import PodFacts, address_of
from k8sedu.kube.proxy.views.service.names import join_names
from k8sedu.kube.proxy.views.service.scene import routing_scene
from k8sedu.kube.proxy.views.service.words import OUTCOMES, STATES
from k8sedu.language import Words, join_with_commas, plural, say
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import Answer, Entry, Question
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Step

MAX_CAUSES = 8
PREFIXES = {
    "service": ("service", "services", "svc", "endpointslice", "endpoints"),
    "client": ("client", "pod"),
    "node": ("node", "nodes", "kube-proxy"),
    "pod": ("pod", "pods", "po"),
}
"""What a user can write before a name, as in `svc/web`."""


class ServiceExplainer:
    """Explains one moment of a Service's run."""

    def __init__(self, question: Question) -> None:
        self.question = question
        self.objects = objects_of(question.run.parameters)
        self.frame = frame_of(question.step)
        self.first_node = next(iter(self.frame.nodes))
        self.clients = {
            f"client-{number_node(node, self.objects.node_names)}": node
            for node in self.frame.nodes
        }
        """Client → the node from which its picture is drawn."""
        if question.run.parameters.get("outside_per_s"):
            self.clients["outside"] = self.first_node
        self.connections = question.list_steps("request", "connection_opened", "connection_broken")

    def list_names(self) -> Iterable[str]:
        """Return the Service, and all Pods, nodes and clients of the run."""
        pods = frame_of(self.question.run[-1]).pods
        return self.objects.service.name, *pods, *self.frame.nodes, *self.clients

    def explain(self, name: str) -> Answer | None:
        """Return the answer for a name, a label or an address."""
        spellings = {
            (prefix + spelling).lower(): (kind, subject)
            for kind, subject, names in self._list_subjects()
            for prefix in ("", *(f"{word}/" for word in PREFIXES[kind]))
            for spelling in names
        }
        match spellings.get("/".join(name.lower().split())):
            case "service", _:
                return self._explain_service()
            case "client", client:
                return self._explain_client(client)
            case "node", node:
                return self._explain_node(node)
            case "pod", ip:
                return self._explain_pod(ip)
        return None

    def _list_subjects(self) -> Iterator[tuple[str, str, Iterable[str]]]:
        """Yield each thing's kind, key and names. Of two things with one name, the later wins."""
        run = self.question.run
        service = self.objects.service
        labels = label_pods_and_nodes(frame_of(run[-1]).pods, self.frame.nodes)
        short_labels = label_pods_and_nodes((), self.frame.nodes, has_zones=True)
        names = service.name, f"{service.namespace}/{service.name}", ADDRESS
        yield "service", service.name, (*names, *PREFIXES["service"])
        for client, node in self.clients.items():
            node_ip, client_ip = addresses_on(node, self.objects.node_names)
            yield "client", client, (client, OUTSIDE if client == "outside" else client_ip)
            yield "node", node, (node, labels[node], short_labels[node], node_ip)
        for step in (run[0], *run.where("start"), self.question.step):
            for name, pod in frame_of(step).pods.items():
                if step.kind != "start" or name == step.actor or step is self.question.step:
                    yield (
                        "pod",
                        pod.ip,
                        (name, labels[name], pod.ip, f"{pod.ip}:{self.objects.target_port}"),
                    )

    # -- a Pod -------------------------------------------------------------------------------------

    def _explain_pod(self, ip: str) -> Answer:
        hosts = {pod.ip: pod.node for pod in self.frame.pods.values()}
        past = Past(self.question, hosts.get(ip, self.first_node))
        pod = past.pods.get(f"{ip}:{self.objects.target_port}")
        if pod is None:
            name = self.question.run.where("start", ip=ip)[0].actor
            future_pod = ip if name in self.frame.pods else name
            return Answer(_write_state(future_pod, [Words("not created yet", "尚未创建")]))
        own = [step for step in self.connections if step.detail.endpoint == pod.endpoint]
        # Connections that were lost at a Pod's previous address still concern its name.
        namesakes = [other for other in past.pods.values() if other.name == pod.name]
        endpoints = {other.endpoint for other in namesakes[: namesakes.index(pod) + 1]}
        connections = [step for step in self.connections if step.detail.endpoint in endpoints]
        causes = [
            *_explain_pod_state(past, pod, past.nodes),
            *failures.explain_failures(past, connections, past.nodes),
        ]
        if pod.state == "ready":
            causes += shares.explain_policies(past, self.connections, past.nodes)
            causes += explain_balancer(self.question.run) or shares.explain_choice(
                past, past.requests
            )
            causes += shares.explain_long_lived(past, self.connections)
            causes += shares.explain_source(past, _select_requests(own))
        elif pod.state != "dead":
            causes += shares.explain_long_lived(past, own)
        history = [step for step in past.pod_events if step.actor == pod.name]
        subject = past.name_pods([pod.endpoint])
        state = _write_state(subject, _describe_pod(past, pod))
        answer = self._answer(past, pod.name, state, causes, history=history, connections=own)
        key = f"{self.objects.service.namespace}/{pod.name}"
        return add_pod_customers(answer, self.question, key)

    # -- connections -------------------------------------------------------------------------------

    def _explain_service(self) -> Answer:
        past = Past(self.question, self.first_node)
        count = sum(is_ready for _, is_ready, _, _ in self.frame.slice)
        endpoints = Words(plural(count, "ready endpoint"), f"{count} 个就绪的端点")
        service = self.objects.service
        title = f"Service {service.name}"
        facts = endpoints, *_count_connections(past, self.connections)
        state = _write_state(title, facts)
        answer = self._explain_traffic(past, service.name, state, self.connections, past.nodes)
        if not has_arrivals(self.question.run, service.key, self.question.time_us):
            return answer
        answer = self._demote_clients(past, answer._replace(state=_write_state(title, [endpoints])))
        return add_customers(answer, self.question, service.key)

    def _demote_clients(self, past: Past, answer: Answer) -> Answer:
        """Leave out how the built-in clients are routed, which each client's own answer says."""
        asides = [
            *shares.explain_long_lived(past, self.connections),
            *shares.explain_source(past, past.requests),
        ]
        # The customers of a balancer never meet the rules, and affinity lists the clients' Pods.
        if explain_balancer(self.question.run) or past.settings.affinity_seconds:
            asides += shares.explain_choice(past, past.requests)
        causes = [entry for entry in answer.causes if entry not in asides]
        history = list(answer.history)
        if past.requests:
            text = say(
                "Apart from the customers, the built-in clients have sent {requests}: {outcomes}.",
                "除顾客之外，内置客户端还发出了 {count} 个请求：{outcomes}。",
                requests=plural(len(past.requests), "request"),
                count=len(past.requests),
                outcomes=join_with_commas(_count_outcomes(past, past.requests)),
            )
            history.append(Entry(self.question.time_us, text))
        return answer._replace(causes=causes, history=history)

    def _explain_client(self, client: str) -> Answer:
        node = self.clients[client]
        past = Past(self.question, node)
        connections = [step for step in self.connections if step.actor == client]
        place = say("on {node}", "位于 {node}", node=node)
        nodes: Sequence[str] = [node]
        if client == "outside":
            nodes = past.nodes if past.settings.get("external_policy") else nodes
            # A load balancer skips the nodes that fail its health check.
            entrances = {step.detail.node for step in connections} or set(nodes)
            names = join_names(name for name in nodes if name in entrances)
            place = say("uses the NodePort on {x}", "使用 {x} 上的 NodePort", x=names)
        state = _write_state(client, (place, *_count_connections(past, connections)))
        return self._explain_traffic(past, client, state, connections, nodes)

    def _explain_node(self, node: str) -> Answer:
        past = Past(self.question, node)
        connections = [step for step in self.connections if step.detail.node == node]
        state = _write_state(node, (*_describe_rules(past), *_count_connections(past, connections)))
        return self._explain_traffic(past, node, state, connections, [node])

    def _explain_traffic(
        self, past: Past, name: str, state: Words, connections: Sequence[Step], nodes: Sequence[str]
    ) -> Answer:
        requests = _select_requests(connections)
        causes = list(_explain_stale_rules(past, nodes))
        causes += failures.explain_failures(past, connections, nodes)
        has_failures = any(map(failures.has_failed, requests))
        if not past.pods:
            causes.append(failures.describe_empty_selector(past))
        for pod in past.pods.values():
            causes += shares.explain_unready_endpoint(past, pod)
        # A node may get no traffic precisely because of a policy.
        traffic = connections if name in self.clients else self.connections
        causes += shares.explain_policies(past, traffic, nodes)
        if not has_failures or past.settings.affinity_seconds:
            causes += shares.explain_choice(past, requests)
        if not has_failures:
            retries = [step for step in requests if step.detail.tries > 1]
            causes += (_explain_retry(past, step) for step in retries[:1])
            causes += shares.explain_long_lived(past, connections)
            causes += shares.explain_source(past, requests)
            for pod in _choose_changed_pods(past):
                causes += _explain_pod_state(past, pod, nodes)
        return self._answer(
            past, name, state, causes, history=past.pod_events, connections=connections
        )

    def _answer(
        self,
        past: Past,
        name: str,
        state: Words,
        causes: Iterable[Entry],
        *,
        history: Sequence[Step],
        connections: Sequence[Step],
    ) -> Answer:
        """Keep the first few causes, with one sentence for a step, and add the picture."""
        distinct: dict[object, Entry] = {}
        for entry in causes:
            distinct.setdefault(entry.step or entry.text, entry)
        chosen = sorted(
            list(distinct.values())[:MAX_CAUSES], key=lambda entry: entry.step or len(past.steps)
        )
        failure = next(filter(failures.has_failed, reversed(_select_requests(connections))), None)
        draw = partial(_draw, past, failure)
        return Answer(state, chosen, [past.recall(step) for step in history], draw, (name,))


def _explain_stale_rules(past: Past, nodes: Sequence[str]) -> Iterator[Entry]:
    """Yield why the rules of these nodes are stale now, and the latest change that they lack."""
    late_nodes = [node for node in nodes if past.rules[node].is_stale]
    yield from past.describe_stale_nodes(late_nodes)
    routed = {endpoint for node in nodes for endpoint in past.rules[node].endpoints}
    changes = [
        (events[-1], pod)
        for pod in past.pods.values()
        if pod.endpoint in routed and past.routing.is_stale(pod.endpoint)
        if (events := past.list_events(pod))
    ]
    if changes:
        change, pod = max(changes)
        is_dead = pod.state == "dead"
        yield from failures.describe_end(past, pod) if is_dead else [past.describe(change)]
        if not late_nodes:
            yield from past.describe_lag(pod, nodes)


def _select_requests(connections: Sequence[Step]) -> list[Step]:
    return [step for step in connections if step.kind == "request"]


def _explain_retry(past: Past, request: Step) -> Entry:
    templates = (
        "{answer} In userspace mode, kube-proxy tries the next Pod if one does not answer.",
        "{answer}在 userspace 模式下，一个 Pod 没有响应时，kube-proxy 会尝试下一个。",
    )
    return Entry.of(request, say(*templates, answer=past.describe(request).text))


def _choose_changed_pods(past: Past) -> list[PodFacts]:
    """Return the Pod that has changed last, or else those that have never been ready."""
    if not past.pod_events:
        return [pod for pod in past.pods.values() if pod.state != "ready"]
    ip = past.pod_events[-1].detail.ip
    return [pod for pod in past.pods.values() if address_of(pod.endpoint) == ip]


def _explain_pod_state(past: Past, pod: PodFacts, nodes: Sequence[str]) -> Iterator[Entry]:
    """Yield the change that gave a Pod its state, and how far the news has traveled."""
    events = past.list_events(pod, "delete", "kill", "gone") or past.list_events(pod)[-1:]
    if pod.state == "dead":
        yield from failures.describe_end(past, pod)
    elif events:
        yield past.describe(events[-1])
    elif pod.state != "ready":
        yield failures.describe_initial_unready(pod)
    yield from shares.explain_unready_endpoint(past, pod)
    if events:
        yield from past.describe_lag(pod, nodes)
        yield from past.follow_change(pod, events[0], nodes)


def _write_state(subject: str | Words, facts: Iterable[Words]) -> Words:
    return StateRow(subject, tuple(map(Fact, facts))).text


def _describe_pod(past: Past, pod: PodFacts) -> Iterator[Words]:
    yield STATES[pod.state]
    yield say(
        "{ip} on {node}", "地址 {ip}，位于 {node}", ip=address_of(pod.endpoint), node=pod.node
    )
    count = sum(pod.endpoint in rules.endpoints for rules in past.rules.values())
    total = len(past.nodes)
    yield Words(
        f"in the rules of {count} of {plural(total, 'node')}",
        f"{total} 个节点中有 {count} 个的规则通向它",
    )
    if past.requests:
        yield _count_answers(past, pod)
    if past.settings.keep_open:
        count = past.routing.long_lived.count(pod.endpoint)
        yield Words(plural(count, "long-lived connection"), f"{count} 个长连接")


def _count_answers(past: Past, pod: PodFacts) -> Words:
    """Count by name, as the tables do. Several Pods can have had one name."""
    answers = (step.detail for step in past.requests if step.detail.outcome == "answered")
    endpoints = [
        answer.endpoint for answer in answers if past.pods[answer.endpoint].name == pod.name
    ]
    own_count = endpoints.count(pod.endpoint)
    total = len(past.requests)
    if has_customers(past.question.run):
        return say(
            "answered {count} of the {requests} not from customers",
            "响应了 {total} 个非顾客请求中的 {count} 个",
            count=own_count,
            total=total,
            requests=plural(total, "request"),
        )
    if own_count == len(endpoints):
        return Words(
            f"answered {own_count} of the Service's {plural(total, 'request')}",
            f"响应了 Service 的 {total} 个请求中的 {own_count} 个",
        )
    return Words(
        f"Pods of this name answered {len(endpoints)} of the Service's {plural(total, 'request')}"
        f" ({own_count} at this address)",
        f"同名的 Pod 共响应了 Service 的 {total} 个请求中的 {len(endpoints)} 个"
        f"（在这个地址上 {own_count} 个）",
    )


def _describe_rules(past: Past) -> Iterator[Words]:
    rules = past.routing.rules
    if any(map(past.routing.is_stale, rules.endpoints)) or rules.is_stale:
        yield Words("stale rules", "规则已过时")
    addresses = {"ClusterIP": rules.inside}
    if past.routing.service.node_port:
        addresses["NodePort"] = rules.outside
    for address, endpoints in addresses.items():
        templates = "the {address} leads to {pods}", "{address} 通向 {pods}"
        if not endpoints:
            templates = "no endpoint for the {address}", "{address} 没有可用的端点"
        yield say(*templates, address=address, pods=past.name_pods(endpoints))


def _count_connections(past: Past, connections: Sequence[Step]) -> Iterator[Words]:
    requests = _select_requests(connections)
    total = Words(plural(len(requests), "request"), f"{len(requests)} 个请求")
    if not has_customers(past.question.run):
        yield total
    elif requests:
        yield say("{x} not from customers", "{x}不是来自顾客", x=total)
    yield from _count_outcomes(past, requests)


def _count_outcomes(past: Past, steps: Sequence[Step]) -> Iterator[Words]:
    requests = [step.detail for step in steps]
    outcomes = Counter(request.outcome for request in requests)
    if count := outcomes.pop("answered", 0):
        answered = (request for request in requests if request.outcome == "answered")
        counts = Counter(past.pods[request.endpoint].name for request in answered)
        pods = join_names([f"{name} ({number})" for name, number in counts.most_common()])
        yield say("{count} answered by {pods}", "{count} 个由 {pods} 响应", count=count, pods=pods)
    for outcome, count in outcomes.items():
        yield say(
            "{count} {outcome}", "{count} 个{outcome}", count=count, outcome=OUTCOMES[outcome]
        )


def _draw(past: Past, failure: Step | None) -> Frame:
    """Draw the latest failed request, or else the present."""
    step = failure or past.question.step
    routing = past.routing._replace(acting="", ended=None)
    caption = describe_state(past.question.run, past.question.step, routing, past.question.time_us)
    if failure is not None:
        routing, *_ = read_routing(past.question.run, failure.detail.node, failure)
        caption = past.describe(failure).text
    scene = routing_scene(routing, caption=caption, rule_menu=None)
    return Frame(step.time_us, step.kind, step.actor, scene)
