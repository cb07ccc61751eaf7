"""Node labels as columns: for each key, a number per node that encodes the value.

Comparing strings on 5,000 nodes is slow. So each value of a key gets a number when it first
appears. The column contains this number, or -1 if the label is missing. A condition is evaluated
once per *value*, and looked up for each node.

Source: none; databases call it dictionary encoding.
"""

from collections.abc import Callable, Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.scheduler.state.columns import Columns
from k8sedu.kube.scheduler.statuses import Truth

MISSING = -1

type Codes = NDArray[np.int32]


class Labels:
    """The labels of all rows, by key.

    >>> labels = Labels()
    >>> labels.set(0, {"zone": "a"}), labels.set(1, {"zone": "b"}), labels.set(2, {})
    (None, None, None)
    >>> (
    ...     labels.codes("zone")[:3].tolist(),
    ...     labels.where("zone", lambda value: value != "a")[:3].tolist(),
    ... )
    ([0, 1, -1], [False, True, True])
    """

    def __init__(self) -> None:
        self._codes = Columns(np.int32, MISSING)
        self._values: dict[str, dict[str, int]] = {}
        self._rows: dict[int, Mapping[str, str]] = {}

    def resize(self, length: int) -> None:
        """Extend the columns for more rows."""
        self._codes.resize(length)

    def set(self, row: int, labels: Mapping[str, str]) -> None:
        """Set the labels of a row. O(keys in use)."""
        self._rows[row] = labels
        for key, values in self._values.items():
            value = labels.get(key)
            self._codes[key][row] = (
                MISSING if value is None else values.setdefault(value, len(values))
            )

    def clear(self, row: int) -> None:
        """Clear the row of a removed node."""
        self._rows.pop(row, None)
        self._codes.clear(row)

    def codes(self, key: str) -> Codes:
        """Return the encoded value of a key for each row; -1 if the label is missing. The first
        call for a key costs O(rows).
        """
        if key not in self._values:
            values = self._values.setdefault(key, {})
            column = self._codes[key]
            for row, labels in self._rows.items():
                if key in labels:
                    column[row] = values.setdefault(labels[key], len(values))
        return self._codes[key]

    def values(self, key: str) -> dict[str, int]:
        """Return the known values of a key, with their numbers."""
        self.codes(key)
        return self._values[key]

    def where(self, key: str, test: Callable[[str | None], bool]) -> Truth:
        """Return the rows whose value passes a test. The test is called once per value, with None
        for a missing label.
        """
        codes = self.codes(key)
        # The answer for a missing label comes last, where the code -1 selects it.
        answers: list[Any] = [*map(test, self._values[key]), test(None)]
        passes: NDArray[np.bool_] = np.array(answers, dtype=bool)[codes]
        return passes

    def one_of(self, key: str, values: tuple[str, ...]) -> Truth:
        """Return the rows whose label has one of these values. O(rows) per value."""
        codes = self.codes(key)
        code_by_value = self.values(key)
        matching_codes = [code_by_value[value] for value in values if value in code_by_value]
        is_matching: Truth = (
            np.isin(codes, matching_codes)
            if len(matching_codes) != 1
            else codes == matching_codes[0]
        )
        return is_matching
