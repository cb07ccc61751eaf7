"""A stored answer keeps its meaning when its question changes, or else it is dropped."""

import pytest

from k8sedu.course.steps.answer_migration import migrate_answer, outline
from k8sedu.course.steps.forms import form_of

CHOICE = "( ) on both sides|( ) where a timer runs out|(x) nowhere"
ORDER = "1. filter the nodes|2. score the nodes|3. bind the Pod"
ROWS = "places: none, one, two|a group of three -> one|a group of five -> two"


@pytest.mark.parametrize(
    ("before", "answer", "now", "expected"),
    [
        (CHOICE, 0, "(x) nowhere|( ) on both sides|( ) where a timer runs out", 1),
        (CHOICE, 1, "( ) Where the first timer runs out|(x) Neither|( ) Both sides", 0),
        (CHOICE, 2, "( ) Where the first timer runs out|(x) Neither|( ) Both sides", 1),
        (CHOICE, 1, "( ) In each pair|( ) Whoever is fastest|(x) Neither", 1),
        (CHOICE, 2, "(x) on both sides|( ) where a timer runs out|( ) nowhere", 2),
        (CHOICE, 1, "( ) on both sides|(x) nowhere", None),
        (CHOICE, 1, "( ) on both sides|( ) at the client|(x) nowhere", None),
        (CHOICE, 1, "(x) Neither|( ) In each pair|( ) Whoever is fastest", None),
        ("( ) Four, because the fifth does not fit.|(x) Five.", 0, "(x) Five.|( ) Four.", 1),
        ("( ) 四个，因为第五个放不下|(x) 五个", 0, "(x) 五个|( ) 四个", 1),
        ("( ) 1,000 of the nodes in it|(x) none", 0, "(x) none|( ) 1", None),
        (CHOICE, 1, "= 3 ms", None),
        (CHOICE, "damaged", "(x) a|( ) b", None),
        (CHOICE, {"skipped": True}, ORDER, {"skipped": True}),
        ("( ) 两边都有|(x) 哪边都没有|( ) 先超时的一边", 2, "( ) 先超时的那边|( ) 两侧|(x) 无", 0),
        (ORDER, [1, 0, 2], "1. Filtering|2. Scoring|3. Binding", [1, 0, 2]),
        (ORDER, [0, 1, 2], "1. score the nodes|2. filter the nodes|3. bind the Pod", [1, 0, 2]),
        (ORDER, [1, 0, 2], f"{ORDER}|4. start it", None),
        (
            ROWS,
            [0, 2],
            "places: none, one, two|a group of five -> two|a group of three -> one",
            [2, 0],
        ),
        (ROWS, [1, 2], "places: 2, 1|Five servers -> 2|Three servers -> 1", [0, 1]),
        ("= 600 ms", 500, "= 550 to 650 ms", 500),
        ("= 600 ms", 500, "= 0.6 s", None),
    ],
)
def test_the_answer_follows_its_meaning(before, answer, now, expected):
    """Each row has the choices then, the answer, the choices now, and what the answer becomes."""
    forms = [form_of("Where?\n" + text.replace("|", "\n")) for text in (before, now)]
    assert migrate_answer(answer, *map(outline, forms)) == expected
