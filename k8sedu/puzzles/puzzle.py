"""A puzzle: a start, a goal, and the trials that a student's design has to pass.

A student's lines are of two sorts. Those that the puzzle lists in `design` are repeated in every
trial. All others, such as a crash or other customers, are *experiments*, which no trial repeats. So
an experiment neither takes a success back nor brings one about.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from functools import partial
from operator import attrgetter
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any, cast

from k8sedu.language import COMMA, Words, as_bilingual, say
from k8sedu.puzzles.designs import (
    Design,
    build_design,
    can_begin_kind,
    check_beginning,
    is_among,
    list_added_lines,
    postpone,
    split_answer,
)
from k8sedu.puzzles.measures import Cost, ForbiddenLineError, Goal, Period, PuzzleError
from k8sedu.puzzles.trials import SECOND_US, Trial, TrialResult, list_goals
from k8sedu.puzzles.verdicts import PuzzleVerdict
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.grammar import split_time
from k8sedu.trace import Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.moments import end_of, read_time_us
from k8sedu.trace.verbs import verbs_of

if TYPE_CHECKING:
    from k8sedu.trace.scalars import Duration

LINE_GAP_US = SECOND_US
"""The time between two lines of a design, so that each one finds the effect of the previous one."""


@dataclass(frozen=True, repr=False, eq=False)
class Puzzle:
    """A goal for a student, with the trials that decide whether a design reaches it.

    Args:
        title: the goal in a few words.
        start: a run of a model that has a lab. The student continues it.
        goal: a measure with a limit, such as `lost_customers().at_most(0)`.
        trials: what the design has to withstand.
        design: the lines that count as the design, by their first words: `["scale", "set env"]`.
        experiments: the other lines that the student may use; by default, all.
        rules: further goals, which hold in every trial, and have no meter.
        cost: a measure with a par, such as `pods().par(4)`. Its highest value in a trial counts.
        settle: the time between the design's last line and the beginning of a trial.
        is_timed: whether the design's lines keep their times. Every trial then begins at 0 s.
            Otherwise, they run in their order at the end of `start`, one second apart.
        controls: the ids of the lab's controls to offer; by default, its first three.
        hints: each one gives away more than the previous one.
        view: which lab, as in `Trace.lab`.
    """

    title: str | Words
    _: KW_ONLY
    start: Trace
    goal: Goal
    trials: Sequence[Trial]
    design: Sequence[str]
    experiments: Sequence[str] | None = None
    rules: Sequence[Goal] = ()
    cost: Cost | None = None
    settle: "Duration" = "10s"
    is_timed: bool = False
    controls: Sequence[str] | None = None
    hints: Sequence[str | Words] = ()
    view: str | None = None

    def __post_init__(self) -> None:
        if not verbs_of(getattr(self.start, "system", "")).vary:
            raise PuzzleError(
                f"start is {short(self.start)}, expected a run of kube, service, scheduler, borg,"
                " raft or etcd, such as the result of kube.simulate"
            )
        list_goals("goal", [self.goal])
        object.__setattr__(self, "rules", list_goals("rules", self.rules))
        for name in ("trials", "design", "experiments", "controls", "hints"):
            object.__setattr__(self, name, _as_tuple(getattr(self, name)))
        if not self.trials or not all(isinstance(trial, Trial) for trial in self.trials):
            raise PuzzleError(f"trials is {short(self.trials)}, expected a list of Trial values")
        if not self.design:
            raise PuzzleError("design is empty, expected a list such as ['scale']")
        for beginning in (*self.design, *(self.experiments or ())):
            check_beginning(beginning, self.start.system)
        if not isinstance(self.cost, Cost | None):
            raise PuzzleError(
                f"cost is a {type(self.cost).__name__}, expected one such as pods().par(4)"
            )
        read_time_us("settle", self.settle)
        for trial in self.trials:
            if not callable(trial.script):
                read_faults(trial.script, self.start.system)

    def __repr__(self) -> str:
        return f"Puzzle({as_bilingual(self.title).in_()!r})"

    def lab(self, **options: Any) -> Any:
        """Open the puzzle in a lab. `options` are those of `Trace.lab`.

        The lab's `design` is the student's answer, and its `verdict` the result of their test.
        """
        return resolve_name("k8sedu.stage.widgets.puzzle_lab:open_puzzle")(self, **options)

    # -- the answer --------------------------------------------------------------------------------

    def is_design_line(self, line: Fault) -> bool:
        """Return whether the trials repeat a line."""
        return is_among(line, self.design, self.start.system)

    def allows_kind(self, kind: str) -> bool:
        """Return whether the student may use any line of a kind."""
        allowed = (*self.design, *(self.experiments or ()))
        system = self.start.system
        return self.experiments is None or any(
            can_begin_kind(beginning, kind, system) for beginning in allowed
        )

    def list_experiments(self, run: Trace) -> list[str]:
        """Return the lines that a run has added to `start`, and that no trial repeats."""
        lines = (
            line for line in list_added_lines(self.start, run) if not self.is_design_line(line)
        )
        return [split_time(line.format(run.system))[1] for line in lines]

    def check_lines(self, lines: Iterable[Fault]) -> None:
        """Raise a PuzzleError unless the student may use these lines."""
        if self.experiments is None:
            return
        allowed = (*self.design, *self.experiments)
        if not all(is_among(line, allowed, self.start.system) for line in lines):
            forms = "This puzzle allows only these lines: {x}.", "这道谜题只允许这些命令：{x}。"
            raise ForbiddenLineError(say(*forms, x=COMMA.in_().join(allowed)).in_())

    def read_design(
        self, answer: Design | Trace | OneOrMoreFaults = "", files: Mapping[str, str] | None = None
    ) -> Design:
        """Return the design in an answer, without the experiments. The arguments are as in `judge`.

        Raises:
            K8sEduError: a line is not valid, or not allowed in this puzzle.
        """
        system = self.start.system
        if isinstance(answer, Trace):
            lines = list_added_lines(self.start, answer)
            own_files = answer.parameters.get("files", {})
        else:
            is_text = isinstance(answer, Design | str)
            script, own_files = split_answer(str(answer)) if is_text else (answer, {})
            lines = read_faults(cast("OneOrMoreFaults", script), system)
        self.check_lines(lines)
        design_lines = sorted(filter(self.is_design_line, lines), key=attrgetter("at_us"))
        all_files = {**own_files, **(files or {})}
        for name, text in self.start.parameters.get("files", {}).items():
            if all_files.pop(name, text).rstrip() != text.rstrip():
                raise PuzzleError(
                    f"the manifest {name} belongs to the puzzle; give your version another name"
                )
        return build_design(design_lines, all_files, system, is_timed=self.is_timed)

    # -- judging -----------------------------------------------------------------------------------

    def judge(
        self,
        answer: Design | Trace | OneOrMoreFaults = "",
        files: Mapping[str, str] | None = None,
        *,
        seed: int | None = None,
    ) -> PuzzleVerdict:
        """Run the trials on a design until one fails.

        Args:
            answer: a script, a `Design` or its text, or a run that continues `start`.
            files: the manifests that the script applies, by name.
            seed: replaces the seed of every trial.

        Raises:
            K8sEduError: a line is not valid, or not allowed in this puzzle.
        """
        design = self.read_design(answer, files)
        results = []
        for trial in self.trials:
            results.append(self.run_trial(trial, design, seed=seed))
            if not results[-1].is_passed:
                break
        return PuzzleVerdict(design, tuple(results), self.cost)

    def judge_seeds(
        self,
        answer: Design | Trace | OneOrMoreFaults = "",
        files: Mapping[str, str] | None = None,
        *,
        seeds: Iterable[int] = range(1, 101),
        **options: Any,
    ) -> Any:
        """Judge an answer with other seeds, to see whether the goal has a margin.

        Return a DataFrame with the columns `seed`, `is_solved`, `meets_par`, `cost`, and the
        goal's value in each trial that has run. `options` are `executor`, `workers` and `progress`
        of `k8sedu.sweep`.
        """
        judge_seed = partial(self._tabulate_seed, self.read_design(answer, files))
        return resolve_name("k8sedu.stage.sweeps:sweep")(judge_seed, seed=list(seeds), **options)

    def _tabulate_seed(self, design: Design, seed: int) -> dict[str, object]:
        verdict = self.judge(design, seed=seed)
        values = {as_bilingual(result.trial.name).en: result.value for result in verdict.results}
        outcome = {"is_solved": verdict.is_solved, "meets_par": verdict.meets_par}
        return {**outcome, "cost": verdict.cost, **values}

    def run_trial(self, trial: Trial, design: Design, *, seed: int | None = None) -> TrialResult:
        """Run one trial on a design from `read_design`."""
        system = self.start.system
        seed = next(value for value in (seed, trial.seed, self.start.seed) if value is not None)
        simulate = partial(
            resolve_name(verbs_of(system).vary), self.start, seed=seed, files=design.files
        )
        lines, begin_us = self.schedule_design(design)
        script = trial.script
        if callable(script):
            script = script(
                simulate(lines, duration_us=begin_us or end_of(self.start), frames=True)
            )
        lines += [postpone(line, begin_us) for line in read_faults(script, system)]
        end_us = begin_us + trial.duration_us
        goals = (*(cast("Sequence[Goal]", trial.goal) or [self.goal]), *self.rules)
        needs_frames = any(item.measure.needs_frames for item in (*goals, self.cost) if item)
        run = simulate(lines, duration_us=end_us, frames=needs_frames)
        record_frames = partial(simulate, lines, duration_us=end_us, frames=True)
        period = Period(run, begin_us, end_us)
        return TrialResult.measure(trial, period, goals, self.cost, record_frames)

    def schedule_design(self, design: Design) -> tuple[list[Fault], int]:
        """Return a design's lines at their times in a trial, and when that trial begins."""
        if self.is_timed:
            return list(read_faults(design.lines, self.start.system)), 0
        first_us = end_of(self.start) + -end_of(self.start) % SECOND_US
        lines = read_faults(design.lines, self.start.system, start_us=first_us, gap_us=LINE_GAP_US)
        last_us = max((line.at_us for line in lines), default=first_us)
        return list(lines), last_us + read_time_us("settle", self.settle)


def _as_tuple(items: Any) -> Any:
    """Return a list as a tuple, and a single item as a tuple of one. None stays None."""
    if items is None:
        return None
    is_single = isinstance(items, str | Words) or not isinstance(items, Iterable)
    return (items,) if is_single else tuple(items)
