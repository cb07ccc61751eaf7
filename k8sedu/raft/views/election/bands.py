"""The scrubber, which is the player's seek bar: terms as colored bands, events as icons (marks),
and the buttons that jump to them.
"""

from collections.abc import Callable, Sequence

from k8sedu.language import Words, say
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import GroupFrame, frame_of
from k8sedu.raft.views.election.account import HEARTBEATS, REPLICATION
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.moment import Moment
from k8sedu.raft.views.words import term_role
from k8sedu.stage.animation.document import Band, Jump, Mark

ELECTIONS = frozenset({"become_candidate", "become_pre_candidate"})

JUMPS_MAX = 3
"""Maximum number of jump buttons that fit beside the others."""

IMPORTANT = ("violation", "crash", "partition", "become_leader")
"""Kinds of steps whose marks have priority if two marks would touch."""

MARK_STYLES: dict[str, tuple[str, Words]] = {
    "violation": ("alert", Words("an invariant is violated", "违反了不变式")),
    "become_leader": ("crown", Words("{n} becomes leader", "{n} 成为领导者")),
    "become_candidate": ("clock", Words("{n} stands for election", "{n} 参选")),
    "become_pre_candidate": ("clock", Words("{n} starts a PreVote", "{n} 预投票")),
    "become_follower": ("swap", Words("{n} steps down", "{n} 退位")),
    "snapshot": ("snapshot", Words("{n} writes a snapshot", "{n} 写快照")),
    "restore_snapshot": ("snapshot", Words("{n} loads a snapshot", "{n} 载入快照")),
    "change_membership": ("person", Words("the membership changes", "成员变更")),
    "commit": ("check", Words("index {i} is committed", "索引 {i} 已提交")),
}
"""Kind of step → icon and label, the most important ones first. Faults define their own.
"""

MARK_GAP = 0.017
COMMIT_GAP = 0.06
"""The least distances between marks, as shares of the scrubber's length."""


def build_term_bands(
    events: Sequence[Event], *, end_us: int, led: tuple[int, str] = (0, "")
) -> tuple[Band, ...]:
    """Return one band per term and leader; it is faint while the term has no leader yet. `led` is
    the term and the name of the last leader before these events.
    """
    band_starts: list[tuple[int, int, str]] = []  # the start, the term and the leader of each band
    previous_term, previous_leader = led
    for event in events:
        is_first = not band_starts
        if event.last.frame is None or (not is_first and event.kinds <= REPLICATION):
            continue
        term, leader = find_term_and_leader(frame_of(event.last))
        if term == previous_term and (is_first or not leader):
            leader = previous_leader  # a leader that crashed or stepped down still led this term
        if is_first or (term, leader) != (previous_term, previous_leader):
            band_starts.append((event.last.time_us, term, leader))
        previous_term = term
        previous_leader = leader
    ends = [*(start for start, *_ in band_starts[1:]), end_us]
    return tuple(
        _build_band(start, max(end, start), term, leader)
        for (start, term, leader), end in zip(band_starts, ends, strict=True)
    )


def find_term_and_leader(frame: GroupFrame) -> tuple[int, str]:
    """Return the highest term of the group, and its leader."""
    all_nodes = list(frame["nodes"].values())
    nodes = [node for node in all_nodes if node["status"] != "stopped"] or all_nodes
    term = max((node["term"] for node in nodes), default=0)
    leader = next(
        (node["id"] for node in nodes if node["role"] == "leader" and node["term"] == term), ""
    )
    return term, leader


def _build_band(start_us: int, end_us: int, term: int, leader: str) -> Band:
    if not term:
        return Band(start_us, end_us, "", "grey", faint=True)
    text = (
        say("term {t} · {l} leads", "任期 {t} · 领导者 {l}", t=term, l=leader)
        if leader
        else say("term {t}", "任期 {t}", t=term)
    )
    return Band(start_us, end_us, text, term_role(term), faint=not leader)


def build_scrubber_marks(
    events: Sequence[Event], *, end_us: int, is_live: bool = False
) -> tuple[Mark, ...]:
    """Return the icons under the scrubber, spaced so that only a step-down can touch another. A
    lab keeps all but those of commits, because its past must not depend on the length of the run.
    """
    span_us = max(1, end_us - events[0].last.time_us)
    fault_styles = {
        step: (kind.icon, kind.caption)
        for step, kind in FAULTS.index_by_step().items()
        if kind.icon
    }
    styles = {**fault_styles, **MARK_STYLES}
    placed: list[Mark] = []
    for kind, event in _rank_notable_events(events, list(styles)):
        time_us = event.last.time_us
        min_gap = COMMIT_GAP if kind == "commit" else MARK_GAP
        # A step-down follows its cause at once. The player hides its icon, but still stops there.
        may_overlap = is_live or kind == "become_follower"
        is_apart = may_overlap or all(
            abs(time_us - mark.time_us) >= min_gap * span_us for mark in placed
        )
        if is_apart and not (is_live and kind == "commit"):
            placed.append(_build_mark(event, kind, *styles[kind]))
    return tuple(sorted(placed, key=lambda mark: mark.time_us))


def _rank_notable_events(events: Sequence[Event], kinds: list[str]) -> list[tuple[str, Event]]:
    """Return the events of these kinds, each with its kind: by importance, then by time."""
    ranked_kinds = sorted(
        kinds, key=lambda kind: IMPORTANT.index(kind) if kind in IMPORTANT else len(IMPORTANT)
    )
    by_kind: dict[str, list[Event]] = {kind: [] for kind in ranked_kinds}
    for event in events:
        for kind in event.kinds:
            if kind in by_kind and _is_notable(event, kind):
                by_kind[kind].append(event)
    return [
        (kind, event)
        for kind in ranked_kinds
        for event in sorted(by_kind[kind], key=lambda event: event.last.time_us)
    ]


def _is_notable(event: Event, kind: str) -> bool:
    """Leave out a follower's commit, and a candidate that becomes a follower."""
    if kind == "become_follower":
        return bool(Moment.of(event.last, event.before, None).old["role"] == "leader")
    return kind != "commit" or _is_by_majority(event)


def _is_by_majority(event: Event) -> bool:
    return any(
        step.kind == "commit" and step.detail.get("by") == "majority" for step in event.steps
    )


def _build_mark(event: Event, kind: str, icon: str, label: Words) -> Mark:
    step = next(step for step in event.steps if step.kind == kind)
    return Mark(
        step.time_us, icon, say(label.en, label.zh, n=step.actor, i=step.detail.get("index", ""))
    )


def build_jump_buttons(events: Sequence[Event], *, is_live: bool = False) -> tuple[Jump, ...]:
    """Return the buttons, each with its steps. Buttons without steps are left out, except in a
    laboratory, where they must not appear and disappear.
    """
    faults = FAULTS.index_by_step()
    notable = [
        (number, event) for number, event in enumerate(events) if not event.kinds <= HEARTBEATS
    ]

    def build_jump(name: Words, stops_at: Callable[[Event], bool]) -> Jump:
        stops = tuple(number for number, event in notable if stops_at(event))
        return Jump(Words(f"next {name.en}", f"下个{name.zh}"), stops, name)

    election = build_jump(Words("election", "选举"), lambda event: bool(event.kinds & ELECTIONS))
    fault = build_jump(Words("fault", "故障"), lambda event: not event.kinds.isdisjoint(faults))
    if is_live:
        return election, fault
    violation = build_jump(Words("violation", "违反"), lambda event: "violation" in event.kinds)
    commit = build_jump(Words("commit", "提交"), _is_by_majority)
    request = build_jump(Words("request", "请求"), lambda event: "client_request" in event.kinds)
    buttons = (violation, election, fault, commit, request)
    return tuple(jump for jump in buttons if jump.steps)[:JUMPS_MAX]
