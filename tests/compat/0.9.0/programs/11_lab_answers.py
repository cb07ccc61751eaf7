"""A student's notebook opens each lab from its answer cell, and restores the actions that are not in the answer yet."""

import contextlib
import json
import shutil
import tempfile
from pathlib import Path

from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output

# s2 has used the button, and acted again in the lab of q2. The handout gets the actions of the first session.
NOTEBOOKS = ["release/s2", "submissions/s2"]


def list_lines(lab):
    return [(line.kind, line.time_us) for line in lab.trace.script]


def count_ready(lab):
    return sum(pod.ready for pod in lab.trace[-1].frame.pods.values())


# a lab's cell: a fact that only the student's lines make true
FACTS = {
    "q1-lab": lambda lab: (list_lines(lab), lab.trace.where("become_leader")[-1].actor),
    "q2-lab": lambda lab: list(lab.design.lines),
    "q3-lab": count_ready,
}
shell = InteractiveShell.instance()
callbacks = list(shell.events.callbacks["post_run_cell"])
for name in NOTEBOOKS:
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        stored = Path(__file__).parent.parent / "homework-labs"
        shutil.copy(stored / ".k8sedu-laboratories.json", folder)
        shell.reset()
        shell.user_ns["__session__"] = "labs.ipynb"
        points = []
        for cell in json.loads((stored / name / "labs.ipynb").read_bytes())["cells"]:
            if cell["cell_type"] != "code":
                continue
            shell.k8sedu_cell_id = cell["id"]
            with capture_output():
                done = shell.run_cell("".join(cell["source"]), cell_id=cell["id"])
            done.raise_error()
            if cell["id"] in FACTS:
                lab = done.result
                offer = lab.card["answer"]
                print(name, offer["cell"], "restored actions:", lab.kept, "differs from the answer:", offer["is_open"], FACTS[cell["id"]](lab))
            elif cell["id"].endswith("-tests"):
                points.append(float(done.result))
        print(name, "points:", points)
shell.events.callbacks["post_run_cell"][:] = callbacks  # the labs must not follow the cells of a later program
