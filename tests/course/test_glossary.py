"""Tests for the glossary."""

from __future__ import annotations

import json
import re
from pathlib import Path

from k8sedu.course import glossary


def test_a_link_is_written_once() -> None:
    """Writing the links a second time changes nothing."""
    text = ["A `Pod` and a **Pod**.", "## Pod", "Pods on nodes"]
    once = glossary.add_glossary_links(text, "en")
    assert once[0].startswith("A `Pod` and a [**Pod**](glossary.ipynb#Pod ")
    assert once[1] == "## Pod"
    assert glossary.add_glossary_links(once, "en") == once


def test_an_everyday_word_is_a_link_only_where_it_is_bold() -> None:
    """A reader watches a film, and a **watch** is a request."""
    text = ["Watch it: you watch a film.", "A **watch** reports each change."]
    assert glossary.add_glossary_links(text, "en")[0] == text[0]
    assert "[**watch**](glossary.ipynb#watch " in glossary.add_glossary_links(text, "en")[1]


def test_a_term_in_another_sense_is_not_a_link() -> None:
    """The snapshot of a process is not that of a Raft log."""
    text = ["Each process saves a **snapshot**."]
    assert glossary.add_glossary_links(text, "en") != text
    assert glossary.add_glossary_links(text, "en", lesson="clocks_and_snapshots") == text
    excluded = {name for names in glossary.OTHER_SENSES.values() for name in names}
    assert excluded <= {term.name.en for term in glossary.terms()}


def test_a_term_inside_another_word_is_not_a_link() -> None:
    """DNAT is not NAT, and a notebook's cell is not a cell of Borg."""
    text = glossary.add_glossary_links(["DNAT 和 DNAT 的单元格很有灵活性"], "zh")[0]
    assert re.findall(r"\[(.*?)\]", text) == ["DNAT"]


def test_each_term_has_one_entry() -> None:
    """Two entries with one name would share an anchor."""
    for language in ("en", "zh"):
        anchors = [term.anchor(language) for term in glossary.terms()]
        assert len(set(anchors)) == len(anchors)


def test_no_tooltip_ends_too_early() -> None:
    """A quotation mark in the text would end the tooltip, and a parenthesis the link."""
    assert [term for term in glossary.terms() if re.search(r'[")]', "".join(term.meaning))] == []


def test_a_folder_of_notebooks_gets_its_links_once(tmp_path: Path) -> None:
    """`update` serves notebooks that have no source."""
    cell = {"cell_type": "markdown", "source": ["A quorum."]}
    (tmp_path / "zh").mkdir()
    (tmp_path / "01_mine.ipynb").write_text(json.dumps({"cells": [cell]}), encoding="utf-8")
    assert len(glossary.update(tmp_path)) == 3
    assert "glossary.ipynb#quorum" in (tmp_path / "01_mine.ipynb").read_text(encoding="utf-8")
    assert glossary.update(tmp_path) == []


def test_a_chinese_link_does_not_break_emphasis() -> None:
    """The asterisks go inside the link, and a term that starts a longer emphasis is passed over."""
    text = glossary.add_glossary_links(["先看*探针类型*再看*探针*本身"], "zh")[0]
    assert text.startswith("先看*探针类型*再看[*探针*](")
