"""Volumes: where containers store files, which containers can read them, and how long they are
kept.

Each container has its own file system, and after a restart it begins with a new one from the image.
A volume is separate from this, and all containers that mount it see the same files. The type of the
volume determines how long the files are kept:

    (no volume)                                    until the container terminates, even if it is
                                                   restarted
    emptyDir                                       until the Pod is deleted; it survives every crash
                                                   of a container
    hostPath                                       as long as the node exists; Pods on other nodes
                                                   do not see it
    persistentVolumeClaim                          until the claim is deleted
    configMap, secret, downwardAPI, projected      files from API objects, which containers can only
                                                   read

Source: Kubernetes documentation, "Volumes"; kubernetes 1.35, pkg/volume.
Left out: mount propagation, access modes of claims, and the delay of up to a minute before a
changed ConfigMap appears.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Any, Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.objects.pod import Container, Pod, Volume, VolumeMount
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.images.known_images.files import host_files, image_files
from k8sedu.kube.images.known_images.systems import security_of, system_of, user_of
from k8sedu.kube.images.known_images.users import account_of
from k8sedu.kube.kubelet import configuration
from k8sedu.kube.kubelet.configuration import MissingError, ObjectDataLookup
from k8sedu.kube.kubelet.non_root import is_official
from k8sedu.kube.kubelet.registry import SYSTEMS, short_name

MADE_BY_RUNTIME = ("/dev/", "/proc/")
"""Folders that a container can always write to."""
FOR_ALL_USERS = ("/tmp/", "/var/tmp/")
"""Folders of an image that every user can write to."""
FROM_KUBELET = ("/etc/hostname", "/etc/hosts", "/etc/resolv.conf")
"""The files that are mounted into every container."""
VERSION = re.compile(r"/\.\.(data|\d{4}_[\d_.]+)(?=/|$)")
"""The hidden folder with the real files of a volume from API objects, or the link to it."""
type Scope = Literal["container", "pod", "node", "claim", "object"]


class ReadOnlyError(K8sEduError, OSError):
    """Raised when a container cannot change a file, by default because the volume is read-only."""

    why = "Read-only file system"
    """The reason in the error message of a program."""

    def __init__(self, message: str = "", *, path: str = "", why: str = "") -> None:
        super().__init__(message)
        self.why = why or self.why
        self.path = path
        """The file that the container tried to change."""


class DeniedError(ReadOnlyError):
    """Raised when the mode of a file or folder does not let a container's user write."""

    why = "Permission denied"


class FolderError(ReadOnlyError):
    """Raised when a container writes text to the path of a folder."""

    why = "Is a directory"


class Place(NamedTuple):
    """A place where files are stored."""

    scope: Scope
    """The kind of object that the files belong to. When the object is deleted, so are the files."""
    owner: str
    """The owner of the files: the ID of a container, the UID of a Pod, or the name of a node, a
    claim or another object.
    """
    volume: str = ""
    """The name of the volume, or for a `hostPath`, its path on the node."""
    in_memory: bool = False
    """Whether the files are lost when the node loses power."""


class Site(NamedTuple):
    """A running container, with the data that is needed to find its files."""

    pod: Pod
    container: Container
    container_id: str


class FileLocation(NamedTuple):
    """The location that a path refers to."""

    place: Place
    path: str
    """The path within the place where the files are stored."""
    volume: Volume | None = None
    is_writable: bool = True


class Contents(NamedTuple):
    """Everything in one place: path → the text, the mode, the time and the owner of a file."""

    files: dict[str, str]
    modes: dict[str, int]
    times: dict[str, int]
    owners: Mapping[str, tuple[int, int]] = EMPTY


class Files:
    """The files of all containers in a cluster.

    In this example, two containers share a volume. When one of them restarts, it loses only the
    files that it wrote elsewhere.

    >>> pod = Pod.of(
    ...     {
    ...         "metadata": {"name": "web", "uid": "1"},
    ...         "spec": {
    ...             "volumes": [{"name": "shared", "emptyDir": {}}],
    ...             "containers": [
    ...                 {"name": "app", "volumeMounts": [{"name": "shared", "mountPath": "/data"}]},
    ...                 {"name": "log", "volumeMounts": [{"name": "shared", "mountPath": "/in"}]},
    ...             ],
    ...         },
    ...     }
    ... )
    >>> files = Files()
    >>> app, log = (
    ...     Site(pod, container, f"{container.name}-1") for container in pod.spec.containers
    ... )
    >>> files.write(app, "/data/page", "hello"), files.write(app, "/tmp/cache", "42")
    (None, None)
    >>> files.read(log, "/in/page"), files.read(log, "/tmp/cache")
    ('hello', None)
    >>> again = app._replace(container_id="app-2")
    >>> files.read(again, "/data/page"), files.read(again, "/tmp/cache")
    ('hello', None)

    Args:
        known: the ConfigMaps and Secrets of the API server; by default, those that `fill` has
            created.
        has_disks: returns whether the disks of a Pod's claims are attached to its node; by default,
            they always are.
    """

    def __init__(
        self,
        known: ObjectDataLookup | None = None,
        has_disks: Callable[[Pod], bool] = lambda _: True,
    ) -> None:
        self.has_disks = has_disks
        self.services: Callable[[Pod], Iterable[Service]] = lambda _: ()
        """Returns the Services whose addresses a Pod gets as environment variables.
        """
        self._files: dict[Place, dict[str, str]] = {}
        """Place → path → text. An empty folder is a path with a final slash. The empty path is a
        volume that consists of a single file.
        """
        self.modes: dict[tuple[Place, str], int] = {}
        """The file modes that programs have set; see `file_modes`."""
        self.owners: dict[tuple[Place, str], tuple[int, int]] = {}
        """The user and the group of each file that a known user has created or handed over."""
        self.now_ms: Callable[[], int] | None = None
        """Returns the current time, or None if files have no modification time."""
        self.clock_ms = 0
        """How far the clock of a served cluster's users is ahead of simulated time."""
        self.times: dict[tuple[Place, str], int] = {}
        """Place and path of a file → the time when it was last written."""
        self.written: dict[tuple[Place, str], None] = {}
        """The places and paths of the files that containers have written, oldest first."""
        self._objects: dict[tuple[str, str, str], Mapping[str, str]] = {}
        self.known: ObjectDataLookup = known or (lambda *key: self._objects.get(key))

    @property
    def is_detailed(self) -> bool:
        """Whether files have times, owners and permissions, as they do in a served cluster."""
        return self.now_ms is not None

    def write(self, site: Site, path: str, text: str) -> None:
        """Write a file from a container.

        Raises:
            ReadOnlyError: the volume is mounted read-only, or is filled from an object of the API
                server.
        """
        location = locate_container_path(site, path)
        files = self._open_for_writing(site, path)
        if self.now_ms is not None:
            self.times[location.place, location.path] = self.now_ms()
            if location.path not in files and knows_user(site):
                account = account_of(site.pod, site.container)
                fs_group = self.shared_group(site, location)
                group = account.group if fs_group is None else fs_group
                self.owners[location.place, location.path.rstrip("/")] = (account.user, group)
        files[location.path] = text
        self.written[location.place, location.path] = None

    def node_folder(self, place: Place) -> str:
        """Return the `hostPath` of a volume or of a static PersistentVolume, if it has one."""
        if place.scope != "claim" or not self.is_detailed:
            return place.volume if place.scope == "node" else ""
        namespace, _, name = place.owner.partition("/")
        return (self.known("NodeFolder", namespace, name) or {}).get("path", "")

    def shared_group(self, site: Site, spot: FileLocation) -> int | None:
        """Return the Pod's `fsGroup`, if it applies to a file. It never applies to a `hostPath`."""
        group = (site.pod.spec.security_context or {}).get("fsGroup")
        if group is None or spot.volume is None or self.node_folder(spot.place):
            return None
        return int(group)

    def places(self) -> Iterator[Place]:
        """Yield the places that contain files."""
        return (place for place, files in self._files.items() if files)

    def make_sub_paths(self, site: Site) -> None:
        """Create the folders that a container mounts as a `subPath`, and the files that it mounts
        as a `hostPath`, as the kubelet does.
        """
        for mount in site.container.volume_mounts:
            place, _, volume, _ = locate_container_path(site, mount.mount_path)
            kind = (volume.host_path or {}).get("type") if volume is not None else None
            if kind == "FileOrCreate":
                self._files.setdefault(place, dict(host_files(place.volume))).setdefault("", "")
            if mount.sub_path and self.read(site, mount.mount_path) is None:
                location = locate_container_path(site, f"{mount.mount_path.rstrip('/')}/")
                if location.place.scope != "object":
                    self._files.setdefault(location.place, {}).setdefault(location.path, "")

    def remove(self, site: Site, path: str) -> None:
        """Remove a file from a container. The folder remains, even if no other file is in it.

        Raises:
            ReadOnlyError: see `write`.
        """
        files = self._open_for_writing(site, path)
        place, inner_path, *_ = locate_container_path(site, path)
        files.pop(inner_path, None)
        self.written.pop((place, inner_path), None)
        for table in (self.modes, self.owners):
            table.pop((place, inner_path.rstrip("/")), None)
        folder = inner_path.rstrip("/").rpartition("/")[0]
        if folder and not any(other.startswith(f"{folder}/") for other in files):
            files[f"{folder}/"] = ""

    def _open_for_writing(self, site: Site, path: str) -> dict[str, str]:
        location = check_mount(site, path)
        needs_root = location.volume is None and not path.startswith(
            (*MADE_BY_RUNTIME, *FOR_ALL_USERS)
        )
        if needs_root and user_of(site.pod, site.container) and is_plain(site.container.image):
            name = site.container.name
            raise DeniedError(f"{name} does not run as root, and writes {path}", path=path)
        return self._files.setdefault(location.place, dict(self._initial_files(site, location)))

    def read(self, site: Site, path: str) -> str | None:
        """Return the content of a file as a container sees it; None if it does not exist."""
        location = locate_container_path(site, path)
        return self._load_files(site, location).get(location.path)

    def under(self, site: Site, path: str) -> list[str]:
        """Return the names in a folder as a container sees them."""
        location = locate_container_path(site, path)
        prefix = f"{location.path.rstrip('/')}/"
        names = {
            path[len(prefix) :].partition("/")[0]
            for path in self._load_files(site, location)
            if path.startswith(prefix)
        }
        folder = f"{path.rstrip('/')}/"
        mounts = [mount.mount_path for mount in site.container.volume_mounts]
        mounted = {
            mount[len(folder) :].partition("/")[0] for mount in mounts if mount.startswith(folder)
        }
        return sorted(filter(None, names | mounted))

    def _load_files(self, site: Site, location: FileLocation) -> Mapping[str, str]:
        """Return the files of a place. A volume from API objects is refreshed on each read, but a
        `subPath` of it is a copy, which is filled only once.
        """
        is_copy = location.volume is not None and location.place.scope == "container"
        if (is_copy and location.place not in self._files) or location.place.scope == "object":
            assert location.volume is not None, "only volumes are filled from objects"
            with suppress(MissingError):  # a deleted object leaves its last files in the volume
                self._files[location.place] = dict(
                    configuration.files(site.pod, location.volume, self.known) or {}
                )
        files = self._files.get(location.place)
        return self._initial_files(site, location) if files is None else files

    @staticmethod
    def _initial_files(site: Site, location: FileLocation) -> Mapping[str, str]:
        """Return the files that a place contains at the start: the image's files outside of
        volumes, the node's files in a `hostPath` volume, and no files in any other volume.
        """
        if location.place.scope == "node":
            return host_files(location.place.volume)
        return image_files(site.container) if location.place.scope == "container" else EMPTY

    def fill(
        self,
        kind: Literal["ConfigMap", "Secret"],
        name: str,
        data: Mapping[str, str],
        *,
        namespace: str = "default",
    ) -> None:
        """Set the data of a ConfigMap or Secret, which becomes one file for each key."""
        self._objects[kind, namespace, name] = data

    def drop(self, scope: Scope, owner: str) -> None:
        """Delete the files of a container, Pod, node or claim that was removed."""
        # A Pod also owns its volumes from API objects.
        scopes = ("pod", "object") if scope == "pod" else (scope,)
        self._files = {
            place: files
            for place, files in self._files.items()
            if place.owner != owner or place.scope not in scopes
        }
        for table in self._attribute_tables():
            for place, path in list(table):
                if (place.scope, place.owner) == (scope, owner):
                    del table[place, path]

    def move(self, scope: Scope, owner: str, to: str) -> None:
        """Change the owner of files."""
        self._files = {
            (
                place._replace(owner=to) if (place.scope, place.owner) == (scope, owner) else place
            ): files
            for place, files in self._files.items()
        }
        for table in self._attribute_tables():
            for place, path in list(table):
                if (place.scope, place.owner) == (scope, owner):
                    table[place._replace(owner=to), path] = table.pop((place, path))

    def _attribute_tables(self) -> tuple[dict[tuple[Place, str], Any], ...]:
        return self.modes, self.times, self.owners, self.written

    def on_disks(self) -> dict[Place, Contents]:
        """Return a copy of the volumes that survive a power failure; O(files)."""
        owners: dict[Place, dict[str, tuple[int, int]]] = {}
        for (place, path), owner in self.owners.items():
            owners.setdefault(place, {})[path] = owner
        volumes: dict[Place, Contents] = {}
        for place, files in self._files.items():
            if place.scope in {"pod", "node", "claim"} and not place.in_memory:
                volumes[place] = Contents(dict(files), {}, {}, owners.get(place, {}))
        for (place, path), mode in self.modes.items():
            if place in volumes:
                volumes[place].modes[path] = mode
        for (place, path), time_ms in self.times.items():
            if place in volumes:
                volumes[place].times[path] = time_ms
        return volumes

    def restore(self, place: Place, contents: Contents) -> None:
        """Put the files of an earlier cluster into a volume."""
        self._files[place] = dict(contents.files)
        self.modes |= {(place, path): mode for path, mode in contents.modes.items()}
        self.owners |= {(place, path): owner for path, owner in contents.owners.items()}
        self.times |= {(place, path): time_ms for path, time_ms in contents.times.items()}

    def lose_power(self, uids: set[str]) -> None:
        """Delete the files that were only in memory, because the node of these Pods was switched
        off.
        """
        self._files = {
            place: files
            for place, files in self._files.items()
            if not (place.in_memory and place.owner in uids)
        }


def is_plain(image: str) -> bool:
    """Return whether root is known to own all files of an image."""
    return short_name(image) in {*SYSTEMS, "nginx"} and is_official(image)


def knows_user(site: Site) -> bool:
    """Return whether the user of a container is known. An unknown image may set any user."""
    is_given = security_of(site.pod, site.container).get("runAsUser") is not None
    return is_given or is_plain(site.container.image)


def check_mount(site: Site, path: str) -> FileLocation:
    """Return the location of a file that a container wants to change.

    Raises:
        ReadOnlyError: its file system is mounted read-only.
    """
    location = locate_container_path(site, path)
    name = site.container.name
    is_separate_mount = path.startswith(MADE_BY_RUNTIME) or path == "/etc/hosts"
    is_root_filesystem = location.place.scope == "container" and not is_separate_mount
    if is_root_filesystem and (site.container.security_context or {}).get("readOnlyRootFilesystem"):
        raise ReadOnlyError(f"the root filesystem of {name} is read-only", path=path)
    if not location.is_writable:
        raise ReadOnlyError(
            f"{name} writes {path}, but {location.place.volume} is read-only there", path=path
        )
    return location


def locate_container_path(site: Site, path: str) -> FileLocation:
    """Return the location that a path refers to, which is in the innermost mount that contains the
    path. A `subPath` of a ConfigMap or Secret is a copy for one container, made when it starts.

    >>> mounts = [{"name": "v", "mountPath": "/data", "subPath": "shop", "readOnly": True}]
    >>> spec = {
    ...     "volumes": [{"name": "v", "emptyDir": {}}],
    ...     "containers": [{"volumeMounts": mounts}],
    ... }
    >>> pod = Pod.of({"metadata": {"uid": "1"}, "spec": spec})
    >>> locate_container_path(Site(pod, pod.spec.containers[0], "c"), "/data/x")[::3]
    (Place(scope='pod', owner='1', volume='v', in_memory=False), False)
    """
    mounts = [
        mount
        for mount in site.container.volume_mounts
        if f"{path}/".startswith(f"{mount.mount_path.rstrip('/')}/")
    ]
    if not mounts:
        # Except in BusyBox, /var/run is a link to /run.
        is_linked = path.startswith("/run/") and system_of(site.container.image) != "busybox"
        if (
            is_linked
            and (location := locate_container_path(site, f"/var{path}")).volume is not None
        ):
            return location
        return FileLocation(Place("container", site.container_id), path)
    mount = max(mounts, key=lambda candidate: len(candidate.mount_path.rstrip("/")))
    volume = next(
        (volume for volume in site.pod.spec.volumes if volume.name == mount.name),
        Volume(name=mount.name),
    )
    place = place_of(volume, site.pod)
    claim = volume.persistent_volume_claim
    is_read_only = mount.read_only or (claim is not None and claim.document().get("readOnly"))
    inner_path = _path_in_volume(mount, path)
    if place.scope != "object":
        return FileLocation(place, inner_path, volume, is_writable=not is_read_only)
    if mount.sub_path:
        place = Place("container", site.container_id, mount.name)
    # `..data/color` is the same file as `color`.
    version = VERSION.match(inner_path)
    return FileLocation(
        place, inner_path[version.end() :] if version else inner_path, volume, is_writable=False
    )


def expand_sub_paths(container: Container, environment: Mapping[str, str]) -> Container:
    """Return a container whose mounts have the folders that `subPathExpr` names with variables.

    >>> mount = {"name": "logs", "mountPath": "/logs", "subPathExpr": "$(POD)"}
    >>> web = Container.of({"volumeMounts": [mount]})
    >>> expand_sub_paths(web, {"POD": "web-1"}).volume_mounts[0].sub_path
    'web-1'

    Raises:
        MissingError: the folder would be outside of the volume, or a variable has no value.
    """
    if not any(mount.sub_path_expr for mount in container.volume_mounts):
        return container
    mounts = []
    for index, mount in enumerate(container.volume_mounts):
        field = f"volumeMounts[{index}].subPathExpr"
        names = {name for _, name in configuration.REFERENCE.findall(mount.sub_path_expr) if name}
        if missing := sorted(name for name in names if not environment.get(name)):
            raise MissingError(f"missing value for {', '.join(missing)}", field)
        path = (
            configuration.expand_env_references(mount.sub_path_expr, environment) or mount.sub_path
        )
        if path.startswith("/") or ".." in path.split("/"):
            violation = "be an absolute path" if path.startswith("/") else "contain '..'"
            raise configuration.MissingError(f"subPath must not {violation}", field)
        mounts.append(mount.evolve(sub_path=path))
    return container.evolve(volume_mounts=tuple(mounts))


def _path_in_volume(mount: VolumeMount, path: str) -> str:
    relative = path[len(mount.mount_path.rstrip("/")) :]
    return f"/{mount.sub_path.strip('/')}{relative}" if mount.sub_path else relative


def place_of(volume: Volume, pod: Pod) -> Place:
    """Return where the files of a Pod's volume are stored.

    >>> pod = Pod.of(
    ...     {"metadata": {"uid": "1", "namespace": "shop"}, "spec": {"nodeName": "node-1"}}
    ... )
    >>> place_of(Volume.of({"name": "a", "hostPath": {"path": "/var/log"}}), pod)[:3]
    ('node', 'node-1', '/var/log')
    >>> place_of(Volume.of({"name": "a", "persistentVolumeClaim": {"claimName": "db"}}), pod)[:2]
    ('claim', 'shop/db')
    """
    namespace = pod.namespace or "default"
    if volume.persistent_volume_claim is not None:
        return Place("claim", f"{namespace}/{volume.persistent_volume_claim.claim_name}")
    if volume.host_path is not None:
        return Place("node", pod.spec.node_name, volume.host_path["path"])
    if volume.empty_dir is None and _is_from_api_objects(volume):
        return Place("object", pod.metadata.uid, volume.name)
    in_memory = (volume.empty_dir or {}).get("medium") == "Memory"
    return Place("pod", pod.metadata.uid, volume.name, in_memory)


def _is_from_api_objects(volume: Volume) -> bool:
    return any(
        key in {"configMap", "secret", "downwardAPI", "projected"} for key in volume.document()
    )


def kinds_of(volumes: tuple[Volume, ...]) -> Iterator[tuple[str, str]]:
    """Return the name and kind of each volume; the default is `emptyDir`.

    >>> list(kinds_of((Volume.of({"name": "a", "secret": {"secretName": "s"}}), Volume(name="b"))))
    [('a', 'secret'), ('b', 'emptyDir')]
    """
    for volume in volumes:
        yield volume.name, next((key for key in volume.document() if key != "name"), "emptyDir")
