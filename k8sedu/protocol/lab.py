"""Watch any run of a protocol, or make one by hand in the lab.

In the lab, you are the network. Nothing happens until you deliver a message, fire a timer or crash
a node, and the invariants are checked after every move. The lab keeps only your moves and repeats
them after each change, so you can step back and try something else.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any, cast

from k8sedu.language import Words
from k8sedu.protocol.counterexample import Counterexample, Result
from k8sedu.protocol.errors import Violation
from k8sedu.protocol.examples.catalog import system_of
from k8sedu.protocol.node import Node
from k8sedu.protocol.sim.by_hand import ManualRun, Move, moves_of
from k8sedu.protocol.sim.replayed import trace_of
from k8sedu.protocol.system import System
from k8sedu.protocol.views.film import film as protocol_film
from k8sedu.protocol.views.tray import MENUS
from k8sedu.stage.animation.document import Button, Document
from k8sedu.stage.animation.excerpts import cut_film
from k8sedu.stage.widgets.explore import Event, Explorer, opens, records_call
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.stage.widgets.player import Player, player_of
from k8sedu.stage.widgets.sentence import Sentence
from k8sedu.trace import Trace

CONTROLS = (
    Button("deliver", Words("deliver the next message", "送达下一条消息")),
    Button("deliver all", Words("deliver all messages", "送达所有消息")),
    UNDO,
)


_play_trace = player_of(protocol_film, "play")


def play(run: Trace | Counterexample | Result | None, **options: Any) -> Player:
    """Animate a counterexample, the result of a search, or a run from `simulate` or a lab.

    The player's `.save("run.html")` writes one file; so do .pptx, .pdf, .gif, .svg and more. The
    options are `title`, `advice`, `variables`, `every_step`, `start_ms`, `end_ms`, `language` and
    `theme`. A counterexample opens on its violation, and a search that found
    nothing shows its sentence.
    """
    if isinstance(run, Result):
        if run.counterexample is None:
            return cast(Player, Sentence(run.sentence))
        return cast(Player, run.play(**options))
    if not isinstance(run, Counterexample):
        return _play_trace(cast(Trace, run), **options)
    player = _play_trace(trace_of(run), **options)
    player.step = len(player.film.frames) - 1
    return player


class Laboratory(Explorer):
    """A protocol that you run by hand, with the mouse or with `do`.

    >>> laboratory = lab("lock")
    >>> laboratory.do("deliver acquire from c2", "drop granted")
    >>> laboratory.nodes["lock"].holder, laboratory.moves
    ('c2', ('deliver 2', 'drop 3'))
    """

    def __init__(self, system: System, lines: Iterable[str], title: str | Words = "") -> None:
        """Open the lab after these moves."""
        manual_run = ManualRun(system)
        for line in lines:
            manual_run.do(line)
        self.history: History[tuple[Move, ...], ManualRun] = History(
            tuple(manual_run.moves), lambda moves: ManualRun(system, moves, title)
        )
        super().__init__(self._build_film(), self._handle_event)

    @property
    def trace(self) -> Trace:
        """The run so far, which you can save or animate."""
        return self.history.run.trace

    @property
    def moves(self) -> tuple[str, ...]:
        """The moves so far. `lab(system, moves=…)` repeats them."""
        return tuple(map(str, self.history.done))

    @property
    def nodes(self) -> Mapping[str, Node]:
        """The nodes after the last move."""
        return self.history.run.recording.run.nodes

    @property
    def violation(self) -> Violation | None:
        """The violation that ended the run, if there is one."""
        return self.history.run.recording.violation

    @records_call
    def do(self, *lines: str) -> None:
        """Make moves at the step on screen, such as "deliver prepare to a1" or "crash a2".

        The verbs are deliver, drop, delay, duplicate, timeout, crash and restart; "deliver all"
        empties the network. If one move is not possible, none is made.

        Raises:
            MoveError: a line is not a move, or the move is not possible.
        """
        self.show(self._replace_moves_after(self.step, lines))

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return a period of the run without the tray of moves, in its form for slides."""
        run = replace(self.trace, parameters=self.trace.parameters.evolve(is_lab=False))
        film = protocol_film(run, every_step=True)
        return cut_film(film.lecture or film, start_ms=start_us / 1000, end_ms=end_us / 1000)

    def _handle_event(self, event: Event) -> Document:
        if event.control == UNDO.id:
            self.history.undo()
            return self._build_film()
        kind, _, target = (event.shape or "").partition("/")
        if kind == "timer":
            target = target.replace("/", " ", 1)
        step = len(self.history.done) if event.is_playing else event.step
        return self._replace_moves_after(step, [event.control or f"{event.action} {target}"])

    def _replace_moves_after(self, step: int, lines: Iterable[str]) -> Document:
        """Replace the moves after a step by new ones, and return the film."""
        old_moves = self.history.done
        manual_run = ManualRun(self.history.run.recording.system, old_moves[:step])
        for line in lines:
            manual_run.do(line)
        self.history.change(tuple(manual_run.moves))
        return replace(self._build_film(), notice=describe_replaced_actions(len(old_moves) - step))

    def _build_film(self) -> Document:
        film = protocol_film(self.trace)
        source = "\n".join(self.moves)
        last = len(film.frames) - 1
        return replace(film, menus=MENUS, controls=CONTROLS, source=source, start=last)


def _as_list(value: object) -> object:
    return list(value) if isinstance(value, tuple) else value


def _as_words(title: Any) -> str | Words:
    """Return a title that may come from a recipe, where both languages are a list."""
    return title if isinstance(title, str) else Words(*title)


@opens("protocol.lab", _as_list)
def lab(
    system: System | Counterexample | Result | str = "two_phase",
    *,
    moves: Iterable[str] | str = (),
    title: str | Words = "",
    **options: Any,
) -> Laboratory:
    """Open a lab in which you deliver, drop or delay each message, fire timers and crash nodes.

    Args:
        system: your own system, or the name of an example; a saved page can open only examples.
            With a counterexample, the lab opens at its end, and you can step back and change it.
        moves: the moves to begin with, as for `Laboratory.do`.
        title: the title of the picture.
        options: the arguments of an example's `system`, or `bug` with one of its `BUGS`.
    """
    lines = (
        [line for line in moves.splitlines() if line.strip()] if isinstance(moves, str) else moves
    )
    if isinstance(system, Result):
        system = system.counterexample or system.system
    if isinstance(system, Counterexample):
        lines = [*moves_of(system), *lines]
        system = system.system
    return Laboratory(system_of(system, **options), lines, _as_words(title))
