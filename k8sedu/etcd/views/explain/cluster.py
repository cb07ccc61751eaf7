"""Answer `run.explain` for an etcd cluster: a member, a client, a key or a lease."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property, partial
from itertools import chain, zip_longest

from k8sedu.etcd.run_frames import cluster_frame_of
from k8sedu.etcd.views.description_rows import state_fact
from k8sedu.etcd.views.explain import names
from k8sedu.etcd.views.explain.disks import Disks
from k8sedu.etcd.views.explain.leases import Leases
from k8sedu.etcd.views.explain.members import Members
from k8sedu.etcd.views.explain.replacements import explain_replacements, list_forced_members
from k8sedu.etcd.views.explain.servers import EtcdServers
from k8sedu.etcd.views.explain.steps import describe_steps
from k8sedu.etcd.views.explain.troubles import Troubles
from k8sedu.etcd.views.explain.watches import explain_stall, list_watch_causes
from k8sedu.etcd.views.key_labels import key_of, spell_out
from k8sedu.etcd.views.requests.captions import narrate_commit, narrate_reply, narrate_request
from k8sedu.etcd.views.requests.history import NEVER, SCRIPT, Commit, Exchange, History, Value
from k8sedu.etcd.views.term_revision.moments import is_write
from k8sedu.etcd.views.watch_states import list_watch_facts
from k8sedu.language import Words, join_with_and, say
from k8sedu.raft.views.explain.outages import list_steps
from k8sedu.raft.views.moment import configuration, is_voter
from k8sedu.stage.explanation import MAX_HISTORY, Answer, Entry, Question
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Step

CLIENT_NEWS = (
    "client_pause",
    "client_resume",
    "client_crash",
    "client_restart",
    "lease_lost",
    "watch_reconnect",
)
CLIENT_STATES = {
    "idle": Words("a client without an open request", "客户端，没有未完成的请求"),
    "waiting": Words("a client that waits for “{request}”", "客户端，正在等待“{request}”"),
    "paused": Words("a paused client", "已暂停的客户端"),
    "stopped": Words("a client that has crashed", "已崩溃的客户端"),
}
LAST_OUTCOMES = {
    "timed out": Words("its last request has timed out", "它的上一个请求已超时"),
    "rejected": Words("its last request has ended with an error", "它的上一个请求以错误结束"),
}
STALE_READ = Words("its last read was stale", "它的上一次读取得到了过时的数据")


class ClusterExplainer:
    """Explains a cluster with the captions of its views, and the records of its members."""

    def __init__(self, question: Question) -> None:
        self._question = question
        self._frame = cluster_frame_of(question.step)
        self._servers = EtcdServers(question)
        self._run = question.cut_run()
        self._disks = Disks(self._servers)
        self._members = Members(self._servers, self._disks)
        self._troubles = Troubles(self._servers, self._members, self._disks)

    @cached_property
    def _history(self) -> History:
        return History(self._run)

    @cached_property
    def _leases(self) -> Leases:
        return Leases(self._servers, self._disks, self._run)

    def list_names(self) -> list[str]:
        """Return the members, the clients, and all keys and leases that the run ever names."""
        run = self._question.run
        targets = [target for line in run.script for target in line.targets]
        keys = [key_of(step.detail["command"]) for step in run.where("client_request")]
        keys += [key for node in self._frame["nodes"].values() for key, *_ in node["kvs"]]
        leases = [f"lease {step.detail['lease']}" for step in run.where("lease_grant")]
        return [
            *self._frame["nodes"],
            *self._frame["clients"],
            *targets,
            *filter(None, keys),
            *leases,
        ]

    def explain(self, name: str) -> Answer | None:
        """Return the answer about a name; "key/n1" is a key even if there is a member n1."""
        known_names = self.list_names()
        is_key = name == "leader" and name in known_names
        if not is_key and (member := self._servers.find_name(name)):
            answer = self._explain_member(member)
            return self._servers.note_missing_leader(answer) if name == "leader" else answer
        if name in self._frame["clients"]:
            return self._explain_client(name)
        if lease := names.find_lease(name, known_names):
            return self._leases.explain(lease)
        key = name if name in known_names else names.read_key(name)
        return self.explain_key(key) if key in known_names else None

    def _explain_member(self, name: str) -> Answer:
        answer = self._members.explain(name)
        troubled = [
            exchange
            for exchange in self._history.exchanges
            if exchange.answer.get("member", exchange.member) == name
            and exchange.outcome != "pending"
            and (exchange.is_stale or exchange.outcome in ("timed out", "rejected"))
        ]
        history = [*answer.history]
        for exchange in troubled[-1:]:
            history += [self._describe_exchange(exchange), *self._describe_unanswered(exchange)]
        return answer._replace(history=history)

    def _explain_client(self, name: str) -> Answer:
        client = self._frame["clients"][name]
        facts = [Fact(say(*CLIENT_STATES[client["status"]], request=client["request"]))]
        facts += list_watch_facts(self._question.run, self._frame, name)
        canceled = self._find_canceled_watch(name)
        if canceled:
            facts.append(state_fact("has lost its watch", "已失去监视"))
        now = self._question.step
        outages = self._servers.outages.find_at([name], now.time_us, now.time_us)
        for watch in () if outages else client["watches"].values():
            outages += self._servers.outages.find_before_commit(watch["member"], now)
        causes = self._describe_steps(list_steps(outages))
        if canceled:
            causes += self._explain_cancellation(canceled)
        exchanges = [exchange for exchange in self._history.exchanges if exchange.client == name]
        # The other exchanges are the messages of a watch.
        requests = [exchange for exchange in exchanges if exchange.requests]
        for request in requests[-1:]:
            outcome = STALE_READ if request.is_stale else LAST_OUTCOMES.get(request.outcome)
            facts += [Fact(outcome)] if outcome else []
            if outcome or client["status"] == "waiting":
                causes += [self._describe_exchange(request), *self._explain_trouble(request)]
        causes += list_watch_causes(self._servers, self._members, name)
        stalls = [stall for stall in self._history.stalls if stall.client == name]
        for stall in stalls[-1:] if client["watches"] else ():
            causes += explain_stall(self._servers, stall)
            if stall.end_us <= self._question.time_us:
                facts.append(state_fact("its watch was stalled earlier", "它的监视此前曾停滞"))
        steps = self._question.list_steps(*CLIENT_NEWS)
        news = list({step.kind: step for step in steps if step.actor == name}.values())
        links = [(name, member) for member in self._frame["nodes"]]
        news += list_steps(self._servers.outages.find_at(links, 0, now.time_us), until=now)
        history = [*self._describe_steps(news), *self._describe_exchanges(exchanges)]
        draw = partial(self._question.draw, "requests")
        return Answer(StateRow(name, tuple(facts)).text, causes, history, draw)

    def _list_watch_steps(self, client: str, *kinds: str) -> list[Step]:
        return [step for step in self._question.list_steps(*kinds) if step.actor == client]

    def _find_canceled_watch(self, client: str) -> Step | None:
        """Return the cancellation that has left a client without any watch, if there is one."""
        steps = self._list_watch_steps(client, "watch_created", "watch_canceled", "client_crash")
        is_canceled = bool(steps) and steps[-1].kind == "watch_canceled"
        return steps[-1] if is_canceled and not self._frame["clients"][client]["watches"] else None

    def _explain_cancellation(self, canceled: Step) -> list[Entry]:
        """Return the compaction, the move that has met it, and the cancellation itself."""
        compactions = [
            step
            for step in self._question.list_steps("compact")
            if "error" not in step.detail
            and step.detail["at"] == canceled.detail["compact_revision"]
        ]
        steps = self._list_watch_steps(canceled.actor, "watch_reconnect", "watch_created")
        # A member confirms a watch before it cancels it. A move counts only if it came just before.
        moves = [step for step in steps[-2:] if step.kind == "watch_reconnect"]
        outages = [
            outage
            for move in moves
            for outage in self._servers.outages.find_between(
                move.actor, move.detail["left"], move.time_us, move.time_us
            )
        ]
        return self._describe_steps([*compactions[:1], *list_steps(outages), *moves, canceled])

    def explain_key(self, key: str) -> Answer:
        """Return the answer about a key."""
        values = [value for value in self._history.values if value.key == key]
        causes = list(self._list_key_causes(values)) if values else []
        exchanges = [
            exchange for exchange in self._history.exchanges if self._concerns(exchange, key)
        ]
        if exchanges and exchanges[-1].outcome in ("pending", "timed out", "rejected"):
            # The key's state is also the result of a write that has not taken effect.
            last = exchanges[-1]
            if is_write(last.command) and not last.commits:
                causes += [self._describe_exchange(last), *self._explain_trouble(last)]
        causes = [*self._explain_replaced_data(values, exchanges), *causes]
        facts = self._list_split_facts(key)
        if not facts:
            facts = list(self._list_key_facts(key, values))
            for name in self._list_lagging_members(key, values):
                causes += self._members.explain_lag(name)
        state = names.describe_key(key, facts)
        view = "leases" if values and values[-1].lease else "requests"
        history = self._describe_exchanges(exchanges)
        last_us = max((entry.time_us for entry in (*causes, *history)), default=None)
        return Answer(state, causes, history, partial(self._question.draw, view, last_us), [key])

    def _explain_replaced_data(
        self, values: Sequence[Value], exchanges: Sequence[Exchange]
    ) -> list[Entry]:
        """Return the faults because of which a key's last write is no longer in effect."""
        writes = [exchange for exchange in exchanges if is_write(exchange.command)]
        if not writes:
            return []
        last = writes[-1]
        if not last.commits:
            forced = self._question.list_steps("force_new_cluster")
            # A forced member discards every entry that it does not know to be committed.
            return self._describe_steps(step for step in forced if step.index > last.number)
        write = last.commits[-1].step
        later_commits = [
            commit
            for commit in self._history.commits
            if commit.step > write and any(_changes(commit, value) for value in values)
        ]
        if later_commits and later_commits[0].step.kind != "lease_revoke":
            until = later_commits[-1].step
        elif values and self._list_split_facts(values[-1].key):
            until = self._question.step
        else:
            return []
        faults = explain_replacements(self._servers, write, until)
        return [*faults, self._describe_exchange(last)] if faults else []

    def _list_split_facts(self, key: str) -> list[Fact]:
        """Return a key's value on each running member, if two clusters disagree about it."""
        forced = list_forced_members(self._question)
        holders: dict[str | None, list[str]] = {}
        has_old_leader = False
        for name, node in self._frame["nodes"].items():
            if node["status"] != "stopped" and is_voter(node, name):
                text = next((row[1] for row in node["kvs"] if row[0] == key), None)
                holders.setdefault(text, []).append(name)
                has_old_leader |= node["role"] == "leader" and name not in forced
        if not (forced and has_old_leader) or len(holders) < 2:
            return []
        facts = [
            state_fact("differs between the forced cluster and the old one", "在新旧两个集群中不同")
        ]
        for text, members in holders.items():
            where = join_with_and(members)
            facts.append(
                state_fact("missing on {n}", "{n} 上不存在", n=where)
                if text is None
                else state_fact("value {v} on {n}", "{n} 上的值是 {v}", v=spell_out(text), n=where)
            )
        return facts

    def _concerns(self, exchange: Exchange, key: str) -> bool:
        line = self._question.script.find_line(exchange.number)
        return key in exchange.keys or (line is not None and key in line.targets[1:])

    def _list_key_facts(self, key: str, values: Sequence[Value]) -> Iterator[Fact]:
        value = values[-1] if values and values[-1].end_us == NEVER else None
        if value is None:
            yield state_fact("does not exist", "不存在")
        else:
            yield from names.list_value_facts(
                value.text,
                create_revision=value.create_revision,
                mod_revision=value.revision,
                version=value.version,
                lease=value.lease,
            )
        yield state_fact("store revision {r}", "存储的修订版本 {r}", r=self._members.revision)
        if lagging := self._list_lagging_members(key, values):
            yield state_fact(
                "not up to date on {n}", "{n} 上的不是最新的", n=join_with_and(lagging)
            )

    def _list_lagging_members(self, key: str, values: Sequence[Value]) -> list[str]:
        """Return the running members whose store has another state of a key."""
        value = values[-1] if values and values[-1].end_us == NEVER else None
        group = configuration(self._servers.frame)
        lagging = []
        for name, node in self._frame["nodes"].items():
            revision = next((row[3] for row in node["kvs"] if row[0] == key), None)
            if (
                (is_voter(group, name) or name in group["learners"])
                and node["status"] != "stopped"
                and revision != (value and value.revision)
            ):
                lagging.append(name)
        return lagging

    def _list_key_causes(self, values: Sequence[Value]) -> Iterator[Entry]:
        """Yield the write of a key's last value, and what has ended it or keeps it alive."""
        value = values[-1]
        commits = self._history.commits
        begin = next(commit for commit in commits if value in commit.begun)
        end = next((commit for commit in commits if value in commit.ended), None)
        if end is not None and end.step.kind != "lease_revoke":
            yield from self._describe_commit(end)
            return
        if value.lease:
            life = self._leases.find_life(value.lease, value.start_us)
            yield from self._leases.list_causes(value.lease, life)
        for old_value in values[-2:-1]:
            if old_value.lease != value.lease and not old_value.is_deleted:
                moments = self._leases.moments
                changes = (m for m in moments if m.step == begin.step.index and m.changes)
                yield from map(self._leases.describe, changes)
        # The end of its lease says enough about a key that is gone.
        if end is not None:
            return
        yield from self._describe_commit(begin)
        # The last deletion explains why the key's version has started again.
        deleted = [old_value for old_value in values[:-1] if old_value.is_deleted]
        for commit in commits:
            if deleted and deleted[-1] in commit.ended:
                yield from self._describe_commit(commit)

    def _describe_commit(self, commit: Commit) -> Iterator[Entry]:
        """Yield a change, and the reasons if its client had trouble with it."""
        exchange = self._history.commits[commit]
        if exchange and exchange.commits == [commit] and exchange.answered_commit is commit:
            yield self._describe_exchange(exchange)
            return
        for attempt in exchange.commits if exchange else [commit]:
            yield Entry.of(attempt.step, names.join_caption(*narrate_commit(attempt, exchange)))
        if exchange is not None:
            yield from self._troubles.explain(exchange)

    def _describe_exchanges(self, exchanges: Sequence[Exchange]) -> list[Entry]:
        """Return the latest requests. Those that went wrong come first, with their reasons."""
        troubled = list(filter(_has_trouble, exchanges))[-MAX_HISTORY // 2 :]
        entries = list(map(self._describe_exchange, troubled))
        reasons = zip_longest(*map(self._explain_trouble, reversed(troubled)))
        entries += filter(None, chain.from_iterable(reasons))
        entries += map(self._describe_exchange, reversed(exchanges[-MAX_HISTORY:]))
        # Replies of the same instant keep their order.
        return list(dict.fromkeys(entries))[:MAX_HISTORY][::-1]

    def _describe_exchange(self, exchange: Exchange) -> Entry:
        line = self._question.script.find_line(exchange.number)
        if exchange.outcome == "pending":
            return Entry(
                exchange.start_us, names.join_caption(*narrate_request(exchange)), line=line
            )
        return Entry(exchange.end_us, names.join_caption(*narrate_reply(exchange)), line=line)

    def _describe_unanswered(self, exchange: Exchange) -> list[Entry]:
        """Return the commits of a request that its client has not been told of."""
        answered = exchange.answered_commit
        return [
            Entry.of(commit.step, names.join_caption(*narrate_commit(commit, exchange)))
            for commit in exchange.commits
            # A write that exceeds the quota gives its ID to the alarm.
            if commit is not answered and commit.step.kind != "alarm" and exchange.client != SCRIPT
        ]

    def _explain_trouble(self, exchange: Exchange) -> list[Entry]:
        return [*self._describe_unanswered(exchange)[-1:], *self._troubles.explain(exchange)]

    def _describe_steps(self, steps: Iterable[Step]) -> list[Entry]:
        return describe_steps(self._servers, steps)


def _changes(commit: Commit, value: Value) -> bool:
    return value in commit.begun or value in commit.ended


def _has_trouble(exchange: Exchange) -> bool:
    return exchange.is_slow or exchange.is_stale or exchange.outcome in ("rejected", "failed")
