"""The addresses of one packet and its reply, after each place that rewrites them.

The kernel rewrites the destination before it routes a packet, and the source afterward. A run
therefore only has to record the packet as it was sent and as it arrived.
"""

from collections.abc import Iterator, Mapping
from typing import Literal, NamedTuple

from k8sedu.language import Words, say

type HopKind = Literal["send", "dnat", "snat", "proxy", "reply", "answer"]
NAMES: Mapping[HopKind, Words] = {
    "send": Words("as sent", "发出时"),
    "dnat": Words("after DNAT", "DNAT 之后"),
    "snat": Words("after SNAT", "SNAT 之后"),
    "proxy": Words("from kube-proxy", "kube-proxy 发出"),
    "reply": Words("the Pod’s reply", "Pod 的响应"),
    "answer": Words("reply as received", "收到的响应"),
}
_CAPTIONS: Mapping[HopKind, Words] = {
    "send": Words(
        "**The client sends a packet** to {destination}.", "**客户端把数据包发往** {destination}。"
    ),
    "dnat": Words(
        "**A rule on {node} chooses {pod},** and rewrites the destination (DNAT).",
        "**{node} 上的规则选中 {pod}，** 并改写目的地址（DNAT）。",
    ),
    "snat": Words(
        "**{node} rewrites the source** (SNAT), so {pod} does not see the client’s address.",
        "**{node} 改写源地址**（SNAT），所以 {pod} 看不到客户端的地址。",
    ),
    "proxy": Words(
        "**kube-proxy on {node} accepts the connection,** and opens a second one to {pod}.",
        "**{node} 上的 kube-proxy 接受这个连接，** 再另建一个连接到 {pod}。",
    ),
    "reply": Words(
        "**{pod} replies** to the source that it has seen.", "**{pod} 把响应发回**它看到的源地址。"
    ),
    "answer": Words(
        "**{node} restores the addresses,** so the reply comes from the one that the client called.",
        "**{node} 还原地址，** 所以响应正是来自客户端访问的那个地址。",
    ),
}


class Hop(NamedTuple):
    """A packet on one part of its way. Each address includes its port."""

    kind: HopKind
    source: str
    destination: str
    rewritten: tuple[str, ...] = ()
    """The addresses that the node has just put into the packet."""

    def explain(self, *, node: str, pod: str) -> Words:
        """Return what has just happened to the packet."""
        return say(*_CAPTIONS[self.kind], node=node, pod=pod, destination=self.destination)


def list_hops(packets: Mapping[str, tuple[str, str]], mode: str) -> Iterator[Hop]:
    """Yield the hops of a request, given the field `packets` of its frame.

    >>> packets = {"sent": ("c:1", "node:30080"), "arrived": ("node:2", "pod:80")}
    >>> [hop[:3] for hop in list_hops(packets, "iptables")]
    [('send', 'c:1', 'node:30080'), ('dnat', 'c:1', 'pod:80'), ('snat', 'node:2', 'pod:80')]
    """
    client, service = packets["sent"]
    yield Hop("send", client, service)
    if "arrived" not in packets:
        return
    source, endpoint = packets["arrived"]
    if mode == "userspace":
        yield Hop("proxy", source, endpoint, (source, endpoint))
    else:
        yield Hop("dnat", client, endpoint, (endpoint,))
        if source != client:
            yield Hop("snat", source, endpoint, (source,))
    if "answer" in packets:
        yield Hop("reply", endpoint, source)
        answer = packets["answer"]
        restored = tuple(address for address in answer if address not in (endpoint, source))
        yield Hop("answer", *answer, restored)
