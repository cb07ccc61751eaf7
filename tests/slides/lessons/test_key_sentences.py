"""Which words of a lesson reach its slides."""

import pytest

from k8sedu.slides.lessons.key_sentences import (
    group_exhibits,
    key_sentences,
    opening_sentences,
    shorten_list,
    summarize,
    take_first,
    width_of,
)


def test_sentences_are_taken_while_they_fit():
    """The first always is. Markup has no width, and a Chinese character counts twice."""
    assert width_of("**a** [b](c.html) 票") == 6
    assert [len(take_first(["One.", "Two.", "Six."], room)) for room in (0, 7, 8, 99)] == [
        1,
        1,
        2,
        3,
    ]


@pytest.mark.parametrize(
    ("text", "keys"),
    [
        ("Servers fail. One is the **leader**. It writes.", ["One is the **leader**."]),
        ("**Terms.** They count. They grow.", ["**Terms.** They count."]),
        (
            "One is the **leader**. It sends **heartbeats**.",
            ["One is the **leader**.", "It sends **heartbeats**."],
        ),
    ],
)
def test_a_key_sentence_brings_only_the_neighbor_that_it_needs(text, keys):
    """A label needs the next sentence, and no sentence comes twice."""
    assert key_sentences(text) == keys


def test_a_summary_never_cuts_off_the_key_sentence():
    """Advice on the notebook is left out."""
    text = "Click a server. Servers fail. One is the **leader**."
    assert summarize(text, 99) == "Servers fail. One is the **leader**."
    assert summarize(text, 20) == "One is the **leader**."


def test_an_exhibit_stays_with_the_words_that_announce_it():
    """Two pictures do not share a slide, and a shortened item keeps more than its label."""
    assert opening_sentences("Two roles:\n\n- a\n- b\n\nBoth vote.", 99) == ["Two roles:"]
    assert group_exhibits("Look.\n\n![](a)\n\n![](b)") == [("Look.", "![](a)"), ("", "![](b)")]
    assert shorten_list("- **Leader.** It writes. It is alone.", 5) == "- **Leader.** It writes."
