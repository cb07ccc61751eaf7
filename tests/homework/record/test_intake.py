"""Which notebook counts for whom, after several downloads and class lists."""

import shutil
from pathlib import Path

from tests.homework.record.course import (
    LATE_RULE,
    ONLY_ODD,
    RIGHT,
    call,
    edit_row,
    exported,
    grade,
    number_of,
    points,
    set_points,
    submit,
)


def test_without_times_the_notebook_that_is_new_counts():
    """An old download changes nothing under any name, but a restored file in one folder does."""
    submit("s1", ONLY_ODD, at="")
    submit("s1", RIGHT, folder="second", at="")
    grade("first")
    assert "may have been submitted later [order]" in grade("second")
    for folder in ("first", shutil.copytree("first", "copy")):
        grade(folder)
        assert points() == {"s1": 12}
    submit("s1", ONLY_ODD, folder="second", at="")
    grade("second")
    assert points() == {"s1": 2}


def test_a_withdrawn_submission_stays_withdrawn():
    """The earlier attempt counts, even if the later download is graded again."""
    submit("s1", RIGHT)
    submit("s1", ONLY_ODD, folder="second", at="2026-11-03 10:00 UTC")
    grade("second")
    grade("first")
    assert "not been graded yet" in call(f"manual withdraw grades.csv {number_of('s1', 'second')}")
    assert exported() == {}
    grade("second")
    assert exported() == {"s1": 12}


def test_a_stray_file_displaces_no_notebook():
    """This holds for a photo, and for a later notebook of another assignment."""
    for student in ("s1", "s2"):
        submit(student)
        submit(student, ONLY_ODD, folder="second", at="2026-11-09 10:00 UTC")
    grade("first")
    Path("second/s1/quorum/quorum.ipynb").rename("second/s1/photo.png")
    other = Path("second/s2/quorum/quorum.ipynb")
    other.write_text(other.read_text().replace('"name": "quorum"', '"name": "leases"'))
    grade("second")
    assert points() == {"s1": 12, "s2": 12}


def test_a_misfiled_notebook_moves_to_its_student():
    """A copy in another download takes nothing from its first owner."""
    submit("s2")
    Path("first/s2").rename("first/s1")
    grade("first --students class.csv")
    Path("first/s1").rename("first/s2")
    grade("first")
    assert points() == {"s1": 0, "s2": 12}
    shutil.copytree("first/s2", "second/s1")
    grade("second")
    assert points() == {"s1": 12, "s2": 12}


def test_facts_follow_a_student_to_a_new_id():
    """A later class list may identify the same people by other columns."""
    submit("s1")
    grade("first --students class.csv")
    set_points("s1 bonus -5")
    Path("new.csv").write_text("student,name\n1001,Ada Zhou\n1002,Bob Braun\n")
    grade("--students new.csv")
    assert points() == {"1001": 7, "1002": 0}
    grade("--students class.csv")
    assert points() == {"s1": 7, "s2": 0}


def test_groups_may_be_named_and_corrected_later():
    """The notebook and its written points are shared exactly while the group exists."""
    submit("s1", why="One.")
    grade("first --students class.csv")
    call("manual out grades.csv")
    edit_row("manual.csv", "s1", "q2-why", points=3)
    call("manual in grades.csv manual.csv")
    for group, total in (("A", 15), ("B", 0)):
        Path("groups.csv").write_text(f"student,group\ns1,A\ns2,{group}\n")
        grade("first --groups groups.csv")
        assert exported() == {"s1": 15, "s2": total}


def test_a_zone_that_is_set_later_applies_to_all_dates():
    """The deadline and a recorded time without a zone both move."""
    submit("s1", at="2026-11-02 17:00")
    submit("s2", at="2026-11-02 17:00 UTC")
    grade("first --due '2026-11-02 18:00' --late-per-day 50")
    grade("--zone Asia/Shanghai")
    assert points() == {"s1": 12, "s2": 6}


def test_a_damaged_resubmission_is_unsettled_until_it_is_repaired():
    """It neither counts as zero nor is ignored."""
    submit("s1", ONLY_ODD)
    grade("first")
    submit("s1", folder="second", at="2026-11-02 10:00 UTC")
    Path("second/s1/quorum/quorum.ipynb").write_text('{"cells": [')
    assert "cannot be graded" in grade("second")
    assert (points(), exported()) == ({"s1": 2}, {})
    submit("s1", folder="second", at="2026-11-02 10:00 UTC")
    grade("second")
    assert exported() == {"s1": 12}


def test_swapped_folders_can_be_put_right():
    """The later notebook does not stay with the wrong student."""
    submit("s1", RIGHT)
    submit("s2", ONLY_ODD, at="2026-11-02 10:00 UTC")
    for expected in ({"s1": 2, "s2": 12}, {"s1": 12, "s2": 2}):
        for old, new in (("s1", "aside"), ("s2", "s1"), ("aside", "s2")):
            Path("first", old).rename(Path("first", new))
        grade("first --students class.csv")
        assert points() == expected


def test_a_worksheets_time_stays_with_its_notebook():
    """An older worksheet does not backdate a resubmission, nor a newer one delay the first."""
    for folder, answer, day in (("first", ONLY_ODD, 1), ("second", RIGHT, 5)):
        submit("s1", answer, folder=folder, at="")
        Path(f"{folder}.csv").write_text(f"student,handed in\ns1,2026-11-0{day} 10:00\n")
    for words in ("second --students second.csv", "first --students first.csv", "", "second"):
        grade(f"{words} {LATE_RULE}")
        assert points() == {"s1": 8.4}
    call(f"manual withdraw grades.csv {number_of('s1', 'second')}")
    grade("--students second.csv")
    assert points() == {"s1": 2}


def test_another_sections_list_changes_nothing_for_the_first():
    """A namesake inherits no notebook, and a personal deadline stays."""
    submit("s1", at="2026-11-05 10:00 UTC")
    Path("one.csv").write_text("student,name,email,due\ns1,Ada Zhou,a@example.org,2026-11-09\n")
    Path("two.csv").write_text("student,name,email\ns9,Ada Zhou,z@example.org\n")
    grade(f"first --students one.csv {LATE_RULE}")
    grade("--students two.csv")
    assert points() == {"s1": 12, "s9": 0}


def test_a_members_own_points_and_the_groups_leave_each_other_alone():
    """This holds through an import, a resubmission and `auto`."""
    submit("s2", why="One.")
    Path("groups.csv").write_text("student,group\ns1,A\ns2,A\n")
    grade("first --students class.csv --groups groups.csv")
    assert "does not apply to s2" in grade("--extension s1 2026-11-09")
    set_points("s1 q2-why 1")
    call("manual out grades.csv")
    edit_row("manual.csv", "s2", "q2-why", points=4)
    call("manual in grades.csv manual.csv")
    submit("s2", why="Two.")
    grade("first")
    call("manual settle grades.csv --keep")
    assert exported() == {"s1": 13, "s2": 16}
    set_points("s1 q2-why auto")
    assert exported() == {"s1": 16, "s2": 16}


def test_a_copy_in_a_reused_folder_takes_nothing_from_its_owner():
    """A second download may replace the first, and have another student's copy of a notebook."""
    submit("s1", at="")
    grade("first --students class.csv")
    Path("first/s1").rename("first/s2")
    grade("first")
    assert points() == {"s1": 12, "s2": 12}
