"""A submission belongs to whoever sent it, however the groups and the class list change."""

import json
import shutil
from pathlib import Path

import pytest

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
    submit,
    write_groups,
)
from tests.homework.record.sample_facts import (
    TEAM,
    add_graded,
    change_policy,
    make_class,
    result_of,
)

FIRST = {"red": "s1 s2", "blue": "s3 s4"}
SWAPPED = {"red": "s2 s3", "blue": "s1 s4"}


@pytest.fixture(autouse=True)
def four_students(course_folder):
    """Use a class that has room for two groups."""
    Path("class.csv").write_text("student\ns1\ns2\ns3\ns4\n")


def collect_two_notebooks(good="red", bad="blue", at="2026-11-01 10:00 UTC"):
    submit(good, RIGHT, "One.", folder="raw", owner="everyone", at=at)
    submit(bad, ONLY_ODD, folder="raw", owner="everyone", at=at)
    call(f"collect raw -o first --students class.csv {write_groups(**FIRST)}")


@pytest.mark.parametrize("folder", ["raw", "first"])
@pytest.mark.parametrize(
    ("senders", "expected"),
    [(("red", "blue"), [1.8, 15, 15, 1.8]), (("s1", "s3"), [15, 1.8, 1.8, 15])],
)
def test_swapped_members_get_the_work_of_their_new_group(folder, senders, expected):
    """Written points and an excuse stay with the notebook, and the old download undoes nothing."""
    collect_two_notebooks(*senders, at="2026-11-03 10:00 UTC")
    grade(
        f"{folder} --students class.csv --groups groups.csv {LATE_RULE} --handed-in s1 2026-11-01"
    )
    call("manual out grades.csv")
    edit_row("manual.csv", "s1", "q2-why", points=3)
    call("manual in grades.csv manual.csv")
    grade(write_groups(**SWAPPED))
    assert list(exported().values()) == expected
    assert "changed points" not in grade(folder)
    assert list(exported().values()) == expected


def test_a_renamed_group_keeps_its_work_unless_it_is_also_split():
    """Then a person has to say which of the new groups it is."""
    collect_two_notebooks()
    grade("first --students class.csv")
    grade(f"raw {write_groups(one='s1 s2', two='s3 s4')}")
    assert list(exported().values()) == [12, 12, 2, 2]
    assert "no longer exists" in grade(write_groups(left="s2 s3", right="s1 s4"))
    assert exported() == {}
    grade(f"raw {write_groups(one='s2 s3', two='s1 s4')}")
    assert list(exported().values()) == [2, 12, 12, 2]


def test_collecting_again_can_restore_earlier_groups():
    """The table that a person has passed last counts, whichever command received it."""
    collect_two_notebooks()
    grade("first --students class.csv")
    grade(write_groups(**SWAPPED))
    call(f"collect raw -o again --students class.csv {write_groups(**FIRST)}")
    grade("again")
    assert list(exported().values()) == [12, 12, 2, 2]


@pytest.mark.parametrize("is_collected", [True, False])
@pytest.mark.parametrize(
    ("later", "expected"),
    [
        ({1: "s1 s4", 2: "s2 s3"}, [12, 2, 2, 12]),
        ({1: "s1", 2: "s3 s4"}, [12, 0, 2, 2]),
        ({1: "s1", 2: "s3 s4", 4: "s2"}, [12, 2, 2, 2]),
        ({4: "s1 s2", 3: "s3 s4"}, [2, 2, 12, 12]),
    ],
)
def test_gradescope_can_change_the_members_of_a_submission(later, expected, is_collected):
    """Members are swapped, removed or split off, or submit again. Odd submissions are right."""
    for folder, submissions in {"first": {1: "s1 s2", 2: "s3 s4"}, "second": later}.items():
        raw = f"{folder}-raw" if is_collected else folder
        metadata = {}
        for number, members in submissions.items():
            name = f"submission_{number}"
            submit(name, RIGHT if number % 2 else ONLY_ODD, folder=raw, owner="everyone")
            metadata[name] = {
                ":submitters": [{":sid": student} for student in members.split()],
                ":created_at": f"2026-11-0{number} 10:00:00 Z",
            }
        Path(raw, "submission_metadata.yml").write_text(json.dumps(metadata))
        if is_collected:
            call(f"collect {raw} -o {folder} --students class.csv")
        grade(f"{folder} --students class.csv")
    assert list(exported().values()) == expected
    grade("first")
    assert list(exported().values()) == expected


def test_two_senders_in_one_group_need_a_decision():
    """Their notebooks have no times. The other group loses the points that it had exported."""
    collect_two_notebooks("s1", "s3", at="")
    grade("first --students class.csv")
    output = grade(write_groups(red="s1 s3", blue="s2 s4"))
    assert "in an unknown order" in output
    assert "s2, s4: earlier points or submissions no longer count" in output
    assert exported() == {"s2": 0, "s4": 0}
    call(f"manual withdraw grades.csv {number_of('s1', 'from s3')}")
    grade()
    assert list(exported().values()) == [12, 0, 12, 0]


def test_a_folder_that_an_earlier_release_collected_names_no_sender():
    """After a change of groups, the download has to be collected again."""
    collect_two_notebooks()
    groups = {"group 1": ["s1", "s2"], "group 2": ["s3", "s4"]}
    Path("first/_collected.json").write_text(json.dumps({"sent": {}, "groups": groups, "zone": ""}))
    grade("first --students class.csv")
    assert list(exported().values()) == [12, 12, 2, 2]
    assert "did not record who sent" in grade(f"first {write_groups(**SWAPPED)}")
    assert exported() == {}
    call("collect raw -o again --students class.csv --groups groups.csv")
    for folder in ("again", "first"):
        grade(folder)
        assert list(exported().values()) == [2, 12, 12, 2]


def test_a_split_in_an_older_record_keeps_its_points_but_is_unsettled():
    """A group that only grows leaves no doubt."""
    facts = make_class(groups=TEAM)
    add_graded(facts)
    change_policy(facts, groups={"team": ("ada", "bob", "cleo")})
    assert not result_of(facts).unsettled
    change_policy(facts, groups={"team": ("bob", "cleo")})
    results = [result_of(facts, student) for student in ("ada", "bob", "cleo")]
    assert [result.points for result in results] == [6, 0, 0]
    assert all(result.unsettled for result in results)


def test_a_members_replaced_copy_is_their_own():
    """The student has left the group, and emailed another notebook."""
    collect_two_notebooks()
    grade("first --students class.csv")
    shutil.rmtree("first/s2")
    submit("s2", ONLY_ODD)
    grade(f"first {write_groups(red='s1', blue='s3 s4')}")
    assert list(exported().values()) == [12, 2, 2, 2]


def test_a_student_who_leaves_the_list_gains_no_submission():
    """The same download still finds that student, who may come back."""
    submit("s1", owner="everyone")
    grade("first --students class.csv")
    Path("later.csv").write_text("student\ns2\n")
    assert "unsettled" not in grade("first --students later.csv")
    assert (points(), exported()) == ({"s1": 12, "s2": 0}, {"s2": 0})


def test_a_list_without_dates_removes_no_extension():
    """It may even have other ids. Only a command removes the extension."""
    submit("s1", at="2026-11-05 10:00 UTC")
    Path("dated.csv").write_text("student,name,due\ns1,Ada Zhou,2026-11-09\n")
    Path("plain.csv").write_text("student,name\n1001,Ada Zhou\n")
    grade(f"first --students dated.csv {LATE_RULE}")
    assert "has no deadline for 1001" in grade("--students plain.csv")
    assert exported() == {"1001": 12}
    grade("--extension 1001 class")
    assert exported() == {"1001": 8.4}


def test_a_sender_who_leaves_the_class_leaves_no_silent_zero():
    """The teammate's points return when the sender is listed in the group again."""
    collect_two_notebooks("s1", "s3")
    grade("first --students class.csv")
    Path("later.csv").write_text("student\ns2\ns3\ns4\n")
    grade(f"--students later.csv {write_groups(red='s2', blue='s3 s4')}")
    assert exported() == {"s3": 2, "s4": 2}
    assert "s2 (0 → 12)" in grade(write_groups(**FIRST))
    assert exported()["s2"] == 12
