r"""Read a notebook that was last saved by something other than Jupyter: an editor in UTF-16, a
compression program, or git during a merge.

If a file could be read in more than one way, it is rejected with a message that explains the
problem.

>>> recover_json('{"cells": []}'.encode("utf-16"), "ada.ipynb")
{'cells': []}

Source: nbformat's `v4/convert.py`, for notebooks of format 3; git's documentation, "How conflicts
are presented".
"""

import json
import re
import zlib
from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.exported import is_script, parse_exported_script
from k8sedu.text.decoding import TextInputError, decode_unicode

UNPACKED_MAX = 10_000_000
CONFLICT = re.compile(
    r"^<{7} .*\n((?s:.*?))(?:^\|{7}(?s:.*?))?^={7}\r?\n((?s:.*?))^>{7} .*\n?", re.MULTILINE
)


class UnreadableError(K8sEduError, ValueError):
    """A file from which no notebook can be read."""


def recover_json(content: bytes, name: str) -> Any:
    """Return the JSON data in a file that is not plain JSON in UTF-8.

    Raises:
        UnreadableError: the file cannot be read, or can be read in two ways.
    """
    if content.startswith(b"\x1f\x8b"):  # gzip's magic number
        content = _decompress_gzip(content, name)
    stripped = content.rstrip(b"\0 \r\n")  # after a power failure, a file can end in zeros
    if b"\0" not in stripped:  # in UTF-16, they are part of the letters
        content = stripped
    try:
        text = decode_unicode(content, name)
    except TextInputError as error:
        raise UnreadableError(f"{error}, expected a notebook saved by Jupyter") from None
    if is_script(text):
        try:
            return parse_exported_script(text)
        except SyntaxError as error:
            raise UnreadableError(
                f"line {error.lineno} of {name} is not valid Python; submit the .ipynb file instead"
            ) from None
    ours = _parse_json(CONFLICT.sub(r"\1", text), name)
    theirs = _parse_json(CONFLICT.sub(r"\2", text), name) if CONFLICT.search(text) else ours
    if list(_list_cell_texts(ours)) != list(_list_cell_texts(theirs)):
        problem = f"{name} contains two versions of a cell, left over from a git merge"
        raise UnreadableError(f"{problem}; keep only one version")
    return ours


def _decompress_gzip(content: bytes, name: str) -> bytes:
    try:
        # A window of 31 bits selects the gzip format.
        unpacked = zlib.decompressobj(31).decompress(content, UNPACKED_MAX + 1)
    except zlib.error:
        unpacked = b""
    if not 0 < len(unpacked) <= UNPACKED_MAX:
        raise UnreadableError(
            f"{name} is compressed with gzip and is damaged or too large; submit the .ipynb file"
            " instead"
        )
    return unpacked


def _parse_json(text: str, name: str) -> Any:
    try:
        return json.loads(text)
    except (ValueError, RecursionError) as error:
        if isinstance(error, json.JSONDecodeError):
            fault = f"at line {error.lineno}"
        elif isinstance(error, RecursionError):
            fault = "(nested too deeply)"
        else:
            fault = "(a number is too long)"
        raise UnreadableError(
            f"{name} is broken JSON {fault}, expected a notebook saved by Jupyter"
        ) from None


def _list_cell_texts(data: Any) -> Iterator[tuple[object, str]]:
    """Yield the type and the text of each valid cell. The parser reports the other cells."""
    if not isinstance(data, dict) or not isinstance(data.get("cells"), list):
        return
    for cell in data["cells"]:
        if not isinstance(cell, dict):
            continue
        source = cell.get("source", "")
        text = "".join(map(str, source)) if isinstance(source, list) else str(source)
        yield cell.get("cell_type"), text


def as_format_4(data: Mapping[str, Any]) -> dict[str, Any]:
    """Convert a notebook of format 3, as saved by IPython 2, to the current format.

    >>> as_format_4(
    ...     {
    ...         "nbformat": 3,
    ...         "worksheets": [{"cells": [{"cell_type": "heading", "level": 2, "source": "Raft"}]}],
    ...     }
    ... )["cells"]
    [{'cell_type': 'markdown', 'level': 2, 'source': '## Raft'}]
    """
    sheets = data["worksheets"] if isinstance(data.get("worksheets"), list) else []
    cells = [
        cell
        for sheet in sheets
        if isinstance(sheet, dict)
        for cell in sheet.get("cells") or ()
        if isinstance(cell, dict)
    ]
    return {**data, "nbformat": 4, "cells": [_upgrade_cell(cell) for cell in cells]}


def _upgrade_cell(cell: dict[str, Any]) -> dict[str, Any]:
    if cell.get("cell_type") == "code":
        return {**cell, "source": cell.get("input", "")}
    if cell.get("cell_type") == "heading":
        text = (
            "".join(cell["source"])
            if isinstance(cell.get("source"), list)
            else cell.get("source", "")
        )
        return {
            **cell,
            "cell_type": "markdown",
            "source": f"{'#' * int(cell.get('level', 1))} {text}",
        }
    return {**cell, "cell_type": "markdown"} if cell.get("cell_type") == "html" else cell
