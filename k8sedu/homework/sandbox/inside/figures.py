"""Draw the figures of a notebook for the person who marks them.

In Jupyter, a figure belongs to the cell that drew it, and is closed after that cell. Here it stays
open until `drawn` returns it. Whatever a student plots, the pictures have a limited size.

Left out: packages that draw without matplotlib; their code is marked without a picture.
"""

import io
import sys
from binascii import b2a_base64
from typing import Any

FIGURES_MOST = 10
BYTES_MAX = 1_200_000
"""Maximum size of all pictures of one answer."""
DPI = 100
PIXELS_MAX = 1_600
TRIES_MOST = 3

_shown_figures: list[Any] = []
"""The figures that `pyplot.show` has closed."""


def drawn(is_wanted: bool) -> list[str]:  # noqa: FBT001  # a call from outside has no keywords
    """Close all figures. If they are wanted, return each as a PNG in base64."""
    pyplot = sys.modules.get("matplotlib.pyplot")
    if pyplot is None:
        return []
    figures = [*_shown_figures, *map(pyplot.figure, pyplot.get_fignums())] if is_wanted else []
    _shown_figures.clear()
    notebook = vars(sys.modules["__main__"])
    result_figure = _find_figure(notebook.get("_")) if is_wanted else None
    if result_figure is not None:
        del notebook["_"]
        if result_figure not in figures:
            figures.append(result_figure)
    figures = [figure for figure in figures if figure.axes or figure.texts][:FIGURES_MOST]
    pictures = [_render_png(figure, BYTES_MAX // len(figures)) for figure in figures]
    pyplot.close("all")
    return [b2a_base64(picture, newline=False).decode() for picture in pictures if picture]


def _find_figure(value: Any) -> Any:
    """Return the figure that Jupyter shows for the last value of a cell, if it is one. Some
    packages draw the figure only when Jupyter shows the value.
    """
    if hasattr(value, "savefig"):
        return value
    plot = getattr(value, "plot", None) if type(value).__module__.startswith("seaborn") else None
    return getattr(plot(), "_figure", None) if callable(plot) else None


def _render_png(figure: Any, max_bytes: int) -> bytes:
    """Return a figure as a PNG, with fewer pixels if it would be too large. Return nothing if it
    cannot be drawn.

    As in Jupyter, the picture is large enough for everything on it, such as a legend beside the
    axes.
    """
    dpi = min(DPI, PIXELS_MAX / max(figure.get_size_inches()))
    for _ in range(TRIES_MOST):
        file = io.BytesIO()
        try:
            figure.savefig(
                file, format="png", dpi=dpi, bbox_inches="tight", pil_kwargs={"compress_level": 4}
            )
        except Exception:  # a formula in a label, for example, may not be valid
            return b""
        size = len(file.getvalue())
        if size <= max_bytes:
            return file.getvalue()
        # The size grows with the square of the resolution. Aim a little below the limit.
        dpi *= 0.9 * (max_bytes / size) ** 0.5
    return b""


def keep_backend() -> None:
    """Ignore a notebook's choice of a window system, because the sandbox has none."""
    matplotlib: Any = sys.modules.get("matplotlib")
    if matplotlib is not None:
        matplotlib.use = lambda *_, **__: None


def keep_shown() -> None:
    """Let `pyplot.show` end the open figures, as in Jupyter, and keep them for `drawn`."""
    pyplot: Any = sys.modules.get("matplotlib.pyplot")

    def show(*_: Any, **__: Any) -> None:
        _shown_figures.extend(map(pyplot.figure, pyplot.get_fignums()))
        del _shown_figures[FIGURES_MOST:]
        pyplot.close("all")

    if pyplot is not None:
        pyplot.show = show
