"""Tests for the glossary."""

import json
import re
from pathlib import Path

import pytest

from k8sedu.course import glossary


def list_links(text: str, language: str) -> list[str]:
    """Return the words of a text that become links."""
    (linked,) = glossary.add_glossary_links([text], language)
    return glossary.GLOSSARY_LINK.findall(linked)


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


@pytest.mark.parametrize(
    "text",
    ["Linux 命名空间", "**网络命名空间**", "最小的部署单元", "日志互相冲突", "页缓存", "仪表盘"],
)
def test_an_everyday_chinese_word_is_not_a_link_unless_it_is_bold(text: str) -> None:
    """No list could have all longer terms that such a word is a part of."""
    assert list_links(text, "zh") == []


def test_each_language_has_its_own_everyday_words() -> None:
    """任期 is only Raft's term, whereas 单元 is any unit."""
    assert list_links("新的任期，部署单元，一个**单元**", "zh") == ["任期", "**单元**"]
    assert list_links("a new term", "en") == []


@pytest.mark.parametrize("language", ["en", "zh"])
def test_no_use_of_a_longer_term_links_to_a_part_of_it(language: str) -> None:
    """The second "lease read" is no more about etcd's leases than the first."""
    for term in glossary.terms():
        name = term.name.in_(language)
        links = list_links(f"**{name}**, {name}, {name}", language)
        assert links == [f"**{name}**"]


@pytest.mark.parametrize(
    ("language", "text", "links"),
    [
        ("en", "CRI-O implements the **CRI**.", ["**CRI**"]),
        ("en", "Admission controllers differ from a controller.", ["Admission", "controller"]),
        ("zh", "Pod 安全性标准", ["Pod"]),
        ("zh", "准入控制器不是*控制器*", ["准入", "*控制器*"]),
    ],
)
def test_a_longer_term_needs_no_entry(language: str, text: str, links: list[str]) -> None:
    """The link goes to the next use of the shorter term."""
    assert list_links(text, language) == links


def test_each_longer_term_contains_the_name_of_an_entry() -> None:
    """A row for a term that has been renamed would have no effect."""
    names = {name for term in glossary.terms() for name in (term.name.en, term.name.zh)}
    for name, longer_terms in glossary.PARTS_OF_OTHER_WORDS.items():
        assert name in names
        assert all(name in longer for longer in longer_terms)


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
