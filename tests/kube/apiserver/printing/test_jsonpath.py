"""Tests for kubectl's JSONPath, with the examples of the Kubernetes documentation."""

import pytest

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.apiserver.printing.jsonpath import render

NODES = {
    "kind": "List",
    "items": [
        {
            "kind": "None",
            "metadata": {"name": "127.0.0.1", "labels": {"kubernetes.io/hostname": "127.0.0.1"}},
            "status": {
                "capacity": {"cpu": "4"},
                "addresses": [{"type": "LegacyHostIP", "address": "127.0.0.1"}],
            },
        },
        {
            "kind": "None",
            "metadata": {"name": "127.0.0.2"},
            "status": {
                "capacity": {"cpu": "8"},
                "addresses": [
                    {"type": "LegacyHostIP", "address": "127.0.0.2"},
                    {"type": "another", "address": "127.0.0.3"},
                ],
            },
        },
    ],
    "users": [
        {"name": "myself", "user": {}},
        {"name": "e2e", "user": {"username": "admin", "password": "secret"}},
    ],
}
EXAMPLES = {
    "kind is {.kind}": "kind is List",
    "{.kind}": "List",
    "{['kind']}": "List",
    "{..name}": "127.0.0.1 127.0.0.2 myself e2e",
    "{.items[*].metadata.name}": "127.0.0.1 127.0.0.2",
    "{.users[0].name}": "myself",
    "{.users[-1].name}": "e2e",
    "{.users[-1:].name}": "e2e",
    '{.users[?(@.name=="e2e")].user.password}': "secret",
    '{.items[*].status.addresses[?(@.type=="another")].address}': "127.0.0.3",
    "{range .items[*]}[{.metadata.name}, {.status.capacity}] {end}": (
        '[127.0.0.1, {"cpu":"4"}] [127.0.0.2, {"cpu":"8"}] '
    ),
    r'{range .items[*]}{.metadata.name}{"\t"}{end}': "127.0.0.1\t127.0.0.2\t",
    r"{.items[0].metadata.labels.kubernetes\.io/hostname}": "127.0.0.1",
    "{.nothing.at.all}": "",
    ".kind": ".kind",
    "{.items[*]['metadata.name', 'status.capacity.cpu']}": "127.0.0.1 127.0.0.2 4 8",
    "{.users[::2].name}{.users[1,0].name}": "myselfe2e myself",
}


@pytest.mark.parametrize("template", EXAMPLES)
def test_examples(template: str) -> None:
    """A path returns all existing values, and nothing for missing ones."""
    assert render(template, NODES) == EXAMPLES[template]


REFUSED = {
    "{.kind": "error parsing jsonpath {.kind, unclosed action",
    "{.users[}": "error parsing jsonpath {.users[}, unterminated array",
    '{.users["name"]}': 'error parsing jsonpath {.users["name"]}, invalid array index "name"',
    "{.kind}{end}": (
        'error executing jsonpath "{.kind}{end}": Error executing template: not in range, nothing'
        " to end"
    ),
    "{.users[5]}": (
        'error executing jsonpath "{.users[5]}": Error executing template: array index out of'
        " bounds: index 5, length 2"
    ),
    "{kind}": (
        'error executing jsonpath "{kind}": Error executing template: unrecognized identifier kind'
    ),
}


@pytest.mark.parametrize("template", REFUSED)
def test_what_is_refused(template: str) -> None:
    """An invalid template, or one that does not match the object, is rejected with kubectl's
    message.
    """
    with pytest.raises(CommandError) as refusal:
        render(template, NODES)
    assert str(refusal.value) == REFUSED[template]
