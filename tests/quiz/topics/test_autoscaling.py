"""The quiz on autoscaling, against the rules in Kubernetes' documentation."""

import re
from fractions import Fraction
from math import ceil

from support import quizzes

from k8sedu.stage.scenes.shapes import Label


def test_the_topic_keeps_the_laws() -> None:
    """The variants differ, have the same traps, and give nothing away."""
    assert quizzes.broken(quizzes.drawn("autoscaling")) == []


def test_every_answer_follows_from_what_the_student_reads() -> None:
    """The documented formula, tolerance and window give the key, from the printed numbers alone."""
    for variant in quizzes.drawn("autoscaling"):
        least, most, target, request, *_ = map(int, re.findall(r"\d+", variant.situation.en))
        labels = [shape for shape in variant.figure.shapes if isinstance(shape, Label)]
        bars = [str(label.text) for label in labels if label.id.endswith("/value")]
        usage = [int(text[:-1]) for text in bars if text.endswith("m")]
        counts = [int(text) for text in bars if text.isdecimal()]
        utilization = Fraction(100 * sum(usage), request * len(usage))
        expected = {
            "utilization": utilization,
            "scale-up": ceil(len(usage) * utilization / target),
            "tolerance": 11 * target // 10,
            "window": max(count for step, count in enumerate(counts) if step >= 5),
        }
        assert least < expected["scale-up"] < min(most, 2 * len(usage))
        for asked in variant.questions:
            true = [choice for choice in asked.choices if choice.value == expected[asked.kind]]
            assert true == [asked.right], variant.facts


def test_no_bar_gives_an_answer_away() -> None:
    """No Pod has the mean usage, rounding down is always offered, and the window's peak moves."""
    ranks = []
    for variant in quizzes.drawn("autoscaling"):
        facts = variant.facts
        _, scale_up, _, window = variant.questions
        assert sum(facts.usage) / facts.pods not in facts.usage
        assert scale_up.right.value - 1 in [choice.value for choice in scale_up.choices]
        ranks.append(sorted(facts.recommended).index(window.right.value))
    assert quizzes.likeliest(ranks) <= quizzes.LUCKY
