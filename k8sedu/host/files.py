"""Read text files in any common encoding, and write files atomically.

A new trace, figure or animation may replace a file that is being read, and a laptop may go to sleep
or run out of disk space during the write. So the content first goes to a temporary file in the same
folder, which is then renamed. The operating system does this atomically.

Left out: flushing to disk (fsync), because all these files can be generated again.
"""

import gzip
import io
import os
import re
import stat
import sys
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO, Any, NamedTuple

from k8sedu.host.format_numbers import FOLDER_FORMAT, NewerFormatError, check_format, report_unsaved
from k8sedu.limits import FILE_SIZE, LINE_SIZE, MIB, LimitError
from k8sedu.text.decoding import (
    TextInputError,
    checked_lines,
    decode,
    make_invalid_bytes_error,
    reject_non_text,
    unicode_form_of,
)
from k8sedu.text.json_input import loads

MAX_FILE_BYTES = FILE_SIZE.most * MIB
"""Maximum size of a text file. Larger files are rejected at once, because processing them would
take too long in a lecture.
"""
GZIP = b"\x1f\x8b"
OWNER_ONLY = 0o600
DESCRIPTOR = re.compile(r"/(?:dev|proc/self)/fd/(\d+)")
STANDARD = {"-": 1, "/dev/stdout": 1, "/dev/stderr": 2}

before_reading: list[Callable[[Path], None]] = []
"""Called with each text file that is read. So a command learns about all its inputs, including the
manifests in a folder and those that a scenario names.
"""


class TooLargeError(TextInputError, LimitError):
    """A file, or a line of a file, that exceeds its limit."""


class Access(NamedTuple):
    """The permissions of a file or folder, and the group that they are meant for."""

    mode: int
    group: int | None = None


def read_text(path: Path, *, most_bytes: int = MAX_FILE_BYTES) -> str:
    """Return the text of a file, with the encoding detected, gzip unpacked and line ends
    normalized. A dash means standard input.

    >>> import tempfile
    >>> path = Path(tempfile.mkdtemp()) / "a.txt"
    >>> _ = path.write_text("leader", encoding="utf-16")
    >>> read_text(path)
    'leader'

    Raises:
        TextInputError: the file is not text, or is larger than `most_bytes`.
        OSError: the file cannot be read.
    """
    return decode(read_unpacked(path, most_bytes), _name_file(path))


def _name_file(path: Path) -> str:
    return "the standard input" if str(path) == "-" else str(path)


def read_unpacked(path: Path, most_bytes: int) -> bytes:
    """Return the bytes of a file or of standard input, with gzip unpacked.

    Raises:
        TextInputError: the file is damaged, or is larger than `most_bytes`.
        OSError: the file cannot be read.
    """
    name = _name_file(path)
    if str(path) == "-":
        data = read_at_most(sys.stdin.buffer, most_bytes)
        size = 0
    else:
        _notify_listeners(path)
        with path.open("rb") as file:
            # The size of a pipe is 0, so its bytes are counted while reading.
            size = os.fstat(file.fileno()).st_size
            data = read_at_most(file, most_bytes) if size <= most_bytes else b""
    if data.startswith(GZIP):
        # gzip ends with the unpacked size, so most files that are too large need no unpacking
        size = max(size, unpacked_size(data))
        data = _decompress_gzip(data, name, most_bytes) if size <= most_bytes else b""
    if max(len(data), size) > most_bytes:
        raise TooLargeError(f"{name} exceeds the limit of {most_bytes >> 20} MiB")
    return data


def read_at_most(stream: IO[bytes] | gzip.GzipFile, most_bytes: int) -> bytes:
    """Read to the end, or to just beyond the limit. One `read` would reserve the whole limit."""
    data = io.BytesIO()
    while data.tell() <= most_bytes and (piece := stream.read(MIB)):
        data.write(piece)
    return data.getvalue()


def unpacked_size(data: bytes) -> int:
    """Return the unpacked size that a gzip file states, or 0 if that size is impossible, as in a
    truncated file: gzip shrinks data about a thousand times at most.
    """
    size = int.from_bytes(data[-4:], "little")
    return size if 200 * len(data) < size <= 1_100 * len(data) else 0


def _notify_listeners(path: Path) -> None:
    for listener in before_reading:
        listener(path)


def _decompress_gzip(data: bytes, name: str, max_bytes: int) -> bytes:
    """Unpack a gzip file, but only to just beyond the limit, because a small file can unpack
    to a very large one.
    """
    try:
        return read_at_most(gzip.GzipFile(fileobj=io.BytesIO(data)), max_bytes)
    except (gzip.BadGzipFile, EOFError, zlib.error) as error:
        raise TextInputError(f"{name}: not a complete gzip file ({error})") from None


@contextmanager
def text_lines(path: Path) -> Iterator[Iterator[str]]:
    r"""Yield the lines of a text file of any size in Unicode, with gzip unpacked. Only its start is
    known in advance, which is too little to find a code page.

    >>> import tempfile
    >>> path = Path(tempfile.mkdtemp()) / "a.txt"
    >>> _ = path.write_bytes("leader\r\nfollower".encode("utf-16"))
    >>> with text_lines(path) as lines:
    ...     list(lines)
    ['leader\n', 'follower']

    Raises:
        TextInputError: the file is not text, uses a code page, or is truncated.
        OSError: the file cannot be read.
    """
    encoding = ""
    _notify_listeners(path)
    try:
        with path.open("rb") as raw, _wrap_if_gzip(raw) as data:
            start = data.peek(1 << 10)
            reject_non_text(start, path.name)
            encoding = unicode_form_of(start)
            with io.TextIOWrapper(data, encoding, errors="surrogateescape") as text:
                yield checked_lines(_read_bounded_lines(text, path.name), path.name)
    except UnicodeDecodeError:
        raise make_invalid_bytes_error(path.name, encoding) from None
    except (gzip.BadGzipFile, EOFError, zlib.error) as error:
        raise TextInputError(f"{path.name}: not a complete gzip file ({error})") from None


def _read_bounded_lines(text: io.TextIOWrapper, name: str) -> Iterator[str]:
    """Yield the lines, but never read an endless one into memory."""
    max_length = LINE_SIZE.most * MIB
    while line := text.readline(max_length + 1):
        if len(line) > max_length:
            raise TooLargeError(f"{name} has a line that exceeds the limit of {LINE_SIZE}")
        yield line


def _wrap_if_gzip(raw: io.BufferedReader) -> io.BufferedReader | gzip.GzipFile:
    return gzip.GzipFile(fileobj=raw) if raw.peek(2).startswith(GZIP) else raw


def read_record(path: Path, supported: int | str = 1) -> dict[str, Any]:
    """Return the JSON object in a small file that k8sedu keeps beside a user's files. A missing or
    damaged file counts as empty.

    >>> read_record(Path("missing.json"))
    {}

    Raises:
        OSError: the file exists, but cannot be read. Do not write it now: its content would be
            lost.
        NewerFormatError: its format is newer than the `supported` one.
    """
    try:
        content = loads(path.read_text(encoding="utf-8-sig"))
    except FileNotFoundError, ValueError:
        return {}
    record = content if isinstance(content, dict) else {}
    check_format(path, record.get("format"), supported)
    return record


def read_progress(path: Path, supported: int = 1) -> dict[str, Any]:
    """Return a record of a student's work. The student can continue without it, so a file from a
    newer release is reported, and then counts as one that cannot be opened.

    Raises:
        OSError: the file must not be written now.
    """
    try:
        return read_record(path, supported)
    except NewerFormatError as error:
        report_unsaved(str(error))
        raise PermissionError(str(error)) from error


def check_data_folder(folder: Path | None) -> None:
    """Raise `NewerFormatError` if a server's data folder is from a newer release."""
    if folder is not None and folder.is_dir():
        read_record(folder / FOLDER_FORMAT)


def is_stream(path: Path) -> bool:
    """Return whether a path is a pipe, a terminal or the null device, which store nothing."""
    return _parse_descriptor(path) is not None or path.is_char_device() or path.is_fifo()


def _parse_descriptor(path: Path) -> int | None:
    """Return the number of the open file that a path such as /dev/stdout stands for."""
    match = DESCRIPTOR.fullmatch(str(path))
    return int(match[1]) if match else STANDARD.get(str(path))


def write_whole(
    path: Path, content: str | bytes, *, private: bool = False, access: Access | None = None
) -> None:
    """Write a file atomically. Text is UTF-8 with Unix line ends on every machine.

    Only its owner can read a `private` file, from its first byte on. A file that is replaced keeps
    its permissions, unless `private` narrows them or `access` names others. A stream is written
    directly.

    >>> import tempfile
    >>> path = Path(tempfile.mkdtemp()) / "a.txt"
    >>> write_whole(path, "leader")
    >>> path.read_text()
    'leader'
    """
    data = content.encode() if isinstance(content, str) else content
    try:
        if is_stream(path):
            _write_to_stream(path, data)
        else:
            _replace_atomically(path, data, access or _inherit_access(path, private=private))
    except OSError as error:
        # The error for a full disk has no file name, and the temporary name means nothing to users.
        error.filename = str(path)
        del error.filename2
        raise


def _write_to_stream(path: Path, data: bytes) -> None:
    # Opening /dev/stdout again would empty a file that the shell appends to.
    descriptor = _parse_descriptor(path)
    sys.stdout.flush()
    with path.open("wb") if descriptor is None else os.fdopen(os.dup(descriptor), "wb") as stream:
        stream.write(data)


def _inherit_access(path: Path, *, private: bool) -> Access | None:
    """Return the access to the file that is replaced. None leaves a new file to the umask."""
    try:
        status = path.stat()
    except FileNotFoundError:
        return Access(OWNER_ONLY) if private else None
    return Access(status.st_mode & (OWNER_ONLY if private else 0o777), status.st_gid)


def _replace_atomically(path: Path, data: bytes, access: Access | None) -> None:
    """Write a temporary file with no permissions beyond `access`, and rename it to `path`."""
    from k8sedu.host.operating_system import replace_file  # pages that only read do not load it

    mode = OWNER_ONLY if access else 0o666
    # The file is always new ("x"): one that was left there would keep its owner and permissions.
    temporary = path.with_name(f".{path.name[:50]}.{os.urandom(6).hex()}.part")
    try:
        with open(temporary, "xb", opener=lambda name, flags: os.open(name, flags, mode)) as file:
            file.write(data)
        if access:
            grant_access(temporary, access)
        replace_file(temporary, path)
    except BaseException:  # including Ctrl-C
        temporary.unlink(missing_ok=True)
        raise


def grant_access(path: Path, access: Access) -> None:
    """Set the group and the permissions of a file or folder, as far as this user may."""
    mode = access.mode
    # On Windows, every group is 0.
    if access.group is not None and access.group != path.stat().st_gid:
        try:
            os.chown(path, -1, access.group)
        except OSError:
            mode &= ~stat.S_IRWXG  # these permissions were meant for another group
    with suppress(OSError):  # a FAT drive or a network share may have no permissions to set
        path.chmod(mode)
