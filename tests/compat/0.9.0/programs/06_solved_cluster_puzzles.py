"""Lessons 23, 31 and 38 restore a solved puzzle in a cluster with the same result."""

import runpy
from pathlib import Path

print_puzzles = runpy.run_path(str(Path(__file__).parent.parent / "progress-puzzles/restore.py"))["print_puzzles"]
print_puzzles({"23_kubelet.ipynb": "shop", "31_hpa.ipynb": "canteen", "38_service_and_endpoints.ipynb": "release"})
