"""Two classes continue from their records alone, without the downloads: a regrade, a grade to settle, and an export."""

import contextlib
import csv
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main


def call(line):
    code = int(CliRunner().invoke(main, ["homework", *line.split()]).exit_code)
    with open("grades.csv", encoding="utf-8-sig", newline="") as file:
        points = [[row["student"], *(float(row[key]) for key in row if key == "points" or key[0] == "q")] for row in csv.DictReader(file)]
    print(line, "->", code, points)


@contextlib.contextmanager
def copy_of(name):
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        shutil.copytree(Path(__file__).parent.parent / name, folder, dirs_exist_ok=True)
        yield


with copy_of("homework-part"):
    call("grade -o grades.csv --regrade --workers 1")

with copy_of("homework-own"):
    call("export canvas grades.csv")  # the grade of s2 is unsettled
    call("grade -o grades.csv --regrade --workers 1")
    call("manual settle grades.csv --keep")
    call("export canvas grades.csv")
    call("manual set grades.csv s1 q3-why 2")
    call("manual in grades.csv manual.csv")  # its row has been imported already
    call("manual withdraw grades.csv 25")  # a withdrawal, so the override for q1 counts again
    call("feedback grades.csv")
    print(len(list(Path("feedback").rglob("*.html"))))
