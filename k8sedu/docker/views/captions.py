"""Captions for the steps in a run of a Docker host."""

from k8sedu.language import Words, plural
from k8sedu.trace import Step


def caption(step: Step) -> Words:
    """Return the caption for a step.

    >>> from k8sedu.trace import Frozen
    >>> caption(Step(0, 0, "crash", "web", Frozen(address="172.17.0.2", restart_us=None), None)).en
    '**web crashes** and releases its address 172.17.0.2 and its ports. It is not restarted.'
    """
    detail = step.detail
    if "packet" in detail:
        return _describe_hop(step)
    if step.kind == "crash":
        return _describe_crash(step)
    if step.kind == "error":
        return Words(f"**Refused:** {detail.text}", f"**被拒绝：** {detail.text}")
    ports = ", ".join(detail.get("ports", ()))
    english, chinese = PLAIN[step.kind]
    count = len(detail.get("containers", ()))
    values = {**detail, "name": step.actor, "count": count, "lost": plural(count, "container")}
    published = _describe_ports(ports)
    return Words(
        english.format(**values, published=published.en),
        chinese.format(**values, published=published.zh),
    )


def _describe_ports(ports: str) -> Words:
    if ports:
        return Words(f"Published: {ports}.", f"已发布：{ports}。")
    return Words(
        "No port is published, so it is not reachable from outside.",
        "没有发布端口，外部无法访问它。",
    )


def _describe_hop(step: Step) -> Words:
    detail = step.detail
    english, chinese = detail.says
    verdict = VERDICTS.get(step.kind)
    if verdict is not None:
        return Words(f"**{verdict.en}:** {english}.", f"**{verdict.zh}：** {chinese}。")
    subject = (
        Words("Answer", "回应")
        if step.kind in {"answer", "answered"}
        else Words("Packet", "数据包")
    )
    place = {"host": "eth0", "sender": detail.origin}.get(detail.place, detail.place)
    location = PLACES.get(place, Words(f"at {place}", f"在 {place}"))
    return Words(
        f"**{subject.en} {location.en}:** {english}.",
        f"**{subject.zh}{location.zh}：** {chinese}。",
    )


def _describe_crash(step: Step) -> Words:
    address = step.detail.address
    wait_us = step.detail.restart_us
    english = f"**{step.actor} crashes** and releases its address {address} and its ports."
    chinese = f"**{step.actor} 崩溃：** 它的地址 {address} 和端口被释放。"
    if wait_us is None:
        return Words(f"{english} It is not restarted.", f"{chinese}它不会被重新启动。")
    wait_ms = wait_us // 1000
    return Words(
        f"{english} Its policy restarts it in {wait_ms} ms.",
        f"{chinese}按重启策略，{wait_ms} 毫秒后重新启动。",
    )


VERDICTS = {
    "delivered": Words("Delivered", "送达"),
    "refused": Words("Refused", "连接被拒绝"),
    "dropped": Words("Lost", "丢失"),
}
PLACES = {
    "outside": Words("outside", "在外部"),
    "host": Words("at the host", "在宿主机"),
    "process": Words("from a program on the host", "来自宿主机上的程序"),
    "network": Words("on the network", "在网络中"),
}
PLAIN = {
    "boot": Words(
        "**A host with Docker:** there are no containers yet.",
        "**一台装有 Docker 的宿主机：** 还没有容器。",
    ),
    "run": Words(
        "**{name} starts at {address}.** {published}",
        "**{name} 启动，地址 {address}。** {published}",
    ),
    "start": Words(
        "**{name} starts again, now at {address}.** {published}",
        "**{name} 重新启动，现在的地址是 {address}。** {published}",
    ),
    "stop": Words(
        "**{name} stops:** its address {address} and ports are released, but not its name.",
        "**{name} 停止：** 归还地址 {address} 和端口，名字仍然保留。",
    ),
    "remove": Words(
        "**{name} is removed:** name, address and ports are free.",
        "**{name} 被删除：** 名字、地址和端口都空了出来。",
    ),
    "conflict": Words(
        "**Conflict:** {text}. Each host port can be published only once.",
        "**冲突：** {text}。宿主机的每个端口只能分配一次。",
    ),
    "host_down": Words(
        "**The host fails with {lost}.** Containers are not restarted on a different host.",
        "**宿主机失效，{count} 个容器随之消失。** 它们不会在其他主机上重新启动。",
    ),
    "host_up": Words(
        "**The host is back.** Containers with a restart policy start again, in any order.",
        "**宿主机恢复。** 设有重启策略的容器启动，顺序不定。",
    ),
    "end": Words(
        "**The run ends.**",
        "**运行结束。**",
    ),
}
