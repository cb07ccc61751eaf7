"""Tests for names that load on first use."""

import ast
import importlib
import py_compile
import subprocess
import sys
import zipfile
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType

import pytest

import k8sedu
from k8sedu.loading.lazy import public_names

ROOT = Path(k8sedu.__file__).parent
FILES = {
    "__init__": """
from typing import TYPE_CHECKING
from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from lazyroom import views as views
    from lazyroom.lab import lab as lab
    from lazyroom.views import Drawing as Drawing
    from lazyroom.views import draw as draw
    from lazyroom.views import other as other

attach(__name__)
""",
    "views": "class Drawing: pass\ndef draw(): return 'drawn'\ndef other(): return 'from views'",
    "lab": "def lab(): return 'live'",
    "other": "def other(): return 'from other'",
}


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Return a folder with a small package whose names are lazy."""
    (tmp_path / "lazyroom").mkdir()
    for name, text in FILES.items():
        (tmp_path / "lazyroom" / f"{name}.py").write_text(text)
    return tmp_path


@pytest.fixture
def package(folder: Path, monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    """Return the small package, newly imported."""
    monkeypatch.syspath_prepend(str(folder))
    for name in [name for name in sys.modules if name.startswith("lazyroom")]:
        monkeypatch.delitem(sys.modules, name)
    return importlib.import_module("lazyroom")


def test_a_name_loads_its_module_on_first_use(package: ModuleType) -> None:
    """A module is imported only when one of its names is used."""
    assert "lazyroom.views" not in sys.modules
    assert package.draw() == "drawn"
    assert package.views is sys.modules["lazyroom.views"]


def test_a_function_outranks_its_module(package: ModuleType) -> None:
    """`raft.lab(...)` is the function, even after the module with this name was imported."""
    importlib.import_module("lazyroom.lab")
    assert package.lab() == "live"
    importlib.import_module("lazyroom.other")
    assert package.other() == "from views"


def test_lazy_names_are_listed(package: ModuleType) -> None:
    """Completion in a notebook shows names that are not loaded yet; `import *` imports them."""
    assert {"Drawing", "draw", "lab", "views"} <= set(dir(package))
    assert public_names(package) == ["Drawing", "draw", "lab", "other", "views"]
    names: dict[str, object] = {}
    exec("from lazyroom import *", names)
    assert set(public_names(package)) <= set(names)


def test_an_unknown_name_is_an_attribute_error(package: ModuleType) -> None:
    """A misspelt name raises Python's usual error."""
    with pytest.raises(AttributeError, match="no attribute 'vews'"):
        _ = package.vews


def run_from_zip(folder: Path, code: str, *, as_source: str) -> str:
    """Return what code prints if the package is in a zip file, as bytecode but for one file."""
    with zipfile.ZipFile(folder / "room.zip", "w") as archive:
        for file in (folder / "lazyroom").glob("*.py"):
            py_compile.compile(str(file), f"{file}c", doraise=True)
            shipped = file if file.name == as_source else file.with_suffix(".pyc")
            archive.write(shipped, f"lazyroom/{shipped.name}")
    start = f"import sys; sys.path.insert(0, {str(folder / 'room.zip')!r}); import lazyroom as room"
    command = [sys.executable, "-c", f"{start}; {code}"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    return result.stdout + result.stderr


def test_only_the_table_of_contents_needs_its_source(folder: Path) -> None:
    """A package works as a live page ships it, and does not list what its modules import."""
    (folder / "lazyroom" / "views.py").write_text("from json import loads\n" + FILES["views"])
    code = "print(room.lab(), room.draw(), *(n for n in dir(room.views) if n[0] != '_'))"
    assert run_from_zip(folder, code, as_source="__init__.py") == "live drawn Drawing draw other\n"


def test_a_missing_source_is_named(folder: Path) -> None:
    """Without its source, a package says so instead of appearing empty."""
    assert "expected its __init__.py" in run_from_zip(folder, "room.lab", as_source="")


def _blocks() -> Iterator[tuple[str, list[tuple[str, str]]]]:
    """Return each lazy package of the project, with the module and name of each import in its
    block.
    """
    for file in sorted(ROOT.rglob("__init__.py")):
        tree = ast.parse(file.read_text(encoding="utf-8"))
        block = next((node for node in tree.body if isinstance(node, ast.If)), None)
        if block is not None and "attach(__name__" in file.read_text(encoding="utf-8"):
            imports = [node for node in block.body if isinstance(node, ast.ImportFrom)]
            names = [
                (str(node.module), alias.name)
                for node in imports
                for alias in node.names
                if alias.asname != f"_{alias.name}"
            ]
            yield ".".join(["k8sedu", *file.parent.relative_to(ROOT).parts]), names


@pytest.mark.parametrize(("package", "names"), [*_blocks()])
def test_a_name_is_what_type_checkers_say(package: str, names: list[tuple[str, str]]) -> None:
    """Every public name of the project is the object that its block imports, and is in
    `__all__`.
    """
    module = importlib.import_module(package)
    assert {name for _, name in names} <= set(public_names(module))
    for source, name in names:
        expected = (
            importlib.import_module(f"{package}.{name}")
            if source == package
            else getattr(__import__(source, fromlist=[name]), name)
        )
        assert getattr(module, name) is expected, name


def test_a_module_can_be_offered_under_another_name() -> None:
    """An assignment in the block makes a name public; the private name that it reads is not."""
    raft = importlib.import_module("k8sedu.raft")
    assert raft.paper is importlib.import_module("k8sedu.raft.papers.figures")
    assert "paper" in public_names(raft)
    assert not hasattr(raft, "_figures")
