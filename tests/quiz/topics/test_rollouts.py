"""The quiz on rolling updates, against the rules in Kubernetes' documentation and whole runs."""

import json
from fractions import Fraction
from math import ceil, floor

from support import quizzes

from k8sedu import kube


def test_the_topic_keeps_the_laws() -> None:
    """The variants differ, have the same traps, and give nothing away."""
    assert quizzes.broken(quizzes.drawn("rollouts")) == []


def test_every_answer_follows_from_the_documented_rules() -> None:
    """`maxSurge` rounds up, `maxUnavailable` down, and a rollback gets the next number."""
    for variant in quizzes.drawn("rollouts"):
        facts = variant.facts
        surge = ceil(Fraction(facts.replicas * facts.surge_percent, 100))
        unavailable = floor(Fraction(facts.replicas * facts.unavailable_percent, 100))
        rounded_wrongly = (facts.replicas + surge - 1, facts.replicas - unavailable - 1)
        assert rounded_wrongly in [choice.value for choice in variant.questions[0].choices]
        last = max(facts.history)
        expected = {
            "limits": (facts.replicas + surge, facts.replicas - unavailable),
            "progress": facts.replicas - unavailable - facts.ready,
            "stall": surge + unavailable,
            "rollback": tuple(sorted({*facts.history, last + 1, last + 2} - {facts.restored})),
        }
        for asked in variant.questions:
            true = [choice for choice in asked.choices if choice.value == expected[asked.kind]]
            assert true == [asked.right], facts


def test_a_cluster_with_the_printed_settings_stalls_as_the_key_says() -> None:
    """The listing is valid YAML, and the whole simulation agrees with the key."""
    for variant in quizzes.drawn("rollouts")[:2]:
        template = {
            "metadata": {"labels": {"app": "web"}},
            "spec": {"containers": [{"name": "web", "image": "web:1"}]},
        }
        lines = [
            *str(variant.listing).splitlines(),
            "selector: {matchLabels: {app: web}}",
            f"template: {json.dumps(template)}",
        ]
        head = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  "
        run = kube.simulate(
            head + "\n  ".join(lines),
            faults=["at 0s image web:2 crashes"],
            commands=["at 10s set image deployment/web web=web:2"],
            duration_s=20,
        )
        sizes = {one.images[0]: one.replicas for one in run[-1].frame.sets.values()}
        key = {asked.kind: asked.right.value for asked in variant.questions}
        assert (sum(sizes.values()), sizes["web:1"]) == key["limits"]
        assert sizes["web:2"] == key["stall"]
