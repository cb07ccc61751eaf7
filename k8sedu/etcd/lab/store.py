"""The live lab of the store: put, get, delete and compact, and watch both trees change.

Every action adds a command at the end of the run, wherever the playhead is. A store has a past of
its own, so looking back must not change it: to see an earlier state, read at an earlier revision.
Undo and a line's ✕ take a command back.

Left out: time. Nothing happens in a single store between two commands, so this lab has no clock.
"""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import chain
from typing import cast

from k8sedu.errors import K8sEduError
from k8sedu.etcd.commands import FORMS, commands_in, words_of
from k8sedu.etcd.faults import FAULTS
from k8sedu.etcd.lab.store_scenes import KEYS
from k8sedu.etcd.lab.store_scenes import SCENES as SCENES  # noqa: PLC0414 (exported from here)
from k8sedu.etcd.sim.replay import Replay
from k8sedu.etcd.views.trees.captions import narrate_moment
from k8sedu.etcd.views.trees.film import OPEN, Story
from k8sedu.etcd.views.trees.generations import AT
from k8sedu.etcd.views.trees.index import KEY_MENU
from k8sedu.etcd.views.trees.moments import Moment
from k8sedu.language import Words, as_bilingual, plural
from k8sedu.stage.animation.document import (
    Action,
    Button,
    Choice,
    Control,
    Document,
    Slider,
)
from k8sedu.stage.animation.script_panel import ListedLine
from k8sedu.stage.scenes.parts import ALL
from k8sedu.stage.widgets.explore import Event, opens, records_call
from k8sedu.stage.widgets.history import UNDO, describe_replaced_actions
from k8sedu.stage.widgets.lab_runs import LabRun
from k8sedu.stage.widgets.running_lab import REMOVE, LabActionError
from k8sedu.stage.widgets.script_lab import PROMPT, STARTS_OVER, ScriptLab
from k8sedu.stage.widgets.script_listing import WHY, list_outcomes
from k8sedu.trace import Frozen, LineRecord, Trace

COMMAND = "command"
"""The name of the prompt in a task's `controls`, as in the lab of a cluster."""
KEY_ACTIONS = (
    Action(OPEN, Words("get", "读取（get）")),
    Action("put", Words("put a new value", "写入新值（put）")),
    Action("delete", Words("delete", "删除（delete）")),
    WHY,
)
PUT = Button("put", Words("Put a new key", "写入新的键"))
COMPACT = Button("compact", Words("Compact", "压缩"))
PROGRAM = """from k8sedu import etcd

commands = [
{commands}]
run = etcd.run_commands(commands, {settings})
run.play("trees")
"""
SIZES = {
    "order": (Words("children per node", "每个节点的子节点数"), 3),
    "page_records": (Words("records per page", "每页记录数"), 2),
}
"""Size of a tree → its label and its least value."""


class Laboratory(ScriptLab):
    """An interactive store.

    >>> laboratory = Laboratory(["put /nodes/a up", "put /nodes/a down"])
    >>> laboratory.press("at", value=2)
    >>> laboratory.run("delete /nodes/a")
    >>> laboratory.lines[2:]
    ('get /nodes/a at 2', 'delete /nodes/a')
    """

    package = "etcd"
    view = "trees"
    kinds = FAULTS
    menus = Frozen({KEY_MENU: KEY_ACTIONS})
    has_clock = False
    occasional = (AT,)

    def __init__(
        self,
        lines: Iterable[str] = (),
        *,
        order: int = 4,
        page_records: int = 4,
        release: str | None = None,
    ) -> None:
        """Open on the answer to the last of these commands."""
        self._replay = Replay(order=order, page_records=page_records, release=release)
        self._scene = "own"
        self._listed_lines: dict[int, tuple[Moment, ListedLine]] = {}
        """The last step of a command → the moment of that step, and the command as it is listed."""
        trace = self._replay.run(tuple(lines))
        super().__init__(trace, opens_us=trace.duration_us)

    @property
    def lines(self) -> tuple[str, ...]:
        """The commands so far."""
        return tuple(self.trace.parameters.lines)

    @property
    def sizes(self) -> dict[str, int]:
        """The children per node, and the records per page."""
        return {name: self._replay.settings[name] for name in SIZES}

    @property
    def _story(self) -> Story:
        return cast("Story", self.history.done.live)

    def draw_run(self, trace: Trace, title: Words | None) -> Story:  # noqa: ARG002  # it has one title
        """Return the film of a whole run."""
        return Story.of(trace)

    def write_experiment(self) -> tuple[str, str]:
        """Return the commands, and a program that runs them."""
        commands = "".join(f"    {line!r},\n" for line in self.lines)
        settings = ", ".join(f"{name}={value!r}" for name, value in self._replay.settings.items())
        return "\n".join(self.lines), PROGRAM.format(commands=commands, settings=settings)

    def name_thing(self, shape: str) -> str:
        """Return the key that a shape stands for."""
        return shape.removeprefix("key/")

    def list_forms(self) -> Sequence[str]:
        """Return the syntax of the commands. A single store has no faults."""
        return [*FORMS.values()]

    def list_line(self, line: LineRecord) -> ListedLine:
        """Return a command without a time, and with etcd's answer as its outcome."""
        step = line.steps[-1]
        moment = self._story.moments[step]
        # Each action lists all commands, and most of them have not changed since the last one.
        if step not in self._listed_lines or self._listed_lines[step][0] is not moment:
            self._listed_lines[step] = moment, self._describe_line(line, moment)
        return self._listed_lines[step][1]

    def _describe_line(self, line: LineRecord, moment: Moment) -> ListedLine:
        *earlier, last = list_outcomes(self.trace.system, line)
        if not last.is_futile:
            last = last._replace(text=as_bilingual(narrate_moment(moment).title))
        return ListedLine(line.time_us, line.text, (*earlier, last))

    def list_task_controls(self) -> dict[str, str]:
        """Return the ids that a task can name, including `COMMAND`."""
        return super().list_task_controls() | {COMMAND: PROMPT}

    def trace_until(self, step: int) -> Trace:
        """Return the run up to a step. The animation has one frame for each step of the run."""
        return replace(self.trace, steps=self.trace[: step + 1])

    @records_call
    def run(self, command: str) -> None:
        """Add a command to the run, and show its answer.

        Raises:
            CommandError: the command is not valid.
        """
        self._add_commands([command])
        self.show(self._build_film_at_end())

    def run_without(self, line: LineRecord) -> Document:
        """Run the other commands again, and return the film at their last answer."""
        self.history.change(
            self._run_commands(other.text for other in self.trace.script if other is not line)
        )
        return self._build_film_at_end()

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return the commands of a period, with their version for slides."""
        earlier_commands = 0
        if start_us:
            earlier_commands = sum(step.time_us <= start_us for step in self.trace.where("ask"))
        return self.trace.play("trees", after=earlier_commands, end=end_us / 1000).film

    def handle_event(self, event: Event) -> Document | None:
        """Handle a command, a read of the past, a key's menu, or a setting."""
        name = event.action or event.control or ""
        if name == REMOVE:
            return super().handle_event(event)
        if name == UNDO.id:
            self.history.undo()
            if self.trace.parameters.without("lines") != self._replay.settings:
                # Undo takes back commands but not the sizes of the trees.
                self.history.amend(self._run_commands(self.lines))
            return self._build_film_at_end()
        if name == AT:
            return self._read_past(event)
        if name == PROMPT:
            return self._run_typed_commands(str(event.value or ""), event)
        if name in ("scene", "clear"):
            return self._load_scene(str(event.value) if name == "scene" else "own")
        if name in SIZES:
            return self._change_size(name, str(event.value))
        return self._append_commands(self._write_command(name, event.shape), event=event)

    def _write_command(self, action: str, shape: str | None) -> str:
        """Return the command that a menu item or a button stands for."""
        frame = self._story.moments[-1].frame
        revision = frame["revision"]
        unused_key = next(
            (key for key in KEYS if key not in frame["keys"]), f"/pods/{revision + 1}"
        )
        key = self.name_thing(shape) if shape else unused_key
        commands = {
            OPEN: words_of("get", key),
            "put": words_of("put", key, f"v{revision + 1}"),
            "delete": words_of("delete", key),
            "compact": f"compact {revision}",
        }
        if action not in commands:
            raise LabActionError(
                f"unknown action {action!r}, expected one of {', '.join(commands)}."
            )
        return commands[action]

    def _run_commands(self, commands: Iterable[str]) -> LabRun:
        trace = self._replay.run(tuple(commands))
        return self.history.done._replace(trace=trace, live=self._story.followed_by(trace))

    def _add_commands(self, commands: Sequence[str]) -> None:
        step_count = len(self.trace)
        self.history.change(self._run_commands([*self.lines, *commands]))
        has_written = any(step.kind.startswith("pages_") for step in self.trace[step_count:])
        self.reveal_parts(["index", "backend", "answer"] if has_written else ["answer"])

    def _change_size(self, name: str, value: str) -> Document:
        self._replay = Replay(**self._replay.settings.evolve(**{name: int(float(value))}))
        self.history.amend(self._run_commands(self.lines))
        return replace(self.build_film(), notice=STARTS_OVER)

    def _find_visible_moment(self, event: Event) -> Moment:
        """Return the moment that was on screen when the user acted."""
        moments = self._story.moments
        return moments[-1] if event.is_playing else moments[min(event.step, len(moments) - 1)]

    def _read_past(self, event: Event) -> Document | None:
        """Add a `get` of the key on screen at a revision; 0 means the newest one."""
        moments = chain([self._find_visible_moment(event)], reversed(self._story.moments))
        key = next((moment.key for moment in moments if moment.key), "")
        if not key:
            return None
        revision = int(float(str(event.value)))
        last = self._story.moments[-1]
        command = words_of("get", key, "at", revision) if revision else words_of("get", key)
        film = self._append_commands(command, event=event)
        if self.is_watched or (revision and last.verb == "get" and last.key == key):
            # The answer follows the slider while it moves.
            return replace(film, start=film.until, plays=False, until=None)
        return film

    def _run_typed_commands(self, text: str, event: Event) -> Document | None:
        commands = tuple(commands_in(text))
        return self._append_commands(*commands, event=event) if commands else None

    def _append_commands(self, *commands: str, event: Event) -> Document:
        """Run commands after all others, and play them to the last answer."""
        start = len(self.trace)
        # The film's first jump lists the steps at which requests begin.
        request_steps = self.film.jumps[0].steps if self.film.jumps else ()
        later_commands = (
            0 if event.is_playing else len(request_steps) - bisect_right(request_steps, event.step)
        )
        self._add_commands(commands)
        self._scene = "own"
        film = self.build_film()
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
        self.history.change(self._run_commands(_commands_of(scene)))
        self.reveal_parts([ALL])
        self._scene = scene
        film = self.build_film()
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

    def _build_film_at_end(self) -> Document:
        return replace(self.build_film(), start=len(self.trace) - 1)

    def build_film(self) -> Document:
        """Return the film, with examples that fit the last command."""
        last = self._story.moments[-1]
        self.examples = _suggest_commands(words_of(last.key or KEYS[0]), last.frame["revision"])
        return super().build_film()

    def list_controls(self) -> Sequence[Control]:
        """Return the controls that add commands."""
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
        return (revision_slider, PUT, COMPACT) if revision > 1 else (PUT,)

    def list_settings(self) -> Sequence[Control]:
        """Return the controls that begin with an empty store."""
        scenes = tuple((name, label) for name, (label, _) in SCENES.items())
        scene_choice = Choice("scene", Words("scenario", "场景"), scenes, self._scene)
        return (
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
        lines: commands, see `etcd.commands`; in a string, one per line or separated by `;`.
        scene: the name of a predefined scenario, one of `SCENES`.
        order: maximum number of children of an index node.
        page_records: number of records per page.
    """
    commands = commands_in(lines)
    return Laboratory(
        _commands_of(scene) if scene else commands, order=order, page_records=page_records
    )
