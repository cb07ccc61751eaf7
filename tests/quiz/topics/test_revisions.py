"""The quiz on revisions, solved from its printed text with a list of snapshots instead of etcd."""

import re

from support import quizzes

from k8sedu.quiz.model import Variant

Snapshot = dict[str, tuple[str, int, int]]
"""Key → value, create_revision and version."""


def snapshots(variant: Variant) -> dict[int, Snapshot]:
    """Return the whole store at each revision."""
    revision = int(re.findall(r"at revision (\d+)", variant.situation.en)[0])
    found: dict[int, Snapshot] = {revision: {}}
    for verb, key, value in re.findall(r"\) (\w+) (/\w+) ?(\w*)", variant.description.en):
        state = dict(found[revision])
        if verb == "put":
            _, created, version = state.get(key, ("", revision + 1, 0))
            state[key] = (value, created, version + 1)
        elif verb == "get" or state.pop(key, None) is None:
            continue
        revision += 1
        found[revision] = state
    return found


def test_the_variants_keep_the_laws_of_every_quiz() -> None:
    """They differ, are legible, and no rule of thumb answers them."""
    assert quizzes.broken(quizzes.drawn("revisions")) == []


def test_every_answer_follows_from_the_printed_text() -> None:
    """The store's answers are those of the snapshots."""
    for variant in quizzes.drawn("revisions"):
        states = snapshots(variant)
        final, past, recreated, compaction = variant.questions
        assert final.right.text == str(max(states))
        key, at = re.findall(r"`(/\w+)` at revision (\d+)", past.text.en)[0]
        assert past.right.text == f"`{states[int(at)][key][0]}`"
        _, created, version = states[max(states)][re.findall(r"/\w+", recreated.text.en)[0]]
        assert recreated.right.text.en == f"{created} and {version}"
        oldest = int(re.findall(r"revision (\d+)", compaction.text.en)[0])
        records = {record for at in states if at >= oldest for record in states[at].items()}
        assert compaction.right.text == str(len(records))


def test_every_variant_has_the_same_traps() -> None:
    """Some requests change nothing, and the read of the past gets a value that is gone by now."""
    for variant in quizzes.drawn("revisions"):
        states, history = snapshots(variant), variant.facts
        assert max(states) - min(states) + 2 <= len(history.requests) == 12
        assert variant.questions[1].right.value != states[max(states)][history.recreated][0]


def test_the_replies_name_the_revision_at_which_a_value_was_written() -> None:
    """A reply to a wrong value is true of this variant."""
    for variant in quizzes.drawn("revisions"):
        states, key = snapshots(variant), variant.facts.recreated
        for choice in variant.questions[1].choices:
            if choice.value is not None:
                first = min(at for at in states if states[at].get(key, ("",))[0] == choice.value)
                assert re.search(
                    rf"(written|`{choice.value}`) at revision {first}\.", choice.reason.en
                )


def test_the_figure_shows_each_request_in_the_lane_of_its_key() -> None:
    """The figure and its description agree."""
    for variant in quizzes.drawn("revisions")[:20]:
        figure = variant.figure
        lanes = [figure.find(f"key/{lane}/0") for lane in range(3)]
        for number, request in enumerate(variant.facts.requests):
            shape = figure.find(f"request/{number}")
            assert [lane.text for lane in lanes if shape.y < lane.y < shape.y + shape.h] == [
                request.key
            ]
            assert figure.find(f"request/{number}/0").text == request.verb[:3]
            assert not request.value or figure.find(f"request/{number}/1").text == request.value
