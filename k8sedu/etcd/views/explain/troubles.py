"""Why a client's request was slow, stale, rejected or never answered."""

from collections.abc import Iterator, Sequence

from k8sedu.etcd.errors import CompactedError, NoSpaceError, ProposalDroppedError
from k8sedu.etcd.parameters import Parameters
from k8sedu.etcd.run_frames import cluster_frame_of, get_decisions
from k8sedu.etcd.views.explain.disks import MIN_SHARE, Disks
from k8sedu.etcd.views.explain.members import Members
from k8sedu.etcd.views.explain.obstacles import (
    HEARTBEATS,
    REPLICATION,
    explain_loss,
    list_obstacles,
)
from k8sedu.etcd.views.explain.servers import EtcdServers
from k8sedu.etcd.views.explain.steps import describe_steps, list_alarm_steps, list_commits
from k8sedu.etcd.views.member.moments import INDEX, read_request_id
from k8sedu.etcd.views.member.record_captions import describe_timeout
from k8sedu.etcd.views.requests.history import Exchange
from k8sedu.etcd.views.term_revision.moments import is_write
from k8sedu.language import Words, duration, inflect, say
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.frames import Row, frame_of
from k8sedu.raft.views.explain.outages import list_steps
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.raft.views.moment import configuration, context, reaches_quorum
from k8sedu.stage.explanation import Entry, Question
from k8sedu.trace import Step

MAX_ELECTION_CAUSES = 3
MAX_MISHAPS = 2
MIN_DELAY_US = 50_000
MIN_DELAY_SHARE = 0.15
"""A write needs up to six messages in a row. A shorter delay is not the cause of its wait."""
SHORT_OF_MAJORITY = Words(
    "The write’s entry {i} is not known to be committed. {k} of {size} voting members {has} it in"
    " the WAL, and a commit needs {q}.",
    "还不知道这次写入的条目 {i} 是否已提交。{size} 个有投票权的成员中，有 {k} 个已把它写入 WAL，"
    "而提交需要 {q} 个。",
)
UNACKNOWLEDGED = Words(
    "The write’s entry {i} is not known to be committed, although {k} of {size} voting members"
    " {has} it in the WAL. A leader counts only the acknowledgments that it has received.",
    "{size} 个有投票权的成员中，有 {k} 个已把这次写入的条目 {i} 写入 WAL，但还不知道它是否已提交。"
    "领导者只计入它已收到的确认。",
)


class Troubles:
    """The reasons behind the requests up to the moment of a question."""

    def __init__(self, servers: Servers, members: Members, disks: Disks) -> None:
        self._servers = servers
        self._members = members
        self._disks = disks
        self._question = servers.question

    def explain(self, exchange: Exchange) -> list[Entry]:
        """Return the entry behind an error, or what stood in the way of a request. The most
        important reason comes first.
        """
        end_us = min(exchange.end_us, self._question.time_us)
        if origins := self._find_origin_of_error(exchange, end_us):
            return describe_steps(self._servers, origins)
        member = exchange.member
        if member not in self._servers.frame["nodes"]:
            return []
        if not (exchange.is_slow or exchange.is_stale):
            return []
        first = self._question.run[exchange.number]
        period = range(exchange.start_us, end_us + 1)
        steps = self._list_steps(period)
        arrivals = [step for step in steps if _is_arrival(step, exchange)]
        leader = cluster_frame_of(first)["nodes"][member]["leader"] or member
        causes = describe_steps(self._servers, self._list_outages(exchange, leader, end_us))
        has_outage = bool(causes)
        if member not in configuration(frame_of(first))["learners"]:
            causes += self._members.explain_membership(member, first)
        if exchange.is_slow:
            # A request that never arrives does not wait for the cluster.
            causes += (
                self._explain_cluster(exchange, leader, period)
                if arrivals
                else self._disks.explain_own_wait(member, period)
            )
            causes += self._find_slow_message({member, leader}, steps, period)
        if not has_outage and arrivals and arrivals[-1].detail.get("waits"):
            causes += self._explain_missing_leader(member, steps[-1])
        if exchange.is_stale:
            causes += self._explain_lag(member, first)
        requests = {step.detail["request"] for step in arrivals if "request" in step.detail}
        mishaps = [
            step
            for step in steps
            if _is_mishap(step, exchange, requests) or self._loses_proposal(step, requests)
        ]
        losses = [step for step in mishaps if step.detail.get("why") == "lost by the network"]
        causes += explain_loss(self._servers, losses[0]) if losses else ()
        return [
            *causes,
            *describe_steps(self._servers, [*mishaps[:MAX_MISHAPS], *arrivals]),
            *self._describe_own_timeout(exchange, steps[-1]),
            *self._follow_entry(exchange, requests, steps[-1], end_us),
        ]

    def _explain_cluster(self, exchange: Exchange, leader: str, period: range) -> list[Entry]:
        """Return all faults among the members that have held up a request."""
        outages = list_obstacles(self._servers, exchange.member, period)
        entries = describe_steps(self._servers, list_steps(outages))
        entries += self._explain_quorums(exchange, leader, period)
        last = self._question.run.at(period.stop - 1)
        if entries and not reaches_quorum(frame_of(last), leader):
            entries += self._members.explain_voters(last)
        return entries

    def _explain_quorums(self, exchange: Exchange, leader: str, period: range) -> list[Entry]:
        """Return what has held up each leader that a request has waited for."""
        kinds = REPLICATION if is_write(exchange.command) else HEARTBEATS
        if exchange.commits:
            # After its commit, a write needs only its own member.
            end_us = min(exchange.commits[0].step.time_us + 1, period.stop)
            if 2 * (end_us - period.start) < len(period):
                return self._disks.explain_own_wait(exchange.member, period)
        starts_us = {leader: period.start}
        for win in self._question.list_steps("become_leader"):
            if win.time_us in period:
                starts_us.setdefault(win.actor, win.time_us)
        entries = []
        for name, start_us in starts_us.items():
            wait = range(start_us, period.stop)
            if len(wait) >= MIN_SHARE * len(period):
                entries += self._disks.explain_wait((exchange.member, name), name, wait, kinds)
        return entries

    def _loses_proposal(self, step: Step, requests: set[str]) -> bool:
        """Return whether a step loses a write on its way from a member to the leader."""
        if step.kind != "message_lost" or step.detail["message_kind"] != "propose":
            return False
        message = self._servers.read_moment(step).message
        return message is not None and any(
            f'"{request}"' in context(message) for request in requests
        )

    def _list_steps(self, period: range) -> list[Step]:
        steps = self._question.run.between(period.start, period.stop)
        return [step for step in steps if step.index <= self._question.step.index]

    def _find_origin_of_error(self, exchange: Exchange, end_us: int) -> list[Step]:
        error = exchange.answer.get("error")
        if error == NoSpaceError.message:
            # The refusal that raises the alarm can be answered before the alarm is committed.
            steps = self._list_steps(range(exchange.start_us, end_us + 1))
            arrivals = [step for step in steps if _is_arrival(step, exchange)]
            return list_alarm_steps(self._question, end_us) or arrivals
        if error == CompactedError.message:
            steps = list_commits(self._question, "compact")
        elif error == ProposalDroppedError.message:
            return self._explain_transfer(end_us)
        else:
            return []
        return [step for step in steps if step.time_us <= end_us and "error" not in step.detail][
            -1:
        ]

    def _explain_transfer(self, end_us: int) -> list[Step]:
        """Return the last transfer of leadership, and what has kept it from completing."""
        steps = self._question.list_steps("transfer_leadership")
        transfers = [step for step in steps if step.time_us <= end_us]
        if not transfers:
            return []
        transfer = transfers[-1]
        target = transfer.detail["to"]
        period = transfer.time_us, end_us
        outages = self._servers.outages.find_between(transfer.actor, target, *period)
        slowdowns = self._servers.elections.list_slowdowns(target, *period)
        return [transfer, *list_steps(outages), *slowdowns]

    def _list_outages(self, exchange: Exchange, leader: str, end_us: int) -> Iterator[Step]:
        member = exchange.member
        outages = self._servers.outages
        yield from list_steps(
            [
                *outages.find_between(exchange.client, member, exchange.start_us, end_us),
                *outages.find_before_commit(member, self._question.run[exchange.number]),
                *outages.find_between(member, leader, exchange.start_us, end_us),
                *outages.find_before_quorum(leader, self._question.run.at(end_us)),
            ]
        )

    def _find_slow_message(
        self, members: set[str], steps: Sequence[Step], period: range
    ) -> list[Entry]:
        """Return the first message to or from these members that takes much of a wait."""
        for step in steps:
            for message in frame_of(step)["messages"].values():
                delay_us = message["due_us"] - message["sent_us"]
                is_own = not members.isdisjoint((message["sender"], message["receiver"]))
                is_new = message["sent_us"] in period
                is_slow = delay_us >= max(MIN_DELAY_US, MIN_DELAY_SHARE * len(period))
                if is_own and is_new and is_slow and not message["lost"]:
                    text = say(
                        "The network is slow: a message from {sender} to {receiver} needs {t}.",
                        "网络很慢：从 {sender} 到 {receiver} 的一条消息需要 {t}。",
                        t=duration(delay_us),
                        **message,
                    )
                    return [Entry(message["sent_us"], text), *self._explain_delay(step, delay_us)]
        return []

    def _explain_delay(self, step: Step, delay_us: int) -> list[Entry]:
        """Return the line or the setting that has made the network slow."""
        changes = [
            change
            for change in self._question.list_steps("network")
            if change < step and any(key.startswith("delay") for key in change.detail)
        ]
        delay_ms = Parameters.thaw(self._question.run.parameters).network.delay_ms
        max_us = round(1000 * (max(delay_ms) if isinstance(delay_ms, Sequence) else delay_ms))
        if changes or delay_us > max_us:
            return describe_steps(self._servers, changes[-1:])
        text = say(
            "In this run, a message takes up to {t} (delay_ms).",
            "在这次运行中，一条消息最多需要 {t}（delay_ms）。",
            t=duration(max_us),
        )
        return [Entry(0, text)]

    def _ask_earlier(self, step: Step) -> Servers:
        question = self._question
        script = question.run.script.rewind_to(step.time_us, step_count=step.index + 1)
        return EtcdServers(Question(question.run, step.time_us, step, script))

    def _explain_missing_leader(self, member: str, step: Step) -> list[Entry]:
        return list(self._ask_earlier(step).explain(member).causes)[:MAX_ELECTION_CAUSES]

    def _explain_lag(self, member: str, step: Step) -> list[Entry]:
        servers = self._ask_earlier(step)
        return Members(servers, Disks(servers)).explain_lag(member)

    def _describe_own_timeout(self, exchange: Exchange, last: Step) -> Iterator[Entry]:
        """Yield the member's timeout, if it has ended the request before the client's did."""
        member = exchange.answer.get("member")
        if exchange.outcome != "rejected" or member is None:
            return
        timeout = get_decisions(cluster_frame_of(last)["nodes"][member]).get("timeout")
        request = exchange.client, exchange.answer.get("serial")
        if timeout and (timeout["client"], timeout["serial"]) == request:
            yield Entry(timeout["time_us"], describe_timeout(member, timeout))

    def _follow_entry(
        self, exchange: Exchange, requests: set[str], last: Step, end_us: int
    ) -> Iterator[Entry]:
        """Yield how far an unanswered write had come when its wait ended, and where it is lost."""
        nodes = cluster_frame_of(last)["nodes"]
        if commits := [commit.step for commit in exchange.commits if commit.step <= last]:
            index = commits[0].detail["index"]
            if len(exchange.requests) == 1 and nodes[exchange.member]["consistent_index"] < index:
                text = say(
                    "{n} has not applied entry {i}. A member answers a write only after it has"
                    " applied that entry itself.",
                    "{n} 还没有应用条目 {i}。成员只有自己应用了条目之后，才会回复这次写入。",
                    n=exchange.member,
                    i=index,
                )
                yield Entry(end_us, text)
            return
        holdings = (
            (node, row)
            for node in sorted(nodes.values(), key=lambda node: node["role"] != "leader")
            for row in node["log"]
            if INDEX(row) > node["commit_index"] and read_request_id(row) in requests
        )
        if (holding := next(holdings, None)) is None:
            return
        holder, row = holding
        voters = holder["voters"]
        count = sum(row in nodes[name]["wal"].get("log", nodes[name]["log"]) for name in voters)
        templates = SHORT_OF_MAJORITY if count < majority(len(voters)) else UNACKNOWLEDGED
        text = say(
            *templates,
            i=INDEX(row),
            k=count,
            size=len(voters),
            has=inflect(count, "has", "have"),
            q=majority(len(voters)),
        )
        yield Entry(end_us, text)
        if not exchange.commits:
            yield from describe_steps(self._servers, self._list_truncations(row)[:1])

    def _list_truncations(self, row: Row) -> list[Step]:
        """Return the steps in which a member replaces an entry."""
        moments = map(self._servers.read_moment, self._question.list_steps("truncate"))
        return [
            moment.step
            for moment in moments
            if row in moment.old["log"] and row not in moment.node["log"]
        ]


def _is_arrival(step: Step, exchange: Exchange) -> bool:
    if step.index == exchange.number:
        return "request" in step.detail  # the script has sent it directly to the member
    sender = step.detail.get("client"), step.detail.get("command")
    return step.kind == "receive_client_request" and sender == (exchange.client, exchange.command)


def _is_mishap(step: Step, exchange: Exchange, requests: set[str]) -> bool:
    """Return whether a step loses a request or its reply, or drops the forwarded write."""
    if step.kind in ("message_lost", "message_dropped"):
        flights = (*exchange.requests, *exchange.replies)
        return any(flight.number == step.detail["message"] for flight in flights)
    is_dropped = step.kind == "receive_propose" and step.detail.get("accepted") is False
    return is_dropped and step.detail["request"] in requests
