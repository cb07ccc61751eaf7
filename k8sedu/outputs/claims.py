"""Decide whether a command may replace a file.

| the file | is replaced |
|---|---|
| an input of the command, under any name | never |
| a course's secret, or a file from which the named grades were made | never |
| missing, empty, a stream, or equal to the new content | yes |
| written by k8sedu as the same kind of output, and unchanged | yes |
| anything else | only with `--force` |

To know its own files, k8sedu keeps a checksum of each output in the user's data folder, so nothing
is added to the user's own folders. Only a folder that a group shares keeps them itself, so that no
member takes another's output for an edit. A file without a checksum may come from an older release
or another machine; it is recognized by its form (`kinds.py`). The command and its arguments are
kept with the checksum, so that the user learns when the output of other work is replaced.

Left out: edits to a file without a checksum, if they keep its form. Functions such as `trace.save`
replace any file that they are given, as `open` does.
"""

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
from k8sedu.outputs.private import create_private_folder, find_shared_folder, write_private

CHECKSUMS = "written"
"""The folder of the checksums. Each has its own file, so that commands can run at the same time."""
SHARED_CHECKSUMS = ".k8sedu-written"
SECRET = re.compile(rb"[0-9a-f]{64}\s*")
"""Matches the secret that `homework release` creates, under whatever name."""


class OutputError(K8sEduError):
    """A file that a command must not replace."""


class _Claim(NamedTuple):
    """A file that the command may write, in its state before the command."""

    path: Path
    kind: Kind
    version: tuple[int, int, int] | None
    """The result of `_read_version`; None if the file did not exist."""
    checksum: str
    origin: tuple[str, ...]
    """The command that had written the file. Like the checksum, it is empty if unknown."""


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
        """The paths that were passed to `updates`."""
        self._displaced: dict[tuple[str, ...], list[str]] = {}
        """Another command → its outputs that this command has replaced."""
        self._inputs: dict[tuple[int, int], Path] = {}
        self._replaced: dict[tuple[int, int], Path] = {}
        """The existing files to replace. Like the inputs, they are keyed by device and inode."""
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
                if _read_version(path) == version:
                    # The file was not written, so restore the record that `claim` has deleted.
                    _store_record(path, checksum, origin)
                    continue
                new_checksum = _compute_checksum(kind, path.read_bytes())
                is_overwritten = (
                    version is not None and new_checksum != checksum and name not in self._updated
                )
                if is_overwritten and origin not in ((), self._origin):
                    self._displaced.setdefault(origin, []).append(str(path))
                _store_record(path, new_checksum, self._origin)

    def notes(self) -> list[str]:
        """After the `with` block, return a sentence for each other command or input whose outputs
        have been replaced.
        """
        notes = []
        for origin, (first, *others) in self._displaced.items():
            others_text = f" and {len(others)} more" if others else ""
            command = shlex.join(map(_shorten_path, origin))
            notes.append(
                f"replaced {_shorten_path(first)}{others_text}, made by `k8sedu {command}`; to keep both, give each"
                " output its own name"
            )
        return notes

    def keeps(self, paths: Mapping[Path, str], digests: Mapping[str, str]) -> None:
        """Add files that the command does not read but must not replace, by path or by SHA-256,
        each with its description.
        """
        self._protected.update(digests.items())
        for path, description in paths.items():
            if (identity := _identify_file(path)) is not None:
                self._protected[identity] = description

    def reads(self, *paths: Path) -> None:
        """Add inputs.

        Raises:
            OutputError: one of them is about to be replaced.
        """
        for path in paths:
            if (identity := _identify_file(path)) is None:
                continue
            if identity in self._replaced:
                raise _make_input_error(self._replaced[identity], path)
            self._inputs.setdefault(identity, path)

    def updates(self, path: Path) -> None:
        """Declare that the command reads this file only to write a newer version of it."""
        self._updated.add(_normalize_path(path))
        if (identity := _identify_file(path)) is not None:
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
        name = _normalize_path(path)
        identity = _identify_file(path)
        if identity is not None and identity in self._inputs:
            raise _make_input_error(path, self._inputs[identity])
        if name in self._claims:
            raise OutputError(f"{path} is named for two outputs; give each its own file")
        if identity is None and path.exists():
            description = "a folder" if path.is_dir() else "a special file"
            raise OutputError(f"{path} is {description}, expected the name of a file to write")
        checksum, origin = _load_record(path)
        if identity is not None:
            self._expect_replaceable(path, identity, kind)
        if kind.suffixes:
            suffix_for(kind.name, path, kind.suffixes)
        if identity is not None:
            self._expect_unedited_output(path, kind, checksum, content)
            if is_held_open(path):
                raise OutputError(f"{path} is open in another program; close it, and try again")
            self._replaced[identity] = path
        self._claims[name] = _Claim(
            path=Path(name),
            kind=kind,
            version=_read_version(path),
            checksum=checksum,
            origin=origin,
        )
        # If the command is killed after writing, the old checksum would make its file look edited.
        with suppress(OSError, RuntimeError):
            _store_record(path, "")
        return path.resolve() if path.is_symlink() else path

    def _expect_replaceable(self, path: Path, identity: tuple[int, int], kind: Kind) -> None:
        """Raise an error for a file that not even `--force` may replace."""
        if not path.stat().st_size:
            return
        description = "a course's secret" if _is_secret(path) else ""
        # An output may have taken the name of a file that was moved away.
        if self._protected and not description and not is_unchanged(path, kind):
            digest = hashlib.sha256(path.read_bytes()).hexdigest()
            description = self._protected.get(identity) or self._protected.get(digest, "")
        if description:
            raise OutputError(
                f"{path} is {description} and is never replaced; choose another name for the output"
            )

    def _expect_unedited_output(
        self, path: Path, kind: Kind, checksum: str, content: bytes | None
    ) -> None:
        if self.force:
            return
        old_content = path.read_bytes()
        if old_content in (b"", content) or checksum == _compute_checksum(kind, old_content):
            return
        if kind.guards_edits and checksum.startswith(f"{kind.name} "):
            problem = "was changed after k8sedu wrote it"
        elif kind.has_form(old_content):
            return
        else:
            problem = f"exists and is not {kind.name} that k8sedu wrote"
        raise OutputError(f"{path} {problem}; choose another name, or replace it with --force")


def user_folder() -> Path:
    """Return k8sedu's folder for user data on this operating system, or `K8SEDU_HOME`."""
    if home := os.environ.get("K8SEDU_HOME"):
        return Path(home)
    return data_folder(os.environ) / "k8sedu"


def is_edited(path: Path, kind: Kind) -> bool:
    """Return whether a file has changed since k8sedu wrote it. Ask before you claim the file."""
    is_known = path.is_file() and _load_checksum(path).startswith(f"{kind.name} ")
    return is_known and not is_unchanged(path, kind)


def is_unchanged(path: Path, kind: Kind) -> bool:
    """Return whether a file is known to be as k8sedu wrote it. Ask before you claim the file."""
    return path.is_file() and _load_checksum(path) == _compute_checksum(kind, path.read_bytes())


def _is_secret(path: Path) -> bool:
    if ".secret" in (path.suffix.lower(), path.resolve().suffix.lower()):
        return True
    try:
        return path.stat().st_size < 80 and bool(SECRET.fullmatch(path.read_bytes()))
    except PermissionError:
        return False


def _shorten_path(word: str) -> str:
    """Return a path inside the current folder as a relative one."""
    return word.removeprefix(_normalize_path(Path()) + os.sep)


def _make_input_error(output: Path, source: Path) -> OutputError:
    description = "an input" if output == source else f"the same file as {source}, an input"
    return OutputError(
        f"{output} is {description} of this command and is never replaced; choose another name for the"
        " output"
    )


def _identify_file(path: Path) -> tuple[int, int] | None:
    """Return a regular file's device and inode, which are the same under all of its names."""
    try:
        if not path.is_file():
            return None
        status = path.stat()
    except OSError:
        return None
    # Some network drives have no file numbers.
    return status.st_dev, status.st_ino or int(_hash_path(path), 16)


def _read_version(path: Path) -> tuple[int, int, int] | None:
    """Return numbers that change when the file is written."""
    if not path.is_file():
        return None
    status = path.stat()
    return status.st_ino, status.st_mtime_ns, status.st_size


def _normalize_path(path: Path) -> str:
    return os.path.normcase(os.path.realpath(path))


def _hash_path(path: Path) -> str:
    return hashlib.sha256(os.fsencode(_normalize_path(path))).hexdigest()[:32]


def _compute_checksum(kind: Kind, content: bytes) -> str:
    """Return "KIND SHA256". The prefix shows as which kind of output the file was written."""
    return f"{kind.name} {hashlib.sha256(content).hexdigest()}"


def _load_checksum(path: Path) -> str:
    return _load_record(path)[0]


def _load_record(path: Path) -> tuple[str, tuple[str, ...]]:
    """Return the checksum of an output, and the command that made it."""
    try:
        record_file = next(filter(Path.exists, _list_record_files(path)))
        text = record_file.read_text(encoding="utf-8")
        checksum, _, origin = text.partition("\n")
        return checksum, tuple(map(str, json.loads(origin or "[]")))
    except OSError, RuntimeError, ValueError, TypeError, StopIteration:
        return "", ()


def _store_record(path: Path, checksum: str, origin: Sequence[str] = ()) -> None:
    """Store the checksum and the origin of an output. An empty checksum deletes the record."""
    record_files = _list_record_files(path)
    for record_file in record_files:
        record_file.unlink(missing_ok=True)
    if checksum:
        create_private_folder(record_files[0].parent)
        write_private(record_files[0], f"{checksum}\n{json.dumps(origin)}")


def _list_record_files(path: Path) -> list[Path]:
    """Return where the record of an output is stored, and where it was until it was shared."""
    shared_folder = find_shared_folder(path)
    folders = [shared_folder / SHARED_CHECKSUMS] if shared_folder else []
    return [folder / _hash_path(path) for folder in (*folders, user_folder() / CHECKSUMS)]
