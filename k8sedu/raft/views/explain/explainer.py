"""Answer `run.explain` for a Raft run: a server, or a key with the writes that did not reach it."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import partial
from itertools import islice
from typing import Any

from k8sedu.language import Words, join_with_and, say
from k8sedu.raft.drivers.state_machine import Command, CommandError
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.election.lecture_captions import (
    dropped_rows,
    explain_commit,
    explain_old_majority,
)
from k8sedu.raft.views.explain.elections import CANDIDACIES
from k8sedu.raft.views.explain.outages import list_steps
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.raft.views.explain.waits import ACKNOWLEDGMENTS, COMMIT, Wait, cite_setting
from k8sedu.raft.views.moment import (
    ROW_DATA,
    ROW_INDEX,
    ROW_TERM,
    Moment,
    entry_at,
    leader_of,
    stored_by,
)
from k8sedu.sim.network import Link
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.stage.explanation import MAX_HISTORY, Answer, Entry, Question
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Step

REQUESTS = ("client_request", "receive_client_request")
MAX_BORROWED_CAUSES = 3
"""How much the answer about a key says about an election."""


class RaftExplainer:
    """Explains the servers, keys and clients of a group."""

    def __init__(self, question: Question) -> None:
        self._question = question
        self._servers = Servers(question)
        self._frame = self._servers.frame

    def list_names(self) -> list[str]:
        """Return the servers, the clients, and every key that the run ever names."""
        run = self._question.run
        commands = [step.detail["command"] for kind in REQUESTS for step in run.where(kind)]
        commands += [line.arguments.get("data", "") for line in run.script]
        nodes = frame_of(run[0])["nodes"].values()
        commands += [row[ROW_DATA] for node in nodes for row in node["log"]]
        keys = filter(None, map(_read_key, commands))
        return [*self._frame["nodes"], *self._frame["clients"], *keys]

    def explain(self, name: str) -> Answer | None:
        """Return the answer about a name; "key/n1" is a key even if there is a server n1."""
        if name == "leader" and name not in self._frame["nodes"]:
            return self._servers.explain_leader()
        if server := self._servers.find_name(name):
            return self._servers.explain(server)
        if name in self._frame["clients"]:
            return self._explain_client(name)
        key = name.removeprefix("key/").removeprefix("key ")
        return self._explain_key(key) if key in self.list_names() else None

    def _explain_client(self, name: str) -> Answer:
        request = self._frame["clients"][name]["request"]
        state = say(
            "{n}: a client without an open request", "{n}：客户端，没有未完成的请求", n=name
        )
        if request:
            state = say(
                "{n}: a client that waits for {r}", "{n}：客户端，正在等待 {r}", n=name, r=request
            )
        steps = self._question.list_steps(*REQUESTS, "client_reply", "receive_client_reply")
        own_steps = [step for step in steps if name in (step.actor, step.detail.get("sender"))]
        draw = partial(self._question.draw, "election")
        causes = self._servers.describe_steps(self._list_client_obstacles(name) if request else ())
        return Answer(state, causes, self._servers.describe_steps(own_steps[-MAX_HISTORY:]), draw)

    def _list_client_obstacles(self, name: str) -> Iterator[Step]:
        """Yield what keeps a client from its server, or that server from a commit."""
        now = self._question.step
        server = self._frame["clients"][name]["leader"]
        outages = self._servers.outages
        yield from list_steps(outages.find_between(name, server, now.time_us, now.time_us))
        yield from list_steps(outages.find_before_commit(server, now))

    def _explain_key(self, key: str) -> Answer:
        servers = self._servers
        commits = self._find_commits(key)
        appends = self._find_appends(key)
        causes = []
        for row in list(commits)[-1:]:
            causes.append(
                Entry.of(commits[row], explain_commit(servers.read_moment(commits[row]), [row]))
            )
            causes += servers.describe_steps(filter(None, [appends.get(row)]))
        losses: list[Entry] = []
        given_commits = self._list_given_commits()
        for row in [row for row in appends if row not in commits and row not in given_commits][-1:]:
            # A write that was lost before the last commit is no cause of today's value.
            is_last = row == list(appends)[-1] or not commits
            (causes if is_last else losses).extend(self._explain_uncommitted(row, appends[row]))
        causes += self._explain_refusal(key, max(filter(None, appends.values()), default=None))
        for row, commit in list(commits.items())[-1:]:
            for server in self._frame["nodes"]:
                causes += self._explain_lag(server, row, commit)
        causes += servers.describe_steps(servers.list_rule_breaks(self._frame["nodes"]))
        replies = self._question.list_steps("client_reply")
        news = [step for step in replies if _read_key(step.detail.get("command", "")) == key]
        news += [*filter(None, appends.values()), *self._question.list_steps("violation")]
        history = [*losses, *servers.describe_steps(sorted(news, reverse=True)[:MAX_HISTORY])]
        draw = partial(
            self._question.draw, "election", max((entry.time_us for entry in causes), default=None)
        )
        return Answer(self._describe_values(key), causes, history[:MAX_HISTORY], draw, [key])

    def _describe_values(self, key: str) -> Words:
        holders: dict[object, list[str]] = {}
        for name, node in self._frame["nodes"].items():
            if node["status"] != "stopped":
                holders.setdefault(self._read_machine(name).get(key), []).append(name)
        facts = []
        for value, names in holders.items():
            text = (
                Words("no value", "没有值")
                if value is None
                else say("value {v}", "的值是 {v}", v=value)
            )
            facts.append(Fact(say("{v} on {n}", "在 {n} 上{v}", v=text, n=join_with_and(names))))
        facts = facts or [Fact(Words("no server is running", "没有服务器在运行"))]
        return StateRow(say("key {k}", "键 {k}", k=key), tuple(facts)).text

    def _read_machine(self, server: str) -> Mapping[str, Any]:
        """Return a server's values. A paused server keeps them, although its frame has none."""
        node = self._frame["nodes"][server]
        pauses = [step for step in self._question.list_steps("pause") if step.actor == server]
        if node["status"] == "paused" and pauses:
            node = self._servers.read_moment(pauses[-1]).old
        return node["machine"]

    def _explain_refusal(self, key: str, last_append: Step | None) -> Iterator[Entry]:
        """Yield the last write to a key if it was refused, and why."""
        run = self._question.run
        writes = [
            line for line in self._question.script if line.kind == "request" and key in line.targets
        ]
        if not writes or writes[-1].reason not in ("no_leader", "transferring"):
            return
        line = writes[-1]
        if last_append is not None and last_append.time_us > line.time_us:
            return
        yield Entry(line.outcome_us, describe_outcome(run.system, line), line=line)
        step = run[line.steps[-1]]
        if line.reason == "transferring":
            transfers = self._question.list_steps("transfer_leadership")
            last_transfers = [transfer for transfer in transfers if transfer < step][-1:]
            yield from self._servers.describe_steps(last_transfers)
            return
        script = run.script.rewind_to(step.time_us, step_count=step.index + 1)
        servers = Servers(Question(run, step.time_us, step, script))
        # How the last leader was elected does not explain why there is none.
        wins = servers.question.list_steps("become_leader")
        elections = servers.question.list_steps("become_leader", *CANDIDACIES)
        settled = {election.index for election in elections if wins and election <= wins[-1]}
        causes = (cause for cause in servers.explain_leader().causes if cause.step not in settled)
        yield from islice(causes, MAX_BORROWED_CAUSES)

    def _explain_lag(self, server: str, row: Any, commit: Step) -> Iterator[Entry]:
        """Yield why a server has not applied a committed entry."""
        question = self._question
        servers = self._servers
        node = self._frame["nodes"][server]
        index = row[ROW_INDEX]
        # After lost writes or a forced restart, another entry can have the same index.
        has_entry = index <= node["snapshot_index"] or entry_at(node, index) == row
        if node["status"] != "stopped" and node["last_applied"] >= index and has_entry:
            return
        if not has_entry:
            yield from servers.describe_steps(self._list_erasures(server, commit))
        outages = servers.outages.find_before_commit(server, question.step)
        if outages:
            yield from servers.describe_steps(list_steps(outages))
            return
        # The server may be catching up after an outage, or after the loss of its memory.
        leader = leader_of(self._frame)
        places: list[str | Link] = [server, (commit.actor, server)]
        outages = servers.outages.find_at(places, commit.time_us, question.time_us)
        yield from servers.describe_steps(list_steps(outages[-1:], until=question.step))
        if leader and not outages and server in leader["match_index"] and server != leader["id"]:
            wait = Wait(server, (leader["id"],), COMMIT, commit, question.step, question.time_us)
            yield from servers.settings.explain_waits([wait])

    def _list_erasures(self, server: str, commit: Step) -> Iterator[Step]:
        """Yield what has erased a server's copy of an entry, or has made it leave the group."""
        backgrounds = self._servers.backgrounds
        for loss in self._question.list_steps("writes_lost"):
            if loss.actor == server and loss.detail["last_index"] < commit.detail["index"]:
                yield from backgrounds.list_lost_writes(server, loss) if loss > commit else ()
        yield from backgrounds.list_forced_restarts(server, commit)
        committer = frame_of(commit)["nodes"][commit.actor]
        if server not in committer["match_index"]:
            yield from backgrounds.list_changes(server)
        yield from backgrounds.list_lag_causes(self._frame["nodes"][server])

    def _list_given_commits(self) -> set[Any]:
        """Return the entries that are committed when the run begins."""
        nodes = frame_of(self._question.run[0])["nodes"].values()
        return {
            tuple(row)
            for node in nodes
            for row in node["log"]
            if row[ROW_INDEX] <= node["commit_index"]
        }

    def _find_commits(self, key: str) -> dict[Any, Step]:
        """Return each committed entry of a key → the step that first commits it."""
        commits = {}
        last_index = max((row[ROW_INDEX] for row in self._list_given_commits()), default=0)
        for step in self._question.list_steps("commit"):
            node = frame_of(step)["nodes"][step.actor]
            for index in range(last_index + 1, node["commit_index"] + 1):
                row = entry_at(node, index)
                if row and _read_key(row[ROW_DATA]) == key:
                    commits[tuple(row)] = step
            last_index = max(last_index, node["commit_index"])
        return commits

    def _find_appends(self, key: str) -> dict[Any, Step | None]:
        """Return each entry of a key → the step that appends it; None if the run begins with it."""
        nodes = frame_of(self._question.run[0])["nodes"].values()
        appends: dict[Any, Step | None] = {
            tuple(row): None for node in nodes for row in node["log"]
        }
        for step in self._question.list_steps(*REQUESTS):
            if index := step.detail.get("index"):
                row = entry_at(frame_of(step)["nodes"][step.actor], index)
                appends[tuple(row or ())] = step
        return {
            row: step for row, step in appends.items() if row and _read_key(row[ROW_DATA]) == key
        }

    def _explain_uncommitted(self, row: Any, append: Step | None) -> Iterator[Entry]:
        """Yield why an entry is not committed, and where it was dropped."""
        question = self._question
        servers = self._servers
        truncations = question.list_steps("truncate")
        steps = [step for step in truncations if row in dropped_rows(servers.read_moment(step))][:1]
        wins = question.list_steps("become_leader")
        next_win = next((win for win in wins if win.detail["term"] > row[ROW_TERM]), None)
        if append is not None:
            last = max(append, next_win or question.step)
            outages = servers.outages.find_before_quorum(append.actor, append)
            outages += servers.outages.find_at([append.actor], append.time_us, last.time_us)
            outages = outages or servers.outages.find_before_quorum(append.actor, last)
            steps += [append, *list_steps(outages, until=question.step)]
            steps += servers.outages.list_fatal_changes(append.actor, append)
            if not outages:
                yield from servers.settings.explain_waits([self._find_commit_wait(append, last)])
        yield from servers.describe_steps([*steps, *filter(None, [next_win])])
        leader = leader_of(self._frame)
        if leader and row[ROW_TERM] < leader["term"] and leader["commit_index"] < row[ROW_INDEX]:
            moment = Moment.of(question.step._replace(actor=leader["id"]), None, None, servers.past)
            if text := explain_old_majority(moment, row):
                if "no_op_on_election" in servers.past.off:
                    yield cite_setting(question.time_us, text, "rules, without no_op_on_election")
                else:
                    yield Entry(question.time_us, text)

    def _find_commit_wait(self, append: Step, last: Step) -> Wait:
        """Return the time up to a step in which a leader has waited to commit its new entry."""
        question = self._question
        step_downs = (step for step in question.list_steps("become_follower") if step > append)
        end = min([last, *(step for step in step_downs if step.actor == append.actor)])
        leader = frame_of(question.run[max(end.index - 1, append.index)])["nodes"][append.actor]
        holders = stored_by(leader, append.detail["index"]) | {append.actor}
        peers = tuple(name for name in leader["voters"] if name not in holders)
        end_us = question.time_us if end == question.step else end.time_us
        return Wait(append.actor, peers, ACKNOWLEDGMENTS, append, end, end_us)


def _read_key(command: str) -> str:
    """Return the key of a log entry or a request; a membership change has none."""
    with suppress(CommandError):
        return Command.parse(command).key
    return ""
