"""Read what a notebook stores with a cell besides its source: outputs and pictures.

`raw` is a cell's JSON data. It comes from a student, so any field may have the wrong type.

Source: JupyterLab, which keeps dropped pictures as `attachments` of a cell.
Left out: pictures in separate files or on the web; the student gets a note.
"""

import re
from base64 import b64encode
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

IMAGE_TYPES = ("png", "jpeg", "jpg", "gif", "webp", "bmp", "tiff", "avif", "heic", "svg+xml")
PICTURES_MAX = 20_000_000
"""Maximum size of all pictures in one answer, in base64 characters: enough for three or four
photos.
"""
OUTPUT_MAX = 5_000
_DATA_URL = re.compile(r"data:image/([\w.+-]+)(?:;[\w=-]+)*;base64,([A-Za-z0-9+/=\s]+)")
"""Matches `data:image/png;base64,iVBOR…`, and captures the type and the content."""
_OBJECT_REPR = re.compile(r"\W*<|Text\(")
"""Matches the beginning of an output that only names a matplotlib object, such as `<Axes: >`."""
SAFE_SVG = '<!doctype html><title>Drawing</title><img alt="" src="data:image/svg+xml;base64,{}">'
"""An SVG drawing can contain a program; browsers do not run it if the drawing is an image on a
page.
"""

type Pictures = tuple[tuple[str, str], ...]
"""The file name of each picture, with its content in base64."""


def output_of(raw: Mapping[str, Any]) -> tuple[str, Pictures]:
    """Return the text and the pictures in a cell's output."""
    texts: list[str] = []
    pictures: list[tuple[str, str]] = []
    for output in _list_outputs(raw):
        bundle = output.get("data")
        data = bundle if isinstance(bundle, dict) else {}
        texts += [_join_lines(output.get("text")), _join_lines(data.get("text/markdown"))]
        # An output's data has the same form as one attachment.
        pictures += read_attached_pictures({"output": data})
    return "\n".join(filter(None, texts)).strip()[:OUTPUT_MAX], tuple(pictures)


def format_output_as_comments(raw: Mapping[str, Any]) -> str:
    """Return the text below a code cell as comments, for the person who marks the code. The names
    of objects, such as `<Axes: >` above a plot, are left out.
    """
    lines: list[str] = []
    for output in _list_outputs(raw):
        if output.get("name") == "stderr":
            continue
        data = output.get("data")
        plain_text = _join_lines(data.get("text/plain")) if isinstance(data, dict) else ""
        lines += _join_lines(output.get("text")).splitlines()
        if not _OBJECT_REPR.match(plain_text):
            lines += plain_text.splitlines()
    text = "\n".join(f"# {line}" for line in lines)[:OUTPUT_MAX]
    return f"\n\n# output:\n{text}" if lines else ""


def ran_without_error(raw: Mapping[str, Any]) -> bool:
    """Return True if a cell has run, and its output shows no error."""
    return bool(raw.get("execution_count")) and not any(
        output.get("output_type") == "error" for output in _list_outputs(raw)
    )


def _list_outputs(raw: Mapping[str, Any]) -> list[dict[str, Any]]:
    outputs = raw.get("outputs")
    return (
        [output for output in outputs if isinstance(output, dict)]
        if isinstance(outputs, list)
        else []
    )


def markup_of(raw: Mapping[str, Any]) -> str:
    """Return the HTML in a cell's output."""
    bundles = (output.get("data") for output in _list_outputs(raw))
    return "".join(_join_lines(data.get("text/html")) for data in bundles if isinstance(data, dict))


def _join_lines(content: object) -> str:
    """Return a text from a notebook as one string. Notebooks may store it as a list of lines."""
    if isinstance(content, list):
        return "".join(map(str, content))
    return content if isinstance(content, str) else ""


def extract_inline_pictures(text: str, count: int) -> tuple[str, list[tuple[str, str]]]:
    """Return the text with its embedded pictures replaced by their names, and the pictures. Their
    numbers continue after `count`.
    """
    pictures: list[tuple[str, str]] = []

    def replace_with_name(match: re.Match[str]) -> str:
        kind, encoded = match.groups()
        if kind not in IMAGE_TYPES:
            return match[0]
        file_name, content = _encode_picture(f"picture-{count + len(pictures) + 1}", kind, encoded)
        pictures.append((file_name, content))
        return f"attachment:{file_name}"

    return _DATA_URL.sub(replace_with_name, text), pictures


def read_attached_pictures(attachments: object) -> Iterator[tuple[str, str]]:
    """Return the pictures that Jupyter stores as attachments of a cell: name → type → content."""
    if not isinstance(attachments, dict):
        return
    for name, bundle in attachments.items():
        if not isinstance(bundle, dict):
            continue
        for mime_type, content in bundle.items():
            kind = mime_type.removeprefix("image/")
            if kind in IMAGE_TYPES and mime_type.startswith("image/") and _join_lines(content):
                short_name = str(name)[:60]
                stem = short_name.rpartition(".")[0] or short_name
                yield _encode_picture(stem, kind, _join_lines(content))


def _encode_picture(name: str, kind: str, content: str) -> tuple[str, str]:
    """Return a picture as (file name, content in base64)."""
    compact = re.sub(r"\s", "", content)
    if kind == "svg+xml":  # SVG is stored in a notebook as plain text, or in base64 like a photo
        data = b64encode(content.encode()).decode() if "<" in content else compact
        return f"{name}.html", b64encode(SAFE_SVG.format(data).encode()).decode()
    return f"{name}.{'jpg' if kind == 'jpeg' else kind}", compact


def within_limit(pictures: Sequence[tuple[str, str]]) -> Pictures:
    """Return the pictures that fit within the size limit."""
    accepted = []
    remaining_size = PICTURES_MAX
    for name, content in pictures:
        if len(content) <= remaining_size:
            accepted.append((name, content))
            remaining_size -= len(content)
    return tuple(accepted)
