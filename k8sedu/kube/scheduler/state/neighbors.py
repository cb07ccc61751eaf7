"""Count the Pods on each node that match a selector.

Topology spread and Pod affinity need this number for every Pod on every node; counting each time
would take quadratic time. So Pods with the same namespace, labels and deletion state form a group,
and each query has a column that is updated for every added or removed Pod. The first answer costs
O(groups that may match + matching Pods), later ones O(1).

The affinity terms of running Pods are stored once per term: a thousand replicas with the same
anti-affinity term share one entry.

Source: none for the index; Pods are counted as in kubernetes 1.35, plugins/interpodaffinity and
plugins/podtopologyspread.
"""

from collections import OrderedDict
from collections.abc import Iterator, Mapping
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.api.selectors import Selector
from k8sedu.kube.scheduler.state.columns import Columns
from k8sedu.kube.scheduler.state.label_index import ByLabels, BySelector, anchors
from k8sedu.kube.scheduler.state.pods import PodGroup, PodInfo
from k8sedu.kube.scheduler.state.terms import NO_TERMS, Term, Terms

type Counts = NDArray[np.int32]

MAX_CACHED_GROUPS = 4096
"""Number of groups whose matching terms are cached."""
MAX_QUERIES = 2048
"""Number of queries with a column (40 MB at 5,000 nodes). The least recently used one is dropped
first.
"""


ZERO_COLUMN = "nobody"
"""The name of a column that is always 0, for queries that match no Pod."""


class Condition(NamedTuple):
    """Selects Pods with these labels in these namespaces; None means all namespaces."""

    selector: Selector
    namespaces: tuple[str, ...] | None = None


class PodQuery(NamedTuple):
    """Selects the Pods that meet all of these conditions."""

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

    def matches(self, group: PodGroup) -> bool:
        """Return whether Pods of this group match."""
        namespace, labels, terminating = group
        if terminating and not self.counts_terminating:
            return False
        return all(
            (namespaces is None or namespace in namespaces) and selector.matches(labels)
            for selector, namespaces in self.conditions
        )


class _GroupCounts:
    """The Pods of one group: their number per row, and the queries that they match."""

    __slots__ = ("queries", "rows")

    def __init__(self, queries: list[PodQuery]) -> None:
        self.rows: dict[int, int] = {}
        self.queries = queries


class ExistingTerm(NamedTuple):
    """An affinity term of running Pods, and the kind of the term."""

    kind: str
    """The name of a field of `Terms`."""
    term: Term


class Neighbors:
    """The Pods of all rows, counted by selector and term.

    Args:
        length: the number of rows.
    """

    def __init__(self, length: int) -> None:
        self._groups: dict[PodGroup, _GroupCounts] = {}
        self._groups_by_labels: ByLabels[PodGroup] = ByLabels()
        self._queries_by_selector: BySelector[PodQuery] = BySelector()
        self._columns = Columns(np.int32, length=length)
        self._queries: OrderedDict[PodQuery, None] = OrderedDict()
        self._term_counts: dict[ExistingTerm, dict[int, int]] = {}
        self._terms_by_selector: BySelector[ExistingTerm] = BySelector()
        self._matching: dict[tuple[PodGroup, Mapping[str, str]], tuple[ExistingTerm, ...]] = {}

    def resize(self, length: int) -> None:
        """Extend the columns for more rows."""
        self._columns.resize(length)

    def add(self, info: PodInfo, row: int) -> None:
        """Add a Pod. O(queries that match it + its affinity terms)."""
        counts = self._groups.get(info.group)
        if counts is None:
            counts = self._add_group(info.group)
        counts.rows[row] = counts.rows.get(row, 0) + 1
        for query in counts.queries:
            self._columns[query][row] += 1
        if info.terms is not NO_TERMS:
            for existing in _flatten_terms(info.terms):
                self._add_term(existing, row)

    def _add_group(self, group: PodGroup) -> _GroupCounts:
        candidates = self._queries_by_selector.candidates(group.labels)
        counts = _GroupCounts([query for query in candidates if query.matches(group)])
        self._groups[group] = counts
        self._groups_by_labels.add(group.labels, group)
        return counts

    def remove(self, info: PodInfo, row: int) -> None:
        """Remove a Pod. O(queries that match it + its affinity terms)."""
        counts = self._groups[info.group]
        _decrement_count(counts.rows, row)
        for query in counts.queries:
            self._columns[query][row] -= 1
        if not counts.rows:
            del self._groups[info.group]
            self._groups_by_labels.remove(info.group.labels, info.group)
        if info.terms is not NO_TERMS:
            for existing in _flatten_terms(info.terms):
                self._remove_term(existing, row)

    def _add_term(self, existing: ExistingTerm, row: int) -> None:
        rows = self._term_counts.get(existing)
        if rows is None:
            rows = {}
            self._term_counts[existing] = rows
            self._terms_by_selector.add(existing.term.selector, existing)
            self._matching.clear()
        rows[row] = rows.get(row, 0) + 1

    def _remove_term(self, existing: ExistingTerm, row: int) -> None:
        rows = self._term_counts[existing]
        _decrement_count(rows, row)
        if not rows:
            del self._term_counts[existing]
            self._terms_by_selector.remove(existing.term.selector, existing)
            self._matching.clear()

    # -- counting running Pods ---------------------------------------------------------------------

    def count(self, query: PodQuery) -> Counts:
        """Return the number of matching Pods per row, as a read-only column."""
        if query in self._queries:
            self._queries.move_to_end(query)
        elif next(self._groups_by_labels.candidates(query.anchor), None) is None:
            # No Pod can match yet, so the query needs no column of its own.
            return self._columns[ZERO_COLUMN]
        else:
            self._add_query(query)
        column: Counts = self._columns[query]
        return column

    def _add_query(self, query: PodQuery) -> None:
        if len(self._queries) >= MAX_QUERIES:
            self._drop_query(next(iter(self._queries)))
        self._queries[query] = None
        self._queries_by_selector.add(query.anchor, query)
        column = self._columns[query]
        for group in self._groups_by_labels.candidates(query.anchor):
            if query.matches(group):
                counts = self._groups[group]
                counts.queries.append(query)
                for row, number in counts.rows.items():
                    column[row] += number

    def _drop_query(self, query: PodQuery) -> None:
        del self._queries[query]
        self._columns.drop(query)
        self._queries_by_selector.remove(query.anchor, query)
        for group in self._groups_by_labels.candidates(query.anchor):
            if query.matches(group):
                self._groups[group].queries.remove(query)

    # -- the terms of running Pods -----------------------------------------------------------------

    def terms_matching(
        self, info: PodInfo, namespace_labels: Mapping[str, str]
    ) -> tuple[ExistingTerm, ...]:
        """Return the terms of running Pods that match this Pod. The first call for a group costs
        O(different terms that may match).
        """
        cache_key = (info.group, namespace_labels)
        matching = self._matching.get(cache_key)
        if matching is None:
            if len(self._matching) > MAX_CACHED_GROUPS:
                self._matching.clear()
            possible = self._terms_by_selector.candidates(info.labels)
            matching = tuple(
                existing
                for existing in possible
                if existing.term.matches(info.namespace, info.labels, namespace_labels)
            )
            self._matching[cache_key] = matching
        return matching

    def holders(self, existing: ExistingTerm) -> Mapping[int, int]:
        """Return the number of Pods with this term per row."""
        return self._term_counts[existing]

    def check(self, pods: Iterator[tuple[PodInfo, int]]) -> None:
        """Check that the index equals a new index built from these Pods."""
        fresh = Neighbors(self._columns.length)
        for info, row in pods:
            fresh.add(info, row)
        assert {group: counts.rows for group, counts in self._groups.items()} == {
            group: counts.rows for group, counts in fresh._groups.items()
        }
        assert self._term_counts == fresh._term_counts
        for query in self._queries:
            assert (self._columns[query] == fresh.count(query)).all()


def _flatten_terms(terms: Terms) -> Iterator[ExistingTerm]:
    for kind, terms_of_kind in zip(Terms._fields, terms, strict=True):
        for term in terms_of_kind:
            yield ExistingTerm(kind, term)


def _decrement_count(counts: dict[int, int], row: int) -> None:
    counts[row] -= 1
    if not counts[row]:
        del counts[row]
