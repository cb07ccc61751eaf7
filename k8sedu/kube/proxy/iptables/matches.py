"""The conditions of a rule's modules (`-m …`), and the order in which they are checked.

A rule matches if all its conditions hold, so their order does not change the result. Conditions
that may depend on data outside a dump are checked late, so that fewer of them matter. Conditions
with side effects (a random number, an entry in a list) come last.

Source: iptables-extensions(8), "MATCH EXTENSIONS"; linux, net/netfilter/xt_*.c.
"""

from collections.abc import Callable, Iterator
from functools import lru_cache
from ipaddress import ip_address

from k8sedu.kube.proxy.iptables.conditions import (
    Condition,
    State,
    Test,
    apply_negation,
    format_option,
    header_condition,
    never,
)
from k8sedu.kube.proxy.iptables.open_matches import open_condition
from k8sedu.kube.proxy.iptables.probability import SCALE, threshold
from k8sedu.kube.proxy.iptables.syntax import Module, Option, Parts
from k8sedu.kube.proxy.iptables.targets import NO_EFFECT_TARGETS
from k8sedu.kube.proxy.packet import (
    Packet,
    Reason,
)

ALWAYS_MATCHING_MODULES = {"comment", "limit", "nfacct", "quota", "quota2"}
"""Modules that always match in this model: comments, counters, and limits that are never
reached.
"""
SIDE_EFFECT_MODULES = {"statistic", "recent"}
"""Modules with side effects."""


def conditions(parts: Parts) -> tuple[Condition, ...]:
    """Return the conditions of a rule in the order in which they are checked.

    >>> from k8sedu.kube.proxy.iptables.syntax import parse_rule
    >>> match = "-s 10.0.0.0/8 -i eth0 -m set --match-set POOLS src -p tcp -m tcp --dport 80"
    >>> line = f"-A A {match} -j ACCEPT"
    >>> [condition.text for condition in conditions(parse_rule(line))]
    ['-s 10.0.0.0/8', '-p tcp', '--dport 80', '-i eth0', '-m set --match-set POOLS src']
    """
    order = ("-d", "-s", "-p", "-f", "-i", "-o")
    header_options = sorted(parts.head, key=lambda option: order.index(option.name))
    certain = [
        header_condition(option) for option in header_options if option.name not in {"-i", "-o"}
    ]
    # A dump does not say which interface a packet uses.
    uncertain = [
        header_condition(option) for option in header_options if option.name in {"-i", "-o"}
    ]
    side_effects: list[Condition] = []
    for module in parts.modules:
        if module.name in SIDE_EFFECT_MODULES:
            side_effects.extend(MODULES[module.name](module))
        elif module.name in MODULES:
            certain.extend(MODULES[module.name](module))
        elif module.name not in ALWAYS_MATCHING_MODULES:
            uncertain.append(open_condition(module))
    if parts.target in NO_EFFECT_TARGETS or not parts.target:
        uncertain = [
            Condition(condition.text, _use_default_answers(condition.test))
            for condition in uncertain
        ]
    return (*certain, *uncertain, *side_effects)


def _use_default_answers(test: Test) -> Test:
    """Return the same test, but use the default answer for unknown conditions and do not record
    them. This is for rules that have no effect on the packet's path, so no second walk is needed
    for the opposite answer.
    """

    def test_with_defaults(packet: Packet, state: State) -> bool:
        unknown = state.unknown
        state.unknown = None
        try:
            return test(packet, state)
        finally:
            state.unknown = unknown

    return test_with_defaults


# -- ports -----------------------------------------------------------------------------------------


@lru_cache(maxsize=4096)
def _parse_ports(text: str) -> tuple[tuple[int, int], ...]:
    """Parse ranges of ports: `80`, `30000:32767`, `80,443`. Either end of a range may be open."""
    pairs = (part.partition(":") for part in text.split(","))
    return tuple(
        (int(first or 0), int(last or 65_535) if colon else int(first))
        for first, colon, last in pairs
    )


def _is_in_ranges(port: int, text: str) -> bool:
    return any(first <= port <= last for first, last in _parse_ports(text))


def _port_conditions(module: Module) -> Iterator[Condition]:
    for option in module.options:
        if option.name in {"--dport", "--dports", "--destination-port", "--destination-ports"}:
            test = _destination_port_test(option.value)
        elif option.name in {"--sport", "--sports", "--source-port", "--source-ports"}:
            test = _source_port_test(option.value)
        elif option.name in {"--port", "--ports"}:
            test = _either_port_test(option.value)
        else:
            test = _flags_test(option)
        yield Condition(format_option(option), apply_negation(option, test))


def _destination_port_test(text: str) -> Test:
    if text.isdigit():
        port = int(text)
        return lambda packet, _: packet.destination_port == port
    return lambda packet, _: _is_in_ranges(packet.destination_port, text)


def _source_port_test(text: str) -> Test:
    return lambda packet, _: _is_in_ranges(packet.source_port, text)


def _either_port_test(text: str) -> Test:
    return lambda packet, _: (
        _is_in_ranges(packet.source_port, text) or _is_in_ranges(packet.destination_port, text)
    )


def _flags_test(option: Option) -> Test:
    """Return the test for TCP flags. The first packet of a connection has SYN, its reply SYN and
    ACK; no other flags occur in this model.
    """
    if option.name not in {"--syn", "--tcp-flags"}:
        return never
    mask_text, required_text = (
        ("FIN,SYN,RST,ACK", "SYN") if option.name == "--syn" else option.values
    )
    mask = _parse_flags(mask_text)
    required_flags = _parse_flags(required_text)

    def test(_: Packet, state: State) -> bool:
        flags = {"SYN", "ACK"} if "ESTABLISHED" in state.ct_states else {"SYN"}
        return mask & flags == required_flags

    return test


def _parse_flags(text: str) -> frozenset[str]:
    """Parse flag names, including ALL and NONE."""
    if text == "ALL":
        return frozenset({"SYN", "ACK", "FIN", "RST", "URG", "PSH"})
    return frozenset(text.split(",")) - {"NONE"}


# -- addresses -------------------------------------------------------------------------------------


def _addrtype_conditions(module: Module) -> Iterator[Condition]:
    interface_limit = next(
        (option.name for option in module.options if option.name.startswith("--limit-iface-")), ""
    )
    for option in module.options:
        if option.name in {"--src-type", "--dst-type"}:
            text = f"{format_option(option)} {interface_limit}".rstrip()
            test = _addrtype_test(
                option.value, interface_limit, is_source=option.name == "--src-type"
            )
            yield Condition(text, apply_negation(option, test))


def _addrtype_test(types: str, interface_limit: str, *, is_source: bool) -> Test:
    """Return the test for an address type. With `--limit-iface-in` or `-out`, an address of the
    node is LOCAL only on its own interface.
    """

    def test(packet: Packet, state: State) -> bool:
        address = packet.source if is_source else packet.destination
        interface = (
            packet.in_interface if interface_limit == "--limit-iface-in" else packet.out_interface
        )
        is_local = state.is_local(address) and (
            not interface_limit or state.interface_with(address) in {"", interface}
        )
        return ("LOCAL" if is_local else _remote_address_type(address)) in types.split(",")

    return test


@lru_cache(maxsize=4096)
def _remote_address_type(address: str) -> str:
    """Return the type of an address that does not belong to the node; the default is UNICAST."""
    if ip_address(address).is_multicast:
        return "MULTICAST"
    if address == "255.255.255.255":
        return "BROADCAST"
    return "UNICAST"


def _iprange_conditions(module: Module) -> Iterator[Condition]:
    for option in module.options:
        first, _, last = option.value.partition("-")
        is_source = option.name == "--src-range"
        yield Condition(
            format_option(option),
            apply_negation(option, _iprange_test(first, last or first, is_source=is_source)),
        )


def _iprange_test(first: str, last: str, *, is_source: bool) -> Test:
    low = int(ip_address(first))
    high = int(ip_address(last))
    return lambda packet, _: (
        low <= int(ip_address(packet.source if is_source else packet.destination)) <= high
    )


# -- random choice and session affinity ------------------------------------------------------------


def _statistic_conditions(module: Module) -> Iterator[Condition]:
    if module.value("--mode") == "random":
        probability = module.value("--probability")
        yield Condition(
            f"--probability {probability}", _random_test(threshold(probability), probability)
        )
    else:
        # The mode `nth` depends on how many packets the kernel has seen.
        yield open_condition(module)


def _random_test(limit: int, probability: str) -> Test:
    """Return a test that compares a random 31-bit number with a limit, as the kernel does. The test
    leaves a description of its draw in `state.drawn`.
    """

    def test(_: Packet, state: State) -> bool:
        draw = state.rng.getrandbits(31)
        number = f"{draw / SCALE:.4f}"
        limit_text = f"{float(probability):.4f}"
        is_below = draw < limit
        state.drawn = Reason(
            f"drew {number}, {'below' if is_below else 'not below'} {limit_text}",
            f"抽到 {number}，{'小于' if is_below else '不小于'} {limit_text}",
        )
        return is_below

    return test


def _recent_conditions(module: Module) -> Iterator[Condition]:
    verb = module.option("--set", "--rcheck", "--update", "--remove")
    if verb is None:
        return
    seconds = module.value("--seconds")
    name = module.value("--name")
    within_ms = int(seconds) * 1000 if seconds else None
    text = f"recent {format_option(verb)} {name}" + (f" within {seconds} s" if seconds else "")
    test = _recent_test(verb.name, name, within_ms, reap=module.option("--reap") is not None)
    yield Condition(text, apply_negation(verb, test))


def _recent_test(verb: str, name: str, within_ms: int | None, *, reap: bool) -> Test:
    def test(packet: Packet, state: State) -> bool:
        if verb == "--set":
            state.recent.set(name, packet.source, now_ms=state.now_ms)
            return True
        if verb == "--remove":
            return state.recent.remove(name, packet.source)
        is_listed = state.recent.check(
            name, packet.source, within_ms=within_ms, now_ms=state.now_ms, reap=reap
        )
        # kube-proxy uses --rcheck, which renews nothing. The --set in the endpoint's chain restarts
        # the affinity timeout.
        if is_listed and verb == "--update":
            state.recent.set(name, packet.source, now_ms=state.now_ms)
        return is_listed

    return test


# -- the connection --------------------------------------------------------------------------------


def _conntrack_conditions(module: Module) -> Iterator[Condition]:
    for option in module.options:
        test = CONNECTION[option.name](option.value) if option.name in CONNECTION else never
        yield Condition(format_option(option), apply_negation(option, test))


def _state_test(text: str) -> Test:
    states = frozenset(text.split(","))
    return lambda _, state: bool(states & state.ct_states)


def _direction_test(direction: str) -> Test:
    wants_original = direction.upper() == "ORIGINAL"

    def test(packet: Packet, state: State) -> bool:
        # `state.asked` is the first packet of the connection.
        is_original = state.asked is None or packet.source == state.asked.source
        return is_original == wants_original

    return test


def _apply_to_first_packet(option: str) -> Callable[[str], Test]:
    """Return the function that creates the test for an original address or port of the connection.
    The test is the header condition `option` (or "port" for the destination port), applied to the
    first packet of the connection.
    """

    def make_test(value: str) -> Test:
        test = (
            _destination_port_test(value)
            if option == "port"
            else header_condition(Option(option, (value,))).test
        )
        return lambda _, state: state.asked is not None and test(state.asked, state)

    return make_test


CONNECTION: dict[str, Callable[[str], Test]] = {
    "--ctstate": _state_test,
    "--state": _state_test,
    "--ctdir": _direction_test,
    "--ctproto": _apply_to_first_packet("-p"),
    "--ctorigsrc": _apply_to_first_packet("-s"),
    "--ctorigdst": _apply_to_first_packet("-d"),
    "--ctorigdstport": _apply_to_first_packet("port"),
}
"""Option of the conntrack module → the function that creates the test for its value."""


def _mark_conditions(module: Module) -> Iterator[Condition]:
    for option in module.options:
        if option.name == "--mark":
            value, _, mask = option.value.partition("/")
            mark = int(value, 0)
            bits = int(mask or "0xffffffff", 0)
            test = _mark_test(mark, bits, of_connection=module.name == "connmark")
            yield Condition(format_option(option), apply_negation(option, test))


def _mark_test(mark: int, mask: int, *, of_connection: bool) -> Test:
    if of_connection:
        return lambda _, state: state.connection_mark & mask == mark
    return lambda packet, _: packet.mark & mask == mark


# -- limits, and properties that all packets in this model have ------------------------------------


def _limit_conditions(module: Module) -> Iterator[Condition]:
    """Yield the test for a rate or connection limit, which packets in this model never exceed."""
    for option in module.options:
        if option.name.endswith(("-above", "-upto")) or option.name == "--hashlimit":
            yield Condition(
                format_option(option),
                apply_negation(option, never if option.name.endswith("-above") else _match_always),
            )


def _match_always(_packet: Packet, _state: State) -> bool:
    return True


def _rpfilter_conditions(module: Module) -> Iterator[Condition]:
    """Yield the test for reverse path filtering, which all packets in this model pass."""
    if module.option("--invert"):
        yield Condition("-m rpfilter --invert", never)
    else:
        yield Condition("-m rpfilter", _match_always)


def _pkttype_conditions(module: Module) -> Iterator[Condition]:
    for option in module.options:
        yield Condition(
            format_option(option),
            apply_negation(option, _match_always if option.value == "unicast" else never),
        )


def _ipsec_conditions(module: Module) -> Iterator[Condition]:
    policy = module.value("--pol")
    yield Condition(f"-m policy --pol {policy}", _match_always if policy == "none" else never)


MODULES: dict[str, Callable[[Module], Iterator[Condition]]] = {
    "tcp": _port_conditions,
    "udp": _port_conditions,
    "sctp": _port_conditions,
    "udplite": _port_conditions,
    "dccp": _port_conditions,
    "multiport": _port_conditions,
    "addrtype": _addrtype_conditions,
    "iprange": _iprange_conditions,
    "statistic": _statistic_conditions,
    "recent": _recent_conditions,
    "conntrack": _conntrack_conditions,
    "state": _conntrack_conditions,
    "mark": _mark_conditions,
    "connmark": _mark_conditions,
    "hashlimit": _limit_conditions,
    "connlimit": _limit_conditions,
    "rpfilter": _rpfilter_conditions,
    "pkttype": _pkttype_conditions,
    "policy": _ipsec_conditions,
}
