"""Store a release's English lessons without their outputs, and read them again.

Run `python tests/compat/released_lessons.py VERSION NOTEBOOKS` with the release's `notebooks/`.
"""

import json
import lzma
import sys
from pathlib import Path
from typing import Any

HERE = Path(__file__).parent
ARCHIVE = "notebooks.json.xz"


def read_lessons(release: str) -> dict[str, Any]:
    """Return file name → notebook."""
    return dict(json.loads(lzma.decompress((HERE / release / ARCHIVE).read_bytes())))


def store_lessons(release: str, folder: Path) -> None:
    """Write the lessons in a folder to the release's archive."""
    paths = sorted(folder.glob("[0-9]*.ipynb"))
    notebooks = {path.name: json.loads(path.read_bytes()) for path in paths}
    for notebook in notebooks.values():
        for cell in notebook["cells"]:
            cell.get("outputs", []).clear()
    (HERE / release / ARCHIVE).write_bytes(lzma.compress(json.dumps(notebooks).encode()))


if __name__ == "__main__":
    store_lessons(sys.argv[1], Path(sys.argv[2]))
