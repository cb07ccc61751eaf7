"""The quiz on transactions, solved from its printed text with two dictionaries instead of etcd."""

import re
from typing import NamedTuple

from support import quizzes

from k8sedu.quiz.model import Variant


class Outcome(NamedTuple):
    """The state after all transactions. `fields` has each key's `value` and `mod`, as text."""

    succeeded: list[str]
    revision: int
    fields: dict[str, dict[str, str]]


def solved(variant: Variant) -> Outcome:
    """Run the listing on the described keys."""
    revision = int(re.findall(r"at revision (\d+)", variant.situation.en)[0])
    rows = re.findall(r"(/\w+) has the value (\w+),.*? mod_revision (\d+)", variant.description.en)
    fields = {key: {"value": value, "mod": mod} for key, value, mod in rows}
    succeeded = []
    parts = re.findall(r"(T\d) +if +(.*)\n +then (.*)\n +else (.*)", variant.listing)
    for name, conditions, then, otherwise in parts:
        compared = re.findall(r"(\w+) (/\w+) = (\w+)", conditions)
        holds = all(
            fields.get(key, {"mod": "0"})[field] == wanted for field, key, wanted in compared
        )
        if holds:
            succeeded.append(name)
        puts = re.findall(r"put (/\w+) (\w+)", then if holds else otherwise)
        revision += bool(puts)
        fields |= {key: {"value": value, "mod": str(revision)} for key, value in puts}
    return Outcome(succeeded, revision, fields)


def test_the_variants_keep_the_laws_of_every_quiz() -> None:
    """They differ, are legible, and no rule of thumb answers them."""
    assert quizzes.broken(quizzes.drawn("transactions")) == []


def test_every_answer_follows_from_the_printed_text() -> None:
    """The store's answers are those of the dictionaries."""
    for variant in quizzes.drawn("transactions"):
        succeeded, revision, fields = solved(variant)
        successes, values, final, shared = variant.questions
        tickets = fields["/tickets"]
        asked = [name for name in succeeded if name in successes.text.en]
        assert successes.right.text.en == " and ".join(asked)
        assert values.right.text.en == f"{tickets['value']} and `{fields['/status']['value']}`"
        assert final.right.text == str(revision)
        assert shared.right.text.en == f"{tickets['mod']} and {fields['/buyer']['mod']}"


def test_every_variant_has_the_traps_that_the_replies_describe() -> None:
    """The first seller and the lock succeed, and some `else` branches write, but not all."""
    for variant in quizzes.drawn("transactions"):
        outcome, sale = solved(variant), variant.facts
        assert set(outcome.succeeded) - {sale.update.name} == {sale.first.name, sale.lock.name}
        assert len(outcome.succeeded) < outcome.revision - sale.start < len(sale.transactions)
        assert max(map(len, variant.listing.splitlines())) <= 70


def test_the_figure_shows_the_described_keys() -> None:
    """The table and its description agree, cell by cell."""
    for variant in quizzes.drawn("transactions")[:20]:
        cells = [shape.text for shape in variant.figure.shapes if shape.id.startswith("cell/")]
        assert cells == re.findall(r"/\w+|(?<=value )\w+|\d+", variant.description.en)
