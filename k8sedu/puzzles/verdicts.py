"""The verdict on a design. Its praise and its advice report what the trials have measured."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from k8sedu.language import Words, as_bilingual, say, sentences
from k8sedu.puzzles.measures import Cost, Goal
from k8sedu.sim.grammar import write_line
from k8sedu.sim.outcomes import describe_reason
from k8sedu.trace import Trace
from k8sedu.trace.script import REFUSED

if TYPE_CHECKING:
    from k8sedu.puzzles.designs import Design
    from k8sedu.puzzles.trials import Failure, TrialResult

SOLVED = Words("Solved", "已完成")
NOT_YET = Words("Not yet", "还没完成")
FAILURE = (
    "Your design fails the trial “{trial}” ({total}; the goal is {limit}).",
    "你的设计没有通过考验“{trial}”（{total}，目标是{limit}）。",
)
FAILURE_BESIDE_PICTURE = (
    "Your design fails the trial “{trial}” (at its end, {total}; the goal is {limit}).",
    "你的设计没有通过考验“{trial}”（考验结束时，{total}，目标是{limit}）。",
)
"""The picture stops where the goal is first missed, so its meter can show less than the total."""


@dataclass(frozen=True, repr=False)
class PuzzleVerdict:
    """The result of `Puzzle.judge`. It is true if the design passes all trials."""

    design: "Design"
    results: "tuple[TrialResult, ...]"
    """The trials in their order, up to the first one that fails."""
    priced_by: Cost | None

    @property
    def is_solved(self) -> bool:
        """Whether the design passes all trials, whatever it costs."""
        return self.failed_trial is None

    @property
    def failed_trial(self) -> TrialResult | None:
        """The trial that fails, if any."""
        return next((result for result in self.results if not result.is_passed), None)

    @property
    def cost(self) -> float | None:
        """The highest cost in any of the trials that have run."""
        costs = (result.cost for result in self.results if result.cost is not None)
        return max(costs, default=None)

    @property
    def meets_par(self) -> bool:
        """Whether the puzzle is solved, and the design costs no more than the par."""
        if self.priced_by is None or self.cost is None:
            return self.is_solved
        return self.is_solved and self.cost <= self.priced_by.par

    @property
    def text(self) -> Words:
        """The praise, or the advice: the failed trial, its value and goal, and one reason."""
        return self.describe()

    def describe(self, *, has_picture: bool = False) -> Words:
        """Return `text`. Beside a lab's picture, the advice says when its value is from."""
        failed = self.failed_trial
        if failed is None or failed.failure is None:
            return sentences(*self._list_praise())
        advice = [
            _describe_failure(failed, failed.failure, has_picture=has_picture),
            _choose_reason(failed, failed.failure),
            # A refused line may be a typo that a later one has made up for, so it is no reason.
            _describe_refusal(self.design, failed.period.run),
        ]
        return sentences(*(sentence for sentence in advice if sentence.en))

    def __bool__(self) -> bool:
        return self.is_solved

    def __repr__(self) -> str:
        word = SOLVED if self.is_solved else NOT_YET
        return say("{word}. {text}", "{word}。{text}", word=word, text=self.text).in_()

    def _list_praise(self) -> list[Words]:
        praise = [_describe_success(self.results)]
        if self.priced_by is not None and self.cost is not None:
            praise.append(_describe_cost(self.priced_by, self.cost))
        return praise


def _describe_success(results: Sequence[TrialResult]) -> Words:
    goal = results[0].readings[0][0]
    measured = [result for result in results if result.readings[0][0] == goal]
    choose_worst = max if goal.is_upper else min
    worst = choose_worst(measured, key=lambda result: result.value or 0)
    if len(results) == 1:
        forms = "Your design passes the trial ({x}).", "你的设计通过了考验（{x}）。"
    elif len(measured) == len(results):
        forms = (
            "Your design passes {all} trials ({x} at worst).",
            "你的设计通过了全部 {n} 项考验（最差的一项中，{x}）。",
        )
    else:  # a trial with another goal may have a worse value
        forms = (
            "Your design passes {all} trials ({x} in “{trial}”).",
            "你的设计通过了全部 {n} 项考验（在“{trial}”中，{x}）。",
        )
    all_trials = "both" if len(results) == 2 else f"all {len(results)}"
    value = _describe_value(goal, worst.value)
    return say(*forms, n=len(results), all=all_trials, x=value, trial=worst.trial.name)


def _describe_refusal(design: Design, run: Trace) -> Words:
    """Return why the first of a design's lines was refused in a trial, if any was."""
    for line in run.script:
        spellings = line.text, write_line(line.time_us, line.text)
        if line.outcome == REFUSED and any(text in design.lines for text in spellings):
            forms = "Your line “{line}” was refused: {why}", "你的命令“{line}”被拒绝了：{why}"
            return say(*forms, line=line.text, why=describe_reason(run.system, line))
    return Words("", "")


def _describe_value(goal: Goal, value: float | None) -> Words:
    return say("{name}: {x}", "{name}：{x}", name=goal.measure.name, x=goal.format(value))


def _describe_cost(cost: Cost, value: float) -> Words:
    if value > cost.par:
        forms = (
            "It misses the par of {par} ({name}: {x}), so look for a cheaper one.",
            "但它超出了标准成本 {par}（{name}：{x}），再找找更省的办法吧。",
        )
    elif value == cost.par:
        forms = "It meets the par ({name}: {x}).", "它正好达到标准成本（{name}：{x}）。"
    else:
        forms = (
            "It beats the par of {par} ({name}: {x}).",
            "它低于标准成本 {par}（{name}：{x}）。",
        )
    return say(*forms, name=cost.measure.name, x=cost.format(value), par=cost.format(cost.par))


def _describe_failure(result: TrialResult, failure: Failure, *, has_picture: bool) -> Words:
    is_picture_earlier = has_picture and not failure.is_final
    return say(
        *(FAILURE_BESIDE_PICTURE if is_picture_earlier else FAILURE),
        trial=result.trial.name,
        total=_describe_value(failure.goal, failure.reading.value),
        limit=failure.goal.describe_limit(),
    )


def _choose_reason(result: TrialResult, failure: Failure) -> Words:
    """Return the cause that the run has recorded, or else what the measure knows."""
    detail = as_bilingual(failure.reading.detail)
    if result.explanation is None or result.explanation.main_cause is None:
        return detail
    cause: Words = result.explanation.summarize()
    # A rule has no meter, so only its detail says what it has demanded.
    is_rule = failure.goal != result.readings[0][0]
    return sentences(detail, cause) if is_rule and detail.en else cause
