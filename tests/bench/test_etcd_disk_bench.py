"""Measure writing and reading etcd's two files in relation to their size.

Python has no CRC-32C in C, so the checksum takes most of the time for a log.
"""

import random
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from timing.clocks import cpu_s
from timing.goals import Expect

from k8sedu.etcd.api import KeyValue, PutRequest
from k8sedu.etcd.disk.bolt import (
    BRANCH,
    BRANCH_ELEMENT,
    BUCKET,
    HEADER,
    LEAF,
    LEAF_ELEMENT,
    MAGIC,
    META,
    META_FORM,
    NO_FREELIST,
    VERSION,
    Bolt,
    fnv1a,
)
from k8sedu.etcd.disk.schema import LogEntry, encode_request
from k8sedu.etcd.disk.waldir import WalFolder, read_folder
from k8sedu.etcd.inspection.reconstruction import read_backend
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.wire.crc32c import crc32c
from k8sedu.etcd.wire.protobuf import encode_key_value

pytestmark = pytest.mark.bench

ENTRIES, BATCH = 2_000, 100
RECORDS, PER_LEAF, PAGE_BYTES = 20_000, 25, 4096


IN_SMALL: dict[str, Any] = {"ENTRIES": 20, "BATCH": 5, "RECORDS": 200}


def put_requests() -> list[PutRequest]:
    """Return puts of a quarter of a kilobyte."""
    generator = random.Random(5)
    return [
        PutRequest(f"/registry/pods/{number:06}".encode(), generator.randbytes(256))
        for number in range(ENTRIES)
    ]


def test_writing_a_log(expect: Expect, tmp_path: Path) -> None:
    """Encoding, framing, checking and appending a request takes at most three times as long as its
    checksum alone.
    """
    requests, folders = put_requests(), (tmp_path / str(number) for number in range(99))

    def write() -> Path:
        log, folder = None, next(folders)
        log = WalFolder.create(folder)
        entries = [
            LogEntry("EntryNormal", 1, number, encode_request(request))
            for number, request in enumerate(requests, start=1)
        ]
        for place in range(0, ENTRIES, BATCH):
            log.save(entries[place : place + BATCH])
        log.close()
        return folder

    contents = read_folder(write())
    assert len(contents.entries) == ENTRIES
    data = [record.data for record in contents.records]
    expect(
        lambda: cpu_s(write) / cpu_s(lambda: [crc32c(each) for each in data]),
        {"writing etcd's log / its checksums": 3},
        turns=5,
    )


def page(number: int, kind: int, elements: list[tuple[bytes, bytes, int]]) -> bytes:
    """Return a leaf or branch page; an element is key, value, and flags (in a leaf) or child (in a
    branch).
    """
    form = LEAF_ELEMENT if kind == LEAF else BRANCH_ELEMENT
    heads, bodies, offset = b"", b"", len(elements) * form.size
    for place, (key, value, extra) in enumerate(elements):
        position = offset - place * form.size + len(bodies)
        heads += (
            form.pack(extra, position, len(key), len(value))
            if kind == LEAF
            else form.pack(position, len(key), extra)
        )
        bodies += key + value
    size = HEADER.size + len(heads) + len(bodies)
    overflow = -(-size // PAGE_BYTES) - 1
    return (HEADER.pack(number, kind, len(elements), overflow) + heads + bodies).ljust(
        (overflow + 1) * PAGE_BYTES, b"\0"
    )


def pages_of(records: list[tuple[bytes, bytes]]) -> Iterator[bytes]:
    """Return the file of a bucket `key` with these records: two meta pages, the root, the leaves,
    and one long branch page above them.
    """
    leaves = [records[place : place + PER_LEAF] for place in range(0, len(records), PER_LEAF)]
    top = 3 + len(leaves)
    branch = page(
        top, BRANCH, [(leaf[0][0], b"", number) for number, leaf in enumerate(leaves, start=3)]
    )
    for number in (0, 1):
        high_water = top + len(branch) // PAGE_BYTES
        form = META_FORM.pack(
            MAGIC, VERSION, PAGE_BYTES, 0, 2, 0, NO_FREELIST, high_water, number, 0
        )[:-8]
        yield (HEADER.pack(number, META, 0, 0) + form + fnv1a(form).to_bytes(8, "little")).ljust(
            PAGE_BYTES, b"\0"
        )
    yield page(2, LEAF, [(b"key", BUCKET.pack(top, 0), 1)])
    for number, leaf in enumerate(leaves, start=3):
        yield page(number, LEAF, [(key, value, 0) for key, value in leaf])
    yield branch


# A full garbage collection would double the time of whichever side it happens to hit.
@pytest.mark.usefixtures("collector_asleep")
def test_loading_a_database(expect: Expect, tmp_path: Path) -> None:
    """Loading 20,000 records takes little longer than their puts."""
    kvs = [
        KeyValue(f"/registry/pods/{main % 5_000:06}".encode(), 2, main, 1, b"x" * 64)
        for main in range(2, RECORDS + 2)
    ]
    path = tmp_path / "db"
    path.write_bytes(
        b"".join(
            pages_of([(Revision(kv.mod_revision).to_bytes(), encode_key_value(kv)) for kv in kvs])
        )
    )
    store = read_backend(Bolt(path.read_bytes())).store
    assert (store.revision, len(store.backend), len(store.index)) == (RECORDS + 1, RECORDS, 5_000)
    store.check()

    def put_all() -> None:
        for kv in kvs:
            store.put(kv.key, kv.value)

    expect(
        lambda: cpu_s(lambda: read_backend(Bolt(path.read_bytes()))) / cpu_s(put_all),
        {"loading etcd's database / the puts of its records": 2.5},
        turns=5,
    )
