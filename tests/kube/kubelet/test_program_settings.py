"""Tests for the ports that the settings of an unknown program suggest."""

from typing import Any

import pytest

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.kubelet.program_settings import undeclared_ports


def variables(**values: str) -> dict[str, Any]:
    """Return the field `env` of a container."""
    return {"env": [{"name": name, "value": value} for name, value in values.items()]}


def probed(ports: list[int], *probe_ports: int) -> dict[str, Any]:
    """Return the ports of a container, and up to three probes."""
    kinds = ("readinessProbe", "livenessProbe", "startupProbe")
    probes = {
        kind: {"httpGet": {"port": port}} for kind, port in zip(kinds, probe_ports, strict=False)
    }
    return {"ports": [{"containerPort": port} for port in ports], **probes}


@pytest.mark.parametrize(
    ("fields", "ports"),
    [
        ({"args": ["--health-port", "8081", "--metrics=0.0.0.0:9090"]}, [8081, 9090]),
        ({"command": ["sh", "-c", "exec app --httpPort=81"]}, [81]),
        (variables(PORT="81", HOST="0.0.0.0", URLS="http://+:82"), [81, 82]),
        (variables(DB_HOST="db", DB_PORT="5432", CACHE="cache:6379", REPORT="7"), []),
        ({"args": ["--debug-address=127.0.0.1:6060", "--metrics-port=0", "--workers=8"]}, []),
        (probed([80, 443], 9000, 9000), [9000]),
        (probed([80, 443], 9000), []),
        (probed([80, 443], 9000, 80), []),
        (probed([80], 9000, 9000, 9000), []),
    ],
)
def test_only_evidence_opens_a_port(fields: dict[str, Any], ports: list[int]) -> None:
    """The ports of peers, loopback addresses and the usual wrong probe ports stay closed."""
    assert list(undeclared_ports(Container.of(fields))) == ports
