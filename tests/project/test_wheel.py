"""The wheel is complete. All other tests run in the checkout, where no file can be missing."""

import zipfile
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


def package_files() -> set[str]:
    """Return the files in the package's folder, without caches and hidden files."""
    paths = (path.relative_to(ROOT) for path in (ROOT / "k8sedu").rglob("*") if path.is_file())
    return {
        path.as_posix()
        for path in paths
        if not any(part == "__pycache__" or part.startswith(".") for part in path.parts)
    }


def test_the_wheel_has_every_file_of_the_package(tmp_path: Path) -> None:
    """Hatchling leaves out what `.gitignore` matches, so a new pattern could drop a data file."""
    wheel = pytest.importorskip("hatchling.builders.wheel", reason="hatchling is not installed")
    expected = package_files()
    (built,) = wheel.WheelBuilder(str(ROOT)).build(directory=str(tmp_path), versions=["standard"])
    with zipfile.ZipFile(built) as archive:
        packed = set(archive.namelist())
    assert "k8sedu/course/practice/startup/start.bash" in expected
    assert sorted(expected - packed) == []
    lessons = {f"k8sedu/notebooks/{path.name}" for path in (ROOT / "notebooks").glob("*.ipynb")}
    assert {"k8sedu/notebooks/homework.zip", *lessons} <= packed
