"""Leases, large enough for the last row of a lecture hall: a countdown for each client, and the
keys that are deleted when the countdown ends.

Left out: messages between members, and keep-alives after the first one.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.etcd.views.lease_moments import Moment, counting, ended, leases
from k8sedu.language import Words
from k8sedu.stage.document import Document, Frame
from k8sedu.stage.lecture import SMALLEST, Ranking, halo, lecture, most_telling, picture
from k8sedu.stage.shapes import Arc, Circle, Icon, Label, Rect, Shape
from k8sedu.trace import Frozen

MOST_LEASES = 4
RIGHT, LEADER_X = 960.0, 1110.0
CLIENT_Y, CLOCK_Y, KEYS_Y = 70.0, 262.0, 420.0
RANKS = {
    "client_crash": 0,
    "lease_expired": 0,
    "lease_revoke": 0,
    "crash": 0,
    "lessor_promoted": 0,
    "keep_alive": 1,
    "client_restart": 2,
    "restart": 3,
}
"""Kind of moment → its rank when it first happens; the other kinds are not shown."""


def lease_lecture(shown: Sequence[Moment], title: str | Words) -> Document:
    """Return the leases of a run for a slide. The film begins when the first lease exists."""
    started = next((n for n, moment in enumerate(shown) if len(leases(moment.frame)) > 0), 0)
    begin = next(
        (n for n, m in enumerate(shown) if n >= started and any(h.keys for h in leases(m.frame))),
        started,
    )
    ranking, ranks = Ranking(RANKS, {"keep_alive": 1}), {begin: -1}
    for number, moment in enumerate(shown[begin + 1 :], start=begin + 1):
        if (rank := ranking.of(moment.kind)) is not None:
            ranks[number] = rank
    names = list(
        dict.fromkeys(held.lease for moment in shown[begin:] for held in leases(moment.frame))
    )[:MOST_LEASES]
    owners = {
        row[0]: str(name)
        for moment in shown
        for name, client in moment.frame["clients"].items()
        for row in client["leases"]
    }
    clients = {lease: owners.get(lease, "") for lease in names}
    frames = [
        _frame(shown[number], clients, is_first=number == begin)
        for number in most_telling(range(len(shown)), ranks.get)
    ]
    return lecture(title, frames)


def _frame(moment: Moment, clients: dict[int, str], *, is_first: bool) -> Frame:
    client = clients.get(moment.detail.get("lease", 0), "")
    words = _opening(moment) if is_first else caption(moment, client)
    scene = picture(tuple(_picture(moment, clients)), words)
    return Frame(moment.time_us, moment.kind, moment.actor, scene)


# -- the picture -----------------------------------------------------------------------------------


def _picture(moment: Moment, clients: dict[int, str]) -> Iterator[Shape]:
    held = {each.lease: each for each in leases(moment.frame)}
    gone = ended(moment)
    for column, (lease, client) in enumerate(clients.items()):
        x = 40 + (column + 0.5) * (RIGHT - 40) / len(clients)
        stopped = bool(client) and moment.frame["clients"][client]["status"] == "stopped"
        if client and moment.actor == client:
            yield halo(f"halo/{lease}", x - 40, CLIENT_Y, 32, "orange")
        yield Icon(
            f"client/{lease}",
            x - 40,
            CLIENT_Y,
            "person",
            size=70,
            fill="grey" if stopped else "ink",
        )
        yield Label(
            f"client/{lease}/name",
            x + 6,
            CLIENT_Y + 10,
            Words(f"{client}: stopped", f"{client}：已停止") if stopped else client,
            size=28,
            weight=600,
            anchor="start",
        )
        if lease in held:
            one = held[lease]
            yield from _clock(lease, x, one.expiry_us, one.ttl_s, moment.time_us)
            yield from _keys(lease, x, one.keys, is_gone=False)
        elif gone is not None and gone.lease == lease:
            yield from _keys(lease, x, gone.keys, is_gone=True)
    yield from _leader(moment.frame)


def _clock(lease: int, x: float, expiry_us: int | None, ttl_s: int, now_us: int) -> Iterator[Shape]:
    """Draw the remaining time of a lease; without a leader, this time is unknown."""
    left_s = None if expiry_us is None else max(0.0, (expiry_us - now_us) / 1e6)
    yield Circle(f"clock/{lease}", x, CLOCK_Y, 84, fill="paper", stroke="line", width=14)
    if left_s is not None:
        yield Arc(
            f"clock/{lease}/left",
            x,
            CLOCK_Y,
            84,
            min(1.0, left_s / ttl_s),
            stroke="blue" if left_s > 1 else "bad",
            width=14,
        )
    text = "?" if left_s is None else f"{left_s:.0f} s"
    yield Label(f"clock/{lease}/text", x, CLOCK_Y, text, size=44, weight=700)


def _keys(lease: int, x: float, keys: tuple[str, ...], *, is_gone: bool) -> Iterator[Shape]:
    for number, key in enumerate(keys[:3]):
        y = KEYS_Y + 52 * number
        yield Rect(
            f"key/{lease}/{key}/box",
            x - 80,
            y - 22,
            160,
            44,
            r=7,
            fill="paper" if is_gone else "tint:blue",
            stroke="muted" if is_gone else "blue",
            width=2,
            dashed=is_gone,
        )
        yield Label(
            f"key/{lease}/{key}/text", x, y, Words("deleted", "已删除") if is_gone else key, size=26
        )


def _leader(frame: Frozen) -> Iterator[Shape]:
    """Draw the leader, which is the only member that counts down."""
    leader = counting(frame)
    y = CLOCK_Y
    if leader is None:
        yield Circle("leader", LEADER_X, y, 84, fill="paper", stroke="grey", width=6, dashed=True)
        yield Label("leader/name", LEADER_X, y, Words("no leader", "没有 leader"), size=SMALLEST)
        return
    yield Circle("leader", LEADER_X, y, 84, fill="blue", stroke="blue", width=6)
    yield Icon("leader/crown", LEADER_X, y - 42, "crown", size=38, fill="on:blue")
    yield Label("leader/name", LEADER_X, y + 4, leader["id"], size=36, weight=700, fill="on:blue")
    yield Label(
        "leader/counts", LEADER_X, y + 42, Words("counts", "计时"), size=SMALLEST, fill="on:blue"
    )


# -- the sentence ----------------------------------------------------------------------------------


def _opening(moment: Moment) -> Words:
    ttl_s = leases(moment.frame)[0].ttl_s if leases(moment.frame) else 0
    return Words(
        f"**A key lives as long as its lease:** {ttl_s} s, unless it is renewed.",
        f"**租约在，键就在：**{ttl_s} 秒，除非续约。",
    )


def caption(moment: Moment, client: str) -> Words:
    """Return the short sentence for a moment, given the client whose lease it is about."""
    who = moment.actor
    gone = ended(moment)
    count = len(gone.keys) if gone else 0
    return {
        "keep_alive": Words(
            f"**{client} renews its lease:** the countdown starts again.",
            f"**{client} 续约：**重新开始倒计时。",
        ),
        "client_crash": Words(
            f"**{who} stops:** its lease is not renewed.", f"**{who} 停止了：**不再续约。"
        ),
        "lease_expired": Words(
            f"**The lease expires:** {client} did not renew it.", f"**时间到：**{client} 没有续约。"
        ),
        "lease_revoke": Words(
            f"**{count} keys are deleted** at one revision.",
            f"**{count} 个键**在同一个 revision **被删除。**",
        ),
        "crash": Words(
            f"**{who} stops.** Without a leader, no lease expires.",
            f"**{who} 停止了。**没有 leader，租约不会到期。",
        ),
        "lessor_promoted": Words(
            f"**{who} leads** and restarts every countdown.",
            f"**{who} 成为 leader，**倒计时重新开始。",
        ),
        "client_restart": Words(f"**{who} is back.**", f"**{who} 回来了。**"),
        "restart": Words(f"**{who} is back** as a follower.", f"**{who} 回来了，**成为 follower。"),
    }[moment.kind]
