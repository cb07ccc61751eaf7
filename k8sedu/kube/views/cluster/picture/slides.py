"""The few moments of a cluster that a slide shows, and at which its page pauses."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from textwrap import shorten

from k8sedu.kube.views.cluster.decisions.recorded import COUNTING_KINDS, is_blocked
from k8sedu.kube.views.cluster.names import find_in_frame
from k8sedu.kube.views.cluster.picture.headlines import Headline
from k8sedu.kube.views.cluster.picture.moments import RULE, TICK, Moment
from k8sedu.kube.views.cluster.picture.owners import kind_of_owner
from k8sedu.kube.views.script_steps import SCRIPT_STEPS, read_script_step
from k8sedu.language import Words, say
from k8sedu.stage.animation.lecture import shorten_to_bold_part
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import Trace

SHORTEST_WAIT_US = 500_000
"""A controller that decides again sooner has only waited for its own write."""
MAX_CAPTION = 66
"""The letters in one line of a slide's caption. Only the last caption may have two lines."""
LETTER_WIDTH = 7.5
OUTCOMES = (
    *("node state", "unschedulable", "refused", "failed", "violation", "answer", "loop"),
    *("lost", "traffic lost", "Job ended", "evict Pod", "delete Pod", "create Pod", "update Pod"),
)
"""The kinds of moments that a slide shows although no controller has recorded a decision."""
FAILURES = ("Pod Error", "Pod OOMKilled", "Pod ErrImagePull")
DETAILS = (
    *("Pod ready", "Pod CrashLoopBackOff", "Pod ImagePullBackOff", "bind Pod", "end Pod"),
    *("rollout complete", "call", "answered", "traffic", "elected", "Job counts"),
)
"""How the kinds of moments begin that a slide shows if it has steps to spare."""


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
    next_decision_us: dict[str, int] = {}
    last_of_kind: dict[str, int] = {}
    pause = None
    points = []
    # Backward, because a moment's importance depends on what follows it.
    for position, moment in reversed(list(enumerate(moments))):
        is_superseded = last_of_kind.get(moment.kind, -1) - moment.time_us in range(
            SHORTEST_WAIT_US
        )
        role, topic = _classify_moment(trace, moment, next_decision_us.get(moment.decider))
        if position == len(moments) - 1:
            role = "ending"
        elif position == 0:
            role = "opening" if moments[1].time_us > moment.time_us else None
        elif is_superseded and not moment.decider and role != "line":
            role = None  # of several Pods that do the same, the last one shows them all
        decision = moment.decisions.get(moment.decider)
        is_wait = decision is not None and is_blocked(decision) and role != "ending"
        if role is not None:
            # A wait is clearest once the Pods have come to rest.
            place = pause if is_wait and pause is not None else position
            points.append(Point(place, role, Words("", ""), topic))
        if decision is not None or role == "line":
            pause = None
        elif moment.kind == TICK and pause is None and role is None:
            pause = position
        next_decision_us[moment.decider] = moment.time_us
        last_of_kind[moment.kind] = moment.time_us
    return reversed(points)


def _classify_moment(trace: Trace, moment: Moment, next_us: int | None) -> tuple[Role | None, str]:
    """Return a moment's role and topic. `next_us` is the time of its controller's next decision."""
    if moment.kind in SCRIPT_STEPS:
        return "line", read_script_step(trace.script, moment.steps[0]).topic
    if moment.kind == RULE:
        return "line", str(moment.caption)
    if moment.caption is not None:
        return "outcome", moment.kind
    if moment.kind.startswith(FAILURES):
        return "outcome", "failure"
    if not moment.decider:
        role: Role | None = "detail" if moment.kind.startswith(DETAILS) else None
        return "outcome" if moment.kind in OUTCOMES else role, moment.kind
    decision = moment.decisions[moment.decider]
    kind = kind_of_owner(moment.decider)
    topic = f"{kind} {decision.reason} {decision.stance}"
    is_brief = next_us is not None and next_us - moment.time_us < SHORTEST_WAIT_US
    if decision.stance == "acts":
        return "detail" if _follows_rollout(trace, moment) else "outcome", topic
    if is_brief or decision.reason == "unavailable":
        return None, topic
    is_surprising = decision.stance == "waits" or decision.get("unlike")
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


def write_slide_caption(moment: Moment, headline: Headline, *, is_last: bool) -> Words:
    """Return a slide's one caption: a decision with its reason if that fits, or else an event."""
    title, sentence = headline
    limit = MAX_CAPTION * (2 if is_last else 1)
    bold_title = say("**{x}.**", "**{x}。**", x=title)
    plain = Words(*(text.replace("**", "") for text in sentence))
    candidates = [say("{a} {b}", "{a}{b}", a=bold_title, b=plain), bold_title]
    is_event = bool(moment.steps) and not moment.decider and moment.kind not in {"command", "end"}
    if moment.kind == "violation":
        candidates = [sentence, shorten_to_bold_part(sentence)]
    elif is_event or (moment.caption and not is_last):
        candidates = [sentence, _keep_first_sentence(sentence)]
        if ":**" in sentence.en and not moment.caption:
            candidates.append(shorten_to_bold_part(sentence))
    elif not sentence.en or title.en.rstrip("…") in sentence.en:
        candidates = [bold_title]
    elif moment.kind == "command" and len(moment.steps) == 1:
        # The caption of a command without any write is its output, which is the reason to run it.
        candidates.insert(1, sentence)
    fitting = (text for text in candidates if len(text.en.replace("**", "")) <= limit)
    return next(fitting, None) or _cut_caption(candidates[-1], limit)


def _keep_first_sentence(caption: Words) -> Words:
    en = re.match(r".*?\.(\*\*)?(?= |$)", caption.en)
    zh = re.match(r".*?。(\*\*)?", caption.zh)
    return Words(en[0], zh[0]) if en and zh else caption


def _cut_caption(caption: Words, limit: int) -> Words:
    """Cut the English caption at a word, and the Chinese one at the same width."""
    en, zh = (text.replace("**", "") for text in caption)
    return Words(shorten(en, limit, placeholder=" …"), fit(zh, limit * LETTER_WIDTH))
