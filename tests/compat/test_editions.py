"""Tests that the class of an earlier release is recognized, and that its release can be found."""

import hashlib
import json
import re
import subprocess

import pytest

from compat.stored import HERE, RELEASES, read_digests
from k8sedu.homework.assignment.assignment import load, sent_given
from k8sedu.homework.assignment.released_by import (
    UNVERSIONED,
    is_this_release,
    list_unversioned_editions,
)
from k8sedu.homework.submissions import sources
from k8sedu.own_releases import COMMITS, find_commit, rank_release

ROOT = HERE.parents[1]
QUESTIONS = json.loads((HERE / UNVERSIONED / "questions.json").read_text(encoding="utf-8"))
"""Each assignment of that release → its points, and a hash of the parameters for three seeds."""


def test_each_shipped_edition_names_its_last_release() -> None:
    """Several releases may have shipped the same edition."""
    expected = {
        digest[:12]: folder.name
        for folder in RELEASES
        if rank_release(folder.name) <= rank_release(UNVERSIONED)
        for file, digest in read_digests(folder.name).items()
        if file.endswith(".ipynb")
    }
    assert list_unversioned_editions() == expected


@pytest.mark.parametrize("assignment", QUESTIONS)
def test_a_class_without_a_kept_notebook_keeps_its_questions(assignment: str) -> None:
    """`grade --upgrade` grades such a class with today's edition (`has_current_questions`)."""
    name, language = assignment.split()
    edition = load(sources.find(name, language=language))
    points = [f"{cell.grade_id}={cell.points:g}" for cell in edition.notebook.cells if cell.grade]
    given = [sent_given(edition.namespace(student="ada", seed=seed)) for seed in (1, 2, 3)]
    digest = hashlib.sha256(json.dumps(given, sort_keys=True).encode()).hexdigest()[:16]
    assert " ".join([*points, digest]) == QUESTIONS[assignment]


def test_every_earlier_release_has_its_commit() -> None:
    """Without it, `grade` cannot say how to install the release of a class."""
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    versions = {*re.findall(r"^## (\d+\.\d+\.\d+)", changelog, re.MULTILINE)}
    versions |= {folder.name for folder in RELEASES}
    assert UNVERSIONED in versions
    missing = [name for name in versions if not (is_this_release(name) or find_commit(name))]
    assert not missing, f"add {missing} to COMMITS in k8sedu/own_releases.py"


@pytest.mark.needs("history")
@pytest.mark.parametrize(("release", "commit"), COMMITS.items())
def test_a_commit_has_its_release(release: str, commit: str) -> None:
    """It also has the assignments that the release shipped."""

    def show(path: str) -> bytes:
        return subprocess.check_output(["git", "show", f"{commit}:{path}"], cwd=ROOT)

    assert f'__version__ = "{release}"'.encode() in show("k8sedu/__init__.py")
    if (HERE / release / "editions.txt").is_file():
        for file, digest in read_digests(release).items():
            assert hashlib.sha256(show(f"notebooks/homework/{file}")).hexdigest() == digest, file
