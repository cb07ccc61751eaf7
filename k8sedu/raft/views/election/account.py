"""What has happened up to a step, as far as the picture needs it: the votes, the last leader, and
the latest news.

An account follows from the one before it and one event. So a lab continues its picture from the
account at the fork, and never reads the run from the beginning.

A *race* is one candidate's attempt to win one term. The *news* is the last event worth a headline.
The *silence* lasts from the loss of a leader to the next candidacy.
"""

from typing import NamedTuple

from k8sedu.language import Words, say
from k8sedu.raft.frames import GroupFrame, NodeFrame, frame_of
from k8sedu.raft.views.election import headlines
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.partitions import sides_of
from k8sedu.raft.views.election.races import Races, are_votes_pending, group_by_term, update_races
from k8sedu.raft.views.moment import NO_PAST, UNKNOWN_SERVER, Past, configuration
from k8sedu.sim.network import Sides
from k8sedu.trace import Frozen, Step

HEARTBEATS = frozenset({"heartbeat_timeout", "receive_heartbeat", "receive_heartbeat_reply"})
REPLICATION = HEARTBEATS | {"receive_append_entries", "receive_append_entries_reply", "commit"}
"""The kinds of steps with which a leader keeps its followers up to date."""
LEADER_CONTACT_KINDS = frozenset(
    {"receive_heartbeat", "receive_append_entries", "receive_install_snapshot"}
)
"""The kinds of steps in which a follower hears a leader."""
VOTING_RULES = frozenset(
    {
        "vote_persistence",
        "term_persistence",
        "one_vote_per_term",
        "majority_size",
        "randomized_timeouts",
        "selective_timer_restart",
    }
)
"""The rules whose absence one can understand without the logs."""


class Account(NamedTuple):
    """The summary of a run up to one event."""

    races: Races = ()
    is_settled: bool = False
    """Whether no more votes are on their way."""
    shows_votes: bool = False
    """Whether the ring has the arrows of the newest election, until its winner's heartbeats."""
    group: NodeFrame = UNKNOWN_SERVER
    """The server whose membership configuration is current."""
    led: tuple[int, str] = (0, "")
    """The term and the name of the last leader that was elected."""
    reigns: Frozen = Frozen()
    """The last term that each former leader has led."""
    silent_since_us: int | None = None
    """When the leader crashed, while no follower has noticed it."""
    has_logs: bool = False
    sides: Sides = ()
    """The sides of the last partition, which may have ended."""
    back: tuple[str, ...] = ()
    """The servers whose restart is the latest news."""
    news: Words = Words("", "")
    headline: Words = Words("", "")
    newsmaker: str = ""
    """The server that the latest news is about, if any."""
    network: Frozen = Frozen()
    """The settings of the network that the script has changed, such as `loss`."""

    def after(self, event: Event, past: Past = NO_PAST) -> Account:
        """Return the account after the next event; the same object if nothing changes."""
        # Most events are plain replication, which changes no role and so needs little work.
        if event.before is not None and all(step.kind in REPLICATION for step in event.steps):
            return self._apply_replication(event, past)
        frame = frame_of(event.last)
        kinds = event.kinds
        _, last_leader = self.led
        if event.steps[0].kind == "start" and not last_leader and headlines.leaders(frame):
            return self._add_initial_leaders(frame).after(event, past)
        races = update_races(self.races, event, past)
        starts_election = "become_candidate" in kinds or "become_pre_candidate" in kinds
        is_settled = bool(races) and not starts_election and not are_votes_pending(frame)
        group = configuration(frame)
        sides = self._update_sides(event)
        ends_vote_display = "crash" in kinds or ("restart" in kinds and group["role"] == "leader")
        shows_votes = starts_election or (self.shows_votes and not ends_vote_display)
        has_logs = self.has_logs or has_entries(event, past)
        news, restarted = self._update_news(event, races)
        newsmaker = self.newsmaker if news is self.news else event.last.actor
        account = self._record_winner(event)._replace(
            races=races,
            is_settled=is_settled,
            shows_votes=shows_votes,
            group=group,
            silent_since_us=self._update_silence_start(event),
            has_logs=has_logs,
            sides=sides,
            back=restarted,
            network=self._update_network(event),
            news=news,
            newsmaker=newsmaker,
        )
        return account._add_headline(frame, past, is_violation="violation" in kinds)

    def _record_winner(self, event: Event) -> Account:
        win = next((step for step in event.steps if step.kind == "become_leader"), None)
        if win is None:
            return self
        term = win.detail["term"]
        led_terms = Frozen([*self.reigns.items(), (win.actor, term)])
        return self._replace(led=max(self.led, (term, win.actor)), reigns=led_terms)

    def _add_initial_leaders(self, frame: GroupFrame) -> Account:
        """Return the account of a run that starts from a situation with a leader."""
        led_terms = [(name, frame["nodes"][name]["term"]) for name in headlines.leaders(frame)]
        name, term = led_terms[-1]
        news = say("{n} leads term {t}", "{n} 是任期 {t} 的领导者", n=name, t=term)
        return self._replace(led=(term, name), reigns=Frozen(led_terms), news=news)

    def _update_network(self, event: Event) -> Frozen:
        step = event.steps[0]
        return Frozen({**self.network, **step.detail}) if step.kind == "network" else self.network

    def _update_sides(self, event: Event) -> Sides:
        frame = frame_of(event.last)
        if event.before is not None and event.before["blocked"] == frame["blocked"]:
            return self.sides
        sides = sides_of(frame)
        return sides if len(sides) > 1 else self.sides

    def _update_news(self, event: Event, races: Races) -> tuple[Words, tuple[str, ...]]:
        """Return the latest news, and the servers that it says are back."""
        if event.steps[0].kind == "restart":
            restarted = tuple(sorted({*self.back, event.last.actor}))
            return headlines.describe_restarts(restarted), restarted
        news = headlines.find_news(event, races)
        return (news, ()) if news else (self.news, self.back)

    def _apply_replication(self, event: Event, past: Past) -> Account:
        """Hide the votes at their winner's first heartbeat, and make a commit the latest news."""
        account = self
        is_heartbeat = self.shows_votes and event.steps[0].kind == "heartbeat_timeout"
        if is_heartbeat and any(race.is_won for race in group_by_term(self.races)[-1]):
            account = self._replace(shows_votes=False)
        if event.last.kind == "commit" and (news := headlines.find_news(event, self.races)):
            return account._replace(news=news, back=())._add_headline(frame_of(event.last), past)
        return account

    def _add_headline(
        self, frame: GroupFrame, past: Past, *, is_violation: bool = False
    ) -> Account:
        if is_violation:
            return self._replace(headline=self.news)
        facts = headlines.HeadlineFacts(
            self.races, self.is_settled, self.group, self.led, self.news
        )
        return self._replace(headline=headlines.choose_headline(facts, frame, past))

    def _update_silence_start(self, event: Event) -> int | None:
        if any(map(ends_silence, event.steps)):
            return None
        return event.last.time_us if starts_silence(event) else self.silent_since_us


def starts_silence(event: Event) -> bool:
    """Return whether the only running leader crashes or is paused in this event."""
    step = event.steps[0]
    if step.kind not in ("crash", "pause") or event.before is None:
        return False
    return headlines.leaders(event.before) == [step.actor]


def ends_silence(step: Step) -> bool:
    """Return whether a server asks for votes in this step, or a paused leader is back."""
    if step.kind == "resume":
        return step.actor in headlines.leaders(frame_of(step))
    return step.kind in ("become_candidate", "become_pre_candidate")


def has_entries(event: Event, past: Past) -> bool:
    """Return whether the logs are worth showing after an event. A new leader's empty entry alone is
    no reason, unless the run breaks a rule about logs.
    """
    nodes = frame_of(event.last)["nodes"]
    if event.before is None:
        return any(node["log"] or node["snapshot_index"] for node in nodes.values())
    node = nodes.get(event.last.actor)
    if node is None or not node["log"]:
        return False
    is_about_logs = past.has_mistakes or not VOTING_RULES.issuperset(past.off)
    _, _, last_kind, _ = node["log"][-1]
    return is_about_logs or last_kind != "no_op"
