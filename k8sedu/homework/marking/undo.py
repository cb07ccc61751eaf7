"""Write several files so that either all of them change, or none."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from k8sedu.host.files import write_whole


class UndoableFiles:
    """Writes files, and can restore them."""

    def __init__(self) -> None:
        self._replaced: dict[Path, bytes | None] | None = None
        """During `all_or_nothing`, the previous content of each file that was written."""

    @contextmanager
    def all_or_nothing(self) -> Iterator[None]:
        """Undo all writes in the block if it fails or is interrupted."""
        self._replaced = {}
        try:
            yield
        except BaseException:
            for path, content in self._replaced.items():
                if content is None:
                    path.unlink(missing_ok=True)
                elif path.read_bytes() != content:  # the file that failed is still intact
                    write_whole(path, content)
            raise
        finally:
            self._replaced = None

    def write(self, path: Path, text: str) -> None:
        """Replace a file."""
        if self._replaced is not None and path not in self._replaced:
            self._replaced[path] = path.read_bytes() if path.exists() else None
        write_whole(path, text)
