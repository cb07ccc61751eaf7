"""The last step of each animation in a lecture shows the answer of its heading.

`test_lecture_walkthroughs.py` tests the other four lectures.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
from support.picture_laws import broken, said

from k8sedu.stage import Player
from k8sedu.stage.scenes.motion import text_at

LECTURES = Path(__file__).parents[2] / "notebooks" / "lectures"
ANSWERS = {
    "pods": {
        "how many containers start": ("app", "logs", "pause"),
        "when does the address change": ("10.244.1.3 (was 10.244.1.2)",),
        "what does kubectl get pods say": ("Running", "1 of 1 ready", "hung", "lost"),
        "when does it respond": ("5 restarts", "0 of 1 ready", "loading"),
        "does a liveness probe help": ("1 restart", "3 of 3", "600 lost"),
        "which Pod is evicted": ("has evicted web", "more than it requested", "request 300Mi"),
    },
    "scaling": {
        "do they start together": ("3 Pods ready", "db:1, not ready", "data-db-2"),
        "what is in its file": ("finds: order 1", "cordoned"),
        "when does `db-0` return": ("off", "3 Pods ready", "taint nodes", "400 s"),
        "what starts its log collector": ("node-4 joins", "DaemonSet log has 4 Pods ready"),
        "does each node always have one": ("template: fluentd:2", "starting"),
        "when are there ten Pods": ("from 7 to 10 Pods", "load 20/s"),
        "does autoscaling keep up": ("14,000 lost",),
        "when do the first Pods stop": ("from 10 to 5 Pods", "the last 300 s"),
        "which outage lasts longest": ("Deployment queue", "1 ready endpoint", "7,040 lost"),
    },
    "workloads": {
        "which acts first": ("API server", "controller manager", "scheduler", "kubelet"),
        "what replaces it": ("ReplicaSet web:1", "wants 4, has 4", "delete pod"),
        "how many new Pods": ("1 restart", "wants 4, has 4"),
        "does it still count": ("No owner", "app=debug", "selects app=web", "wants 4, has 4"),
        "what happens first": ("web:2, ready", "at least 4", "at most 5"),
        "what do users notice": ("98 lost", "web:2, not ready", "14 s"),
        "which Pods serve users": ("The rollout waits", "3 available", "wants 3, has 3"),
        "rollout undo": ("wants 4 Pods of web:1", "4 available"),
        "when are they replaced": ("4 Pods ready", "web:1, not ready", "400 s"),
        "how many requests are lost": ("API server", "answered, 0 lost"),
    },
}
"""Lecture → words of a question → what the last step must show."""


def animations(name):
    """Run the cells of a lecture that end in an animation, and yield each with its heading."""
    cells = json.loads((LECTURES / f"{name}.ipynb").read_text("utf-8"))["cells"]
    shell, heading = InteractiveShell.instance(), ""
    try:
        for cell in cells:
            source = "".join(cell["source"])
            if cell["cell_type"] == "markdown":
                heading = source if source.startswith("## ") else heading
                continue
            with capture_output():
                result = shell.run_cell(source)
            result.raise_error()
            if isinstance(result.result, Player):
                yield heading, result.result.film.lecture or result.result.film
    finally:
        InteractiveShell.clear_instance()


@pytest.mark.parametrize("name", ANSWERS)
def test_the_last_step_shows_the_answer(name, monkeypatch):
    """Every animation has its answer in the picture or the caption, and keeps the laws."""
    monkeypatch.chdir(LECTURES)
    found = list(animations(name))
    for (heading, film), (question, answer) in zip(found, ANSWERS[name].items(), strict=True):
        assert question in heading
        last = film.frames[-1]
        seen = " | ".join([text_at(last.scene.caption, 0, "en"), *said(last).values()])
        assert [words for words in answer if words not in seen.replace("**", "")] == [], seen
        assert broken(film, lines=2 if name == "pods" else 1) == []
