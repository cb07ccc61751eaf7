"""The environment of a command inside a running container, and its result.

A command sees the container's files, volumes and processes, and the processes of the other
containers if the Pod shares its process namespace. Process 1 is the container's program. With
`shareProcessNamespace` it is `pause`, which adopts orphaned processes.

`tools` and `text_tools` have the commands, and `running` executes whole scripts.

Source: Kubernetes documentation, "Share Process Namespace between Containers in a Pod".
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from posixpath import normpath
from typing import NamedTuple

from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.apiserver.services.pod_dns import pod_dns
from k8sedu.kube.kubelet.guesses import Guesses
from k8sedu.kube.kubelet.known_images.systems import folders, system_of
from k8sedu.kube.kubelet.registry import IMAGE_FOLDERS, is_placeholder, knows_image
from k8sedu.kube.kubelet.shell import proc
from k8sedu.kube.kubelet.volumes import MADE_BY_RUNTIME, Files, Site, spot_of

ROOT_OF = re.compile(r"/proc/(\d+)/root(/.*)")
NAMESPACE_FILE = "/var/run/secrets/kubernetes.io/serviceaccount/namespace"
PARTLY_KNOWN = (*IMAGE_FOLDERS, "/dev/", "/proc/", "/run/", "/sys/")
"""The folders in which a real container has more files."""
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
    def unused_pid(self) -> int:
        """The ID of the next process that starts."""
        return 1 + max((self.pid, *(process.pid for process in self.processes)))

    @property
    def is_gnu(self) -> bool:
        """Whether programs word their errors as those of GNU do, not as BusyBox does."""
        return self.files.now_ms is not None and system_of(self.site.container.image) == "debian"

    def why(self, word: str) -> str:
        """Return why a file cannot be read."""
        return "Is a directory" if self.has_folder(word) else "No such file or directory"

    def path(self, word: str) -> str:
        """Return the absolute path.

        >>> from k8sedu.kube.api.objects.pod import Container, Pod
        >>> Inside(Site(Pod(), Container(), "1"), Files(), {}, folder="/data").path("../tmp/x")
        '/tmp/x'
        """
        end = "/" * (len(word) > 1 and word.endswith("/"))
        return f"/{normpath(f'{self.folder}/{word}' if not word.startswith('/') else word).lstrip('/')}{end}"

    def read(self, word: str) -> str | None:
        """Return the content of a file, or None if it does not exist."""
        path = self.path(word)
        if path == "/dev/null":
            return ""
        if path.startswith("/proc/"):
            return self._in_proc(path)
        text = self.files.read(self.site, path)
        return text if text is not None else self._usual().get(path)

    def _in_proc(self, path: str) -> str | None:
        """Return a file in `/proc`. `/proc/PID/root` has the files of that process's container."""
        text, match = self.files.read(self.site, path), ROOT_OF.fullmatch(path)
        if text is not None:
            return text
        if match is None:
            return proc.file(
                self.site, path, {process.pid: process.command for process in self.processes}
            )
        owner = next((known for known in self.processes if str(known.pid) == match[1]), None)
        site = self.neighbours.get(owner.container) if owner is not None else None
        return self.files.read(site, match[2]) if site is not None else None

    def _usual(self) -> dict[str, str]:
        """Return the files that the kubelet and the container runtime write for every container."""
        pod = self.site.pod
        name, namespace = self.environment.get("HOSTNAME", pod.name), pod.namespace or "default"
        # Once a served cluster has admitted a Pod, this file comes from the token's volume, if any.
        is_admitted = self.tell is not None and bool(pod.spec.service_account_name)
        is_declined = pod.spec.document().get("automountServiceAccountToken") is False
        account = {} if is_admitted or is_declined else {NAMESPACE_FILE: namespace}
        return {
            "/etc/hostname": f"{name}\n",
            "/etc/hosts": self._hosts(name),
            "/etc/resolv.conf": pod_dns(pod.spec, namespace).text,
            **account,
            **proc.limits(self.site.container),
        }

    def _hosts(self, name: str) -> str:
        """Return the content of `/etc/hosts`: the names that a container knows without DNS."""
        spec, namespace = self.site.pod.spec, self.site.pod.namespace or "default"
        if spec.host_network:
            return "# Kubernetes-managed hosts file (host network).\n127.0.0.1\tlocalhost\n"
        own = f"{name}.{spec.subdomain}.{namespace}.svc.cluster.local\t" if spec.subdomain else ""
        aliases = "".join(
            "\t".join([alias["ip"], *alias.get("hostnames", ())]) + "\n"
            for alias in spec.document().get("hostAliases") or ()
        )
        return (
            "# Kubernetes-managed hosts file.\n127.0.0.1\tlocalhost\n"
            f"{self.address}\t{own}{name}\n"
            + f"\n# Entries added by HostAliases.\n{aliases}"
            * bool(aliases)
        )

    def has_folder(self, word: str) -> bool:
        """Return whether this folder exists."""
        path = self.path(word).rstrip("/")
        is_mount = any(
            mount.mount_path.rstrip("/") == path for mount in self.site.container.volume_mounts
        )
        is_usual = path[1:] in folders(self.site.container.image) or path in {
            f"/proc/{process.pid}" for process in self.processes
        }
        return (
            not path
            or is_mount
            or is_usual
            or self.files.read(self.site, f"{path}/") is not None
            or bool(self.names(path))
        )

    def names(self, word: str) -> list[str]:
        """Return the names in a folder."""
        path = self.path(word)
        paths = self.files.under(self.site, path)
        return sorted({*paths, *folders(self.site.container.image)}) if path == "/" else paths

    def as_typed(self, path: str, words: Iterable[str]) -> str:
        """Return the word that names a path, as an error message shows it, or else the path."""
        same = (word for word in words if self.path(word).rstrip("/") == path.rstrip("/"))
        return next(filter(None, same), path)

    def walk(self, word: str, depth: int = DEPTH) -> Iterator[str]:
        """Yield a path and, if it is a folder, the paths of everything in it."""
        yield word
        if depth and self.read(word) is None:
            for name in self.names(word):
                yield from self.walk(f"{word.rstrip('/')}/{name}", depth - 1)


def tell_missing_folder(inside: Inside, word: str) -> None:
    """Report that a file is about to be written to a folder that does not exist, as happens when a
    volume is not mounted.
    """
    if inside.tell is None or inside.read(word) is not None:
        return
    path = inside.path(word).rstrip("/")
    folder = path.rpartition("/")[0] or "/"
    image = inside.site.container.image
    if path.startswith(MADE_BY_RUNTIME) or is_placeholder(image) or inside.has_folder(folder):
        return
    is_in_image = spot_of(inside.site, path).volume is None
    is_known = knows_image(image) and not (is_in_image and path.startswith(PARTLY_KNOWN))
    real = "would fail" if is_known else f'fails unless "{image}" has this folder'
    inside.tell(f'this simulation creates the missing folder "{folder}"; a real command {real}')
