"""The gallery: each example is run, and the value of its last line is drawn.

So a picture always is what its lines make, and the repository stores none of them. An animation is
shown at its last step, unless a comment above the lines chooses another: `<!-- still: 5 -->` is
step 5, and `<!-- still: place web/0 -->` is the last step of that kind; the actor is optional.
"""

import ast
import re
from collections.abc import Callable, Iterable
from functools import cache, partial
from html import escape, unescape
from pathlib import Path
from typing import Any, NamedTuple

from docutils.nodes import make_id
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.text import Text

from generator import api
from generator.markdown import anchor, prose
from k8sedu.raft.views.paper_figures.diagram import Picture
from k8sedu.stage import Explorer, Player
from k8sedu.stage.plots import charts
from k8sedu.stage.rendering.dark_theme import recolor_svg
from k8sedu.stage.scenes.theme import Theme
from k8sedu.trace import Trace
from k8sedu.trace.verbs import VERB_OF

FOLDER = Path(__file__).parent.parent / "gallery"
FIGURES = FOLDER.parent.parent / "figures"
PAGES = (
    "walkthroughs",
    "raft",
    "protocols",
    "etcd",
    "kubernetes",
    "scheduler",
    "services",
    "managers",
)
EXAMPLE = re.compile(
    r"^### (?P<title>[^\n]+)\n\n(?P<text>[^\n]+(?:\n[^\n]+)*)\n\n"
    r"(?:<!-- still: (?P<still>[^\n]+) -->\n)?```python\n(?P<code>.*?)^```\n",
    re.DOTALL | re.MULTILINE,
)
VERB = re.compile(rf"\.({'|'.join(VERB_OF.values())}|walkthrough)\(")


class Example(NamedTuple):
    """A heading of a gallery page, with its sentence and its lines of Python."""

    page: str
    title: str
    text: str
    still: str | None
    code: str

    @property
    def name(self) -> str:
        """The name of the example's files, without a suffix."""
        return f"{self.page}-{anchor(self.title)}"

    def run(self) -> Any:
        """Run the lines as a notebook would, and return the value of the last one."""
        *before, _ = ast.parse(self.code).body
        return eval(ast.unparse(self._call()), self._names_after(before))

    def function(self) -> tuple[str, Any]:
        """Return the function that the last line calls, as it is written and as a value.

        If the line calls a method, return the example's last verb, which `Trace` describes.
        """
        imports = [line for line in ast.parse(self.code).body if isinstance(line, ast.ImportFrom)]
        names = self._names_after(imports)
        written = ast.unparse(self._call().func)
        if "(" not in written and written.partition(".")[0] in names:
            return written, eval(written, names)
        return f"Trace.{VERB.findall(self.code)[-1]}", Trace

    def _call(self) -> ast.Call:
        match ast.parse(self.code).body[-1]:
            case ast.Expr(ast.Call() as call):
                return call
        raise ValueError(f"the example {self.name} must end with the call of a view")

    def _names_after(self, statements: Iterable[ast.stmt]) -> dict[str, Any]:
        names: dict[str, Any] = {"__name__": "__main__"}
        exec(compile(ast.Module(list(statements), []), self.name, "exec"), names)
        return names


def source(page: str) -> str:
    """Return the Markdown of a gallery page."""
    return (FOLDER / f"{page}.md").read_text(encoding="utf-8")


def examples(*pages: str) -> list[Example]:
    """Return the examples of these pages, or of all pages."""
    return [
        Example(page, **match.groupdict())
        for page in pages or PAGES
        for match in EXAMPLE.finditer(source(page))
    ]


def drawing(view: Any, still: str | None) -> Callable[[Theme], str]:
    """Return the function that draws an animation, lab, diagram or chart as SVG, in a theme."""
    if isinstance(view, Player):
        step = _step(view, still)
        return lambda theme: view.still(step, theme=theme)
    if isinstance(view, Picture):
        return view.svg
    chart = view[0] if isinstance(view, list) else view
    if isinstance(chart, Text) and isinstance(chart.figure, Figure):
        # The example drew its own figure and ended with `set_title`. Its black text needs white.
        own_figure = charts.svg(chart.figure)
        return lambda _: own_figure
    if not isinstance(chart, Axes | Figure):
        raise TypeError(f"the gallery cannot draw a {type(view).__name__}")
    light = cache(partial(charts.svg, chart))
    return lambda theme: recolor_svg(light(), theme)


def _step(player: Player, still: str | None) -> int:
    for number, frame in reversed(list(enumerate(player.film.frames))):
        is_pause = frame.is_key or not player.film.is_walkthrough
        if is_pause and still in {None, str(number), frame.kind, f"{frame.kind} {frame.actor}"}:
            return number
    raise ValueError(f"the animation has no step {still!r}")


def _write(example: Example, folder: Path) -> bool:
    """Write the example's pictures. If it is an animation, write its player, too, and say so."""
    view = example.run()
    draw = drawing(view, example.still)
    files = {".svg": draw("light"), "-dark.svg": draw("dark")}
    # A lab needs Python to respond, so a saved one would have dead controls.
    if isinstance(view, Player) and not isinstance(view, Explorer):
        files[".html"] = view.to_html()
    folder.mkdir(parents=True, exist_ok=True)
    for suffix, text in files.items():
        (folder / f"{example.name}{suffix}").write_text(text, encoding="utf-8")
    return ".html" in files


def _images(example: Example, alternative: str) -> str:
    return "".join(
        f'<img class="on-{theme}" loading="lazy" src="pictures/{example.name}{suffix}.svg"'
        f' alt="{escape(alternative)}">'
        for theme, suffix in (("light", ""), ("dark", "-dark"))
    )


def illustrated(page: str, site: Path) -> str:
    """Return a gallery page with the picture above each example, and write the pictures."""

    def with_picture(match: re.Match[str]) -> str:
        example = Example(page, **match.groupdict())
        plays = _write(example, site / "gallery" / "pictures")
        written, function = example.function()
        links = [f"Arguments: {api.link(function, written)}"]
        if plays:
            links.insert(0, f'<a href="pictures/{example.name}.html">▶ Play the animation</a>')
        picture = f'<div class="picture">{_images(example, example.title)}</div>'
        parts = (f"### {example.title}", example.text, picture, f"```python\n{example.code}```")
        return "\n\n".join([*parts, " · ".join(links)]) + "\n"

    return EXAMPLE.sub(with_picture, source(page))


def overview() -> str:
    """Return a small picture of every example, which links to it."""
    parts = []
    for page in PAGES:
        cards = "".join(
            f'<a href="{page}.html#{make_id(example.title)}">{_images(example, "")}'
            f"<span>{escape(example.title)}</span></a>"
            for example in examples(page)
        )
        title = source(page).partition("\n")[0]
        parts.append(f'#{title}\n\n<div class="cards">{cards}</div>\n')
    return "\n".join(parts)


def embed_figures(patterns: str) -> str:
    """Return the stored figures with names such as `six-lease,etcd-*`, each below its title."""
    paths = (path for stem in patterns.split(",") for path in sorted(FIGURES.glob(f"{stem}.svg")))
    return "\n\n".join(_embed_figure(path) for path in paths if not path.stem.endswith("-zh"))


def _embed_figure(path: Path) -> str:
    title = re.findall(r"<title[^>]*>(.*?)</title>", path.read_text(encoding="utf-8"))[0]
    files = {path.name: path, "中文": path.with_stem(f"{path.stem}-zh")}
    links = (
        f"[{text}](../../figures/{file.name})" for text, file in files.items() if file.exists()
    )
    text = prose(unescape(title))
    return f"**{text}** ({', '.join(links)})\n\n![{text}](../../figures/{path.name})"
