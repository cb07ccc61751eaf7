"""What counts as a list of sentences, and as the text of one."""

import pytest

from k8sedu import K8sEduError, Say, Words, limits
from k8sedu.stage.walkthroughs.sentences import read_sentences, write_words


def write(text):
    return write_words(text, {"key": "a"}, limits.NOTE_LENGTH, "its length")


@pytest.mark.parametrize("given", ["So.", Words("So.", "好。"), {"text": "So."}, [], 7])
def test_sentences_come_in_a_list(given):
    """A text would otherwise become one sentence for each letter."""
    with pytest.raises(K8sEduError, match="expected a list of sentences"):
        read_sentences(given)


def test_one_say_needs_no_list_and_a_list_has_a_limit():
    """The error names the limit."""
    assert read_sentences(Say("So.")) == read_sentences(["So."]) == [Say("So.")]
    with pytest.raises(K8sEduError, match="number of sentences"):
        read_sentences(["So."] * (limits.SENTENCES.most + 1))


def test_a_pair_has_both_languages():
    """Values are filled in, and line breaks become spaces."""
    assert write(("key\n {key}", "键 {key}")) == Words("key a", "键 a")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (7, "expected a text"),
        (("So.", ""), "expected a text"),
        (("a", "b", "c"), "expected a text"),
        (("So.", "好" * 61), "the limit is 60"),
    ],
)
def test_each_language_needs_a_text_within_the_limit(text, message):
    """There are exactly two languages."""
    with pytest.raises(K8sEduError, match=message):
        write(text)
