import ast
import shutil
import subprocess
from pathlib import Path

import pytest

from k8sedu.stage.browser.source import strip_script_comments
from k8sedu.web.live.bundle import sources
from k8sedu.web.live.bytecode import (
    compile_modules,
    pack_archive,
    strip_comments,
    strip_source_notes,
    unpack_archive,
)
from k8sedu.web.live.pyodide import PyodideError, pyodide


def dump_without_docstrings(tree: ast.Module) -> str:
    """Return a syntax tree as a text, in which each string that is a whole statement is empty."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Expr) and isinstance(getattr(node.value, "value", None), str):
            node.value = ast.Constant("")
    return ast.dump(tree)


def test_without_node_modules_stay_source(monkeypatch: pytest.MonkeyPatch) -> None:
    """Then the page starts more slowly, and has the same functions."""
    monkeypatch.setattr(shutil, "which", lambda _: None)
    assert compile_modules({}, {"a.py": b"1"}) == {}


def test_a_node_that_cannot_run_pyodide_leaves_source(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If an old Node.js fails, the site is built without bytecode."""
    node = tmp_path / "node"
    node.write_text("#!/bin/sh\nexit 1\n", encoding="utf-8")
    node.chmod(0o755)
    monkeypatch.setattr(shutil, "which", lambda _: str(node))
    assert compile_modules({}, {"a.py": b"1"}) == {}


def test_a_busy_computer_gets_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise, a site would keep Python without bytecode, and each page would start slowly."""

    def run(*_: object, timeout: float, **__: object) -> None:
        raise subprocess.TimeoutExpired("node", timeout)

    monkeypatch.setattr(shutil, "which", lambda _: "node")
    monkeypatch.setattr(subprocess, "run", run)
    with pytest.raises(PyodideError, match="took more than 600 s"):
        compile_modules({}, {})


def test_an_archive_gives_back_its_files() -> None:
    """The same files always give the same bytes."""
    found = {"k8sedu/raft/algorithm/log.py": b"1", "numpy/core.so": b"\0"}
    assert unpack_archive(pack_archive(found)) == found
    assert pack_archive(found) == pack_archive(dict(found))


@pytest.mark.needs("npm")
@pytest.mark.nightly
def test_the_standard_library_means_the_same_without_comments() -> None:
    """Each module that this Python can parse has the same syntax tree, except for docstrings."""
    library = unpack_archive(pyodide()["python_stdlib.zip"])
    compared = 0
    for name, shorter in strip_comments(library).items():
        assert shorter.count(b"\n") == library[name].count(b"\n"), name
        try:
            tree = ast.parse(library[name])
        except SyntaxError:
            continue
        assert dump_without_docstrings(ast.parse(shorter)) == dump_without_docstrings(tree), name
        compared += 1
    assert compared > 0.9 * len(library)


def list_statements(source: bytes) -> list[tuple[int, str, str | None]]:
    """Return the line and kind of each statement that has an effect, with its docstring."""
    return [
        (node.lineno, type(node).__name__, ast.get_docstring(node) if is_definition else None)
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.stmt)
        and not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant))
        for is_definition in [isinstance(node, ast.FunctionDef | ast.ClassDef)]
    ]


def test_our_modules_keep_their_statements_and_help_without_notes() -> None:
    """The example protocols take their captions from their docstrings."""
    modules = {name: data for name, data in sources(()) if name.startswith("k8sedu/protocol/ex")}
    assert len(modules) > 3
    for name, source in modules.items():
        shorter = strip_source_notes(name, source)
        assert list_statements(shorter) == list_statements(source), name
        assert len(shorter) < len(source) or name.endswith("__init__.py"), name


def test_scripts_lose_their_comments_only_once() -> None:
    """So a page that is saved from a live page has the same script as any other."""
    scripts = [data.decode() for name, data in sources(()) if name.endswith(".js")]
    assert scripts
    for script in map(strip_script_comments, scripts):
        assert strip_script_comments(script) == script
