"""Lessons 16, 35 and 39 restore a solved puzzle with the same result."""

import runpy
from pathlib import Path

print_puzzles = runpy.run_path(str(Path(__file__).parent.parent / "progress-puzzles/restore.py"))["print_puzzles"]
print_puzzles({"16_borg.ipynb": "sale", "35_kube_scheduler.ipynb": "shop", "39_kube_proxy_modes.ipynb": "shop"})
