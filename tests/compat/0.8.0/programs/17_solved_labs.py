"""Six lessons restore a lab's actions and its solved task, and a notebook restores a click from a real browser."""

import contextlib
import json
import shutil
import tempfile
from pathlib import Path

from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output

from k8sedu.course import lessons

tasks, set_task = [], lessons.task
lessons.task = lambda *arguments, **options: tasks.append(set_task(*arguments, **options)) or tasks[-1]


def end(lab):
    return lab.trace[-1].frame


def leaders(lab):
    return [name for name, node in end(lab).nodes.items() if node.role == "leader"]


# notebook: the lab's variable, and a fact that only the restored actions make true
FACTS = {
    "01_raft_election.ipynb": ("healthy", leaders),
    "08_two_trees.ipynb": ("accident", lambda lab: lab.trace.to_dataframe("trees")[["revision", "key", "value"]].values.tolist()[-1]),
    "16_borg.ipynb": ("small", lambda lab: [str(task.state) for task in end(lab).tasks.values() if task.user == "you"]),
    "35_kube_scheduler.ipynb": ("waiting", lambda lab: [step.detail.node for step in lab.trace.where("assume")]),
    "38_service_and_endpoints.ipynb": ("release", lambda lab: [(line.kind, str(line.outcome)) for line in lab.trace.script[-3:]]),
    "23_kubelet.ipynb": ("replicas", lambda lab: {name: pod.containers.web.restarts > 0 for name, pod in end(lab).pods.items()}),
    "labq.ipynb": ("lab", leaders),
}
shell = InteractiveShell.instance()
for stored in ("progress-labs", "browser-lab"):
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        shutil.copytree(Path(__file__).parent.parent / stored, folder, dirs_exist_ok=True)
        for notebook, cells in json.loads(Path("cells.json").read_bytes()).items():
            shell.reset()
            tasks.clear()
            shell.user_ns["__session__"] = notebook
            for shell.k8sedu_cell_id, code in cells.items():
                with capture_output():
                    shell.run_cell(code).raise_error()
            name, fact = FACTS[notebook]
            lab = shell.user_ns[name]
            print(notebook, "restored actions:", lab.kept, fact(lab), "solved:", [task.is_done for task in tasks])
