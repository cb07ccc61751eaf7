"""The baseline for pictures and exports: a plain matplotlib line chart, rendered to PNG."""

import io

import matplotlib.pyplot as plt


def render_png() -> None:
    """Render the current figure, and close it."""
    plt.gcf().savefig(io.BytesIO(), format="png")
    plt.close()


def draw_line_chart() -> None:
    """Render a line of 100 points with matplotlib's defaults."""
    plt.subplots()[1].plot(range(100))
    render_png()
