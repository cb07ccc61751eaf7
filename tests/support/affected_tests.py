"""Choose the tests that a change touches: `make quick`.

    python tests/support/affected_tests.py [REVISION]

prints one path per line, for the files that differ from a revision, by default the last commit. The
choice goes by names, direct imports and the tables of verbs, so it can miss a test; `.ci/run` does
not choose.
"""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path

IMPORTERS = 12
"""At most this many test files are chosen as importers of a changed file, or as its neighbors."""
NAMED_MODULE = re.compile(r'"(k8sedu(?:\.\w+)+)')
"""A table of verbs names its modules in strings, so no test imports them."""
VERB_USE = re.compile(r"\bverbs_of\b|\.(plot|to_dataframe|to_networkx)\(|run\.(play|lab|fork)\(")


def changed(root: Path, revision: str) -> list[Path]:
    """Return the files that differ from a revision, including new and deleted ones."""
    names = _git(root, "diff", "--name-only", "-z", revision, "--")
    names += _git(root, "ls-files", "--others", "--exclude-standard", "-z")
    return sorted({Path(name) for name in names.split("\0") if name})


def _git(root: Path, *words: str) -> str:
    done = subprocess.run(["git", *words], cwd=root, capture_output=True, check=False)
    if done.returncode:
        raise SystemExit(done.stderr.decode().strip())
    return done.stdout.decode()


def touched(root: Path, files: Collection[Path]) -> list[Path]:
    """Return the test files, and the modules with doctests, that belong to these files."""
    tests = read_tests(root)
    chosen = {path for file in files for path in choose_tests(file, tests)}
    for table in root.glob("k8sedu/**/verbs.py"):
        if any(_is_behind(table, root / file, root) for file in files):
            chosen.update(_verb_tests(table.relative_to(root), tests))
    return sorted(path for path in chosen if (root / path).exists())


def read_tests(root: Path) -> dict[Path, str]:
    """Return the text of each test file."""
    return {
        path.relative_to(root): path.read_text(encoding="utf-8")
        for path in sorted((root / "tests").rglob("test_*.py"))
    }


def choose_tests(file: Path, tests: dict[Path, str]) -> Iterator[Path]:
    """Yield what to run for one file. Every file of the package has some tests."""
    if file.match("test_*.py") and file.parts[0] == "tests":
        yield file
    elif file.parent == Path("k8sedu/course/sources"):
        yield Path(f"tests/lessons/test_{file.stem}.py")
        yield Path("tests/documentation/test_terms.py")
        yield Path("tests/documentation/test_lesson_texts.py")
    elif file.parent == Path("k8sedu/course/sources/reference"):
        yield Path("tests/course/test_reference_pages.py")
    elif file.name == "conftest.py":
        yield from [test for test in tests if test.parent == file.parent] or _neighbors(file, tests)
    elif file.suffix == ".py" and file.parts[0] == "k8sedu":
        yield file
        yield from _namesakes(file, tests) or _neighbors(file, tests)
        yield from _importers(file, tests)
    elif file.suffix == ".py" and file.parts[0] == "tests":
        yield from _importers(file, tests) or _neighbors(file, tests)
    elif readers := [test for test, text in tests.items() if file.name in text]:
        yield from _nearest(file, readers)
    elif file.parts[0] in ("k8sedu", "tests"):
        yield from _neighbors(file, tests)


def _is_behind(table: Path, file: Path, root: Path) -> bool:
    """Return whether a file is a table of verbs, or belongs to a module that the table names."""
    names = NAMED_MODULE.findall(table.read_text(encoding="utf-8"))
    # A view draws with the other modules of its `views` folder.
    packages = ["".join(name.partition(".views")[:2]) for name in names if ".verbs" not in name]
    folders = [root.joinpath(*package.split(".")) for package in packages]
    return file == table or any(map(file.with_suffix("").is_relative_to, folders))


def _verb_tests(table: Path, tests: dict[Path, str]) -> Iterator[Path]:
    """Yield the tests that use the verbs of a table's system, or go through every system."""
    system = re.compile(rf"\b({table.parent.name}|SUBJECTS|verbs_of)\b")
    for test, text in tests.items():
        if VERB_USE.search(text) and system.search(text):
            yield test


def _mirror(file: Path) -> Path:
    """Return the folder of tests that corresponds to the folder of a file."""
    if file.parent == Path("k8sedu"):
        return Path("tests/package")
    return Path("tests", *file.parts[1:-1])


def _namesakes(module: Path, tests: Iterable[Path]) -> list[Path]:
    """Return the tests that are named after a module."""
    folder = _mirror(module).parts
    beside = [test for test in tests if test.parts[:-1] == folder]
    return [test for test in beside if f"{test.stem}_".startswith(f"test_{module.stem}_")]


def _neighbors(file: Path, tests: Collection[Path]) -> list[Path]:
    """Return tests of the nearest folder that has any: its own, or else those of its subfolders."""
    mirror = _mirror(file)
    for folder in (mirror, *mirror.parents):
        depth = len(folder.parts)
        below = [test for test in tests if test.parts[:depth] == folder.parts]
        if below:
            return _nearest(file, [test for test in below if test.parent == folder] or below)
    return []


def _importers(module: Path, tests: dict[Path, str]) -> list[Path]:
    """Return the nearest tests that import a module."""
    parts = [part for part in module.with_suffix("").parts if part not in ("tests", "__init__")]
    *package, name = map(re.escape, parts)
    prefix = r"\.".join(package)
    pattern = re.compile(rf"(from|import) {prefix}\.?{name}\b|from {prefix} import .*\b{name}\b")
    return _nearest(module, [test for test, text in tests.items() if pattern.search(text)])


def _nearest(file: Path, tests: list[Path]) -> list[Path]:
    """Return the tests whose paths share the most words with that of a file."""
    words = _words(file)
    return sorted(tests, key=lambda test: -len(_words(test) & words))[:IMPORTERS]


def _words(path: Path) -> set[str]:
    return set(re.findall(r"[a-z0-9]+", path.as_posix()))


if __name__ == "__main__":
    ROOT = Path(__file__).parents[2]
    for path in touched(ROOT, changed(ROOT, sys.argv[1] if sys.argv[1:] else "HEAD")):
        sys.stdout.write(f"{path.as_posix()}\n")
