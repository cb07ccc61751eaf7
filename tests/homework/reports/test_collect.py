"""Tests for `collect`: the archive of any platform is converted to a folder per student, and no
submitted file is lost.
"""

import io
import tarfile
import zipfile
from pathlib import Path
from typing import Any

import pytest

from k8sedu.homework.assignment.seeds import seed
from k8sedu.homework.reports.collect import collect
from k8sedu.homework.submissions import notes
from k8sedu.homework.submissions.archives import ArchiveError, unpack
from k8sedu.homework.submissions.roster import submissions
from k8sedu.homework.submissions.students import RosterError, Student
from k8sedu.homework.submissions.times import zone_of

SECRET = b"a secret for the tests"
CLASS = (
    Student("s01", "Ada Lovelace"),
    Student("s04", "Dan Dijkstra"),
    Student("s05", "王小明"),
    Student("s06", "Eve"),
)
METADATA = (
    "submission_{}:\n  :submitters:\n  - :name: {}\n    :sid: {}\n  :created_at: 2026-12-01"
    " 17:00:00.0 Z\n"
)


def zipped(folder: Path, files: dict[str, bytes]) -> Path:
    """Return an archive of these files."""
    path = folder / "download.zip"
    with zipfile.ZipFile(path, "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return path


@pytest.fixture
def notebook(etcd_class: Any) -> Any:
    """Return a student's notebook."""
    return lambda owner: (
        etcd_class.hand_in({}, student=owner, seed=seed(SECRET, "etcd", owner)).content
    )


@pytest.mark.parametrize(
    "names",
    [
        (
            "lovelaceada_1_11_etcd.ipynb",
            "dijkstradan_LATE_2_12_etcd.ipynb",
            "王小明_3_13_etcd.ipynb",
        ),
        (
            "Ada Lovelace_1_assignsubmission_file/etcd.ipynb",
            "Dan Dijkstra_2_assignsubmission_file/x/etcd.ipynb",
            "小明 王_3_assignsubmission_file/etcd.ipynb",
        ),
        (
            "HW_s01_attempt_2026-12-01-12-00-00_etcd.ipynb",
            "HW_s04_attempt_2026-12-01-12-00-00_a.ipynb",
            "HW_s05_attempt_2026-12-01-12-00-00_etcd.ipynb",
        ),
        (
            "export/submission_1/etcd.ipynb",
            "export/submission_2/my.ipynb",
            "export/submission_3/etcd.ipynb",
        ),
    ],
    ids=["Canvas", "Moodle", "Blackboard", "Gradescope"],
)
def test_each_platforms_archive_is_sorted(
    tmp_path: Path, notebook: Any, names: tuple[str, ...]
) -> None:
    """Three students have submitted, one is missing, and the platform's submission times are
    kept.
    """
    files = {
        name: notebook(owner) for name, owner in zip(names, ("s01", "s04", "s05"), strict=True)
    }
    people = (("Ada Lovelace", "s01"), ("Dan Dijkstra", "s04"), ("王小明", "s05"))
    if names[0].startswith("export"):
        text = "".join(METADATA.format(number, *person) for number, person in enumerate(people, 1))
        files["export/submission_metadata.yml"] = text.encode()
    found = collect(
        zipped(tmp_path, files), tmp_path / "in", students=CLASS, zone=zone_of("America/New_York")
    )
    assert list(found.summarize())[:2] == ["3 students have submitted etcd", "1 is missing: s06"]
    again = submissions(tmp_path / "in", assignment="etcd", students=CLASS)
    assert [one.path and one.path.relative_to(tmp_path / "in").as_posix() for one in again] == [
        "s01/etcd/etcd.ipynb",
        "s04/etcd/etcd.ipynb",
        "s05/etcd/etcd.ipynb",
        None,
    ]
    assert [bool(one.remarks) for one in again] == [False, "LATE" in names[1], False, False]
    came = {one.submitted.isoformat() for one in again if one.submitted}
    assert came == (
        {"2026-12-01T17:00:00+00:00"} if names[0].startswith(("HW", "export")) else set()
    )


def test_what_is_odd_is_told_and_kept(tmp_path: Path, notebook: Any) -> None:
    """A student's own archive is opened; a picture, two notebooks, an unknown student and a
    notebook of a different student are reported, here and by `grade`.
    """
    inner = io.BytesIO()
    with zipfile.ZipFile(inner, "w") as archive:
        archive.writestr("homework/etcd.ipynb", notebook("s01"))
    files = {
        "s01.zip": inner.getvalue(),
        "s04.png": b"x",
        "s05/a.ipynb": notebook("s05"),
        "s05/b.ipynb": notebook("s05"),
        "s06.ipynb": notebook("s01"),
        "s99.ipynb": notebook("s99"),
    }
    told = "\n".join(collect(zipped(tmp_path, files), tmp_path / "in", students=CLASS).summarize())
    for words in (
        "s04.png was submitted",
        "s05 contains 2 notebooks",
        "made for 's01' and submitted by 's06'",
        "'s99' is not in the class list",
    ):
        assert words in told
    assert "missing" not in told
    again = {
        one.student: one for one in submissions(tmp_path / "in", assignment="etcd", students=CLASS)
    }
    assert [bool(again[student].path) for student in ("s01", "s04", "s05", "s06")] == [
        True,
        False,
        False,
        True,
    ]
    assert not any("nothing was submitted" in one.fault for one in again.values())
    with pytest.raises(RosterError, match="already contains files"):
        collect(tmp_path / "download.zip", tmp_path / "in")


def test_names_in_a_code_page_are_read(tmp_path: Path) -> None:
    """An archive from a Chinese Windows keeps its file names."""
    path = zipped(tmp_path, {"aaaaaa.ipynb": b"x"})
    path.write_bytes(path.read_bytes().replace(b"aaaaaa", "王小明".encode("gbk")))
    unpack(path, tmp_path / "out")
    assert [found.name for found in (tmp_path / "out").iterdir()] == ["王小明.ipynb"]


def test_no_file_is_lost_over_its_name(tmp_path: Path) -> None:
    """A name that is too long is shortened, and two files with the same name are both kept."""
    path = zipped(
        tmp_path,
        {f"lovelaceada_1_11_{'很长的名字' * 20}.ipynb": b"x", "a.txt": b"1", "b.txt": b"2"},
    )
    path.write_bytes(path.read_bytes().replace(b"b.txt", b"a.txt"))
    unpack(path, tmp_path / "out")
    assert sorted(found.name[:17] for found in (tmp_path / "out").iterdir()) == [
        "a (2).txt",
        "a.txt",
        "lovelaceada_1_11_",
    ]


def test_an_archive_stays_in_its_folder(tmp_path: Path) -> None:
    """A path out of the folder is shortened, an excessive archive is rejected, and a file that is
    not an archive is reported.
    """
    unpack(zipped(tmp_path, {"../../evil.ipynb": b"x"}), tmp_path / "out")
    assert (tmp_path / "out" / "evil.ipynb").is_file()
    with pytest.raises(ArchiveError, match="expected at most"):
        unpack(zipped(tmp_path, {"a": b"0" * 1000}), tmp_path / "out", most_bytes=999)
    (tmp_path / "download.zip").write_bytes(b"no archive")
    with pytest.raises(ArchiveError, match="use the platform's original ZIP archive"):
        unpack(tmp_path / "download.zip", tmp_path / "out")


def test_an_unpacked_download_is_left_alone(tmp_path: Path, notebook: Any) -> None:
    """A folder is read like an archive, including students' own archives, and is not changed."""
    inner = io.BytesIO()
    with zipfile.ZipFile(inner, "w") as archive:
        archive.writestr("etcd.ipynb", notebook("s01"))
    (tmp_path / "download").mkdir()
    (tmp_path / "download" / "lovelaceada_1_11_homework.zip").write_bytes(inner.getvalue())
    (tmp_path / "download" / "dijkstradan_2_text.html").write_text("my answer")
    found = collect(tmp_path / "download", tmp_path / "in", students=CLASS[:2])
    assert [one.student for one in found.submissions if one.path] == ["s01"]
    assert notes.read(tmp_path / "in").sent["s01"] == "lovelaceada_1_11_homework.zip"
    assert "text.html was submitted" in found.submissions[1].fault
    assert len(list((tmp_path / "download").iterdir())) == 2


def test_all_that_a_platform_hands_out_was_handed_in(tmp_path: Path, notebook: Any) -> None:
    """A draft next to a submission is ignored, a receipt or a text without a notebook is reported,
    and a group may have no number.
    """
    files = {
        "lovelaceada_1_11_etcd.ipynb": notebook("s01"),
        "lovelaceada_1_12_draft.ipynb": b'{"cells": [], "metadata": {}, "nbformat": 4}',
        "HW_s04_attempt_2026-12-01-12-00-00.txt": b"Name: Dan",
        "王小明_3_13_notes.md": b"see my page",
        "Default group_assignsubmission_file/etcd.ipynb": notebook("s06"),
    }
    groups = {"Default group": ("s06",)}
    told = "\n".join(
        collect(zipped(tmp_path, files), tmp_path / "in", students=CLASS, groups=groups).summarize()
    )
    assert told.startswith(
        "4 students have submitted etcd\nlook at s04: HW_s04_attempt_2026-12-01-12-00-00.txt was"
        " submitted"
    )
    assert "look at s05: 王小明_3_13_notes.md was submitted" in told
    assert "s01" not in told
    assert "s06" not in told


def test_a_receipt_is_no_submission(tmp_path: Path) -> None:
    """Blackboard adds a receipt to each attempt; the message names the submitted file instead."""
    stem = "HW_s04_attempt_2026-12-01-12-00-00"
    archive = zipped(tmp_path, {f"{stem}.txt": b"Name: Dan", f"{stem}_etcd.py": b"x = 1"})
    (found,) = collect(archive, tmp_path / "in", students=CLASS[1:2]).submissions
    assert found.fault.startswith(f"{stem}_etcd.py was submitted")


def test_a_folder_packed_anew_is_the_same_download(tmp_path: Path, notebook: Any) -> None:
    """In archives from macOS, there is an outer folder and a hidden copy of each file; nested
    archives are opened, and duplicate files count once.
    """
    inner, outer = io.BytesIO(), io.BytesIO()
    with zipfile.ZipFile(inner, "w") as archive:
        archive.writestr("etcd.ipynb", notebook("s04"))
    with zipfile.ZipFile(outer, "w") as archive:
        archive.writestr("homework/inner.zip", inner.getvalue())
    names = {
        "lovelaceada_1_11_etcd.ipynb": notebook("s01"),
        "lovelaceada_1_12_etcd copy.ipynb": notebook("s01"),
        "dijkstradan_2_13_hw.zip": outer.getvalue(),
    }
    files = {f"submissions 2/{name}": content for name, content in names.items()} | {
        "__MACOSX/submissions 2/._x": b"x"
    }
    found = collect(zipped(tmp_path, files), tmp_path / "in", students=CLASS)
    assert list(found.summarize()) == ["2 students have submitted etcd", "2 are missing: s05, s06"]


def test_students_pack_as_they_like(tmp_path: Path, notebook: Any) -> None:
    """A tar archive is opened like a ZIP file; for one with a password, the message requests the
    notebook itself.
    """
    packed, locked = io.BytesIO(), io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        info = tarfile.TarInfo("hw/etcd.ipynb")
        info.size = len(notebook("s01"))
        archive.addfile(info, io.BytesIO(notebook("s01")))
        archive.addfile(tarfile.TarInfo("hw/.DS_Store"))
    with zipfile.ZipFile(locked, "w") as archive:
        archive.writestr("etcd.ipynb", notebook("s04"))
    secret = bytearray(locked.getvalue())
    for at in (secret.index(b"PK\3\4") + 6, secret.index(b"PK\1\2") + 8):
        secret[at] |= 1  # the flag for a password
    files = {
        "lovelaceada_1_11_hw.tar.gz": packed.getvalue(),
        "dijkstradan_2_12_hw.zip": bytes(secret),
    }
    found = collect(zipped(tmp_path, files), tmp_path / "in", students=CLASS[:2])
    assert [one.student for one in found.submissions if one.path] == ["s01"]
    assert found.submissions[1].fault.endswith(
        "expected a notebook (.ipynb); ask the student for the notebook itself"
    )


def test_a_text_belongs_to_the_notebook_beside_it(tmp_path: Path, notebook: Any) -> None:
    """Without a class list, files that the platform adds to a notebook do not count as a second
    student.
    """
    files = {
        "Ada Lovelace_1_assignsubmission_file_/etcd.ipynb": notebook("s01"),
        "Ada Lovelace_1_assignsubmission_onlinetext_/text.html": b"hi",
        "HW_dan_attempt_2026-12-01-12-00-00.txt": b"Name: Dan",
        "HW_dan_attempt_2026-12-01-12-00-00_etcd.ipynb": notebook("s04"),
    }
    found = collect(zipped(tmp_path, files), tmp_path / "in")
    assert [one.student for one in found.submissions] == ["s01", "s04"]


def test_two_of_one_name_are_told_apart_or_asked_for(tmp_path: Path, etcd_class: Any) -> None:
    """Students with the same name are distinguished by Canvas's numbers; without these, and with
    the same notebook for all, neither of them counts as missing.
    """
    both = [
        Student("w1", "Wei Wang", others={"Canvas": "1"}),
        Student("w2", "Wei Wang", others={"Canvas": "2"}),
    ]
    archive = zipped(
        tmp_path, {"wangwei_2_11_etcd.ipynb": etcd_class.hand_in({}, student="everyone").content}
    )
    assert list(collect(archive, tmp_path / "in", students=both).summarize()) == [
        "1 student has submitted etcd",
        "1 is missing: w1",
    ]
    found = collect(
        archive, tmp_path / "other", students=[student._replace(others={}) for student in both]
    )
    assert {one.student: one.fault.partition(",")[0] for one in found.submissions} == dict.fromkeys(
        ("w1", "w2", "wangwei"), "'wangwei' could be w1 or w2"
    )


def test_a_time_waits_for_its_zone(tmp_path: Path, notebook: Any) -> None:
    """If the platform's time zone is not given, the one passed to `grade` is used."""
    archive = zipped(tmp_path, {"HW_s01_attempt_2026-12-01-17-55-00_etcd.ipynb": notebook("s01")})
    collect(archive, tmp_path / "in", students=CLASS[:1])
    (found,) = submissions(
        tmp_path / "in", assignment="etcd", students=CLASS[:1], zone=zone_of("Europe/Berlin")
    )
    assert found.submitted is not None
    assert found.submitted.isoformat() == "2026-12-01T17:55:00+01:00"
