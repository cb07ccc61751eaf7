"""Parse numbers as people, programs and spreadsheets write them.

    4000    4000.0    4.000E+03    4 000    4'000    ４０００    1.234.567,5    1,234,567.5

All of these are unambiguous. `4.000` is not: it means four in some countries and four thousand in
others, and a wrong guess would be off by a factor of a thousand without any warning. So it is
rejected unless the caller knows the decimal separator. In a table with commas between its fields,
the decimal separator is the point, because countries with a decimal comma use a different field
separator.

Source: Unicode CLDR, the number symbols of its locales.
Left out: digit groups of sizes other than three (India), and digits of other scripts.
"""

import re
from decimal import Decimal

from k8sedu.errors import K8sEduError

MAX_LENGTH = 60
_TO_ASCII = str.maketrans("０１２３４５６７８９．，＋－−", "0123456789.,+--")
"""Full-width characters from Chinese and Japanese input methods, and the typographic minus sign.
"""
_SPACED_THOUSANDS = re.compile(r"([+-]?[0-9]{1,3})((?:[\s'’_][0-9]{3})+)(?=[.,]|$)")
"""Matches `4 000` or `1'234'567`, up to the decimal separator or the end."""
_NUMBER = re.compile(r"([+-]?)([0-9]+(?:[.,][0-9]+)*)(?:[eE]([+-]?[0-9]{1,3}))?")
"""The sign, the digits with their points and commas, and the exponent, as in `-1.234,5e3`."""
_PUNCTUATED_THOUSANDS = re.compile(r"[0-9]{1,3}(?:([.,])[0-9]{3})(?:\1[0-9]{3})*")
"""Matches `1.234.567` or `1,234`: groups of three, all with the same separator."""


class AmbiguousNumberError(K8sEduError, ValueError):
    """Raised for a number with two possible values that differ by a factor of a thousand.
    `readings` contains both.
    """

    def __init__(self, text: str, readings: tuple[str, str]) -> None:
        super().__init__(
            f"the number {text!r} can mean {readings[0]} or {readings[1]}; write it without a"
            " thousands separator"
        )
        self.readings = readings


def read(text: str, *, point_is_decimal: bool | None = None) -> Decimal | None:
    """Return the number that a string represents, or None if it is not a number.

    >>> [
    ...     int(read(text))
    ...     for text in ("4000.0", "4.000E+03", "4 000", "4'000", "４０００", "4000,0", "1.234.567")
    ... ]
    [4000, 4000, 4000, 4000, 4000, 4000, 1234567]
    >>> read("1.234,5"), read("1,234.5"), read("4,000", point_is_decimal=True), read("about 4000")
    (Decimal('1234.5'), Decimal('1234.5'), Decimal('4000'), None)
    >>> read("4.000")
    Traceback (most recent call last):
    AmbiguousNumberError: the number '4.000' can mean 4 or 4000; write it without
    a thousands separator

    Args:
        text: the text to parse.
        point_is_decimal: whether the point is the decimal separator and the comma the thousands
            separator; None if unknown.

    Raises:
        AmbiguousNumberError: the text can mean two numbers.
    """
    if len(text) > MAX_LENGTH:
        return None
    normalized = text.strip().translate(_TO_ASCII)
    if spaced := _SPACED_THOUSANDS.match(normalized):
        normalized = re.sub(r"[\s'’_]", "", spaced[0]) + normalized[spaced.end() :]
    match = _NUMBER.fullmatch(normalized)
    if match is None:
        return None
    sign, digits, exponent = match.groups()
    mantissa = _normalize_separators(
        digits, text, has_exponent=exponent is not None, point_is_decimal=point_is_decimal
    )
    return None if mantissa is None else Decimal(f"{sign}{mantissa}E{exponent or 0}")


def _normalize_separators(
    digits: str, text: str, *, has_exponent: bool, point_is_decimal: bool | None
) -> str | None:
    """Return the digits with only a decimal point, or None if the separators are not valid."""
    separators = [character for character in digits if character in ".,"]
    if not separators:
        return digits
    head, _, tail = digits.rpartition(separators[-1])
    if len(separators) > 1:
        if len(set(separators)) == 1:
            # 1.234.567: a repeated separator can only separate thousands.
            return re.sub("[.,]", "", digits) if _PUNCTUATED_THOUSANDS.fullmatch(digits) else None
        # 1.234,5: of two different separators, the last is the decimal one.
        return (
            f"{re.sub('[.,]', '', head)}.{tail}" if _PUNCTUATED_THOUSANDS.fullmatch(head) else None
        )
    # A single separator can separate thousands only in a number of the form 4.000 or 123,456.
    if has_exponent or len(tail) != 3 or len(head) > 3 or head.startswith("0"):
        return f"{head}.{tail}"
    if point_is_decimal is None:
        raise AmbiguousNumberError(text, (f"{head}.{tail}".rstrip("0").rstrip("."), head + tail))
    is_decimal_separator = (separators == ["."]) == point_is_decimal
    return f"{head}.{tail}" if is_decimal_separator else head + tail
