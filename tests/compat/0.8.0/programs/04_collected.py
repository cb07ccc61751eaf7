"""A folder of `collect` keeps its group and each notebook's sender, and the secret gives the same release."""

import contextlib
import csv
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main


def call(line):
    return int(CliRunner().invoke(main, ["homework", *line.split()], catch_exceptions=False).exit_code)


def read_points():
    with open("grades.csv", encoding="utf-8-sig", newline="") as file:
        return {row["student"]: float(row["points"]) for row in csv.DictReader(file)}


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    shutil.copytree(Path(__file__).parent.parent / "homework-groups", folder, dirs_exist_ok=True)
    print(call("grade submissions --students class.csv --assignment quorums.ipynb --workers 1"), read_points())
    Path("groups.csv").write_text("student,group\ns1,blue\ns3,blue\n", encoding="utf-8")
    print(call("grade --groups groups.csv --workers 1"), read_points())  # the superseded notebook counts again
    print(call("check submissions/s2/quorums/quorums.ipynb"))  # without the file of the external block
    shutil.copy("submissions/s2/quorums/quorums.ipynb", "release/s1/answered.ipynb")
    print(call("check release/s1/answered.ipynb"))
    call("release quorums.ipynb --student s1 -o again")
    print([file.read_bytes() == Path("release/s1", file.name).read_bytes() for file in sorted(Path("again/s1").iterdir())])
