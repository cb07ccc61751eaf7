"""The etcd assignment tells plausible wrong answers from unusual right ones."""

import re
from base64 import b64decode
from typing import Any

import pytest
from support.answer_mutants import failed_checks, surviving_mutants

from k8sedu.homework.judges import etcd_pictures, etcd_questions
from k8sedu.homework.judges.etcd import keys_after
from k8sedu.homework.judges.examiner import UNSEEN

DEADLINE = "ends[words[0]] = now + ttl[words[0]]"
CONDITION = 'create {given["q2"]["lock"]} = 0'
WRONG = [
    ("q1", "elif key in found:\n            revision += 1", "elif key in found:"),
    ("q1", "del found[key]", "found[key] = [0, 0, 0]"),
    ("q1", "del found[key]", "found = {k: v for k, v in found.items() if not k.startswith(key)}"),
    ("q1", "version + 1", "revision - created + 1"),
    ("q1", "created, _, version", "_, created, version"),
    ("q2a", "create", "lease"),
    ("q2a", CONDITION, 'version {given["q2"]["lock"]} != 1'),
    ("q2a", CONDITION, 'mod {given["q2"]["lock"]} != 2'),
    ("q2a", "else get", "else put x 9 and get"),
    ("q2b", "if mod", "if create"),
    ("q2b", "= {seen}", "< {seen + 1}"),
    ("q2b", "= {seen}", "> {seen - 1}"),
    ("q2b", "mod {key} = {seen}", "version {key} = {seen - 1}"),
    ("q2b", "else get {key}", "else get {key} at {seen}"),
    ("q3", DEADLINE, "ends[words[0]] = ends.get(words[0], now) + ttl[words[0]]"),
    ("q3", DEADLINE, "ends[words[0]] = now * (verb != 'grant') + ttl[words[0]]"),
    ("q3", DEADLINE, "ends[words[0]] = now + (ttl[words[0]] if verb == 'grant' else 10000)"),
    ("q3", DEADLINE, "ends[words[0]] = now + [*ttl.values()][-1]"),
    ("q3", DEADLINE, f"{DEADLINE}; ends |= {{k: now + ttl[k] for k in ends if verb != 'grant'}}"),
    ("q3", "now += int(words[0])", "now += int(words[0]) // 1000 * 1000"),
    ("q3", "now += int", "now = int"),
    ("q3", "end <= now", "end <= now and line is lines[-1]"),
    ("q3", "gone.append(words[0])", "gone = list(ends)"),
    ("q3", "tied != lease", "tied is None"),
    ("q3", "else None", "else None; ends |= {k: now + ttl[k] for k in words[3:]}"),
    ("q4a", "wanted > current", "wanted > current + 1"),
    ("q4b", "<= compacted]", "<= compacted and change[1]]"),
    ("q4b", "if revision > compacted", "if revision > compacted and _"),
    ("q4b", "if value is not None", "if value is not None or before == changes"),
]
"""A question, a part of its reference solution, and what a student has written instead."""
RIGHT = [
    ("q1", "return found", "lines.clear(); return {k: tuple(found[k]) for k in sorted(found)}"),
    ("q2a", CONDITION, 'mod {given["q2"]["lock"]} < 1'),
    ("q2a", " else", ' and get {given["q2"]["lock"]} else'),
    ("q2b", "= {seen}", "< {seen + 1} and version {key} > 0"),
    ("q3", "return list(lease_of)", "return set(lease_of)"),
    ("q3", "return list(lease_of)", "yield from reversed(lease_of)"),
    ("q4b", "return last + [", "return last + [1.0 * "),
]


@pytest.mark.parametrize("change", WRONG + RIGHT, ids=lambda change: change[0])
def test_a_visible_check_finds_each_mistake(etcd_class: Any, change: tuple[str, str, str]) -> None:
    """A mistake that only a hidden check finds would not be shown in the feedback."""
    question, old, new = change
    assert old in etcd_class.reference[question]
    answer = etcd_class.reference[question].replace(old, new)
    failed = failed_checks(etcd_class.assignment, question, answer)
    assert set(failed) - {*UNSEEN} if change in WRONG else not failed


@pytest.mark.nightly
def test_only_equivalent_mutants_earn_full_points(etcd_class: Any) -> None:
    """These change an unused value, the origin of time, or a lease that has no keys anymore."""
    assert surviving_mutants(etcd_class.assignment) == {
        "q1: created, _, version = found.get(key, [revision, 1, 0])",
        "q1: created, _, version = found.get(key, [revision, -1, 0])",
        "q3: now, ttl, ends, lease_of = (1, {}, {}, {})",
        "q3: now, ttl, ends, lease_of = (-1, {}, {}, {})",
        "q3: without ends.pop(lease, None)",
        "q3: if verb == 'grant' or verb == 'keep_alive':",
        "q3: if verb == 'grant' or words[0] in ends:",
        "q3: if verb == 'grant' or (verb == 'keep_alive' or words[0] in ends):",
        "q3: if verb == 'grant' or (verb == 'keep_alive' and words[-1] in ends):",
        "q3: now += int(words[-1])",
        "q3: gone.append(words[-1])",
        "q3: lease_of[words[0]] = words[3] if len(words) > 3 else None",
    }


@pytest.mark.parametrize("stride", [25, pytest.param(1, marks=pytest.mark.nightly)])
def test_the_lease_picture_ends_with_the_expected_keys(stride: int) -> None:
    """The picture comes from a cluster, and the verdict from a store. They must agree."""
    for criterion in etcd_questions.ALIVE.checks():
        for case in criterion.expected.cases[::stride]:
            end: Any = etcd_pictures.simulate_leases(*case.arguments)[-1].frame
            keys = [row[0] for row in end.nodes.n1.kvs]
            assert sorted(keys) == keys_after(*case.arguments), case.arguments


@pytest.mark.parametrize("name", ["NUMBERS", "ALIVE", "ANSWER", "LEFT"])
def test_any_wrong_value_is_drawn(name: str) -> None:
    """A value of the wrong type gets its picture, too."""
    for criterion in getattr(etcd_questions, name).checks():
        judge = criterion.expected
        assert "<img" in judge.picture(judge.excerpt([None]))


def test_the_suggested_call_runs(etcd_class: Any) -> None:
    """The introduction names the import that its example needs."""
    calls = re.findall(r"`(from .*?|etcd\..*?)`", etcd_class.assignment.notebook.cells[0].source)
    assert len(calls) == 2
    exec("\n".join(calls), {})


@pytest.mark.parametrize(
    ("start", "marks"), [(20, {"✗ 20"}), (22, {"✓ 21"}), (0, {"✓ 21", "✓ 22", "✓ 23"})]
)
def test_a_wrong_watch_shows_its_repeated_or_missing_events(start: int, marks: set[str]) -> None:
    """A watch from revision 0 reports only later changes."""
    picture = etcd_questions.watch_judge(21).picture(start)
    svg = b64decode(re.findall('base64,([^"]+)', picture)[0]).decode()
    assert set(re.findall(r"[✗✓] \d+", svg)) == marks
