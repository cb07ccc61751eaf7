from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod, Service, ServicePort
from k8sedu.kube.controllers.services.pod_endpoints import (
    endpoint_of,
    families_of,
    find_port,
    ips_of,
    is_ready,
    ports_of,
    should_be_endpoint,
)


def pod(
    *,
    deleted: bool = False,
    ready: bool = True,
    phase: str = "Running",
    ips: tuple[str, ...] = ("10.0.0.1",),
    **spec: Any,
) -> Pod:
    metadata = {"name": "a", "namespace": "default"} | (
        {"deletionTimestamp": "2026-01-01T00:00:00Z"} if deleted else {}
    )
    conditions = [{"type": "Ready", "status": str(ready)}]
    status = {"phase": phase, "podIPs": [{"ip": ip} for ip in ips], "conditions": conditions}
    return Pod.of({"metadata": metadata, "spec": spec, "status": status})


PORT = {"name": "http", "port": 80, "targetPort": "http"}
WEB = Service.of({"metadata": {"name": "web", "namespace": "default"}, "spec": {"ports": [PORT]}})


def container(name: str, *ports: dict[str, Any], **more: Any) -> dict[str, Any]:
    return {"name": name, "ports": list(ports)} | more


@pytest.mark.parametrize(
    ("found", "in_endpoints", "in_slices"),
    [
        (pod(), True, True),
        (pod(deleted=True), False, True),
        (pod(phase="Succeeded"), False, False),
        (pod(phase="Failed"), False, False),
        (pod(ips=()), False, False),
        (pod(phase="Pending"), True, True),
    ],
)
def test_who_is_in(found: Pod, in_endpoints: bool, in_slices: bool) -> None:
    """Endpoints contain a Pod that has an address until it ends; a terminating Pod is only in
    EndpointSlices.
    """
    assert (
        should_be_endpoint(found, with_terminating=False),
        should_be_endpoint(found, with_terminating=True),
    ) == (
        in_endpoints,
        in_slices,
    )


def test_named_ports() -> None:
    """A named port is looked up with its protocol, in containers and sidecars, but not in other
    init containers.
    """
    http = {"name": "http", "containerPort": 8080}
    assert find_port(pod(containers=[container("c", http)]), WEB.spec.ports[0]) == 8080
    assert (
        find_port(pod(containers=[container("c", http | {"protocol": "UDP"})]), WEB.spec.ports[0])
        is None
    )
    assert (
        find_port(
            pod(initContainers=[container("s", http, restartPolicy="Always")]), WEB.spec.ports[0]
        )
        == 8080
    )
    assert find_port(pod(initContainers=[container("i", http)]), WEB.spec.ports[0]) is None
    assert find_port(pod(), ServicePort(port=80)) == 80
    assert ports_of(pod(), WEB) == ()


def test_readiness() -> None:
    """A Pod is serving if its Ready condition is true, and ready if it is also not terminating."""
    assert is_ready(pod())
    assert not is_ready(pod(ready=False))
    leaving = endpoint_of(pod(deleted=True), WEB, "IPv4", None).conditions
    assert (leaving.ready, leaving.serving, leaving.terminating) == (False, True, True)


def test_addresses() -> None:
    """A Pod has addresses of its own families; a Service has the families in its spec, or that of
    its address.
    """
    both = pod(ips=("10.0.0.1", "fd00::1"))
    assert (ips_of(both), ips_of(both, "IPv6")) == (("10.0.0.1", "fd00::1"), ("fd00::1",))
    assert families_of(WEB) == ("IPv4",)
    assert families_of(Service.of({"spec": {"clusterIP": "fd00::7"}})) == ("IPv6",)
