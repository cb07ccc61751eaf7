"""The encoding that a user names with `--encoding`, or that a web page declares.

Source: the WHATWG Encoding Standard (labels).
"""

import codecs
import re
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from k8sedu.text.decoding import TextInputError

NAMED_PAGE: ContextVar[str] = ContextVar("named_page", default="")
"""The code page that the user has named for the tables of the current command, if any."""
_LABELS = {"x-gbk": "gbk", "x-sjis": "cp932", "windows-31j": "cp932", "macintosh": "mac_roman"}
"""Names of encodings on the web → Python's names."""
_SUPERSETS = {
    "big5": "cp950",
    "euc_kr": "cp949",
    "gb2312": "gb18030",
    "gbk": "gb18030",
    "iso8859-1": "cp1252",
    "iso8859-9": "cp1254",
    "shift_jis": "cp932",
    "tis-620": "cp874",
}
"""A standard → the code page that Windows writes under its name, with additional letters."""


def page_named(name: str) -> str:
    """Return the code page for the name of an encoding, as a user or a web page writes it.

    >>> [page_named(name) for name in ("Windows-874", "EUC-KR", "1254", "latin1", "UTF-8")]
    ['cp874', 'cp949', 'cp1254', 'cp1252', 'utf-8']

    Raises:
        TextInputError: there is no such encoding.
    """
    label = name.strip().lower()
    # "windows-1252", "dos 850" and "1254" become "cp1252", "cp850" and "cp1254".
    label = re.sub(r"^(?:windows|dos)?[- ]?(\d+)$", r"cp\1", _LABELS.get(label, label))
    try:
        page = codecs.lookup(label).name
        "a".encode(page)  # fails for codecs that are not for text, such as base64
    except LookupError, ValueError:
        raise TextInputError(
            f"got the encoding {name!r}, expected a name such as utf-8, cp1252, gbk or cp949"
        ) from None
    return _SUPERSETS.get(page, page)


@contextmanager
def use_code_page(encoding: str) -> Iterator[None]:
    """Within this context, read tables that are not in Unicode in this encoding, without a guess.

    Raises:
        TextInputError: there is no such encoding.
    """
    token = NAMED_PAGE.set(page_named(encoding))
    try:
        yield
    finally:
        NAMED_PAGE.reset(token)
