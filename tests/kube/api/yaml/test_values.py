from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.yaml.lines import Lines, Part
from k8sedu.kube.api.yaml.values import Builder
from k8sedu.kube.api.yaml.words import MAX_NESTING_DEPTH, YamlError, plain_key, plain_word

words = st.sampled_from(
    [
        "a",
        "app.example/name",
        "on",
        "0644",
        "1e3",
        "1_0",
        "~",
        "",
        "v1",
        "-",
        "08",
        "1:30",
        ".5",
        "图",
        "two\nlines\n",
    ]
)
data = st.recursive(
    words | st.integers() | st.booleans() | st.none(),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(words, inner, max_size=3),
    max_leaves=12,
)


def value_of(text: str) -> Any:
    """Return the value of the first document."""
    return next(Builder(text).documents())[0]


def composed(text: str) -> yaml.Node:
    """Parse text with PyYAML into a tree of nodes, in which every scalar keeps its original
    text.
    """
    return yaml.compose(text, Loader=yaml.BaseLoader)


def naive(node: yaml.Node) -> Any:
    """Return the value of a tree, with types derived from the text."""
    if isinstance(node, yaml.ScalarNode):
        return plain_word(node.value) if node.style is None else node.value
    if isinstance(node, yaml.SequenceNode):
        return [naive(each) for each in node.value]
    return {
        plain_key(key.value) if key.style is None else key.value: naive(value)
        for key, value in node.value
    }


def naive_lines(node: yaml.Node, line: int) -> Part:
    """Return the lines of a tree."""
    if isinstance(node, yaml.SequenceNode):
        return Part(line, [naive_lines(each, each.start_mark.line + 1) for each in node.value])
    if isinstance(node, yaml.MappingNode):
        names = [plain_key(key.value) if key.style is None else key.value for key, _ in node.value]
        return Part(
            line,
            {
                name: naive_lines(value, key.start_mark.line + 1)
                for name, (key, value) in zip(names, node.value, strict=True)
            },
        )
    return Part(line)


@given(data, st.booleans(), st.sampled_from([20, 200]))
def test_events_give_what_the_whole_structure_gives(value: Any, is_flow: bool, width: int) -> None:
    """Values and lines built event by event equal those built from the whole tree, including
    anchors.
    """
    text = yaml.safe_dump(
        {"first": value, "again": [value, value]},
        default_flow_style=is_flow,
        width=width,
        allow_unicode=True,
    )
    node = composed(text)
    assert repr(value_of(text)) == repr(naive(node))
    if "&" not in text:
        assert Lines(text).document() == naive_lines(node, 1)


def test_an_anchor_may_be_used_again() -> None:
    """The last definition of an anchor counts, as in kubectl; a scalar may be anchored, too, and
    used as a key.
    """
    assert value_of("a: &x 1\nb: &x 2\nc: *x\n&k d: 1\ne: {*k : 3}\n") == {
        "a": 1,
        "b": 2,
        "c": 2,
        "d": 1,
        "e": {"d": 3},
    }


def nested(levels: int, *, is_flow: bool) -> str:
    """Return nested lists, the innermost one empty."""
    return "[" * levels + "]" * levels if is_flow else "- " * (levels - 1) + "[]\n"


@pytest.mark.parametrize("is_flow", [True, False])
def test_nesting_has_a_limit(is_flow: bool) -> None:
    """The maximum depth is accepted; one more level is rejected with one sentence."""
    assert value_of(nested(MAX_NESTING_DEPTH, is_flow=is_flow))
    with pytest.raises(
        YamlError, match=f"nested more than {MAX_NESTING_DEPTH} deep, which is the limit"
    ):
        value_of(nested(MAX_NESTING_DEPTH + 1, is_flow=is_flow))


def test_anchors_that_multiply_are_refused_at_once() -> None:
    """A few lines that expand to millions of values are rejected before anything is copied; large
    but reasonable repetition is accepted.
    """
    lines = [
        f"a{number}: &a{number} [{', '.join([f'*a{number - 1}'] * 9)}]" for number in range(1, 40)
    ]
    with pytest.raises(
        YamlError, match="of the document repeats anchored values, which is the limit"
    ):
        value_of("\n".join(["a0: &a0 [x, x, x, x, x, x, x, x, x]", *lines]))
    labels = "labels: &labels {a: 1, b: 2, c: 3, d: 4}\n"
    assert (
        len(value_of(labels + "items:\n" + "- {name: x, labels: *labels}\n" * 5_000)["items"])
        == 5_000
    )
