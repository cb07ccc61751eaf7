"""Digests that show whether a student has changed a lesson.

A notebook's digest covers only the text of its cells. Jupyter writes outputs and metadata into
every notebook that it saves, and these are not the student's work.

Releases up to 0.3.0 recorded the digest of a file's bytes, which no longer matches once the
notebook has been saved. So `earlier.json` lists the digests of the cells that they shipped.
"""

import json
from functools import cache
from hashlib import sha256
from importlib.resources import files
from pathlib import Path

from k8sedu.text.json_input import loads

DIGEST_LENGTH = 20
"""The length of a digest of cells."""


def digest(content: bytes) -> str:
    """Return the digest of a notebook's cells, or of the bytes of any other file.

    >>> saved = b'{"cells": [{"source": ["1 + ", "1"], "outputs": [2]}, {"source": ""}]}'
    >>> digest(saved) == digest(b'{"cells": [{"source": "1 + 1"}]}')
    True
    """
    try:
        texts = ["".join(cell["source"]) for cell in loads(content.decode())["cells"]]
    except ValueError, KeyError, TypeError:
        return sha256(content).hexdigest()
    # Shift+Enter in the last cell appends an empty one.
    nonempty = [text for text in texts if text.strip()]
    return sha256(json.dumps(nonempty).encode()).hexdigest()[:DIGEST_LENGTH]


def is_unchanged(file: Path, name: str, recorded: object) -> bool:
    """Return whether a copy is still as some release wrote it.

    Args:
        file: the copy.
        name: its path in the student's folder.
        recorded: the digest that was recorded when it was copied, if any.
    """
    content = file.read_bytes()
    shipped_digests = [recorded, *_load_earlier_digests().get(name, ())]
    return digest(content) in shipped_digests or sha256(content).hexdigest() in shipped_digests


@cache
def _load_earlier_digests() -> dict[str, list[str]]:
    file = files("k8sedu.course.reader") / "earlier.json"
    return dict(json.loads(file.read_text(encoding="utf-8")))
