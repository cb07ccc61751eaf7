"""A deck as one self-contained HTML file.

Each slide is a sheet of 1280 × 720, laid out by `deck.css`. When the deck opens, `fit.js` and
`split.js` make each slide fit, `columns.js` divides it between a text and a picture, and `deck.js`
gives a film the remaining space. `steps.js` makes its steps fragments of reveal.js. The file
contains the player only once.

Left out: custom themes. As everywhere in k8sedu, there is a light and a dark theme.
"""

import re
from collections.abc import Mapping
from html import escape
from importlib.resources import files

from k8sedu.language import Words
from k8sedu.markup import charts
from k8sedu.markup.branding import Branding
from k8sedu.markup.prose import plain, require_offline
from k8sedu.slides import reveal
from k8sedu.slides.picture_sizes import write_chart_sizes, write_film_sizes
from k8sedu.slides.structure import Block, Deck, Slide
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.stage.scenes.theme import Theme
from k8sedu.web.live.bundle import list_required_scripts
from k8sedu.web.live.markup import notice
from k8sedu.web.pages.page import render_player_scripts, rewrite_notebook_links
from k8sedu.web.pages.palette import variables

RICH_CONTENT = re.compile(r'<(?:img|table|pre)\b|class="formula"')
"""Matches prose that is more than text."""

SUBTITLE_EM = 70
"""Maximum length of the text on a later title slide: about three lines."""

ANIMATION_NOTE = Words(
    "The animation waits at every step. Press the clicker, the right arrow or space to continue;"
    " after the last step they open the next slide. N skips the rest.",
    "动画在每一步停下：翻页笔、右箭头或空格继续，最后一步之后翻到下一页。按 N 跳过剩余部分。",
)
LAB_NOTE = Words(
    "L opens this run as a lab in the audience's window, and returns to the slide. In the lab,"
    " T opens the prompt.",
    "按 L 在观众窗口中把这次运行作为实验打开，再按一次回到幻灯片。在实验中，按 T 打开命令行。",
)


def html_of(
    deck: Deck,
    *,
    theme: Theme = "light",
    notes: bool = True,
    targets: Mapping[str, str] | None = None,
    python: str = "",
) -> str:
    """Return the deck as HTML.

    Args:
        deck: the slides.
        theme: the theme, which also applies to films and drawings.
        notes: whether to include the speaker notes and the speaker view, which a handout does not
            need.
        targets: the targets of links to other notebooks; a link without a target becomes text.
        python: the path of `python.js`, relative to the deck, if the deck has labs.
    """
    slides = rewrite_notebook_links(
        require_offline(_render_slides(deck, notes=notes)), targets or {}
    )
    python_paths = " ".join(list_required_scripts(_join_labs(deck), python)) if python else ""
    parts = [
        _render_head(deck, theme, is_live=bool(python)),
        f'<body data-jp-theme-light="{"false" if theme == "dark" else "true"}">',
        f'<div class="reveal"><div class="slides">\n{slides}\n</div></div>',
        *_render_scripts(deck, slides, python_paths, notes=notes),
        "</body></html>\n",
    ]
    return "\n".join(filter(None, parts))


def _join_labs(deck: Deck) -> str:
    # Escaped line breaks would hide the names at the beginning of a line of code.
    labs = (block.lab for slide in deck.slides for block in slide.blocks)
    return " ".join(labs).replace("\\n", " ")


def _render_head(deck: Deck, theme: Theme, *, is_live: bool) -> str:
    language = "zh-Hans" if deck.language == "zh" else "en"
    style = "\n".join(
        [variables(theme), _read_resource("web/pages/prose.css"), _read_resource("slides/deck.css")]
    )
    if is_live:
        style += _read_resource("slides/live/labs.css")
    return (
        f'<!doctype html>\n<html lang="{language}" data-theme="{theme}">\n'
        '<head><meta charset="utf-8"><meta name="viewport" content="width=device-width,'
        ' initial-scale=1">\n'
        f"<title>{escape(deck.title)}</title>\n"
        '<link rel="icon" href="data:,">\n'
        f"<style>{reveal.style()}</style>\n"
        f"<style>{style}</style></head>"
    )


def _render_scripts(deck: Deck, slides_html: str, python: str, *, notes: bool) -> list[str]:
    scripts = [f"<script>{reveal.script()}</script>"]
    if notes:
        scripts.append(f"<script>{reveal.notes_script()}</script>")
    if python:
        scripts.append(notice(deck.language))
        modules = "".join(_read_resource(f"slides/live/{name}.js") for name in ("session", "labs"))
        scripts.append(render_player_scripts(python, modules))
    elif deck.films:
        scripts.append(render_player_scripts())
    return [*scripts, charts.script(slides_html), f"<script>{_bundle_modules()}</script>"]


def _bundle_modules() -> str:
    """Join the deck's modules into a plain script, which a site can also load from a USB drive."""
    modules = "".join(
        _read_resource(f"slides/{name}.js") for name in ("split", "columns", "fit", "steps", "deck")
    )
    # In one script, the modules share a scope: drop each import, and the keyword `export`.
    script = re.sub(r"(?m)^(?:import .*|export )", "", modules)
    return f"(() => {{\n{script}}})();"


def _read_resource(name: str) -> str:
    return (files("k8sedu") / name).read_text(encoding="utf-8")


def _render_slides(deck: Deck, *, notes: bool) -> str:
    """Return the slides. Subslides are in the same column as their slide."""
    stacks: list[list[Slide]] = []
    for slide in deck.slides:
        if slide.below and stacks:
            stacks[-1].append(slide)
        else:
            stacks.append([slide])
    rendered = [[_render_slide(slide, deck, notes=notes) for slide in stack] for stack in stacks]
    return "\n".join(
        stack[0] if len(stack) == 1 else "<section>\n" + "\n".join(stack) + "\n</section>"
        for stack in rendered
    )


def _is_title(slide: Slide, deck: Deck) -> bool:
    """Return whether a slide opens a talk. Many authors also use `#` for ordinary slides."""
    if any(block.kind != "prose" for block in slide.blocks):
        return False
    html = "".join(block.html for block in slide.blocks)
    if slide is deck.slides[0]:
        return slide.level == 1 or not RICH_CONTENT.search(html)
    is_short = text_width(plain(html), 1.0) <= SUBTITLE_EM
    return slide.level == 1 and is_short and "<li" not in html and not RICH_CONTENT.search(html)


def _choose_layout(slide: Slide, deck: Deck) -> str:
    """Return the layout of a slide."""
    if _is_title(slide, deck):
        return "title"
    return "part" if slide.heading and not slide.blocks else "plain"


def _render_heading(slide: Slide) -> str:
    if not slide.heading:
        return ""
    tag = "h1" if slide.level == 1 else "h2"
    text = slide.heading
    if slide.question:
        text = f'<span>{slide.question}</span><span class="found" hidden>{slide.heading}</span>'
    classes = "heading again" if slide.again else "heading"
    return f'<{tag} class="{classes}">{text}</{tag}>'


def _render_notes(slide: Slide, language: str) -> str:
    notes = list(slide.notes)
    if any(block.kind == "film" for block in slide.blocks):
        notes.append(f"<p>{ANIMATION_NOTE.in_(language)}</p>")
    if any(block.lab for block in slide.blocks):
        notes.append(f"<p>{LAB_NOTE.in_(language)}</p>")
    return f'<aside class="notes">{"".join(notes)}</aside>' if notes else ""


def _render_slide(slide: Slide, deck: Deck, *, notes: bool) -> str:
    body = _number_fragments(_render_columns(slide.blocks))
    if slide.question and not any(block.kind == "film" or block.fragment for block in slide.blocks):
        body += '<span class="fragment"></span>'  # the answer waits for a key
    # In an address, reveal.js would take an id of digits for the number of a slide.
    name = f"cell-{slide.cell}" if slide.cell.isdigit() else slide.cell
    branding = Branding(deck.logo, deck.footer).html()
    content = f'{_render_heading(slide)}<div class="body">{body}</div>{branding}'
    sheet = f'<div class="sheet {_choose_layout(slide, deck)}">{content}</div>'
    aside = _render_notes(slide, deck.language) if notes else ""
    return f'<section id="{escape(name, quote=True)}">{sheet}{aside}</section>'


def _number_fragments(html: str) -> str:
    """Number the fragments from top to bottom: those of cells, and those in an author's own HTML.
    reveal.js would show all numbered ones first.
    """
    indexes: dict[str, int] = {}

    def add_index(match: re.Match[str]) -> str:
        # Blocks of the same step share an index. Any other fragment is keyed by its position.
        index = indexes.setdefault(match["step"] or f"at {match.start()}", len(indexes))
        return f'{match["start"]} data-fragment-index="{index}"'

    # A tag with the class "fragment" and no index yet, such as `<div class="code fragment"`,
    # and the ` data-step="2"` that `_render_block` may have put after it.
    fragment = (
        r"""(?P<start><\w+(?![^>]*data-fragment-index)[^>]*\sclass=["'][^"']*\bfragment\b[^"']*["'])"""
        r'(?: data-step="(?P<step>\d+)")?'
    )
    return re.sub(fragment, add_index, html) if "fragment" in html else html


def _render_columns(blocks: list[Block]) -> str:
    numbers = sorted({block.column for block in blocks})
    if len(numbers) < 2:
        return "".join(map(_render_block, blocks))
    columns = [
        [_render_block(block, is_in_column=True) for block in blocks if block.column == number]
        for number in numbers
    ]
    picture_columns = {
        block.column for block in blocks if block.kind in {"film", "picture", "chart"}
    }
    has_picture = [number in picture_columns for number in numbers]
    # A column with a picture is wider than one with only text.
    picture_share = 1 if all(has_picture) else 1.35
    shares = " ".join(f"minmax(0, {picture_share if is_wide else 1}fr)" for is_wide in has_picture)
    inner = "".join(f'<div class="column">{"".join(column)}</div>' for column in columns)
    return f'<div class="columns" style="grid-template-columns: {shares}">{inner}</div>'


def _render_block(block: Block, *, is_in_column: bool = False) -> str:
    opening_tag = f'<div class="{block.kind}"'
    write_sizes = {"film": write_film_sizes, "picture": write_chart_sizes}.get(block.kind)
    if is_in_column and write_sizes and (sizes := write_sizes(block.html)):
        opening_tag += f' data-sizes="{escape(sizes)}"'
    if block.fragment:
        step = f' data-step="{block.step}"' if block.step else ""
        opening_tag = f'<div class="{block.kind} fragment"{step}'
    if block.kind == "film":
        attributes = {
            "stops": " ".join(map(str, block.stops or block.clicks.stops)),
            "still": None if block.still is None else int(block.still),
            "answer": block.clicks.answer,
        }
        data = "".join(
            f' data-{key}="{value}"' for key, value in attributes.items() if value is not None
        )
        if block.lab:
            data += f' data-lab="{escape(block.lab)}"'
        film = block.html.replace(' data-live="true"', "")  # a lab would ask to run its notebook
        return f'{opening_tag}{data}><div class="frame">{film}</div></div>'
    return f"{opening_tag}>{block.html}</div>"
