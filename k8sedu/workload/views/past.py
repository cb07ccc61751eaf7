"""What the explainers of Borg and kube-scheduler share: the steps so far, and lists of verdicts."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence

from k8sedu.language import Words, join_with_and, join_with_commas, say, sentences
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.stage.explanation import Answer, Entry, Question
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Step
from k8sedu.trace.script import WAITING
from k8sedu.workload.placements import REPAIRS
from k8sedu.workload.views.decision.board import Moment, Row
from k8sedu.workload.views.line_steps import NO_EFFECT, add_lines

MAX_CAUSES = 8
MAX_NAMES = 4
MAX_VERDICTS = 5
MAX_DECISIONS = 3
"""How many decisions show why a machine was passed over."""
OWNER_KINDS = (
    "job",
    "deployment",
    "deploy",
    "replicaset",
    "rs",
    "statefulset",
    "sts",
    "daemonset",
    "ds",
)
SEMICOLON = Words("; ", "；")


class Past:
    """The steps up to the moment of a question, without those of lines that had no effect."""

    def __init__(self, question: Question, caption: Callable[[Step], Words]) -> None:
        self.question = question
        self.run = question.run
        self._caption = caption
        self._steps: dict[str, list[Step]] = {}
        for step in add_lines(question.run):
            is_past = step.index <= question.step.index and step.time_us <= question.time_us
            if is_past and step.kind != NO_EFFECT:
                self._steps.setdefault(step.kind, []).append(step)

    def list_steps(
        self, *kinds: str, after: Step | None = None, until: Step | None = None, **values: object
    ) -> list[Step]:
        """Return the steps of these kinds whose `actor` and details have these values."""
        indexes = range(after.index + 1 if after else 0, (until or self.question.step).index + 1)
        steps = [
            step
            for kind in kinds
            for step in self._steps.get(kind, ())
            if step.index in indexes and _has_values(step, values)
        ]
        return sorted(steps, key=lambda step: step.index)

    def find_last(
        self, *kinds: str, after: Step | None = None, until: Step | None = None, **values: object
    ) -> Step | None:
        """Return the last of the steps that `list_steps` returns."""
        steps = self.list_steps(*kinds, after=after, until=until, **values)
        return steps[-1] if steps else None

    def list_failures(self, machine: str, until: Step | None = None) -> list[Step]:
        """Return the crash and the cut that a machine has not recovered from."""
        latest = (self.find_last(*kinds, actor=machine, until=until) for kinds in REPAIRS.items())
        return [step for step in latest if step and step.kind in REPAIRS]

    def cite_change(self, step: Step | None) -> list[Entry]:
        """Return a step. The return of a machine comes with the repair that has caused it."""
        if step is None or step.kind != "machine_up":
            return self.cite(step)
        return self.cite(self.find_last(*REPAIRS.values(), actor=step.actor, until=step), step)

    def list_downtime(self, down: str, up: str, *, since: Step, until: Step | None) -> list[Step]:
        """Return the steps that begin and end a component's last outage within a period."""
        failure = self.find_last(down, until=until)
        if failure is None:
            return []
        repairs = self.list_steps(up, after=failure, until=until)[:1]
        return [] if repairs and repairs[0].index < since.index else [failure, *repairs]

    def explain_component(self, name: str) -> Answer:
        """Explain the scheduler or the API server."""
        steps = self.list_steps(f"{name}_down", f"{name}_up")
        is_down = bool(steps) and steps[-1].kind == f"{name}_down"
        state = write_state(name, Words("down", "已停止") if is_down else Words("up", "运行中"))
        return Answer(state, self.cite(*steps[-1:]), self.cite(*steps), targets=(name,))

    def cite(self, *steps: Step | None) -> list[Entry]:
        """Return an entry with the caption of each step that exists."""
        return [self.cite_with(step) for step in steps if step]

    def cite_with(self, step: Step, *remarks: Words) -> Entry:
        """Return an entry with a step's caption and further sentences."""
        texts = [self._caption(step), *remarks]
        line = step.detail.get("line")
        if line and step.index in line.steps:
            # The step knows only the line's first outcome.
            line = self.question.script.find_line(step.index) or line
        if line and line.outcome == WAITING and line.outcome_us == step.time_us:
            texts.append(describe_outcome(self.run.system, line))
        return Entry.of(step, sentences(*texts))._replace(line=line)


def _has_values(step: Step, values: Mapping[str, object]) -> bool:
    return all(
        (step.actor if name == "actor" else step.detail.get(name)) == value
        for name, value in values.items()
    )


def shorten_answer(answer: Answer) -> Answer:
    """Keep the first few causes, and cite each step once."""
    causes = _drop_repeats(answer.causes)
    history = _drop_repeats((*causes[MAX_CAUSES:], *answer.history))
    return answer._replace(causes=causes[:MAX_CAUSES], history=history)


def _drop_repeats(entries: Iterable[Entry]) -> list[Entry]:
    first_entries: dict[object, Entry] = {}
    for entry in entries:
        first_entries.setdefault(entry.text if entry.step is None else entry.step, entry)
    return list(first_entries.values())


def write_state(name: str, *facts: str | Words) -> Words:
    """Return "name: fact, fact"."""
    return StateRow(name, tuple(map(Fact, facts))).text


def count_states(states: Iterable[Words]) -> list[Words]:
    """Return the first few different states, each with its number."""
    counts = list(Counter(states).items())
    facts = [say("{n} {x}", "{n} 个 {x}", n=count, x=state) for state, count in counts]
    if omitted := sum(count for _, count in counts[MAX_VERDICTS:]):
        facts[MAX_VERDICTS:] = [say("{n} more", "另有 {n} 个", n=omitted)]
    return facts


def list_few(names: Sequence[str]) -> Words:
    """Return a few names, and the number of the others.

    >>> list_few("abcdef").en
    'a, b, c and 3 more'
    """
    if len(names) <= MAX_NAMES:
        return join_with_and(names)
    listed = join_with_commas(names[: MAX_NAMES - 1], Words(", ", "、"))
    return say("{x} and {n} more", "{x} 及另外 {n} 个", x=listed, n=len(names) - MAX_NAMES + 1)


def quote_title(moment: Moment) -> Words:
    """Return the title of a moment as a sentence."""
    return say("**{x}.**", "**{x}。**", x=moment.title)


def quote_verdicts(rows: Iterable[Row], total: int = 0) -> list[Words]:
    """Return a sentence for each verdict, with its machines. `total` machines have a verdict."""
    machines: dict[Words, list[str]] = {}
    for row in rows:
        if row.verdict:
            reasons = join_with_commas(row.verdict.reasons, SEMICOLON)
            machines.setdefault(reasons, []).append(row.name)
    groups = list(machines.items())[:MAX_VERDICTS]
    texts = [_quote_verdict(names, why) for why, names in groups]
    omitted = max(total, sum(map(len, machines.values()))) - sum(len(names) for _, names in groups)
    if omitted:
        texts.append(say("({n} more not listed.)", "（另有 {n} 个未列出。）", n=omitted))
    return texts


def _quote_verdict(machines: Sequence[str], verdict: Words) -> Words:
    # A verdict is worded for one machine, as in "this node already has app=web".
    templates = (
        ("Each of {x}: {y}.", "{x} 均为：{y}。") if machines[1:] else ("{x}: {y}.", "{x}：{y}。")
    )
    return say(*templates, x=list_few(machines), y=verdict)
