"""One moment of a Raft group as shapes: the ring of servers, the votes, the logs, and the lanes.

There is one drawing for a page, a slide and a phone. `election_scene` draws a single step. A film
draws hundreds of similar ones, so `Stage` keeps each part until what it shows has changed.

A `Beat` is one step of the film, and its `Account` summarizes the run so far. A `Course` is what
happens in the window of time that the lanes show, and `grid` is the geometry of those lanes.

Left out: the layout of data centers. All servers are on one ring, whatever their network distance.
"""

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any, NamedTuple, cast

from k8sedu.language import Words, plural, say
from k8sedu.raft.frames import GroupFrame, MessageFrame, NodeFrame, frame_of
from k8sedu.raft.views.election import logs, partitions, servers, traffic
from k8sedu.raft.views.election.account import Account
from k8sedu.raft.views.election.arrangement import (
    Arrangement,
    Point,
    Ring,
    arrange,
    arrange_with_notes,
    between_elections,
    name_overhang,
)
from k8sedu.raft.views.election.clients import draw_clients, place_clients
from k8sedu.raft.views.election.close_up import CloseUp, add_close_up, close_ups
from k8sedu.raft.views.election.description import Describer
from k8sedu.raft.views.election.details import node_details
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.extras import NO_EXTRAS, Extras
from k8sedu.raft.views.election.history import CLOSE_UP, Timeline
from k8sedu.raft.views.election.lane_notes import NARROW, Annotator, draw_brackets
from k8sedu.raft.views.election.lanes import TOO_MANY, Course, Lanes, draw_arrow_key, draw_lanes
from k8sedu.raft.views.election.races import read_open_races, rivals
from k8sedu.raft.views.election.servers import ROLES, Look
from k8sedu.raft.views.election.tally import ROUTINE_REFUSAL, draw_tally
from k8sedu.raft.views.election.windows import (
    MAX_DETAILED_SERVERS,
    Beat,
    Window,
    lanes_of,
    longest_timeout_us,
)
from k8sedu.raft.views.moment import NO_PAST, Past, configuration
from k8sedu.raft.views.narration.captions import caption
from k8sedu.raft.views.words import label_servers, list_long_names
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.layout.sentence_room import fit_headline
from k8sedu.stage.layout.text_styles import body_text, bold_right, muted_right
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Description, StateRow
from k8sedu.stage.scenes.forms import PAGE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Label, Rect, Shape
from k8sedu.trace import Frozen, NoFramesError, Step, Trace

FramesError = NoFramesError
framed = frame_of
LOST_KINDS = frozenset({"message_lost", "message_dropped"})
type Shapes = tuple[Shape, ...]

LANE_NAME_GAP = 10
BUTTON_PADDING_LEFT = 6
BUTTON_PADDING_RIGHT = 4


def election_scene(
    step: Step,
    previous: Frozen | Step | None = None,
    *,
    is_live: bool = False,
) -> Scene:
    """Draw one step with its caption; `previous` is the previous step or frame.

    A single step has no past, so the lanes begin at its time, and the tally has the votes of the
    current candidates. For the whole picture, use `film(trace).frame_at(time_us).scene`.

    Raises:
        FramesError: the step has no frame.
    """
    before = cast("GroupFrame | None", previous.frame if isinstance(previous, Step) else previous)
    frame = frame_of(step)
    event = Event((step,), before)
    # Build a run of this one step. A made-up start event initializes the account from its frame.
    first = Event((step._replace(kind="start"),), None)
    account = Account(races=read_open_races(before or frame)).after(first)
    beats = (Beat(event, account.after(event), step.time_us),)
    trace = Trace("raft", 0, Frozen(), (step._replace(index=0),))
    full_us = longest_timeout_us(trace)
    end_us = step.time_us + full_us
    window = Window(
        start_us=step.time_us,
        end_us=end_us,
        until_us=step.time_us,
        before=account,
        beats=beats,
        lanes=lanes_of(beats),
        last_index=0,
    )
    setting = Setting(full_us, Past.of(trace), is_live=is_live, clients=tuple(frame["clients"]))
    stage = Stage(PAGE, tuple(frame["nodes"]), setting)
    stage.open(Course.of(trace, window))
    # A step does not tell whether it comes from a schedule, whose timeouts have no length.
    text = caption(step, before, frame, Past(has_clock=False))
    return stage.scene(beats[0], text, subtitle=members(frame))


def members(frame: GroupFrame) -> Words:
    """Return the number of members as a label."""
    size = len(configuration(frame)["voters"])
    return say("{m}", "{size} 个成员", m=plural(size, "member"), size=size)


class Setting(NamedTuple):
    """What is the same in all pictures of a run."""

    full_us: int
    """The time that a full timer ring stands for: the longest election timeout."""
    past: Past = NO_PAST
    extras: Extras = NO_EXTRAS
    is_live: bool = False
    shows_all: bool = False
    """Whether the ring has every message, also acknowledgements."""
    has_given_logs: bool = False
    """Whether the run starts from a situation, whose logs need more room than the votes."""
    clients: tuple[str, ...] = ()
    loss: float = 0.0
    """The share of messages that the network loses at the start."""


class Stage:
    """The picture of one run in one form, on which each server keeps its place."""

    def __init__(
        self, form: Form, names: tuple[str, ...], setting: Setting, fixed: Arrangement | None = None
    ) -> None:
        """Begin without a window; call `open` before the first scene. A walkthrough has a `fixed`
        arrangement, which does not follow the elections.
        """
        self.setting = setting
        self.names = names
        self.labels = label_servers(names)
        self.long_names = list_long_names(names, setting.past.values)
        self.describer = Describer(setting.past, setting.extras, shows_all=setting.shows_all)
        self._timeline: Timeline | None = None
        self.is_brief = form.is_brief
        self.arrangements = {
            has_logs: place_clients(arrange(form, names, has_logs=has_logs), setting.clients)
            for has_logs in (False, True)
        }
        """Whether the picture has logs → its layout."""
        without_votes = between_elections(form, names, has_wide_logs=setting.has_given_logs)
        if setting.extras.note:
            without_votes = arrange_with_notes(form, names)
        self._layout_between_elections = place_clients(without_votes, setting.clients)
        if fixed is not None:
            self.arrangements = {False: fixed._replace(logs=None), True: fixed}
            self._layout_between_elections = fixed
        self.axis: TimeAxis | None = None
        self._course: Course | None = None
        self._grid: Lanes | None = None
        self._window_shapes: Shapes = ()
        self._close_ups: list[tuple[CloseUp, Shapes]] = []
        self._shape_cache: dict[object, tuple[object, Shapes]] = {}
        """The name of a part → the state from which it was last drawn, and its shapes."""
        self._flights: dict[str, tuple[MessageFrame, Ring, bool, Shape]] = {}
        """The number of a message → the three arguments of `_draw_flight`, and its result."""
        self._flight_paths: dict[tuple[str, str, Box], tuple[Point, Point]] = {}

    def open(self, course: Course, *, has_lanes: bool = True) -> None:
        """Draw the lanes of a window, which the following scenes share."""
        if course is self._course:
            return
        self._course = course
        self._timeline = Timeline.of(course)
        # The lanes have the same place with and without logs.
        box = self.arrangements[False].lanes
        assert box is not None
        grid = self._grid = Lanes.of(course.window, box, len(self.names))
        self.axis = grid.axis
        if not has_lanes:
            return
        self._window_shapes = tuple(self._draw_window(course, grid))
        self._close_ups = [
            (
                close_up,
                add_close_up(self._window_shapes, close_up, course, grid, self.setting.full_us),
            )
            for close_up in close_ups(course, grid)
        ]

    def _draw_window(self, course: Course, grid: Lanes) -> Iterator[Shape]:
        yield draw_lanes(course, grid, self.setting.full_us)
        yield draw_brackets(course, grid)
        yield Annotator(course, grid).draw_notes()
        yield from grid.axis.shapes()
        yield from self._draw_more_lanes(grid)
        yield from draw_arrow_key(course, grid)

    def scene(self, beat: Beat, why: str | Words, **fields: Any) -> Scene:
        """Draw one moment on a page or a phone; `fields` are those of `Scene`."""
        frame = frame_of(beat.event.last)
        account = beat.account
        layout = self.arrangements[account.has_logs]
        last_led_term, _ = account.led
        is_decided = not account.races or account.races[-1].term <= last_led_term
        if account.has_logs and is_decided and not account.shows_votes:
            layout = self._layout_between_elections
        shapes = (
            *(
                self._draw_ring(beat, layout)
                if layout.has_ring
                else self._name_lanes(frame, account)
            ),
            *self._draw_logs(frame, account, layout),
            *self._draw_lanes(beat),
        )
        fields.setdefault("title", fit_headline(account.headline, self.long_names))
        fields["description"] = self._describe_state(beat, layout)
        return layout.form.scene(shapes, caption=why, axis=self.axis, **fields)

    def _describe_state(self, beat: Beat, layout: Arrangement) -> Description:
        assert self._grid is not None
        assert self._timeline is not None
        rows = self.describer.describe(beat, layout, self._grid.names)
        if self._course and self._course.omits_replies:
            rows = (*rows, StateRow(TOO_MANY, parts="messages timeline"))
        close_up = () if self._draw_lanes(beat) is self._window_shapes else (CLOSE_UP,)
        return (*rows, *self._timeline.describe_until(beat.event.last), *close_up)

    def _draw_cached(
        self, name: object, key: object, draw: Callable[[], Iterable[Shape]]
    ) -> Shapes:
        """Return the shapes of this name from last time, unless `key` has changed."""
        cached_key, shapes = self._shape_cache.get(name, (None, None))
        if shapes is None or cached_key != key:
            shapes = tuple(draw())
            self._shape_cache[name] = key, shapes
        return shapes

    # -- the ring ----------------------------------------------------------------------------------

    def _draw_ring(self, beat: Beat, layout: Arrangement) -> Shapes:
        frame = frame_of(beat.event.last)
        account = beat.account
        ring = layout.ring
        return (
            *self.surroundings(frame, account, layout),
            *self.servers(frame, account, ring),
            *self._draw_refusals(beat, ring),
            *self._draw_messages(beat, ring),
        )

    def surroundings(
        self, frame: GroupFrame, account: Account, parts: Arrangement
    ) -> Iterator[Shape]:
        """Draw what stands between and beside the servers: walls, votes and clients."""
        ring = parts.ring
        box = parts.votes
        past = self.setting.past
        if frame["blocked"]:
            yield from self._draw_cached(
                "walls", (frame["blocked"], ring), lambda: partitions.draw_walls(frame, ring)
            )
        if account.shows_votes and account.races:
            key = account.races, ring
            arrows = self._draw_cached(
                "arrows", key, lambda: traffic.draw_vote_arrows(rivals(account.races), ring)
            )
            # The word at an arrow would lie on a wall.
            yield from (
                shape for shape in arrows if not (frame["blocked"] and isinstance(shape, Label))
            )
        if frame["clients"]:
            yield from self._draw_cached(
                "clients", (frame["clients"], ring), lambda: [draw_clients(frame, ring)]
            )
        if box is not None:
            group = account.group
            tally_key = account.races, account.is_settled, group["voters"], group["outgoing"], box
            yield from self._draw_cached(
                "votes", tally_key, lambda: [draw_tally(account, box, past, self.labels)]
            )

    def servers(self, frame: GroupFrame, account: Account, ring: Ring) -> Iterable[Shape]:
        """Draw the servers with their timers, and their names at the lanes."""
        if len(self.names) > MAX_DETAILED_SERVERS:
            return self._draw_large_group(frame, account, ring)
        shapes: list[Shape] = []
        group_key = account.group, account.reigns, frame["blocked"], ring, self._grid
        for name, node in frame["nodes"].items():
            # This inlines `_draw_cached`, because it runs for every server in every frame.
            key = node, group_key
            cached_key, server_shapes = self._shape_cache.get(name, (None, ()))
            if cached_key != key:
                server_shapes = self._draw_server(node, frame, account, ring)
                self._shape_cache[name] = key, server_shapes
            shapes += server_shapes
        return shapes

    def _read_look(self, node: NodeFrame, account: Account) -> Look:
        note = self.setting.extras.note
        return Look.of(node, account.group, account.reigns, note(node) if note else "")

    def _draw_server(
        self, node: NodeFrame, frame: GroupFrame, account: Account, ring: Ring
    ) -> Shapes:
        look = self._read_look(node, account)
        name = look.name
        is_brief = self.is_brief
        extra_details = self.setting.extras.details
        timer: Shapes = ()
        if look.has_timer and (due_us := node["timer_due_us"]) is not None:
            full_us = self.setting.full_us
            timer = self._draw_cached(
                ("timer", name),
                (look, ring, due_us),
                lambda: servers.draw_timer(look, ring, due_us, full_us, is_brief=is_brief),
            )
        # The details panel shows the log and the vote, so they are part of the cache key.
        log_key = node["log"][-1:], node["snapshot_index"], node["commit_index"], node["machine"]
        vote_key = node["voted_for"], node["votes"]
        state = (
            look,
            ring,
            frame["blocked"],
            vote_key,
            log_key,
            extra_details and extra_details(node),
        )
        disc = self._draw_cached(
            ("node", name), state, lambda: [self._draw_node(node, look, frame, ring)]
        )
        description = self._draw_cached(
            ("role", name),
            (look, ring),
            lambda: servers.draw_description(look, ring, is_brief=is_brief),
        )
        return (*disc, *description, *timer, *self._draw_lane_name(look))

    def _draw_node(self, node: NodeFrame, look: Look, frame: GroupFrame, ring: Ring) -> Group:
        note = ROLES[look.role] if look.role in ("learner", "outside") else None
        details = node_details(node, note)
        if self.setting.extras.details:
            # Another system's row replaces the last one, which shows the state machine.
            details = (*details[:-1], self.setting.extras.details(node))
        menu = None
        if self.setting.is_live:
            menu = servers.menu_of(look, is_cut_off=look.name in partitions.cut_off(frame))
        name = look.name
        disc = self._draw_cached(
            ("disc", name), (look, ring), lambda: servers.draw_disc(look, ring)
        )
        is_large_group = len(self.names) > MAX_DETAILED_SERVERS
        # Leaders and candidates, the roles with a color, are enlarged and overlap their neighbors.
        layer = 3 if look.role in servers.COLORS and is_large_group else 2
        return Group(
            f"node/{name}",
            *ring.places[name],
            disc,
            layer=layer,
            label=servers.describe_server(look),
            details=() if is_large_group else details,
            menu=menu,
        )

    def _draw_large_group(self, frame: GroupFrame, account: Account, ring: Ring) -> Shapes:
        """Draw a large group as one shape without timers, which changes only with a role."""

        def draw_dot(node: NodeFrame) -> Shapes:
            look = self._read_look(node, account)._replace(has_timer=False, is_writing=False)
            key = look, ring, frame["blocked"]
            return self._draw_cached(
                ("node", look.name), key, lambda: [self._draw_node(node, look, frame, ring)]
            )

        def draw() -> Iterator[Shape]:
            dots = tuple(dot for node in frame["nodes"].values() for dot in draw_dot(node))
            yield from self._draw_cached(
                "dots", dots, lambda: [Group("servers", 0, 0, dots, layer=2)]
            )
            yield from self._name_lanes(frame, account)

        # Only an event that changes the account can change a role.
        return self._draw_cached("crowd", (account, ring, self._grid), draw)

    def _draw_refusals(self, beat: Beat, ring: Ring) -> Shapes:
        """Put a cross on a server that has just refused its vote, or has a reason that lasts."""
        account = beat.account
        if not account.shows_votes or len(self.names) > MAX_DETAILED_SERVERS:
            return ()
        frame = frame_of(beat.event.last)
        names = []
        if account.races and account.races[-1].is_open(frame):
            names = [
                name for name, reason in account.races[-1].refused if reason != ROUTINE_REFUSAL
            ]
        if "refuse_vote" in beat.event.kinds:
            names.append(beat.event.last.actor)
        refusing = tuple(dict.fromkeys(names))
        return self._draw_cached(
            "refusals",
            (refusing, ring),
            lambda: (traffic.draw_ballot(name, ring, "cross") for name in refusing),
        )

    def _draw_messages(self, beat: Beat, ring: Ring) -> list[Shape]:
        """Draw the messages in flight, and the cross of one that has just been lost."""
        event = beat.event
        setting = self.setting
        frame = frame_of(event.last)
        nodes = frame["nodes"]
        flights = {}
        lane_names = self._grid.names if self._grid and len(nodes) > MAX_DETAILED_SERVERS else None
        # The picture of a win belongs to the votes, not to the winner's first entries.
        has_logs = beat.account.has_logs and not beat.account.shows_votes
        for number, original in frame["messages"].items():
            message = (
                traffic.mark_lost_if_blocked(original, frame) if frame["blocked"] else original
            )
            receiver = message["receiver"]
            if lane_names and (receiver not in lane_names or message["sender"] not in lane_names):
                continue
            is_receiver_down = receiver in nodes and nodes[receiver]["status"] == "stopped"
            if not setting.shows_all and (is_receiver_down or message["kind"] == "heartbeat_reply"):
                continue
            cache_entry = self._flights.get(number)
            if cache_entry is None or cache_entry[:3] != (message, ring, has_logs):
                cache_entry = (
                    message,
                    ring,
                    has_logs,
                    self._draw_flight(message, ring, has_logs=has_logs),
                )
            flights[number] = cache_entry
        self._flights = flights
        shapes = [shape for _, _, _, shape in flights.values()]
        if event.step.kind == "become_leader" and beat.account.races:
            shapes += traffic.draw_late_votes(frame, event.step, rivals(beat.account.races), ring)
        if event.last.kind in LOST_KINDS and event.before is not None:
            lost_message = event.before["messages"].get(str(event.last.detail.get("message")))
            if lost_message:
                shapes.append(
                    traffic.draw_loss(
                        traffic.mark_lost_if_blocked(lost_message, frame), ring, event.last.time_us
                    )
                )
        return shapes

    def _draw_flight(self, message: MessageFrame, ring: Ring, *, has_logs: bool) -> Shape:
        sender = message["sender"]
        receiver = message["receiver"]
        key = sender, receiver, ring.box
        if key not in self._flight_paths:
            self._flight_paths[key] = traffic.flight_way(sender, receiver, ring)
        is_live = self.setting.is_live
        return traffic.draw_flight(
            message, ring, self._flight_paths[key], has_logs=has_logs, is_live=is_live
        )

    # -- logs and lanes ----------------------------------------------------------------------------

    def _draw_lanes(self, beat: Beat) -> Shapes:
        """Return the lanes with the current close-up, or else `_window_shapes` itself."""
        if beat.account.shows_votes:
            for close_up, shapes in self._close_ups:
                if close_up.vote.start_us <= beat.time_us < close_up.until_us:
                    return shapes
        return self._window_shapes

    def _draw_logs(self, frame: GroupFrame, account: Account, layout: Arrangement) -> Shapes:
        box = layout.logs
        if box is None or self._grid is None:
            return ()
        names = self._grid.names
        voters = account.group["voters"]
        nodes = [frame["nodes"][name] for name in names]
        states = [
            (
                node["log"][-1:],
                node["snapshot_index"],
                node["commit_index"],
                _status_and_leadership(node),
            )
            for node in nodes
        ]

        def draw() -> Iterator[Shape]:
            values = self.setting.past.values
            draw_row = partial(
                logs.draw_log_row,
                values=values,
                with_terms=not layout.has_ring,
                snapshots=self.setting.past.snapshots,
            )
            overhang = name_overhang(self.names)
            rows_box = box._replace(x=box.x + overhang, w=box.w - overhang)
            columns = logs.lay_out_columns(nodes, rows_box, values, layout.entry_width)
            yield from self._draw_cached(
                "panel",
                (names, box),
                lambda: [logs.draw_panel(box, names, self.labels, has_ring=layout.has_ring)],
            )
            if frame["blocked"]:
                yield from logs.draw_partition_sides(
                    box, names, partitions.sides_of(frame), partitions.majority_of(frame)
                )
            yield from self._draw_cached(
                "indexes", columns, lambda: [logs.draw_index_header(columns, box)]
            )
            for number, node in enumerate(nodes):
                place = number, len(nodes)
                key = states[number], columns, place, box
                yield from self._draw_cached(
                    ("log", node["id"]), key, partial(draw_row, node, columns, rows_box, place)
                )
            all_nodes = list(frame["nodes"].values())
            voting_nodes = [node for node in all_nodes if node["id"] in voters]
            yield from logs.draw_footer(voting_nodes, all_nodes, box, values)

        # The count below the logs also depends on the servers that have no row.
        is_large = len(nodes) < len(self.names)
        key = names, voters, states, box, frame["blocked"], is_large and frame["nodes"]
        return self._draw_cached("logs", key, draw)

    def _name_lanes(self, frame: GroupFrame, account: Account) -> Iterator[Shape]:
        for name in self._grid.names if self._grid else ():
            yield from self._draw_lane_name(self._read_look(frame["nodes"][name], account))

    def _draw_lane_name(self, look: Look) -> Shapes:
        grid = self._grid
        if grid is None or look.name not in grid.names:
            return ()
        key = look.role, grid.y(look.name), grid.high
        return self._draw_cached(
            ("lane", look.name),
            key,
            lambda: [draw_lane_name(look, grid, is_live=self.setting.is_live, labels=self.labels)],
        )

    def _draw_more_lanes(self, grid: Lanes) -> Iterator[Shape]:
        if hidden := len(self.names) - len(grid.names):
            y = grid.box.y + grid.box.h - grid.pitch / 2
            text = say("+{k} more", "另 {k} 个", k=hidden) if grid.box.w > NARROW else f"+{hidden}"
            yield muted_right("lanes/more", grid.box.x - LANE_NAME_GAP, y, text)


def _status_and_leadership(node: NodeFrame) -> tuple[str, bool]:
    return node["status"], node["role"] == "leader"


def draw_lane_name(look: Look, grid: Lanes, *, is_live: bool, labels: Labels = NO_LABELS) -> Group:
    """Write a server's name, and on a page its role, left of its lane. In a lab, a click on it
    stops or starts the server.
    """
    shape_id = f"switch/{look.name}"
    right = grid.box.x - LANE_NAME_GAP
    is_down = look.role == "stopped"
    parts: list[Shape] = [
        bold_right(f"{shape_id}/name", right, 0, labels[look.name], label=labels.tooltip(look.name))
    ]
    if grid.box.w > NARROW:
        weight, ink = (600, look.ink) if look.role in servers.COLORS else (400, "muted")
        left = BUTTON_PADDING_LEFT if is_live else 0
        role = body_text(f"{shape_id}/role", left, 0, ROLES[look.role], weight=weight, fill=ink)
        parts.append(role)
    if not is_live:
        return Group(shape_id, 0, grid.y(look.name), tuple(parts))
    area = 1, -grid.high / 2, right + BUTTON_PADDING_RIGHT, grid.high
    button = Rect(f"{shape_id}/button", *area, r=5, fill="paper", stroke="line", width=1)
    template = Words("Restart {n}", "重启 {n}") if is_down else Words("Crash {n}", "使 {n} 崩溃")
    menu = "start" if is_down else "stop"
    return Group(
        shape_id,
        0,
        grid.y(look.name),
        (button, *parts),
        label=say(*template, n=look.name),
        menu=menu,
    )
