"""Amounts of resources as whole numbers.

With floating-point cores, the sum would depend on the order of the tasks, so the same task could
fit today but not tomorrow. So a core is 1,000 millicores, memory and disk are bytes, and a GPU is
1,000 thousandths. Shares are exact fractions, so rounding never decides whether a user has more
than a third.

Left out: port numbers and other individual resources; managers that need them keep a separate set.
"""

import re
from fractions import Fraction
from operator import add, sub
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.loading.settings_classes import documents_fields
from k8sedu.trace.scalars import Amount, to_amount

MIB = 1024**2
GIB = 1024**3

_UNITS = {
    "cpu": {"": Fraction(1000), "m": Fraction(1)},
    "gpu": {"": Fraction(1000), "m": Fraction(1)},
    "bytes": {
        "": Fraction(1),
        **{letter: Fraction(1000) ** power for power, letter in enumerate("kMGTP", start=1)},
        **{letter + "i": Fraction(1024) ** power for power, letter in enumerate("KMGTP", start=1)},
    },
}
_AMOUNT = re.compile(r"(\d+(?:\.\d+)?)([A-Za-z]*)")


class ResourcesError(K8sEduError, ValueError):
    """Raised for an amount of a resource that is not valid."""

    def __init__(self, problem: str, expected: str = "") -> None:
        super().__init__(f"{problem}, expected {expected}" if expected else problem)
        self.expected = expected


@documents_fields
class Resources(NamedTuple):
    """An amount of each resource; differences can be negative.

    Attributes:
        cpu_millicores: CPU, in thousandths of a core.
        memory_bytes: Memory, in bytes.
        disk_bytes: Disk space, in bytes.
        gpu_milli: GPUs, in thousandths of a GPU.

    >>> machine = Resources.of(cpu="8", memory="32Gi")
    >>> task = Resources.of(cpu="500m", memory="2Gi")
    >>> task.fits_in(machine), machine.minus(task.times(3)).cpu_millicores
    (True, 6500)
    >>> task.dominant_share(machine)
    Fraction(1, 16)
    """

    cpu_millicores: int = 0
    memory_bytes: int = 0
    disk_bytes: int = 0
    gpu_milli: int = 0

    @classmethod
    def of(
        cls, *, cpu: Amount = "0", memory: Amount = "0", disk: Amount = "0", gpu: Amount = "0"
    ) -> Resources:
        """Parse amounts with units: `cpu="250m"`, `memory="1Gi"`.

        Raises:
            ResourcesError: not a number, an unknown unit, or a fraction of the smallest unit.
        """
        return cls(
            parse_amount(cpu, "cpu"),
            parse_amount(memory, "bytes"),
            parse_amount(disk, "bytes"),
            parse_amount(gpu, "gpu"),
        )

    def plus(self, other: Resources) -> Resources:
        """Return the sum."""
        return Resources(*map(add, self, other, strict=False))

    def minus(self, other: Resources) -> Resources:
        """Return the difference, which can be negative."""
        return Resources(*map(sub, self, other, strict=False))

    def times(self, count: int) -> Resources:
        """Return the amount for `count` tasks."""
        return Resources(*(quantity * count for quantity in self))

    def fits_in(self, free: Resources) -> bool:
        """Return whether every resource fits into the free amount."""
        return all(requested <= available for requested, available in zip(self, free, strict=True))

    def lacking(self, free: Resources) -> tuple[str, ...]:
        """Return the names of the resources that do not fit, in the order of the fields."""
        return tuple(
            name
            for name, requested, available in zip(NAMES, self, free, strict=True)
            if requested > available
        )

    def shares(self, total: Resources) -> tuple[Fraction, ...]:
        """Return the share of the total for each resource; 0 if the total is 0."""
        return tuple(
            Fraction(quantity, capacity) if capacity else Fraction(0)
            for quantity, capacity in zip(self, total, strict=True)
        )

    def dominant_share(self, total: Resources) -> Fraction:
        """Return the largest share of any single resource, which is the only share that counts for
        fairness.

        Source: Ghodsi et al., Dominant Resource Fairness, NSDI 2011, section 4.1.
        """
        return max(self.shares(total))

    @property
    def named(self) -> dict[str, int]:
        """The non-zero resources by short name, for frames and tables.

        >>> Resources.of(cpu="2").named
        {'cpu': 2000}
        """
        return {name: quantity for name, quantity in zip(NAMES, self, strict=True) if quantity}


NAMES = ("cpu", "memory", "disk", "gpu")
"""The short names of the resources, in the order of the fields."""


def parse_amount(text: Amount, kind: str) -> int:
    """Parse one amount: in millicores (`kind` "cpu"), thousandths of a GPU ("gpu") or bytes
    ("bytes").

    >>> parse_amount("250m", "cpu"), parse_amount("1.5", "cpu"), parse_amount("1Gi", "bytes")
    (250, 1500, 1073741824)
    >>> parse_amount("1Gb", "bytes")
    Traceback (most recent call last):
        ...
    k8sedu.workload.resources.ResourcesError: the amount '1Gb' has the unit 'Gb', expected no unit
    or k, M, G, T, P, Ki, Mi, Gi, Ti, Pi
    """
    match = _AMOUNT.fullmatch(str(to_amount(text)))  # a sweep passes numbers
    if match is None:
        raise ResourcesError(f"invalid quantity {text!r}", "a value such as '250m' or '1Gi'")
    number, unit = match.groups()
    if unit not in _UNITS[kind]:
        valid_units = ", ".join(name for name in _UNITS[kind] if name)
        raise ResourcesError(
            f"the amount {text!r} has the unit {unit!r}", f"no unit or {valid_units}"
        )
    base_units = Fraction(number) * _UNITS[kind][unit]
    if base_units.denominator != 1:
        smallest = "byte" if kind == "bytes" else "thousandth"
        raise ResourcesError(f"the amount {text!r} is fractional", f"a whole number of {smallest}s")
    return int(base_units)


def total(amounts: list[Resources]) -> Resources:
    """Return the sum of many amounts; O(n)."""
    if not amounts:
        return Resources()
    return Resources(*(sum(column) for column in zip(*amounts, strict=True)))
