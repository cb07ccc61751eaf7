"""One moment of a scheduler as a plain value: its queue, its machines, and the decision so far.

Amounts are tuples with one number for each of `Board.resources`. All values can be hashed, so a row
that has not changed is drawn only once.
"""

from collections.abc import Callable, Iterable, Sequence
from functools import cache
from typing import Literal, NamedTuple

from k8sedu.language import Words
from k8sedu.stage.animation.story import Role
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.scenes.shapes import Detail

QUEUE, FILTER, SCORE, OUTCOME = range(4)
"""The four stages of a decision."""
MAX_ROWS = 12
FAULT = 0
"""The rank of an event that is never left out."""

type Amounts = tuple[int, ...]
type State = Literal["", "acting", "planned", "exposed", "victim", "lifted", "lost"]
"""How a task is drawn: at rest, acting now, expected but not there yet, a victim if its machine is
chosen, a victim, left out in a dry run, or still on record after its machine has crashed.
"""
type Pattern = Literal["", "line", "stripes", "dots"]


class Task(NamedTuple):
    """A task or Pod. `tag` is its band or priority, and `about` is its tooltip."""

    name: str
    request: Amounts = ()
    role: str = "blue"
    tag: str | Words = ""
    state: State = ""
    about: str | Words = ""
    is_protected: bool = False
    menu: str | None = None
    shown_as: str = ""
    """The name on its block, if that is not `name`."""
    owner: str = ""
    """What a Pod or task is grouped by."""
    pattern: Pattern = ""
    """Shows the band without color, on a board that has a key."""


class Verdict(NamedTuple):
    """What the scheduler says about a machine, or what is wrong with the machine.

    `reasons` are shown together, or `brief` if they have no room. `asks` has pairs (number of a
    resource, amount in use): there the request is drawn, beside the room that is left.
    """

    sign: Literal["check", "cross", "swap", "flag", "alert", "dot"]
    reasons: tuple[Words, ...]
    brief: Words | None = None
    asks: tuple[tuple[int, int], ...] = ()


class Score(NamedTuple):
    """The score of a machine. `terms` are drawn above the total, and `about` lists all of them."""

    total: str
    terms: tuple[tuple[str | Words, str], ...] = ()
    about: str | Words = ""
    name: Words = Words("score", "得分")
    is_comparison: bool = False
    """Whether the terms are differences from the winner."""


class Row(NamedTuple):
    """A machine or node."""

    name: str
    capacity: Amounts
    tasks: tuple[Task, ...] = ()
    verdict: Verdict | None = None
    score: Score | None = None
    is_down: bool = False
    details: tuple[Detail, ...] = ()
    menu: str | None = None
    notes: tuple[Words, ...] = ()
    """A node's state, its taints, and the labels that a rule tests."""
    zone: str = ""
    is_tainted: bool = False
    attributes: tuple[str, ...] = ()
    """Its value for each of `Board.attributes`."""
    pod_limit: int | None = None

    def used(self, resource: int) -> int:
        """Return how much of a resource the row's tasks request."""
        return sum(task.request[resource] for task in self.tasks)


class Hidden(NamedTuple):
    """The numbers of machines without a row: all, feasible, rejected and down; and their tasks."""

    machines: int = 0
    feasible: int = 0
    rejected: int = 0
    down: int = 0
    tasks: int = 0


class Section(NamedTuple):
    """A part of the queue, such as a priority band. A task's `tag` is drawn beside its name."""

    title: Words
    role: str
    tasks: tuple[Task, ...]
    aside: str | Words = ""
    has_users: bool = False
    """Whether the tags are the users who own the tasks."""
    key: str = ""
    """The scheduler's own name for this part, such as "gated"; it is not drawn."""


class Rule(NamedTuple):
    """A line of the list below the queue: a plugin or a criterion, or a heading."""

    text: str | Words
    aside: str | Words = ""
    state: Literal["heading", "done", "acting", "ahead"] = "ahead"


class Demand(NamedTuple):
    """A Pod, or all Pods of an owner. The first clause is the request, and the others are rules."""

    task: Task
    clauses: tuple[Words, ...]


class ZoneCount(NamedTuple):
    """How many of the `pods` that a rule selects are in a zone."""

    zone: str
    pods: str
    number: str | Words


class Footnote(NamedTuple):
    """Facts that belong to no node. `wordings` has their clauses, from detailed to condensed."""

    topic: str
    heading: Words
    wordings: tuple[tuple[Words, ...], ...]
    is_alarming: bool = False


class Replica(NamedTuple):
    """A replica of the master."""

    name: str
    state: Literal["master", "follower", "candidate", "down"]
    about: Words
    details: tuple[Detail, ...] = ()
    menu: str | None = None


class Terms(NamedTuple):
    """A system's own words: the headings of the four stages, and their names on the scrubber.
    `machine` is "machine" or "node", and begins the ids of the rows. `key` explains the labels of
    tasks that have a tag.
    """

    headings: tuple[Words, Words, Words, Words]
    stages: tuple[Words, Words, Words, Words]
    machine: Words
    tasks: Words
    key: str | Words = ""


class Attribute(NamedTuple):
    """An attribute of machines that gets a column, with all its values."""

    name: str
    values: frozenset[str]


class KeyEntry(NamedTuple):
    """A fill with its pattern, and what they mean."""

    text: Words
    fill: str
    pattern: Pattern = ""


type Key = tuple[tuple[KeyEntry, ...], ...]


class Event(NamedTuple):
    """A line of a run's history. If not all events fit, those with the lowest ranks are shown."""

    time_us: int
    rank: int
    text: Words


class History(NamedTuple):
    """Events in their order, and summaries of all faults among them, from longest to shortest."""

    events: tuple[Event, ...] = ()
    fault_summaries: tuple[Words, ...] = ()


class Board(NamedTuple):
    """Everything in the picture.

    Args:
        rows: at most `MAX_ROWS` machines, in their order.
        first: the machines that a smaller form keeps, the most important first.
        task: the task that the scheduler considers, and `needs`, its requirements in words.
        stage: how far the decision has come; None between decisions.
        chosen: the machine that has won.
        landing: the chosen machine after the decision, and `outcome`, a note about it.
        unscored: why there are no scores.
        reach: the amounts that the bars must have room for, if more than the machines have.
        attributes: the columns between the names and the bars, the most important first.
        key: the lines below the rows that explain their marks. With a key, the rows also name the
            tasks that are too narrow for a label.
        tested: the attributes that the task's constraints test, which get their columns first.
        history: what has led to this state. It takes the place of the last stage.
        contents: makes the board a *sketch*, which is cheap to build. Its rows have no tasks,
            verdicts or scores, and it has no landing or zone counts. The function returns a board
            that has all these.
        build_queue: returns the queue of a sketch.
    """

    terms: Terms
    resources: tuple[str, ...]
    rows: tuple[Row, ...]
    hidden: Hidden = Hidden()
    first: tuple[str, ...] = ()
    queue: tuple[Section, ...] = ()
    queue_note: str | Words = ""
    rules: tuple[Rule, ...] = ()
    task: Task | None = None
    needs: str | Words = ""
    stage: int | None = None
    chosen: str = ""
    landing: Row | None = None
    outcome: str | Words = ""
    is_harmful: bool = False
    unscored: str | Words = ""
    reach: Amounts = ()
    clock_us: int | None = None
    status: str | Words = ""
    is_failing: bool = False
    replicas: tuple[Replica, ...] = ()
    labels: Labels = NO_LABELS
    demands: tuple[Demand, ...] = ()
    zone_counts: tuple[ZoneCount, ...] = ()
    footnotes: tuple[Footnote, ...] = ()
    subjects: tuple[str, ...] = ()
    """The nodes that the title names. They are not folded together with others."""
    attributes: tuple[Attribute, ...] = ()
    key: Key = ()
    tested: tuple[str, ...] = ()
    history: History = History()
    contents: Callable[[], Board] | None = None
    build_queue: Callable[[], tuple[Section, ...]] | None = None

    def complete(self) -> Board:
        """Return the board with everything that a sketch leaves out."""
        board = self.add_contents()
        if self.build_queue is None:
            return board
        return board._replace(queue=self.build_queue(), build_queue=None)

    def add_contents(self) -> Board:
        """Return the board with its `contents`. The queue is left as it is."""
        if self.contents is None:
            return self
        full = self.contents()
        return self._replace(
            rows=full.rows,
            hidden=full.hidden,
            landing=full.landing,
            zone_counts=full.zone_counts,
            contents=None,
        )

    def change_contents(self, change: Callable[[Board], Board]) -> Board:
        """Change the parts that `contents` stands for. A sketch waits until they are needed."""
        if self.contents is None:
            return change(self)
        return self._replace(contents=cache(lambda: change(self.add_contents())))


class Moment(NamedTuple):
    """A step of an animation. `title` says what has happened, and `caption` says why.

    `step` is the number of the step in the trace. `role` decides whether slides show the moment
    (see `k8sedu.stage.animation.story`); by default, it follows from the kind. Any other moment
    with a `rank` is a detail.
    """

    time_us: int
    kind: str
    actor: str
    board: Board
    title: Words
    caption: Words
    rank: int | None = None
    step: int = 0
    role: Role | Literal["routine"] | None = None
    brief: Words | None = None
    """The caption for a slide, if `caption` may be too long there."""


def limit_names(names: Sequence[str], first: Iterable[str], most: int) -> list[str]:
    """Return at most `most` names in their order, preferring those in `first`.

    >>> limit_names(["m1", "m2", "m3", "m4"], ["m4", "m9"], 2)
    ['m1', 'm4']
    """
    if len(names) <= most:
        return list(names)
    valid = set(names)
    by_preference = [name for name in dict.fromkeys([*first, *names[:most]]) if name in valid]
    selected = set(by_preference[:most])
    return [name for name in names if name in selected]


def replace_task_states(
    tasks: Iterable[Task], names: Iterable[str], state: State
) -> tuple[Task, ...]:
    """Return the tasks, those with these names in another state."""
    targets = set(names)
    if not targets:
        return tuple(tasks)
    return tuple(task._replace(state=state) if task.name in targets else task for task in tasks)
