"""`core` and `shop` are graded again from their records. Their notebooks open each lab from its answer."""

import contextlib
import csv
import json
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output

from k8sedu.cli import main
from k8sedu.homework.assignment import notebook
from k8sedu.homework.assignment.external_cells import build_files

shell = InteractiveShell.instance()
callbacks = list(shell.events.callbacks["post_run_cell"])
for name in ("core", "shop"):
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        shutil.copytree(Path(__file__).parent.parent / f"homework-{name}", folder, dirs_exist_ok=True)
        done = CliRunner().invoke(main, "homework grade -o g.csv --upgrade --workers 1".split(), catch_exceptions=False)
        with open("g.csv", encoding="utf-8-sig", newline="") as file:
            [row] = csv.DictReader(file)
        print(name, int(done.exit_code), {key: float(row[key]) for key in row if key.startswith("q")})
        # The package has only today's checks, so the student's file comes from the record.
        for file_name, content in build_files(notebook.read(Path("g.results/_assignment.ipynb"))).items():
            Path(file_name).write_bytes(content)
        shell.reset()
        for cell in json.loads(Path(f"submissions/s1/{name}.ipynb").read_bytes())["cells"]:
            role, source = cell["metadata"].get("k8sedu", {}), "".join(cell["source"])
            if cell["cell_type"] != "code" or role.get("picture") or cell["id"].endswith("-tests") or "NotImplementedError" in source:
                continue
            shell.k8sedu_cell_id = cell["id"]
            with capture_output():
                done = shell.run_cell(source, cell_id=cell["id"])
            done.raise_error()
            if role.get("lab"):
                lab = done.result
                offer = lab.card["answer"]
                print(name, offer["cell"], "lines in the lab:", len(lab.trace.script), "differs from the answer:", offer["is_open"])
shell.events.callbacks["post_run_cell"][:] = callbacks  # the labs must not follow the cells of a later program
