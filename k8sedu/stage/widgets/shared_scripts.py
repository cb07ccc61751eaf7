"""Keep a saved lesson small: only two of its cells contain each script, compressed.

The HTML beside a widget needs a script to work without a kernel. The other outputs of a lesson call
the function that this script leaves in the page. There are two copies, so that any one cell can be
deleted; without both, a saved animation shows its still.

A lesson also stores each picture only in its HTML, not again as SVG or PNG. Outside lessons, cells
come and go, so each output has its own script and all formats.
"""

from __future__ import annotations

import base64
import gzip
import sys
from collections import defaultdict
from functools import cache
from typing import Any

from k8sedu.stage.widgets.sessions import cell_id

COPIES = 2
UNPACK = """
const bytes = Uint8Array.from(atob("PACKED"), (letter) => letter.charCodeAt(0));
const text = await new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).text();
document.head.appendChild(Object.assign(document.createElement("script"), { type: "module", text })).remove();
"""


class SharedScripts:
    """The cells of this kernel's notebook that contain each script."""

    def __init__(self) -> None:
        """Begin with a script in every output."""
        self._cells: defaultdict[str, set[str]] | None = None

    @property
    def are_shared(self) -> bool:
        """Whether the notebook is a lesson that is kept small."""
        return self._cells is not None

    def begin_lesson(self) -> None:
        """Share the scripts from now on, except in Colab, where each output is its own page."""
        shell = _find_ipython_shell()
        if "google.colab" in sys.modules or not hasattr(shell, "kernel"):
            return
        self._cells = defaultdict(set)
        png = shell.display_formatter.formatters["image/png"]
        png.for_type_by_name("k8sedu.stage.plots.charts", "Chart", lambda _: None)

    def choose_script_element(self, script: str, function: str) -> str:
        """Return a script element for the next output, or one that only calls its function."""
        if self._cells is None:
            return script
        cells = self._cells[function]
        cell = _find_permanent_cell()
        if cell and len(cells) < COPIES:
            cells.add(cell)
        call = f"<script>window.{function}?.()</script>"
        return _compress_script(script) + call if cell in cells or len(cells) < COPIES else call


@cache
def _compress_script(element: str) -> str:
    """Return a script element that unpacks and runs the code of another one."""
    code = element.partition(">")[2].removesuffix("</script>")
    packed = base64.b64encode(gzip.compress(code.encode(), mtime=0)).decode()
    return f'<script type="module">{UNPACK.replace("PACKED", packed)}</script>'


def _find_permanent_cell() -> str:
    """Return the running cell, or an empty string if the output may be replaced or never shown,
    like the picture that an answer reveals.
    """
    shell = _find_ipython_shell()
    request = shell.get_parent() or {}
    if request.get("msg_type") != "execute_request" or hasattr(shell.display_pub, "outputs"):
        return ""
    return cell_id() or str(request["msg_id"])


def _find_ipython_shell() -> Any:
    return getattr(sys.modules.get("IPython"), "get_ipython", lambda: None)()


SCRIPTS = SharedScripts()
