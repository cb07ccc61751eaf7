"""Check a whole Raft server, and explain the run that breaks it.

Some servers elect no leader if the same server always times out first. That is true of a server
that restarts its election timer on every message, but also of a correct one that restarts it in
every new term. With fair random timeouts, both elect a leader in the end. So such a run counts as a
mistake only if it also shows a restart for no reason; otherwise it is only a hint.

Such timeouts are called *unkind*. They occur in the *calm phase*, the last event of a run, in which
the faults stop and the group must make progress.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from math import ceil

from k8sedu import limits
from k8sedu.language import Words, say, sentences
from k8sedu.protocol.counterexample import Counterexample, Result
from k8sedu.protocol.guard import run_guarded
from k8sedu.protocol.node import Node
from k8sedu.protocol.random_search import find_violation
from k8sedu.protocol.run import replay
from k8sedu.protocol.shrinking import shrink, shrink_scripted
from k8sedu.protocol.system import System, check_count
from k8sedu.raft import whole
from k8sedu.raft.whole import rules
from k8sedu.raft.whole.reasons import reason_for
from k8sedu.raft.whole.scripts import SCRIPTS, Director
from k8sedu.raft.whole.stages import STAGES, group, groups, stage_named
from k8sedu.raft.whole.state import State

SHORT_EVENTS = 10
SECOND_STEPS = 10_000
"""A run with more events than `SHORT_EVENTS` gets a second search with this budget."""
SHRINKING_STEPS = 70_000
"""The budget for shrinking a run without progress, where each attempt simulates many seconds."""
CALM_EVENTS = 200
"""The number of events of a calm phase that are searched for a needless restart of a timer."""
EARLIER_SHARE = 0.05
"""The share of its budget that an earlier stage gets. Later stages check its rules again."""

_HINT = Words(
    "Hint: if the same server always times out first, this server may elect no leader. That is"
    " unlikely, so it is not a mistake; `.hint` shows the run.",
    "提示：如果总是同一台服务器最先超时，这个服务器可能选不出领导者。这种情况不太可能发生，"
    "所以不算错误；`.hint` 会展示这次运行。",
)
_NO_MATCH_INDEX = Words(
    "whether a leader counts only confirmed entries (add `match_index`, a dict from each peer's"
    " name to its last confirmed index; a property works, too)",
    "领导者是否只计入已确认的条目（请添加字典 `match_index`，按名字记录其他服务器最后确认的索引；"
    "也可以写成 property）",
)
_OFF_SCRIPT = Words(
    "some scripted leader changes (any up-to-date server must be able to win an election)",
    "部分按脚本进行的领导者更替（任何日志足够新的服务器都必须能够当选）",
)


@dataclass(frozen=True, repr=False, kw_only=True)
class Verdict(Result):
    """The result of `check_server`. A notebook shows the animation of its counterexample."""

    stage: str
    """The stage that the server has passed, or the first one in which it has failed."""
    hint: Counterexample | None = None
    """A run without progress that needs very unlucky timeouts, and does not count as a mistake."""

    @property
    def sentence(self) -> Words:
        """One sentence on what broke, or on how much was searched."""
        if self.counterexample is not None:
            return self.counterexample.sentence
        return say(
            'Your server passes the stage "{stage}": a random search of {steps:,} steps found no'
            " violation.",
            "你的服务器通过了 {stage} 阶段：随机搜索了 {steps:,} 步，没有发现违反规则的情况。",
            stage=self.stage,
            steps=self.steps,
        )

    @cached_property
    def why(self) -> Words:
        """What the violation leads to, and where to look; empty if there is nothing to add."""
        return Words("", "") if self.counterexample is None else reason_for(self.counterexample)

    def __bool__(self) -> bool:
        return self.ok

    def __repr__(self) -> str:
        if self.counterexample is not None:
            return f"{self._failure.in_()}\n{self.counterexample!r}\n{self.why.in_()}".rstrip()
        return super().__repr__()

    @property
    def _failure(self) -> Words:
        english = 'Your server fails the stage "{stage}".'
        return say(english, "你的服务器没有通过 {stage} 阶段。", stage=self.stage)

    def _notes(self) -> list[Words]:
        return super()._notes() + ([_HINT] if self.hint else [])

    @property
    def _ipython_display_(self) -> Callable[[], None]:
        return self._show

    def _show(self) -> None:
        if self.counterexample is not None:
            whole.views.show(
                sentences(self._failure, self.sentence), self.why, self.play(advice="")
            )
        else:
            whole.views.show(self.sentence, sentences(*self._notes()), None)


def check_server(
    server: type[Node], stage: str = "store", *, steps: int | None = None, seed: int = 0
) -> Verdict:
    """Search for a run that breaks your own Raft server, and shrink it.

    Args:
        server: a subclass of `protocol.Node`, with `__init__(self, peers)`. The check reads
            `current_term`, `role` and `voted_for`; after the first stage, also `log`,
            `commit_index` and, if it exists, `match_index`.
        stage: "election", "replication", "persistence" or "store". The earlier ones run first.
        steps: the budget of this stage's random search, in calls of handlers. Each stage has its
            own default.
        seed: decides all random choices.

    >>> class Server(Node):
    ...     def __init__(self, peers):
    ...         self.current_term = 0
    ...         self.role = "follower"
    ...         self.votedFor = None
    >>> check_server(Server, "election")
    Traceback (most recent call last):
    k8sedu.protocol.errors.CodeError: The check reads `self.voted_for`, but your server calls it
    `votedFor`; rename it.

    Raises:
        CodeError: the server cannot be checked.
    """
    budget = stage_named(stage).steps if steps is None else steps
    check_count("steps", budget, least=1)
    limits.SEARCH_STEPS.check("steps", budget)
    # A missing variable is reported at once, even if only the last stage reads it.
    run_guarded(lambda guard: replay(group(server, stage), (), guard=guard))
    names = list(STAGES)
    earlier_stages = names[: names.index(stage)] if stage in names else []
    unchecked: tuple[Words, ...] = ()
    for name in (*earlier_stages, stage):
        stage_budget = (
            budget if name == stage else ceil(EARLIER_SHARE * min(budget, STAGES[name].steps))
        )
        verdict = _search_stage(server, name, stage_budget, seed, unkind=name == stage)
        if verdict.ok and name == "replication":
            verdict = _play_scripts(server, verdict)
        if not verdict.ok:
            return verdict
        unchecked += verdict.unchecked
    return replace(verdict, unchecked=unchecked)


def _play_scripts(server: type[Node], verdict: Verdict) -> Verdict:
    """Add the first scripted run that fails to a verdict, or else what could not be checked."""
    has_match_index = False
    is_on_script = True
    for size, script in SCRIPTS:
        director = run_guarded(partial(Director, script, group(server, verdict.stage, size=size)))
        run = director.run
        if run.violation is not None:
            counterexample = Counterexample(
                run.system, tuple(run.events), run.violation, verdict.steps
            )
            counterexample = shrink_scripted(counterexample)
            return replace(verdict, system=run.system, counterexample=counterexample, hint=None)
        is_on_script &= director.is_on_script
        servers = rules.states(run)
        has_match_index |= any(
            peer in servers for state in servers.values() for peer in state.match_index
        )
    gaps = {_NO_MATCH_INDEX: not has_match_index, _OFF_SCRIPT: not is_on_script}
    return replace(verdict, unchecked=tuple(note for note in gaps if gaps[note]))


def _search_stage(
    server: type[Node], stage: str, budget: int, seed: int, *, unkind: bool
) -> Verdict:
    systems = groups(server, stage)
    counterexample = _find_short_counterexample(systems, budget, seed, unkind=unkind)
    hint = None
    if (
        counterexample is not None
        and counterexample.is_unkind
        and not _has_needless_timer_restart(counterexample)
    ):
        hint = counterexample
        counterexample = _find_short_counterexample(systems, budget, seed, unkind=False)
    if counterexample is not None:
        return Verdict(counterexample.system, counterexample, counterexample.steps, stage=stage)
    return Verdict(systems[0], None, budget, stage=stage, hint=hint)


def _find_short_counterexample(
    systems: Sequence[System], steps: int, seed: int, *, unkind: bool
) -> Counterexample | None:
    """Find and shrink a run. Only a long one is worth a second search, with three servers."""
    counterexample = find_violation(*systems, steps=steps, seed=seed, unkind=unkind)
    if counterexample is None:
        return None
    is_stuck = counterexample.violation.kind in ("progress", "storm")
    counterexample = (
        shrink(counterexample, steps=SHRINKING_STEPS) if is_stuck else shrink(counterexample)
    )
    if (
        not is_stuck
        and counterexample.system is not systems[0]
        and len(counterexample.events) > SHORT_EVENTS
    ):
        alternative = find_violation(systems[0], steps=SECOND_STEPS, seed=seed, unkind=False)
        if alternative is not None and alternative.violation.name == counterexample.violation.name:
            alternative = replace(shrink(alternative), steps=counterexample.steps)
            return min(alternative, counterexample, key=lambda candidate: len(candidate.events))
    return counterexample


def _has_needless_timer_restart(counterexample: Counterexample) -> bool:
    """Return whether a server that does not lead restarts a timer because of a message that changes
    nothing, and that comes neither from a leader nor from the candidate that has its vote.

    To find out, replay the run with the start of its calm phase as single events, and rebuild each
    server from the variables that a step has recorded.
    """
    run = run_guarded(
        lambda guard: replay(counterexample.system, counterexample.events, guard=guard)
    )
    events_before_calm = counterexample.events[:-1]
    beginning = replace(
        counterexample, events=(*events_before_calm, *run.calm_events[:CALM_EVENTS])
    )
    states: dict[str, State] = {}
    # The steps that start the nodes get negative numbers, so that step 0 is the first event.
    for number, step in enumerate(beginning.replay().steps, -len(run.nodes)):
        if step.node not in counterexample.system.may_crash:
            # Only servers may crash, so this skips the clients.
            continue
        server = counterexample.system.node(step.node)
        vars(server).update(step.variables)
        old = states.get(step.node)
        new = states[step.node] = run.past["layout"].read(server)
        # Only a message of the calm phase counts.
        sender = step.message.sender if step.message and number >= len(events_before_calm) else ""
        # A timer without a range of times was canceled, not restarted.
        if new == old and sender in states and any(times for _, times in step.timer_changes):
            roles = (new.role, states[sender].role)
            if "leader" not in roles and new.voted_for != sender:
                return True
    return False
