"""Quantities: `250m`, `1Gi`, `1e3`, parsed exactly and written in Kubernetes' canonical form.

An amount is not a float, because 100m + 200m must be 300m, and a scheduler must not reject a Pod
because of a rounding error. It is stored as a whole number of nano-units (10^-9), the smallest unit
in Kubernetes. Smaller amounts are rounded up, so a tiny request never becomes zero.

An amount remembers the family of units in which it was written. `1024Mi` becomes `1Gi`, `1000m`
becomes `1`, and `1000M` becomes `1G`: the same family of units, in canonical form without a
fraction and with the largest possible unit. Amounts that cannot be written in their family use a
different one (`1.5Ki` becomes `1536`, `0.1Ki` becomes `102400m`).

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/api/resource/quantity.go (ParseQuantity,
CanonicalizeBytes), suffix.go.
Left out: exponents beyond ±300, which the real parser accepts, although they are never intended.
"""

import re
from functools import lru_cache, total_ordering
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError

type Format = Literal["DecimalSI", "BinarySI", "DecimalExponent"]

NANO = 10**9
"""The number of nano-units in one unit."""
MAX_BINARY_AMOUNT = 2**63 - 1
"""The maximum for amounts with a binary unit, as in Kubernetes."""
MAX_EXPONENT = 300
"""The largest exponent of a quantity that is accepted."""

DECIMAL = {"n": -9, "u": -6, "m": -3, "": 0, "k": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}
"""Suffix → power of ten."""
BINARY = {"Ki": 10, "Mi": 20, "Gi": 30, "Ti": 40, "Pi": 50, "Ei": 60}
"""Suffix → power of two."""
DECIMAL_SUFFIX = {power: suffix for suffix, power in DECIMAL.items()}
BINARY_SUFFIX = {power: suffix for suffix, power in BINARY.items()}

_FORM = re.compile(r"([+-]?)([0-9]*)(?:\.([0-9]*))?([eEinumkKMGTP]*[+-]?[0-9]*)")
"""Splits `-1.5Gi` into its sign, whole digits, fraction digits and suffix (a unit or `e3`)."""
_EXPONENT = re.compile(r"[eE][+-]?[0-9]+")


class QuantityError(K8sEduError, ValueError):
    """The text is not a valid quantity."""


@total_ordering
class Quantity:
    """An exact amount, with the family of units in which it is written.

    >>> Quantity("250m") + Quantity("1.75"), Quantity("1536Mi"), Quantity("1024Mi"), Quantity("1e3")
    (Quantity('2'), Quantity('1536Mi'), Quantity('1Gi'), Quantity('1e3'))
    >>> Quantity("1Gi").value, Quantity("0.1").milli_value, Quantity("1e3") == Quantity("1k")
    (1073741824, 100, True)
    >>> Quantity("1Gb")
    Traceback (most recent call last):
        ...
    QuantityError: '1Gb' is not a quantity, expected a number with one of the units n, u, m, k, M,
    G, T, P, E, Ki, …, Ei

    Equal amounts compare equal, whatever their units; their text is canonical.
    """

    __slots__ = ("_text", "format", "nano")
    nano: int
    """The amount in nano-units."""
    format: Format
    _text: str
    """The canonical text; empty until `__str__` has computed it."""

    def __new__(cls, text: str | int) -> Quantity:
        """Parse a quantity from a string, or create one from a whole number."""
        return parse(text if isinstance(text, str) else str(int(text)))

    @classmethod
    def of_nano(cls, nano: int, format: Format = "DecimalSI") -> Quantity:  # noqa: A002 (the name that Kubernetes gave it)
        """Return the quantity for a number of nano-units."""
        quantity = object.__new__(cls)
        for name, value in (("nano", nano), ("format", format), ("_text", "")):
            object.__setattr__(quantity, name, value)
        return quantity

    @property
    def value(self) -> int:
        """The amount in whole units, rounded away from zero: bytes of memory, Pods, devices."""
        return _divide_away_from_zero(self.nano, NANO)

    @property
    def milli_value(self) -> int:
        """The amount in thousandths, rounded away from zero: millicores."""
        return _divide_away_from_zero(self.nano, NANO // 1000)

    def round_up(self, scale: int) -> Quantity:
        """Round away from zero to a power of ten: `scale=-3` keeps thousandths."""
        step = 10 ** (scale + 9)
        return Quantity.of_nano(_divide_away_from_zero(self.nano, step) * step, self.format)

    def __add__(self, other: Quantity) -> Quantity:
        # The result has the left operand's family of units, unless that operand is zero.
        return Quantity.of_nano(self.nano + other.nano, self.format if self.nano else other.format)

    def __sub__(self, other: Quantity) -> Quantity:
        return Quantity.of_nano(self.nano - other.nano, self.format if self.nano else other.format)

    def __mul__(self, factor: int) -> Quantity:
        return Quantity.of_nano(self.nano * factor, self.format)

    def __neg__(self) -> Quantity:
        return Quantity.of_nano(-self.nano, self.format)

    def __bool__(self) -> bool:
        return self.nano != 0

    def __eq__(self, other: object) -> bool:
        return self.nano == other.nano if isinstance(other, Quantity) else NotImplemented

    def __lt__(self, other: Quantity) -> bool:
        return self.nano < other.nano

    def __hash__(self) -> int:
        return hash(self.nano)

    def __setattr__(self, name: str, value: object) -> None:
        raise TypeError("a Quantity is immutable; arithmetic returns a new one")

    def __reduce__(self) -> tuple[object, tuple[int, Format]]:
        return Quantity.of_nano, (self.nano, self.format)

    def __str__(self) -> str:
        if not self._text:
            object.__setattr__(self, "_text", canonical(self.nano, self.format))
        return self._text

    def __repr__(self) -> str:
        return f"Quantity({str(self)!r})"


class _Parts(NamedTuple):
    """The amount `sign * digits.fraction * base ** power`."""

    sign: int
    digits: str
    fraction: str
    base: int
    power: int
    format: Format


@lru_cache(maxsize=4096)
def parse(text: str) -> Quantity:
    """Parse a quantity as the API does.

    Raises:
        QuantityError: the text is not a number, has an unknown unit, or an exponent that is too
            large.
    """
    sign, digits, fraction, base, power, form = _split_quantity(text)
    # Write the amount as a ratio of two integers, so that it is rounded only once.
    scaled_digits = int(digits + fraction or "0") * NANO
    numerator = scaled_digits * base ** max(power, 0)
    denominator = 10 ** len(fraction) * base ** max(-power, 0)
    nano = -(-numerator // denominator)  # rounded up
    if form == "BinarySI":
        nano = min(nano, MAX_BINARY_AMOUNT * NANO)
        # Binary units cannot express an amount below 1.
        form = "DecimalSI" if 0 < nano < NANO else form
    return Quantity.of_nano(sign * nano, form)


def _split_quantity(text: str) -> _Parts:
    match = _FORM.fullmatch(text)
    if match is None or not text:
        raise _make_syntax_error(text)
    sign, digits, fraction, suffix = match.groups(default="")
    parts = _Parts(
        sign=-1 if sign == "-" else 1,
        digits=digits,
        fraction=fraction,
        base=10,
        power=0,
        format="DecimalSI",
    )
    if suffix in DECIMAL:
        return parts._replace(power=DECIMAL[suffix])
    if suffix in BINARY:
        return parts._replace(base=2, power=BINARY[suffix], format="BinarySI")
    if _EXPONENT.fullmatch(suffix) is None:
        raise _make_syntax_error(text)
    power = int(suffix[1:])
    if abs(power) > MAX_EXPONENT:
        raise QuantityError(
            f"{text!r} has the exponent {power}, expected -{MAX_EXPONENT} to {MAX_EXPONENT}"
        )
    return parts._replace(power=power, format="DecimalExponent")


def _make_syntax_error(text: str) -> QuantityError:
    return QuantityError(
        f"{text!r} is not a quantity, expected a number with one of the units n, u, m, k, M, G, T,"
        " P, E, Ki, …, Ei"
    )


def canonical(nano: int, form: Format) -> str:
    """Return the canonical text of an amount in its family: no fraction, and the largest possible
    unit.

    >>> (
    ...     canonical(1_500_000_000, "DecimalSI"),
    ...     canonical(2**30 * NANO, "BinarySI"),
    ...     canonical(3_000 * NANO, "DecimalExponent"),
    ... )
    ('1500m', '1Gi', '3e3')
    """
    if not nano:
        return "0"
    if form == "BinarySI":
        units, fraction = divmod(nano, NANO)
        power = 0
        while not fraction and abs(units) >= 1024 and units % 1024 == 0:
            units = units // 1024
            power = power + 10
        # Fractions, amounts below 1Ki and units beyond Ei fall back to the decimal form.
        if not fraction and abs(nano) >= 1024 * NANO and (not power or power in BINARY_SUFFIX):
            return f"{units}{BINARY_SUFFIX.get(power, '')}"
    return _format_decimal(nano, exponent_form=form == "DecimalExponent")


def _format_decimal(nano: int, *, exponent_form: bool) -> str:
    power = -9
    while nano % 10 == 0:
        nano = nano // 10
        power = power + 1
    # Units exist only for every third power of ten.
    nano = nano * 10 ** (power % 3)
    power = power - power % 3
    if power in DECIMAL_SUFFIX and not exponent_form:
        return f"{nano}{DECIMAL_SUFFIX[power]}"
    return f"{nano}e{power}" if power else str(nano)


def _divide_away_from_zero(nano: int, step: int) -> int:
    return -(-nano // step) if nano > 0 else nano // step
