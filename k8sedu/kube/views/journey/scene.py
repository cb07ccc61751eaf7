"""Draw one step of a journey: the nodes, the stations, the API server and etcd, and two cards.

A station is a component on the Pod's way. The stations form a row above two bands, the API server
and etcd. A station's write is an arrow down to its record in etcd, from which a dashed watch arrow
leads up to the next station. On a phone, the chain runs downward, with the bands to its right.

Step n shows station n at work, and step `route.passed` shows the verdict with its small print (the
assumptions). A box's center is (`middle`, `level`).
"""

from collections.abc import Iterator, Sequence
from itertools import zip_longest
from typing import Any, NamedTuple

from k8sedu.kube.apiserver.object_history import Version, is_ready
from k8sedu.kube.views.journey.card_shapes import (
    PAD,
    ROW,
    draw_card,
    measure_card,
    shorten,
    wrap_rows,
)
from k8sedu.kube.views.journey.cards import Card
from k8sedu.kube.views.journey.machines import Machines, draw_arrow_to_pod, draw_machines, place_pod
from k8sedu.kube.views.journey.stations import Route, Station
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.layout.script_note import wrap_script
from k8sedu.stage.layout.text_styles import (
    body_right,
    body_text,
    bold_right,
    bold_text,
    muted_right,
    muted_text,
)
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.forms import PHONE, SLIDE, Form
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Group, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest, wrap

MARGIN = 2
GAP = 5
LINE = 17
BOX_HEIGHT = 38
WIDEST_BOX = 124
BAND_LABEL = 78
"""The room for the names of the two bands, to the right of the last record."""
NODE_HEIGHT = 26
LANE = {"page": 20, "slide": 14, "phone": 20}
"""The room between the nodes and the stations, in which a request travels."""
REQUEST_LABEL = 216
"""The room for the request's address, to the right of the nodes."""
PHONE_BOX = 112
PHONE_API = 164
PHONE_ETCD = 208
"""On a phone: the width of a station, and the left edges of the two bands."""
MAX_SMALL_PRINT_LINES = {"page": 8, "slide": 2, "phone": 14}
MAX_ROWS = {"page": 5, "slide": 3, "phone": 4}
MAX_WRAPPED_ROWS = 7
CONTROLLER = Words("controller", "控制器")
NAMES = {"scheduler": Words("scheduler", "调度器"), "client": Words("client", "客户端")}
PICTURES = {
    "scheduler": "scheduling",
    "EndpointSlice": "routing",
    "kube-proxy": "routing",
    "client": "routing",
}
"""The first word of a station → the view that opens from it."""
type Cards = tuple[tuple[str, Card], ...]
"""Each card has the name of its part."""


class Moment(NamedTuple):
    """What one step shows. After the passed stations comes the verdict."""

    number: int
    time_us: int
    next_us: int
    cards: Cards
    machines: Machines


class Fold(NamedTuple):
    """Sentences that appear when the reader selects their title."""

    title: Words
    sentences: tuple[Words, ...]


class Ending(NamedTuple):
    """What the verdict's step shows below the stations. All steps leave room for it."""

    cards: Cards
    small_print: tuple[Words, ...]
    fold: Fold | None


class Painter:
    """Draws all steps of a journey in one form."""

    def __init__(
        self,
        form: Form,
        route: Route,
        service: Version | None,
        ending: Ending,
        close_ups: Sequence[str],
        *,
        names: frozenset[str] = frozenset(),
        script: Description = (),
        has_nodes: bool = True,
    ) -> None:
        """`service` is the Service's own write, `close_ups` are the views that can open, and
        `names` may be shortened. `script` is the note on the faults of the run.
        """
        self.names = names
        self.route = route
        self.service = service
        self.close_ups = close_ups
        self.is_phone = form is PHONE
        self.form = form
        self.has_nodes = has_nodes
        max_lines = MAX_SMALL_PRINT_LINES[form.name]
        self.small_print = _wrap_all(ending.small_print, form.width - 2 * MARGIN, max_lines)
        is_full = form is SLIDE and len(self.small_print) == max_lines
        self.fold = None if is_full else ending.fold
        if self.is_phone:
            self._arrange_downward()
        else:
            self._arrange_across()
        self.script = wrap_script(script, form.width - 2 * MARGIN)
        self.card_rows = MAX_ROWS[form.name]
        if form is SLIDE:  # it cannot grow, so its cards give way
            self.card_rows = max(self.card_rows - len(self.script), 1)
        else:
            boxes = self._place_cards(ending.cards)
            for (part, card), box in zip(ending.cards, boxes, strict=False):
                if part == "verdict":
                    needed = min(len(wrap_rows(card, box.w)), MAX_WRAPPED_ROWS)
                    self.card_rows = max(self.card_rows, needed)
        stacked_cards = 2 if self.is_phone else 1
        self.script_top = self.cards_top + (self.card_height + GAP) * stacked_cards + 10
        self.foot = self.script_top + LINE * len(self.script)
        self.height = self.foot + LINE * len(self.small_print) + ROW / 2
        if form is SLIDE:
            self.height = form.height

    def _arrange_across(self) -> None:
        """Place the nodes, the stations (`boxes`), the bands and the records, from the top down."""
        stations = self.route.stations
        is_slide = self.form is SLIDE
        min_widths = [self._measure_station(station) for station in stations]
        width = self.form.width
        self.nodes = Box(MARGIN, MARGIN, width - 2 * MARGIN - REQUEST_LABEL, NODE_HEIGHT)
        top: float = MARGIN
        if self.has_nodes:
            top += NODE_HEIGHT + LANE[self.form.name]
        self.lane_y = top - LANE[self.form.name] / 3
        # kube-proxy and the client write nothing, so the bands have room for their names there.
        label_width = 0 if stations[-1].name == "client" else BAND_LABEL
        total_width = self.form.width - 2 * MARGIN - label_width
        total_width -= GAP * (len(stations) - 1)
        # Shrink all stations alike if they do not fit, and share any spare room equally.
        min_widths = [min_width * min(total_width / sum(min_widths), 1) for min_width in min_widths]
        spare = (total_width - sum(min_widths)) / len(stations)
        self.boxes = []
        x = float(MARGIN)
        for min_width in min_widths:
            self.boxes.append(
                Box(x, top, max(min_width, min(min_width + spare, WIDEST_BOX)), BOX_HEIGHT)
            )
            x += min_width + spare + GAP
        self.api = Box(0, top + BOX_HEIGHT + (18 if is_slide else 26), width, 20)
        top = self.api.y + self.api.h + (6 if is_slide else 14)
        record_height = BOX_HEIGHT if is_slide else BOX_HEIGHT + ROW
        self.records = [Box(box.x, top + GAP, box.w, record_height) for box in self.boxes]
        service_height = ROW + 2 if self.service else 0
        self.etcd = Box(0, top, width, record_height + 2 * GAP + service_height)
        # The width of 0 is replaced in `_draw_service_record`.
        self.service_box = Box(MARGIN, top + record_height + GAP + 3, 0, ROW)
        self.cards_top = self.etcd.y + self.etcd.h + PAD

    def _measure_station(self, station: Station) -> float:
        """Return the width that a station and its record need to show their texts in full."""
        name, role = name_station(station)
        widths = [widest(name, weight=600), widest(role)]
        if station.write:
            widths.append(widest(station.write.object.kind))
            widths.append(widest(_name_revision(station.write), weight=600) - PAD / 2)
        obstacle = self.route.obstacle
        if obstacle and obstacle.station == station.name:
            widths.append(widest(obstacle.mark))
        return max(widths) + GAP

    def _arrange_downward(self) -> None:
        """Set the same attributes as `_arrange_across`, for a phone."""
        width = self.form.width
        tops = [ROW + GAP + (BOX_HEIGHT + GAP) * n for n in range(len(self.route.stations))]
        self.boxes = [Box(MARGIN, top, PHONE_BOX, BOX_HEIGHT) for top in tops]
        self.records = [
            Box(PHONE_ETCD + GAP, top, width - PHONE_ETCD - 2 * GAP, BOX_HEIGHT) for top in tops
        ]
        bottom = tops[-1] + BOX_HEIGHT + GAP
        self.service_box = Box(PHONE_ETCD + GAP, bottom, self.records[0].w, ROW)
        if self.service:
            bottom += ROW + GAP
        self.api = Box(PHONE_API, ROW, ROW, bottom - ROW)
        self.etcd = Box(PHONE_ETCD, 0, width - PHONE_ETCD, bottom)
        self.lane_y = bottom + LANE["phone"] / 3
        self.nodes = Box(MARGIN, bottom + LANE["phone"], width - 2 * MARGIN, NODE_HEIGHT + ROW)
        self.cards_top = self.nodes.y + self.nodes.h + PAD

    def draw(self, moment: Moment) -> Scene:
        """Return the picture of one step, without its title and caption."""
        shapes = [*self._draw_bands(moment)]
        for number in range(len(self.route.stations)):
            shapes += [*self._draw_arrows(number, moment), self._draw_station(number, moment)]
        shapes += self._draw_dots(moment)
        shapes += self._draw_refusal()
        if self.has_nodes:
            shapes += self._draw_nodes(moment)
        boxes = self._place_cards(moment.cards)
        for place, ((part, card), box) in enumerate(zip(moment.cards, boxes, strict=False)):
            key = f"{part}/{place}"
            shapes.append(draw_card(key, card, box, most_rows=self.card_rows, names=self.names))
        for row, line in enumerate(self.script):
            shapes.append(
                body_text(f"reasons/script/{row}", MARGIN, self.script_top + LINE * row, line)
            )
        if moment.number == self.route.passed:
            shapes += self._draw_small_print()
        return self.form._replace(height=self.height).scene(shapes)

    def _draw_bands(self, moment: Moment) -> Iterator[Shape]:
        api = self.api
        etcd = self.etcd
        name = Words("API server", "API 服务器")
        yield Rect("api/band", *api, r=6, fill="wash:blue", layer=-1)
        if self.is_phone:
            yield Label("api/name", api.x - GAP, ROW / 2, name, weight=600, fill="text:blue")
        else:
            yield bold_right("api/name", api.w - GAP, api.level, name, fill="text:blue")
        yield Rect("etcd/band", *etcd, r=6, fill="wash:grey", layer=-1)
        label = bold_right("etcd/name", etcd.x + etcd.w - GAP, etcd.y + 12, "etcd")
        yield Group("etcd/open", 0, 0, (label,), **self._link_to_view("terms", "etcd"))
        heading = Words("revisions", "修订版本")
        if self.is_phone:
            yield muted_text("etcd/revisions", etcd.x + PAD, label.y, heading)
        else:
            yield muted_right("etcd/revisions", label.x, etcd.y + 12 + LINE, heading)
        if self.service and (moment.number or self.route.passed):
            yield from self._draw_service_record(self.service)

    def _draw_service_record(self, service: Version) -> Iterator[Shape]:
        """Except on a phone, the record extends to the EndpointSlice controller, which reads it."""
        right_edges = (
            box.x + box.w
            for box, station in zip(self.boxes, self.route.stations, strict=True)
            if "Slice" in station.name
        )
        right = next(right_edges, 2 * WIDEST_BOX)
        box = self.service_box._replace(w=self.service_box.w or right - MARGIN)
        name = "" if self.is_phone else f" {service.object.name}"
        revision = service.revision if self.is_phone else _name_revision(service)
        text = say("{n}  Service{x}", "{n}  Service{x}", n=revision, x=name)
        text = fit(text, box.w - PAD)
        yield Rect("record/service/box", *box, r=5, fill="paper", stroke="line", width=1)
        yield body_text("record/service/text", box.x + PAD, box.level, text)

    def _link_to_view(
        self, view: str, name: str | Words, time_us: int | None = None
    ) -> dict[str, Any]:
        """Return the fields of a shape that opens another picture, at its end by default."""
        if view not in self.close_ups:
            return {}
        label = say("{x}: open its picture", "{x}：打开对应的图", x=name)
        return {"menu": view if time_us is None else f"{view}@{time_us}", "label": label}

    def _draw_station(self, number: int, moment: Moment) -> Group:
        station = self.route.stations[number]
        box = self.boxes[number]
        obstacle = self.route.obstacle if moment.number == self.route.passed else None
        is_stop = obstacle is not None and obstacle.station == station.name
        is_done = number <= moment.number and number < self.route.passed
        key = f"{'station' if is_done or is_stop else 'upcoming'}/{_make_station_key(station)}"
        name, role = name_station(station)
        box_style = _choose_box_style(is_now=is_done and number == moment.number, is_done=is_done)
        shapes: list[Shape] = [Rect(f"{key}/box", *box, r=6, **box_style)]
        ink = "ink" if is_done or is_stop else "muted"
        line_offset = LINE / 2 if role.en or is_stop else 0
        name = fit(name, (box.w - 4) / BOLD)
        if obstacle and is_stop:
            color = "orange" if obstacle.outcome == "unfinished" else "bad"
            shapes.append(
                Rect(f"{key}/mark/box", *box, r=6, fill=f"wash:{color}", stroke=color, width=2)
            )
            role = obstacle.mark
            shapes.append(
                Label(
                    f"{key}/mark/text",
                    box.middle,
                    box.level + line_offset,
                    fit(role, box.w - 2),
                    fill=f"text:{color}",
                )
            )
        elif role.en:
            shapes.append(
                Label(
                    f"{key}/role",
                    box.middle,
                    box.level + line_offset,
                    fit(role, box.w - 2),
                    fill=ink,
                )
            )
        shapes.append(
            Label(f"{key}/name", box.middle, box.level - line_offset, name, weight=600, fill=ink)
        )
        return Group(
            key,
            0,
            0,
            tuple(shapes),
            **self._link_to_view(PICTURES.get(_make_station_key(station), ""), name),
        )

    def _draw_record(self, number: int, write: Version, *, is_now: bool) -> Group:
        station = self.route.stations[number]
        box = self.records[number]
        key = f"record/{_make_station_key(station)}"
        box_style = _choose_box_style(is_now=is_now, is_done=True)
        if not is_now:
            box_style["stroke"] = "line"
        _, kind, change = summarize_write(station)
        texts: Sequence[str | Words] = [_name_revision(write), kind, change]
        if self.is_phone:
            texts = [f"{write.revision} {write.object.kind}", change]
        texts = texts[: round(box.h / LINE)]
        shapes: list[Shape] = [Rect(f"{key}/box", *box, r=6, **box_style)]
        for row, text in enumerate(texts):
            y = box.level + LINE * (row - (len(texts) - 1) / 2)
            text_style: dict[str, Any] = {
                "weight": 400 if row else 600,
                "fill": "muted" if row > 1 else "ink",
            }
            shapes.append(
                Label(
                    f"{key}/{row}",
                    box.middle,
                    y,
                    shorten(text, self.names, box.w - 2),
                    **text_style,
                )
            )
        # A click opens a picture of etcd: the Pod's key in its trees, or its terms and revisions.
        view = "trees" if write.object.kind == "Pod" else "terms"
        name = say("Revision {n}", "修订版本 {n}", n=write.revision)
        return Group(key, 0, 0, tuple(shapes), **self._link_to_view(view, name, write.time_us))

    def _place_write_arrow(self, number: int) -> tuple[float, float, float, float]:
        box = self.boxes[number]
        record = self.records[number]
        if self.is_phone:
            return box.x + box.w, box.level, record.x - 1, record.level
        return box.middle, box.y + box.h, record.middle, record.y - 1

    def _place_watch_arrow(self, number: int) -> tuple[float, float, float, float]:
        box = self.boxes[number]
        record = self.records[number - 1]
        if self.is_phone:
            return record.x, record.y + record.h - PAD, box.x + box.w + 1, box.y + PAD
        return record.x + record.w - PAD, record.y, box.x + 3 * PAD, box.y + box.h + 1

    def _draw_arrows(self, number: int, moment: Moment) -> Iterator[Shape]:
        """Draw a station's watch, write and record. Only the first arrow of a kind is labeled."""
        station = self.route.stations[number]
        key = _make_station_key(station)
        # A station that stops the Pod has still received its watch event.
        has_watched = number <= moment.number and (
            number < self.route.passed or bool(self.route.obstacle)
        )
        if not has_watched:
            return
        is_now = number == moment.number and number < self.route.passed
        width = 2.5 if is_now else 1.5
        if number and self.route.stations[number - 1].write and station.name != "client":
            ends = self._place_watch_arrow(number)
            color = "orange" if is_now else "blue"
            yield Line(f"watch/{key}", *ends, stroke=color, width=width, dashed=True, arrow=True)
            if number == 1 and not self.is_phone:
                # The word ends where the slanted arrow leaves the API server's band.
                x1, y1, x2, y2 = ends
                x = x1 + (x2 - x1) * (y1 - self.api.y) / (y1 - y2) - MARGIN
                yield bold_right(
                    f"watch/{key}/name",
                    x,
                    self.api.y - 10,
                    Words("watch", "监视"),
                    fill="text:blue",
                )
        if station.write and number < self.route.passed:
            ends = self._place_write_arrow(number)
            yield Line(
                f"write/{key}", *ends, stroke="orange" if is_now else "ink", width=width, arrow=True
            )
            yield self._draw_record(number, station.write, is_now=is_now)
            if not number:
                start_x, start_y, *_ = ends
                x = start_x + 46 if self.is_phone else start_x - 4
                y = start_y - 10 if self.is_phone else self.api.y - 10
                yield bold_right(f"write/{key}/name", x, y, Words("write", "写入"))

    def _draw_refusal(self) -> Iterator[Shape]:
        """A failed write ends in the band that refuses it."""
        refuser = self.route.obstacle.refuser if self.route.obstacle else ""
        if not refuser:
            return
        x1, y1, x2, y2 = self._place_write_arrow(0)
        box = self.records[0]
        if refuser == "etcd":
            yield Rect("verdict/write/box", *box, r=6, fill="wash:bad", stroke="bad", dashed=True)
            text = Words("refused", "被拒绝")
            yield Label("verdict/write/text", box.middle, box.level, text, fill="text:bad")
        elif self.is_phone:
            x2 = self.api.x
        else:
            y2 = self.api.y
            text = Words("refused", "被拒绝")
            yield Label("verdict/write/text", x2, self.api.level, text, fill="text:bad")
        yield Line("verdict/write/arrow", x1, y1, x2, y2, stroke="bad", width=2.5, arrow=True)

    def _draw_dots(self, moment: Moment) -> Iterator[Shape]:
        """On the way to the next step, its watch event travels up, and then its write down."""
        number = moment.number + 1
        middle_us = (moment.time_us + moment.next_us) // 2
        if number >= self.route.passed or middle_us <= moment.time_us + 1:
            return
        station = self.route.stations[number]
        previous = self.route.stations[number - 1]
        legs = (
            ("watch", previous.write, self._place_watch_arrow, moment.time_us, middle_us),
            ("write", station.write, self._place_write_arrow, middle_us, moment.next_us),
        )
        for part, write, place_arrow, start_us, end_us in legs:
            if write:
                x1, y1, x2, y2 = place_arrow(number)
                x = Ramp(start_us, end_us, x1, x2)
                y = Ramp(start_us, end_us, y1, y2)
                # The dot is invisible until its leg begins.
                opacity = Ramp(start_us, start_us + 1, 0, 1)
                yield Circle(
                    f"{part}/{_make_station_key(station)}/dot",
                    x,
                    y,
                    5,
                    fill="orange",
                    opacity=opacity,
                )

    def _place_cards(self, cards: Cards) -> list[Box]:
        """Return the boxes of the cards, or only one if the first card needs the whole width."""
        full = Box(MARGIN, self.cards_top, self.form.width - 2 * MARGIN, self.card_height)
        if self.is_phone:
            return [full, full._replace(y=full.y + full.h + GAP)]
        half = full._replace(w=(full.w - PAD) / 2)
        # A slide has no room for more lines, so the user's own line displaces our second card.
        is_evidence = [part == "verdict" for part, _ in cards]
        may_widen = len(cards) == 1 or (self.form is SLIDE and is_evidence == [True, False])
        if may_widen and measure_card(cards[0][1]) > half.w:
            return [full]
        return [half, half._replace(x=half.x + half.w + PAD)]

    @property
    def card_height(self) -> float:
        """The height of a card with its title."""
        return ROW * (self.card_rows + 1) + PAD

    def _draw_small_print(self) -> Iterator[Shape]:
        for row, text in enumerate(self.small_print):
            yield muted_text(f"verdict/assumed/{row}", MARGIN, self.foot + LINE * row, text)
        if self.fold:
            y = self.foot + LINE * len(self.small_print)
            text = say("{x} ›", "{x} ›", x=self.fold.title)
            label = body_text("verdict/fold/text", MARGIN, y, text, fill="text:blue")
            area = Rect("verdict/fold/area", 0, y - PAD, widest(text) + GAP, 2 * PAD, fill="paper")
            details = tuple(("", sentence) for sentence in self.fold.sentences)
            yield Group("verdict/fold", 0, 0, (area, label), label=self.fold.title, details=details)

    def _draw_nodes(self, moment: Moment) -> Iterator[Shape]:
        machines = moment.machines
        yield from draw_machines(machines, self.nodes)
        if not machines.host:
            return
        pod = place_pod(machines, self.nodes)
        is_verdict = moment.number == self.route.passed
        is_starting = not is_verdict and self.route.stations[moment.number].name == "kubelet"
        if machines.address:
            client = self.boxes[-1]
            color = "good" if is_verdict else "orange"
            ink = f"text:{color}"
            yield from draw_arrow_to_pod("request", client, pod, self.lane_y, color)
            if self.is_phone:
                y = self.lane_y - LINE
                text = Words("request", "请求")
                yield bold_text("request/name", client.middle + GAP, y, text, fill=ink)
            else:
                text = say("request to {x}", "请求 {x}", x=machines.address)
                text = fit(text, REQUEST_LABEL - GAP)
                right = self.form.width - MARGIN
                yield body_right("request/name", right, self.lane_y - PAD - GAP, text, fill=ink)
        elif is_starting and not self.is_phone:
            yield from draw_arrow_to_pod(
                "start", self.boxes[moment.number], pod, self.lane_y, "orange"
            )


def _wrap_all(sentences: Sequence[Words], width: float, max_lines: int) -> list[Words]:
    """Return lines for both languages. If there are too many, the last one ends in an ellipsis."""
    lines_by_language = []
    for texts in zip(*sentences, strict=True):
        lines = [fit(line, width) for text in texts for line in wrap(text, width)]
        if len(lines) > max_lines:
            # First save room by not starting a new line for each sentence.
            lines = [fit(line, width) for line in wrap(" ".join(texts), width)]
        if len(lines) > max_lines:
            lines[max_lines - 1 :] = [fit(" ".join(lines[max_lines - 1 :]), width)]
        lines_by_language.append(lines)
    return [Words(*pair) for pair in zip_longest(*lines_by_language, fillvalue=" ")]


def _name_revision(write: Version) -> Words:
    return say("rev. {n}", "版本 {n}", n=write.revision)


def _make_station_key(station: Station) -> str:
    return station.name.partition(" ")[0]


def name_station(station: Station) -> tuple[Words, Words]:
    """Return the two lines in a station's box."""
    role = CONTROLLER if station.name.endswith(" controller") else as_bilingual("")
    return NAMES.get(station.name) or as_bilingual(_make_station_key(station)), role


def summarize_write(station: Station) -> tuple[str, str, str | Words]:
    """Return the revision of a station's write, its kind, and what is new about it."""
    assert station.write is not None
    api_object = station.write.object
    change: str | Words = api_object.name
    if api_object.kind == "Pod":
        change = api_object.spec.node_name or Words("no node", "无节点")
        if station.name == "kubelet":
            change = "Ready" if is_ready(api_object) else Words("done", "完成")
    elif api_object.kind == "EndpointSlice":
        count = sum(bool(endpoint.conditions.ready) for endpoint in api_object.endpoints)
        change = say("{n} ready", "{n} 个就绪", n=count)
    elif (replicas := api_object.document().get("spec", {}).get("replicas")) is not None:
        change = f"replicas: {replicas}"
    return str(station.write.revision), api_object.kind, change


def _choose_box_style(*, is_now: bool, is_done: bool) -> dict[str, Any]:
    if is_now:
        return {"fill": "wash:orange", "stroke": "orange", "width": 2}
    return {
        "fill": "paper",
        "stroke": "ink" if is_done else "grey",
        "width": 1,
        "dashed": not is_done,
    }
