"""The live lab of the store: put, get, delete and compact, and watch both trees change.

Every action adds a command at the end of the run, wherever the playhead is. A store has a past of
its own, so looking back must not change it: to see an earlier state, read at an earlier revision.
Only Undo takes a command back. You can copy the commands and run them anywhere else.

Left out: forks. Undo the later commands to try something else.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable
from dataclasses import replace

from k8sedu.defaults import get_defaults
from k8sedu.errors import K8sEduError
from k8sedu.etcd.commands import CommandError, commands_in, words_of
from k8sedu.etcd.sim.replay import Replay
from k8sedu.etcd.views.trees.captions import narrate_moment
from k8sedu.etcd.views.trees.film import OPEN, Story
from k8sedu.etcd.views.trees.generations import AT
from k8sedu.etcd.views.trees.moments import Moment
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Button, Choice, Control, Document, Prompt, Slider
from k8sedu.stage.widgets.explore import Event, Explorer, opens, records_call
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.trace import Trace

KEYS = ("/config", "/hosts", "/jobs", "/nodes/a", "/nodes/b", "/pods/web", "/svc/web")
VALUES = ("up", "down", "v1", "v2")

SCENES: dict[str, tuple[Words, tuple[str, ...]]] = {
    "own": (Words("your commands", "自己的操作"), ()),
    "read": (
        Words("one read, two trees", "一次读取，两棵树"),
        (
            "put /api on",
            "put /db east",
            "put /web off",
            "put /db west",
            "put /web on",
            "put /job idle",
            "delete /db",
            "put /cfg test",
            "put /db north",
            "put /log info",
            "put /db south",
            "put /net ipv6",
            "compact 6",
            "get /db at 11",
        ),
    ),
    "past": (
        Words("reading old revisions", "读取历史"),
        (
            "put /nodes/a up",
            "put /nodes/a down",
            "put /svc/web v1",
            "get /nodes/a",
            "get /nodes/a at 2",
        ),
    ),
    "split": (
        Words("nodes and pages split", "节点与页的分裂"),
        tuple(f"put {key} v1" for key in KEYS),
    ),
    "compact": (
        Words("compaction leaves holes", "压缩留下空洞"),
        (
            "put /config v1",
            "put /nodes/a up",
            "put /nodes/a down",
            "put /svc/web v1",
            "delete /config",
            "put /nodes/a up",
            "get /nodes/a at 3",
            "compact 6",
            "get /nodes/a at 3",
            "get /nodes/a at 6",
        ),
    ),
    "txn": (
        Words("one transaction, one revision", "一个事务，一个修订版本"),
        (
            "put /nodes/a up",
            "txn if mod /nodes/a = 2 then put /nodes/a down and put /jobs v1 else get /nodes/a",
            "txn if mod /nodes/a = 2 then put /nodes/a up else get /nodes/a",
        ),
    ),
}
"""Predefined scenarios by name."""
COMMAND = "command"
SIZES = {
    "order": (Words("children per node", "每个节点的子节点数"), 3),
    "page_records": (Words("records per page", "每页记录数"), 2),
}
"""Size of a tree → its label and its least value."""


class Laboratory(Explorer):
    """An interactive store.

    >>> laboratory = Laboratory(["put /nodes/a up", "put /nodes/a down"])
    >>> laboratory.press("at", value=2)
    >>> laboratory.run("delete /nodes/a")
    >>> laboratory.lines[2:]
    ('get /nodes/a at 2', 'delete /nodes/a')
    """

    def __init__(
        self,
        lines: Iterable[str] = (),
        *,
        order: int = 4,
        page_records: int = 4,
        release: str | None = None,
    ) -> None:
        """Open on the answer to the last of these commands."""
        self.sizes = {"order": order, "page_records": page_records}
        self._release = get_defaults().etcd if release is None else release
        self._replay = Replay(order=order, page_records=page_records, release=self._release)
        self._last_undo: tuple[tuple[str, ...], Words] | None = None
        """The commands after the last undo, and what the prompt says about it."""
        self.history = History(tuple(lines), self._run_commands)
        self.picks: dict[str, str] = {
            "verb": "put",
            "key": KEYS[0],
            "value": VALUES[0],
            "scene": "own",
        }
        """The scenario, and the parts of the command that the control "do" runs."""
        self.revision = 0
        """The revision at which "do" reads or compacts; 0 reads the newest one."""
        self._story = Story.of(self.trace)
        super().__init__(self._build_film_at_end(), self._handle_lab_event)

    @property
    def lines(self) -> tuple[str, ...]:
        """The commands so far."""
        return self.history.done

    @property
    def trace(self) -> Trace:
        """The run so far."""
        return self.history.run

    def trace_until(self, step: int) -> Trace:
        """Return the run up to a step. The animation has one frame for each step of the run."""
        return replace(self.trace, steps=self.trace[: step + 1])

    def _run_commands(self, lines: tuple[str, ...]) -> Trace:
        return self._replay.run(lines)

    @records_call
    def run(self, command: str) -> None:
        """Add a command to the run, and show its answer.

        Raises:
            CommandError: the command is not valid.
        """
        self.history.change((*self.lines, command))
        self.show(self._build_film_at_end())

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return the commands of a period, with their version for slides."""
        earlier_commands = 0
        if start_us:
            earlier_commands = sum(step.time_us <= start_us for step in self.trace.where("ask"))
        return self.trace.play("trees", after=earlier_commands, end=end_us / 1000).film

    def _handle_lab_event(self, event: Event) -> Document | None:
        """Handle a command, a read of the past, a click on a key, or a setting."""
        if event.action == OPEN:
            return self._read_key(str(event.shape).removeprefix("key/"), 0, event)
        if event.control == AT:
            key = self._find_visible_moment(event).key or self._story.moments[-1].key
            return self._read_key(key, int(float(str(event.value))), event) if key else None
        if event.control == COMMAND:
            return self._run_typed_commands(str(event.value or ""), event)
        if event.control == "do":
            return self._append_commands(self._picked_command(), event=event)
        if event.control == UNDO.id:
            return self._undo_last_change()
        if event.control == "clear":
            return self._load_scene("own")
        if event.control == "scene":
            return self._load_scene(str(event.value))
        self._change_setting(str(event.control), str(event.value))
        return self._build_film()

    def _undo_last_change(self) -> Document:
        """Undo the last change, and report that below the command prompt."""
        before = self.lines
        if self.history.undo():
            self._last_undo = self.lines, _describe_undo(before, self.lines)
        return self._build_film_at_end()

    def _change_setting(self, name: str, value: str) -> None:
        if name in self.sizes:
            sizes = self.sizes | {name: int(float(value))}
            self._replay = Replay(
                order=sizes["order"], page_records=sizes["page_records"], release=self._release
            )
            self.sizes = sizes
            self.history.again()
        elif name == "revision":
            self.revision = int(float(value))
        elif name in self.picks:
            self.picks[name] = value

    def _find_visible_moment(self, event: Event) -> Moment:
        """Return the moment that was on screen when the user acted."""
        moments = self._story.moments
        return moments[-1] if event.is_playing else moments[min(event.step, len(moments) - 1)]

    def _read_key(self, key: str, revision: int, event: Event) -> Document:
        """Add a `get` of a key at a revision; 0 means the newest one."""
        last = self._story.moments[-1]
        command = words_of("get", key, "at", revision) if revision else words_of("get", key)
        film = self._append_commands(command, event=event)
        if revision and last.verb == "get" and last.key == key:
            # The user has seen the path to this key, so jump to the answer while the slider moves.
            return replace(film, start=film.until, plays=False, until=None)
        return film

    def _run_typed_commands(self, text: str, event: Event) -> Document | None:
        commands = tuple(commands_in(text))
        if not commands:
            return None
        try:
            return self._append_commands(*commands, event=event)
        except CommandError as error:
            return self._build_film(
                self._build_prompt()._replace(value=text, printed=error.words, failed=True)
            )

    def _append_commands(self, *commands: str, event: Event) -> Document:
        """Run commands after all others, and play them to the last answer."""
        start = len(self.trace)
        # The film's first jump lists the steps at which requests begin.
        request_steps = self.film.jumps[0].steps if self.film.jumps else ()
        later_commands = (
            0 if event.is_playing else len(request_steps) - bisect_right(request_steps, event.step)
        )
        self.history.change((*self.lines, *commands))
        self.picks["scene"] = "own"
        film = self._build_film()
        return replace(
            film,
            start=start,
            plays=True,
            until=len(film.frames) - 1,
            notice=_explain_command_order(later_commands),
        )

    def _load_scene(self, scene: str) -> Document:
        """Replace all commands by those of a scenario, and play what follows its last put."""
        dropped_count = len(self.lines)
        self.history.change(_commands_of(scene))
        self._last_undo = None
        self.picks["scene"] = scene
        film = self._build_film()
        request_steps = self.trace.where("ask")
        put_positions = [
            number for number, line in enumerate(self.lines) if line.startswith("put ")
        ]
        start = 0
        if put_positions:
            # If the scenario ends with a put, play that put itself.
            first_played = min(put_positions[-1] + 1, len(request_steps) - 1)
            start = request_steps[first_played].index
        return replace(
            film,
            start=start,
            plays=bool(self.lines),
            notice=describe_replaced_actions(dropped_count),
        )

    def _picked_command(self) -> str:
        """Return the command for "do", which saved sessions and programs use."""
        verb = self.picks["verb"]
        key = self.picks["key"]
        value = self.picks["value"]
        if verb == "put":
            return f"put {key} {value}"
        if verb == "compact":
            return f"compact {self.revision}"
        if verb == "get" and self.revision:
            return f"get {key} at {self.revision}"
        return f"{verb} {key}"

    def _build_film_at_end(self) -> Document:
        return replace(self._build_film(), start=len(self.trace) - 1)

    def _build_film(self, prompt: Prompt | None = None) -> Document:
        self._story = self._story.followed_by(self.trace)
        return replace(
            self._story.film, controls=self._build_controls(prompt or self._build_prompt())
        )

    def _build_prompt(self) -> Prompt:
        last = self._story.moments[-1]
        key = words_of(last.key or KEYS[0])
        revision = last.frame["revision"]
        prompt = Prompt(COMMAND, Words("command", "命令"), known=_suggest_commands(key, revision))
        if self._last_undo is not None:
            lines_after_undo, message = self._last_undo
            if lines_after_undo == self.lines:
                return prompt._replace(printed=message)
        if last.kind == "refused":
            return prompt._replace(printed=last.detail["message"], failed=True)
        return prompt._replace(printed=narrate_moment(last).title) if last.command else prompt

    def _build_controls(self, prompt: Prompt) -> tuple[Control, ...]:
        last = self._story.moments[-1]
        revision = last.frame["revision"]
        read_revision = min(last.read_at, revision) if last.verb == "get" else revision
        revision_slider = Slider(
            id=AT,
            label=Words("read at revision", "读取的修订版本"),
            low=1,
            high=revision,
            step=1,
            value=read_revision,
        )
        scenes = tuple((name, label) for name, (label, _) in SCENES.items())
        scene_choice = Choice("scene", Words("scenario", "场景"), scenes, self.picks["scene"])
        return (
            *([revision_slider] if revision > 1 else []),
            prompt,
            UNDO,
            scene_choice,
            *self._build_size_sliders(),
            Button("clear", Words("empty the store", "清空存储")),
        )

    def _build_size_sliders(self) -> list[Slider]:
        sliders = []
        for name, (label, minimum) in SIZES.items():
            size = self.sizes[name]
            sliders.append(
                Slider(id=name, label=label, low=minimum, high=max(8, size), step=1, value=size)
            )
        return sliders


def _suggest_commands(key: str, revision: int) -> tuple[str, ...]:
    return (
        f"put {key} new",
        f"get {key} at {revision}",
        f"delete {key}",
        f"compact {revision}",
        "get / prefix",
        f"txn if version {key} > 0 then put {key} up and put /jobs up",
    )


def _describe_undo(before: tuple[str, ...], after: tuple[str, ...]) -> Words:
    """Return what the prompt says after an undo.

    >>> _describe_undo(("put /a 1", "compact 2"), ("put /a 1",)).en
    'Undone: compact 2'
    """
    if before[: len(after)] != after or before == after:
        # The undone change did not append commands; it loaded a scenario, for example.
        return Words("Undone: the earlier commands are back", "已撤销：恢复之前的命令")
    commands = "; ".join(before[len(after) :])
    return Words(f"Undone: {commands}", f"已撤销：{commands}")


def _explain_command_order(count: int) -> str | Words:
    """Return the notice for a command that was entered while an earlier step was on screen."""
    if not count:
        return ""
    later = plural(count, "later command")
    return Words(
        f"Stepping back does not change the store, so this ran after {later}.",
        f"回看不会改变存储，所以这条命令排在之后的 {count} 条命令后面执行。",
    )


def _commands_of(scene: str) -> tuple[str, ...]:
    if scene not in SCENES:
        raise K8sEduError(f"unknown scenario {scene!r}, expected one of {', '.join(SCENES)}.")
    _, commands = SCENES[scene]
    return commands


@opens("etcd.lab")
def lab(
    lines: str | Iterable[str] = (),
    *,
    scene: str | None = None,
    order: int = 4,
    page_records: int = 4,
) -> Laboratory:
    """Open the live lab of the store: empty, with your own commands, or with a predefined
    scenario.

    Args:
        lines: commands, see `etcd.commands`.
        scene: the name of a predefined scenario, one of `SCENES`.
        order: maximum number of children of an index node.
        page_records: number of records per page.
    """
    commands = lines.splitlines() if isinstance(lines, str) else lines
    return Laboratory(
        _commands_of(scene) if scene else commands, order=order, page_records=page_records
    )
