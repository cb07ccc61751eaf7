"""The system in an image: its environment variables, the folders in `/`, the working directory, and
the prompt of its shell.

    busybox, alpine     / #
    Debian              #           in `sh`
    Debian              root@web:/# in `bash`

Source: the Dockerfile of nginx for its variables. The rest is typical of such images, but was not
checked against them.
Left out: variables that are only needed to build an image, such as download addresses.
"""

import re
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.kubelet.registry import SERVERS, SYSTEMS, short_name, software

KERNEL = "6.12.0"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
NGINX = "1.29.4"
"""The version of nginx in an image without a tag."""
ROOT = ("bin", "dev", "etc", "home", "proc", "root", "sys", "tmp", "usr", "var")
"""The folders that every image has in `/`."""
ROOTS: Mapping[str, tuple[str, ...]] = {
    "": ROOT,
    "busybox": (*ROOT, "lib", "lib64"),
    "alpine": (*ROOT, "lib", "media", "mnt", "opt", "run", "sbin", "srv"),
    "debian": (*ROOT, *["boot", "lib", "lib64", "media", "mnt", "opt", "run", "sbin", "srv"]),
}
"""System → the folders in `/`. The empty key stands for an unknown system."""
IMAGE_ENVIRONMENTS: Mapping[str, Mapping[str, str]] = {
    "httpd": {"HTTPD_PREFIX": "/usr/local/apache2", "HTTPD_VERSION": "2.4.66"},
    "nginx": {"NJS_VERSION": "0.9.4", "PKG_RELEASE": "1~trixie"},
    "postgres": {"PGDATA": "/var/lib/postgresql/data"},
}
"""Image → the environment variables that it sets."""
USERS = {"nginx-unprivileged": 101}
"""Image → its user, if that is not root."""
FOLDERS = {"httpd": "/usr/local/apache2", "redis": "/data"}
"""Image → its working directory, if that is not `/`."""


def nginx_version(image: str) -> str:
    """Return the version of nginx in an image.

    >>> [nginx_version(image) for image in ("nginx", "nginx:1.27", "nginx:1.25.3-alpine")]
    ['1.29.4', '1.27.0', '1.25.3']
    """
    match = re.match(r"\d+\.\d+(\.\d+)?", image.rpartition(":")[2])
    if match is None:
        return NGINX
    has_patch_number = bool(match[1])
    return match[0] if has_patch_number else f"{match[0]}.0"


def system_of(image: str) -> str:
    """Return the system on which an image is based, or an empty string if it is not known.

    >>> [system_of(image) for image in ("busybox:1.37", "nginx:1.29-alpine", "nginx", "shop/web:2")]
    ['busybox', 'alpine', 'debian', '']
    """
    name = software(image)
    if name == "busybox":
        return "busybox"
    if "alpine" in image.rpartition("/")[2]:
        return "alpine"
    return "debian" if name in SERVERS | SYSTEMS else ""


def image_variables(container: Container) -> dict[str, str]:
    """Return the environment variables that the image and the container runtime set.

    >>> image_variables(Container(image="busybox"))
    {'PATH': '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'}
    """
    image = software(container.image)
    terminal = {"TERM": "xterm"} if container.document().get("tty") else {}
    version = {"NGINX_VERSION": nginx_version(container.image)} if image == "nginx" else {}
    return {"PATH": PATH, **terminal, **version, **IMAGE_ENVIRONMENTS.get(image, {})}


def security_of(pod: Pod, container: Container) -> dict[str, Any]:
    """Return the `securityContext` of a container, which overrides that of its Pod and the user
    of its image.
    """
    user = USERS.get(short_name(container.image))
    image_defaults = {} if user is None else {"runAsUser": user, "runAsGroup": user}
    return {
        **image_defaults,
        **(pod.spec.security_context or {}),
        **(container.security_context or {}),
    }


def user_of(pod: Pod, container: Container) -> int:
    """Return the ID of the user that runs a container, which is 0 for root."""
    return int(security_of(pod, container).get("runAsUser") or 0)


def has_capability(container: Container, name: str) -> bool:
    """Return whether a container keeps a capability that root has by default.

    >>> few = Container(security_context={"capabilities": {"drop": ["ALL"], "add": ["CHOWN"]}})
    >>> has_capability(few, "CHOWN"), has_capability(few, "SETUID")
    (True, False)
    """
    security = container.security_context or {}
    changes = security.get("capabilities") or {}
    added = {word.upper() for word in changes.get("add") or ()}
    dropped = {word.upper() for word in changes.get("drop") or ()}
    is_kept = name not in dropped and (name in added or "ALL" not in dropped)
    return is_kept or bool(security.get("privileged"))


def folders(image: str) -> tuple[str, ...]:
    """Return the folders in `/`.

    >>> [name for name in folders("alpine") if name not in folders("busybox")]
    ['media', 'mnt', 'opt', 'run', 'sbin', 'srv']
    """
    return ROOTS[system_of(image)]


def working_folder(container: Container) -> str:
    """Return the working directory for commands in a container.

    >>> working_folder(Container(image="redis")), working_folder(Container(working_dir="/app"))
    ('/data', '/app')
    """
    return container.working_dir or FOLDERS.get(software(container.image), "/")


def prompt(image: str, shell: str, *, host: str, folder: str, is_root: bool = True) -> str:
    """Return the prompt of an interactive shell.

    >>> prompt("busybox", "sh", host="web", folder="/data")
    '/data # '
    >>> prompt("nginx", "sh", host="web", folder="/data", is_root=False)
    '$ '
    >>> prompt("nginx", "/bin/bash", host="web", folder="/root")
    'root@web:~# '
    """
    sign = "#" if is_root else "$"
    short_folder = "~" if folder == "/root" and is_root else folder
    if system_of(image) != "debian":
        return f"{short_folder} {sign} "
    if not shell.endswith("bash"):
        return f"{sign} "
    # This is what bash calls a user that has no entry in /etc/passwd.
    return f"{'root' if is_root else 'I have no name!'}@{host}:{short_folder}{sign} "
