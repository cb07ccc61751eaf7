"""The seven kinds of run that have all verbs."""

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from k8sedu import Trace, borg, etcd, raft, scheduler, service


class Subject(NamedTuple):
    """How to get a default run, and the words with which to ask it."""

    simulate: Callable[..., Trace]
    view: str
    table: str
    change: str
    """A line for a fork."""
    duration: str = ""
    """The length of a short run; empty for a run without time."""


SUBJECTS = {
    "election": Subject(raft.simulate, "election", "terms", "at 400ms crash leader", "600ms"),
    "terms": Subject(etcd.simulate, "terms", "terms", "at 2.5s crash leader", "3s"),
    "trees": Subject(
        partial(etcd.run_commands, "put a 1; put b 2"), "trees", "requests", "put c 3"
    ),
    "leases": Subject(
        partial(etcd.simulate, "grant 7 5; put a 1 lease 7"),
        "leases",
        "leases",
        "at 4s revoke 7",
        "5s",
    ),
    "borg": Subject(borg.simulate, "scheduling", "placements", "at 2s crash master", "3s"),
    "scheduler": Subject(scheduler.simulate, "scheduling", "placements", "at 2s crash m4", "3s"),
    "service": Subject(service.simulate, "routing", "connections", "at 1s scale 1", "2s"),
}
