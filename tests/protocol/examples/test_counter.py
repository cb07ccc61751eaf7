"""The replicated counter converges, whatever the network does to the order of its messages."""

from k8sedu import protocol
from k8sedu.protocol.examples import counter


class Adding(counter.Replica):
    """Has a merge that is not idempotent."""

    def merge(self, mine, theirs):
        """Add the vectors."""
        return tuple(map(sum, zip(mine, theirs, strict=True)))


def test_every_like_counts_once():
    """Reordered and duplicated states do no harm, and both replicas reach the total."""
    assert protocol.explore(counter.system(), duplicates=True).is_complete
    assert protocol.search(counter.system(), steps=1_000).ok


def test_adding_counts_a_like_twice():
    """The invariant catches a merge that is not idempotent."""
    found = protocol.explore(counter.system(Adding), duplicates=True).counterexample
    assert found.violation.name == "counts_once"
