"""Tests that every released edition of the course's assignments is still in the package."""

import hashlib
import io
import runpy
import zipfile
from pathlib import Path

import pytest

from compat.stored import read_digests
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.submissions import sources
from k8sedu.homework.submissions.owners import Owner

ROOT = Path(__file__).parents[2]
RELEASES = sorted(folder.name for folder in Path(__file__).parent.glob("[0-9]*"))


@pytest.fixture(scope="module")
def packaged() -> set[str]:
    """Return the SHA-256 of each file in the wheel's archive of assignments."""
    content = runpy.run_path(str(ROOT / "hatch_build.py"))["packed"](ROOT / "notebooks/homework")
    with zipfile.ZipFile(io.BytesIO(content)) as archive:
        return {hashlib.sha256(archive.read(name)).hexdigest() for name in archive.namelist()}


@pytest.mark.parametrize("release", RELEASES)
def test_every_released_edition_is_packaged(release: str, packaged: set[str]) -> None:
    """A class in the middle of its term needs the very bytes that it was released from."""
    lost = [file for file, digest in read_digests(release).items() if digest not in packaged]
    assert not lost, f"copy the released {lost} into notebooks/homework/earlier/{release}/"


@pytest.mark.parametrize("release", RELEASES)
def test_every_released_edition_is_found(release: str) -> None:
    """The edition in a student's notebook leads to an assignment that still loads."""
    editions = {file: digest[:12] for file, digest in read_digests(release).items()}
    notebooks = [file for file in editions if file.endswith(".ipynb")]
    assert notebooks
    for file in notebooks:
        owner = Owner("ada", 7, Path(file).stem, editions[file])
        assert load(sources.find_for_owners([owner])).edition == owner.edition, file
