"""Tests for variants of the homework: their rules differ, and the public solutions are wrong."""

from pathlib import Path

import pytest
from click.testing import CliRunner
from support.central import CENTRAL_ASSIGNMENTS, list_central_cases
from support.seeds import seeds

from k8sedu.cli import main
from k8sedu.homework.assignment.assignment import (
    Assignment,
    AssignmentError,
    assemble,
    rehearse,
)
from k8sedu.homework.marking import reference
from k8sedu.homework.reports import trial, variants
from k8sedu.homework.submissions import sources
from k8sedu.homework.submissions.sources import list_built_in_assignments


def variant(name: str, seed: str = "a", language: str = "en") -> Assignment:
    """Return a variant of an assignment."""
    return assemble(variants.make_variant(name, seed=seed, language=language).notebook)


@pytest.mark.parametrize(
    "name", list_central_cases(list_built_in_assignments(), CENTRAL_ASSIGNMENTS)
)
def test_every_assignment_has_two_questions_with_a_new_rule(name: str) -> None:
    """The same questions change in both languages, and their checks still work."""
    english, chinese = (
        variants.make_variant(name, seed="a", language=spoken) for spoken in ("en", "zh")
    )
    assert len(english.rules) >= 2
    assert english.rules.keys() == chinese.rules.keys()
    assert all(ord(rule[0]) > 255 for rule in chinese.rules.values())
    assert rehearse(variant(name, language="zh")) == rehearse(variant(name)) == []


@pytest.mark.parametrize("seed", seeds(3, daily=1))
@pytest.mark.parametrize(
    "name", list_central_cases(list_built_in_assignments(), CENTRAL_ASSIGNMENTS)
)
def test_only_the_new_solution_is_right(name: str, seed: int) -> None:
    """In each changed question with checks, the reference solution gets all points, and the public
    one loses some.
    """
    assignment = variant(name, "abc"[seed])
    original = variants.original_of(assignment)
    assert original is not None
    assert list(reference.faults(assignment, range(1))) == []
    points = list(variants.public_points(assignment, original))
    assert points
    assert [question for question, earned, most in points if earned >= most] == []


def test_the_seed_chooses_the_words() -> None:
    """Different seeds lead to different rules, and the same seed to the same ones."""
    rules = {seed: variants.make_variant("raft", seed=seed).rules["q2"] for seed in "abcdef"}
    assert len(set(rules.values())) == 2
    assert variants.make_variant("raft", seed="a").rules["q2"] == rules["a"]


def test_the_command_writes_a_notebook_and_check_tests_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """`vary` does not overwrite a notebook that has been edited. `release --check` says what
    the public solutions earn, and rejects a question that they still solve.
    """
    monkeypatch.setattr(trial, "SEEDS", range(1))
    monkeypatch.setattr(variants, "SEEDS", range(1))
    monkeypatch.chdir(tmp_path)

    def call(*words: str) -> str:
        return CliRunner().invoke(main, ["homework", *words]).output

    assert "q4b: the changes of a key begin with the newest" in call("vary", "etcd", "--seed", "me")
    edited = Path("etcd-me.ipynb").read_bytes() + b"\n"
    Path("etcd-me.ipynb").write_bytes(edited)
    assert "was changed after k8sedu wrote it" in call("vary", "etcd", "--seed", "me")
    assert Path("etcd-me.ipynb").read_bytes() == edited
    assert "expected a word" in call("vary", "etcd", "--seed", "../x")
    assert "there is no assignment 'rafts', expected one of controllers" in call("vary", "rafts")
    said = call("release", "etcd-me.ipynb", "--check")
    assert "q1: the public solution earns at most 6 of 8 points" in said
    assert "no faults found" in said


def test_a_text_that_has_changed_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    """If a question is reworded, its variants must be, too."""
    changes = "@@ q1 @@ new / 新\n-a text that no question has\n+\n"
    monkeypatch.setattr(sources, "read_changes", lambda _: changes)
    with pytest.raises(
        AssignmentError, match="raft does not contain 'a text that no question has'"
    ):
        variants.make_variant("raft", seed="a")
