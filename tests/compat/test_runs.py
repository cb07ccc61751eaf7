"""Short runs with many faults keep their digests, because saved runs and grades depend on them.

The digests were recorded from this package, so they show a change, not a mistake. If you meant to
change a run, follow README.md, and replace its digest here.
"""

from typing import Any

import pytest

from k8sedu import borg, etcd, raft

RAFT_FAULTS = """
at 5ms timeout n1; at 100 crash n3 until 400; at 300 snapshot n1; at 350 clock_drift n2 50000
at 500 pause n1 until 900; at 950 slow_disk n2 takes 9 until 1200; at 1000 transfer to n3
at 1200 block n3 to n1 until 1500; at 1300 partition n2 until 1600; at 1700 crash n1 until 1750
"""
ETCD_FAULTS = """
at 0 timeout n1; at 500 grant 7 2; at 700 put k v lease 7; at 1s crash n3 until 2500
at 1500 clock_drift n2 50000; at 2510 get a serializable; at 3s pause n1 until 5500
at 3100 keep_alive 7; at 6s pause c3 until 6500; at 6s slow_disk n2 takes 40 until 7s
at 7s partition n2 until 9s; at 7500 crash c3 until 8s; at 9500 compact 3
"""
NOISE = {"loss": 0.03, "duplication": 0.03, "frames": False}


@pytest.mark.parametrize(
    ("settings", "digest"),
    [
        ({"clients": 2}, "7159de271aaf"),
        ({"clients": 3, "disk_ms": (1, 6), "pre_vote": True, "check_quorum": True}, "607bf4a60fe9"),
        ({"clients": raft.Clients(3, follower_reads=True), "disk_ms": 2}, "79c9190b7ff6"),
    ],
)
def test_a_raft_run_keeps_its_digest(settings: dict[str, Any], digest: str) -> None:
    """Clients read and write through crashes, pauses, cuts and a snapshot."""
    run = raft.simulate(RAFT_FAULTS, size=3, duration="2s", **NOISE, **settings)
    assert run.digest()[:12] == digest


@pytest.mark.parametrize(
    ("settings", "digest"),
    [
        ({}, "993cdf883622"),
        ({"disk_ms": (1, 9), "snapshot_count": 5, "release": "3.5.16"}, "ee14bce2820a"),
    ],
)
def test_an_etcd_run_keeps_its_digest(settings: dict[str, Any], digest: str) -> None:
    """It has a client of each kind."""
    clients = etcd.Clients(writers=1, watchers=1, keepers=1, counters=1)
    run = etcd.simulate(ETCD_FAULTS, duration="12s", clients=clients, **NOISE, **settings)
    assert run.digest()[:12] == digest


def test_a_borg_run_keeps_its_digest() -> None:
    """It has preemptions, a failed machine and a failed master."""
    faults = ["at 6s crash m2", "at 8s crash master", "at 20s restart m2"]
    run = borg.simulate(seed=5, duration_ms=24_000, faults=faults, frames=False)
    assert run.digest()[:12] == "592a6cdee94c"
