"""The generated lists that are stored in the reference and the gallery: `make reference`."""

import re
from collections.abc import Callable
from pathlib import Path

from generator import api, commands, faults, gallery, models, steps

FOLDER = Path(__file__).parent.parent / "reference"
PAGES = sorted([*FOLDER.glob("*.md"), *gallery.FOLDER.glob("*.md")])
BLOCK = re.compile(
    r"^(<!-- make reference: ([a-z]+) ?(\S*) -->)\n(?:(?!<!--).*\n)*<!-- end -->$", re.MULTILINE
)
GENERATORS: dict[str, Callable[..., str]] = {
    "packages": api.package_table,
    "commands": commands.page,
    "faults": faults.kinds,
    "described": faults.described,
    "lines": faults.lines,
    "phrases": faults.phrases,
    "forms": faults.forms,
    "buttons": faults.buttons,
    "settings": faults.settings,
    "defaults": faults.defaults,
    "steps": steps.page,
    "arguments": models.setting_table,
    "views": models.view_table,
    "tables": models.column_table,
    "graphs": models.graph_table,
    "figures": gallery.embed_figures,
}
"""The first word of a marker → the function that gets the second word, if there is one."""


def current_text(page: Path) -> str:
    """Return a page with each block generated from today's code."""
    text, blocks = BLOCK.subn(_generate_block, page.read_text(encoding="utf-8"))
    if blocks != text.count("<!-- make reference:"):
        raise ValueError(f"{page} has a block without `<!-- end -->`")
    return text


def _generate_block(block: re.Match[str]) -> str:
    marker, name, argument = block.groups()
    text = GENERATORS[name](*argument.split())
    text = re.sub(r"\n{3,}", "\n\n", text.strip())
    return f"{marker}\n\n{text}\n\n<!-- end -->"


def write_pages() -> None:
    """Bring every such page up to date."""
    for page in PAGES:
        page.write_text(current_text(page), encoding="utf-8", newline="\n")


if __name__ == "__main__":
    write_pages()
