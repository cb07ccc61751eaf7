"""A page opens each lab that keeps running from its recipe, with the effects of its actions."""

import json
import runpy
from pathlib import Path
from types import SimpleNamespace

from k8sedu.web.live.laboratories import open_from_recipe

LABS = Path(__file__).parent.parent / "labs"
RECIPES = json.loads((LABS / "recipes.json").read_bytes())
uses = SimpleNamespace(**runpy.run_path(str(LABS / "uses.py")))

for name, _, lines in uses.read_uses():
    if name in RECIPES:
        uses.print_facts(name, open_from_recipe(RECIPES[name]), lines)
