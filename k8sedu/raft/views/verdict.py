"""Show the result of checking a student's functions: the run that breaks them, or one sentence, and
below it the call that went wrong.
"""

from dataclasses import replace
from html import escape
from typing import Protocol

from k8sedu.language import Words
from k8sedu.raft.views.election.film import film
from k8sedu.raft.written.failed_call import FailedCall
from k8sedu.stage.animation.document import Document
from k8sedu.stage.widgets.player import Player, show_html
from k8sedu.stage.widgets.sentence import Sentence
from k8sedu.trace import Trace

TITLE = Words("A run with your functions", "用你的函数运行一次")
FAILED = Words("The call that went wrong: ", "出错的调用：")
LEFT = ' style="text-align:left"'


class Examined(Protocol):
    """The part of an `Examination` that this view needs."""

    @property
    def words(self) -> Words:
        """The result in one sentence."""

    @property
    def trace(self) -> Trace | None:
        """The run that shows the mistake, if there is one."""

    @property
    def call(self) -> FailedCall | None:
        """The call that went wrong, if there is one."""


class CallSentence(Sentence):
    """A sentence, and below it the call that went wrong."""

    call: FailedCall

    def __repr__(self) -> str:
        return f"{super().__repr__()}\n\n{self.call}"

    def _repr_html_(self) -> str:
        return super()._repr_html_() + call_html(self.call)


class CallPlayer(Player):
    """The film of a run, and below it the call that went wrong."""

    def __init__(self, document: Document, call: FailedCall) -> None:
        super().__init__(document)
        self.call = call

    def _ipython_display_(self) -> None:
        super()._ipython_display_()
        show_html(f'<div class="k8sedu-details">{call_html(self.call)}</div>', str(self.call))


def verdict(examination: Examined, *, shows_call: bool = True) -> Player | Sentence:
    """Return the film of the run, or the sentence if there is no run to show. With `shows_call`, a
    notebook also shows the call that went wrong.

    >>> from k8sedu.raft.written.examination import Examination
    >>> verdict(Examination(None, None, 300))
    No invariant was violated in 300 random runs.
    """
    call = examination.call if shows_call else None
    if examination.trace is not None:
        document = film(examination.trace, title=TITLE)
        document = replace(document, start=len(document.frames) - 1)  # at the violation
        return Player(document) if call is None else CallPlayer(document, call)
    if call is None:
        return Sentence(examination.words)
    sentence = CallSentence(examination.words)
    sentence.call = call
    return sentence


def call_html(call: FailedCall) -> str:
    """Return a call's arguments, and a table in which the rows that differ are bold."""
    arguments = "".join(
        f"<br><code>{name}</code>: {escape(fields)}" for name, fields in call.arguments
    )
    head = "".join(f"<th{LEFT}>{escape(text)}</th>" for text in call.columns)
    rows = "".join(_format_html_row(row, differs=row[1] not in (row[2], "–")) for row in call.rows)
    return (
        f"<div><p>{FAILED.in_()}<code>{call.head}</code>{arguments}<br>{call.legend}</p>"
        f'<table style="margin-left:0"><thead><tr>{head}</tr></thead><tbody>{rows}</tbody></table>'
        "</div>"
    )


def _format_html_row(texts: tuple[str, ...], *, differs: bool) -> str:
    cells = (f"<b>{escape(text)}</b>" if differs else escape(text) for text in texts)
    return "<tr>" + "".join(f"<td{LEFT}>{cell}</td>" for cell in cells) + "</tr>"
