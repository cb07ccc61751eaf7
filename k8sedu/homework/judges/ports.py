"""Use the model of a Docker host to find out which containers start, and which one answers a
request.

>>> started([["web", "8080:80"], ["api", "8080:80"], ["db", ""]])
['web', 'db']
>>> shop = {"web": {"address": "172.17.0.2", "listens": 80, "published": 8080}}
>>> who_answers(shop, ["outside", HOST, 8080]), who_answers(shop, ["outside", "172.17.0.2", 80])
('web', None)

Source: `k8sedu.docker`.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from random import Random
from typing import Any

from k8sedu.docker.host import Host
from k8sedu.docker.ports import PortError
from k8sedu.docker.walk import Packet, walk

HOST = "192.168.0.10"
"""The address of the host."""
ELSEWHERE = "192.168.0.20"
"""The address of another machine."""
NAMES = ("blog", "cart", "feed", "mail", "news", "shop", "wiki")


def host_with_ports(random: Random) -> dict[str, dict[str, Any]]:
    """Return three containers with different ports. The last one has no published port."""
    names = random.sample(NAMES, 3)
    listens = random.sample(range(3_000, 4_000), 3)
    published = [*random.sample(range(8_001, 9_000), 2), None]
    return {
        name: {"address": f"172.17.0.{octet}", "listens": port, "published": host_port}
        for octet, (name, port, host_port) in enumerate(
            zip(names, listens, published, strict=True), 2
        )
    }


def started(containers: Sequence[Sequence[str]]) -> list[str]:
    """Return the containers that Docker starts, in order. Each container is given as a name and the
    value of `-p`, which may be empty.
    """
    host = Host(address=HOST)
    for name, published in containers:
        with suppress(PortError):
            host.run(name, publish=[published] if published else [])
    return list(host.containers)


def who_answers(containers: Mapping[str, Mapping[str, Any]], request: Sequence[Any]) -> str | None:
    """Return the container that answers a request, [sender, address, port]; None if no container
    answers.
    """
    host = Host(address=HOST)
    for name, container in containers.items():
        port = f"{container['published']}:{container['listens']}"
        host.run(
            name,
            publish=[port] if container["published"] else [],
            listens=(str(container["listens"]),),
        )
    sender, address, port = request
    source = ELSEWHERE if sender == "outside" else host.containers[sender].address
    route = walk(host, Packet(source, 50_000, address, port), origin=sender)
    return (route.container or None) if route.verdict == "delivered" else None
