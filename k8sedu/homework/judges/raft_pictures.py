"""The pictures of the Raft assignment: logs as in the paper's figures, and the lessons' cluster.

`yours` is the student's answer, `right` is the model's, and `a`, `b`, `c` are consecutive terms.
The views are imported inside the functions: they load slowly, and grading draws nothing.
"""

from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from k8sedu import raft
from k8sedu.homework.assignment.judging import choose_translation, shown
from k8sedu.homework.judges.lines import text_of
from k8sedu.homework.judges.pictures import (
    LEFT,
    WIDTH,
    Picture,
    add_answer_rows,
    box_rows,
    side_by_side,
)
from k8sedu.homework.judges.raft_schedules import GroupSetup
from k8sedu.language import Words, join_with_and, say
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.counterexamples.schedule_trace import record_schedule
from k8sedu.raft.situations.given import common_log_prefix, recency
from k8sedu.raft.views.election.film import film as raft_film
from k8sedu.raft.written.figure_2 import decide
from k8sedu.raft.written.server import AppendRequest, Decision, Request, State, VoteRequest

if TYPE_CHECKING:
    from k8sedu.stage.animation.document import Frame
    from k8sedu.stage.scenes.scene import Scene
    from k8sedu.stage.widgets.player import Player

type Logs = Mapping[str, Sequence[int]]

CAN_EXIST = Words("Which logs can exist?", "哪些日志可能存在？")
FOLLOWERS = Words("Which followers are possible?", "哪些跟随者是可能的？")
TERMS = Words("Each box shows the term of an entry.", "方框内是条目的任期。")
NUMBERED = Words(
    "Each box shows the term of an entry, above its index.", "方框内上面是条目的任期，下面是索引。"
)


def watch(schedule: str | list[str], *, size: int = 3, without: str = "") -> Player:
    """Play a schedule, optionally with one of Raft's rules turned off."""
    table = GroupSetup(size, (without,) if without else ())
    return record_schedule(text_of(schedule), table.group).play(has_short=False)


def picture(given: Mapping[str, Any], question: str) -> Picture:
    """Draw the situation with which a question opens: q1 to q8, or q3b."""
    a, b, c = range(given["term"], given["term"] + 3)
    parameters = given.get(question, {})
    if question == "q1":
        falling_term = [[1, a], [2, b], [3, a]]
        skipped_term = [[1, a], [2, a], [3, c]]
        skipped_index = [[1, a], [2, b], [4, b]]
        logs = [falling_term, skipped_term, skipped_index]
        return Picture(_draw_numbered_logs(logs), CAN_EXIST, NUMBERED)
    if question == "q2":
        group = {"n1": [a, a, b, b], "n2": [a, a, b], "n3": [a, a, b], "n4": [a], "n5": [a, a, c]}
        return Picture(
            _draw_logs(group), Words("Which entries are safe?", "哪些条目是安全的？"), TERMS
        )
    if question == "q3":
        followers = [[a], [a, a, b, b, b], [a, b, c], [a, c]]
        return Picture(_draw_followers([a, a, c, c], followers), FOLLOWERS, TERMS)
    if question == "q3b":
        group = {"n1": [2], "n2": [2], "n3": [2], parameters["straggler"]: [1, 1]}
        title = say(
            "How can {n} get here, and back?",
            "{n} 怎样走到这一步，又怎样恢复？",
            n=parameters["straggler"],
        )
        return Picture(_draw_logs(group), title, TERMS)
    if question == "q4":
        title = Words(
            "next_index should be 4. What if it is 2, or 6?",
            "next_index 应为 4。变成 2 或 6 会怎样？",
        )
        return Picture(_draw_followers([a, a, b, b, c, c], [[a, a, b]]), title, TERMS)
    if question == "q8":
        title = Words("Whose votes elect a leader?", "哪些选票能选出领导者？")
        return Picture(_draw_groups((), parameters["old"], parameters["new"]), title)
    return _draw_cluster(parameters, question)


def _draw_cluster(parameters: Mapping[str, Any], question: str) -> Picture:
    if question == "q5":
        frame = _simulate_old_timeouts(parameters["size"], *parameters["delay_ms"])
        title = say(
            "The old timeouts, with delays of {a} to {b} ms",
            "延迟为 {a} 到 {b} 毫秒时，沿用原来的超时",
            a=parameters["delay_ms"][0],
            b=parameters["delay_ms"][1],
        )
    elif question == "q6":
        name = parameters["forgetful"]
        frame = _simulate_election(
            parameters["size"], "n2" if name == "n1" else "n1", f"crash {name}"
        )
        title = say(
            "{n} has crashed. What must it remember?", "{n} 崩溃了。它必须记住什么？", n=name
        )
    else:
        frame = _simulate_election(
            parameters["size"], parameters["old"], f"propose {parameters['old']} x=1"
        )
        title = say(
            "{old} leads and has written an entry; {new} will be elected next",
            "{old} 是领导者，已写下一个条目；接下来 {new} 将当选",
            old=parameters["old"],
            new=parameters["new"],
        )
    return Picture(frame.scene, title, time_us=frame.time_us)


@lru_cache(maxsize=8)  # a class has only a few different clusters
def _simulate_old_timeouts(size: int, shortest_ms: int, longest_ms: int) -> Frame:
    """Return the end of a run that shows the problem: the first term is not enough."""
    for seed in range(20):
        run = raft.simulate(
            size=size, seed=seed, delay_ms=(shortest_ms, longest_ms), duration_ms=900
        )
        if any(step.detail.term > 1 for step in run.where("become_candidate")):
            break
    return raft_film(run, has_short=False).frames[-1]


@lru_cache(maxsize=8)
def _simulate_election(size: int, leader: str, last_action: str) -> Frame:
    lines = [f"timeout {leader}"]
    voters = [name for name in GroupSetup(size).group().names if name != leader]
    lines += [f"deliver request_vote {leader}->{voter}" for voter in voters]
    lines += [f"deliver request_vote_reply {voter}->{leader}" for voter in voters[: size // 2]]
    run = record_schedule("\n".join([*lines, last_action]), GroupSetup(size).group)
    return raft_film(run, has_short=False).frames[-1]


def draw_legal(yours: Any, right: list[bool], logs: Sequence[Sequence[Sequence[int]]]) -> str:
    """Draw single logs, above both verdicts on them."""
    return Picture(
        add_answer_rows(_draw_numbered_logs(logs), [yours], [right], "Raft"), CAN_EXIST, NUMBERED
    ).html()


def draw_possible(
    yours: Any, right: list[bool], leader: Sequence[int], followers: Sequence[Sequence[int]]
) -> str:
    """Draw the logs of a leader and its followers, above both verdicts on them."""
    scene = add_answer_rows(_draw_followers(leader, followers), [yours], [right], "Raft")
    return Picture(scene, FOLLOWERS, TERMS).html()


def draw_safe(yours: Any, right: int, logs: Logs) -> str:
    """Draw the logs twice: with the entries that the student calls safe, and with the safe ones."""
    dashed = Words("The other entries are dashed.", "其余条目画成虚线。")
    electable = raft.Situation(logs).electable
    winners = say(
        "{n} can win the next election.", "{n} 能赢得下一次选举。", n=join_with_and(electable)
    )
    # An index alone names no entry, because the logs may differ there.
    newest = max((tuple(logs[name]) for name in electable), key=recency)
    index = max(yours, 0) if type(yours) is int else 0
    # A student who goes too far most likely means the entries that the most servers have.
    safe = newest[:right]
    longer = [tuple(log[:index]) for log in logs.values() if len(log) >= index > right]
    extensions = [prefix for prefix in longer if prefix[:right] == safe]
    claimed = max(extensions, key=extensions.count, default=newest[:index])
    title = say("Your answer: {i}", "你的回答：{i}", i=shown(yours))
    return side_by_side(
        Picture(_draw_logs(logs, safe=claimed), title, dashed),
        Picture(_draw_logs(logs, safe=safe), say("Raft: {i}", "Raft：{i}", i=right), winners),
    )


def draw_next_index(yours: Any, right: str, given: Mapping[str, Any], next_index: int) -> str:
    """Draw the logs of question 4 before and after the leader's next AppendEntries."""
    a, b, c = range(given["term"], given["term"] + 3)
    log = tuple(Entry(term, index, "no_op", "") for index, term in enumerate((a, a, b, b, c, c), 1))
    follower = State(name="n2", current_term=c, voted_for=None, log=log[:3], commit_index=0)
    previous = log[next_index - 2]  # the entry before `next_index`; Raft counts from 1
    request = AppendRequest(
        term=c,
        leader_id="n1",
        prev_log_index=previous.index,
        prev_log_term=previous.term,
        entries=log[previous.index :],
        leader_commit=0,
    )
    decision = decide(follower, request)
    rows = {
        choose_translation("leader", "领导者"): log,
        choose_translation("follower", "跟随者"): follower.log,
        choose_translation("afterward", "收到之后"): decision.log,
    }
    scene = _draw_logs({name: [entry.term for entry in entries] for name, entries in rows.items()})
    title = say(
        "The leader sends entries from index {i}", "领导者从索引 {i} 开始发送条目", i=next_index
    )
    caption = say(
        "The follower has no entry {i}, so it refuses. The leader then lowers next_index.",
        "跟随者没有条目 {i}，所以拒绝。领导者随后减小 next_index。",
        i=previous.index,
    )
    if decision.accepts:
        caption = Words(
            "The follower keeps the entries that it already has, and appends the rest.",
            "跟随者保留已有的条目，并追加其余的条目。",
        )
    return Picture(add_answer_rows(scene, [yours], [right], "Raft"), title, caption).html()


def draw_votes(
    yours: Any, right: object, votes: Sequence[str], old: Sequence[str], new: Sequence[str]
) -> str:
    """Draw the votes of both groups, above both verdicts."""
    title = Words("Do these votes (✓) elect a leader?", "这些选票（✓）能选出领导者吗？")
    return Picture(
        add_answer_rows(_draw_groups(votes, old, new), [yours], [right], "Raft"), title
    ).html()


def draw_call(state: State, request: Request, decision: Decision | None = None) -> Scene:
    """Draw a server's log and variables, before or after its decision, and the request."""
    server = decision or state
    scene = _draw_logs({state.name: [entry.term for entry in server.log]})
    variables = [f"current_term={state.current_term}"]
    if isinstance(request, VoteRequest):
        variables.append(f"voted_for={server.voted_for}")
    else:
        variables.append(f"commit_index={server.commit_index}")
    fields = request._asdict()
    entries = [f"{entry.index}:{entry.term}" for entry in fields.pop("entries", ())]
    rows = {Words("server", "server"): [(text, "grey") for text in variables]}
    if decision:
        rows[Words("reply", "返回值")] = [(str(decision.accepts), "blue")]
    else:
        rows[Words("request", "request")] = [(f"{key}={fields[key]}", "blue") for key in fields]
        if not isinstance(request, VoteRequest):
            rows[Words("entries", "entries")] = [(text, "blue") for text in entries]
    return box_rows(rows, below=scene)


def _draw_groups(votes: Sequence[str], old: Sequence[str], new: Sequence[str]) -> Scene:
    groups = {Words("old servers", "旧成员"): old, Words("new servers", "新成员"): new}
    return box_rows(
        {
            label: [
                (f"{name} ✓", "green") if name in votes else (name, "grey")
                for name in sorted(names)
            ]
            for label, names in groups.items()
        }
    )


def _draw_followers(leader: Sequence[int], followers: Sequence[Sequence[int]]) -> Scene:
    logs = {
        choose_translation(f"follower {number}", f"跟随者 {number}"): log
        for number, log in enumerate(followers, 1)
    }
    return _draw_logs({choose_translation("leader", "领导者"): leader, **logs})


def _draw_numbered_logs(logs: Sequence[Sequence[Sequence[int]]]) -> Scene:
    terms = {
        choose_translation(f"log {number}", f"日志 {number}"): [term for _, term in log]
        for number, log in enumerate(logs, 1)
    }
    return _draw_logs(terms, indexes=[[index for index, _ in log] for log in logs])


def _draw_logs(
    logs: Logs, *, safe: Sequence[int] | None = None, indexes: Sequence[Sequence[int]] = ()
) -> Scene:
    """Draw a row for each log. Unlike `situation_figure`, this accepts logs that cannot exist.
    If `safe` has the terms of the safe entries, all others are dashed.
    """
    from k8sedu.raft.views.paper_figures.log_pictures import Block
    from k8sedu.stage.layout.text_styles import bold_right, muted_text
    from k8sedu.stage.scenes.descriptions import Fact, StateRow
    from k8sedu.stage.scenes.scene import Scene

    description = []
    # Indexes are either inside taller boxes, or in a heading above all rows.
    block = Block("log", LEFT, 4, 34, 42) if indexes else Block("log", LEFT, 24, 34)
    shapes = [] if indexes else list(block.indices(max(map(len, logs.values())), size=13))
    for row, (name, log) in enumerate(logs.items()):
        middle = block.corner(row, 1)[1] + block.high / 2
        shapes.append(bold_right(f"name/{row}", LEFT - 12, middle, name, size=14))
        if not log:
            shapes.append(muted_text(f"log/{row}/empty", LEFT, middle, Words("empty", "空")))
        solid_count = len(log if safe is None else common_log_prefix(tuple(log), tuple(safe)))
        for position, term in enumerate(log, 1):
            index = f"#{indexes[row][position - 1]}" if indexes else ""
            shapes += block.box(
                row, position, term, is_doomed=position > solid_count, command=index
            )
        entries = _name_entries(
            log, indexes[row] if indexes else range(1, len(log) + 1), solid_count
        )
        description.append(StateRow(name, tuple(map(Fact, entries))))
    height = block.corner(len(logs), 1)[1]
    return Scene(shapes=tuple(shapes), width=WIDTH, height=height, description=tuple(description))


def _name_entries(terms: Sequence[int], indexes: Sequence[int], solid: int) -> list[Words]:
    """Describe a log whose entries after the first `solid` ones are dashed."""
    entries = []
    for position, (term, index) in enumerate(zip(terms, indexes, strict=True)):
        note = "" if position < solid else Words(" (dashed)", "（虚线）")
        forms = "term {t} at index {i}{note}", "索引 {i} 的任期为 {t}{note}"
        entries.append(say(*forms, t=term, i=index, note=note))
    return entries or [Words("empty", "空")]
