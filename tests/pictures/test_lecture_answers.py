"""In the lectures on Pods and controllers, each picture shows what its sentence says, and the last
one shows the answer to its heading.

`test_lecture_walkthroughs.py` tests the lectures on Raft, etcd, the scheduler and Services.
"""

import ast
import json
from collections.abc import Iterator

import matplotlib.pyplot as plt
import pytest
from support.picture_laws import broken, said

from k8sedu.slides import catalogue
from k8sedu.stage import Player
from k8sedu.stage.animation.document import Document

EVIDENCE = {
    "pods": {
        "Which container holds": {
            "lists two": ["app", "logs", "not pause"],
            "A third one": ["held by the pause container"],
        },
        "when does the address change": {
            "We kill app": ["10.244.1.2", "1 restart", "not 10.244.1.3"],
            "We kill pause": ["10.244.1.3 (was 10.244.1.2)"],
        },
        "what does kubectl get pods say": {
            "One application **hangs**": ["9jlp8 | hangs", "| 0 lost"],
            "stays Running": ["9jlp8 | hangs", "Running, 1/1", "clients give up", "28 lost"],
        },
        "what do the probes do": {
            "traffic stops": ["hung, not ready", "sends it no requests", "not restart"],
            "fails too": ["1 restart"],
            "ready again": ["1 of 1 ready", "1 restart", "not hung"],
        },
        "how many starts": {
            "waits 10 s": ["back-off: 10 s left", "1 restart"],
            "six times": ["6 restarts", "waits 300 s", "CrashLoopBackOff"],
        },
        "when does it respond": {
            "third check fails": ["loading", "3 of 3"],
            "No container gets": ["3 restarts", "loading"],
        },
        "does a liveness probe help": {
            "but 40 arrive": ["40 a second", "capacity 30/s"],
            "times out": ["liveness probe", "2 probes timed out", "| 0 lost"],
            "restarts a working": ["dj89h | not listening | 1", "39 lost"],
            "other two follow": ["9jlp8 | not listening | 1", "ljccm | not listening | 1"],
        },
        "evicted repeatedly": {
            "has to **evict**": ["evicted", "MemoryPressure", "pending"],
            "same node": ["not pending", "not MemoryPressure"],
            "the next Pod": ["2h46q | evicted", "w9rhl | evicted"],
        },
        "which Pod is evicted": {
            "almost full": ["150Mi, no request", "290Mi, request 300Mi", "not Evicted"],
            "evicts it": ["evicted while using 150Mi, no request", "300Mi, request 300Mi"],
        },
    },
    "scaling": {
        "do they start together": {
            "only db-0": ["has 1", "db-1 waits until db-0 is ready"],
            "db-1 follows": ["has 2", "db-2 waits until db-1 is ready"],
            "created last": ["has 3", "waits until db-2 is ready", "data-db-2"],
        },
        "what is in its file": {
            "delete db-0": ["db-0 | terminating"],
            "finds: **order 1**": ["data-db-0", "has 3"],
        },
        "when does `db-0` return": {
            "stays terminating": ["db-0 | terminating", "has 2"],
            "Only now": ["has 3", "data-db-0", "out-of-service", "not terminating"],
        },
        "what starts its log collector": {
            "creates one": ["DaemonSet log", "wants 4", "pending"],
            "starts on node-4": ["wants 4, has 4", "not pending", "not starting"],
        },
        "does each node always have one": {
            "first deletes": ["terminating", "has 2"],
            "no working collector": ["template: fluentd:2", "starting", "not terminating"],
        },
        "when are there ten Pods": {
            "wants three": ["2 Pods × 107 % CPU ÷ 80 % target = 2.67 → 3"],
            "still behind": ["has 7", "load 385/s"],
            "tenth Pod": ["10 ready endpoints", "load 20/s"],
        },
        "does autoscaling keep up": {
            "nine arrive": ["9 a second", "capacity 20/s", "| 0 lost"],
            "Now 27 arrive": ["27 a second", "capacity 20/s", "clients give up"],
            "adds a Pod": ["capacity 30/s", "wait 9.6 s"],
            "Four Pods are enough": ["capacity 40/s", "564 lost", "not clients give up"],
        },
        "when do the first Pods stop": {
            "highest result": ["has 10", "the last 300 s"],
            "remove Pods": ["wants 5, has 5"],
        },
        "two Services lose requests": {"A third of the pages": ["4,000 lost", "400 lost"]},
        "loses requests the longest": {
            "only its other Pods": ["Pods left: 8 of 12", "51 s", "not 352 s"],
            "five more minutes": ["Pods left: 0 of 1", "352 s"],
        },
    },
    "workloads": {
        "reacts to the manifest first": {
            "writes a ReplicaSet": ["watch", "write", "ReplicaSet", "not scheduler"],
            "creates the Pods": ["| Pod", "not scheduler"],
            "only watch and write": ["kubelet", "API server", "this Pod"],
        },
        "what replaces it": {
            "no longer counts": ["terminating", "wants 4, has 3"],
            "creates a new one": ["pending", "wants 4, has 4"],
            "right again": ["wants 4, has 4", "not dj89h | ready", "not terminating"],
        },
        "how many new Pods": {
            "All four containers": ["error", "not | ready"],
            "still count": ["1 restart", "wants 4, has 4", "not error"],
        },
        "does it still count": {
            "only three": ["No owner", "wants 4, has 3"],
            "a replacement": ["No owner", "app=debug", "selects app=web", "wants 4, has 4"],
        },
        "manages ReplicaSets": {"the other down": ["ReplicaSet web:1", "ReplicaSet web:2"]},
        "what happens first": {
            "rollout waits": ["5 Pods, at most 5", "starting", "not terminating"],
            "five are available": ["5 available", "not terminating"],
            "Only now": ["terminating", "4 available", "not starting"],
        },
        "At most five Pods": {"now run web:2": ["web:2, ready", "at least 4", "at most 5"]},
        "what do users notice": {
            "no endpoints": ["| 0 ready endpoints"],
            "is back": ["4 ready endpoints", "98 lost", "web:2, not ready"],
        },
        "which Pods serve users": {
            "both limits are reached": ["5 Pods, at most 5", "3 available, at least 3", "error"],
            "three old Pods stay": ["3 ready endpoints", "answered, 0 lost", "wants 3, has 3"],
        },
        "rollout undo": {
            "Undo copies": ["wants 4 Pods of web:1"],
            "both can go": ["wants 0, has 0", "terminating"],
            "scales up": ["wants 4 Pods of web:1", "wants 4, has 4, rev. 3"],
        },
        "when are they replaced": {
            "still listed": ["off", "not NotReady"],
            "still count": ["NotReady", "wants 4, has 4", "not 6qzst"],
            "Only then": ["6qzst | ready", "6nz8d | ready", "400 s"],
        },
        "how many requests are lost": {"no request is lost": ["841 answered, 0 lost"]},
    },
}
"""Lecture → words of a heading → words of a sentence → texts that its picture shows, or does "not"
show. The last entry below a heading is the last sentence of its walkthrough.
"""


def run_walkthroughs(name: str) -> Iterator[tuple[str, Document]]:
    """Run all cells of a lecture, and yield each animation with its heading."""
    cells = json.loads(catalogue.find_deck_notebook(name).read_text("utf-8"))["cells"]
    variables = {}
    heading = ""
    for cell in cells:
        source = "".join(cell["source"])
        if cell["cell_type"] == "markdown":
            heading = source if source.startswith("## ") else heading
            continue
        result = None
        for statement in ast.parse(source).body:
            run = eval if isinstance(statement, ast.Expr) else exec
            result = run(ast.unparse(statement), variables)
        plt.close("all")
        if isinstance(result, Player):
            yield heading, result.film.lecture or result.film


@pytest.mark.parametrize("name", EVIDENCE)
def test_the_last_step_shows_the_answer(name: str) -> None:
    """A sentence is the author's claim, so only the picture counts as evidence."""
    walkthroughs = list(run_walkthroughs(name))
    mismatches = []
    for (heading, film), (words, evidence) in zip(
        walkthroughs, EVIDENCE[name].items(), strict=True
    ):
        assert words in heading
        sentences = [frame for frame in film.frames if frame.is_key]
        assert not sentences[0].is_answer
        assert [frame.is_answer for frame in sentences].count(True) == heading.count("? → ")
        assert list(evidence)[-1] in sentences[-1].scene.caption.en
        for claim, texts in evidence.items():
            (sentence,) = (frame for frame in sentences if claim in frame.scene.caption.en)
            picture = " | ".join(said(sentence).values())
            mismatches += [
                (claim, text, picture)
                for text in texts
                if (text.removeprefix("not ") in picture) == text.startswith("not ")
            ]
        mismatches += [(heading, law) for law in broken(film)]
    assert not mismatches, "\n".join(map(str, mismatches))
