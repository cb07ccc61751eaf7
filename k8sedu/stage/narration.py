"""A walkthrough of any picture: a diagram, a scene, an animation or a chart.

Widgets and matplotlib are imported inside the functions, because most pictures need only one.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.browser.masking import list_runs
from k8sedu.stage.scenes.axis import NOTES
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Line, Rect
from k8sedu.stage.walkthroughs.film import walk_through
from k8sedu.stage.walkthroughs.names import Picture
from k8sedu.stage.walkthroughs.places import Playhead
from k8sedu.stage.walkthroughs.sentences import Say, WalkthroughError

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from k8sedu.stage.widgets.player import Player

CHART_PLAYS_US = 10_000_000
"""How long the playhead takes to cross a chart."""
CURTAIN_OVERHANG = 3
"""A line at the edge of a chart lies half outside of it."""


def walkthrough(
    picture: object, sentences: Iterable[Say | str | Words], *, title: str | Words = ""
) -> "Player":
    """Explain any picture one sentence at a time. Show or save the result like any animation.

    Args:
        picture: a diagram such as `raft.views.role_diagram()`, a `Scene`, a `Document`, a `Player`,
            or the Axes or Figure of a chart. For a view of a run, `run.walkthrough` can do more.
        sentences: a `Say` for each click.
        title: a heading above all sentences.

    Raises:
        K8sEduError: this is no such picture, or a sentence does not fit it.
    """
    from k8sedu.stage.widgets.player import Player

    player = Player(walk_through(_read_picture(picture), sentences, title=title))
    player.runs = list_runs(picture) if isinstance(picture, Player) else ()
    player.is_private = isinstance(picture, Player) and picture.is_private
    player.origin = picture.origin if isinstance(picture, Player) else None
    return player


def list_names(picture: object, at: str | float = "end") -> dict[str, list[str]]:
    """Return each part of a picture with its labels. Those in no part are under "all".

    >>> from k8sedu.stage.scenes.shapes import Label
    >>> list_names(Scene(shapes=(Label("name", 50, 50, "n1"),)))
    {'all': ['n1']}

    Args:
        picture: as in `walkthrough`, for example `run.play()`.
        at: a time of an animation.
    """
    film = _read_picture(picture)
    position = Playhead(film, None).move_to(at)
    names: dict[str, list[str]] = {part: [] for part in film.parts.names}
    for label in Picture(film.frames[position.frame].scene, film.parts, position.time_us).labels:
        if label.text and (text := label.text.in_(film.language).strip()):
            parts = ", ".join(sorted(film.parts.owners(label.shape.id)))
            names.setdefault(parts or "all", []).append(text)
    return {parts: list(dict.fromkeys(texts)) for parts, texts in names.items() if texts}


def _read_picture(picture: object) -> Document:
    film = getattr(picture, "film", picture)
    if isinstance(film, Document):
        return film
    scene = getattr(picture, "scene", picture)
    if isinstance(scene, Scene):
        scene.check()
        scene = scene if scene.card else replace(scene, card_width=0)
        time_us = round(getattr(picture, "time_us", 0))
        return Document(
            title=getattr(picture, "title", scene.title),
            frames=(Frame(time_us, "", "", scene),),
            pace="step",
            language=getattr(picture, "language", None),
            theme=getattr(picture, "theme", "auto"),
        )
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

    if isinstance(picture, Figure) and picture.axes:
        picture = picture.axes[0]
    if isinstance(picture, Axes):
        return film_chart(picture)
    raise WalkthroughError(
        f"got a {type(picture).__name__}, expected a diagram, a Scene, an animation or a chart;"
        " a run has its own walkthrough() and play()"
    )


def film_chart(ax: Axes, *, has_time: bool = False, is_growing: bool = False) -> Document:
    """Return a chart as an animation. One that `is_growing` appears behind a playhead."""
    import matplotlib.pyplot as plt
    from matplotlib.figure import Figure

    from k8sedu.stage.plots.recording import PARTS, record_figure

    figure = ax.figure.figure
    assert isinstance(figure, Figure), figure
    plt.close(figure)  # a notebook would show the whole chart below its walkthrough
    scene = record_figure(figure, ax if has_time else None)
    axis = scene.axis
    if axis is None or not is_growing:
        frame = Frame(axis.end_us if axis else 0, "", "", scene)
        return Document(title="", frames=(frame,), parts=PARTS, pace="step")
    curtain, _, playhead = axis._replace(top=axis.top - CURTAIN_OVERHANG).shapes()
    assert isinstance(curtain, Rect), curtain
    width = Ramp(
        axis.start_us, axis.end_us, axis.right - axis.left + CURTAIN_OVERHANG, CURTAIN_OVERHANG
    )
    ruler = Line(
        "axis/line", axis.left, axis.bottom, axis.right, axis.bottom, stroke="grey", layer=NOTES
    )
    scene = replace(scene, shapes=(*scene.shapes, replace(curtain, w=width), ruler, playhead))
    start_us = max(axis.start_us, 0)
    # The first frame stands for the time before all steps.
    times_us = (start_us, start_us + 1, axis.end_us)
    return Document(
        title="",
        frames=tuple(Frame(time_us, "", "", scene) for time_us in times_us),
        parts=PARTS,
        slowdown=CHART_PLAYS_US / (axis.end_us - start_us),
    )
