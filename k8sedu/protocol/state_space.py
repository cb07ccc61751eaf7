"""The states of a system as numbers, so that an exhaustive search can visit a million of them.

A system has very many states, but each of its parts has few. So every value of a part gets a
number: a node with its timers, the messages on their way to a node (its *inbox*), and the history
with the rules' notes. A state is one integer with a field for each part:

    | crashes | history | inbox of n2 | n2 | inbox of n1 | n1 |

An event adds something to that integer. Tables remember how much, so a handler runs only once for
each state of its node and each message, and the invariants only once for each state of all nodes.

Two states are equal if their parts are equal. Timers count only by name, because any timer may fire
at any moment. Histories are equal if the same calls come before the same calls. A message that
would change nothing stays in flight, unless it blocks a reliable FIFO link.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator
from functools import partial, reduce
from typing import Any, NamedTuple

from k8sedu.protocol.data import frozen, pack, unpack
from k8sedu.protocol.guard import Guard
from k8sedu.protocol.handlers import handle
from k8sedu.protocol.node import Node
from k8sedu.protocol.refusals import unrepeatable
from k8sedu.protocol.rules import Call, World, check, extend_history
from k8sedu.protocol.run import Run

BITS = 28
FIELD = (1 << BITS) - 1
"""The mask of one field."""
SLOT = (1 << 2 * BITS) - 1
"""The mask of a node and its inbox."""
REPEATED_CALLS = 100
"""The number of handlers that are called twice, to see whether the code is deterministic."""
_NO_NOTES = pack({}, "world.past")

type Trigger = int | str | None
"""What calls a handler: the number of a message, the name of a timer, or None for a crash."""
type Inbox = tuple[tuple[int, int], ...]
"""The number of each message and how many copies of it there are, oldest first."""


class Table[KeyT, ValueT](dict[KeyT, ValueT]):
    """A dictionary that computes a missing value and keeps it."""

    def __init__(self, compute: Callable[[KeyT], ValueT]) -> None:
        self._compute = compute

    def __missing__(self, key: KeyT) -> ValueT:
        value = self[key] = self._compute(key)
        return value


class Numbering[ValueT]:
    """Gives each distinct value a number, counting from 0."""

    def __init__(self) -> None:
        self.values: list[ValueT] = []
        self._numbers: dict[Hashable, int] = {}

    def number(self, key: Hashable, value: ValueT) -> int:
        """Return the number of a value; values with equal keys are the same."""
        number = self._numbers.setdefault(key, len(self.values))
        if number == len(self.values):
            self.values.append(value)
        return number


class Content(NamedTuple):
    """A message without its receiver. Equal messages are interchangeable."""

    sender: str
    kind: str
    values: bytes


type Update = tuple[int, Table[int, int]]
"""A change of another field: its position, and what to add for each number that it may hold."""


class Move(NamedTuple):
    """One event, as arithmetic on a state."""

    change: int
    """What the event adds for the node itself and its inbox."""
    updates: tuple[Update, ...]
    node: str
    trigger: Trigger


class StateSpace:
    """The first state of a run that has started, and the successors of every state."""

    def __init__(self, run: Run, guard: Guard, *, duplicates: bool, crashes: int) -> None:
        self._system = system = run.system
        self._guard = guard
        self._has_duplicates = duplicates
        self._shifts = {name: 2 * BITS * index for index, name in enumerate(system.names)}
        self._history_shift = 2 * BITS * len(system.names)
        self._crash = 1 << (self._history_shift + BITS)
        """What a crash adds to a state."""
        self._crashes_end = crashes * self._crash
        """A state below this number has a crash left."""
        self._world_mask = sum(
            FIELD << shift for shift in (*self._shifts.values(), self._history_shift)
        )
        """The fields that the invariants can see: the nodes and the history."""
        self.messages: Numbering[Content] = Numbering()
        self._nodes: dict[str, Numbering[tuple[Node, list[str]]]] = Table(lambda _: Numbering())
        self._node_fields = [
            (node, shift, self._nodes[node].values) for node, shift in self._shifts.items()
        ]
        self._inboxes: dict[str, Numbering[Inbox]] = Table(lambda _: Numbering())
        self._histories: Numbering[tuple[tuple[Call, ...], bytes]] = Numbering()
        self._outcomes = Table(self._compute_outcome)
        self._arrivals = Table(self._compute_arrival)
        self._checked = Table(self._check_invariants)
        self._calls = 0
        self._moves = [
            (shift, Table(partial(self._list_moves, node))) for node, shift in self._shifts.items()
        ]
        self._moves_with_crashes = self._moves + [
            (self._shifts[name], Table(partial(self._list_crashes, name)))
            for name in system.may_restart
        ]
        self.first = self._encode_run(run)

    def successors(self, state: int) -> list[int]:
        """Return the state after each of `moves(state)`. A search spends its time here.

        Raises:
            BrokenError: a handler fails.
        """
        successors = []
        for shift, moves in self._moves_with_crashes if state < self._crashes_end else self._moves:
            for change, updates, _, _ in moves[state >> shift & SLOT]:
                successor = state + change
                for field_shift, changes in updates:
                    successor += changes[successor >> field_shift & FIELD]
                successors.append(successor)
        return successors

    def check_and_note(self, state: int) -> int:
        """Check the invariants in a new state, and return the state with their notes.

        Raises:
            BrokenError: an invariant is violated.
        """
        return state + self._checked[state & self._world_mask]

    def moves(self, state: int) -> Iterator[Move]:
        """Yield the events that change something in a state."""
        for shift, moves in self._moves_with_crashes if state < self._crashes_end else self._moves:
            yield from moves[state >> shift & SLOT]

    # -- numbers for the parts ---------------------------------------------------------------------

    def message_number(self, sender: str, kind: str, values: bytes) -> int:
        """Return the number of a message with these packed values."""
        key = (sender, kind, frozen(unpack(values)))
        return self.messages.number(key, Content(sender, kind, values))

    def _node_number(self, node: Node, timers: Iterable[str]) -> int:
        names = sorted(timers)
        return self._nodes[node.name].number((frozen(vars(node)), *names), (node, names))

    def _inbox_number(self, name: str, inbox: Inbox) -> int:
        key = tuple(sorted(inbox, key=lambda entry: self._queue_of(entry[0])))
        return self._inboxes[name].number(key, inbox)

    def _history_number(self, history: tuple[Call, ...], past: dict[Any, Any]) -> int:
        calls = frozenset(_make_call_key(call, history) for call in history)
        key = (calls, len(history), frozen(past))
        return self._histories.number(key, (history, pack(past, "world.past")))

    def _encode_run(self, run: Run) -> int:
        state = self._history_number(run.history, run.past) << self._history_shift
        for name, shift in self._shifts.items():
            messages = (
                self.message_number(message.sender, message.kind, run.sent[message])
                for message in run.in_flight
                if message.to == name
            )
            inbox: Inbox = reduce(self._add_to_inbox, messages, ())
            state += self._node_number(run.nodes[name], run.timers[name]) << shift
            state += self._inbox_number(name, inbox) << (shift + BITS)
        return state

    # -- inboxes -----------------------------------------------------------------------------------

    def _queue_of(self, message: int) -> int:
        """Return the queue in which a message keeps its place: its FIFO link, or one of its own."""
        return self._shifts[self.messages.values[message].sender] if self._system.fifo else message

    def _add_to_inbox(self, inbox: Inbox, message: int) -> Inbox:
        queue = self._queue_of(message)
        queue_indexes = [
            index for index, (other, _) in enumerate(inbox) if self._queue_of(other) == queue
        ]
        if not queue_indexes or inbox[queue_indexes[-1]][0] != message:
            return (*inbox, (message, 1))
        if self._has_duplicates:
            return inbox  # one copy can arrive any number of times
        index = queue_indexes[-1]
        return (*inbox[:index], (message, inbox[index][1] + 1), *inbox[index + 1 :])

    def _list_deliveries(self, inbox: Inbox) -> dict[Trigger, Inbox]:
        """Return each message that can arrive next, with the inbox that remains."""
        deliveries: dict[Trigger, Inbox] = {}
        queues = [self._queue_of(message) for message, _ in inbox]
        for index, (message, copies) in enumerate(inbox):
            before = inbox[:index]
            if queues[index] in queues[:index]:
                if self._system.reliable or message in deliveries:
                    continue
                # The older messages of the link are lost.
                before = tuple(
                    entry for entry in before if self._queue_of(entry[0]) != queues[index]
                )
            other_copies = ((message, copies - 1),) if copies > 1 else ()
            deliveries[message] = before + other_copies + inbox[index + 1 :]
        return deliveries

    # -- the entries of the tables -----------------------------------------------------------------

    def _list_moves(self, name: str, slot: int) -> list[Move]:
        """Return the deliveries and timeouts that are possible for a node and its inbox."""
        self._guard.steps += 1  # shows the watchdog that the search is alive
        inbox_number, node_number = divmod(slot, 1 << BITS)
        deliveries = self._list_deliveries(self._inboxes[name].values[inbox_number])
        is_blocking = self._system.fifo and self._system.reliable
        _, timers = self._nodes[name].values[node_number]
        moves = []
        triggers: list[Trigger] = [*deliveries, *timers]
        for trigger in triggers:
            change, updates = self._outcomes[name, node_number, trigger]
            if not change and not updates and not (is_blocking and trigger in deliveries):
                continue
            if isinstance(trigger, int) and not self._has_duplicates:
                new_inbox_number = self._inbox_number(name, deliveries[trigger])
                change += (new_inbox_number - inbox_number) << (self._shifts[name] + BITS)
            moves.append(Move(change, updates, name, trigger))
        return moves

    def _list_crashes(self, name: str, slot: int) -> list[Move]:
        change, updates = self._outcomes[name, slot & FIELD, None]
        return [Move(change + self._crash, updates, name, None)] if change or updates else []

    def _compute_outcome(self, key: tuple[str, int, Trigger]) -> tuple[int, tuple[Update, ...]]:
        """Return what a handler adds to its node's field, and its updates of other fields."""
        name, old_number, _ = key
        new_number, messages, calls = self._call_handler(*key)
        self._calls += 1
        if self._calls <= REPEATED_CALLS and self._call_handler(*key)[:2] != (new_number, messages):
            raise unrepeatable()
        updates = [self._arrivals[message] for message in messages]
        if calls:
            updates.append((self._history_shift, Table(partial(self._add_calls, name, calls))))
        return (new_number - old_number) << self._shifts[name], tuple(updates)

    def _call_handler(
        self, name: str, number: int, trigger: Trigger
    ) -> tuple[int, list[tuple[str, int]], list[tuple[str, bytes]]]:
        """Call a handler; return the node's new number, its messages, and its notes as a client."""
        old_node, timers = self._nodes[name].values[number]
        node = self._system.node(name, pack(vars(old_node), name))
        arguments: tuple[object, ...] = ()
        if trigger is None:
            node = self._system.restarted(node)
            timers = []
            method = "start"
        elif isinstance(trigger, str):
            timers = [timer for timer in timers if timer != trigger]
            method = "on_" + trigger
        else:
            sender, kind, values = self.messages.values[trigger]
            arguments = (sender, *unpack(values))
            method = "on_" + kind
        effects = handle(node, method, arguments, self._shifts, self._guard)
        pack(vars(node), name)  # refuses what is not data
        running = dict.fromkeys(timers, True) | effects.timers
        new_number = self._node_number(node, [timer for timer, is_set in running.items() if is_set])
        sent = [(to, self.message_number(name, kind, data)) for to, kind, data in effects.messages]
        return new_number, sent, effects.calls

    def _compute_arrival(self, key: tuple[str, int]) -> Update:
        """Return the update that puts a message into an inbox."""
        name, message = key
        shift = self._shifts[name] + BITS

        def add(old: int) -> int:
            inbox = self._add_to_inbox(self._inboxes[name].values[old], message)
            return (self._inbox_number(name, inbox) - old) << shift

        return shift, Table(add)

    def _add_calls(self, client: str, calls: list[tuple[str, bytes]], old: int) -> int:
        """Return what a client's calls add to a state whose history has the number `old`."""
        history, past = self._histories.values[old]
        for action, value in calls:
            history = extend_history(history, client, action, value)
        return (self._history_number(history, unpack(past)) - old) << self._history_shift

    def _check_invariants(self, state: int) -> int:
        """Check the invariants, and return what their notes in `world.past` add to the state."""
        self._guard.steps += 1
        old_number = state >> self._history_shift
        history, past = self._histories.values[old_number]
        nodes = {
            name: node_states[state >> shift & FIELD][0]
            for name, shift, node_states in self._node_fields
        }
        world = World(nodes, history, {} if past == _NO_NOTES else unpack(past))
        self._guard.call_rules(check, self._system.always, world)
        if past == _NO_NOTES and not world.past:
            return 0
        return (self._history_number(history, world.past) - old_number) << self._history_shift


def _make_call_key(call: Call, history: tuple[Call, ...]) -> Hashable:
    """Identify a call by its content and the clients whose calls precede it, not by its times."""
    earlier_clients = sorted(other.client for other in history if _returns_before(other, call))
    content = frozen((call.request, call.answer))
    return (call.client, call.returned is None, content, *earlier_clients)


def _returns_before(first: Call, second: Call) -> bool:
    return first.returned is not None and first.returned < second.called
