import gc
import weakref

from k8sedu.host.gc_pauses import free_memory, pause_gc, short_lived


def test_the_collector_sleeps_and_wakes() -> None:
    """Garbage collection is disabled inside the block, even in a nested one, and restored
    afterwards; no object stays frozen.
    """
    assert gc.isenabled()
    with pause_gc():
        with pause_gc():
            assert not gc.isenabled()
        assert not gc.isenabled()
    assert gc.isenabled()
    assert gc.get_freeze_count() == 0


def test_unused_memory_is_freed() -> None:
    """Objects that refer to each other are gone afterwards."""

    class Ring:
        def __init__(self) -> None:
            self.itself = self

    ring = weakref.ref(Ring())
    with pause_gc():
        free_memory()
    assert ring() is None


def test_what_a_short_block_leaves_is_freed() -> None:
    """A cycle is freed at the end of the block, even if it was made while the collector slept."""

    class Ring:
        def __init__(self) -> None:
            self.itself = self

    with short_lived(), pause_gc():
        ring = weakref.ref(Ring())
    assert ring() is None
    assert gc.isenabled()
