"""A lock with a lease is safe only with fencing tokens."""

from k8sedu import protocol
from k8sedu.protocol.examples import lock


def test_fencing_stops_the_stale_write():
    """Only the storage's check makes the lock safe."""
    assert protocol.explore(lock.system()).is_complete
    assert not protocol.explore(lock.system(fencing=False)).ok
