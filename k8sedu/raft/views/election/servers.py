"""Draw a server: its role by shape first and by color second, and its election timer.

A follower is hollow, a candidate has a dashed edge, a leader is filled and has a crown, and a
server that is down has a cross. The timer is an arc that runs down with the time, so it needs no
frames. All timers have one scale: a full ring is the longest election timeout.

The *track* is the pale circle on which the timer runs. A *plate* is a box across the disc for a
long name. `ring.labels == "inside"` means that the servers stand in a row, as on a slide.

Source: the design of RaftScope (timer arcs), with names, roles and history added.
"""

from functools import lru_cache
from typing import NamedTuple

from k8sedu.language import Words, say
from k8sedu.raft.frames import NodeFrame
from k8sedu.raft.views.election.arrangement import (
    MAX_LABELED_SERVERS,
    MIN_RADIUS_FOR_NAME,
    TIMER_GAP,
    WIDE_RING,
    Point,
    Ring,
)
from k8sedu.raft.views.words import ROLE_NAMES, STATUS_WORDS, term_role
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Countdown, Ramp, Text
from k8sedu.stage.scenes.shapes import Anchor, Arc, Circle, Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.trace import Frozen

ROLES = {
    "follower": Words("follower", "跟随者"),
    "pre_candidate": Words("PreVote", "预投票"),
    "candidate": Words("candidate", "候选人"),
    "leader": Words("leader", "领导者"),
    "stopped": Words("down", "宕机"),
    "paused": Words("paused", "已暂停"),
    "learner": Words("learner", "学习者"),
    "outside": Words("no member", "非成员"),
}
COLORS = {"leader": "blue", "candidate": "orange", "pre_candidate": "orange"}
"""The roles that stand out; `role in COLORS` is true for leaders and candidates."""
COUNTDOWN = Words("{} ms left", "还剩 {} ms")
SHORT_COUNTDOWN = Words("{} ms", "{} ms")
LINE_HEIGHT = 16.0

ICON_RADIUS = 16
"""The smallest radius of a disc that has room for both an icon and a name."""
TERM_RADIUS = 24
"""In a row, a larger disc also shows its term."""
LEADER_GROWTH = 3
GLOW_WIDTH = 4
ENLARGED_RADIUS = 14.0
MIN_ICON_SIZE = 9.0
TIMER_WIDTH = 4
PLATE_HEIGHT = 17
BADGE_HEIGHT = 14
BADGE_PADDING = 5
BADGE_DROP = 2
TEXT_WIDTH = 84
"""The room for the text beside a server."""
TIMER_TO_TEXT = 9
PLATE_TO_TEXT = 5
TOP_TEXT_RISE = 7
TIMER_TO_TERM = 12
TOP_TERM_SHIFT = 20
TOP_TERM_RISE = 14
PLATE_TERM_RISE = 5
TERM_BOX_WIDTH = 52
TERM_BOX_HEIGHT = 18

# The content of a disc, as shares of its radius.
ICON_Y_SHARE = 0.45
ICON_SIZE_SHARE = 0.62
NAME_Y_SHARE = 0.3
TERM_Y_SHARE = 0.46
RISE_SHARE = 0.2
"""How far the icon and the name move up to make room for the term."""
ICON_SHRINK_PER_RISE = 0.7
NAME_RISE_WITH_ICON = 1.8
"""Below an icon, the name moves up this many times as far."""


class Look(NamedTuple):
    """Everything that decides how a server is drawn, except its timer."""

    name: str
    role: str
    """A key of `ROLES`."""
    term: int
    has_led: bool
    has_timer: bool
    is_writing: bool
    note: str | Words
    is_outdated: bool = False
    """Whether it acts as a leader although another server leads a later term."""

    @classmethod
    def of(cls, node: NodeFrame, group: NodeFrame, reigns: Frozen, note: str | Words = "") -> Look:
        """Read the look from a frame; `group` and `reigns` are those of an `Account`."""
        name = node["id"]
        term = node["term"]
        has_timer = node["timer_due_us"] is not None and node["status"] == "up"
        is_writing = node["disk_busy_until_us"] is not None
        role = role_of(node, group)
        has_led = reigns.get(name) == term
        # After force_new_cluster there are two groups, and their terms cannot be compared.
        is_apart = any(one["voters"] == (one["id"],) for one in (node, group))
        is_outdated = role == "leader" == group["role"] and group["term"] > term and not is_apart
        return cls(name, role, term, has_led, has_timer, is_writing, note, is_outdated)

    @property
    def ink(self) -> str:
        """The color of the role's name."""
        if self.role in COLORS:
            return f"text:{COLORS[self.role]}"
        return "ink" if self.role == "follower" else "muted"


def role_of(node: NodeFrame, group: NodeFrame) -> str:
    """Return the key of `ROLES` that describes a server best."""
    name = node["id"]
    if node["status"] != "up":
        return str(node["status"])
    is_voter = name in group["voters"] or name in group["outgoing"] or not group["voters"]
    if node["role"] != "follower" or is_voter:
        return str(node["role"])
    return "learner" if name in group["learners"] else "outside"


@lru_cache(maxsize=256)
def describe_server(look: Look) -> Words:
    """Describe a server in words, for screen readers and its tooltip."""
    if look.role in STATUS_WORDS:
        return say("{n}, {s}", "{n}，{s}", n=look.name, s=STATUS_WORDS[look.role])
    role = ROLE_NAMES.get(look.role) or ROLES[look.role]
    return say("{n}, {r} of term {t}", "{n}，{r}，任期 {t}", n=look.name, r=role, t=look.term)


@lru_cache(maxsize=256)
def draw_disc(look: Look, ring: Ring) -> tuple[Shape, ...]:
    """Draw a server around the origin. In a row, above its log, it has the color of its term."""
    shape_id = f"node/{look.name}"
    r = ring.radius
    is_in_row = ring.labels == "inside"
    color = term_role(look.term) if is_in_row else COLORS.get(look.role, "grey")
    if look.role in COLORS and r < MIN_RADIUS_FOR_NAME:
        r = ENLARGED_RADIUS  # in a large group, only leaders and candidates have a name
    ink = f"on:{color}" if look.role == "leader" else "ink"
    parts = _draw_edge(look, r, color, is_in_row=is_in_row)
    if ring.plate and look.role != "leader":
        # Keep only the disc: the timer runs behind the plate, where its track would cover it.
        parts = parts[-1:]
    if look.is_outdated and not is_in_row:
        ink = "ink"
        parts = [
            Circle(
                f"{shape_id}/disc",
                0,
                0,
                r + LEADER_GROWTH,
                fill="tint:blue",
                stroke="blue",
                dashed=True,
            )
        ]
    icon = {"leader": "crown", "stopped": "cross", "paused": "pause"}.get(look.role)
    has_icon_above_name = icon is not None and r >= ICON_RADIUS
    has_term = is_in_row and r > TERM_RADIUS
    rise = r * RISE_SHARE if has_term else 0.0
    # A large disc has an icon and a name, a medium one only the name, a tiny one only the icon.
    if icon and (has_icon_above_name or r < MIN_RADIUS_FOR_NAME):
        fill = {"cross": "bad", "pause": "muted"}.get(icon, ink)
        y = -r * ICON_Y_SHARE - rise if has_icon_above_name else 0.0
        size = max(r * ICON_SIZE_SHARE - rise * ICON_SHRINK_PER_RISE, MIN_ICON_SIZE)
        parts.append(
            Icon(f"{shape_id}/{icon}", 0, round(y, 1), icon, size=round(size, 1), fill=fill)
        )
    if r >= MIN_RADIUS_FOR_NAME:
        y = r * NAME_Y_SHARE if has_icon_above_name else 0.0
        y -= rise * NAME_RISE_WITH_ICON if has_icon_above_name else rise
        parts += _draw_name(look, ring, round(y, 1), color, ink)
    if has_term:
        y = round(r * TERM_Y_SHARE, 1)
        parts.append(Label(f"{shape_id}/term", 0, y, _format_term(look.term), fill=ink))
    if look.is_writing:
        parts.append(Icon(f"{shape_id}/disk", r, r, "disk", size=14, fill="muted"))
    return tuple(parts)


def _draw_name(look: Look, ring: Ring, y: float, color: str, ink: str) -> list[Shape]:
    shape_id = f"node/{look.name}"
    text = ring.names[look.name]
    tooltip = ring.names.tooltip(look.name)
    name = Label(
        f"{shape_id}/name", 0, y, text, size=ring.size, weight=ring.weight, fill=ink, label=tooltip
    )
    if not ring.plate:
        return [name]
    fill = "paper" if ink == "ink" else color
    area = -ring.plate / 2, y - PLATE_HEIGHT / 2, ring.plate, PLATE_HEIGHT
    return [Rect(f"{shape_id}/plate", *area, r=6, fill=fill, stroke=color, width=1), name]


def _draw_edge(look: Look, r: float, color: str, *, is_in_row: bool) -> list[Shape]:
    """Return the track or a leader's glow, if there is one, and then the disc itself."""
    shape_id = f"node/{look.name}"
    if look.role == "leader":
        glow = Circle(f"{shape_id}/track", 0, 0, r + TIMER_GAP + GLOW_WIDTH, fill=f"tint:{color}")
        return [glow, Circle(f"{shape_id}/disc", 0, 0, r + LEADER_GROWTH, fill=color)]
    if look.role in ("stopped", "paused", "outside"):
        edge = "bad" if look.role == "stopped" and r < ICON_RADIUS else "grey"
        return [Circle(f"{shape_id}/disc", 0, 0, r + 1, fill="paper", stroke=edge, dashed=True)]
    is_candidate = look.role in COLORS
    fill = f"tint:{color}" if look.role == "candidate" else "wash:grey"
    if is_in_row or is_candidate or r < MIN_RADIUS_FOR_NAME:
        width = 3.0 if is_in_row else 1.5
        body = Circle(
            f"{shape_id}/disc", 0, 0, r, fill=fill, stroke=color, width=width, dashed=is_candidate
        )
    else:
        body = Circle(f"{shape_id}/disc", 0, 0, r, fill=fill)
    if is_in_row or r < MIN_RADIUS_FOR_NAME:
        return [body]
    return [
        Circle(f"{shape_id}/track", 0, 0, r + TIMER_GAP, stroke="tint:grey", width=TIMER_WIDTH),
        body,
    ]


def _format_term(term: int) -> Words:
    return Words(f"term {term}", f"任期 {term}")


def _text_start(name: str, ring: Ring) -> tuple[float, float, Anchor]:
    """Return where the first of a server's three lines of text stands."""
    x, y = ring.places[name]
    offset = max(ring.radius + TIMER_GAP + TIMER_TO_TEXT, ring.plate / 2 + PLATE_TO_TEXT)
    if x < ring.box.middle - 1:
        return x - offset, y - LINE_HEIGHT, "end"
    # The text of the top server moves up, away from its neighbor and their messages.
    rise = TOP_TEXT_RISE if _is_on_top(name, ring) else 0
    return x + offset, y - LINE_HEIGHT - rise, "start"


def _is_on_top(name: str, ring: Ring) -> bool:
    return len(ring.places) > 2 and name == next(iter(ring.places))


def _locate_term_label(name: str, ring: Ring) -> Point:
    """Return the middle of a server's single line of text. Where there is room, it is outside the
    ring, and no message passes it.
    """
    x, y = ring.places[name]
    offset = ring.radius + TIMER_GAP + TIMER_TO_TERM
    below = x, y + offset - 1
    if not _is_on_top(name, ring):
        is_in_upper_half = y < ring.center[1] - 1
        return (x, y - offset) if is_in_upper_half else below
    # The top server is at the edge of the box, so there is no room above it.
    if len(ring.places) > MAX_LABELED_SERVERS:
        return below
    rise = PLATE_TERM_RISE if ring.plate else 0
    return x + offset + TOP_TERM_SHIFT, y - TOP_TERM_RISE - rise


def text_box(name: str, ring: Ring) -> Box:
    """Return the room of the text beside or below a server."""
    if ring.labels == "below":
        x, y = _locate_term_label(name, ring)
        return Box(x - TERM_BOX_WIDTH / 2, y - TERM_BOX_HEIGHT / 2, TERM_BOX_WIDTH, TERM_BOX_HEIGHT)
    x, y, anchor = _text_start(name, ring)
    left = x - TEXT_WIDTH if anchor == "end" else x
    return Box(left, y - LINE_HEIGHT / 2, TEXT_WIDTH, 3 * LINE_HEIGHT)


@lru_cache(maxsize=256)
def draw_description(look: Look, ring: Ring, *, is_brief: bool) -> tuple[Shape, ...]:
    """Write a server's role and term next to it. The countdown belongs to `draw_timer`."""
    shape_id = f"role/{look.name}"
    if ring.labels == "below":
        x, y = _locate_term_label(look.name, ring)
        room = 2 * min(x - ring.box.x, ring.box.x + ring.box.w - x)
        text = fit(look.note or _format_term(look.term), room + 4)
        label_id = f"{shape_id}/note" if look.note else shape_id
        label = Label(label_id, x, y, text, fill="muted", halo="paper", layer=5)
        return (label, *_draw_term_badge(look, ring)) if look.note else (label,)
    if ring.labels == "inside" and ring.radius > TERM_RADIUS:
        # The disc already shows the term.
        return ()
    if ring.labels != "beside":
        return _draw_term_badge(look, ring)
    x, y, anchor = _text_start(look.name, ring)
    if not look.note and not counts_down(look, is_brief=is_brief):
        # Center two lines in the room for three.
        y += LINE_HEIGHT / 2
    ink = look.ink if look.role in COLORS else "muted"
    role = Label(
        f"{shape_id}/role", x, y, ROLES[look.role], weight=600, anchor=anchor, fill=look.ink
    )
    term = Label(f"{shape_id}/1", x, y + LINE_HEIGHT, _describe_term(look), anchor=anchor, fill=ink)
    parts = [role, term]
    if look.note:
        parts.append(
            Label(f"{shape_id}/note", x, y + 2 * LINE_HEIGHT, look.note, anchor=anchor, fill=ink)
        )
    return (Group(shape_id, 0, 0, tuple(parts)),)


def _draw_term_badge(look: Look, ring: Ring) -> tuple[Shape, ...]:
    """Write the term on the lower edge of a disc, in the short form that the logs use."""
    if ring.radius < MIN_RADIUS_FOR_NAME:
        return ()
    shape_id = f"role/{look.name}/term"
    x, y = ring.places[look.name]
    text = f"t{look.term}"
    width = round(widest(text) + BADGE_PADDING)
    area = -width / 2, -BADGE_HEIGHT / 2, width, BADGE_HEIGHT
    parts = (
        Rect(f"{shape_id}/badge", *area, r=5, fill="paper", stroke="line", width=1),
        Label(f"{shape_id}/text", 0, 0, text),
    )
    return (Group(shape_id, x, round(y + ring.radius + BADGE_DROP, 1), parts, layer=5),)


def counts_down(look: Look, *, is_brief: bool) -> bool:
    """Return whether the text beside a server ends with the time left on its timer."""
    return look.has_timer and look.role == "follower" and not look.note and not is_brief


def _describe_term(look: Look) -> str | Words:
    """Return the line below a server's role."""
    if look.role in STATUS_WORDS and look.has_led:
        led_text = say("led term {t}", "任期 {t}", t=look.term)
        return fit(led_text if look.term < 10 else _format_term(look.term), TEXT_WIDTH)
    if look.role == "leader":
        return say("of term {t}", "任期 {t}", t=look.term)
    return say("in term {t}", "任期 {t}", t=look.term)


def draw_timer(
    look: Look, ring: Ring, due_us: int, full_us: int, *, is_brief: bool
) -> tuple[Shape, ...]:
    """Draw the election timer that runs out at `due_us`."""
    if ring.labels == "inside" or ring.radius < MIN_RADIUS_FOR_NAME:
        return ()
    x, y = ring.places[look.name]
    sweep = Ramp(due_us - full_us, due_us, 1.0, 0.0)
    color = COLORS.get(look.role, "muted")
    r = ring.radius + TIMER_GAP
    arc = Arc(
        f"timer/{look.name}",
        x,
        y,
        r,
        sweep,
        stroke=color,
        width=TIMER_WIDTH,
        layer=1 if ring.plate else 3,
    )
    if ring.labels != "beside" or not counts_down(look, is_brief=is_brief):
        return (arc,)
    x, y, anchor = _text_start(look.name, ring)
    countdown: Text = Countdown(due_us, COUNTDOWN if ring.box.w > WIDE_RING else SHORT_COUNTDOWN)
    return arc, Label(
        f"left/{look.name}", x, y + 2 * LINE_HEIGHT, countdown, anchor=anchor, fill="muted"
    )


def menu_of(look: Look, *, is_cut_off: bool) -> str:
    """Return the name of a server's menu in a lab."""
    has_own_menu = look.role in ("leader", "stopped", "paused", "learner", "outside")
    state = look.role if has_own_menu else "up"
    return f"node-{state}-cut" if is_cut_off else f"node-{state}"
