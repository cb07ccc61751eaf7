"""Pictures for homework: the situation with which a question opens, and an answer beside the
model's.

Each is a single scene of a lesson's view with new words, so no caption, tooltip or later step can
reveal an answer. It is an `<img>`, which Jupyter shows even in a notebook that is not trusted yet.
"""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Callable
from dataclasses import replace
from html import escape
from typing import TYPE_CHECKING, Any, Literal

from k8sedu.language import Words, language

if TYPE_CHECKING:
    from k8sedu.stage.scene import Scene

YOURS = Words("Your answer", "你的回答")
EXPECTED = Words("The correct answer", "正确答案")


class Picture:
    """One scene with its own title and caption, in the language that is current at its creation."""

    def __init__(
        self,
        scene: Scene,
        title: Words,
        caption: str | Words = "",
        *,
        time_us: float = 0,
        has_card: bool = False,
    ) -> None:
        if not has_card:
            scene = replace(scene, card=(), card_width=0)
        self.scene = replace(
            scene, title=title, caption=caption, subtitle="", details=(), focus=None
        )
        self.title = title.in_()
        self.time_us = time_us
        self.language = language()

    def svg(self, theme: Literal["light", "dark"] = "light") -> str:
        """Return the picture as SVG."""
        from k8sedu.stage.svg import still  # slow to load, and grading draws nothing

        return still(self.scene, self.time_us, theme=theme, language=self.language)

    def html(self) -> str:
        """Return the picture for a page that follows the reader's light or dark theme."""
        dark = f'<source media="(prefers-color-scheme: dark)" srcset="{_url(self.svg("dark"))}">'
        return f"<picture>{dark}{self._repr_html_()}</picture>"

    def _repr_html_(self) -> str:
        return f'<img alt="{escape(self.title)}" style="max-width:100%" src="{_url(self.svg())}">'

    def __repr__(self) -> str:
        return self.title


def side_by_side(*pictures: Picture) -> str:
    """Return pictures in a row, as HTML. The row wraps, so that the letters keep their size."""
    return f"<div>{' '.join(picture.html() for picture in pictures)}</div>"


def draw_beside(model: Callable[..., Any], draw: Callable[..., Scene]) -> Callable[..., str]:
    """Return the `draw` of an exam. This `draw` takes an answer and the arguments, and is called
    once for the student's answer and once for the model's.
    """

    def draw_both(yours: Any, *arguments: Any) -> str:
        scenes = {YOURS: draw(yours, *arguments), EXPECTED: draw(model(*arguments), *arguments)}
        return side_by_side(*(Picture(one, title, one.caption) for title, one in scenes.items()))

    return draw_both


def _url(svg: str) -> str:
    return f"data:image/svg+xml;base64,{b64encode(svg.encode()).decode()}"
