"""Tests for Go's regular expressions where RE2 is missing. With RE2, see `test_crd_rules`."""

import sys
from collections.abc import Iterator

import pytest

from k8sedu.kube.validation.patterns import compile_go_pattern, rejects

MATCHES = [
    ("^(?i)(stop|go)$", "STOP"),
    (r"^\p{Han}+\z", "商店"),
    ("^[[:alpha:]]+$", "shop"),
    (r"^\Qa.b\E$", "a.b"),
    ("^a{,2}$", "a{,2}"),
    (r"^\D\W$", "٣é"),
    (r"^\S$", "\v"),
    (r"^\x{41}$", "A"),
    ("^[+--]$", ","),
    ("^.$", "\ud800"),
]


@pytest.fixture
def without_re2(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Make the import of RE2 fail, as it does in a browser."""
    monkeypatch.setitem(sys.modules, "re2", None)
    compile_go_pattern.cache_clear()
    yield
    compile_go_pattern.cache_clear()


def test_these_texts_match_in_re2() -> None:
    """They are the valid values of the next test."""
    assert all(compile_go_pattern(pattern) is not None for pattern, _ in MATCHES)
    assert [pair for pair in MATCHES if rejects(*pair)] == []


@pytest.mark.usefixtures("without_re2")
def test_without_re2_no_valid_pattern_or_value_is_refused() -> None:
    """Ordinary patterns are still checked."""
    assert [pair for pair in MATCHES if compile_go_pattern(pair[0]) and rejects(*pair)] == []
    assert [rejects(r"^[a-z]+(\.\d+)?$", text) for text in ("web.1", "Web")] == [False, True]
