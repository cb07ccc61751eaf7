"""Tests for control characters in texts that somebody else has written."""

from k8sedu.text.control_characters import escape_controls, escape_controls_in_json


def test_only_control_characters_change() -> None:
    """Escape codes, lone carriage returns and changes of direction become visible; letters, line
    breaks, tabs and the marks in Arabic and Hebrew texts stay.
    """
    assert escape_controls("a\x1b[2Kb\r\x08\x7f\x9b\u202e") == r"a\x1b[2Kb\x0d\x08\x7f\x9b\u202e"
    kept = "中文\tand\nשלום\u200f \\x1b C:\\new"
    assert escape_controls_in_json({"a": [kept, 3, None]}) == {"a": [kept, 3, None]}
