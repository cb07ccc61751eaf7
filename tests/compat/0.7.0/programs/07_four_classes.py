"""Four classes continue from their records. Each line shows a command's status, and the points afterward."""

import contextlib
import csv
import shutil
import tempfile
import zipfile
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main

REGRADE = "grade -o g.csv --regrade --workers 1"
CLASSES = {
    "decisions": ["manual in g.csv pending.csv", "export canvas g.csv", "new stale.md", REGRADE, "manual settle g.csv --keep --as-is", "export canvas g.csv"],
    "groups": ["export moodle g.csv", "grade d -o g.csv --regrade --workers 1", "feedback g.csv --for moodle"],
    "migrated": ["export canvas g.csv", "grade -o g.csv --extension s1 none", "manual set g.csv s2 q2 auto"],
    "core": ["export canvas g.csv", REGRADE, "feedback g.csv"],
}


def read_column(file, start):
    with open(file, encoding="utf-8-sig", newline="") as text:
        return [float(row[start]) for row in csv.DictReader(text)]


for name, lines in CLASSES.items():
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        shutil.copytree(Path(__file__).parent.parent / f"homework-{name}", folder, dirs_exist_ok=True)
        for line in lines:
            done = CliRunner().invoke(main, ["homework", *line.split()], catch_exceptions=False)
            print(f"{name}: {line} ->", int(done.exit_code), read_column("g.csv", "points"))
        if name == "groups":
            with zipfile.ZipFile("feedback.zip") as archive:
                print(read_column("moodle.csv", "Grade"), sorted(archive.namelist()))
