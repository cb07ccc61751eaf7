"""Image garbage collection: when the disk fills up, the kubelet deletes the images that have not
been used for the longest time.

Every five minutes the kubelet checks how full the disk with the images is. If it is at least 85 %
full, it deletes images until the disk is 80 % full, starting with the least recently used. It never
deletes an image that a container uses, nor one that was pulled less than two minutes ago, because
the image's Pod may just be starting. If a Pod later needs a deleted image, the node pulls it again,
and the Pod takes longer to start.

Source: kubernetes 1.35, pkg/kubelet/images/image_gc_manager.go.
Left out: the maximum age of an image, which is off by default.
"""

from collections.abc import Collection as Names
from collections.abc import Iterable, Mapping
from typing import NamedTuple, Protocol

COLLECT_MS = 300_000
HIGH_PERCENT = 85
LOW_PERCENT = 80
MIN_IMAGE_AGE_MS = 120_000
DEFAULT_IMAGE_BYTES = 1_048_576
"""The default size of an image."""


class HasSize(Protocol):
    """An image source with a size."""

    @property
    def size_bytes(self) -> int:
        """The size in bytes."""
        ...


class StoredImage(NamedTuple):
    """An image on a node."""

    name: str
    size_bytes: int
    used_ms: int
    """The time when the kubelet last saw a container that uses the image."""
    found_ms: int = 0
    """The time when the kubelet first saw the image."""
    is_used: bool = False


class Collection(NamedTuple):
    """The images to delete."""

    images: tuple[StoredImage, ...] = ()
    missing_bytes: int = 0
    """The number of bytes that could not be freed: "failed to garbage collect required amount of
    images".
    """


def collect(
    images: Iterable[StoredImage], *, capacity_bytes: int, available_bytes: int, now_ms: int
) -> Collection:
    """Choose the images to delete.

    >>> held = [
    ...     StoredImage("old", 30, used_ms=9),
    ...     StoredImage("older", 10, used_ms=0),
    ...     StoredImage("busy", 50, used_ms=0, is_used=True),
    ... ]
    >>> [
    ...     image.name
    ...     for image in collect(
    ...         held, capacity_bytes=100, available_bytes=10, now_ms=300_000
    ...     ).images
    ... ]
    ['older']
    >>> collect(held, capacity_bytes=100, available_bytes=16, now_ms=300_000)
    Collection(images=(), missing_bytes=0)
    """
    if 100 - available_bytes * 100 // capacity_bytes < HIGH_PERCENT:
        return Collection()
    missing_bytes = capacity_bytes * (100 - LOW_PERCENT) // 100 - available_bytes
    to_delete = []
    unused = (image for image in images if not image.is_used)
    for image in sorted(unused, key=lambda candidate: (candidate.used_ms, candidate.found_ms)):
        if missing_bytes > 0 and now_ms - image.found_ms >= MIN_IMAGE_AGE_MS:
            to_delete.append(image)
            missing_bytes -= image.size_bytes
    return Collection(tuple(to_delete), max(missing_bytes, 0))


class ImageRecords:
    """The images of a node, with the time when each was last used.

    >>> records = ImageRecords({"old", "busy"})
    >>> records.look({"busy"}, now_ms=0)
    >>> records.purge(now_ms=60_000), records.purge(now_ms=120_000), records.present
    ([], ['old'], {'busy'})

    Args:
        present: the names of the images on the node; add new images to this set.
    """

    def __init__(self, present: set[str]) -> None:
        self.present = present
        self.sizes: dict[str, int] = {}
        """Image → bytes, if its size is known."""
        self._stored_images: dict[str, StoredImage] = {}

    def learn(self, sources: Mapping[str, HasSize]) -> None:
        """Record the sizes of images. An image without a given size takes no space."""
        self.sizes |= {
            name: source.size_bytes
            for name, source in sources.items()
            if source.size_bytes != DEFAULT_IMAGE_BYTES
        }

    def look(self, used: Names[str], *, now_ms: int) -> None:
        """Record which images are on the node, and which of these images a container uses."""
        images = {}
        for name in sorted(self.present):
            old = self._stored_images.get(name) or StoredImage(name, 0, used_ms=0, found_ms=now_ms)
            used_ms = now_ms if name in used else old.used_ms
            images[name] = old._replace(
                size_bytes=self.sizes.get(name, 0), is_used=name in used, used_ms=used_ms
            )
        self._stored_images = images

    def size(self, names: Names[str] | None = None) -> int:
        """Return the total size of the named images, by default of all images."""
        return sum(
            self.sizes.get(name, 0) for name in self.present if names is None or name in names
        )

    def collect(self, *, capacity: int, available: int, now_ms: int) -> list[str]:
        """Delete images if the disk is too full. The kubelet calls this every five minutes. Return
        the deleted images.
        """
        return self._delete_images(
            collect(
                self._stored_images.values(),
                capacity_bytes=capacity,
                available_bytes=available,
                now_ms=now_ms,
            ).images
        )

    def purge(self, *, now_ms: int) -> list[str]:
        """Delete all unused images except those that were just pulled, because the node is short of
        disk space.
        """
        return self._delete_images(
            image
            for image in self._stored_images.values()
            if not image.is_used and now_ms - image.found_ms >= MIN_IMAGE_AGE_MS
        )

    def _delete_images(self, images: Iterable[StoredImage]) -> list[str]:
        names = [image.name for image in images]
        self.present.difference_update(names)
        return names
