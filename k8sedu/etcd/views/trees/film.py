"""The film of a run on one store: the two trees, step by step."""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.views.leadership import read_incident
from k8sedu.etcd.views.trees.index import label_cells
from k8sedu.etcd.views.trees.lecture import slides
from k8sedu.etcd.views.trees.moments import ENDS, FAULTS, Moment, read_run
from k8sedu.etcd.views.trees.parts import PARTS
from k8sedu.etcd.views.trees.scene import Painter
from k8sedu.language import Words
from k8sedu.stage.animation.document import (
    Control,
    Document,
    Frame,
    FramesOnDemand,
    Jump,
    Legend,
)
from k8sedu.stage.animation.excerpts import cut_film
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.script_note import ScriptEvent, describe_script
from k8sedu.stage.scenes.forms import PAGE, PHONE, Staging
from k8sedu.stage.signatures import animation
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes

TITLE = Words("Two trees: where a value is stored", "两棵树：值存放在哪里")
STEP_US = 1_000_000
OPEN = "open"
"""The menu item that reads a key, and so shows its generations."""
LEGEND = (
    Legend(Words("a key in the index, with its revisions", "索引中的键及其修订版本"), role="blue"),
    Legend(Words("a record in a page of the backend", "后端某一页中的记录"), role="grey"),
    Legend(Words("the path of the current request", "当前请求经过的路径"), role="orange"),
    Legend(Words("a tombstone: the key was deleted", "墓碑：键已被删除"), icon="tombstone"),
    Legend(Words("a hole left by compaction (dashed)", "压缩留下的空洞（虚线）"), hollow=True),
)
"""The legend of the film."""


class StoryError(K8sEduError, ValueError):
    """The trace is not from `etcd.run_commands`."""


@animation
@takes("after", unlisted=["controls"])
def story_film(
    trace: Trace,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    start_ms: float | None = None,
    end_ms: float | None = None,
    after: int = 0,
    controls: tuple[Control, ...] = (),
) -> Document:
    """Return a run on one store as a document for the stage. The film begins after `after` requests
    have been answered.

    Raises:
        StoryError: the trace is not from `etcd.run_commands`.
    """
    if trace.system != "etcd-store" or trace[0].frame is None:
        raise StoryError(
            f"got a trace of {trace.system!r}, expected a trace from etcd.run_commands with frames."
        )
    answers = [0, *(step.index for step in trace if step.kind in ENDS)]
    if not 0 <= after < len(answers):
        raise StoryError(f"got after={after}, expected a number from 0 to {len(answers) - 1}.")
    steps = trace[answers[after] :]
    moments = read_run(trace.steps)[answers[after] :]
    script = describe_script(list(_list_faults(trace)), "notes")
    painters = Painters(Painter(PAGE, script=script), Painter(PHONE, script=script))
    film = _build_film(trace, steps, moments, painters)
    film = replace(
        _drop_empty_jumps(film),
        title=title or TITLE,
        language=language,
        theme=theme,
        controls=controls,
        lecture=None if controls else slides(steps, moments, title or TITLE, script),
    )
    return cut_film(film, start_ms=start_ms, end_ms=end_ms)


class Painters(NamedTuple):
    """The painters of a film, for a page and for a phone."""

    page: Painter
    phone: Painter


class Story(NamedTuple):
    """The film of a lab, with the run that it shows and a moment for each step."""

    trace: Trace
    moments: tuple[Moment, ...]
    film: Document
    painters: Painters

    @classmethod
    def of(cls, trace: Trace) -> Story:
        """Draw a whole run, with keys to click and a handle to drag."""
        painters = Painters(Painter(PAGE, is_live=True), Painter(PHONE, is_live=True))
        moments = read_run(trace.steps)
        film = _drop_empty_jumps(_build_film(trace, trace.steps, moments, painters))
        return cls(trace, moments, film, painters)

    @property
    def document(self) -> Document:
        """The film, under the name that a lab uses."""
        return self.film

    def after(self, trace: Trace, fork_us: int) -> Story:  # noqa: ARG002  # the shared steps decide
        """Return the story of a fork; see `followed_by`."""
        return self.followed_by(trace)

    def followed_by(self, trace: Trace) -> Story:
        """Return the story of another run. The steps that both runs share are not drawn again."""
        old = self.trace
        if trace is old:
            return self
        indexes = range(min(len(old), len(trace)))
        # Search for the first step that differs: the key is False before it, and True from it on.
        shared_count = bisect_left(indexes, 1, key=lambda index: old[index] is not trace[index])
        if shared_count == len(trace):
            # The continuation needs at least one frame, so the last request is drawn again.
            shared_count -= len(self.moments[shared_count - 1].stages) or 1
        if not shared_count:
            return Story.of(trace)
        steps = trace[shared_count:]
        moments = read_run(steps, self.moments[:shared_count])
        if _changes_labels(self.moments[-1].labels, moments[0].labels, self.painters):
            return Story.of(trace)
        film = splice_films(
            self.film, _build_film(trace, steps, moments, self.painters), kept=shared_count
        )
        return Story(
            trace, self.moments[:shared_count] + moments, _drop_empty_jumps(film), self.painters
        )


def _changes_labels(old: Labels, new: Labels, painters: Painters) -> bool:
    """Return whether any existing key gets another label. A new key can change which part
    distinguishes the others, and how much room they have.
    """
    pairs = [(old, new)]
    pairs += (
        (label_cells(old, painter.areas), label_cells(new, painter.areas)) for painter in painters
    )
    return any(before[key] != after[key] for before, after in pairs for key in old.keys() & new)


def _list_faults(trace: Trace) -> Iterator[ScriptEvent]:
    """Yield the faults of the cluster whose store this is."""
    for fields in trace[0].detail.get("faults", ()):
        incident = read_incident(trace[0]._replace(**fields))
        yield ScriptEvent(incident.time_us, incident.verb, incident.text)


def _build_film(
    trace: Trace, steps: Sequence[Step], moments: Sequence[Moment], painters: Painters
) -> Document:
    def draw(painter: Painter, position: int) -> Frame:
        step = steps[position]
        scene = painter.scene(moments[position])
        return Frame(
            step.time_us, step.kind, step.actor, scene, is_key=step.kind in (*ENDS, *FAULTS)
        )

    choose_painter = cache(partial(Painter, script=painters.page.script))

    def redraw(staging: Staging, position: int) -> Frame:
        return draw(choose_painter(staging.form), position)

    times_us = [step.time_us for step in steps]
    requests = tuple(number for number, step in enumerate(steps) if step.kind == "ask")
    splits = tuple(number for number, step in enumerate(steps) if step.detail.get("splits"))
    is_live = painters.page.is_live
    frames = FramesOnDemand(times_us, partial(draw, painters.page), None if is_live else redraw)
    phone_frames = FramesOnDemand(times_us, partial(draw, painters.phone))
    jumps = Jump(Words("request", "请求"), requests), Jump(Words("split", "分裂"), splits)
    end_us = steps[-1].time_us + STEP_US
    return Document(
        title=TITLE,
        frames=frames,
        phone=phone_frames,
        jumps=jumps,
        legend=LEGEND,
        parts=PARTS,
        source="\n".join(trace.parameters["lines"]),
        pace="step",
        spotlight=False,
        end_us=end_us,
    )


def _drop_empty_jumps(film: Document) -> Document:
    return replace(film, jumps=tuple(jump for jump in film.jumps if jump.steps))
