"""Give the animations of a deck their labs.

The build opens each lab once, in the way in which the deck will. A slide is live only if that lab
has the digest of the slide's run. Otherwise, the slide keeps its animation, and a remark says why.
"""

import ast
import json
import re
import warnings
from collections.abc import Iterator
from contextlib import chdir, closing, contextmanager, redirect_stdout
from dataclasses import replace
from html import unescape
from io import StringIO
from tempfile import TemporaryDirectory
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.language import language, using_language
from k8sedu.limits import LimitError
from k8sedu.markup.prose import plain
from k8sedu.slides.live.origins import RECORDED_LAB, LabSource, digest_lab
from k8sedu.slides.structure import Block, Deck, Slide
from k8sedu.stage.scenes.parts import CAPTION
from k8sedu.web.live.bundle import has_module
from k8sedu.web.live.laboratories import FROM_LESSON, TaskSetup, open_from_recipe
from k8sedu.web.live.task_markup import list_imported_names

ORIGIN = re.compile(r' data-origin="([^"]*)"')
IS_LAB = ' data-live="true"'
NO_RUN = "it shows a drawing, or something other than a single run"
SAVED = "saved outputs do not contain their runs; leave out --saved"
OTHER_RUN = (
    "a lab cannot repeat its run, for example because a function of yours took part in it, or"
    " because a search found it"
)


class NotLiveError(K8sEduError, ValueError):
    """An animation cannot open as a lab."""


def name_recordings(deck: Deck) -> list[str]:
    """Return remarks on the labs of a deck that is built without Python."""
    films = [block for slide in deck.slides for block in slide.blocks if block.kind == "film"]
    remarks = [
        f"cell {film.cell!r}: its lab became a recording; to run it on the slide, add --live"
        for film in films
        if IS_LAB in film.html
    ]
    if any(RECORDED_LAB in film.html for film in films):
        remarks.append("the lesson's labs became recordings; to open them in class, add --live")
    return remarks


def connect_labs(deck: Deck, *, is_saved: bool = False) -> tuple[Deck, list[str]]:
    """Return the deck with its labs, and a remark on each animation that has none."""
    remarks = []

    def connect(slide: Slide, block: Block) -> Block:
        if block.kind != "film":
            return block
        html = ORIGIN.sub("", block.html)
        try:
            # A saved output could name any code, and `--saved` promises to run none.
            source = LabSource(problem=SAVED) if is_saved else _read_source(block)
            lab = plan_lab(source, deck.language)
        except NotLiveError as error:
            # A heading's answer would only make the remark longer.
            title = plain(slide.question) or slide.title
            place = f"cell {block.cell!r}" + (f" (slide {title!r})" if title else "")
            remarks.append(f"{place} cannot be live: {error}")
            return replace(block, html=html)
        lab["is_cell"] = IS_LAB in html
        return replace(block, html=html, lab=json.dumps(lab, separators=(",", ":")))

    slides = tuple(
        replace(slide, blocks=[connect(slide, block) for block in slide.blocks])
        for slide in deck.slides
    )
    return replace(deck, slides=slides), remarks


def _read_source(block: Block) -> LabSource:
    match = ORIGIN.search(block.html)
    source: LabSource = json.loads(unescape(match[1])) if match else LabSource(problem=NO_RUN)
    return source


def plan_lab(source: LabSource, deck_language: str) -> dict[str, Any]:
    """Return what `labs.js` needs to open a lab.

    Raises:
        NotLiveError: neither the recipe nor the code gives the slide's run.
    """
    problem = source.get("problem", "")
    if "recipe" in source:
        try:
            return _try_lab(source, source["recipe"], None)
        except LimitError as error:
            problem = str(error).rstrip(".")
        except K8sEduError:
            problem = OTHER_RUN  # the error is about files and calls that the lecturer has not used
    if "code" not in source:
        raise NotLiveError(problem)
    lines = ast.parse(source["code"]).body
    for name in (name for line in lines for name in list_imported_names(line)):
        if not has_module(name):
            raise NotLiveError(f"its code imports {name}, which a deck's Python does not have")
    recipe = json.dumps([FROM_LESSON, [], {}, deck_language, []])
    setup = {
        "opening": recipe,
        "lesson": [source["code"]],
        "cell": 0,
        "on": source["expression"],
        "tasks": [],
    }
    try:
        return _try_lab(source, recipe, setup) | {"setup": setup}
    except NotLiveError:
        raise
    except Exception as error:  # the author's code can raise anything
        raise NotLiveError(
            f"its code does not run without the notebook and its files: {type(error).__name__}:"
            f" {error}"
        ) from None


def _try_lab(source: LabSource, recipe: str, setup: TaskSetup | None) -> dict[str, Any]:
    with _imitate_page(), closing(open_from_recipe(recipe, setup)) as lab:
        if source["digest"] not in ("", digest_lab(lab)):
            raise NotLiveError(OTHER_RUN)
        names = lab.film.parts.names
    # The slide's own sentence is gone, so the lab needs its caption.
    parts = [
        [name for name in names if name == CAPTION or name not in hidden]
        for hidden in source.get("hidden", ())
    ]
    return {"recipe": recipe, "parts": parts, "step": source.get("step")}


@contextmanager
def _imitate_page() -> Iterator[None]:
    """A page has none of the author's files. Opening a recipe also sets the language."""
    with (
        TemporaryDirectory() as folder,
        chdir(folder),
        using_language(language()),
        redirect_stdout(StringIO()),
        warnings.catch_warnings(action="ignore"),
    ):
        yield
