"""Tests for the ground rules."""

import pytest

from k8sedu import kube
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.manifests import patch, patch_pods
from k8sedu.kube.practice.rules import GROUND_RULES
from k8sedu.kube.practice.sheet import story_text

BREACHES = (
    "delete deployment store",
    "set image deployment/forum forum=nginx",
    "run extra --image=store:1 -l app=store",
    patch(
        "service store",
        [{"op": "replace", "path": "/spec/ports/0/port", "value": 81}],
        "--type=json",
    ),
    patch("service store", {"spec": {"internalTrafficPolicy": "Local"}}),
    "label pods -l app=store a=b\nset selector service store a=b",
    "rollout pause deployment/forum",
    patch_pods("deployment forum", {"nodeName": "node-1"}),
    patch_pods("deployment forum", {"hostPID": True}),
    "create rolebinding all --clusterrole=view --user=ann",
    "taint nodes node-1 mine=yes:NoSchedule",
)
RULES = [rule.name.en for rule in GROUND_RULES]


@pytest.mark.parametrize(("command", "rule"), list(zip(BREACHES, RULES, strict=True)), ids=RULES)
def test_only_a_broken_rule_is_reported(command: str, rule: str) -> None:
    """A rule that holds gives no tick, so it earns no partial credit."""
    verdict = kube.solves("one-door", f"apply -f door.yaml\n{command}")
    assert [check.name.en for check, _ in verdict.problems if check.name.en in RULES] == [rule]
    assert not verdict.holds


def test_the_story_announces_the_rules() -> None:
    """Nothing is checked that the student was not told."""
    text = " ".join(story_text(draw(find("undo"), 0)).split())
    assert all(rule in text for rule in RULES)
