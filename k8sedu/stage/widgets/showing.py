"""Show a player where no cell does: in a script or a terminal, or in the middle of a cell."""

import sys
from collections.abc import Callable
from typing import TYPE_CHECKING

from k8sedu.host.running_notebook import is_in_kernel
from k8sedu.language import Words, say

if TYPE_CHECKING:
    from pathlib import Path

HINT = Words(
    'To see it in a browser, call .show(). To keep it, call .save("run.html").',
    '调用 .show() 可在浏览器中观看，调用 .save("run.html") 可保存为文件。',
)


def add_hint(text: str) -> str:
    """Return a player's text, and say how to see the player if nothing else can show it."""
    is_shown = is_in_kernel() or sys.platform == "emscripten"  # a live page shows players, too
    return text if is_shown else f"{text}\n{HINT.in_()}"


def show_player(player: object, save: Callable[[Path], object]) -> None:
    """Display a player in the notebook, or else save its page and open that in a browser."""
    if is_in_kernel():
        from IPython.display import display

        show: Callable[..., object] = display
        show(player)
        return
    import webbrowser

    from k8sedu.host.browser_files import create_page_file

    path = create_page_file()
    try:
        save(path)
    except BaseException:
        path.unlink()
        raise
    forms = "Opened {x} in your browser.", "已在浏览器中打开 {x}。"
    if not webbrowser.open(path.resolve().as_uri()):
        forms = (
            "No browser could be started. Open {x} yourself.",
            "无法启动浏览器，请自行打开 {x}。",
        )
    sys.stderr.write(say(*forms, x=str(path)).in_() + "\n")
