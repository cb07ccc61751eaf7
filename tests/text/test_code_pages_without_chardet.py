"""Without the extra `homework`, a text in a code page is refused and never misread."""

import sys
import zipfile
from pathlib import Path

import pytest

from k8sedu.homework.submissions.archives import unpack_inner
from k8sedu.homework.tables.saved_tables import read_saved
from k8sedu.text.code_pages import readings, use_code_page
from k8sedu.text.decoding import TextInputError


@pytest.fixture(autouse=True)
def without_chardet(monkeypatch: pytest.MonkeyPatch) -> None:
    """Hide the detector, and forget its answers."""
    monkeypatch.setitem(sys.modules, "chardet", None)
    readings.cache_clear()


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("name", ["Petr Dvořák", "王小明", "Анна", "Zoë"])
def test_unicode_needs_no_detector(name: str, encoding: str, tmp_path: Path) -> None:
    """A table in Unicode is read with the core alone."""
    path = tmp_path / "class.csv"
    path.write_text(f"student,name\n1,{name}\n", encoding=encoding)
    assert name in read_saved(path, ()).text


def test_a_code_page_must_be_named(tmp_path: Path) -> None:
    """The message names the file and the ways out, and `--encoding` works."""
    path = tmp_path / "class.csv"
    path.write_text("student,name\n1,Petr Dvořák\n", encoding="cp1250")
    with pytest.raises(
        TextInputError, match=r"^class.csv is not in UTF-8; .*--encoding.*chardet>="
    ):
        read_saved(path, ())
    with use_code_page("cp1250"):
        assert "Dvořák" in read_saved(path, ()).text


def test_a_students_archive_is_not_skipped(tmp_path: Path) -> None:
    """An archive with a file name in a code page does not count as broken."""
    path = tmp_path / "ada.zip"
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("NAME.ipynb", "{}")
    path.write_bytes(path.read_bytes().replace(b"NAME", "作业".encode("gbk")))
    with pytest.raises(TextInputError, match=r"a file name in ada.zip is not in UTF-8.*chardet>="):
        unpack_inner(tmp_path)
