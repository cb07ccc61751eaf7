"""The program that a container runs if its manifest has no `command`.

Source: the Dockerfiles of these images.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.kubelet.registry import short_name, software


class Entrypoint(NamedTuple):
    """The command that an image runs by default. In a manifest, `command` replaces the `program`,
    and `args` replace the `arguments`.
    """

    program: tuple[str, ...] = ()
    arguments: tuple[str, ...] = ()


ENTRYPOINTS: Mapping[str, Entrypoint] = {
    "agnhost": Entrypoint(("/agnhost",), ("pause",)),
    "coredns": Entrypoint(("/coredns",)),
    "hello-app": Entrypoint(("/hello-app",)),
    "hello-frontend": Entrypoint(arguments=("nginx", "-g", "daemon off;")),
    "hello-go-gke": Entrypoint(("/hello-go-gke",)),
    "hello-world": Entrypoint(arguments=("/hello",)),
    "http-echo": Entrypoint(("/http-echo",)),
    "httpd": Entrypoint(arguments=("httpd-foreground",)),
    "kubernetes-bootcamp": Entrypoint(arguments=("/bin/sh", "-c", "node server.js")),
    "nginx": Entrypoint(arguments=("nginx", "-g", "daemon off;")),
    "redis": Entrypoint(arguments=("redis-server",)),
    "whoami": Entrypoint(("/whoami",)),
}
"""Image → the command that it runs by default."""
DEFAULT_SHELLS: Mapping[str, str] = {
    **dict.fromkeys(("alpine", "busyboxplus"), "/bin/sh"),
    **dict.fromkeys(("amazonlinux", "centos", "fedora", "rockylinux", "ubuntu"), "/bin/bash"),
    **dict.fromkeys(("bash", "debian"), "bash"),
    "busybox": "sh",
}
"""Image → the shell that it runs by default. Such an image has no entry point."""
TITLES = {"nginx": "nginx: master process nginx -g daemon off;", "pause": "/pause"}
"""Image → its default process as `ps` shows it, if that differs from the command."""


def command_line(container: Container) -> tuple[str, ...]:
    """Return the command with which a container starts, or an empty tuple if it is not known.

    >>> command_line(Container(image="registry.k8s.io/agnhost:2.53", args=("netexec",)))
    ('/agnhost', 'netexec')
    >>> command_line(Container(image="nginx"))
    ('nginx', '-g', 'daemon off;')
    >>> command_line(Container(image="shop/web:2", args=("--debug",)))
    ()
    """
    if container.command:
        return (*container.command, *container.args)
    entrypoint = ENTRYPOINTS.get(software(container.image))
    if entrypoint is None:
        return ()
    if software(container.image) == "redis" and "".join(container.args).startswith("-"):
        return (*entrypoint.arguments, *container.args)  # its entry point adds the program
    return (*entrypoint.program, *(container.args or entrypoint.arguments))


def process_title(container: Container) -> str:
    """Return a container's main process as `ps` shows it, or an empty string if it is not known.

    >>> [process_title(Container(image=image)) for image in ("busybox", "redis", "shop/web:2")]
    ['sh', 'redis-server', '']
    >>> process_title(Container(image="nginx", args=("sleep", "9")))
    'sleep 9'
    """
    image = software(container.image)
    argv = command_line(container) or container.args
    if image in TITLES and not container.command and argv[:1] in {(), (image,)}:
        return TITLES[image]
    return " ".join(argv) or DEFAULT_SHELLS.get(short_name(container.image), "")
