"""Decide whether a command may replace a file.

| the file | is replaced |
|---|---|
| an input of the command, under any name | never |
| a course's secret, or a file from which the named grades were made | never |
| missing, empty, a stream, or equal to the new content | yes |
| written by k8sedu as the same kind of output, and unchanged | yes |
| anything else | only with `--force` |

To know its own files, k8sedu keeps a checksum of each output in the user's data folder, so nothing
is added to the user's own folders. A file without a checksum may come from an older release or
another machine; it is recognized by its form (`output_kinds.py`). The command and its arguments
are kept with the checksum, so that the user learns when the output of other work is replaced.

Left out: edits to a file without a checksum, if they keep its form. Functions such as `trace.save`
replace any file that they are given, as `open` does.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import shlex
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple, Self

from k8sedu.errors import K8sEduError
from k8sedu.host import files
from k8sedu.host.operating_system import data_folder, is_held_open
from k8sedu.host.suffixes import suffix_for
from k8sedu.outputs.kinds import Kind

CHECKSUMS = "written"
"""The folder of the checksums. Each has its own file, so that commands can run at the same time."""
SECRET = re.compile(rb"[0-9a-f]{64}\s*")
"""Matches the secret that `homework release` creates, under whatever name."""


class OutputError(K8sEduError):
    """A file that a command must not replace."""


class _Claim(NamedTuple):
    path: Path
    kind: Kind
    version: tuple[int, int, int] | None
    checksum: str
    origin: tuple[str, ...]


class Outputs:
    """The files that one command writes. Their checksums are stored when the `with` block ends.

    Args:
        inputs: files that the command reads. Those that `files.read_text` reads are added.
        force: also replace files that k8sedu did not write, or that were changed.
        origin: the command and its arguments, with absolute paths.
    """

    def __init__(
        self, inputs: Iterable[Path] = (), *, force: bool = False, origin: Sequence[str] = ()
    ) -> None:
        self.force = force
        self._origin = tuple(origin)
        self._protected: dict[tuple[int, int] | str, str] = {}
        """The identity or SHA-256 of each file that must not be replaced → its description."""
        self._updated: set[str] = set()
        self._displaced: dict[tuple[str, ...], list[str]] = {}
        """Another command → its outputs that this command has replaced."""
        self._inputs: dict[tuple[int, int], Path] = {}
        self._replaced: dict[tuple[int, int], Path] = {}
        self._claims: dict[str, _Claim] = {}
        self.reads(*inputs)

    def __enter__(self) -> Self:
        files.before_reading.append(self.reads)
        return self

    def __exit__(self, *_: object) -> None:
        files.before_reading.remove(self.reads)
        for name, (path, kind, version, checksum, origin) in self._claims.items():
            # Without a home folder to write to, files are recognized by their form.
            with suppress(OSError, RuntimeError):
                if _version(path) == version:
                    _store(path, checksum, origin)
                    continue
                new = _checksum(kind, path.read_bytes())
                is_lost = version is not None and new != checksum and name not in self._updated
                if is_lost and origin not in ((), self._origin):
                    self._displaced.setdefault(origin, []).append(str(path))
                _store(path, new, self._origin)

    def notes(self) -> list[str]:
        """After the `with` block, return a sentence for each other command or input whose outputs
        have been replaced.
        """
        notes = []
        for origin, (first, *others) in self._displaced.items():
            more = f" and {len(others)} more" if others else ""
            made = shlex.join(map(_short, origin))
            notes.append(
                f"replaced {_short(first)}{more}, made by `k8sedu {made}`; to keep both, give each"
                " output its own name"
            )
        return notes

    def keeps(self, paths: Mapping[Path, str], digests: Mapping[str, str]) -> None:
        """Add files that the command does not read but must not replace, by path or by SHA-256,
        each with its description.
        """
        self._protected.update(digests.items())
        for path, what in paths.items():
            if (identity := _identity(path)) is not None:
                self._protected[identity] = what

    def reads(self, *paths: Path) -> None:
        """Add inputs.

        Raises:
            OutputError: one of them is about to be replaced.
        """
        for path in paths:
            if (identity := _identity(path)) is None:
                continue
            if identity in self._replaced:
                raise _input_error(self._replaced[identity], path)
            self._inputs.setdefault(identity, path)

    def updates(self, path: Path) -> None:
        """Declare that the command reads this file only to write a newer version of it."""
        self._updated.add(_name(path))
        if (identity := _identity(path)) is not None:
            self._inputs.pop(identity, None)
            self._replaced.pop(identity, None)

    def claim(self, path: Path, kind: Kind, content: bytes | None = None) -> Path:
        """Make sure that a file may be written, and return the path to write: for a symbolic link,
        its target. Pass the new `content` if it is already known.

        Raises:
            OutputError: the file must not be replaced.
            SuffixError: its name asks for a format that this kind of output does not have.
        """
        if files.is_stream(path):
            return path
        name = _name(path)
        identity = _identity(path)
        if identity is not None and identity in self._inputs:
            raise _input_error(path, self._inputs[identity])
        if name in self._claims:
            raise OutputError(f"{path} is named for two outputs; give each its own file")
        if identity is None and path.exists():
            what = "a folder" if path.is_dir() else "a special file"
            raise OutputError(f"{path} is {what}, expected the name of a file to write")
        checksum, origin = _record(path)
        if identity is not None:
            self._expect_replaceable(path, identity, kind)
        if kind.suffixes:
            suffix_for(kind.name, path, kind.suffixes)
        if identity is not None:
            self._expect_own(path, kind, checksum, content)
            if is_held_open(path):
                raise OutputError(f"{path} is open in another program; close it, and try again")
            self._replaced[identity] = path
        self._claims[name] = _Claim(
            path=Path(name), kind=kind, version=_version(path), checksum=checksum, origin=origin
        )
        # If the command is killed after writing, the old checksum would make its file look edited.
        with suppress(OSError, RuntimeError):
            _store(path, "")
        return path.resolve() if path.is_symlink() else path

    def _expect_replaceable(self, path: Path, identity: tuple[int, int], kind: Kind) -> None:
        if not path.stat().st_size:
            return
        what = "a course's secret" if _is_secret(path) else ""
        # An output may have taken the name of a file that was moved away.
        if self._protected and not what and not is_unchanged(path, kind):
            digest = hashlib.sha256(path.read_bytes()).hexdigest()
            what = self._protected.get(identity) or self._protected.get(digest, "")
        if what:
            raise OutputError(
                f"{path} is {what} and is never replaced; choose another name for the output"
            )

    def _expect_own(self, path: Path, kind: Kind, checksum: str, content: bytes | None) -> None:
        if self.force:
            return
        old = path.read_bytes()
        if old in (b"", content) or checksum == _checksum(kind, old):
            return
        if kind.guards_edits and checksum.startswith(f"{kind.name} "):
            met = "was changed after k8sedu wrote it"
        elif kind.has_form(old):
            return
        else:
            met = f"exists and is not {kind.name} that k8sedu wrote"
        raise OutputError(f"{path} {met}; choose another name, or replace it with --force")


def user_folder() -> Path:
    """Return k8sedu's folder for user data on this operating system, or `K8SEDU_HOME`."""
    if chosen := os.environ.get("K8SEDU_HOME"):
        return Path(chosen)
    return data_folder(os.environ) / "k8sedu"


def is_edited(path: Path, kind: Kind) -> bool:
    """Return whether a file has changed since k8sedu wrote it. Ask before you claim the file."""
    is_known = path.is_file() and _stored(path).startswith(f"{kind.name} ")
    return is_known and not is_unchanged(path, kind)


def is_unchanged(path: Path, kind: Kind) -> bool:
    """Return whether a file is known to be as k8sedu wrote it. Ask before you claim the file."""
    return path.is_file() and _stored(path) == _checksum(kind, path.read_bytes())


def _is_secret(path: Path) -> bool:
    if ".secret" in (path.suffix.lower(), path.resolve().suffix.lower()):
        return True
    try:
        return path.stat().st_size < 80 and bool(SECRET.fullmatch(path.read_bytes()))
    except PermissionError:
        return False


def _short(word: str) -> str:
    """Return a path inside the current folder as a relative one."""
    return word.removeprefix(_name(Path()) + os.sep)


def _input_error(output: Path, source: Path) -> OutputError:
    what = "an input" if output == source else f"the same file as {source}, an input"
    return OutputError(
        f"{output} is {what} of this command and is never replaced; choose another name for the"
        " output"
    )


def _identity(path: Path) -> tuple[int, int] | None:
    """Return a regular file's device and inode, which are the same under all of its names."""
    try:
        if not path.is_file():
            return None
        status = path.stat()
    except OSError:
        return None
    # Some network drives have no file numbers.
    return status.st_dev, status.st_ino or int(_key(path), 16)


def _version(path: Path) -> tuple[int, int, int] | None:
    """Return numbers that change when the file is written."""
    if not path.is_file():
        return None
    status = path.stat()
    return status.st_ino, status.st_mtime_ns, status.st_size


def _name(path: Path) -> str:
    return os.path.normcase(os.path.realpath(path))


def _key(path: Path) -> str:
    return hashlib.sha256(os.fsencode(_name(path))).hexdigest()[:32]


def _checksum(kind: Kind, content: bytes) -> str:
    return f"{kind.name} {hashlib.sha256(content).hexdigest()}"


def _stored(path: Path) -> str:
    return _record(path)[0]


def _record(path: Path) -> tuple[str, tuple[str, ...]]:
    """Return the checksum of an output, and the command that made it."""
    try:
        text = (user_folder() / CHECKSUMS / _key(path)).read_text(encoding="utf-8")
        checksum, _, origin = text.partition("\n")
        return checksum, tuple(map(str, json.loads(origin or "[]")))
    except (OSError, RuntimeError, ValueError, TypeError):
        return "", ()


def _store(path: Path, checksum: str, origin: Sequence[str] = ()) -> None:
    place = user_folder() / CHECKSUMS / _key(path)
    if checksum:
        place.parent.mkdir(parents=True, exist_ok=True)
        files.write_whole(place, f"{checksum}\n{json.dumps(origin)}", private=True)
    else:
        place.unlink(missing_ok=True)
