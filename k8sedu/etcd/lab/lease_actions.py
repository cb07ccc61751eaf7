"""The actions of the lease lab: the faults that each adds to the plan, and where playback pauses.

One button can be several requests: a client that is granted a lease also attaches a key to it, and
starts to renew it.

Left out: a client that remembers its lease on disk. The lab tells a restarted client which one it
had.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import count
from operator import attrgetter
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.commands import words_of
from k8sedu.etcd.views.lease.moments import SECOND_US, Held, Moment
from k8sedu.etcd.views.lease.scene import Window
from k8sedu.language import Words
from k8sedu.sim import faults as make
from k8sedu.sim.faults import Fault
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.scene import Handle

GRANT_MS = 300
"""The time that a client leaves for its grant before the first KeepAlive."""
TOOTH_US = 3 * SECOND_US
"""How long the lab plays before it pauses at a KeepAlive. The first one follows its grant at once,
so a pause there would show no sawtooth, and the marks of the next action would cover it.
"""
MOVE = "move/"
"""Prefix of the control ID of a crash marker. The node and the number of its crash follow."""
MEMORY = 500
"""How many moments to search back for a restarted client's last lease."""
_MAX_DRAG_STOPS_S = 36
"""A crash marker snaps to half seconds; the step grows with each such span of the time axis."""


class LaboratoryError(K8sEduError, ValueError):
    """The action is not possible at this time."""


class Wish(NamedTuple):
    """A user's action: its time, the clicked lease, client or member, and the selected options."""

    now_ms: float
    name: str
    picks: Mapping[str, Any]
    past: Sequence[Moment]
    """The latest moments up to the action."""

    @property
    def now(self) -> Moment:
        """The state at the time of the action."""
        return self.past[-1]

    @property
    def client(self) -> str:
        """The client that was clicked or chosen."""
        name = self.name or self.picks["client"]
        if name not in self.now.frame["clients"]:
            raise LaboratoryError(f"this run has no client {name}; simulate one with clients.")
        return str(name)

    def leader(self) -> str:
        """Return the leader; raise a LaboratoryError if there is none."""
        if not self.now.leader:
            raise LaboratoryError(
                Words(
                    f"there is no leader at {self.now_ms:g} ms; wait until one is elected, or restart"
                    " the members.",
                    f"{self.now_ms:g} ms 时没有领导者，请等待选举结束，或重启成员。",
                ).in_()
            )
        return self.now.leader

    def held(self) -> Held:
        """Return the lease that was clicked, or else the newest one of the chosen client."""
        if self.name:
            found = [held for held in self.now.leases.values() if str(held.lease) == self.name]
        else:
            found = [held for held in self.now.leases.values() if held.client == self.client]
        if not found:
            what = f"lease {self.name}" if self.name else f"lease of {self.client}"
            lack = f"没有租约 {self.name}" if self.name else f" {self.client} 没有租约"
            raise LaboratoryError(
                Words(
                    f"there is no {what} at {self.now_ms:g} ms; grant one first.",
                    f"{self.now_ms:g} ms 时{lack}，请先申请一个。",
                ).in_()
            )
        return found[-1]

    def is_stopped(self, client: str) -> bool:
        """Return whether a client has crashed."""
        return bool(self.now.frame["clients"][client]["status"] == "stopped")

    def requests(self, client: str, commands: Iterable[str]) -> list[Fault]:
        """Return the commands of a client. It talks to the leader, so that they act at once."""
        lines = (words_of("use", self.leader()), *commands)
        return [make.request(line, node=client, at_ms=self.now_ms) for line in lines]

    def running(self, client: str) -> str:
        """Return a client; raise a LaboratoryError if it has crashed."""
        if self.is_stopped(client):
            raise LaboratoryError(
                Words(
                    f"{client} is stopped at {self.now_ms:g} ms; restart it first.",
                    f"{self.now_ms:g} ms 时 {client} 已停止，请先重启它。",
                ).in_()
            )
        return client

    def sender(self, held: Held) -> str:
        """Return the client of a lease if it runs, and otherwise any client that does."""
        clients = sorted(self.now.frame["clients"], key=lambda name: name != held.client)
        running = [name for name in clients if not self.is_stopped(name)]
        if not running:
            raise LaboratoryError(
                Words(
                    f"no client is running at {self.now_ms:g} ms; restart one first.",
                    f"{self.now_ms:g} ms 时没有客户端在运行，请先重启一个。",
                ).in_()
            )
        return str(running[0])


def _stop_leader(wish: Wish) -> list[Fault]:
    return [make.crash(wish.leader(), at_ms=wish.now_ms)]


def _stop_member(wish: Wish) -> list[Fault]:
    return [make.crash(wish.name, at_ms=wish.now_ms)]


def _restart_members(wish: Wish) -> list[Fault]:
    nodes = wish.now.frame["nodes"]
    names = [
        name for name in nodes if nodes[name]["status"] == "stopped" and wish.name in ("", name)
    ]
    if not names:
        raise LaboratoryError(
            Words(
                f"no member is stopped at {wish.now_ms:g} ms; stop one first.",
                f"{wish.now_ms:g} ms 时没有已停止的成员，请先停止一个。",
            ).in_()
        )
    return [make.restart(name, at_ms=wish.now_ms) for name in names]


def _kill_client(wish: Wish) -> list[Fault]:
    return [make.crash(wish.running(wish.client), at_ms=wish.now_ms)]


def _restart_client(wish: Wish) -> list[Fault]:
    """Restart a client. It renews its leases, or registers again if they have ended."""
    client = wish.client
    now_ms = wish.now_ms
    if not wish.is_stopped(client):
        raise LaboratoryError(
            Words(
                f"{client} is running at {now_ms:g} ms; kill it first.",
                f"{now_ms:g} ms 时 {client} 正在运行，请先终止它。",
            ).in_()
        )
    faults = [make.restart(client, at_ms=now_ms)]
    living = [held for held in wish.now.leases.values() if held.client == client]
    if living:
        lines = [words_of("keep", held.lease) for held in living]
        return faults + [make.request(line, node=client, at_ms=now_ms) for line in lines]
    former = (held for m in reversed(wish.past) for held in m.leases.values())
    held = next((held for held in former if held.client == client), None)
    if held is None or not wish.now.leader or held.lease in wish.now.leases:
        return faults
    return faults + _registration(wish, held)


def _grant_lease(wish: Wish) -> list[Fault]:
    client = wish.running(wish.client)
    lease = 1 + max((lease for m in wish.past for lease in m.leases), default=0)
    held = Held(
        lease,
        ttl_s=wish.picks["ttl_s"],
        expiry_us=None,
        keys=(f"/{client}/lease-{lease}",),
        client=client,
    )
    return _registration(wish, held)


def actions_in(faults: Iterable[Fault]) -> int:
    """Return how many actions these faults are. One action can add several, within `GRANT_MS`."""
    starts: list[int] = []
    for at_us in sorted(fault.at_us for fault in faults):
        if not starts or at_us > starts[-1] + GRANT_MS * 1000 + 1:  # a time may be rounded up
            starts.append(at_us)
    return len(starts)


def _registration(wish: Wish, held: Held) -> list[Fault]:
    """Return the requests with which a client gets a lease, attaches its keys and renews it."""
    puts = (words_of("put", key, "up", "lease", held.lease) for key in held.keys)
    keep = make.request(
        words_of("keep", held.lease), node=held.client, at_ms=wish.now_ms + GRANT_MS
    )
    return [*wish.requests(held.client, (words_of("grant", held.lease, held.ttl_s), *puts)), keep]


def _attach_key(wish: Wish) -> list[Fault]:
    held = wish.held()
    folder = held.keys[0].rpartition("/")[0] if held.keys else f"/lease-{held.lease}"
    keys = (f"{folder}/key-{number}" for number in count(len(held.keys) + 1))
    existing = {key for key, *_ in wish.now.frame["nodes"][wish.leader()]["kvs"]}
    key = next(key for key in keys if key not in existing)
    return wish.requests(wish.sender(held), [words_of("put", key, "up", "lease", held.lease)])


def _detach_key(wish: Wish) -> list[Fault]:
    held = wish.held()
    if not held.keys:
        raise LaboratoryError(
            Words(
                f"lease {held.lease} has no key to detach; attach one first.",
                f"租约 {held.lease} 上没有可解绑的键，请先绑定一个。",
            ).in_()
        )
    return wish.requests(wish.sender(held), [words_of("put", held.keys[-1], "up")])


def _revoke_lease(wish: Wish) -> list[Fault]:
    held = wish.held()
    return wish.requests(wish.sender(held), [words_of("revoke", held.lease)])


def _start_renewing(wish: Wish) -> list[Fault]:
    held = wish.held()
    return wish.requests(wish.sender(held), [words_of("keep", held.lease)])


def _stop_renewing(wish: Wish) -> list[Fault]:
    held = wish.held()
    if held.renewal in ("unwanted", "stopped"):
        raise LaboratoryError(
            Words(
                f"no client is renewing lease {held.lease} at {wish.now_ms:g} ms.",
                f"{wish.now_ms:g} ms 时没有客户端在为租约 {held.lease} 续约。",
            ).in_()
        )
    return [make.request(words_of("leave", held.lease), node=held.client, at_ms=wish.now_ms)]


ACTIONS: dict[str, Callable[[Wish], list[Fault]]] = {
    "stop_leader": _stop_leader,
    "stop_member": _stop_member,
    "restart_members": _restart_members,
    "kill_client": _kill_client,
    "restart_client": _restart_client,
    "grant_lease": _grant_lease,
    "attach_key": _attach_key,
    "detach_key": _detach_key,
    "revoke_lease": _revoke_lease,
    "start_renewing": _start_renewing,
    "stop_renewing": _stop_renewing,
}
"""Button or menu item → the function that returns its faults."""

ENDING = ("lease_revoke", "lessor_promoted")
"""The kinds of steps that show the consequence of a member's crash."""
CONSEQUENCES = {
    **dict.fromkeys(("stop_leader", "stop_member", "crash_leader", "crash", MOVE), ENDING),
    **dict.fromkeys(("kill_client", "stop_renewing", "leave"), ("lease_revoke",)),
    **dict.fromkeys(("revoke_lease", "revoke"), ("lease_revoke", "request_failed")),
    **dict.fromkeys(("attach_key", "detach_key", "attach"), ("put", "request_failed")),
    **dict.fromkeys(
        ("restart_members", "restart_all", "restart"), ("lessor_promoted", "keep_alive")
    ),
    **dict.fromkeys(("restart_client", "start_renewing", "keep", "grant_lease"), ("keep_alive",)),
    "grant": ("lease_grant", "request_failed"),
}
"""Action → the kinds of steps that show its consequence, the most important first."""


def wish_at(time_us: int, moments: Sequence[Moment], name: str, picks: Mapping[str, Any]) -> Wish:
    """Return an action with the moments before it."""
    end = max(bisect_right(moments, time_us, key=attrgetter("time_us")), 1)
    return Wish(time_us / 1000, name, picks, moments[max(end - MEMORY, 0) : end])


def horizon_us(action: str, now: Moment) -> int:
    """Return how long a run must continue after an action for its leases to expire, if they do."""
    if "lease_revoke" not in CONSEQUENCES[action] or action == "revoke_lease":
        return 0
    ttl_s = max((held.ttl_s for held in now.leases.values() if held.ttl_s <= 60), default=0)
    # An election takes a second or two, and adds another one to every TTL.
    margin_s = 5 if CONSEQUENCES[action] == ENDING else 2
    return (ttl_s + margin_s) * SECOND_US


def consequence(film: Document, action: str, time_us: int) -> int:
    """Return the step at which the film pauses after an action; its end if nothing comes of it."""
    first = film.step_at(time_us) + 1
    kinds = [
        "" if frame.kind == "keep_alive" and frame.time_us < time_us + TOOTH_US else frame.kind
        for frame in film.frames[first:]
    ]
    found = (first + kinds.index(kind) for kind in CONSEQUENCES.get(action, ()) if kind in kinds)
    return next(found, len(film.frames) - 1)


class Crosses:
    """The crashes of a plan, drawn as crosses that the user can drag along the time axis."""

    def __init__(self, faults: Sequence[Fault]) -> None:
        """Number the crashes of each node, so that a cross keeps its name while it moves."""
        self.faults = faults
        self._crash_indexes: dict[str, list[int]] = {}
        for place, fault in enumerate(faults):
            if fault.kind == "crash":
                self._crash_indexes.setdefault(fault.arguments["node"], []).append(place)

    def handle(self, window: Window, m: Moment) -> Handle | None:
        """Return the handle of a moment, if it is a crash."""
        if m.kind not in ("crash", "client_crash"):
            return None
        times = [self.faults[place].at_us for place in self._crash_indexes.get(m.actor, ())]
        if m.time_us not in times:
            return None
        number = times.index(m.time_us)
        axis = window.axis
        low_us, high_us = self._limits(self._crash_indexes[m.actor][number])
        half_seconds = max((axis.end_us - axis.start_us) // (_MAX_DRAG_STOPS_S * SECOND_US), 1)
        step_us = SECOND_US // 2 * half_seconds
        grid = range(axis.start_us + step_us, axis.end_us + 1, step_us)
        stops = sorted({m.time_us, *(each for each in grid if low_us < each < high_us)})
        cross = window.faults(m)[0]
        positions = tuple((axis.x(each), each / 1000) for each in stops)
        return Handle(cross, f"{MOVE}{m.actor}/{number}", positions, m.time_us / 1000, unit="ms")

    def moved(self, control: str, to_ms: float) -> tuple[int, list[Fault]]:
        """Return the time from which the plan changes when a cross moves, and its faults from then.

        Raises:
            LaboratoryError: there is no such crash, or it would pass a restart of its node.
        """
        node, _, number = control.removeprefix(MOVE).partition("/")
        places = self._crash_indexes.get(node, [])
        if not number.isdecimal() or int(number) >= len(places):
            raise LaboratoryError(f"this run has no crash {control.removeprefix(MOVE)!r} to move.")
        place = places[int(number)]
        old = self.faults[place]
        new = old._replace(at_us=make.crash(node, at_ms=to_ms).at_us)
        low_us, high_us = self._limits(place)
        if not low_us < new.at_us < high_us:
            raise LaboratoryError(
                Words(
                    f"{node} cannot crash at {to_ms:g} ms; keep its crash between its restarts.",
                    f"{node} 不能在 {to_ms:g} ms 崩溃，崩溃必须位于它的两次重启之间。",
                ).in_()
            )
        fork_us = min(old.at_us, new.at_us) - 1
        plan = (new if fault is old else fault for fault in self.faults)
        return fork_us, [fault for fault in plan if fault.at_us > fork_us]

    def _limits(self, place: int) -> tuple[int, float]:
        """Return the times of the crash or restart of the same node before and after a crash."""
        crash = self.faults[place]
        times = list(self._times_of(crash))
        earlier = (each for each in times if each <= crash.at_us)
        later = (each for each in times if each > crash.at_us)
        return max(earlier, default=0), min(later, default=float("inf"))

    def _times_of(self, crash: Fault) -> Iterator[int]:
        """Yield the times at which the node of a crash otherwise crashes or restarts."""
        for fault in self.faults:
            is_own = fault.kind in ("crash", "restart") and fault.names() == crash.names()
            if is_own and fault is not crash:
                yield fault.at_us
            if is_own and fault.end_us > fault.at_us:
                yield fault.end_us
