"""Record the steps of a run as a trace, which holds only data and needs none of the user's code.

A frame has every node's status, variables, timers and calls. Each variable is there twice: as plain
data for programs, and as the text that the animation shows. Messages are numbered as they are sent.
"""

import dis
import inspect
from collections.abc import Callable, Iterator, Mapping
from copy import deepcopy
from types import CodeType
from typing import Any

from k8sedu.language import Words, as_bilingual
from k8sedu.protocol.errors import BrokenError, Violation
from k8sedu.protocol.events import Crash, Event, Message
from k8sedu.protocol.notation import cut, flatten_variables, list_message_fields, plain, text_of
from k8sedu.protocol.run import Run
from k8sedu.protocol.steps import Step
from k8sedu.protocol.system import System
from k8sedu.protocol.wording import choose_caption, format_value
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Frozen

BLANK_NODE = Frozen(status="up", variables=Frozen(), texts=Frozen(), timers=(), calls=())


class Recording:
    """A run that is being recorded. After a violation, nothing more happens in it.

    Attributes:
        now_us: the time of the next step; it stays 0 in a run without a clock.
        letters: each message that was sent, as the trace describes it.
        messages: the messages by number.
        extras: what a frame has beside the nodes, such as the cut links.
    """

    def __init__(
        self, system: System, *, title: str | Words = "", seed: int = 0, **settings: Any
    ) -> None:
        self.system = system
        self.run = Run(system, record=True)
        initial_nodes = {name: system.node(name) for name in system.names}
        self._classes = {name: type(node) for name, node in initial_nodes.items()}
        defaults = {
            "is_timed": False,
            "is_lab": False,
            "source": "",
            "title": tuple(as_bilingual(title)),
        }
        nodes = {
            name: Frozen(kind=type(node).__name__, durable=tuple(node.durable))
            for name, node in initial_nodes.items()
        }
        parameters = defaults | settings | {"names": tuple(initial_nodes), "nodes": Frozen(nodes)}
        self.recorder = Recorder("protocol", seed=seed, parameters=parameters)
        self.nodes = Frozen(dict.fromkeys(initial_nodes, BLANK_NODE))
        self.extras: Callable[[], Mapping[str, Any]] = dict
        self.now_us = 0
        self.letters: dict[Message, Frozen] = {}
        self.messages: dict[int, Message] = {}
        self.violation: Violation | None = None
        self.is_unkind = False
        self._value_cache: dict[tuple[str, str], tuple[Any, str, Any]] = {}
        """The latest value of each node's variables, with its text and its plain data."""
        self._delivered: set[int] = set()
        self._wording: dict[str, Any] = {}
        """The protocol's own caption and formatted arguments, for the next frame."""
        self._parameter_names: dict[tuple[str, str], list[str]] = {}
        for name, node in initial_nodes.items():
            self._update_node(name, vars(node))

    # -- events ------------------------------------------------------------------------------------

    def play_event(self, event: Event | None, on_step: Callable[[Step], None]) -> None:
        """Play an event, or start all nodes for None. The callback gets the step of each handler
        before it is recorded, so that it can pass the messages on.
        """
        violation = None
        try:
            if event is None:
                self.run.start()
            else:
                self.run.play(event)
        except BrokenError as error:
            violation = error.violation
        steps = [*self.run.steps]
        self.run.steps.clear()
        self.record_steps(steps, on_step)
        if violation is not None:
            self.report(violation)

    def crash(self, name: str) -> None:
        """Crash a node, and keep it down."""
        run = self.run
        run.nodes[name] = self.system.restarted(run.nodes[name])
        run.timers[name] = {}
        run.down = (*run.down, name)
        old = self.nodes[name]
        self._update_node(name, deepcopy(vars(run.nodes[name])), status="down", timers=())
        self._note_caption(Step("crash", name), old)
        self.record("crash", name)

    def restart(self, name: str, on_step: Callable[[Step], None]) -> None:
        """Restart a node that is down."""
        self.run.down = tuple(other for other in self.run.down if other != name)
        self.play_event(Crash(name), on_step)

    def set_status(self, name: str, status: str) -> None:
        """Show a node as up, down or paused from the next step on."""
        self.nodes = Frozen(self.nodes | {name: self.nodes[name].evolve(status=status)})

    # -- steps -------------------------------------------------------------------------------------

    def record(self, kind: str, actor: str, /, **detail: Any) -> None:
        """Record a step with the present frame."""
        frame = Frozen(nodes=self.nodes, **self.extras(), **self._wording)
        self._wording = {}
        self.recorder.record(self.now_us, kind, actor, detail, frame)

    def report(self, violation: Violation, **extra_details: Any) -> None:
        """Record the violation that ends the run."""
        self.violation = violation
        rules = (*self.system.always, *self.system.eventually)
        rule = next(
            (
                candidate
                for candidate in rules
                if getattr(candidate, "__name__", "") == violation.name
            ),
            None,
        )
        variables = {variable for node in self.nodes.values() for variable in node.texts}
        self.record(
            "violation",
            "",
            name=violation.name,
            kind=violation.kind,
            rule=tuple(violation.rule),
            detail=tuple(violation.detail),
            reads=tuple(sorted(variables.intersection(_find_attributes_read(rule)))),
            **extra_details,
        )

    def record_steps(
        self, steps: list[Step], on_step: Callable[[Step], None] = lambda _: None
    ) -> None:
        """Record the steps of a run. The starts of all nodes are one step."""
        starts = [step for step in steps if step.kind == "start"]
        if starts:
            self.record("start", "", **self._apply_effects(starts, on_step))
        for step in steps[len(starts) :]:
            if step.kind == "calm":
                self._record_calm_phase(step)
            else:
                kind, detail = self._describe_event(step)
                old = self.nodes[step.node]
                effects = self._apply_effects([step], on_step)
                if kind != "restart":  # its crash was a step of its own
                    self._note_caption(step, old)
                self.record(kind, step.node, **detail, **effects, **clock_of(step))

    def _note_caption(self, step: Step, old: Frozen) -> None:
        cls = self._classes[step.node]
        if not hasattr(cls, "CAPTIONS") or _has_failed(step):
            return
        new = self.nodes[step.node]
        message = step.message
        arguments = (
            dict(zip(self._find_parameter_names(message), step.values, strict=False))
            if message
            else {}
        )
        event = message.kind if message else step.timer or "crash"
        sent_kinds = tuple(outgoing.kind for outgoing, _ in step.sent)
        facts = Frozen(
            event=event,
            sent=sent_kinds,
            old=old.variables,
            new=new.variables,
            got=plain(arguments),
            nodes=tuple(node.variables for node in self.nodes.values()),
        )
        values = Frozen({name: format_value(cls, name, value) for name, value in arguments.items()})
        texts = {"name": step.node, "sender": message and message.sender, "old": old.texts}
        if caption := choose_caption(cls, facts, {**new.texts, **texts, "got": values}):
            self._wording["caption"] = caption

    def _record_calm_phase(self, step: Step) -> None:
        stopped = {name: self.nodes[name].evolve(status="down", timers=()) for name in step.down}
        self.nodes = Frozen(self.nodes | stopped)
        is_reliable = self.system.reliable
        self.record(
            "calm", "", down=step.down, keeps_messages=is_reliable, is_unkind=self.is_unkind
        )

    def _describe_event(self, step: Step) -> tuple[str, Mapping[str, Any]]:
        """Return the kind of a step, and the details of its event."""
        if step.message is not None:
            envelope = self.letters[step.message]
            is_repeated = envelope.message in self._delivered
            self._delivered.add(envelope.message)
            return "deliver", envelope.evolve(is_repeated=is_repeated)
        if step.kind == "timer":
            return "timer", {"timer": step.timer}
        was_down = self.nodes[step.node].status == "down"
        kind = "restart" if was_down else "crash_restart"
        return kind, {}

    def _apply_effects(self, steps: list[Step], on_step: Callable[[Step], None]) -> dict[str, Any]:
        """Bring the frame up to date, and return the details of what the handlers did."""
        sent = []
        calls: list[tuple[str, str, str]] = []
        for step in steps:
            new_calls = [
                (step.node, call_kind, _format_call(call_kind, value))
                for call_kind, value in step.calls
            ]
            history = _extend_call_history(self.nodes[step.node].calls, new_calls)
            self._update_node(
                step.node, step.variables, status="up", timers=tuple(step.timers), calls=history
            )
            sent += [self._register_message(message, values) for message, values in step.sent]
            calls += new_calls
            on_step(step)
        timers = tuple((name, bool(span)) for name, span in steps[-1].timer_changes)
        printed = "".join(step.printed for step in steps)
        return {
            "sent": tuple(sent),
            "calls": tuple(calls),
            "timers": timers,
            "printed": cut(printed, 2_000),
            "has_failed": any(_has_failed(step) for step in steps),
        }

    def _update_node(self, name: str, variables: Mapping[str, Any], **changes: Any) -> None:
        old = self.nodes[name]
        converted = {
            key: self._convert_variable(name, key, value)
            for key, value in flatten_variables(variables).items()
        }
        texts = Frozen({variable: text for variable, (text, _) in converted.items()})
        values = Frozen({variable: value for variable, (_, value) in converted.items()})
        if texts != old.texts or values != old.variables:
            changes |= {"texts": texts, "variables": values}
        if colors := getattr(self._classes[name], "COLORED_VALUES", ()):
            changes["colored_values"] = tuple(colors)
        is_unchanged = changes.items() <= old.items()
        if not is_unchanged:  # otherwise the frames share the node
            self.nodes = Frozen(self.nodes | {name: old.evolve(**changes)})

    def _convert_variable(self, name: str, variable: str, value: Any) -> tuple[str, Any]:
        """Return a variable as text and as plain data. Most steps leave it as it was."""
        old, text, data = self._value_cache.get((name, variable), (NotImplemented, "", None))
        if type(old) is type(value) is list and value[: len(old)] == old:  # a log has grown
            if len(value) > len(old):
                text = format_value(self._classes[name], variable, value)
                data += plain(value[len(old) :])
        elif type(old) is not type(value) or old != value:
            text = format_value(self._classes[name], variable, value)
            data = plain(value)
        self._value_cache[name, variable] = value, text, data
        return text, data

    def _register_message(self, message: Message, values: tuple[Any, ...]) -> Frozen:
        """Number a sent message, and return its description for the trace."""
        number = len(self.messages) + 1
        self.messages[number] = message
        envelope = self.letters[message] = Frozen(
            message=number,
            message_kind=message.kind,
            sender=message.sender,
            to=message.to,
            arguments=self._describe_arguments(message, values),
            sent_in=len(self.recorder),
        )
        # The details of a step are part of the digest, so the formatted values go into its frame.
        cls = self._classes[message.to]
        pairs = zip(self._find_parameter_names(message), values, strict=False)
        texts = {(name, text_of(value)): format_value(cls, name, value) for name, value in pairs}
        formatted = tuple(
            (name, texts.get((name, text), text)) for name, text in envelope.arguments
        )
        if formatted != envelope.arguments:
            self._wording["arguments"] = (*self._wording.get("arguments", ()), (number, formatted))
        return envelope

    def _describe_arguments(
        self, message: Message, values: tuple[Any, ...]
    ) -> tuple[tuple[str, str], ...]:
        """Return the names and the texts of a message's values."""
        fields = list_message_fields(message.kind, values[0]) if len(values) == 1 else ()
        # A dict by node, such as a vector clock, is one value.
        if fields and not any(name in self._classes for name, _ in fields):
            return fields
        names = [*self._find_parameter_names(message), *[""] * len(values)]
        pairs = tuple(zip(names, map(text_of, values), strict=False))
        # A client's request reads as it does on its card, and not as "verb=?, value=0".
        requests = {call.request for call in self.nodes[message.sender].calls}
        if not requests:
            return pairs
        for start in range(len(values) - 2):
            if (request := _format_call("called", values[start:])) in requests:
                return (*pairs[:start], ("", request))
        return pairs

    def _find_parameter_names(self, message: Message) -> list[str]:
        """Return the names that the receiver's handler gives to the values of a message."""
        key = message.to, message.kind
        if key not in self._parameter_names:
            handler = getattr(self._classes.get(message.to), f"on_{message.kind}", None)
            parameters = inspect.signature(handler).parameters.values() if callable(handler) else ()
            positional = [
                parameter.name
                for parameter in parameters
                if parameter.kind < parameter.VAR_POSITIONAL
            ]
            self._parameter_names[key] = positional[2:]  # without `self` and the sender
        return self._parameter_names[key]


def clock_of(step: Step) -> dict[str, int]:
    """Return the detail with the time of a step, which only a calm phase has."""
    return {} if step.time_ms is None else {"clock_us": round(step.time_ms * 1000)}


def _has_failed(step: Step) -> bool:
    return step.violation is not None and step.violation.kind in ("exception", "endless")


def _format_call(call_kind: str, value: Any) -> str:
    """Return a client's request or answer in words.

    >>> _format_call("called", ("=", "A")), _format_call("called", ("x", "?", 0))
    ('write A', 'read x')
    """
    if call_kind != "called":
        return text_of(value)
    words = [*map(text_of, value)]
    # For linearizability, the verb "?" is a read, and its value is only a placeholder.
    if words[-2:] in (["?", "0"], ["?", "''"], ["?", "None"]):
        words = ["read", *words[:-2]]
    elif words[:1] == ["="]:  # a register has no key
        words[0] = "write"
    return " ".join(words)


def _extend_call_history(
    calls: tuple[Frozen, ...], new_calls: list[tuple[str, str, str]]
) -> tuple[Frozen, ...]:
    for _, call_kind, text in new_calls:
        if call_kind == "called":
            calls = (*calls, Frozen(request=text))
        else:  # as in the history, an answer belongs to the newest open request
            index = max(index for index, call in enumerate(calls) if "answer" not in call)
            calls = (*calls[:index], calls[index].evolve(answer=text), *calls[index + 1 :])
    return calls


def _find_attributes_read(rule: object) -> Iterator[str]:
    """Yield the attributes that a rule reads. The animation prefers variables with these names."""
    codes = [getattr(rule, "__code__", None)]
    # The list grows during the loop, which therefore visits nested functions, too.
    for code in filter(None, codes):
        codes += [constant for constant in code.co_consts if isinstance(constant, CodeType)]
        yield from (
            instruction.argval
            for instruction in dis.get_instructions(code)
            if instruction.opname == "LOAD_ATTR"
        )
