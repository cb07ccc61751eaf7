"""Tests for the packages that an assignment needs on another machine."""

import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.mini_assignment import SECRET, write

from k8sedu.cli import main
from k8sedu.homework.reports.autograder import list_required_packages


def test_the_autograder_installs_what_is_imported(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Packages have their names on PyPI, own modules are followed, and no name is guessed."""
    monkeypatch.chdir(tmp_path)
    Path("course.secret").write_bytes(SECRET)
    Path("tools.py").write_text("from dateutil.parser import parse\n", encoding="utf-8")
    write(
        (
            "def half(size):",
            "%matplotlib inline\ndef half(size):\n    import os, tools, yaml, nowhere",
        )
    )
    result = CliRunner().invoke(main, ["homework", "export", "gradescope-autograder", "mini.ipynb"])
    assert "imports nowhere, which the autograder will not install" in result.stderr
    with zipfile.ZipFile("autograder.zip") as archive:
        lines = archive.read("requirements.txt").decode().splitlines()
    assert lines == [*list_required_packages(), "PyYAML", "python-dateutil"]
