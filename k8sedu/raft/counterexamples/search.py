"""Find a run that violates an invariant, and reduce it to as few steps as possible.

In `find_violation`, an adversary plays one random schedule after another against a group in which
some rules are switched off. The first violation is shortened and returned as a trace. With all
rules on, the search finds nothing, however long it runs. That is not a proof, but the search tries
more faults than a data center sees in a year.

A schedule is a list of actions, such as timeouts and deliveries. A flavour is the adversary's mix
of faults for one schedule.

If rules are off, the search checks by default only Raft's guarantees (Figure 3, and linearizable
answers) and not the lemmas. If votes are not on disk, "a vote was forgotten" is trivially true and
teaches nothing, while two leaders in one term teach a lot.

Source: raft.pdf §5; the testing methods of QuickCheck and Jepsen.
Left out: trying *all* schedules (model checking); see the TLA+ specification of Raft for that.
"""

import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import Executor
from functools import partial
from itertools import islice
from random import Random
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.progress import counting, doing
from k8sedu.language import Words
from k8sedu.limits import REPETITIONS, SERVERS, TRIALS, check_numbers
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.counterexamples.adversary import FLAVOURS, LATE_MESSAGE_FLAVORS, Adversary, Flavour
from k8sedu.raft.counterexamples.schedule_trace import record_schedule
from k8sedu.raft.counterexamples.shrink import Schedule, shrink
from k8sedu.raft.drivers.group import CONFIG, Group
from k8sedu.raft.drivers.host import Host
from k8sedu.raft.drivers.schedule import GROUP_ACTIONS, Action
from k8sedu.raft.safety.invariants import INVARIANTS, PROMISES, known_names
from k8sedu.trace import Frozen, Trace

BATCH = 25
"""The number of schedules in one task of an executor, and between two reports of progress."""
MIN_FURTHER_SCHEDULES = 80
"""Minimum number of further schedules to try after the first violation, to find a shorter run. If
the first violation took more schedules than this, that number is used.
"""
FINDINGS_MAX = 6
"""The maximum number of violations that are shortened and compared."""

FLAVORS_BY_RULE = {
    "vote_persistence": ("elections", "coups"),
    "term_persistence": ("elections", "coups"),
    "commit_only_own_term": ("coups",),
    "keep_matching_entries": ("late entries",),
    "ignore_old_replies": ("late votes",),
    "one_change_at_a_time": ("membership",),
    "reads_confirm_leadership": ("clients",),
    "client_sessions": ("clients",),
}
"""Rule → the flavours that show its absence most clearly; other faults would only make the run
longer.
"""
SEARCHING = Words("Searching", "正在搜索")
SCHEDULES = Words("schedules", "个调度序列")
SHORTENING = Words("Shortening the counterexample", "正在缩短反例")


class SearchError(K8sEduError, ValueError):
    """The arguments of the search are not valid."""


class Plan(NamedTuple):
    """Everything that determines a schedule, besides its random stream."""

    rules: Rules
    size: int
    flavour: Flavour
    config: Config
    steps: int
    invariants: tuple[str, ...]
    make_host: Callable[..., Host] = Host

    def group(self) -> Group:
        """Create a new group for this plan."""
        spares = (f"n{self.size + 1}", f"n{self.size + 2}") if self.flavour.uses_spares else ()
        return Group(
            self.size,
            spares=spares,
            config=self.config,
            rules=self.rules,
            invariants=self.invariants,
            make_host=self.make_host,
        )


class Finding(NamedTuple):
    """A violation, and the shortest schedule found for it."""

    number: int
    plan: Plan
    invariant: str
    schedule: Schedule


class Search(NamedTuple):
    """The settings of a search; `plan` and `play` generate each schedule from its number alone, so
    that any of them can be repeated.
    """

    rules: Rules = ALL_RULES
    size: int | None = None
    seed: int = 0
    steps: int | None = None
    config: Config | None = None
    invariants: tuple[str, ...] = PROMISES
    flavours: tuple[str, ...] = ()
    """The names of the flavours to choose from; by default, those that suit the missing rules."""
    make_host: Callable[..., Host] = Host

    def plan(self, random: Random) -> Plan:
        """Choose the open settings at random: a flavour, a length, and the number of entries per
        message.
        """
        all_rules_on = not (self.rules.off or self.flavours)
        names = self.flavours or tuple(
            name for rule in self.rules.off for name in FLAVORS_BY_RULE.get(rule, ())
        )
        preferred_flavors = [
            flavor for flavor in (*FLAVOURS, *LATE_MESSAGE_FLAVORS) if flavor.name in names
        ]
        flavor = random.choice(preferred_flavors or FLAVOURS)
        steps = random.choice((40, 60, 120))
        config = CONFIG._replace(entries_per_append_max=random.choice((1, 64)))
        if all_rules_on:
            config = config._replace(
                pre_vote=random.random() < 0.3, check_quorum=random.random() < 0.3
            )
        size = random.choice((1, 2, 3, 3, 3, 4, 5, 5)) if all_rules_on else 3
        return Plan(
            self.rules,
            size=self.size or size,
            flavour=flavor,
            config=self.config or config,
            steps=self.steps or steps,
            invariants=self.invariants,
            make_host=self.make_host,
        )

    def play(self, number: int) -> tuple[Plan, Group]:
        """Play schedule `number` to its end."""
        random = Random(f"{self.seed}/{number}")
        plan = self.plan(random)
        group = plan.group()
        Adversary(group, random, plan.flavour).play(steps=plan.steps)
        return plan, group

    def first_in(self, numbers: Sequence[int]) -> int | None:
        """Return the first of these schedules that violates an invariant."""
        return next(
            (number for number in numbers if self.play(number)[1].violation is not None), None
        )


def find_violation(
    rules: Rules = ALL_RULES,
    *,
    size: int | None = None,
    schedules: int = 2_000,
    seed: int = 0,
    steps: int | None = None,
    config: Config | None = None,
    invariants: Sequence[str] | None = None,
    executor: Executor | None = None,
    progress: bool | Callable[[int, int], None] = False,
) -> Trace | None:
    """Search for a short run that violates an invariant; return None if `schedules` random
    schedules do not.

    >>> trace = find_violation(Rules.without("majority_size"))
    >>> trace[-1].kind, trace[-1].detail.invariant
    ('violation', 'election_safety')

    The last step of the trace names the invariant, describes the violation, and contains the rules,
    the seed and the schedule to reproduce it.

    Args:
        rules: the rules of Raft that are in force.
        size: initial number of servers; None for 3, or for a mixture if all rules are on.
        schedules: maximum number of schedules.
        seed: seed of the random schedules; the same seed gives the same result.
        steps: maximum number of actions per schedule; None for a mixture.
        config: timers and safeguards; None for the defaults, or for a mixture if all rules are on.
        invariants: names of the invariants to check; None for Raft's guarantees, or for all
            invariants if all rules are on.
        executor: runs schedules in parallel: a process pool, or Dask's client for a cluster; the
            result is the same.
        progress: True to print the progress to stderr, or a function of (schedules tried,
            schedules).

    Raises:
        SearchError, UnknownInvariantError: there is nothing to try, or a name is unknown.
    """
    check_numbers(seed=seed, schedules=schedules, size=size, config=config)
    TRIALS.check("schedules", schedules)
    SERVERS.check("size", size or 0)
    REPETITIONS.check("steps", steps or 0)
    if schedules < 1 or (size is not None and size < 1):
        raise SearchError(
            f"got schedules = {schedules} and size = {size}, expected at least 1 of each."
        )
    if not isinstance(rules, Rules):
        raise SearchError(f"rules is {rules!r}, expected raft.Rules.without('RULE').")
    if invariants is None:
        invariant_names = PROMISES if rules.off else tuple(INVARIANTS)
    else:
        invariant_names = known_names(invariants)
    search = Search(rules, size, seed, steps, config, invariants=invariant_names)
    number = _find_first_violation(search, schedules, executor, _choose_reporter(progress))
    if number is None:
        return None
    with doing(SHORTENING):
        return explain(search, number)


def explain(search: Search, number: int, *, further: int = MIN_FURTHER_SCHEDULES) -> Trace:
    """Shorten the violation in schedule `number`, and return it as a trace; if one of the next
    violations is shorter, return that. With `further=0`, only this one is shortened.

    Raises:
        SearchError: the schedule violates no invariant.
    """
    last = number + (max(further, number) if further else 0)
    findings = _generate_findings(search, range(number, last + 1))
    first = next(findings, None)
    if first is None or first.number != number:
        raise SearchError(
            f"schedule {number} of seed {search.seed} does not violate any invariant."
        )
    best = min(
        (first, *islice(findings, FINDINGS_MAX - 1)), key=lambda finding: len(finding.schedule)
    )
    invariant = INVARIANTS[best.invariant]
    verdict = Frozen(
        says=invariant.says, seed=search.seed, schedule=best.number, actions=len(best.schedule)
    )
    return record_schedule(best.schedule, best.plan.group, seed=search.seed, verdict=verdict)


def _generate_findings(search: Search, numbers: Iterable[int]) -> Iterator[Finding]:
    for number in numbers:
        plan, group = search.play(number)
        if group.violation is not None:
            name = group.violation.name
            # Check only this invariant, so that shrinking cannot slip to another violation.
            plan = plan._replace(invariants=(name,))
            schedule = shrink(
                _name_messages(plan, group.actions), partial(_play_until_violation, plan)
            )
            yield Finding(number, _drop_unused_spares(plan, schedule), name, schedule)


def _name_messages(plan: Plan, actions: Iterable[Action]) -> Schedule:
    """Refer to messages by names instead of numbers: names stay valid when actions are removed."""
    group = plan.group()
    for action in actions:
        is_number = action.kind in GROUP_ACTIONS and action.text.isdecimal()
        text = group.name_of(int(action.text)) if is_number else action.text
        group.do(action._replace(text=text))
    return tuple(group.actions)


def _drop_unused_spares(plan: Plan, schedule: Schedule) -> Plan:
    """Leave out the servers that never join, if the run stays the same without them."""
    spares = plan.group().names[plan.size :]
    if not spares or any(name in str(action) for action in schedule for name in spares):
        return plan
    smaller = plan._replace(flavour=plan.flavour._replace(uses_spares=False))
    return smaller if _play_until_violation(smaller, schedule) == schedule else plan


def _play_until_violation(plan: Plan, actions: Sequence[Action]) -> Schedule | None:
    """Play these actions; if they violate the invariant, return those up to the violation."""
    group = plan.group()
    for action in actions:
        group.do(action)
        if group.violation is not None:
            return tuple(group.actions)
    return None


def _find_first_violation(
    search: Search, schedules: int, executor: Executor | None, report: Callable[[int, int], None]
) -> int | None:
    batches = [range(start, min(start + BATCH, schedules)) for start in range(0, schedules, BATCH)]
    futures = [executor.submit(search.first_in, batch) for batch in batches] if executor else []
    try:
        # False hides the usual progress display if the caller reports it; None is the default.
        show_progress = None if report is _ignore_progress else False
        with counting(SEARCHING, schedules, SCHEDULES, wanted=show_progress) as advance:
            for position, batch in enumerate(batches):
                number = futures[position].result() if futures else search.first_in(batch)
                advance(len(batch))
                report(batch.stop if number is None else number + 1, schedules)
                if number is not None:
                    return number
    finally:
        for future in futures:
            future.cancel()
    return None


def _choose_reporter(
    progress: bool | Callable[[int, int], None],  # noqa: FBT001  # the caller's own argument
) -> Callable[[int, int], None]:
    if callable(progress):
        return progress
    return _print_progress if progress else _ignore_progress


def _print_progress(tried_count: int, schedules: int) -> None:
    sys.stderr.write(f"\r{tried_count:,} of {schedules:,} schedules")
    sys.stderr.flush()


def _ignore_progress(_tried_count: int, _schedules: int) -> None:
    """Do not report the progress."""
