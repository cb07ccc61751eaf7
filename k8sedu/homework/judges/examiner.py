"""Compare a student's function with a model on generated inputs, and report the smallest input on
which the two differ.

>>> from k8sedu.homework import check, earned
>>> def some_terms(random):
...     return ([random.randint(1, 3) for _ in range(6)],)
>>> exam = Exam(lambda terms: max(terms, default=0), {"all": Rule("the highest term", some_terms)})
>>> def highest(terms):
...     return max(terms)
>>> check(exam.checks(), lambda: highest)
>>> earned("q1", 2).report
q1: 0 of 1 check passes
  ✗ the highest term: for terms = [], raised ValueError: max() ...

The inputs do not depend on a student's seed, so the same answer gets the same verdict for everyone,
and the model runs once for a whole class, unless it depends on `given`.

The sandbox gets all inputs at once and must not learn which results are wrong. So inputs are shrunk
in advance: each one is reduced step by step, every step is an input, too, and the smallest ones
come first.

A *stream* names one independent series of random inputs: "visible" for the checks in the notebook,
"mixed" for the hidden check of all rules, and "again" for the hidden check of each rule.
"""

import inspect
import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from random import Random
from typing import Any, NamedTuple, Self

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.blame import Result, Results
from k8sedu.homework.assignment.check_data import Data, Table
from k8sedu.homework.assignment.checking import Criterion, Text, localize_label
from k8sedu.homework.assignment.constant_answers import as_text
from k8sedu.homework.assignment.judging import (
    AnyOrder,
    Equals,
    Judge,
    JudgeError,
    choose_translation,
    judge_of,
)
from k8sedu.homework.assignment.sent_values import Batch
from k8sedu.homework.assignment.stills import as_html
from k8sedu.homework.sandbox.inside.batches import ERROR

type Arguments = tuple[Any, ...]

ATTEMPTS_PER_INPUT = 200
INLINE_MAX = 60
"""Arguments with more characters than this go into a table instead of the sentence."""
REPEATED_INPUTS = 6
"""The number of hidden inputs for each rule."""
UNSEEN = ("all rules, on other inputs", "全部规则，换一批输入")


def remove_one_item(*arguments: Any) -> Iterator[Arguments]:
    """Yield the arguments with one item removed from one of the lists among them.

    >>> list(remove_one_item([1, 2], 7))
    [([2], 7), ([1], 7)]
    """
    for position, items in enumerate(arguments):
        if not isinstance(items, list):
            continue
        for index in range(len(items)):
            shorter = items[:index] + items[index + 1 :]
            yield (*arguments[:position], shorter, *arguments[position + 1 :])


class Rule(NamedTuple):
    """One rule of a question, which earns its own share of the points."""

    label: Text
    generate: Callable[[Random], Arguments]
    """Returns the arguments of one call. They should need as few other rules as possible."""
    hint: Text = ""
    weight: float = 1
    applies: Callable[..., bool] = lambda *_: True
    """Returns whether arguments belong to this rule. Shrinking never leaves them."""
    exercises: Callable[..., object] | None = None
    """Returns whether any arguments need this rule, even those of another one. A mistake in this
    rule then costs no other rule's points. By default, all arguments need it.
    """
    explains: Callable[..., object] | None = None
    """Takes a student's wrong value and then the arguments, and returns whether the hint describes
    this mistake. By default, that is estimated from the inputs that the function gets right.
    """


class Case(NamedTuple):
    """The arguments of one call, and what the model returns for them."""

    arguments: Arguments
    expected: Any


@dataclass(frozen=True)
class Exam:
    """A question whose function a model computes. Create it once, because it caches its inputs.

    Args:
        model: takes the arguments of the student's function, and returns the right value or a judge
            of it. It must not change them. If it raises a `K8sEduError`, the input is not used.
        rules: name → rule.
        draw: takes the student's value and then the arguments, and returns HTML or anything that
            `picture` accepts.
        shrink: takes arguments, and yields slightly smaller ones.
        count: the number of inputs to generate for each rule, before they are shrunk.
        present: converts arguments to the form that the student's function gets, if that differs.
    """

    model: Callable[..., Any]
    rules: Mapping[str, Rule]
    draw: Callable[..., Any] | None = None
    shrink: Callable[..., Iterator[Arguments]] = remove_one_item
    count: int = 16
    present: Callable[..., Arguments] = lambda *arguments: arguments
    _examiners: dict[str, Examiner] = field(default_factory=dict, init=False, repr=False)
    _cases: dict[str, Case | None] = field(default_factory=dict, init=False, repr=False)
    _exercised: dict[str, frozenset[str]] = field(default_factory=dict, init=False, repr=False)

    @property
    def revised(self) -> Self:
        """The exam itself. The test cells of the course's notebooks use this name, and a class is
        graded with the cells that it was given.
        """
        return self

    def checks(self, *names: str) -> list[Criterion]:
        """Return a check for each of these rules, by default for all of them.

        Raises:
            JudgeError: there is no such rule, or it has no valid input.
        """
        criteria = []
        for name in names or self.rules:
            if name not in self.rules:
                raise JudgeError(f"there is no rule {name!r}, expected {', '.join(self.rules)}")
            rule = self.rules[name]
            examiner = self._build_examiner(name, self._generate_and_shrink(name))
            criteria.append(Criterion(rule.label, examiner, rule.hint, rule.weight))
        return criteria

    def hidden_checks(self, weight: float = 1) -> list[Criterion]:
        """Return checks with other inputs: one for all rules together, and one without weight for
        each rule. Those tell a partly right function from a table of the visible inputs, which
        earns nothing (`k8sedu.homework.assignment.constant_answers`).
        """
        mixed = (
            case for name in self.rules for case in self._generate_cases(name, "mixed", self.count)
        )
        criteria = [Criterion(UNSEEN, self._build_examiner("", mixed, "mixed"), weight=weight)]
        for name, rule in self.rules.items():
            english, chinese = (rule.label,) * 2 if isinstance(rule.label, str) else rule.label
            label = (f"{english} (other inputs)", f"{chinese}（换一批输入）")
            cases = self._generate_cases(name, "again", REPEATED_INPUTS)
            criteria.append(Criterion(label, self._build_examiner(name, cases, "again"), weight=0))
        return criteria

    def exercised_by(self, arguments: Arguments) -> frozenset[str]:
        """Return the rules that these arguments need."""
        key = repr(arguments)
        if key not in self._exercised:
            self._exercised[key] = frozenset(
                name
                for name, rule in self.rules.items()
                if rule.exercises is None or rule.exercises(*arguments)
            )
        return self._exercised[key]

    def _build_examiner(
        self, rule: str, cases: Iterator[Case], stream: str = "visible"
    ) -> Examiner:
        """Return the cached judge; `cases` is consumed only the first time. The inputs that need
        the fewest rules come first, and among them the smallest.
        """
        key = f"{rule} {stream}"
        if key not in self._examiners:
            unique = {repr(case.arguments): case for case in cases}
            needs = {text: self.exercised_by(case.arguments) for text, case in unique.items()}
            order = sorted(unique, key=lambda text: (len(needs[text]), len(text), text))
            self._examiners[key] = Examiner(self, [unique[text] for text in order], rule, stream)
        return self._examiners[key]

    def _generate_cases(self, name: str, stream: str, count: int) -> Iterator[Case]:
        random = Random(f"{name} {stream}")
        rule = self.rules[name]
        for _ in range(count):
            attempts = (
                self._evaluate_case(rule, rule.generate(random)) for _ in range(ATTEMPTS_PER_INPUT)
            )
            case = next(filter(None, attempts), None)
            if case is None:
                raise JudgeError(
                    f"the rule {name!r} generated {ATTEMPTS_PER_INPUT} unusable inputs in a row,"
                    " expected inputs that it applies to and that the model accepts"
                )
            yield case

    def _generate_and_shrink(self, name: str) -> Iterator[Case]:
        """Yield each generated input, followed by ever smaller versions of it."""
        random = Random(name)
        rule = self.rules[name]
        for largest in self._generate_cases(name, "visible", self.count):
            case: Case | None = largest
            while case is not None:
                yield case
                smaller = list(self.shrink(*case.arguments))
                random.shuffle(smaller)
                case = next(
                    filter(None, (self._evaluate_case(rule, arguments) for arguments in smaller)),
                    None,
                )

    def _evaluate_case(self, rule: Rule, arguments: Arguments) -> Case | None:
        """Ask the model. Return None if the arguments are invalid or belong to another rule."""
        key = repr(arguments)
        try:
            if not rule.applies(*arguments):
                return None
            if key not in self._cases:
                self._cases[key] = Case(arguments, self.model(*arguments))
        except K8sEduError:
            self._cases[key] = None
        except Exception as error:
            raise JudgeError(
                f"the exam raised {type(error).__name__}: {error} for the arguments {key}; if they"
                f" are invalid, exclude them with applies= in the rule {localize_label(rule.label)!r}"
            ) from error
        return self._cases[key]


class Examiner(Judge):
    """Judges the list of values that a function has returned for the inputs of one check."""

    draws_right_answers = False
    hint_needs_value = True

    def __init__(self, exam: Exam, cases: Sequence[Case], rule: str = "", stream: str = "") -> None:
        self.exam = exam
        self.rule = rule
        """The name of the rule, or an empty string if the inputs are those of all rules."""
        self._stream = stream
        self.cases = cases
        self.batch = Batch([exam.present(*case.arguments) for case in cases])
        self._judges = [judge_of(case.expected) for case in cases]
        self._accepted = ""
        """The last right answer as JSON. Most of a class returns the very same values."""

    def fault(self, value: Any) -> str:
        """Describe the first difference from the model."""
        index = self._find_first_difference(value)
        if index is None:
            return ""
        fault = self._fault_at(index, value[index])
        inline = self._inline_arguments(index)
        return choose_translation(
            f"for {inline or 'the input below'}, {fault}",
            f"对于 {inline}，{fault}" if inline else f"对于下面的输入，{fault}",
        )

    def data(self, value: Any) -> tuple[Data, ...]:
        """Return the arguments of the first difference, if the sentence has no room for them."""
        index = self._find_first_difference(value)
        if index is None:
            return ()
        details = () if _read_error(value[index]) else self._judges[index].data(value[index])
        if self._inline_arguments(index):
            return details
        columns = choose_translation("argument", "参数"), choose_translation("value", "值")
        return (Table(columns, self._name_arguments(index)), *details)

    def results(self, value: Any) -> Results | None:
        """Return the result for each input, or None if no single rule has failed.

        If the function has raised an error, `value` ends there, before the last input.
        """
        if not self.rule:
            return None
        results = []
        for index, (case, actual) in enumerate(zip(self.cases, value, strict=False)):
            rules = self.exam.exercised_by(case.arguments)
            answer = None if self._fault_at(index, actual) else as_text(actual)
            results.append(Result(rules, answer, self._is_malformed(index, actual)))
        wrong_indexes = [index for index, result in enumerate(results) if result.answer is None]
        if not wrong_indexes:
            return None
        label = localize_label(self.exam.rules[self.rule].label)
        is_explained = self._is_explained(wrong_indexes[0], value[wrong_indexes[0]])
        other_rules = self.exam.rules.keys() - {self.rule}
        exam_key = (id(self.exam), self._stream)
        return Results(
            exam=exam_key,
            rule=self.rule,
            label=label,
            results=results,
            other_rules=other_rules,
            is_explained=is_explained,
        )

    def excerpt(self, value: Any) -> Any:
        """Return only the first difference: its arguments as text, and the student's value."""
        index = self._find_first_difference(value)
        return [] if index is None else [repr(self.cases[index].arguments), value[index]]

    def picture(self, value: Any) -> str:
        """Draw the difference that `excerpt` has returned."""
        if not value or self.exam.draw is None or _read_error(value[1]):
            return ""
        text, yours = value
        case = next((case for case in self.cases if repr(case.arguments) == text), None)
        return as_html(self.exam.draw(yours, *case.arguments)) if case else ""

    def _find_first_difference(self, values: Any) -> int | None:
        text = json.dumps(values)
        if text == self._accepted:
            return None
        for index in range(len(self.cases)):
            if self._fault_at(index, values[index]):
                return index
        self._accepted = text
        return None

    def _fault_at(self, index: int, value: Any) -> str:
        if error := _read_error(value):
            return choose_translation(f"raised {error}", f"出错：{error}")
        return self._judges[index].fault(value)

    def _is_malformed(self, index: int, value: Any) -> bool:
        """Return True for an error, and for a value that has neither the expected type nor is the
        answer to another input.
        """
        if _read_error(value):
            return True
        judge = self._judges[index]
        if not isinstance(judge, Equals | AnyOrder):
            return False
        types = {type(value), type(judge.expected)}
        if len(types) == 1 or types == {int, float}:
            return False
        # None is also what a function returns if it never reaches its `return`.
        return value is None or json.dumps(value) not in self._expected_texts

    @cached_property
    def _expected_texts(self) -> set[str]:
        return {
            json.dumps(judge.expected)
            for judge in self._judges
            if isinstance(judge, Equals | AnyOrder)
        }

    def _is_explained(self, index: int, value: Any) -> bool | None:
        explains = self.exam.rules[self.rule].explains
        if explains is None or _read_error(value):
            return None
        try:
            return bool(explains(value, *self.cases[index].arguments))
        except Exception:  # the author did not foresee such a value, and that must cost no points
            return False

    def _name_arguments(self, index: int) -> tuple[tuple[str, str], ...]:
        """Pair the arguments with the names of the model's parameters, which students thus see."""
        arguments = self.exam.present(*self.cases[index].arguments)
        call = inspect.signature(self.exam.model).bind(*arguments)
        return tuple((name, repr(value)) for name, value in call.arguments.items())

    def _inline_arguments(self, index: int) -> str:
        text = ", ".join(map(" = ".join, self._name_arguments(index)))
        return text if len(text) <= INLINE_MAX else ""


def _read_error(value: Any) -> str:
    """Return the error that the sandbox has sent in place of a value, or an empty string."""
    return str(value.get(ERROR, "")) if type(value) is dict else ""
