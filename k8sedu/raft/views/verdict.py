"""Show the result of checking a student's functions: the run that breaks a student's functions, or
one sentence.
"""

from __future__ import annotations

from typing import Protocol

from k8sedu.language import Words
from k8sedu.raft.views.film import film
from k8sedu.stage.player import Player
from k8sedu.stage.sentence import Sentence
from k8sedu.trace import Trace

TITLE = Words("A run with your functions", "用你的函数运行一次")


class Examined(Protocol):
    """The part of an `Examination` that this view needs."""

    @property
    def words(self) -> Words:
        """The result in one sentence."""

    @property
    def trace(self) -> Trace | None:
        """The run that shows the mistake, if there is one."""


def verdict(examination: Examined) -> Player | Sentence:
    """Return the film of the run, or the sentence if there is no run to show.

    >>> from k8sedu.raft.written.examination import Examination
    >>> verdict(Examination(None, None, 300))
    No invariant was violated in 300 random runs.
    """
    if examination.trace is None:
        return Sentence(examination.words)
    return Player(film(examination.trace, title=TITLE))
