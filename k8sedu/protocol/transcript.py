"""Check a protocol without running its code: the code runs elsewhere, and hands in a transcript.

A grader must not trust a "no violation" from the process in which a student's code runs. Asking
that process for every step would be slow. So `record` runs the search there, and writes down what
each handler did. `verify` then repeats the whole search in the grader, with its own rules, clients
and adversary, on *stand-ins* that do what the transcript says.

A stand-in looks up its next step by its *past*: the events that it has seen, and the past of each
sender. So nodes with the same past do the same, in every run, and a transcript has each step once.
Both sides search with the same stand-ins, so both ask for the rows in the same order.

Left out: code that invents a behavior that keeps every rule in every run of the search, for example
by sharing memory between nodes. The grader sees only behavior.
"""

import json
import zlib
from base64 import b64decode, b64encode
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum
from functools import partial
from typing import Any, ClassVar, NamedTuple

from k8sedu.language import Words
from k8sedu.protocol.counterexample import Counterexample, Result
from k8sedu.protocol.data import frozen, pack, unpack
from k8sedu.protocol.errors import CodeError, refusal
from k8sedu.protocol.guard import Guard, run_guarded
from k8sedu.protocol.handlers import handle
from k8sedu.protocol.node import Effects, Node
from k8sedu.protocol.notation import text_of
from k8sedu.protocol.random_search import find_violation, search
from k8sedu.protocol.refusals import unrepeatable
from k8sedu.protocol.run import Run
from k8sedu.protocol.shrinking import shrink_scripted
from k8sedu.protocol.system import System

type Scripts = Mapping[System, Callable[[System, Guard], Run]]
"""A system → the function that plays one chosen run of it."""

UNPACKED_MAX = 50_000_000
"""The bytes that a compressed text may expand to."""
TRIAL_STEPS = 1_000
"""The real nodes run this many steps first. Stand-ins would hide code that is not repeatable."""


@dataclass(frozen=True)
class Task:
    """A search that decides whether a protocol is correct. Its timeouts are always fair."""

    systems: Callable[..., Sequence[System]]
    """Builds the systems from the classes that the student writes."""
    observe: Callable[[Any, Any], Mapping[str, Any]]
    """Returns the variables that the rules read, as plain data. It gets a student's node, and the
    same node as it was after its first `start`.
    """
    steps: int
    seed: int = 0
    reasons: Mapping[str, Words] = field(default_factory=dict)
    """Name of a rule → why its violation matters."""
    classes: int = 1
    """The number of classes that the student writes."""
    scripts: Callable[..., Scripts] = lambda *_: {}
    """Builds the scripts from the same classes. They are played after the random runs."""

    def search(self, *classes: type[Node]) -> Result:
        """Search the student's own nodes, and shrink what is found."""
        result = search(*self.systems(*classes), steps=self.steps, seed=self.seed, unkind=False)
        if result.ok and (counterexample := _play_scripts(self.scripts(*classes))):
            return Result(counterexample.system, shrink_scripted(counterexample), self.steps)
        return result


def _play_scripts(scripts: Scripts) -> Counterexample | None:
    """Return the first scripted run that violates a rule."""
    for system, play in scripts.items():
        run = run_guarded(partial(play, system))
        if run.violation is not None:
            return Counterexample(system, tuple(run.events), run.violation)
    return None


def record(task: Task, *classes: type[Node]) -> str | Counterexample:
    """Return the transcript of a search, or the counterexample if the search finds one.

    >>> from k8sedu.protocol.examples import paxos
    >>> def systems(server):
    ...     return [paxos.system(server=server)]
    >>> task = Task(systems, lambda node, _: vars(node), steps=500)
    >>> verify(task, record(task, paxos.Server)) is None
    True

    Raises:
        CodeError: the code cannot be searched.
    """
    real = task.systems(*classes)
    steps = min(task.steps, TRIAL_STEPS)
    if find_violation(*real, steps=steps, seed=task.seed, unkind=False) is None:
        recorder = _Recorder(task, [*real, *task.scripts(*classes)])
        if recorder.search() is None:
            return compress_text(json.dumps([list(recorder.parts), recorder.rows]))
    counterexample = task.search(*classes).counterexample
    if counterexample is None:
        raise unrepeatable()
    return counterexample


def verify(task: Task, transcript: str) -> Counterexample | None:
    """Repeat a search on a transcript that anyone may have written. Return what it finds.

    Raises:
        CodeError: the text is not the transcript of this search.
    """
    try:
        parts, rows = json.loads(decompress_text(transcript))
        reader = _Reader(task, [_decode_value(json.loads(part)) for part in parts], iter(rows))
    except ValueError, TypeError, LookupError, RecursionError:
        raise _make_mismatch_error() from None
    counterexample = reader.search()
    if counterexample is None and next(reader.rows, None) is not None:
        raise _make_mismatch_error()
    return counterexample


def compress_text(text: str) -> str:
    """Return a text in a shorter form that JSON can store.

    >>> decompress_text(compress_text("任期 1"))
    '任期 1'
    """
    return b64encode(zlib.compress(text.encode(errors="replace"))).decode()


def decompress_text(text: str) -> str:
    """Return the original of a compressed text.

    Raises:
        ValueError: the text is damaged, or expands to more than `UNPACKED_MAX`.
    """
    unpacker = zlib.decompressobj()
    try:
        content = unpacker.decompress(b64decode(text), UNPACKED_MAX)
    except zlib.error as error:
        raise ValueError(error) from None
    if not unpacker.eof:
        raise ValueError("the text is cut off or too long")
    return content.decode()


def _make_mismatch_error() -> CodeError:
    return refusal(
        "the transcript does not belong to this task's search",
        "这份记录不是本题的搜索产生的",
    )


# -- stand-ins -------------------------------------------------------------------------------------


class _Step(NamedTuple):
    """What a handler did."""

    past: int
    variables: Mapping[str, Any]
    messages: Sequence[tuple[str, str, tuple[Any, ...]]]
    timers: Sequence[tuple[str, tuple[float, float] | None]]
    calls: Sequence[tuple[str, Any]]


class _StandIn(Node):
    """A node that has the observed variables of a student's node, and repeats its steps."""

    durable = ("_past",)
    table: ClassVar[_Table]

    def __init__(self, *_: object, **__: object) -> None:
        self._past = self.table.new_past()

    def start(self) -> None:
        self._repeat_step("start")

    def __getattr__(self, name: str) -> Any:
        if not name.startswith("on_"):
            raise AttributeError(name, name=name, obj=self)
        return partial(self._repeat_step, name)

    def _repeat_step(self, method: str, *arguments: Any) -> None:
        step = self.table.step(self._past, method, arguments)
        vars(self).update(step.variables, _past=step.past)
        for nth, (to, kind, values) in enumerate(step.messages):
            # Only the student's code reads these values, so the message just names its origin.
            payload = (step.past, nth) if to in self.table.names else values
            self.send(to, kind, *payload)
        for timer, times in step.timers:
            if times is None:
                self.cancel_timer(timer)
            else:
                self.set_timer(timer, *times)
        for action, value in step.calls:
            if action == "called":
                self.called(*value)
            else:
                self.returned(value)


class _Table:
    """The steps of all stand-ins of one search."""

    def __init__(self, task: Task) -> None:
        self.task = task
        self._pasts = 0
        self._steps: dict[Hashable, _Step] = {}
        stand_in = type("StandIn", (_StandIn,), {"table": self})
        self._random_systems = task.systems(*[stand_in] * task.classes)
        self._scripts = task.scripts(*[stand_in] * task.classes)
        self.systems = [*self._random_systems, *self._scripts]
        nodes = [system.node(name) for system in self.systems for name in system.names]
        self.names = {node.name for node in nodes if isinstance(node, _StandIn)}

    def search(self) -> Counterexample | None:
        task = self.task
        systems = self._random_systems
        counterexample = find_violation(*systems, steps=task.steps, seed=task.seed, unkind=False)
        return counterexample or _play_scripts(self._scripts)

    def new_past(self) -> int:
        self._pasts += 1
        return self._pasts

    def step(self, past: int, method: str, arguments: tuple[Any, ...]) -> _Step:
        is_plain = not arguments or arguments[0] in self.names
        hashable_arguments = arguments if is_plain else frozen(arguments)
        key = (past, method, hashable_arguments)
        if key not in self._steps:
            new = self.new_past()
            variables, effects = self._take_new_step(past, new, method, arguments)
            self._steps[key] = _Step(new, variables, *effects)
        return self._steps[key]

    def _take_new_step(self, past: int, new: int, method: str, arguments: tuple[Any, ...]) -> Any:
        """Return the variables and the effects of a step that no stand-in has taken yet."""
        raise NotImplementedError


class _Reader(_Table):
    """Takes each new step from a transcript."""

    def __init__(self, task: Task, parts: list[Any], rows: Iterator[int]) -> None:
        super().__init__(task)
        self._parts = parts
        self.rows = rows

    def _take_new_step(self, *_: Any) -> Any:
        try:
            return self._parts[next(self.rows)], self._parts[next(self.rows)]
        except StopIteration, LookupError, TypeError:
            raise _make_mismatch_error() from None


class _RealNode(NamedTuple):
    """A student's node with a certain past."""

    system: System
    name: str
    first: Node | None = None
    """The node after its first `start`."""
    packed: bytes | None = None
    sent: Sequence[bytes] = ()
    """The values of the messages of its last step."""


class _Recorder(_Table):
    """Takes each new step by calling the student's code, and writes it down."""

    def __init__(self, task: Task, real: Sequence[System]) -> None:
        super().__init__(task)
        self.parts: dict[str, int] = {}
        """Each distinct set of variables or of effects, as JSON → its number."""
        self.rows: list[int] = []
        self._part_cache: dict[bytes, tuple[int, Any]] = {}
        self._real_nodes: dict[int, _RealNode] = {}
        """The past of a stand-in → the student's node with that past."""
        for system, original in zip(self.systems, real, strict=True):
            for name in self.names.intersection(system.names):
                initial_past = vars(system.node(name))["_past"]
                self._real_nodes[initial_past] = _RealNode(original, name)

    def _take_new_step(self, past: int, new: int, method: str, arguments: tuple[Any, ...]) -> Any:
        system, name, first, packed, _ = self._real_nodes[past]
        node = system.node(name, packed)
        if method == "start":
            node = system.restarted(node)
        elif arguments and arguments[0] in self.names:
            sender, origin, nth = arguments
            arguments = (sender, *unpack(self._real_nodes[origin].sent[nth]))
        effects = handle(node, method, arguments, system.names, Guard())
        first = first or node
        sent = [values for _, _, values in effects.messages]
        self._real_nodes[new] = _RealNode(
            system, name, first, packed=pack(vars(node), name), sent=sent
        )
        variables_number, variables = self._intern_part(dict(self.task.observe(node, first)))
        effects_number, plain_effects = self._intern_part(self._unpack_effects(effects))
        self.rows += [variables_number, effects_number]
        return variables, plain_effects

    def _unpack_effects(self, effects: Effects) -> tuple[Any, ...]:
        messages = tuple(
            (to, kind, () if to in self.names else unpack(values))
            for to, kind, values in effects.messages
        )
        calls = tuple((action, unpack(value)) for action, value in effects.calls)
        return messages, tuple(sorted(effects.timers.items())), calls

    def _intern_part(self, value: Any) -> tuple[int, Any]:
        """Return the number of a value in the transcript, and the value as the reader gets it."""
        packed = pack(value, "the transcript")
        if packed not in self._part_cache:
            encoded = _encode_value(value)
            number = self.parts.setdefault(json.dumps(encoded), len(self.parts))
            self._part_cache[packed] = number, _decode_value(encoded)
        return self._part_cache[packed]


# -- values as JSON --------------------------------------------------------------------------------

_CONTAINERS: dict[str, Any] = {"list": list, "set": set, "frozenset": frozenset, "dict": dict}


def _encode_value(value: Any) -> Any:
    """Return a value as JSON data that keeps the types of containers. Objects become text."""
    if isinstance(value, Enum):
        return value.value if isinstance(value, str | int) else value.name
    if value is None or isinstance(value, str | int | float):
        return value
    if isinstance(value, tuple):
        return list(map(_encode_value, value))
    for name, container in _CONTAINERS.items():
        if isinstance(value, container):
            items = list(map(_encode_value, value.items() if container is dict else value))
            return {name: sorted(items, key=repr) if name.endswith("set") else items}
    return text_of(value)


def _decode_value(data: Any) -> Any:
    if type(data) is list:
        return tuple(map(_decode_value, data))
    if type(data) is dict:
        ((name, items),) = data.items()
        return _CONTAINERS[name](map(_decode_value, items))
    return data
