"""What a chart says to a reader who cannot see it."""

from weakref import WeakKeyDictionary

from matplotlib.axes import Axes

from k8sedu.stage.scenes.descriptions import Description, join_rows

_descriptions: WeakKeyDictionary[Axes, str] = WeakKeyDictionary()
_marks: WeakKeyDictionary[Axes, str] = WeakKeyDictionary()


def describe_axes(ax: Axes, description: Description, language: str | None = None) -> None:
    """Attach to a chart the rows that say what it shows."""
    _descriptions[ax] = join_rows(description).in_(language)


def describe_marks(ax: Axes, description: Description, language: str | None = None) -> None:
    """Attach the rows of a chart's incidents, which follow those of `describe_axes`."""
    _marks[ax] = join_rows(description).in_(language)


def read_description(ax: Axes) -> str:
    """Return all that has been attached to a chart, or an empty text."""
    return ". ".join(filter(None, (_descriptions.get(ax), _marks.get(ax))))
