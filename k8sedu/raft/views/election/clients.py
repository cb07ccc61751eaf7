"""Place and draw the clients of a Raft group. Each has its own figure, as long as there is room;
the remaining ones share the last figure.
"""

from collections.abc import Iterator, Sequence

from k8sedu.language import Words, plural, say
from k8sedu.raft.frames import ClientFrame, GroupFrame
from k8sedu.raft.views.election.arrangement import TIMER_GAP, Arrangement, Point, Ring
from k8sedu.raft.views.election.servers import text_box
from k8sedu.raft.views.words import command
from k8sedu.stage.layout.notes import Notes
from k8sedu.stage.layout.text_styles import muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Detail, Group, Icon, Label, Shape
from k8sedu.stage.scenes.text_metrics import fit

MAX_FIGURES = 3
FIGURE_WIDTH = 38
FIGURE_HEIGHT = 16
NAME_WIDTH = 48
ICON_X = -10
ICON_SIZE = 18
NAME_X = 2
OFFSETS_BELOW_FIRST = (40, 20, 80)
"""How far below the first client another one may stand, from the best place to the worst."""
COLUMN_PITCH = 72
COLUMN_NAME_WIDTH = 100
COLUMN_ICON_Y = -10
COLUMN_ICON_SIZE = 40
COLUMN_NAME_Y = 22
COLUMN_TEXT_SIZE = 17
SINGLE_ICON_Y = -6
SINGLE_ICON_SIZE = 58
SINGLE_NAME_Y = 40


def place_clients(layout: Arrangement, names: Sequence[str]) -> Arrangement:
    """Return an arrangement whose ring has a place for each client."""
    if len(names) < 2:
        return layout
    places = list(_find_free_places(layout.ring))[: min(len(names), MAX_FIGURES)]
    figures = zip(_share_figures(names, len(places)), sorted(places), strict=True)
    clients = tuple((name, place) for sharing, place in figures for name in sharing)
    return layout._replace(ring=layout.ring._replace(client_places=clients))


def _share_figures(names: Sequence[str], max_figures: int) -> list[Sequence[str]]:
    """Return the clients of each figure: one each, and all remaining ones for the last figure."""
    last = min(len(names), max_figures) - 1
    return [*([name] for name in names[:last]), names[last:]]


def _find_free_places(ring: Ring) -> Iterator[Point]:
    """Yield the upper left corner, and then the free places below it and in the other corners."""
    box = ring.box
    room = Notes(box)
    outer_radius = ring.radius + TIMER_GAP
    half_width = max(outer_radius, ring.plate / 2)
    for name, (x, y) in ring.places.items():
        room.keep_clear(Box(x - half_width, y - outer_radius, 2 * half_width, 2 * outer_radius))
        if ring.labels:
            room.keep_clear(text_box(name, ring))
    left, top = ring.corner
    right = 2 * box.middle - left
    bottom = 2 * box.level - top
    yield ring.corner
    below = [(left, top + offset) for offset in OFFSETS_BELOW_FIRST]
    for x, y in (*below, (left, bottom), (right, bottom), (right, top)):
        figure = Box(x - FIGURE_WIDTH / 2, y - FIGURE_HEIGHT / 2, FIGURE_WIDTH, FIGURE_HEIGHT)
        if room.is_free(figure):
            yield x, y


def _name_figure(names: Sequence[str]) -> str:
    return names[0] if len(names) == 1 else f"× {len(names)}"


def draw_clients(frame: GroupFrame, ring: Ring) -> Group:
    """Draw the clients beside a ring. Their details list their requests."""
    names_by_place: dict[Point, list[str]] = {}
    for name in frame["clients"]:
        names_by_place.setdefault(ring.place(name), []).append(name)
    figures = tuple(_draw_figure(names, place) for place, names in names_by_place.items())
    count = len(frame["clients"])
    rows = tuple(_describe_activity(name, client) for name, client in frame["clients"].items())
    label = Words(plural(count, "client"), f"{count} 个客户端")
    return Group("clients", 0, 0, figures, layer=2, label=label, details=rows)


def _draw_figure(names: Sequence[str], place: Point) -> Group:
    shape_id = f"clients/{names[0]}"
    parts = (
        Icon(f"{shape_id}/person", ICON_X, 0, "person", size=ICON_SIZE, fill="purple"),
        muted_text(f"{shape_id}/name", NAME_X, 0, fit(_name_figure(names), NAME_WIDTH)),
    )
    return Group(shape_id, *place, parts)


def _describe_activity(name: str, client: ClientFrame) -> Detail:
    if client["status"] != "waiting" or not client["request"]:
        return name, Words("idle", "空闲")
    return name, say("waiting for {r}", "等待 {r}", r=command(client["request"]))


def draw_client_column(names: Sequence[str], x: float, y: float) -> Group:
    """Draw the clients beside a slide's row of servers, one below the other."""
    if len(names) < 2:
        person = Icon("client/person", 0, SINGLE_ICON_Y, "person", size=SINGLE_ICON_SIZE)
        noun = Label(
            "client/name", 0, SINGLE_NAME_Y, Words("client", "客户端"), size=COLUMN_TEXT_SIZE
        )
        return Group("client", x, y, (person, noun))
    parts: list[Shape] = []
    for number, sharing in enumerate(_share_figures(names, MAX_FIGURES)):
        shape_id = f"client/{sharing[0]}"
        top = number * COLUMN_PITCH
        text = fit(_name_figure(sharing), COLUMN_NAME_WIDTH, COLUMN_TEXT_SIZE)
        parts.append(
            Icon(f"{shape_id}/person", 0, top + COLUMN_ICON_Y, "person", size=COLUMN_ICON_SIZE)
        )
        parts.append(Label(f"{shape_id}/name", 0, top + COLUMN_NAME_Y, text, size=COLUMN_TEXT_SIZE))
    return Group("client", x, y, tuple(parts))
