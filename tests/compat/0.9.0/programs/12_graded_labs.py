"""Answers from labs and puzzles earn the same points again, and the secret gives the same notebook with the same values."""

import contextlib
import csv
import json
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main


def call(line):
    return int(CliRunner().invoke(main, ["homework", *line.split()], catch_exceptions=False).exit_code)


def read_cells(file):
    return [cell for cell in json.loads(Path(file).read_bytes())["cells"] if cell["id"] != "k8sedu-defaults"]


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    shutil.copytree(Path(__file__).parent.parent / "homework-labs", folder, dirs_exist_ok=True)
    print("grade:", call("grade submissions -o g.csv --upgrade --workers 1"))
    with open("g.csv", encoding="utf-8-sig", newline="") as file:
        for row in csv.DictReader(file):
            # There would be a note if a shortened check or a student's value were taken for an edit.
            print(row["student"], row["status"], [float(row[f"q{n}"]) for n in (1, 2, 3, 4)], "notes:", bool(row["notes"]))
    print("release:", call("release labs.ipynb --student s2 -o again"))
    # A new notebook names its release in the metadata, and no longer calls `set_defaults`.
    print(read_cells("again/s2/labs.ipynb") == read_cells("release/s2/labs.ipynb"))
