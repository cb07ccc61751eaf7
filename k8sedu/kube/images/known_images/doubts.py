"""The parts of a manifest that can make a real container fail, but that the simulation cannot
judge. The container starts anyway, and the user reads what was assumed. Such a *doubt*, or guess,
is a sentence whose subject, the simulation, the caller adds.

`failed_starts` has the mistakes whose effect is known.
"""

import re
from collections.abc import Iterator, Mapping

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.images.known_images.entrypoints import ENTRYPOINTS, command_line
from k8sedu.kube.images.known_images.failed_starts import (
    PASSWORDS,
    goes_to_background,
    lacks_password,
)
from k8sedu.kube.images.known_images.files import NGINX_LOGS, image_files
from k8sedu.kube.images.known_images.protocols import LOOPBACK, has_default_protocol
from k8sedu.kube.images.known_images.systems import security_of
from k8sedu.kube.images.known_images.tags import NEWEST
from k8sedu.kube.kubelet.non_root import is_official
from k8sedu.kube.kubelet.registry import SERVERS, is_rebuilt, knows_image, short_name, software

EXISTING = {"BlockDevice", "CharDevice", "Directory", "File", "Socket"}
"""The types of `hostPath` volumes that a kubelet mounts only if the node has the path."""
PROTOCOLS: Mapping[str, set[str]] = {
    **{name: {"HTTP"} for name in ("httpd", "nginx")},
    **{name: set() for name in ("mariadb", "memcached", "mysql", "postgres", "redis")},
}
"""Server → the protocols of probes that it answers, apart from TCP."""
PROGRAM_FOLDERS = {"/bin", "/lib", "/usr", "/usr/bin"}
"""The folders without which the programs of an image cannot start."""
PUBLIC = (
    "docker.io",
    "ecr.aws",
    "gcr.io",
    "ghcr.io",
    "k8s.io",
    "microsoft.com",
    "pkg.dev",
    "quay.io",
)
"""How the names of the large public registries end."""
LARGE = {"cassandra", "elasticsearch", "kafka", "mariadb", "mongo", "mysql", "tomcat"}
LARGE_BYTES = 512 * 2**20
SMALL_BYTES = 16 * 2**20
"""The estimated memory limits below which these servers, and all others, may not start."""
FILLING = re.compile(r"/dev/(zero|u?random)|\b(dd|fallocate|stress-ng) ")
"""Matches the commands with which tutorials fill the memory or the disk."""
TEXT_BYTES = 2**20
"""The storage limit up to which the ordinary output of a script may exceed it."""
RUNTIME_BYTES = 6 * 2**20
"""The estimated memory that the runtime needs to start any process."""
STARTS_NGINX = re.compile(
    r"(?:^|[;&|]|-\w*c |exec |\.sh )\s*(?:/usr/sbin/)?nginx(?= -[cegp]| *$| *[;&|])", re.MULTILINE
)
"""Matches `nginx` as a command, as in `sh -c nginx`, `exec nginx -g …` or `cp a b; nginx`. It does
not match `nginx -v` or `nginx -s reload`, which start no server.
"""
FOREGROUND = re.compile(r""" -g (['"]?)daemon off;\1(?! -)""")
"""Matches ` -g 'daemon off;'`, with or without quotes, if no other option follows."""


def doubts(pod: Pod, container: Container) -> Iterator[str]:
    """Yield the guesses that let a container start, as sentences without their subject.

    >>> list(doubts(Pod(), Container(image="httpd", security_context={"runAsUser": 1000})))
    ['does not know whether "httpd" works without root, and assumes that it does']
    >>> list(doubts(Pod(), Container(image="httpd")))
    []
    """
    yield from _check_image(pod, container)
    yield from _check_host_paths(pod, container)
    yield from _check_mounts(pod, container)
    yield from _check_input(container)
    yield from _check_usage(pod, container)
    yield from _check_probe_hosts(container)
    yield from _check_script_ports(container)
    yield from _check_nginx_command(pod, container)
    has_default_command = (
        not container.command or command_line(container) == ENTRYPOINTS["nginx"].arguments
    )
    # The remaining checks know only the usual program and configuration of a well-known server.
    is_server = software(container.image) in SERVERS - {"pause"} and has_default_command
    is_server = is_server and not is_rebuilt(container.image)
    yield from _check_memory(container, is_server=is_server)
    if is_server:
        yield from _check_restrictions(pod, container)
        yield from _check_configuration(container)
        yield from _check_probe_protocols(container)
        if pod.spec.host_network and not container.ports:
            yield "assumes that the port of this server is free on the node"


def _check_image(pod: Pod, container: Container) -> Iterator[str]:
    image = container.image
    name = short_name(container.image)
    security = security_of(pod, container)
    if security.get("runAsNonRoot") and security.get("runAsUser") is None:
        yield f'does not know the user of "{image}", and assumes that it passes runAsNonRoot'
    # The keys of `NEWEST` are official images. A name such as `nginx-custom` only looks like one.
    if "/" not in image and name not in NEWEST and name.startswith(tuple(NEWEST)):
        yield f'assumes that you have built "{image}"; a real node would look for it on Docker Hub'
    # This is a registry if it has a dot, and otherwise an account on Docker Hub.
    host = image.partition("/")[0] if "/" in image else ""
    if container.image_pull_policy == "Never":
        yield f'assumes that the node has "{image}"; otherwise, it would report ErrImageNeverPull'
    elif "." in host and not host.endswith(PUBLIC):
        yield f'assumes that {host} has "{image}", and checks no imagePullSecrets'
    elif "." not in host and name in SERVERS and knows_image(image) and not is_official(image):
        yield f'assumes that "{image}" exists and behaves like the official image "{name}"'


def _check_nginx_command(pod: Pod, container: Container) -> Iterator[str]:
    """Yield a guess for each possible cause of failure if a manifest starts nginx in its own way.
    Only the image's usual command is checked for these.
    """
    argv = command_line(container)
    if software(container.image) != "nginx" or argv == ENTRYPOINTS["nginx"].arguments:
        return
    script = " ".join(argv)
    start = STARTS_NGINX.search(script)
    if start is None or goes_to_background(container):
        return
    if not FOREGROUND.match(script, start.end()):
        yield 'runs nginx as if its only option were -g "daemon off;"; the real one may exit'
    texts = (script, *(mount.mount_path for mount in container.volume_mounts))
    if any("/etc/nginx" in text for text in texts):
        yield "does not check the configuration of nginx with this command; a mistake would stop it"
    security = security_of(pod, container)
    drops_capabilities = (security.get("capabilities") or {}).get("drop")
    if drops_capabilities or security.get("runAsUser") or security.get("readOnlyRootFilesystem"):
        yield "assumes that the securityContext lets this command start nginx"


def _check_mounts(pod: Pod, container: Container) -> Iterator[str]:
    """Yield a guess for each volume that hides what a container needs to start."""
    if not knows_image(container.image):
        return
    host_volumes = {volume.name for volume in pod.spec.volumes if volume.host_path}
    for mount in container.volume_mounts:
        path = mount.mount_path.rstrip("/")
        is_folder = not (mount.sub_path or mount.sub_path_expr or mount.name in host_volumes)
        if is_folder and path in image_files(container):
            yield f'mounts a folder over the file "{path}"; a real container needs subPath to start'
        elif is_folder and path in PROGRAM_FOLDERS:
            yield f'keeps the programs of the image, although a volume hides "{path}"'


def _check_input(container: Container) -> Iterator[str]:
    """Yield a guess if a command seems to wait for input, with `read` or a bare `cat`."""
    script = " ".join((*container.command, *container.args))
    if container.document().get("stdin") and re.search(r"\bread\b|\bcat$", script):
        yield "passes no input to the command of a container, unless it is an interactive shell"


def _check_usage(pod: Pod, container: Container) -> Iterator[str]:
    """Yield a guess if a command seems to be written to exceed a limit."""
    script = " ".join((*container.command, *container.args))
    is_filling = FILLING.search(script) is not None
    limits = container.resources.limits
    if is_filling and "memory" in limits:
        yield "does not measure the memory of this command; above its limit, it would be OOMKilled"
    size_limits = [(volume.empty_dir or {}).get("sizeLimit") for volume in pod.spec.volumes]
    sizes = [
        Quantity(str(size)).value
        for size in (*size_limits, limits.get("ephemeral-storage"))
        if size
    ]
    if sizes and (is_filling or (">" in script and min(sizes) <= TEXT_BYTES)):
        yield "does not measure the files of this command; above a limit, the Pod would be evicted"


def _check_script_ports(container: Container) -> Iterator[str]:
    """Yield a guess if a probe connects to a port that a BusyBox server is not given."""
    script = " ".join((*container.command, *container.args))
    # For example, `httpd -f -p 8080` or `nc -lp 8080`.
    script_ports = re.findall(r"\b(?:httpd|nc) [^;&|]*?-[a-z]*p ?(\d+)\b", script)
    for probe in (container.startup_probe, container.readiness_probe, container.liveness_probe):
        port = probe.tcp_socket.port if probe and probe.tcp_socket else None
        if script_ports and isinstance(port, int) and str(port) not in script_ports:
            yield f"may let a probe reach port {port}, although the command names port {script_ports[0]}"


def _check_probe_hosts(container: Container) -> Iterator[str]:
    for probe in (container.startup_probe, container.readiness_probe, container.liveness_probe):
        handler = None if probe is None else probe.http_get or probe.tcp_socket
        if handler is not None and handler.host and handler.host not in LOOPBACK:
            yield f'probes the Pod itself; a real kubelet connects from the node to "{handler.host}"'


def _check_memory(container: Container, *, is_server: bool) -> Iterator[str]:
    limit = container.resources.limits.get("memory")
    server_bytes = LARGE_BYTES if short_name(container.image) in LARGE else SMALL_BYTES
    if limit is not None and 0 < limit.value < (server_bytes if is_server else RUNTIME_BYTES):
        yield f'assumes that "{container.image}" fits into {limit}; it may really be OOMKilled'


def _check_probe_protocols(container: Container) -> Iterator[str]:
    """Yield a guess if a probe speaks another protocol than the server does by default."""
    if has_default_protocol(container):
        return  # such a probe fails
    name = software(container.image)
    probes = (container.startup_probe, container.readiness_probe, container.liveness_probe)
    protocols: set[str] = {
        probe.http_get.scheme or "HTTP" for probe in probes if probe and probe.http_get
    }
    protocols |= {"gRPC" for probe in probes if probe and probe.grpc}
    # A server that `PROTOCOLS` does not list is assumed to answer all of them.
    for protocol in sorted(protocols - PROTOCOLS.get(name, protocols)):
        yield f"lets {name} answer {protocol} probes, which the real image does not by default"


def _check_host_paths(pod: Pod, container: Container) -> Iterator[str]:
    mounted = {mount.name for mount in container.volume_mounts}
    paths = [
        f'"{volume.host_path["path"]}"'
        for volume in pod.spec.volumes
        if volume.name in mounted and volume.host_path and volume.host_path.get("type") in EXISTING
    ]
    if paths:
        yield f"does not know the files of a node, and assumes that it has {', '.join(paths)}"


def _check_restrictions(pod: Pod, container: Container) -> Iterator[str]:
    """Yield a guess if the security context restricts a server in a way that may stop it."""
    if short_name(container.image) == "nginx" and is_official(container.image):
        return  # the effects on nginx are known
    security = security_of(pod, container)
    if short_name(container.image) == "nginx-unprivileged":
        if any(mount.mount_path.rstrip("/") == "/tmp" for mount in container.volume_mounts):
            return  # it writes only there
        # This image needs neither root nor capabilities, so only one restriction matters.
        security = {"readOnlyRootFilesystem": security.get("readOnlyRootFilesystem")}
    is_root = not security.get("runAsUser")
    drops_capabilities = bool((security.get("capabilities") or {}).get("drop"))
    restrictions = {
        "without root": not is_root,
        "without the dropped capabilities": is_root and drops_capabilities,
        "with a read-only root file system": security.get("readOnlyRootFilesystem"),
    }
    if description := " and ".join(phrase for phrase, applies in restrictions.items() if applies):
        yield f'does not know whether "{container.image}" works {description}, and assumes that it does'


def _check_configuration(container: Container) -> Iterator[str]:
    name = software(container.image)
    folders = [mount.mount_path.rstrip("/") for mount in container.volume_mounts]
    if name == "nginx" and any(folder.startswith("/etc/nginx") for folder in folders):
        yield (
            "follows only listen, root, index, return and proxy_pass in the configuration of nginx,"
            " and assumes that the other directives are valid"
        )
    if lacks_password(container):
        assumption = f"assumes that envFrom sets {PASSWORDS[name][0]}"
        yield f"{assumption}; without it, the real image exits with an error on a new volume"
    if name == "nginx" and "/var/log" in folders and NGINX_LOGS not in folders:
        yield f"starts nginx although a volume hides {NGINX_LOGS}; the real one needs that folder"
