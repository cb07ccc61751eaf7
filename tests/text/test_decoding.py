"""Tests for reading text in any encoding."""

from contextlib import suppress

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.text.decoding import TextInputError, checked_lines, decode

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


@pytest.mark.parametrize("encoding", ["gbk", "cp1252", "shift_jis"])
def test_a_code_page_is_refused_with_its_line(encoding: str) -> None:
    """The code page cannot be determined, and a wrong guess would silently change names."""
    text = "kind: Pod\n# ÄÖ é\n" if encoding == "cp1252" else "kind: Pod\n# 中国\n"
    with pytest.raises(
        TextInputError,
        match=r"pod\.yaml, line 2: the text is not in UTF-8 \(byte 0x..\); save the file as UTF-8",
    ):
        decode(text.encode(encoding), "pod.yaml")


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


@given(st.binary(max_size=200))
def test_any_bytes_give_a_text_or_a_sentence(data: bytes) -> None:
    """No file causes a traceback."""
    with suppress(TextInputError):
        assert "\r" not in decode(data, "any")


def test_colours_of_a_terminal_are_no_text() -> None:
    """A program with coloured output may write colour codes to a file, too; they are removed."""
    assert decode(b"\x1b[1;32mkind\x1b[0m: Pod\n", "pod.yaml") == "kind: Pod\n"
    assert list(checked_lines(["a\n", "\x1b[31mb\x1b[m\n"], "a.csv")) == ["a\n", "b\n"]
