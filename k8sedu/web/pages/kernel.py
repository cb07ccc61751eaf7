"""Functions that prepare a kernel to run a notebook for a deck or a page. These functions are
called inside this kernel.

A chart becomes an SVG with a description. The title of a chart is a sentence that describes what it
shows, so it also serves as alternative text.

Left out: converting pictures from other libraries, which keep their own format.
"""

import gc
import json
from typing import Any

from matplotlib.figure import Figure

from k8sedu.course.steps.predictions import Memory, display
from k8sedu.course.steps.progress import Progress
from k8sedu.host import progress
from k8sedu.language import language as choose
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.figure_alternatives import describe_figure
from k8sedu.stage.scenes.theme import colour
from k8sedu.text.secret_values import list_secrets
from k8sedu.trace import Trace


def speak(language: str | None) -> None:
    """Set the language before the first cell runs, and disable stored predictions. The folder of a
    lesson may change the language later.
    """
    Memory.is_on = Progress.is_on = False
    progress.show("off")  # a page must not depend on how long its cells took
    if language is not None:
        choose(language)


def describe_charts(shell: Any, *, is_deck: bool = False) -> None:
    """Make the shell show matplotlib figures only as SVG with alternative text. In a deck, their
    letters are larger, the author's own charts look like the others, and graphs and sliders show a
    picture.
    """
    if is_deck:
        charts.enlarge_letters()
        display_formatter = shell.display_formatter.ipython_display_formatter
        display_formatter.for_type_by_name("networkx.classes.graph", "Graph", _draw_graph)
        display_formatter.for_type_by_name(
            "ipywidgets.widgets.interaction", "interactive", _show_first_result
        )
    formatters = shell.display_formatter.formatters
    for formatter in formatters.values():
        formatter.pop(Figure, None)
    # As HTML, a chart would show both its light and its dark version.
    formatters["text/html"].for_type(Figure, lambda _: None)
    formatters["image/svg+xml"].for_type(Figure, render_svg_with_alt)


def _draw_graph(graph: Any) -> None:
    """Draw a graph of networkx, whose own text is only its address in memory."""
    import networkx as nx

    axes = charts.axes(title=str(graph))
    positions = nx.circular_layout(graph) if len(graph) <= 12 else nx.spring_layout(graph, seed=0)
    fill = colour("tint:blue", "light")
    nx.draw_networkx(graph, positions, ax=axes, node_size=900, node_color=fill, font_size=10)
    axes.margins(0.12)
    axes.set_axis_off()


def _show_first_result(interactive: Any) -> None:
    """Sliders need a kernel, so show what `interact` shows before anyone moves them."""
    values = {widget._kwarg: widget.get_interact_value() for widget in interactive.kwargs_widgets}
    settings = ", ".join(f"{name} = {value!r}" for name, value in values.items())
    display({"text/plain": settings}, raw=True)
    if (result := interactive.f(**values)) is not None:
        display(result)


def render_svg_with_alt(figure: Figure) -> tuple[str, dict[str, str]]:
    """Return a figure as SVG, and its alternative text if it has one.

    >>> import matplotlib.pyplot as plt
    >>> figure, axes = plt.subplots()
    >>> _ = axes.set_title("n1 leads")
    >>> render_svg_with_alt(figure)[1]
    {'alt': 'n1 leads'}
    >>> plt.close(figure)
    """
    alt = describe_figure(figure)
    return charts.svg(figure), {"alt": alt} if alt else {}


def report_secret_inputs() -> None:
    """Show the parameters of all runs with a Secret as JSON. A value may have come from a file or
    from the environment, and a run may belong only to an animation.
    """
    parameters = (item.parameters for item in gc.get_objects() if type(item) is Trace)
    text = json.dumps(list(filter(list_secrets, parameters)), default=repr)
    display({"text/plain": text}, raw=True)


def keep_phone_layouts() -> None:
    """Put all steps and the layout for phones into every animation: a page has no kernel to ask."""
    from k8sedu.stage.widgets.player import Player

    Player.outputs_become_pages = True
