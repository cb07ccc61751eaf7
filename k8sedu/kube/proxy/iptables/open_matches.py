"""Modules whose conditions depend on data outside the rules: an ipset's members, a bridge, a
process.

Sometimes the packet is enough to decide: a packet from a Pod does not come from a process on the
node, and a packet from the node's uplink did not come through a bridge. Otherwise the answer is
unknown, and a walk continues with an assumed one (`unknown_matches`).

Source: iptables-extensions(8) (set, physdev, owner, socket); linux, net/netfilter/xt_physdev.c,
xt_owner.c.
"""

from collections.abc import Callable

from k8sedu.kube.proxy.iptables.conditions import Condition, State, format_option
from k8sedu.kube.proxy.iptables.syntax import Module, Option
from k8sedu.kube.proxy.iptables.unknown_matches import BRIDGES, PODS, UnknownCondition
from k8sedu.kube.proxy.packet import Packet
from k8sedu.language import Words


def open_condition(module: Module) -> Condition:
    """Return one condition for a whole module. The kube-proxy mode or the module's own test checks
    it; if neither can, the answer is assumed.
    """
    text = _format_module(module)
    module_test = TESTS.get(module.name)

    def test(packet: Packet, state: State) -> bool:
        matcher = state.matchers.get(module.name)
        if matcher is not None:
            return matcher(module, packet)
        return (
            module_test(module, packet, state)
            if module_test is not None
            else _assume_match(text, state)
        )

    return Condition(text, test)


def _format_module(module: Module) -> str:
    return " ".join([f"-m {module.name}", *map(format_option, module.options)])


def _assume_match(text: str, state: State) -> bool:
    return state.assume(
        UnknownCondition(
            Words(f"the packet matches `{text}`", f"数据包满足 `{text}`"),
            Words(f"the packet does not match `{text}`", f"数据包不满足 `{text}`"),
        )
    )


def _matches_sets(module: Module, packet: Packet, state: State) -> bool:
    """Return whether the packet's addresses and ports are in the sets of
    `--match-set NAME src,dst`.
    """
    return all(
        _matches_set_option(option, packet, state)
        for option in module.options
        if option.name in {"--match-set", "--set"}
    )


def _matches_set_option(option: Option, packet: Packet, state: State) -> bool:
    name, directions = (*option.values, "src")[:2]  # the direction defaults to the source
    is_member = state.unknown is not None and state.unknown.has(name, packet, directions)
    return is_member != option.is_negated


def _matches_physdev(module: Module, packet: Packet, state: State) -> bool:
    """Return whether the packet came in through a port of a bridge. Conditions on the outgoing port
    never match, because a routed packet does not have one yet.
    """
    return all(
        _matches_physdev_option(option, packet, state) != option.is_negated
        for option in module.options
    )


def _matches_physdev_option(option: Option, packet: Packet, state: State) -> bool:
    if option.name in {"--physdev-is-out", "--physdev-out"} or not _is_from_bridge(packet, state):
        return False
    if option.name == "--physdev-is-bridged":
        return packet.in_interface == packet.out_interface and "DNAT" not in state.ct_states
    if option.name == "--physdev-is-in":
        return True
    source = packet.source
    port = option.value
    yes = Words(f"{source} comes in through the port {port}", f"{source} 经端口 {port} 进入")
    no = Words(
        f"{source} does not come in through the port {port}", f"{source} 不经端口 {port} 进入"
    )
    return state.assume(UnknownCondition(yes, no))


def _is_from_bridge(packet: Packet, state: State) -> bool:
    if packet.in_interface != PODS or state.unknown is None:
        return packet.in_interface.startswith(BRIDGES)
    if not state.unknown.may_be_bridged(packet.source):
        return False
    source = packet.source
    yes = Words(f"{source} comes in through a bridge", f"{source} 经由网桥进入")
    no = Words(f"{source} does not come in through a bridge", f"{source} 不经由网桥进入")
    hint = Words("specify it with --via INTERFACE", "用 --via 接口 说明")
    return state.assume(UnknownCondition(yes, no, hint))


def _matches_owner(module: Module, packet: Packet, state: State) -> bool:
    """Return whether a process on the node sent the packet. Only packets without an incoming
    interface can come from one.
    """
    if packet.in_interface:
        return all(option.is_negated for option in module.options)
    return _assume_match(_format_module(module), state)


def _has_socket(module: Module, packet: Packet, state: State) -> bool:
    """Return whether a program on the node receives the packet. No program receives forwarded
    packets.
    """
    return state.is_local(packet.destination) and _assume_match(_format_module(module), state)


TESTS: dict[str, Callable[[Module, Packet, State], bool]] = {
    "set": _matches_sets,
    "physdev": _matches_physdev,
    "owner": _matches_owner,
    "socket": _has_socket,
}
