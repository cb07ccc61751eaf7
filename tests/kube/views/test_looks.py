"""Tests for the table that defines how a Pod, a node and a message look."""

import ast
from pathlib import Path

import pytest

from k8sedu import kube
from k8sedu.kube.views.looks import (
    CONTAINER_LOOKS,
    MESSAGE_LOOKS,
    NODE_LOOKS,
    POD_LOOKS,
    STATUS_ALIASES,
    Look,
    pod_state,
)
from k8sedu.stage.scenes.icons import outline
from k8sedu.stage.scenes.theme import colour
from k8sedu.trace import Frozen

TABLES = (POD_LOOKS, NODE_LOOKS, MESSAGE_LOOKS, CONTAINER_LOOKS)


@pytest.mark.parametrize("look", [look for table in TABLES for look in table.values()])
def test_every_look_can_be_drawn(look: Look) -> None:
    """Each entry has an existing icon, an existing colour, and text in both languages."""
    assert look.words.en
    assert look.words.zh
    assert colour(look.role)
    assert not look.icon or outline(look.icon)


@pytest.mark.parametrize("table", TABLES)
def test_colour_is_never_the_only_sign(table: dict[str, Look]) -> None:
    """Two states in one table differ in more than their colour."""
    signs = [(look.words, look.icon, look.fill, look.dashed) for look in table.values()]
    assert len(set(signs)) == len(signs)


@pytest.mark.parametrize(
    "status",
    ["Pending", "Init:0/2", "Init:CrashLoopBackOff", "Signal:9", "ExitCode:1", *STATUS_ALIASES],
)
def test_every_status_has_a_look(status: str) -> None:
    """There is an entry for every status that `kubectl get pods` prints."""
    assert pod_state(Frozen(phase=status, ready=False, node="node-1")) in POD_LOOKS


def test_the_words_of_a_state_are_written_once() -> None:
    """No other file of Kubernetes defines the text for a state; all take it from the table."""
    states = {tuple(look.words) for table in TABLES for look in table.values()}
    folder = Path(kube.__file__).parent
    copies = [
        f"{path.relative_to(folder)}, line {node.lineno}: {node.args[0].value}"
        for path in sorted(folder.rglob("*.py"))
        if path.name != "looks.py"
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.Call)
        and isinstance(node.func, ast.Name)
        and node.func.id == "Words"
        if node.args and isinstance(node.args[0], ast.Constant)
        if tuple(getattr(text, "value", "") for text in node.args) in states
    ]
    assert not copies
