"""Data of real clusters: the directories and responses of an etcd 3.4.23, and timings of a 3.5.1.

The data is in the package because a lesson opens it without a network. The directories are exactly
as etcd wrote them.

- `datadir`: one member, started three times, with `--snapshot-count 40`
- `cluster`: the members m1, m2, m3, whose leader was killed repeatedly; `responses()` returns all
  responses with their terms and revisions
- `timings.json`: failovers and a lease, each with the method of its recording
"""

import json
from pathlib import Path
from typing import Any


def path(name: str) -> Path:
    """Return the folder of a sample: `datadir`, `cluster`, or a member of it such as `cluster/m1`.

    >>> path("cluster/m1").name
    'm1'
    """
    return Path(__file__).parent / name


def responses() -> list[dict[str, Any]]:
    """Return all responses of the real cluster, in order: at_ms, member, op, raft_term, revision.

    >>> responses()[0]
    {'at_ms': 264, 'member': 'm3', 'op': 'put', 'raft_term': 2, 'revision': 2}
    """
    recording = json.loads((path("cluster") / "expected.json").read_text(encoding="utf-8"))
    rows: list[dict[str, Any]] = recording["responses"]
    return rows


def failovers_ms() -> list[int]:
    """Return the times from killing the leader of a real cluster to the next leader's election.

    >>> len(failovers_ms())
    40
    """
    return list(_read_timings()["failovers_ms"])


def lease_failover() -> dict[str, Any]:
    """Return the life of a real lease whose leader was killed, with times since its grant: ttl_s,
    crash_ms, elected_ms, deleted_ms, and the answers of TimeToLive as [ms, s].
    """
    return dict(_read_timings()["lease"])


def _read_timings() -> Any:
    return json.loads(path("timings.json").read_text(encoding="utf-8"))
