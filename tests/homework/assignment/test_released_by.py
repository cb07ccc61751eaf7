"""A student's `check` names the class's release if another one is installed."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

import k8sedu
from k8sedu.cli import main
from k8sedu.homework import check, earned
from k8sedu.homework.assignment import released_by

CORE_OF_0_8_0 = next(
    line.split()[0]
    for line in Path(released_by.__file__).with_name("editions.txt").read_text("utf-8").splitlines()
    if line.endswith(" 0.8.0 core")
)
TEXT = """# TITLE
```python q1
answer = 2
```
```python q1-tests 4 points
check("two", lambda: answer, 2)
```
"""


def run_checks(capsys):
    """Return what the two checks of a question print."""
    check("one", lambda: 1, 1)
    check("two", lambda: 2, 2)
    assert earned("q1", 2) == 2
    output = capsys.readouterr()
    assert not output.err
    return output.out


@pytest.mark.parametrize(
    ("pin", "release"),
    [("0.9.0", "0.9.0"), ("0.8.0", "0.8.0 or 0.9.0"), ("0.7.0", "0.8.0 or 0.9.0")],
)
def test_the_call_names_only_releases_that_could_write_it(pin, release, capsys):
    """A notebook of 0.9.0 may name an older version, and 0.7.0 had no such call."""
    assert run_checks(capsys) == ""
    k8sedu.set_defaults(pin)
    assert run_checks(capsys).count(f"Your class uses k8sedu {release}, but you have") == 1


@pytest.mark.parametrize(
    ("metadata", "release"),
    [
        ({"edition": "abc", "release": "7.1.0"}, "7.1.0"),
        ({"edition": "abc", "release": f"{k8sedu.__version__.rpartition('.')[0]}.99"}, ""),
        ({"edition": CORE_OF_0_8_0}, "0.8.0"),
        ({"edition": "abc"}, "0.9.0"),
        ({"edition": "abc", "release": "\x1b[2J"}, "0.9.0"),
    ],
)
def test_the_file_of_a_running_notebook_decides(metadata, release, tmp_path, monkeypatch, capsys):
    """It knows more than the call, and a patch release is no other release."""
    path = tmp_path / "own.ipynb"
    data = {"cells": [], "metadata": {"k8sedu": {"homework": metadata}}, "nbformat": 4}
    path.write_text(json.dumps(data), encoding="utf-8")
    monkeypatch.setattr(released_by, "find_user_names", lambda: {"__session__": str(path)})
    k8sedu.set_defaults("0.7.0")
    assert run_checks(capsys).partition(",")[0] == (release and f"Your class uses k8sedu {release}")


@pytest.mark.parametrize(
    ("title", "opening"), [("Two", "Your class uses k8sedu"), ("二", "你的班级使用 k8sedu")]
)
def test_the_command_names_the_release(title, opening, tmp_path, monkeypatch):
    """A new notebook has its release in the metadata, and does not call `set_defaults`."""
    monkeypatch.chdir(tmp_path)
    Path("own.md").write_text(TEXT.replace("TITLE", title), encoding="utf-8")
    for line in ("new own.md", "release own.ipynb --student ada"):
        assert CliRunner().invoke(main, ["homework", *line.split()]).exit_code == 0
    assert "set_defaults" not in Path("release/ada/own.ipynb").read_text(encoding="utf-8")
    words = ["homework", "check", "release/ada/own.ipynb"]
    assert opening not in CliRunner().invoke(main, words).output
    version = k8sedu.__version__
    monkeypatch.setattr(k8sedu, "__version__", "7.1.0")
    assert CliRunner().invoke(main, words).output.startswith(f"{opening} {version}")
