"""Tests for the repository itself: a checkout is the same on Linux, macOS and Windows."""

import re
import subprocess
from collections import Counter
from pathlib import Path, PurePosixPath

import pytest
import yaml

ROOT = Path(__file__).parents[2]
ILLEGAL = re.compile(
    r"""[<>:"\\|?*\x00-\x1f]|[. ](/|$)|(^|/)(con|prn|aux|nul|com\d|lpt\d)([./]|$)""", re.IGNORECASE
)
"""Matches a path that Windows cannot create."""
LONGEST_PATH = 160
"""Windows allows 260 characters by default; the rest is for the folder of the checkout."""

pytestmark = pytest.mark.needs("git")


def git(*words: str) -> list[str]:
    """Return the records that a git command prints."""
    done = subprocess.run(["git", *words, "-z"], cwd=ROOT, capture_output=True, check=True)
    return done.stdout.decode().split("\0")[:-1]


def test_every_system_can_create_every_file() -> None:
    """No name is illegal or too long on Windows, and no two names differ only in case."""
    assert all(map(ILLEGAL.search, ["a:b", "docs/aux.md", "a./b", "what?"]))
    files = git("ls-files")
    assert [name for name in files if ILLEGAL.search(name) or len(name) > LONGEST_PATH] == []
    paths = {*files, *(str(folder) for name in files for folder in PurePosixPath(name).parents)}
    counts = Counter(path.casefold() for path in paths)
    assert [path for path, count in counts.items() if count > 1] == []


def test_no_file_is_a_symbolic_link() -> None:
    """On Windows, git would write a text file instead."""
    assert [line for line in git("ls-files", "--stage") if line.startswith("120000")] == []


def test_no_checkout_changes_a_line_end() -> None:
    """Whatever core.autocrlf says, a file is either left alone, or has LF and keeps it."""
    for line in git("ls-files", "--eol"):
        stored, _, attributes = line.partition("\t")[0].split(maxsplit=2)
        keeps_lf = "eol=lf" in attributes and stored in {"i/lf", "i/none", "i/-text", "i/"}
        assert keeps_lf or attributes.strip() == "attr/-text", line


def test_the_workflow_names_tests_that_exist() -> None:
    """A renamed test file does not break the workflow unnoticed."""
    text = (ROOT / ".github" / "workflows" / "tests.yml").read_text(encoding="utf-8")
    paths = re.findall(r"tests/\S+", yaml.safe_load(text)["jobs"]["core"]["steps"][-1]["run"])
    assert "tests/raft" in paths
    assert [path for path in paths if not (ROOT / path).exists()] == []
