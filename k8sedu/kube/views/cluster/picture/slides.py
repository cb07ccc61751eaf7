"""The few moments of a cluster that a slide shows, and at which its page pauses."""

from collections.abc import Hashable, Iterator, Sequence
from math import inf
from textwrap import shorten

from k8sedu.kube.customers.views.captions import LOSSES_BEGIN, LOSSES_END
from k8sedu.kube.views.cluster.beats import POD_GONE, POD_READY, Beat, summarize_beat
from k8sedu.kube.views.cluster.decisions.recorded import COUNTING_KINDS, is_blocked
from k8sedu.kube.views.cluster.names import find_in_frame
from k8sedu.kube.views.cluster.picture.headlines import Headline
from k8sedu.kube.views.cluster.picture.moments import CHANGE, RULE, TICK, Moment
from k8sedu.kube.views.cluster.picture.owners import kind_of_owner
from k8sedu.kube.views.script_steps import SCRIPT_STEPS, read_script_step
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.sentence_room import LETTERS_PER_SLIDE_LINE, choose_slide_caption
from k8sedu.trace import Trace

SHORTEST_WAIT_US = 500_000
"""A controller that decides again sooner has only waited for its own write."""
OUTCOMES = (
    *("node state", "unschedulable", "refused", "failed", "violation", "answer", "loop"),
    *("lost", "traffic lost", "Job ended", "evict Pod", "delete Pod", "create Pod", "update Pod"),
    *(LOSSES_BEGIN, LOSSES_END),
)
"""The kinds of moments that a slide shows although no controller has recorded a decision."""
FAILURES = ("Pod Error kubelet", "Pod OOMKilled kubelet", "Pod ErrImagePull kubelet")
"""Further such kinds, which repeat each other."""
DETAILS = (
    *(POD_READY, "Pod CrashLoopBackOff kubelet", "Pod ImagePullBackOff kubelet", "bind Pod"),
    *(POD_GONE, "rollout complete", "call", "answered", "elected", "Job counts"),
)
"""The kinds of moments that a slide shows if it has steps to spare, besides reports on traffic."""


def choose_story(trace: Trace, moments: Sequence[Moment]) -> list[Point]:
    """Return the chosen moments by their position. Their captions are still empty."""
    return choose_steps(list(_demote_repeats(_list_points(trace, moments))))


def _demote_repeats(points: Iterator[Point]) -> Iterator[Point]:
    """A rollout goes round the same decisions. After each line, only the first round is needed."""
    shown_topics: set[str] = set()
    for point in points:
        if point.role == "line":
            shown_topics.clear()
        is_repeat = point.role == "outcome" and point.topic in shown_topics
        yield point._replace(role="detail") if is_repeat else point
        if point.role == "outcome":
            shown_topics.add(point.topic)


def _list_points(trace: Trace, moments: Sequence[Moment]) -> Iterator[Point]:
    roles, topics = zip(*_classify_moments(trace, moments), strict=True)
    for position, moment in enumerate(moments):
        if (role := roles[position]) is None:
            continue
        decision = moment.decisions.get(moment.decider)
        is_wait = decision is not None and is_blocked(decision)
        place = _find_rest(moments, roles, position) if is_wait else position
        yield Point(place, role, Words("", ""), topics[position])


def _classify_moments(trace: Trace, moments: Sequence[Moment]) -> Iterator[tuple[Role | None, str]]:
    """Yield the role and the topic of each moment. A moment without a role gets no slide."""
    until_same_kind_us = _measure_gaps(moments, [moment.kind for moment in moments])
    until_next_decision_us = _measure_gaps(moments, [moment.decider for moment in moments])
    for position, moment in enumerate(moments):
        is_brief = until_next_decision_us[position] < SHORTEST_WAIT_US
        is_superseded = until_same_kind_us[position] < SHORTEST_WAIT_US
        role, topic = _classify_moment(trace, moment, is_brief=is_brief)
        if position == len(moments) - 1:
            role = "ending"
        elif position == 0:
            role = "opening" if moments[1].time_us > moment.time_us else None
        elif is_superseded and not moment.decider and role != "line":
            role = None  # of several Pods that do the same, the last one shows them all
        yield role, topic


def _measure_gaps(moments: Sequence[Moment], keys: Sequence[Hashable]) -> list[float]:
    """Return the time from each moment to the next one that has the same key."""
    gaps_us = [inf] * len(moments)
    latest_positions: dict[Hashable, int] = {}
    for position, key in enumerate(keys):
        if (earlier := latest_positions.get(key)) is not None:
            gaps_us[earlier] = moments[position].time_us - moments[earlier].time_us
        latest_positions[key] = position
    return gaps_us


def _find_rest(moments: Sequence[Moment], roles: Sequence[Role | None], start: int) -> int:
    """Return the last pause of a wait, in which the Pods have come to rest, or else its start."""
    place = start
    for position in range(start + 1, len(moments)):
        if moments[position].decider or roles[position] == "line":
            break
        if moments[position].kind == TICK and roles[position] is None:
            place = position
    return place


def _classify_moment(trace: Trace, moment: Moment, *, is_brief: bool) -> tuple[Role | None, str]:
    """Return a moment's role and topic. It `is_brief` if its controller decides again at once."""
    if moment.kind in SCRIPT_STEPS:
        return "line", read_script_step(trace.script, moment.steps[0]).topic
    if moment.kind == RULE:
        return "line", str(moment.caption)
    if moment.caption is not None:
        return "outcome", moment.kind
    if moment.kind in FAILURES:
        return "outcome", "failure"
    if not moment.decider:
        is_detail = moment.kind in DETAILS or any(step.kind == "traffic" for step in moment.steps)
        role: Role | None = "detail" if is_detail and moment.kind != CHANGE else None
        return "outcome" if moment.kind in OUTCOMES else role, moment.kind
    decision = moment.decisions[moment.decider]
    topic = f"{kind_of_owner(moment.decider)} {decision.reason} {decision.stance}"
    if decision.stance == "acts":
        return "detail" if _follows_rollout(trace, moment) else "outcome", topic
    if is_brief or decision.reason == "unavailable":
        return None, topic
    # The failure before a back-off has a slide already.
    is_wait = decision.stance == "waits" and decision.reason != "backoff"
    is_surprising = is_wait or decision.get("unlike")
    return "outcome" if is_surprising else "detail", topic


def _follows_rollout(trace: Trace, moment: Moment) -> bool:
    """Return whether a ReplicaSet only does what its Deployment has just asked for."""
    kind, _, key = moment.decider.partition("/")
    if kind not in COUNTING_KINDS:
        return False
    parent = find_in_frame(trace[moment.last].frame, kind, key).get("owner", "")
    decision = moment.decisions.get(parent)
    return (
        decision is not None
        and moment.time_us - decision.time_us < SHORTEST_WAIT_US
        and decision.reason not in {"complete", "unavailable"}
    )


def write_slide_caption(
    trace: Trace, moment: Moment, headline: Headline, *, is_last: bool
) -> Words:
    """Return a slide's one caption: a decision with its reason if that fits, or else an event.
    Only the last slide has room for two lines.
    """
    wordings = list(_list_wordings(trace, moment, headline, is_last=is_last))
    # If no wording fits, the shortest one takes a further line.
    shortest = min(wordings, key=lambda wording: len(wording.en))
    return choose_slide_caption(*wordings, shortest, lines=2 if is_last else 1)


def _list_wordings(
    trace: Trace, moment: Moment, headline: Headline, *, is_last: bool
) -> Iterator[Words]:
    """Yield whole wordings of a moment, the one that says most first."""
    title, caption, _ = headline
    bold_title = say("**{x}.**", "**{x}。**", x=title)
    if moment.kind == "command" and title.en.endswith("…"):
        # A command is a quotation, which may leave out its last words.
        command = shorten(title.en, LETTERS_PER_SLIDE_LINE - 2, placeholder=" …")
        bold_title = as_bilingual(f"**{command}**")
    if moment.caption is not None and not is_last:
        yield from filter(None, (caption, moment.brief))
        return
    if moment.steps and not moment.decider and moment.kind not in {"command", "end"}:
        yield caption if caption.en else bold_title
        yield summarize_beat(trace, Beat(moment.kind, moment.steps, moment.last)) or bold_title
        return
    if caption.en and not headline.repeats_title:
        plain_caption = Words(*(text.replace("**", "") for text in caption))
        yield say("{a} {b}", "{a}{b}", a=bold_title, b=plain_caption)
        if moment.kind == "command" and len(moment.steps) == 1:
            yield caption  # the output of a command without any write is the reason to run it
    yield bold_title
