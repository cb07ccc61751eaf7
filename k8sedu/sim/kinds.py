"""A kind of fault as one value: its syntax, its effect, and its caption and icon.

A system declares its kinds in `k8sedu/<system>/faults.py`; together they are its vocabulary.
Scenario files, programs, runs, animations, slides and the manual all read these declarations.

    FLOODED = Words("{n} is flooded", "{n} 被淹")
    LEVEL = Part("level", "number", "to")

    @Kind("flood", (NODE, LEVEL), FLOODED, icon="alert", acts_on=("node",)).does
    def flood(world, *, node, level):
        '''Water comes into the machine.'''
        if world.machines[node].water == level:
            return no_effect("unchanged")
        world.machines[node].water = level

    FAULTS = Kinds.of(__name__)
    register("pond", FAULTS)

Call a kind like a function to create a fault: `flood("n1", level=3, at_ms=900)` is the line
`at 900 flood n1 to 3`. Systems share kinds with the same meaning; `crash.does(…)` returns the same
kind with this system's effect. An effect returns its outcome (`k8sedu.sim.outcomes`), or nothing if
it is done.

A name can have several words ("cut off"). A fault with a duration names the kind that ends it: with
`undo=reconnect`, the line `cut off n1 until 900` reconnects n1 at 900.
With `opposite="restart {node}"`, the simulation needs no code for that: the parser adds the line.

A line that is not a name followed by arguments, such as a kubectl command, declares a `Syntax`.
"""

import math
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from importlib import import_module
from inspect import Parameter, Signature
from itertools import takewhile
from types import ModuleType
from typing import Any, NamedTuple, Self, cast

from k8sedu.language import Words, as_bilingual
from k8sedu.loading.suggestions import UNEXPECTED, expected
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import (
    FORMS,
    RESERVED,
    FaultError,
    Part,
    exact_us,
    format_ms,
    split_time,
    words,
)
from k8sedu.sim.other_models import UnknownLineError
from k8sedu.sim.phrases import Phrases, explain_waiting, rephrase, suggest_lines
from k8sedu.sim.purposes import Purposes
from k8sedu.sim.vocabulary import Shorthands, vocabulary_of
from k8sedu.text.spelling import nearest
from k8sedu.trace import Frozen
from k8sedu.trace.script import LineRecord, Outcome

NOTHING = Words("", "")
NO_PHRASES: Phrases = Frozen()
NO_PURPOSES: Purposes = {}
type Reasons = Mapping[str, Words]
NO_REASONS: Reasons = Frozen()


class Syntax(NamedTuple):
    """How a kind reads and writes the text after a line's time, if its parts cannot say so."""

    usage: str
    """The text as the manual shows it, such as "requests to SERVICE: RATE"."""
    read: Callable[[str], Frozen | None]
    """Returns the arguments, or None for a line of another kind. A mistake is a `FaultError`."""
    write: Callable[[Frozen], str]
    full_form: str = ""
    """A line with the further arguments that `usage` leaves out, for the answers of a prompt."""


@dataclass(frozen=True, repr=False)
class Kind:
    """One kind of fault. Only the name is required.

    >>> from k8sedu.sim.grammar import NODE
    >>> crash = Kind("crash", (NODE,))
    >>> crash("n1", at_ms=900)
    Fault(kind='crash', at_us=900000, arguments=Frozen(node='n1'))
    """

    name: str
    parts: tuple[Part, ...] = ()
    """The arguments of the fault, in the order in which a line lists them."""
    caption: Words = NOTHING
    """A short caption that says what happened; `{n}` is the node."""
    icon: str = ""
    explanation: Words = NOTHING
    """A longer caption, with a bold beginning. It can also use the values of the step."""
    step: str = ""
    """The kind of the step that records this fault in a trace, if it differs from the fault's
    name.
    """
    also: tuple[str, ...] = ()
    """Synonyms that a line can use."""
    undo: Kind | None = None
    """The kind that ends this one, for a fault with `until`; it has the same target."""
    menus: Mapping[str, Words] = Frozen()
    """A state of a thing in a lab, such as "paused" → the fault's name in that thing's menu."""
    meaning: str = ""
    """A sentence for the documentation."""
    action: Callable[..., object] | None = None
    opposite: str = ""
    """The line that runs at the time of `until`, with this fault's arguments in braces."""
    acts_on: tuple[str, ...] = ()
    """What a line of this kind can act on, such as "server", "node", "Pod" or "network"."""
    syntax: Syntax | None = None
    """The kind's own syntax. Its `parts` then serve only calls from Python, and `names`."""

    def __post_init__(self) -> None:
        """Set the attributes that a function has, because `help` and editors read them."""
        # The dataclass is frozen, so a plain assignment would fail.
        object.__setattr__(self, "__signature__", self._build_signature())
        object.__setattr__(self, "__doc__", self.meaning)
        object.__setattr__(self, "__name__", self.name)

    def __repr__(self) -> str:
        return f"Kind({self.usage()!r})"

    def does(self, action: Callable[..., object]) -> Kind:
        """Return the same kind with this effect on a running system; a decorator."""
        return replace(
            self, action=action, meaning=" ".join((action.__doc__ or self.meaning).split())
        )

    def on(self, *things: str) -> Kind:
        """Return the same kind for a system in which it acts on these things."""
        return replace(self, acts_on=things)

    def offer(self, label: Words, *states: str) -> Kind:
        """Return the same kind with an item in the menus of things that are in these states."""
        return replace(self, menus={**self.menus, **dict.fromkeys(states, label)})

    def __call__(self, *first: Any, **others: Any) -> Fault:
        """Create a fault of this kind at `at_ms`; all times are in milliseconds.

        Raises:
            FaultError: an argument is not valid, or the arguments contradict each other.
        """
        passed_values = self._bind_arguments(first, others)
        at_us = exact_us(passed_values.pop("at_ms"))
        try:
            arguments = {
                part.field: part.take(passed_values.get(_parameter_name(part), part.default))
                for part in self.parts
            }
        except FaultError as error:
            raise FaultError(f"{error}, expected {self.usage()!r}") from None
        if self.syntax is None:
            return self._build_fault(at_us, arguments)
        # Only the syntax knows which values are valid.
        return self._read_own_syntax(self.syntax, self.syntax.write(Frozen(arguments)), at_us)

    def do(self, world: object, **arguments: Any) -> Outcome:
        """Apply the fault to a running system now, and return the outcome.

        Raises:
            FaultError: the system does not support this fault.
        """
        if self.action is None:
            raise FaultError(f"this system does not support the fault {self.name!r}")
        outcome = self.action(world, **arguments)
        return outcome if isinstance(outcome, Outcome) else Outcome()

    def usage(self) -> str:
        """Return the syntax of a line, as error messages show it.

        >>> from k8sedu.sim.grammar import NODE, UNTIL
        >>> Kind("pause", (NODE, UNTIL)).usage()
        'at MS pause NAME [until MS]'
        """
        if self.syntax is not None:
            return f"at MS {self.syntax.usage}"
        return " ".join(["at MS", self.name, *(part.usage() for part in self.parts)])

    def read(self, left: list[str], at_us: int) -> Fault:
        """Parse the words after the name. `left` has the unread words, and is emptied.

        Raises:
            FaultError: the words do not match the arguments of this kind.
        """
        if self.syntax is not None:
            return self._read_own_syntax(self.syntax, " ".join([self.name, *left]), at_us)
        line = " ".join(["at", format_ms(at_us), self.name, *left])
        keywords = {part.keyword for part in self.parts}
        # The keyword of a required first argument can be omitted, because nothing else could stand
        # there: `transfer n2` means `transfer to n2`.
        first_keyword = self.parts[0].keyword if self.parts and not self.parts[0].optional else ""
        if first_keyword and left and left[0].lower() != first_keyword:
            left.insert(0, first_keyword)
        try:
            arguments = {part.field: part.read(left, stops=keywords) for part in self.parts}
            if left:
                raise FaultError(f"unexpected {' '.join(left)!r}")
        except FaultError as error:
            raise FaultError(f"{line!r}: {error}, expected {self.usage()!r}") from None
        return self._build_fault(at_us, arguments)

    def split_names(self, left: list[str]) -> list[list[str]]:
        """Return the words after the name once for each target, if they begin with several.

        >>> from k8sedu.sim.grammar import NODE, UNTIL
        >>> Kind("pause", (NODE, UNTIL)).split_names(["n1", "n2", "until", "2s"])
        [['n1', 'until', '2s'], ['n2', 'until', '2s']]
        """
        keywords = {part.keyword for part in self.parts[1:]}
        has_target = self.parts and self.parts[0].form in ("node", "name", "component")
        # Only a keyword can show where the names end and the next argument begins.
        if not has_target or self.parts[0].keyword or "" in keywords:
            return [left]
        names = list(takewhile(lambda word: word.lower() not in keywords, left))
        # In `crash n1 for 2s`, the mistake is not a wrong name.
        if len(names) < 2 or any(name[0].isdigit() or name in RESERVED for name in names):
            return [left]
        return [[name.removesuffix(","), *left[len(names) :]] for name in names]

    def write(self, fault: Fault) -> str:
        """Format a fault as a line; `read` returns an equal fault."""
        return f"at {format_ms(fault.at_us)} {self.words(fault)}"

    def words(self, fault: Fault) -> str:
        """Format the part of the line that follows the time."""
        if self.syntax is not None:
            return self.syntax.write(fault.arguments)
        parts_text = (
            part.write(fault.arguments.get(part.field, part.default)) for part in self.parts
        )
        return " ".join([self.name, *filter(None, parts_text)])

    def end(self, fault: Fault) -> Fault | None:
        """Return the fault that ends this one, if it has an `until` and a kind that undoes it.

        >>> from k8sedu.sim.grammar import NODE, UNTIL
        >>> pause = Kind("pause", (NODE, UNTIL), undo=Kind("resume", (NODE,)))
        >>> pause.end(pause("n1", until_ms=2, at_ms=1))
        Fault(kind='resume', at_us=2000, arguments=Frozen(node='n1'))
        """
        until_us = fault.arguments.get("until_us")
        if self.undo is None or until_us is None:
            return None
        undo_arguments = {part.field: fault.arguments[part.field] for part in self.undo.parts}
        return Fault(self.undo.name, until_us, Frozen(undo_arguments))

    def names(self, fault: Fault) -> tuple[str, ...]:
        """Return the nodes that a fault of this kind names."""
        arguments = ((part, fault.arguments.get(part.field)) for part in self.parts)
        return tuple(
            name
            for part, value in arguments
            if value is not None
            for name in FORMS[part.form].nodes(value)
        )

    def explain(self, node: str | Words, values: Mapping[str, Any]) -> Words:
        """Return the caption for an animation: the explanation, or else the short caption in bold.

        >>> Kind("flood", caption=Words("{n} is flooded", "{n} 被淹")).explain("n1", {}).en
        '**n1 is flooded.**'
        """
        template = self.explanation if any(self.explanation) else self.caption
        if "**" not in template.en:
            template = Words(f"**{template.en}.**", f"**{template.zh}。**")
        return fill_caption(template, node, values)

    def _read_own_syntax(self, syntax: Syntax, text: str, at_us: int) -> Fault:
        arguments = syntax.read(text)
        if arguments is None:
            raise FaultError(f"got {text!r}, expected {syntax.usage!r}")
        return Fault(self.name, at_us, arguments)

    def _build_fault(self, at_us: int, arguments: dict[str, Any]) -> Fault:
        """Return the fault if its arguments are valid together, and otherwise raise an error."""
        if self.opposite and arguments["until_us"] is None:
            del arguments["until_us"]  # the action of such a kind does not take it
        fault = Fault(self.name, at_us, Frozen(arguments))
        names = self.names(fault)
        keywords = {part.keyword for part in self.parts}
        # The line of such a fault could not be parsed again.
        if keywords.intersection(names):
            raise FaultError(
                f"{self.write(fault)!r} has a node whose name is a keyword; choose a different name"
            )
        if arguments.get("until_us") is not None and arguments["until_us"] <= at_us:
            raise FaultError(
                f"{self.write(fault)!r} ends before it begins; choose a later time for 'until'"
            )
        if arguments.get("max_us", math.inf) < arguments.get("min_us", 0):
            raise FaultError(
                f"{self.write(fault)!r} has a range that ends before it begins; put the shorter"
                " time first"
            )
        if len(set(names)) < len(names):
            duplicate = next(name for name in names if names.count(name) > 1)
            raise FaultError(f"{self.write(fault)!r} names {duplicate!r} twice")
        return fault

    def _bind_arguments(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> dict[str, Any]:
        """Return the arguments of a call by name. A mistake is a TypeError, as with a function."""
        signature = self._build_signature()
        try:
            return signature.bind(*args, **kwargs).arguments
        except TypeError as error:
            names = signature.parameters
            unknown = next((name for name in kwargs if name not in names), None)
            if unknown is None:
                raise TypeError(f"{self.name}(): {error}, expected {', '.join(names)}") from None
            advice = expected(unknown, names)
            raise TypeError(f"{self.name}{UNEXPECTED}{unknown!r}{advice}") from None

    def _build_signature(self) -> Signature:
        """Build the signature, in which only the first argument can be positional."""
        parameters: list[Parameter] = []
        for part in self.parts:
            passing = Parameter.KEYWORD_ONLY if parameters else Parameter.POSITIONAL_OR_KEYWORD
            default = part.default if part.optional else Parameter.empty
            parameters.append(Parameter(_parameter_name(part), passing, default=default))
        parameters.append(Parameter("at_ms", Parameter.KEYWORD_ONLY))
        return Signature(parameters, return_annotation=Fault)


def fill_caption(template: Words, node: str | Words, values: Mapping[str, Any]) -> Words:
    """Fill in the node as `{n}`, and the values by name. A time such as `by_us` is also available
    as `{by_ms}` and `{by_s}`.
    """
    fields = dict(values)
    for name, value in values.items():
        if name.endswith("_us") and value is not None:
            stem = name.removesuffix("_us")
            fields[f"{stem}_ms"] = value / 1_000
            fields[f"{stem}_s"] = value / 1_000_000
    return Words(
        template.en.format_map({"n": as_bilingual(node).en, **fields}),
        template.zh.format_map({"n": as_bilingual(node).zh, **fields}),
    )


def _parameter_name(part: Part) -> str:
    """Return the argument's name in programs: times are `_ms` there and `_us` in the fault."""
    is_time = part.form.startswith("time")
    return f"{part.field.removesuffix('_us')}_ms" if is_time else part.field


class Kinds(Shorthands[Fault]):
    """The faults that a system supports: a vocabulary in which a line begins with the name of a
    kind.

    >>> from k8sedu.sim.grammar import NODE
    >>> faults = Kinds(Kind("crash", (NODE,)), Kind("restart", (NODE,)))
    >>> faults.read("crash", 900_000)
    Traceback (most recent call last):
    k8sedu.sim.grammar.FaultError: 'at 900 crash': 'NAME' is missing, expected 'at MS crash NAME'
    """

    def __init__(
        self,
        *kinds: Kind,
        fallback: str = "",
        phrases: Phrases = NO_PHRASES,
        reasons: Reasons = NO_REASONS,
        purposes: Purposes = NO_PURPOSES,
    ) -> None:
        self.kinds = {kind.name: kind for kind in kinds}
        self.fallback = fallback
        """A second system, whose vocabulary is accepted in addition to these faults."""
        self.phrases = phrases
        """What the buttons of the system's labs say; see `k8sedu.sim.phrases`."""
        self.reasons = reasons
        """The words for the system's own reasons; see `k8sedu.sim.outcomes`."""
        self.purposes = purposes
        """The lines that other models call differently; see `k8sedu.sim.purposes`."""

    @classmethod
    def of(
        cls,
        *modules: ModuleType | str,
        phrases: Phrases = NO_PHRASES,
        reasons: Reasons = NO_REASONS,
        purposes: Purposes = NO_PURPOSES,
    ) -> Self:
        """Collect the kinds in these modules; a module passes `__name__` to collect its own.

        A later kind replaces an earlier one of the same name.
        """
        kinds = []
        for source in modules:
            module = import_module(source) if isinstance(source, str) else source
            kinds += [value for value in vars(module).values() if isinstance(value, Kind)]
        return cls(*kinds, phrases=phrases, reasons=reasons, purposes=purposes)

    @property
    def names(self) -> dict[str, Kind]:
        """Every name that a line can begin with → its kind, unless that has its own syntax."""
        kinds = (kind for kind in self.kinds.values() if kind.syntax is None)
        return {name: kind for kind in kinds for name in (kind.name, *kind.also)}

    def __iter__(self) -> Iterator[Kind]:
        return iter(self.kinds.values())

    def __getitem__(self, name: str) -> Kind:
        if name in self.kinds:
            return self.kinds[name]
        if name in self.names:
            return self.names[name]
        if self.fallback:
            fallback_kinds = cast("Kinds", vocabulary_of(self.fallback))
            # For a misspelling of one of its names, the fallback raises the more helpful error.
            resembles_only_fallback = nearest(name, fallback_kinds.names) and not nearest(
                name, self.names
            )
            if resembles_only_fallback or name in fallback_kinds.names:
                return fallback_kinds[name]
        raise FaultError(self._describe_unknown(name))

    def _describe_unknown(self, name: str) -> str:
        return f"unknown fault {name!r}, expected {suggest_lines(name, self.list_lines())}"

    def list_lines(self) -> list[str]:
        """Return the syntax of everything that can follow a line's time."""
        faults = (
            " ".join([name, *(part.usage() for part in kind.parts)])
            for name, kind in self.names.items()
        )
        return [*faults, *self.phrases, *(kind.syntax.usage for kind in self if kind.syntax)]

    def list_forms(self) -> list[str]:
        """Return the syntax of all lines, and the forms that they take for each purpose."""
        full_forms = (kind.syntax.full_form for kind in self if kind.syntax)
        by_purpose = (form for forms in self.purposes.values() for form in forms)
        return [*self.list_lines(), *filter(None, full_forms), *by_purpose]

    def name_in(self, text: str) -> str:
        """Return the longest name at the beginning of a line, or an empty string if the line begins
        with none.

        >>> Kinds(Kind("cut"), Kind("cut off")).name_in("Cut off n1")
        'cut off'
        """
        # The added spaces make only whole words match: "drop" does not begin "drop_next".
        line = f"{text} ".lower()
        names = (name for name in self.names if line.startswith(f"{name} "))
        return max(names, key=len, default="")

    def name_line(self, text: str) -> str:
        """Return the name of the line that a text begins, in any of its spellings and with any
        arguments. If the system has no such line, return an empty string.

        >>> Kinds(Kind("crash"), phrases={"kill NAME": "crash NAME"}).name_line("kill n1")
        'crash'
        """
        line = rephrase(text, self.phrases)[0]
        if name := self.name_in(line):
            return self[name].name
        names = (kind.name for kind in self if kind.syntax and kind.name in kind.syntax.usage)
        return next((name for name in names if f"{line} ".lower().startswith(f"{name} ")), "")

    def name_thing(self, line: str) -> str:
        """Return the first thing that a line can act on, such as "node"."""
        kind = self.kinds.get(self.name_line(line))
        return kind.acts_on[0] if kind else ""

    def advise_on_refusal(self, text: str, message: str) -> Words | None:  # noqa: ARG002 (for subclasses)
        """Return what to write instead of a line that the system has refused with this message."""
        return None

    def read(self, text: str, at_us: int) -> Fault:
        """Parse the words after the time.

        Raises:
            FaultError: the kind does not exist, or its arguments do not match.
        """
        line, *extra_lines = rephrase(text, self.phrases)
        if extra_lines:
            raise FaultError(f"{text!r} has several names, expected one")
        text = line
        if not self.name_in(line):
            for kind in self:
                if kind.syntax and (arguments := kind.syntax.read(line)) is not None:
                    return Fault(kind.name, at_us, arguments)
            text = self.spell_out(line)
        # An unknown first word is looked up anyway: the fallback may know it.
        name = self.name_in(text) or words(text)[0]
        try:
            kind = self[name]
        except FaultError:
            if not self.purposes:
                raise
            # A model suggests only lines that it can run, and so none of its fallback.
            raise UnknownLineError(self._describe_unknown(name), text, self) from None
        return kind.read(words(text[len(name) :]), at_us)

    def spell_out(self, text: str) -> str:
        """Rewrite a line that does not begin with a fault's name. A subclass can turn a command
        such as `x=4` into a fault; this class only refuses lines such as `wait 2s`.
        """
        if not self.fallback and (advice := explain_waiting(text)):
            raise FaultError(advice)
        return text

    def read_each(self, text: str, at_us: int) -> list[Fault]:
        """Parse a line that may have several names, as `crash n1 n2` does."""
        rephrased = rephrase(text, self.phrases)
        if rephrased != [text]:
            return [self.read(line, at_us) for line in rephrased]
        name = self.name_in(text)
        lines = self[name].split_names(words(text[len(name) :])) if name else []
        if len(lines) < 2:
            return [self.read(text, at_us)]
        return [self.read(" ".join([name, *arguments]), at_us) for arguments in lines]

    def split_until(self, fault: Fault) -> list[Fault]:
        """Return a fault, followed by its opposite if it has one and an `until`."""
        until_us = fault.arguments.get("until_us")
        kind = self.kinds.get(fault.kind)
        if until_us is None or kind is None or not kind.opposite:
            return [fault]
        start = fault._replace(arguments=fault.arguments.without("until_us"))
        texts = {part.field: part.write(fault.arguments[part.field]) for part in kind.parts}
        return [start, self.read(kind.opposite.format_map(texts), until_us)]

    def write(self, fault: Fault) -> str:
        """Format a fault as a line."""
        return self[fault.kind].write(fault)

    def start_record(self, fault: Fault, outcome: Outcome, *, position: int) -> LineRecord:
        """Return the record of a line that has no steps yet."""
        _, text = split_time(self.write(fault))
        targets = self[fault.kind].names(fault)
        outcomes = ((fault.at_us, outcome),)
        return LineRecord(
            fault.at_us, text, fault.kind, fault.arguments, targets, position, outcomes
        )

    def do(self, world: object, fault: Fault) -> Outcome:
        """Apply a fault now, and return the outcome.

        If its kind has an `undo`, the caller must schedule the fault that `end` returns. Otherwise,
        the action receives `until_us` and ends the fault itself.
        """
        kind = self[fault.kind]
        arguments = fault.arguments if kind.undo is None else fault.arguments.without("until_us")
        return kind.do(world, **arguments)

    def end(self, fault: Fault) -> Fault | None:
        """Return the fault that ends this one, or None if there is no such fault."""
        return self[fault.kind].end(fault)

    def index_by_step(self) -> dict[str, Kind]:
        """Return kind of step → the kind of fault that it records, for faults with a caption."""
        # In reverse, so that the first fault wins if several share a step, as `partition` and
        # `block` do.
        return {
            kind.step or kind.name: kind
            for kind in reversed(self.kinds.values())
            if any(kind.caption)
        }
