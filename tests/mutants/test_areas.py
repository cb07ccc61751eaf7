"""The areas name code and tests that exist, so a rename cannot silently shrink an area."""

import ast
import fnmatch
from collections.abc import Iterator
from pathlib import Path

import pytest

from mutants.areas import AREAS, Area

ROOT = Path(__file__).parents[2]

pytestmark = pytest.mark.parametrize("area", AREAS.values(), ids=list(AREAS))


def _list_functions(path: Path) -> Iterator[str]:
    """Yield the functions of a file, and its methods as `Class.method`."""
    for node in ast.parse(path.read_text("utf-8")).body:
        if isinstance(node, ast.FunctionDef):
            yield node.name
        elif isinstance(node, ast.ClassDef):
            methods = [member for member in node.body if isinstance(member, ast.FunctionDef)]
            yield from (f"{node.name}.{method.name}" for method in methods)


def _list_test_files(area: Area) -> Iterator[Path]:
    """Yield the Python files that an area passes to pytest, also those in folders."""
    for argument in area.tests:
        if argument.startswith(("tests/", "k8sedu/")):
            path = ROOT / argument
            yield from path.rglob("*.py") if path.is_dir() else [path]


def test_every_pattern_matches_a_function(area: Area) -> None:
    """A pattern without a match would give no mutants and no error."""
    for source in area.sources:
        file_pattern, _, function_pattern = source.partition("::")
        paths = (ROOT / "k8sedu").glob(file_pattern)
        names = (name for path in paths for name in _list_functions(path))
        assert any(fnmatch.fnmatchcase(name, function_pattern) for name in names), source


def test_every_test_path_exists(area: Area) -> None:
    """This includes the ignored paths, which pytest does not check."""
    for argument in area.tests:
        flag, _, path = argument.rpartition("=")
        if flag == "--ignore-glob":
            assert fnmatch.filter(map(str, _list_test_files(area)), path), argument
        elif "/" in path:
            assert (ROOT / path).exists(), argument
