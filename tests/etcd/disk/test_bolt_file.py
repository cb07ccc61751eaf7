"""Tests for writing a database file: reading it returns the same data, for any size."""

from hypothesis import given
from hypothesis import strategies as st

from k8sedu.etcd.disk.bolt import Bolt
from k8sedu.etcd.disk.bolt_file import PAGE_BYTES, write_database

PAIRS = st.dictionaries(
    st.binary(min_size=1, max_size=40), st.binary(max_size=3 * PAGE_BYTES), max_size=60
)


@given(st.dictionaries(st.sampled_from([b"key", b"lease", b"meta"]), PAIRS, min_size=1))
def test_a_file_holds_what_was_written(buckets: dict[bytes, dict[bytes, bytes]]) -> None:
    """Every bucket has its sorted keys with their values, and every page of the file is used."""
    found = Bolt(write_database({name: sorted(pairs.items()) for name, pairs in buckets.items()}))
    for name, pairs in buckets.items():
        assert [(each.key, each.value) for each in found.items(name.decode())] == sorted(
            pairs.items()
        )
    assert {each.use for each in found.page_map()} <= {
        "meta",
        "freelist",
        "branch",
        "leaf",
        "overflow",
    }


def test_a_large_bucket_has_branches() -> None:
    """Ten thousand keys need several levels of pages."""
    pairs = [(b"%06d" % number, b"x" * 100) for number in range(10_000)]
    found = Bolt(write_database({b"key": pairs}))
    assert [each.key for each in found.items("key")] == [key for key, _ in pairs]
    assert sum(each.use == "branch" for each in found.page_map()) > 4
