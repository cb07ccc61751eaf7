"""The class with every kind of decision continues from its record, without its downloads."""

import contextlib
import csv
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main

LINES = [
    "manual in grades.csv manual.csv",  # its rows have been imported already
    "manual in grades.csv pending.csv",
    "export moodle grades.csv",  # the grade of s8 is unsettled
    "manual settle grades.csv --withdraw",
    "grade -o grades.csv --workers 1",  # s10 and s11 get the corrected test
    "export moodle grades.csv",
]


def read_column(file, name):
    with open(file, encoding="utf-8-sig", newline="") as text:
        return [row[name] and float(row[name]) for row in csv.DictReader(text)]


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    shutil.copytree(Path(__file__).parent.parent / "homework-term", folder, dirs_exist_ok=True)
    for line in LINES:
        done = CliRunner().invoke(main, ["homework", *line.split()], catch_exceptions=False)
        print(line, "->", int(done.exit_code), read_column("grades.csv", "points"))
    print(read_column("moodle.csv", "Grade"))
