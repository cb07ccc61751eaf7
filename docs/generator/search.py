"""What the search finds by name: the API, faults, kinds of steps, and options."""

import inspect
import re

from docutils import nodes
from sphinx.application import Sphinx
from sphinx.search.en import SearchEnglish

from generator import api

ROWS = {"reference/faults": "fault", "reference/steps": "step", "reference/commands": "flag"}
"""Page → what a row of its tables describes."""


class English(SearchEnglish):
    """Indexes `pre_vote` as two words, because the theme splits a query in the same way."""

    def split(self, text: str) -> list[str]:
        """Return the words of a text."""
        return re.findall(r"[^\W_]+", text)


def register(app: Sphinx, document: nodes.document) -> None:
    """Make the names on a page of the reference targets of links and of the search."""
    page = app.env.docname
    if page.startswith("reference/api"):
        for section in document.findall(nodes.section):
            if isinstance(section.parent.parent, nodes.section):  # page, module, name
                _register_name(app, section)
    elif page in ROWS:
        # The highest priority ranks a row above pages that have one of its words in a heading.
        app.env.domains.standard_domain.object_types[ROWS[page]].attrs["searchprio"] = 0
        for section in document.findall(nodes.section):
            _register_rows(app, section, ROWS[page])


def _register_name(app: Sphinx, section: nodes.section) -> None:
    name = f"k8sedu.{section[0].astext()}"
    value, python = api.named(name), app.env.domains.python_domain
    section["ids"].append(name)
    if not inspect.isclass(value):
        python.note_object(name, "function" if callable(value) else "data", name)
        return
    python.note_object(name, "class", name)
    # A plain word such as `name` is a member of too many classes to be a useful result.
    for member in vars(value):
        if re.fullmatch(r"[a-z]+_\w+", member):
            python.note_object(f"{name}.{member}", "attribute", name)


def _register_rows(app: Sphinx, section: nodes.section, kind: str) -> None:
    """Register each row of a generated table, under its first cell and its heading."""
    if not isinstance(section.parent, nodes.section):
        return
    heading = section[0].astext()
    tables = (child for child in section.children if isinstance(child, nodes.table))
    rows = (row for table in tables for row in table.findall(nodes.row))
    for number, row in enumerate(rows):
        if cell := row[0].next_node(nodes.literal):
            target = f"{section['ids'][0]}-row-{number}"
            cell["ids"].append(target)
            name = f"{cell.astext().removeprefix('at TIME ')} ({heading})"
            app.env.domains.standard_domain.note_object(kind, name, target)
