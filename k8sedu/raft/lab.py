"""The live laboratory: click a server to crash it, or a message to drop it, and watch Raft react.

Every action adds a line to the script; see `k8sedu.stage.widgets.script_lab`. Settings that apply
from the beginning, such as the size, start the run over.

Source: the laboratory of RaftScope, with features that its users requested: stepping back, any
number of servers, partitions, membership changes, snapshots, reproducible runs.
Left out: switching off Raft's rules; see `raft.simulate(rules=...)` and the lesson about broken
Raft.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cache
from importlib.resources import files
from importlib.resources.abc import Traversable
from typing import Any, cast

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.raft import faults as declared
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.faults.buttons import MEMBERSHIP_CHANGES
from k8sedu.raft.faults.roles import ROLES
from k8sedu.raft.frames import frame_of
from k8sedu.raft.parameters import Parameters
from k8sedu.raft.sim import RERUNS, Clients, rerun, run_scenario, scenario_of, simulate
from k8sedu.raft.situations.situation import Situation
from k8sedu.raft.views.election.consequences import consequence
from k8sedu.raft.views.election.headlines import leaders
from k8sedu.raft.views.election.live import LiveFilm
from k8sedu.raft.views.election.menus import MENUS, list_actions, list_settings
from k8sedu.raft.views.election.partitions import cut_off, sides_of
from k8sedu.raft.views.election.windows import longest_timeout_us
from k8sedu.raft.views.source import heartbeat_us
from k8sedu.sim import faults as make
from k8sedu.sim.faults import Fault, OneOrMoreFaults
from k8sedu.sim.scenario import Scenario, parse
from k8sedu.sim.settings import SimulationError
from k8sedu.stage.animation.document import Control, Document
from k8sedu.stage.scenes.parts import ALL
from k8sedu.stage.widgets.explore import Event, opens
from k8sedu.stage.widgets.history import describe_replaced_actions
from k8sedu.stage.widgets.lab_runs import list_keys
from k8sedu.stage.widgets.later_parts import hides_at_first
from k8sedu.stage.widgets.running_lab import LabActionError
from k8sedu.stage.widgets.script_lab import ScriptLab
from k8sedu.trace import LineRecord, Trace
from k8sedu.trace.view_options import takes

FUTURE_MS = 2_000
"""Minimum time that the run continues after an action."""

TIMEOUT_PLAYS_US = 3_000_000
"""How long the longest election timeout takes on screen, at least."""

CAUSES = ("crash", "pause", "partition")
"""The kinds of steps that can leave a group without its leader."""

MIN_LEADERSHIP_MS = 25
"""How long to postpone the crash of a leader that the user stops at the instant of its win."""

DELAY_MS = 20
"""The delay that the menu adds to a message."""


CHANGED_PARTS = {
    **dict.fromkeys(("crash", "restart", "restart_all", "pause", "resume"), "servers"),
    **dict.fromkeys(("partition", "block", "heal", "reconnect"), "partitions"),
    **dict.fromkeys(("timeout", "set_timer", "align_timers", "spread_timers"), "timers"),
    **dict.fromkeys(("loss", "drop", "drop_next", "delay_message", "transfer"), "messages"),
    **dict.fromkeys(("request", "snapshot", *MEMBERSHIP_CHANGES), "logs"),
}
KINDS_OF_ACTIONS = {
    "stop": "crash",
    "isolate": "partition",
    "join": "add_voter",
    "learn": "add_learner",
    "leave": "remove",
}
"""The lessons' words for a click → the kind of line that it makes."""


@takes("title")
class Laboratory(ScriptLab):
    """An interactive Raft group. `trace` is the current run, for charts, tables and forks.

    >>> laboratory = lab(size=3, seed=7)
    >>> leader = laboratory.trace.where("become_leader")[0].actor
    >>> laboratory.act(Event(time_us=500_000, step=0, action="crash", shape=f"node/{leader}"))
    >>> laboratory.trace.where("crash")[0].time_ms
    500.0
    """

    package = "raft"
    view = "election"
    kinds = declared.FAULTS
    menus = MENUS
    examples = ("isolate leader", "crash follower", "request x=1", "partition n1 n2", "heal")
    future_us = 1_000 * FUTURE_MS
    changed_parts = CHANGED_PARTS
    kinds_of_actions = KINDS_OF_ACTIONS

    def __init__(self, trace: Trace, *, title: Words | None = None) -> None:
        """Open the lab on a run.

        Raises:
            SimulationError: the run is not a result of `raft.simulate`.
        """
        RERUNS.parameters_of(trace)
        timeout_us = longest_timeout_us(trace)
        self.extension_us = 2 * timeout_us
        self.min_slowdown = TIMEOUT_PLAYS_US / timeout_us
        super().__init__(trace, title=title, is_story=title is not None)

    @property
    def title(self) -> Words | None:
        """The title of the run, if it is a predefined scenario."""
        return self.history.done.title

    @property
    def scenario(self) -> Scenario:
        """The run so far as a scenario, which "copy scenario" returns as text."""
        return scenario_of(self.trace)

    def draw_run(self, trace: Trace, title: Words | None) -> LiveFilm:
        """Return the film of a whole run."""
        return LiveFilm.of(trace, title or Words("Raft lab", "Raft 实验"))

    def name_changed_parts(self, fault: Fault) -> str:
        """Return the parts that a line reveals. A lesson introduces the others by itself."""
        return ALL if self.defers_parts else super().name_changed_parts(fault)

    def list_controls(self) -> Sequence[Control]:
        """Return the controls that add lines."""
        return list_actions(last_loss(self.trace))

    def list_settings(self) -> Sequence[Control]:
        """Return the controls that start the run over."""
        return list_settings(self.trace.parameters, _scene_titles())

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the lines that a menu item or a control stands for."""
        action = event.action or event.control or ""
        if action in FAULTS:
            target = self.name_thing(event.shape or "")
            return FAULTS[action](self.trace, target, event.time_us / 1000, event.value)
        known_actions = dict.fromkeys(
            [*FAULTS, *KINDS_OF_ACTIONS, *(kind.name for kind in self.kinds if kind.menus)]
        )
        if action not in known_actions:
            raise ActionError(
                f"unknown action {action!r}, expected one of {', '.join(known_actions)}."
            )
        return super().make_faults(event)

    def spell_line(self, line: LineRecord) -> str:
        """Return a line in the words of its menu item."""
        is_isolation = line.kind == "partition" and [*map(len, line.arguments.groups)] == [1]
        return line.text.replace("partition", "isolate", 1) if is_isolation else line.text

    def find_consequence(self, faults: Sequence[Fault], now_us: int) -> int:  # noqa: ARG002  # the steps decide
        """Return the step of the film that shows what has come of an action."""
        return self._live.frame_of(consequence(self.trace, now_us))

    def handle_event(self, event: Event) -> Document | None:
        """Carry out an event, and return the new film."""
        if event.control == "scene":
            return self._open_scenario(str(event.value))
        if event.control in SETTINGS:
            return self._change_setting(event.control, event.value)
        return super().handle_event(event)

    @property
    def _live(self) -> LiveFilm:
        return cast("LiveFilm", self.history.done.live)

    def _open_scenario(self, name: str) -> Document:
        """Play a predefined scenario from the beginning, or with "free" the reader's own run."""
        old = self.history.done
        dropped_count = 0
        if name == "free":
            self.history.change(old._replace(live=self.draw_run(old.trace, None), title=None))
        else:
            self.history.change(self.begin_run(*scene(name)))
            dropped_count = len(list_keys(old.trace) - old.given)
        notice = describe_replaced_actions(dropped_count)
        return replace(self.build_film(), start=0, plays=True, notice=notice)

    def _change_setting(self, control: str, value: Any) -> Document:
        """Repeat the run with another setting."""
        trace = rerun_with_settings(self.trace, **SETTINGS[control](self.trace, value))
        film = self.start_over(trace)
        if control != "timeouts":
            return film
        # The timeouts matter when a leader is missing, so the last such moment plays again.
        causes = (step for kind in CAUSES for step in trace.where(kind))
        cause = max(causes, key=lambda step: step.index, default=trace[0])
        until = self.find_consequence((), cause.time_us)
        return replace(film, plays=True, start=self._live.frame_of(cause), until=until)


def _as_text(value: object) -> object:
    return str(value) if isinstance(value, Situation) else value


@hides_at_first("votes, timeline, caption")
@opens("raft.lab", _as_text)
def lab(
    script: OneOrMoreFaults = "",
    *,
    size: int = 5,
    seed: int = 7,
    scenario: str | None = None,
    trace: Trace | None = None,
    situation: Situation | str | None = None,
    **settings: Any,
) -> Laboratory:
    """Open the live laboratory with a new group, a predefined scene, or any run.

    >>> [line.text for line in lab("at 500ms crash n1", size=3).trace.script]
    ['crash n1']

    Args:
        script: the lines with which the lab opens, as in `raft.simulate`.
        size: number of servers.
        seed: selects one of the possible runs.
        scenario: the name of a predefined scene, see `scenes()`.
        trace: a run to continue.
        situation: your own servers and logs, as a `Situation` or its text.
        settings: other arguments of `raft.simulate`.

    Raises:
        K8sEduError: a line or a setting is not valid.
    """
    if script and (trace is not None or scenario is not None):
        raise SimulationError(
            "got a script together with a trace or a scenario, expected only one of them."
        )
    if trace is not None:
        return Laboratory(trace)
    if scenario is not None:
        run, title = scene(scenario)
        return Laboratory(run, title=title)
    return Laboratory(simulate(script, size=size, seed=seed, situation=situation, **settings))


# -- predefined scenes -----------------------------------------------------------------------------


def scenes() -> dict[str, Traversable]:
    """Return the predefined scenes by name: scenario files that notebooks and slides use too.

    >>> "minority-leader" in scenes()
    True
    """
    folder = files("k8sedu.raft") / "scenarios"
    entries = sorted(
        (entry for entry in folder.iterdir() if entry.name.endswith(".scenario")),
        key=lambda entry: entry.name,
    )
    return {entry.name.removesuffix(".scenario"): entry for entry in entries}


def scene(name: str) -> tuple[Trace, Words]:
    """Return a predefined scene as a run with its title."""
    scenario_files = scenes()
    if name not in scenario_files:
        raise SceneNameError(
            f"unknown scene {name!r}, expected one of {', '.join(scenario_files)}."
        )
    scenario = read_scene(scenario_files[name])
    return run_scenario(scenario), scenario.title


@cache
def _scene_titles() -> dict[str, Words]:
    return {name: read_scene(file).title for name, file in scenes().items()}


def read_scene(file: Traversable) -> Scenario:
    """Read a scenario file of the package."""
    return parse(file.read_text(encoding="utf-8"), where=file.name)


class SceneNameError(K8sEduError, LookupError):
    """No scene has this name."""


class ActionError(LabActionError):
    """An action of the lab is unknown, or not possible at this moment."""


# -- actions --------------------------------------------------------------------------


def last_loss(trace: Trace) -> float:
    """Return the share of messages that is lost at the end of the plan."""
    lines = (line for line in trace.script if line.kind == "loss")
    losses = [line.arguments.ratio for line in lines if line.arguments.get("until_us") is None]
    return float(losses[-1] if losses else trace.parameters.network.loss)


def next_request(trace: Trace) -> str:
    """Return a new command: x=1, x=2, …"""
    request_count = sum(1 for line in trace.parameters.faults if " request " in line)
    return f"x={request_count + 1}"


def _stop_leader(trace: Trace, now_ms: float) -> list[Fault]:
    """Return the crash of the leader. During an election, that is the crash of its winner, once it
    has sent heartbeats. The lab pauses at a win, and a crash right then would hide the new leader.
    """
    if current_leaders := leaders(frame_of(trace.at_ms(now_ms))):
        now_us = round(now_ms * 1000)
        is_new = any(step.kind == "become_leader" for step in trace.between(now_us, now_us + 1))
        newest_leader = current_leaders[-1]
        at_ms = round(now_ms) + MIN_LEADERSHIP_MS if is_new else now_ms
        return [make.crash(newest_leader, at_ms=at_ms)]
    next_win = next((step for step in trace.where("become_leader") if step.time_ms > now_ms), None)
    if next_win is None:
        raise ActionError(
            Words(
                "there is no leader to crash; restart servers or heal the network first.",
                "现在没有领导者，请先重启服务器或恢复网络。",
            ).in_()
        )
    # One and a half heartbeat intervals after the win, at the next whole millisecond.
    at_us = min(next_win.time_us + heartbeat_us(trace) * 3 // 2, trace.duration_us)
    return [make.crash(next_win.actor, at_ms=at_us // 1000 + 1)]


def _restart_all(trace: Trace, now_ms: float) -> list[Fault]:
    nodes = frame_of(trace.at_ms(now_ms))["nodes"]
    stopped = [name for name, node in nodes.items() if node["status"] == "stopped"]
    if not stopped:
        raise ActionError(
            Words("no server is down at this moment.", "现在没有已崩溃的服务器。").in_()
        )
    return [make.restart(name, at_ms=now_ms) for name in stopped]


def _reconnect_server(trace: Trace, node: str, now_ms: float) -> list[Fault]:
    """Return the faults that bring a server back to the largest side; other sides stay cut off."""
    frame = frame_of(trace.at_ms(now_ms))
    still_isolated = cut_off(frame) - {node}
    if cut_off(frame) == {node}:
        return [declared.FAULTS["reconnect"](node, at_ms=now_ms)]
    sides = sides_of(frame)
    remaining_sides = ([name for name in side if name in still_isolated] for side in sides)
    groups = [side for side in remaining_sides if side]
    new_partition = [make.partition(groups, at_ms=now_ms)] if groups and len(sides) > 1 else []
    # Healing restores all links, so the servers that stay cut off need a new partition.
    return [make.heal(at_ms=now_ms), *new_partition]


def _delay_message(_trace: Trace, message: str, now_ms: float, _value: Any) -> list[Fault]:
    return [make.delay_message(int(message), by_ms=DELAY_MS, at_ms=now_ms)]


type FaultFactory = Callable[[Trace, str, float, Any], list[Fault]]

FAULTS: dict[str, FaultFactory] = {
    "stop_leader": lambda trace, _, now, __: _stop_leader(trace, now),
    "restart_all": lambda trace, _, now, __: _restart_all(trace, now),
    "reconnect": lambda trace, node, now, __: _reconnect_server(trace, node, now),
    "request": lambda trace, node, now, __: [
        make.request(next_request(trace), node=node or None, at_ms=now)
    ],
    "delay_message": _delay_message,
    "spread": lambda _, __, now, ___: [make.spread_timers(at_ms=now)],
    "align": lambda _, __, now, ___: [make.align_timers(at_ms=now)],
    "heal": lambda _, __, now, ___: [make.heal(at_ms=now)],
    "loss": lambda _, __, now, percent: [make.loss(percent / 100, at_ms=now)],
}
"""An action that is more than its kind and a name → the function that returns its faults, called
with (run, server or message, now, value).
"""

# -- settings from the beginning -----------------------------------------------------------------


def rerun_with_settings(trace: Trace, **changes: Any) -> Trace:
    """Repeat the run from the beginning with different settings, without faults that are no longer
    valid.
    """
    if changes.keys() == {"duration_us"}:
        return rerun(trace, **changes)  # the past stays, with its dropped and delayed messages
    old = Parameters.thaw(trace.parameters)
    sizes = {name: value for name, value in changes.items() if name in ("size", "spares")}
    names = frozenset(old._replace(**sizes).names)
    logs = tuple((name, terms) for name, terms in old.logs if name in names)
    # Keep a fault if it names only remaining servers, or roles such as "leader". Faults for single
    # messages must go, because the new run numbers its messages differently.
    faults = tuple(
        fault
        for fault in old.faults
        if names.union(ROLES).issuperset(fault.names())
        and fault.kind not in ("drop", "delay_message")
    )
    return rerun(trace, **{"logs": logs, "faults": faults, **changes})


def _change_config(trace: Trace, **changes: Any) -> dict[str, Config]:
    return {"config": Parameters.thaw(trace.parameters).config._replace(**changes)}


def _set_timeout_range(trace: Trace, value: Any) -> dict[str, Config]:
    """Return the configuration with a range of timeouts, given as "150 300" in milliseconds."""
    ends = value if isinstance(value, list | tuple) else str(value).split()
    try:
        low, high = sorted(round(float(end) * 1000 / trace.parameters.tick_us) for end in ends)
    except ValueError, OverflowError:
        raise ActionError(
            f"got the timeouts {value!r}, expected two times such as '150 300'."
        ) from None
    return _change_config(
        trace, election_ticks_min=low, election_ticks_max=high, heartbeat_ticks=max(low // 2, 1)
    )


def _set_max_delay(trace: Trace, longest_ms: float) -> dict[str, Any]:
    network = Parameters.thaw(trace.parameters).network
    return {"network": replace(network, delay_ms=(min(0.5, longest_ms), longest_ms))}


SETTINGS: dict[str, Callable[[Trace, Any], dict[str, Any]]] = {
    "size": lambda _, value: {"size": int(value)},
    "spares": lambda _, value: {"spares": int(value)},
    "seed": lambda trace, _: {"seed": trace.seed + 1},
    "delay": _set_max_delay,
    "timeouts": _set_timeout_range,
    "pre_vote": lambda trace, value: _change_config(trace, pre_vote=bool(value)),
    "check_quorum": lambda trace, value: _change_config(trace, check_quorum=bool(value)),
    "clients": lambda _, value: {"clients": Clients(2 if value else 0)},
}
"""Controls that restart the run → the settings they change."""
