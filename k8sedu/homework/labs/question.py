"""A question whose answer is the script of a lab or the design of a puzzle.

The checks read only the text of the answer, and simulate it themselves. They never read the lab, so
the notebook and the grader agree wherever the notebook is opened.
"""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property, partial
from operator import attrgetter
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.checking import (
    UNANSWERED,
    CheckError,
    Criterion,
    Text,
    localize_label,
)
from k8sedu.homework.assignment.judging import Judge, shown
from k8sedu.homework.assignment.own_judges import TOO_LARGE, JudgedBy
from k8sedu.homework.labs.answer_cells import ANSWER_CELLS
from k8sedu.homework.labs.scripts import Script, ScriptError, drop_trial, read_script
from k8sedu.homework.labs.sizes import (
    COPIED_LINES,
    RunSizeError,
    check_line_count,
    check_text_size,
    lower_limits,
    refuse_large_runs,
)
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.language import COMMA, Words, duration, say
from k8sedu.limits import ANSWER_LINES, MEMORY, LimitError
from k8sedu.puzzles.designs import Design, build_design, check_beginning, is_among
from k8sedu.puzzles.puzzle import Puzzle
from k8sedu.puzzles.verdicts import PuzzleVerdict
from k8sedu.sim.faults import read_faults
from k8sedu.trace import Trace
from k8sedu.trace.moments import end_of, read_time_us, time_in
from k8sedu.trace.verbs import verbs_of

if TYPE_CHECKING:
    from k8sedu.homework.labs.answer_lab import AnswerLab
    from k8sedu.trace.scalars import Duration

TRIALS_WEIGHT = 3
"""The weight of a puzzle's trials; its par has the weight 1."""
AFTER_FAILURE_US = 5_000_000
"""How long the animation of a failed trial continues."""
HEADROOM = 4
"""The run of an answer may be at least this many times as large as the run without any lines."""
SIZE_FACTORS = (1, 4, 16, 64, 1_000)
PICTURE_OPTIONS = ("parts", "hide")
MISSES_GOAL = Words("does not reach this goal", "没有达到这个目标")
TRIALS_FIRST = Words("must pass the trials first", "先要通过各项考验")


class Mistake(NamedTuple):
    """What is wrong with a student's run, and the moment at which the feedback opens that run."""

    text: Text
    at: Any = None
    """A step of the run, or a time such as "1.5s". By default, the end."""


class LabQuestion:
    """A question that students solve in a lab; see `lab=` in the assignment format.

    >>> from k8sedu import raft
    >>> start = raft.simulate("at 0 timeout n1", size=3, duration="50ms")
    >>> question = LabQuestion(start, {"a crash": lambda run: bool(run.where("crash"))}, "1s")
    >>> [question.checks()[0].expected.fault(script) for script in ("crash n1", "pause n1")]
    ['', 'does not reach this goal']

    Args:
        start: the run that students continue, or a `Puzzle`. A puzzle has checks for its trials
            and its par, and brings its own duration, limits and view.
        checks: each label with a function, which gets the student's run, or a puzzle's verdict.
            It returns True or None if that is right; otherwise False, what is wrong as the second
            half of a sentence, or a `Mistake`. For hints and weights, pass a list of `Criterion`
            with the function as `expected`. A judge in that place gets the script as text.
        duration: how long the checked run lasts; by default, as long as `start`.
        lines: the lines that students may use, by their first words; by default, all.
        max_lines: how many lines an answer may have; by default, 200. An `until` can count as
            another line.
        controls: the ids of the lab's controls to offer; by default, all but its settings. For a
            puzzle, which has its own ids, the sliders to build, as in `Puzzle.lab`.
        view: which lab, as in `Trace.lab`. `options` are passed there, too.
    """

    def __init__(
        self,
        start: Trace | Puzzle,
        checks: Mapping[Text, Any] | Sequence[Criterion] = (),
        duration: "Duration | None" = None,
        *,
        lines: Sequence[str] | None = None,
        max_lines: int | None = None,
        controls: Sequence[Any] | None = None,
        view: str | None = None,
        **options: Any,
    ) -> None:
        """Check the arguments. Nothing is simulated until there is an answer."""
        self.puzzle = start if isinstance(start, Puzzle) else None
        self.start = start.start if isinstance(start, Puzzle) else start
        if not verbs_of(getattr(self.start, "system", "")).vary:
            raise CheckError(
                f"start is a {type(start).__name__}, expected a Puzzle, or a run of kube, service,"
                " scheduler, borg, raft or etcd"
            )
        if self.puzzle and (duration, lines, view) != (None,) * 3:
            raise CheckError("set the duration, lines and view of a puzzle in its Puzzle")
        if not (self.puzzle or checks):
            raise CheckError("the question has no checks, expected {label: function of the run}")
        self.end_us = end_of(self.start) if duration is None else read_time_us("duration", duration)
        self._allowed = [lines] if isinstance(lines, str) else lines
        for beginning in self._allowed or ():
            check_beginning(beginning, self.start.system)
        self._max_lines = ANSWER_LINES.most if max_lines is None else max_lines
        self.controls = controls
        self.view = self.puzzle.view if self.puzzle else view
        self.options = options
        is_table = isinstance(checks, Mapping)
        self._criteria = [Criterion(*item) for item in (checks.items() if is_table else checks)]  # type: ignore[union-attr]  # see `is_table`
        self._last_outcome: tuple[Design, Trace | PuzzleVerdict | None] | None = None
        """All checks share one run. Its place has None if it was too large."""
        self._lab: AnswerLab | None = None

    def __repr__(self) -> str:
        return f"LabQuestion({self.puzzle or self.start.system!r})"

    def checks(self) -> list[Criterion]:
        """Return the checks, for `check(question.checks(), lambda: script)`."""
        criteria = list(self._criteria)
        if self.puzzle and self.puzzle.cost:
            criteria.insert(0, Criterion(("the par", "标准成本"), _find_missed_par))
        if self.puzzle:
            label = "the trials", "各项考验"
            criteria.insert(0, Criterion(label, _find_failed_trial, weight=TRIALS_WEIGHT))
        return [item._replace(expected=_LabJudge(self, item.expected)) for item in criteria]

    def lab(self, cell: str, variable: str) -> Any:
        """Open the lab from the answer in a variable. "Use as my answer" writes to this cell."""
        from k8sedu.homework.labs.answer_lab import AnswerLab  # grading needs no widgets

        if self._lab is not None:
            self._lab.retire()
        self._lab = AnswerLab(self, cell, variable)
        return self._lab.widget

    def read_design(self, answer: Any) -> Design:
        """Return the lines and manifests of an answer that count.

        Raises:
            K8sEduError: a line is not valid, or the answer breaks a limit of the question.
        """
        check_text = partial(check_text_size, max_lines=self._max_lines)
        with refuse_large_runs():
            is_read = isinstance(answer, Script)
            script = answer if is_read else read_script(answer, self.start, check_text)
        # One line can stand for many, as `crash n1 n2` does.
        check_line_count(len(script.lines) - COPIED_LINES, self._max_lines)
        system = self.start.system
        if self.puzzle:
            if not is_read:
                script = drop_trial(script, self.puzzle)
            design = self.puzzle.read_design(script.lines, script.files)
        else:
            self._check_lines(script)
            # A student cannot replace a manifest of the start.
            given_files = self.start.parameters.get("files", {})
            files = {name: text for name, text in script.files.items() if name not in given_files}
            lines = sorted(script.lines, key=attrgetter("at_us"))
            design = build_design(lines, files, system, is_timed=True)
        check_line_count(len(design.lines), self._max_lines)
        return design

    def run_within_limits[ResultT](self, simulate: Callable[[], ResultT]) -> ResultT:
        """Call a function that simulates an answer, and return its result.

        Raises:
            RunSizeError: the run exceeds the limits for an answer.
        """
        with refuse_large_runs():
            try:
                with lower_limits(1):
                    return simulate()
            except LimitError:
                if self._size_factor == 1:
                    raise
            with lower_limits(self._size_factor):
                return simulate()

    @cached_property
    def _size_factor(self) -> int:
        """How many times the usual limits an answer gets, because the question itself is large."""
        for factor in SIZE_FACTORS[:-1]:
            with suppress(LimitError), lower_limits(factor / HEADROOM):
                if self.puzzle is None:
                    self._simulate_design(Design())
                else:
                    for trial in self.puzzle.trials:
                        self.puzzle.run_trial(trial, Design())
                return factor
        return SIZE_FACTORS[-1]

    def replay(self, run: Trace, at: Any = None, **options: Any) -> str:
        """Return HTML that plays a run, and opens at a step or a time; by default, at its end.
        `options` are those of `Trace.play`. Use this in the `draw` of a judge.
        """
        from k8sedu.stage.browser.embedding import page_part  # grading draws nothing

        parts = {name: self.options[name] for name in PICTURE_OPTIONS if name in self.options}
        film = run.play(self.view, **(parts | options)).film
        time_us = end_of(run) if at is None else time_in(run, "at", at)
        return page_part(replace(film, start=film.step_at(time_us), lecture=None))

    def _check_lines(self, script: Script) -> None:
        allowed = self._allowed
        if allowed and not all(is_among(line, allowed, self.start.system) for line in script.lines):
            forms = "This question allows only these lines: {x}.", "这道题只允许这些命令：{x}。"
            raise ScriptError(say(*forms, x=COMMA.in_().join(allowed)).in_())

    def _simulate(self, design: Design) -> Trace | PuzzleVerdict:
        if self._last_outcome is None or self._last_outcome[0] != design:
            try:
                outcome = self.run_within_limits(partial(self._simulate_design, design))
            except RunSizeError:
                self._last_outcome = design, None
            else:
                self._last_outcome = design, outcome
        _, last_outcome = self._last_outcome
        if last_outcome is None:
            raise RunSizeError(TOO_LARGE.in_())
        return last_outcome

    def check_run_size(self, design: Design) -> None:
        """Raise a RunSizeError before a lab or an author's judge runs too large a design."""
        try:
            self._simulate(design)
        except RunSizeError:
            raise
        except K8sEduError:
            pass  # the caller finds out what else is wrong

    def _simulate_design(self, design: Design) -> Trace | PuzzleVerdict:
        if self.puzzle:
            return self.puzzle.judge(design)
        lines = read_faults(design.lines, self.start.system)
        run: Trace = resolve_name(verbs_of(self.start.system).vary)(
            self.start,
            [line for line in lines if line.at_us <= self.end_us],
            duration_us=self.end_us,
            seed=self.start.seed,
            files=design.files,
            frames=True,
        )
        return run


class _LabJudge(JudgedBy):
    """Reads an answer, and then applies one of the author's functions or judges."""

    is_final = True
    memory_mib = MEMORY.most  # the question limits its runs by their own size

    def __init__(self, question: LabQuestion, expected: Judge | Callable[[Any], Any]) -> None:
        if not (isinstance(expected, Judge) or callable(expected)):
            raise CheckError(f"a check of a lab has {shown(expected)}, expected a function")
        super().__init__(self._find_fault, self._draw_run)
        self._question = question
        self._expected = expected
        self.time_factor = 3 * (len(question.puzzle.trials) if question.puzzle else 1)

    def _find_fault(self, value: Any) -> str:
        design = self._question.read_design(value)
        if not design.lines:
            return Remark(UNANSWERED.in_(), Kind.UNANSWERED)
        if isinstance(self._expected, Judge):
            self._question.check_run_size(design)
            return self._expected.fault(str(design))
        mistake = self._find_mistake(design)
        return localize_label(mistake.text) + self._describe_late_line(design) if mistake else ""

    def _draw_run(self, value: Any) -> str:
        """Return the student's run at the moment of the mistake."""
        question = self._question
        design = question.read_design(value)
        if not design.lines:
            return ""
        if isinstance(self._expected, Judge):
            question.check_run_size(design)
            return self._expected.picture(str(design))
        outcome = question._simulate(design)
        if isinstance(outcome, Trace):
            mistake = self._find_mistake(design)
            return question.replay(outcome, mistake and mistake.at)
        result = outcome.failed_trial or max(outcome.results, key=lambda trial: trial.cost or 0)
        _, start_us, end_us = result.period
        time_us = result.failure.time_us if result.failure else end_us
        end_us = min(end_us, time_us + AFTER_FAILURE_US)
        return question.replay(result.run, f"{time_us}us", start=start_us / 1000, end=end_us / 1000)

    def remind(self, value: Any) -> str:
        """Say if the answer cell has failed, or the lab has actions that the answer lacks."""
        lab = self._question._lab
        return lab.remind(value) if lab else ""

    def _find_mistake(self, design: Design) -> Mistake | None:
        assert callable(self._expected)
        result = self._expected(self._question._simulate(design))
        if result is None or result is True:
            return None
        if result is False:
            return Mistake(MISSES_GOAL.in_())
        mistake = result if isinstance(result, Mistake) else Mistake(result)
        if isinstance(mistake.text, Words):
            return mistake._replace(text=mistake.text.in_())
        return mistake

    def _describe_late_line(self, design: Design) -> str:
        question = self._question
        lines = () if question.puzzle else read_faults(design.lines, question.start.system)
        late_us = [line.at_us for line in lines if line.at_us > question.end_us]
        if not late_us:
            return ""
        forms = (
            "; your line at {time} never runs, because the checked run ends at {end}",
            "；第 {time}的命令不会执行，因为被检查的运行在第 {end}就结束了",
        )
        return say(*forms, time=duration(min(late_us)), end=duration(question.end_us)).in_()


def _find_failed_trial(verdict: PuzzleVerdict) -> Words | None:
    forms = "does not solve the puzzle. {x}", "没有解开谜题。{x}"
    return None if verdict.is_solved else say(*forms, x=verdict.text)


def _find_missed_par(verdict: PuzzleVerdict) -> Words | None:
    if not verdict.is_solved:
        return TRIALS_FIRST
    forms = "costs too much. {x}", "成本太高。{x}"
    return None if verdict.meets_par else say(*forms, x=verdict.text)


ANSWER_CELLS.follow()
