"""Follow the students and the groups of a class through several downloads and class lists."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime

from k8sedu.homework.record.attempts import choose_attempt
from k8sedu.homework.record.facts import WHOLE_CLASS, Decision, Facts, LateRule, Policy, map_new_ids
from k8sedu.homework.submissions.origins import name_team
from k8sedu.homework.submissions.students import ACCOUNTS, Directory, Student
from k8sedu.text.spelling import fold_word

Groups = Mapping[str, tuple[str, ...]]
FormerIds = Mapping[str, tuple[str, ...]]


def add_earlier_students(facts: Facts, policy: Policy) -> Policy:
    """Keep the students who have work or decisions in the record, with their deadlines."""
    listed_ids = {student.id for student in policy.class_list}
    old_ids = {name for names in policy.former_ids.values() for name in names}
    earlier_students = {
        student
        for student in set(facts.policy.students) - old_ids - listed_ids
        if choose_attempt(facts, student) or facts.select(Decision, student)
    }
    earlier_deadlines = facts.policy.late_rule.listed_deadlines
    absent = earlier_students - set(policy.students)
    deadlines = {name: date for name, date in earlier_deadlines.items() if name in absent}
    deadlines.update(policy.late_rule.listed_deadlines)
    return replace(
        policy,
        students=tuple(sorted({*policy.students, *listed_ids, *earlier_students})),
        late_rule=policy.late_rule._replace(listed_deadlines=deadlines),
    )


def keep_listed_dates(facts: Facts, rule: LateRule, former_ids: FormerIds) -> LateRule:
    """Add the dates of earlier class lists, for the students who have none in the new one."""
    new_ids = map_new_ids(former_ids)
    earlier = facts.policy.late_rule
    deadlines = {new_ids.get(name, name): date for name, date in earlier.listed_deadlines.items()}
    times = {
        new_ids.get(name, name): date for name, date in earlier.listed_submission_times.items()
    }
    return rule._replace(
        listed_deadlines={**deadlines, **rule.listed_deadlines},
        listed_submission_times={**times, **rule.listed_submission_times},
    )


def list_possible_senders(
    facts: Facts, class_list: Sequence[Student], former_ids: FormerIds
) -> list[Student]:
    """Return the students whose files a download may have: the class list with its former ids, and
    those who have left it after submitting.
    """
    if not class_list:
        return []
    present_ids = {*(student.id for student in class_list), *map_new_ids(former_ids)}
    leavers = {
        student.id: student
        for policy in facts.select(Policy, WHOLE_CLASS)
        for student in policy.class_list
        if student.id not in present_ids and facts.attempts_of(student.id)
    }
    return _add_former_ids([*class_list, *leavers.values()], former_ids)


def find_former_ids(facts: Facts, class_list: Sequence[Student]) -> FormerIds:
    """Return the ids under which the record knows the students of a new class list."""
    directory = Directory(class_list)
    listed_ids = {student.id for student in class_list}
    former_ids = {student: set(names) for student, names in facts.policy.former_ids.items()}
    for old_id in sorted(set(facts.policy.students) - listed_ids):
        student = directory.find(old_id) or directory.find_same_student(
            facts.class_list.get(old_id)
        )
        if student and not _is_namesake(facts, old_id, student):
            former_ids.setdefault(student.id, set()).update({old_id}, former_ids.pop(old_id, ()))
    return {student: tuple(sorted(names - listed_ids)) for student, names in former_ids.items()}


def _is_namesake(facts: Facts, old_id: str, student: Student) -> bool:
    old_entry = facts.class_list.get(old_id)
    if old_entry is None:
        return False
    emails = {old_entry.email.casefold(), student.email.casefold()} - {""}
    has_same_account = any(
        platform in student.others and student.others[platform] == old_entry.others.get(platform)
        for platform in ACCOUNTS
    )
    return student.id in facts.class_list or (len(emails) > 1 and not has_same_account)


def _add_former_ids(class_list: Sequence[Student], former_ids: FormerIds) -> list[Student]:
    """Return the class list by which old downloads still find their students."""
    students = []
    for student in class_list:
        names = {f"former id {name}": name for name in former_ids.get(student.id, ())}
        students.append(student._replace(others={**student.others, **names}))
    return students


def rename_members(groups: Groups, former_ids: FormerIds) -> Groups:
    """Return the groups with their members' present ids."""
    new_ids = map_new_ids(former_ids)
    return {
        group: tuple(new_ids.get(member, member) for member in members)
        for group, members in groups.items()
    }


def list_earlier_groups(facts: Facts, former_ids: FormerIds) -> list[tuple[str, tuple[str, ...]]]:
    """Return the name and the members of each group that the record has seen, oldest first."""
    return [
        group
        for policy in facts.select(Policy, WHOLE_CLASS)
        for groups in (policy.download_groups, policy.groups)
        for group in rename_members(groups, former_ids).items()
    ]


def update_groups(
    groups: Groups, download_groups: Groups, earlier_groups: Iterable[tuple[str, tuple[str, ...]]]
) -> Groups:
    """Add the groups of a download, except for those that the record has seen before. So an old
    download does not undo a correction.
    """
    names_by_team: dict[frozenset[str], set[str]] = {}
    for name, members in earlier_groups:
        names_by_team.setdefault(frozenset(members), set()).add(fold_word(name))
    present_teams = set(map(frozenset, groups.values()))
    for name, members in download_groups.items():
        earlier_names = names_by_team.get(frozenset(members), set())
        was_replaced = earlier_names and frozenset(members) not in present_teams
        if was_replaced or fold_word(name) in earlier_names:
            continue
        if name == name_team(members):
            groups = merge_groups(groups, [members])
        else:
            groups = {**_remove_members(groups, members), name: members}
    return groups


def is_new_grouping(facts: Facts, groups: Groups, grouped_at: str) -> bool:
    """Return True if a person chose these groups after the last change of the recorded ones, and
    `grade` has not seen them since.
    """
    if not grouped_at:
        return False
    previous_groups: Groups = {}
    for policy in facts.select(Policy, WHOLE_CLASS):
        is_later = policy.at and datetime.fromisoformat(policy.at) > datetime.fromisoformat(
            grouped_at
        )
        if is_later and (policy.groups != previous_groups or policy.download_groups == groups):
            return False
        previous_groups = policy.groups
    return True


def _remove_members(groups: Groups, leavers: Sequence[str]) -> Groups:
    remaining = {
        name: tuple(member for member in members if member not in leavers)
        for name, members in groups.items()
    }
    return {name: members for name, members in remaining.items() if members}


def merge_groups(earlier: Groups, teams: Iterable[tuple[str, ...]]) -> dict[str, tuple[str, ...]]:
    """Add the groups of a download to the earlier ones, which it may not mention."""
    groups = dict(earlier)
    known_teams = set(map(frozenset, groups.values()))
    for team in dict.fromkeys(filter(None, teams)):
        if frozenset(team) not in known_teams:
            groups = {name: old for name, old in groups.items() if set(old).isdisjoint(team)}
            groups[name_team(team)] = team
    return groups


def list_people(class_list: Sequence[Student], ids: Iterable[str]) -> list[Student]:
    """Return the class list, followed by the other students with these ids."""
    listed_ids = {student.id for student in class_list}
    return [*class_list, *(Student(name) for name in dict.fromkeys(ids) if name not in listed_ids)]
