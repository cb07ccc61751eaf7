"""The file format of a run: text with one step per line, so that you can read it and `diff` can
compare it.

Line 1 names the format, its version and the run. It is followed by one JSON array per step: index,
time in µs, kind, actor, detail, and the frame as its difference from the previous one. The last
line holds a checksum of all lines above it. It detects truncated and modified files, including
damaged frames, which the run's digest does not cover.

Differences keep a file of 200 steps smaller than one photograph, so only a file whose name ends
with .gz is compressed.
"""

import gzip
import hashlib
import json
import math
import os
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.host.files import read_unpacked, write_whole
from k8sedu.host.format_numbers import check_format
from k8sedu.host.suffixes import suffix_for
from k8sedu.language import plural
from k8sedu.limits import MIB, TRACE_SIZE, LimitError
from k8sedu.text.decoding import TextInputError, decode_unicode
from k8sedu.text.json_input import describe_nesting_limit, loads
from k8sedu.trace.difference import DifferenceError, difference, patch
from k8sedu.trace.frozen import Frozen, freeze, short

FORMAT = "k8sedu trace"
VERSION = 1
COLUMNS = ["index", "time_us", "kind", "actor", "detail", "frame"]

type Row = tuple[int, int, str, str, Frozen, Frozen | None]

_encoder = json.JSONEncoder(separators=(",", ":"), allow_nan=False)
_sorting_encoder = json.JSONEncoder(sort_keys=True, separators=(",", ":"), allow_nan=False)


class TraceFormatError(K8sEduError, ValueError):
    """The file is not a complete trace of a supported version."""


class TraceValueError(K8sEduError, TypeError):
    """A value in a trace that cannot be saved as text and read back unchanged."""


def write(
    path: str | os.PathLike[str],
    header: Mapping[str, Any],
    rows: Iterable[Row],
    *,
    private: bool = False,
) -> None:
    """Write a trace's header and steps atomically: readers see the old file or the complete new
    one. Only its owner can read a `private` file. A name that ends with .gz gets gzip.

    Raises:
        TraceValueError: a value is not None, a bool, a finite number, a string, a tuple or a
            mapping with string keys.
        SuffixError: the name asks for another format, such as .gif or .csv.
    """
    suffix = suffix_for("a run", path, (".jsonl", ".json", ".gz"))
    content = b"".join(_append_checksum(_encode_trace(header, rows)))
    if suffix == ".gz":
        # Without a timestamp, the same run always gives the same bytes.
        content = gzip.compress(content, mtime=0)
    write_whole(Path(path), content, private=private)


def read(path: str | os.PathLike[str]) -> tuple[Frozen, tuple[Row, ...]]:
    """Read the header and the steps from a file that `write` has created.

    Raises:
        TraceFormatError: the file has a different format or a newer version, is truncated, or was
            modified; the message names the file and the line.
    """
    lines = _read_original_bytes(Path(path)).split(b"\n")
    reader = _Reader(Path(path).name)
    header = reader.read_header(lines[0])
    # A complete file has a header, a checksum, and nothing after its last line break.
    if lines[-1] or len(lines) < 3:
        last_line = len(lines) if lines[-1] else len(lines) - 1
        raise reader.error(last_line, "the file ends here", "a last line with the checksum")
    rows = tuple(reader.read_rows(lines[1:-2]))
    reader.check_end(lines, rows_expected=header["steps"])
    return header, rows


def _read_original_bytes(path: Path) -> bytes:
    """Return a file's bytes as `write` wrote them. Changes by editors, mail programs and gzip are
    undone.
    """
    max_bytes = TRACE_SIZE.most * MIB
    if (size := path.stat().st_size) > max_bytes:
        raise TRACE_SIZE.error(f"{path.name} has {size:,} bytes")
    data = path.read_bytes()
    # No byte order mark, no gzip header, and no Windows line ends: there is nothing to undo.
    if data.startswith(b"{") and not data.partition(b"\n")[0].endswith(b"\r"):
        return data
    try:
        return decode_unicode(read_unpacked(path, max_bytes), path.name).encode()
    except LimitError:
        raise TRACE_SIZE.error(f"{path.name} unpacks to more than {max_bytes:,} bytes") from None
    except TextInputError:
        return data  # the reader of the trace reports the error


def check_value(value: object, where: str) -> None:
    """Check that a value can be saved and read back unchanged; O(size of the value).

    Raises:
        TraceValueError: the value cannot be saved; the message names its position.
    """
    if isinstance(value, dict):
        for key, inner in value.items():
            # JSON would silently turn the key 1 into "1".
            if not isinstance(key, str):
                raise TraceValueError(f"{where} has the key {key!r}, expected a string")
            check_value(inner, f"{where}.{key}")
    elif isinstance(value, list | tuple):
        for inner in value:
            check_value(inner, where)
    elif not (
        value is None
        or isinstance(value, str | int)
        or (isinstance(value, float) and math.isfinite(value))
    ):
        raise TraceValueError(
            f"{where} is {short(value)}, expected None, a bool, a finite number, a string, a tuple"
            " or a mapping"
        )


def encode_canonical(value: object, where: str) -> bytes:
    """Return a value as a line of JSON with sorted keys, for a digest.

    Raises:
        TraceValueError: the value cannot be saved; the message names its position.
    """
    try:
        return _sorting_encoder.encode(value).encode() + b"\n"
    except TypeError, ValueError:
        # The error of `json` does not say where the value is; this check does.
        check_value(value, where)
        raise


def _encode_trace(header: Mapping[str, Any], rows: Iterable[Row]) -> Iterator[bytes]:
    check_value(header, "the header")
    yield _encode_line({"format": FORMAT, "version": VERSION, **header, "columns": COLUMNS})
    last = Frozen()
    for index, time_us, kind, actor, detail, frame in rows:
        changes = None
        if frame is not None:
            changes = difference(last, frame)
            last = frame
        check_value(detail, f"step {index}, detail")
        check_value(changes, f"step {index}, frame")
        yield _encode_line([index, time_us, kind, actor, detail, changes])


def _append_checksum(lines: Iterable[bytes]) -> Iterator[bytes]:
    checksum = hashlib.sha256()
    for line in lines:
        checksum.update(line)
        yield line
    yield _encode_line({"sha256": checksum.hexdigest()})


def _encode_line(value: object) -> bytes:
    return _encoder.encode(value).encode() + b"\n"


def _parse_finite(text: str) -> float:
    if not math.isfinite(number := float(text)):
        raise ValueError(f"{text} is not a finite number")
    return number


class _Reader:
    """Reads the lines of one file; error messages contain the file's name."""

    def __init__(self, name: str) -> None:
        self.name = name

    def error(self, line: int, actual: str, expected: str) -> TraceFormatError:
        return TraceFormatError(f"{self.name}, line {line}: {actual}, expected {expected}")

    def decode(self, line: int, content: bytes, expected: str) -> Any:
        try:
            return loads(content.decode(), parse_constant=_parse_finite, parse_float=_parse_finite)
        except ValueError as error:
            if getattr(error, "msg", "") == describe_nesting_limit():
                raise self.error(line, describe_nesting_limit(), expected) from None
            raise self.error(
                line, f"this is not JSON: {short(content[:50].decode(errors='replace'))}", expected
            ) from None

    def read_header(self, content: bytes) -> Frozen:
        expected = f"the header of a {FORMAT}"
        first = self.decode(1, content, expected)
        if isinstance(first, dict) and first.get("format") == FORMAT:
            check_format(self.name, first.get("version"), VERSION, TraceFormatError)
        match first:
            case {
                "format": "k8sedu trace",
                "version": 1,
                "system": str(),
                "seed": int(),
                "parameters": dict(),
                "steps": int(),
                "digest": str(),
            } as header:
                return Frozen(freeze(header))
            case other:
                raise self.error(1, f"got {short(other)}", expected)

    def read_rows(self, contents: Iterable[bytes]) -> Iterator[Row]:
        """Yield one row per line, and rebuild each frame from the previous one."""
        last = Frozen()
        now_us = 0
        for index, content in enumerate(contents):
            line = index + 2  # lines count from 1, and the first is the header
            match self.decode(line, content, f"step {index} as a JSON array"):
                case [
                    int(actual),
                    int(time_us),
                    str(kind),
                    str(actor),
                    dict(detail),
                    (None | dict() | list()) as changes,
                ]:
                    if actual != index or time_us < now_us:
                        raise self.error(
                            line,
                            f"got step {actual} at {time_us} µs",
                            f"step {index} at {now_us} µs or later",
                        )
                case other:
                    raise self.error(
                        line, f"got {short(other)}", f"step {index} as [{', '.join(COLUMNS)}]"
                    )
            now_us = time_us
            frame = None
            if changes is not None:
                frame = self.rebuild_frame(line, last, changes)
                last = frame
            yield index, time_us, kind, actor, freeze(detail), frame

    def rebuild_frame(self, line: int, last: Frozen, changes: Any) -> Frozen:
        try:
            frame = patch(last, changes)
        except DifferenceError as error:
            raise self.error(
                line,
                f"the frame cannot be rebuilt: {short(error)}",
                "the difference from the previous frame",
            ) from None
        if not isinstance(frame, Frozen):
            raise self.error(line, f"the frame is {short(frame)}", "a mapping")
        return frame

    def check_end(self, lines: list[bytes], *, rows_expected: int) -> None:
        """Check the last line: the number of steps and the checksum of the lines above."""
        line = len(lines) - 1
        match self.decode(line, lines[-2], "the last line with the checksum"):
            case {"sha256": str(checksum)} if line - 2 == rows_expected:
                above = b"".join(content + b"\n" for content in lines[:-2])
                if checksum != hashlib.sha256(above).hexdigest():
                    raise self.error(
                        line,
                        "the checksum does not match, so the file was modified",
                        "the lines as they were written",
                    )
            case {"sha256": str()}:
                raise self.error(
                    line,
                    f"the file has {plural(line - 2, 'step')}",
                    f"{rows_expected}, as line 1 says",
                )
            case _:
                raise self.error(line, "the file ends here", "a last line with the checksum")
