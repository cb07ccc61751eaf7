"""Compare the API server's messages for manifests with one mistake with those of the real one."""

import copy
import json
import re
from pathlib import Path
from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.errors import BadRequestError
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.rest.parsing import document_of

UID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
STRICT = {"dryRun": "All", "fieldValidation": "Strict"}


def with_mistake(manifest: dict[str, Any], path: list[str | int], value: Any) -> dict[str, Any]:
    """Return a manifest with a different value at a given path."""
    if not path:
        return value  # type: ignore[no-any-return]  # a mapping, as the file has it
    changed = copy.deepcopy(manifest)
    holder: Any = changed
    for word in path[:-1]:
        holder = holder[word]
    holder[path[-1]] = value
    return changed


@pytest.mark.conformance("k8s/mistakes.json")
def test_a_mistake_is_told_in_the_words_of_the_real_server(conformance_path: Path) -> None:
    """The message is the same as the real one, so that a web search finds it."""
    recorded = json.loads(conformance_path.read_text(encoding="utf-8"))
    api = RestApi(ApiServer(Random(1)))
    for mistake in recorded["mistakes"]:
        manifest = recorded["manifests"][mistake["kind"]]
        resource = api.catalog.of_kind(manifest["apiVersion"], manifest["kind"])
        assert resource is not None
        body = json.dumps(with_mistake(manifest, mistake["path"], mistake["value"])).encode()
        answer = api.answer(Request("POST", resource.path("default"), STRICT, body=body), now_ms=0)
        assert isinstance(answer, Answer)
        said = UID.sub("<uid>", json.loads(answer.body).get("message", "nothing"))
        assert said == mistake["says"], (
            f"{mistake['kind']} with {mistake['path']} = {mistake['value']!r}"
        )


BROKEN = {
    "{": "unexpected end of JSON input ({)",
    "": "unexpected end of JSON input (<empty>)",
    "hello": "invalid character 'h' looking for beginning of value (68656c6c6f)",
    '{"a":1,}': """invalid character '}' looking for beginning of object key string ({"a":1,})""",
    "{'a':1}": r"invalid character '\'' looking for beginning of object key string ({'a':1})",
    '{"metadata":{"name":"a" "b":1}}': """invalid character '"' after object key:value pair ({"metadata":{"name":"a" "b":1} ...)""",
    '{"a":[1 2]}': """invalid character '2' after array element ({"a":[1 2]})""",
    '{"a" 1}': """invalid character '1' after object key ({"a" 1})""",
    "{} x": "invalid character 'x' after top-level value ({} x)",
}


@pytest.mark.parametrize("body", BROKEN)
def test_broken_json_is_told_in_the_words_of_go(body: str) -> None:
    """The message contains the invalid character and the beginning of the body."""
    request = Request.of("POST", "/", {"Content-Type": "application/json"}, body.encode())
    with pytest.raises(BadRequestError) as refusal:
        document_of(request, "ConfigMap")
    start = (
        "the object provided is unrecognized (must be of type ConfigMap): couldn't get"
        " version/kind; json parse error: "
    )
    assert str(refusal.value) == start + BROKEN[body]
