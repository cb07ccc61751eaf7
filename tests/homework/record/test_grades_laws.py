"""Four laws over random sequences of commands, against a twin that keeps only the latest facts.

1. Any history gives the same grades as one fresh grading of the same facts.
2. No decision disappears unless a command names it.
3. A grade is unsettled, and not exported, if a question was not checked, or if the answer or the
   test behind a personal decision has changed.
4. A file that the grader refuses changes no points. If it is the latest, the grade is unsettled.
"""

import os
import shutil
import sys
from itertools import product
from pathlib import Path
from tempfile import mkdtemp
from typing import NamedTuple

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)

from k8sedu.homework.record.facts import Decision
from k8sedu.homework.record.store import Store
from tests.homework.record import course
from tests.homework.record.course import ONLY_ODD, RIGHT, call, grade, set_points

STUDENTS = ("s1", "s2", "s3")
SENDERS = (*STUDENTS, "red", "blue")


class _Work(NamedTuple):
    day: int
    q1: str
    why: str
    sender: str = ""

    @property
    def time(self):
        return f"2026-11-0{self.day} 1{SENDERS.index(self.sender)}:00 UTC"


class _Given(NamedTuple):
    """Points that a grader has given, and what the grader saw."""

    points: int
    answer: str
    is_lenient: bool


students = st.sampled_from(STUDENTS)
anyone = st.sampled_from([*STUDENTS, "everyone"])
works = st.builds(
    _Work,
    st.integers(1, 6),
    st.sampled_from([ONLY_ODD, RIGHT]),
    st.sampled_from(["One.", "Two."]),
    st.just(""),
)
groupings = st.sampled_from(["red", "blue", ""]).flatmap(
    lambda third: st.permutations(["red", "blue", third])
)


class _Term(RuleBasedStateMachine):
    """A term of one assignment, with a teaching assistant's own calculation beside it."""

    def __init__(self, root):
        super().__init__()
        os.chdir(mkdtemp(dir=root))
        course.begin_course()
        self.works = {sender: {} for sender in SENDERS}
        self.wrong_files = {}  # the time of each one that is not withdrawn → its sender
        self.wrong_count = 0
        self.accepted = {}  # what a grader has accepted as it is → the wrong files until then
        self.groups = {}
        self.class_list = STUDENTS
        self.listed_deadlines = {}
        self.dated = set()
        self.folders = ["first"]
        self.is_lenient = False
        self.per_day = 10
        self.deadlines = {}
        self.unchecked = set()
        self.given = {
            (who, what): [] for who in (*STUDENTS, "everyone") for what in ("q1", "bonus")
        }
        self.written = []  # the points for written answers, each with its work
        self.tables = []
        self.entries = []

    # -- the twin

    def team_of(self, student):
        group = self.groups[student]
        return [other for other in STUDENTS if self.groups[other] == group] if group else [student]

    def senders_of(self, student):
        return list(filter(None, [*self.team_of(student), self.groups[student]]))

    def works_of(self, student):
        return [work for sender in self.senders_of(student) for work in self.works[sender].values()]

    def work_of(self, student):
        return max(self.works_of(student), key=lambda work: work.time)

    def deadline_of(self, student):
        return self.deadlines.get(student) or self.listed_deadlines.get(student, 2)

    def decisions_on(self, who, what):
        if what != "q2-why":
            return self.given[who, what]
        return [decision for work, decision in self.written if work in self.works_of(who)]

    def look_at(self, who, what, points):
        if who == "everyone" or what == "bonus":
            return _Given(points, "", is_lenient=False)
        work = self.work_of(who)
        return _Given(
            points, work.q1 if what == "q1" else work.why, self.is_lenient and what == "q1"
        )

    def decide(self, who, what, points):
        decision = self.look_at(who, what, points)
        if what == "q2-why":
            self.written.append((self.work_of(who), decision))
        elif self.given[who, what][-1:] != [decision]:
            self.given[who, what].append(decision)

    def counting(self, who, what):
        answer = self.look_at(who, what, 0).answer
        return next(
            (old for old in reversed(self.decisions_on(who, what)) if old.answer == answer), None
        )

    def is_outdated(self, student, what):
        decision = self.counting(student, what)
        if decision is None:
            return bool(self.decisions_on(student, what))
        return decision != self.look_at(student, what, decision.points)

    def is_unchecked(self, student):
        work = self.work_of(student)
        later_times = [
            time
            for time, sender in self.wrong_files.items()
            if sender in self.senders_of(student) and time > work.time
        ]
        # The minute of a wrong file's time is its number.
        wrong_number = int(max(later_times)[14:16]) if later_times else 0
        if self.accepted.get((student, work, self.is_lenient), -1) >= wrong_number:
            return False
        if later_times:
            return True
        override = self.counting(student, "q1") or self.counting("everyone", "q1")
        return student in self.unchecked and not override

    def is_settled(self, student):
        if self.is_unchecked(student):
            return False
        return not (self.is_outdated(student, "q1") or self.is_outdated(student, "q2-why"))

    def calculate(self, student):
        work = self.work_of(student)
        q1 = 10 * ((work.q1 == RIGHT or self.is_lenient) and student not in self.unchecked)
        if override := self.counting(student, "q1") or self.counting("everyone", "q1"):
            q1 = override.points
        written = self.counting(student, "q2-why")
        days_late = max(0, work.day - self.deadline_of(student))
        earned = (q1 + 2 + (written.points if written else 0)) * (
            1 - days_late * self.per_day / 100
        )
        bonuses = filter(None, (self.counting(who, "bonus") for who in (student, "everyone")))
        return max(0, round(earned + sum(bonus.points for bonus in bonuses), 2))

    # -- the commands

    def submit(self, sender, work, folder):
        work = self.works[sender].setdefault(work.day, work._replace(sender=sender))
        details = {"at": work.time, "helper": f"# {work.time}", "owner": "everyone"}
        course.submit(sender, work.q1, work.why, folder=folder, **details)

    def write_groups(self):
        return course.write_groups(
            red=" ".join(student for student in STUDENTS if self.groups[student] == "red"),
            blue=" ".join(student for student in STUDENTS if self.groups[student] == "blue"),
        )

    def grade(self, words=""):
        grade(words)
        self.unchecked.clear()

    @initialize(own_works=st.tuples(works, works, works), groups=groupings)
    def grade_first_download(self, own_works, groups):
        Path("class.csv").write_text("\n".join(["student", *STUDENTS]))
        self.groups = dict(zip(STUDENTS, groups, strict=True))
        for student, work in zip(STUDENTS, own_works, strict=True):
            self.submit(student, work, "raw")
        call(f"collect raw -o first --students class.csv {self.write_groups()}")
        self.grade(f"first --students class.csv {course.LATE_RULE}")

    @rule(
        sender=st.sampled_from(SENDERS),
        work=works,
        is_collected=st.booleans(),
        is_kept=st.booleans(),
    )
    def grade_another_download(self, sender, work, is_collected, is_kept):
        folder = Path(mkdtemp(dir=".")).name
        self.submit(sender, work, folder)
        self.grade_download(folder, is_collected, is_kept)

    def grade_download(self, folder, is_collected, is_kept):
        if is_collected:
            Path(folder, "README.txt").touch()  # a single folder could be an archive's wrapper
            call(f"collect {folder} -o {folder}-sorted --students class.csv {self.write_groups()}")
            folder += "-sorted"
        self.grade(folder)
        if is_kept:
            self.folders.append(folder)
        else:
            shutil.rmtree(folder)

    def choose_wrong_time(self, sender, day):
        self.wrong_count += 1
        time = f"2026-11-0{day} 20:{self.wrong_count:02} UTC"
        self.wrong_files[time] = sender
        return time

    @rule(
        sender=st.sampled_from(SENDERS),
        kind=st.sampled_from(course.WRONG_NOTEBOOKS),
        day=st.integers(1, 7),
        is_collected=st.booleans(),
        is_kept=st.booleans(),
    )
    def grade_a_wrong_notebook(self, sender, kind, day, is_collected, is_kept):
        folder = Path(mkdtemp(dir=".")).name
        course.submit_wrong(sender, kind, folder=folder, at=self.choose_wrong_time(sender, day))
        self.grade_download(folder, is_collected, is_kept)

    @rule(
        student=students,
        work=works,
        kind=st.sampled_from(course.WRONG_NOTEBOOKS),
        day=st.integers(1, 7),
        is_collected=st.booleans(),
    )
    def grade_both_in_one_download(self, student, work, kind, day, is_collected):
        folder = Path(mkdtemp(dir=".")).name
        self.submit(student, work, folder)
        time = self.works[student][work.day].time
        Path(folder, student, "quorum/quorum.ipynb").rename(
            course.name_attempt(folder, student, time)
        )
        shutil.rmtree(Path(folder, student))
        wrong_time = self.choose_wrong_time(student, day)
        course.write_wrong_notebook(course.name_attempt(folder, student, wrong_time), kind)
        self.grade_download(folder, is_collected, is_kept=True)

    @rule(student=students, kind=st.sampled_from(course.NO_NOTEBOOK))
    def grade_and_withdraw_an_upload_without_a_time(self, student, kind):
        folder = Path(mkdtemp(dir=".")).name
        course.submit_wrong(student, kind, folder=folder)
        self.grade(folder)
        self.the_table_follows_from_the_facts()
        for line in call(f"explain grades.csv {student}").splitlines():
            if f"in {folder} " in line:
                call(f"manual withdraw grades.csv {line.split()[0]}")

    @precondition(lambda self: self.wrong_files)
    @rule(data=st.data())
    def withdraw_a_wrong_notebook(self, data):
        time = data.draw(st.sampled_from(sorted(self.wrong_files)))
        sender = self.wrong_files.pop(time)
        student = next(name for name in STUDENTS if sender in self.senders_of(name))
        call(f"manual withdraw grades.csv {course.number_of(student, time.removesuffix(' UTC'))}")

    @rule()
    def accept_as_is(self):
        call("manual settle grades.csv --as-is")
        for student in filter(self.is_unchecked, STUDENTS):
            self.accepted[student, self.work_of(student), self.is_lenient] = self.wrong_count

    @rule(groups=groupings, folder=st.sampled_from(["", "first"]))
    def change_groups(self, groups, folder):
        self.groups = dict(zip(STUDENTS, groups, strict=True))
        self.grade(f"{folder} {self.write_groups()}")

    # A listed deadline after an extension would be a conflict, which test_conflicts.py covers.
    @rule(days=st.dictionaries(students, st.sampled_from([None, 3, 4]), min_size=2))
    def change_class_list(self, days):
        self.class_list = tuple(days)
        self.dated = {student for student, day in days.items() if day}
        self.listed_deadlines |= {student: days[student] for student in self.dated}
        rows = [f"{student},2026-11-0{day}" if day else student for student, day in days.items()]
        Path("later.csv").write_text("\n".join(["student,due" if self.dated else "student", *rows]))
        self.grade("--students later.csv")

    @rule(data=st.data(), option=st.sampled_from(["", "--regrade"]))
    def grade_a_download_again(self, data, option):
        self.grade(f"{data.draw(st.sampled_from(self.folders))} {option}")

    @rule(option=st.sampled_from(["", "--question q1"]))
    def correct_the_test(self, option):
        self.is_lenient = not self.is_lenient
        course.write_assignment(is_lenient=self.is_lenient)
        self.grade(f"{self.folders[-1]} {option}")

    @rule(student=students, day=st.sampled_from([2, 4, 9]), per_day=st.sampled_from([10, 20]))
    def change_deadlines(self, student, day, per_day):
        self.deadlines[student] = None if day == 2 else day
        if day == 2 and student not in self.dated:
            self.listed_deadlines.pop(student, None)
        self.per_day = per_day
        date = "class" if day == 2 else f"2026-11-0{day}"
        self.grade(f"--extension {student} {date} --late-per-day {per_day}")

    @rule(student=students)
    def grade_under_load(self, student):
        course.overloaded.add(student)
        grade(f"--student {student}")
        course.overloaded.clear()
        self.unchecked.add(student)

    @rule(who=anyone, points=st.integers(0, 10))
    def override(self, who, points):
        set_points(f"{who} q1 {points}")
        self.decide(who, "q1", points)

    @rule(who=anyone, points=st.integers(-5, 3))
    def give_bonus(self, who, points):
        set_points(f"{who} bonus {points}")
        self.decide(who, "bonus", points)

    @rule(who=anyone, what=st.sampled_from(["q1", "bonus"]))
    def go_back_to_auto(self, who, what):
        set_points(f"{who} {what} auto")
        self.given[who, what].clear()

    @precondition(lambda self: self.given["s1", "bonus"])
    @rule()
    def withdraw_last_bonus(self):
        lines = call("explain grades.csv s1").splitlines()
        (line,) = (
            line
            for line in lines
            if line.endswith("): counts") and " bonus " in line and "everyone" not in line
        )
        call(f"manual withdraw grades.csv {line.split()[0]}")
        self.given["s1", "bonus"].pop()

    @rule(student=students, points=st.integers(0, 4))
    def grade_written_answer(self, student, points):
        self.tables.append(f"manual{len(self.tables)}.csv")
        call(f"manual out grades.csv -o {self.tables[-1]}")
        course.edit_row(self.tables[-1], self.team_of(student)[0], "q2-why", points=points)
        call(f"manual in grades.csv {self.tables[-1]}")
        if self.counting(student, "q2-why") != self.look_at(student, "q2-why", points):
            self.decide(student, "q2-why", points)

    @precondition(lambda self: self.tables)
    @rule(data=st.data())
    def import_an_old_table(self, data):
        call(f"manual in grades.csv {data.draw(st.sampled_from(self.tables))}")

    @rule(option=st.sampled_from(["--keep", "--withdraw"]))
    def settle_all(self, option):
        call(f"manual settle grades.csv {option}")
        for who, what in product(STUDENTS, ("q1", "q2-why")):
            if not self.is_outdated(who, what):
                continue
            decisions = self.decisions_on(who, what)
            if option == "--keep":
                self.decide(who, what, (self.counting(who, what) or decisions[-1]).points)
            elif what == "q1":
                decisions.clear()
            else:
                self.written = [pair for pair in self.written if pair[0] not in self.works_of(who)]

    # -- the laws

    @invariant()
    def the_table_follows_from_the_facts(self):
        assert course.points() == {student: self.calculate(student) for student in STUDENTS}

    @invariant()
    def no_decision_disappears(self):
        facts = Store(Path("grades.results")).facts
        assert facts.entries[: len(self.entries)] == self.entries
        self.entries = facts.entries
        recorded = {
            (
                "" if fact.is_shared else fact.student or "everyone",
                fact.target or "bonus",
                fact.points,
            )
            for fact in facts.entries
            if isinstance(fact, Decision)
            and fact.points is not None
            and fact.number not in facts.withdrawals
        }
        written = {("", "q2-why", decision.points) for _, decision in self.written}
        assert recorded == written | {
            (*key, old.points) for key in self.given for old in self.given[key]
        }

    @invariant()
    def only_settled_grades_are_exported(self):
        settled = filter(self.is_settled, self.class_list)
        assert course.exported() == {student: self.calculate(student) for student in settled}

    def teardown(self):
        """Grade the same facts afresh, into another table."""
        if sys.exception() or not self.entries:
            return
        self.grade()
        options = ["--students class.csv", self.write_groups()]
        for sender in filter(self.works.get, SENDERS):
            self.submit(sender, max(self.works[sender].values()), "fresh")
        options += [f"--extension {name} 2026-11-0{self.deadline_of(name)}" for name in STUDENTS]
        grade(
            f"fresh -o fresh.csv {course.LATE_RULE} --late-per-day {self.per_day} {' '.join(options)}"
        )
        for who, what in [*self.given, *product(STUDENTS, ["q2-why"])]:
            if decision := self.counting(who, what):
                call(f"manual set fresh.csv {who} {what} {decision.points} --why agreed")
        assert course.points() == course.points("fresh.csv")


@pytest.mark.hypothesis
def test_a_grade_follows_from_the_facts(tmp_path):
    """The four laws hold after every command."""
    budget = settings(max_examples=settings().max_examples // 3, stateful_step_count=20)
    run_state_machine_as_test(lambda: _Term(tmp_path), settings=budget)
