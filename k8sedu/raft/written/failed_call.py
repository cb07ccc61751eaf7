"""A call that went wrong: its arguments, and the student's answer beside that of Figure 2.

>>> from k8sedu.raft.written.server import VoteRequest
>>> state, request = State("n2", 1, "n3", (), 0), VoteRequest(1, "n1", 0, 0)
>>> print(FailedCall(state, request, Decision(True, "n1", (), 0)))
on_request_vote(server, request)
  server:  name='n2', current_term=1, voted_for='n3', log=[], commit_index=0
  request: term=1, candidate_id='n1', last_log_index=0, last_log_term=0
<BLANKLINE>
after the call  yours  Figure 2’s
reply           True   False
voted_for       'n1'   'n3'
log             []     []
commit_index    0      0
"""

from typing import Any, NamedTuple

from k8sedu.language import Words
from k8sedu.raft.written.figure_2 import decide
from k8sedu.raft.written.server import NAMES, Decision, Request, State

COLUMNS = (
    Words("after the call", "调用之后"),
    Words("yours", "你的"),
    Words("Figure 2’s", "图 2 的"),
)
REPLY = Words("reply", "返回值")
ERROR = Words("error", "出错")
LEGEND = Words("Entries are written as index:term.", "条目写作“索引:任期”。")


class FailedCall(NamedTuple):
    """A situation, and the wrong answer in it; None if the function gave no valid answer."""

    state: State
    request: Request
    yours: Decision | None

    @property
    def head(self) -> str:
        """The call as Python."""
        return f"{NAMES[type(self.request)]}(server, request)"

    @property
    def arguments(self) -> tuple[tuple[str, str], ...]:
        """The name and the fields of each argument."""
        return ("server", _format_fields(self.state)), ("request", _format_fields(self.request))

    @property
    def legend(self) -> str:
        """How to read the entries; empty if the call has none."""
        has_entries = self.state.log or getattr(self.request, "entries", ())
        return LEGEND.in_() if has_entries else ""

    @property
    def columns(self) -> tuple[str, ...]:
        """The headings for `rows`."""
        return tuple(heading.in_() for heading in COLUMNS)

    @property
    def rows(self) -> tuple[tuple[str, ...], ...]:
        """The reply and each field of the server: its name, yours, and that of Figure 2."""
        names = (REPLY.in_(), *Decision._fields[1:])
        yours = (
            (ERROR.in_(), "–", "–", "–") if self.yours is None else map(_format_value, self.yours)
        )
        expected = map(_format_value, decide(self.state, self.request))
        return tuple(zip(names, yours, expected, strict=True))

    def __str__(self) -> str:
        table = (self.columns, *self.rows)
        widths = [max(map(_measure_width, column)) for column in zip(*table, strict=True)]
        lines = ("  ".join(map(_pad_cell, row, widths, strict=False)).rstrip() for row in table)
        arguments = (f"  {name + ':':8} {fields}" for name, fields in self.arguments)
        return "\n".join((self.head, *arguments, "", *lines, self.legend)).rstrip()


def _format_fields(argument: State | Request) -> str:
    return ", ".join(
        f"{field}={_format_value(value)}" for field, value in argument._asdict().items()
    )


def _pad_cell(text: str, width: int) -> str:
    return text + " " * (width - _measure_width(text))


def _format_value(value: Any) -> str:
    """Return a value as text, and entries as `index:term`."""
    if type(value) not in (tuple, list):
        return repr(value)
    entries = ", ".join(f"{entry.index}:{entry.term}" for entry in value)
    return f"[{entries}]"


def _measure_width(text: str) -> int:
    """Return the columns that a text takes in a terminal, two for each Chinese character."""
    return sum(2 if "\u4e00" <= character <= "\u9fff" else 1 for character in text)
