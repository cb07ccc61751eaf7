"""The Python side of a live page opens recipes that contain a run, a browser's address, and the labs of a live deck."""

import base64
import gzip
import json
import runpy
from pathlib import Path
from types import SimpleNamespace

from k8sedu.web.live.laboratories import PageLabs, open_from_recipe

LABS = Path(__file__).parent.parent / "labs"
RECIPES = json.loads((LABS / "recipes.json").read_bytes())
uses = SimpleNamespace(**runpy.run_path(str(LABS / "uses.py")))

for name, _, lines in uses.read_uses():
    if name in RECIPES:
        uses.print_facts(name, open_from_recipe(RECIPES[name]), lines)


def show(key, recipe, step, setup=None):
    """Ask for a lab as the browser does."""
    kinds = []
    page = PageLabs(lambda text: kinds.append(json.loads(text)[1]))
    page.hear(json.dumps([key, recipe, step, {"show": True}, setup]))
    print("  refused:", "refused" in kinds)
    return page.opened[key]


def list_lines(lab):
    return [(line.kind, *line.targets, str(line.outcome)) for line in lab.trace.script]


print("address")
packed = (LABS / "address.txt").read_text(encoding="utf-8").strip().removeprefix("#k8sedu=")
content = json.loads(gzip.decompress(base64.urlsafe_b64decode(packed + "==")))
lab = show(content["laboratory"], content["recipe"], content["step"])
print(" ", list_lines(lab), sorted(lab.trace[-1].frame.pods))

print("deck")
for plan in json.loads((LABS / "deck.json").read_bytes()):
    lab = show("slide", plan["recipe"], 0, plan.get("setup"))
    lab.press("scale", value=3)
    print(" ", list_lines(lab), "solved:", lab.puzzle and lab.verdict.is_solved)
