"""Raft's picture in words: a row for each server, log and candidate, and one for the messages.

A film has thousands of frames, and most steps change one row. So rows are kept until what they say
has changed, and a timer gives the time at which it runs out, not the time that is left.

A last argument such as "votes terms" names the parts of the picture that a `Fact` or a `StateRow`
belongs to. If one of those parts is hidden, it is left out.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby
from operator import itemgetter

from k8sedu.language import Words, join_with_and, plural, say
from k8sedu.raft.frames import GroupFrame, MessageFrame, NodeFrame, Row, frame_of
from k8sedu.raft.views.election import logs
from k8sedu.raft.views.election.account import Account
from k8sedu.raft.views.election.arrangement import Arrangement
from k8sedu.raft.views.election.details import NOT_KNOWN
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.extras import Extras, describe_values, describe_vote
from k8sedu.raft.views.election.history import ROLE_WORDS, format_time
from k8sedu.raft.views.election.races import VOTE_MESSAGES, Race, Races, group_by_term, is_split
from k8sedu.raft.views.election.servers import Look, role_of
from k8sedu.raft.views.election.windows import MAX_DETAILED_SERVERS, Beat
from k8sedu.raft.views.moment import (
    ROW_DATA,
    ROW_INDEX,
    ROW_TERM,
    Past,
    quorums,
)
from k8sedu.raft.views.words import MESSAGE_WORDS
from k8sedu.sim.network import find_sides
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow

IN_FLIGHT = Words("Messages in flight", "途中的消息")
LOSSES = frozenset({"message_lost", "message_dropped"})
UNRELIABLE = {
    "loss": Words("{p:g}% are lost", "丢包 {p:g}%"),
    "duplication": Words("{p:g}% arrive twice", "{p:g}% 的消息重复"),
    "reordering": Words("the order may change", "可能乱序"),
}
WITHOUT_VOTE = {
    "learner": Words("Learners", "学习者"),
    "outside": Words("Servers that are not members", "不是成员的服务器"),
}
MAX_ELECTIONS = 2
MAX_ENTRIES = 20
"""No picture has room for more entries of one log, even if they have no values."""
REPLIES = {
    ("request_vote_reply", False): Words("vote granted", "同意投票的回复"),
    ("request_vote_reply", True): Words("vote refused", "拒绝投票的回复"),
    ("pre_vote_reply", False): Words("PreVote granted", "同意预投票的回复"),
    ("pre_vote_reply", True): Words("PreVote refused", "拒绝预投票的回复"),
    ("append_entries_reply", False): Words("acknowledgment", "确认"),
    ("append_entries_reply", True): Words("AppendEntries rejection", "拒绝 AppendEntries 的回复"),
}
"""Kind of message, and whether it is a refusal → its name."""

type Flight = tuple[str, str, str, bool, bool]
"""A message in flight, as `_read_flight` returns it."""
_read_flight = itemgetter("kind", "sender", "receiver", "reject", "lost")
_read_group = itemgetter("role", "term", "voters", "outgoing", "learners")
_read_server = itemgetter(
    "id", "status", "role", "term", "voted_for", "timer_due_us", "disk_busy_until_us"
)


class Describer:
    """Describes the steps of one run in one form."""

    def __init__(self, past: Past, extras: Extras, *, shows_all: bool) -> None:
        """The arguments are those of the picture's `Setting`."""
        self._past = past
        self._note = extras.note
        self._shows_all = shows_all
        # The rest is the cache: rows, and as their keys the state from which they were written.
        self._group_key: tuple[object, ...] = ()
        self._shared_server_key: object = None
        self._log_keys: dict[str, object] = {}
        self._group_rows: Description = ()
        self._nodes: dict[str, NodeFrame] = {}
        self._server_keys: dict[str, object] = {}
        self._server_rows: dict[str, StateRow] = {}
        self._log_rows: dict[str, StateRow] = {}
        self._newest_rows: Description = ()

    def describe(self, beat: Beat, parts: Arrangement, lanes: tuple[str, ...]) -> Description:
        """Return all rows except the timeline. `lanes` are the servers that are shown in detail."""
        frame = frame_of(beat.event.last)
        account = beat.account
        if (setup := (account, parts, lanes)) != self._group_key:
            self._group_key = setup
            self._group_rows = tuple(self._describe_group(frame, account, parts, lanes))
            self._forget_servers((_read_group(account.group), account.reigns, parts, lanes))
        self._update_servers(frame, account, parts, lanes)
        server_rows = self._server_rows.values()
        log_rows = (*self._log_rows.values(), *self._newest_rows)
        network_rows = describe_network(frame) if frame["blocked"] else ()
        traffic_rows = self._describe_traffic(beat, parts, lanes)
        return (*server_rows, *self._group_rows, *log_rows, *network_rows, *traffic_rows)

    def _forget_servers(self, basis: object) -> None:
        """Drop the kept rows if something has changed on which all of them depend."""
        if basis != self._shared_server_key:
            self._shared_server_key = basis
            self._nodes.clear()
            self._server_keys.clear()
            self._server_rows.clear()
            self._log_keys.clear()
            self._log_rows.clear()

    def _update_servers(
        self, frame: GroupFrame, account: Account, layout: Arrangement, lanes: tuple[str, ...]
    ) -> None:
        """Rewrite the cached rows of the servers and logs that have changed."""
        nodes = frame["nodes"]
        is_large_group = len(nodes) > MAX_DETAILED_SERVERS
        is_slide = layout.form.is_brief
        has_timers = not is_large_group and layout.ring.labels != "inside"
        has_new_log = len(lanes) < len(nodes)  # a server without a row counts, too
        for name in lanes if is_large_group else nodes:
            node = nodes[name]
            # On a slide, another server's commit index can change this server's row.
            if self._nodes.get(name) is node and not is_slide:
                continue
            self._nodes[name] = node
            note = self._write_note(node) if self._note else ""
            if (key := (_read_server(node), note)) != self._server_keys.get(name):
                self._server_keys[name] = key
                look = Look.of(node, account.group, account.reigns, note)
                # Where the note gives the vote, it is not said twice.
                vote = None if note and self._note is describe_vote else node["voted_for"]
                due_us = node["timer_due_us"] if has_timers and look.has_timer else None
                self._server_rows[name] = _describe_server(look, vote, due_us)
            if layout.logs is None or name not in lanes:
                continue
            commit_index = _find_committed(node, frame) if is_slide else node["commit_index"]
            # The last entry stands for the whole log (Log Matching).
            log_key = node["log"][-1:], node["snapshot_index"], node["status"], commit_index
            if log_key != self._log_keys.get(name):
                self._log_keys[name] = log_key
                max_values = int(layout.logs.w // logs.VALUE_COLUMN_WIDTH)
                self._log_rows[name] = describe_log(node, commit_index, max_values)
                has_new_log = True
        if layout.logs is None:
            self._newest_rows = ()
        elif has_new_log:
            all_nodes = list(nodes.values())
            voters = [node for node in all_nodes if node["id"] in account.group["voters"]]
            self._newest_rows = _describe_newest(
                logs.find_newest_value(voters, all_nodes), len(voters)
            )

    def _write_note(self, node: NodeFrame) -> str | Words:
        assert self._note is not None
        note = self._note(node)
        if not note or self._note is not describe_values:
            return note
        if not node["machine"]:
            return Words("stores nothing", "没有保存任何值")
        return say("stores {values}", "保存着 {values}", values=note)

    def _describe_group(
        self, frame: GroupFrame, account: Account, layout: Arrangement, lanes: tuple[str, ...]
    ) -> Iterator[StateRow]:
        if len(frame["nodes"]) > MAX_DETAILED_SERVERS:
            yield from _describe_other_servers(frame, account, lanes)
        if layout.lanes is not None:
            yield from _describe_lanes_without_vote(frame, account, lanes)
        yield from _describe_delivery(account)
        if frame["clients"]:
            yield _describe_clients(tuple(frame["clients"]))
        if layout.votes is not None or account.shows_votes:
            voter_sets = quorums(account.group)
            sizes = tuple((self._past.quorum(len(voters)), len(voters)) for voters in voter_sets)
            yield from _describe_votes(account.races, sizes, is_settled=account.is_settled)
        if account.shows_votes and account.races:
            yield _describe_ballots(account.races)

    def _describe_traffic(
        self, beat: Beat, layout: Arrangement, lanes: tuple[str, ...]
    ) -> Description:
        frame = frame_of(beat.event.last)
        messages: Iterable[MessageFrame] = frame["messages"].values()
        if layout.form.is_brief:
            if layout.logs is not None or beat.account.is_settled:
                return ()
            messages = [message for message in messages if message["kind"] in VOTE_MESSAGES]
        elif len(frame["nodes"]) > MAX_DETAILED_SERVERS:
            watched = set(lanes)
            messages = [
                message
                for message in messages
                if {message["sender"], message["receiver"]} <= watched
            ]
        if not self._shows_all:
            messages = [message for message in messages if _is_drawn(message, frame)]
        flights = tuple(map(_read_flight, messages))
        row = _describe_flights(flights, frame["blocked"], has_logs=beat.account.has_logs)
        return (row, *_describe_failure(beat.event))


# -- servers ---------------------------------------------------------------------------------------


@lru_cache(maxsize=1024)
def _describe_server(look: Look, vote: str | None, due_us: int | None) -> StateRow:
    facts = list_server_facts(look, vote)
    if due_us is not None:
        due = format_time(due_us)
        facts = (*facts, Fact(Words(f"timer set to {due}", f"定时器设在 {due}"), "timers"))
    return StateRow(look.name, facts, "servers")


@lru_cache(maxsize=256)
def list_server_facts(look: Look, vote: str | None) -> tuple[Fact, ...]:
    """Return a server's role, term and vote."""
    role = Words("outdated leader", "旧领导者") if look.is_outdated else ROLE_WORDS[look.role]
    term = Words("term {t}", "任期 {t}")
    if look.has_led and look.role in ("stopped", "paused"):
        term = Words("led term {t}", "曾领导任期 {t}")
    facts = [Fact(role), Fact(say(*term, t=look.term), "terms")]
    if vote:
        candidate = Words("itself", "自己") if vote == look.name else vote
        facts.append(Fact(say("voted for {n}", "投给了 {n}", n=candidate), "votes"))
    if look.note:
        facts.append(Fact(look.note))
    if look.is_writing:
        facts.append(Fact(Words("writing to its disk", "正在写盘")))
    return tuple(facts)


def _describe_other_servers(
    frame: GroupFrame, account: Account, lanes: tuple[str, ...]
) -> Iterator[StateRow]:
    names_by_role: dict[str, list[str]] = {}
    for name, node in frame["nodes"].items():
        if name not in lanes:
            names_by_role.setdefault(role_of(node, account.group), []).append(name)
    for role, names in names_by_role.items():
        count = Words(plural(len(names), "other server"), f"其余 {len(names)} 台服务器")
        subject = count if role == "follower" else join_with_and(names)
        yield StateRow(subject, (Fact(ROLE_WORDS[role]),), "servers")


def _describe_lanes_without_vote(
    frame: GroupFrame, account: Account, lanes: tuple[str, ...]
) -> Iterator[StateRow]:
    """A lane names its server's role. The timeline's events explain every role except these."""
    for role, subject in WITHOUT_VOTE.items():
        names = [name for name in lanes if role_of(frame["nodes"][name], account.group) == role]
        if names:
            yield StateRow(subject, (Fact(join_with_and(names)),), "timeline")


@lru_cache(maxsize=8)
def _describe_clients(names: tuple[str, ...]) -> StateRow:
    return StateRow(Words("Clients", "客户端"), (Fact(join_with_and(names)),), "servers")


# -- votes -----------------------------------------------------------------------------------------


@lru_cache(maxsize=64)
def _describe_votes(
    races: Races, sizes: tuple[tuple[int, int], ...], *, is_settled: bool
) -> Description:
    """`sizes` has the quorum and the size of each set of voters."""
    needs = [say("{k} of {s} votes", "{s} 票中的 {k} 票", k=need, s=size) for need, size in sizes]
    quorum = needs[0]
    if len(needs) > 1:
        templates = "{a} of new members and {b} of old members", "新成员 {a}和旧成员 {b}"
        quorum = say(*templates, a=needs[0], b=needs[1])
    rows = [StateRow(Words("Quorum", "法定人数"), (Fact(quorum),), "votes")]
    elections = group_by_term(races)[-MAX_ELECTIONS:]
    for election in elections:
        is_earlier = election is not elections[-1]
        outcome = Words("voting is under way", "正在投票")
        if is_earlier or is_settled or any(race.is_won for race in election):
            is_tie = is_split(election)
            outcome = (
                Words("split vote", "选票分裂") if is_tie else Words("no quorum", "不足法定人数")
            )
        parts = "votes terms" if is_earlier else "votes"
        rows += [_describe_race(race, outcome, parts) for race in election]
    return tuple(rows)


def _describe_race(race: Race, outcome: Words, parts: str) -> StateRow:
    subject = Words("Votes for {n}", "{n} 的得票")
    if race.is_pre:
        subject = Words("PreVotes for {n}", "{n} 的预投票得票")
    tally = Words("none counted yet", "还没有计入选票")
    if race.granted:
        templates = "{k} counted (from {names})", "已计入 {k} 票（来自 {names}）"
        tally = say(*templates, k=len(race.granted), names=join_with_and(race.granted))
    facts = [Fact(say("term {t}", "任期 {t}", t=race.term), "terms"), Fact(tally)]
    facts += _describe_refusals(race)
    if race.is_won:
        facts.append(Fact(Words("elected", "已当选")))
    elif not race.is_pre:
        facts.append(Fact(outcome, "terms"))
    return StateRow(say(*subject, n=race.candidate), tuple(facts), parts)


def _describe_refusals(race: Race) -> Iterator[Fact]:
    if refusers := [name for name, _ in race.refused if name not in race.granted]:
        yield Fact(say("refused by {names}", "被 {names} 拒绝", names=join_with_and(refusers)))


def _describe_ballots(races: Races) -> StateRow:
    """The ring shows an election until its winner's first heartbeats."""
    race = races[-1]
    facts = [Fact(say("last called by {n}", "最近一次由 {n} 发起", n=race.candidate))]
    # A candidate with an outdated term has no row of its own, but the ring shows who refuses it.
    if not any(race in election for election in group_by_term(races)[-MAX_ELECTIONS:]):
        facts += _describe_refusals(race)
    return StateRow(Words("Current election", "当前的选举"), tuple(facts), "votes")


# -- logs ------------------------------------------------------------------------------------------


def describe_log(node: NodeFrame, commit_index: int, most_values: int) -> StateRow:
    """Return the end of a log. As in the picture, earlier entries are folded."""
    # One more entry than can be listed, because the fold names the last entry in it.
    tail = node["log"][-MAX_ENTRIES - 1 :]
    start = len(tail)
    value_count = 0
    while start and value_count < most_values and len(tail) - start < MAX_ENTRIES:
        start -= 1
        _, _, _, command = tail[start]
        if command:
            value_count += 1
    facts = []
    if index := node["snapshot_index"]:
        templates = "snapshot up to index {i} (term {t})", "快照到索引 {i}（任期 {t}）"
        facts.append(Fact(say(*templates, i=index, t=node["snapshot_term"])))
    if start:
        folded_term, folded_index, _, _ = tail[start - 1]
        facts.append(_describe_fold(folded_term, folded_index))
    facts += _describe_entries(tail[start:])
    if not facts:
        facts.append(Fact(Words("empty", "空")))
    else:
        facts.append(_describe_commit(commit_index))
    name = node["id"]
    return StateRow(Words(f"Log of {name}", f"{name} 的日志"), tuple(facts), "logs")


@lru_cache(maxsize=64)
def _describe_fold(term: int, index: int) -> Fact:
    templates = "earlier entries up to index {i} (term {t})", "更早的条目到索引 {i}（任期 {t}）"
    return Fact(say(*templates, i=index, t=term))


@lru_cache(maxsize=64)
def _describe_commit(index: int) -> Fact:
    if not index:
        return Fact(Words("nothing known to be committed", "没有已知提交的条目"))
    return Fact(Words(f"known to be committed up to index {index}", f"已知提交到索引 {index}"))


@lru_cache(maxsize=64)
def _describe_entries(rows: Sequence[Row]) -> tuple[Fact, ...]:
    facts = []
    term_and_command = itemgetter(ROW_TERM, ROW_DATA)
    for _, equal_rows in groupby(rows, key=term_and_command):
        entries = list(equal_rows)
        _, last_index, _, _ = entries[-1]
        facts.append(_describe_equal_entries(entries[0], last_index))
    return tuple(facts)


@lru_cache(maxsize=256)
def _describe_equal_entries(first: Row, last_index: int) -> Fact:
    term, index, _, _ = first
    templates = "entry {i} (term {t}) has {v}", "条目 {i}（任期 {t}）为 {v}"
    if last_index > index:
        templates = "entries {i} to {k} (term {t}) have {v}", "条目 {i} 到 {k}（任期 {t}）均为 {v}"
    value = _name_value(first)
    if not value:
        templates = "entry {i} (term {t}) is empty", "条目 {i}（任期 {t}）为空条目"
        if last_index > index:
            templates = (
                "entries {i} to {k} (term {t}) are empty",
                "条目 {i} 到 {k}（任期 {t}）均为空条目",
            )
    return Fact(say(*templates, i=index, k=last_index, t=term, v=value))


def _name_value(row: Row) -> str | Words:
    _, _, kind, _ = row
    value = logs.value_of(row)
    return (
        say("the membership change “{v}”", "成员变更“{v}”", v=value) if kind == "change" else value
    )


def _find_committed(node: NodeFrame, frame: GroupFrame) -> int:
    """A slide shows an entry as committed as soon as any server knows that it is."""
    all_nodes = list(frame["nodes"].values())
    indexes = (row[ROW_INDEX] for row in reversed(node["log"]) if logs.is_committed(row, all_nodes))
    return next(indexes, node["snapshot_index"])


@lru_cache(maxsize=64)
def _describe_newest(newest: logs.NewestValue | None, voters: int) -> Description:
    if newest is None:
        return ()
    count = newest.holders
    holders = Words(
        f"on {count} of {plural(voters, 'server')}", f"{voters} 台服务器中 {count} 台有"
    )
    state = Words("committed", "已提交") if newest.is_committed else NOT_KNOWN
    facts = Fact(_name_value(newest.row)), Fact(holders), Fact(state)
    return (StateRow(Words("Newest value", "最新的值"), facts, "logs"),)


# -- the network -----------------------------------------------------------------------------------


def describe_network(frame: GroupFrame) -> Description:
    """Return the sides of a partition, and the links that are blocked within a side."""
    return _describe_cuts(tuple(frame["nodes"]), frame["blocked"])


@lru_cache(maxsize=16)
def _describe_cuts(names: tuple[str, ...], blocked: tuple[tuple[str, str], ...]) -> Description:
    sides = find_sides(names, frozenset(blocked))
    facts = []
    if len(sides) > 1:
        facts.append(Fact(say("partitioned into {k} sides", "分成了 {k} 个分区", k=len(sides))))
        facts += [
            Fact(say("one with {n}", "一个包含 {n}", n=join_with_and(side))) for side in sides
        ]
    for sender, receiver in blocked:
        if any(sender in side and receiver in side for side in sides):
            templates = "messages from {a} to {b} are blocked", "{a} 发往 {b} 的消息被阻断"
            facts.append(Fact(say(*templates, a=sender, b=receiver)))
    return (StateRow(Words("Network", "网络"), tuple(facts), "partitions"),) if facts else ()


def _describe_delivery(account: Account) -> Iterator[StateRow]:
    """Yield the faults that are in force, even if they began before the timeline does."""
    facts = tuple(
        Fact(say(*wording, p=100 * account.network[setting]))
        for setting, wording in UNRELIABLE.items()
        if account.network.get(setting)
    )
    if facts:
        yield StateRow(Words("Message delivery", "消息传递"), facts, "messages")


def _is_drawn(message: MessageFrame, frame: GroupFrame) -> bool:
    if message["kind"] == "heartbeat_reply":
        return False
    receiver = frame["nodes"].get(message["receiver"])
    return receiver is None or receiver["status"] != "stopped"


@lru_cache(maxsize=1024)
def _describe_flights(
    flights: tuple[Flight, ...], blocked: tuple[tuple[str, str], ...], *, has_logs: bool
) -> StateRow:
    receivers: dict[tuple[str, str, bool, bool], list[str]] = {}
    for kind, sender, receiver, is_refusal, is_lost in flights:
        # Without logs, the picture shows a new leader's empty entry as a heartbeat.
        drawn_kind = "heartbeat" if kind == "append_entries" and not has_logs else kind
        key = drawn_kind, sender, is_refusal, is_lost or (sender, receiver) in blocked
        receivers.setdefault(key, []).append(receiver)
    facts = [_describe_broadcast(key, tuple(names)) for key, names in receivers.items()]
    return StateRow(IN_FLIGHT, tuple(facts) or (Fact(Words("none", "无")),), "messages")


@lru_cache(maxsize=1024)
def _describe_broadcast(key: tuple[str, str, bool, bool], receivers: tuple[str, ...]) -> Fact:
    kind, sender, is_refusal, is_lost = key
    text = name_message(kind, sender, receivers, is_refusal=is_refusal)
    return Fact(say("{m} (being lost)", "{m}（正在丢失）", m=text) if is_lost else text)


def name_message(kind: str, sender: str, receivers: Sequence[str], *, is_refusal: bool) -> Words:
    """Name the messages of one kind from one sender.

    >>> name_message("heartbeat", "n1", ["n2", "n3", "n3"], is_refusal=False).en
    'heartbeat from n1 to n2 and n3 ×2'
    """
    counts = {name: receivers.count(name) for name in receivers}
    names = (name if count == 1 else f"{name} ×{count}" for name, count in counts.items())
    kind_name = REPLIES.get((kind, is_refusal)) or MESSAGE_WORDS.get(kind) or kind
    return say(
        "{k} from {a} to {b}", "{a} 发给 {b} 的 {k}", k=kind_name, a=sender, b=join_with_and(names)
    )


def _describe_failure(event: Event) -> Description:
    """Describe the cross that only this step has: a refused vote, or a lost message."""
    step = event.last
    if step.kind == "refuse_vote":
        return (StateRow(Words("Refusing a vote", "正在拒绝投票"), (Fact(step.actor),), "votes"),)
    if step.kind not in LOSSES or event.before is None:
        return ()
    message = event.before["messages"].get(str(step.detail.get("message")))
    if message is None:
        return ()
    kind, sender, receiver, is_refusal, _ = _read_flight(message)
    name = name_message(kind, sender, [receiver], is_refusal=is_refusal)
    subject = say("Lost at {t}", "{t} 时丢失", t=format_time(step.time_us))
    return (StateRow(subject, (Fact(name),), "messages"),)
