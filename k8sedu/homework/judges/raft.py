"""Judges for Raft. The model runs a student's schedule, and the judges check its trace and named
invariants.

A student's answer is a *schedule*, the lines of `k8sedu.raft.drivers.schedule`, or a pair of
election timeouts. Each judge checks one property, so that each can earn its own points. For
example: every action can happen, the run breaks an invariant, a log diverges, or a log recovers.

>>> breaks("election_safety", size=3, without="vote_persistence").fault("timeout n1")
'breaks no invariant, but must break election_safety'

Source: `k8sedu.raft.drivers.group`, `story`, `invariants`; names follow MIT 6.5840's tests for the
same checks.
Left out: partial credit for a schedule that is nearly right. To give partial credit, use several
checks with weights.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Any

from k8sedu.homework.assignment.judging import Judge, choose_translation, letter, shown
from k8sedu.homework.judges.lines import text_of
from k8sedu.homework.judges.raft_elections import (
    RUN_SEEDS,
    Elections,
    elections,
    first_run,
    tick_length,
)
from k8sedu.homework.judges.raft_schedules import (
    LINES_MAX,
    GroupSetup,
    ScheduleRun,
    Unreadable,
    play,
)
from k8sedu.homework.judges.simulation_cache import cache_simulation
from k8sedu.language import Words, plural
from k8sedu.raft.counterexamples.schedule_trace import STEP_US
from k8sedu.raft.safety.invariants import known_names
from k8sedu.raft.views.election.film import film as raft_film
from k8sedu.trace import Step, Trace

__all__ = [
    "accepts",
    "acts",
    "breaks",
    "commits_after_losing",
    "deposes",
    "diverges",
    "heals",
    "letter",
    "one_leader_per_term",
    "recovers",
]


class Schedule(Judge):
    """Checks one property of a schedule's run; with `has_steps`, a property of its steps."""

    draws_right_answers = False

    def __init__(
        self,
        table: GroupSetup,
        question: Callable[[ScheduleRun], str],
        *,
        has_steps: bool = True,
        crashes: str = "",
    ) -> None:
        self.table = table
        self.question = question
        self.has_steps = has_steps
        self.crashes = crashes
        """The only server that may crash; empty if all may."""

    def fault(self, value: Any) -> str:
        """Run the schedule, then check the property."""
        value = text_of(value)
        if type(value) is not str:
            english = f"is {shown(value)}, expected a schedule as a string, one action per line"
            return choose_translation(
                english, f"是 {shown(value)}，应为文本形式的日程，每行一个动作"
            )
        played = play(value, self.table, has_steps=self.has_steps)
        if isinstance(played, Unreadable):
            return played.reason.in_()
        if not played.actions:
            return choose_translation("is empty, expected a schedule", "是空的，应为一个日程")
        return self.question(played)

    def picture(self, value: Any) -> str:
        """Return the run as a film that opens at the first wrong action, or else at its end."""
        text = text_of(value)
        played = play(text, self.table) if type(text) is str else None
        if not isinstance(played, ScheduleRun) or not played.actions:
            return ""
        for step in played.trace.where("crash"):
            if self.crashes not in ("", step.actor):
                return film(played.trace, step.time_us)
        if not played.idle.en:  # every action could happen
            return film(played.trace)
        # The trace lists only the actions that have happened, one for each `STEP_US`.
        pairs = zip_longest(played.actions, played.trace.parameters.schedule)
        skipped = (index for index, (action, ran) in enumerate(pairs) if str(action) != ran)
        return film(played.trace, next(skipped) * STEP_US)


def film(trace: Trace, at_us: int | None = None) -> str:
    """Return a run as an HTML player that opens at this time, by default at the end. It has no
    short version, which would skip actions that the student has written.
    """
    from k8sedu.stage.browser.embedding import page_part  # slow to load, and only feedback needs it

    document = raft_film(trace, has_short=False)
    start = document.step_at(document.last_us if at_us is None else at_us)
    # A class has hundreds of these; level 4 takes half the time, for a tenth more bytes.
    return page_part(replace(document, start=start), compression=4)


def acts(
    *,
    size: int,
    without: str | Sequence[str] = (),
    lines_max: int = LINES_MAX,
    crashes: str = "",
    has_steps: bool = False,
) -> Judge:
    """Return a judge that checks whether every action can happen in its turn, and with `crashes`,
    whether only this server crashes. With `has_steps`, it shares the run of judges that read steps.
    """

    def find_fault(played: ScheduleRun) -> str:
        wrongly_crashed = [
            action.node
            for action in played.actions
            if action.kind == "crash" and crashes and action.node != crashes
        ]
        if wrongly_crashed:
            english = f"crashes {wrongly_crashed[0]}, but only {crashes} may crash"
            return choose_translation(
                english, f"让 {wrongly_crashed[0]} 崩溃，除 {crashes} 外不应有别的服务器崩溃"
            )
        count = len(played.actions)
        too_many = choose_translation(
            f"has {count} actions, expected at most {lines_max}",
            f"有 {count} 个动作，最多 {lines_max} 个",
        )
        impossible_action = played.idle.in_()
        return impossible_action or (too_many if count > lines_max else "")

    return Schedule(
        GroupSetup(size, _as_tuple(without)), find_fault, has_steps=has_steps, crashes=crashes
    )


def accepts(
    command: str, *, size: int, without: str | Sequence[str] = (), has_steps: bool = False
) -> Judge:
    """Return a judge that checks whether a leader accepts this command. The command differs for
    each student, so a copied run fails. `has_steps` is as in `acts`.
    """
    table = GroupSetup(size, _as_tuple(without))

    def find_fault(played: ScheduleRun) -> str:
        if played.broken and command not in played.commands:
            # A run stops at a violation, but the command may come after it.
            text = "\n".join(map(str, played.actions))
            unchecked = play(text, table._replace(invariants=()), has_steps=False)
            if isinstance(unchecked, Unreadable):
                return unchecked.reason.in_()
            played = unchecked
        return "" if command in played.commands else _describe_missing_command(command)

    return Schedule(table, find_fault, has_steps=has_steps)


def _describe_missing_command(command: str) -> str:
    english = f"does not send your own command, {command}, to a leader"
    return choose_translation(english, f"没有让任何领导者收到你自己的命令 {command}")


def breaks(invariant: str, *, size: int, without: str | Sequence[str]) -> Judge:
    """Return a judge that checks whether the run breaks this invariant if these rules are
    disabled.
    """
    known_names([invariant])

    def find_fault(played: ScheduleRun) -> str:
        fault = choose_translation(
            f"breaks no invariant, but must break {invariant}",
            f"没有违反任何承诺，应当违反 {invariant}",
        )
        return "" if played.broken == invariant else fault

    return Schedule(GroupSetup(size, _as_tuple(without), (invariant,)), find_fault, has_steps=False)


def diverges(node: str, *, size: int) -> Judge:
    """Return a judge that checks whether this server's log ever has an entry that differs from
    another log's entry at the same index.
    """
    return Schedule(
        GroupSetup(size),
        lambda played: (
            "" if _find_conflict(played.trace, node) is not None else _report_no_conflict(node)
        ),
    )


def heals(node: str, *, size: int) -> Judge:
    """Return a judge that checks whether this server's log diverges, is repaired, and equals all
    other logs at the end.
    """

    def find_fault(played: ScheduleRun) -> str:
        first = _find_conflict(played.trace, node)
        if first is None:
            return _report_no_conflict(node)
        logs = {name: server.log for name, server in played.trace[-1].frame.nodes.items()}  # type: ignore[union-attr]  # frames were kept
        different = [name for name in logs if logs[name] != logs[node]]
        if not different:
            return ""
        english = f"ends with different logs on {node} and {different[0]}, but all logs must match"
        return choose_translation(
            english, f"结束时 {node} 与 {different[0]} 的日志不同，所有日志应当相同"
        )

    return Schedule(GroupSetup(size), find_fault)


def _report_no_conflict(node: str) -> str:
    english = f"never gives {node} an entry that differs from another log's at the same index"
    return choose_translation(english, f"从未让 {node} 持有在同一索引处与别的日志不同的条目")


def _find_conflict(trace: Trace, node: str) -> int | None:
    """Return the first step at which a server's log conflicts with another log, if any."""
    for step in trace:
        nodes = step.frame.nodes if step.frame is not None else {}
        if node not in nodes:
            continue
        term_by_index = {index: term for term, index, *_ in nodes[node].log}
        other_entries = (entry for name in nodes if name != node for entry in nodes[name].log)
        if any(term_by_index.get(index, term) != term for term, index, *_ in other_entries):
            return step.index
    return None


def commits_after_losing(old: str, new: str, *, size: int) -> Judge:
    """Return a judge that checks whether `old` still commits an entry of its own term after `new`
    was elected in a higher one.
    """

    def find_fault(played: ScheduleRun) -> str:
        elected = next(
            (
                step
                for step in played.trace.where("become_leader", actor=new)
                if _is_leader(step, old)
            ),
            None,
        )
        if elected is None:
            english = f"never makes {new} leader while {old} still believes it is the leader"
            return choose_translation(english, f"没有让 {new} 在 {old} 仍自认为领导者时成为领导者")
        before = _commit_index(elected, old)
        later = (step for step in played.trace.steps[elected.index :] if _is_leader(step, old))
        fault = choose_translation(
            f"does not let {old} commit anything after {new} was elected",
            f"{new} 当选之后 {old} 没有再提交任何条目",
        )
        return "" if any(_commit_index(step, old) > before for step in later) else fault

    return Schedule(GroupSetup(size), find_fault)


def deposes(old: str, new: str, *, size: int) -> Judge:
    """Return a judge that checks whether `new` leads a higher term while `old` still leads."""

    def find_fault(played: ScheduleRun) -> str:
        overlap = (step for step in played.trace if _is_leader(step, old) and _is_leader(step, new))
        if any(_server_at(step, old).term < _server_at(step, new).term for step in overlap):
            return ""
        english = f"never lets {new} lead a higher term while {old} still leads"
        return choose_translation(english, f"从未让 {new} 在 {old} 仍是领导者时领导更高的任期")

    return Schedule(GroupSetup(size), find_fault)


def _server_at(step: Step, name: str) -> Any:
    return step.frame.nodes[name] if step.frame is not None else None


def _is_leader(step: Step, name: str) -> bool:
    return bool(_server_at(step, name).role == "leader" and _server_at(step, name).status == "up")


def _commit_index(step: Step, name: str) -> int:
    return int(_server_at(step, name).commit_index)


def _as_tuple(rules: str | Sequence[str]) -> tuple[str, ...]:
    return (rules,) if isinstance(rules, str) else tuple(rules)


# -- election timeouts -----------------------------------------------------------------------------


class Timers(Judge):
    """Runs a group with these election timeouts six times, and checks the elections."""

    draws_right_answers = False

    def __init__(
        self, size: int, delay_ms: tuple[float, float], question: Callable[[list[Elections]], str]
    ) -> None:
        self.size = size
        self.delay_ms = delay_ms
        self.question = question

    def fault(self, value: Any) -> str:
        """Simulate, then check the property."""
        max_ms = _timeout_ms_max(self.delay_ms)
        if not are_timeouts(value, max_ms):
            valid_range = (
                f"whole milliseconds from {TIMEOUT_MS_MIN} to {max_ms}, the longest at most"
                f" {RATIO_MAX} times the shortest"
            )
            chinese = (
                f"应为 [最短, 最长]，{TIMEOUT_MS_MIN} 到 {max_ms} 的整毫秒，"
                f"最长不超过最短的 {RATIO_MAX} 倍"
            )
            return choose_translation(
                f"is {shown(value)}, expected [shortest, longest] in {valid_range}",
                f"是 {shown(value)}，{chinese}",
            )
        runs = list(elections(self.size, self.delay_ms, (value[0], value[1])))
        fault = self.question(runs)
        return fault + self._suggest_change(runs, shortest_ms=value[0]).in_() if fault else ""

    def _suggest_change(self, runs: list[Elections], *, shortest_ms: int) -> Words:
        """Say what to change: recovery is slow with both too short and too long timeouts."""
        max_delay_ms = self.delay_ms[1]
        if shortest_ms < ELECTION_DELAYS * max_delay_ms:
            return Words(
                "; the timeouts are too short: they expire before an election can finish",
                "；超时太短，选举还没完成就又超时了",
            )
        # The check counts good runs, so it judges a single run as six equal ones.
        failed = [run for run in runs if self.question([run] * RUNS)]
        wastes_no_term = all(run.terms == run.leaders for run in failed)
        if wastes_no_term or shortest_ms > MAX_TIMEOUT_DELAYS * max_delay_ms:
            return Words("; the timeouts are too long", "；超时太长")
        return Words(
            "; servers time out together and split the vote, so widen the range",
            "；多台服务器同时超时，选票被瓜分，请加大范围",
        )

    def picture(self, value: Any) -> str:
        """Return the first run that fails the check as a film, or else the first run."""
        if not are_timeouts(value, _timeout_ms_max(self.delay_ms)):
            return ""
        timeouts_ms = value[0], value[1]
        runs = zip(RUN_SEEDS, elections(self.size, self.delay_ms, timeouts_ms), strict=True)
        failed = [seed for seed, run in runs if self.question([run] * RUNS)]
        seeds = failed if self.fault(value) else RUN_SEEDS
        return _render_election_film(self.size, self.delay_ms, timeouts_ms, seeds[0])


TIMEOUT_MS_MIN = 10
TIMEOUT_MS_MAX = 20_000
RATIO_MAX = 20
ELECTION_DELAYS = 3
"""An election takes three messages: the request, the vote, and the first heartbeat."""
MAX_TIMEOUT_DELAYS = 15
"""A shortest timeout of more message delays than this is too long, whatever else goes wrong."""
RUNS = len(RUN_SEEDS)


def _timeout_ms_max(delay_ms: tuple[float, float]) -> int:
    """Return the longest timeout that is allowed, which grows with the delay on slow networks."""
    return round(TIMEOUT_MS_MAX * max(tick_length(delay_ms), 1))


@cache_simulation(str)
def _render_election_film(
    size: int, delay_ms: tuple[float, float], timeouts_ms: tuple[int, int], seed: int
) -> str:
    """Open a run where its first wasted term ends, or else at the last election."""
    run = first_run(size, delay_ms, timeouts_ms, seed)
    elected = run.where("become_leader")
    # A candidacy is a retry if nobody won the term before it. Term 0 has no election to lose.
    won_terms = {0, *(step.detail.term for step in elected)}
    retries = (
        step for step in run.where("become_candidate") if step.detail.term - 1 not in won_terms
    )
    return film(run, next(retries, elected[-1] if elected else run[-1]).time_us)


def are_timeouts(value: Any, most_ms: int = TIMEOUT_MS_MAX) -> bool:
    """Return True if a group can run with this pair of timeouts.

    >>> [are_timeouts(value) for value in ([150, 300], [300, 150], [True, 300], "150")]
    [True, False, False, False]
    """
    if type(value) is not list or len(value) != 2 or not all(type(item) is int for item in value):
        return False
    low = int(value[0])
    high = int(value[1])
    return TIMEOUT_MS_MIN <= low < high <= min(most_ms, RATIO_MAX * low)


def one_leader_per_term(*, size: int, delay_ms: tuple[float, float], runs_min: int = 5) -> Judge:
    """Return a judge that checks whether every term with a candidate has exactly one leader, in at
    least this many of six runs. This excludes split votes and premature timeouts.
    """

    def find_fault(runs: list[Elections]) -> str:
        good = sum(run.terms == run.leaders > 0 for run in runs)
        if good >= runs_min:
            return ""
        wasted = len(runs) - good
        allowed = len(runs) - runs_min
        english = (
            f"wastes a term in {wasted} of {plural(len(runs), 'run')}, expected at most {allowed}"
        )
        return choose_translation(
            english, f"{len(runs)} 次运行中有 {wasted} 次浪费了任期，最多 {allowed} 次"
        )

    return Timers(size, delay_ms, find_fault)


def recovers(
    *, size: int, delay_ms: tuple[float, float], within_ms: float, runs_min: int = 5
) -> Judge:
    """Return a judge that checks whether the next leader is elected within this time after a crash,
    in at least this many of six runs.
    """

    def find_fault(runs: list[Elections]) -> str:
        good = sum(run.recovery_ms is not None and run.recovery_ms <= within_ms for run in runs)
        if good >= runs_min:
            return ""
        slow = len(runs) - good
        english = f"takes longer than {within_ms:g} ms in {slow} of {plural(len(runs), 'run')}"
        return choose_translation(
            english, f"{len(runs)} 次运行中有 {slow} 次超过 {within_ms:g} 毫秒"
        )

    return Timers(size, delay_ms, find_fault)
