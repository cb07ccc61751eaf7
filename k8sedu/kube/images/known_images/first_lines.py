"""The first lines in the logs of well-known servers.

A line can contain a time, in the format of `date`.

Source: github.com/nginxinc/docker-nginx (docker-entrypoint.sh and its scripts); logs of nginx,
redis and CoreDNS that users have published.
Left out: the lines that depend on the version or the machine, such as warnings.
"""

from collections.abc import Callable, Mapping

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.images.known_images.entrypoints import command_line
from k8sedu.kube.images.known_images.files import log_files
from k8sedu.kube.images.known_images.systems import KERNEL, nginx_version, user_of
from k8sedu.kube.kubelet.registry import is_rebuilt, short_name, software

CACHE = "/var/cache/nginx"
NO_ROOT = (
    '%Y/%m/%d %T [warn] 1#1: the "user" directive makes sense only if the master process runs with'
    " super-user privileges, ignored in /etc/nginx/nginx.conf:2",
    f'%Y/%m/%d %T [emerg] 1#1: mkdir() "{CACHE}/client_temp" failed (13: Permission denied)',
)
"""What nginx prints if it runs without root."""
FIRST_WITH_SCRIPTS = (1, 19)
"""The first version of nginx whose image prints something when it starts."""


def _nginx_startup_log(image: str) -> tuple[str, ...]:
    """Return the first lines in the log of nginx. Older images print nothing."""
    version = nginx_version(image)
    if tuple(int(part) for part in version.split(".")[:2]) < FIRST_WITH_SCRIPTS:
        return ()
    script = "/docker-entrypoint.sh:"
    folder = "/docker-entrypoint.d"
    ipv6 = "10-listen-on-ipv6-by-default.sh"
    notices = (
        'using the "epoll" event method',
        f"nginx/{version}",
        f"OS: Linux {KERNEL}",
        "getrlimit(RLIMIT_NOFILE): 1048576:1048576",
        "start worker processes",
        "start worker process 29",
        "start worker process 30",
    )
    script_lines = (
        f"{script} {folder}/ is not empty, will attempt to perform configuration",
        f"{script} Looking for shell scripts in {folder}/",
        f"{script} Launching {folder}/{ipv6}",
        f"{ipv6}: info: Getting the checksum of /etc/nginx/conf.d/default.conf",
        f"{ipv6}: info: Enabled listen on IPv6 in /etc/nginx/conf.d/default.conf",
        f"{script} Sourcing {folder}/15-local-resolvers.envsh",
        f"{script} Launching {folder}/20-envsubst-on-templates.sh",
        f"{script} Launching {folder}/30-tune-worker-processes.sh",
        f"{script} Configuration complete; ready for start up",
    )
    return (*script_lines, *(f"%Y/%m/%d %T [notice] 1#1: {notice}" for notice in notices))


def needs_root(pod: Pod, container: Container) -> bool:
    """Return whether nginx ends at once, because it cannot write to its cache without root.

    >>> web = Container(image="nginx", security_context={"runAsUser": 101})
    >>> needs_root(Pod(), web), needs_root(Pod(), Container(image="nginx"))
    (True, False)
    """
    if short_name(container.image) != "nginx" or is_rebuilt(container.image):
        return False
    argv = command_line(container)
    if not argv or not argv[0].endswith("nginx"):
        return False
    if {"-c", "-v", "-V"}.intersection(argv):  # another configuration, or only the version
        return False
    has_cache = any(CACHE.startswith(mount.mount_path) for mount in container.volume_mounts)
    return user_of(pod, container) != 0 and not has_cache


def _redis_startup_log(_: str) -> tuple[str, ...]:
    return (
        "1:C %d %b %Y %T.004 * oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo",
        "1:C %d %b %Y %T.004 * Configuration loaded",
        "1:M %d %b %Y %T.005 * Running mode=standalone, port=6379.",
        "1:M %d %b %Y %T.006 * Server initialized",
        "1:M %d %b %Y %T.006 * Ready to accept connections tcp",
    )


def _coredns_startup_log(image: str) -> tuple[str, ...]:
    version = image.rpartition(":v")[2]
    return (".:53", f"CoreDNS-{version}")


SERVERS: Mapping[str, Callable[[str], tuple[str, ...]]] = {
    "coredns": _coredns_startup_log,
    "nginx": _nginx_startup_log,
    "redis-server": _redis_startup_log,
}
"""Program → function that returns the first lines of its log for an image."""


def first_lines(container: Container) -> tuple[str, ...] | None:
    """Return the log of a server that has just started, or None if it is not known.

    >>> images = ("nginx", "nginx:1.14.2", "redis", "shop/web:2")
    >>> [len(first_lines(Container(image=image)) or ()) for image in images]
    [16, 0, 5, 0]
    """
    argv = command_line(container)
    program = argv[0].rpartition("/")[2] if argv else software(container.image)
    build_log = SERVERS.get(program)
    if build_log is None or (program == "nginx" and is_rebuilt(container.image)):
        return None
    log = build_log(container.image)
    if container.command:  # which replaces the script that starts the server
        log = tuple(line for line in log if ".sh: " not in line)
    if log_files(container):  # a volume hides the link from error.log to stderr
        log = tuple(line for line in log if "[notice]" not in line)
    return log
