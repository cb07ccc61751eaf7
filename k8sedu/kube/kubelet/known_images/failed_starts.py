"""The mistakes in a manifest that make a well-known server exit at once, and what it prints then.

    image: mysql        without a variable for the password
    image: nginx        without root, with a read-only root file system, or twice in a Pod

A line can contain a time, in the format of `date`.

Source: the entry points of the official images.
Left out: a real MySQL whose volume is already initialized needs no password. A real `postgres`
needs one, too, but examples about other topics often use that image without one, so it starts.
"""

from __future__ import annotations

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.kubelet.known_images.first_lines import CACHE, NO_ROOT, needs_root
from k8sedu.kube.kubelet.non_root import is_official
from k8sedu.kube.kubelet.registry import short_name

NGINX = "%Y/%m/%d %T [emerg] 1#1:"
MYSQL = ("MYSQL_ROOT_PASSWORD", "MYSQL_ALLOW_EMPTY_PASSWORD", "MYSQL_RANDOM_ROOT_PASSWORD")
"""The variables of which the image `mysql` needs one."""
NO_PASSWORD = (
    "[ERROR] [Entrypoint]: Database is uninitialized and password option is not specified",
    f"    Set one of these variables: {', '.join(MYSQL)}",
)


def failed_start(pod: Pod, container: Container) -> tuple[str, ...]:
    """Return the log of a server that exits at once; no lines if it starts.

    >>> web, second = Container(name="a", image="nginx"), Container(name="b", image="nginx")
    >>> pod = Pod.of({"spec": {"containers": [web.document(), second.document()]}})
    >>> [len(failed_start(pod, each)) for each in (web, second, Container(image="mysql:8"))]
    [0, 2, 2]
    """
    if needs_root(pod, container):
        return NO_ROOT
    name = short_name(container.image)
    if container.command or not is_official(container.image):
        return ()
    if name == "mysql" and _lacks_password(container):
        return NO_PASSWORD
    if name != "nginx" or container.args:
        return ()
    is_read_only = (container.security_context or {}).get("readOnlyRootFilesystem")
    if is_read_only and not any(
        CACHE.startswith(each.mount_path) for each in container.volume_mounts
    ):
        return (f'{NGINX} mkdir() "{CACHE}/client_temp" failed (30: Read-only file system)',)
    on_port_80 = [each.name for each in pod.spec.containers if _is_plain_nginx(each)]
    if container.name in on_port_80[1:]:
        taken = f"{NGINX} bind() to 0.0.0.0:80 failed (98: Address already in use)"
        return taken, f"{NGINX} still could not bind()"
    return ()


def _lacks_password(container: Container) -> bool:
    given = {variable.name.removesuffix("_FILE") for variable in container.env}
    runs_client = container.args and not container.args[0].startswith("-")
    return not (runs_client or container.env_from or given.intersection(MYSQL))


def _is_plain_nginx(container: Container) -> bool:
    """Return whether a container runs nginx with the configuration of its image."""
    is_configured = any(
        each.mount_path.startswith("/etc/nginx") for each in container.volume_mounts
    )
    is_nginx = short_name(container.image) == "nginx" and is_official(container.image)
    return is_nginx and not (container.command or container.args or is_configured)
