"""The figures of the course, and the function that writes them to their folder.

A figure is a function without arguments that returns SVG text. Figures are part of the course
because they run a simulation and draw it, which views must not do. For each system, there is a
module with the same name in this package, with a table `FIGURES`: file name → function.

A figure is drawn in memory and compared first. A file with the right bytes is not written again, so
that version control shows only real changes.

Left out: PNG. Browsers, slides and papers accept SVG, in which text remains text in the reader's
fonts.
"""

import importlib
import pkgutil
from collections.abc import Callable, Iterable
from html import escape
from pathlib import Path
from typing import Literal

from k8sedu.errors import K8sEduError, choices
from k8sedu.host.files import write_whole

type Draw = Callable[[], str]
"""A figure: a function that returns SVG text, the same on every call and every machine."""

type Outcome = Literal["same", "written", "differs", "missing"]
"""The result for a figure: unchanged, written, or (with `check`) different or missing.
"""


class FigureError(K8sEduError, LookupError):
    """Raised for the name of a figure that does not exist."""


def figures() -> dict[str, Draw]:
    """Return all figures by file name, system by system."""
    modules = sorted(module.name for module in pkgutil.iter_modules(__path__))
    return {
        name: draw
        for module in modules
        for name, draw in importlib.import_module(f"{__name__}.{module}").FIGURES.items()
    }


def select_figures(names: Iterable[str]) -> dict[str, Draw]:
    """Return the figures with these names, or all figures if there are no names.

    >>> select_figures(["no-such.svg"])
    Traceback (most recent call last):
        ...
    k8sedu.publishing.figures.FigureError: there is no figure 'no-such.svg', expected one of ...
    """
    all_figures = figures()
    selected_names = list(names) or list(all_figures)
    for name in selected_names:
        if name not in all_figures:
            raise FigureError(
                f"there is no figure {name!r}"
                f"{choices(all_figures, nothing='no system has figures yet')}"
            )
    return {name: all_figures[name] for name in selected_names}


def update_figure(path: Path, draw: Draw, *, check: bool = False) -> Outcome:
    """Draw a figure and write its file. With `check`, only compare the drawing with the file."""
    from matplotlib import style  # `k8sedu figures --help` must not wait for it

    # Charts follow the user's matplotlibrc, but these files must be the same everywhere.
    with style.context("default"):
        content = draw().encode()
    current = path.read_bytes() if path.exists() else None
    if current == content:
        return "same"
    if check:
        return "missing" if current is None else "differs"
    path.parent.mkdir(parents=True, exist_ok=True)
    write_whole(path, content)
    return "written"


def add_svg_title(title: str, draw: Draw) -> Draw:
    """Return the figure with a title element for screen readers and search engines."""

    def draw_with_title() -> str:
        before, start, after = draw().partition("<svg ")
        attributes, end, body = after.partition(">")
        return f"{before}{start}{attributes}{end}<title>{escape(title)}</title>{body}"

    return draw_with_title
