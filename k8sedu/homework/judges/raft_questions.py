"""The checks of the Raft assignment. The model examines the functions on generated logs and votes,
and runs the schedules and timeouts.

>>> SAFE.model({"n1": [1, 2], "n2": [1, 2], "n3": [1, 3]})
1
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, partial, reduce
from itertools import accumulate, pairwise
from math import ceil
from operator import eq
from random import Random
from typing import Any

from k8sedu.homework.assignment.checking import Criterion, Text
from k8sedu.homework.assignment.judging import JudgeError, all_of, letter
from k8sedu.homework.judges import raft, raft_pictures
from k8sedu.homework.judges.examiner import Arguments, Exam, Rule, remove_one_item
from k8sedu.homework.judges.pictures import Illustrated
from k8sedu.homework.judges.raft_pictures import Logs, picture, watch
from k8sedu.raft.algorithm.quorum import VoteResult, joint_vote_result, majority
from k8sedu.raft.situations.given import (
    GivenServer,
    ImpossibleLogsError,
    check_and_fill_terms,
    common_log_prefix,
    find_majority_log,
    recency,
)
from k8sedu.raft.situations.outlook import predict_fates

__all__ = ["LEGAL", "POSSIBLE", "SAFE", "WINS", "picture", "watch"]


# -- logs that can exist ---------------------------------------------------------------------------


def _generate_terms(random: Random, count: int, first: int = 1) -> list[int]:
    return sorted(random.choices(range(first, first + 4), k=count))


def _can_coexist(*logs: Sequence[int]) -> bool:
    """Return whether a group can have these logs, if its other servers vote for anyone."""
    try:
        check_and_fill_terms(
            [
                GivenServer(f"n{number}", tuple(log))
                for number, log in enumerate([*logs, (), (), ()])
            ]
        )
    except ImpossibleLogsError:
        return False
    return True


def _generate_numbered_logs(random: Random, *, flaws: Sequence[str], stride: int = 1) -> Arguments:
    """Return a legal log and one with flaws, in any order."""
    logs = []
    for log_flaws in random.sample([(), flaws], 2):
        indexes = [1, 2, 3, 4]
        terms = list(accumulate([random.randint(1, stride), *random.choices((0, stride), k=3)]))
        if "terms" in log_flaws:
            # Make the term fall from one entry to the next.
            position = random.randrange(3)
            before = terms[max(position - 1, 0)]
            terms[position : position + 2] = before + 1, before
        if "indexes" in log_flaws:
            position = random.randrange(4)
            shift = random.choice((-1, 1))
            shifted = indexes[:position] + [index + shift for index in indexes[position:]]
            indexes = random.choice((shifted, shifted, [1, 3, 2, 4], [1, 2, 2, 4]))
        logs.append([list(entry) for entry in zip(indexes, terms, strict=True)])
    return (logs,)


def _shrink_logs(*arguments: Any) -> Iterator[Arguments]:
    """Reduce the last argument to one of its logs, and then shorten that log."""
    *others, logs = arguments
    if len(logs) > 1:
        yield from ((*others, [log]) for log in logs)
    elif logs[0]:
        yield (*others, [logs[0][:-1]])


def _are_logs_legal(logs: Sequence[Sequence[Sequence[int]]]) -> list[bool]:
    return [
        all(index == position for position, (index, _) in enumerate(log, 1))
        and _can_coexist([term for _, term in log])
        for log in logs
    ]


def _has_wrong_index(logs: Sequence[Sequence[Sequence[int]]]) -> bool:
    return any(index != position for log in logs for position, (index, _) in enumerate(log, 1))


def _list_term_increments(logs: Sequence[Sequence[Sequence[int]]]) -> list[int]:
    """Return by how much the term grows from each entry to the next, beginning at 0."""
    pairs = (pair for log in logs for pair in pairwise([0, *(term for _, term in log)]))
    return [term - before for before, term in pairs]


def _generate_logs_with_skips(random: Random) -> Arguments:
    return _generate_numbered_logs(random, flaws=[random.choice(("indexes", "terms"))], stride=2)


LEGAL = Exam(
    _are_logs_legal,
    {
        "indexes": Rule(
            ("the indexes of a log", "日志的索引"),
            partial(_generate_numbered_logs, flaws=["indexes"]),
            (
                "a log starts at index 1 and grows by one entry at a time",
                "日志从索引 1 开始，每次增加一个条目",
            ),
            applies=all,
            exercises=_has_wrong_index,  # no log is empty
        ),
        "terms": Rule(
            ("the order of terms", "任期的顺序"),
            partial(_generate_numbered_logs, flaws=["terms"]),
            (
                "a leader appends entries of its own term, which is the highest it knows",
                "领导者追加的条目属于它自己的任期，也就是它所知的最高任期",
            ),
            applies=all,
            exercises=lambda logs: any(step < 0 for step in _list_term_increments(logs)),
        ),
        "skipped": Rule(
            ("skipped terms and empty logs", "跳过的任期和空日志"),
            _generate_logs_with_skips,
            (
                "a term can end without an entry, and a new server has none",
                "一个任期可以没有条目，新服务器也没有条目",
            ),
            exercises=lambda logs: not all(logs) or max(_list_term_increments(logs)) > 1,
        ),
    },
    lambda yours, logs: raft_pictures.draw_legal(yours, _are_logs_legal(logs), logs),
    _shrink_logs,
)


def _classify_follower(leader: Sequence[int], follower: Sequence[int]) -> str:
    """Return the rule of `POSSIBLE` that decides on a follower."""
    agreed = len(common_log_prefix(tuple(leader), tuple(follower)))
    if agreed == len(follower) or follower != sorted(follower):
        return "alone"
    if any(map(eq, leader[agreed:], follower[agreed:], strict=False)):
        return "matching"
    return "start" if set(leader[agreed:]) & set(follower[agreed:]) else "extra"


def _build_follower_rule(kind: str, label: Text, hint: Text) -> Rule:
    def generate(random: Random) -> Arguments:
        leader = _generate_terms(random, random.randint(2, 4))
        prefix = leader[: random.randint(0, len(leader))]
        follower = prefix + _generate_terms(random, random.randint(1, 3), max(prefix, default=1))
        falling = [*prefix, 6, 5]
        # The second follower has the opposite verdict, so that no constant answer passes.
        pair = {"alone": [prefix, falling], "extra": [follower, falling]}
        return leader, random.sample(pair.get(kind, [follower, prefix]), 2)

    has_kind = partial(_has_kind, kind)
    # Every pair of logs needs the rule "alone".
    exercises = None if kind == "alone" else has_kind
    return Rule(label, generate, hint, applies=has_kind, exercises=exercises)


def _has_kind(kind: str, leader: Sequence[int], followers: Sequence[Sequence[int]]) -> bool:
    return kind in (_classify_follower(leader, log) for log in followers)


def _are_followers_possible(
    leader: Sequence[int], followers: Sequence[Sequence[int]]
) -> list[bool]:
    return [_can_coexist(leader, follower) for follower in followers]


POSSIBLE = Exam(
    _are_followers_possible,
    {
        "alone": _build_follower_rule(
            "alone",
            (
                "followers that lag behind, and logs whose terms decrease",
                "落后的跟随者，以及任期下降的日志",
            ),
            ("first ask whether the log can exist by itself", "先看这份日志本身能否存在"),
        ),
        "extra": _build_follower_rule(
            "extra",
            ("entries that the leader lacks", "领导者没有的条目"),
            (
                "an earlier leader may have crashed, and the new one did not need every vote",
                "之前的领导者可能已经崩溃，而新领导者不需要所有选票",
            ),
        ),
        "matching": _build_follower_rule(
            "matching",
            ("same index and term, but different entries before", "索引和任期相同，之前却不同"),
            ("recall the Log Matching Property", "想想日志匹配性质"),
        ),
        "start": _build_follower_rule(
            "start",
            ("a term that begins at two indexes", "同一个任期从两个索引开始"),
            (
                "a term has one leader, which appends only to the end of its own log",
                "一个任期只有一个领导者，它只在自己的日志末尾追加",
            ),
        ),
    },
    lambda yours, *logs: raft_pictures.draw_possible(yours, _are_followers_possible(*logs), *logs),
    _shrink_logs,
    count=12,
)


# -- entries that are safe -------------------------------------------------------------------------


def _generate_group(random: Random, *, forks: bool = True) -> Arguments:
    """Return logs that are prefixes of the logs of up to three leaders."""
    base = [1] * random.randint(0, 2)
    main = base + [2] * random.randint(1, 2) + [4]
    branches = [main, main, main, [*base, 3, 3, 3], [*base, 1, 1, 1]] if forks else [main]
    logs = random.choices(branches, k=random.choice((3, 5, 5)))
    return (
        {
            f"n{number}": log[: len(log) - random.choice((0, 0, 1, 1, 2))]
            for number, log in enumerate(logs, 1)
        },
    )


def _shrink_group(logs: Logs) -> Iterator[Arguments]:
    """Remove one index from all logs."""
    for position in range(max(map(len, logs.values()))):
        yield ({name: [*log[:position], *log[position + 1 :]] for name, log in logs.items()},)


def _to_servers(logs: Logs) -> list[GivenServer]:
    return [GivenServer(name, tuple(log)) for name, log in logs.items()]


def _count_surviving_entries(logs: Logs, votes: int) -> int:
    """Return the length of the prefix that every server that can get these votes has."""
    ranked = sorted((tuple(log) for log in logs.values()), key=recency)
    return len(reduce(common_log_prefix, ranked[votes - 1 :]))


def _count_safe_entries(logs: Logs) -> int:
    safe = sum(
        fate.status in ("committed", "safe")
        for fate in predict_fates(check_and_fill_terms(_to_servers(logs)))
    )
    # Rarely, only a later leader can lose an entry. The question looks one election ahead.
    if safe != _count_surviving_entries(logs, majority(len(logs))):
        raise JudgeError(f"{logs} needs several elections, expected logs that need one")
    return safe


def _is_figure_8(logs: Logs) -> bool:
    return _count_surviving_entries(logs, majority(len(logs))) < len(
        find_majority_log(_to_servers(logs))
    )


def _has_long_stale_log(logs: Logs) -> bool:
    ranked = sorted(logs.values(), key=recency)
    return len(ranked[0]) >= len(ranked[-1]) and ranked[0] != ranked[-1] and not _is_figure_8(logs)


def _has_outvoted_rival(logs: Logs) -> bool:
    """Return True if a log ends in a later term than a safe entry that it lacks, but cannot win."""
    longest = max(logs.values(), key=lambda log: recency(tuple(log)))
    safe = list(longest[: _count_surviving_entries(logs, majority(len(logs)))])
    rivals = (log for log in logs.values() if log and list(log[: len(safe)]) != safe)
    return any(log[-1] > safe[-1] for log in rivals)


def _generate_group_with_rival(random: Random) -> Arguments:
    """Return logs in which the rival of an old entry may win, or has been overtaken."""
    if random.random() < 0.6:
        return _generate_group(random)
    base = [1] * random.randint(0, 1)
    logs = [[*base, 2, random.choice((4, 5))] for _ in range(3)] + [[*base, 3], base]
    return ({f"n{number}": log for number, log in enumerate(random.sample(logs, 5), 1)},)


def _has_rival(logs: Logs) -> bool:
    return _is_figure_8(logs) or _has_outvoted_rival(logs)


SAFE = Exam(
    _count_safe_entries,
    {
        "lag": Rule(
            ("logs that differ only in length", "只有长度不同的日志"),
            partial(_generate_group, forks=False),
            ("which servers can get a majority of the votes?", "哪些服务器能得到多数选票？"),
        ),
        "stale": Rule(
            ("a log that is long, but old", "很长但很旧的日志"),
            _generate_group,
            (
                "voters compare the last term first, then the length",
                "投票者先比较最后的任期，再比较长度",
            ),
            weight=2,
            applies=_has_long_stale_log,
            exercises=_has_long_stale_log,
        ),
        "figure 8": Rule(
            ("an old entry on a majority", "多数派上的旧条目"),
            _generate_group_with_rival,
            (
                "can a server without the entry still win (Figure 8)?",
                "没有这个条目的服务器还能当选吗（图 8）？",
            ),
            weight=2,
            applies=_has_rival,
            exercises=_has_rival,
        ),
    },
    lambda yours, logs: raft_pictures.draw_safe(yours, _count_safe_entries(logs), logs),
    _shrink_group,
)


# -- joint consensus -------------------------------------------------------------------------------


def _generate_election(random: Random, *, sizes: Sequence[int], overlap: int = 0) -> Arguments:
    names = [f"n{number}" for number in range(1, 11)]
    old = names[: random.choice(sizes)]
    candidates = names[len(old) - overlap :]
    new = candidates[: random.choice(sizes)]
    return [name for name in dict.fromkeys(old + new) if random.random() < 0.7], old, new


def _wins_joint_election(
    votes: Sequence[str],
    old: Sequence[str],
    new: Sequence[str],
    quorum_of: Callable[[int], int] = majority,
) -> bool:
    return (
        joint_vote_result(new, old, dict.fromkeys(votes, True), quorum_of=quorum_of)
        is VoteResult.WON
    )


WINS = Exam(
    _wins_joint_election,
    {
        "separate": Rule(
            ("two separate groups", "两个不相交的组"),
            partial(_generate_election, sizes=(3, 3, 5)),
            ("count the votes of each group", "分别统计每一组的选票"),
        ),
        "even": Rule(
            ("groups of an even size", "成员数为偶数的组"),
            partial(_generate_election, sizes=(2, 4)),
            ("exactly half is not enough", "恰好一半是不够的"),
            exercises=lambda _, old, new: len(old) % 2 == 0 or len(new) % 2 == 0,
        ),
        "overlap": Rule(
            ("servers in both groups", "同属两组的服务器"),
            partial(_generate_election, sizes=(3, 5), overlap=2),
            ("such a server has a vote in each group", "这样的服务器在每一组都有一票"),
            exercises=lambda _, old, new: set(old) & set(new),
        ),
    },
    lambda yours, *groups: raft_pictures.draw_votes(yours, _wins_joint_election(*groups), *groups),
    lambda votes, *groups: ((*fewer, *groups) for fewer in remove_one_item(votes)),
    count=20,
)


# -- schedules, letters and timeouts ---------------------------------------------------------------

ALLOWED = ("every action is allowed and can happen", "每个动作都被允许且能够发生")
OWN_COMMAND = ("a leader receives your own command", "领导者收到你自己的命令")


def letter_checks(name: str) -> list[Criterion]:
    """Return a check of the form of a multiple-choice answer."""
    return [Criterion((f"{name} is a letter", f"{name} 是一个字母"), letter("ABCD"), weight=0)]


def next_index_judge(given: Mapping[str, Any], right: str, next_index: int) -> Illustrated:
    """Return a judge of a letter, which draws what happens with this `next_index`."""
    return Illustrated(
        right, lambda yours: raft_pictures.draw_next_index(yours, right, given, next_index)
    )


def astray_checks(given: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of a schedule in which a log diverges and is repaired."""
    size = given["q3b"]["size"]
    straggler = given["q3b"]["straggler"]
    sends_command = raft.accepts(given["command"], size=size, has_steps=True)
    allowed = Criterion(ALLOWED, raft.acts(size=size, has_steps=True), weight=0)
    divergence = Criterion(
        ("its log diverges", "它的日志分叉"),
        all_of(sends_command, raft.diverges(straggler, size=size)),
        ("let it lead while its entries do not arrive", "让它当领导者，但它的条目送不出去"),
        weight=2,
    )
    repair = Criterion(
        ("its log becomes the same again", "它的日志恢复一致"),
        all_of(sends_command, raft.heals(straggler, size=size)),
        (
            "the last leader's entries must reach both followers",
            "最后一任领导者的条目必须送达两个跟随者",
        ),
        weight=3,
    )
    return [allowed, Criterion(OWN_COMMAND, sends_command, weight=0), divergence, repair]


LOSSES = {
    "vote": (
        "election_safety",
        ("two leaders in one term", "一个任期两个领导者"),
        ("let it vote twice in one term", "让它在一个任期投两次票"),
    ),
    "log": (
        "leader_completeness",
        ("a leader lacks a committed entry", "领导者缺少已提交的条目"),
        ("commit first, then lose the log", "先提交，再丢失日志"),
    ),
}
"""What a disk loses → the invariant to break, the label, and the hint."""


def loss_checks(given: Mapping[str, Any], lost: str) -> list[Criterion]:
    """Return the checks of a schedule in which a server loses its "vote" or its "log"."""
    invariant, label, hint = LOSSES[lost]
    group: dict[str, Any] = {"size": given["q6"]["size"], "without": f"{lost}_persistence"}
    acts = raft.acts(**group, crashes=given["q6"]["forgetful"])
    sends_command = raft.accepts(given["command"], **group)
    return [
        Criterion(ALLOWED, acts, weight=0),
        Criterion(OWN_COMMAND, sends_command, weight=0),
        Criterion(label, all_of(acts, sends_command, raft.breaks(invariant, **group)), hint),
    ]


def late_commit_checks(given: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of a schedule in which a deposed leader commits an entry."""
    size = given["q7"]["size"]
    leaders = given["q7"]["old"], given["q7"]["new"]
    sends_command = raft.accepts(given["command"], size=size, has_steps=True)
    both_lead = all_of(sends_command, raft.deposes(*leaders, size=size))
    allowed = Criterion(ALLOWED, raft.acts(size=size, has_steps=True), weight=0)
    two_leaders = Criterion(
        ("both lead at the same time", "两者同时当领导者"),
        both_lead,
        ("the old leader must not learn about the new term", "旧领导者不能得知新任期"),
        weight=3,
    )
    late_commit = Criterion(
        ("the old leader commits late", "旧领导者迟到的提交"),
        all_of(both_lead, raft.commits_after_losing(*leaders, size=size)),
        ("which messages can still be on their way?", "哪些消息可能还在路上？"),
        weight=4,
    )
    return [allowed, Criterion(OWN_COMMAND, sends_command, weight=0), two_leaders, late_commit]


def timeout_checks(given: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of election timeouts. Their judges say what to change."""
    wan: dict[str, Any] = {"size": given["q5"]["size"], "delay_ms": tuple(given["q5"]["delay_ms"])}
    recovers_soon = raft.recovers(**wan, within_ms=20 * wan["delay_ms"][1])
    return [
        Criterion(
            ("after a crash there is soon a new leader", "崩溃后很快有新领导者"), recovers_soon
        ),
        Criterion(
            ("one leader per term", "每个任期一个领导者"),
            all_of(recovers_soon, raft.one_leader_per_term(**wan)),
            weight=2,
        ),
    ]


# -- the rules of `homework vary` (Raft's pictures would contradict some) --------------------------

LEGAL_NEWEST_FIRST = replace(LEGAL, present=lambda logs: ([log[::-1] for log in logs],))
WINS_TWO_THIRDS = replace(
    WINS, model=partial(_wins_joint_election, quorum_of=lambda size: ceil(2 * size / 3)), draw=None
)


@cache
def safe_with_quorum(share: float) -> Exam:
    """Return `SAFE` for a group in which a candidate needs this share of the votes."""
    rules = {
        "lag": SAFE.rules["lag"]._replace(hint=""),
        "stale": SAFE.rules["stale"]._replace(exercises=None),
    }
    return Exam(
        lambda logs: _count_surviving_entries(logs, ceil(share * len(logs))),
        rules,
        shrink=lambda _: iter(()),
        count=40,
    )
