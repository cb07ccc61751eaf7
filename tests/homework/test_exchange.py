"""Tests for the folders of nbgrader's exchange; tests/machines/test_hub.py runs nbgrader itself."""

from __future__ import annotations

import os
from pathlib import Path

from k8sedu.homework.exchange import RECEIPT, address_pages, personal_folder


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


def test_a_later_submission_gets_no_earlier_feedback(tmp_path: Path) -> None:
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
    assert address_pages(tmp_path / "submitted", feedback, "etcd") == ["bob", "cleo", "dan"]
    (page,) = feedback.glob("*/etcd/*.html")
    assert page.read_text(encoding="utf-8") == "etcd/ada.html"
    assert {file.name for file in (feedback / "ada" / "etcd").iterdir()} == {page.name, *RECEIPT}
