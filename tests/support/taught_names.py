"""The names of k8sedu that the manual, the lessons, the lectures and the assignments use."""

import json
import re
from collections.abc import Iterator
from inspect import ismodule
from pathlib import Path
from typing import Any

IMPORT = re.compile(r"\bfrom (k8sedu[\w.]*) import (?:\(([^)]*)\)|([\w, ]+))")


def teaching_texts(root: Path) -> Iterator[tuple[Path, str]]:
    """Yield each file that users learn from, with its text; for a notebook, with its code."""
    for pattern in ("README*.md", "docs/**/*.md", "k8sedu/course/sources/*.md"):
        for page in sorted(root.glob(pattern)):
            yield page, page.read_text(encoding="utf-8")
    for notebook in sorted(root.glob("notebooks/**/*.ipynb")):
        if ".ipynb_checkpoints" not in notebook.parts:
            cells = json.loads(notebook.read_text(encoding="utf-8"))["cells"]
            code = ["".join(cell["source"]) for cell in cells if cell["cell_type"] == "code"]
            yield notebook, "\n".join(code)


def names_in(text: str) -> Iterator[tuple[str, str]]:
    """Yield module and name of all that a text imports, or takes from an imported module.

    >>> list(names_in("from k8sedu import raft as r; r.views.table(run)"))
    [('k8sedu', 'raft'), ('k8sedu.raft', 'views'), ('k8sedu.raft.views', 'table')]
    """
    for module, in_brackets, in_line in dict.fromkeys(IMPORT.findall(text)):
        for name, alias in re.findall(r"(\w+)(?: as (\w+))?", in_brackets or in_line):
            value = getattr(__import__(module, fromlist=[name]), name)
            yield module, name
            for chain in re.findall(rf"(?<![\w./]){alias or name}\.([\w.]+)", text):
                yield from _follow_attributes(value, chain.split("."))


def _follow_attributes(value: Any, names: list[str]) -> Iterator[tuple[str, str]]:
    for name in names:
        # A missing attribute is the name of a file, such as raft.md.
        if not ismodule(value) or name.startswith("_") or not hasattr(value, name):
            return
        yield value.__name__, name
        value = getattr(value, name)
