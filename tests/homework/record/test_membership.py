"""Students and groups keep their work when the class list changes."""

import pytest

from k8sedu.homework.record.facts import LateRule, Policy
from k8sedu.homework.record.membership import (
    add_earlier_students,
    find_former_ids,
    merge_groups,
    rename_members,
)
from k8sedu.homework.submissions.students import Student
from tests.homework.record.sample_facts import (
    TEAM,
    add_graded,
    change_policy,
    make_class,
    noon,
    result_of,
)


def test_only_students_with_work_outlast_their_download():
    """They keep their own deadlines."""
    facts = make_class(late_rule=LateRule(listed_deadlines={"ada": noon(5), "bob": noon(6)}))
    add_graded(facts)
    rule = LateRule(listed_deadlines={"cleo": noon(7)})
    policy = add_earlier_students(facts, Policy(students=("cleo",), late_rule=rule))
    assert policy.students == ("ada", "cleo")
    assert policy.late_rule.listed_deadlines == {"ada": noon(5), "cleo": noon(7)}


@pytest.mark.parametrize(
    ("email", "points"), [("ADA@example.org", 6), ("", 6), ("zhou@example.org", 0)]
)
def test_work_follows_a_new_id_but_not_a_namesake(email, points):
    """Another address means another person."""
    facts = make_class(class_list=(Student("ada", "Ada Zhou", "ada@example.org"),))
    add_graded(facts)
    change_policy(facts, former_ids=find_former_ids(facts, [Student("s1", "Ada Zhou", email)]))
    assert result_of(facts, "s1").points == points


def test_a_new_group_dissolves_those_of_its_members():
    """A known group keeps its name, in any order of its members."""
    groups = TEAM | {"pair": ("cleo", "dan")}
    assert merge_groups(groups, [("bob", "ada"), ()]) == groups
    assert merge_groups(groups, [("dan", "eve")]) == TEAM | {"group of dan": ("dan", "eve")}


def test_a_group_knows_the_former_ids_of_its_members():
    """Old downloads still have them."""
    former_ids = {"s1": ("ada",)}
    facts = make_class(groups=TEAM)
    add_graded(facts)
    change_policy(facts, groups=rename_members(TEAM, former_ids), former_ids=former_ids)
    assert [len(facts.attempts_of(name)) for name in ("s1", "bob", "cleo")] == [1, 1, 0]
