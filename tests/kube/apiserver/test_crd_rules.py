"""Tests for the rules and patterns of custom resources, beside the answers of a real server.

The first line of the recording has a schema and an object. Each other line has a rule for them, or
its own schema and value, and the errors for the `definition` or the `object`, if there were any.
"""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from k8sedu import limits
from k8sedu.kube.apiserver.crd_rules import RULES, broken_rules, note_unchecked_rules, wrong_rules
from k8sedu.kube.validation.custom_resources import apply_schema_defaults, problems
from k8sedu.kube.validation.definitions import definition_problems

SINCE_1_35 = re.compile(r"\.(distinct|sort|sortBy)\(")
"""Functions that the recorded server refuses in new rules, but the version that we report has."""
WORDED_DIFFERENTLY = {"self.n >", "self.name.reverse() != ''"}
SKIPPED = re.compile(r"uint\(|format\.uuid")
TEXT = {"type": "string"}


def answer(part: Any, new: Any, old: Any = None) -> dict[str, list[str]]:
    """Return the errors and warnings for a definition with this `spec`, and for an object."""
    root = {"type": "object", "properties": {"spec": part}}
    version = {"name": "v1", "storage": True, "schema": {"openAPIV3Schema": root}}
    names = {"plural": "shops", "kind": "Shop"}
    spec = {"group": "example.com", "scope": "Cluster", "names": names, "versions": [version]}
    warnings: list[str] = []
    stage = "definition"
    errors = list(definition_problems({"metadata": {"name": "shops.example.com"}, "spec": spec}))
    errors += wrong_rules(spec, "spec", warn=warnings.append)
    if not errors:
        stage = "object"
        stored = None if old is None else {"spec": old}
        document = apply_schema_defaults({"spec": new}, root)
        errors = note_unchecked_rules(list(problems(document, root)))
        errors = errors or list(broken_rules(document, stored, root, warn=warnings.append))
    found = {stage: [error.sentence for error in errors], "warnings": warnings}
    return {name: lines for name, lines in found.items() if lines}


def ruled(schema: dict[str, Any], rule: str) -> dict[str, Any]:
    """Return a schema with one rule."""
    return {**schema, RULES: [{"rule": rule}]}


@pytest.mark.conformance("k8s/cel.jsonl")
def test_rules_and_patterns_get_the_answers_of_the_real_server(conformance_path: Path) -> None:
    """The same definitions and objects are refused, with the same first error."""
    head, *cases = map(json.loads, conformance_path.read_text(encoding="utf-8").splitlines())
    shared = {"type": "object", "properties": head["properties"]}
    differences = []
    for case in cases:
        rule = case.get("rule", "")
        schema = case.get("schema") or ruled(shared, rule)
        ours = answer(schema, case.get("new", head["spec"]), case.get("old"))
        real = {
            stage: [line.partition("\nERROR")[0] for line in case[stage]]
            for stage in ("definition", "object")
            if stage in case and not SINCE_1_35.search(rule)
        }
        if SKIPPED.search(rule):
            assert ours.pop("warnings")
        if ours.keys() != real.keys() or (ours != real and rule not in WORDED_DIFFERENTLY):
            differences.append((rule or schema, ours, real))
    assert differences == []


@pytest.mark.parametrize(
    "rule",
    [
        "timestamp('2026-01-01T00:00:00Z').getHours('Europe/Paris') == 1",
        "timestamp('9999-12-31T23:00:00Z') + duration('99h') > timestamp(0)",
        "'%s'.format([{'a': 1}]) == ''",
        "lists.range(9000000000).size() == 0",
        "lists.range(30).all(a, lists.range(30).all(b, a + b >= 0)) && false == true || 1u == 2u",
        "lists.range(90).exists(a, lists.range(90).exists(b, a + b < 0))",
        " || ".join(["self == 'b'"] * 600),
    ],
    ids=lambda rule: rule[:24],
)
def test_a_rule_that_we_cannot_evaluate_is_skipped_with_a_warning(
    rule: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The object is accepted, and the warning names the rule and nothing of Python."""
    monkeypatch.setattr(limits.CEL_STEPS, "most", 2_000)
    found = answer(ruled(TEXT, rule), "a")
    assert list(found) == ["warnings"]
    assert found["warnings"][-1].startswith(f"this cluster skips `{rule}`: ")
    assert not re.search("Error|<class|celpy", found["warnings"][-1])


def test_a_later_rule_does_not_block_an_update_that_leaves_its_field_alone() -> None:
    """The error becomes a warning, until the field changes."""
    schema = ruled(TEXT, "size(self) > 3")
    error = 'spec: Invalid value: "string": failed rule: size(self) > 3'
    assert answer(schema, "a", old="a") == {"warnings": [error]}
    assert answer(schema, "b", old="a") == {"object": [error]}


def test_a_rule_at_the_root_sees_the_name_but_not_the_labels() -> None:
    """The schema need not declare the name."""

    def wrong(rule: str) -> list[str]:
        versions = [{"schema": {"openAPIV3Schema": ruled({"type": "object"}, rule)}}]
        return [problem.message for problem in wrong_rules({"versions": versions}, "spec")]

    assert wrong("self.metadata.name == 'main'") == []
    assert "undefined field 'labels'" in wrong("has(self.metadata.labels)")[0]
    root = ruled({"type": "object"}, "self.metadata.name == 'main'")
    assert list(broken_rules({"metadata": {"name": "main"}}, None, root)) == []
    assert len(list(broken_rules({"metadata": {"name": "other"}}, None, root))) == 1
