"""Divides a walk into pictures: pages with a few chains each, and a moment for each matching rule.

A walk is a list of steps. A slide has room for only a few chains, so the steps of one kernel hook
form a page, or two if the chains do not fit. Within a page, chains do not move.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

from k8sedu.kube.proxy.packet import Packet, Step, Walk

MAX_COLUMN_HEIGHT = 252.0
"""Maximum height of a column of chains."""
CHAIN_TITLE_HEIGHT = 22.0
RULE_ROW_HEIGHT = 23.0
GAP = 12.0
MAX_CHAIN_ROWS = 4
"""Maximum number of rows per chain. If more rules do not match, only the last ones before the match
are drawn, and a line shows how many rules are hidden.
"""


class Row(NamedTuple):
    """One rule, and the number of its step in the walk."""

    number: int
    """Number of the step in the walk; -1 for a rule that is no longer checked."""
    step: Step


@dataclass
class Visit:
    """One chain on a page, with the rules that the packet was compared with."""

    table: str
    chain: str
    hook: str
    rows: list[Row] = field(default_factory=list)
    rest: tuple[str, ...] = ()
    """The rules after the one that matched; the kernel does not check them."""

    @property
    def skipped(self) -> int:
        """Number of rules without a match that are only counted, not drawn."""
        if len(self.rows) <= MAX_CHAIN_ROWS:
            return 0
        # The line that counts the hidden rules takes the place of one more row.
        return len(self.rows) - MAX_CHAIN_ROWS + 1

    @property
    def lines(self) -> list[Row]:
        """The rows that are drawn."""
        return self.rows[self.skipped :]

    @property
    def room(self) -> int:
        """Number of lines that the chain needs."""
        return self._count_checked_lines() + self.rests

    @property
    def rests(self) -> int:
        """Number of lines for the rules that are not checked: 1 if there are any and the chain
        still has room, otherwise 0.
        """
        return 1 if self.rest and self._count_checked_lines() <= MAX_CHAIN_ROWS else 0

    def _count_checked_lines(self) -> int:
        """Return the number of lines for checked rules, including the count of hidden ones."""
        return len(self.lines) + (1 if self.skipped else 0)

    @property
    def height(self) -> float:
        """The height of the chain in pixels."""
        return CHAIN_TITLE_HEIGHT + RULE_ROW_HEIGHT * self.room + GAP


class Spot(NamedTuple):
    """The place of a chain on its page: column 0 or 1, and its upper edge."""

    visit: Visit
    column: int
    y: float


class Moment(NamedTuple):
    """One picture of the film."""

    kind: Literal["ask", "step", "arrive", "answer", "end"]
    """The client sends (`ask`), a rule handles the request (`step`), the request arrives, a rule
    handles the reply (`answer`), or the walk ends.
    """
    page: tuple[Spot, ...]
    number: int
    """Number of the current step in this direction; -1 before the first step."""
    packet: Packet
    is_back: bool
    """Whether the packet is the reply."""
    step: Step | None = None


def moments(walk: Walk, node: Any = None) -> Iterator[Moment]:
    """Yield all moments of a walk, for the request and the reply: one for each matching step,
    together with the rules before it that did not match.
    """
    request_pages = pages(walk.steps, walk.mode, node)
    reply_pages = pages(walk.back, walk.mode, node)
    yield Moment("ask", request_pages[0] if request_pages else (), -1, walk.packet, is_back=False)
    yield from _iter_step_moments(walk.steps, request_pages, is_back=False)
    last_request_page = request_pages[-1] if request_pages else ()
    if walk.arrived is not None:
        yield Moment("arrive", last_request_page, len(walk.steps), walk.arrived, is_back=False)
        yield from _iter_step_moments(walk.back, reply_pages, is_back=True)
    final_packet = walk.answer or (walk.steps[-1].packet if walk.steps else walk.packet)
    is_back = walk.answer is not None
    final_page = reply_pages[-1] if reply_pages else last_request_page
    step_count = len(walk.back if is_back else walk.steps)
    yield Moment("end", final_page, step_count, final_packet, is_back=is_back)


def _iter_step_moments(
    steps: Sequence[Step], page_list: list[tuple[Spot, ...]], *, is_back: bool
) -> Iterator[Moment]:
    for number, step in enumerate(steps):
        if step.is_match or number == len(steps) - 1:
            page = next(
                page
                for page in page_list
                if any(row.number == number for spot in page for row in spot.visit.rows)
            )
            yield Moment(
                kind="answer" if is_back else "step",
                page=page,
                number=number,
                packet=step.packet,
                is_back=is_back,
                step=step,
            )


def pages(steps: Sequence[Step], mode: str = "", node: Any = None) -> list[tuple[Spot, ...]]:
    """Return the chains of all steps, page by page."""
    page_list: list[tuple[Spot, ...]] = []
    for visits in _group_by_hook(steps):
        for visit in visits:
            visit.rest = list_unchecked_rules(visit, mode, node)
        page_list.extend(_lay_out_pages(visits))
    return page_list


def _group_by_hook(steps: Sequence[Step]) -> Iterator[list[Visit]]:
    """Yield the chains of each hook. A chain that is entered again gets additional rows in the same
    place.
    """
    visits: list[Visit] = []
    for number, step in enumerate(steps):
        # kube-proxy's own steps have no hook, and stay on the page of the previous step.
        hook = step.hook or (visits[-1].hook if visits else "")
        if visits and visits[-1].hook != hook:
            yield visits
            visits = []
        visit = next(
            (visit for visit in visits if (visit.table, visit.chain) == (step.table, step.chain)),
            None,
        )
        if visit is None:
            visit = Visit(step.table, step.chain, hook)
            visits.append(visit)
        visit.rows.append(Row(number, step))
    if visits:
        yield visits


def _lay_out_pages(visits: list[Visit]) -> Iterator[tuple[Spot, ...]]:
    """Yield pages of chains, filled from top to bottom, first the left column, then the right
    one.
    """
    page: list[Spot] = []
    column = 0
    y = 0.0
    for visit in visits:
        # The first chain of a column stays there even if it is too tall.
        if y and y + visit.height - GAP > MAX_COLUMN_HEIGHT:
            column = column + 1
            y = 0.0
        if column > 1:
            yield tuple(page)
            page = []
            column = 0
        page.append(Spot(visit, column, y))
        y += visit.height
    yield tuple(page)


def list_unchecked_rules(visit: Visit, mode: str, node: Any) -> tuple[str, ...]:
    """Return the rules of a chain after the last checked one."""
    checked_count = max((row.step.number for row in visit.rows), default=0)
    if not checked_count or node is None:
        return ()
    proxier = node.mode(mode)
    if mode == "nftables":
        chain = proxier.table.chains.get(visit.chain)
        return tuple(chain.rules[checked_count:]) if chain is not None else ()
    if mode == "ipvs":
        return tuple(proxier.tables.get(visit.table, {}).get(visit.chain, ())[checked_count:])
    rules = proxier.tables.rules(visit.table, visit.chain) or ()
    return tuple(rule.text for rule in rules[checked_count:])


def rule_count(node: Any, mode: str) -> int:
    """Return the number of a mode's rules on a node. Virtual servers and entries of sets are not
    counted.
    """
    proxier = node.mode(mode)
    if mode == "iptables":
        return int(sum(proxier.rule_counts().values()))
    if mode == "nftables":
        return int(proxier.table.rule_count)
    if mode == "userspace":
        return int(proxier.tables.rule_count)
    return sum(len(chain) for chains in proxier.tables.values() for chain in chains.values())
