"""Tests for tables in code pages: the names are right, and a guess is never silent."""

import re
from pathlib import Path
from unicodedata import normalize

import pytest

from k8sedu.homework.submissions.class_list import COLUMNS
from k8sedu.homework.tables.named_encoding import page_named, use_code_page
from k8sedu.homework.tables.saved_tables import read_for_copy, read_saved
from k8sedu.text.decoding import TextInputError

LISTS = [
    ("cp949", "김민준,이서연,박지훈,최수빈,정우진"),
    ("cp932", "山田 太郎,佐藤 花子,鈴木 さくら,髙橋 健,田中 美咲"),
    ("cp950", "陳大文,林志玲,許功蓋,黃雅婷,張家豪"),
    ("gbk", "王小明,李娜,欧阳修,阿依古丽·买买提,张伟"),
    ("cp1254", "Ayşe Yılmaz,Mehmet Doğan"),
    ("cp1257", "Jānis Bērziņš,Līga Kalniņa,Kārlis Ozols,Anna Liepiņa,Māris Krūmiņš"),
    ("cp1257", "Rūta Kazlauskienė,Žygimantas Petraitis,Eglė Jankauskaitė,Mindaugas Šimkus"),
    ("cp1251", "Иван Петров,Анна Смирнова,Мар’яна Ткаченко,Олег Ёлкин,Юлия Ким"),
    ("cp1253", "Νίκος Παπαδόπουλος,Άννα Γεωργίου,Ελένη Νικολάου"),
    ("cp1255", "דוד כהן,שרה לוי,נועה מזרחי"),
    ("cp1256", "محمد علي,فاطمة حسن,أحمد إبراهيم"),
    ("cp874", "สมชาย ใจดี,สุดา แสงทอง,วิชัย ศรีสุข"),
    ("cp1258", "Nguyê\u0303n Văn An,Trâ\u0300n Thi\u0323 Hương,Lê Đư\u0301c Anh"),
    ("cp1252", "Begoña Peña,Mª José Núñez"),
    ("cp1250", "Jiří Dvořák,Łukasz Żak,Győző Szűcs"),
]
MISREAD = [
    ("cp1254", "Ayşe Yılmaz,Mehmet Doğan,İbrahim Çelik,Gökhan Şahin,Elif Kaya"),
    ("cp1252", "Begoña Peña,Mª José Núñez,Sean O’Brien,Jörg Müller,Søren Kjær"),
    ("cp1250", "Mřller"),
    ("gbk", "林晨"),
    ("mac_cyrillic", "Иван Петров,Анна Смирнова,Юлия Ким"),
]
"""Lists that fit other code pages, too, so that chardet may get letters wrong."""


def written(folder: Path, names: list[str], page: str) -> tuple[Path, str]:
    """Write a class list. Return its path and the text that must be read."""
    text = "student,name\n" + "".join(f"s{place},{name}\n" for place, name in enumerate(names))
    (folder / "class.csv").write_bytes(text.replace("\n", "\r\n").encode(page))
    return folder / "class.csv", normalize("NFC", text)


@pytest.mark.parametrize("size", [2, 5])
@pytest.mark.parametrize(("page", "names"), LISTS)
def test_a_guess_is_right_and_said_aloud(tmp_path: Path, page: str, names: str, size: int) -> None:
    """The note shows a name."""
    path, text = written(tmp_path, names.split(",")[:size], page)
    saved = read_saved(path, COLUMNS)
    assert saved.text == text
    (note,) = saved.notes
    assert f"words such as {normalize('NFC', names.split(',', maxsplit=1)[0])!r}" in note


@pytest.mark.parametrize(("page", "names"), [*LISTS, *MISREAD])
def test_a_named_encoding_needs_no_guess(tmp_path: Path, page: str, names: str) -> None:
    """The copy that `grade` keeps reads the same without the option."""
    path, text = written(tmp_path, names.split(","), page)
    with use_code_page(page):
        assert read_saved(path, COLUMNS) == (text, ())
        (tmp_path / "kept.csv").write_bytes(read_for_copy(path))
    assert read_saved(tmp_path / "kept.csv", COLUMNS) == (text, ())


@pytest.mark.parametrize(("page", "names"), MISREAD)
def test_a_doubtful_guess_keeps_the_ids(tmp_path: Path, page: str, names: str) -> None:
    """The note says how to correct the names."""
    path, text = written(tmp_path, names.split(","), page)
    saved = read_saved(path, COLUMNS)
    assert re.findall(r"\ns\d,", saved.text) == re.findall(r"\ns\d,", text)
    assert "--encoding" in saved.notes[0]


@pytest.mark.parametrize("name", ["É", "Ия", "Ҧƽƽ", "IRMÃ E", "JOÃO", "Å Ø", "Mª", "O’Brien", "Ñ°"])
def test_short_names_in_utf8_stay_as_they_are(tmp_path: Path, name: str) -> None:
    """They are neither taken for a code page nor repaired."""
    path, text = written(tmp_path, [name], "utf-8")
    assert read_saved(path, COLUMNS) == (text, ())


@pytest.mark.parametrize("name", ["klingon", "base64", "", "a\0"])
def test_an_unknown_encoding_is_refused(name: str) -> None:
    """The message gives examples."""
    with pytest.raises(TextInputError, match="expected a name such as utf-8, cp1252"):
        page_named(name)


@pytest.mark.parametrize("unicode", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_named_encoding_leaves_unicode_alone(tmp_path: Path, unicode: str) -> None:
    """A command may read a class list in a code page and groups in UTF-8."""
    path, text = written(tmp_path, ["Jörg", "김민준"], unicode)
    with use_code_page("cp1252"):
        assert read_saved(path, COLUMNS) == (text, ())
        assert read_for_copy(path) == path.read_bytes()


@pytest.mark.parametrize("wrong", ["utf-8", "cp949"])
def test_a_wrong_encoding_names_the_line(tmp_path: Path, wrong: str) -> None:
    """There is no guess after the user has named an encoding."""
    path, _ = written(tmp_path, ["Ada", "André"], "cp1252")
    with use_code_page(wrong), pytest.raises(TextInputError, match="line 3: the text is not in "):
        read_saved(path, COLUMNS)


@pytest.mark.parametrize(("name", "page"), [("김민준", "cp949"), ("Иванов", "cp1251")])
def test_two_encodings_in_one_file_are_refused(tmp_path: Path, name: str, page: str) -> None:
    """Any single code page would garble one half."""
    path, _ = written(tmp_path, [name], "utf-8")
    path.write_bytes(path.read_bytes() + f"s9,{name}\n".encode(page))
    with pytest.raises(TextInputError, match="line 3: the text is not in UTF-8"):
        read_saved(path, COLUMNS)


@pytest.mark.parametrize(
    ("label", "page", "name"),
    [
        ("iso-8859-1", "cp1252", "Šimon Žák"),
        ("euc-kr", "cp949", "김똠방"),
        ("shift_jis", "cp932", "髙橋"),
        ("windows-874", "cp874", "สมชาย"),
    ],
)
def test_a_web_page_is_read_as_browsers_read_it(
    tmp_path: Path, label: str, page: str, name: str
) -> None:
    """Windows writes its own code page under the name of a smaller standard."""
    rows = f"<tr><td>student<td>name<tr><td>s1<td>{name}"
    html = f'<html><meta charset="{label}"><table>{rows}</table></html>'
    (tmp_path / "class.xls").write_bytes(html.encode(page))
    assert name in read_saved(tmp_path / "class.xls", COLUMNS).text
