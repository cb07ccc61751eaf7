"""Refused files do not displace earlier work. Each line shows a command's status, the points, and who is left out of an export."""

import contextlib
import csv
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main

# After their work, s1 has sent a lesson, s2 and s4 the handout, s3 an empty notebook, and s5 another assignment, all of them late.
# 0.8.0 gave s1 and s2 no points. The grades of s2 and s3 were accepted as they are, and the file of s4 was withdrawn.
LINES = [
    "manual settle g.csv",
    "grade -o g.csv --upgrade --workers 1",
    "manual withdraw g.csv 51",  # the handout of s4 is back
    "manual settle g.csv s5 --as-is",
    # s1 sends late work. s7 has sent work and then the handout, which `collect` has set aside.
    "grade fourth -o g.csv --workers 1",
    "manual settle g.csv --as-is",
]


def call(line):
    return int(CliRunner().invoke(main, ["homework", *line.split()], catch_exceptions=False).exit_code)


def read_rows(file):
    with open(file, encoding="utf-8-sig", newline="") as text:
        return list(csv.DictReader(text))


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    shutil.copytree(Path(__file__).parent.parent / "homework-refused", folder, dirs_exist_ok=True)
    for number, line in enumerate(LINES):
        status = call(line)
        points = {row["student"]: float(row["points"]) for row in read_rows("g.csv")}
        call(f"export gradescope g.csv -o export-{number}")
        left_out = [student for student in points if not Path(f"export-{number}", student).exists()]
        print(line, "->", status, list(points.values()), left_out)
