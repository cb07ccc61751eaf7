"""The shop's labs open with their arguments, and each action has its effect."""

import runpy
from pathlib import Path
from types import SimpleNamespace

uses = SimpleNamespace(**runpy.run_path(str(Path(__file__).parent.parent / "labs/uses.py")))

for name, opening, lines in uses.read_uses():
    print(name)
    lab = uses.execute(opening)
    for actions, fact in lines:
        uses.execute(actions)
        print(f"  {actions} =>", uses.evaluate(fact, lab))
    lab.close()
