"""Refuse a file name whose suffix promises another format than the one that would be written.

A suffix that names no format, such as `.trace` or `.bak`, promises nothing, and neither does a name
without one.
"""

import os
from collections.abc import Sequence
from pathlib import Path

from k8sedu.errors import K8sEduError

PICTURES = "apng avif bmp emf eps gif ico jpeg jpg pgf png ps svg svgz tif tiff webp wmf"
VIDEOS = "avi m4v mkv mov mp4 mpeg mpg ogv webm wmv"
DOCUMENTS = "doc docx epub htm html ipynb md odp odt pdf ppsx ppt pptx rtf tex xhtml"
DATA = "csv json jsonl npy npz ods parquet pickle pkl toml tsv xls xlsx xml yaml yml"
ARCHIVES = "7z bz2 gz rar tar tgz xz zip zst"
KNOWN = frozenset(
    f".{name}" for name in f"{PICTURES} {VIDEOS} {DOCUMENTS} {DATA} {ARCHIVES}".split()
)
"""The suffixes that name a format."""


class SuffixError(K8sEduError, ValueError):
    """Raised for a file name that asks for a format that cannot be written."""


def suffix_for(what: str, path: str | os.PathLike[str], suffixes: Sequence[str]) -> str:
    """Return the suffix of the format in which to write a file: its own, or else the first one.

    >>> suffix_for("a chart", "terms.PNG", (".svg", ".png")), suffix_for("a chart", "c", (".svg",))
    ('.png', '.svg')

    Raises:
        SuffixError: the name ends with the suffix of another format.
    """
    suffix = Path(path).suffix.lower()
    if suffix in suffixes:
        return suffix
    if suffix in KNOWN:
        raise SuffixError(explain_wrong_suffix(what, path, suffixes))
    return suffixes[0]


def explain_wrong_suffix(what: str, path: str | os.PathLike[str], suffixes: Sequence[str]) -> str:
    """Return the sentence that lists the formats in which something can be saved.

    >>> explain_wrong_suffix("a chart", "terms.gif", (".svg", ".png"))
    "cannot save a chart as 'terms.gif', expected a name that ends with .svg or .png"
    """
    *all_but_last, last = suffixes
    choices = f"{', '.join(all_but_last)} or {last}" if all_but_last else last
    return f"cannot save {what} as {Path(path).name!r}, expected a name that ends with {choices}"
