"""Convert the bytes of a file to text after detecting its encoding.

PowerShell writes UTF-16, Notepad adds a byte-order mark to UTF-8, and an old spreadsheet uses the
code page of its country. The encoding is detected from the byte-order mark, or from the zero bytes
between Latin letters in UTF-16. A code page cannot be detected, because the same bytes are
different letters in each. So such a file is rejected, with the line of the first unreadable byte; a
wrong guess would silently change names.

Source: the Unicode Standard, section 23.8 (byte-order mark).
Left out: guessing a code page from letter frequencies.
"""

import codecs
import re
from collections.abc import Iterable, Iterator

from k8sedu.errors import K8sEduError

_BYTE_ORDER_MARKS = (
    (codecs.BOM_UTF8, "utf-8-sig"),
    (codecs.BOM_UTF32_LE, "utf-32"),  # before UTF-16, because it starts with the same bytes
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)
_NON_TEXT_SIGNATURES = (
    (b"\x1f\x8b", "compressed with gzip; decompress it first"),
    (b"PK\x03\x04", "a workbook or a ZIP archive; save the sheet as “CSV UTF-8”, or unpack it"),
    (b"\xd0\xcf\x11\xe0", "an older workbook (.xls) or document; save the sheet as “CSV UTF-8”"),
    (b"%PDF", "a PDF"),
    (b"\x89PNG", "a picture; provide the text itself, not a screenshot"),
    (b"\xff\xd8\xff", "a picture; provide the text itself, not a photo"),
    (b"SQLite format 3\0", "an SQLite database"),
    (
        b"version https://git-lfs",
        "a Git LFS pointer to a file that was not downloaded; run “git lfs pull”",
    ),
    (b"{\\rtf", "a document with formatting (RTF); save it as plain text"),
)
_COLOR_CODES = re.compile(r"\x1b\[[0-9;]*m")
"""Matches terminal color codes, which some programs also write to files.
"""
_UNDECODED_BYTE = re.compile("[\udc80-\udcff]")
"""Matches an invalid byte, which `surrogateescape` has stored as U+DC00 plus its value."""


class TextInputError(K8sEduError, ValueError):
    """Raised for a file that is not text or has an unknown encoding."""


def encoding_of(start: bytes) -> str:
    r"""Return the encoding detected from the start of a file; by default, UTF-8.

    >>> (
    ...     encoding_of("kind: Pod".encode("utf-16")),
    ...     encoding_of("kind: Pod".encode("utf-16-be")),
    ...     encoding_of(b"kind: Pod"),
    ... )
    ('utf-16', 'utf-16-be', 'utf-8')
    """
    for mark, encoding in _BYTE_ORDER_MARKS:
        if start.startswith(mark):
            return encoding
    # In UTF-16, each ASCII letter has a zero byte: first in big-endian, second in little-endian.
    head = start[:200]
    even_zeros = head[0::2].count(0)
    odd_zeros = head[1::2].count(0)
    if (
        len(head) > 3
        and max(even_zeros, odd_zeros) > len(head) // 5
        and min(even_zeros, odd_zeros) == 0
    ):
        return "utf-16-be" if even_zeros else "utf-16-le"
    return "utf-8"


def reject_non_text(start: bytes, name: str) -> None:
    """Raise an error that names the format if a file is a workbook, an archive or a picture.
    `start` contains its first bytes.

    Raises:
        TextInputError: the file has such a format.
    """
    for signature, description in _NON_TEXT_SIGNATURES:
        if start.startswith(signature):
            raise TextInputError(f"{name} is {description}.")
    head = start[:200].removeprefix(codecs.BOM_UTF8).lstrip().lower()
    if head.startswith((b"<!doctype html", b"<html")):
        raise TextInputError(
            f"{name} is a web page; save the text itself, for example with GitHub's “Download raw"
            " file” button."
        )


def decode(data: bytes, name: str) -> str:
    r"""Return the text of a file with `\n` line ends. `name` is its name in error messages.

    >>> decode(b"\xef\xbb\xbfkind: Pod\r\n", "pod.yaml")
    'kind: Pod\n'
    >>> decode("kind: Pod\n# 网页\n".encode("gbk"), "pod.yaml")
    Traceback (most recent call last):
    TextInputError: pod.yaml, line 2: the text is not in UTF-8 (byte 0xCD); save
    the file as UTF-8

    Raises:
        TextInputError: the file is not text, or uses a code page.
    """
    reject_non_text(data, name)
    encoding = encoding_of(data)
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        if encoding not in {"utf-8", "utf-8-sig"}:
            raise make_invalid_bytes_error(name, encoding) from None
        line = len(re.findall(rb"\r\n|\r|\n", error.object[: error.start])) + 1
        raise make_not_utf8_error(name, line, error.object[error.start]) from None
    if "\0" in text:
        raise TextInputError(f"{name} is not text: it contains null bytes")
    return plain_lines(text.removeprefix("\ufeff"))


def checked_lines(lines: Iterable[str], name: str) -> Iterator[str]:
    r"""Yield the lines of a file that is too large for memory, and check each of them.

    They were decoded with `errors="surrogateescape"`, which marks invalid bytes.

    >>> list(
    ...     checked_lines(["kind: Pod\n", b"# \xcd\n".decode(errors="surrogateescape")], "pod.yaml")
    ... )
    Traceback (most recent call last):
    TextInputError: pod.yaml, line 2: the text is not in UTF-8 (byte 0xCD); save
    the file as UTF-8

    Raises:
        TextInputError: a line uses a code page or is not text.
    """
    for number, line in enumerate(lines, 1):
        if not line.isascii() and (match := _UNDECODED_BYTE.search(line)):
            raise make_not_utf8_error(name, number, ord(match[0]) - 0xDC00)
        if "\0" in line:
            raise TextInputError(
                f"{name}, line {number}: this is not text, because it contains null bytes"
            )
        yield _COLOR_CODES.sub("", line) if "\x1b" in line else line


def make_not_utf8_error(name: str, line: int, byte: int) -> TextInputError:
    """Return the error for a byte that is not valid UTF-8."""
    return TextInputError(
        f"{name}, line {line}: the text is not in UTF-8 (byte 0x{byte:02X}); save the file as UTF-8"
    )


def make_invalid_bytes_error(name: str, encoding: str) -> TextInputError:
    """Return the error for a file with invalid bytes in its detected encoding."""
    return TextInputError(
        f"{name} starts as {encoding.upper()} but contains invalid bytes; save the file as UTF-8"
    )


def plain_lines(text: str) -> str:
    r"""Return the text with `\n` line ends, without terminal colors and without the DOS
    end-of-file character.

    >>> plain_lines("a\r\nb\rc\n\x1a")
    'a\nb\nc\n'
    """
    if "\x1b" in text:
        text = _COLOR_CODES.sub("", text)
    if "\r" in text or text.endswith("\x1a"):
        return text.replace("\r\n", "\n").replace("\r", "\n").removesuffix("\x1a")
    return text
