"""Tests for the two languages."""

from collections.abc import Iterator

import pytest

import k8sedu
from k8sedu.language import LanguageError, Words, language, using_language


@pytest.fixture(autouse=True)
def _english_again() -> Iterator[None]:
    """Reset the language to English after each test."""
    yield
    language("en")


def test_english_until_chosen() -> None:
    """The last chosen language is used."""
    assert language() == "en"
    assert k8sedu.language("zh") == language() == "zh"


def test_words_follow_the_choice() -> None:
    """Without a code, a pair returns the text in the chosen language; with one, that in the given
    language.
    """
    pair = Words("lease", "租约（lease）")
    language("zh")
    assert (pair.in_(), pair.in_("en")) == ("租约（lease）", "lease")


def test_a_while_in_another_language_ends_however_it_ends() -> None:
    """The previous language is restored, even after an error."""
    with pytest.raises(ZeroDivisionError), using_language("zh"):
        assert 1 / (language() == "en")
    assert language() == "en"


@pytest.mark.parametrize("wrong", ["fr", "EN", ""])
def test_an_unknown_language_is_named(wrong: str) -> None:
    """The error contains the unknown code and the valid ones, and the language does not change."""
    with pytest.raises(LanguageError, match=f"unknown language '{wrong}', expected 'en' or 'zh'"):
        language(wrong)
    assert language() == "en"
