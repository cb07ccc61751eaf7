"""The formats of an export, by suffix. A file always has the format that its name says."""

import os
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

from k8sedu import limits
from k8sedu.host.files import write_whole
from k8sedu.host.progress import doing
from k8sedu.host.suffixes import explain_wrong_suffix
from k8sedu.stage.animation.document import Document
from k8sedu.stage.export.options import ExportError, Options
from k8sedu.stage.export.pages import Pages


class Format(NamedTuple):
    """A format and its writer: a module of this package with `write(pages: Pages) -> bytes`."""

    name: str
    module: str
    has_pixels: bool = False
    """Whether the option `width` applies."""
    has_pages: bool = False


HTML = Format("HTML", "embed")
FORMATS = {
    ".html": HTML,
    ".png": Format("PNG", "png", has_pixels=True),
    ".svg": Format("SVG", "svg", has_pixels=True),
    ".gif": Format("GIF", "gif", has_pixels=True),
    ".mp4": Format("MP4", "mp4", has_pixels=True),
    ".pdf": Format("PDF", "pdf", has_pages=True),
    ".pptx": Format("PPTX", "powerpoint", has_pages=True),
}


def format_of(path: str | os.PathLike[str]) -> Format:
    """Return the format that a file name asks for. Without a suffix, as for a pipe, it is HTML.

    >>> format_of("vote.GIF").name
    'GIF'

    Raises:
        ExportError: no format has this suffix.
    """
    suffix = Path(path).suffix.lower()
    if suffix in {"", ".htm"}:
        return HTML
    if suffix not in FORMATS:
        raise ExportError(explain_wrong_suffix("an animation", path, tuple(FORMATS)))
    return FORMATS[suffix]


def expect_replaceable(path: str | os.PathLike[str]) -> None:
    """Keep a presentation that has someone's work in it.

    Raises:
        ExportError: the file is a presentation that k8sedu did not write, or that was edited.
    """
    file = Path(path)
    if file.suffix.lower() != ".pptx" or not file.is_file() or not file.stat().st_size:
        return
    from k8sedu.stage.export.presentation import is_unedited_deck

    if not is_unedited_deck(file.read_bytes()):
        raise ExportError(
            f"{path} exists and is not a presentation as k8sedu wrote it; choose another name, or"
            " replace it with force=True"
        )


def save(
    document: Document,
    path: str | os.PathLike[str],
    options: Options | None = None,
    *,
    private: bool = False,
) -> Path:
    """Write an animation atomically, in the format that the suffix of `path` names.

    Only its owner can read a `private` file.
    """
    write_whole(Path(path), export_to_bytes(document, format_of(path), options), private=private)
    return Path(path)


def export_to_bytes(
    document: Document, file_format: Format, options: Options | None = None
) -> bytes:
    """Return the content of the file for an animation."""
    if options and options.width and not file_format.has_pixels:
        raise ExportError(f"{file_format.name} has no width in pixels; leave out the width")
    if file_format.has_pages and document.is_walkthrough:
        document = document.lecture or document
    with doing(f"Writing {file_format.name}"):
        pages = Pages(document, options)
        if file_format.has_pages:
            limits.EXPORT_PAGES.check("the number of pages", len(pages))
        content: bytes = import_module(f"{__package__}.{file_format.module}").write(pages)
    return content
