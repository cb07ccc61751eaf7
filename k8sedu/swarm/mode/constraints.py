"""`node.labels.zone==a`: swarm mode's constraints. These constraints ignore case, and do not
support globs, regular expressions or a soft form.

Source: moby/swarmkit, manager/constraint/constraint.go.
Left out: `node.ip` with a whole subnet; an IP address is compared as a string.
"""

import re
from functools import lru_cache
from typing import NamedTuple

from k8sedu.swarm.errors import SwarmError
from k8sedu.swarm.mode.store import Node

OPERATORS = ("==", "!=")
_KEY = re.compile(r"(?i)[a-z_][a-z0-9\-_.]+")
_VALUE = re.compile(r"(?i)[a-z0-9:\-_\s.*()?+\[\]\\^$|/]+")
NODE_LABELS = "node.labels."
ENGINE_LABELS = "engine.labels."


class Constraint(NamedTuple):
    """One constraint.

    >>> Constraint.parse("node.labels.zone == A").matches(Node("n1", labels=(("zone", "a"),)))
    True
    >>> Constraint.parse("node.role!=manager").matches(Node("n1", role="manager"))
    False
    """

    key: str
    operator: str
    value: str

    @classmethod
    @lru_cache(maxsize=1024)  # all tasks of a service have the same constraints
    def parse(cls, text: str) -> Constraint:
        """Parse a constraint; spaces around the operator are ignored.

        Raises:
            SwarmError: the operator is missing, or there are invalid characters; the message is
                Docker's.
        """
        operator = next((sign for sign in OPERATORS if sign in text), None)
        if operator is None:
            raise SwarmError(f"constraint expected one operator from {', '.join(OPERATORS)}")
        key, _, value = (part.strip() for part in text.partition(operator))
        if not _KEY.fullmatch(key):
            raise SwarmError(f"key '{key}' is invalid")
        if not _VALUE.fullmatch(value):
            raise SwarmError(f"value '{value}' is invalid")
        return cls(key, operator, value)

    def matches(self, node: Node) -> bool:
        """Return whether the node meets the constraint. No node meets a constraint with an unknown
        key.
        """
        value = value_of(node, self.key)
        if value is None:
            return False
        is_equal = value.casefold() == self.value.casefold()
        return is_equal if self.operator == "==" else not is_equal


def value_of(node: Node, key: str) -> str | None:
    """Return a node's value for a key: "" if the node does not have this label, None if the key is
    unknown.
    """
    name = key.casefold()
    for prefix, labels in ((NODE_LABELS, node.labels), (ENGINE_LABELS, node.engine_labels)):
        if name.startswith(prefix) and len(name) > len(prefix):
            # Unlike the prefix, the name of a label is case-sensitive.
            return dict(labels).get(key[len(prefix) :], "")
    built_in_values = {
        "node.id": node.name,
        "node.hostname": node.name,
        "node.ip": node.address,
        "node.role": node.role,
        "node.platform.os": node.platform[0],
        "node.platform.arch": node.platform[1],
    }
    return built_in_values.get(name)
