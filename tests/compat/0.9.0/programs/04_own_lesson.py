"""A custom lesson with a puzzle restores its solution, and its source builds again."""

import contextlib
import json
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output

from k8sedu.cli import main

with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    shutil.copytree(Path(__file__).parent.parent / "progress", folder, dirs_exist_ok=True)
    shell = InteractiveShell.instance()
    names = shell.user_ns
    names["__session__"] = "rush.ipynb"
    try:
        for cell in json.loads(Path("rush.ipynb").read_bytes())["cells"]:
            if cell["cell_type"] == "code":
                shell.k8sedu_cell_id = cell["id"]
                with capture_output():
                    shell.run_cell("".join(cell["source"])).raise_error()
        lab = names["shop"]
        print("restored actions:", lab.kept, [line.kind for line in lab.trace.script])
        print("solved:", names["survive"].is_done, lab.verdict.is_solved, "par:", lab.verdict.meets_par, "cost:", lab.verdict.cost)
    finally:
        InteractiveShell.clear_instance()
    print(int(CliRunner().invoke(main, ["lesson", "rush.md"]).exit_code))
