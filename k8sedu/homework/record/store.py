"""The grades and the settings of a class, as commands and programs read them."""

import os
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from itertools import pairwise
from pathlib import Path
from typing import Any

from k8sedu.homework.marking.results import (
    BONUS,
    NO_DEADLINE,
    HandMark,
    OfStudent,
    Result,
    ResultError,
    as_json,
    from_json,
)
from k8sedu.homework.record import decisions, migration, older_results
from k8sedu.homework.record.attempts import list_refused_files
from k8sedu.homework.record.facts import WHOLE_CLASS, Facts, Matter, Total, Verdict
from k8sedu.homework.record.folder import ResultsFolder
from k8sedu.homework.record.grades import Grade, derive_grade, derive_grades, mark_of
from k8sedu.homework.record.late_rules import DATE_OPTIONS
from k8sedu.homework.submissions.students import Student, check_student_id, place_name
from k8sedu.text.control_characters import escape_controls_in_json


def results_folder(output: Path) -> Path:
    """Return the folder with the results of a class, next to its table."""
    return output.with_suffix(".results")


class Store(ResultsFolder):
    """The results of a class. Every result is derived from the facts when it is read."""

    def grades(self) -> list[Grade]:
        """Return the grades of the students in the table.

        Raises:
            ResultError: the folder does not exist, or a file in it is damaged.
        """
        self._expect_folder()
        return derive_grades(self.facts)

    def latest(self) -> list[Result]:
        """Return the results of the students in the table."""
        return [grade.result for grade in self.grades()]

    def readable(self) -> Iterator[Result]:
        """Return the same results as `latest`, and none if the folder does not exist yet."""
        return (grade.result for grade in derive_grades(self.facts))

    def all(self) -> Iterator[Result]:
        """Return the result of every student who was ever graded here, sorted by student."""
        self._expect_folder()
        facts = self.facts
        return (derive_grade(facts, student).result for student in facts.graded_students())

    def _expect_folder(self) -> None:
        if not self.folder.is_dir():
            raise ResultError(
                f"{self.folder} is not a folder, expected the results that grade writes next to its"
                " table"
            )

    def read(self, student: str) -> Result | None:
        """Return the result of a student who has been graded."""
        facts = self.facts
        return derive_grade(facts, student).result if facts.select(Verdict, student) else None

    def list_refused_files(self) -> dict[str, list[str]]:
        """Return student → the digests of the files that the grader has refused."""
        facts = self.facts
        return {student: list_refused_files(facts, student) for student in facts.policy.students}

    def history(self, student: str) -> tuple[Result, ...]:
        """Return the results that a student had after earlier commands, newest first."""
        entries = self.facts.entries
        ends = [fact.number for fact in self.facts.select(Total, student)]
        facts = Facts()
        results = []
        for start, end in pairwise([0, *ends[:-1]]):
            facts.add(*entries[start:end])
            results.append(derive_grade(facts, student).result)
        return (*reversed(results), *self.migrated_history(student))

    def migrated_history(self, student: str) -> list[Result]:
        """Return the older results in the backup that a migrated folder has."""
        with suppress(ResultError):  # no grade depends on the backup
            return migration.read_student_file(self.path(student))[1:]
        return []

    @property
    def assignment(self) -> str:
        """Return the name of the assignment, or an empty string if there are no results."""
        name = self.facts.policy.assignment
        return name or next((result.assignment for result in self.readable()), "")

    @property
    def expected(self) -> tuple[str, ...]:
        """Return the students whom the last run of `grade` set out to grade."""
        return self.facts.policy.students

    def students(self) -> tuple[Student, ...]:
        """Return the students' data from the class list."""
        return self.facts.policy.class_list

    @property
    def groups(self) -> dict[str, tuple[str, ...]]:
        """Return the groups by their names."""
        policy = self.facts.policy
        migrated = policy.options.get("groups", {})
        return {**policy.groups, **{name: tuple(members) for name, members in migrated.items()}}

    @property
    def rule(self) -> dict[str, Any]:
        """Return the options from the last run of `grade`, with the dates of single students."""
        facts = self.facts
        options = dict(facts.policy.options)
        if "due" not in options:
            return options
        for name, matter in DATE_OPTIONS.items():
            options[name] = {
                decision.student: decision.date.iso if decision.date else NO_DEADLINE
                for decision in facts.decisions(matter, *facts.policy.students)
            }
        return options

    @property
    def class_list(self) -> Path | None:
        """Return the copy of the latest class list."""
        names = [name for name in self.list_copies() if name.startswith(migration.CLASS_LIST_STEM)]
        return self.folder / names[-1] if names else None

    def keep_list(self, path: Path) -> None:
        """Store the class list unchanged, because an export fills in the platform's own table."""
        from k8sedu.homework.tables.saved_tables import read_for_copy

        previous = self.class_list
        name = f"{migration.CLASS_LIST_STEM}{path.suffix}"
        self.keep_copy(name, read_for_copy(path), replaces=previous.name if previous else "")

    # -- for programs that were written for k8sedu 0.6.0 or earlier --------------------------------

    def path(self, student: str) -> Path:
        """Return the file in which those releases stored a student's results."""
        legacy_path = self.folder / f"{check_student_id(student)}.json"
        if os.path.isfile(legacy_path):  # noqa: PTH113  # a Path raises where Windows refuses the name
            return legacy_path
        return self.folder / f"{place_name(student)}.json"

    def write(self, result: Result, *, keep: bool = True) -> Result:  # noqa: ARG002  # all is kept
        """Record the facts that lead to this result, and return it as it is derived from them."""
        result = from_json(
            escape_controls_in_json(as_json(result)), check_student_id(result.student)
        )
        with self.transaction() as facts:
            if result != self.read(result.student):
                older_results.record_groups(facts, {}, [result.group])
                older_results.record_result(facts, result)
                older_results.record_penalties(facts, [result])
        return derive_grade(facts, result.student).result

    def write_class(
        self,
        assignment: str,
        results: Iterable[OfStudent],
        listed: Iterable[Student] = (),
        rule: Mapping[str, Any] | None = None,
        groups: Mapping[str, tuple[str, ...]] | None = None,
    ) -> None:
        """Record the graded students, the groups, and the options for the assignment."""
        with self.transaction() as facts:
            students = tuple(result.student for result in results)
            policy = replace(
                facts.policy,
                assignment=assignment,
                students=students,
                class_list=tuple(listed),
                options=dict(rule or {}),
                groups=facts.policy.groups if groups is None else groups,
                at=self.now,
            )
            facts.add(policy)

    @property
    def for_everyone(self) -> dict[str, HandMark]:
        """Return the marks that were set for the whole class, by question or `bonus`."""
        return {
            decision.target or BONUS: mark_of(decision)
            for matter in (Matter.OVERRIDE, Matter.BONUS)
            for decision in self.facts.decisions(matter, WHOLE_CLASS)
        }

    def set_for_everyone(self, name: str, mark: HandMark | None) -> None:
        """Record a mark for the students who submit later, or withdraw it."""
        with self.transaction() as facts:
            results = self.latest()
            decision = migration.describe_class_mark(name, mark or HandMark(0, ""), results)
            earlier = decisions.list_decisions(facts, WHOLE_CLASS, decision.matter, decision.target)
            decisions.withdraw(facts, earlier, decisions.Signature(at=self.now))
            if mark:
                facts.add(decision, at=self.now)
            for result in results:
                older_results.record_marks(facts, result)
