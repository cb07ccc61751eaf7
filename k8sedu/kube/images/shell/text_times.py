"""The commands `sleep` and `date`.

Source: what BusyBox 1.37 and GNU coreutils print.
"""

import re

from k8sedu.kube.api.times import TimeError, as_date_form, as_date_prints, duration_ms
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.shell.text_input import values_in

FOR_EVER = {"infinity", "inf"}
DAY_MS = 86_400_000
ISO_FORMS = {
    "date": "%F",
    "hours": "%FT%H+00:00",
    "minutes": "%FT%R+00:00",
    "seconds": "%FT%T+00:00",
    "ns": "%FT%T,%N+00:00",
}


def sleeps_ms(word: str) -> int | None:
    """Return how long `sleep` takes. A number without a unit means seconds.

    >>> sleeps_ms("1.5"), sleeps_ms("2m"), sleeps_ms("1d"), sleeps_ms("infinity")
    (1500, 120000, 86400000, None)

    Raises:
        TimeError: the word is not a valid time.
    """
    if re.fullmatch(r"\d{1,5}d", word):
        return int(word[:-1]) * DAY_MS
    if word in FOR_EVER:
        return None
    if not re.fullmatch(r"[\d.]+[smh]?", word):
        raise TimeError(f"expected a number with the unit s, m, h or d, but got {word!r}")
    is_bare_number = word.replace(".", "").isdecimal()
    return duration_ms(f"{word}s" if is_bare_number else word)


def sleep(inside: Inside, words: list[str]) -> Output:
    """Wait for the sum of the given times."""
    if not words:
        return Output(error="sleep: missing operand\n", code=1)
    durations: list[int | None] = []
    errors = []
    for word in words:
        try:
            durations.append(sleeps_ms(word))
        except TimeError:
            errors.append(
                f"sleep: invalid {'time interval' if inside.is_gnu else 'number'} '{word}'\n"
            )
    if errors:
        errors.append("Try 'sleep --help' for more information.\n")
        return Output(error="".join(errors) if inside.is_gnu else errors[0], code=1)
    return Output(takes_ms=None if None in durations else sum(filter(None, durations)))


def date(inside: Inside, words: list[str]) -> Output:
    """Print the time. Every container is in UTC."""
    # -D, -d, -r and -s take a value. The letters of `-Iseconds` must not be read as such options.
    operands = values_in([word for word in words if not word.startswith("-I")], "Ddrs")
    # The only valid operand is one format, such as `+%F`.
    if invalid := [word for index, word in enumerate(operands) if index or word[:1] != "+"]:
        return Output(error=f"date: invalid date '{invalid[0]}'\n", code=1)
    date_format = operands[0][1:] if operands else ""
    for word in words:
        # `-I`, `-uIs` or `--iso-8601=seconds`. The unit may be abbreviated, and defaults to "date".
        if iso := re.fullmatch(r"(?:-u?I|--iso[-\d]*=?)(\w*)", word):
            date_format = next(
                (ISO_FORMS[unit] for unit in ISO_FORMS if unit.startswith(iso[1])), date_format
            )
    # A placeholder such as `%-d` is unsupported if formatting leaves it unchanged.
    unknown = [
        part for part in re.findall(r"%[-_:^\d]*.", date_format) if as_date_form(part, 0) == part
    ]
    if not inside.environment.get("TZ", "UTC").endswith("UTC"):
        unknown.append("TZ")
    notices = (f'this simulation ignores {", ".join(unknown)} in "date"',) if unknown else ()
    # A served cluster converts times in the default format to its users' clock when it sends them.
    # It cannot recognize a custom format, so that gets the clock's offset here.
    if date_format:
        return Output(
            f"{as_date_form(date_format, inside.now_ms + inside.files.clock_ms)}\n", notices=notices
        )
    return Output(f"{as_date_prints(inside.now_ms)}\n", notices=notices)
