"""What is said about a moment, as separate sentences, so that each view can take as many as fit."""

from typing import NamedTuple

from k8sedu.language import Words, say, sentences

NOTHING = Words("", "")


class Statement(NamedTuple):
    """What has happened, and why.

    >>> exits = Statement.of(Words("app exits", "app 退出"), NOTHING, Words("Oh.", "哦。"))
    >>> exits.text.en, len(exits.reasons)
    ('**app exits.** Oh.', 1)
    """

    title: Words
    """A sentence without its period."""
    reasons: tuple[Words, ...] = ()
    """The sentences below the title, the most important first."""
    details: tuple[Words, ...] = ()
    """Further sentences, for which only `explain` has room."""

    @classmethod
    def of(cls, title: Words, *reasons: Words | None) -> Statement:
        """Return a statement with those reasons that are not empty."""
        return cls(title, tuple(reason for reason in reasons if reason and reason.en))

    @property
    def caption(self) -> Words:
        """The reasons as one text."""
        return sentences(*self.reasons)

    @property
    def text(self) -> Words:
        """The title in bold, and the reasons."""
        return self.join(*self.reasons)

    @property
    def full_text(self) -> Words:
        """The title in bold, the reasons and the details."""
        return self.join(*self.reasons, *self.details)

    def join(self, *reasons: Words) -> Words:
        """Return the title in bold, followed by some sentences."""
        if not reasons:
            return say("**{title}.**", "**{title}。**", title=self.title)
        rest = sentences(*reasons)
        return say("**{title}.** {rest}", "**{title}。** {rest}", title=self.title, rest=rest)

    def add_reason(self, reason: Words | None) -> Statement:
        """Return the statement with one more reason, unless that is empty."""
        return Statement.of(self.title, *self.reasons, reason)._replace(details=self.details)

    def add_details(self, *details: Words) -> Statement:
        """Return the statement with those of these details that are not empty."""
        return self._replace(details=(*self.details, *(text for text in details if text.en)))
