from typing import cast

import pytest

from k8sedu.kube.proxy.iptables.saved_sets import SavedSetError, is_sets, read_sets
from k8sedu.kube.proxy.packet import Packet, Protocol, socket_of

SAVED = """create SRC hash:ip family inet hashsize 1024 maxelem 65536 timeout 0
add SRC 10.42.0.7 timeout 0
create PORTS hash:ip,port family inet hashsize 1024
add PORTS 10.42.0.11,tcp:8080
add PORTS 10.42.0.12,udp:53
create NODEPORTS bitmap:port range 0-65535
add NODEPORTS 30080
create NETS hash:net,port family inet
add NETS 10.0.0.0/8,tcp:80-90
create BOTH list:set size 8
add BOTH SRC
create MACS hash:mac hashsize 1024
add MACS 01:02:03:04:05:06
"""


@pytest.mark.parametrize(
    ("name", "ways", "destination", "expected"),
    [
        ("SRC", "src", "10.42.0.11:8080/TCP", True),
        ("SRC", "dst", "10.42.0.11:8080/TCP", False),
        ("BOTH", "src", "10.0.0.1:80/TCP", True),
        ("PORTS", "dst,dst", "10.42.0.11:8080/TCP", True),
        ("PORTS", "dst,dst", "10.42.0.11:8080/UDP", False),
        ("PORTS", "dst,dst", "10.42.0.12:53/UDP", True),
        ("NODEPORTS", "dst", "10.0.0.1:30080/TCP", True),
        ("NODEPORTS", "dst", "10.0.0.1:30081/TCP", False),
        ("NETS", "dst,dst", "10.1.2.3:85/TCP", True),
        ("NETS", "dst,dst", "10.1.2.3:91/TCP", False),
        ("NETS", "dst,dst", "11.1.2.3:85/TCP", False),
    ],
)
def test_members(name: str, ways: str, destination: str, expected: bool) -> None:
    """A member is an address, a port, or both with the protocol; networks and ranges contain every
    address inside them.
    """
    place, _, protocol = destination.partition("/")
    ip, port = socket_of(place)
    assert (
        read_sets(SAVED)[name].has(
            Packet("10.42.0.7", 40_001, ip, port, cast(Protocol, protocol)), ways
        )
        == expected
    )


def test_listed_sets() -> None:
    """The output of `ipset list` gives the same sets; sets of an unknown type are left out."""
    listed = (
        "Name: SRC\nType: hash:ip\nHeader: family inet\nMembers:\n10.42.0.7 timeout 0\n\nName:"
        " E\nType: hash:net\nMembers:\n"
    )
    assert (is_sets(listed), is_sets(SAVED), is_sets("*nat\n")) == (True, True, False)
    assert read_sets(listed)["SRC"].has(Packet("10.42.0.7", 40_001, "10.43.0.1", 443), "src")
    assert "MACS" not in read_sets(SAVED)


def test_a_member_of_nothing() -> None:
    """A member without a set is reported with its line."""
    with pytest.raises(SavedSetError, match=r"sets\.txt, line 1: there is no ipset A"):
        read_sets("add A 10.0.0.1", "sets.txt")
