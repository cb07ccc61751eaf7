"""The environment of a command inside a running container, and its result.

A command sees the container's files, volumes and processes, and the processes of the other
containers if the Pod shares its process namespace. Process 1 is the container's program. With
`shareProcessNamespace` it is `pause`, which adopts orphaned processes.

A `word` is a path as the user has typed it, which may be relative. A `Site` is a running container
with its Pod. A *served* cluster runs in real time for real clients; only there are the files
*detailed*, with permissions. In a *plain* image, root is known to own every file.

The folder `shell` has the commands, and executes whole scripts.

Source: Kubernetes documentation, "Share Process Namespace between Containers in a Pod".
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from posixpath import normpath
from typing import NamedTuple

from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.apiserver.services.pod_dns import pod_dns
from k8sedu.kube.images import proc
from k8sedu.kube.images.file_modes import READ, RUN, WRITE, is_allowed, is_known, permits
from k8sedu.kube.images.known_images.systems import folders, system_of
from k8sedu.kube.kubelet.guesses import Guesses
from k8sedu.kube.kubelet.registry import IMAGE_FOLDERS, is_placeholder
from k8sedu.kube.kubelet.volumes import (
    FROM_KUBELET,
    MADE_BY_RUNTIME,
    DeniedError,
    Files,
    ReadOnlyError,
    Site,
    check_mount,
    is_plain,
    locate_container_path,
)

ROOT_OF = re.compile(r"/proc/(\d+)/root(/.*)")
"""Matches `/proc/7/root/etc/hosts`; the groups are the process ID and the path that it sees."""
NAMESPACE_FILE = "/var/run/secrets/kubernetes.io/serviceaccount/namespace"
PARTLY_KNOWN = (
    *IMAGE_FOLDERS,
    "/dev/",
    "/docker-entrypoint",
    "/home/ubuntu/",
    "/proc/",
    "/run/",
    "/sys/",
)
"""The folders in which a real container has more files."""
MISSING = "No such file or directory"
IPV6_HOSTS = (
    "::1\tlocalhost ip6-localhost ip6-loopback\nfe00::0\tip6-localnet\nfe00::0\tip6-mcastprefix\n"
    "fe00::1\tip6-allnodes\nfe00::2\tip6-allrouters\n"
)
DEPTH = 20
"""The maximum depth of folders that a command visits."""


class Process(NamedTuple):
    """A process as `ps` lists it."""

    pid: int
    command: str
    container: str = ""


class Written(NamedTuple):
    """A string that a command has printed."""

    text: str
    is_error: bool = False
    at_ms: int = 0
    """The time at which the string was printed."""


class Output(NamedTuple):
    """The output of a command, and its exit code."""

    text: str = ""
    error: str = ""
    code: int = 0
    killed: str = ""
    """The container whose process the command has killed."""
    takes_ms: int | None = 0
    """How long the command runs, or None if it runs until it is stopped."""
    follows: str = ""
    """A file whose new lines the command prints as they are added."""
    pieces: tuple[Written, ...] = ()
    """Everything that a whole script has printed, in order."""
    began_ms: int = 0
    """The time at which the script began."""
    preface: str = ""
    """What a single command prints to its error output before `text`, such as its progress.
    """
    notices: tuple[str, ...] = ()
    """Sentences for the user about where a real container may behave differently."""


class Inside(NamedTuple):
    """What a command sees inside a running container."""

    site: Site
    files: Files
    environment: Mapping[str, str]
    processes: tuple[Process, ...] = ()
    fetch: Callable[[list[str], str], Output] | None = None
    """Runs `curl`, `wget`, `nslookup` and `nc` with an input, or None if there is no network."""
    address: str = ""
    """The Pod's address."""
    neighbours: Mapping[str, Site] = EMPTY
    """Name → a container whose processes the command can see."""
    now_ms: int = 0
    folder: str = "/"
    is_terminal: bool = True
    """Whether the command's output is not redirected. If the variable TERM is set as well, the
    output goes to a terminal.
    """
    given: str = ""
    """The standard input: the output of the previous command, or the content of the file after
    `<`.
    """
    guesses: Guesses | None = None
    """Receives the guesses about the files of an unknown image, or None if none are made."""
    tell: Callable[[str], None] | None = None
    """Receives the notices about commands, or None in a cluster that is not served."""
    pid: int = 1
    """The ID of the command's process."""

    @property
    def is_served(self) -> bool:
        """Whether the cluster is served. Other clusters keep a simpler shell without notices, so
        that their stored runs stay the same.
        """
        return self.tell is not None

    @property
    def unused_pid(self) -> int:
        """The ID of the next process that starts."""
        return 1 + max((self.pid, *(process.pid for process in self.processes)))

    @property
    def is_gnu(self) -> bool:
        """Whether programs word their errors as those of GNU do, not as BusyBox does."""
        return self.files.is_detailed and system_of(self.site.container.image) == "debian"

    def why(self, word: str) -> str:
        """Return why a file cannot be read."""
        if self.content(word) is not None:
            return DeniedError.why
        return "Is a directory" if self.has_folder(word) else MISSING

    def may(self, word: str, access: int) -> bool:
        """Return whether the user may reach an existing file or folder, and `READ` or `WRITE` it.
        If a refusal would depend on a guess, allow the access and show a notice.
        """
        if not self.files.is_detailed or is_allowed(self.site, "DAC_OVERRIDE"):
            return True
        path = self.path(word).rstrip("/") or "/"
        if f"{path}/".startswith(MADE_BY_RUNTIME):
            return True
        is_folder = self.content(path) is None
        # Check the file, then each folder above it. The loop stops at the first one that refuses.
        while path and permits(self.files, self.site, path, access, is_folder=is_folder):
            path = path.rpartition("/")[0]
            access = RUN
            is_folder = True
        refusing_path = path  # empty if none has refused
        if refusing_path and is_known(self.files, self.site, refusing_path):
            return False
        if refusing_path:
            self.tell_unchecked(refusing_path)
        return True

    def tell_unchecked(self, word: str) -> None:
        """Report that a command succeeds only because the real permissions are not known."""
        if self.tell is None:
            return
        path = self.path(word)
        real_behavior = "a real container may be denied access"
        if self.files.node_folder(locate_container_path(self.site, path).place):
            real_behavior = (
                "on a real node, only root can write to a new hostPath, even with fsGroup"
            )
        self.tell(f'this simulation does not check file permissions at "{path}"; {real_behavior}')

    def may_have(self, word: str) -> bool:
        """Return whether a real container may have a file that is missing here."""
        path = self.path(word)
        location = locate_container_path(self.site, path)
        image = self.site.container.image
        if location.volume is None:
            return not is_plain(image) or f"{path}/".startswith(PARTLY_KNOWN)
        # Any other program may have created files in a volume.
        containers = (*self.site.pod.spec.init_containers, *self.site.pod.spec.containers)
        return location.place.scope == "node" or not all(
            is_plain(container.image) for container in containers
        )

    def path(self, word: str) -> str:
        """Return the absolute path.

        >>> from k8sedu.kube.api.objects.pod import Container, Pod
        >>> Inside(Site(Pod(), Container(), "1"), Files(), {}, folder="/data").path("../tmp/x")
        '/tmp/x'
        """
        absolute = word if word.startswith("/") else f"{self.folder}/{word}"
        trailing_slash = "/" if len(word) > 1 and word.endswith("/") else ""
        return "/" + normpath(absolute).lstrip("/") + trailing_slash

    def read(self, word: str) -> str | None:
        """Return the content of a file, or None if it is missing or the user may not read it."""
        text = self.content(word)
        return text if text is not None and self.may(word, READ) else None

    def content(self, word: str) -> str | None:
        """Return the content of a file, or None if it does not exist."""
        path = self.path(word)
        if path.endswith("/"):
            return None
        if path == "/dev/null":
            return ""
        if path.startswith("/proc/"):
            return self._read_proc_file(path)
        text = self.files.read(self.site, path)
        return text if text is not None else self._build_runtime_files().get(path)

    def _read_proc_file(self, path: str) -> str | None:
        """Return a file in `/proc`. `/proc/PID/root` has the files of that process's container."""
        text = self.files.read(self.site, path)
        match = ROOT_OF.fullmatch(path)
        if text is not None:
            return text
        if match is None:
            return proc.file(
                self.site, path, {process.pid: process.command for process in self.processes}
            )
        owner = next((process for process in self.processes if str(process.pid) == match[1]), None)
        site = self.neighbours.get(owner.container) if owner is not None else None
        return self.files.read(site, match[2]) if site is not None else None

    def _build_runtime_files(self) -> dict[str, str]:
        """Return the files that the kubelet and the container runtime write for every container."""
        pod = self.site.pod
        name = self.environment.get("HOSTNAME", pod.name)
        namespace = pod.namespace or "default"
        # Once a served cluster has admitted a Pod, this file comes from the token's volume, if any.
        is_admitted = self.is_served and bool(pod.spec.service_account_name)
        is_declined = pod.spec.document().get("automountServiceAccountToken") is False
        account_files = {} if is_admitted or is_declined else {NAMESPACE_FILE: namespace}
        return {
            "/etc/hostname": f"{name}\n",
            "/etc/hosts": self._build_hosts_file(name),
            "/etc/resolv.conf": pod_dns(pod.spec, namespace).text,
            **account_files,
            **proc.limits(self.site.container),
        }

    def _build_hosts_file(self, name: str) -> str:
        """Return the content of `/etc/hosts`: the names that a container knows without DNS."""
        spec = self.site.pod.spec
        namespace = self.site.pod.namespace or "default"
        if spec.host_network:
            return "# Kubernetes-managed hosts file (host network).\n127.0.0.1\tlocalhost\n"
        qualified_name = (
            f"{name}.{spec.subdomain}.{namespace}.svc.cluster.local\t" if spec.subdomain else ""
        )
        aliases = "".join(
            "\t".join([alias["ip"], *alias.get("hostnames", ())]) + "\n"
            for alias in spec.document().get("hostAliases") or ()
        )
        text = "# Kubernetes-managed hosts file.\n127.0.0.1\tlocalhost\n"
        if self.files.is_detailed:
            text += IPV6_HOSTS
        text += f"{self.address}\t{qualified_name}{name}\n"
        if aliases:
            text += f"\n# Entries added by HostAliases.\n{aliases}"
        return text

    def has_folder(self, word: str) -> bool:
        """Return whether this folder exists."""
        path = self.path(word).rstrip("/")
        is_mount = any(
            mount.mount_path.rstrip("/") == path for mount in self.site.container.volume_mounts
        )
        # The root has an empty path here. A mount is a folder, unless it mounts a single file.
        if not path or (is_mount and self.content(path) is None):
            return True
        if f"{path}/" in self._list_runtime_paths():
            return True
        if path.removeprefix("/") in folders(self.site.container.image):
            return True
        if any(path == f"/proc/{process.pid}" for process in self.processes):
            return True
        # An empty folder is stored as a path that ends with a slash.
        return self.files.read(self.site, f"{path}/") is not None or bool(self.names(path))

    def names(self, word: str) -> list[str]:
        """Return the names in a folder."""
        path = self.path(word)
        prefix = f"{path.rstrip('/')}/"
        names = set(self.files.under(self.site, path))
        for runtime_path in self._list_runtime_paths():
            if runtime_path.startswith(prefix):
                names.add(runtime_path.removeprefix(prefix).partition("/")[0])
        if path == "/":
            names.update(folders(self.site.container.image))
        return sorted(filter(None, names))

    def _list_runtime_paths(self) -> tuple[str, ...]:
        """Return what the container runtime adds to an image. Folders end with a slash."""
        if not self.files.is_detailed:
            return ()
        return (*FROM_KUBELET, "/dev/shm/", f"{self.site.container.working_dir.rstrip('/')}/")

    def as_typed(self, path: str, words: Iterable[str]) -> str:
        """Return the word that names a path, as an error message shows it, or else the path."""
        matches = (word for word in words if self.path(word).rstrip("/") == path.rstrip("/"))
        return next(filter(None, matches), path)

    def walk(self, word: str, depth: int = DEPTH) -> Iterator[str]:
        """Yield a path and, if it is a folder, the paths of everything in it."""
        yield word
        if depth and self.content(word) is None:
            for name in self.names(word):
                yield from self.walk(f"{word.rstrip('/')}/{name}", depth - 1)


def check_write(inside: Inside, word: str) -> None:
    """Check that a container in a served cluster can write or create a file. A missing folder that
    a real container may have only causes a notice.

    Raises:
        ReadOnlyError: the user may not write there, or the folder does not exist, as happens when a
            volume is not mounted.
    """
    path = inside.path(word).rstrip("/")
    if inside.tell is None or path.startswith(MADE_BY_RUNTIME):
        return
    folder = path.rpartition("/")[0] or "/"
    image = inside.site.container.image
    exists = inside.content(path) is not None
    if exists or inside.has_folder(folder):
        check_mount(inside.site, path)
        if not inside.may(path if exists else folder, WRITE):
            raise DeniedError(f"the user may not write {path}", path=word)
    elif not inside.may_have(folder):
        reason = MISSING if inside.content(folder) is None else "Not a directory"
        raise ReadOnlyError(f"the folder {folder} does not exist", path=word, why=reason)
    elif not is_placeholder(image):
        real_behavior = f'fails unless "{image}" has this folder'
        inside.tell(
            f'this simulation creates the missing folder "{folder}"; a real command {real_behavior}'
        )
