"""Pictures for homework: the situation with which a question opens, and an answer beside the
model's.

Each is a single scene of a lesson's view with new words, so no caption, tooltip or later step can
reveal an answer. It is an `<img>`, which Jupyter shows even in a notebook that is not trusted yet.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Literal

from k8sedu.homework.assignment.judging import Judge, judge_of, shown
from k8sedu.homework.assignment.stills import image
from k8sedu.language import Words, language

if TYPE_CHECKING:
    from k8sedu.stage.animation.document import Document
    from k8sedu.stage.scenes.scene import Scene

NONE = Words("none", "无")
YOURS = Words("Your answer", "你的回答")
EXPECTED = Words("The correct answer", "正确答案")
LEFT = 104.0
"""The room for the label of a row."""
WIDTH = 400.0
"""The width of a small scene. Two of them fit side by side on a feedback page."""
BOXES_MAX = 8
_FONT_SIZE = 14
_BOX_HEIGHT = 28
_BOX_PADDING = 10
_BOX_GAP = 6
_ROW_PITCH = 38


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
        from k8sedu.stage.rendering.svg import still  # slow to load, and grading draws nothing

        return still(self.scene, self.time_us, theme=theme, language=self.language)

    def html(self) -> str:
        """Return the picture as a part of a page."""
        # On a phone, a wide picture scrolls instead of shrinking below this width.
        style = f"--legible:{self.scene.width * 0.9:.0f}px"
        return f'<picture style="{style}">{self._repr_html_()}</picture>'

    def _repr_html_(self) -> str:
        from k8sedu.stage.rendering.alternatives import describe_scene

        text = describe_scene(self.scene, self.time_us, language=self.language)
        return image(self.svg(), self.svg("dark"), text)

    def __repr__(self) -> str:
        return self.title


class Illustrated(Judge):
    """Gives a check of a single value a picture. `draw` takes the wrong value and returns HTML."""

    draws_right_answers = False

    def __init__(self, expected: Any, draw: Callable[[Any], str]) -> None:
        self.judge = judge_of(expected)
        self.draw = draw

    def fault(self, value: Any) -> str:
        """Compare the value with the expected one."""
        return self.judge.fault(value)

    def picture(self, value: Any) -> str:
        """Draw the value."""
        return self.draw(value)


def side_by_side(*pictures: Picture) -> str:
    """Return pictures in a row, as HTML. The row wraps, so that the letters keep their size."""
    return f"<div>{' '.join(picture.html() for picture in pictures)}</div>"


def open_at_end(film: Document, caption: str = "") -> str:
    """Return an HTML player that opens at the last step, where a run's mistake shows. A
    `caption` replaces that of this step.
    """
    from k8sedu.stage.browser.embedding import page_part

    if caption:
        *earlier, last = film.frames
        last = last._replace(scene=replace(last.scene, caption=caption))
        film = replace(film, frames=(*earlier, last))
    return page_part(replace(film, start=len(film.frames) - 1))


def draw_beside(model: Callable[..., Any], draw: Callable[..., Scene]) -> Callable[..., str]:
    """Return the `draw` of an exam. This `draw` takes an answer and the arguments, and is called
    once for the student's answer and once for the model's.
    """

    def draw_both(yours: Any, *arguments: Any) -> str:
        scenes = {YOURS: draw(yours, *arguments), EXPECTED: draw(model(*arguments), *arguments)}
        return side_by_side(
            *(Picture(scene, title, scene.caption) for title, scene in scenes.items())
        )

    return draw_both


def add_answer_rows(scene: Scene, yours: Any, right: Any, model: str) -> Scene:
    """Add two rows below a scene: the items of the student's answer, and those of the model's.
    Items that the other row lacks are marked.
    """
    actual = _format_items(yours)
    expected = _format_items(right)
    student_row = [
        (text, "grey") if text in expected else (f"✗ {text}", "vermillion") for text in actual
    ]
    model_row = [(text, "grey") if text in actual else (f"✓ {text}", "green") for text in expected]
    return box_rows({YOURS: student_row, Words(model, model): model_row}, below=scene)


def box_rows(
    rows: Mapping[Words, Sequence[tuple[str, str]]], *, below: Scene | None = None
) -> Scene:
    """Draw labeled rows of boxes, each box with its text and color, optionally below a scene."""
    from k8sedu.stage.layout.text_styles import bold_right, muted_text
    from k8sedu.stage.scenes.descriptions import Fact, StateRow
    from k8sedu.stage.scenes.scene import Scene
    from k8sedu.stage.scenes.shapes import Label, Rect
    from k8sedu.stage.scenes.text_metrics import widest

    scene = below or Scene(shapes=(), width=WIDTH, height=0)
    shapes = list(scene.shapes)
    description = list(scene.description)
    width = scene.width
    y = scene.height + 24  # the middle of the first row
    for label, boxes in rows.items():
        shapes.append(bold_right(f"row/{label.en}", LEFT - 12, y, label, size=_FONT_SIZE))
        if not boxes:
            shapes.append(muted_text(f"row/{label.en}/none", LEFT, y, NONE))
        facts = tuple(Fact(text) for text, _ in boxes)
        description.append(StateRow(label, facts or (Fact(NONE),)))
        x = LEFT
        for number, (text, color) in enumerate(boxes):
            name = f"row/{label.en}/{number}"
            box_width = widest(text, _FONT_SIZE) + 2 * _BOX_PADDING
            top = y - _BOX_HEIGHT // 2
            fill = f"tint:{color}"
            shapes.append(Rect(name, x, top, box_width, _BOX_HEIGHT, r=6, fill=fill, stroke=color))
            shapes.append(Label(f"{name}/text", x + box_width / 2, y, text, size=_FONT_SIZE))
            x += box_width + _BOX_GAP
        width = max(width, x)
        y += _ROW_PITCH
    return replace(
        scene, shapes=tuple(shapes), width=width, height=y - 16, description=tuple(description)
    )


def _format_items(value: Any) -> list[str]:
    if isinstance(value, dict):
        texts = [f"{shown(key)}: {shown(value[key])}" for key in sorted(value)]
    else:
        texts = [shown(item) for item in (value if isinstance(value, list) else [value])]
    return texts if len(texts) <= BOXES_MAX else [*texts[:BOXES_MAX], "…"]
