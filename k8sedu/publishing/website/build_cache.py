"""Record the sources of each page of a site, so that the next build keeps the pages whose sources
have not changed.

A file in the site's folder records for each notebook a key, the digests of the files written from
it, and the remarks for its author. The key covers the notebook, the options, all files of this
package and the versions of all installed packages. So a page is never older than its sources.

Left out: which part of the package a lesson uses. After a change in the package, every page is
built again.
"""

import json
import re
from collections.abc import Iterable, Mapping
from hashlib import sha256
from pathlib import Path
from typing import Any

from k8sedu.host.files import read_record, write_whole
from k8sedu.outputs.fingerprints import digest, digest_installation
from k8sedu.publishing.website.shared_files import FOLDER

RECORD = ".k8sedu-site.json"
SHARED = re.compile(rf"{FOLDER}/(?:[0-9a-f]{{16}}\.\w+(?:\.gz)?|\..+\.part)")
"""Matches the names of shared files. Anything else in their folder is the user's."""


def key_of(notebook: Path, *options: object) -> str:
    """Return the key of a page: it changes with the notebook, the options, and the tools."""
    return sha256(f"{digest_installation()} {digest(notebook)} {options!r}".encode()).hexdigest()


class Record:
    """A record of the files that earlier builds have written to a site's folder."""

    def __init__(self, site: Path) -> None:
        """Read the record of a site. Without a record, every page is built."""
        self.site = site
        pages = read_record(site / RECORD)
        self.pages: dict[str, Any] = {
            name: page for name, page in pages.items() if _is_valid_entry(page)
        }

    def remarks(self, name: str, key: str) -> list[str] | None:
        """Return the remarks about a page if its files can be kept, or None if the page has to be
        built.

        A page whose files were changed or deleted after the build has to be built, too.
        """
        page = self.pages.get(name, {})
        if page.get("key") != key:
            return None
        unchanged = all(digest(self.site / path) == old for path, old in page["files"].items())
        return list(page["remarks"]) if unchanged else None

    def add(self, name: str, key: str, paths: Iterable[str], remarks: Iterable[str] = ()) -> None:
        """Record a finished page at once, so that an interrupted build continues there."""
        digests = {path: digest(self.site / path) for path in paths}
        self.pages[name] = {"key": key, "files": digests, "remarks": list(remarks)}
        self._save()

    def tidy(self, names: Iterable[str]) -> list[str]:
        """Delete the files of all pages except these, and files left by interrupted builds. Return
        the paths of the site's files.
        """
        old_pages = self.pages
        self.pages = {name: self.pages[name] for name in names}
        paths = _collect_files(self.pages)
        shared = {path.relative_to(self.site).as_posix() for path in self.site.glob(f"{FOLDER}/*")}
        shared = set(filter(SHARED.fullmatch, shared))
        for path in (_collect_files(old_pages) | shared) - paths:
            for name in (path, f"{path}.gz"):
                (self.site / name).unlink(missing_ok=True)
        for part in self.site.rglob(".*.html.*.part"):
            part.unlink(missing_ok=True)
        self._save()
        return sorted(paths)

    def _save(self) -> None:
        write_whole(self.site / RECORD, json.dumps(self.pages, indent=0, ensure_ascii=False))


def _collect_files(pages: Mapping[str, Any]) -> set[str]:
    return {path for page in pages.values() for path in page["files"]}


def _is_valid_entry(page: Any) -> bool:
    """Return whether an entry has the expected form, and names only files inside the site."""
    match page:
        case {"key": str(), "files": dict(paths), "remarks": list()}:
            parts = [Path(path) for path in paths]
            return not any(path.is_absolute() or ".." in path.parts for path in parts)
    return False
