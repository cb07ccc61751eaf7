"""Probes that reach the port of a well-known server, but speak the wrong protocol.

Source: sessions with a real kubelet, in tests/conformance/k8s/node.
"""

from k8sedu.kube.api.objects.pod import Container, Probe
from k8sedu.kube.kubelet.non_root import is_official
from k8sedu.kube.kubelet.registry import short_name

LOOPBACK = {"127.0.0.1", "localhost"}
PORTS = {"httpd": 80, "nginx": 80, "redis": 6379}
CONFIGURATION = ("/etc/", "/usr/local/apache2/conf")


def has_default_protocol(container: Container) -> bool:
    """Return whether a container runs one of these servers with the configuration of its image."""
    return (
        short_name(container.image) in PORTS
        and is_official(container.image)
        and not (container.command or container.args)
        and not any(mount.mount_path.startswith(CONFIGURATION) for mount in container.volume_mounts)
    )


def protocol_error(container: Container, probe: Probe, port: int) -> str:
    """Return the error of a probe that the container's server cannot understand, or "".

    >>> protocol_error(Container(image="redis"), Probe.of({"httpGet": {"port": 6379}}), 6379)
    'EOF'
    """
    name = short_name(container.image)
    if port != PORTS.get(name) or not has_default_protocol(container):
        return ""
    if probe.grpc is not None:
        return "context deadline exceeded"
    if probe.http_get is None:
        return ""
    if name == "redis":
        return "EOF"
    is_secure = probe.http_get.scheme == "HTTPS"
    return "http: server gave HTTP response to HTTPS client" if is_secure else ""
