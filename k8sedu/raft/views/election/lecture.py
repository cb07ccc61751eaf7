"""Raft's picture on a slide: the steps of the story, with less detail than on a page.

Without logs, a slide has the ring and the votes, and one lane for the whole group. With logs, the
servers stand in a row, each above its log, and one count says what the step is about: the votes of
a candidate, or the copies of the newest value.

The *story* is the list of key steps (`Point`), and a *beat* is any step of the full film.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.language import Words
from k8sedu.raft.views.election import logs, partitions, summaries, traffic
from k8sedu.raft.views.election.account import VOTING_RULES
from k8sedu.raft.views.election.arrangement import Arrangement, Ring
from k8sedu.raft.views.election.clients import draw_client_column
from k8sedu.raft.views.election.history import Timeline, describe_playhead, list_events
from k8sedu.raft.views.election.points import SPLIT, find_points
from k8sedu.raft.views.election.scene import Setting, Stage, framed
from k8sedu.raft.views.election.tally import ROUTINE_REFUSAL
from k8sedu.raft.views.election.windows import MAX_DETAILED_SERVERS, Beat
from k8sedu.raft.views.moment import leader_of
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.layout.sentence_room import fit_caption
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import SLIDE
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Group, Line, Rect, Shape

MAX_SERVERS_WITH_CLIENT = 3
MAX_SERVERS_WITH_SEVERAL_CLIENTS = 5
MAX_SERVERS_ON_CARDS = 2
"""So few servers would be lost on a slide, so each stands on a card with its log."""

CARD_WIDTH = 200
CARD_TOP = 8
CARD_HEIGHT = 246
ARROW_TO_CARD = 6
CLIENT_TO_ARROW = 40
HALO_WIDTH_IN_ROW = 10
HALO_WIDTH_IN_RING = 12
AXIS_ABOVE_LANE = 4


def lecture_film(
    title: str | Words, beats: Sequence[Beat], setting: Setting, story: Sequence[Point] = ()
) -> Document:
    """Return the film for a slide. `story` are its steps, if they are already chosen."""
    slide = Slide(beats, beats[-1], setting)
    frames: list[Frame] = []
    for point in story or choose_steps(find_points(beats, setting)):
        beat = beats[point.place]
        step = beat.event.step
        if point.topic == SPLIT:  # only refusals can still be on their way
            beat = beat._replace(account=beat.account._replace(is_settled=True))
        scene = slide.scene(beat, fit_caption(point.full_caption, slide.stage.long_names, SLIDE))
        if frames and (transition := _transition_scene(frames[-1].scene, scene, beat)):
            frames.append(Frame(beat.time_us, step.kind, step.actor, transition))
        frames.append(Frame(beat.time_us, step.kind, step.actor, scene, is_key=True))
    return lecture(title, frames)


class Slide:
    """The pictures of one film for a slide. All have the same arrangement."""

    def __init__(self, beats: Sequence[Beat], last: Beat, setting: Setting) -> None:
        """Prepare for the steps up to `last`."""
        self.first = framed(beats[0].event.last)
        self.stage = Stage(SLIDE, tuple(self.first["nodes"]), setting)
        self.parts = self.stage.arrangements[last.account.has_logs]
        self.client: Group | None = None
        if self.parts.logs is not None:
            self._line_up(_order_by_side(beats), self.parts.logs, last)
        start_us = beats[0].time_us
        margin_us = max((last.time_us - start_us) // 12, 1_000)
        self.range_us = start_us, last.time_us + margin_us
        steps = (step for beat in beats for step in beat.event.steps)
        self.turns = [
            step
            for step in steps
            if step.kind in summaries.GROUP_LANE_KINDS and step.time_us >= start_us
        ]
        """The steps that show on the group's lane: changes of role, faults and violations."""
        events = list_events(self.first, self.turns, self.stage.names)
        self.timeline = Timeline(self.first, self.range_us, events)

    def _line_up(self, names: tuple[str, ...], box: Box, last: Beat) -> None:
        """Put the servers in a row. In a small group, the clients have room, too."""
        row = self.parts.ring.box
        nodes = list(framed(last.event.last)["nodes"].values())
        clients = self.stage.setting.clients
        max_servers = (
            MAX_SERVERS_WITH_SEVERAL_CLIENTS if len(clients) > 1 else MAX_SERVERS_WITH_CLIENT
        )
        if len(names) <= max_servers and logs.find_newest_value(nodes, nodes):
            column = box.w / (len(names) + 1)
            self.client = draw_client_column(clients, box.x + column / 2, row.level)
            box = box._replace(x=box.x + column, w=box.w - column)
        ring = Ring.row(names, row._replace(x=box.x, w=box.w))
        self.parts = self.parts._replace(ring=ring, logs=box)

    def scene(self, beat: Beat, caption: Words) -> Scene:
        """Draw one step."""
        frame = framed(beat.event.last)
        ring = self.parts.ring
        shapes = list(self.stage.servers(frame, beat.account, ring))
        actor = beat.event.step.actor
        # The receiver of a lost message does nothing.
        if actor in ring.places and beat.event.step.kind != "message_lost":
            halo_radius = ring.radius + (
                HALO_WIDTH_IN_ROW if self.parts.logs else HALO_WIDTH_IN_RING
            )
            shapes.append(
                Circle("halo", *ring.places[actor], halo_radius, fill="tint:orange", layer=-1)
            )
        names = self.stage.names if len(ring.places) <= MAX_DETAILED_SERVERS else ()
        rows = self.stage.describer.describe(beat, self.parts, names)
        if self.parts.logs is not None:
            shapes += self._draw_row(beat, self.parts)
            return SLIDE.scene(shapes, caption=caption, description=rows)
        box = self.parts.lanes
        assert box is not None
        axis = TimeAxis(
            *self.range_us, box.x, box.x + box.w, box.y - AXIS_ABOVE_LANE, box.y + box.h
        )
        turns = [step for step in self.turns if step.index <= beat.event.last.index]
        shapes += self._draw_ring(beat)
        shapes += summaries.draw_group_lane(self.first, turns, axis, box, beat.time_us)
        timeline = self.timeline.describe_until(beat.event.last)
        rows = (*rows, *timeline, describe_playhead(beat.time_us))
        return SLIDE.scene((*shapes, *axis.shapes()), caption=caption, axis=axis, description=rows)

    def _draw_ring(self, beat: Beat) -> Iterator[Shape]:
        frame = framed(beat.event.last)
        ring = self.parts.ring
        yield from self.stage.surroundings(frame, beat.account, self.parts)
        if not beat.account.is_settled:
            yield from traffic.draw_messages_halfway(frame, ring)
        if race := summaries.race_of(beat.event, beat.account):
            # A cross on every rival would look like a crash.
            refusing = "" if beat.account.is_settled else beat.event.step.actor
            names = (
                voter
                for voter, reason in race.refused
                if reason != ROUTINE_REFUSAL or voter == refusing
            )
            yield from (traffic.draw_ballot(name, ring, "cross") for name in names)

    def _draw_row(self, beat: Beat, parts: Arrangement) -> Iterator[Shape]:
        frame = framed(beat.event.last)
        ring = parts.ring
        past = self.stage.setting.past
        assert parts.logs is not None
        voters = beat.account.group["voters"] or tuple(ring.places)
        # A new leader's empty entries matter only if a mistake or a missing rule may affect logs.
        with_empty = past.has_mistakes or not VOTING_RULES.issuperset(past.off)
        if self.client is not None:
            yield self.client
        if len(ring.places) <= MAX_SERVERS_ON_CARDS and not frame["blocked"]:
            yield from _draw_cards(ring, self.client)
        yield from partitions.draw_side_boxes(frame, ring, voters, parts.form.height)
        yield from partitions.draw_blocked_arcs(frame, ring)
        yield from logs.draw_log_columns(
            frame,
            ring,
            parts.logs,
            with_empty=with_empty,
            values=past.values,
            snapshots=past.snapshots,
        )
        race = summaries.race_of(beat.event, beat.account)
        if race is None:
            yield from summaries.draw_copy_counts(frame, ring, voters, past.values)
            return
        for name, sign in summaries.list_ballot_signs(race, frame).items():
            yield traffic.draw_ballot(name, ring, sign)
        yield from summaries.draw_vote_count(race, frame, ring)


def _draw_cards(ring: Ring, client: Group | None) -> Iterator[Shape]:
    for name, (x, _) in ring.places.items():
        area = x - CARD_WIDTH / 2, CARD_TOP, CARD_WIDTH, CARD_HEIGHT
        yield Rect(f"card/{name}", *area, r=14, fill="card", stroke="line", layer=-2)
    if client is not None:
        y = ring.box.level
        start_x = number_at(client.x, 0) + CLIENT_TO_ARROW
        end_x = min(x for x, _ in ring.places.values()) - (CARD_WIDTH / 2 + ARROW_TO_CARD)
        yield Line("client/way", start_x, y, end_x, y, stroke="muted", arrow=True)


def _order_by_side(beats: Sequence[Beat]) -> tuple[str, ...]:
    """Return the servers in an order in which the sides of the first partition stand together."""
    for beat in beats:
        if len(sides := partitions.sides_of(framed(beat.event.last))) > 1:
            return tuple(name for side in sides for name in side)
    return tuple(framed(beats[0].event.last)["nodes"])


def _transition_scene(before: Scene, after: Scene, beat: Beat) -> Scene | None:
    """Return the picture between two steps, in which new copies of a value are still at the
    leader or its client. The player moves them to their logs, and only then changes the caption.
    """
    leader = leader_of(framed(beat.event.last))
    old_ids = {shape.id for shape in before.shapes}
    groups = {shape.id: shape for shape in after.shapes if isinstance(shape, Group)}
    moved: dict[str, Shape] = {}
    for shape_id, shape in groups.items():
        kind, _, entry = shape_id.partition("/")
        if leader is None or kind != "entry" or shape_id in old_ids:
            continue
        _, _, index_and_term = entry.partition("/")  # the ID is entry/SERVER/INDEX/TERM
        # A follower's copy comes from the leader's log, and the leader's own from the client.
        source = groups.get(f"entry/{leader['id']}/{index_and_term}", shape)
        if source is shape:
            source = groups.get("client", shape)
        if source is not shape:
            moved[shape_id] = replace(shape, x=source.x, y=source.y, layer=1, opacity=0.0)
    if not moved:
        return None
    return replace(before, shapes=(*before.shapes, *moved.values()))
