"""The settings of a Raft server: its timeouts, and which of etcd's additional safeguards are on.

All times are in ticks, the core's only unit of time. The driver decides how long a tick is: one
millisecond in lessons, 100 ms in etcd, one microsecond in the experiments of the papers.

Source: raft.pdf §5.2, §9.3 (150-300 ms, heartbeats at half the smallest timeout); etcd
embed/config.go and etcd-io/raft Config (`ElectionTick`, `PreVote`, `CheckQuorum`).
"""

from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.loading.settings_classes import settings_class
from k8sedu.releases import ETCD


class ConfigError(K8sEduError, ValueError):
    """The configuration is not valid."""


@settings_class
class Config(NamedTuple):
    """Timers and switches; the defaults are the paper's timers, without etcd's additions.

    Attributes:
        election_ticks_min: Shortest election timeout; also the interval of CheckQuorum and the
            duration of the leader's lease.
        election_ticks_max: Election timeouts are drawn from [min, max), so that servers rarely time
            out together; min = max means no randomness.
        heartbeat_ticks: Interval of the leader's heartbeats.
        pre_vote: Before incrementing the term, check whether the election could be won. A server
            that received a message from a leader within the shortest election timeout refuses
            (thesis §9.6).
        check_quorum: A leader steps down if no majority responds within an election timeout (thesis
            §6.2). Includes `leader_stickiness`.
        restart_timer_on_new_term: False, as in the paper: only a leader's message or a granted vote
            restarts the timer. True, as in etcd: a higher term also restarts it.
        entries_per_append_max: Maximum number of log entries in one append_entries message.
        appends_inflight_max: Maximum number of unanswered append_entries messages per follower.
        leader_stickiness: A server ignores vote requests if it received a message from a leader
            within the shortest election timeout. So a removed server that does not know about its
            removal cannot replace the leader (thesis §4.2.3).
        pre_vote_despite_leader: Grant a pre-vote even if there is a leader, as etcd's Raft library
            does without CheckQuorum.
        changes_when_written: Use a new membership as soon as its entry is in the log, as in the
            paper. False, as in etcd: when the entry is applied.
        change_before_own_entry: Let a new leader change the membership before an entry of its own
            term is committed, as the thesis did until its correction in 2015. With
            `changes_when_written`, committed entries can be lost.
        lease_reads: A leader answers reads immediately if a majority has confirmed a heartbeat that
            it sent within the last election timeout. This saves a round trip, but a slow clock can
            make the values stale (thesis §6.4.1). Needs `check_quorum` or `leader_stickiness`.
        etcd_rules: Follow four rules of etcd's Raft library. A server ignores a vote request from
            an older term. Only a follower obeys TimeoutNow. A transfer restarts the CheckQuorum
            interval. A transfer to the leader itself cancels a pending transfer.

    >>> Config().election_ticks_min, Config.etcd().election_ticks_max
    (150, 20)
    """

    election_ticks_min: int = 150
    election_ticks_max: int = 300
    heartbeat_ticks: int = 75
    pre_vote: bool = False
    check_quorum: bool = False
    restart_timer_on_new_term: bool = False
    entries_per_append_max: int = 64
    appends_inflight_max: int = 256
    leader_stickiness: bool = False
    pre_vote_despite_leader: bool = False
    changes_when_written: bool = False
    change_before_own_entry: bool = False
    lease_reads: bool = False
    etcd_rules: bool = False

    @classmethod
    def etcd(cls, *, release: str | None = None) -> Config:
        """Return etcd's settings: ticks of 100 ms, PreVote since 3.5, CheckQuorum always, timeouts
        of 10 to 19 ticks, and the rules of its Raft library.

        >>> Config.etcd(release="3.4").pre_vote
        False
        """
        series = ".".join(str(release or ETCD).split(".")[:2])
        return ETCD_CONFIG._replace(pre_vote=series not in ("3.2", "3.3", "3.4"))

    def checked(self) -> Config:
        """Return this configuration if it is valid.

        Raises:
            ConfigError: a time is not positive, a maximum is below its minimum, or heartbeats are
                not more frequent than election timeouts.
        """
        for name in (
            "election_ticks_min",
            "heartbeat_ticks",
            "entries_per_append_max",
            "appends_inflight_max",
        ):
            if getattr(self, name) < 1:
                raise ConfigError(f"{name} is {getattr(self, name)}, expected at least 1.")
        if self.election_ticks_max < self.election_ticks_min:
            raise ConfigError(
                f"election_ticks_max is {self.election_ticks_max}, expected at least"
                f" election_ticks_min = {self.election_ticks_min}."
            )
        if self.lease_reads and not (self.check_quorum or self.leader_stickiness):
            raise ConfigError(
                "lease_reads requires check_quorum or leader_stickiness; otherwise the other"
                " servers could elect a new leader before the lease ends."
            )
        # A timeout of one tick is exempt, because no heartbeat interval can be shorter.
        if self.heartbeat_ticks >= self.election_ticks_min and self.election_ticks_min > 1:
            raise ConfigError(
                f"heartbeat_ticks is {self.heartbeat_ticks}, expected less than election_ticks_min"
                f" = {self.election_ticks_min}, or followers would start elections against a"
                " healthy leader."
            )
        return self


ETCD_CONFIG = Config(
    election_ticks_min=10,
    election_ticks_max=20,
    heartbeat_ticks=1,
    pre_vote=True,
    check_quorum=True,
    restart_timer_on_new_term=True,
    appends_inflight_max=512,
    etcd_rules=True,
)
"""The settings of a current etcd."""
