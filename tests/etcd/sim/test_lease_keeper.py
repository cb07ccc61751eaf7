"""When a client gives up a lease."""

import pytest

from k8sedu import etcd

KEPT = "at 0 timeout n1; at 1s grant 7 4; put k up lease 7; keep 7"
OUTAGE = f"{KEPT}; at 3s crash n2 n3 until 10s; at 19s get k"


def test_a_long_outage_deletes_the_key() -> None:
    """The client gives up within a second of its deadline."""
    run = etcd.simulate(OUTAGE, duration="20s")
    (lost,) = run.where("lease_lost", gave_up=True)
    assert 4_000 < lost.time_ms - run.where("keep_alive")[-1].time_ms < 5_020
    assert run.where("keep_alive_sent")[-1].index < lost.index
    assert run.where("client_reply")[-1].detail.kvs == ()


def test_a_client_that_renews_forever_keeps_the_key() -> None:
    """The new leader gives the lease a full TTL, in which the next KeepAlive arrives."""
    run = etcd.simulate(OUTAGE, clients=etcd.Clients(renews_forever=True), frames=False)
    assert not run.where("lease_lost")
    assert run.where("client_reply")[-1].detail.answer == "up"


@pytest.mark.parametrize("seed", range(5))
def test_a_lease_survives_an_election(seed: int) -> None:
    """The client repeats its KeepAlive often enough to reach the new leader in time."""
    run = etcd.simulate(f"{KEPT}; at 3.7s crash n1", seed=seed, frames=False)
    assert not run.where("lease_lost")
    assert run.where("keep_alive")[-1].actor != "n1"
