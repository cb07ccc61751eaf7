"""The additional parts of a live page: laboratories and code cells.

Before a film becomes a laboratory, the laboratory is opened once from its recipe. If the laboratory
does not show the same film as the page, the page keeps the film. So the reader and Python in the
page always see the same state.

A *part* is the HTML of one notebook cell. A *recipe* is a JSON list that starts with a lab's name.
"""

import base64
import gzip
import json
import re
from collections.abc import Sequence
from html import escape, unescape
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.language import Words, language, using_language
from k8sedu.markup.notebook import Cell
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.widgets.run_recipes import FROM_RUN
from k8sedu.text.secret_values import MASK
from k8sedu.web.live.examples import example_for, example_in
from k8sedu.web.live.laboratories import LABORATORIES, open_from_recipe
from k8sedu.web.live.pyodide import VERSION

LIVE = 'data-mounted="live"'
"""Marks a film that Python in the page controls."""
FILM = '<div class="k8sedu-film"'
CODE = '<div class="k8sedu-cell"'
TRY_IT = re.compile(r"\s*#+ (.*\btry it\b|.*试一试|.*动手试)", re.IGNORECASE)
"""Headings of sections with suggestions for readers to try."""


FILM_ONLY = Words(
    "This lab is shown as an animation, because it uses an object that exists only in the"
    " notebook. Run the notebook to change it.",
    "这个实验在这里只是动画，因为它所用的数据只在笔记本里才有。要改变它，请运行笔记本。",
)
STATIC_CHARTS_REMARK = Words(
    "The charts were drawn when this page was built and do not change. Animations and labs work.",
    "图表保持本页生成时的样子；动画和实验可以播放。",
)

ABOUT = Words(
    "The labs on this page run in your browser, with Pyodide {}, Mistune, NumPy, PyYAML,"
    " SimPy and traitlets. Their licenses",
    "本页的实验在你的浏览器里运行，使用 Pyodide {}、Mistune、NumPy、PyYAML、SimPy 和 traitlets。"
    "它们的许可证",
)


def notice(code: str) -> str:
    """Return the notice about the software in a page with laboratories. The licenses are in
    `python.js`. `code` is the language, such as "en".
    """
    return (
        '<details class="about"'
        f' id="k8sedu-licences"><summary>{ABOUT.in_(code).format(VERSION)}</summary><pre></pre></details>'
    )


def cell(code: str) -> str:
    """Return a code cell with an example."""
    return f'{CODE} data-code="{escape(code)}"></div>'


def add_code_cells(cells: Sequence[Cell], parts: Sequence[str], language: str) -> list[str]:
    """Return the parts of a lesson's page, one per cell, including the code cells that a live page
    adds.
    """
    lesson = [cell.source for cell in cells if cell.kind == "code"]
    new_parts = [
        part + _render_below(cell, part, lesson, language)
        for cell, part in zip(cells, parts, strict=True)
    ]
    first_chart = next(
        (index for index, part in enumerate(new_parts) if 'class="picture"' in part), None
    )
    if first_chart is not None:
        new_parts[first_chart] += f'<p class="remark">{STATIC_CHARTS_REMARK.in_(language)}</p>'
    return new_parts


def _render_below(source_cell: Cell, part: str, lesson: Sequence[str], language: str) -> str:
    """Return the code cell below a part. Below a laboratory, it contains a run of the laboratory's
    system; below "Try it", a call from the text; below a cell with the tag `try-it`, its code.
    """
    if source_cell.kind == "markdown":
        return (
            cell(example_in(source_cell.source, lesson)) if TRY_IT.match(source_cell.source) else ""
        )
    if source_cell.is_marked_as("try-it"):
        return cell(source_cell.source)
    if recipe := re.search(rf'{LIVE} data-recipe="([^"]*)"', part):
        name = json.loads(unescape(recipe[1]))[0]
        return cell(example_for(name)) if name in LABORATORIES else ""
    # `data-live` without a recipe marks a lab that only the notebook can open.
    return f'<p class="remark">{FILM_ONLY.in_(language)}</p>' if 'data-live="true"' in part else ""


def lesson_part(lesson: Sequence[str]) -> str:
    """Return the code of a lesson for the code cells of its page."""
    code = json.dumps(lesson, ensure_ascii=False).replace("</", r"<\/")
    return f'<script type="application/json" id="k8sedu-lesson">{code}</script>'


def make_live(html: str, recipe: str) -> str:
    """Return the film as a laboratory, or unchanged if a page cannot open this laboratory."""
    if (
        not recipe
        or json.loads(recipe)[0] not in (*LABORATORIES, FROM_RUN)
        or not _reproduces_film(recipe, html)
    ):
        return html
    return html.replace(FILM, f'{FILM} {LIVE} data-recipe="{escape(recipe)}"', 1)


def _reproduces_film(recipe: str, html: str) -> bool:
    """Return whether the recipe produces the film in this part of a page. The film may begin at a
    step that the lesson has chosen.
    """
    packed = re.search(r'class="k8sedu-data">([^<]+)<', html)
    if packed is None:
        return False
    # Opening a recipe sets the language, which this block restores. The round trip through JSON
    # turns tuples into lists, as in the page's copy.
    with using_language(language()):
        try:
            recipe_film = json.loads(json.dumps(encode(open_from_recipe(recipe).film)))
        except K8sEduError:  # such as a run that needs a function of the author's
            return False
    page_text = gzip.decompress(base64.b64decode(packed[1])).decode()
    page_film = json.loads(page_text)
    if MASK.format("") in page_text:  # its texts were laid out for the real values of Secrets
        return _list_moments(page_film) == _list_moments(recipe_film)
    if "phone" not in page_film:  # an output that was saved in Jupyter
        recipe_film.pop("phone", None)
    return _clear_start_step(page_film) == _clear_start_step(recipe_film)


def _list_moments(film: dict[str, Any]) -> list[tuple[int, str]]:
    return [(frame["t"], frame["k"]) for frame in film["frames"]]


def _clear_start_step(film: dict[str, Any]) -> dict[str, Any]:
    """Return an encoded film and its other forms without where and how they begin."""
    forms = {name: _clear_start_step(film[name]) for name in ("lecture", "phone") if film.get(name)}
    if "script" in film:
        film = film | {"script": film["script"] | {"opens_running": False}}
    return film | forms | dict.fromkeys(("start", "plays", "until", "poster"))
