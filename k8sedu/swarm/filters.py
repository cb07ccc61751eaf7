"""Classic Swarm's filters: which hosts are suitable, before any weights are computed.

There are seven, in this order: **health** (the host answers), **port** (the host port is free),
**containerslots** (the host is below its maximum number of containers), **dependency** (containers
that share a network or volumes must be on the same host), **affinity** (close to existing
containers and images, or away from them), **constraint** (labels of the host), **whitelist**. Each
passes its remaining hosts to the next. If none remain, the search ends, and the message lists all
conditions up to this filter.

Soft expressions (`==~`) cause up to two rounds: one with them, and if that fails (because of a
filter *or* the weights), one without.

Source: docker-archive/classicswarm, scheduler/filter (health.go, port.go, slots.go, dependency.go,
affinity.go, constraint.go, whitelist.go, filter.go) and scheduler.go (SelectNodesForContainer).
Left out: ports of `--net=host`.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from random import Random
from typing import NamedTuple

from k8sedu.swarm.classic import Engine, Wanted, lacks, rank
from k8sedu.swarm.errors import SwarmError
from k8sedu.swarm.expressions import Expression


class Filter(NamedTuple):
    """A filter, with its name, the test that a host must pass, and the conditions to list in the
    error message.
    """

    name: str
    keeps: Callable[[Wanted, Engine], bool]
    says: Callable[[Wanted], list[str]]


def apply(
    wanted: Wanted,
    engines: Iterable[Engine],
    filters: Sequence[Filter] | None = None,
    *,
    soft: bool = True,
) -> list[Engine]:
    """Apply the filters one after the other.

    >>> engines = [Engine("h1", 4_000, 8, labels={"storage": "ssd"}), Engine("h2", 4_000, 8)]
    >>> [engine.name for engine in apply(Wanted(constraints=("storage==ssd",)), engines)]
    ['h1']

    Raises:
        SwarmError: no host is left; the message is Swarm's.
    """
    candidates = list(engines)
    rules = FILTERS if filters is None else filters
    request = wanted if soft else without_soft(wanted)
    for position, rule in enumerate(rules):
        candidates = [engine for engine in candidates if rule.keeps(request, engine)]
        if not candidates:
            raise SwarmError(_explain_no_host(wanted, rules[: position + 1]))
    return candidates


def without_soft(wanted: Wanted) -> Wanted:
    """Return the container with only its hard expressions.

    >>> without_soft(Wanted(constraints=("storage==ssd", "region==~eu"))).constraints
    ('storage==ssd',)
    """
    constraints, affinities, whitelist = map(
        _drop_soft, (wanted.constraints, wanted.affinities, wanted.whitelist)
    )
    return wanted._replace(constraints=constraints, affinities=affinities, whitelist=whitelist)


def _drop_soft(texts: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(text for text in texts if not Expression.parse(text).is_soft)


def _explain_no_host(request: Wanted, filters: Sequence[Filter]) -> str:
    if filters[-1].name == "health":
        return "No healthy node available in the cluster"
    reasons = [rule.says(request) for rule in filters]
    lines = "".join(f"\n[{' '.join(conditions)}]" for conditions in reasons if conditions)
    return f"Unable to find a node that satisfies the following conditions {lines}"


def select(
    wanted: Wanted,
    engines: Iterable[Engine],
    strategy: str = "spread",
    *,
    rng: Random | None = None,
    filters: Sequence[Filter] | None = None,
) -> list[Engine]:
    """Return the hosts that may take a container, the best first: apply the filters, then the
    strategy. Soft expressions are ignored only if the search with them finds no host.

    Raises:
        SwarmError: no host is left, or an expression or the strategy is not valid.
    """
    hosts = list(engines)
    try:
        return rank(wanted, apply(wanted, hosts, filters), strategy, rng=rng)
    except SwarmError:
        return rank(wanted, apply(wanted, hosts, filters, soft=False), strategy, rng=rng)


def verdicts(wanted: Wanted, engines: Iterable[Engine]) -> dict[str, str]:
    """Return host → the reason why it is not suitable: the first filter that rejects it, or the
    resource that it lacks. For a suitable host, the reason is an empty string.
    """
    rejections = {}
    for engine in engines:
        failures = (rule.name for rule in FILTERS if not rule.keeps(without_soft(wanted), engine))
        rejections[engine.name] = next(failures, "") or lacks(wanted, engine)
    return rejections


# -- the seven filters -----------------------------------------------------------------------------


def _is_healthy(_request: Wanted, engine: Engine) -> bool:
    return engine.is_healthy


def _has_free_ports(request: Wanted, engine: Engine) -> bool:
    """Check whether the host ports are free. A stopped container keeps its ports, because it may be
    started again.
    """
    used_ports = [port for container in engine.containers for port in container.wanted.ports]
    return not any(
        port.host_port and port.conflicts_with(used_port)
        for port in request.ports
        for used_port in used_ports
    )


def _has_free_slot(_request: Wanted, engine: Engine) -> bool:
    """Check the host's label `containerslots`; a label that is not a number is ignored."""
    slots = engine.labels.get("containerslots", "")
    return not slots.isdecimal() or len(engine.containers) < int(slots)


def _has_dependencies(request: Wanted, engine: Engine) -> bool:
    return all(engine.holds(name) for name in request.needs)


def _matches_affinities(request: Wanted, engine: Engine) -> bool:
    return all(
        affinity.matches(_list_affinity_values(affinity, engine))
        for affinity in map(Expression.parse, request.affinities)
    )


def _list_affinity_values(affinity: Expression, engine: Engine) -> Iterator[str]:
    """Return the values to compare with an affinity: names of containers, images with and without
    tags, or a label of the containers.
    """
    if affinity.key == "container":
        yield from (container.wanted.name for container in engine.containers)
    elif affinity.key == "image":
        for image in engine.images:
            yield from (image, image.rpartition(":")[0] or image)
    else:
        yield from (
            container.wanted.labels.get(affinity.key, "") for container in engine.containers
        )


def _matches_constraints(request: Wanted, engine: Engine) -> bool:
    """Check the constraints. The key `node` means the host's name, every other key a label."""
    for constraint in map(Expression.parse, request.constraints):
        value = engine.name if constraint.key == "node" else engine.labels.get(constraint.key, "")
        if not constraint.matches([value]):
            return False
    return True


def _is_whitelisted(request: Wanted, engine: Engine) -> bool:
    """Check the whitelist: host names separated by `|`. The key is ignored."""
    return all(
        engine.name in expression.value.split("|")
        for expression in map(Expression.parse, request.whitelist)
    )


def _describe_ports(request: Wanted) -> list[str]:
    return [f"port {port.host_port} (Bridge mode)" for port in request.ports if port.host_port]


FILTERS = (
    Filter("health", _is_healthy, lambda _: []),
    Filter("port", _has_free_ports, _describe_ports),
    Filter("containerslots", _has_free_slot, lambda _: ["free slots"]),
    Filter(
        "dependency",
        _has_dependencies,
        lambda request: [f"--link={name}" for name in request.needs],
    ),
    Filter(
        "affinity",
        _matches_affinities,
        lambda request: [_describe_expression(text) for text in request.affinities],
    ),
    Filter(
        "constraint",
        _matches_constraints,
        lambda request: [str(Expression.parse(text)) for text in request.constraints],
    ),
    Filter(
        "whitelist",
        _is_whitelisted,
        lambda request: [_describe_expression(text) for text in request.whitelist],
    ),
)
"""All filters, in the order in which they are applied."""


def _describe_expression(text: str) -> str:
    expression = Expression.parse(text)
    return f"{expression} (soft={'true' if expression.is_soft else 'false'})"
