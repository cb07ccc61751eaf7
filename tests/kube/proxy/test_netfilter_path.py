"""Compare all modes with random Services: which endpoints receive requests, how often, and that no
others do.
"""

from collections import Counter
from random import Random
from typing import Any, NamedTuple

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.changes import ChangeTracker, Update
from k8sedu.kube.proxy.iptables.proxier import Iptables
from k8sedu.kube.proxy.ipvs.proxier import Ipvs
from k8sedu.kube.proxy.nftables.proxier import Nftables
from k8sedu.kube.proxy.node import MODES, Mode, ProxyNode, route
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.kube.proxy.userspace.proxier import Userspace

SETTINGS = ProxySettings(local_value="10.244.0.0/16")
CONDITIONS = [(True, True, False), (False, True, True), (False, False, True), (False, False, False)]
"""The states of an endpoint as (ready, serving, terminating): running, terminating but serving,
terminating, not ready.
"""
SOURCES = {"pod": "10.244.1.99", "node": "192.168.10.11", "world": "203.0.113.9"}


class Case(NamedTuple):
    """Random Services with their endpoints."""

    ports: tuple[ServicePort, ...]
    backends: tuple[tuple[Backend, ...], ...]


@st.composite
def cases(draw: st.DrawFn) -> Case:
    """Generate one to three Services with up to four endpoints each; endpoints of different
    Services have different addresses.
    """
    ports, backends = [], []
    for number in range(1, draw(st.integers(1, 3)) + 1):
        ports.append(
            ServicePort(
                ServicePortName(
                    "default", f"web-{number}", "http", draw(st.sampled_from(["TCP", "UDP"]))
                ),
                f"10.96.0.{number}",
                80,
                node_port=draw(st.sampled_from([0, 30_000 + number])),
                external_ips=draw(st.sampled_from([(), (f"198.51.100.{number}",)])),
                is_internal_local=draw(st.booleans()),
                is_external_local=draw(st.booleans()),
                affinity_seconds=draw(st.sampled_from([0, 60])),
            )
        )
        found = draw(st.lists(st.tuples(st.booleans(), st.sampled_from(CONDITIONS)), max_size=4))
        backends.append(
            tuple(
                Backend(f"10.244.{2 - is_here}.{10 * number + place}", 8080, is_here, *state)
                for place, (is_here, state) in enumerate(found)
            )
        )
    return Case(tuple(ports), tuple(backends))


def programmed(case: Case, mode: str) -> ProxyNode:
    """Return a node that has synced a case."""
    node = ProxyNode(SETTINGS, (mode,))  # type: ignore[arg-type]  # a mode's name
    tracker: ChangeTracker = node.tracker
    tracker.ports.update({port.name: port for port in case.ports})
    tracker.backends.update(
        {
            port.name: tuple(sorted(found, key=lambda each: each.text))
            for port, found in zip(*case, strict=True)
        }
    )
    node.mode(mode).sync(tracker, Update(is_full=True))
    return node


def may_answer(
    port: ServicePort, backends: tuple[Backend, ...], mode: str, *, is_inside: bool, source: str
) -> set[str]:
    """Return the endpoints that may reply, derived only from their conditions."""

    def pool(found: list[Backend]) -> set[str]:
        ready = {each.text for each in found if each.is_ready}
        return ready or {each.text for each in found if each.is_serving and each.is_terminating}

    if mode == "userspace":
        return {each.text for each in backends if each.is_ready}
    everywhere, here = pool(list(backends)), pool([each for each in backends if each.is_local])
    is_short_cut = mode != "ipvs" and source in {"pod", "node"}
    is_local = port.is_internal_local if is_inside else port.is_external_local and not is_short_cut
    if not is_local:
        return everywhere
    is_outside_too = not port.is_internal_local or port.is_externally_accessible
    return here or (everywhere if mode == "ipvs" and is_outside_too else set())


def asked(case: Case, source: str) -> list[tuple[int, bool, Packet]]:
    """Yield packets to every address of every Service."""
    found = []
    for place, port in enumerate(case.ports):
        places = [
            (True, port.cluster_ip, port.port),
            *((False, ip, port.port) for ip in port.external_ips),
        ]
        places += [(False, "192.168.10.11", port.node_port)] if port.node_port else []
        for is_inside, ip, number in places:
            packet = Packet(SOURCES[source], 40_000 + len(found), ip, number, port.name.protocol)  # type: ignore[arg-type]
            found.append((place, is_inside, packet))
    return found


def serves_outside(case: Case, place: int) -> bool:
    """Return whether this node serves clients from outside, according to the Service's external
    policy.
    """
    backends = case.backends[place]
    is_here = any(each.is_local and (each.is_ready or each.is_last_resort) for each in backends)
    return is_here or not case.ports[place].is_external_local


@pytest.mark.parametrize("mode", MODES)
@settings(max_examples=25)
@given(case=cases(), source=st.sampled_from(sorted(SOURCES)), seed=st.integers(0, 2**32))
def test_modes_agree(mode: str, case: Case, source: str, seed: int) -> None:
    """In every mode, the reply comes from an allowed endpoint and from the requested address, and
    there is none if no endpoint is allowed.

    The modes differ in the same cases as the real ones. Userspace mode ignores traffic policies and
    terminating endpoints. In nftables mode, the check for rejected packets comes before any
    rewriting, so the node's own packets to an external address are dropped if the policy allows no
    endpoint. In IPVS mode, packets go to Pods on other nodes if a Service with an external address
    has none here (a client outside then discards the reply, because it comes from the Pod), and
    Pods in the cluster have no direct path.
    """
    node, rng = programmed(case, mode), Random(seed)
    for place, is_inside, packet in asked(case, source):
        walk = route(packet, node, mode, rng=rng)
        expected = may_answer(
            case.ports[place], case.backends[place], mode, is_inside=is_inside, source=source
        )
        is_outer = packet.destination in case.ports[place].external_ips
        if mode == "nftables" and source == "node" and is_outer and not serves_outside(case, place):
            expected = set()
        assert (walk.outcome == "delivered") == bool(expected), (packet, walk.outcome, expected)
        if expected:
            assert walk.endpoint in expected
            assert walk.service_port == case.ports[place].text
            is_lost = (
                mode == "ipvs"
                and source == "world"
                and not is_inside
                and not serves_outside(case, place)
            )
            assert (walk.answer == packet.answer()) != is_lost, walk.reason.en


@pytest.mark.parametrize("mode", MODES)
@given(case=cases(), source=st.sampled_from(sorted(SOURCES)), seed=st.integers(0, 2**32))
@settings(max_examples=15)
def test_connections_are_kept(mode: str, case: Case, source: str, seed: int) -> None:
    """All packets of a connection go to the same endpoint, and the replies return to the client."""
    node, rng = programmed(case, mode), Random(seed)
    for _, _, packet in asked(case, source):
        first = route(packet, node, mode, rng=rng)
        again = route(packet, node, mode, rng=rng, now_ms=5)
        if first.outcome == "delivered":
            assert (again.endpoint, again.arrived, again.answer, again.is_known) == (
                first.endpoint,
                first.arrived,
                first.answer,
                True,
            )


def distribution(mode: str, count: int, draws: int, seed: int) -> Counter[str]:
    port = ServicePort(ServicePortName("default", "web", "http"), "10.96.0.7", 80)
    case = Case(
        (port,), (tuple(Backend(f"10.244.2.{place}", 8080) for place in range(1, count + 1)),)
    )
    node, rng = programmed(case, mode), Random(seed)
    walks = (
        route(Packet("10.244.1.99", 1_024 + turn, "10.96.0.7", 80), node, mode, rng=rng)
        for turn in range(draws)
    )
    return Counter(walk.endpoint for walk in walks)


@pytest.mark.parametrize("seed", [11])
@pytest.mark.parametrize("count", [3, 7])
@pytest.mark.parametrize("mode", ["iptables", "nftables"])
def test_chances(mode: str, count: int, seed: int) -> None:
    """In modes with random choice, each of n endpoints gets 1/n, within five standard
    deviations.
    """
    draws, hits = 400, distribution(mode, count, 400, seed)
    bound = 5 * (draws * (count - 1)) ** 0.5 / count
    assert all(
        abs(hits[f"10.244.2.{place}:8080"] - draws / count) < bound for place in range(1, count + 1)
    )


@pytest.mark.parametrize("count", [2, 3, 7])
@pytest.mark.parametrize("mode", ["ipvs", "userspace"])
def test_turns(mode: str, count: int) -> None:
    """In modes with round robin, each of n endpoints gets 1/n, with a difference of at most one."""
    hits = distribution(mode, count, 100, seed=1)
    assert sorted(hits.values()) == [100 // count] * (count - 100 % count) + [100 // count + 1] * (
        100 % count
    )


def kernel_of(node: ProxyNode, mode: str) -> Any:
    """Return everything that a mode has written to the kernel, in sorted order."""
    found = node.mode(mode)
    if isinstance(found, Ipvs):
        servers = {
            server.key: (server.flags, server.timeout_s, sorted(real.text for real in server.reals))
            for server in found.servers
        }
        return (
            servers,
            {name: list(entries) for name, entries in found.sets.items()},
            found.bound_addresses,
            found.tables,
        )
    if isinstance(found, Nftables):
        return found.dump()
    if isinstance(found, Iptables):
        return {
            table: {chain: sorted(rules) for chain, rules in chains.items()}
            for table, chains in found.ruleset().tables.items()
        }
    assert isinstance(found, Userspace)
    return (
        set(found.listeners),
        {name: balancer.endpoints for name, balancer in found.balancers.items()},
        found.tables.rule_count,
    )


CHANGES = st.lists(
    st.tuples(
        st.sampled_from(["one", "two"]),
        st.lists(st.sampled_from(["10.244.1.5@node-1", "10.244.2.5", "-10.244.2.6"]), unique=True),
        st.sampled_from(["", "Local", "sticky", "gone"]),
    ),
    min_size=1,
    max_size=6,
)


@pytest.mark.parametrize("mode", MODES)
@settings(max_examples=15, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(changes=CHANGES)
def test_parts_make_a_whole(mode: str, changes: list[tuple[str, list[str], str]], web: Any) -> None:
    """After any changes with a sync after each, the kernel has the same state as after one sync of
    the final objects.
    """
    node, fresh = ProxyNode(SETTINGS, (mode,)), ProxyNode(SETTINGS, (mode,))  # type: ignore[arg-type]  # a mode's name
    last: dict[str, Any] = {}
    for turn, (name, endpoints, how) in enumerate(changes):
        spec = (
            {"externalTrafficPolicy": "Local"}
            if how == "Local"
            else {"sessionAffinity": "ClientIP"}
            if how == "sticky"
            else {}
        )
        number = {"one": 1, "two": 2}[name]
        objects = web(
            *endpoints,
            name=name,
            clusterIP=f"10.96.0.{number}",
            node_port=30_000 + number,
            externalIPs=["198.51.100.9"],
            **spec,
        )
        (node.drop if how == "gone" else node.put)(*objects)
        node.sync(now_ms=10_000 * turn)
        last.pop(name, None)
        last |= {} if how == "gone" else {name: objects}
    node.sync(now_ms=10_000 * len(changes))
    fresh.put(*(each for objects in last.values() for each in objects))
    fresh.sync()
    assert kernel_of(node, mode) == kernel_of(fresh, mode)


@pytest.mark.parametrize("mode", ["iptables", "ipvs", "nftables"])
def test_udp_after_a_sync(mode: str, web: Any) -> None:
    """If its endpoint is removed, a UDP client reaches a different one after the next sync; a TCP
    client does not notice the sync.
    """
    ends = {}
    for protocol in ("UDP", "TCP"):
        node = ProxyNode(SETTINGS, (mode,), web("10.244.2.1", protocol=protocol))  # type: ignore[arg-type]  # a mode's name
        packet = Packet("10.244.1.99", 40_000, "10.96.0.7", 80, protocol)  # type: ignore[arg-type]  # one of the three
        route(packet, node, mode, rng=Random(1))
        node.put(*web("10.244.2.2", protocol=protocol))
        node.sync()
        ends[protocol] = route(packet, node, mode, rng=Random(1)).endpoint
    assert ends == {"UDP": "10.244.2.2:8080", "TCP": "10.244.2.1:8080"}


@pytest.mark.parametrize("mode", MODES)
def test_questions_by_size(mode: str) -> None:
    """With more Services, a first packet checks more rules in the modes with lists, and the same
    number in those with lookups.
    """

    def asked_last(count: int) -> int:
        numbers = range(1, count + 1)
        ports = [
            ServicePort(
                ServicePortName("default", f"web-{number}", "http"), f"10.96.1.{number}", 80
            )
            for number in numbers
        ]
        case = Case(
            tuple(ports), tuple((Backend(f"10.244.2.{number}", 8080),) for number in numbers)
        )
        return route(
            Packet("10.244.1.99", 40_000, ports[-1].cluster_ip, 80),
            programmed(case, mode),
            mode,
            rng=Random(1),
        ).rules_asked

    grown = asked_last(200) - asked_last(2)
    assert grown == (198 if mode in {"iptables", "userspace"} else 0)


def test_walks_look_alike() -> None:
    """Every mode describes a packet in the same form: as sent, as received, the reply, and the
    reason.
    """
    port = ServicePort(ServicePortName("default", "web", "http"), "10.96.0.7", 80)
    case, packet = (
        Case((port,), ((Backend("10.244.2.1", 8080),),)),
        Packet("10.244.1.99", 40_000, "10.96.0.7", 80),
    )
    walks: dict[str, Walk] = {
        mode: route(packet, programmed(case, mode), mode, rng=Random(1)) for mode in MODES
    }
    assert {walk.mode for walk in walks.values()} == set(MODES)
    told: set[Any] = {
        (walk.outcome, walk.endpoint, walk.service_port, walk.answer) for walk in walks.values()
    }
    assert told == {("delivered", "10.244.2.1:8080", "default/web:http", packet.answer())}
    assert all(
        walk.reason.en and walk.reason.zh and walk.steps and walk.back for walk in walks.values()
    )


def test_protocol_of_modes() -> None:
    """Each mode implements the protocol: it syncs, routes packets and tracks connections."""
    for make in MODES.values():
        mode: Mode = make(SETTINGS)
        assert len(mode.conntrack) == 0
