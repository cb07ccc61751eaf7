"""What a folder knows about each of its entries: the kind, the mode, the owner and the size.

The only links are those in a volume from API objects. The kubelet writes each version of the files
to a new folder, and then switches one link, so that all files change at once:

    color -> ..data/color        ..data -> ..2026_01_01_12_00_00.1234567890

Source: kubernetes 1.35, pkg/volume/util/atomic_writer.go.
Left out: a new name for that folder after an update.
"""

from collections.abc import Iterator
from typing import Literal, NamedTuple

from k8sedu.kube.api.times import as_date_form, to_ms
from k8sedu.kube.images.file_modes import OPEN, mode_of, owner_of
from k8sedu.kube.images.inside import DEPTH, Inside
from k8sedu.kube.kubelet.volumes import VERSION, locate_container_path

DATA_LINK = "..data"
BLOCK_BYTES = 4096


class Entry(NamedTuple):
    """A file (`-`), a folder (`d`) or a link (`l`)."""

    kind: Literal["-", "d", "l"]
    mode: int
    user: int
    group: int
    size_bytes: int


def has_times(inside: Inside) -> bool:
    """Return whether files have modification times, as they do in a served cluster."""
    return inside.files.is_detailed


def entry_of(inside: Inside, word: str, *, follows: bool = True) -> Entry | None:
    """Return the entry at a path, or None if there is none. With `follows`, a link yields the entry
    of its target.
    """
    text = inside.content(word)
    if not word or (text is None and not inside.has_folder(word)):
        return None
    path = inside.path(word)
    user, group = owner_of(inside.site, path, inside.files)
    if not follows and (target := link_target(inside, word)):
        return Entry(kind="l", mode=OPEN, user=user, group=group, size_bytes=len(target))
    mode = mode_of(inside.files, inside.site, path, is_folder=text is None)
    if text is None:
        return Entry(kind="d", mode=mode, user=user, group=group, size_bytes=BLOCK_BYTES)
    return Entry(
        kind="-",
        mode=mode,
        user=user,
        group=group,
        size_bytes=len(text.encode(errors="surrogateescape")),
    )


def written_ms(inside: Inside, word: str) -> int:
    """Return the time when a file was last written, or else when the Pod was created."""
    location = locate_container_path(inside.site, inside.path(word).rstrip("/"))
    created_at = inside.site.pod.metadata.creation_timestamp
    times = inside.files.times
    created_ms = to_ms(created_at) if created_at else 0
    # The path may name a folder, which is stored with a final slash.
    folder_ms = times.get((location.place, f"{location.path}/"), created_ms)
    return times.get((location.place, location.path), folder_ms)


def _find_version_folder(inside: Inside, folder: str) -> str:
    """Return the name of the folder with the real files, if this is a volume from API objects."""
    location = locate_container_path(inside.site, folder)
    is_volume_root = (
        location.place.scope == "object" and not location.path and not VERSION.search(folder)
    )
    if not is_volume_root or not has_times(inside):
        return ""
    time_ms = written_ms(inside, folder) + inside.files.clock_ms
    return as_date_form("..%Y_%m_%d_%H_%M_%S.1234567890", time_ms)


def link_target(inside: Inside, word: str) -> str:
    """Return where an existing entry points, or an empty string if it is not a link."""
    folder, _, name = inside.path(word).rpartition("/")
    version = _find_version_folder(inside, folder)
    if not version or name in {"", version} or word.rpartition("/")[2] in {".", ".."}:
        return ""
    return version if name == DATA_LINK else f"{DATA_LINK}/{name}"


def real_path(inside: Inside, word: str) -> str:
    """Return the absolute path without links."""
    path = ""
    for name in filter(None, inside.path(word).split("/")):
        target = link_target(inside, f"{path}/{name}")
        # A target such as `..data/color` leads through a second link.
        resolved = target.replace(DATA_LINK, _find_version_folder(inside, path), 1)
        path += f"/{resolved or name}"
    return path or "/"


def all_names(inside: Inside, word: str) -> list[str]:
    """Return the names in a folder, including the kubelet's own."""
    version = _find_version_folder(inside, inside.path(word).rstrip("/"))
    kubelet_names = [version, DATA_LINK] if version else []
    return kubelet_names + inside.names(word)


def walk_entries(
    inside: Inside, word: str, depth: int = DEPTH, *, follows: bool = False
) -> Iterator[tuple[str, Entry]]:
    """Yield the path and the entry of a file, or of a folder and everything in it."""
    entry = entry_of(inside, word, follows=follows)
    if entry is None:
        return
    yield word, entry
    if depth and entry.kind == "d":
        for name in all_names(inside, word):
            yield from walk_entries(
                inside, f"{word.rstrip('/')}/{name}", depth - 1, follows=follows
            )
