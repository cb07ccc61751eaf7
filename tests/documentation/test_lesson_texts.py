"""The lessons keep their pace, cite their sources, and cannot be passed by guessing."""

from pathlib import Path

import pytest
from support import lesson_shape, lesson_texts

from k8sedu.course import source

QUESTION = "<!-- step ask -->\n```python\nlessons.ask(TEXT)\n```\n<!-- en -->\nWho?\n"
SOURCES = "<!-- text sources skip -->\n- [A](https://a.example), section 1: proves the rule\n"


def lesson_with(text: str) -> source.Source:
    return source.parse(f"<!-- text title -->\nLeases\n{text}", Path("lease.md"))


@pytest.mark.parametrize("name", source.names())
def test_the_text_keeps_the_laws(name: str) -> None:
    """`python tests/lessons/texts.py NAME` prints the same problems."""
    assert [
        problem
        for law in lesson_texts.LESSON_LAWS
        for problem in law(source.read_lesson_source(name))
    ] == []


@pytest.mark.parametrize("language", source.LANGUAGES)
def test_no_rule_of_thumb_beats_reading(language: str) -> None:
    """Neither the place of a choice, nor its length, nor a reason gives the answer away."""
    scores = lesson_shape.blind_scores(
        [source.read_lesson_source(name) for name in source.names()], language
    )
    assert {rule: score for rule, score in scores.items() if score > lesson_shape.LUCKY} == {}
    assert min(scores[place] for place in ("first", "second", "last")) > 0.25


def test_a_rule_of_thumb_guesses_among_equal_choices() -> None:
    """Avoiding the one choice with a reason leaves two."""
    lesson = lesson_with(f"{QUESTION}( ) n1, because it leads\n(x) n2\n( ) nobody")
    scores = lesson_shape.blind_scores([lesson], "en")
    assert [scores[rule] for rule in ("first", "shortest", "no reason")] == [0, 1, 0.5]


@pytest.mark.parametrize(
    ("problem", "text"),
    [
        ("is not translated", "<!-- zh -->\nLeases"),
        ("shows its asterisks", "**节点（node）**是一台机器。"),
        ("use a link such as", "See lesson 3."),
        ("links to notes.md", "[notes](notes.md)"),
        ("leads to no heading", "[](reference:etcd#gone)"),
        ("needs (same:N)", "[A](https://a.example)\n<!-- zh -->\n[甲](https://a.example)"),
        ("stretch: 251", f"<!-- text a -->\n{'word ' * 250}\n<!-- text b -->\nword\n{QUESTION}"),
        ("tail: 101", f"{QUESTION}<!-- text a -->\n{'word ' * 101}\n{SOURCES}"),
        ("terms: 19", " ".join(f"*term{number}*" for number in range(19))),
        ("1 addresses", SOURCES),
        ("section: reason", f"{SOURCES}- [B](https://b.example)"),
        ("only some choices", f"{QUESTION}( ) n1, because it leads\n(x) n2"),
        ("released question or task", ""),
        ("needs /TTL/", f"{SOURCES}TTL"),
        ("the elective raft_log", "You need [](lesson:raft_log)."),
        ("a: links to no source", f"<!-- text a -->\n{'word ' * 21}"),
        ("a: no lesson ends with", "<!-- text a -->\n## Locks"),
    ],
    ids=lambda text: text[:16],
)
def test_the_laws_catch_a_violation(problem: str, text: str) -> None:
    """Each planted mistake is reported."""
    laws = {*lesson_texts.LESSON_LAWS, *lesson_texts.PAGE_LAWS}
    assert problem in "\n".join(line for law in laws for line in law(lesson_with(text)))
