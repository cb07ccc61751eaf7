"""The state that a scene shows, in words: "n3: follower, term 2, voted for n1".

A view takes these rows from its model, not from its labels, so names are whole and each value
stands with its owner. They are what a screen reader gets, and the alternative text of every export.

Left out: what happens in the step, which the caption says.
"""

from typing import NamedTuple

from k8sedu.language import Words, as_bilingual, join_with_commas

COLON = Words(": ", "：")
FULL_STOP = Words(". ", "。")


class Fact(NamedTuple):
    """One statement about a row's subject, such as "term 2"."""

    text: str | Words
    parts: str = ""
    """The parts of the picture without which it is left out, with spaces between them."""


class StateRow(NamedTuple):
    """One thing in a picture, such as a server or a key, with what the picture says about it.

    >>> StateRow("n3", (Fact(Words("follower", "跟随者")), Fact(Words("term 2", "任期 2")))).text
    Words(en='n3: follower, term 2', zh='n3：跟随者，任期 2')
    """

    subject: str | Words
    facts: tuple[Fact, ...] = ()
    parts: str = ""
    """The parts of the picture without which the whole row is left out."""

    @property
    def text(self) -> Words:
        """The row as one line."""
        if not self.facts:
            return as_bilingual(self.subject)
        facts = join_with_commas(fact.text for fact in self.facts)
        return join_with_commas([self.subject, facts], COLON)


type Description = tuple[StateRow, ...]


def mask_description(description: Description, visible: frozenset[str]) -> Description:
    """Return only what the visible parts show, so that a description gives away no answer.

    >>> server = StateRow("n3", (Fact("follower"), Fact("term 2", "terms")), "servers")
    >>> [row.text.en for row in mask_description((server,), frozenset({"servers"}))]
    ['n3: follower']
    >>> mask_description((server,), frozenset({"terms"}))
    ()
    """
    rows = []
    for row in description:
        if visible.issuperset(row.parts.split()):
            facts = tuple(fact for fact in row.facts if visible.issuperset(fact.parts.split()))
            rows.append(row if len(facts) == len(row.facts) else row._replace(facts=facts))
    return tuple(rows)


def join_rows(description: Description) -> Words:
    """Return a description as one paragraph.

    >>> join_rows((StateRow("n1", (Fact("leader"),)), StateRow("n2", (Fact("down"),)))).en
    'n1: leader. n2: down'
    """
    return join_with_commas((row.text for row in description), FULL_STOP)
