"""The settings of a run that can decide the fate of a lease, and the lines that change them."""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from k8sedu.etcd.parameters import FIRST_ANSWER_S, KEEP_ALIVE_RETRY_MS, Parameters
from k8sedu.etcd.views.explain.obstacles import describe_lossy_start
from k8sedu.etcd.views.lease.moments import SECOND_US, LeaseState, Moment
from k8sedu.etcd.views.participants import is_quorum_lost
from k8sedu.language import Words, duration, say, sentences
from k8sedu.raft.views.explain.outages import list_steps
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Step, Trace

KEEP_ALIVES_PER_TTL = 3
MESSAGES_PER_RENEWAL = 3
"""To a member, from there to the leader, and back to the client."""


class LeaseSettings:
    """The settings of a run that ends at the moment of a question."""

    def __init__(self, servers: Servers, run: Trace) -> None:
        self._servers = servers
        self._run = run
        self._settings = Parameters.thaw(run.parameters)

    def describe_first_interval(self, start: Moment, last: Moment) -> Words | None:
        """Say if a client waits longer after its first KeepAlive than the lease lasts."""
        state = start.leases[start.lease] if start.kind == "keep_alive" else None
        assumed_s = self._settings.clients.ttl_s
        interval_us = round(assumed_s * SECOND_US / KEEP_ALIVES_PER_TTL)
        if state is None or state.renewal != "renewed" or interval_us < state.ttl_s * SECOND_US:
            return None
        sends = self._run.where("keep_alive_sent", lease=state.lease)
        if sum(step.index <= last.step for step in sends) != 1:
            return None
        return say(
            "The interval after {c}’s first KeepAlive is {t}, a third of Clients(ttl_s={s}), but"
            " the TTL of lease {n} is only {ttl} s.",
            "{c} 第一次 KeepAlive 之后的间隔是 {t}，即 Clients(ttl_s={s}) 的三分之一，但租约 {n} 的"
            " TTL 只有 {ttl} 秒。",
            c=state.client,
            t=duration(interval_us),
            s=assumed_s,
            n=state.lease,
            ttl=state.ttl_s,
        )

    def describe_patience(self, giving_up: Moment, alive: Sequence[Moment]) -> Words:
        """Say how long a client waits for a confirmation, and how much of that an election took."""
        ttl_s = giving_up.leases[giving_up.lease].ttl_s
        rule = say(
            "Unless renews_forever is on, a client waits {first} s for its first confirmation, and"
            " one TTL ({ttl} s) for each later one.",
            "除非开启 renews_forever，客户端对第一次确认最多等 {first} 秒，之后每次最多等一个"
            " TTL（{ttl} 秒）。",
            first=FIRST_ANSWER_S,
            ttl=ttl_s,
        )
        gap_us = _measure_election_us(giving_up, alive)
        config = self._settings.config
        # A longer gap is not one election, so it has another cause.
        if not 0 < gap_us <= config.election_ticks_max * self._settings.tick_us:
            return rule
        election = say(
            "etcd has had no leader for {t} of the last {ttl} s, and election_timeout_ms is"
            " {low:g} to {high:g}.",
            "最近 {ttl} 秒中，etcd 有 {t}没有领导者，而 election_timeout_ms 是 {low:g} 到 {high:g}。",
            t=duration(gap_us),
            ttl=ttl_s,
            low=config.election_ticks_min * self._settings.tick_us / 1000,
            high=config.election_ticks_max * self._settings.tick_us / 1000,
        )
        return sentences(rule, election)

    def list_network_faults(self, moment: Moment, state: LeaseState) -> list[Step]:
        """Return the cuts and losses on the way of a client's KeepAlives in the last TTL."""
        client = moment.actor
        start_us = moment.time_us - state.ttl_s * SECOND_US
        faults: list[Step] = []
        for send in self._run.where("keep_alive_sent", lease=state.lease):
            if send.actor == client and start_us <= send.time_us <= moment.time_us:
                links = [(client, send.detail["to"]), (send.detail["to"], client)]
                faults += list_steps(
                    self._servers.outages.find_at(links, send.time_us, send.time_us)
                )
        changes = [
            step
            for step in self._servers.question.list_steps("network")
            if "loss" in step.detail and step.time_us <= moment.time_us
        ]
        # Of the changes before that time, only the last one counts.
        earlier = [step for step in changes if step.time_us < start_us]
        return faults + [
            step for step in changes[max(len(earlier) - 1, 0) :] if step.detail["loss"]
        ]

    def describe_network(self) -> Iterator[Entry]:
        """Yield the settings with which KeepAlives can fail although nothing is broken."""
        network = self._settings.network
        if network.loss:
            yield describe_lossy_start(network.loss)
        _, max_delay_us = network.delay_us()
        if MESSAGES_PER_RENEWAL * max_delay_us > KEEP_ALIVE_RETRY_MS * 1000:
            text = say(
                "A message takes up to {t} (delay_ms), and a renewal needs two or three messages.",
                "一条消息最多需要 {t}（delay_ms），而一次续约需要两到三条消息。",
                t=duration(max_delay_us),
            )
            yield Entry(0, text)

    def list_drifts(self, lease: int, life: Sequence[Moment]) -> list[Step]:
        """Return the line that has changed the speed of the clock that lets a lease run out."""
        last = next(moment for moment in reversed(life) if lease in moment.leases)
        if last.leases[lease].renewal == "renewed" and not last.leases[lease].has_expired:
            return []
        drifts = self._servers.question.list_steps("clock_drift")
        own = [step for step in drifts if step.actor == last.leader and step.index <= last.step]
        return [step for step in own[-1:] if step.detail["ppm"]]


def _measure_election_us(giving_up: Moment, alive: Sequence[Moment]) -> int:
    """Return for how long of the last TTL etcd has had no leader, although it could elect one."""
    start_us = giving_up.time_us - giving_up.leases[giving_up.lease].ttl_s * SECOND_US
    gap_us = 0
    for moment, following in pairwise(alive):
        length_us = min(following.time_us, giving_up.time_us) - max(moment.time_us, start_us)
        if length_us > 0 and not moment.leader:
            if is_quorum_lost(moment.frame):
                return 0
            gap_us += length_us
    return gap_us
