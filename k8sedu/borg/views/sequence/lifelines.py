"""The lifelines of a cell: its users, the scheduler, the elected master, and the Borglets.

The master has one lifeline, whichever replica is elected. The link shards poll on its behalf, so
their messages are on its lifeline unless `only` gives them their own.
"""

from collections.abc import Iterable, Sequence

from k8sedu.borg.frames import CellFrame
from k8sedu.language import Words, say
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.scenes.parts import Names
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.stage.sequence.heads import CLOCK_WIDTH, Head, Lane
from k8sedu.stage.sequence.sheet import read_lane_names

USER = "user"
SCHEDULER = "scheduler"
MASTER = "master"
SHARDS = "shards"
LABELS = {
    USER: Words("user", "用户"),
    SCHEDULER: Words("scheduler", "调度器"),
    MASTER: Words("master", "主控"),
    SHARDS: Words("link shards", "链接分片"),
}
SHORT_LABELS = {SCHEDULER: Words("sched.", "调度器"), SHARDS: Words("shards", "分片")}
MAX_BORGLETS = 6
"""Further machines get no lifeline unless `only` names them. Their messages are counted."""
PADDING = 8
MIN_BORGLET_WIDTH = 26
RUNNING = Words("running", "运行中")
DOWN = Words("down", "宕机")


def name_borglet(machine: str) -> str:
    """Return the lifeline of a machine, which may itself be called like a component.

    >>> name_borglet("m1"), name_borglet("master")
    ('m1', 'master-machine')
    """
    return f"{machine}-machine" if machine in LABELS else machine


def choose_lanes(only: Names | None, machines: Iterable[str], active: Iterable[str]) -> list[str]:
    """Return the lifelines from left to right. Of many Borglets, the `active` ones go first.

    Raises:
        LifelineError: `only` has an unknown name.
    """
    borglets = list(map(name_borglet, machines))
    if names := read_lane_names(only, [*LABELS, *borglets]):
        return names
    candidates = [name for name in dict.fromkeys([*active, *borglets]) if name not in LABELS]
    chosen = candidates[:MAX_BORGLETS]
    return [USER, SCHEDULER, MASTER, *(name for name in borglets if name in chosen)]


def spread_lanes(names: Sequence[str], width: float) -> dict[str, Lane]:
    """Give each lifeline the same room, unless a component's name needs more."""
    borglets = [name for name in names if name not in LABELS]
    components = {name: LABELS[name] for name in names if name in LABELS}
    left = CLOCK_WIDTH
    if (
        sum(map(_measure_head, components.values())) + MIN_BORGLET_WIDTH * len(borglets)
        > width - left
    ):
        components = {name: SHORT_LABELS.get(name, label) for name, label in components.items()}
        left -= MIN_BORGLET_WIDTH / 2  # the first head reaches over the column of times
    span = width - left
    needs = {name: _measure_head(label) for name, label in components.items()}
    share = span / len(names)
    rooms: dict[str, float] = {}
    for name in sorted(needs, key=needs.__getitem__, reverse=True):
        if needs[name] > share:
            rooms[name] = needs[name]
            share = (span - sum(rooms.values())) / max(len(names) - len(rooms), 1)
    labels: dict[str, str | Words] = {
        **label_names(borglets, max(share - 4, MIN_BORGLET_WIDTH), weight=600),
        **components,
    }
    lanes = {}
    for name in names:
        room = rooms.get(name, share)
        lanes[name] = Lane(round(left + room / 2, 1), room - 2, labels[name])
        left += room
    return lanes


def _measure_head(label: Words) -> float:
    return widest(label, weight=600) + PADDING


def read_head(frame: CellFrame, name: str) -> Head:
    """Return what a lifeline stands for in a frame."""
    parts = frame.more
    if name == USER:
        return Head(name, "up", Words("client", "客户端"), is_client=True)
    if name == MASTER:
        return _read_master(frame)
    if name == SCHEDULER:
        return Head(name, "up", RUNNING) if parts.scheduler.works else Head(name, "down", DOWN)
    if name == SHARDS:
        is_up = any(replica.role != "down" for replica in parts.replicas.values())
        return Head(name, "up", RUNNING) if is_up else Head(name, "down", DOWN)
    borglet = parts.borglets.get(name) or parts.borglets[name.removesuffix("-machine")]
    if borglet.answers:
        return Head(name, "up", Words("Borglet, reachable", "Borglet，可达"), "Borglet")
    if borglet.works:
        return Head(name, "waiting", Words("Borglet, cut off", "Borglet，失联"), "Borglet")
    return Head(name, "down", Words("Borglet, down", "Borglet，宕机"), "Borglet")


def _read_master(frame: CellFrame) -> Head:
    if ready := frame.more.ready:
        return Head(MASTER, "leading", say("replica {x}", "副本 {x}", x=ready), ready)
    for name, replica in frame.more.replicas.items():
        if replica.is_rebuilding:
            state = say("{x} reads the cell's state", "{x} 正在读取单元的状态", x=name)
            return Head(MASTER, "waiting", state, name)
    return Head(MASTER, "down", Words("none", "无"))
