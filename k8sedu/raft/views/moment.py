"""One step of a run with the states before and after it, from which captions take their facts.

Events such as `grant_vote` contain little detail, because the core does not know what a caption
needs. The rest is in the frames: the message that has just arrived, the log before and after. So
every step of every saved trace can have a caption.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache, wraps
from itertools import pairwise
from typing import Any, Final, NamedTuple, cast

from k8sedu.language import Words, inflect, say
from k8sedu.raft.algorithm.messages import Message, read_line
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.algorithm.rules import RULES
from k8sedu.raft.frames import GroupFrame, MessageFrame, NodeFrame, frame_of
from k8sedu.raft.views.arrivals import Arrivals
from k8sedu.raft.views.words import label_values
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.trace import Frozen, Step, Trace

# The positions in a log row. A loaded trace has plain tuples, whose fields have no names.
ROW_TERM: Final = 0
ROW_INDEX: Final = 1
ROW_KIND: Final = 2
ROW_DATA: Final = 3

REACH_CHANGES = ("crash", "restart", "pause", "resume", "partition", "heal")
"""The kinds of steps that change which servers can exchange messages."""

NO_SNAPSHOTS: Mapping[int, str] = {}

UNKNOWN_SERVER = cast(
    "NodeFrame",
    Frozen(
        id="",
        status="stopped",
        role="follower",
        learner=False,
        term=0,
        voted_for=None,
        leader=None,
        log=(),
        snapshot_index=0,
        snapshot_term=0,
        commit_index=0,
        last_applied=0,
        votes=Frozen(),
        next_index=Frozen(),
        match_index=Frozen(),
        progress=Frozen(),
        voters=(),
        outgoing=(),
        learners=(),
        timer_due_us=None,
        timer_total_us=0,
        heartbeat_due_us=None,
        machine=Frozen(),
        disk_busy_until_us=None,
    ),
)
"""The placeholder for unknown servers in captions."""


class Vote(NamedTuple):
    """One vote, and the index of the step in which it was given."""

    step: int
    term: int
    voter: str
    candidate: str


class Past(NamedTuple):
    """The facts about the whole run that a caption needs: the rules that are switched off, and the
    votes that a server may have forgotten.
    """

    off: tuple[str, ...] = ()
    votes: tuple[Vote, ...] = ()
    has_mistakes: bool = False
    """Whether a student's function gave a wrong answer."""
    has_clock: bool = True
    """Whether the length of a timeout is known. In a schedule of actions, it is only nominal."""
    values: Labels = NO_LABELS
    """The label of each command in the logs."""
    unsettled: frozenset[int] = frozenset()
    """The steps that change who reaches whom, and that another such step follows at the same time,
    as in `crash n1 n2 n3`. The state after them lasts no time, so no caption describes it.
    """
    lossy_crashes: frozenset[int] = frozenset()
    """The crashes in which a disk loses writes that it has confirmed."""
    unsafe_disks: frozenset[int] = frozenset()
    """The steps after which a disk confirms writes before it has stored them."""
    forced_restarts: frozenset[tuple[int, str]] = frozenset()
    """The time and the server of each `force_new_cluster`."""
    inexact_timers: frozenset[str] = frozenset()
    """The servers whose timers do not measure true time, as with a drifting clock."""
    arrivals: Arrivals | None = None
    snapshots: Mapping[int, str] = NO_SNAPSHOTS
    """The last index of each snapshot → the values in it, as text."""
    memories: tuple[tuple[int, NodeFrame], ...] = ()
    """If a rule is off: the index of each crash, and the state of its server just before."""

    @classmethod
    def of(cls, trace: Trace) -> Past:
        """Read these facts from a run."""
        rules_off = tuple(trace.parameters.get("rules_off", ()))
        has_mistakes = bool(trace.where("mistake"))
        has_clock = "schedule" not in trace.parameters
        lossy_crashes = frozenset(step.index - 1 for step in trace.where("writes_lost"))
        return cls(
            rules_off,
            tuple(_collect_votes(trace)) if rules_off or lossy_crashes else (),
            has_mistakes,
            has_clock,
            _label_entries(trace),
            _find_unsettled_steps(trace),
            lossy_crashes,
            unsafe_disks=frozenset(
                step.index for step in trace.where("unsafe_disk") if step.detail.get("writes")
            ),
            forced_restarts=frozenset(
                (step.time_us, step.actor) for step in trace.where("force_new_cluster")
            ),
            inexact_timers=frozenset(step.actor for step in trace.where("clock_drift")),
            arrivals=Arrivals(trace) if has_clock and trace[0].frame is not None else None,
            snapshots=_read_snapshots(trace),
            memories=tuple(_collect_memories(trace)) if rules_off else (),
        )

    def vote_of(self, voter: str, term: int, before: int) -> str | None:
        """Return the candidate for whom a server first voted in a term, up to a step."""
        return next(
            (
                vote.candidate
                for vote in self.votes
                if (vote.voter, vote.term) == (voter, term) and vote.step < before
            ),
            None,
        )

    def quorum(self, size: int) -> int:
        """Return how many votes are enough in this run, for a group with this number of voters."""
        return max(size // 2, 1) if "majority_size" in self.off else majority(size)

    def name_quorum(self) -> Words:
        """Return the word for enough voters in this run."""
        if "majority_size" in self.off:
            return Words("a quorum", "法定人数的服务器")
        return Words("a majority", "多数派")

    @property
    def loses_entries(self) -> bool:
        """Whether a committed entry can be lost in this run."""
        if self.has_mistakes or self.lossy_crashes or self.forced_restarts:
            return True
        return any(
            invariant in RULES[rule].breaks
            for rule in self.off
            for invariant in ("leader_completeness", "state_machine_safety")
        )


NO_PAST = Past()
"""The default, for a run in which all rules are on, or a step whose run is unknown."""


def _label_entries(trace: Trace) -> Labels:
    if trace[0].frame is None:
        return NO_LABELS
    nodes = frame_of(trace[0])["nodes"]
    rows = [row for node in nodes.values() for row in node["log"]]
    requests = (*trace.where("client_request"), *trace.where("receive_client_request"))
    # etcd also writes by itself, and forwards requests to its leader.
    for step in requests if trace.system == "raft" else trace:
        if step.actor in nodes:
            rows += frame_of(step)["nodes"][step.actor]["log"][-8:]
    return label_values((data for _, _, kind, data in rows if kind == "normal"), len(nodes))


def _read_snapshots(trace: Trace) -> Mapping[int, str]:
    # In etcd, a snapshot is a database, and the log keeps entries that it covers.
    steps = trace.where("snapshot") if trace.system == "raft" else ()
    nodes = (frame_of(step)["nodes"][step.actor] for step in steps if step.frame is not None)
    return {
        node["snapshot_index"]: ", ".join(
            f"{key}={value}" for key, value in node["machine"].items()
        )
        for node in nodes
    }


def _find_unsettled_steps(trace: Trace) -> frozenset[int]:
    steps = sorted(step for kind in REACH_CHANGES for step in trace.where(kind))
    return frozenset(
        step.index for step, next_step in pairwise(steps) if step.time_us == next_step.time_us
    )


def _collect_memories(trace: Trace) -> Iterator[tuple[int, NodeFrame]]:
    for step in trace.where("crash"):
        if step.frame is not None:
            yield step.index, frame_of(trace[step.index - 1])["nodes"][step.actor]


def _collect_votes(trace: Trace) -> Iterator[Vote]:
    steps = (*trace.where("grant_vote"), *trace.where("become_candidate"))
    for step in sorted(steps, key=lambda step: step.index):
        if step.frame is not None and not step.detail.get("pre"):
            term = frame_of(step)["nodes"][step.actor]["term"]
            yield Vote(step.index, term, step.actor, step.detail.get("to", step.actor))


class Moment(NamedTuple):
    """A step, the frame before it, and the frame after it."""

    step: Step
    before: GroupFrame
    after: GroupFrame
    past: Past = NO_PAST

    @classmethod
    def of(
        cls,
        step: Step,
        previous: Frozen | GroupFrame | None,
        frame: Frozen | GroupFrame | None,
        past: Past = NO_PAST,
    ) -> Moment:
        """Create the moment of a step; without a frame, the state has not changed."""
        after = (
            frame
            or step.frame
            or previous
            or Frozen(nodes=Frozen(), messages=Frozen(), blocked=(), clients=Frozen())
        )
        return cls(step, cast("GroupFrame", previous or after), cast("GroupFrame", after), past)

    @property
    def actor(self) -> str:
        """The server or client that the step is about."""
        return self.step.actor

    @property
    def node(self) -> NodeFrame:
        """The actor's state after the step."""
        return self.server(self.actor)

    @property
    def old(self) -> NodeFrame:
        """The actor's state before the step."""
        return self.server(self.actor, before=True)

    @property
    def before_crash(self) -> NodeFrame:
        """The actor's memory before its last crash. A stopped server's frame has only its disk."""
        for index, node in reversed(self.past.memories):
            if index < self.step.index and node["id"] == self.actor:
                return cast("NodeFrame", node)
        return self.old

    @property
    def is_forced(self) -> bool:
        """Whether the step is a part of `force_new_cluster`."""
        return (self.step.time_us, self.actor) in self.past.forced_restarts

    @property
    def is_pre_vote(self) -> bool:
        """Whether the actor answers a PreVote."""
        return self.message is not None and self.message["kind"] == "pre_vote"

    @property
    def is_settled(self) -> bool:
        """Whether no further fault changes the group at the same time."""
        return self.step.index not in self.past.unsettled

    @property
    def has_true_timer(self) -> bool:
        """Whether the length of the actor's timer is a length of time in the run."""
        return self.past.has_clock and self.actor not in self.past.inexact_timers

    @property
    def is_outdated(self) -> bool:
        """Whether the message that the actor receives is from a term before its own."""
        term: int = self.get("term", 0)
        return 0 < term < self.old["term"]

    def list_sent(self, *kinds: str, to: str = "") -> list[MessageFrame]:
        """Return the messages of these kinds that leave the actor in this step."""
        return [
            message
            for key, message in self.after["messages"].items()
            if key not in self.before["messages"]
            and message["kind"] in kinds
            and message["sender"] == self.actor
            and to in ("", message["receiver"])
        ]

    def server(self, name: str | None, *, before: bool = False) -> NodeFrame:
        """Return a server's state; NOBODY for unknown names."""
        return (self.before if before else self.after)["nodes"].get(name or "", UNKNOWN_SERVER)

    def get(self, name: str, default: Any = None) -> Any:
        """Return a value from the step's detail."""
        return self.step.detail.get(name, default)

    @property
    def message(self) -> MessageFrame | None:
        """The message that this step is about: the one it names, or the one that the actor has just
        received.
        """
        if self.past.arrivals is not None:
            return self.past.arrivals.find_message(self.step)
        in_flight = self.before["messages"]
        number = self.get("message")
        if isinstance(number, int):
            key = str(number)
            message: MessageFrame | None = in_flight.get(key) or self.after["messages"].get(key)
            return message
        received = (
            flight
            for key, flight in in_flight.items()
            if flight["receiver"] == self.actor and key not in self.after["messages"]
        )
        return next(
            (
                flight
                for flight in received
                if self.get("to") in (None, flight["sender"], self.actor)
            ),
            None,
        )


class RuleCaptions(NamedTuple):
    """The captions of a step that shows a missing rule: in the film, and on a slide."""

    caption: Words
    short: Words


type Facts = dict[str, object]
"""Name of a placeholder in a caption → the value to insert."""


def attach_captions(
    caption: Words, short: Words
) -> Callable[[Callable[[Moment], Facts | None]], Callable[[Moment], RuleCaptions | None]]:
    """Turn a function that returns the facts of a step into one that returns its captions. `{n}` is
    the server or client that acts.
    """

    def decorate(
        find_facts: Callable[[Moment], Facts | None],
    ) -> Callable[[Moment], RuleCaptions | None]:
        @wraps(find_facts)
        def explain(moment: Moment) -> RuleCaptions | None:
            facts = find_facts(moment)
            if facts is None:
                return None
            facts = {"n": moment.actor, **facts}
            return RuleCaptions(say(*caption, **facts), say(*short, **facts))

        return explain

    return decorate


# -- facts in a frame -----------------------------------------------------------------------------


def last_entry(node: NodeFrame) -> tuple[int, int]:
    """Return the index and term of a server's last log entry; (0, 0) for an empty log."""
    if node["log"]:
        term, index, _, _ = node["log"][-1]
        return index, term
    return node["snapshot_index"], node["snapshot_term"]


def last_log_index(node: NodeFrame) -> int:
    """Return the index of a server's last log entry; 0 for an empty log."""
    return node["log"][-1][ROW_INDEX] if node["log"] else node["snapshot_index"]


def entry_at(node: NodeFrame, index: int) -> Any:
    """Return the log row at an index: (term, index, kind, data), or None if the log has no such
    row.
    """
    position = index - node["snapshot_index"] - 1
    return node["log"][position] if 0 <= position < len(node["log"]) else None


_read_line_cached = lru_cache(maxsize=256)(read_line)
"""The caption and the details of a message read the same text several times."""


def parse_message_frame(message: MessageFrame | None) -> Message:
    """Parse the text of a message in a frame. If there is no message, return an empty one."""
    return _read_line_cached(message["text"]) if message else Message("heartbeat", "", "")


def log_position(message: MessageFrame | None) -> tuple[int, int]:
    """Return the log position in a message: index and term."""
    return parse_message_frame(message).index, parse_message_frame(message).log_term


def sent_entries(message: MessageFrame | None) -> list[tuple[int, int]]:
    """Return the index and term of each entry in a message."""
    return [(entry.index, entry.term) for entry in parse_message_frame(message).entries]


def hint(message: MessageFrame | None) -> int:
    """Return the index from a rejection at which the logs may still agree."""
    return parse_message_frame(message).reject_hint


def context(message: MessageFrame | None) -> str:
    """Return the context of a message."""
    return parse_message_frame(message).context


# -- counting --------------------------------------------------------------------------------------


def quorums(node: NodeFrame) -> tuple[tuple[str, ...], ...]:
    """Return the sets of voters that each need a majority: one, or two in a joint configuration."""
    return (node["voters"], node["outgoing"]) if node["outgoing"] else (node["voters"],)


def is_voter(node: NodeFrame, name: str) -> bool:
    """Return whether this server's vote counts, according to `node`."""
    return name in node["voters"] or name in node["outgoing"]


def describe_vote_count(node: NodeFrame, granted: frozenset[str], past: Past = NO_PAST) -> Words:
    """Describe a candidate's votes: "2 of 5 votes, needs 3"."""
    if not node["outgoing"]:
        size = len(node["voters"])
        return say(
            "{got} of {size} votes, needs {need}",
            "{size} 票中的 {got} 票，需要 {need} 票",
            got=count_voters_among(granted, node["voters"]),
            size=size,
            need=past.quorum(size),
        )
    return say(
        "{a} of {b} new and {c} of {d} old voters",
        "新成员 {b} 票中的 {a} 票、旧成员 {d} 票中的 {c} 票",
        a=count_voters_among(granted, node["voters"]),
        b=len(node["voters"]),
        c=count_voters_among(granted, node["outgoing"]),
        d=len(node["outgoing"]),
    )


def count_voters_among(names: frozenset[str], voters: tuple[str, ...]) -> int:
    """Return how many of the voters are among the names."""
    return sum(1 for voter in voters if voter in names)


def granting_voters(node: NodeFrame) -> frozenset[str]:
    """Return the servers that voted for a candidate."""
    return frozenset(name for name, is_granted in node["votes"].items() if is_granted)


def stored_by(leader: NodeFrame, index: int) -> frozenset[str]:
    """Return the members that have stored the log up to an index, according to their leader."""
    return frozenset(name for name, match in leader["match_index"].items() if match >= index)


def running(frame: GroupFrame) -> frozenset[str]:
    """Return the servers that are neither stopped nor paused."""
    return frozenset(name for name, node in frame["nodes"].items() if node["status"] == "up")


def reachable(frame: GroupFrame, name: str) -> frozenset[str]:
    """Return the running servers with which a server can exchange messages, itself included."""
    cut_off = {
        receiver if sender == name else sender
        for sender, receiver in frame["blocked"]
        if name in (sender, receiver)
    }
    return running(frame) - cut_off


def reaches_quorum(frame: GroupFrame, name: str, past: Past = NO_PAST) -> bool:
    """Return whether a server can exchange messages with enough voters."""
    names = reachable(frame, name)
    return all(
        count_voters_among(names, voters) >= past.quorum(len(voters))
        for voters in quorums(frame["nodes"][name])
    )


def has_quorum(frame: GroupFrame, past: Past = NO_PAST) -> bool:
    """Return whether some running voter can exchange messages with enough voters."""
    return any(
        is_voter(frame["nodes"][name], name) and reaches_quorum(frame, name, past)
        for name in running(frame)
    )


class Share(NamedTuple):
    """How many of one set of voters have some property."""

    number: int
    size: int
    noun: Words
    """What `size` counts: servers, voters, or the old or new voters of a joint configuration."""

    def describe(self) -> Words:
        """Return a phrase such as "2 of 5 servers"."""
        return say("{number} of {size} {noun}", "{size} 台{noun}中的 {number} 台", **self._asdict())

    def describe_running(self) -> Words:
        """Return the clause for too few running voters."""
        if not self.number:
            return say("none of the {noun} is running", "没有{noun}在运行", noun=self.noun)
        return say(
            "only {number} of {size} {noun} {verb} running",
            "{size} 台{noun}中只有 {number} 台在运行",
            verb=inflect(self.number, "is", "are"),
            **self._asdict(),
        )


def count_share(frame: GroupFrame, group: NodeFrame, names: frozenset[str]) -> Share:
    """Count the voters of `group` among some names; of two sets of voters, the weaker one."""
    sets = [(group["voters"], Words("servers", "服务器"))]
    if group["outgoing"]:
        sets = [
            (group["voters"], Words("new voters", "新配置的投票成员")),
            (group["outgoing"], Words("old voters", "旧配置的投票成员")),
        ]
    elif len(group["voters"]) < len(frame["nodes"]):
        sets = [(group["voters"], Words("voters", "投票成员"))]
    shares = (Share(count_voters_among(names, voters), len(voters), noun) for voters, noun in sets)
    return min(shares, key=lambda share: 2 * share.number - share.size)


def configuration(frame: GroupFrame) -> NodeFrame:
    """Return the server whose membership configuration is current: the leader of the highest term,
    or otherwise a server with the highest commit index.
    """

    def rank(node: NodeFrame) -> tuple[int, ...]:
        # A term alone proves nothing: a removed server raises its own with each campaign.
        led_term = node["term"] if (node["role"], node["status"]) == ("leader", "up") else -1
        return led_term, node["commit_index"], node["term"]

    nodes = [node for node in frame["nodes"].values() if node["voters"]]
    return max(nodes, key=rank, default=UNKNOWN_SERVER)


def leader_of(frame: GroupFrame) -> NodeFrame | None:
    """Return the running leader with the highest term, if any."""
    leaders = [
        node
        for node in frame["nodes"].values()
        if node["role"] == "leader" and node["status"] != "stopped"
    ]
    return max(leaders, key=lambda node: node["term"], default=None)
