"""Convert the bytes of a file to text.

PowerShell writes UTF-16, Notepad adds a byte-order mark to UTF-8, and Excel uses the code page of
its country. Valid UTF-8 is read as such, and chardet finds the encoding of everything else. The
same bytes are different letters in each code page, so a code page is a guess, and the user is told.

Source: https://chardet.readthedocs.io.
"""

import codecs
import re
import warnings
from collections.abc import Iterable, Iterator
from unicodedata import normalize

from k8sedu.errors import K8sEduError

UNICODE = ("utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32")
CODE_PAGES = {
    "cp1250": "Windows-1250",
    "cp1251": "Cyrillic (Windows-1251)",
    "cp1252": "Windows-1252",
    "cp1253": "Greek (Windows-1253)",
    "cp1254": "Turkish (Windows-1254)",
    "cp1255": "Hebrew (Windows-1255)",
    "cp1256": "Arabic (Windows-1256)",
    "cp1257": "Baltic (Windows-1257)",
    "cp1258": "Vietnamese (Windows-1258)",
    "cp874": "Thai (Windows-874)",
    "cp932": "Japanese (Shift JIS)",
    "cp949": "Korean (Windows-949)",
    "gb18030": "Chinese (GBK)",
    "big5hkscs": "Chinese (Big5)",
    "mac-roman": "Mac OS Roman",
    "cp850": "DOS (850)",
}
"""The code pages in which spreadsheets and editors save → a name that the user understands. With
more candidates, chardet misreads more short files.
"""
LONGEST_EXAMPLE = 40
_PARTLY_UTF8 = re.compile(
    rb"\A\xef\xbb\xbf|[A-Za-z][\xc3-\xc5][\x80-\xbf][A-Za-z]"
    rb"|(?<![\x80-\xff])(?:(?:[\xe0-\xef][\x80-\xbf]{2}){3}|(?:[\xce-\xd1\xd7-\xd9][\x80-\xbf]){5})"
)
"""Matches UTF-8's byte-order mark, its letter within a Latin word, or its word of another script.
Any code page would garble these parts of a damaged or joined file.
"""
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


class GuessedEncodingWarning(UserWarning):
    """A file is not in Unicode, so some of its letters may have been misread."""


def encoding_of(data: bytes, code_pages: Iterable[str] = CODE_PAGES) -> str:
    """Return the encoding of a text: one of `UNICODE` or of the `code_pages`. If none fits, return
    UTF-8, so that decoding fails at the first byte that is wrong there.

    >>> [encoding_of("# 领导者".encode(name)) for name in ("utf-8", "utf-16", "gbk")]
    ['utf-8', 'utf-16', 'gb18030']
    """
    # UTF-16 with Latin letters is valid UTF-8, too, but has null bytes.
    if b"\0" not in data and is_utf8(data):
        return "utf-8"
    import chardet

    guess = chardet.detect(
        data, max_bytes=len(data), include_encodings=(*UNICODE, *code_pages), compat_names=False
    )
    encoding = guess["encoding"] or "utf-8"
    return "utf-8" if encoding not in UNICODE and _PARTLY_UTF8.search(data) else encoding


def unicode_form_of(data: bytes) -> str:
    """Return the encoding of a text that has to be in Unicode; by default, UTF-8."""
    encoding = encoding_of(data)
    return encoding if encoding in UNICODE else "utf-8"


def is_utf8(data: bytes) -> bool:
    """Return whether bytes are valid UTF-8."""
    try:
        data.decode()
    except UnicodeDecodeError:
        return False
    return True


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
    r"""Return the text of a file with `\n` line ends, and warn if its encoding is a guess. `name`
    is the file's name in messages.

    >>> decode(b"\xef\xbb\xbfkind: Pod\r\n", "pod.yaml")
    'kind: Pod\n'

    Raises:
        TextInputError: the file is not text, or no encoding fits.
    """
    reject_non_text(data, name)
    encoding = encoding_of(data)
    text = decode_as(data, encoding, name)
    if encoding not in UNICODE:
        sentence = f"{describe_guess(text, encoding, name)}; if they look wrong, save it as UTF-8"
        warnings.warn(sentence, GuessedEncodingWarning, stacklevel=1)
    return text


def decode_unicode(data: bytes, name: str) -> str:
    """Return the text of a file in which no letter may be a guess, such as a student's answers.

    Raises:
        TextInputError: the file is not text in Unicode.
    """
    reject_non_text(data, name)
    return decode_as(data, unicode_form_of(data), name)


def decode_as(data: bytes, encoding: str, name: str) -> str:
    r"""Return the text of a file in a known encoding, with `\n` line ends.

    Raises:
        TextInputError: the file is not text in this encoding.
    """
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        if encoding.startswith(("utf-16", "utf-32")):
            raise make_invalid_bytes_error(name, encoding) from None
        line = len(re.findall(rb"\r\n|\r|\n", error.object[: error.start])) + 1
        raise make_wrong_byte_error(name, line, error.object[error.start], encoding) from None
    if "\0" in text:
        raise TextInputError(f"{name} is not text: it contains null bytes")
    if encoding == "cp1258":  # it writes Vietnamese tones as separate characters
        text = normalize("NFC", text)
    return plain_lines(text.removeprefix("\ufeff"))


def describe_guess(text: str, code_page: str, name: str) -> str:
    r"""Return the words by which a user can see whether a file was read in the right code page.

    >>> describe_guess("Schüler\nJörg\n", "cp1252", "a.csv")
    "a.csv is not in UTF-8 and was read as Windows-1252, with words such as 'Jörg'"
    """
    reading = f"was read as {CODE_PAGES.get(code_page, code_page)}"
    return f"{name} is not in UTF-8 and {reading}, with words such as {_find_example(text)!r}"


def _find_example(text: str) -> str:
    """Return a cell or a line with letters beyond ASCII. A name says more than a table's header,
    so the first line comes last.
    """
    header, _, rows = text.partition("\n")
    cells = re.finditer(r'[^\x00-\x1f,;"]+', f"{rows}\n{header}")
    return next((cell[0].strip() for cell in cells if not cell[0].isascii()), "")[:LONGEST_EXAMPLE]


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
            raise make_wrong_byte_error(name, number, ord(match[0]) - 0xDC00)
        if "\0" in line:
            raise TextInputError(
                f"{name}, line {number}: this is not text, because it contains null bytes"
            )
        yield _COLOR_CODES.sub("", line) if "\x1b" in line else line


def make_wrong_byte_error(
    name: str, line: int, byte: int, encoding: str = "utf-8"
) -> TextInputError:
    """Return the error for a byte that is not valid in an encoding."""
    expected = "UTF-8" if encoding in UNICODE else CODE_PAGES.get(encoding, encoding)
    return TextInputError(
        f"{name}, line {line}: the text is not in {expected} (byte 0x{byte:02X}); save the file as"
        " UTF-8"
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
