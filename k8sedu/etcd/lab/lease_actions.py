"""The actions of the lease lab: the faults that each adds to the plan, and where playback pauses.

One button can be several requests: a client that is granted a lease also attaches a key to it, and
starts to renew it.

Left out: a client that remembers its lease on disk. The lab tells a restarted client which one it
had.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import count
from operator import attrgetter
from typing import Any, NamedTuple

from k8sedu.etcd.commands import words_of
from k8sedu.etcd.views.lease.moments import SECOND_US, LeaseState, Moment
from k8sedu.etcd.views.lease.scene import Window
from k8sedu.language import Words
from k8sedu.sim import faults as make
from k8sedu.sim.faults import Fault
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.scene import Handle
from k8sedu.stage.widgets.running_lab import LabActionError

GRANT_MS = 300
"""The time that a client leaves for its grant before the first KeepAlive."""
MIN_PLAY_US = 3 * SECOND_US
"""How long the lab plays before it pauses at a KeepAlive. The first one follows its grant at once,
so a pause there would show no sawtooth, and the marks of the next action would cover it.
"""
MOVE = "move/"
"""Prefix of the control ID of a crash marker. The node and the number of its crash follow."""
LOOKBACK_MOMENTS = 500
"""How many moments to search back for a restarted client's last lease."""
_SNAP_SPAN_S = 36
"""A crash marker snaps to half seconds; the step grows with each such span of the time axis."""


class LaboratoryError(LabActionError):
    """The action is not possible at this time."""


class LeaseAction(NamedTuple):
    """A user's action: its time, the clicked lease, client or member, and the selected options."""

    now_ms: float
    name: str
    """The lease, client or member that was clicked; empty for a button, which uses `picks`."""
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

    def find_target_lease(self) -> LeaseState:
        """Return the lease that was clicked, or else the newest one of the chosen client."""
        if self.name:
            matches = [lease for lease in self.now.leases.values() if str(lease.lease) == self.name]
        else:
            matches = [lease for lease in self.now.leases.values() if lease.client == self.client]
        if not matches:
            missing_en = f"lease {self.name}" if self.name else f"lease of {self.client}"
            missing_zh = f"没有租约 {self.name}" if self.name else f" {self.client} 没有租约"
            raise LaboratoryError(
                Words(
                    f"there is no {missing_en} at {self.now_ms:g} ms; grant one first.",
                    f"{self.now_ms:g} ms 时{missing_zh}，请先申请一个。",
                ).in_()
            )
        return matches[-1]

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
                    f"{client} is down at {self.now_ms:g} ms; restart it first.",
                    f"{self.now_ms:g} ms 时 {client} 已崩溃，请先重启它。",
                ).in_()
            )
        return client

    def sender(self, held: LeaseState) -> str:
        """Return the client of a lease if it runs, and otherwise any client that does."""
        # The lease's own client sorts first.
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


def _stop_leader(action: LeaseAction) -> list[Fault]:
    return [make.crash(action.leader(), at_ms=action.now_ms)]


def _stop_member(action: LeaseAction) -> list[Fault]:
    return [make.crash(action.name, at_ms=action.now_ms)]


def _restart_members(action: LeaseAction) -> list[Fault]:
    nodes = action.now.frame["nodes"]
    names = [
        name for name in nodes if nodes[name]["status"] == "stopped" and action.name in ("", name)
    ]
    if not names:
        raise LaboratoryError(
            Words(
                f"no member is down at {action.now_ms:g} ms; crash one first.",
                f"{action.now_ms:g} ms 时没有已崩溃的成员。",
            ).in_()
        )
    return [make.restart(name, at_ms=action.now_ms) for name in names]


def _kill_client(action: LeaseAction) -> list[Fault]:
    return [make.crash(action.running(action.client), at_ms=action.now_ms)]


def _restart_client(action: LeaseAction) -> list[Fault]:
    """Restart a client. It renews its leases, or registers again if they have ended."""
    client = action.client
    now_ms = action.now_ms
    if not action.is_stopped(client):
        raise LaboratoryError(
            Words(
                f"{client} is running at {now_ms:g} ms; crash it first.",
                f"{now_ms:g} ms 时 {client} 正在运行，无需重启。",
            ).in_()
        )
    faults = [make.restart(client, at_ms=now_ms)]
    live_leases = [
        lease_state for lease_state in action.now.leases.values() if lease_state.client == client
    ]
    if live_leases:
        lines = [words_of("keep", lease_state.lease) for lease_state in live_leases]
        return faults + [make.request(line, node=client, at_ms=now_ms) for line in lines]
    past_leases = (
        lease_state for moment in reversed(action.past) for lease_state in moment.leases.values()
    )
    lease_state = next(
        (lease_state for lease_state in past_leases if lease_state.client == client), None
    )
    # To register again, the client needs an earlier lease whose ID is still free, and a leader.
    if lease_state is None or not action.now.leader or lease_state.lease in action.now.leases:
        return faults
    return faults + _register_client(action, lease_state)


def _grant_lease(action: LeaseAction) -> list[Fault]:
    client = action.running(action.client)
    lease = 1 + max((lease for moment in action.past for lease in moment.leases), default=0)
    lease_state = LeaseState(
        lease,
        ttl_s=action.picks["ttl_s"],
        expiry_us=None,
        keys=(f"/{client}/lease-{lease}",),
        client=client,
    )
    return _register_client(action, lease_state)


def actions_in(faults: Iterable[Fault]) -> int:
    """Return how many actions these faults are. One action can add several, within `GRANT_MS`."""
    starts: list[int] = []
    for at_us in sorted(fault.at_us for fault in faults):
        if not starts or at_us > starts[-1] + GRANT_MS * 1000 + 1:  # a time may be rounded up
            starts.append(at_us)
    return len(starts)


def _register_client(action: LeaseAction, lease_state: LeaseState) -> list[Fault]:
    """Return the requests with which a client gets a lease, attaches its keys and renews it."""
    puts = (words_of("put", key, "up", "lease", lease_state.lease) for key in lease_state.keys)
    keep_alive = make.request(
        words_of("keep", lease_state.lease), node=lease_state.client, at_ms=action.now_ms + GRANT_MS
    )
    return [
        *action.requests(
            lease_state.client, (words_of("grant", lease_state.lease, lease_state.ttl_s), *puts)
        ),
        keep_alive,
    ]


def _attach_key(action: LeaseAction) -> list[Fault]:
    lease_state = action.find_target_lease()
    folder = (
        lease_state.keys[0].rpartition("/")[0]
        if lease_state.keys
        else f"/lease-{lease_state.lease}"
    )
    keys = (f"{folder}/key-{number}" for number in count(len(lease_state.keys) + 1))
    existing = {key for key, *_ in action.now.frame["nodes"][action.leader()]["kvs"]}
    key = next(key for key in keys if key not in existing)
    return action.requests(
        action.sender(lease_state), [words_of("put", key, "up", "lease", lease_state.lease)]
    )


def _detach_key(action: LeaseAction) -> list[Fault]:
    lease_state = action.find_target_lease()
    if not lease_state.keys:
        raise LaboratoryError(
            Words(
                f"lease {lease_state.lease} has no key to detach; attach one first.",
                f"租约 {lease_state.lease} 上没有可解绑的键，请先绑定一个。",
            ).in_()
        )
    # A put without a lease detaches the key.
    return action.requests(
        action.sender(lease_state), [words_of("put", lease_state.keys[-1], "up")]
    )


def _revoke_lease(action: LeaseAction) -> list[Fault]:
    lease_state = action.find_target_lease()
    return action.requests(action.sender(lease_state), [words_of("revoke", lease_state.lease)])


def _start_renewing(action: LeaseAction) -> list[Fault]:
    lease_state = action.find_target_lease()
    return action.requests(action.sender(lease_state), [words_of("keep", lease_state.lease)])


def _stop_renewing(action: LeaseAction) -> list[Fault]:
    lease_state = action.find_target_lease()
    if lease_state.renewal in ("unwanted", "stopped"):
        raise LaboratoryError(
            Words(
                f"no client is renewing lease {lease_state.lease} at {action.now_ms:g} ms.",
                f"{action.now_ms:g} ms 时没有客户端在为租约 {lease_state.lease} 续约。",
            ).in_()
        )
    return [
        make.request(
            words_of("leave", lease_state.lease), node=lease_state.client, at_ms=action.now_ms
        )
    ]


ACTIONS: dict[str, Callable[[LeaseAction], list[Fault]]] = {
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

CRASH_CONSEQUENCES = ("lease_revoke", "lessor_promoted")
"""The kinds of steps that show the consequence of a member's crash."""
CONSEQUENCES = {
    **dict.fromkeys(("stop_leader", "stop_member", "crash", MOVE), CRASH_CONSEQUENCES),
    **dict.fromkeys(("kill_client", "stop_renewing"), ("lease_revoke",)),
    "revoke_lease": ("lease_revoke", "request_failed"),
    **dict.fromkeys(("attach_key", "detach_key"), ("put", "request_failed")),
    **dict.fromkeys(("restart_members", "restart"), ("lessor_promoted", "keep_alive")),
    **dict.fromkeys(("restart_client", "start_renewing", "grant_lease"), ("keep_alive",)),
}
"""Action → the kinds of steps that show its consequence, the most important first."""


def make_lease_action(
    time_us: int, moments: Sequence[Moment], name: str, picks: Mapping[str, Any]
) -> LeaseAction:
    """Return an action with the moments before it."""
    end = max(bisect_right(moments, time_us, key=attrgetter("time_us")), 1)
    return LeaseAction(time_us / 1000, name, picks, moments[max(end - LOOKBACK_MOMENTS, 0) : end])


def horizon_us(action: str, now: Moment) -> int:
    """Return how long a run must continue after an action for its leases to expire, if they do."""
    if "lease_revoke" not in CONSEQUENCES[action] or action == "revoke_lease":
        return 0
    # The run is not extended for a TTL of more than a minute.
    ttl_s = max((lease.ttl_s for lease in now.leases.values() if lease.ttl_s <= 60), default=0)
    # An election takes a second or two, and adds another one to every TTL.
    margin_s = 5 if CONSEQUENCES[action] == CRASH_CONSEQUENCES else 2
    return (ttl_s + margin_s) * SECOND_US


def consequence(film: Document, action: str, time_us: int) -> int:
    """Return the step at which the film pauses after an action; its end if nothing comes of it."""
    first = film.step_at(time_us) + 1
    # An early KeepAlive is blanked, not removed, so that positions still match the frames.
    kinds = [
        "" if frame.kind == "keep_alive" and frame.time_us < time_us + MIN_PLAY_US else frame.kind
        for frame in film.frames[first:]
    ]
    matching_steps = (
        first + kinds.index(kind) for kind in CONSEQUENCES.get(action, ()) if kind in kinds
    )
    return next(matching_steps, len(film.frames) - 1)


class CrashMarkers:
    """The crashes of a plan, drawn as crosses that the user can drag along the time axis."""

    def __init__(self, faults: Sequence[Fault]) -> None:
        """Number the crashes of each node, so that a cross keeps its name while it moves."""
        self.faults = faults
        self._crash_indexes: dict[str, list[int]] = {}
        for index, fault in enumerate(faults):
            if fault.kind == "crash":
                self._crash_indexes.setdefault(fault.arguments["node"], []).append(index)

    def handle(self, window: Window, moment: Moment) -> Handle | None:
        """Return the handle of a moment, if it is a crash."""
        if moment.kind not in ("crash", "client_crash"):
            return None
        times = [self.faults[index].at_us for index in self._crash_indexes.get(moment.actor, ())]
        if moment.time_us not in times:
            return None
        number = times.index(moment.time_us)
        axis = window.axis
        low_us, high_us = self._find_drag_limits(self._crash_indexes[moment.actor][number])
        half_seconds = max((axis.end_us - axis.start_us) // (_SNAP_SPAN_S * SECOND_US), 1)
        step_us = SECOND_US // 2 * half_seconds
        grid = range(axis.start_us + step_us, axis.end_us + 1, step_us)
        stops = sorted(
            {moment.time_us, *(stop_us for stop_us in grid if low_us < stop_us < high_us)}
        )
        cross = window.faults(moment)[0]
        positions = tuple((axis.x(stop_us), stop_us / 1000) for stop_us in stops)
        return Handle(
            cross, f"{MOVE}{moment.actor}/{number}", positions, moment.time_us / 1000, unit="ms"
        )

    def move_crash(self, control: str, to_ms: float) -> tuple[int, list[Fault]]:
        """Return the time from which the plan changes when a cross moves, and its faults from then.

        Raises:
            LaboratoryError: there is no such crash, or it would pass a restart of its node.
        """
        node, _, number = control.removeprefix(MOVE).partition("/")
        indexes = self._crash_indexes.get(node, [])
        if not number.isdecimal() or int(number) >= len(indexes):
            raise LaboratoryError(f"this run has no crash {control.removeprefix(MOVE)!r} to move.")
        index = indexes[int(number)]
        old_crash = self.faults[index]
        new_crash = old_crash._replace(at_us=make.crash(node, at_ms=to_ms).at_us)
        low_us, high_us = self._find_drag_limits(index)
        if not low_us < new_crash.at_us < high_us:
            raise LaboratoryError(
                Words(
                    f"{node} cannot crash at {to_ms:g} ms; keep its crash between its restarts.",
                    f"{node} 不能在 {to_ms:g} ms 崩溃，崩溃必须位于它的两次重启之间。",
                ).in_()
            )
        # Fork just before the earlier of the two times, so that neither crash is in the kept past.
        fork_us = min(old_crash.at_us, new_crash.at_us) - 1
        plan = (new_crash if fault is old_crash else fault for fault in self.faults)
        return fork_us, [fault for fault in plan if fault.at_us > fork_us]

    def _find_drag_limits(self, index: int) -> tuple[int, float]:
        """Return the times of the crash or restart of the same node before and after a crash."""
        crash = self.faults[index]
        times = list(self._list_neighboring_times(crash))
        earlier = (time_us for time_us in times if time_us <= crash.at_us)
        later = (time_us for time_us in times if time_us > crash.at_us)
        return max(earlier, default=0), min(later, default=float("inf"))

    def _list_neighboring_times(self, crash: Fault) -> Iterator[int]:
        """Yield the times at which the node of a crash otherwise crashes or restarts."""
        for fault in self.faults:
            is_same_node = fault.kind in ("crash", "restart") and fault.names() == crash.names()
            if is_same_node and fault is not crash:
                yield fault.at_us
            if is_same_node and fault.end_us > fault.at_us:
                # A crash with an end time includes its restart.
                yield fault.end_us
