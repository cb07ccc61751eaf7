"""Writes that wait for a leader."""

from __future__ import annotations

import pytest

from k8sedu import etcd

OUTAGE = """
at 200 timeout n1; at 300 request "use n1" to c1
at 1s crash n2 until 7500; at 6s request "put a 1" to c1
"""


@pytest.mark.parametrize(
    ("clients", "fault", "puts"),
    [
        (etcd.Clients(guests=1, timeout_ms=9_000), "", 1),
        (etcd.Clients(guests=1, timeout_ms=1_000), "", 0),
        (etcd.Clients(guests=1, timeout_ms=9_000), "at 6500 crash c1", 0),
        (etcd.Clients(guests=1, timeout_ms=1_000), "at 6500 pause c1", 0),
        (etcd.Clients(guests=1, timeout_ms=1_000, retries=True), "", 1),
    ],
)
def test_an_abandoned_write_is_dropped(clients: etcd.Clients, fault: str, puts: int) -> None:
    """A member proposes only the attempts that are still open when it gets a leader."""
    run = etcd.simulate(OUTAGE + fault, size=2, seed=1, clients=clients)
    assert run.where("receive_client_request", waits=True)
    assert len(run.where("put", actor="n1")) == puts
