"""Tell the reader if the Jupyter server cannot show widgets.

A widget has one part in the kernel and one in the server. On JupyterHub these often are separate
environments, and installing k8sedu changes only the kernel's. The kernel cannot see the server's
extensions, so a script in the cell's output checks them.
"""

import json
import os

from k8sedu.host.running_notebook import cell_id
from k8sedu.language import Words
from k8sedu.stage.browser.source import FOLDER

IPYWIDGETS = {"@jupyter-widgets/jupyterlab-manager": "jupyterlab_widgets"}
ANYWIDGET = {"anywidget": "anywidget", **IPYWIDGETS}
"""The extensions that players and cards need → their Python packages."""
KEY = "k8sedu-extensions-"
MISSING = Words(
    "Questions and labs cannot work here, because this Jupyter server's {} extension is missing or"
    " disabled. Run `pip install {}` in the server's environment, not just the kernel's, and reload"
    " this page. On JupyterHub, ask your administrator.",
    "此 Jupyter 服务器未安装或已禁用 {} 扩展，因此无法答题或做实验。请在服务器的环境（而不只是内核"
    "的环境）中运行 `pip install {}`，然后刷新本页。如果使用 JupyterHub，请联系管理员。",
)


def extension_check(extensions: dict[str, str] = ANYWIDGET) -> str:
    """Return the check as HTML, to append to the output before a widget. It is empty unless a
    reader runs the cell, so that pages and decks do not carry it.
    """
    if not cell_id():
        return ""
    key = f"{KEY}{os.urandom(8).hex()}"
    script = (FOLDER / "extensions.js").read_text(encoding="utf-8")
    arguments = json.dumps([key, extensions, MISSING.in_()], ensure_ascii=False)
    call = f"checkExtensions(...{arguments});"
    return f'<div class="{key}"></div><script type="module">\n{script}{call}</script>'


def strip_extension_check(html: str) -> str:
    """Return a saved output without the check at its end."""
    return html.partition(f'<div class="{KEY}')[0]
