"""A notebook restores the saved actions in the shop's labs, with their effects."""

import contextlib
import runpy
import shutil
import tempfile
from pathlib import Path
from types import SimpleNamespace

from IPython.core.interactiveshell import InteractiveShell
from IPython.display import display
from IPython.utils.capture import capture_output

LABS = Path(__file__).parent.parent / "labs"
uses = SimpleNamespace(**runpy.run_path(str(LABS / "uses.py")))

with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    shutil.copy(LABS / ".k8sedu-laboratories.json", folder)
    shell = InteractiveShell.instance()
    shell.user_ns["__session__"] = "labs.ipynb"
    try:
        for name, opening, lines in uses.read_uses():
            shell.k8sedu_cell_id = name
            with capture_output():  # after a correction of its model, a lab may say that the run differs
                display(lab := uses.execute(opening))
            uses.print_facts(f"{name}, restored actions: {lab.kept}", lab, lines)
    finally:
        InteractiveShell.clear_instance()
