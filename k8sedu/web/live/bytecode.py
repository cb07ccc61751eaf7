"""Convert the modules of a page to bytecode, which halves the start time of Python.

Every release of Python has its own bytecode, so Pyodide compiles it, in Node.js. Without Node.js,
the modules remain source code, and a page starts more slowly.
"""

import ast
import io
import re
import shutil
import subprocess
import tempfile
import zipfile
from collections.abc import Iterator, Mapping
from importlib.resources import files
from pathlib import Path

from k8sedu.web.live.pyodide import PyodideError

DATE = (1980, 1, 1, 0, 0, 0)
TIMEOUT_S = 600
COMMENT = re.compile(
    rb'(?P<heading>(?:\)|\bclass \w+):\n +)"{3}(?P<docstring>(?:\\.|[^\\"]|"(?!""))*)"{3}(?=\n)'
    rb"|(?P<kept>\A(?:#[^\n]*\n|\n)+"
    rb"""|(?P<quote>"{3}|'{3}|"|')(?:\\.|[^\\])*?(?P=quote))"""
    rb"|[ \t]*#[^\n]*",
    re.DOTALL,
)
"""Matches the docstring of a function or a class, a comment, or what must be `kept`: the comments
that open a file, or any other string.
"""


def compile_modules(runtime: Mapping[str, bytes], modules: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the bytecode of the modules that laboratories load, by path: `json/decoder.pyc`.
    Return nothing if Node.js cannot run Pyodide.

    Args:
        runtime: the files of Pyodide.
        modules: the modules that laboratories import in addition to the standard library, by path.

    Raises:
        PyodideError: the computer is too busy. Without bytecode, each page would start slowly.
    """
    node = shutil.which("node")
    if node is None:
        return {}
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        script = (files("k8sedu.web.live") / "compile.mjs").read_bytes()
        inputs = {**runtime, "compile.mjs": script, "modules.zip": pack_archive(modules)}
        for file, data in inputs.items():
            (folder / file).write_bytes(data)
        try:
            subprocess.run(
                [node, "compile.mjs"],
                cwd=folder,
                capture_output=True,
                check=True,
                timeout=TIMEOUT_S,
            )
        except subprocess.TimeoutExpired:
            raise PyodideError(
                f"Node.js took more than {TIMEOUT_S} s to compile Python for the page; try again"
                " when the computer is less busy"
            ) from None
        except subprocess.SubprocessError:  # an old Node.js
            return {}
        return unpack_archive((folder / "bytecode.zip").read_bytes())


def substitute_bytecode(
    modules: Mapping[str, bytes], bytecode: Mapping[str, bytes]
) -> dict[str, bytes]:
    """Replace each module with its bytecode, if there is any.

    >>> substitute_bytecode({"a.py": b"1", "b.py": b"2"}, {"b.pyc": b"code"})
    {'a.py': b'1', 'b.pyc': b'code'}
    """
    return {
        f"{name}c" if f"{name}c" in bytecode else name: bytecode.get(f"{name}c", data)
        for name, data in modules.items()
    }


def strip_comments(modules: Mapping[str, bytes]) -> dict[str, bytes]:
    r"""Remove the comments from source files, and the docstrings of functions and classes. Line
    numbers and opening notices stay.

    >>> strip_comments({"a.py": b"# License\nsign = '#'  # why\n"})
    {'a.py': b"# License\nsign = '#'\n"}
    """
    return {
        name: COMMENT.sub(_replace_comment, data) if name.endswith(".py") else data
        for name, data in modules.items()
    }


def _replace_comment(match: re.Match[bytes]) -> bytes:
    if match["heading"]:
        # An empty text remains, because a function may have no other statement.
        return match["heading"] + b'""' + b"\n" * match["docstring"].count(b"\n")
    return match["kept"] or b""


def strip_source_notes(name: str, source: bytes) -> bytes:
    r'''Remove what only a reader of the source sees: the comments, and the descriptions of the
    module and of its constants and fields. Line numbers stay, and so do the docstrings of packages,
    functions and classes, which `help` and some captions show.

    >>> source = b'"""A log."""\nSIZE = 3  # why\n"""Entries."""\nclass Log:\n    """Kept."""\n'
    >>> strip_source_notes("k8sedu/log.py", source)
    b'\nSIZE = 3\n\nclass Log:\n    """Kept."""\n'
    '''
    if not re.fullmatch(r"k8sedu/.*(?<!/__init__)\.py", name):
        return source
    lines = source.splitlines(keepends=True)
    for note in _find_notes(ast.parse(source)):
        for number in range(note.lineno - 1, note.end_lineno or note.lineno):
            lines[number] = b"\n"
    return COMMENT.sub(_keep_strings, b"".join(lines))


def _find_notes(owner: ast.Module | ast.ClassDef) -> Iterator[ast.Expr]:
    is_class = isinstance(owner, ast.ClassDef)
    for statement in owner.body[1:] if is_class else owner.body:
        match statement:
            case ast.Expr(ast.Constant(str())):
                yield statement
            case ast.ClassDef():
                yield from _find_notes(statement)


def _keep_strings(match: re.Match[bytes]) -> bytes:
    return match[0] if match["heading"] or match["kept"] else b""


def pack_archive(contents: Mapping[str, bytes]) -> bytes:
    """Return the files as an archive. The same files always give the same bytes."""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as zip_file:
        # Files of one type compress better side by side.
        for name in sorted(contents, key=lambda name: name.rpartition(".")[2]):
            zip_file.writestr(zipfile.ZipInfo(name, DATE), contents[name])
    return buffer.getvalue()


def unpack_archive(data: bytes) -> dict[str, bytes]:
    """Return the files of an archive, by path."""
    with zipfile.ZipFile(io.BytesIO(data)) as zip_file:
        return {name: zip_file.read(name) for name in zip_file.namelist()}
