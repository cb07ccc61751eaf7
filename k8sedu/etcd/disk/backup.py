"""Read the files of `etcdctl snapshot save`: a member's database, followed by the SHA-256 of its
bytes.

The size of a database is a whole number of pages, so the 32 extra bytes identify a backup. A copy
of `member/snap/db` lacks them; only its first two pages have checksums.

Source: etcd 3.5, etcdutl/snapshot/v3_snapshot.go (saveDB, hasChecksum: the size modulo 512 is that
of a hash).
"""

from hashlib import sha256

from k8sedu.etcd.disk.bolt import Bolt
from k8sedu.language import plural

HASH_BYTES = 32
SECTOR_BYTES = 512
"""The page size is a multiple of this."""


def read_saved(data: bytes, *, name: str = "snapshot.db") -> tuple[Bolt, str]:
    """Return the database in a file, and a description of any damage; empty if there is none.

    Raises:
        BoltError: the file does not contain a database.
    """
    extra_bytes = len(data) % SECTOR_BYTES
    pages = data[: len(data) - HASH_BYTES] if extra_bytes == HASH_BYTES else data
    bolt = Bolt(pages, name=name)
    if extra_bytes == HASH_BYTES:
        actual = sha256(pages).hexdigest()
        expected = data[-HASH_BYTES:].hex()
        hash_error = (
            f"{name} has SHA-256 {actual[:16]}…, expected {expected[:16]}…: it was modified or"
            " damaged after it was saved"
        )
        return bolt, "" if actual == expected else hash_error
    truncation_error = (
        f"{name} is truncated: it has {plural(len(data), 'byte')}, expected whole pages of"
        f" {bolt.page_bytes} bytes and an optional SHA-256"
    )
    is_truncated = extra_bytes != 0 or len(data) < bolt.meta.high_water * bolt.page_bytes
    return bolt, truncation_error if is_truncated else ""
