"""The tests of the pictures catch bugs that are planted in the views, one at a time."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from support.planted_bugs import BUGS

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize("name", BUGS)
def test_a_bug_still_has_its_place(name):
    """After a view has changed, its planted bug has to change, too."""
    bug = BUGS[name]
    assert (ROOT / bug.path).read_text("utf-8").count(bug.right) == 1
    path, _, test = bug.caught_by.partition("::")
    assert f"def {test.partition('[')[0]}(" in (ROOT / path).read_text("utf-8")


@pytest.mark.nightly
@pytest.mark.parametrize("name", BUGS)
def test_a_planted_bug_is_caught(name, tmp_path):
    """With the bug in a copy of the package, an assertion of its test fails."""
    bug = BUGS[name]
    for folder in ("k8sedu", "tests", "notebooks"):
        shutil.copytree(ROOT / folder, tmp_path / folder)
    shutil.copy(ROOT / "pyproject.toml", tmp_path)
    source = tmp_path / bug.path
    source.write_text(source.read_text("utf-8").replace(bug.right, bug.wrong), "utf-8")
    result = subprocess.run(
        [sys.executable, "-m", "pytest", "-x", "-q", "--tb=short", "-m", "", bug.caught_by],
        cwd=tmp_path,
        env={**os.environ, "PYTHONPATH": str(tmp_path)},
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    assert result.returncode == pytest.ExitCode.TESTS_FAILED, result.stdout[-2_000:]
    assert "AssertionError" in result.stdout or "E   assert" in result.stdout, result.stdout[
        -2_000:
    ]
