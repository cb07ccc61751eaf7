"""Turn a picture into outputs that can fill a reserved place in a cell later."""

from collections.abc import Iterable
from itertools import chain, repeat
from typing import Any

from k8sedu.course.steps.predictions import display

FORMS_PER_OUTPUT = 2
"""Number of outputs that a film can have: its HTML and its live widget."""
EMPTY = {"text/html": "", "text/plain": ""}


def displayable(shown: object) -> Any:
    """Return the object to display. For a chart, this is its figure, which is closed so that
    Jupyter does not show it again at the end of the cell.
    """
    value: Any = shown() if callable(shown) else shown
    figure = getattr(value, "figure", None)
    if figure is not None and hasattr(figure, "savefig"):
        from matplotlib import pyplot as plt

        plt.close(figure)
        return figure
    return value


def capture_outputs(value: object) -> list[dict[str, Any]]:
    """Return what `display` would show, as a list of outputs."""
    from IPython.utils.capture import capture_output

    with capture_output(stdout=False, stderr=False) as capture:
        display(value)
    return [dict(output.data) for output in capture.outputs]


def reserve_outputs(pictures: int) -> list[Any]:
    """Add empty outputs for this many pictures to the running cell, and return their handles."""
    return [display(EMPTY, raw=True, display_id=True) for _ in range(FORMS_PER_OUTPUT * pictures)]


def fill_outputs(handles: list[Any], outputs: Iterable[dict[str, Any]]) -> None:
    """Put outputs into reserved places, and empty the remaining ones."""
    for handle, output in zip(handles, chain(outputs, repeat(EMPTY)), strict=False):
        handle.update(output, raw=True)
