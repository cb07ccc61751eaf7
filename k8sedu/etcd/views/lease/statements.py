"""A caption of the lease picture as two values: what happens, and why."""

from typing import NamedTuple

from k8sedu.etcd.views.key_labels import CAPTION_ROOM, HEADLINE_ROOM, fit_keys
from k8sedu.etcd.views.lease.moments import Moment
from k8sedu.language import Words, say


class Statement(NamedTuple):
    """A lead, which can stand alone on a slide or a mark, and its reason, if it has one."""

    lead: Words
    reason: Words | None = None

    @property
    def brief(self) -> Words:
        """The lead as a sentence."""
        return say("**{lead}.**", "**{lead}。**", lead=self.lead)

    @property
    def full(self) -> Words:
        """The lead and its reason as a sentence."""
        if self.reason is None:
            return self.brief
        return say("**{lead}:** {why}.", "**{lead}：**{why}。", lead=self.lead, why=self.reason)


def make_statement(lead: tuple[str, str], reason: tuple[str, str]) -> Statement:
    """Return a lead with its reason, each given in English and Chinese."""
    return Statement(Words(*lead), Words(*reason))


def fit_names(sentence: Words, moment: Moment, width: float = HEADLINE_ROOM) -> Words:
    """Shorten the IDs of leases, and then the keys, as far as a sentence's width requires."""
    return fit_keys(fit_keys(sentence, moment.id_labels, width), moment.key_labels, width)


def fit_caption(sentence: Words, moment: Moment) -> Words:
    """Shorten the names in a caption as far as its width requires."""
    return fit_names(sentence, moment, CAPTION_ROOM)
