"""The player: it shows a film in a notebook or as one self-contained HTML file.

Both use the same ES module. In JupyterLab it is an anywidget; in an exported file, a shim replaces
the kernel. The output of a cell contains both the live widget and the film as self-contained HTML,
which is hidden while the widget works. So films still play when you reopen a notebook without its
kernel, and in pages created from it. A site that removes scripts shows a still.

The film in the HTML is compressed, so a notebook with ten films stays small. For an election with
200 steps, the player itself takes most of the space.

Matplotlib's own animation would not do, because it has a fixed speed and is not interactive.

Source: the anywidget front-end module specification (AFM): `render({model, el})` with get, set, on,
off, save_changes, send.
"""

import os
from annotationlib import Format
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from html import escape
from inspect import getdoc, signature
from itertools import takewhile
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar, Unpack, cast

import traitlets

from k8sedu.errors import K8sEduError
from k8sedu.host.files import write_whole
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.host.progress import doing
from k8sedu.language import Words, language
from k8sedu.stage.animation.document import Document, DocumentError, Frame, FramesOnDemand
from k8sedu.stage.animation.excerpts import frame_for
from k8sedu.stage.animation.frame_memory import guard_memory
from k8sedu.stage.animation.frame_progress import DRAWING
from k8sedu.stage.animation.long_runs import find_key_steps, is_long
from k8sedu.stage.animation.pacing import find_telling_sentence
from k8sedu.stage.browser.embedding import page_of, page_part, script_element, summary_of
from k8sedu.stage.browser.encoding import Encoder, add_phone, add_slides, encode
from k8sedu.stage.browser.masking import list_runs, mask_secrets
from k8sedu.stage.browser.patches import Encoded, encode_all_frames, next_film
from k8sedu.stage.browser.source import module
from k8sedu.stage.browser.stretches import encode_key_steps, encode_stretch
from k8sedu.stage.export.options import Choices, Options, Steps, options_of
from k8sedu.stage.rendering.svg import film_strip, still
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.theme import Theme
from k8sedu.stage.signatures import add_period_options
from k8sedu.stage.widgets.connection import ConnectedWidget
from k8sedu.stage.widgets.film_trait import FilmTrait
from k8sedu.stage.widgets.front_end import extension_check
from k8sedu.stage.widgets.redraws import close_at_next_redraw
from k8sedu.stage.widgets.reruns import CELL_WIDGETS
from k8sedu.stage.widgets.run_recipes import Origin, find_page_recipe
from k8sedu.stage.widgets.sentence import NO_RUN, Sentence
from k8sedu.stage.widgets.shared_scripts import SCRIPTS
from k8sedu.stage.widgets.showing import add_hint, show_player
from k8sedu.stage.widgets.unsent import send_before_export
from k8sedu.trace import Step, Trace
from k8sedu.trace.moments import read_time_us

if TYPE_CHECKING:
    from ipywidgets import DOMWidget
    from matplotlib.axes import Axes

SAVE_HINT = (
    'The player\'s `.save("run.html")` writes one file; so do .pptx, .pdf, .gif, .svg and more.'
)
TAB_COMPLETIONS = {
    "captions",
    "edit",
    "figure",
    "film_strip",
    "save",
    "short",
    "show",
    "step",
    "still",
    "to_html",
}
FOR_WIDGET = {"edition", "outline"}
"""The fields of an encoded film that are of no use without a kernel."""
WIDGET = "application/vnd.jupyter.widget-view+json"
PAGE = """<!doctype html>
<html>
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>{title}</title>
<style>
body {{ margin: 0; background: #FFFFFF }}
@media (prefers-color-scheme: dark) {{ body {{ background: #111418 }} }}
</style></head>
<body>
"""


# An alias is evaluated late. traitlets reads the annotations while the class is being created.
type OriginWriter = Callable[[Player, Document], str]


class Player(ConnectedWidget):
    """A film that you can play, step through and save.

    >>> from k8sedu.stage import Circle, Frame, Scene
    >>> scene = Scene(shapes=(Circle("node/n1", 100, 100, 34, fill="term-1"),))
    >>> player = Player(Document(title="One node", frames=(Frame(0, "start", "", scene),)))
    >>> player.to_html().startswith("<!doctype html>")
    True
    """

    _esm = traitlets.Unicode().tag(sync=True)
    document = FilmTrait().tag(sync=True)
    patch = traitlets.Dict().tag(sync=True)
    """The change from the film before to `document`, which is then not sent again."""
    step = traitlets.Int(0).tag(sync=True, echo_update=False)
    live = traitlets.Bool(default_value=False).tag(sync=True)
    key = traitlets.Unicode().tag(sync=True)
    """The key with which the HTML version of the film detects that the widget works."""
    clock = traitlets.Unicode().tag(sync=True)
    """Players with the same clock on a page show the same instant; see `clocks`."""
    is_private = False
    """Whether only the owner can read the saved page, as for a private trace."""
    outputs_become_pages: ClassVar[bool] = False
    """Whether this kernel runs a notebook for a page, whose outputs need all steps and layouts."""
    write_origin: ClassVar[OriginWriter | None] = None
    """Returns the attribute with which a live deck opens a film as a lab; see `slides.live`."""
    origin: Origin | None = None
    runs: tuple[Trace, ...] = ()
    """The runs that the animation shows, if `origin` does not name them."""
    unedited: "Player | None" = None  # quoted, because traitlets reads it at once
    """The player from which `edit` has taken the steps."""
    _sent: Encoded | None = None
    """The film that the browser has."""
    _edition = 0
    _has_patches = False
    _is_on_phone = False
    _can_wait = True
    _is_unsent = False
    """Whether the front end gets the widget only when it is shown."""

    def __init__(self, document: Document, *, step: int = 0) -> None:
        """Show a document, starting at a step."""
        self.film = document
        first_step = _check_step(document, step or document.start or 0)
        # A JupyterLab that is still starting can miss updates, so the first state is complete.
        key = os.urandom(16).hex()
        layout = {"width": "100%"}  # equal widths in a row
        # Sending a film draws all its frames, which a still or the short version does not need.
        self._is_unsent = self._can_wait and isinstance(document.frames, FramesOnDemand)
        super().__init__(model_id=key, key=key, step=first_step, layout=layout)
        close_at_next_redraw(self)
        if self._is_unsent:
            send_before_export(self, Player._send_widget)

    def open(self) -> None:
        """Send the widget to the front end, unless that can wait."""
        if not self._is_unsent:
            super().open()

    def close(self) -> None:
        """Remove the widget from the front end, or see to it that it never gets there."""
        self._is_unsent = False
        super().close()

    @property
    def model_id(self) -> str:
        """The widget's id in the front end. Outputs and boxes ask for it in order to show it."""
        self._send_widget()
        return self.key

    def get_view_spec(self) -> dict[str, Any]:
        """Return the reference with which an output or a page shows the widget."""
        self._send_widget()
        return dict(super().get_view_spec())

    def _get_embed_state(self, *, drop_defaults: bool = False) -> dict[str, Any]:
        """Return the state for `ipywidgets.embed`, whose page cannot ask for further steps."""
        model: dict[str, Any] = super()._get_embed_state(drop_defaults=drop_defaults)
        film = {name: value for name, value in self.document.items() if name != "outline"}
        model["state"]["document"] = film
        return model

    def _send_widget(self) -> None:
        if self._is_unsent:
            self._is_unsent = False
            # `Widget.close_all` finds only the layout of an unsent player, but means both.
            if getattr(self.layout, "comm", True) is not None:
                self.open()

    def __dir__(self) -> list[str]:
        """List for the Tab key what users call, without the machinery of widgets."""
        hidden = {name for name in dir(Player) if not name.startswith("_")} - TAB_COMPLETIONS
        return [name for name in super().__dir__() if name not in hidden]

    @traitlets.default("_esm")
    def _default_script(self) -> str:
        return module()

    @traitlets.default("document")
    def _default_document(self) -> dict[str, Any]:
        """Encode the first film only when the front end needs it. A notebook needs it immediately;
        a page with its own Python already contains it.
        """
        self._sent = self._encode_afresh(self.film)
        return self._sent.json | {"edition": self._edition}

    @property
    def _is_long(self) -> bool:
        """Whether a notebook gets only the key steps, and asks for the others; see `stretches`."""
        return self._can_wait and not self.outputs_become_pages and is_long(self.film)

    @guard_memory()
    def _encode_afresh(self, document: Document) -> Encoded:
        if self._is_long:
            return encode_key_steps(document, with_phone=self._is_on_phone)
        return encode_all_frames(document, with_phone=self._is_on_phone)

    @property
    def recipe(self) -> str:
        """The recipe for opening a laboratory in a page with its own Python. It is empty for a
        film.
        """
        return ""

    def show(self, document: Document | None = None) -> None:
        """Open the animation in a browser, or in a notebook display it below the cell.

        With a `document`, replace the animation instead. The current time stays the same unless
        the document has a `start`.
        """
        if document is None:
            show_player(self, lambda path: write_whole(path, self.to_html(), private=True))
            return
        self.film = document
        with self.hold_sync():  # if the step arrived later than the film, the film would stop
            self._send_film(document)
            if document.start is not None:
                self.step = _check_step(document, document.start)
            else:  # the new film may be shorter, as after "undo"
                self.step = min(self.step, len(document.frames) - 1)

    def _send_film(self, document: Document, *, is_whole: bool = False) -> None:
        """Send a film to the browser, as a patch if the browser has its first frames."""
        if self._sent is None or is_whole or self._is_long:
            self._sent = self._encode_afresh(document)
            patch = None
        else:
            self._sent, patch = next_film(self._sent, document, with_phone=self._is_on_phone)
        self._edition += 1
        edition = {"edition": self._edition}
        self._has_patches = patch is not None
        if patch is None:
            self.document = self._sent.json | edition
            return
        # A change in place is not sent, but a browser that connects later still gets the new film.
        stored = Player.document.read_stored(self)
        stored.clear()
        stored.update(self._sent.json | edition)
        self.patch = patch | {"base": self._edition - 1, "rest": patch["rest"] | edition}

    def encoded(self, *, with_phone: bool = True) -> dict[str, Any]:
        """Return the film for a page that cannot ask for more, by default in all its forms."""
        stored = Player.document.read_stored(self)
        # The limit can have changed since the key steps were sent.
        if self._is_long or "outline" in stored:
            return encode(self.film) if with_phone else Encoder().film(self.film)
        film = self._sent.film if self._sent else self.film
        # A patched film has rows that are no longer used, and a page must not depend on its past.
        if self._has_patches or stored["language"] != (film.language or language()):
            return encode(film) if with_phone else Encoder().film(film)
        json = {name: value for name, value in self.document.items() if name != "edition"}
        return add_phone(json, film) if with_phone else json

    def _encode_output(self) -> dict[str, Any]:
        """Return the film that a notebook saves. The widget asks the kernel for the rest: the
        layout for phones, which would double the wait, and the other steps of a long run.
        """
        if self.outputs_become_pages:
            return add_slides(self.encoded(), self.film)
        if not self._is_long:
            return self.encoded(with_phone=False)
        json = {name: value for name, value in self.document.items() if name not in FOR_WIDGET}
        return json | {"language": self.film.language or language()}

    @doing(DRAWING)
    def to_html(self) -> str:
        """Return the film as one HTML page that works without a network, and fits any iframe."""
        film = mask_secrets(self)
        return page_of(film, self.page_part() if film is self.film else page_part(film))

    @guard_memory()
    def save(
        self, path: str | os.PathLike[str], *, force: bool = False, **options: Unpack[Choices]
    ) -> Path:
        """Write the animation atomically, in the format that the suffix of `path` names.

        | suffix | content |
        |---|---|
        | .html | a player that needs no network |
        | .pptx, .pdf | a slide or a page for each step |
        | .gif, .mp4 | a video; MP4 needs the package `av` |
        | .svg | an animation without scripts, or with `step` a picture |
        | .png | a picture of `step`, by default of the last one |

        The options are those of `edit`, and `language`, `theme`, `step=12`, `title=False`,
        `caption=False`, `short=True` and `width` in pixels. `captions()` lists the steps.
        The values of Secrets are masked. Only `force=True` replaces a presentation of your own.
        """
        from k8sedu.stage.export import formats

        if not force:
            formats.expect_replaceable(path)
        if options or formats.format_of(path) is not formats.HTML:
            film = mask_secrets(self)
            return formats.save(film, path, options_of(options), private=self.is_private)
        write_whole(Path(path), self.to_html(), private=self.is_private)
        return Path(path)

    @guard_memory()
    def captions(self, *, language: str | None = None) -> dict[int, str]:
        """Return the steps that become slides or pages in `save`, each with its caption."""
        from k8sedu.stage.export.pages import Pages

        pages = Pages(self.film, options_of({"language": language}))
        return {page.step: page.caption for page in pages}

    @guard_memory()
    def edit(
        self,
        *,
        steps: Steps | None = None,
        title: str = "",
        captions: Mapping[int, str | Words] | None = None,
    ) -> Player:
        """Return a player with your own steps and words. `captions()` lists the step numbers.

        Args:
            steps: single steps as in `{0, 4, 7}` or `"0,4,7-9"`, or `(first, last)`.
            title: replaces the headline of every step.
            captions: step → its new caption, in which `**` marks bold text.
        """
        from k8sedu.stage.export.pages import Pages

        pages = Pages(self.film, Options(steps=steps, title=title, captions=captions))
        player = Player(pages.excerpt())
        player.unedited = self
        player.origin = self.origin
        player.runs = list_runs(self)
        player.is_private = self.is_private
        return player

    def short(self) -> Player:
        """Return a player of the short film that slides show, or of the same film if there is
        none.
        """
        film = self.film
        short = self.film.lecture or self.film
        player = Player(replace(short, language=film.language or short.language, theme=film.theme))
        player.origin = self.origin
        player.runs = list_runs(self)
        player.is_private = self.is_private
        return player

    def still(
        self,
        step: int | str | Step | None = None,
        *,
        theme: Theme = "light",
        language: str | None = None,
    ) -> str:
        """Return one picture as SVG.

        `step` is a step of the run, a time such as "1.5s", or the number of a step of the
        animation. Negative numbers count from the end.
        """
        frame = self._find_frame(step)
        return still(
            frame.scene,
            frame.time_us,
            title=self.film.title,
            theme=theme,
            language=language or self.film.language,
        )

    def title_at(self, step: int | str | Step | None = None) -> str:
        """Return the headline of one picture. `step` is as in `still`."""
        frame = self._find_frame(step)
        return text_at(frame.scene.title or self.film.title, frame.time_us, self.film.language)

    def figure(
        self,
        step: int | str | Step | None = None,
        *,
        ax: "Axes | None" = None,
        theme: Theme = "light",
        language: str | None = None,
    ) -> "Axes":
        """Draw one picture with matplotlib, for a paper. `step` is as in `still`."""
        from k8sedu.stage.plots.figure import figure

        frame = self._find_frame(step)
        return figure(
            frame.scene,
            frame.time_us,
            ax=ax,
            title=self.film.title,
            theme=theme,
            language=language or self.film.language,
        )

    def _find_frame(self, step: int | str | Step | None) -> Frame:
        film = self.film
        if isinstance(step, str | Step):
            time_us = read_time_us("step", step)
            if isinstance(step, str) and time_us > film.last_us:
                raise DocumentError(
                    f"{step} is not in the animation, which ends at {film.last_us / 1e6:g} s"
                )
            return frame_for(film, step if isinstance(step, Step) else time_us)
        number = self.step if step is None else step
        if -len(film.frames) <= number < 0:
            number += len(film.frames)
        return film.frames[_check_step(film, number)]

    def film_strip(
        self,
        steps: Sequence[int],
        *,
        columns: int = 3,
        theme: Theme = "light",
        language: str | None = None,
    ) -> str:
        """Return several steps side by side as SVG."""
        return film_strip(self.film, steps, columns=columns, theme=theme, language=language)

    def __str__(self) -> str:
        """Return the title and the number of steps."""
        return summary_of(self.film)

    def __repr__(self) -> str:
        """Return the summary, and outside a notebook how to see the animation."""
        return add_hint(str(self))

    def _plain_text(self) -> str:
        """Return the summary, and below it the sentences of a walkthrough up to its answer."""
        if self._is_long:
            return f"{self}, saved with its {len(find_key_steps(self.film))} key steps"
        captions = self.captions() if self.film.is_walkthrough else {}
        steps = takewhile(lambda step: not self.film.frames[step].is_answer, captions)
        sentences = [captions[step] for step in steps]
        return "\n- ".join([str(self), *sentences])

    def _draw_preview(self) -> str:
        """Return the picture for a notebook that has not run."""
        if self.film.is_walkthrough and not self.step:
            return self.still(find_telling_sentence(self.film))
        return self.still()

    def _repr_mimebundle_(self, **kwargs: Any) -> tuple[dict[str, Any], dict[str, Any]]:
        """Return the film in all formats. The front end chooses the best one that it supports."""
        live, metadata = super()._repr_mimebundle_(**kwargs) or ({}, {})
        picture = self._draw_preview()
        static_formats = {
            "text/html": self.page_part(picture=picture),
            "image/svg+xml": picture,
            "text/plain": add_hint(self._plain_text()),
        }
        return live | static_formats, metadata

    def _ipython_display_(self) -> None:
        """Show the film as HTML, and the live widget, which replaces it while there is a kernel."""
        self._send_widget()
        CELL_WIDGETS.note_shown(self)
        if self._has_patches:  # a new view has missed them
            self.send_state("document")
        picture = self._draw_preview()
        forms = {} if SCRIPTS.are_shared else {"image/svg+xml": picture}
        forms["text/plain"] = add_hint(self._plain_text())
        show_beside(self, self.page_part(beside=True, picture=picture), **forms)

    @guard_memory()
    def page_part(self, *, beside: bool = False, picture: str = "") -> str:
        """Return the film as a part of a page. With `beside`, it is hidden while its live widget
        works. With a `picture`, it is an output of a notebook.
        """
        attributes = ""
        if beside:
            live = str(self.live).lower()
            attributes = f' data-beside="{self.key}" data-live="{live}" data-clock="{self.clock}"'
            if recipe := find_page_recipe(self) if self.outputs_become_pages else self.recipe:
                attributes += f' data-recipe="{escape(recipe)}"'
        if Player.write_origin:
            attributes += Player.write_origin(self, self.film)
        script = (
            SCRIPTS.choose_script_element(script_element(), "k8seduMountFilms") if picture else ""
        )
        encoded = self._encode_output() if picture else self.encoded()
        return page_part(self.film, attributes, encoded=encoded, script=script, picture=picture)

    def _handle_browser_message(
        self, _widget: object, content: dict[str, Any], _buffers: object
    ) -> None:
        """Handle a request from the browser."""
        self._is_on_phone |= bool(content.get("is_phone"))
        if not content.get("can_patch", True):  # the browser has the film that came with its page
            self._sent = None
        if content.get("whole") == "missed":
            self._send_film(self.film, is_whole=True)
        if content.get("whole") == "phone":
            # The browser is in the middle of this film, so the film must not start again.
            self._send_film(replace(self.film, start=None, plays=False), is_whole=True)
        try:
            if content.get("save"):
                self.send(self._build_download())
            if "stretch" in content:
                self._send_stretch(content)
        except K8sEduError as error:
            self.send({"error": str(error)})

    def _take_changes(self, changes: dict[str, Any]) -> None:
        """Take the browser's step. A cell may have shortened the film in the meantime."""
        super()._take_changes({"step": min(changes["step"], len(self.film.frames) - 1)})

    def _send_stretch(self, request: dict[str, Any]) -> None:
        step = _check_step(self.film, request["stretch"])
        stretch = encode_stretch(
            self.film, step, words=request["words"], for_phone=request["for_phone"]
        )
        self.send({"stretch": stretch})

    def _build_download(self) -> dict[str, str]:
        """Return the file that the button "save" downloads."""
        return {"html": self.to_html(), "name": "k8sedu.html"}


def player_of[**Given](film: Callable[Given, Document], name: str) -> Callable[Given, Player]:
    """Return a function called `name` that takes the arguments of `film` and plays the film.

    It has the signature and the help of `film`. A search returns None if it found no mistake; then
    the function shows a sentence instead.
    """

    def play(*args: Given.args, **options: Given.kwargs) -> Player:
        if args and args[0] is None:
            return cast(Player, Sentence(NO_RUN))
        with doing(DRAWING), guard_memory(), pause_gc():
            player = Player(add_period_options(film)(*args, **options))
        player.is_private = any(getattr(argument, "is_private", False) for argument in args)
        if args and isinstance(args[0], Trace):
            player.origin = Origin(args[0], options=options)
        return player

    play.__name__ = play.__qualname__ = name
    play.__module__ = film.__module__
    summary, blank, details = (getdoc(film) or "").partition("\n\n")
    play.__doc__ = f"{summary}\n\n{SAVE_HINT}{blank}{details}"
    play_signature = signature(film, annotation_format=Format.STRING).replace(
        return_annotation="Player"
    )
    vars(play)["__signature__"] = play_signature
    return play


def show_beside(widget: DOMWidget, page: str, **more: str) -> None:
    """Show the HTML version together with the live widget. After the kernel has stopped, only the
    HTML version remains.
    """
    from IPython.display import display

    show: Callable[..., object] = display
    show({"text/plain": "", **more, "text/html": page + extension_check()}, raw=True)
    # A player that `interact` has closed still plays as HTML. On a live page, none has a `comm`.
    if getattr(widget, "comm", True) is not None:
        show(view_of(widget), raw=True)


def view_of(widget: DOMWidget) -> dict[str, object]:
    """Return the output that shows a widget in a notebook, without its description as text."""
    view = {"version_major": 2, "version_minor": 0, "model_id": widget.model_id}
    return {WIDGET: view, "text/plain": ""}


def show_html(html: str, text: str) -> None:
    """Show a part of a page in a notebook, with a plain text for other front ends."""
    from IPython.display import display

    show: Callable[..., object] = display
    show({"text/html": html, "text/plain": text}, raw=True)


def _check_step(document: Document, step: int) -> int:
    if not 0 <= step < len(document.frames):
        raise DocumentError(
            f"step {step} is not in the animation, expected 0 to {len(document.frames) - 1}"
        )
    return step
