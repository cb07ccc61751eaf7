"""Finds every possible path of a packet through a node when only the node's rules are known.

An unknown condition can be true or false, and each value can lead to a different path. So the
packet is sent several times: first with every condition false, then with one more condition true
each time, until all combinations are tried. Usually all paths have the same outcome, so the
condition does not matter.

Left out: paths beyond `MAX_PATHS`. The result shows whether some were not tried.
"""

from random import Random
from typing import NamedTuple

from k8sedu.kube.proxy.conntrack import Conntrack
from k8sedu.kube.proxy.iptables.unknown_matches import Site, UnknownCondition, UnknownMatches
from k8sedu.kube.proxy.iptables.walk import Kernel, follow
from k8sedu.kube.proxy.packet import Packet, Walk

MAX_PATHS = 256
"""Maximum number of paths."""
MAX_CHECKED_RULES = 2_000_000
"""Maximum number of checked rules in total, since following one packet through a large node checks
thousands of rules.
"""


class PossiblePath(NamedTuple):
    """One path of the packet, with the answers that were assumed for it."""

    walk: Walk
    assumed: tuple[tuple[UnknownCondition, bool], ...] = ()


class PossiblePaths(NamedTuple):
    """All possible paths of one packet; the first one takes every unknown condition as false."""

    tried: tuple[PossiblePath, ...]
    is_all: bool = True
    """Whether every path was tried."""


def possible_paths(
    kernel: Kernel, packet: Packet, site: Site, *, rng: Random, with_misses: bool = False
) -> PossiblePaths:
    """Send a packet once for every combination of answers to the unknown conditions.

    The random numbers are the same on all paths, so only the answers differ. conntrack stores the
    connection of the first path.

    >>> from k8sedu.kube.proxy.iptables.recent import Recent
    >>> from k8sedu.kube.proxy.iptables.ruleset import Ruleset
    >>> from k8sedu.kube.proxy.settings import ProxySettings
    >>> friends = [
    ...     "-A FORWARD -m conntrack --ctstate ESTABLISHED -j ACCEPT",
    ...     "-A FORWARD -m set --match-set FRIENDS src -j ACCEPT",
    ... ]
    >>> kernel = Kernel(
    ...     Ruleset.of({"filter": {"FORWARD": [*friends, "-A FORWARD -j DROP"]}}),
    ...     ProxySettings(),
    ...     Conntrack(),
    ...     Recent(),
    ... )
    >>> found = possible_paths(
    ...     kernel, Packet("10.244.1.9", 40001, "10.244.1.3", 80), Site(), rng=Random(1)
    ... )
    >>> [(path.walk.outcome, [answer for _, answer in path.assumed]) for path in found.tried]
    [('dropped', [False]), ('unserved', [True])]
    """
    rng_state = rng.getstate()
    recent = kernel.recent.copy()
    unknown = UnknownMatches(site)
    first_walk = follow(kernel, packet, rng=rng, with_misses=with_misses, unknown=unknown)
    paths = [PossiblePath(first_walk, tuple(unknown.answers.items()))]
    pending = _next_assumptions((), unknown)
    rules_asked = first_walk.rules_asked
    while pending and len(paths) < MAX_PATHS and rules_asked < MAX_CHECKED_RULES:
        assumptions = pending.pop()
        unknown = UnknownMatches(site, assumptions)
        replay_rng = Random(0)
        replay_rng.setstate(rng_state)
        # A connection or an affinity entry from an earlier walk would decide this one.
        fresh_kernel = kernel._replace(conntrack=Conntrack(), recent=recent.copy())
        walk = follow(
            fresh_kernel, packet, rng=replay_rng, with_misses=with_misses, unknown=unknown
        )
        paths.append(PossiblePath(walk, tuple(unknown.answers.items())))
        pending += _next_assumptions(assumptions, unknown)
        rules_asked += walk.rules_asked
    return PossiblePaths(tuple(paths), is_all=not pending)


def _next_assumptions(
    assumptions: tuple[bool, ...], unknown: UnknownMatches
) -> list[tuple[bool, ...]]:
    """Return the values to assume in the next walks. For each condition that was new in this walk,
    there is one further walk, in which this condition is true instead of false.
    """
    answers = tuple(unknown.answers.values())
    return [(*answers[:index], True) for index in range(len(assumptions), len(answers))]
