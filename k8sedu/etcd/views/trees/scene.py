"""Both trees of etcd, and one orange thread through them: from the key to a revision to its record.

The blue key index is above, the gray backend below. The strip between them opens one key: its
revisions by generation, each above its record. This one drawing serves a page, a slide and a phone,
for the model and for the file of a real member.

Left out: most keys of a real node, which has up to 63, and most records of a real page. They are
folded and counted.
"""

from dataclasses import replace
from typing import cast

from k8sedu.etcd.run_frames import ReplayFrame
from k8sedu.etcd.views.trees.backend import Backend, draw_footer
from k8sedu.etcd.views.trees.captions import narrate_moment
from k8sedu.etcd.views.trees.description import (
    describe_backend,
    describe_footer,
    describe_generations,
    describe_index,
    describe_request,
)
from k8sedu.etcd.views.trees.generations import Strip
from k8sedu.etcd.views.trees.index import IndexLayout, draw_index, request_width
from k8sedu.etcd.views.trees.layout import AREAS, TEXT_INSET, Column, place_columns
from k8sedu.etcd.views.trees.moments import RECORD, REVISION, Moment, moment_of
from k8sedu.etcd.views.trees.search import Records
from k8sedu.etcd.views.trees.step_labels import stage_names
from k8sedu.language import Words
from k8sedu.stage.layout.script_note import wrap_script
from k8sedu.stage.layout.signs import Point
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.forms import PAGE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Rect, Shape
from k8sedu.trace import Frozen

SCRIPT_LINE = 20
NO_WALK = Frozen(command="", key="", nodes=(), revisions=(), pages=())


def two_trees(
    frame: Frozen,
    *,
    caption: str | Words = "",
    subtitle: str | Words | None = None,
    form: Form = PAGE,
) -> Scene:
    """Draw one moment of a store.

    `frame` is the frame of a store from `etcd.frames.store_frame`, for the model or a real member;
    if it has a `walk`, the thread of its request is shown. `form` is the paper, see
    `k8sedu.stage.scenes.forms`.

    >>> from k8sedu import etcd
    >>> scene = two_trees(etcd.run_commands(["put a 1", "put a 2", "get a at 2"])[-1].frame)
    >>> scene.find("record/2.0").fill
    'orange'
    """
    scene = Painter(form).picture(moment_of(cast("ReplayFrame", frame)))
    return replace(scene, caption=caption, subtitle=subtitle or "")


class Painter:
    """Draws the moments of a run in one form. What a step does not change is not computed again.

    Args:
        form: a page, a slide or a phone.
        is_live: whether keys can be clicked and the revision of a read can be dragged.
        script: the faults of a cluster, for which the picture grows at its bottom.
    """

    def __init__(self, form: Form, *, is_live: bool = False, script: Description = ()) -> None:
        """Begin with nothing drawn."""
        self.areas = AREAS[form.name]
        self.is_live = is_live
        areas = self.areas
        lines = wrap_script(script, form.width - 2 * TEXT_INSET)
        top = areas.form.height + SCRIPT_LINE / 2
        self._form = areas.form._replace(height=areas.form.height + SCRIPT_LINE * len(lines))
        self.script = script
        script_lines = [
            body_text(f"script/{row}", TEXT_INSET, top + SCRIPT_LINE * row, line)
            for row, line in enumerate(lines)
        ]
        index = Rect("index", *areas.key_index, r=10, fill="wash:blue", layer=-2)
        backend = Rect("backend", *areas.backend, r=10, fill="wash:grey", layer=-2)
        strip = Rect("strip", *areas.strip, r=8, fill="paper", stroke="tint:blue", layer=-1)
        self._background = (*script_lines, index, backend, strip)
        self._recent_records: list[tuple[int, Records]] = []
        # Each part is cached with the inputs from which it was last computed.
        self._layout_inputs: object = None
        self._layout: IndexLayout | None = None
        self._index_inputs: object = None
        self._index: tuple[list[Shape], Point | None] = ([], None)
        self._index_rows: Description = ()
        self._backend_inputs: object = None
        self._backend: list[Shape] = []
        self._backend_rows: Description = ()
        self._columns_inputs: object = None
        self._columns: list[Column] = []

    def scene(self, moment: Moment) -> Scene:
        """Draw a moment with its title, its caption, and the names of its request's steps."""
        narration = narrate_moment(moment)
        names = stage_names(moment)
        return replace(
            self.picture(moment),
            title=narration.title,
            caption=narration.caption,
            stages=names,
            stage=moment.stages.index(moment.kind) if names else 0,
        )

    def picture(self, moment: Moment, *, note: Words | None = None) -> Scene:
        """Draw only the stage. `note` replaces the line about the store's state."""
        records = self._read_records(moment.frame)
        final_records = self._read_records(moment.final)
        placed_columns = self._place_columns(moment, final_records)
        index, start = self._draw_index(moment)
        strip = Strip(moment, placed_columns, final_records, self.areas)
        strip.draw(start, is_live=self.is_live)
        backend = self._draw_backend(moment, placed_columns, records, strip.picked)
        footer = draw_footer(moment, records, self.areas, note)
        shapes = (*self._background, *index, *strip.shapes, *backend, *footer)
        description = (
            *self._index_rows,
            *describe_generations(strip),
            *self._backend_rows,
            *describe_footer(moment, note),
            *self.script,
        )
        return self._form.scene(shapes, handles=strip.handles, description=description)

    def _read_records(self, frame: ReplayFrame) -> Records:
        latest = None
        for revision, records in self._recent_records:
            if records.pages is frame["pages"] and revision == frame["revision"]:
                return records
            latest = records
        records = Records(frame, latest)
        # Two are kept, because each picture needs both its own frame and the request's final one.
        self._recent_records = [*self._recent_records[-1:], (frame["revision"], records)]
        return records

    def _place_columns(self, moment: Moment, records: Records) -> list[Column]:
        inputs = (records, moment.key, moment.at, moment.anchor, moment.records, moment.is_write)
        if self._columns_inputs != inputs:
            self._columns = place_columns(moment, records, self.areas)
            self._columns_inputs = inputs
        return self._columns

    def _draw_backend(
        self, moment: Moment, placed_columns: list[Column], records: Records, start: Point | None
    ) -> list[Shape]:
        phase = moment.kind if moment.kind in ("ask", "index_change", "index_compact") else ""
        request = moment.key, moment.anchor, moment.records, moment.is_write, moment.has_events
        thread_start = start if moment.reached >= RECORD else False
        inputs = (records, placed_columns, request, phase, thread_start)
        if self._backend_inputs != inputs:
            backend = Backend(moment, placed_columns, records, self.areas)
            backend.draw(start)
            self._backend = backend.shapes
            self._backend_inputs = inputs
            self._backend_rows = tuple(describe_backend(backend))
        return self._backend

    def _draw_index(self, moment: Moment) -> tuple[list[Shape], Point | None]:
        layout = self._lay_out_index(moment)
        progress = min(moment.reached, REVISION), moment.risen, moment.records
        inputs = (layout, moment.command, moment.frame.get("txn"), progress)
        if self._index_inputs != inputs:
            self._index = draw_index(moment, layout, is_live=self.is_live)
            self._index_inputs = inputs
            self._index_rows = (*describe_request(moment), *describe_index(moment, layout))
        return self._index

    def _lay_out_index(self, moment: Moment) -> IndexLayout:
        inputs = moment.key, moment.labels, request_width(moment, self.areas)
        nodes = moment.frame["index"]["nodes"]
        if self._layout is None or self._layout.nodes is not nodes or self._layout_inputs != inputs:
            self._layout = IndexLayout(moment, self.areas)
            self._layout_inputs = inputs
        return self._layout
