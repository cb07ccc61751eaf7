"""Tests for reading protobuf: kubectl's binary messages give the same objects as its JSON."""

import base64
import json
from pathlib import Path
from typing import Any

import pytest

from k8sedu.kube.api.errors import BadRequestError
from k8sedu.kube.rest.protobuf import read


def without_empty(value: Any) -> Any:
    """Return the document without empty values."""
    if isinstance(value, dict):
        return {
            name: part
            for name, part in ((name, without_empty(part)) for name, part in value.items())
            if part not in ({}, None)
        }
    return [without_empty(part) for part in value] if isinstance(value, list) else value


@pytest.mark.conformance("k8s/kubectl/protobuf.jsonl")
def test_bytes_and_json_of_a_kind_are_the_same_object(conformance_path: Path) -> None:
    """Each body of `kubectl create` gives the object that `--dry-run=client -o json` prints, except
    for zero values in the status.
    """
    for recorded in map(json.loads, conformance_path.read_text(encoding="utf-8").splitlines()):
        found, expected = read(base64.b64decode(recorded["body"])), recorded["json"]
        for document in (found, expected):
            document["status"] = {
                name: value for name, value in document.get("status", {}).items() if value != 0
            }
        assert without_empty(found) == without_empty(expected), recorded["run"]


@pytest.mark.parametrize("body", [b"{}", b"k8s\0\x0a\xff", b"k8s\0\x0a\x0a\x0a\x02v1\x12\x04Boat"])
def test_other_bytes_are_refused_with_a_sentence(body: bytes) -> None:
    """JSON, an incomplete message, and an unknown kind are rejected."""
    with pytest.raises(BadRequestError):
        read(body)
