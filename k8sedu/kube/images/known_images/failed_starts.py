"""The mistakes in a manifest that make a well-known server exit at once, and what it prints then.

    image: mysql        or mariadb or postgres, without a variable for the password
    image: nginx        without root or CHOWN, with a read-only root file system, or twice in a Pod
    any image           with a memory limit such as `256m`, does not even start

A line can contain a time, in the format of `date`.

Source: the entry points of the official images.
Left out: a real database whose volume is already initialized needs no password.
"""

from collections.abc import Iterator, Mapping
from difflib import get_close_matches
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.images.known_images.entrypoints import ENTRYPOINTS, command_line
from k8sedu.kube.images.known_images.first_lines import CACHE, NO_ROOT, needs_root
from k8sedu.kube.images.known_images.systems import has_capability, user_of
from k8sedu.kube.kubelet.non_root import is_official
from k8sedu.kube.kubelet.registry import short_name

MIN_MEMORY_LIMIT_BYTES = 2**20
"""A smaller memory limit is a mistake in the unit, such as `256m`, and too small for runc."""
NGINX = "%Y/%m/%d %T [emerg] 1#1:"
"""The start of a fatal error in the log of nginx."""
FORBIDDEN = "failed (1: Operation not permitted)"
MYSQL = ("MYSQL_ROOT_PASSWORD", "MYSQL_ALLOW_EMPTY_PASSWORD", "MYSQL_RANDOM_ROOT_PASSWORD")
MARIADB = (
    "MARIADB_ROOT_PASSWORD",
    "MARIADB_ROOT_PASSWORD_HASH",
    "MARIADB_ALLOW_EMPTY_ROOT_PASSWORD",
    "MARIADB_RANDOM_ROOT_PASSWORD",
)
PASSWORDS = {
    "mariadb": (*MARIADB, *MYSQL),
    "mysql": MYSQL,
    "postgres": ("POSTGRES_PASSWORD", "POSTGRES_HOST_AUTH_METHOD"),
}
"""Image → the variables of which it needs one."""
DATABASE_PROGRAMS = {"mariadbd", "mysqld", "postgres"}
NO_PASSWORD = (
    "[ERROR] [Entrypoint]: Database is uninitialized and password option is not specified",
    "    Set one of these variables: {}",
)
NO_POSTGRES_PASSWORD = (
    "Error: Database is uninitialized and superuser password is not specified.",
    "       Set one of these variables: {}",
)
IN_USE: Mapping[str, tuple[int, tuple[str, ...]]] = {
    "httpd": (
        80,
        ("(98)Address already in use: AH00072: make_sock: could not bind to address 0.0.0.0:80",),
    ),
    "nginx": (
        80,
        (
            f"{NGINX} bind() to 0.0.0.0:80 failed (98: Address already in use)",
            f"{NGINX} still could not bind()",
        ),
    ),
    "redis": (
        6379,
        ("Could not create server TCP listening socket *:6379: bind: Address already in use",),
    ),
}
"""Image → its port, and its log if that port is taken."""
CONFIGURATIONS = ("/etc/nginx", "/usr/local/apache2/conf")
"""The folders in which a volume changes the configuration of nginx or httpd."""
PID_FILE = "/run/nginx.pid"


class Mistake(NamedTuple):
    """A field of a container, and the log with which its server exits because of it."""

    field: str
    log: tuple[str, ...]


def failed_start(pod: Pod, container: Container) -> tuple[str, ...]:
    """Return the log of a server that exits at once; no lines if it starts.

    >>> web, second = Container(name="a", image="nginx"), Container(name="b", image="nginx")
    >>> pod = Pod.of({"spec": {"containers": [web.document(), second.document()]}})
    >>> [len(failed_start(pod, each)) for each in (web, second, Container(image="mysql:8"))]
    [0, 2, 2]
    >>> context = {"runAsUser": 1000, "readOnlyRootFilesystem": True}
    >>> failed_start(pod, Container(image="nginx", security_context=context))[-1][-27:]
    '(30: Read-only file system)'
    """
    mistake = find_mistake(pod, container)
    return mistake.log if mistake else ()


def find_mistake(pod: Pod, container: Container) -> Mistake | None:
    """Return the first mistake that a server notices."""
    return next((mistake for mistake in _check_start(pod, container) if mistake.log), None)


def _check_start(pod: Pod, container: Container) -> Iterator[Mistake]:
    """Yield a possible mistake for each check, in the order in which the server would notice them.
    If a check passes, its log is empty, and the caller skips it.
    """
    argv = command_line(container)
    user_field = "securityContext.runAsUser"
    read_only = Mistake("securityContext.readOnlyRootFilesystem", _read_only_cache_log(container))
    if argv == ("nginx", "-g", "daemon off"):
        # The semicolon after `daemon off` is missing.
        failure = 'unexpected end of parameter, expecting ";" in command line'
        yield Mistake(find_program_field(container), (f"{NGINX} {failure}",))
    if needs_root(pod, container):
        user_warning = NO_ROOT[0]
        # Linux reports a read-only file system before it checks permissions.
        if read_only.log:
            yield Mistake(read_only.field, (user_warning, *read_only.log))
        else:
            yield Mistake(user_field, NO_ROOT)
    if _is_root_nginx(pod, container) and not has_capability(container, "CHOWN"):
        # nginx first creates its cache folder, and then hands it to its workers' user, 101.
        failure = f'chown("{CACHE}/client_temp", 101) {FORBIDDEN}'
        yield read_only
        yield Mistake(
            "securityContext.capabilities.drop[0]",
            (f"{NGINX} {failure}", f"nginx: [emerg] {failure}"),
        )
    name = short_name(container.image)
    if not is_official(container.image):
        return
    # With `envFrom`, the password may come from a Secret that is not visible here.
    if lacks_password(container) and not container.env_from:
        lines = NO_POSTGRES_PASSWORD if name == "postgres" else NO_PASSWORD
        log = tuple(line.format(", ".join(PASSWORDS[name])) for line in lines)
        yield Mistake(_find_variable_field(container, PASSWORDS[name][0]), log)
    if name == "nginx" and argv == ENTRYPOINTS[name].arguments:
        yield read_only
        is_read_only = (container.security_context or {}).get("readOnlyRootFilesystem")
        yield Mistake(
            read_only.field if is_read_only else user_field, _pid_file_error_log(pod, container)
        )
    yield Mistake("image", _port_conflict_log(pod, container))


def _find_variable_field(container: Container, required_name: str) -> str:
    """Return the field to blame for a missing variable: its empty value, a misspelled name, or the
    whole list.
    """
    names = [variable.name for variable in container.env]
    if required_name in names:
        return f"env[{names.index(required_name)}].value"
    similar = get_close_matches(required_name, names, n=1, cutoff=0.85)
    return f"env[{names.index(similar[0])}].name" if similar else "env"


def find_program_field(container: Container) -> str:
    """Return the field that says what a container does. A script is the last of its words."""
    for field, words in (("args", container.args), ("command", container.command)):
        if words:
            return f"{field}[{len(words) - 1}]"
    for index, mount in enumerate(container.volume_mounts):
        if mount.mount_path.startswith(CONFIGURATIONS):
            return f"volumeMounts[{index}].mountPath"
    return "image"


def _port_conflict_log(pod: Pod, container: Container) -> tuple[str, ...]:
    """Return the log of a server whose port an earlier container of its Pod has taken."""
    port = _default_port(container)
    listeners = [
        sibling.name for sibling in pod.spec.containers if port and _default_port(sibling) == port
    ]
    if container.name not in listeners[1:]:  # the first container gets the port
        return ()
    _, log = IN_USE[short_name(container.image)]
    return log


def goes_to_background(container: Container) -> bool:
    """Return whether a container ends at once, because its command starts nginx as a daemon.

    >>> commands = (("nginx",), ("nginx", "-g", "daemon off;"))
    >>> [goes_to_background(Container(image="nginx", command=words)) for words in commands]
    [True, False]
    """
    argv = [word.rpartition("/")[2] for word in command_line(container)]
    is_nginx = short_name(container.image) == "nginx" and is_official(container.image)
    return is_nginx and argv == ["nginx"] and not _is_configured(container)


def failed_workers(pod: Pod, container: Container) -> tuple[str, ...]:
    """Return the log of an nginx whose workers exit because they cannot switch to their user. Its
    master process keeps running and the port stays open, but no request is answered.
    """
    calls = [call for call in ("setgid", "setuid") if not has_capability(container, call.upper())]
    if not calls or not _is_root_nginx(pod, container):
        return ()
    return (
        f"%Y/%m/%d %T [emerg] 29#29: {calls[0]}(101) {FORBIDDEN}",
        "%Y/%m/%d %T [alert] 1#1: worker process 29 exited with fatal code 2 and cannot be"
        " respawned",
    )


def _is_root_nginx(pod: Pod, container: Container) -> bool:
    """Return whether a container starts the server of the official nginx image as root."""
    is_nginx = short_name(container.image) == "nginx" and is_official(container.image)
    argv = command_line(container)
    is_server = is_nginx and argv[0].endswith("nginx") and "-v" not in argv
    return is_server and user_of(pod, container) == 0


def _read_only_cache_log(container: Container) -> tuple[str, ...]:
    """Return the log of an nginx that cannot write to its cache; no lines if it can."""
    is_read_only = (container.security_context or {}).get("readOnlyRootFilesystem")
    has_cache = any(CACHE.startswith(mount.mount_path) for mount in container.volume_mounts)
    if has_cache or not is_read_only:
        return ()
    return (f'{NGINX} mkdir() "{CACHE}/client_temp" failed (30: Read-only file system)',)


def _pid_file_error_log(pod: Pod, container: Container) -> tuple[str, ...]:
    """Return the log of an nginx that cannot write its PID file; no lines if it can, or if its own
    `nginx.conf` may name another file.
    """
    mounts = {mount.mount_path.rstrip("/") for mount in container.volume_mounts}
    is_mounted = any(path in {"/run", "/var/run"} or path.endswith(".pid") for path in mounts)
    if is_mounted or mounts & {"/etc/nginx", "/etc/nginx/nginx.conf"}:
        return ()
    if (container.security_context or {}).get("readOnlyRootFilesystem"):
        return (f'{NGINX} open() "{PID_FILE}" failed (30: Read-only file system)',)
    if user_of(pod, container):
        return (f'{NGINX} open() "{PID_FILE}" failed (13: Permission denied)',)
    return ()


def lacks_memory(container: Container) -> bool:
    """Return whether a container's memory limit is too small to start any program."""
    limit = container.resources.limits.get("memory")
    return limit is not None and 0 < limit.value < MIN_MEMORY_LIMIT_BYTES


def lacks_password(container: Container) -> bool:
    """Return whether an official database starts without a variable in `env` that it needs."""
    names = PASSWORDS.get(short_name(container.image))
    if names is None or container.command or not is_official(container.image):
        return False
    # The images also accept a file with the value, as in MYSQL_ROOT_PASSWORD_FILE.
    defined_names = {
        variable.name.removesuffix("_FILE")
        for variable in container.env
        if variable.value or variable.value_from is not None
    }
    if container.args:
        program = container.args[0]
        if not program.startswith("-") and program not in DATABASE_PROGRAMS:
            return False  # the container runs a client, not the server
    return defined_names.isdisjoint(names)


def _default_port(container: Container) -> int:
    """Return the port of a server that runs with the configuration of its image, or else 0."""
    name = short_name(container.image)
    is_changed = container.command or container.args or _is_configured(container)
    if name not in IN_USE or not is_official(container.image) or is_changed:
        return 0
    port, _ = IN_USE[name]
    return port


def _is_configured(container: Container) -> bool:
    return any(mount.mount_path.startswith(CONFIGURATIONS) for mount in container.volume_mounts)
