"""The grades and the settings of a class, as commands and programs read them."""

import os
from collections.abc import Iterator
from contextlib import suppress
from itertools import pairwise
from pathlib import Path
from typing import Any

from k8sedu.homework.marking.results import (
    NO_DEADLINE,
    Result,
    ResultError,
)
from k8sedu.homework.record import migration
from k8sedu.homework.record.attempts import list_refused_files
from k8sedu.homework.record.facts import Facts, Total, Verdict
from k8sedu.homework.record.folder import ResultsFolder
from k8sedu.homework.record.grades import Grade, derive_grade, derive_grades
from k8sedu.homework.record.late_rules import DATE_OPTIONS
from k8sedu.homework.submissions.students import Student, check_student_id, place_name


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
            return migration.read_student_file(self._locate_older_file(student))[1:]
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

    def _locate_older_file(self, student: str) -> Path:
        """Return the file with a student's results in a folder of format 1 or 2."""
        by_id = self.folder / f"{check_student_id(student)}.json"
        if os.path.isfile(by_id):  # noqa: PTH113  # a Path raises where Windows refuses the name
            return by_id
        return self.folder / f"{place_name(student)}.json"
