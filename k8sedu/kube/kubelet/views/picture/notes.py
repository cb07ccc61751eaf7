"""The words above a container's lane: signals, exits, restarts, and the user's lines."""

from itertools import groupby
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.kubelet.faults import FAULTS
from k8sedu.kube.kubelet.views.beat_context import read_finding
from k8sedu.kube.kubelet.views.beats import before_and_after
from k8sedu.kube.kubelet.views.picture.moments import Moment
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words, as_bilingual, say
from k8sedu.sim.outcomes import name_outcome
from k8sedu.stage.scenes.forms import Period
from k8sedu.trace import Frozen, Trace

UNMARKED_LINES = ("exec", "send")
"""The lines that do nothing to a container."""


class Note(NamedTuple):
    """A word above a lane."""

    words: Words
    role: str
    leans_left: bool = False
    """Whether it ends something, and so stands to the left of its time."""


EXIT = Words("exit {code}", "退出码 {code}")
NOTE_KINDS = {
    "hangs": Note(Words("hangs", "卡死"), "vermillion"),
    "oom": Note(as_bilingual("OOMKilled"), "vermillion", leans_left=True),
    "sigkill": Note(as_bilingual("SIGKILL"), "vermillion"),
    "Evicted": Note(POD_LOOKS["Evicted"].words, "vermillion", leans_left=True),
    "line": Note(as_bilingual("{line}"), "ink", leans_left=True),
    "sigterm": Note(as_bilingual("SIGTERM"), "orange"),
    "prestop": Note(as_bilingual("preStop"), "orange"),
    "crash": Note(EXIT, "vermillion", leans_left=True),
    "restart": Note(Words("restart", "重启"), "orange", leans_left=True),
    "completed": Note(EXIT, "muted", leans_left=True),
    "stopped": Note(EXIT, "muted"),
    "futile": Note(as_bilingual("{line}"), "muted"),
}
"""Kind of event → its note. If notes compete for room, the one that is listed first wins."""
HOOK_CUT_OFF = Note(Words("preStop cut off", "preStop 被中断"), "vermillion", leans_left=True)
_RANKS = {kind: rank for rank, kind in enumerate(NOTE_KINDS)}


def rank_event(event: Moment) -> int:
    """Return the position of an event's note in `NOTE_KINDS`."""
    return _RANKS[_classify_event(event)]


def list_notes(trace: Trace, events: list[Moment], period: Period) -> list[tuple[Moment, Note]]:
    """Return the events of a period that get a note, with their notes."""
    visible = (
        event
        for event in events
        if period[0] <= event.time_us <= period[1] and _classify_event(event) in NOTE_KINDS
    )
    return [
        (event, _write_note(trace, event))
        for _, instant in groupby(visible, key=attrgetter("time_us"))
        for event in _drop_implied_events(list(instant))
    ]


def _classify_event(event: Moment) -> str:
    return "line" if event.kind in FAULTS.kinds and event.kind not in UNMARKED_LINES else event.kind


def _drop_implied_events(events: list[Moment]) -> list[Moment]:
    """Of the events of one instant, leave out those that another one implies."""
    kinds = {event.kind for event in events}
    implied = {"stopped"} if "sigterm" in kinds else set()
    if "restart" in kinds:
        implied |= {"sigterm", "stopped"}
    if "kill" in kinds:
        implied.add("crash")
    return [event for event in events if event.kind not in implied]


def _write_note(trace: Trace, event: Moment) -> Note:
    note = NOTE_KINDS[_classify_event(event)]
    if event.kind == "sigterm" and event.beat:
        _, container = before_and_after(trace, event.beat.step)
        if read_finding(container, "stop").get("is_hook_cut_off"):
            return HOOK_CUT_OFF
    detail = event.beat.step.detail if event.beat else Frozen()
    line: str | Words = f"{event.kind} {detail.get('probe', '')}".strip()
    if event.containers == ("pause",):
        line = f"{event.kind} pause"
    if event.kind == "futile" and event.beat:
        record = trace.script.find_line(event.beat.step.index)
        line = name_outcome(record) if record else line
    return note._replace(words=say(*note.words, line=line, code=detail.get("exit_code", 0)))
