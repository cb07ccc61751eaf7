"""Wait for changes to the files of a deck.

The files are polled, which works on every system, on network drives, and with editors that save by
renaming.

Left out: data files that the code reads. After they change, change a cell or start again.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path
from time import sleep
from typing import NamedTuple
from zlib import crc32

from k8sedu.slides.lessons.running import Runs

POLL_S = 0.1


class _Versions(NamedTuple):
    """The checksum of each file."""

    texts: dict[Path, int]
    modules: dict[Path, int]


def await_changes(paths: Sequence[Path]) -> Iterator[Runs]:
    """Yield at once, and again after each change, the runs whose outputs may be reused."""
    runs: Runs = {}
    built = previous = _read_versions(paths)
    yield runs
    while True:
        sleep(POLL_S)
        versions = _read_versions(paths)
        # While an editor is still saving, a file is missing or differs from the last poll.
        if versions == previous != built and all(path.exists() for path in paths):
            if versions.modules != built.modules:
                runs.clear()
            built = versions
            yield runs
        previous = versions


def _read_versions(paths: Sequence[Path]) -> _Versions:
    """Return the state of the notebooks and lessons, and of the modules that they can import."""
    folders = {path.parent for path in paths}
    # The notebook of an author's own lesson reads its source.
    texts = [*paths, *(file for folder in folders for file in folder.glob("*.md"))]
    modules = [file for folder in folders for file in folder.glob("*.py")]
    return _Versions(dict(_read_checksums(texts)), dict(_read_checksums(modules)))


def _read_checksums(paths: Iterable[Path]) -> Iterator[tuple[Path, int]]:
    """Only the content counts, or a cell with `%%writefile` would start its own next run."""
    for path in paths:
        with suppress(OSError):
            status = path.stat()
            yield path, _read_checksum(path, (status.st_mtime_ns, status.st_size))


@cache
def _read_checksum(path: Path, _stamp: tuple[int, int]) -> int:
    return crc32(path.read_bytes())
