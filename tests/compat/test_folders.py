"""A guard against stored data that no test opens."""

import importlib

from compat.stored import FOLDERS, HERE, RELEASES, REQUESTED, name_of


def test_a_test_opens_every_folder() -> None:
    """A folder counts if a test runs once for each of some files in it, or if a stored program of
    the same release names it.
    """
    for file in HERE.glob("test_*.py"):
        importlib.import_module(f"compat.{file.stem}")
    opened = {folder for path in REQUESTED for folder in (path, *path.parents)}
    programs = "".join(
        file.read_text(encoding="utf-8") for file in RELEASES[-1].glob("programs/*.py")
    )
    opened |= {folder for folder in RELEASES[-1].iterdir() if folder.name in programs}
    folders = {path for release in FOLDERS for path in release.iterdir() if path.is_dir()}
    unopened = sorted(map(name_of, folders - opened))
    assert not unopened, f"no test opens {unopened}"
