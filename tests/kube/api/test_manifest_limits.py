import pytest

from k8sedu.kube.api.manifest import MAX_OBJECTS, ManifestError, load
from k8sedu.kube.api.yaml.words import MAX_NESTING_DEPTH

HEAD = "apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: deep}\nspec: "
JSON_HEAD = '{"apiVersion": "example.com/v1", "kind": "Thing", "spec": '


def nested(levels: int) -> str:
    """Return nested lists."""
    return "[" * levels + "]" * levels


TOO_MUCH = {
    "deep YAML": (HEAD + nested(MAX_NESTING_DEPTH), "nest"),
    "very deep YAML": (HEAD + nested(100_000), "nest"),
    "deep JSON": (
        JSON_HEAD + nested(MAX_NESTING_DEPTH) + "}",
        "nested more than 200 deep, which is the limit",
    ),
    "very deep JSON": (
        JSON_HEAD + nested(100_000) + "}",
        "nested more than 200 deep, which is the limit",
    ),
    "very deep and long JSON": (
        JSON_HEAD + nested(100_000) + "}" + " " * (1 << 20),
        "nested more than 200 deep, which is the limit",
    ),
    "many documents": (
        "kind: Thing\n---\n" * (MAX_OBJECTS + 1),
        "more than 500,000 objects, which is the limit",
    ),
    "a long JSON list": (
        '{"kind": "List", "items": [' + "{}," * MAX_OBJECTS + "{}]}",
        "more than 500,000 objects, which is the limit",
    ),
}


@pytest.mark.parametrize("case", TOO_MUCH)
def test_too_much_is_refused(case: str) -> None:
    """Input beyond a limit is rejected with one sentence; `make bench` measures how soon."""
    text, told = TOO_MUCH[case]
    with pytest.raises(ManifestError, match=told) as error:
        load(text, "large.yaml")
    assert "\n" not in str(error.value)


def test_as_deep_as_the_limit_is_read() -> None:
    """The object itself is the first level; JSON and YAML have the same limit."""
    for text in (
        HEAD + nested(MAX_NESTING_DEPTH - 1),
        JSON_HEAD + nested(MAX_NESTING_DEPTH - 1) + "}",
    ):
        assert len(load(text)) == 1
