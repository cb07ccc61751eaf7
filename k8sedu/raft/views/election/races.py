"""The elections of a run: who stands in which term, and which votes each candidate has counted.

A frame has a candidate's votes only while it is a candidate. A picture also shows the votes of a
winner and of a lost term, so they are collected here, event by event.

Left out: votes that reach a candidate after it has won or given up. It does not count them.
"""

from typing import NamedTuple

from k8sedu.raft.frames import GroupFrame, NodeFrame, frame_of
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.moment import NO_PAST, Moment, Past, reaches_quorum
from k8sedu.trace import Step

CANDIDATES = ("candidate", "pre_candidate")
CANDIDACY_KINDS = frozenset({"become_candidate", "become_pre_candidate"})
"""The kinds of steps in which a server asks for votes."""
VOTE_MESSAGES = frozenset({"request_vote", "request_vote_reply", "pre_vote", "pre_vote_reply"})
TERMS_KEPT = 2


class Race(NamedTuple):
    """One candidate's attempt to win one term, or its PreVote for that term."""

    term: int
    candidate: str
    is_pre: bool
    voters: tuple[str, ...]
    outgoing: tuple[str, ...]
    granted: tuple[str, ...] = ()
    """The votes that the candidate has counted, in the order of their arrival."""
    refused: tuple[tuple[str, str], ...] = ()
    """The servers that have refused their vote, each with the reason."""
    is_won: bool = False
    can_win: bool = True
    """Whether the candidate could reach a quorum when it asked."""
    cast: tuple[str, ...] = ()
    """The other servers that have granted their vote in time, whether it has arrived or not."""

    @property
    def has_cast_majority(self) -> bool:
        """Whether the votes that were cast would be enough, if they all arrived."""
        supporters = {self.candidate, *self.cast}
        voter_sets = filter(None, (self.voters, self.outgoing))
        return all(2 * len(supporters.intersection(voters)) > len(voters) for voters in voter_sets)

    def is_open(self, frame: GroupFrame) -> bool:
        """Return whether the candidate is running and still waits for these votes."""
        node = frame["nodes"][self.candidate]
        # A pre-candidate asks about the next term without entering it.
        role, term = ("pre_candidate", self.term - 1) if self.is_pre else ("candidate", self.term)
        return (node["status"], node["role"], node["term"]) == ("up", role, term)


type Races = tuple[Race, ...]


def update_races(races: Races, event: Event, past: Past = NO_PAST) -> Races:
    """Return the races after an event; the same object if the event changes none."""
    frame = frame_of(event.last)
    for step in event.steps:
        if step.kind in ("become_candidate", "become_pre_candidate"):
            races = _add_race(races, step, frame["nodes"][step.actor], past)
        elif step.kind in ("grant_vote", "refuse_vote", "ignore_vote"):
            races = _record_answer(races, step, event)
        elif step.kind == "become_leader":
            races = _record_win(races, step, event)
    node = frame["nodes"].get(event.last.actor)
    race = find_latest_race(races, event.last.actor)
    if node is not None and race is not None and race.is_open(frame):
        votes = _list_granted_votes(node)
        if votes != race.granted:
            return _replace_race(races, race, race._replace(granted=votes))
    return races


def read_open_races(frame: GroupFrame) -> Races:
    """Return the races of the current candidates, which is all that a single frame knows."""
    return tuple(
        _read_race(name, node)
        for name, node in frame["nodes"].items()
        if node["role"] in CANDIDATES and node["status"] == "up"
    )


def _read_race(candidate: str, node: NodeFrame) -> Race:
    is_pre = node["role"] == "pre_candidate"
    term = node["term"] + 1 if is_pre else node["term"]  # a PreVote is about the next term
    granted = _list_granted_votes(node)
    return Race(term, candidate, is_pre, node["voters"], node["outgoing"], granted)


def _list_granted_votes(node: NodeFrame) -> tuple[str, ...]:
    return tuple(voter for voter, is_granted in node["votes"].items() if is_granted)


def find_latest_race(races: Races, candidate: str) -> Race | None:
    """Return the newest race of a candidate."""
    return next((race for race in reversed(races) if race.candidate == candidate), None)


def group_by_term(races: Races) -> list[Races]:
    """Return the races of each term, oldest term first. The PreVotes of a term come separately."""
    # False sorts first, so a term's PreVotes precede its real election.
    rounds = sorted({(race.term, not race.is_pre) for race in races})
    return [tuple(race for race in races if (race.term, not race.is_pre) == key) for key in rounds]


def rivals(races: Races) -> Races:
    """Return the newest race and those that compete with it."""
    newest = races[-1]
    return tuple(race for race in races if (race.term, race.is_pre) == (newest.term, newest.is_pre))


def is_split(races: Races) -> bool:
    """Return whether rivals have taken the votes of one term from each other. Without a reachable
    quorum, or without any answer, even a single candidate would have lost. Nor is a vote split if
    a majority has voted for one candidate, and only the replies are missing.
    """
    contenders = [race for race in races if race.can_win and not race.is_pre]
    has_answers = any(race.refused or race.cast for race in contenders)
    has_favorite = any(race.is_won or race.has_cast_majority for race in races)
    return has_answers and len(contenders) > 1 and not has_favorite


def are_votes_pending(frame: GroupFrame) -> bool:
    """Return whether a vote can still arrive: a message is on its way, or waits for a disk."""
    nodes = frame["nodes"]
    is_in_flight = any(
        message["kind"] in VOTE_MESSAGES
        and not message["lost"]
        and nodes[message["receiver"]]["status"] != "stopped"
        for message in frame["messages"].values()
    )
    return is_in_flight or any(node["disk_busy_until_us"] is not None for node in nodes.values())


def _add_race(races: Races, step: Step, node: NodeFrame, past: Past = NO_PAST) -> Races:
    is_pre = step.kind == "become_pre_candidate"
    term = step.detail.get("term", node["term"])
    can_win = reaches_quorum(frame_of(step), step.actor, past)
    race = Race(
        term,
        candidate=step.actor,
        is_pre=is_pre,
        voters=node["voters"],
        outgoing=node["outgoing"],
        can_win=can_win,
    )
    # A PreVote is only a question, so the candidate's next attempt replaces it.
    other_races = [
        old for old in races if old.candidate != step.actor or not (old.is_pre or old.term == term)
    ]
    terms = sorted({old.term for old in (*other_races, race)})[-TERMS_KEPT:]
    return (*(old for old in other_races if old.term in terms), race)


def _record_answer(races: Races, step: Step, event: Event) -> Races:
    race = find_latest_race(races, step.detail.get("to", ""))
    if race is None or not race.is_open(frame_of(event.last)) or step.actor in race.granted:
        return races
    # On a slow network, the request may belong to an earlier attempt of the same candidate.
    arrival = event.steps[0]
    request = arrival.kind == "receive_pre_vote", arrival.detail.get("term", race.term)
    if arrival.kind.startswith("receive_") and request != (race.is_pre, race.term):
        return races
    if step.kind == "grant_vote":
        return _replace_race(races, race, race._replace(cast=(*race.cast, step.actor)))
    # If an ignored request has no reason in the trace, the voter still hears its leader.
    reasons = dict(race.refused) | {step.actor: step.detail.get("why", "has a leader")}
    return _replace_race(races, race, race._replace(refused=tuple(reasons.items())))


def _record_win(races: Races, step: Step, event: Event) -> Races:
    """Add the deciding vote, which no frame has: a leader forgets its votes."""
    race = find_latest_race(races, step.actor)
    if race is None or race.is_pre or race.term != step.detail.get("term", race.term):
        # A candidate can win a term that is too old to be kept, on its own side of a partition.
        old = Moment.of(step, event.before, event.last.frame).old
        races = _add_race(races, step, old)
        earlier_votes = _list_granted_votes(old)
        races = _replace_race(races, races[-1], races[-1]._replace(granted=earlier_votes))
        race = races[-1]
    replies = (reply for reply in event.steps if reply.kind == "receive_request_vote_reply")
    # A sole voter wins without any reply.
    deciding_voter = next((reply.detail.get("sender") for reply in replies), None) or step.actor
    granted = tuple(dict.fromkeys((*race.granted, deciding_voter)))
    return _replace_race(races, race, race._replace(granted=granted, is_won=True))


def _replace_race(races: Races, old: Race, new: Race) -> Races:
    return tuple(new if race is old else race for race in races)
