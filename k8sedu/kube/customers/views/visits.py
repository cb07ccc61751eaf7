"""The customers of one Service as columns, from which tables, charts and explanations count."""

from collections.abc import Iterable
from itertools import chain
from operator import itemgetter
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.customers.records import ANSWERED, WAITING, CustomerRow, Report


class Visits(NamedTuple):
    """One array for each field of `CustomerRow`, in the order of arrival."""

    number: NDArray[np.int64]
    arrival_us: NDArray[np.int64]
    end_us: NDArray[np.int64]
    pod: NDArray[np.object_]
    outcome: NDArray[np.object_]
    cause: NDArray[np.object_]
    attempts: NDArray[np.int64]

    @property
    def size(self) -> int:
        """The number of customers."""
        return len(self.number)

    @property
    def is_answered(self) -> NDArray[np.bool_]:
        """Whether each customer has got an answer."""
        return np.equal(self.outcome, ANSWERED)

    @property
    def is_waiting(self) -> NDArray[np.bool_]:
        """Whether each customer is still waiting when the run ends."""
        return np.equal(self.outcome, WAITING)

    @property
    def is_lost(self) -> NDArray[np.bool_]:
        """Whether each customer has left without an answer."""
        return ~(self.is_answered | self.is_waiting)

    @property
    def stay_us(self) -> NDArray[np.int64]:
        """How long each customer has stayed. With an answer, this is the latency."""
        return self.end_us - self.arrival_us

    def select(self, choice: NDArray[Any]) -> Visits:
        """Return the customers that a mask or an array of positions chooses."""
        return Visits._make(column[choice] for column in self)


def collect_visits(reports: Iterable[Report]) -> Visits:
    """Return the customers in the reports of one Service."""
    rows = list(chain.from_iterable(report.rows for report in reports))
    text_fields = ("pod", "outcome", "cause")
    visits = Visits._make(
        np.fromiter(map(itemgetter(index), rows), object if field in text_fields else np.int64)
        for index, field in enumerate(CustomerRow._fields)
    )
    return visits.select(visits.number.argsort())
