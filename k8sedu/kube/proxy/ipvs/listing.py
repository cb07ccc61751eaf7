"""The output of `ipvsadm -Ln` and `ipset save` on a node, the two commands for inspecting IPVS
mode.

Source: ipvsadm(8); ipset(8), the format of `save`.
"""

from collections.abc import Iterable, Iterator

from k8sedu.kube.proxy.ipvs.ipsets import IpSet
from k8sedu.kube.proxy.ipvs.servers import SOURCE_PORT, VirtualServer
from k8sedu.kube.proxy.packet import socket_text


def ipvsadm(servers: Iterable[VirtualServer]) -> str:
    """Return the virtual servers of a node by address, each with its real servers in the kernel's
    order.

    >>> from k8sedu.kube.proxy.ipvs.servers import RealServer, ServerKey
    >>> real = RealServer("10.244.1.5", 8080, active=2)
    >>> print(ipvsadm([VirtualServer(ServerKey("10.96.0.7", 80), reals=[real])]))
    Prot LocalAddress:Port Scheduler Flags
      -> RemoteAddress:Port           Forward Weight ActiveConn InActConn
    TCP  10.96.0.7:80 rr
      -> 10.244.1.5:8080              Masq    1      2          0
    """
    lines = [
        "Prot LocalAddress:Port Scheduler Flags",
        "  -> RemoteAddress:Port           Forward Weight ActiveConn InActConn",
    ]
    for server in sorted(
        servers, key=lambda virtual: (virtual.key.protocol, virtual.key.ip, virtual.key.port)
    ):
        lines += _format_server(server)
    return "\n".join(lines)


def _format_server(server: VirtualServer) -> Iterator[str]:
    heading = [
        f"{server.key.protocol:4} {socket_text(server.key.ip, server.key.port)}",
        server.scheduler,
    ]
    if server.is_persistent:
        heading.append(f"persistent {server.timeout_s}")
    if server.flags & SOURCE_PORT:
        heading.append("(mh-port)")
    yield " ".join(heading)
    for real in server.reals:
        yield f"  -> {real.text:<28} Masq    {real.weight:<6} {real.active:<10} {real.inactive}"


def ipset_save(sets: Iterable[IpSet]) -> str:
    """Return all non-empty sets, as `ipset save` prints them.

    >>> from k8sedu.kube.proxy.ipvs.ipsets import KINDS
    >>> from k8sedu.kube.proxy.settings import ProxySettings
    >>> ipset = IpSet(KINDS[1], ProxySettings())
    >>> _ = ipset.add("10.96.0.7,tcp:80")
    >>> print(ipset_save([ipset]))
    create KUBE-CLUSTER-IP hash:ip,port family inet
    add KUBE-CLUSTER-IP 10.96.0.7,tcp:80
    """
    lines = []
    for ipset in sets:
        if ipset:
            options = (
                "range 0-65535" if ipset.kind.type == "bitmap:port" else f"family {ipset.family}"
            )
            lines += [
                f"create {ipset.name} {ipset.kind.type} {options}",
                *(f"add {ipset.name} {entry}" for entry in ipset),
            ]
    return "\n".join(lines)
