"""Tests for the whole path of a semester: the download of a platform gives marks that the platform
can import, without editing any file.

Each platform's files are as it writes them: the names in its archive, its class list with encoding,
separator and language, and the columns that its import requires.
"""

import csv
import io
import json
import os
import re
import shutil
import subprocess
import sys
import zipfile
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from hypothesis import given
from hypothesis import strategies as st
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.submissions.platforms import sender
from k8sedu.homework.submissions.sources import list_variants

MARKS = {"Ada Lovelace": 36, "王小明": 34, "Jürgen Müller": 28}
"""The points of each student in automatic checks; one more student submits nothing."""
WRONG = {
    "王小明": {"q5": "watch_from = 1"},
    "Jürgen Müller": {"q1": "def numbers(lines):\n    return {}"},
}
SANDBOX = [] if has_sandbox() else ["--unsandboxed"]


def call(*words: object) -> str:
    """Return the output of `k8sedu homework …`."""
    result = CliRunner().invoke(main, ["homework", *map(str, words)])
    assert result.exit_code == 0, result.output or result.exception
    return result.output


def answered(place: Path, answers: Mapping[str, str]) -> bytes:
    """Return a student's released notebook with answers."""
    data = json.loads(place.read_text())
    for cell in data["cells"]:
        name = cell["metadata"].get("nbgrader", {}).get("grade_id")
        cell["source"] = answers.get(name, cell["source"])
    return json.dumps(data).encode()


@pytest.fixture
def term(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[..., str]:
    """Release to the students in a class list, submit through a platform, collect its archive, and
    grade.
    """
    monkeypatch.chdir(tmp_path)
    (variant,) = list_variants("etcd", "en")
    reference = {cell.grade_id: cell.source for cell in variant.cells if cell.is_answer}

    def run(
        listed: str,
        content: bytes,
        names: Mapping[str, tuple[str, str]],
        more: Mapping[str, str] | None = None,
    ) -> str:
        Path(listed).write_bytes(content)
        call("release", "etcd", "--students", listed)
        with zipfile.ZipFile("download.zip", "w") as archive:
            for person, (student, name) in names.items():
                archive.writestr(
                    name,
                    answered(
                        Path("release", student, "etcd.ipynb"),
                        {**reference, **WRONG.get(person, {})},
                    ),
                )
            for name, text in (more or {}).items():
                archive.writestr(name, text)
        told = call("collect", "download.zip", "--students", listed, "--zone", "Europe/Berlin")
        assert "3 students have submitted etcd" in told
        assert "1 is missing" in told
        assert " -o etcd.csv" in told
        assert "look at" not in told
        rule = ("--due", "2026-12-01 18:00", "--zone", "Europe/Berlin", "--late-per-day", 50)
        told += call(
            "grade",
            "submissions",
            "--students",
            listed,
            "-o",
            "etcd.csv",
            "--workers",
            1,
            *rule,
            *SANDBOX,
        )
        # These students have answered with the instructor's solutions.
        call("manual", "settle", "etcd.csv", "--kind", "copy", "--as-is")
        return told

    return run


def test_canvas(term: Callable[..., str]) -> None:
    """A German Canvas uses semicolons and a byte order mark, and identifies students and
    assignments by their numbers.
    """
    gradebook = (
        "\ufeffStudent;ID;SIS User ID;SIS Login ID;Section;Übung 1 (7);Homework etcd"
        " (88123);Current Score\n;;;;;;Manual Posting;\n    Points Possible;;;;;10,00;40,00;(read"
        ' only)\n"Lovelace, Ada";12345;00123456;ada01;A;3,00;;\n"Müller,'
        ' Jürgen";12346;00123457;jm02;A;;;\n"王, 小明";12347;00123458;wang3;B;;;\n"Noyce,'
        ' Bob";12348;00123459;bob04;B;;EX;\n'
        '"Student, Test";12399;;5f0c9a7e5f0c9a7e5f0c9a7e5f0c9a7e5f0c9a7e;A;;;\n'
    )
    names = {
        "Ada Lovelace": ("ada01", "lovelaceada_12345_678901_etcd-1.ipynb"),
        "Jürgen Müller": ("jm02", "müllerjürgen_12346_678902_etcd.ipynb"),
        "王小明": ("wang3", "王小明_12347_678903_my homework.ipynb"),
    }
    term("2026-12-02T0900_Grades-CS101.csv", gradebook.encode(), names)
    assert "'Homework etcd (88123)'" in call("export", "canvas", "etcd.csv", "--open-as-zero")
    header, *rows = csv.reader(io.StringIO(Path("canvas.csv").read_text("utf-8-sig")))
    assert header == [
        "Student",
        "ID",
        "SIS User ID",
        "SIS Login ID",
        "Section",
        "Homework etcd (88123)",
    ]
    assert [row[5] for row in rows if "Points Possible" in row[0]] == ["40,00"]
    marks = {row[1]: row[5] for row in rows if row[1]}
    assert marks == {"12345": "36", "12346": "28", "12347": "34", "12348": "EX", "12399": ""}
    call("feedback", "etcd.csv", "--for", "canvas")
    with zipfile.ZipFile("feedback.zip") as archive:
        found = {}
        # Canvas uses the first two numbers: that of the student, and that of the submitted file
        for name in archive.namelist():
            user, attachment, *_ = (word for word in name.split("_") if word.isdecimal())
            found[user, attachment] = json.loads(archive.read(name))["cells"][0]["source"]
    assert {key: re.findall(r"(\d+) of 40 points", text) for key, text in found.items()} == {
        ("12345", "678901"): ["36"],
        ("12346", "678902"): ["28"],
        ("12347", "678903"): ["34"],
    }


def test_moodle(term: Callable[..., str]) -> None:
    """A German Moodle has German column names, identifies students by its own number, and contains
    the submission time and the deadline.
    """
    head = [
        "Identifikator",
        "Vollständiger Name",
        "E-Mail-Adresse",
        "Status",
        "Bewertung",
        "Bestwertung",
        "Bewertung kann geändert werden",
    ]
    head += ["Zuletzt geändert (Abgabe)", "Zuletzt geändert (Bewertung)", "Feedback als Kommentar"]
    people = {"Ada Lovelace": 101, "Jürgen Müller": 102, "王小明": 103, "Bob Noyce": 104}
    text = io.StringIO()
    writer = csv.writer(text)
    writer.writerow(head)
    for name, number in people.items():
        came = (
            "-"
            if name.startswith("Bob")
            else f"{'Dienstag, 1' if number == 101 else 'Mittwoch, 2'}. Dezember 2026, 17:55"
        )
        status = "Zur Bewertung abgegeben"
        status += (
            " - Erweiterung der Abgabe möglich bis: Freitag, 4. Dezember 2026, 18:00"
            if number == 103
            else ""
        )
        writer.writerow(
            [
                f"Teilnehmer/in{number}",
                name,
                f"s{number}@example.org",
                status,
                "",
                "40,00",
                "Ja",
                came,
                "-",
                "",
            ]
        )
    names = {
        name: (
            f"s{people[name]}@example.org",
            f"{name}_{people[name]}_assignsubmission_file/etcd.ipynb",
        )
        for name in MARKS
    }
    term("Bewertungen-CS101-etcd-4711.csv", text.getvalue().encode("utf-8-sig"), names)
    call("export", "moodle", "etcd.csv", "--open-as-zero")
    rows = list(csv.DictReader(io.StringIO(Path("moodle.csv").read_text("utf-8-sig"))))
    assert list(rows[0]) == head
    marks = {row["Identifikator"]: float(row["Bewertung"]) for row in rows}
    assert marks == {
        "Teilnehmer/in101": 36,
        "Teilnehmer/in102": 14,
        "Teilnehmer/in103": 34,
        "Teilnehmer/in104": 0,
    }
    assert "q1: 0/8" in rows[1]["Feedback als Kommentar"]
    call("feedback", "etcd.csv", "--for", "moodle")
    with zipfile.ZipFile("feedback.zip") as archive:
        told = {}
        for name in archive.namelist():  # Moodle splits a folder's name at each of these characters, and expects the number in second place
            _, participant, kind, plugin, *_ = name.partition("/")[0].split("_")
            assert (kind, plugin) == ("assignsubmission", "file")
            told[int(participant)] = re.findall(
                r"([\d.]+) of 40 points", archive.read(name).decode()
            )[0]
    assert told == {101: "36", 102: "14", 103: "34", 104: "0"}


def test_blackboard(term: Callable[..., str]) -> None:
    """A Chinese Blackboard uses tabs and UTF-16, adds its local time to each name, and adds a
    receipt to each file.
    """
    head = [
        "姓",
        "名",
        "用户名",
        "学生 ID",
        "上次访问",
        "可用性",
        "加权总计 [总分: 100 百分比] |11",
        "etcd [总分: 40 分数] |12",
    ]
    people = {
        "ada01": ("Lovelace", "Ada"),
        "jm02": ("Müller", "Jürgen"),
        "wang3": ("王", "小明"),
        "bob04": ("Noyce", "Bob"),
    }
    rows = [
        [*name, user, f"0012345{at}", "2026-12-01 12:00:00", "是", "", ""]
        for at, (user, name) in enumerate(people.items())
    ]
    text = "\n".join("\t".join(f'"{cell}"' for cell in row) for row in (head, *rows)) + "\n"
    students = {"Ada Lovelace": "ada01", "Jürgen Müller": "jm02", "王小明": "wang3"}
    stamps = {
        user: f"etcd_{user}_attempt_2026-12-0{2 if user == 'jm02' else 1}-17-55-00"
        for user in students.values()
    }
    ids = {user: row[3] for user, row in zip(people, rows, strict=True)}
    names = {name: (ids[user], f"{stamps[user]}_etcd.ipynb") for name, user in students.items()}
    receipts = {
        f"{stamp}.txt": f"Name: {user}\nAssignment: etcd\n" for user, stamp in stamps.items()
    }
    term("gc_CS101_fullgc_2026-12-02-09-00-00.xls", text.encode("utf-16"), names, receipts)
    call("export", "blackboard", "etcd.csv", "--open-as-zero")
    found = list(
        csv.reader(io.StringIO(Path("blackboard.xls").read_text("utf-16")), delimiter="\t")
    )
    assert found[0] == [*head[:6], head[7]]
    assert {row[2]: row[6] for row in found[1:]} == {
        "ada01": "36",
        "jm02": "14",
        "wang3": "34",
        "bob04": "0",
    }


@given(
    st.text("aZé'- .,12王()"),
    st.booleans(),
    st.integers(1),
    st.integers(1),
    st.text("ab_-1 2().", min_size=1),
)
def test_whatever_canvas_writes_is_read_back(
    name: str, late: bool, user: int, attachment: int, file: str
) -> None:
    """It keeps only letters and digits of a name, and joins all parts with a character that file
    names may also contain.
    """
    called = "".join(letter for letter in name.lower() if letter.isalnum())
    found = sender("_".join([called, *["LATE"] * late, str(user), str(attachment), file]))
    assert (found.platform, found.names, found.is_late, found.file) == (
        "Canvas",
        tuple(filter(None, (f"Canvas {user}", called))),
        late,
        file,
    )


# -- Gradescope, which runs a program instead of importing a table ---------------------------------

UV = """for environment; do :; done
mkdir -p "$environment/bin"
printf '#!/bin/sh\\n[ "$2" = pip ] && exit\\nexec {} "$@"\\n' > "$environment/bin/python"
chmod +x "$environment/bin/python"
"""
INSTALLERS = {
    "apt-get": 'echo "apt-get $*" >> installed\n',
    "npm": "exit 1\n",
    "python3": '[ "$*" = "-m pip install --target $5 uv" ] && mkdir -p "$5/bin" && cp "${0%/*}/uv" "$5/bin"',
    "uv": UV,
}
"""Replacements for Ubuntu's package manager, for its Python, which can only install uv, and for uv,
so that tests download nothing.
"""


class Machine:
    """Gradescope's machine, built from the archive according to its documentation, in a test folder
    instead of /autograder.
    """

    def __init__(self, folder: Path, archive: Path) -> None:
        self.folder = folder / "autograder"
        self.tools = folder / "tools"
        self.tools.mkdir()
        for name, text in INSTALLERS.items():
            (self.tools / name).write_text(f"#!/bin/sh\n{text.replace('{}', sys.executable)}")
            (self.tools / name).chmod(0o755)
        with zipfile.ZipFile(archive) as packed:
            packed.extractall(self.folder / "source")
        for name in ("setup.sh", "run_autograder"):
            text = (
                (self.folder / "source" / name).read_text().replace("/autograder", str(self.folder))
            )
            (self.folder / name).write_text(text)
        self.call("setup.sh")

    def call(self, name: str) -> None:
        """Run one of the two scripts."""
        path = os.pathsep.join([str(self.tools), os.defpath])
        done = subprocess.run(
            ["bash", name],
            cwd=self.folder,
            env={"PATH": path},
            capture_output=True,
            text=True,
            check=False,
            timeout=120,
        )
        assert done.returncode == 0, done.stderr

    def result(self, notebook: bytes) -> dict[str, Any]:
        """Return the result that Gradescope reads after this submission."""
        shutil.rmtree(self.folder / "submission", ignore_errors=True)
        (self.folder / "submission").mkdir()
        (self.folder / "submission" / "etcd.ipynb").write_bytes(notebook)
        metadata = {
            "id": 1,
            "users": [{"email": "ada@example.org", "id": 7, "name": "Ada Lovelace"}],
        }
        (self.folder / "submission_metadata.json").write_text(json.dumps(metadata))
        self.call("run_autograder")
        found: dict[str, Any] = json.loads((self.folder / "results" / "results.json").read_text())
        return found


def test_gradescope(term: Callable[..., str], tmp_path: Path) -> None:
    """For a graded notebook, the uploaded archive returns its final marks, including manual
    changes; a newer one is graded there.
    """
    people = {
        "Ada Lovelace": "00123456",
        "王小明": "00123457",
        "Jürgen Müller": "00123458",
        "Bob Noyce": "00123459",
    }
    head = "First Name,Last Name,SID,Email,Role,Section\nTina,Assistant,,ta@example.org,TA,\n"
    rows = (
        f"{','.join(name.split() if ' ' in name else (name, ''))},{sid},{sid}@example.org,Student,A\n"
        for name, sid in people.items()
    )
    names = {
        name: (people[name], f"assignment_4_export/submission_{at}/etcd.ipynb")
        for at, name in enumerate(MARKS)
    }
    metadata = "---\n" + "".join(
        f"submission_{at}:\n  :submitters:\n  - :name: {name}\n    :sid: '{people[name]}'\n   "
        f" :email: {people[name]}@example.org\n  :created_at:"
        f" 2026-12-0{2 if name.startswith('J') else 1} 16:55:00.000000000 Z\n  :score: 0.0\n"
        for at, name in enumerate(MARKS)
    )
    term(
        "CS101_roster.csv",
        (head + "".join(rows)).encode(),
        names,
        {"assignment_4_export/submission_metadata.yml": metadata},
    )
    call("manual", "set", "etcd.csv", "Ada Lovelace", "bonus", 2, "--why", "found our mistake")
    call("export", "gradescope-autograder", "etcd.csv", "--open-as-zero")
    assert "with the grades" not in call(
        "export", "gradescope-autograder", "etcd", "-o", "another-class.zip"
    )
    machine = Machine(tmp_path, Path("autograder.zip"))
    with zipfile.ZipFile("download.zip") as archive:
        notebooks = {person: archive.read(name) for person, (_, name) in names.items()}
    assert {
        person: machine.result(notebook)["score"] for person, notebook in notebooks.items()
    } == {
        "Ada Lovelace": 38,
        "王小明": 34,
        "Jürgen Müller": 14,
    }
    student = json.loads(notebooks["王小明"])["metadata"]["k8sedu"]["homework"]["student"]
    own_work = {"q5": "watch_from = given['q5']['listed_at'] + 1"}
    assert machine.result(answered(Path("release", student, "etcd.ipynb"), own_work))["score"] == 2
    assert "bubblewrap" in (machine.folder / "installed").read_text()
