"""A second release does not silently replace notebooks that were handed out."""

import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from k8sedu.cli import main

COMPAT = Path(__file__).parents[2] / "compat"
TEXT = "# {}\n```python setup\ngiven = {{}}\n```\n```text q1-why 2 points\nBecause\n```\n"
RELEASE = "release one.ipynb --student ada"
ADA = Path("release/ada/one.ipynb")


def call(line: str) -> Result:
    """Call a homework command as typed."""
    return CliRunner().invoke(main, ["homework", *line.split()])


def write_assignment(title: str) -> None:
    """Create or change the assignment."""
    Path("one.md").write_text(TEXT.format(title))
    assert call("new one.md").exit_code == 0


@pytest.fixture(autouse=True)
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in a folder in which ada has her notebook."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("K8SEDU_HOME", str(tmp_path / "home"))
    write_assignment("First")
    call(RELEASE)


def test_a_late_student_does_not_change_the_other_notebooks() -> None:
    """After a change of the assignment, both ways that the error names work."""
    before = ADA.read_bytes()
    assert call(f"{RELEASE} --student bo").stderr == ""
    write_assignment("Second")
    refused = call(f"{RELEASE} --student cleo")
    assert "replace the notebooks handed out to ada; add only cleo" in refused.stderr
    assert not Path("release/cleo").exists()
    assert call("release one.ipynb --student cleo").exit_code == 0
    assert ADA.read_bytes() == before
    assert "replacing the notebooks of ada" in call(f"{RELEASE} --student dee --force").stderr
    assert "Second" in ADA.read_text()


def test_a_correction_is_announced() -> None:
    """The same command over its own output needs no flag."""
    write_assignment("Second")
    assert "replacing the notebooks of ada" in call(RELEASE).stderr
    assert "Second" in ADA.read_text()


def test_another_secret_does_not_change_the_parameters() -> None:
    """Ada has the numbers of the first secret."""
    Path("other.secret").write_text("0123456789abcdef")
    assert "did not generate" in call(f"{RELEASE} --secret other.secret").stderr


def test_an_answered_notebook_is_kept_without_a_checksum() -> None:
    """For example, the output is the folder of the submissions."""
    shutil.rmtree("home")
    ADA.write_text(ADA.read_text().replace("YOUR ANSWER HERE", "My answer"))
    assert call(RELEASE).exit_code == 1
    assert "My answer" in ADA.read_text()


@pytest.mark.parametrize("version", ["0.1.0", "0.2.0", "0.3.0"])
def test_releasing_over_an_older_release(version: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """The class would have notebooks of two releases."""
    monkeypatch.chdir(shutil.copytree(COMPAT / version / "homework", "old"))
    answer = call("release instructor/raft.ipynb --students class.csv")
    assert answer.exit_code == 1
    assert f"release has notebooks of raft from k8sedu {version}" in answer.stderr
    assert not Path("course.released").exists()
