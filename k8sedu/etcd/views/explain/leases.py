"""Why a lease still exists, or why it has ended: its life since the last renewal."""

from collections.abc import Iterator, Sequence
from functools import partial

from k8sedu.etcd.views.description_rows import state_fact
from k8sedu.etcd.views.explain.disks import Disks
from k8sedu.etcd.views.explain.lease_settings import LeaseSettings
from k8sedu.etcd.views.explain.obstacles import REPLICATION, list_obstacles
from k8sedu.etcd.views.explain.replacements import explain_replacements
from k8sedu.etcd.views.explain.steps import describe_steps
from k8sedu.etcd.views.lease.captions import caption, key_count
from k8sedu.etcd.views.lease.description import RENEWALS
from k8sedu.etcd.views.lease.headlines import explain_missing_renewal
from k8sedu.etcd.views.lease.moments import SECOND_US, Moment, moments
from k8sedu.language import Words, duration, say, sentences
from k8sedu.raft.views.explain.outages import list_steps
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Trace

TIMED_KINDS = ("lease_expired", "old_deadline", "renewal_ends")
"""These moments have the index of a step that is about something else."""
REPEATED_KINDS = ("keep_alive", "keep_alive_lost", "lease_checkpoint", "rewrite")
SINGLE_RENEWAL = Words(
    "“keep_alive {n}” renews the lease only once, unlike “keep {n}”.",
    "“keep_alive {n}”只续约一次，“keep {n}”才会持续续约。",
)


class Leases:
    """The leases of a run that ends at the moment of a question."""

    def __init__(self, servers: Servers, disks: Disks, run: Trace) -> None:
        self._servers = servers
        self._disks = disks
        self._run = run
        self._settings = LeaseSettings(servers, run)
        self.moments = moments(run, tick_us=run.duration_us + 1)

    def explain(self, lease: int) -> Answer:
        """Return the answer about a lease."""
        life = self.find_life(lease, self._run.duration_us)
        causes = self.list_causes(lease, life)
        own_moments = [
            moment
            for moment in self.moments
            if lease in (moment.lease, *(change.lease for change in moment.changes))
        ]
        news = [moment for moment in own_moments if moment.kind not in REPEATED_KINDS]
        state = StateRow(say("lease {n}", "租约 {n}", n=lease), tuple(_list_facts(lease, life)))
        draw = partial(self._servers.question.draw, "leases", life[-1].time_us if life else None)
        return Answer(state.text, causes, map(self.describe, news), draw, [f"lease {lease}"])

    def find_life(self, lease: int, time_us: int) -> list[Moment]:
        """Return the moments from a lease's last grant before a time, up to its end."""
        life: list[Moment] = []
        for moment in self.moments:
            if lease in moment.leases and lease not in moment.before:
                if moment.time_us > time_us:
                    break
                life = [moment]
            elif lease in moment.before:
                life.append(moment)
        return life

    def list_causes(self, lease: int, life: Sequence[Moment]) -> list[Entry]:
        """Return what has led to the last moment of a life, the most important first."""
        if not life:
            return []
        if lease not in life[-1].leases and not life[-1].is_expiry:
            if life[-1].kind == "lease_revoke":
                return [self.describe(life[-1])]
            grant = self._run[life[0].step]
            end = self._run[life[-1].step]
            faults = explain_replacements(self._servers, grant, end)
            return [self.describe(life[-1]), *faults, self.describe(life[0])]
        entries: dict[object, Entry] = {}
        for entry in self._follow_countdown(lease, life):
            # A crash can be both the loss of a leader and the loss of a quorum.
            entries.setdefault(entry.text if entry.step is None else entry.step, entry)
        return list(entries.values())

    def describe(self, moment: Moment) -> Entry:
        """Return the caption of a moment."""
        if moment.kind not in TIMED_KINDS or _is_giving_up(moment):
            return Entry(moment.time_us, caption(moment), moment.step)
        entry = Entry(moment.time_us, caption(moment))
        if moment.kind == "renewal_ends":
            # `leave` has no step of its own.
            for line in self._run.script:
                is_leave = line.arguments.get("data") == f"leave {moment.lease}"
                if is_leave and line.outcome == "done" and line.outcome_us <= moment.time_us:
                    entry = entry._replace(time_us=line.outcome_us, line=line)
        return entry

    def _follow_countdown(self, lease: int, life: Sequence[Moment]) -> Iterator[Entry]:
        renewals = [
            number
            for number, moment in enumerate(life)
            if (moment.kind, moment.lease) == ("keep_alive", lease)
        ]
        start, *countdown = life[renewals[-1] if renewals else 0 :]
        latest = {moment.kind: moment for moment in countdown if moment.lease == lease}
        ending = [latest[kind] for kind in ("lease_revoke", "lease_expired") if kind in latest]
        yield from map(self.describe, [*ending, start])
        if life[-1].is_expiry and lease not in life[-1].leases:
            yield from self._explain_stale_revocation(life[-1])
        refusals = (moment for moment in countdown if moment.detail.get("is_expiry"))
        yield from (self.describe(moment) for moment in refusals if moment.lease == lease)
        yield from self._explain_renewal(lease, life, start)
        grant = life[0]
        if grant.kind == "lease_grant" and grant.detail["ttl_s"] != grant.leases[lease].ttl_s:
            yield self.describe(grant)
        resets = [moment for moment in countdown if moment.kind == "lessor_promoted"]
        gaps = [moment for moment in countdown if moment.former and not moment.leader]
        yield from (self._describe_reset(lease, reset) for reset in resets[-1:])
        yield from map(self.describe, gaps[-1:])
        yield from self._explain_failures(lease, life, countdown)
        yield from self._servers.describe_steps(self._settings.list_drifts(lease, life))
        for moment in (*gaps[-1:], *resets[-1:], life[-1]):
            if lease in moment.leases and moment.former:
                yield from self._list_obstacles(moment.former, moment)
        yield from self._explain_late_revocation(latest.get("lease_expired"), life[-1])
        for gap in gaps[-1:]:
            yield from self._explain_gap(gap, countdown)
        yield from self._explain_late_renewal(lease, life, start)
        for expiry in filter(None, [latest.get("lease_expired")]):
            client = expiry.leases[lease].client
            outages = self._servers.outages.find_at([client], start.time_us, expiry.time_us)
            if start.leases[lease].renewal != "unwanted":
                yield from describe_steps(self._servers, list_steps(outages))
        kinds = ("rewrite", "lease_checkpoint")
        yield from (self.describe(latest[kind]) for kind in kinds if kind in latest)
        yield from map(self.describe, resets[-3:-1])

    def _explain_failures(
        self, lease: int, life: Sequence[Moment], countdown: Sequence[Moment]
    ) -> Iterator[Entry]:
        """Yield what has kept a client's KeepAlives from the leader, or the answers from it."""
        own_moments = [moment for moment in countdown if moment.lease == lease]
        losses = [moment for moment in own_moments if moment.kind == "keep_alive_lost"]
        yield from map(self.describe, losses[:1])
        for loss in {loss.detail["to"]: loss for loss in reversed(losses)}.values():
            member = loss.detail["to"]
            yield from self._list_obstacles(member, loss)
            period = range(loss.time_us, min(loss.time_us + SECOND_US, life[-1].time_us) + 1)
            yield from self._disks.explain_own_wait(member, period)
        for moment in [*losses[-1:], *filter(_is_giving_up, own_moments)]:
            state = moment.leases.get(lease) or life[0].leases[lease]
            yield from self._servers.describe_steps(
                self._settings.list_network_faults(moment, state)
            )
            yield from self._settings.describe_network()

    def _explain_late_revocation(self, expiry: Moment | None, last: Moment) -> list[Entry]:
        """Return the faults that have held up the revocation of an expired lease."""
        if expiry is None or last.time_us - expiry.time_us < SECOND_US:
            return []
        return self._explain_wait(expiry.leader, range(expiry.time_us, last.time_us + 1))

    def _explain_gap(self, gap: Moment, countdown: Sequence[Moment]) -> Iterator[Entry]:
        """Yield why a leader has lost its office, and what has delayed the next one."""
        if gap.frame["nodes"][gap.former]["status"] == "up":
            yield from self._disks.explain_step_down(gap.former, gap.time_us)
        later = (moment for moment in countdown if moment.time_us > gap.time_us and moment.leader)
        end = next(later, countdown[-1])
        running = [name for name, node in end.frame["nodes"].items() if node["status"] == "up"]
        for name in [end.leader] if end.leader else running[:1]:
            yield from self._explain_wait(name, range(gap.time_us, end.time_us + 1))

    def _explain_late_renewal(
        self, lease: int, life: Sequence[Moment], renewal: Moment
    ) -> list[Entry]:
        """Return the delay of a KeepAlive that has renewed a lease after its client had stopped."""
        if renewal.kind != "keep_alive" or renewal.leases[lease].renewal == "renewed":
            return []
        steps = self._run.where("keep_alive_sent", lease=lease)
        sends = [step for step in steps if life[0].step < step.index <= renewal.step]
        if not sends or renewal.time_us - sends[-1].time_us < SECOND_US:
            return []
        send = sends[-1]
        text = say(
            "{c} sends its last KeepAlive for lease {n} to {m}.",
            "{c} 向 {m} 发出租约 {n} 的最后一个 KeepAlive。",
            c=send.actor,
            n=lease,
            m=send.detail["to"],
        )
        period = range(send.time_us, renewal.time_us + 1)
        return [Entry.of(send, text), *self._explain_wait(send.detail["to"], period)]

    def _explain_wait(self, member: str, period: range) -> list[Entry]:
        outages = list_obstacles(self._servers, member, period)
        return [
            *self._servers.describe_steps(list_steps(outages)),
            *self._disks.explain_wait([member], member, period, REPLICATION),
        ]

    def _explain_stale_revocation(self, end: Moment) -> Iterator[Entry]:
        """Yield the proposal behind an expiry, if it is that of a former leader."""
        servers = self._servers
        (proposal,) = self._run.where("propose_lease_end", request=end.detail["request"])
        if not end.is_stale_expiry:
            return
        text = say(
            "{n} proposes to revoke lease {lease}, because its own countdown has run out.",
            "{n} 提出撤销租约 {lease}，因为它自己的倒计时已经结束。",
            n=proposal.actor,
            lease=end.lease,
        )
        yield Entry.of(proposal, text)
        if win := servers.elections.find_win(end.term):
            yield from self._list_obstacles(proposal.actor, end._replace(step=win.index, former=""))
            yield from servers.describe_steps([win])

    def _describe_reset(self, lease: int, reset: Moment) -> Entry:
        entry = self.describe(reset)
        expiry_us = reset.leases[lease].expiry_us
        if expiry_us is None:
            return entry
        deadline = say(
            "It adds one election timeout, so lease {n} now has {t} left.",
            "它还会加上一个选举超时，所以租约 {n} 现在还剩 {t}。",
            n=lease,
            t=duration(expiry_us - reset.time_us),
        )
        return entry._replace(text=sentences(entry.text, deadline))

    def _explain_renewal(
        self, lease: int, life: Sequence[Moment], start: Moment
    ) -> Iterator[Entry]:
        """Yield why no client renewed a lease when it expired, or now. Its countdown began at
        `start`.
        """
        alive = [moment for moment in life if lease in moment.leases]
        state = alive[-1].leases[lease]
        if interval := self._settings.describe_first_interval(start, alive[-1]):
            yield Entry(start.time_us, interval)
        if state.renewal == "renewed":
            return
        # The moment at which the last client has stopped, or else at which this state has begun.
        renewals = [moment.leases[lease].renewal for moment in alive]
        if "renewed" in renewals:
            stop = alive[len(alive) - renewals[::-1].index("renewed")]._replace(lease=lease)
            entry = self.describe(stop)
            if _is_giving_up(stop):
                patience = self._settings.describe_patience(stop, alive)
                entry = entry._replace(text=sentences(entry.text, patience))
            yield entry
        elif start.kind == "keep_alive" and not self._run.where("keep_alive_sent", lease=lease):
            yield Entry(start.time_us, say(*SINGLE_RENEWAL, n=lease))
        else:
            since_us = alive[renewals.index(state.renewal)].time_us
            yield Entry(since_us, say("{s}.", "{s}。", s=explain_missing_renewal(state)))

    def _list_obstacles(self, member: str, moment: Moment) -> list[Entry]:
        servers = self._servers
        step = self._run[moment.step]
        steps = list(list_steps(servers.outages.find_before_commit(member, step)))
        steps += servers.elections.list_slowdowns(
            moment.former or member, step.time_us, step.time_us
        )
        return servers.describe_steps(steps)


def _is_giving_up(moment: Moment) -> bool:
    return moment.kind == "renewal_ends" and "gave_up" in moment.detail


def _list_facts(lease: int, life: Sequence[Moment]) -> Iterator[Fact]:
    if not life:
        yield state_fact("has not been granted", "尚未发放")
        return
    last = life[-1]
    state = last.leases.get(lease) or last.before[lease]
    if last.is_expiry:
        yield state_fact("expired and gone", "已到期，不再存在")
    elif last.kind == "lease_revoke" and lease not in last.leases:
        yield state_fact("revoked and gone", "已撤销，不再存在")
    elif lease not in last.leases:
        yield state_fact("gone", "不再存在")
    elif last.paused_leader:
        yield state_fact(
            "cannot be renewed or revoked while the leader {n} is paused",
            "领导者 {n} 暂停期间无法续约或撤销",
            n=last.paused_leader,
        )
    elif state.expiry_us is None:
        yield state_fact(
            "on hold, because no leader counts it down", "暂停计时，因为没有领导者为它倒计时"
        )
    elif state.has_expired:
        yield state_fact("expired, but its revocation is not committed", "已到期，但撤销尚未提交")
    else:
        yield state_fact("{t} left", "还剩 {t}", t=duration(state.expiry_us - last.time_us))
    yield state_fact("TTL {t} s", "TTL 为 {t} 秒", t=state.ttl_s)
    if lease in last.leases:
        yield Fact(key_count(len(state.keys)))
        # Whether the KeepAlives arrive is a matter for the causes.
        sending = state_fact("{n} sends KeepAlives", "{n} 在发送 KeepAlive", n=state.client)
        yield sending if state.renewal == "renewed" else RENEWALS[state.renewal]
