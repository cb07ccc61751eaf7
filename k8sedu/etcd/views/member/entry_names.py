"""Log entries and membership changes as parts of sentences."""

from k8sedu.language import Words, join_with_commas, say
from k8sedu.raft.algorithm.membership import Change

OPERATIONS = {
    "add": Words("makes {n} a voting member", "使 {n} 成为有投票权的成员"),
    "learner": Words("makes {n} a learner", "使 {n} 成为学习者"),
    "remove": Words("removes {n} from the cluster", "把 {n} 从集群中移除"),
}


def name_entries(indexes: range, *, is_first: bool = False) -> Words:
    """Return entries as a phrase, with a capital if it is the first of its sentence.

    >>> name_entries(range(7, 8)).en, name_entries(range(7, 10), is_first=True).en
    ('entry 7', 'Entries 7 to 9')
    """
    if len(indexes) == 1:
        phrase = say("entry {a}", "条目 {a}", a=indexes[0])
    elif len(indexes) == 2:
        phrase = say("entries {a} and {b}", "条目 {a} 和 {b}", a=indexes[0], b=indexes[-1])
    else:
        phrase = say("entries {a} to {b}", "条目 {a} 到 {b}", a=indexes[0], b=indexes[-1])
    return phrase._replace(en=phrase.en.capitalize()) if is_first else phrase


def inflect_entries(indexes: range) -> dict[str, object]:
    """Return the words that depend on whether a sentence is about one entry or several."""
    is_one = len(indexes) == 1
    return {
        "e": name_entries(indexes),
        "E": name_entries(indexes, is_first=True),
        "is": "is" if is_one else "are",
        "it": Words("it", "它") if is_one else Words("them", "它们"),
    }


def list_entries_after(index: int, last: int) -> range:
    """Return the indexes that follow one index, up to and including another."""
    return range(index + 1, last + 1)


def describe_change(text: str) -> Words:
    """Return what the entry of a membership change does, without a subject.

    >>> describe_change("remove n3").en
    'removes n3 from the cluster'
    """
    change = Change.parse(text)
    if change.leaves_joint:
        return Words("ends the joint configuration", "结束联合配置")
    parts = (say(*OPERATIONS[verb], n=name) for verb, name in change.operations)
    operations = join_with_commas(parts, Words(" and ", "，并"))
    if not change.needs_joint:
        return operations
    return say("begins a joint change that {o}", "开始一次联合变更：{o}", o=operations)
