from random import Random
from typing import Any

import pytest

from k8sedu.kube.proxy.iptables.conditions import State
from k8sedu.kube.proxy.iptables.rules import rule
from k8sedu.kube.proxy.packet import Packet

PACKET = Packet(
    "10.244.1.9", 40_001, "10.96.0.7", 80, in_interface="veth3", out_interface="eth0", mark=0x4001
)


def answer(options: str, packet: Packet = PACKET, **state: Any) -> bool:
    found = State(lambda ip: ip in {"192.168.10.11", "127.0.0.1"}, Random(1), **state)
    return rule(f"-A A {options} -j ACCEPT").first_mismatch(packet, found) is None


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("-d 10.96.0.7", True),
        ("-d 10.96.0.7/32", True),
        ("-d 10.96.0.0/16", True),
        ("-d 10.96.0.8", False),
        ("! -d 10.96.0.8", True),
        ("-d fd00::/8", False),
        ("-s 10.244.0.0/16", True),
        ("! -s 10.244.0.0/16", False),
        ("-p tcp", True),
        ("-p udp", False),
        ("-p 6", True),
        ("-p all", True),
        ("! -p udp", True),
        ("-i veth+", True),
        ("-i veth", False),
        ("! -i cbr0", True),
        ("-o eth0", True),
        ("-p tcp -m tcp --dport 80", True),
        ("-p tcp --dport 30000:32767", False),
        ("-p tcp --dport 70:", True),
        ("-p tcp --sport 40001", True),
        ("-p tcp -m multiport --dports 22,80:90", True),
        ("-p tcp -m multiport ! --dports 22,80", False),
        ("-p tcp --syn", True),
        ("-p tcp ! --syn", False),
        ("-p tcp --tcp-flags FIN,SYN,RST,ACK SYN", True),
        ("-p tcp --tcp-option 8", False),
        ("-p tcp -m multiport --ports 40001", True),
        ("-m conntrack --ctorigdst 10.0.0.1", False),
        ("-p icmp --icmp-type 8", False),
        ("-m mark --mark 0x4000/0x4000", True),
        ("-m mark --mark 0x4000", False),
        ("-m mark ! --mark 0x8000/0x8000", True),
        ("-m addrtype --dst-type LOCAL", False),
        ("-m addrtype ! --dst-type LOCAL", True),
        ("-m comment --comment x", True),
        ("-m limit --limit 5/min", True),
        ("-m nfacct --nfacct-name x", True),
        ("-m owner --uid-owner 0", False),
        ("-m conntrack --ctstate NEW,RELATED", True),
        ("-m conntrack ! --ctstate ESTABLISHED", True),
        ("-m state --state INVALID", False),
        ("-f", False),
        ("-p tcp --tcp-flags FIN,SYN FIN,SYN", False),
        ("-p tcp --tcp-flags FIN,RST NONE", True),
        ("-m iprange --src-range 10.244.1.1-10.244.1.20", True),
        ("-m iprange ! --dst-range 10.96.0.7", False),
        ("-m addrtype --dst-type UNICAST,MULTICAST", True),
        ("-m addrtype --dst-type MULTICAST", False),
        ("-m pkttype --pkt-type broadcast", False),
        ("-m rpfilter --invert", False),
        ("-m rpfilter", True),
        ("-m policy --dir in --pol none", True),
        ("-m hashlimit --hashlimit-upto 5/sec --hashlimit-name x", True),
        ("-m hashlimit --hashlimit-above 5/sec --hashlimit-name x", False),
        ("-m connlimit --connlimit-above 20 --connlimit-mask 32", False),
        ("-m connmark --mark 0x80/0x80", False),
        ("-m conntrack --ctproto 6", False),
        ("-m physdev ! --physdev-is-in", True),
        ("-m physdev --physdev-is-in", False),
        ("-m physdev ! --physdev-out vethwe-bridge", True),
        ("-m string --string x --algo bm", False),
        ("-m owner ! --uid-owner 0", True),
        ("-m set --match-set ANY src", False),
        ("-m set ! --match-set ANY src", True),
        ("-m socket --transparent", False),
    ],
)
def test_questions(options: str, expected: bool) -> None:
    """Each condition has the same result as in the kernel; an unknown one does not match."""
    assert answer(options) == expected


def test_the_first_packet() -> None:
    """Conditions on a connection use the first packet before any rewriting; a reply has a different
    direction and different flags.
    """
    opened = {"asked": PACKET, "ct_states": frozenset({"ESTABLISHED"})}
    back = Packet("10.244.2.3", 8080, PACKET.source, 40_001)
    wanted = (
        "-m conntrack --ctorigdst 10.96.0.7 --ctorigdstport 80 --ctproto 6 --ctorigsrc"
        " 10.244.0.0/16"
    )
    assert answer(wanted, back, **opened)
    assert answer("-m conntrack --ctdir REPLY", back, **opened)
    assert not answer("-m conntrack --ctdir ORIGINAL", back, **opened)
    assert not answer("-p tcp --syn", back, **opened)


def test_an_address_of_an_interface() -> None:
    """If an interface is given, an address is only local on the interface that has it."""
    to_node = PACKET._replace(destination="192.168.10.11", in_interface="eth0")
    limited = "-m addrtype --dst-type LOCAL --limit-iface-in"
    assert answer(limited, to_node, interface_with=lambda _: "eth0")
    assert not answer(limited, to_node, interface_with=lambda _: "eth1")


def test_local_addresses() -> None:
    """The settings of the node decide whether an address is local."""
    assert answer("-m addrtype --dst-type LOCAL", PACKET._replace(destination="192.168.10.11"))
    assert answer("-m addrtype --src-type LOCAL", PACKET._replace(source="127.0.0.1"))


def test_further_modules() -> None:
    """The conditions of an additional module are passed to its handler, with their options."""
    matchers = {
        "set": (
            lambda module, packet: (
                module.value("--match-set") == "VIPS" and packet.destination == "10.96.0.7"
            )
        )
    }
    assert answer("-m set --match-set VIPS dst,dst", matchers=matchers)
    assert not answer("-m set --match-set OTHERS dst,dst", matchers=matchers)


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_chance(seed: int) -> None:
    """A rule with probability 1/3 matches a third of all packets, within five standard deviations;
    0 never matches, 1 always does.
    """
    found, draws = rule("-A A -m statistic --mode random --probability 0.3333333333 -j B"), 20_000
    state = State(lambda _: False, Random(seed))
    hits = sum(found.first_mismatch(PACKET, state) is None for _ in range(draws))
    assert abs(hits - draws / 3) < 5 * (draws * 2 / 9) ** 0.5
    assert not answer("-m statistic --mode random --probability 0.0000000000")
    assert answer("-m statistic --mode random --probability 1.0000000000")
