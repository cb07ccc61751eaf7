"""Tests for CustomResourceDefinitions: they are rejected in the same cases as by the real
server.
"""

import json
from pathlib import Path

import pytest

from k8sedu.kube.validation.definitions import definition_problems


@pytest.mark.conformance("k8s/definitions.json")
def test_what_is_wrong_with_a_definition(conformance_path: Path) -> None:
    """Each error has the message of the real server, and a valid definition has none."""
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["cases"]:
        told = [
            each.sentence
            for each in definition_problems(
                {"metadata": {"name": case["called"]}, "spec": case["spec"]}
            )
        ]
        assert (case["name"], told) == (case["name"], case["problems"])
