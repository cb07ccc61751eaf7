"""Tests for reasons: each one from a manager is shown, and known ones in both languages."""

import pytest

from k8sedu.workload.views.reasons import reason_words, short_reason


@pytest.mark.parametrize(
    ("reason", "chinese", "short"),
    [
        ("too little cpu", "CPU 不足", "cpu"),
        ("too little memory and ports", "内存、端口不足", "memory and ports"),
        ("down", "已宕机", "down"),
        ("is not zone=a", "不满足 zone=a", "is not zone=a"),
        ("the moon is full", "the moon is full", "the moon is full"),
    ],
)
def test_a_reason_is_said_in_both_languages(reason: str, chinese: str, short: str) -> None:
    """The English text is that of the manager; in small spaces, common words are left out."""
    assert reason_words(reason) == (reason, chinese)
    assert short_reason(reason) == (short, chinese)
