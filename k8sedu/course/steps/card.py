"""A card in a lesson: a question, the answer to it, a task, or the score.

As with films, a cell shows the live widget and the same card as HTML, which is hidden while the
widget works. So a saved notebook shows the reader's answers, and the questions on a page work
without a kernel. A deck has no script for cards and shows their plain content.
"""

import json
import os
import re
from collections.abc import Callable
from functools import cache
from html import unescape
from importlib.resources import files
from typing import Any, Literal

import traitlets

from k8sedu.course.steps.forms import restore_latex
from k8sedu.course.steps.predictions import display
from k8sedu.course.steps.progress import Progress
from k8sedu.language import Words, language_tag
from k8sedu.stage.browser.source import CONNECTION_PARTS, FOLDER, join_parts
from k8sedu.stage.widgets.connection import ConnectedWidget
from k8sedu.stage.widgets.front_end import extension_check
from k8sedu.stage.widgets.reruns import CELL_WIDGETS
from k8sedu.stage.widgets.shared_scripts import SCRIPTS

type Kind = Literal["question", "answer", "instruction", "task", "score"]
WIDGET = "application/vnd.jupyter.widget-view+json"

WORDS = {
    "commit": Words("This is my answer", "就选这个"),
    "show": Words("Skip the guess and show me", "不猜了，直接看"),
    "yours": Words("Your answer", "你的答案"),
    "answered": Words("You have answered.", "你已经作答。"),
    "again": Words("Answer again", "重新作答"),
    "next": Words("Run the next cells to see what happens.", "运行下面的单元格，看看结果。"),
    "locked": Words(
        "Answer the question above to see what happens.",
        "先回答上面的问题，结果会出现在这里。",
    ),
    "fold": Words("See what happens", "看看结果"),
    "wait": Words("One moment …", "请稍候……"),
    "correct": Words("Correct", "回答正确"),
    "wrong": Words("Not quite", "不太对"),
    "solved": Words("Solved", "已完成"),
    "earlier": Words("Solved earlier", "此前已完成"),
    "open": Words("Not yet", "还没完成"),
    "expected": Words("Right answer", "正确答案"),
    "play": Words(
        "Use the animation’s buttons to watch this happen.",
        "用动画的按钮，看看事情的经过。",
    ),
    "skipped": Words("You skipped this question.", "你跳过了这道题。"),
    "asleep": Words(
        "To answer, choose Run All in the notebook first.",
        "要作答，请先在笔记本中选择“全部运行”（Run All）。",
    ),
    "another": Words("Next question", "下一题"),
    "back": Words("Back to the score", "返回成绩"),
    "up": Words("Move up", "上移"),
    "down": Words("Move down", "下移"),
    "hint": Words("Hint", "提示"),
    "solution": Words("Solution", "解答"),
}


class Card(ConnectedWidget):
    """A question, an answer or a task on the screen.

    Args:
        kind: whether the card is a question, an answer, a task, its instruction or the score.
        content: the author's texts as HTML; `card.js` lists the texts that each kind needs.
        plain: the card as HTML for a deck and for readers without JavaScript.
        state: what the reader has done so far.
    """

    _esm = traitlets.Unicode().tag(sync=True)
    card = traitlets.Dict().tag(sync=True)
    state = traitlets.Dict().tag(sync=True)
    key = traitlets.Unicode().tag(sync=True)

    def __init__(
        self, kind: Kind, content: dict[str, Any], *, plain: str, state: dict[str, Any]
    ) -> None:
        """Create the card; `show` displays it."""
        words = {name: text.in_() for name, text in WORDS.items()}
        card = {"kind": kind, "words": words, "lang": language_tag(), **content}
        key = os.urandom(16).hex()  # in the first state, because `connect` needs it
        super().__init__(model_id=key, key=key, card=card, state=state)
        self.plain = plain
        self.repeat_pictures: Callable[[], None] | None = None
        """Displays the card's pictures again, after a browser has missed messages."""
        self._display_handle: Any = None
        self._is_in_lab = False
        self._extension_check = ""
        self._script = PAGE_SCRIPT
        self.observe(lambda _: self._update_html(), ["state", "card"])

    @traitlets.default("_esm")
    def _default_script(self) -> str:
        return widget_script()

    def change(self, **state: Any) -> None:
        """Change some entries of the card's state."""
        if any(self.state.get(name) != value for name, value in state.items()):
            self.state = {**self.state, **state}

    def show(self, *, is_carried: bool = False) -> None:
        """Display the card in the current cell. If a lab carries the card, the cell gets only the
        HTML version, which is hidden while the lab works.
        """
        if not Progress.is_on:  # while a page or a deck is built
            display(self._build_mime_bundle(), raw=True)
            return
        CELL_WIDGETS.note_shown(self)
        self._is_in_lab = is_carried
        self._extension_check = extension_check()
        self._script = SCRIPTS.choose_script_element(PAGE_SCRIPT, "k8seduMountCards")
        self._display_handle = display(
            self._build_mime_bundle(), raw=True, display_id=True, metadata=self._build_metadata()
        )
        bundle: Any = self._repr_mimebundle_() or {}
        live = bundle[0] if isinstance(bundle, tuple) else bundle
        if WIDGET in live and not is_carried:
            display({WIDGET: live[WIDGET], "text/plain": ""}, raw=True)

    def _handle_browser_message(
        self, _widget: object, content: dict[str, Any], _buffers: object
    ) -> None:
        self.change(**content["change"])

    def _repeat_outputs(self) -> None:
        if self.repeat_pictures is not None:
            self.repeat_pictures()
        self._update_html()

    def _update_html(self) -> None:
        """Update the HTML version, which is saved with the notebook, to match the widget."""
        if getattr(self, "_display_handle", None) is not None:
            self._display_handle.update(
                self._build_mime_bundle(), raw=True, metadata=self._build_metadata()
            )

    def _build_metadata(self) -> dict[str, Any]:
        """Return the output's metadata, by which `k8sedu lab` holds back the cells below."""
        if self.card["kind"] != "question":
            return {}
        is_open = self.state.get("answer") is None and not self.state.get("skipped")
        return {"k8sedu": {"waits": is_open, "beside": self._is_in_lab}}

    def _build_mime_bundle(self) -> dict[str, str]:
        return {
            "text/html": self.to_html() + self._extension_check,
            "text/plain": text_of(self.plain),
        }

    def to_html(self) -> str:
        """Return the card as a part of a page."""
        content = {"card": dict(self.card), "state": dict(self.state), "key": self.key}
        data = json.dumps(content, ensure_ascii=False).replace("</", "<\\/")
        return (
            f'<div class="k8sedu-card-place" data-beside="{self.key}">'
            f'<script type="application/json" class="k8sedu-data">{data}</script>'
            f"{self.plain}</div>{self._script}"
        )


def text_of(html: str) -> str:
    r"""Return HTML as plain text for a terminal, with each item of a list on its own line.

    >>> text_of('Who is "first"?<ul><li>n1</li><li>n2 &amp; n3</li></ul>')
    'Who is "first"?\n- n1\n- n2 & n3'
    """
    text = re.sub(r"<[^>]+>", "", re.sub(r"(?=<li\b)", "\n- ", restore_latex(html)))
    return re.sub(r"\s*\n\s*", "\n", unescape(text)).strip()


def _bundle_script() -> str:
    """Return the cards' style and JavaScript as one script, without comments and imports."""
    folder = files("k8sedu.course.steps")
    scripts = (FOLDER / "cardparts.js", FOLDER / "memory.js", folder / "card.js")
    lines = "".join(script.read_text(encoding="utf-8") for script in scripts).splitlines()
    code = "\n".join(
        line.removeprefix("export ")
        for line in map(str.strip, lines)
        if not line.startswith(("//", "/*", "*", "import "))
    )
    return f"const STYLE = {json.dumps((folder / 'card.css').read_text(encoding='utf-8'))};\n{code}"


@cache
def widget_script() -> str:
    """Return the module for the live widget."""
    return f"{join_parts(CONNECTION_PARTS)}\n{_bundle_script()}\nexport default cards;\n"


@cache
def page_script() -> str:
    """Return the script that shows all cards of a page."""
    places = 'document.querySelectorAll(".k8sedu-card-place:not([data-mounted])")'
    start = f'for (const place of {places}) {{ place.dataset.mounted = "yes"; mount(place); }}'
    return f"{{\n{_bundle_script()}\n(window.k8seduMountCards = () => {{ {start} }})();\n}}\n"


PAGE_SCRIPT = f'<script type="module">\n{page_script()}</script>'
"""The script for cards. A page needs it only once."""
