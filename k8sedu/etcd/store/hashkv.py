"""HashKV: a checksum with which members check that they have the same data.

The hash is a CRC-32C of the name of the backend's bucket, followed by the key and value of every
record up to a revision, with the same bytes as on disk. So two members agree only if every byte is
equal, and the model agrees with a real etcd only if it stores the same bytes. Compacted records are
skipped even if they are still on disk; otherwise the hash would depend on when a member removes
them.

Source: etcd 3.5, server/storage/mvcc/hash.go (kvHasher), kvstore.go (HashByRev);
api/mvccpb/kv.proto.
"""

from collections.abc import Iterable
from collections.abc import Set as AbstractSet
from functools import lru_cache

from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.wire.crc32c import crc32c
from k8sedu.etcd.wire.protobuf import encode_key_value

BUCKET = b"key"
SMALL_BYTES = 256
"""The size up to which a record may stay in a cache."""


def hash_records(
    records: Iterable[tuple[Revision, KeyValue]],
    *,
    compact_revision: int,
    available: AbstractSet[Revision],
) -> int:
    """Compute the hash of these records, in the order of their revisions.

    `available` contains the compacted revisions whose records compaction keeps; if it is empty, no
    records are skipped.
    """

    def is_hashed(revision: Revision, kv: KeyValue) -> bool:
        if revision.main > compact_revision:
            return True
        if available and revision not in available:
            return False
        # Only newer releases keep a tombstone at exactly the compacted revision. The hash skips
        # it, so that members with different releases still agree.
        is_tombstone = not kv.version
        return not (is_tombstone and revision.main == compact_revision)

    hashed_records = ((revision, kv) for revision, kv in records if is_hashed(revision, kv))
    return hash_after(crc32c(BUCKET), hashed_records)


def hash_after(crc: int, records: Iterable[tuple[Revision, KeyValue]]) -> int:
    """Continue the hash of a store with newly written records."""
    for revision, kv in records:
        # The cache keeps its records in memory, so large ones bypass it.
        if len(kv.key) + len(kv.value) <= SMALL_BYTES:
            crc = _hash_record_cached(crc, revision, kv)
        else:
            crc = _hash_record(crc, revision, kv)
    return crc


def _hash_record(crc: int, revision: Revision, kv: KeyValue) -> int:
    # In the backend, the revision is the key, and the client's key is part of the value.
    crc = crc32c(revision.to_bytes(tombstone=not kv.version), crc)
    return crc32c(record_bytes(kv), crc)


# A simulation hashes each member after each write, so it has seen all records but the last.
_hash_record_cached = lru_cache(maxsize=4_096)(_hash_record)


def record_bytes(kv: KeyValue) -> bytes:
    """Encode a record as in the backend; a tombstone has only the key."""
    return encode_key_value(kv if kv.version else KeyValue(kv.key))
