"""The result of a scheduling cycle: a node, or the reasons why no node fits.

Results are stored in columns and converted to names only on request, since most are never read.

Source: kubernetes 1.35, pkg/scheduler/schedule_one.go (ScheduleResult),
staging/src/k8s.io/kube-scheduler/framework/types.go (Diagnosis, FitError).
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from copy import copy
from functools import cached_property
from typing import Any, NamedTuple

import numpy as np

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.messages import NO_NODES, fit_error
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import PostFiltered
from k8sedu.kube.scheduler.reasons import NOT_CHOSEN_BY_ALL
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.table import Rows
from k8sedu.kube.scheduler.statuses import SUCCESS, Code, Ints, Rejection, Status, Truth


class Filtered:
    """The results of the filters for some nodes.

    Args:
        nodes: the nodes.
        rejections: (plugin, its rejections) in the order of the profile.
        overrides: nodes that are rejected because of the Pods nominated to them.
    """

    def __init__(self, nodes: Nodes, rejections: Sequence[tuple[str, Sequence[Rejection]]]) -> None:
        self.nodes = nodes
        self.rejections = rejections
        self.passes: Truth = np.ones(len(nodes), dtype=bool)
        self.overrides: dict[int, Status] = {}
        for _, rejection_list in rejections:
            for rejection in rejection_list:
                self.passes &= ~rejection.where

    def override(self, place: int, status: Status) -> None:
        """Reject one node with this status."""
        self.overrides[place] = status
        self.passes[place] = False

    def status(self, place: int) -> Status:
        """Return the status of the first plugin that rejects the node; Success if none does."""
        if place in self.overrides:
            return self.overrides[place]
        # The real scheduler stops filtering a node at its first rejection, so the reasons of later
        # plugins never appear in an event.
        for plugin, rejection_list in self.rejections:
            status = verdict(plugin, rejection_list, place)
            if status is not SUCCESS:
                return status
        return SUCCESS

    def statuses(self) -> dict[str, Status]:
        """Return node → status, for rejected nodes."""
        names = self.nodes.names
        return {names[place]: self.status(place) for place in np.flatnonzero(~self.passes).tolist()}


def verdict(plugin: str, rejections: Sequence[Rejection], place: int) -> Status:
    """Return the status of one plugin for one node, with all reasons. It is unresolvable if one of
    the reasons is.
    """
    matching = [rejection for rejection in rejections if rejection.where[place]]
    if not matching:
        return SUCCESS
    code = (
        Code.UNRESOLVABLE
        if any(rejection.code is Code.UNRESOLVABLE for rejection in matching)
        else matching[0].code
    )
    return Status(code, tuple(dict.fromkeys(rejection.reason for rejection in matching)), plugin)


class Diagnosis:
    """Why a Pod fits on no node.

    Args:
        pre_filter: the result of PreFilter.
        filtered: the results of the filters; None if PreFilter has rejected the Pod.
        names: the nodes that PreFilter allows; None for all.
        narrowed_by: the plugins that restrict the nodes.
        everyone: all nodes.
    """

    def __init__(
        self,
        everyone: Nodes,
        pre_filter: Status = SUCCESS,
        filtered: Filtered | None = None,
        names: tuple[str, ...] | None = None,
        narrowed_by: tuple[str, ...] = (),
    ) -> None:
        self.everyone = everyone
        self.pre_filter = pre_filter
        self.filtered = filtered
        self.names = names
        self.narrowed_by = narrowed_by

    @property
    def pre_filter_message(self) -> str:
        """The first part of the event: the reason of the PreFilter plugin that rejected the Pod, if
        one did.
        """
        return "" if self.pre_filter.is_success else self.pre_filter.message

    @cached_property
    def rejected(self) -> dict[str, Status]:
        """Node → status, for every rejected node."""
        if not self.pre_filter.is_success:
            # No node was filtered, but preemption needs a status for each one.
            return dict.fromkeys(self.everyone.names, self.pre_filter)
        statuses = self.filtered.statuses() if self.filtered else {}
        if self.names is None:
            return statuses
        # No eviction helps on a node that PreFilter has excluded.
        excluded = Status(
            Code.UNRESOLVABLE, (NOT_CHOSEN_BY_ALL.format(plugins=" ".join(self.narrowed_by)),)
        )
        allowed = set(self.names)
        all_statuses = {
            name: statuses.get(name) if name in allowed else excluded
            for name in self.everyone.names
        }
        return {name: status for name, status in all_statuses.items() if status is not None}

    def statuses(self) -> dict[str, Status]:
        """Return node → status, for every rejected node."""
        return self.rejected

    @property
    def plugins(self) -> tuple[str, ...]:
        """The plugins that rejected the Pod, sorted. An event that may help one of them triggers a
        retry.
        """
        narrowed = self.narrowed_by if self.names is not None else ()
        return tuple(
            sorted(
                {status.plugin for status in self.rejected.values() if status.plugin}
                | set(narrowed)
            )
        )

    def counts(self) -> dict[str, int]:
        """Return reason → number of nodes, as in the event. A node with two reasons counts
        twice.
        """
        return dict(
            Counter(reason for status in self.rejected.values() for reason in status.reasons)
        )

    def candidates(self) -> tuple[str, ...]:
        """Return the nodes on which preemption may help."""
        return tuple(
            name for name, status in self.rejected.items() if status.code is Code.UNSCHEDULABLE
        )


class Scored(NamedTuple):
    """The scores of the feasible nodes; each column has one value per node."""

    nodes: Nodes
    raw: Mapping[str, Ints]
    normalized: Mapping[str, Ints]
    weights: Mapping[str, int]
    skipped: tuple[str, ...]
    weighted: Ints
    """Normalized scores times weights, one row per plugin."""

    @property
    def total(self) -> Ints:
        """The sum of all weighted scores."""
        total: Ints = self.weighted.sum(axis=0)
        return total


class Decision:
    """The result of a scheduling cycle.

    Args:
        cycle: the scheduling cycle, with the Pod.
        node: the chosen node; "" if there is none.
        evaluated: the number of filtered nodes.
        advance: the number of nodes by which the start of the next search moves; 0 if only the
            nominated node was tried.
        rows: the feasible nodes in the order of the search.
        diagnosis: why the other nodes were rejected.
    """

    def __init__(
        self,
        cycle: Cycle,
        diagnosis: Diagnosis,
        *,
        node: str = "",
        evaluated: int = 0,
        advance: int = 0,
        rows: Rows | None = None,
    ) -> None:
        self.cycle = cycle
        self.diagnosis = diagnosis
        self.node = node
        self.evaluated = evaluated
        self.advance = advance
        self.rows: Rows = np.empty(0, dtype=np.intp) if rows is None else rows
        self.scores: Scored | None = None
        """The results of the score plugins; None with fewer than two feasible nodes, since the
        plugins do not run then.
        """
        self.total: Ints | None = None
        self.place = 0
        """The position of the chosen node among the feasible ones."""
        self.framework: Any = None
        """The framework that decided. Preemption uses it to check whether a node fits."""
        self.nominated: Mapping[str, Sequence[Pod]] = {}
        self.post_filtered: PostFiltered | None = None
        """The result of preemption, if it was tried."""

    @property
    def pod(self) -> str:
        """The Pod, as namespace/name."""
        return self.cycle.pod.key

    @property
    def status(self) -> Status:
        """Success, or the status of a Pod without a node."""
        if self.node:
            return SUCCESS
        if not self.diagnosis.pre_filter.is_success:
            return self.diagnosis.pre_filter
        return Status(Code.UNSCHEDULABLE, tuple(sorted(self.diagnosis.counts())))

    @property
    def feasible(self) -> tuple[str, ...]:
        """The feasible nodes, in the order of the search."""
        return self.cycle.table.names_of(self.rows)

    @property
    def scored(self) -> bool:
        """Whether the nodes were scored."""
        return self.total is not None

    @property
    def totals(self) -> dict[str, int]:
        """Node → total score; empty if the nodes were not scored."""
        if self.total is None:
            return {}
        return dict(zip(self.feasible, self.total.tolist(), strict=True))

    @property
    def score(self) -> int | None:
        """The total score of the chosen node; None if the nodes were not scored."""
        return None if self.total is None else int(self.total[self.place])

    @property
    def message(self) -> str:
        """The FailedScheduling message, including that of preemption; "" if the Pod has a node."""
        if self.node:
            return ""
        nodes = len(self.cycle.everyone)
        if not nodes:
            return NO_NODES
        explanations = (
            () if self.framework is None else self.framework.post_filter(self).status.reasons
        )
        reasons = {name: status.reasons for name, status in self.diagnosis.rejected.items()}
        pre_filter_message = self.diagnosis.pre_filter_message
        return fit_error(
            nodes,
            {} if pre_filter_message else reasons,
            pre_filter=pre_filter_message,
            post_filter=", ".join(explanations),
            release=self.cycle.release,
        )

    def collect_verdicts(self, names: Iterable[str]) -> dict[str, tuple[str, float | None]]:
        """Return the reason against each of these nodes and its score, if it was examined."""
        totals = self.totals
        verdicts = {name: ("", totals.get(name)) for name in self.feasible}
        for name, status in self.diagnosis.rejected.items():
            verdicts[name] = status.message, None
        return {name: verdicts[name] for name in names if name in verdicts}

    def weigh_scores(self) -> dict[str, dict[str, int]]:
        """Return plugin → node → weighted score; nothing if the nodes were not scored."""
        if (scores := self.scores) is None:
            return {}
        names = scores.nodes.names
        return {
            plugin: dict(zip(names, (column * scores.weights[plugin]).tolist(), strict=True))
            for plugin, column in scores.normalized.items()
        }

    def without_scores(self) -> Decision:
        """Return a copy without the scores of each plugin, which take most of the memory. The
        totals remain.
        """
        small = copy(self)
        small.scores = None
        return small

    def __repr__(self) -> str:
        return (
            f"Decision({self.pod} → {self.node or 'nowhere'}, {len(self.rows)} of {self.evaluated}"
            " nodes feasible)"
        )
