"""The cost of keep-alives: one lease for many keys, compared with one lease per key.

A keep-alive is a message to the leader and a reply; it never enters the log. So keep-alives cost
messages, not disk writes, and the cost is per *lease*, not per key. For this reason, Kubernetes
attaches all events of one minute to the same lease.

Source: etcd 3.5, Documentation, "Lease API"; kube-apiserver, storage/etcd3/lease_manager.go.
"""

from typing import NamedTuple

from k8sedu.etcd.parameters import Clients
from k8sedu.etcd.sim import simulate
from k8sedu.limits import KEYS
from k8sedu.sim.faults import request, timeout
from k8sedu.trace import Trace


class KeepAliveCost(NamedTuple):
    """The cost of keeping some keys alive."""

    leases: int
    keys: int
    renewals: int
    """Number of keep-alives that the leader answered."""
    messages: int
    """Number of keep-alive messages in both directions, including forwarded ones."""
    entries: int
    """Number of log entries written in the meantime."""
    revisions: int
    """Number of revisions created in the meantime."""


def keep_alive_cost(
    *, keys: int = 8, ttl_s: int = 3, duration_ms: int = 20_000, seed: int = 0
) -> tuple[KeepAliveCost, KeepAliveCost]:
    """Measure the cost for the same keys on one lease, and on one lease per key.

    >>> one, many = keep_alive_cost(keys=4, duration_ms=12_000)
    >>> many.renewals == 4 * one.renewals, one.entries, many.entries
    (True, 0, 0)
    """
    KEYS.check("keys", keys)
    return (
        _measure_cost(leases=1, keys=keys, ttl_s=ttl_s, duration_ms=duration_ms, seed=seed),
        _measure_cost(leases=keys, keys=keys, ttl_s=ttl_s, duration_ms=duration_ms, seed=seed),
    )


def _measure_cost(
    *, leases: int, keys: int, ttl_s: int, duration_ms: int, seed: int
) -> KeepAliveCost:
    begin_ms = 1_000 + 20 * (leases + keys)
    grants = [f"grant {lease} {ttl_s}" for lease in range(1, leases + 1)]
    puts = [f"put k{key} alive lease {key % leases + 1}" for key in range(keys)]
    setup = [request(line, at_ms=600 + 20 * number) for number, line in enumerate((*grants, *puts))]
    keep_alives = [
        request(f"keep {lease}", node="c1", at_ms=begin_ms) for lease in range(1, leases + 1)
    ]
    run = simulate(
        seed=seed,
        duration_ms=duration_ms,
        faults=[timeout("n1", at_ms=200), *setup, *keep_alives],
        clients=Clients(guests=1, ttl_s=ttl_s),
        frames=False,
    )
    return _count_cost(run, leases=leases, keys=keys, begin_us=begin_ms * 1000)


def _count_cost(run: Trace, *, leases: int, keys: int, begin_us: int) -> KeepAliveCost:
    steps = run.between(begin_us, run.duration_us)
    requests = sum(step.kind == "receive_client_request" for step in steps)
    renewals = sum(step.kind == "keep_alive" for step in steps)
    applied_steps = [step for step in steps if "changed" in step.detail]
    return KeepAliveCost(
        leases,
        keys,
        renewals,
        messages=requests + renewals,
        entries=len(applied_steps),
        revisions=sum(step.detail["changed"] for step in applied_steps),
    )


def term_revision(trace: Trace) -> tuple[tuple[int, int, int, str], ...]:
    """Return the revision after each entry of a run's log, as rows (index, term, revision, kind).

    A transaction creates one revision, however many keys it writes; a delete that finds nothing,
    the grant of a lease and a new leader's empty entry create none.

    >>> from k8sedu.sim.faults import request
    >>> faults = [
    ...     timeout("n1", at_ms=200),
    ...     request("put a 1", at_ms=600),
    ...     request("delete z", at_ms=700),
    ... ]
    >>> term_revision(simulate(duration_ms=1_000, faults=faults))
    ((1, 1, 1, 'empty_entry'), (2, 1, 2, 'put'), (3, 1, 2, 'delete_range'))
    """
    rows: dict[int, tuple[int, int, int, str]] = {}
    for step in trace:
        if "changed" in step.detail:
            rows.setdefault(
                step.detail["index"],
                (step.detail["index"], step.detail["term"], step.detail["revision"], step.kind),
            )
    return tuple(rows[index] for index in sorted(rows))
