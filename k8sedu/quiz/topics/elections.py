"""Elections and logs: who gets which votes, what survives, and what a new leader deletes.

Every variant has five logs from the same kind of history, and the same two traps: one of the
longest logs cannot win, and an entry that is on a majority may be overwritten (Figure 8).

A log is the tuple of its entries' terms. Each wrong choice follows from a misconception and comes
with a reply to it. The trap is the most tempting one, and is always offered.

Source: raft.pdf §5.3, §5.4.
"""

from collections.abc import Callable, Iterable
from itertools import accumulate, combinations
from random import Random

from k8sedu.language import Words, join_with_and, say, sentences
from k8sedu.quiz.balance import add_distractors
from k8sedu.quiz.model import Choice, Question, Topic, Variant, question
from k8sedu.quiz.topics.distractors import count_question
from k8sedu.raft.drivers.group import Group
from k8sedu.raft.situations.given import (
    GivenServer,
    Terms,
    common_log_prefix,
    find_majority_log,
    log_contains,
    recency,
)
from k8sedu.raft.situations.situation import Situation
from k8sedu.raft.views.paper_figures.own_figure import situation_figure

NAMES = ("S1", "S2", "S3", "S4", "S5")
RULE = Words(
    "Voters compare the term of the last entry first, and the length only if those terms are equal.",
    "投票者先比较最后一个条目的任期，任期相同时才比较日志长度。",
)


def draw(random: Random) -> Variant:
    """Return five logs with four questions about them."""
    logs = _generate_logs(random)
    logs_by_name = dict(zip(NAMES, logs, strict=True))
    term = max(map(max, logs))
    exam = Situation(logs_by_name, term=term)
    log_lines = [f"{name}: {' '.join(map(str, log))}" for name, log in logs_by_name.items()]
    situation = say(
        "The figure shows the logs of a Raft cluster with five servers. All five are running"
        " and in term {t}. There is no leader, and no messages are in flight.",
        "图中是一个 Raft 集群五台服务器的日志。五台都在运行，都处于任期（term）{t}。"
        "现在没有领导者，也没有在途的消息。",
        t=term,
    )
    figure = situation_figure(Situation(logs_by_name)).scene
    description = Words(
        f"The terms of each server's entries, starting at index 1. {'; '.join(log_lines)}.",
        f"各服务器日志条目的任期，从索引 1 开始。{'；'.join(log_lines)}。",
    )
    questions = (
        _ask_votes(exam, random),
        _ask_electable(exam, random),
        _ask_survival(exam, random),
        _ask_deleted_entries(exam, random),
    )
    return Variant(
        situation=situation,
        figure=figure,
        description=description,
        questions=questions,
        facts=logs_by_name,
    )


def _generate_logs(random: Random) -> list[Terms]:
    """Return the logs after three leaders, in a random order.

    The first leader writes many entries, and sends a few to one follower. The second is elected
    without them, and reaches no server. Then that follower is elected, and reaches some servers.
    """
    initial_term, first_term, second_term, third_term = accumulate(
        random.choice((1, 1, 2)) for _ in range(4)
    )
    # The first leader sends `sent_count` entries and keeps `unsent_count`. The next two leaders
    # write `second_count` and `third_count`, of which the follower gets `follower_count`.
    common = (1, *[initial_term] * random.randint(1, 4))
    sent_count = random.randint(1, 4)
    replicated = common + (first_term,) * sent_count
    # None, one or both of the earlier leaders have a longer log than the last one.
    longer_terms = random.sample((first_term, second_term), random.randint(0, 2))
    follower_count = 1
    third_count = random.randint(3, 5)
    unsent_count = (
        third_count + random.randint(1, 3)
        if first_term in longer_terms
        else random.randrange(2, third_count)
    )
    second_count = (
        sent_count + third_count + 1
        if second_term in longer_terms
        else random.randrange(1, sent_count + third_count)
    )
    first_leader = replicated + (first_term,) * unsent_count
    second_leader = common + (second_term,) * second_count
    third_leader = replicated + (third_term,) * third_count
    follower = replicated + (third_term,) * follower_count
    straggler = replicated[: random.randint(len(common) - 1, len(replicated))]
    logs = [first_leader, second_leader, third_leader, follower, straggler]
    return random.sample(logs, len(logs))


def _servers_choice(names: Iterable[str], reason: Words) -> Choice:
    ordered = tuple(sorted(names))
    return Choice(join_with_and(ordered) if ordered else Words("None", "没有"), reason, ordered)


def _select_by_log(servers: Iterable[GivenServer], test: Callable[[Terms], bool]) -> list[str]:
    return [server.name for server in servers if test(server.log)]


def _sort_by_recency(exam: Situation) -> list[GivenServer]:
    """Return the servers from the least to the most up-to-date log."""
    return sorted(exam.servers, key=lambda server: recency(server.log))


def _add_server_distractors(draft: Question, wrong: list[Choice], names: Iterable[str]) -> Question:
    """Add other sets of as many servers, so that its size does not reveal the right one."""
    groups = combinations(names, len(draft.right.value))
    return add_distractors(
        draft, wrong, (_servers_choice(group, draft.right.reason) for group in groups)
    )


def _ask_votes(exam: Situation, random: Random) -> Question:
    # Take the second most up-to-date log, the follower's. For any other candidate, comparing only
    # the last terms would give the right answer.
    candidate = _sort_by_recency(exam)[3]
    ballot = exam.ballots[candidate.name]
    others = [server for server in exam.servers if server is not candidate]
    mistakes = _list_wrong_voting_rules(candidate.log, random)
    wrong = [
        _servers_choice(_select_by_log(others, test), sentences(why, RULE))
        for test, why in mistakes
    ]
    text = say(
        "{n} times out first and asks for votes. Which other servers vote for it?",
        "{n} 最先超时并请求投票。其他服务器中，哪些会投票给它？",
        n=candidate.name,
    )
    why = sentences(say("{n} is the candidate.", "候选人是 {n}。", n=candidate.name), ballot.reason)
    right = _servers_choice((name for name in ballot.granted if name != candidate.name), why)
    draft = question("votes", text, right=right, wrong=wrong)
    return _add_server_distractors(draft, wrong, (server.name for server in others))


def _list_wrong_voting_rules(
    candidate: Terms, random: Random
) -> list[tuple[Callable[[Terms], bool], Words]]:
    """Return each misconception as a test of a voter's log, with its reply. The trap is first."""
    by_length = Words("Length alone does not decide.", "不能只看日志长度。")
    by_term = Words("The last term alone does not decide.", "不能只看最后的任期。")
    by_prefix = Words(
        "A voter may have entries that the candidate lacks.",
        "即使投票者有候选人没有的条目，也可能投票。",
    )
    unconditional = Words(
        "Asking first is not enough: the candidate's log must be at least as up to date as"
        " the voter's.",
        "最先请求还不够：候选人的日志必须至少和投票者的一样新。",
    )
    inverted = Words("A server with a more up-to-date log refuses.", "日志更新的服务器会拒绝投票。")
    mistakes: list[tuple[Callable[[Terms], bool], Words]]
    mistakes = [
        (lambda log: log[-1] <= candidate[-1], by_term),
        (lambda log: log_contains(candidate, log), by_prefix),
        (lambda _: True, unconditional),
        (lambda log: recency(log) > recency(candidate), inverted),
    ]
    random.shuffle(mistakes)
    mistakes.insert(0, (lambda log: len(log) <= len(candidate), by_length))
    return mistakes


def _ask_electable(exam: Situation, random: Random) -> Question:
    ranked = _sort_by_recency(exam)
    majority_log = find_majority_log(exam.servers)
    # Three of five votes win, so the last three in the ranking are electable. The trap is to take
    # the three longest logs instead.
    three_longest = sorted(ranked, key=lambda server: len(server.log))[2:]
    narrowest_win = exam.ballots[ranked[2].name]
    majority_suffices = say(
        "A candidate needs only a majority: {n} wins with the votes of {v}.",
        "候选人只需要多数派的选票：{n} 凭 {v} 的选票就能当选。",
        n=narrowest_win.candidate,
        v=join_with_and(narrowest_win.granted),
    )
    too_old = say(
        "Any server can become a candidate, but {a} and {b} get fewer than three votes, because"
        " their logs are less up to date than the other three.",
        "任何服务器都能成为候选人，但 {a} 和 {b} 的日志不如其余三台新，得不到三票。",
        a=min(ranked[0].name, ranked[1].name),
        b=max(ranked[0].name, ranked[1].name),
    )
    not_needed = say(
        "A candidate need not have every entry that is on a majority; voters compare only the ends"
        " of the logs.",
        "候选人不必拥有多数派存下的每个条目；投票者只比较日志的末尾。",
    )
    by_length = sentences(Words("A long log is not enough.", "日志长还不够。"), RULE)
    rarer_mistakes = [
        _servers_choice((server.name for server in ranked[-count:]), majority_suffices)
        for count in (1, 2)
    ]
    rarer_mistakes.append(_servers_choice(NAMES, too_old))
    random.shuffle(rarer_mistakes)
    text = Words(
        "Which servers could win the next election, with suitable timing?",
        "只要时机合适，哪些服务器有可能赢得下一次选举？",
    )
    right = _servers_choice(exam.electable, sentences(RULE, majority_suffices))
    wrong = [
        _servers_choice([server.name for server in three_longest], by_length),
        _servers_choice(
            _select_by_log(ranked, lambda log: log_contains(log, majority_log)),
            sentences(not_needed, majority_suffices),
        ),
        *rarer_mistakes,
    ]
    return _add_server_distractors(
        question("electable", text, right=right, wrong=wrong), wrong, NAMES
    )


def _ask_survival(exam: Situation, random: Random) -> Question:
    last_safe = max(fate.index for fate in exam.fates if fate.status in ("committed", "safe"))
    majority_log = find_majority_log(exam.servers)
    # The next entry is on a majority, yet not safe. Raft counts from 1, and the tuple from 0.
    trap = exam.fate(index=last_safe + 1, term=majority_log[last_safe])
    why = sentences(
        say(
            "Every server that can become leader has entries 1 to {i}. Entry {j} of term {t} may be"
            " overwritten.",
            "所有可能当选的服务器都有条目 1 至 {i}。条目 {j}（任期 {t}）则可能被覆盖。",
            i=last_safe,
            j=trap.index,
            t=trap.term,
        ),
        trap.reason,
    )
    old_term = Words(
        "Being on a majority does not protect an entry from an earlier term.",
        "旧任期的条目即使存到了多数派，也未必安全。",
    )
    too_low = Words(
        "An entry can be safe although no commit index is known.",
        "即使不知道提交索引，条目也可能是安全的。",
    )
    too_high = Words("Being in a log does not make an entry safe.", "写入了日志的条目未必安全。")
    longer_lengths = sorted(
        {len(server.log) for server in exam.servers if len(server.log) > len(majority_log)}
    )
    lower = [Choice(str(index), sentences(too_low, why), index) for index in range(last_safe)]
    higher = [Choice(str(index), sentences(too_high, why), index) for index in longer_lengths]
    preferred_lower = random.sample(lower, random.randint(0, 2))
    text = Words(
        "Servers may crash and restart at any time. What is the highest index whose entry is"
        " certain to be in the log of every future leader?",
        "服务器随时可能崩溃和重启。必定会出现在今后每个领导者日志中的条目，索引最大是多少？",
    )
    majority = Choice(str(len(majority_log)), sentences(old_term, why), len(majority_log))
    wrong = [majority, *preferred_lower, *higher, *lower]
    draft = question("survival", text, right=Choice(str(last_safe), why, last_safe), wrong=wrong)
    return add_distractors(draft, wrong)


def _ask_deleted_entries(exam: Situation, random: Random) -> Question:
    # The second least up-to-date log is the first leader's, with the entries that it never sent.
    _, follower, *_, leader = _sort_by_recency(exam)
    surplus = max(len(follower.log) - len(leader.log), 0)
    group = Group(NAMES, logs={server.name: server.log for server in exam.servers})
    group.elect(leader.name)
    group.stabilize()
    length = len(follower.log)
    matching = len(common_log_prefix(follower.log, group.terms(follower.name)))
    why = say(
        "{l} becomes the leader. {f} agrees with it up to index {i}, and deletes everything after"
        " that.",
        "当选的是 {l}。{f} 的日志到索引 {i} 为止与它一致，之后的条目全部删除。",
        l=leader.name,
        f=follower.name,
        i=matching,
    )
    deletes_none = Words("Only a leader never deletes entries.", "只有领导者才从不删除条目。")
    only_trims = Words(
        "Cutting the log to the leader's length is not enough.",
        "只把日志截到和领导者一样长还不够。",
    )
    deletes_all = Words("Entries that match the leader's stay.", "与领导者一致的条目会保留。")
    one_too_many = Words("The last matching entry stays.", "最后一个一致的条目会保留。")
    only_conflict = Words("The entries after a conflict go, too.", "冲突之后的条目也要删除。")
    mistakes = [
        (0, deletes_none),
        (surplus, only_trims),
        (length, deletes_all),
        (length - matching + 1, one_too_many),
        (1, only_conflict),
    ]
    right = Choice(str(length - matching), why, length - matching)
    wrong = [Choice(str(count), sentences(reply, why), count) for count, reply in mistakes]
    text = say(
        "The server with the most up-to-date log becomes leader and replicates a new entry to all"
        " followers. How many entries does {f} delete?",
        "日志最新的服务器当选，并把一个新条目复制给所有跟随者。{f} 会删除多少个条目？",
        f=follower.name,
    )
    return count_question(random, "deleted", text, right, wrong, trap=surplus)


TOPIC = Topic("elections", Words("Elections and logs", "选举与日志"), draw)
