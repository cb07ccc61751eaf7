"""A part of `core` is graded again from its record, and its released notebook finds its checks in the package."""

import contextlib
import csv
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main

with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    shutil.copytree(Path(__file__).parent.parent / "homework-part", folder, dirs_exist_ok=True)
    done = CliRunner().invoke(main, "homework grade -o grades.csv --regrade --workers 1".split())
    with open("grades.csv", encoding="utf-8-sig", newline="") as file:
        print(int(done.exit_code), [(float(row["q2"]), float(row["q6"])) for row in csv.DictReader(file)])
    done = CliRunner().invoke(main, "homework check release/s1/core-q2-q6.ipynb".split())
    print(int(done.exit_code), "is not answered yet" in done.output)
