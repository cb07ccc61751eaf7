"""A results folder returns what was written to it, also by an earlier release."""

import json
import sqlite3
from contextlib import closing

import pytest
from support.marked_results import write_policy, write_result

from k8sedu.homework.marking.results import FORMAT, HandMark, Late, ResultError, as_json
from k8sedu.homework.record.attempts import choose_attempt
from k8sedu.homework.record.explanation import explain_grade
from k8sedu.homework.record.facts import ImportedRow
from k8sedu.homework.record.folder import DATABASE_FILE
from k8sedu.homework.record.store import Store
from k8sedu.homework.record.verdicts import NO_NOTEBOOK
from k8sedu.homework.remarks import Kind, Remark
from tests.homework.record.sample_facts import TEAM, add_graded, decide, make_result, result_of

TYPO = HandMark(10, "typo")


@pytest.fixture
def store(tmp_path):
    return Store(tmp_path / "grades.results")


def with_answer(result, **fields):
    first, second = result.questions
    return result._replace(
        questions=(first, second._replace(manual=(second.manual[0]._replace(**fields),)))
    )


def with_override(result):
    first, second = result.questions
    return result._replace(questions=(first._replace(hand=TYPO), second))


def list_points(store):
    return [result.points for result in Store(store.folder).latest()]


def write_older_file(store, latest, *history):
    store.folder.mkdir(exist_ok=True)
    data = {"format": FORMAT, "result": as_json(latest), "history": list(map(as_json, history))}
    (store.folder / f"{latest.student}.json").write_text(json.dumps(data))


def test_a_written_result_keeps_every_part_of_its_points(store):
    """Only a penalty that no rule explains is kept as it is. Marks can be taken away again."""
    plain = make_result(submission="a", flags=(Remark("another edition", Kind.OTHER_EDITION),))
    assert write_result(store, plain) == plain
    assert store.facts.policy.stored_penalties == ()
    marked = with_override(with_answer(plain, points=2))
    assert (
        write_result(store, marked._replace(late=Late(60, 0.5), bonus=HandMark(1, "talk"))).points
        == 7
    )
    assert "as an earlier release has stored it" in "".join(
        explain_grade(store.facts, store.grades()[0])
    )
    assert write_result(store, plain).points == 6


@pytest.mark.parametrize(
    ("digest", "fault", "damage"), [(NO_NOTEBOOK, "bad", ""), ("a", "", "bad")]
)
def test_a_refused_result_has_either_no_file_or_a_damaged_one(store, digest, fault, damage):
    """The next download must recognize it as the same attempt."""
    write_result(store, make_result(status="refused", submission=digest, notes=("bad",)))
    attempt = choose_attempt(store.facts, "ada")
    assert (attempt.fault, attempt.damage) == (fault, damage)


def test_the_first_members_written_points_are_those_of_the_group(store):
    """Other points of a later member are personal."""
    results = [make_result(student, group=TEAM["team"]) for student in TEAM["team"]]
    write_policy(store, results, groups=TEAM, options={"zone": "UTC"})
    assert (store.groups, store.rule) == (TEAM, {"zone": "UTC"})
    write_result(store, with_answer(results[0], points=3))
    write_result(store, with_answer(results[1], points=1))
    with store.transaction() as facts:
        decide(facts, "ada", "why", 4, is_for_group=True)
    assert list_points(store) == [10, 7]


@pytest.mark.parametrize("latest", [{"answer": "No idea."}, {"status": "refused", "questions": ()}])
def test_an_older_answers_points_return_with_it(store, latest):
    """The first release wrote no file for the class."""
    earlier = with_override(with_answer(make_result(submission="a"), points=3))
    write_older_file(store, make_result(submission="b", **latest), earlier)
    assert store.migrated_history("ada") == [earlier]
    facts = store.facts
    assert {(row.target, row.points) for row in facts.select(ImportedRow, "ada")} == {
        ("q1", 10),
        ("why", 3),
    }
    add_graded(facts, "c")
    assert result_of(facts).points == 9


def test_an_older_class_keeps_its_unfinished_work(store):
    """Cleo was not reached, and the group was named after its members had been graded."""
    for student in TEAM["team"]:
        write_older_file(store, make_result(student, submission=student))
    class_data = {"assignment": "quorum", "students": ["ada", "bob", "cleo"], "groups": TEAM}
    (store.folder / "_class.json").write_text(json.dumps(class_data))
    assert [result.status for result in store.latest()] == ["graded", "graded", "waiting"]
    assert (store.groups, store.facts.groups, store.facts.revision) == (TEAM, {}, 0)


def test_an_unchanged_copy_is_neither_recorded_nor_written_again(store):
    """An edited one is restored, and kept under another name."""
    path = store.folder / "list.csv"
    store.keep_copy(path.name, b"ada")
    inode = path.stat().st_ino
    store.keep_copy(path.name, b"ada")
    assert (store.restore_copies(), len(store.facts.entries), path.stat().st_ino) == ([], 1, inode)
    path.write_bytes(b"bob")
    assert [file.read_bytes() for file in (*store.restore_copies(), path)] == [b"bob", b"ada"]


@pytest.mark.parametrize(
    ("statement", "damage"),
    [
        ("DELETE FROM files", "a picture is missing"),
        ("UPDATE files SET compressed = x'00'", "a stored file is altered"),
        ("PRAGMA user_version = 0", "empty or missing"),
    ],
)
def test_a_damaged_record_is_refused(store, statement, damage):
    """A sound one returns the pictures of an answer."""
    result = with_answer(make_result(), pictures=(("sketch.png", "QUJD"),))
    write_result(store, result)
    assert Store(store.folder).latest() == [result]
    with closing(sqlite3.connect(store.folder / DATABASE_FILE, isolation_level=None)) as database:
        database.execute(statement)
    with pytest.raises(ResultError, match=damage):
        Store(store.folder).latest()


def test_a_written_mark_replaces_one_with_other_points_or_another_reason(store):
    """Only its author and its time do not matter."""
    for bonus in (HandMark(1, "talk"), HandMark(2, "talk"), HandMark(2, "quiz")):
        assert write_result(store, make_result(bonus=bonus)).bonus == bonus
