"""The actions that saved labs and page addresses contain, but that today's labs do not offer.

`FORMS` has the script line, or else the control, that stands for each. `stored_actions` applies
the table. The stage imports no simulation, so a lab's run is read here by the names of its fields.

Up to 0.7.0, the labs of the scheduler and of Services had no time. Their actions belong to
*chapters*, which `read_chapters` turns into moments of a run.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from itertools import zip_longest
from typing import Any, NamedTuple

from k8sedu.language import Words
from k8sedu.stage.widgets.history import UNDO
from k8sedu.stage.widgets.recipes import PROMPT, RECORDED_CALL, Event

CHAPTER_US = 100_000_000
"""The length of a chapter in the stored times."""
PAUSE_US = 2_000_000
"""The time between two chapters in today's run."""
SCHEDULER = "kube.scheduler.lab"
SERVICE = "kube.proxy.lab"
OPENING_PICKS = {
    "etcd.leases": {"client": "c1", "lease": "7", "ttl_s": 5, "key": "/nodes/a"},
    "etcd.trees": {"verb": "put", "key": "/config", "value": "up", "revision": 0},
}
"""A lab → the first values of the controls from which its buttons built a command."""


class StoredAction(NamedTuple):
    """An action, with the lab as the actions before it have left it."""

    event: Event
    lab: Any
    picks: Mapping[str, Any]
    """The last value of each control."""

    @property
    def name(self) -> str:
        """The name of the clicked thing."""
        return (self.event.shape or "").partition("/")[2]

    @property
    def frame(self) -> Any:
        """The state of the run at the time of the action."""
        return self.lab.trace.at(self.event.time_us).frame

    def type(self, *lines: str) -> list[Event]:
        """Return the event that types these lines, or none if there are no lines."""
        return self.press(PROMPT, "\n".join(lines)) if lines else []

    def press(self, control: str, value: str | None = None) -> list[Event]:
        """Return the event that uses another control at the same time."""
        return [self.event._replace(action=None, shape=None, control=control, value=value)]

    def click(self, shape: str, action: str) -> list[Event]:
        """Return the event that chooses another menu item at the same time."""
        return [self.event._replace(action=action, shape=shape, control=None, value=None)]


# -- the forms that depend on the run --------------------------------------------------------------


def _set_shortest_timeout(action: StoredAction) -> list[Event]:
    config = action.lab.trace.parameters.config
    low = int(float(str(action.event.value)))
    return _set_timeouts(action, low, low + config.election_ticks_max - config.election_ticks_min)


def _set_timeout_range(action: StoredAction) -> list[Event]:
    low = action.lab.trace.parameters.config.election_ticks_min
    return _set_timeouts(action, low, low + int(float(str(action.event.value))))


def _set_timeouts(action: StoredAction, low_ticks: int, high_ticks: int) -> list[Event]:
    tick_ms = action.lab.trace.parameters.tick_us / 1_000
    return action.press("timeouts", f"{low_ticks * tick_ms} {high_ticks * tick_ms}")


def _stop_renewing(action: StoredAction) -> list[Event]:
    return action.click(f"lease/{action.name or action.picks['lease']}", "stop_renewing")


def _run_picked_command(action: StoredAction) -> list[Event]:
    verb = action.picks["verb"]
    revision = int(float(action.picks["revision"]))
    words = {
        "put": "put {key} {value}",
        "compact": f"compact {revision}",
        "get": f"get {{key}} at {revision}" if revision else "get {key}",
    }
    return _append_command(action, words.get(verb, "{verb} {key}").format_map(action.picks))


def _append_command(action: StoredAction, command: str) -> list[Event]:
    """A command follows all others, also in a cluster, where the stored time means nothing."""
    trace = action.lab.trace
    if action.lab.has_clock:
        time_us = max((line.time_us for line in trace.script), default=0) + PAUSE_US
        action = action._replace(event=action.event._replace(time_us=time_us))
    return action.type(command)


def _set_taint(action: StoredAction) -> list[Event]:
    """The reader had one taint for each node, so a new effect replaces the previous one."""
    taints = action.frame.more.nodes[action.name].taints
    has_taint = any(taint.startswith("mine=") for taint in taints)
    removal = [f"untaint {action.name} mine"] if has_taint else []
    return action.type(*removal, f"taint {action.name} mine=yes:{action.event.action}")


def _delete_pods(action: StoredAction) -> list[Event]:
    tasks = action.frame.machines[action.name].tasks
    pods = (key for key, pod in action.frame.more.pods.items() if pod.task in tasks)
    return action.type(*(f"delete {key.removeprefix('default/')}" for key in pods))


def _set_last_probe(action: StoredAction) -> list[Event]:
    *_, name = (name for name, pod in action.frame.pods.items() if pod.state == "running")
    return action.type(f"{'ready' if action.event.value == 'passes' else 'unready'} {name}")


# -- the table -------------------------------------------------------------------------------------

type Form = str | Callable[[StoredAction], list[Event]]
"""A script line, or a function. In a line, `{name}` is the clicked thing, and any other field is
the value of that control. The empty line is for an action that leaves nothing to restore.
"""

LEASE_COMMANDS = {
    "grant": "{client}: grant {lease} {ttl_s}",
    "attach": "{client}: put {key} up lease {lease}",
    "keep": "{client}: keep {lease}",
    "revoke": "{client}: revoke {lease}",
}
FORMS: Mapping[str, Mapping[str, Form]] = {
    "raft.election": {
        "menu:join": "add_voter {name}",
        "menu:learn": "add_learner {name}",
        "menu:leave": "remove {name}",
        "menu:delay": "delay_message {name} by 20ms",
        "timeout": _set_shortest_timeout,
        "range": _set_timeout_range,
    },
    "etcd.leases": {
        **LEASE_COMMANDS,
        **{
            f"menu:{verb}": line.replace("{lease}", "{name}")
            for verb, line in LEASE_COMMANDS.items()
        },
        "leave": _stop_renewing,
        "menu:leave": _stop_renewing,
        "lease": "",
        "key": "",
        "crash": "crash {client}",
        "restart": "restart {client}",
        "crash_leader": lambda action: action.press("stop_leader"),
        "restart_all": lambda action: action.press("restart_members"),
        "call:start_as_before": "",  # see `list_preparations`
    },
    "etcd.trees": {
        **dict.fromkeys(OPENING_PICKS["etcd.trees"], ""),
        "do": _run_picked_command,
        "command": lambda action: _append_command(action, str(action.event.value)),
    },
    "borg.scheduling": {"call:start_as_before": ""},
}
"""A lab's package and view → the key of an action → its form today; see `key_of`."""
CHAPTER_FORMS: Mapping[str, Mapping[str, Form]] = {
    SCHEDULER: {
        "menu:NoSchedule": _set_taint,
        "menu:PreferNoSchedule": _set_taint,
        "menu:untaint": "untaint {name} mine",
        "menu:empty": _delete_pods,
    },
    SERVICE: {
        "probe": _set_last_probe,
        "tell": "",  # kube-proxy syncs by itself
    },
}
"""The same for the actions in chapters, by the name in the lab's recipe."""
LABELS = {
    "menu:remove": Words("delete the node", "删除这个节点"),
    "evict": Words("evict the victims", "驱逐牺牲者"),
    "open": Words("Open connections", "发起连接"),
    "one": Words("Follow one connection", "跟随一个连接"),
    "many": Words("Send 1,000 connections", "发起 1000 个连接"),
    "order": Words("children per node", "每个节点的子节点数"),
    "page_records": Words("records per page", "每页记录数"),
    "clear": Words("empty the store", "清空存储"),
    "scene": Words("scenario", "场景"),
    "menu:follow": Words("follow the task", "跟随这个任务"),
}
"""What the reader saw on the controls and menu items for which a lab may have no line."""


def key_of(event: Event) -> str:
    """Return the key of an action in the tables. A menu item and a control may share a name.

    >>> key_of(Event(0, 0, "delay", "message/2")), key_of(Event(0, 0, control="delay", value=12))
    ('menu:delay', 'delay')
    """
    if event.action == RECORDED_CALL:
        return f"call:{event.shape}"
    return f"menu:{event.action}" if event.action else str(event.control or "")


def name_view(lab: Any) -> str:
    """Return the key of a lab in `FORMS`."""
    return f"{getattr(lab, 'package', '')}.{getattr(lab, 'view', '')}"


def name_opening(lab: Any) -> str:
    """Return the name of the function that has opened a lab."""
    return lab.opening_call.name if lab.opening_call else ""


# -- other openings --------------------------------------------------------------------------------


def has_other_run(lab: Any, stored_digest: str | None) -> bool:
    """Return whether stored actions are known to have led to another run than the lab now has.
    Release 0.3.0 stored no digest, and had other examples in the labs of Borg and of leases.
    """
    if stored_digest is not None:
        return stored_digest not in ("", lab.run_digest)
    if name_opening(lab) not in ("borg.lab", "etcd.lease_lab") or not lab.recorded_events:
        return False
    return not lab.opening_call.named.keys() & {"seed", "workload", "scene", "trace"}


def list_preparations(lab: Any, events: Sequence[Event]) -> list[Event]:
    """Return the events that give a lab the run on which these actions began. The lease lab that
    had the controls in `FORMS` opened on an empty cluster.
    """
    is_example = name_opening(lab) == "etcd.lease_lab" and not lab.events
    if not is_example or lab.opening_call.named.keys() & {"scene", "trace"}:
        return []
    needs_empty_cluster = any(key_of(event) in FORMS["etcd.leases"] for event in events)
    return [Event(0, 0, control="scene", value="own")] if needs_empty_cluster else []


def rename_example_pod(lab: Any, event: Event) -> Event:
    """Return an action with today's name for `web-00`, a Pod in 0.8.0's scheduler lab."""
    if name_opening(lab) != SCHEDULER or "web-00" not in f"{event.shape} {event.value}":
        return event
    names = {key for step in (lab.trace[0], lab.trace[-1]) for key in step.frame.more.pods}
    if "default/web-00" in names or "create web-00" in str(event.value):
        return event  # the reader's own Pod
    if event.shape:
        return event._replace(shape=re.sub(r"\bweb-00\b", "web-9", event.shape))
    return event._replace(value=re.sub(r"\bweb-00\b", "web-9", str(event.value)))


# -- chapters --------------------------------------------------------------------------------------


def has_chapters(lab: Any, events: Sequence[Event]) -> bool:
    """Return whether actions come from a lab without time. In a running lab, the first action lies
    within the opening run, whereas the first chapter shows its outcome after 90 seconds.
    """
    forms = CHAPTER_FORMS.get(name_opening(lab))
    if forms is None or not events:
        return False
    own_keys = {*forms, *LABELS} - {"menu:untaint"}
    return events[0].time_us > lab.end_us or any(key_of(event) in own_keys for event in events)


def read_chapters(lab: Any, events: Sequence[Event]) -> list[Event]:
    """Return the actions that the reader has neither undone nor replaced, at today's times."""
    is_service = name_opening(lab) == SERVICE
    start_us = lab.now_us

    def find_chapter(event: Event) -> int:
        # In the lab for Services, the boundary belongs to the earlier chapter.
        return max(event.time_us - is_service, 0) // CHAPTER_US

    def precedes(earlier: Event, event: Event) -> bool:
        ends_chapter = is_service or earlier.control in ("place", "evict")
        return find_chapter(earlier) + ends_chapter <= find_chapter(event)

    versions: list[list[Event]] = [[]]
    for event in events:
        if event.control == UNDO.id:
            versions = versions[:-1] or [[]]
        elif key_of(event) not in ("menu:walk", "menu:back", "back"):  # these only show a packet
            versions.append([*(other for other in versions[-1] if precedes(other, event)), event])
    return [
        event._replace(
            time_us=start_us + (find_chapter(event) + 1) * PAUSE_US,
            shape=_move_to_first_node(event.shape) if is_service else event.shape,
            is_playing=False,
        )
        for event, following in zip_longest(versions[-1], versions[-1][1:])
        # Today, creating a Pod includes its preemption.
        if not (event.control == "evict" and following and following.control == "place")
    ]


def _move_to_first_node(shape: str | None) -> str | None:
    """Return today's id of a Pod. The lab without time let two nodes take turns.

    >>> _move_to_first_node("pod/10.244.2.10:8080"), _move_to_first_node("pod/10.244.1.11:8080")
    ('pod/10.244.1.11:8080', 'pod/10.244.1.12:8080')
    """
    match = re.fullmatch(r"pod/10\.244\.([12])\.(\d+):8080", str(shape))
    if match is None:
        return shape
    number = 2 * (int(match[2]) - 10) + int(match[1]) - 1
    return f"pod/10.244.1.{10 + number}:8080"
