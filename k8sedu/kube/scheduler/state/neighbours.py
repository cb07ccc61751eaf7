"""Count the Pods on each node that match a selector.

Topology spread and Pod affinity need this number for every Pod on every node; counting each time
would take quadratic time. So Pods with the same namespace, labels and deletion state form a group,
a *kin*, and each query has a column that is updated for every added or removed Pod. The first
answer costs O(kins that may match + matching Pods), later ones O(1).

The affinity terms of running Pods are stored once per term: a thousand replicas with the same
anti-affinity term share one entry.

Source: none for the index; Pods are counted as in kubernetes 1.35, plugins/interpodaffinity and
plugins/podtopologyspread.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterator, Mapping
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.api.selectors import Selector
from k8sedu.kube.scheduler.state.columns import Columns
from k8sedu.kube.scheduler.state.label_index import ByLabels, BySelector, anchors
from k8sedu.kube.scheduler.state.pods import Kin, PodInfo
from k8sedu.kube.scheduler.state.terms import NO_TERMS, Term, Terms

Counts = NDArray[np.int32]

REMEMBERED = 4096
"""Number of kins whose matching terms are cached."""
QUESTIONS = 2048
"""Number of queries with a column (40 MB at 5,000 nodes). The least recently used one is dropped
first.
"""


NOBODY = "nobody"
"""The name of a column that is always 0, for queries that match no Pod."""


class Condition(NamedTuple):
    """Selects Pods with these labels in these namespaces; None means all namespaces."""

    selector: Selector
    namespaces: tuple[str, ...] | None = None


class Question(NamedTuple):
    """A query that selects the Pods that meet all of these conditions."""

    conditions: tuple[Condition, ...]
    counts_terminating: bool = True

    @property
    def anchor(self) -> Selector:
        """The selector by which the index finds this query: the first one with an anchor, if
        there is one.
        """
        return next(
            (
                condition.selector
                for condition in self.conditions
                if anchors(condition.selector) is not None
            ),
            self.conditions[0].selector,
        )

    def matches(self, kin: Kin) -> bool:
        """Return whether Pods of this kin match."""
        namespace, labels, terminating = kin
        if terminating and not self.counts_terminating:
            return False
        return all(
            (known is None or namespace in known) and selector.matches(labels)
            for selector, known in self.conditions
        )


class _Family:
    """The Pods of one kin: their number per row, and the queries that they match."""

    __slots__ = ("questions", "rows")

    def __init__(self, questions: list[Question]) -> None:
        self.rows: dict[int, int] = {}
        self.questions = questions


class Held(NamedTuple):
    """An affinity term of running Pods, and the kind of the term."""

    sort: str
    """The name of a field of `Terms`."""
    term: Term


class Neighbours:
    """The Pods of all rows, counted by selector and term.

    Args:
        length: the number of rows.
    """

    def __init__(self, length: int) -> None:
        self._families: dict[Kin, _Family] = {}
        self._by_labels: ByLabels[Kin] = ByLabels()
        self._by_selector: BySelector[Question] = BySelector()
        self._columns = Columns(np.int32, length=length)
        self._asked: OrderedDict[Question, None] = OrderedDict()
        self._held: dict[Held, dict[int, int]] = {}
        self._held_by_selector: BySelector[Held] = BySelector()
        self._matching: dict[tuple[Kin, Mapping[str, str]], tuple[Held, ...]] = {}

    def resize(self, length: int) -> None:
        """Extend the columns for more rows."""
        self._columns.resize(length)

    def add(self, info: PodInfo, row: int) -> None:
        """Add a Pod. O(queries that match it + its affinity terms)."""
        family = self._families.get(info.kin)
        if family is None:
            family = self._new_family(info.kin)
        family.rows[row] = family.rows.get(row, 0) + 1
        for question in family.questions:
            self._columns[question][row] += 1
        if info.terms is not NO_TERMS:
            for held in _held_by(info.terms):
                self._hold(held, row)

    def _new_family(self, kin: Kin) -> _Family:
        possible = self._by_selector.candidates(kin[1])
        family = self._families[kin] = _Family(
            [question for question in possible if question.matches(kin)]
        )
        self._by_labels.add(kin[1], kin)
        return family

    def remove(self, info: PodInfo, row: int) -> None:
        """Remove a Pod. O(queries that match it + its affinity terms)."""
        family = self._families[info.kin]
        _less(family.rows, row)
        for question in family.questions:
            self._columns[question][row] -= 1
        if not family.rows:
            del self._families[info.kin]
            self._by_labels.remove(info.kin[1], info.kin)
        if info.terms is not NO_TERMS:
            for held in _held_by(info.terms):
                self._let_go(held, row)

    def _hold(self, held: Held, row: int) -> None:
        rows = self._held.get(held)
        if rows is None:
            rows = self._held[held] = {}
            self._held_by_selector.add(held.term.selector, held)
            self._matching.clear()
        rows[row] = rows.get(row, 0) + 1

    def _let_go(self, held: Held, row: int) -> None:
        rows = self._held[held]
        _less(rows, row)
        if not rows:
            del self._held[held]
            self._held_by_selector.remove(held.term.selector, held)
            self._matching.clear()

    # -- counting running Pods ---------------------------------------------------------------------

    def count(self, question: Question) -> Counts:
        """Return the number of matching Pods per row, as a read-only column."""
        try:
            self._asked.move_to_end(question)
        except KeyError:
            if next(self._by_labels.candidates(question.anchor), None) is None:
                return self._columns[NOBODY]  # no Pod can match yet, so the query needs no column
            self._learn(question)
        column: Counts = self._columns[question]
        return column

    def _learn(self, question: Question) -> None:
        if len(self._asked) >= QUESTIONS:
            self._unlearn(next(iter(self._asked)))
        self._asked[question] = None
        self._by_selector.add(question.anchor, question)
        column = self._columns[question]
        for kin in self._by_labels.candidates(question.anchor):
            if question.matches(kin):
                family = self._families[kin]
                family.questions.append(question)
                for row, number in family.rows.items():
                    column[row] += number

    def _unlearn(self, question: Question) -> None:
        del self._asked[question]
        self._columns.drop(question)
        self._by_selector.remove(question.anchor, question)
        for kin in self._by_labels.candidates(question.anchor):
            if question.matches(kin):
                self._families[kin].questions.remove(question)

    # -- the terms of running Pods -----------------------------------------------------------------

    def terms_that_mean(
        self, info: PodInfo, namespace_labels: Mapping[str, str]
    ) -> tuple[Held, ...]:
        """Return the terms of running Pods that match this Pod. The first call for a kin costs
        O(different terms that may match).
        """
        asked = (info.kin, namespace_labels)
        matching = self._matching.get(asked)
        if matching is None:
            if len(self._matching) > REMEMBERED:
                self._matching.clear()
            possible = self._held_by_selector.candidates(info.labels)
            matching = tuple(
                held
                for held in possible
                if held.term.matches(info.namespace, info.labels, namespace_labels)
            )
            self._matching[asked] = matching
        return matching

    def holders(self, held: Held) -> Mapping[int, int]:
        """Return the number of Pods with this term per row."""
        return self._held[held]

    def check(self, pods: Iterator[tuple[PodInfo, int]]) -> None:
        """Check that the index equals a new index built from these Pods."""
        fresh = Neighbours(self._columns.length)
        for info, row in pods:
            fresh.add(info, row)
        assert {kin: family.rows for kin, family in self._families.items()} == {
            kin: family.rows for kin, family in fresh._families.items()
        }
        assert self._held == fresh._held
        for question in self._asked:
            assert (self._columns[question] == fresh.count(question)).all()


def _held_by(terms: Terms) -> Iterator[Held]:
    for sort, terms_of_sort in zip(Terms._fields, terms, strict=True):
        for term in terms_of_sort:
            yield Held(sort, term)


def _less(counts: dict[int, int], row: int) -> None:
    counts[row] -= 1
    if not counts[row]:
        del counts[row]
