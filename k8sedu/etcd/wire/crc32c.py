"""CRC-32C: the checksum in etcd's log, its snapshots and its HashKV.

The checksum is the remainder of dividing two polynomials whose coefficients are bits. It does not
protect against deliberate changes, but it detects torn writes and flipped bits. The checksum can be
computed piece by piece: the checksum so far and the next bytes give the checksum of everything. The
log uses this to link its records.

Source: Castagnoli, Bräuer and Herrmann, 1993; polynomial 0x1EDC6F41, reflected 0x82F63B78 (RFC
3720, appendix B.4).
"""

POLYNOMIAL = 0x82F63B78
ALL_ONES = 0xFFFFFFFF


def _build_table() -> tuple[int, ...]:
    """Compute the remainder of every byte."""
    entries = []
    for byte in range(256):
        crc = byte
        for _ in range(8):
            crc = (crc >> 1) ^ (POLYNOMIAL if crc & 1 else 0)
        entries.append(crc)
    return tuple(entries)


TABLE = _build_table()


def crc32c(data: bytes, before: int = 0) -> int:
    """Compute the checksum of `data`, continued from the checksum of the preceding bytes; O(bytes).

    >>> hex(crc32c(b"123456789")), crc32c(b"6789", crc32c(b"12345")) == crc32c(b"123456789")
    ('0xe3069283', True)
    """
    table = TABLE
    crc = before ^ ALL_ONES
    for byte in data:
        crc = table[(crc ^ byte) & 0xFF] ^ (crc >> 8)
    return crc ^ ALL_ONES
