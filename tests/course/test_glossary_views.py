"""The Chinese pictures, labs and menus of the core path use the words of its lessons."""

import ast
import re
from collections.abc import Iterator
from functools import cache
from itertools import pairwise
from pathlib import Path

import pytest

import k8sedu
from k8sedu.course import glossary

PACKAGE = Path(k8sedu.__file__).parent
RECORDED = PACKAGE / "kube/proxy/reasons.py"
"""Runs store these sentences. With other words, a stored run could no longer be forked."""
CHINESE = re.compile("[一-鿿]")
RAFT = "candidate, commit index, election timeout, follower, heartbeat, network partition, split vote, term"
ETCD = "compaction, key index, network partition, term, tombstone, watch"
SERVICE = "cluster IP, EndpointSlice, readiness probe, selector, session affinity"
TERMS = {
    "raft/views": f"{RAFT}, quorum",
    "raft/faults": RAFT,
    "etcd/views": f"{ETCD}, commit index, leader",
    "etcd/lab": f"{ETCD}, leader",
    "borg/views": "Borglet, candidate, failure domain, pending queue, preemption, scoring",
    "workload/views": "preemption, victim",
    "kube/scheduler": "anti-affinity, control plane, drain, label, preemption, replica, selector",
    "kube/proxy": SERVICE,
    "kube/views/journey": f"{SERVICE}, API server, controller, quorum, revision, scheduler, taint",
}
"""A folder → the terms that its texts always translate as the glossary does. A sentence may shorten
or omit other terms, such as 条目 for 日志条目.
"""
SYNONYMS = {
    "agent": "代理",
    "answer|repl[yi]": "应答",
    "expire": "过期",
    "majority": "过半",
    "namespace": "名字空间",
    "terminating": "终止中",
    "timer": "计时器",
}
"""A pattern in English → a translation that the lessons do not use for it."""


def read_literal(node: ast.expr) -> str:
    """Return the text of a string, without its placeholders and code."""
    if isinstance(node, ast.JoinedStr):
        return " ".join(map(read_literal, node.values))
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        return re.sub(r"\{.*?\}|`.*?`", " ", node.value)
    return ""


def find_translations(source: str) -> Iterator[tuple[str, str]]:
    """Yield each English argument or item that is followed by a Chinese one."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Call | ast.Tuple):
            items = node.args if isinstance(node, ast.Call) else node.elts
            for english, chinese in pairwise(map(read_literal, items)):
                if CHINESE.search(chinese) and not CHINESE.search(english):
                    yield english, chinese


@cache
def list_translations(folder: str) -> list[tuple[str, str]]:
    """Return the texts of a folder in both languages."""
    paths = sorted((PACKAGE / folder).rglob("*.py"))
    sources = (path.read_text("utf-8") for path in paths if path != RECORDED)
    pairs = [pair for text in filter(CHINESE.search, sources) for pair in find_translations(text)]
    assert pairs
    return pairs


@pytest.mark.parametrize("folder", TERMS)
def test_a_term_has_its_name_from_the_glossary(folder: str) -> None:
    """A reader must recognize the lesson's word in the picture."""
    entries = {term.name.en: term for term in glossary.terms()}
    for name in TERMS[folder].split(", "):
        pattern = re.compile(entries[name].pattern("en"))
        texts = [zh for en, zh in list_translations(folder) if pattern.search(en)]
        assert [text for text in texts if entries[name].name.zh not in text] == [], name


@pytest.mark.parametrize("folder", TERMS)
def test_no_text_has_a_synonym_of_a_lessons_word(folder: str) -> None:
    """These words are not in the glossary, or sentences often shorten them."""
    for pattern, synonym in SYNONYMS.items():
        texts = [en for en, zh in list_translations(folder) if synonym in zh]
        assert [text for text in texts if re.search(pattern, text, re.IGNORECASE)] == [], synonym


def test_a_word_keeps_its_one_meaning() -> None:
    """节点 is a Pod's machine and not a Raft server, and 代理 is a proxy and not an agent."""
    assert [zh for _, zh in list_translations("raft/views") if "节点" in zh] == []
    meanings = [term.meaning for term in glossary.terms() if "agent" in term.meaning.en]
    assert [meaning.zh for meaning in meanings if "代理" in meaning.zh] == []
