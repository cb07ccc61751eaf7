"""Modules whose conditions depend on data outside the rules: an ipset's members, a bridge, a
process.

Sometimes the packet is enough to decide: a packet from a Pod does not come from a process on the
node, and a packet from the node's uplink did not come through a bridge. Otherwise the answer is
unknown, and a walk continues with an assumed one (`unknown_matches`).

Source: iptables-extensions(8) (set, physdev, owner, socket); linux, net/netfilter/xt_physdev.c,
xt_owner.c.
"""

from __future__ import annotations

from collections.abc import Callable

from k8sedu.kube.proxy.iptables.conditions import Condition, State, said
from k8sedu.kube.proxy.iptables.syntax import Module, Option
from k8sedu.kube.proxy.iptables.unknown_matches import BRIDGES, PODS, Question
from k8sedu.kube.proxy.packet import Packet
from k8sedu.language import Words


def open_condition(module: Module) -> Condition:
    """Return one condition for a whole module. The kube-proxy mode or the module's own test checks
    it; if neither can, the answer is assumed.
    """
    text = " ".join([f"-m {module.name}", *map(said, module.options)])
    known = TESTS.get(module.name)

    def test(packet: Packet, state: State) -> bool:
        matcher = state.matchers.get(module.name)
        if matcher is not None:
            return matcher(module, packet)
        return known(module, packet, state) if known is not None else _assumed(text, state)

    return Condition(text, test)


def _assumed(text: str, state: State) -> bool:
    return state.is_so(
        Question(
            Words(f"the packet matches `{text}`", f"数据包满足 `{text}`"),
            Words(f"the packet does not match `{text}`", f"数据包不满足 `{text}`"),
        )
    )


def _in_sets(module: Module, packet: Packet, state: State) -> bool:
    """Return whether the packet's addresses and ports are in the sets of
    `--match-set NAME src,dst`.
    """
    return all(
        _in_set(option, packet, state)
        for option in module.options
        if option.name in {"--match-set", "--set"}
    )


def _in_set(option: Option, packet: Packet, state: State) -> bool:
    name, ways = (*option.values, "src")[:2]
    return (
        state.unknown is not None and state.unknown.has(name, packet, ways)
    ) != option.is_negated


def _by_bridge(module: Module, packet: Packet, state: State) -> bool:
    """Return whether the packet came in through a port of a bridge. Conditions on the outgoing port
    never match, because a routed packet does not have one yet.
    """
    return all(_of_bridge(option, packet, state) != option.is_negated for option in module.options)


def _of_bridge(option: Option, packet: Packet, state: State) -> bool:
    if option.name in {"--physdev-is-out", "--physdev-out"} or not _is_from_bridge(packet, state):
        return False
    if option.name == "--physdev-is-bridged":
        return packet.in_interface == packet.out_interface and "DNAT" not in state.ct_states
    return option.name == "--physdev-is-in" or state.is_so(
        Question(
            Words(
                f"{packet.source} comes in through the port {option.value}",
                f"{packet.source} 经端口 {option.value} 进入",
            ),
            Words(
                f"{packet.source} does not come in through the port {option.value}",
                f"{packet.source} 不经端口 {option.value} 进入",
            ),
        )
    )


def _is_from_bridge(packet: Packet, state: State) -> bool:
    if packet.in_interface != PODS or state.unknown is None:
        return packet.in_interface.startswith(BRIDGES)
    if not state.unknown.may_be_bridged(packet.source):
        return False
    return state.is_so(
        Question(
            Words(f"{packet.source} comes in through a bridge", f"{packet.source} 经由网桥进入"),
            Words(
                f"{packet.source} does not come in through a bridge",
                f"{packet.source} 不经由网桥进入",
            ),
            Words("specify it with --via INTERFACE", "用 --via 接口 说明"),
        )
    )


def _of_process(module: Module, packet: Packet, state: State) -> bool:
    """Return whether a process on the node sent the packet. Only packets without an incoming
    interface can come from one.
    """
    if packet.in_interface:
        return all(option.is_negated for option in module.options)
    return _assumed(" ".join([f"-m {module.name}", *map(said, module.options)]), state)


def _has_socket(module: Module, packet: Packet, state: State) -> bool:
    """Return whether a program on the node receives the packet. No program receives forwarded
    packets.
    """
    return state.is_local(packet.destination) and _assumed(
        " ".join([f"-m {module.name}", *map(said, module.options)]), state
    )


TESTS: dict[str, Callable[[Module, Packet, State], bool]] = {
    "set": _in_sets,
    "physdev": _by_bridge,
    "owner": _of_process,
    "socket": _has_socket,
}
