"""Timed user commands for swarm mode: create, update, roll back and scale a service, or drain a
node.

Source: `docker service create`, `update`, `rollback`, `scale` and `docker node update
--availability`.
Left out: removing a service; scale it to 0 instead.
"""

from typing import Any, NamedTuple

from k8sedu.limits import REPLICAS, check_numbers
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.swarm.errors import SwarmError
from k8sedu.swarm.mode.service import Service, Update


class Order(NamedTuple):
    """One command of a user. Create commands with the functions below."""

    at_ms: int
    kind: str
    target: str
    service: Service | None = None
    spec: tuple[tuple[str, Any], ...] = ()
    """Changed fields of the spec."""
    replicas: int | None = None
    availability: str = ""
    config: tuple[tuple[str, Any], ...] = ()
    """Changed fields of the service's update settings."""

    @property
    def text(self) -> str:
        """The command, almost as you would type it.

        >>> update("web", image="web:2", at_ms=9_000).text
        'at 9000 service update --image web:2 web'
        """
        flags = [*self.spec, *self.config]
        if self.replicas is not None:
            flags.append(("replicas", self.replicas))
        if self.availability:
            flags.append(("availability", self.availability))
        options = " ".join(f"--{name.replace('_', '-')} {value}" for name, value in flags)
        noun = "node" if self.availability else "service"
        verb = "update" if self.availability else self.kind
        return " ".join(
            part for part in (f"at {self.at_ms}", noun, verb, options, self.target) if part
        )


def create(service: Service, *, at_ms: int) -> Order:
    """Return the command `docker service create`."""
    return Order(_check_time(at_ms), "create", service.name, service=service.checked())


def update(name: str, *, at_ms: int, **changes: Any) -> Order:
    """Return the command `docker service update`. Fields of `Spec` (image, fails_after_ms, …)
    define the new version, and fields of `Update` its rollout.

    Raises:
        SwarmError: a field is unknown.
    """
    settings = {key: value for key, value in changes.items() if key in Update._fields}
    spec_changes = {key: value for key, value in changes.items() if key not in settings}
    for key in spec_changes:
        if key not in SPEC_FIELDS:
            raise SwarmError(
                f"unknown field {key!r} in an update, expected one of"
                f" {', '.join((*SPEC_FIELDS, *Update._fields))}"
            )
    return Order(
        _check_time(at_ms),
        "update",
        name,
        spec=tuple(spec_changes.items()),
        config=tuple(settings.items()),
    )


def rollback(name: str, *, at_ms: int) -> Order:
    """Return the command `docker service rollback`, which restores the previous version."""
    return Order(_check_time(at_ms), "rollback", name)


def scale(name: str, replicas: int, *, at_ms: int) -> Order:
    """Return the command `docker service scale`, which changes the number of tasks without a new
    version.
    """
    REPLICAS.check(f"the number of replicas of {name!r}", replicas)
    return Order(_check_time(at_ms), "scale", name, replicas=replicas)


@suggests_keywords
def drain(node: str, *, at_ms: int, availability: str = "drain") -> Order:
    """Return the command `docker node update --availability drain`, which moves all tasks to other
    nodes. With `"active"`, the node accepts tasks again; with `"pause"`, it gets no new ones.
    """
    if availability not in {"active", "pause", "drain"}:
        raise SwarmError(f"unknown availability {availability!r}, expected active, pause or drain")
    return Order(_check_time(at_ms), "drain", node, availability=availability)


def _check_time(at_ms: int) -> int:
    check_numbers(at_ms=at_ms)
    if at_ms < 0:
        raise SwarmError(f"at_ms is {at_ms}, expected 0 or later")
    return at_ms


SPEC_FIELDS = (
    "image",
    "cpu_millicores",
    "memory_bytes",
    "constraints",
    "preferences",
    "max_replicas_per_node",
    "stop_grace_ms",
    "stop_ms",
    "fails_after_ms",
    "runs_ms",
)
