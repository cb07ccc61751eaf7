"""Tests for writes over HTTP: custom resources behave as on a real server, with which operators
work.
"""

import json
import re
from pathlib import Path
from random import Random
from typing import Any

import pytest

from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.messages import Answer, Request

PATTERNS = {
    r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}": "UID",
    r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ": "TIME",
    r'"resourceVersion": "\d+"': '"resourceVersion": "RV"',
    r"in record \(\d+\)": "in record (RV)",
}


def normal(document: Any) -> str:
    """Return a response without values that differ from run to run. The order of its fields stays,
    except for the managers, which are sorted by time.
    """
    text = json.dumps(document)
    for pattern, value in PATTERNS.items():
        text = re.sub(pattern, value, text)
    read = json.loads(text)
    for item in read.get("items", [read]):
        managers = item.get("metadata", {}).get("managedFields", [])
        managers.sort(key=lambda entry: (entry["manager"], entry.get("subresource", "")))
    return json.dumps(read)


@pytest.mark.conformance("k8s/custom_resources.json")
def test_custom_resources_answer_as_a_real_server(conformance_path: Path) -> None:
    """The requests of an operator get the same responses, with the same fields in the same
    order.
    """
    recorded = json.loads(conformance_path.read_text(encoding="utf-8"))
    api, target, version = RestApi(ApiServer(Random(7))), "", "0"
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    first = {"request": f"POST {definitions}", "body": recorded["definition"], "status": 201}
    for step in (first, *recorded["steps"]):
        method, _, target = step["request"].partition(" ")
        body = json.dumps(step.get("body", "")).replace("$version", version).strip('"').encode()
        headers = {"User-Agent": "op/1", "Content-Type": step.get("type", "application/json")}
        answer = api.answer(Request.of(method, target, headers, body), now_ms=1_000)
        assert isinstance(answer, Answer)
        document = json.loads(answer.body)
        assert answer.status == step["status"], (step["request"], document)
        if "response" in step:
            assert normal(document) == normal(step["response"]), step["request"]
        version = document.get("metadata", {}).get("resourceVersion", version)
