"""The live laboratory of the store: put, get, delete and compact, and watch both trees change.

Every action adds a command to the story, and the story is run again with it. So you can always step
back and try something else: the new command replaces everything after the current step. You can
copy the commands and run them anywhere else.

Left out: text input. You select keys and values, so a lecturer needs no keyboard; `Laboratory.run`
accepts any command.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from k8sedu.etcd.sim.replay import run_commands
from k8sedu.etcd.views.story_film import story_film
from k8sedu.language import Words
from k8sedu.stage.document import Button, Choice, Control, Document, Slider
from k8sedu.stage.explore import Event, Explorer, opens, told
from k8sedu.stage.history import UNDO, History
from k8sedu.trace import Trace

KEYS = ("/config", "/hosts", "/jobs", "/nodes/a", "/nodes/b", "/pods/web", "/svc/web")
VALUES = ("up", "down", "v1", "v2")

SCENES: dict[str, tuple[Words, tuple[str, ...]]] = {
    "own": (Words("your commands", "自己的操作"), ()),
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
        Words("one transaction, one revision", "一个事务，一个 revision"),
        (
            "put /nodes/a up",
            "txn if mod /nodes/a = 2 then put /nodes/a down and put /jobs v1 else get /nodes/a",
            "txn if mod /nodes/a = 2 then put /nodes/a up else get /nodes/a",
        ),
    ),
}
"""Predefined stories by name."""


class Laboratory(Explorer):
    """An interactive store.

    >>> laboratory = Laboratory(["put /nodes/a up"])
    >>> laboratory.run("get /nodes/a at 2")
    >>> laboratory.lines
    ('put /nodes/a up', 'get /nodes/a at 2')
    """

    def __init__(self, lines: Iterable[str] = (), *, order: int = 4, page_records: int = 4) -> None:
        """Start with a story."""
        self.sizes = {"order": order, "page_records": page_records}
        self.history = History(tuple(lines), self._run_commands)
        self.picks: dict[str, str] = {
            "verb": "put",
            "key": KEYS[0],
            "value": VALUES[0],
            "scene": "own",
        }
        self.revision = 0
        super().__init__(self._film(), self._react, is_story=bool(self.lines))

    @property
    def lines(self) -> tuple[str, ...]:
        """The commands so far."""
        return self.history.done

    @property
    def trace(self) -> Trace:
        """The story so far."""
        return self.history.run

    def _run_commands(self, lines: tuple[str, ...]) -> Trace:
        return run_commands(
            lines, order=self.sizes["order"], page_records=self.sizes["page_records"]
        )

    @told
    def run(self, command: str) -> None:
        """Add a command to the story, and show it.

        Raises:
            CommandError: the command is not valid.
        """
        self.history.change((*self.lines, command))
        self.show(self._film())
        self.step = len(self.film.frames) - 1

    def _react(self, event: Event) -> Document:
        """Handle the user's event: a selection, a size, a predefined story, or "run"."""
        if event.control == "do":
            kept = self.lines if event.is_playing else self._lines_until(event.step)
            self.history.change((*kept, self._command()))
            self.picks["scene"] = "own"
            asked = [step.index for step in self.trace if step.kind == "ask"]
            return replace(self._film(), start=asked[-1], plays=True)
        if event.control == UNDO.id:
            self.history.undo()
            film = self._film()
            return replace(film, start=len(film.frames) - 1)
        if event.control == "clear":
            self.history.change(())
        elif event.control in self.sizes:
            self.sizes[str(event.control)] = int(float(str(event.value)))
            self.history.again()
        elif event.control == "revision":
            self.revision = int(float(str(event.value)))
        elif event.control in self.picks:
            self.picks[str(event.control)] = str(event.value)
            if event.control == "scene":
                self.history.change(SCENES[str(event.value)][1])
                return replace(self._film(), start=0, plays=True)
        return self._film()

    def _lines_until(self, step: int) -> tuple[str, ...]:
        """Return the commands up to a step of the film."""
        asked = sum(earlier_step.kind == "ask" for earlier_step in self.trace.steps[: step + 1])
        return self.lines[:asked]

    def _command(self) -> str:
        verb, key, value = self.picks["verb"], self.picks["key"], self.picks["value"]
        if verb == "put":
            return f"put {key} {value}"
        if verb == "compact":
            return f"compact {self.revision}"
        return f"{verb} {key}" + (f" at {self.revision}" if verb == "get" and self.revision else "")

    def _film(self) -> Document:
        return story_film(self.trace, controls=self._controls())

    def _controls(self) -> tuple[Control, ...]:
        verbs = (
            ("put", "put"),
            ("get", "get"),
            ("delete", "delete"),
            ("compact", Words("compact", "compact 压缩")),
        )
        return (
            Choice("verb", Words("operation", "操作"), verbs, self.picks["verb"]),
            Choice("key", Words("key", "键"), tuple((key, key) for key in KEYS), self.picks["key"]),
            Choice(
                "value",
                Words("value", "值"),
                tuple((value, value) for value in VALUES),
                self.picks["value"],
            ),
            Button("do", Words("run", "执行")),
            UNDO,
            Slider(
                "revision",
                Words("revision (get, compact)", "revision（get、compact）"),
                0,
                40,
                1,
                self.revision,
            ),
            Choice(
                "scene",
                Words("story", "场景"),
                tuple((name, words) for name, (words, _) in SCENES.items()),
                self.picks["scene"],
            ),
            Slider(
                "order",
                Words("children per node", "每个节点的子节点数"),
                3,
                8,
                1,
                self.sizes["order"],
            ),
            Slider(
                "page_records",
                Words("records per page", "每页记录数"),
                2,
                8,
                1,
                self.sizes["page_records"],
            ),
            Button("clear", Words("empty store", "清空")),
        )


@opens("etcd.lab")
def lab(
    lines: str | Iterable[str] = (),
    *,
    scene: str | None = None,
    order: int = 4,
    page_records: int = 4,
) -> Laboratory:
    """Open the live laboratory of the store: empty, with your own commands, or with a predefined
    story.

    Args:
        lines: commands, see `etcd.commands`.
        scene: the name of a predefined story, one of `SCENES`.
        order: maximum number of children of an index node.
        page_records: number of records per page.
    """
    commands = lines.splitlines() if isinstance(lines, str) else lines
    return Laboratory(
        SCENES[scene][1] if scene else commands, order=order, page_records=page_records
    )
