"""Plotly charts that stay interactive without a network.

The page contains the chart's data, and plotly.js once, from the author's own Plotly package.

Left out: maps, which load their tiles or outlines from a server.
"""

import json
import re
from collections.abc import Mapping
from html import escape
from pathlib import Path
from typing import Any

from k8sedu.host.installing import install_hint_for_packages
from k8sedu.markup import bundles
from k8sedu.markup.notices import missing

MIME = "application/vnd.plotly.v1+json"
CHART = 'class="k8sedu-plotly"'
MAP = re.compile(r"choropleth|geo$|(?<!heat)(?<!tree)map(?:box)?$")
"""The types of geographic traces, such as "scattergeo" or "densitymapbox", but not "heatmap"."""
CALL = re.compile(r"""Plotly\.(?:newPlot\(\s*"[^"]+"|addFrames\(\s*'[^']+'),\s*(?=\[)""")
"""`Plotly.newPlot("id", ` or `Plotly.addFrames('id', `, up to the JSON list that follows."""
LOADER = "window.PlotlyConfig"
"""Part of the output with which Plotly loads its script into a notebook."""


def figure_in(html: str) -> dict[str, Any] | None:
    """Return the figure in HTML that Plotly wrote, or None if there is not exactly one."""
    figure: dict[str, Any] = {}
    read = json.JSONDecoder().raw_decode
    try:
        for call in CALL.finditer(html):
            value, end = read(html, call.end())
            if "addFrames" in call[0]:
                figure["frames"] = value
            elif "data" in figure:
                return None  # a second figure
            else:
                # The arguments are `newPlot(id, data, layout, …)`.
                layout, _ = read(html, html.index("{", end))
                figure |= {"data": value, "layout": layout}
    except ValueError:
        return None
    return figure if "data" in figure else None


def explain_undrawable(figure: Mapping[str, Any]) -> str:
    """Return why a figure cannot be drawn, or an empty string if it can."""
    if any(MAP.search(str(trace.get("type"))) for trace in figure.get("data", ())):
        return "the Plotly map needs the network; show it as a picture"
    if bundles.plotly() is None:
        return f"the Plotly chart cannot be drawn without Plotly: {install_hint_for_packages('plotly')}"
    return ""


def html_of(figure: Mapping[str, Any], alt: str | None = None) -> str:
    """Return the element in which `script` draws a figure, or a notice."""
    title = figure.get("layout", {}).get("title") or {}
    name = alt or (title if isinstance(title, str) else title.get("text")) or "Plotly"
    if problem := explain_undrawable(figure):
        return missing(problem, escape(name))
    data = json.dumps(figure, ensure_ascii=False, separators=(",", ":"))
    attribute = escape(data, quote=False).replace('"', "&#34;")
    return (
        f'<div {CHART} role="figure" aria-label="{escape(name)}" data-figure="{attribute}"></div>'
    )


def script(html: str) -> str:
    """Return the scripts that draw the charts in some HTML; nothing if it has no chart."""
    library = bundles.plotly() if CHART in html else None
    files = (library, Path(__file__).with_name("charts.js")) if library else ()
    return "".join(f"<script>{bundles.read_inline_script(file)}</script>" for file in files)
