"""The modes and owners of files, as `ls -l`, `stat` and `chmod` show and change them.

A file in a volume from a ConfigMap or Secret has the mode that the volume specifies. Every user can
write to the folder of an `emptyDir`. If the Pod has an `fsGroup`, the kubelet makes that group the
owner of the files in its volumes.

A `Site` is a running container with its Pod. A `FileLocation` is where a path in it leads: a
`place` that stores files, such as a claim, and a path within that. `Files` records what containers
have written. A *plain* image is one in which root is known to own every file.

Source: Kubernetes documentation, "Configure a Security Context for a Pod or Container"; kubernetes
1.35, pkg/volume/volume_linux.go (SetVolumeOwnership), pkg/volume/util/atomic_writer.go.
Left out: permissions outside of served clusters.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.times import to_ms
from k8sedu.kube.images.known_images.files import image_files
from k8sedu.kube.images.known_images.systems import has_capability, security_of, user_of
from k8sedu.kube.images.known_images.users import account_of
from k8sedu.kube.kubelet.volumes import (
    FROM_KUBELET,
    FileLocation,
    Files,
    Site,
    is_plain,
    knows_user,
    locate_container_path,
    place_of,
)

FOLDER = 0o755
FILE = 0o644
OPEN = 0o777
"""Every user can write to the folder of a volume."""
STICKY = 0o1000
"""Only the owner of a file in such a folder, such as `/tmp`, can remove it."""
GROUP = 0o2000
"""The setgid bit: new files in a folder belong to the folder's group."""
LETTERS = "rwxrwxrwx"
READ = 4
WRITE = 2
RUN = 1
_ACCESS_BITS = {"r": READ, "w": WRITE, "x": RUN, "X": RUN}
_SHIFTS = {"u": 6, "g": 3, "o": 0}
"""The position in a mode of the three bits for the user, the group and others."""
SPECIAL_FOLDERS = {"/root": 0o700, **dict.fromkeys(("/dev/shm", "/tmp", "/var/tmp"), OPEN | STICKY)}
"""Folder of an image or a node → its mode, if that is not the usual one."""


def mode_of(files: Files, site: Site, path: str, *, is_folder: bool) -> int:
    """Return the mode of a file or folder that exists.

    >>> from k8sedu.kube.api.objects.pod import Pod
    >>> volume = {"name": "v", "secret": {"secretName": "s", "defaultMode": 0o400}}
    >>> mounts = [{"name": "v", "mountPath": "/etc/key"}]
    >>> pod = Pod.of({"spec": {"volumes": [volume], "containers": [{"volumeMounts": mounts}]}})
    >>> site = Site(pod, pod.spec.containers[0], "1")
    >>> [
    ...     text_of(mode_of(Files(), site, path, is_folder=False))
    ...     for path in ("/etc/key/password", "/etc/hosts")
    ... ]
    ['-r--------', '-rw-r--r--']
    """
    location = locate_container_path(site, path.rstrip("/") or "/")
    has_fs_group = files.shared_group(site, location) is not None
    if _is_from_api_objects(site, location) and not is_folder:
        # A service account token is private if the kubelet knows which user or group needs it.
        is_private = _is_token(location) and (has_fs_group or _common_user(site) is not None)
        base_mode = 0o600 if is_private else _requested_mode(location)
        return (base_mode | 0o440) if has_fs_group else base_mode  # `fsGroup` adds read access
    mode = files.modes.get((location.place, location.path))
    if mode is None:
        mode = _folder_mode(files, site, location, path) if is_folder else FILE
        if is_folder and has_fs_group:
            mode |= GROUP
    if has_fs_group and _predates_pod(files, site, location):
        group_access = (GROUP | 0o770) if is_folder else 0o660
        return mode | group_access
    return mode


def _predates_pod(files: Files, site: Site, location: FileLocation) -> bool:
    """Return whether a file was on a claim before this Pod, so that `fsGroup` was applied to it."""
    pod_created_at = site.pod.metadata.creation_timestamp
    if location.place.scope != "claim" or not pod_created_at:
        return False
    # The path of a folder is stored with a trailing slash.
    times = (
        files.times.get((location.place, path)) for path in (location.path, f"{location.path}/")
    )
    # A timestamp has whole seconds.
    return any(time_ms is not None and time_ms < to_ms(pod_created_at) + 1000 for time_ms in times)


def _folder_mode(files: Files, site: Site, location: FileLocation, path: str) -> int:
    host_path = files.node_folder(location.place)
    if location.volume is None or host_path:
        return SPECIAL_FOLDERS.get(host_path.rstrip("/") + location.path, FOLDER)
    if not _is_mount(site, path):
        return FOLDER
    return OPEN | STICKY if files.is_detailed and is_in_memory(site, location) else OPEN


def _is_mount(site: Site, path: str) -> bool:
    mounts = site.container.volume_mounts
    return any(mount.mount_path.rstrip("/") == path.rstrip("/") for mount in mounts)


def _is_from_api_objects(site: Site, location: FileLocation) -> bool:
    """Return whether a file is in a volume that is filled from an object, such as a Secret."""
    return location.volume is not None and place_of(location.volume, site.pod).scope == "object"


def is_in_memory(site: Site, spot: FileLocation) -> bool:
    """Return whether a volume is a tmpfs. The kubelet keeps the files of a ConfigMap on disk, and
    those of other objects in memory.
    """
    is_config_map = spot.volume is not None and "configMap" in spot.volume.document()
    return spot.place.in_memory or (_is_from_api_objects(site, spot) and not is_config_map)


def _is_token(location: FileLocation) -> bool:
    source = location.volume.document() if location.volume is not None else {}
    parts = (source.get("projected") or {}).get("sources") or ()
    tokens = filter(None, (part.get("serviceAccountToken") for part in parts))
    return any(token.get("path") == location.path.strip("/") for token in tokens)


def _common_user(site: Site) -> int | None:
    """Return the `runAsUser` that all containers of a Pod share. This user owns the Pod's token."""
    containers = (*site.pod.spec.init_containers, *site.pod.spec.containers)
    users = {security_of(site.pod, container).get("runAsUser") for container in containers}
    return users.pop() if len(users) == 1 else None


def is_allowed(site: Site, capability: str) -> bool:
    """Return whether a process has one of the default capabilities. Only root gets them."""
    return not user_of(site.pod, site.container) and has_capability(site.container, capability)


def permits(files: Files, site: Site, path: str, access: int, *, is_folder: bool) -> bool:
    """Return whether the mode of a file lets the container's user `READ`, `WRITE` or `RUN` it."""
    mode = mode_of(files, site, path, is_folder=is_folder)
    if is_allowed(site, "DAC_OVERRIDE"):
        # Root ignores modes, but can run a file only if some user may.
        return access != RUN or is_folder or bool(mode & 0o111)
    account = account_of(site.pod, site.container)
    user, group = owner_of(site, path, files)
    if user == account.user:
        shift = _SHIFTS["u"]
    elif group in account.groups:
        shift = _SHIFTS["g"]
    else:
        shift = _SHIFTS["o"]
    return bool((mode >> shift) & access)


def is_known(files: Files, site: Site, path: str) -> bool:
    """Return whether the container's user and the owner of a file are more than guesses."""
    location = locate_container_path(site, path.rstrip("/"))
    if not files.is_detailed or not knows_user(site):
        return False
    if (location.place, location.path) in files.owners or _is_from_api_objects(site, location):
        return True
    if location.volume is None:
        return is_plain(site.container.image)
    return _is_mount(site, path) and not files.node_folder(location.place)


def may_run(files: Files, site: Site, path: str) -> bool:
    """Return whether the mode of a file lets a container run it."""
    if is_known(files, site, path):
        return permits(files, site, path, RUN, is_folder=False)
    # With a guessed user or owner, refuse only a mounted file that no user at all may run.
    is_object = _is_from_api_objects(site, locate_container_path(site, path))
    return not is_object or bool(mode_of(files, site, path, is_folder=False) & 0o111)


def _requested_mode(location: FileLocation) -> int:
    """Return the mode that a volume from API objects specifies for its files."""
    source = location.volume.document() if location.volume is not None else {}
    default = FILE
    modes = dict[str, int]()
    for part in _flatten_sources(source):
        default = part.get("defaultMode") or default
        modes |= {item["path"]: item["mode"] for item in part.get("items") or () if "mode" in item}
    return modes.get(location.path.strip("/"), default)


def _flatten_sources(source: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    for kind in ("configMap", "secret", "downwardAPI", "projected"):
        if part := source.get(kind):
            yield part
            for projection in part.get("sources") or ():
                yield from _flatten_sources(projection)


def owner_of(site: Site, path: str, files: Files | None = None) -> tuple[int, int]:
    """Return the IDs of the user and group that own a file. If `files` has no record of a file that
    a container has written, the guess is the user of this container.
    """
    files = files or Files()
    location = locate_container_path(site, path.rstrip("/"))
    fs_group = files.shared_group(site, location)
    if owner := files.owners.get((location.place, location.path)):
        recorded_user, _ = owner
        has_new_group = fs_group is not None and _predates_pod(files, site, location)
        return (recorded_user, fs_group or 0) if has_new_group else owner
    if _is_token(location):
        return _common_user(site) or 0, fs_group or 0
    is_in_image = location.volume is None and (
        is_plain(site.container.image) or path in {*image_files(site.container), *FROM_KUBELET}
    )
    if is_in_image or _is_mount(site, path) or _is_from_api_objects(site, location):
        return 0, fs_group or 0
    account = account_of(site.pod, site.container)
    return account.user, account.group if fs_group is None else fs_group


def text_of(mode: int, kind: str = "-") -> str:
    """Return a mode as `ls -l` shows it.

    >>> text_of(0o640), text_of(0o1777, "d"), text_of(0o2775, "d")
    ('-rw-r-----', 'drwxrwxrwt', 'drwxrwsr-x')
    """
    letters = [
        letter if mode & (0o400 >> position) else "-" for position, letter in enumerate(LETTERS)
    ]
    # These two bits replace the `x` of the group and of others; a capital means that `x` is unset.
    if mode & GROUP:
        letters[5] = "s" if letters[5] == "x" else "S"
    if mode & STICKY:
        letters[8] = "t" if letters[8] == "x" else "T"
    return kind + "".join(letters)


def changed_mode(mode: int, word: str) -> int | None:
    """Return the mode after `chmod WORD`, or None if the word is not valid.

    >>> [oct(changed_mode(0o644, word)) for word in ("600", "+x", "u+x,go-r", "a=r")]
    ['0o600', '0o755', '0o700', '0o444']
    """
    if word.isdecimal() and len(word) <= 4 and not set(word) & set("89"):
        return int(word, 8)
    for clause in word.split(","):
        operator = next((letter for letter in clause if letter in "+-="), "")
        if not operator:
            return None
        targets, _, permissions = clause.partition(operator)
        if set(targets) - set("ugoa") or set(permissions) - set("rwxXst"):
            return None
        bits = sum({_ACCESS_BITS.get(letter, 0) for letter in permissions})  # x and X share a bit
        groups = set("ugo" if not targets or "a" in targets else targets)
        mask = sum(bits << _SHIFTS[group] for group in groups)
        if operator == "+":
            mode |= mask
        elif operator == "-":
            mode &= ~mask
        else:
            cleared_bits = sum(0o7 << _SHIFTS[group] for group in groups)
            mode = (mode & ~cleared_bits) | mask
    return mode
