"""What the flags, variables and probes of a container suggest about its unknown program.

A program with `--health-port=8081` probably listens on that port, even if the manifest does not
declare it. A probe or a Service with a wrong port has no such evidence.
"""

import re
from collections.abc import Iterator
from itertools import pairwise

from k8sedu.kube.api.objects.pod import Container

OWN_ADDRESS = re.compile(r"(?:\w+://)?(?:|\*|\+|0\.0\.0\.0|\[::\]|\[?\$\(POD_IP\)\]?):(\d{1,5})/?")
"""An address at which a program listens for other Pods: `:8080`, `0.0.0.0:8080`."""
AGREED = "it has several ports and its probes agree on this one"
PORT_SETTING = re.compile(r"(.*?)(?<![a-z])port")
"""A normalized name that ends with the word "port": `db-port` (group: `db-`), but not `report`."""
PEER_SUFFIXES = ("host", "hostname", "server")
"""The endings of settings that name another machine, as `DB_HOST` does beside `DB_PORT`."""


def settings_of(container: Container) -> Iterator[tuple[str, str]]:
    """Yield the name and the value of each flag and environment variable.

    >>> list(settings_of(Container(args=("serve", "--port", "80", "-v=2", "--debug"))))
    [('--port', '80'), ('-v', '2')]
    """
    words = [word for text in (*container.command, *container.args) for word in text.split()]
    # The final "-" looks like another flag, so that a flag at the end gets no value.
    for word, following in pairwise((*words, "-")):
        name, equals, value = word.partition("=")
        if word.startswith("-") and (equals or not following.startswith("-")):
            yield name, (value if equals else following).strip("'\"")
    for variable in container.env:
        if variable.value:
            yield variable.name, variable.value


def undeclared_ports(container: Container) -> dict[int, str]:
    """Return each port on which a program seems to listen → the evidence for that.

    >>> probe = {"httpGet": {"port": 9000}}
    >>> ports = [{"containerPort": 80}, {"containerPort": 443}]
    >>> fields = {"args": ["--port=81"], "livenessProbe": probe, "readinessProbe": probe}
    >>> undeclared_ports(Container.of({**fields, "ports": ports}))
    {9000: 'it has several ports and its probes agree on this one', 81: '--port names that port'}
    >>> undeclared_ports(Container.of({**fields, "ports": ports[:1]}))
    {81: '--port names that port'}
    """
    configured = {
        port: f"{name} names that port" for port, name in _configured_ports(container).items()
    }
    return dict.fromkeys(_health_ports(container), AGREED) | configured


def _health_ports(container: Container) -> list[int]:
    """Return the port that several probes share. Programs with many ports often keep another one
    for health checks. In a program with one port, a different probe port is the classic mistake.
    """
    probes = (container.startup_probe, container.readiness_probe, container.liveness_probe)
    handlers = (probe.http_get or probe.tcp_socket or probe.grpc for probe in probes if probe)
    ports = [handler.port for handler in handlers if handler and isinstance(handler.port, int)]
    has_several = len({port.container_port for port in container.ports}) > 1
    return ports[:1] if has_several and len(ports) > 1 and len(set(ports)) == 1 else []


def _configured_ports(container: Container) -> dict[int, str]:
    """Return port → the setting that seems to tell the program to listen there.

    >>> flags = ("--probe-address=:8081", "--db-host=db", "--db-port=5432", "--peer=cache:6379")
    >>> _configured_ports(Container(args=flags))
    {8081: '--probe-address'}
    """
    settings = dict(settings_of(container))
    # The settings that could name another machine. `--host=0.0.0.0` names this one.
    remote = {
        _normalize_name(name) for name, value in settings.items() if value not in {"0.0.0.0", "::"}
    }
    ports = {}
    for name, value in settings.items():
        if address := OWN_ADDRESS.fullmatch(value):
            ports[int(address[1])] = name
        elif re.fullmatch(r"\d{1,5}", value) and _is_own_port(_normalize_name(name), remote):
            ports[int(value)] = name
    ports.pop(0, None)  # port 0 switches a server off
    return ports


def _normalize_name(name: str) -> str:
    """Return the name of a setting in lowercase, with hyphens between its words."""
    spaced = re.sub(r"(?<=[a-z])(?=[A-Z])", "-", name.lstrip("-"))
    return re.sub(r"[._]", "-", spaced).lower()


def _is_own_port(name: str, remote: set[str]) -> bool:
    """Return whether a setting is a port that does not belong to another machine."""
    match = PORT_SETTING.fullmatch(name)
    return match is not None and not any(match[1] + suffix in remote for suffix in PEER_SUFFIXES)
