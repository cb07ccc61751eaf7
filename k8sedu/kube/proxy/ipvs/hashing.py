"""The three hashes by which the kernel distributes clients over servers.

They are neither secret nor random: a client gets the same server after a reboot, and you can
compute it by hand.

Source: linux, include/linux/hash.h (hash_32), lib/siphash.c (hsiphash on 64-bit machines:
SipHash-1-3, the lower half of its result), net/netfilter/ipvs/ip_vs_sh.c and ip_vs_mh.c (folding of
IPv6 addresses).
"""

from functools import lru_cache
from ipaddress import ip_address

GOLDEN = 0x61C88647
KNUTH = 2654435761
_MASK_32 = 0xFFFF_FFFF
_MASK_64 = 0xFFFF_FFFF_FFFF_FFFF


@lru_cache(maxsize=4096)
def fold_address(address: str) -> int:
    """Return an address as 32 bits; the four 32-bit words of an IPv6 address are combined with XOR.

    >>> fold_address("10.0.0.2") == 10 * 2**24 + 2, fold_address("fd00::2") == 0xFD000000 ^ 2
    (True, True)
    """
    ip = ip_address(address)
    value = int(ip)
    if ip.version == 4:
        return value
    return (value >> 96) ^ (value >> 64 & _MASK_32) ^ (value >> 32 & _MASK_32) ^ (value & _MASK_32)


def hash_32(value: int, bits: int) -> int:
    """Return the upper bits of a product with the golden ratio, which spreads similar values.

    >>> [hash_32(fold_address(f"10.0.0.{host}"), 8) for host in (1, 2)]
    [39, 137]
    """
    return (value * GOLDEN & _MASK_32) >> (32 - bits)


def old_hash(value: int) -> int:
    """Return the bucket in kernels before 4.18: the lowest byte of a product, which depends only on
    the last byte of the address.

    >>> old_hash(fold_address("10.0.0.1")) == old_hash(fold_address("10.9.8.1")) == 177
    True
    """
    return value * KNUTH & 255


def hsiphash(value: int, key: int) -> int:
    """Return the lower 32 bits of SipHash-1-3 of one 32-bit number. Both halves of the key are the
    same 64 bits.

    >>> hsiphash(1, 2654435761) != hsiphash(1, 2654446892)
    True
    """
    v0 = 0x736F6D6570736575 ^ key
    v1 = 0x646F72616E646F6D ^ key
    v2 = 0x6C7967656E657261 ^ key
    v3 = 0x7465646279746573 ^ key
    # SipHash puts the length of the message, 4 bytes, into the top byte of its last block.
    last_block = (4 << 56) | (value & _MASK_32)
    v0, v1, v2, v3 = _sip_round(v0, v1, v2, v3 ^ last_block)
    v0 = v0 ^ last_block
    v2 = v2 ^ 0xFF
    for _ in range(3):
        v0, v1, v2, v3 = _sip_round(v0, v1, v2, v3)
    return (v0 ^ v1 ^ v2 ^ v3) & _MASK_32


def _sip_round(v0: int, v1: int, v2: int, v3: int) -> tuple[int, int, int, int]:
    v0 = v0 + v1 & _MASK_64
    v1 = _rotate_left(v1, 13) ^ v0
    v0 = _rotate_left(v0, 32)
    v2 = v2 + v3 & _MASK_64
    v3 = _rotate_left(v3, 16) ^ v2
    v0 = v0 + v3 & _MASK_64
    v3 = _rotate_left(v3, 21) ^ v0
    v2 = v2 + v1 & _MASK_64
    v1 = _rotate_left(v1, 17) ^ v2
    return v0, v1, _rotate_left(v2, 32), v3


def _rotate_left(value: int, bits: int) -> int:
    return (value << bits | value >> (64 - bits)) & _MASK_64
