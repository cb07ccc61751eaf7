"""Combine the player's JavaScript and style into one ES module.

The source consists of small ES modules in `js/`, which Node can import and test one by one. A
notebook or an exported file needs a single module, so they are joined in reading order, without
`import … from "./…"` lines, the word `export`, comments and indentation. The colors
come from `theme`, so they are the same in Python and JavaScript.

Left out: a bundler. Joining takes twenty lines and does not need Node.
"""

import json
import re
from collections.abc import Iterable
from functools import cache
from importlib.resources import files

from k8sedu.stage.scenes.theme import PALETTE, PAPER, Theme, colour, grey_of, roles

MODULES = (
    "film",
    "clock",
    "extent",
    "squeeze",
    "headline",
    "paint",
    "words",
    "parts",
    "boxes",
    "closeups",
    "details",
    "description",
    "chapters",
    "scrubber",
    "transport",
    "curtain",
    "pointing",
    "handles",
    "children",
    "fields",
    "terminal",
    "cardparts",
    "keysteps",
    "task",
    "column",
    "kernel",
    "keys",
    "camera",
    "fold",
    "slim",
    "panels",
    "telephone",
    "zoom",
    "layout",
    "spotlight",
    "together",
    "arrival",
    "talk",
    "player",
)
LAB_PARTS = (
    "patches",
    "scriptbox",
    "editor",
    "puzzle",
    "answer",
    "running",
    "unrestored",
    "linked",
)
REQUEST_PARTS = ("requests", "trouble")
CONNECTION_PARTS = (*REQUEST_PARTS, "stall", "mirror", "jupyter", "connection")
PAGE_PARTS = ("memory", "visits", "python", "pages", "links", "cells", "live")
LIVE_PARTS = (*REQUEST_PARTS, *LAB_PARTS, *PAGE_PARTS)
WIDGET_PARTS = (*CONNECTION_PARTS, *LAB_PARTS, "stretches", "widget")
FOLDER = files("k8sedu.stage") / "js"
LAST_COMMENT = re.compile(r"(?<=[;{,]) // .*")
"""A comment at the end of a line of code, as in `let x = 1; // why`."""
NEEDLESS_BREAK = re.compile(r"(?<=\{)\n|(?<=[;,])\n|(?<=\})\n(?=[\w}])")
"""A line break at either end of a block, or after a statement or an item."""
SPACED_OPERATOR = re.compile(
    r"""("[^"\n]*"|`\n[^`]*`|[`'/].*[`'/"])| ?([-+*;,:?(){}\[\]=<>|&!]+) ?"""
)
"""Group 1 is what may be a string or a regular expression, which keeps its spaces. Group 2 is an
operator, which loses them: `x = "a + b"` becomes `x="a + b"`.
"""
STYLE_WORDS = {
    "^": "var(--",
    "|": "background:",
    "?": "border",
    "&": "height:",
    "~": "width:",
    "Q": "display:",
    "Z": "padding",
    "X": "position:",
    "W": "font-size:",
    "§": "grid-template-columns:",
    "¶": "pointer-events:",
    "°": "justify-content:",
    "±": "white-space:",
    "¬": "-radius:",
    "¤": "color:",
}
"""A character that the style sheet does not use → the frequent word that it replaces in a page."""


@cache
def module() -> str:
    """Return the module for the live widget, which exports `{initialize, render}`."""
    return f"{_bundle_player()}\n{join_parts(WIDGET_PARTS)}\nexport default playerWidget;\n"


def join_parts(names: Iterable[str]) -> str:
    """Return modules as one script, without their comments, imports and exports."""
    return _join_modules(_read_source(f"{name}.js") for name in names)


def _join_modules(sources: Iterable[str]) -> str:
    parts = "\n".join(map(strip_script_comments, sources))
    return re.sub(r"^import .*\n|^export ", "", parts, flags=re.MULTILINE)


@cache
def page_script() -> str:
    """Return the script for a page without a kernel. It starts every film on the page."""
    static = strip_script_comments(_read_source("static.js"))
    return f"{{\n{_bundle_player(has_controls=False)}\n{static}\n}}\n"


@cache
def live_script(module: str = "") -> str:
    """Return the script for a page with its own Python in a web worker. `module` is the source of a
    further module, which may import from the others.
    """
    worker, unpacker = (
        json.dumps(strip_script_comments(_read_source(f"{name}.js")))
        for name in ("worker", "unpacker")
    )
    parts = join_parts(LIVE_PARTS)
    if module:
        parts += f"\n{{\n{_join_modules([module])}\n}}"
    static = strip_script_comments(_read_source("static.js"))
    constants = f"const WORKER = {worker}, UNPACKER = {unpacker};"
    return f"{{\n{_bundle_player()}\n{static}\n{{\n{constants}\n{parts}\n}}\n}}\n"


@cache
def follow_script() -> str:
    """Return the script for a growing film. The page regularly requests new steps from the film's
    source.
    """
    return (
        f"{{\n{_bundle_player()}\n{{\n{strip_script_comments(_read_source('follow.js'))}\n}}\n}}\n"
    )


def repeats_script() -> str:
    """Return the script for a page that stores equal films once."""
    return f"{{\n{strip_script_comments(_read_source('repeats.js'))}\n}}"


@cache
def frame_script() -> str:
    """Return the script that fits a saved film into an iframe, and follows a talk's clicker."""
    frame = strip_script_comments(_read_source("frame.js"))
    clicker = strip_script_comments(_read_source("clicker.js"))
    return f"{{\n{frame}\n{clicker}\n}}"


@cache
def style() -> str:
    """Return the player's style sheet, starting with the colors of both themes."""
    rules = re.sub(r"/\*.*?\*/", "", _read_source("player.css"), flags=re.DOTALL)
    rules = _tighten_style(rules).replace(" * var(", "*var(")
    return strip_script_comments(
        f"{_write_color_variables('light')}\n{_write_color_variables('dark')}\n{rules}"
    ).replace("}\n", "}")


def _tighten_style(rules: str) -> str:
    """Minify CSS: `a { color: red; }` becomes `a{color:red}`."""
    return re.sub(r" ?([{};]) ?|([:,]) ", r"\1\2", rules).replace(";}", "}")


def _bundle_player(*, has_controls: bool = True) -> str:
    """Return the joined and minified modules, which define `STYLE` and `player`."""
    names = (name for name in MODULES if has_controls or name != "fields")
    script = "\n".join(strip_script_comments(_read_source(f"{name}.js")) for name in names)
    script = script.replace("export default {", "const player = {")
    script = re.sub(r"^import .*\n", "", script, flags=re.MULTILINE)
    script = re.sub(r"^export ", "", script, flags=re.MULTILINE)
    # Some modules have CSS of their own, in constants whose names end in _STYLE.
    script = re.sub(r"(?<=_STYLE = `)[^`]*", lambda rules: _tighten_style(rules[0]), script)
    # `let` is shorter, and a correct script runs the same way with it.
    script = re.sub(r"^(for \()?const ", r"\1let ", script, flags=re.MULTILINE)
    script = re.sub(r";(?=\s*\})", "", script)  # the last statement of a block needs no semicolon
    script = SPACED_OPERATOR.sub(r"\1\2", script)
    script = NEEDLESS_BREAK.sub("", script)
    # The style sheet is escaped for a JavaScript template literal.
    css = style().replace("\\", "\\\\").replace("`", "\\`").replace("${", "\\${")
    # Nearly every length is a multiple of --u. So `calc(2*var(--u))` is stored as `2U`, and
    # expanded again in the browser.
    css = re.sub(r"calc\(([\d.]+)\*var\(--u\)\)", r"\1U", css)
    expand = r'.replace(/(?<=[ :,(])([\d.]+)U/g,"calc($1*var(--u))")'
    words = {sign: word for sign, word in STYLE_WORDS.items() if sign not in css}
    for sign, word in words.items():
        css = css.replace(word, sign)
    restore = f".replace(/./g,c=>({json.dumps(words, separators=(',', ':'))})[c]??c)"
    return f"const STYLE = `{css}`{restore}{expand};\n{script}"


def _write_color_variables(theme: Theme) -> str:
    """Return the color roles as CSS variables. In JupyterLab and VS Code, films have the
    background of the notebook.
    """
    declarations = [f"--{role.replace(':', '-')}:{colour(role, theme)}" for role in roles()]
    declarations += ["--accent:var(--blue)", f"--paper:var(--page,{PAPER[theme]['paper']})"]
    dimmed = (
        f"--{role.replace(':', '-')}:{grey_of(colour(role, theme))}"
        for role in roles()
        if role.removeprefix("tint:") in PALETTE
    )
    selector = f'.player[data-theme="{theme}"]'
    colors = ";".join(declarations)
    grays = ";".join(dimmed)
    return f"{selector}{{{colors}}}{selector} .dim{{{grays}}}"


def strip_script_comments(text: str) -> str:
    """Remove comments, indentation and blank lines."""
    without_jsdoc = re.sub(r"/\*\*\s.*?\*/", "", text, flags=re.DOTALL)
    lines = (LAST_COMMENT.sub("", line).strip() for line in without_jsdoc.splitlines())
    return "\n".join(line for line in lines if line and not line.startswith("//"))


def _read_source(name: str) -> str:
    return (FOLDER / name).read_text(encoding="utf-8")
