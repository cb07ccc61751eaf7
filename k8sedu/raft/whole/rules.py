"""What must hold in every run of a Raft group, whoever has written the server.

Figure 3 of the paper and linearizability say what users need. A mistake often needs a long and
rare run to get that far, so the *early* invariants stop the run at the cause: a vote that changes,
or a leader that counts a replica that does not exist. `reasons` explains what would follow.

The first rule of a stage is `watch_elections` or `watch_logs`. It reads the server that has just
taken a step, so that the others only look at what has changed.

`world.past` is the memory that the rules share during one run. Its keys are:

- "layout", "states", "changes": how to read a server, each server's state, and the last changes.
- "committed": the term of the latest commit, and all committed entries.
- "entries": (position, term) → the first server with that entry, and what it had there.
- ("leader", term): the first leader of a term.
- ("votes", term): voter → candidate. `votes_are_final` writes it, and later rules read it.
- ("candidacy", term, name): the end of a candidate's log, and the event that made it a candidate.

A log is a tuple of (term, command). A *position* counts from 0, and an index from 1.

Source: Ongaro and Ousterhout 2014, Figure 3, and sections 5.2 to 5.4 and 8.
"""

from functools import lru_cache
from itertools import groupby
from typing import Any, NamedTuple

from k8sedu.language import Words, join_with_and, say
from k8sedu.protocol.events import Deliver, Event
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.run import Run
from k8sedu.raft.whole.anomalies import (
    convert_to_operation,
    describe_anomaly,
    drop_undelivered_requests,
)
from k8sedu.raft.whole.client import Client
from k8sedu.raft.whole.state import Log, State, layout_of
from k8sedu.trace.linearizability import first_anomaly

NEW = State(0, "", None)
"""The state of a server before it starts."""


class Change(NamedTuple):
    """A server's state before and after a step."""

    name: str
    old: State
    new: State


def states(world: World) -> dict[str, State]:
    """Return the state of each server, by name."""
    states_by_server: dict[str, State] = world.past["states"]
    return states_by_server


def changes(world: World) -> list[Change]:
    """Return the servers whose state the last step has changed."""
    changed: list[Change] = world.past["changes"]
    return changed


def watch_elections(world: World) -> None:
    """Every server has a term, a role and a vote."""
    _record_changes(world, has_log=False)


def watch_logs(world: World) -> None:
    """Every server has a term, a role, a vote, a log and a commit index."""
    _record_changes(world, has_log=True)


def _record_changes(world: World, *, has_log: bool) -> None:
    past = world.past
    names = [world.actor]
    # At the start, and after a step without a single actor, read every server.
    if "states" not in past or not world.actor:
        names = [name for name, node in world.nodes.items() if not isinstance(node, Client)]
    if "states" not in past:
        past["layout"] = layout_of(world.nodes[names[0]], has_log=has_log)
        past["states"] = dict.fromkeys(names, NEW)
        past["committed"] = 0, ()  # the term of the latest commit, and all committed entries
    states_by_server = past["states"]
    past["changes"] = []
    for name in names:
        if (
            name in states_by_server
            and (new := past["layout"].read(world.nodes[name])) != states_by_server[name]
        ):
            past["changes"].append(Change(name, states_by_server[name], new))
            states_by_server[name] = new


# -- elections -------------------------------------------------------------------------------------


@in_chinese("每个任期最多有一个领导者。")
def election_safety(world: World) -> None:
    """Each term has at most one leader."""
    for name, _, new in changes(world):
        if new.role == "leader":
            first_leader = world.past.setdefault(("leader", new.current_term), name)
            assert first_leader == name, say(
                "{first} and {name} both lead term {term}",
                "{first} 和 {name} 都是任期 {term} 的领导者",
                first=first_leader,
                name=name,
                term=new.current_term,
            )


@in_chinese("服务器的任期从不减小。")
def terms_never_fall(world: World) -> None:
    """A server's term never decreases."""
    for name, old, new in changes(world):
        assert old is NEW or new.current_term >= old.current_term, say(
            "{name} goes from term {old} back to term {new}",
            "{name} 从任期 {old} 退回到任期 {new}",
            name=name,
            old=old.current_term,
            new=new.current_term,
        )


@in_chinese("服务器在一个任期内不会改变或忘记自己的投票。")
def votes_are_final(world: World) -> None:
    """A server never changes or forgets its vote within a term."""
    for name, old, new in changes(world):
        term = new.current_term
        votes = world.past.setdefault(("votes", term), {})
        has_campaigned = new.role in ("candidate", "leader")
        if term > old.current_term and has_campaigned and new.voted_for is None:
            votes[name] = name  # a candidate counts its own vote, even if it does not note it
        elif name not in votes and new.voted_for is not None:
            votes[name] = new.voted_for
        elif name in votes and new.voted_for not in (votes[name], old.voted_for):
            leader = world.past.get(("leader", term))
            # Two changes do no harm: to the elected leader, and by a candidate that has lost.
            if votes[name] == name and leader not in (None, name) and not has_campaigned:
                continue
            is_for_leader = leader is not None and new.voted_for == leader
            assert is_for_leader, _describe_changed_vote(name, votes[name], new)


def _describe_changed_vote(name: str, first_vote: str, new: State) -> Words:
    return say(
        "{name} voted for {first} in term {term}, and now its voted_for is {second}",
        "{name} 在任期 {term} 投票给了 {first}，现在它的 voted_for 却是 {second}",
        name=name,
        first=first_vote,
        term=new.current_term,
        second=new.voted_for,
    )


@in_chinese("服务器只投票给当前任期的候选人。")
def votes_go_to_candidates(world: World) -> None:
    """A server votes only for a candidate of its current term."""
    for name, _, new in changes(world):
        if new.voted_for is not None:
            votes = world.past["votes", new.current_term]
            # A candidate is a server that has voted for itself.
            assert votes.get(new.voted_for) == new.voted_for, say(
                "{name} has voted_for = {vote} in term {term}, but {vote} is not a candidate in"
                " that term",
                "{name} 在任期 {term} 的 voted_for 是 {vote}，但 {vote} 不是该任期的候选人",
                name=name,
                vote=new.voted_for,
                term=new.current_term,
            )


@in_chinese("领导者在自己的任期内得到了多数派的投票。")
def leaders_have_a_majority(world: World) -> None:
    """A leader has the votes of a majority in its own term."""
    for name, _, new in changes(world):
        if new.role == "leader":
            votes = world.past["votes", new.current_term]
            voters = [voter for voter in states(world) if votes.get(voter) == name]
            assert 2 * len(voters) > len(states(world)), say(
                "{name} leads term {term}, but only {count} of {size} servers voted for it in that"
                " term",
                "{name} 成了任期 {term} 的领导者，但 {size} 台服务器中只有 {count} 台在该任期投票给它",
                name=name,
                term=new.current_term,
                count=len(voters),
                size=len(states(world)),
            )


# -- logs ------------------------------------------------------------------------------------------


@in_chinese("服务器只投票给日志至少和自己一样新的候选人。")
def votes_need_a_current_log(world: World) -> None:
    """A server votes only for a candidate whose log is at least as up to date as its own."""
    for name, old, new in changes(world):
        term = new.current_term
        if new.role == "candidate" and term > old.current_term:
            world.past["candidacy", term, name] = _find_log_end(new.log), _last_event_label(world)
        elif new.voted_for and (term, new.voted_for) != (old.current_term, old.voted_for):
            candidacy = world.past.get(("candidacy", term, new.voted_for))
            # A vote for a leader that has already won does no harm.
            if candidacy and world.past.get(("leader", term)) != new.voted_for:
                candidate_end, _ = candidacy
                assert candidate_end >= _find_log_end(new.log), _describe_log_comparison(
                    Words("votes for", "投票给了"), name, new.voted_for, candidate_end, new
                )


@in_chinese("尚未投票的服务器会投票给最后一个条目任期更高的候选人。")
def newer_logs_get_votes(world: World) -> None:
    """A server that has not voted grants its vote to a candidate with a later last term."""
    for name, old, new in changes(world):
        # Look only at a server that has just entered a new term without voting.
        if new.current_term == old.current_term or new.voted_for is not None:
            continue
        event = _last_event(world)
        if isinstance(event, Deliver):
            sender = event.message.sender
            candidate_end, label = world.past.get(
                ("candidacy", new.current_term, sender), ((0, 0), None)
            )
            # The message asks for a vote if the sender sent it when it became a candidate.
            is_vote_request = label == event.message.cause
            candidate_last_term, _ = candidate_end
            voter_last_term, _ = _find_log_end(new.log)
            assert not is_vote_request or candidate_last_term <= voter_last_term, (
                _describe_log_comparison(
                    Words("refuses", "拒绝了"), name, sender, candidate_end, new
                )
            )


def _last_event(world: World) -> Event | None:
    return world.events[-1] if isinstance(world, Run) and world.events else None


def _last_event_label(world: World) -> int | None:
    event = _last_event(world)
    return event.label if event else None


def _describe_log_comparison(
    verb: Words, name: str, candidate: str, candidate_end: tuple[int, int], voter: State
) -> Words:
    return say(
        "{name}, whose log ends at index {own[1]} in term {own[0]}, {verb} {candidate}, whose log"
        " ends at index {last[1]} in term {last[0]}",
        "{name} 的日志止于索引 {own[1]}（任期 {own[0]}），{candidate} 的日志止于索引 {last[1]}"
        "（任期 {last[0]}），而 {name} {verb} {candidate}",
        name=name,
        verb=verb,
        candidate=candidate,
        own=_find_log_end(voter.log),
        last=candidate_end,
    )


@in_chinese("如果两份日志在同一索引处的条目任期相同，那么它们到该索引为止完全相同。")
def log_matching(world: World) -> None:
    """Two logs with an entry of the same index and term are identical up to that entry."""
    for name, old, new in changes(world):
        if new.log == old.log:
            continue
        first_sightings = world.past.setdefault("entries", {})
        for position in range(_count_common_entries(old.log, new.log), len(new.log)):
            term, command = new.log[position]
            # By induction, it is enough to compare the command and the previous entry's term.
            previous_term = new.log[position - 1][0] if position else 0
            signature = command, previous_term
            first_holder, first_signature = first_sightings.setdefault(
                (position, term), (name, signature)
            )
            assert first_signature == signature, say(
                "{name} has an entry of term {term} at index {index}, but its log up to there"
                " differs from the log that {first} had with that entry",
                "{name} 在索引 {index} 处有任期 {term} 的条目，但到此为止的日志与 {first} "
                "持有该条目时的日志不同",
                name=name,
                term=term,
                index=position + 1,
                first=first_holder,
            )


@in_chinese("已提交的条目永远不会改变。")
def state_machine_safety(world: World) -> None:
    """A committed entry never changes."""
    for name, _, new in changes(world):
        assert new.commit_index <= len(new.log), say(
            "{name} counts entry {index} as committed, but does not have it in its log",
            "{name} 认为条目 {index} 已提交，但它的日志里没有这个条目",
            name=name,
            index=new.commit_index,
        )
        term, committed = world.past["committed"]
        prefix = new.log[: max(new.commit_index, 0)]
        # The shorter of the two must be a prefix of the longer.
        assert prefix[: len(committed)] == committed[: len(prefix)], _describe_replaced_entry(
            name, prefix, committed
        )
        if len(prefix) > len(committed):
            world.past["committed"] = max(term, new.current_term), prefix


def _describe_replaced_entry(name: str, prefix: Log, committed: Log) -> Words:
    position = _count_common_entries(prefix, committed)
    return say(
        "{name} counts its entry {index} of term {own} as committed, but a different entry of term"
        " {known} was already committed there",
        "{name} 认为自己任期 {own} 的条目 {index} 已提交，但该位置早已提交了任期 {known} 的另一个条目",
        name=name,
        index=position + 1,
        own=prefix[position][0],
        known=committed[position][0],
    )


@in_chinese("领导者拥有之前任期里提交的所有条目。")
def leader_completeness(world: World) -> None:
    """A leader has every entry that was committed in an earlier term."""
    if not changes(world):
        return
    term, committed = world.past["committed"]
    for name, state in states(world).items():
        if state.role == "leader" and state.current_term > term:
            assert state.log[: len(committed)] == committed, say(
                "{name} leads term {term} without the committed entry {index}",
                "{name} 成了任期 {term} 的领导者，却缺少已提交的条目 {index}",
                name=name,
                term=state.current_term,
                index=_count_common_entries(state.log, committed) + 1,
            )


@in_chinese("缺少已提交条目的服务器不可能赢得选举。")
def commits_are_safe(world: World) -> None:
    """A server that lacks a committed entry cannot win an election."""
    if not changes(world):
        return
    _, committed = world.past["committed"]
    group = states(world)
    for name, state in group.items():
        if state.log[: len(committed)] != committed:
            voters = [
                voter
                for voter in group
                if _find_log_end(group[voter].log) <= _find_log_end(state.log)
            ]
            assert 2 * len(voters) <= len(group), say(
                "{name} lacks the committed entry {index}, but could get the votes of {voters}",
                "{name} 缺少已提交的条目 {index}，却能得到 {voters} 的投票",
                name=name,
                index=_count_common_entries(state.log, committed) + 1,
                voters=join_with_and(voters),
            )


@in_chinese("领导者的 match_index 只计入跟随者在本任期确认过、并且仍然持有的条目。")
def matches_are_true(world: World) -> None:
    """A leader's match_index counts only entries that the follower confirmed in this term and
    still has.
    """
    if not changes(world):
        return
    group = states(world)
    for name, leader in group.items():
        for peer, index in leader.match_index.items():
            if peer == name or index <= 0 or peer not in group:
                continue
            # A follower in a later term may have replaced the entries that it confirmed.
            if group[peer].current_term <= leader.current_term:
                assert _has_confirmed(group[peer], leader, index), _describe_false_match(
                    name, peer, group
                )


def _has_confirmed(follower: State, leader: State, index: int) -> bool:
    has_entries = index <= len(follower.log) and follower.log[:index] == leader.log[:index]
    return has_entries and follower.current_term == leader.current_term


def _describe_false_match(name: str, peer: str, group: dict[str, State]) -> Words:
    common_length = _count_common_entries(group[name].log, group[peer].log)
    index = group[name].match_index[peer]
    if common_length < index:
        english = "{name} counts entry {index} as stored on {peer}, but {peer} does not have it"
        chinese = "{name} 认为 {peer} 已存储条目 {index}，但 {peer} 并没有这个条目"
    else:
        english = "{name} counts entry {index} as stored on {peer}, which is not in term {term} yet"
        chinese = "{name} 认为 {peer} 已存储条目 {index}，但 {peer} 还没有进入任期 {term}"
    return say(english, chinese, name=name, peer=peer, index=index, term=group[name].current_term)


def _count_common_entries(log: Log, other_log: Log) -> int:
    """Return the number of entries at the beginning that two logs have in common."""
    differences = (
        position for position, (a, b) in enumerate(zip(log, other_log, strict=False)) if a != b
    )
    return next(differences, min(len(log), len(other_log)))


def _find_log_end(log: Log) -> tuple[int, int]:
    """Return the last term and the last index, in the order in which Raft compares logs."""
    last_term = log[-1][0] if log else 0
    return last_term, len(log)


# -- clients ---------------------------------------------------------------------------------------


@in_chinese("请求提交之后，客户端才会收到应答。")
def answers_are_committed(world: World) -> None:
    """A client gets an answer only after its request is committed."""
    if world.actor in states(world):
        # Only a client's step can add an answer to the history.
        return
    _, committed = world.past["committed"]
    for call in world.history:
        key, verb, _ = call.request
        if call.returned is not None and verb != "?":  # with ReadIndex, a read has no entry
            assert any(key in command for _, command in committed), say(
                "{client} has an answer, but no committed entry contains its key {key!r}",
                "{client} 已收到应答，但没有任何已提交的条目包含它的键 {key!r}",
                client=call.client,
                key=key,
            )


@in_chinese("存储是线性一致的。")
def linearizable(world: World) -> None:
    """The store is linearizable."""
    # Only a client's step changes the history.
    if world.actor not in states(world):
        history = tuple(map(convert_to_operation, world.history))
        anomaly = _first_anomaly(history)
        assert anomaly is None, describe_anomaly(anomaly, drop_undelivered_requests(world, history))


_first_anomaly = lru_cache(maxsize=4_096)(first_anomaly)


# -- progress --------------------------------------------------------------------------------------


@in_chinese("会选出一个领导者，并且它一直担任领导者。")
def one_leader_stays(world: World) -> None:
    """One server becomes the leader and stays the leader."""
    running = _select_running_servers(world)
    roles = [state.role for state in running.values()]
    terms = {state.current_term for state in running.values()}
    is_settled = roles.count("leader") == 1 and "candidate" not in roles and len(terms) == 1
    assert is_settled, _describe_roles(
        tuple((name, state.current_term, state.role) for name, state in running.items())
    )


@lru_cache(maxsize=256)  # an election takes many steps
def _describe_roles(servers: tuple[tuple[Any, ...], ...]) -> Words:
    roles_zh = {"follower": "跟随者", "candidate": "候选人", "leader": "领导者"}
    english = (f"{name} is a {role} in term {term}" for name, term, role in servers)
    chinese = (f"{name} 是任期 {term} 的{roles_zh.get(role, role)}" for name, term, role in servers)
    return Words(", ".join(english), "，".join(chinese))


@in_chinese("跟随者会得知领导者提交了哪些条目。")
def followers_catch_up(world: World) -> None:
    """The followers learn what the leader has committed."""
    running = _select_running_servers(world)
    # Not the same index for all: without a new request, a new leader may know less than a follower.
    leader_commit = max(
        (state.commit_index for state in running.values() if state.role == "leader"), default=0
    )
    for name, state in running.items():
        assert state.commit_index >= leader_commit, say(
            "the leader has committed entry {most}, but {name} has not",
            "领导者已提交条目 {most}，但 {name} 还没有",
            most=leader_commit,
            name=name,
        )


@in_chinese("领导者会提交一个自己任期的条目。")
def leader_commits_in_its_term(world: World) -> None:
    """The leader commits an entry of its own term.

    No stage demands this. It holds if a new leader appends a no-op entry (section 8).
    """
    for name, state in _select_running_servers(world).items():
        term, _ = _find_log_end(state.log[: state.commit_index])
        assert state.role != "leader" or term == state.current_term, say(
            "{name} has committed nothing in term {term}",
            "{name} 在任期 {term} 没有提交任何条目",
            name=name,
            term=state.current_term,
        )


@in_chinese("每个请求都会得到应答。")
def requests_are_answered(world: World) -> None:
    """Every request is answered."""
    for call in world.history:
        assert call.returned is not None, _describe_waiting_client(call.client)


@lru_cache(maxsize=16)
def _describe_waiting_client(client: str) -> Words:
    return say("{client} is still waiting", "{client} 仍在等待", client=client)


def _select_running_servers(world: World) -> dict[str, State]:
    return {name: state for name, state in states(world).items() if name not in world.down}


def sketch(world: World) -> tuple[Any, ...]:
    """Return who leads and the pattern of terms in each log, without names and numbers. The search
    continues from runs whose sketch is rare.
    """
    group = states(world).values()
    terms = sorted({term for state in group for term, _ in state.log})
    return tuple(
        sorted((state.role == "leader", *_summarize_terms(state.log, terms)) for state in group)
    )


def _summarize_terms(log: Log, terms: list[int]) -> list[tuple[int, int]]:
    """Return the rank of each term in the log, with its number of entries, capped at 2."""
    runs = groupby(term for term, _ in log)
    return [(terms.index(term), min(len(list(entries)), 2)) for term, entries in runs]
