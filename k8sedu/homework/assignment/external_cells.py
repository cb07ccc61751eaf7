"""Keep an author's checking code out of the student's notebook.

An *external* cell is a locked cell of the instructor's notebook. It therefore belongs to the
edition, to its parts and variants, and to the copy that is stored with the grades. Students get its
code in a file, and in its place a *loader*, which runs that file. Grading never reads the file.

The file is named after a hash of its code. Several assignments can thus share a folder, and a
changed file is noticed. The notebook's metadata would not do, because a kernel cannot always read
its own notebook.

Left out: secrecy. Students can read the file.
"""

import re
from collections.abc import Iterator
from hashlib import sha256

from k8sedu.homework.assignment.notebook import Cell, Notebook, visible
from k8sedu.language import Words

FILE_STEM = r"checks-[0-9a-f]{12}"
LOADER = Words(
    "# This cell loads the checks. Run it, but do not change it.\n"
    "from k8sedu.homework import load_checks\n\n"
    'load_checks("{}", globals())',
    "# 这个单元加载检查。请运行它，但不要修改。\n"
    "from k8sedu.homework import load_checks\n\n"
    'load_checks("{}", globals(), language="zh")',
)
LOADER_CALL = re.compile(rf"""^load_checks\(\s*["']({FILE_STEM}\.py)["']""", re.MULTILINE)
"""Captures the name of the file that a loader runs."""


def name_file(code: str) -> str:
    r"""Return the name of the file with this code. Saving it in an editor keeps the name valid.

    >>> name_file("a = 1\nb = 2") == name_file("a = 1 \r\nb = 2\r\n")
    True
    """
    text = "\n".join(line.rstrip() for line in code.strip().splitlines())
    digest = sha256(text.encode()).hexdigest()
    return f"checks-{digest[:12]}.py"


def write_loader(cell: Cell, language: str) -> str:
    """Return the text that students see in place of an external cell."""
    return LOADER.in_(language).format(name_file(visible(cell)))


def list_loaders(cell: Cell) -> list[str]:
    """Return a cell's loader in each language; none if the cell is not external."""
    return [write_loader(cell, language) for language in ("en", "zh") if cell.is_external]


def find_loaded_file(source: str) -> str:
    """Return the name of the file that a student's cell loads, or an empty string."""
    call = LOADER_CALL.search(source)
    return call[1] if call else ""


def find_faults(cell: Cell) -> Iterator[str]:
    """Yield why a cell cannot be external, as the second half of a sentence."""
    if not cell.is_trusted or cell.purpose:
        yield "is external, expected that only for locked code other than setup"
        return
    try:
        compile(cell.source, cell.grade_id, "exec", dont_inherit=True)
    except SyntaxError as error:
        yield f"fails on line {error.lineno} ({error.msg}), expected plain Python without magics"


def build_files(notebook: Notebook) -> dict[str, bytes]:
    """Return the file of each external cell in an instructor's notebook, by its name."""
    sources = (visible(cell) for cell in notebook.cells if cell.is_external)
    return {name_file(source): f"{source}\n".encode() for source in sources}
