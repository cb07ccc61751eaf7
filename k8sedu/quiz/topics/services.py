"""Service routing: which Pods get connections, with which addresses, and how many.

`services_cluster` builds the Pods. The answers come from the iptables rules that the model of
kube-proxy writes for them, and from packets that are sent through these rules.
A `Walk` is a packet's way through the rules, and `kernel` is the iptables of the client's node.

The `plain` Pods match the selector exactly, `extra` has one more label, and `partial` lacks one.
Wrong choices are misconceptions, each with a reply, or slips such as an off-by-one error.
"""

from fractions import Fraction
from itertools import combinations
from random import Random

from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.kube.proxy.example_service import OUTSIDE
from k8sedu.kube.proxy.iptables.proxier import Iptables
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.language import Words, plural, sentences
from k8sedu.quiz.balance import add_distractors
from k8sedu.quiz.model import Choice, Question, Topic, UnsuitableError, Variant, question
from k8sedu.quiz.topics.distractors import names_choice, number_question
from k8sedu.quiz.topics.services_cluster import (
    Network,
    QuizPod,
    cluster_of,
    description,
    figure,
    node_ip,
    random_network,
)

SITUATION = Words(
    "The figure shows a NodePort Service and all Pods in its namespace. kube-proxy runs in iptables"
    " mode, and its rules are up to date. All other settings have their defaults: there is no session"
    " affinity, and both traffic policies are `Cluster`. The Pod network itself translates no"
    " addresses. Each question starts from the state in the figure.",
    "图中是一个 NodePort 类型的 Service，以及同一命名空间中的所有 Pod。kube-proxy 以 iptables 模式运行，"
    "规则已经同步。其他设置都是默认值：没有会话亲和性，两种流量策略都是 `Cluster`。"
    "Pod 网络本身不做地址转换。每道题都从图中的状态开始。",
)


def draw(random: Random) -> Variant:
    """Return a variant."""
    network = random_network(random)
    # Neither the right address nor the right port may always be the larger or longer one.
    ip = f"10.{random.choice((100, 250))}.0.{random.randint(2, 99)}"
    port, target = random.sample((3000, 5000, 8000, 8080, 9090), 2)
    service = network.service._replace(ip=ip, port=port, target_port=target)
    network = network._replace(service=service)
    kernel = _build_iptables(cluster_of(network.service, network.pods), network.client.node)
    walk = kernel.route(_make_client_packet(network), rng=random)
    # Two questions name the chosen Pod. It must be one whose role no other question asks about.
    destination = walk.arrived.destination if walk.arrived else None
    backend = next((pod for pod in network.plain if pod.ip == destination), None)
    if backend is None:
        raise UnsuitableError("the connection went to the Pod with the extra label")
    questions = (
        _ask_endpoints(network, _compute_shares(kernel, walk)),
        _ask_addresses(network, backend, walk),
        _ask_request_count(random, network, backend, kernel),
        _ask_probability(random, network),
    )
    return Variant(
        situation=SITUATION,
        figure=figure(network),
        description=description(network),
        questions=questions,
        facts=network,
    )


def _build_iptables(cluster: ProxyCluster, node: str) -> Iptables:
    kernel = cluster.node(node).mode("iptables")
    assert isinstance(kernel, Iptables)
    return kernel


def _make_client_packet(network: Network) -> Packet:
    service = network.service
    return Packet(network.client.ip, 40_000, service.ip, service.port, in_interface="cbr0")


def _list_endpoint_rules(kernel: Iptables, walk: Walk) -> list[tuple[str, Fraction]]:
    """Return the address and the probability of each endpoint's rule in the Service's chain."""
    tables = kernel.ruleset()
    endpoint_rules = []
    chain = next(name for name in walk.chains if name.startswith("KUBE-SVC-"))
    for rule in tables.rules("nat", chain) or ():
        if rule.target.startswith("KUBE-SEP-"):
            # An endpoint's chain ends with its DNAT rule.
            translation = (tables.rules("nat", rule.target) or ())[-1]
            address = _read_option(translation.text, "--to-destination").partition(":")[0]
            # The last rule has no probability. The others have decimals, such as 0.33333 for 1/3.
            probability = Fraction(_read_option(rule.text, "--probability") or 1)
            endpoint_rules.append((address, probability.limit_denominator(100)))
    return endpoint_rules


def _read_option(rule: str, option: str) -> str:
    _, _, after_option = rule.partition(f" {option} ")
    return after_option.partition(" ")[0]


def _compute_shares(kernel: Iptables, walk: Walk) -> dict[str, Fraction]:
    """Return each address's share of the new connections that take the same way as this walk."""
    shares: dict[str, Fraction] = {}
    for address, probability in _list_endpoint_rules(kernel, walk):
        # A rule sees only the connections that the earlier rules have not taken.
        shares[address] = (1 - sum(shares.values())) * probability
    return shares


def _ask_endpoints(network: Network, shares: dict[str, Fraction]) -> Question:
    served = {pod.name for pod in network.pods if pod.ip in shares}
    unready = network.unready.name
    partial = network.partial.name
    extra = network.extra.name
    not_ready = Words(
        f"{unready} matches the selector, but a Pod that is not Ready gets no new connections.",
        f"{unready} 与选择算符匹配，但未就绪的 Pod 不会收到新连接。",
    )
    missing_label = Words(
        f"A Pod needs every label of the selector, and {partial} lacks `env=prod`.",
        f"Pod 必须具有选择算符中的全部标签，而 {partial} 没有 `env=prod`。",
    )
    extra_label = Words(
        f"The additional label of {extra} does not matter.", f"{extra} 多出的标签不影响匹配。"
    )
    wrong = [
        names_choice(served | {unready}, not_ready),
        names_choice(served | {partial}, missing_label),
        names_choice((served | {unready}) - {extra}, sentences(not_ready, extra_label)),
    ]
    text = Words(
        "Which Pods can receive a new connection to the Service?",
        "发往这个 Service 的新连接可能到达哪些 Pod？",
    )
    right = names_choice(served, sentences(not_ready, missing_label, extra_label))
    groups = (group for size in range(4) for group in combinations((extra, unready, partial), size))
    slips = (names_choice((served - {extra}).union(group), right.reason) for group in groups)
    return add_distractors(question("endpoints", text, right=right, wrong=wrong), wrong, slips)


def _ask_addresses(network: Network, backend: QuizPod, walk: Walk) -> Question:
    service = network.service
    arrived = walk.arrived
    assert arrived is not None
    target = f"{arrived.destination}:{arrived.destination_port}"
    source_kept = Words(
        f"A connection from a Pod to a cluster IP keeps its source address, {arrived.source}.",
        f"从 Pod 发往集群 IP 的连接保留原来的源地址 {arrived.source}。",
    )
    translated = Words(
        f"DNAT replaces the destination with the Pod's address and the `targetPort`, {target}.",
        f"DNAT 把目的地址换成 Pod 的地址和 `targetPort`，即 {target}。",
    )
    both_reasons = sentences(translated, source_kept)
    # The wrong choices have a wrong source, a wrong destination, or both.
    wrong_source = service.ip
    wrong_destination = f"{backend.ip}:{service.port}"
    wrong = [
        _packet_choice(wrong_source, target, source_kept),
        _packet_choice(arrived.source, wrong_destination, translated),
        _packet_choice(wrong_source, wrong_destination, both_reasons),
    ]
    service_address = f"{service.ip}:{service.port}"
    text = Words(
        f"The Pod `client` connects to {service_address}, and the rules choose {backend.name}."
        f" Which source and destination do the packets have when they reach {backend.name}?",
        f"Pod `client` 连接 {service_address}，规则选中了 {backend.name}。"
        f"数据包到达 {backend.name} 时，源地址和目的地址分别是什么？",
    )
    return question(
        "addresses", text, right=_packet_choice(arrived.source, target, both_reasons), wrong=wrong
    )


def _packet_choice(source: str, destination: str, reason: Words) -> Choice:
    return Choice(f"{source} → {destination}", reason, (source, destination))


def _ask_request_count(
    random: Random, network: Network, backend: QuizPod, kernel: Iptables
) -> Question:
    node = network.client.node
    port = network.service.node_port
    internal = random.randrange(20, 100, 4)
    external = random.randrange(120, 660, 60)
    # conntrack treats all later packets of a connection alike, so one of them stands for all.
    repeat_walk = kernel.route(_make_client_packet(network), rng=random)
    pinned = (
        internal
        if repeat_walk.is_known and repeat_walk.endpoint.startswith(f"{backend.ip}:")
        else 0
    )
    outside = Packet(OUTSIDE, 40_000, node_ip(node), port, in_interface="eth0")
    shares = _compute_shares(kernel, kernel.route(outside, rng=random))
    expected = int(pinned + external * shares[backend.ip])
    text = _phrase_request_question(backend.name, f"{node_ip(node)}:{port}", internal, external)
    endpoints = len(shares)
    total = f"{internal} + {external}/{endpoints} = {expected}"
    rule = Words(
        f"A connection stays with its Pod, and {node} spreads new connections evenly over all"
        f" {plural(endpoints, 'ready endpoint')}: {total}.",
        f"一个连接始终到达同一个 Pod，而 {node} 把新连接均匀地分给全部 {endpoints} 个就绪的端点：{total}。",
    )
    mistakes = _wrong_totals(network, internal=internal, external=external, endpoints=endpoints)
    wrong = [Choice(str(count), sentences(why, rule), count) for count, why in mistakes.items()]
    right = Choice(str(expected), rule, expected)
    return number_question(random, "requests", text, right=right, wrong=wrong)


def _phrase_request_question(pod: str, address: str, internal: int, external: int) -> Words:
    english = (
        f"`client` sends {internal} requests over one connection to the Service, for which the"
        f" rules choose {pod}. A host outside the cluster sends {external} requests to {address},"
        f" each over a new connection. How many requests does {pod} receive in total, on average?"
    )
    chinese = (
        f"`client` 通过同一个连接向 Service 发送 {internal} 个请求，规则为这个连接选中了 {pod}。"
        f"集群外的一台主机向 {address} 发送 {external} 个请求，每个请求都新建一个连接。"
        f"{pod} 平均一共会收到多少个请求？"
    )
    return Words(english, chinese)


def _wrong_totals(
    network: Network, *, internal: int, external: int, endpoints: int
) -> dict[int, Words]:
    node = network.client.node
    unready = network.unready.name
    extra = network.extra.name
    mistakes: dict[int, Words] = {}
    mistakes[(internal + external) // endpoints] = Words(
        "A Service balances connections, not requests.", "Service 均衡的是连接，而不是请求。"
    )
    mistakes[internal] = Words(
        f"{node} has no ready endpoint of its own, but it forwards to other nodes.",
        f"{node} 上没有就绪的端点，但它会转发到其他节点。",
    )
    mistakes[internal + external // (endpoints + 1)] = Words(
        f"Neither {unready} nor {network.partial.name} gets a share.",
        f"{unready} 和 {network.partial.name} 都分不到连接。",
    )
    mistakes[internal + external // (endpoints - 1)] = Words(
        f"{extra} gets a share, too, despite its additional label.",
        f"{extra} 虽然多一个标签，同样会分到连接。",
    )
    mistakes[internal + external] = Words(
        "Without session affinity, each connection of a host gets its own random choice.",
        "没有会话亲和性时，同一台主机的每个连接都单独随机选择。",
    )
    return mistakes


def _ask_probability(random: Random, network: Network) -> Question:
    count = random.randint(6, 12)
    number = random.randint(3, count - 2)
    template = network.plain[0]
    # The Pods of node nK have addresses in 10.244.K.0/24.
    pods = [
        template._replace(name=f"p{n}", ip=f"10.244.{template.node[1]}.{100 + n}")
        for n in range(count)
    ]
    kernel = _build_iptables(cluster_of(network.service, pods), network.client.node)
    walk = kernel.route(_make_client_packet(network), rng=random)
    _, probability = _list_endpoint_rules(kernel, walk)[number - 1]
    untried = count - number + 1
    rule = Words(
        f"A connection that reaches rule {number} has {plural(untried, 'endpoint')} left, so the rule"
        f" must match with probability {probability}.",
        f"到达第 {number} 条规则的连接还有 {untried} 个端点可选，所以这条规则的概率必须是 {probability}。",
    )
    text = Words(
        f"Suppose that the Service grows to {count} ready endpoints. Its iptables chain has one rule"
        " for each endpoint, and the rules are tried in order until one matches. Which probability"
        f" does kube-proxy write in rule {number} of these {count}?",
        f"假设这个 Service 扩容到 {count} 个就绪的端点。它的 iptables 链中每个端点对应一条规则，"
        f"规则按顺序尝试，直到有一条匹配。kube-proxy 在其中第 {number} 条规则里写的概率是多少？",
    )
    mistakes = _wrong_probabilities(count, number)
    wrong = [Choice(str(odds), sentences(why, rule), float(odds)) for odds, why in mistakes.items()]
    right = Choice(str(probability), rule, float(probability))
    draft = number_question(random, "probability", text, right=right, wrong=wrong)
    slips = (Choice(f"1/{n}", rule, 1 / n) for n in range(max(untried - 2, 2), untried + 4))
    return add_distractors(draft, wrong, slips, trap=1 / count)


def _wrong_probabilities(count: int, number: int) -> dict[Fraction, Words]:
    untried = count - number + 1
    mistakes: dict[Fraction, Words] = {}
    mistakes[Fraction(1, untried + 1)] = Words(
        f"That is the probability in rule {number - 1}.", f"这是第 {number - 1} 条规则的概率。"
    )
    mistakes[Fraction(1, untried - 1)] = Words(
        f"That is the probability in rule {number + 1}.", f"这是第 {number + 1} 条规则的概率。"
    )
    mistakes[Fraction(number, count)] = Words(
        f"That is the share of the first {number} rules together.",
        f"这是前 {number} 条规则合计分到的比例。",
    )
    mistakes[Fraction(untried, count)] = Words(
        f"That is the share of connections that reach rule {number}.",
        f"这是能到达第 {number} 条规则的连接所占的比例。",
    )
    mistakes[Fraction(1, count)] = Words(
        "That is each endpoint's share of all connections.", "这是每个端点在全部连接中所占的比例。"
    )
    return mistakes


TOPIC = Topic("services", Words("Service routing", "Service 路由"), draw)
