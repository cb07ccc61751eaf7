"""The notices that a client in a Pod gets if the result of its connection depends on a guess."""

import re
from collections.abc import Iterator

from k8sedu.kube.kubelet.port_server import listener
from k8sedu.kube.kubelet.registry import is_placeholder
from k8sedu.kube.kubelet.server import view_inside_container
from k8sedu.kube.kubelet.worker import PodWorker


def connection_notices(
    worker: PodWorker, port: int, *, is_tls: bool, now_ms: int
) -> tuple[str, ...]:
    """Return the notices about a connection to a port of a Pod."""
    from k8sedu.kube.images.image_servers.servers import SERVERS
    from k8sedu.kube.images.shell import nginx, redis

    target = listener(worker, port, None, now_ms=now_ms)
    if target is None:
        guess = f"assumes that port {port} is closed"
        program_notices = (
            _describe_unknown_program(image, guess) for image in _list_unknown_images(worker)
        )
        return (*program_notices, *_warn_about_nginx_config(worker))
    notices = list(_warn_about_nginx_config(worker))
    container = target.inside.site.container
    is_described = bool(worker.runtime.behavior(container.name).port)
    # Any server will do for a made-up image, but its port is still a guess.
    is_certain = is_placeholder(container.image) and (is_described or bool(container.ports))
    if target.server is None and not is_certain:
        guess = f"assumes that port {port} is open; any response is made up"
        notices.append(_describe_unknown_program(container.image, guess))
    notices += (
        f"this simulation {guess}" for guess in redis.simplifications(target.inside, target.words)
    )
    if target.server is SERVERS["nginx"]:
        notices += (
            f"this simulation {guess}" for guess in nginx.simplifications(target.inside, port)
        )
    if is_tls:
        notices.append(
            f"this simulation assumes that port {port} speaks TLS with a valid certificate"
        )
    return tuple(notices)


def lacks_tls(worker: PodWorker, port: int, *, now_ms: int) -> bool:
    """Return whether the server on a port is known to speak only plain HTTP."""
    from k8sedu.kube.images.image_servers.servers import SERVERS
    from k8sedu.kube.images.shell import nginx

    target = listener(worker, port, None, now_ms=now_ms)
    if target is None or target.server is not SERVERS["nginx"]:
        return False
    return not nginx.has_tls(target.inside, port)


def _warn_about_nginx_config(worker: PodWorker) -> Iterator[str]:
    for container in worker.pod.spec.containers:
        if re.search(r"\bnginx (.* )?-c ", " ".join((*container.command, *container.args))):
            yield 'this simulation ignores -c in "nginx", and reads the usual configuration'


def _list_unknown_images(worker: PodWorker) -> list[str]:
    """Return the images of the running containers whose ports are not known."""
    from k8sedu.kube.images.image_servers.servers import server_of

    runtime = worker.runtime
    return [
        record.image
        for record in runtime.seen.running
        if runtime.commands.may_listen(record.id)
        and not runtime.behavior(record.name).port
        and server_of(view_inside_container(worker, record.name)) is None
    ]


def _describe_unknown_program(image: str, guess: str) -> str:
    return f'this simulation does not know the program in "{image}", and {guess}'
