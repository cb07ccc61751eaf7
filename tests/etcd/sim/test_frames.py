"""A member's frame is continued after each write, and still equals the frame of its whole store."""

from random import Random

import pytest

from k8sedu import etcd
from k8sedu.etcd.commands import parse
from k8sedu.etcd.frames import store_frame
from k8sedu.etcd.invariants import check_frame
from k8sedu.etcd.sim.frames import MemberFrames


@pytest.mark.parametrize("seed", range(4))
def test_a_continued_frame_equals_the_whole_one(seed: int) -> None:
    """This holds through splits, deletions, transactions and compactions, in the same order."""
    random, frames = Random(seed), MemberFrames()
    store = etcd.Store(order=3 + seed, page_records=3)
    for _ in range(120):
        key, other, third = random.sample(range(60), 3)
        lines = [f"put k{key} v"] * 8 + [f"delete k{key}", f"delete k{key // 10} prefix"]
        lines += [f"txn then put k{key} a and put k{other} b and put k{third} c"] * 3
        if store.revision > max(store.compact_revision, 1):
            lines.append(f"compact {store.revision}")
        store.handle(parse(random.choice(lines)))
        assert repr(frames.store(store)["store"]) == repr(store_frame(store))


def test_a_changed_past_is_still_noticed() -> None:
    """If an older record changes together with a write, the frame shows it."""
    store, frames = etcd.Store(page_records=3), MemberFrames()
    for number in range(9):
        store.put(f"k{number}", "v")
    before = frames.store(store)["store"]
    page = store.backend.root.items[0]
    page.items[0] = page.items[0]._replace(value=b"forged")
    store.put("k9", "v")
    assert check_frame(frames.store(store)["store"], before).name == "the_past_does_not_change"
