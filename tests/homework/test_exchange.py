"""Tests for the folders of nbgrader's exchange; tests/machines/test_hub.py runs nbgrader itself."""

import os
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.exchange import RECEIPT, address_pages, personal_folder

TEXT = """# Sums
Read [the table](rain.csv).
```python q1
x = 1
```
```python q1-tests 1 point
assert x == 1
```
"""


def create(folder: Path, *names: str) -> None:
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(name, encoding="utf-8")


def test_a_student_gets_only_their_own_folder(tmp_path: Path) -> None:
    """A student who is not on the class list gets nothing. nbgrader's own assignment is whole."""
    create(
        tmp_path, "etcd/ada/etcd.ipynb", "same/everyone/same.ipynb", "ps1/1.ipynb", "ps1/a/2.ipynb"
    )
    assert personal_folder(tmp_path / "etcd", "ada") == tmp_path / "etcd" / "ada"
    assert personal_folder(tmp_path / "etcd", "bob") is None
    assert personal_folder(tmp_path / "same", "bob") == tmp_path / "same" / "everyone"
    assert personal_folder(tmp_path / "ps1", "a") == tmp_path / "ps1"


def test_a_page_without_a_label_is_dated_by_its_file(tmp_path: Path) -> None:
    """Bob submitted again before his page was written, but that was collected only afterward.
    Cleo has no page, and Dan's folder was made by hand.
    """
    for student in ("ada", "bob", "cleo"):
        create(tmp_path / "submitted" / student / "etcd", "etcd.ipynb", *RECEIPT)
    feedback = tmp_path / "feedback"
    create(tmp_path / "submitted" / "dan" / "etcd", "etcd.ipynb", "timestamp.txt")
    create(feedback, "etcd/ada.html", "etcd/bob.html", "etcd/dan.html")
    os.utime(tmp_path / "submitted" / "bob" / "etcd" / "timestamp.txt", (10, 10))
    os.utime(feedback / "etcd" / "bob.html", (20, 20))
    (tmp_path / "submitted" / "ada" / "etcd" / "timestamp.txt").chmod(0o600)
    (feedback / "etcd" / "ada.html").chmod(0o600)
    assert address_pages(tmp_path / "submitted", feedback, "etcd") == ["bob", "cleo", "dan"]
    (page,) = feedback.glob("*/etcd/*.html")
    assert page.read_text(encoding="utf-8") == "etcd/ada.html"
    assert {file.name for file in (feedback / "ada" / "etcd").iterdir()} == {page.name, *RECEIPT}
    # Students must be able to read the page once nbgrader has copied it with its permissions.
    assert page.stat().st_mode == (feedback / "etcd" / "bob.html").stat().st_mode
    assert os.name == "nt" or page.parent.stat().st_mode & 0o077 == 0


def call(line: str) -> None:
    result = CliRunner().invoke(main, ["homework", *line.split()])
    assert result.exit_code == 0, result.output


def collect(student: str, day: int) -> None:
    """Write a submission as `nbgrader collect` does."""
    folder = Path("submitted", student, "own")
    shutil.copytree(Path("release", student), folder, dirs_exist_ok=True)
    (folder / RECEIPT[0]).write_text(f"2026-11-0{day} 10:00:00.123456 UTC")
    (folder / RECEIPT[1]).write_text(f"{student}{day}")


@pytest.mark.parametrize(
    "options",
    ["--due 2026-11-02T08:00+08:00", "--handed-in bob 2026-11-09T08:00Z", "--groups groups.csv"],
)
def test_a_page_is_returned_only_for_the_graded_submission(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, options: str
) -> None:
    """File times do not matter, and `feedback` without `grade` does not make a page current."""
    monkeypatch.chdir(tmp_path)
    Path("own.md").write_text(TEXT)
    Path("rain.csv").write_text("1")
    Path("groups.csv").write_text("student,group\nada,A\nbob,A\n")
    call("new own.md")
    call("release own.ipynb --student ada --student bob")
    grade = f"grade submitted --workers 1 {options} {'' if has_sandbox() else '--unsandboxed'}"

    def return_pages() -> list[str]:
        call("feedback grades.csv -o feedback/own")
        os.utime("feedback/own/ada.html", (10, 10))
        return address_pages(Path("submitted"), Path("feedback"), "own")

    collect("bob", day=1)
    collect("ada", day=2)
    call(grade)
    assert return_pages() == []
    collect("bob", day=3)
    assert return_pages() == ["bob"]
    assert Path("feedback/bob/own", RECEIPT[1]).read_text() == "bob1"
    call(grade)
    assert return_pages() == []
    assert Path("feedback/bob/own", RECEIPT[1]).read_text() == "bob3"
