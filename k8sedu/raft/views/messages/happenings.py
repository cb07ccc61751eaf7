"""What happens on a lifeline between the messages: faults, new roles, commits, values and logs."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.language import Words, join_with_commas, say
from k8sedu.raft.frames import GroupFrame, NodeFrame, frame_of
from k8sedu.raft.views.messages.wording import Wording
from k8sedu.raft.views.words import term_role
from k8sedu.sim.network_faults import name_network_fault
from k8sedu.stage.layout.sentence_room import fits_headline
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.sequence.marks import Activity, Banner, Cell, Phase, Sign, State
from k8sedu.trace import Step, Trace

VALUE_COLORS = ("purple", "blue", "yellow", "sky")
MAX_OPENING_KEYS = 2
VALUE_WIDTH = 130
MAX_LOG_CELLS = 6
ROLE_SIGNS = {
    "become_pre_candidate": ("clock", "purple", Words("{n} times out", "{n} 超时")),
    "become_candidate": (
        "clock",
        "purple",
        Words("{n} runs for term {term}", "{n} 竞选任期 {term}"),
    ),
    "become_leader": ("crown", "blue", Words("{n} leads term {term}", "{n} 当选任期 {term}")),
}
"""Kind of step → its icon, its color and its words."""


class Happening(NamedTuple):
    """A mark that is not a message, with its step, its part, and what it says in a sentence."""

    step: Step
    part: str
    mark: Sign | State | Banner | Phase
    headline: Words = Words("", "")


def list_happenings(wording: Wording, first: Step, steps: Sequence[Step]) -> list[Happening]:
    """Return the state after the step `first`, and then what happens in the later `steps`."""
    reader = _Reader(wording, frame_of(first))
    later = [happening for step in steps for happening in reader.read_step(step)]
    return [*reader.describe_opening(first), *later]


def read_activity(frame: GroupFrame, name: str) -> Activity:
    """Return how the lifeline of a server or a client looks."""
    if name in frame["nodes"]:
        node = frame["nodes"][name]
        if node["status"] != "up":
            return "down"
        return "leading" if node["role"] == "leader" else "up"
    status = frame["clients"][name]["status"] if name in frame["clients"] else "idle"
    if status == "waiting":
        return "waiting"
    return "up" if status == "idle" else "down"


class _Reader:
    """Follows each lifeline's state from step to step."""

    def __init__(self, wording: Wording, frame: GroupFrame) -> None:
        self._wording = wording
        self._faults = wording.faults
        self._nodes = dict(frame["nodes"])
        """The last frame in which each server was running."""
        names = (*frame["nodes"], *frame_of(wording.trace[-1])["clients"])
        self._activities = {name: read_activity(frame, name) for name in names}
        self._opening_activities = dict(self._activities)
        self._changed_keys: dict[str, None] = {}
        self._ranks = _rank_values(wording.trace)

    def read_step(self, step: Step) -> Iterator[Happening]:
        name = step.actor
        if not step.kind.startswith("receive_"):
            yield from self._read_event(step)
        if name not in self._activities:
            return
        frame = frame_of(step)
        activity = read_activity(frame, name)
        if activity != self._activities[name]:
            if (self._activities[name], activity) == ("leading", "up"):
                words = say("{n} steps down", "{n} 退位", n=name)
                yield _make_sign(step, "roles", "minus", "muted", words)
            self._activities[name] = activity
            yield Happening(step, "lifelines", Phase(name, activity))
        if name in self._nodes and activity != "down":
            node = frame["nodes"][name]
            if node["log"][-1:] != self._nodes[name]["log"][-1:]:
                yield from _describe_log(step, name, node, f"logs/{step.index}")
            # A restart rebuilds the state machine, which deletes no key.
            if node["machine"] is not self._nodes[name]["machine"] and step.kind != "restart":
                yield from self._read_values(step, self._nodes[name]["machine"], node["machine"])
            self._nodes[name] = node

    def describe_opening(self, step: Step) -> Iterator[Happening]:
        """Yield each lifeline's look, each log, and the values that change or differ."""
        for name, activity in self._opening_activities.items():
            yield Happening(step, "lifelines", Phase(name, activity))
        nodes = frame_of(step)["nodes"]
        running = {name: node for name, node in nodes.items() if node["status"] == "up"}
        keys = self._choose_opening_keys([node["machine"] for node in running.values()])
        for name, node in nodes.items():
            yield from _describe_log(step, name, node, f"logs/{name}")
            if values := {key: node["machine"][key] for key in keys if key in node["machine"]}:
                yield _describe_values(step, name, values, name, self._choose_color(values))

    def _choose_color(self, values: Mapping[str, object]) -> str:
        """Give equal values one color in every period of the run, and the next value another."""
        ranks = {self._ranks.get(item, 0) for item in values.items()}
        return VALUE_COLORS[sum(ranks) % len(VALUE_COLORS)]

    def _choose_opening_keys(self, machines: Sequence[Mapping[str, object]]) -> list[str]:
        """Later marks name only what changes, so any other key would seem to get lost."""
        keys = list(dict.fromkeys(key for machine in machines for key in machine))
        if self._changed_keys or len(keys) > MAX_OPENING_KEYS:
            keys = [
                key
                for key in keys
                if key in self._changed_keys or len({machine.get(key) for machine in machines}) > 1
            ]
        return keys[:MAX_OPENING_KEYS]

    def _read_values(
        self, step: Step, old: Mapping[str, object], new: Mapping[str, object]
    ) -> Iterator[Happening]:
        changes = _find_changes(old, new)
        if changes:
            self._changed_keys |= dict.fromkeys(changes)
            yield _describe_values(
                step, step.actor, changes, str(step.index), self._choose_color(changes)
            )

    def _read_event(self, step: Step) -> Iterator[Happening]:
        detail = step.detail
        name = step.actor
        if step.kind in ROLE_SIGNS:
            icon, role, templates = ROLE_SIGNS[step.kind]
            yield _make_sign(step, "roles", icon, role, say(*templates, n=name, **detail))
        elif step.kind == "commit" and detail["by"] == "majority":
            yield _describe_commit(step)
        elif step.kind == "client_request" and name in self._nodes:
            yield _describe_direct_request(step)
        elif step.kind == "client_gives_up":
            words = say("{n} gives up", "{n} 放弃等待", n=name)
            yield _make_sign(step, "requests", "question", "orange", words)
        elif step.kind == "lease_expired":
            words = say("lease {lease} expires", "租约 {lease} 到期", lease=detail["lease"])
            yield _make_sign(step, "values", "clock", "orange", words)
        elif step.kind == "violation":
            words = say("{i} is violated", "违反了 {i}", i=detail["invariant"])
            yield Happening(
                step, "faults", Banner(f"faults/{step.index}", words, is_bad=True), words
            )
        elif self._is_fault(step):
            yield self._describe_fault(step)

    def _is_fault(self, step: Step) -> bool:
        """A dropped message has its cross, and a line without effect changes no message."""
        if step.kind not in self._faults or step.kind == "message_dropped":
            return False
        return not self._wording.trace.script.is_futile(step.index)

    def _describe_fault(self, step: Step) -> Happening:
        kind = self._faults[step.kind]
        words = name_network_fault(step) or say(*kind.caption, n=step.actor)
        if step.actor in self._activities:
            role = "bad" if step.kind.endswith("crash") else "muted"
            return _make_sign(step, "faults", kind.icon or "flag", role, words)
        banner = Banner(f"faults/{step.index}", words, is_bad=step.kind == "partition")
        return Happening(step, "faults", banner, words)


def _find_changes(old: Mapping[str, object], new: Mapping[str, object]) -> dict[str, object]:
    """Return the new value of each key that has changed, and None for a deleted one."""
    changes = {key: value for key, value in new.items() if old.get(key) != value}
    return changes | {key: None for key in old if key not in new}


def _rank_values(trace: Trace) -> dict[tuple[str, object], int]:
    """Number each (key, value) by the first change that brings it in the whole run."""
    ranks: dict[tuple[str, object], int] = {}
    machines: dict[str, Mapping[str, object]] = {}
    count = 0
    for step in trace:
        for name, node in frame_of(step)["nodes"].items():
            old = machines.get(name, {})
            if node["machine"] is old or node["status"] != "up":
                continue
            machines[name] = node["machine"]
            # A restart rebuilds the state machine, which deletes no key.
            changes = {} if step.kind == "restart" else _find_changes(old, node["machine"])
            if new_items := [item for item in changes.items() if item not in ranks]:
                ranks |= dict.fromkeys(new_items, count)
                count += 1
    return ranks


def _make_sign(step: Step, part: str, icon: str, role: str, words: Words) -> Happening:
    return Happening(
        step, part, Sign(f"{part}/{step.index}/sign", step.actor, icon, role, words), words
    )


def _describe_commit(step: Step) -> Happening:
    leader = frame_of(step)["nodes"][step.actor]
    index = step.detail["index"]
    voters = leader["voters"]
    count = sum(leader["match_index"].get(name, 0) >= index for name in voters)
    words = say("committed {i}", "已提交 {i}", i=index)
    # A joint configuration has two majorities, and a commit can itself change the voters.
    if not leader["outgoing"] and count > len(voters) / 2:
        words = say("{w} ({k} of {n})", "{w}（{k}/{n}）", k=count, n=len(voters), w=words)
    headline = say("{n} commits entry {i}", "{n} 提交条目 {i}", n=step.actor, i=index)
    return _make_sign(step, "commits", "check", "green", words)._replace(headline=headline)


def _describe_direct_request(step: Step) -> Happening:
    """A script can hand a command to a server without a client, and so without a message."""
    values = {"n": step.actor, "c": fit(step.detail["command"], VALUE_WIDTH)}
    if step.detail.get("accepted", True):
        sign = _make_sign(step, "requests", "person", "ink", say("{c}", "{c}", **values))
        return sign._replace(headline=say("{n} is given “{c}”", "{n} 收到命令“{c}”", **values))
    words = say("{n} rejects “{c}”", "{n} 拒绝“{c}”", **values)
    return _make_sign(step, "requests", "person", "bad", words)


def _describe_values(
    step: Step, name: str, values: Mapping[str, object], label: str, color: str
) -> Happening:
    text = join_with_commas(
        say("{k} deleted", "{k} 已删除", k=key) if value is None else f"{key} = {value}"
        for key, value in values.items()
    )
    state = State(f"values/{label}", name, (Cell(fit(text, VALUE_WIDTH), color),), text)
    headline = say("On {n}, {v}", "{n} 上 {v}", n=name, v=text)
    if not fits_headline(headline):
        headline = say("The values on {n} change", "{n} 上的值发生变化", n=name)
    return Happening(step, "values", state, headline)


def _describe_log(step: Step, name: str, node: NodeFrame, mark_id: str) -> Iterator[Happening]:
    """Yield the terms of the last entries, after the range of their indexes."""
    rows = node["log"][-MAX_LOG_CELLS:]
    if not rows:
        return
    span = f"{rows[0][1]}–{rows[-1][1]}" if len(rows) > 1 else str(rows[0][1])
    cells = (Cell(str(term), term_role(term)) for term, *_ in rows)
    terms = " ".join(str(term) for term, *_ in rows)
    text = say("log {s} has terms {t}", "日志 {s} 的任期是 {t}", s=span, t=terms)
    state = State(mark_id, name, (Cell(f"{span}:", ""), *cells), text)
    yield Happening(step, "logs", state, say("{n}’s {l}", "{n} 的{l}", n=name, l=text))
