"""The options of an export, which mean the same in every format."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from numbers import Integral
from typing import Any, TypedDict

from k8sedu import limits
from k8sedu.errors import K8sEduError
from k8sedu.language import Words, check_language_code
from k8sedu.stage.scenes.theme import Theme

MIN_WIDTH_PX = 100
type Steps = tuple[int, int] | range | set[int] | str


class ExportError(K8sEduError, ValueError):
    """Raised if an animation cannot be saved as requested."""


class Choices(TypedDict, total=False):
    """The fields of `Options`, as keyword arguments."""

    language: str | None
    theme: Theme | None
    step: int | None
    steps: Steps | None
    title: bool | str
    caption: bool
    captions: Mapping[int, str | Words] | None
    short: bool
    width: int | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """What to export.

    Args:
        language, theme: by default, those of the animation; light if it follows its page.
        step: the one step to export. Steps count from 0, and negative ones from the end.
        steps: the first and the last step to export, a `range`, a set, or a text like "0,4,7-9".
        title: whether to show it, or a title of your own for all steps.
        caption: whether to show it.
        captions: step → a caption of your own.
        short: whether to export the short version that slides show, if there is one.
        width: the width in pixels, for PNG, SVG, GIF and MP4.

    >>> Options(step=1, steps=(2, 5))
    Traceback (most recent call last):
    k8sedu.stage.export.options.ExportError: got both step and steps, expected one of them
    """

    language: str | None = None
    theme: Theme | None = None
    step: int | None = None
    steps: Steps | None = None
    title: bool | str = True
    caption: bool = True
    captions: Mapping[int, str | Words] | None = None
    short: bool = False
    width: int | None = None

    def __post_init__(self) -> None:
        """Raise an error for a value that is wrong for any animation."""
        if self.language is not None:
            check_language_code(self.language)
        _check_option(
            "theme", self.theme, "'light' or 'dark'", self.theme in (None, "light", "dark")
        )
        _check_option(
            "step", self.step, "a whole number", self.step is None or _is_integer(self.step)
        )
        expected_steps = (
            "the first and the last step, such as (2, 5), or single steps, such as {0, 4, 7}"
        )
        _check_option(
            "steps", self.steps, expected_steps, self.steps is None or bool(read_spans(self.steps))
        )
        expected_captions = "steps with their texts, such as {3: 'n1 wins'}"
        _check_option(
            "captions", self.captions, expected_captions, _are_captions(self.captions or {})
        )
        if self.step is not None and self.steps is not None:
            raise ExportError("got both step and steps, expected one of them")
        is_title = isinstance(self.title, str) or self.title in (True, False)
        _check_option("title", self.title, "a text, True or False", is_title)
        for name in ("caption", "short"):
            value = getattr(self, name)
            _check_option(name, value, "True or False", value in (True, False))
        if self.width is not None:
            is_valid = _is_integer(self.width) and self.width >= MIN_WIDTH_PX
            _check_option(
                "width", self.width, f"a whole number of pixels from {MIN_WIDTH_PX}", is_valid
            )
            limits.EXPORT_WIDTH.check("width", self.width)

    @property
    def own_title(self) -> str:
        """The title that replaces those of the animation, on one line; empty if there is none."""
        return " ".join(self.title.split()) if isinstance(self.title, str) else ""

    def span(self, count: int) -> tuple[int, int]:
        """Return the first and the last step to export from an animation with `count` steps.

        >>> Options(steps=(2, -1)).span(10), Options(steps=range(2, 5)).span(10)
        ((2, 9), (2, 4))
        """
        spans = self.spans(count)
        return min(first for first, _ in spans), max(last for _, last in spans)

    def spans(self, count: int) -> list[tuple[int, int]]:
        """Return the first and the last step of each part to export."""
        default_span = (0, -1) if self.step is None else (self.step, self.step)
        requested_spans = read_spans(self.steps) or [default_span]
        spans = [
            (frame_number(first, count), frame_number(last, count))
            for first, last in requested_spans
        ]
        for first, last in spans:
            if first > last:
                raise ExportError(
                    f"got the steps {first} to {last}, expected the earlier step first"
                )
        return spans


def frame_number(step: int, count: int) -> int:
    """Return the number of a step among `count`, of which -1 is the last."""
    if not -count <= step < count:
        raise ExportError(
            f"step {limits.shown(step)} is not in the animation, expected 0 to {count - 1}"
        )
    return int(step) % count


def read_spans(steps: Any) -> list[tuple[int, int]]:
    """Return the first and the last step of each part of a choice; nothing if it is not valid.

    >>> read_spans("0, 4-7, 12-"), read_spans("4 to 7")
    ([(0, 0), (4, 7), (12, -1)], [])
    """
    if isinstance(steps, set) and all(map(_is_integer, steps)):
        return [(step, step) for step in sorted(steps)]
    if not isinstance(steps, str):
        return [(steps[0], steps[-1])] if _is_span(steps) else []
    spans = []
    for part in re.split("[,，]", steps):
        # "4", "4-7", "12-" (to the end) or "-7" (from the start).
        match = re.fullmatch(r"(?P<first>[0-9]{1,9})?(?P<to>-(?P<last>[0-9]{1,9})?)?", part.strip())
        if match is None or not (match["first"] or match["last"]):
            return []
        first = int(match["first"] or 0)
        last = int(match["last"] or -1) if match["to"] else first
        spans.append((first, last))
    return spans


def options_of(choices: Choices) -> Options:
    """Return the options for the keyword arguments of a `save`.

    Raises:
        ExportError: an option does not exist, or has a wrong value.
    """
    option_names = Choices.__annotations__
    for name in choices:
        if name not in option_names:
            raise ExportError(f"unknown option {name!r}, expected one of {', '.join(option_names)}")
    return Options(**choices)


def _check_option(name: str, value: Any, expected: str, is_valid: bool) -> None:  # noqa: FBT001 - a check
    if not is_valid:
        raise ExportError(f"{name} is {value!r:.60}, expected {expected}")


def _is_integer(value: Any) -> bool:
    return isinstance(value, Integral) and not isinstance(value, bool)


def _is_span(value: Any) -> bool:
    if isinstance(value, range):
        return value.step == 1 and value.start < value.stop
    return isinstance(value, tuple | list) and len(value) == 2 and all(map(_is_integer, value))


def _are_captions(value: Any) -> bool:
    return isinstance(value, Mapping) and all(
        _is_integer(step) and isinstance(text, str | Words) for step, text in value.items()
    )
