"""Every saved lab comes back with the effects of its actions, in a notebook or from a page's recipe."""

import contextlib
import json
import runpy
import shutil
import tempfile
from pathlib import Path
from types import SimpleNamespace

from IPython.core.interactiveshell import InteractiveShell
from IPython.display import display
from IPython.utils.capture import capture_output

from k8sedu.web.live.laboratories import open_from_recipe

LABS = Path(__file__).parent.parent / "labs"
RECIPES = json.loads((LABS / "recipes.json").read_bytes())
uses = SimpleNamespace(**runpy.run_path(str(LABS / "uses.py")))


def print_facts(title, lab, lines):
    print(title)
    for fact in dict.fromkeys(fact for _, fact in lines if not fact.startswith("changed(")):
        print(f"  {fact} =>", uses.evaluate(fact, lab))
    lab.close()


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    shutil.copy(LABS / ".k8sedu-laboratories.json", folder)
    shell = InteractiveShell.instance()
    shell.user_ns["__session__"] = "labs.ipynb"
    try:
        for name, opening, lines in uses.read_uses():
            if name in RECIPES:
                print_facts(f"{name}, from its recipe", open_from_recipe(RECIPES[name]), lines)
            if name.endswith("-methods"):  # a notebook saves only what its reader clicks
                continue
            shell.k8sedu_cell_id = name
            with capture_output():  # after a correction of its model, a lab may say that the run differs
                display(lab := uses.execute(opening))
            print_facts(f"{name}, restored actions: {lab.kept}", lab, lines)
    finally:
        InteractiveShell.clear_instance()
