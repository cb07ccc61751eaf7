"""ESLint and TypeScript check the player's modules, except those in `tests/js/unchecked.json`."""

import json
import re
import subprocess
from pathlib import Path

import pytest
from support.needs import path_of

ROOT = Path(__file__).parents[2]
SETTINGS = ROOT / "tests/js"
UNCHECKED = json.loads((SETTINGS / "unchecked.json").read_text(encoding="utf-8"))


def run(tool: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [path_of("node"), Path(path_of("js-tools"), tool), *arguments],
        cwd=ROOT,
        capture_output=True,
        encoding="utf-8",
        check=False,
    )


@pytest.mark.needs("node", "js-tools")
def test_eslint_finds_nothing() -> None:
    """The modules and the JavaScript of the tests follow `tests/js/eslint.config.js`."""
    settings = ("--config", "tests/js/eslint.config.js", "--max-warnings", "0")
    folders = (
        "k8sedu/stage/js",
        "k8sedu/course/reader",
        "k8sedu/course/first_screen",
        "k8sedu/markup",
        "k8sedu/homework/sandbox/webassembly",
        "k8sedu/slides/columns.js",
        "k8sedu/slides/fit.js",
        "k8sedu/slides/live",
        "k8sedu/slides/sentences.js",
        "k8sedu/slides/split.js",
        "k8sedu/slides/steps.js",
        "tests/js",
    )
    result = run("eslint/bin/eslint.js", *settings, *folders)
    assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.needs("node", "js-tools")
def test_the_types_agree() -> None:
    """TypeScript also reads the unchecked modules, because the others import them. Only errors
    outside these count.
    """
    result = run("typescript/bin/tsc", "--project", "tests/js", "--checkJs", "--pretty", "false")
    errors = re.findall(r"^\S.*", result.stdout, flags=re.MULTILINE)
    assert not result.stderr
    assert [error for error in errors if error.partition("(")[0] not in UNCHECKED] == []


def test_the_list_of_unchecked_modules_is_current() -> None:
    """A module that is deleted leaves the list."""
    assert [name for name in UNCHECKED if not (ROOT / name).exists()] == []


def test_the_tools_are_pinned_without_a_registry() -> None:
    """The lock file has the version and hash of each tool, and works with any registry."""
    wanted = json.loads((SETTINGS / "package.json").read_text(encoding="utf-8"))["devDependencies"]
    locked = json.loads((SETTINGS / "package-lock.json").read_text(encoding="utf-8"))["packages"]
    assert {name: locked[f"node_modules/{name}"]["version"] for name in wanted} == wanted
    assert all("integrity" in row and "resolved" not in row for key, row in locked.items() if key)
