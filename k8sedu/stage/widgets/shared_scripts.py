"""Keep a saved lesson small: only two of its cells contain each script, compressed.

The HTML beside a widget needs a script to work without a kernel. The other outputs of a lesson call
the function that this script leaves in the page. There are two copies, so that any one cell can be
deleted; without both, a saved animation shows its still.

A lesson also stores each picture only in its HTML, not again as SVG or PNG. Outside lessons, cells
come and go, so each output has its own script and all formats.
"""

import base64
import gzip
import sys
from collections import defaultdict
from functools import cache

from k8sedu.host.running_notebook import find_output_cell, find_shell, is_in_kernel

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
        if "google.colab" in sys.modules or not is_in_kernel():
            return
        self._cells = defaultdict(set)
        png = find_shell().display_formatter.formatters["image/png"]
        png.for_type_by_name("k8sedu.stage.plots.charts", "Chart", lambda _: None)

    def choose_script_element(self, script: str, function: str) -> str:
        """Return a script element for the next output, or one that only calls its function."""
        if self._cells is None:
            return script
        cells = self._cells[function]
        cell = find_output_cell()  # the picture that an answer reveals may be replaced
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


SCRIPTS = SharedScripts()
