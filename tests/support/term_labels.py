"""The laws of the picture of terms and revisions, computed from the trace alone."""

import re
from collections.abc import Iterator

from k8sedu.stage.animation.document import Frame
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.motion import number_at, text_at
from k8sedu.stage.scenes.shapes import Rect
from k8sedu.trace import Trace
from support.legibility import Eye, letters
from support.picture_laws import said, shown


def untrue(frame: Frame, trace: Trace) -> Iterator[str]:
    """Yield each label of a frame that contradicts the run, or stands in the wrong place."""
    for law in (_heads, _lanes, _bars, _routes, _band, _quorum):
        yield from (f"at {frame.time_us}: {fault}" for fault in law(frame, trace))


def _heads(frame: Frame, trace: Trace) -> Iterator[str]:
    """Each lane ends on its member's revision."""
    texts = said(frame)
    for name, node in trace.at(frame.time_us).expect_frame()["nodes"].items():
        head = texts.get(f"head/{name}/revision")
        # A member that is down shows the revision at which it stopped.
        if head is None or (node["status"] != "stopped" and head != str(node["revision"])):
            yield f"{name} shows {head}, but is at {node['revision']}"


def _lanes(frame: Frame, trace: Trace) -> Iterator[str]:
    """From left to right, the numbers of a lane fall only if its member has restarted."""
    lines = sorted(
        letters(frame.scene.shapes, Eye(frame.time_us, "light", "en")),
        key=lambda line: line.box.left,
    )
    axis = frame.scene.axis
    assert axis is not None
    last: dict[str, tuple[int, int]] = {}
    for line in lines:
        if not (found := re.match(r"(?:lane|head)/(n\d)/", line.shape.id)):
            continue
        name, time_us = found[1], axis.time_at(line.box.right)
        for number in map(int, re.findall(r"\d+", line.text)):
            since_us, before = last.get(name, (0, 0))
            restarts = [step for step in trace.where("restart") if step.actor == name]
            if number < before and not any(
                since_us <= step.time_us <= time_us for step in restarts
            ):
                yield f"the lane of {name} reads {before}, and then {number}"
            last[name] = axis.time_at(line.box.left), number


def _bars(frame: Frame, trace: Trace) -> Iterator[str]:
    """A note about a wait touches the bar of its own write and of no separate wait. It gives that
    write's name and time, and denies a leader only where the band has none.
    """
    shapes = shown(frame)
    bars = {
        int(found[1]): _ends(shape)
        for name, shape in shapes.items()
        if (found := re.fullmatch(r"wait/(\d+)(#.*)?", name)) and isinstance(shape, Rect)
    }
    gaps = [
        _ends(each)
        for name, each in shapes.items()
        if name.startswith("gap/") and isinstance(each, Rect)
    ]
    for line in letters(frame.scene.shapes, Eye(frame.time_us, "light", "en")):
        if not (found := re.match(r"wait/(\d+)/", line.shape.id)):
            continue
        step, (left, _, right, _) = trace[int(found[1])], line.box
        start, end = bars[step.index]
        for other in sorted(bars.values()):
            end = max(end, other[1]) if start <= other[0] < end else end
        touched = [bar for bar in bars.values() if bar[0] < right and left < bar[1]]
        if not any(bar[0] <= end and start <= bar[1] for bar in touched):
            yield f"{line.text!r} is not at its bar"
        if line.shape.id.endswith("/title") and any(
            bar[1] < start or end < bar[0] for bar in touched
        ):
            yield f"{line.text!r} is above another bar"
        if "no leader" in line.text and not any(a - 1 <= left and right <= b + 1 for a, b in gaps):
            yield f"{line.text!r} is below a leader"
        if named := re.match(r"(put|delete|txn)", line.text):
            if not step.detail["command"].startswith(named[1]):
                yield f"{line.text!r} names another write than {step.detail['command']!r}"
            span = re.search(r"[\d.]+ m?s$", line.text)
            ends = {
                duration(each.time_us - step.time_us)
                for each in trace.between(step.time_us, frame.time_us + 1)
            }
            if span and span[0] not in ends:
                yield f"{line.text!r} gives a time at which nothing happened"


def _routes(frame: Frame, trace: Trace) -> Iterator[str]:
    """A write is "sent to" the member that got it first, and "forwarded" only by one that did."""
    for name, text in said(frame).items():
        if not (note := re.match(r"wait/(\d+)/why/", name)):
            continue
        steps = trace.between(trace[int(note[1])].time_us, frame.time_us + 1)
        requests = [each for each in steps if each.kind == "client_request"]
        sent = {each.detail["to"] if "serial" in each.detail else each.actor for each in requests}
        forwarded = {(each.actor, each.detail["to"]) for each in steps if "to" in each.detail}
        if (found := re.match(r"sent to \S+ (n\d)", text)) and found[1] not in sent:
            yield f"{text!r}, but nothing was sent there"
        found = re.match(r"(n\d) (?:forwards|→)\D*(n\d)", text)
        if found and found.groups() not in forwarded:
            yield f"{text!r}, but nothing took that way"


def _ends(bar: Rect) -> tuple[float, float]:
    return number_at(bar.x, 0), number_at(bar.x, 0) + number_at(bar.w, 0)


def _band(frame: Frame, trace: Trace) -> Iterator[str]:
    """A term on the band has the name of its winner."""
    winners = {step.detail["term"]: step.actor for step in trace.where("become_leader")}
    texts = said(frame)
    for name, text in texts.items():
        if re.match(r"band/\d", name) and (found := re.match(r"(?:term )?(\d+)", text)):
            whole = f"{text} {texts.get(f'{name}/leader', '')}"
            if f"· {winners[int(found[1])]}" not in whole:
                yield f"the band says {whole!r}"


def _quorum(frame: Frame, trace: Trace) -> Iterator[str]:
    """A sentence claims or denies a quorum only if the members and the network agree."""
    sentence, state = text_at(frame.scene.caption, 0, "en"), trace.at(frame.time_us).expect_frame()
    up = [name for name, node in state["nodes"].items() if node["status"] == "up"]
    largest = max((sum((a, b) not in state["blocked"] for b in up) for a in up), default=0)
    has_quorum = 2 * largest > len(state["nodes"])
    if ("nothing can be committed" if has_quorum else "enough for a quorum") in sentence:
        yield sentence
