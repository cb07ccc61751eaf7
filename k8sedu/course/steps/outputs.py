"""Turn a picture into outputs that can fill a reserved place in a cell later."""

from __future__ import annotations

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


def captured(value: object) -> list[dict[str, Any]]:
    """Return what `display` would show, as a list of outputs."""
    from IPython.utils.capture import capture_output

    with capture_output(stdout=False, stderr=False) as capture:
        display(value)
    return [dict(output.data) for output in capture.outputs]
