import pytest

from k8sedu.kube.proxy.iptables.syntax import parse_rule
from k8sedu.kube.proxy.iptables.targets import apply_connmark
from k8sedu.kube.proxy.packet import Packet

PACKET = Packet("10.0.0.1", 1, "10.0.0.2", 2, mark=0x4001)


@pytest.mark.parametrize(
    ("options", "of_packet", "of_connection"),
    [
        ("--set-xmark 0x80/0x80", 0x4001, 0x91),
        ("--save-mark", 0x4001, 0x4001),
        ("--restore-mark", 0x11, 0x11),
        ("--restore-mark --nfmask 0x10 --ctmask 0x10", 0x4011, 0x11),
        ("--save-mark --nfmask 0x4000 --ctmask 0x4000", 0x4001, 0x4011),
        ("--set-mark 0x7", 0x4001, 0x7),
    ],
)
def test_marks_of_connections(options: str, of_packet: int, of_connection: int) -> None:
    """A connection has its own mark, which can be set, copied from a packet, or copied to one."""
    packet, mark = apply_connmark(PACKET, 0x11, parse_rule(f"-A A -j CONNMARK {options}"))
    assert (packet.mark, mark) == (of_packet, of_connection)
