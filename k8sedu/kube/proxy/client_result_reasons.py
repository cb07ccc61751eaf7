"""Explains results that a node's rules do not determine, in one sentence each in English and
Chinese.
"""

from k8sedu.kube.proxy.iptables.unknown_matches import UnknownCondition
from k8sedu.kube.proxy.packet import Step, Walk
from k8sedu.language import Words


def explain_policy_denial(policies: str, restriction: Words) -> Words:
    """Explain that a NetworkPolicy denies the request."""
    return Words(
        f"NetworkPolicy {policies} {restriction.en}: a network plugin that enforces policies drops the"
        " packet, and the client times out",
        f"NetworkPolicy {policies} {restriction.zh}：实施网络策略的网络插件会丢弃该数据包，客户端超时",
    )


def explain_unknown_namespace_labels(policies: str, namespace: str) -> Words:
    """Explain that the result is unknown, because a NetworkPolicy depends on namespace labels that
    the manifests lack.
    """
    command = f"`kubectl get namespace {namespace} -o yaml`"
    return Words(
        f"NetworkPolicy {policies} depends on the labels of namespace {namespace}; to see them, run"
        f" {command}",
        f"NetworkPolicy {policies} 取决于命名空间 {namespace} 的标签，可用 {command} 查看",
    )


def add_unenforced_policy_note(reason: Words, policies: str) -> Words:
    """Add to a reason that a NetworkPolicy denies the request, but that the network plugin is
    assumed not to enforce policies.
    """
    return Words(
        f"{reason.en}; NetworkPolicy {policies} denies it, but the network plugin is assumed not to"
        " enforce policies",
        f"{reason.zh}；NetworkPolicy {policies} 不允许，但假定网络插件不实施网络策略",
    )


def describe_blocked_ingress(
    client: str, server: str, *, has_rules: bool, is_about_port: bool
) -> Words:
    """Describe which clients an ingress policy blocks."""
    if not has_rules:
        return Words(f"allows no client to reach {server}", f"不允许任何客户端访问 {server}")
    port = Words(" on this port", "的这个端口") if is_about_port else Words("", "")
    return Words(
        f"does not allow {client} to reach {server}{port.en}",
        f"不允许 {client} 访问 {server}{port.zh}",
    )


def describe_blocked_egress(
    client: str, server: str, *, has_rules: bool, is_about_port: bool
) -> Words:
    """Describe which targets an egress policy blocks."""
    if not has_rules:
        return Words(f"does not allow {client} to reach anything", f"不允许 {client} 访问任何目标")
    return describe_blocked_ingress(client, server, has_rules=True, is_about_port=is_about_port)


def explain_closed_pod_port(pod: str, port: str, declared_ports: str) -> Words:
    """Explain that the packet reached a Pod, but no program listens on the requested port."""
    return Words(
        f"the packet reaches Pod {pod}, but no program listens on {port} there: its containers"
        f" declare {declared_ports}, and are assumed to use no other port",
        f"数据包到达 Pod {pod}，但那里没有程序监听 {port}：其容器声明的端口是 {declared_ports}，"
        "并假定它们不用其他端口",
    )


def untranslated_port(reason: Words) -> Words:
    """Add to a reason that the Service is headless, so no rule translates its port to the
    targetPort.
    """
    return Words(
        f"{reason.en}; the Service is headless, so no rule translates its port to the targetPort",
        f"{reason.zh}；这是无头服务，没有规则把它的端口转换成 Pod 的端口",
    )


def add_undeclared_port_note(reason: Words, port: int) -> Words:
    """Add to a reason that the response is likely but not certain."""
    return Words(
        f"{reason.en}, provided that a program listens on {port}: its containers declare no ports",
        f"{reason.zh}，前提是那里有程序监听 {port}：其容器没有声明端口",
    )


def explain_host_port_response(node: str, port: int, pod: str) -> Words:
    """Explain that a Pod responds at a node's address, because it uses the host network or a host
    port.
    """
    return Words(
        f"this packet is not for a Service: Pod {pod} listens on port {port} of node {node} and"
        " responds",
        f"与 Service 无关：Pod {pod} 监听节点 {node} 的端口 {port}，并作出响应",
    )


def program_of_node(node: str, port: int, program: str) -> Words:
    """Explain that a program on the node may listen on the port."""
    return Words(
        f"no Service or Pod uses port {port} of node {node}: {program} may listen there, but the"
        " manifests do not show this",
        f"节点 {node} 的端口 {port} 不属于任何 Service 或 Pod：可能是 {program} 在监听，"
        "清单（manifest）没有说明",
    )


def closed_at_node(node: str, port: str, open_ports: str) -> Words:
    """Explain that the port on the node is closed."""
    english = (
        f"the open node ports are {open_ports}" if open_ports else "no Service has a node port"
    )
    chinese = (
        f"已开放的节点端口（node port）是 {open_ports}"
        if open_ports
        else "没有 Service 开放节点端口（node port）"
    )
    return Words(
        f"no program listens on {port} of node {node}: {english}",
        f"节点 {node} 上没有程序监听 {port}：{chinese}",
    )


def explain_secondary_address(port: int, node_ip: str) -> Words:
    """Explain that a node port is closed on a node's other addresses."""
    return Words(
        f"in nftables mode, node port {port} is open only on the node's primary address {node_ip}",
        f"在 nftables 模式下，节点端口 {port} 只在节点的主地址 {node_ip} 上开放",
    )


def not_at_localhost(port: int, service: str) -> Words:
    """Explain that the node port is not open on localhost, which only iptables mode supports."""
    return Words(
        f"{port} is the node port of {service}; in this mode, kube-proxy opens it on the node's"
        " addresses, but not on localhost",
        f"{port} 是 {service} 的节点端口（node port），这种模式的 kube-proxy"
        " 只在节点的地址上提供它，不在 localhost",
    )


def explain_pod_localhost(pod: str, port: str, *, is_open: bool | None) -> Words:
    """Explain the result of a Pod's request to its own localhost."""
    if is_open is False:
        return Words(
            f"localhost is Pod {pod} itself, and no program listens on {port} there: the node has"
            " its own localhost",
            f"localhost 就是 Pod {pod} 自己，那里没有程序监听 {port}：节点的 localhost 是另一个",
        )
    listens = Words("listens", "有程序监听") if is_open else Words("may listen", "可能有程序监听")
    return Words(
        f"localhost is Pod {pod} itself, where a program {listens.en} on {port}: the node's rules"
        " do not apply",
        f"localhost 就是 Pod {pod} 自己，那里{listens.zh} {port}：不经过节点的规则",
    )


def explain_external_localhost(client: str) -> Words:
    """Explain that localhost is the client's own machine, outside the cluster."""
    return Words(
        f"localhost is the machine of {client}, not part of the cluster",
        f"localhost 是 {client} 自己的机器，不属于集群",
    )


def wrong_port(service: str, port: str, ports: str, hint: Words, *, is_virtual: bool) -> Words:
    """Explain that the Service does not have this port. A cluster IP is virtual, so no machine has
    the address.
    """
    virtual_note = (
        Words(", and no machine has this address", "，也没有机器拥有该地址")
        if is_virtual
        else Words("", "")
    )
    mismatch_en = f"{service} listens on {ports}, not on {port}{hint.en}"
    mismatch_zh = f"{service} 监听的是 {ports}，而不是 {port}{hint.zh}"
    return Words(
        f"{mismatch_en}: no rule matches the packet{virtual_note.en}",
        f"{mismatch_zh}：没有规则匹配该数据包{virtual_note.zh}",
    )


def explain_proxying_load_balancer(service: str, ip: str) -> Words:
    """Explain that the load balancer handles packets itself (`ipMode: Proxy`), so kube-proxy has no
    rules for its address.
    """
    return Words(
        f"{ip} is the load balancer of {service}, which handles packets itself: the node has no"
        " rule for this address",
        f"{ip} 是 {service} 的负载均衡器，由它自己处理数据包：节点上没有针对该地址的规则",
    )


def explain_service_missing_from_dump(service: str, ip: str) -> Words:
    """Explain that the rules of a dump do not contain a Service from the manifests."""
    return Words(
        f"this node has no rule for {service} at {ip}: perhaps kube-proxy did not know the Service"
        " yet when the rules were saved",
        f"本节点没有针对 {service}（{ip}）的规则：保存规则时，kube-proxy 可能还不知道它",
    )


def no_such_service(ip: str) -> Words:
    """Explain that no Service has this cluster IP."""
    return Words(
        f"{ip} is in the cluster IP range, but no Service has it",
        f"{ip} 在集群 IP 的范围内，但没有 Service 使用它",
    )


def no_such_pod(ip: str) -> Words:
    """Explain that no running Pod has this address."""
    return Words(
        f"{ip} is in the Pod address range, but no running Pod has it",
        f"{ip} 在 Pod 的地址范围内，但没有运行中的 Pod 使用它",
    )


def outside_of_cluster(place: str) -> Words:
    """Explain that the manifests do not describe the target."""
    return Words(
        f"no rule matches {place}: the packet leaves the cluster unchanged, and the manifests do"
        " not describe its destination",
        f"没有规则匹配 {place}：数据包原样离开集群，清单（manifest）没有说明目的地由谁响应",
    )


# -- before the rules ------------------------------------------------------------------------------


def explain_internal_name(service: str, kind: str, suggestion: Words) -> Words:
    """Explain that a client outside the cluster cannot resolve the name of a Service."""
    return Words(
        f"{service} is of type {kind}, and clients outside the cluster cannot resolve its"
        f" name{suggestion.en}",
        f"{service} 的类型是 {kind}，集群之外无法解析它的名字{suggestion.zh}",
    )


def explain_internal_address(address: str, address_kind: Words) -> Words:
    """Explain that the address exists only inside the cluster."""
    return Words(
        f"{address} is {address_kind.en}, and there is no route to it from outside the cluster",
        f"{address} 是{address_kind.zh}，从集群之外没有路由通往那里",
    )


def explain_dns_without_egress(policies: str, restriction: Words, name: str) -> Words:
    """Explain that a NetworkPolicy blocks the client's DNS queries."""
    return Words(
        f"NetworkPolicy {policies} {restriction.en}, not even the DNS server on port 53: the name {name}"
        " cannot be resolved",
        f"NetworkPolicy {policies} {restriction.zh}，连 DNS 服务器的端口 53 也不行：无法解析名字 {name}",
    )


def explain_blocked_dns(policies: str, client: str, name: str) -> Words:
    """Explain that no rule of a NetworkPolicy allows the client's DNS queries."""
    return Words(
        f"NetworkPolicy {policies} does not allow {client} to reach the DNS server on port 53: the"
        f" name {name} cannot be resolved",
        f"NetworkPolicy {policies} 不允许 {client} 访问 DNS 服务器的端口 53：无法解析名字 {name}",
    )


def dns_is_assumed(reason: Words) -> Words:
    """Add to a reason which DNS server is assumed, because the manifests contain none."""
    return Words(
        f"{reason.en} (the DNS server is assumed to be a Pod with the label k8s-app=kube-dns in"
        " kube-system; by default, the only label of that namespace is"
        " kubernetes.io/metadata.name)",
        f"{reason.zh}（假定 DNS 服务器是 kube-system 中带有标签 k8s-app=kube-dns 的 Pod；"
        "该命名空间默认只有 kubernetes.io/metadata.name 一个标签）",
    )


def other_dns(client: str, name: str) -> Words:
    """Explain that the client does not ask the cluster's DNS."""
    return Words(
        f"the dnsPolicy of {client} selects a DNS server other than the cluster's: the name {name}"
        " cannot be resolved",
        f"{client} 的 dnsPolicy 选用的不是集群的 DNS 服务器：无法解析名字 {name}",
    )


def unknown_address(name: str) -> Words:
    """Explain that the result is unknown, because an ipBlock decides about a host name."""
    return Words(
        "an ipBlock of a NetworkPolicy allows only some addresses on the internet, and the"
        f" manifests do not contain the address of {name}; pass the address instead",
        f"NetworkPolicy 的 ipBlock 只允许互联网上的部分地址，而清单（manifest）中没有 {name}"
        " 的地址；请改用地址",
    )


# -- in a dump -------------------------------------------------------------------------------------


def explain_unknown_outcome(question: UnknownCondition, *, is_all: bool) -> Words:
    """Explain that the outcome is unknown, because it depends on a condition that the dump does not
    show.
    """
    incomplete_note = (
        Words("", "") if is_all else Words(" (not all paths were tried)", "（还有未尝试的路径）")
    )
    hint = Words(*(f"; {text}" if text else "" for text in question.told_by))
    return Words(
        f"this dump does not show whether {question.yes.en}{hint.en}{incomplete_note.en}",
        f"该转储没有说明是否 {question.yes.zh}{hint.zh}{incomplete_note.zh}",
    )


def explain_unknown_sender(walk: Walk, question: UnknownCondition) -> Words:
    """Explain a response for which the dump leaves only one thing open: the source address that the
    endpoint sees.
    """
    client = walk.packet.source
    service = walk.service_port or "the address"
    endpoint = walk.endpoint
    condition = question.yes
    return Words(
        f"{endpoint} answers for {service}; whether it sees the client {client} or the node"
        f" depends on whether {condition.en}, which this dump does not show",
        f"{endpoint} 代表 {service} 响应；它看到的是客户端 {client} 还是节点，"
        f"该转储没有说明：取决于是否 {condition.zh}",
    )


def explain_garbled_rule(service: str, chain: str) -> Words:
    """Explain that the endpoint is unknown, because an older iptables printed the endpoint's rule
    incompletely.
    """
    return Words(
        f"this dump does not show the endpoint of {service}: the rule in {chain} is incomplete,"
        " because this `iptables-save` is older than the iptables that kube-proxy uses; the one in"
        " the kube-proxy Pod prints it completely",
        f"该转储没有说明 {service} 通向哪里：{chain} 的规则打印有误，因为 `iptables-save` 比"
        " kube-proxy 所用的 iptables 旧；"
        "kube-proxy Pod 中的那个可以正确打印",
    )


def explain_untracked_packet(step: Step, destination: str) -> Words:
    """Explain that a NOTRACK rule makes the request fail: without conntrack, the packet skips the
    nat table.
    """
    return Words(
        f"chain {step.chain} of table {step.table} disables conntrack for the packet (NOTRACK), so"
        f" it skips the nat table: {destination} is not translated, and no machine has that address",
        f"{step.table} 表的链 {step.chain} 让 conntrack 不跟踪该数据包（NOTRACK），因此它不会进入"
        " nat 表："
        f"{destination} 没有被转换，也没有机器拥有该地址",
    )


def no_route_to_service(ip: str, client: str, *, is_neighbour: bool) -> Words:
    """Explain that a client that is not a Pod has no route to a cluster IP."""
    if is_neighbour:
        return Words(
            f"{ip} is a cluster IP, and {client} is not a Pod: if it is another node, that node's"
            " own rules apply; otherwise, it has no route to this address",
            f"{ip} 是集群 IP，而 {client} 不是 Pod：如果它是另一个节点，"
            "则使用它自己的规则；否则没有通往那里的路由",
        )
    return Words(
        f"{ip} is a cluster IP, and {client} is not a Pod: there is no route to a cluster IP from"
        " outside the cluster (use --via if there is one)",
        f"{ip} 是集群 IP，而 {client} 不是 Pod：从集群之外没有路由通往那里（--via 表示有）",
    )


def explain_no_rule_in_dump(destination: str, caveat: Words | None) -> Words:
    """Explain that no rule matches the address."""
    if caveat is not None:
        return Words(
            f"no rule matches {destination}: {caveat.en}",
            f"没有规则匹配 {destination}：{caveat.zh}",
        )
    return Words(
        f"no rule matches {destination}: the packet continues unchanged, and a dump does not show what"
        " responds at its destination",
        f"没有规则匹配 {destination}：数据包原样继续转发，转储没有说明目的地由谁响应",
    )


def explain_node_local_dns(destination: str) -> Words:
    """Explain that NodeLocal DNSCache responds at this address of a Service, so no rule translates
    it.
    """
    return Words(
        f"{destination} is the address of this node's own DNS cache, which responds itself: no rule"
        " translates the address",
        f"{destination} 是本节点自己的 DNS 缓存的地址，由它响应：没有规则转换该地址",
    )


def explain_own_node_address(destination: str) -> Words:
    """Explain that the address is the node's own, and that no Service uses it."""
    return Words(
        f"no rule matches {destination}: it is an address of this node, and a dump does not show which"
        " programs listen there",
        f"没有规则匹配 {destination}：它是本节点自己的地址，而转储没有说明哪些程序在那里监听",
    )
