"""Answers, predictions, solved tasks and the actions beside them are restored, and a lesson's source builds again."""

import contextlib
import json
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output

from k8sedu.cli import main
from k8sedu.course import lock_puzzle


def run_cells(notebook, cells):
    shell.user_ns["__session__"] = notebook
    for shell.k8sedu_cell_id, code in cells.items():
        with capture_output():
            shell.run_cell(code).raise_error()


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    shutil.copytree(Path(__file__).parent.parent / "progress", folder, dirs_exist_ok=True)
    own_cells = json.loads(Path("majority.ipynb").read_bytes())["cells"]
    shell = InteractiveShell.instance()
    names = shell.user_ns
    try:
        run_cells("majority.ipynb", {cell["id"]: "".join(cell["source"]) for cell in own_cells if cell["cell_type"] == "code"})
        print("own lesson", names["needed"].answer, names["needed"].is_right, names["stop"].is_done, names["servers"].kept)
        print("predictions", names["guess"].answer, names["order"].answer)
        run_cells("10_lease.ipynb", json.loads(Path("lease-cells.json").read_bytes()))
        print("lesson 10", names["workers"].kept, lock_puzzle.check_overwrite(names["workers"].trace))
    finally:
        InteractiveShell.clear_instance()
    print(int(CliRunner().invoke(main, ["lesson", "majority.md"]).exit_code))
