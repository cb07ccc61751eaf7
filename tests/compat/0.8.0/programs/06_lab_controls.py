"""The labs that keep running open with their arguments, and each action has its effect."""

import runpy
from pathlib import Path
from types import SimpleNamespace

uses = SimpleNamespace(**runpy.run_path(str(Path(__file__).parent.parent / "labs/uses.py")))

for name, opening, lines in uses.read_uses():
    print(name)
    lab = uses.execute(opening)
    for actions, fact in lines:
        is_relative = fact.startswith("changed(")
        before = uses.evaluate(fact, lab) if is_relative else None
        uses.execute(actions)
        after = uses.evaluate(fact, lab)
        print(f"  {actions} =>", after != before if is_relative else after)
    lab.close()
