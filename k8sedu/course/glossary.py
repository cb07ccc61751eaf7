"""Create the glossary of the course, and the links to it from the lessons.

The first use of a term in a lesson is a link. Its tooltip shows the meaning, and a click opens the
glossary. `make notebooks` writes the links and the glossary in both languages.

Left out: terms in code, headings, longer terms, and the texts of questions and tasks.
"""

import json
import re
from functools import cache
from html import escape, unescape
from importlib.resources import files
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.host.files import write_whole
from k8sedu.language import Words
from k8sedu.markup.prose import html_of

FILE = "glossary.ipynb"
TITLE = Words("Glossary", "术语表")
LEAD = Words(
    "The terms of the course, in alphabetical order.", "课程里的术语，按英文字母顺序排列。"
)
GLOSSARY_LINK = re.compile(rf"\[([^\]]+)\]\({re.escape(FILE)}#[^)]*\)")
"""Matches `[Pods](glossary.ipynb#Pod "…")`, and captures its text."""
PROTECTED = re.compile(
    r"```.*?```|`[^`]*`"  # code
    r"|!?\[[^\]]*\]\([^)]*\)"  # a link or an image
    r"|<[^>]+>|\$[^$]+\$"  # an HTML tag, or a formula
    r"|^#.*?$|^    .*?$"  # a heading, or indented code
    r"|https?://\S+",
    re.DOTALL | re.MULTILINE,
)
"""Matches text in which terms do not become links."""

PARTS_OF_OTHER_WORDS = {
    "checkpoint": ("lease checkpoint",),
    "controller": ("admission controller",),
    "CRI": ("CRI-O",),
    "volume": ("Docker volume",),
    "卷": ("Docker 的本地卷", "试卷", "问卷"),
    "安全性": ("安全性标准",),
    "控制器": ("准入控制器",),
    "检查点": ("租约检查点",),
    "活性": ("灵活性", "存活性"),
}
"""A term's name → longer terms that contain it, mean something else, and have no entry."""

OTHER_SENSES = {
    "a_real_etcd": ("label",),
    "access_control": ("controller",),
    "broadcast": ("watch",),
    "clocks_and_snapshots": ("coordinator", "snapshot"),
    "consistency": ("conflict", "counter", "revision", "rollback"),
    "mesos_offers": ("scheduler",),
    "observability": ("label",),
    "one_host_many_ports": ("restart policy",),
    "one_workload_many_managers": ("scheduler",),
    "pod_network": ("Ingress",),
    "raft_in_operation": ("compaction",),
    "swarm": ("Service",),
    "two_phase_commit": ("transaction",),
    "two_trees": ("node",),
    "watch_and_txn": ("actual state",),
    "whole_map": ("compaction",),
}
"""A lesson → the terms that it uses in another sense than the glossary, and does not link."""


class Term(NamedTuple):
    """One entry in both languages."""

    name: Words
    meaning: Words
    is_everyday: bool = False
    """True if its English name is also an everyday word, such as "watch". Such a term becomes a
    link only where it is bold.
    """
    is_everyday_in_chinese: bool = False
    """The same for its Chinese name. Chinese has no spaces, so an everyday word such as 单元 also
    occurs inside any number of longer terms.
    """

    def anchor(self, language: str) -> str:
        """Return the anchor of this entry, as Jupyter derives it from a heading."""
        return self.name.in_(language).replace(" ", "-")

    def pattern(self, language: str) -> str:
        """Return a regular expression for the term as a whole word, in the plural, too, and at the
        beginning of a sentence.

        >>> term = Term(Words("restart policy", "重启策略"), Words("", ""))
        >>> bool(re.fullmatch(term.pattern("en"), "Restart policies"))
        True
        """
        name = self.name.in_(language)
        word = re.escape(name).replace(r"\ ", r"\s" if language == "en" else r"\s?")
        if language == "en":
            word = re.sub(r"y$", "(?:y|ies)", word) + "(?:e?s)?"
        if name[0].islower():
            word = f"[{name[0]}{name[0].upper()}]{word[1:]}"
        # Chinese has no spaces between words, so only a Latin end of the name has a boundary.
        before = "(?<![A-Za-z])" if name[0].isascii() else ""
        after = "(?![A-Za-z])" if name[-1].isascii() else ""
        return f"{before}{word}{after}"

    def link(self, text: str, language: str) -> str:
        """Return Markdown text as a link to this entry."""
        return f'[{text}]({FILE}#{self.anchor(language)} "{self.meaning.in_(language)}")'


@cache
def terms() -> tuple[Term, ...]:
    """Return all entries of the glossary.

    >>> next(term.meaning.en for term in terms() if term.name.en == "node")
    'A machine, physical or virtual, that runs Pods.'
    """
    text = (files("k8sedu.course") / "glossary.txt").read_text(encoding="utf-8")
    rows = (line.split(" | ") for line in text.splitlines() if line and not line.startswith("#"))
    entries = []
    for name_en, meaning_en, name_zh, meaning_zh in rows:
        name = Words(name_en.strip("*"), name_zh.strip("*"))
        meaning = Words(meaning_en, meaning_zh)
        term = Term(
            name,
            meaning,
            is_everyday=name_en.startswith("**"),
            is_everyday_in_chinese=name_zh.startswith("**"),
        )
        entries.append(term)
    return tuple(entries)


def add_glossary_links(texts: list[str], language: str, *, lesson: str = "") -> list[str]:
    """Return a lesson's texts, with the first use of each term as a link to the glossary.

    >>> add_glossary_links(["Two **Pods** run.", "A Pod"], "en")
    ['Two [**Pods**](glossary.ipynb#Pod "The smallest unit that Kubernetes runs: one or more
    containers that share an IP address.") run.', 'A Pod']
    """
    results = [GLOSSARY_LINK.sub(r"\1", text) for text in texts]
    relevant = [term for term in terms() if term.name.en not in OTHER_SENSES.get(lesson, ())]
    # Longer terms go first, so that a term inside another one does not take its link.
    for term in sorted(relevant, key=lambda term: -len(term.name.in_(language))):
        # A quick test before the slow pattern. The stem lacks what differs between a term's forms:
        # its first letter may be a capital, and a final "y" may become "ies".
        stem = term.name.in_(language).split()[0].removesuffix("y")[1:]
        for index, text in enumerate(results):
            position = _find_first_use(text, term, language) if stem in text else None
            if position:
                start, end = position
                link = term.link(text[start:end], language)
                results[index] = text[:start] + link + text[end:]
                break
    return results


def _find_first_use(text: str, term: Term, language: str) -> tuple[int, int] | None:
    """Return the position of the first use of a term outside code, links, headings and longer
    terms.
    """
    is_everyday = term.is_everyday if language == "en" else term.is_everyday_in_chinese
    # Markdown does not read an asterisk between a Chinese character and a bracket as emphasis.
    stars = r"\*\*?" if language == "zh" else r"\*\*"
    for match in re.finditer(rf"({stars})?{term.pattern(language)}({stars})?", text):
        opening_stars, closing_stars = match.group(1, 2)
        is_bold = opening_stars is not None
        # Unequal stars mean that the term is only one end of an emphasized phrase.
        if opening_stars != closing_stars or (is_everyday and not is_bold):
            continue
        patterns = (PROTECTED, *_compile_longer_terms(term, language))
        protected = (part.span() for pattern in patterns for part in pattern.finditer(text))
        if not any(start < match.end() and match.start() < end for start, end in protected):
            return match.span()
    return None


@cache
def _compile_longer_terms(term: Term, language: str) -> tuple[re.Pattern[str], ...]:
    """Return a pattern for each longer term that contains this one, such as "lease read"."""
    others = PARTS_OF_OTHER_WORDS.get(term.name.in_(language), ())
    candidates = (*terms(), *(Term(Words(name, name), Words("", "")) for name in others))
    pattern = re.compile(term.pattern(language))
    longer = []
    for candidate in candidates:
        name = candidate.name.in_(language)
        if pattern.search(name) and not pattern.fullmatch(name):
            longer.append(re.compile(candidate.pattern(language)))
    return tuple(longer)


def alphabetical() -> list[Term]:
    """Return the entries in the order of their English names."""
    return sorted(terms(), key=lambda term: term.name.en.lower())


def _format_meaning(term: Term, language: str) -> str:
    """Return the meaning of a term, after its English name if the heading has another."""
    if term.name.in_(language) == term.name.en:
        return term.meaning.in_(language)
    return f"*{term.name.en}*：{term.meaning.in_(language)}"


def _build_cells(language: str) -> dict[str, str]:
    body = "\n\n".join(
        f"### {term.name.in_(language)}\n\n{_format_meaning(term, language)}"
        for term in alphabetical()
    )
    return {"title": f"# {TITLE.in_(language)}\n\n{LEAD.in_(language)}", "terms": body}


def html(language: str) -> str:
    """Return the glossary as the text of a web page."""
    return text_html(_build_cells(language))


def notebook(language: str) -> str:
    """Return the glossary as a notebook."""
    return text_notebook(_build_cells(language))


def text_html(cells: dict[str, str]) -> str:
    """Return Markdown cells as HTML with the anchors that Jupyter gives to cells and headings."""

    def add_anchor(heading: re.Match[str]) -> str:
        tag, title = heading.groups()
        anchor = escape(unescape(title).replace(" ", "-"))
        return f'<{tag} id="{anchor}">{title}</{tag}>'

    parts = (f'<div id="cell-id={name}">{html_of(text)[0]}</div>' for name, text in cells.items())
    return re.sub(r"<(h\d)>(.*?)</\1>", add_anchor, "".join(parts))


def text_notebook(cells: dict[str, str]) -> str:
    """Return a notebook without code, given the id and the Markdown of each cell."""
    markdown_cells = [
        {
            "cell_type": "markdown",
            "id": name,
            "metadata": {},
            "source": text.splitlines(keepends=True),
        }
        for name, text in cells.items()
    ]
    content = {
        "cells": markdown_cells,
        "metadata": {"kernelspec": {"display_name": "Python 3", "name": "python3"}},
        "nbformat": 4,
        "nbformat_minor": 5,
    }
    return json.dumps(content, indent=1, ensure_ascii=False) + "\n"


def update(folder: Path) -> list[str]:
    """Write the glossary and its links into the lessons of a folder. Return the changed files."""
    changed = []
    for language, language_folder in (("en", folder), ("zh", folder / "zh")):
        contents = {language_folder / FILE: notebook(language)}
        contents |= {
            path: read_with_glossary_links(path, language)
            for path in language_folder.glob("[0-9]*.ipynb")
        }
        for path, text in contents.items():
            if not path.is_file() or path.read_text(encoding="utf-8") != text:
                write_whole(path, text)
                changed.append(str(path))
    return changed


def read_with_glossary_links(path: Path, language: str) -> str:
    """Return the text of a lesson's file with its links to the glossary."""
    content: Any = json.loads(path.read_text(encoding="utf-8"))
    cells = [cell for cell in content["cells"] if cell["cell_type"] == "markdown"]
    _, _, lesson = path.stem.partition("_")  # without the number in front
    texts = add_glossary_links(["".join(cell["source"]) for cell in cells], language, lesson=lesson)
    for cell, text in zip(cells, texts, strict=True):
        cell["source"] = text.splitlines(keepends=True)
    return json.dumps(content, indent=1, ensure_ascii=False) + "\n"
