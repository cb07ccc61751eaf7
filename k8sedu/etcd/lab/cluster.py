"""The lab on an etcd cluster: crash, pause and isolate members and clients, and send any request.

Each view is a subclass that draws the run; see `k8sedu.stage.widgets.script_lab` for the rest.
"""

from collections.abc import Mapping, Sequence
from typing import cast

from k8sedu.etcd.commands import words_of
from k8sedu.etcd.faults import CLIENT, FAULTS
from k8sedu.etcd.lab.menus import CRASH_LEADER, MENUS, RESTART_MEMBERS, VERBS, build_loss_slider
from k8sedu.etcd.run_frames import ClusterFrame, cluster_frame_of
from k8sedu.etcd.sim import RERUNS, scenario_of
from k8sedu.etcd.views.lab_film import LabFilm, describe_reply, is_step_down
from k8sedu.etcd.views.participants import Participant
from k8sedu.language import Words, say
from k8sedu.sim import faults as make
from k8sedu.sim.faults import Fault
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Control, Document
from k8sedu.stage.animation.script_panel import ListedLine
from k8sedu.stage.scenes.parts import ALL
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.lab_runs import LiveDrawing
from k8sedu.stage.widgets.running_lab import LabActionError
from k8sedu.stage.widgets.script_lab import ScriptLab
from k8sedu.trace import LineRecord, Trace

FUTURE_US = 8_000_000
"""How long the run continues after an action."""
SETTLE_US = 60_000
"""How long it takes for a commit to reach the followers and the client."""
NO_LEADER = Words(
    "There is no leader now; play on until one is elected.",
    "现在没有领导者，请继续播放，直到选出领导者。",
)
NONE_CRASHED = Words("No member is down now; crash one first.", "现在没有已崩溃的成员。")


class ClusterLab(ScriptLab):
    """An etcd cluster that you change while it runs. `trace` is the current run."""

    package = "etcd"
    kinds = FAULTS
    menus = MENUS
    future_us = FUTURE_US
    extension_us = 4_000_000
    steps_per_second = 20
    kinds_of_actions: Mapping[str, str] = {
        "isolate": "partition",
        **dict.fromkeys(VERBS, "request"),
    }
    default_title: Words
    draws_members = False
    """Whether the view has its own buttons for the members."""
    client_parts = ALL
    """The parts of the picture that a client's fault reveals."""
    refusal: type[LabActionError] = LabActionError
    """The error for an action that is not possible."""

    def __init__(self, trace: Trace, *, opens_us: int | None = None) -> None:
        """Open the lab on a run, by default with the playhead at its end.

        Raises:
            SimulationError: the run is not a result of `etcd.simulate`.
        """
        RERUNS.parameters_of(trace)
        if trace[0].frame is None:
            # The buttons need the state after each step.
            trace = RERUNS.run_scenario(scenario_of(trace))
        self.examples = _suggest_lines(trace)
        super().__init__(trace, opens_us=trace.duration_us if opens_us is None else opens_us)

    @property
    def scenario(self) -> Scenario:
        """The run so far as a scenario."""
        return scenario_of(self.trace)

    def draw_view(self, trace: Trace) -> LiveDrawing:
        """Return the view's own film of a whole run."""
        raise NotImplementedError

    def draw_run(self, trace: Trace, title: Words | None) -> LabFilm:
        """Return the film of a whole run."""
        title = title or self.default_title
        return LabFilm.of(trace, self.draw_view(trace), title, has_members=not self.draws_members)

    def list_films(self) -> Sequence[Document]:
        """Return the film on screen, and the view's own film from which it is drawn."""
        live = self.history.done.live
        return (self.film, live.view.document) if isinstance(live, LabFilm) else (self.film,)

    def list_controls(self) -> Sequence[Control]:
        """Return the controls that add lines."""
        return CRASH_LEADER, RESTART_MEMBERS, build_loss_slider(self.trace)

    def name_thing(self, shape: str) -> str:
        """Return the name of a shape. Keys and leases keep their prefix: a key may be called n1."""
        kind, _, name = shape.partition("/")
        return shape if kind in ("key", "lease") else name.partition("/")[0]

    def name_changed_parts(self, fault: Fault) -> str:
        """Return the parts of the picture that a line reveals."""
        clients = self._read_frame(fault.at_us)["clients"]
        names = set(fault.names("etcd"))
        is_of_client = fault.kind != "request" and names and names.issubset(clients)
        return self.client_parts if is_of_client else ALL

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the lines that a menu item or a control stands for."""
        action = event.action or event.control or ""
        now_us = event.time_us
        if action == CRASH_LEADER.id:
            return self.read_lines(f"crash {self._find_leader(now_us)}", now_us)
        if action == RESTART_MEMBERS.id:
            return self.read_lines(f"restart {' '.join(self._list_crashed(now_us))}", now_us)
        if action == "loss":
            return [make.loss(cast("float", event.value) / 100, at_ms=now_us / 1000)]
        if action in VERBS:
            subject = (event.shape or "").partition("/")[2]
            return [self._make_command(words_of(VERBS[action], subject), now_us)]
        if action == "reconnect" and self._is_left_alone(
            self.name_thing(event.shape or ""), now_us
        ):
            return self.read_lines("heal", now_us)
        return super().make_faults(event)

    def spell_line(self, line: LineRecord) -> str:
        """Return a line in the words of its menu item."""
        is_isolation = line.kind == "partition" and [*map(len, line.arguments.groups)] == [1]
        return line.text.replace("partition", "isolate", 1) if is_isolation else line.text

    def list_line(self, line: LineRecord) -> ListedLine:
        """Return a line for the panel. A read has its result, and a write its revision."""
        listed = super().list_line(line)
        reply = None if line.reason else describe_reply(self.trace, line)
        details = (self.trace[index].detail for index in line.steps)
        revisions = [detail["revision"] for detail in details if detail.get("changed")]
        if line.kind == "request" and revisions and not line.reason:
            reply = say("done: revision {r}", "已完成：修订版本 {r}", r=revisions[0])
        if reply is None:
            return listed
        *earlier, last = listed.outcomes
        return listed._replace(outcomes=(*earlier, last._replace(text=reply)))

    def outlasts_action(self, line: LineRecord) -> bool:
        """Later requests stay. Later faults are replaced, as they may no longer make sense."""
        return line.kind == "request" or super().outlasts_action(line)

    def find_consequence(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return the step of the film that shows what has come of an action."""
        return self.history.done.live.document.step_at(self.find_consequence_us(faults, now_us))

    def find_consequence_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return when the lines are settled, and any election or expiry that they cause is over."""
        lines = [line for line in self.trace.script if line.time_us == now_us]
        times_us = [now_us, *(line.outcome_us for line in lines)]
        clients = self._read_frame(now_us)["clients"]
        for fault in faults:
            awaited = _list_awaited_kinds(fault, clients)
            future = self.trace.between(now_us, self.trace.duration_us)
            effects = [step for step in future if step.kind in awaited]
            if not effects and "become_leader" in awaited:
                # Without a quorum no one is elected, but the leader steps down.
                effects = [step for step in future if is_step_down(self.trace, step)]
            times_us += [step.time_us for step in effects[:1]]
        return max(times_us) + SETTLE_US

    @property
    def _view_film(self) -> LiveDrawing:
        return cast("LabFilm", self.history.run).view

    def _replay_call(self, event: Event) -> Document | None:
        """Repeat a call at its time: the number of a step depends on the release."""
        return super()._replay_call(event._replace(step=self.film.step_at(event.time_us)))

    def _read_frame(self, time_us: int) -> ClusterFrame:
        return cluster_frame_of(self.trace.at(time_us))

    def _find_leader(self, now_us: int) -> str:
        frame = self._read_frame(now_us)
        for name in frame["nodes"]:
            if Participant.read(frame, name).is_leader:
                return name
        raise self.refusal(NO_LEADER.in_())

    def _list_crashed(self, now_us: int) -> list[str]:
        members = self._read_frame(now_us)["nodes"]
        names = [name for name, member in members.items() if member["status"] == "stopped"]
        if not names:
            raise self.refusal(NONE_CRASHED.in_())
        return names

    def _is_left_alone(self, name: str, now_us: int) -> bool:
        """Return whether a member is cut off only because lines have isolated the others."""
        isolated: set[str] = set()
        for line in self.trace.script:
            if line.time_us > now_us:
                break
            if line.kind == "partition":
                isolated.update(*line.arguments.groups)
            elif line.kind == "reconnect":
                isolated.difference_update(line.targets)
            elif line.kind == "heal":
                isolated.clear()
        frame = self._read_frame(now_us)
        is_cut = name in frame["nodes"] and Participant.read(frame, name).is_cut
        return is_cut and name not in isolated and isolated.issubset(frame["nodes"])

    def _make_command(self, command: str, now_us: int) -> Fault:
        """Return the request of a menu item, from one of the script's clients that can send it."""
        frame = self._read_frame(now_us)
        senders = (
            name for name in _list_senders(self.trace) if not Participant.read(frame, name).state
        )
        return make.request(command, node=next(senders, CLIENT), at_ms=now_us / 1000)


def has_writer(trace: Trace) -> bool:
    """Return whether a client writes by itself, without a line in the script."""
    behaviors = RERUNS.parameters_of(trace).client_names.values()
    return any(behavior in ("writer", "counter") for behavior in behaviors)


def _list_senders(trace: Trace) -> list[str]:
    """Return the clients that send only what the script says."""
    behaviors = RERUNS.parameters_of(trace).client_names
    return [name for name, behavior in behaviors.items() if behavior in ("guest", "operator")]


def _list_awaited_kinds(fault: Fault, clients: Mapping[str, object]) -> tuple[str, ...]:
    """Return the kinds of steps, the first of which shows the consequence of a line."""
    if fault.kind == "request":
        return ("lease_revoke",) if fault.arguments["data"].startswith("leave ") else ()
    if any(name in clients for name in fault.names("etcd")):
        return ("lease_revoke",) if fault.kind in ("crash", "pause", "partition") else ()
    return ("become_leader",)


def _suggest_lines(trace: Trace) -> tuple[str, ...]:
    """Return examples for the prompt, with the names of this run."""
    frame = cluster_frame_of(trace[-1])
    member = max(frame["nodes"].values(), key=lambda node: node["revision"])
    key = words_of(next((key for key, *_ in member["kvs"]), "a"))
    lease = max(map(int, member["leases"]), default=1)
    senders = _list_senders(trace)
    prefix = f"{senders[-1]}: " if senders else ""
    commands = (
        f"get {key}",
        f"put {key} 1",
        f"txn if create {key} = 0 then put {key} 1",
        f"grant {lease + 1} 5",
        f"put {key} 1 lease {lease + 1}",
        f"keep {lease + 1}",
    )
    name = next(iter(frame["clients"]), "n1")
    faults = (f"pause {name}", f"resume {name}", "isolate leader", "transfer to follower", "heal")
    return (*(prefix + command for command in commands), *faults)
