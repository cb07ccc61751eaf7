"""Checks that open connections between Pods, after the student has finished. A test connection can
show only that something works; `isolation` shows that something is blocked.
"""

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.isolation import closes_later, is_not_running
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.task import Check
from k8sedu.kube.practice.traffic import App, Port
from k8sedu.language import Words

BUSYBOX = "busybox:1.37"
FIRST_S = 15
"""When the first connection is opened, so that new Pods have time to start."""
CONNECTION_INTERVAL_S = 3


class Connection(NamedTuple):
    """A connection to a port of a Service. The Service has the name and ports of its Deployment."""

    client: App
    server: App
    port: int

    @property
    def host(self) -> str:
        """The name under which the client finds the server."""
        if self.server.namespace == self.client.namespace:
            return self.server.name
        return f"{self.server.name}.{self.server.namespace}"

    @property
    def command(self) -> str:
        """The kubectl command that opens the connection."""
        namespace_option = (
            "" if self.client.namespace == "default" else f" -n {self.client.namespace}"
        )
        return f"exec deploy/{self.client.name}{namespace_option} -- nc -zv -w 2 {self.host} {self.port}"

    @property
    def name(self) -> Words:
        """The name of the check."""
        client_name = self.client.name
        return Words(
            f"{client_name} can reach {self.host}:{self.port}",
            f"{client_name} 能连上 {self.host}:{self.port}",
        )


def client(name: str, namespace: str = "") -> str:
    """Return the manifest of a Deployment whose Pod has a shell and waits for commands."""
    sleep_command = "command: [sleep, infinity]"
    return deployment(name, BUSYBOX, replicas=1, container=sleep_command, namespace=namespace)


def server(name: str, *ports: int, namespace: str = "") -> str:
    """Return the manifests of a Deployment with one Pod, and of a Service with the same ports."""
    container_ports = ", ".join(f"{{containerPort: {port}}}" for port in ports)
    pods = deployment(
        name, f"{name}:1", replicas=1, container=f"ports: [{container_ports}]", namespace=namespace
    )
    service_ports = "".join(f"  - {{name: tcp-{port}, port: {port}}}\n" for port in ports)
    service_header = service(name, namespace=namespace).removesuffix("  - port: 80\n")
    return together(pods, service_header + service_ports)


def new_pod(name: str, *options: str) -> str:
    """Return the line of a scenario that starts a Pod that the student has never seen."""
    return " ".join([f"at 1s run {name} --image={BUSYBOX}", *options, "-- sleep infinity\n"])


def lines_for(connections: Sequence[Connection]) -> str:
    """Return the lines that open the connections. They must be the last ones of `afterwards`."""
    return "".join(
        f"at {FIRST_S + CONNECTION_INTERVAL_S * number}s {connection.command}\n"
        for number, connection in enumerate(connections)
    )


def seconds_for(connections: Sequence[Connection]) -> int:
    """Return how long the lines of the connections take."""
    return FIRST_S + CONNECTION_INTERVAL_S * len(connections)


def checks_for(connections: Sequence[Connection]) -> tuple[Check, ...]:
    """Check that each connection succeeds, and still will after its Pods have been replaced."""
    # The connections are the last commands, so their outputs are indexed from the end.
    return tuple(
        Check(connection.name, partial(_check_connection, connection, number - len(connections)))
        for number, connection in enumerate(connections)
    )


def _check_connection(connection: Connection, output_index: int, attempt: Attempt) -> Words | None:
    result = attempt.printed[output_index]
    output = "\n".join((*result.lines, result.problem))
    if ") open" in output:
        return closes_later(attempt, connection.client, connection.server, Port(connection.port))
    if "nc: " not in output:
        return is_not_running(connection.client)
    client_name = connection.client.name
    if "bad address" in output:
        return Words(
            f"{client_name} cannot resolve the name {connection.host}.",
            f"{client_name} 无法解析名字 {connection.host}。",
        )
    address = f"{connection.host}:{connection.port}"
    return Words(
        f"The test shows that {client_name} cannot reach {address}.",
        f"测试发现 {client_name} 连不上 {address}。",
    )
