"""The three forms of one drawing: on a page, on a slide, and on a phone.

A subject has one drawing, a function of a moment and a `Form`. Letters are `LETTER` high in every
form, and only the paper changes. A slide has a small paper that the projector enlarges, so it has
room for less detail. A phone has a narrow paper, so the parts stand below each other.

Left out: layout. Each drawing places its own parts.
"""

from collections.abc import Iterable
from typing import Any, Literal, NamedTuple

from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Shape

LETTER = 13.0
"""The size of the smallest letters. On a slide of 1280 px, they are 24 px high."""


class Form(NamedTuple):
    """The paper of a drawing. A drawing may choose another `height` for a whole film.

    >>> PHONE.scene([], caption="Nothing yet").width
    366.0
    """

    name: Literal["page", "slide", "phone"]
    width: float
    height: float
    has_all_parts: bool = False
    """Whether a slide keeps the parts and names that it usually leaves out."""

    @property
    def is_brief(self) -> bool:
        """Whether this is a slide that may leave out parts and names."""
        return self.name == "slide" and not self.has_all_parts

    def scene(self, shapes: Iterable[Shape], **fields: Any) -> Scene:
        """Return a scene on this paper; `fields` are those of `Scene`."""
        return Scene(
            shapes=tuple(shapes), width=self.width, height=self.height, card_width=0, **fields
        )


PAGE = Form("page", 752.0, 444.0)
"""With a title above, Play below and a task beside it, this paper fits JupyterLab on a laptop."""
LOW_PAGE = PAGE._replace(height=398.0)
"""With a row of buttons below and a caption of two lines, this still fits a laptop's notebook."""
SLIDE = Form("slide", 692.0, 302.0)
PHONE = Form("phone", 366.0, 520.0)
FULL_SLIDE = SLIDE._replace(has_all_parts=True)
"""The slide of a walkthrough, whose author decides what to leave out."""

type Period = tuple[int, int]
"""A start and an end in microseconds."""


class Staging(NamedTuple):
    """What a walkthrough asks of a drawing: a form, room for these parts, and one time axis. The
    drawing may contain other parts, which the walkthrough removes.
    """

    form: Form
    parts: frozenset[str]
    """Those of `Parts.arranged` that are visible."""
    period: Period


ON_PHONE = 'class="k8sedu-on-phone"'
SWITCH = """<style>
@media screen and (max-width: 599px) {
.k8sedu-on-page { display: none }
.k8sedu-on-phone { display: block !important; overflow-x: auto }
.k8sedu-on-phone svg { max-width: none !important }
}
</style>"""
"""The style sheet that shows the form for a phone in the same windows as the player does. An
output area that is even narrower scrolls. Without styles, the wide form is visible.
"""


def combine_page_and_phone(page: str, phone: str) -> str:
    """Return HTML with the two forms of a still, of which the window shows one."""
    return (
        f'{SWITCH}<div class="k8sedu-on-page">{page}</div>'
        f'<div {ON_PHONE} style="display:none">{phone}</div>'
    )
