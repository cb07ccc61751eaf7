"""Tests for reading text in any encoding."""

import sys
from contextlib import suppress

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from k8sedu.text.decoding import (
    UNICODE,
    GuessedEncodingWarning,
    TextInputError,
    checked_lines,
    decode,
    encoding_of,
)
from k8sedu.web.live import chardet as chardet_of_pages

TEXT = "kind: Pod\n# 领导者\nmetadata: {name: web}\n"


@pytest.mark.parametrize(
    "encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"]
)
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
def test_the_same_text_comes_out_of_every_encoding(encoding: str, end: str) -> None:
    """A byte order mark, UTF-16 without one, and the line ends of Windows and old Macs do not
    matter.
    """
    assert decode(TEXT.replace("\n", end).encode(encoding), "pod.yaml") == TEXT


@given(st.text(st.characters(codec="utf-8", exclude_characters="\0")))
@example("")
@example("é")
@example("Ҧƽƽ")
@example("+AGE-")
@example("~{<:Ky~}")
@example("GIF89a ü")
@example("# -*- coding: cp1251 -*-\nJörg")
@example('<meta charset="gbk">Zoë')
@example("\x01\x02\x03é")
def test_valid_utf8_is_never_misread(text: str) -> None:
    """This includes texts that resemble another encoding, or that declare one."""
    assert encoding_of(text.encode()) == "utf-8"


@pytest.mark.parametrize(
    ("lines", "comment", "encoding", "told"),
    [
        (1, "中国", "gbk", "GBK"),
        (1, "さくら", "cp932", "JIS"),
        (30_000, "Größe geändert", "cp1252", "Windows-125"),
    ],
)
def test_a_code_page_is_named(lines: int, comment: str, encoding: str, told: str) -> None:
    """The warning has a sample, even if the only letters beyond ASCII are at the end."""
    text = "kind: Pod\n" * lines + f"# {comment}\n"
    with pytest.warns(GuessedEncodingWarning, match=f"pod.yaml .*{told}.* '# {comment}'"):
        assert decode(text.encode(encoding), "pod.yaml") == text


@pytest.mark.parametrize("start", ["\ufeffkind: Pod", "# Jürgen", "# 领导者"])
def test_damaged_utf8_is_refused_with_its_line(start: str) -> None:
    """A code page would garble the letters that are right."""
    with pytest.raises(TextInputError, match=r"line 2: the text is not in UTF-8 \(byte 0xF6\)"):
        decode(start.encode() + b"\n# J\xf6rg\n", "pod.yaml")


def test_a_live_page_reads_unicode(monkeypatch: pytest.MonkeyPatch) -> None:
    """Its small chardet knows no code pages."""
    monkeypatch.setitem(sys.modules, "chardet", chardet_of_pages)
    assert {decode(TEXT.encode(form), "pod.yaml") for form in UNICODE} == {TEXT}
    with pytest.raises(TextInputError, match="line 2: the text is not in UTF-8"):
        decode(TEXT.encode("gbk"), "pod.yaml")


@pytest.mark.parametrize(
    ("data", "told"),
    [
        (b"PK\x03\x04...", "a workbook"),
        (b"\x1f\x8b\x08...", "compressed with gzip"),
        (b"\x89PNG\r\n", "a picture"),
        (b"a\0\0b" * 9, "contains null bytes"),
    ],
)
def test_what_is_no_text_is_called_by_its_name(data: bytes, told: str) -> None:
    """A workbook, an archive and a screenshot are rejected with their type."""
    with pytest.raises(TextInputError, match=told):
        decode(data, "nodes.yaml")


@pytest.mark.filterwarnings("ignore::k8sedu.text.decoding.GuessedEncodingWarning")
@given(st.binary(max_size=200))
def test_any_bytes_give_a_text_or_a_sentence(data: bytes) -> None:
    """No file causes a traceback."""
    with suppress(TextInputError):
        assert "\r" not in decode(data, "any")


def test_colours_of_a_terminal_are_no_text() -> None:
    """A program with coloured output may write colour codes to a file, too; they are removed."""
    assert decode(b"\x1b[1;32mkind\x1b[0m: Pod\n", "pod.yaml") == "kind: Pod\n"
    assert list(checked_lines(["a\n", "\x1b[31mb\x1b[m\n"], "a.csv")) == ["a\n", "b\n"]
