"""What help says about every command: a summary for lists of commands, and an example.

They are kept here so that a list of commands imports none of them. Tests compare this table with
the commands, and parse each example.
"""

from collections.abc import Mapping
from typing import NamedTuple


class Summary(NamedTuple):
    """A sentence that fits one line of a list, and the words after the command in an example."""

    text: str
    arguments: str = ""


HELP_SECTIONS: Mapping[str, tuple[str, ...]] = {
    "Learn": ("lab", "practice", "notes", "doctor"),
    "Animate your own files": ("follow", "play"),
    "Make slides and lessons": ("slides", "vote", "lesson", "page", "site", "figures"),
    "Set and grade assignments": ("homework", "quiz"),
    "Explore one system": ("raft", "etcd", "borg", "schedule", "kube"),
}
"""The headings of `k8sedu --help`, each with its commands."""

SUMMARIES: Mapping[str, Summary] = {
    "lab": Summary("Open the course in JupyterLab. Start here."),
    "practice": Summary("Practice with kubectl on a cluster that has a problem.", "undo"),
    "notes": Summary("Print notes on Kubernetes, each checked by a run.", "--language zh"),
    "doctor": Summary("Show what is installed, and how to get what is missing."),
    "follow": Summary("Run your manifests, and see how far their Pods get.", "web.yaml"),
    "play": Summary(
        "Turn a scenario or a saved run into an animation.", "vote.scenario -o vote.pptx"
    ),
    "slides": Summary(
        "Build slides from a notebook, or a built-in deck by name.", "raft -o raft.html"
    ),
    "vote": Summary(
        "Let a class vote by phone.",
        '"Who becomes leader?" n1 n2 nobody --listen 192.168.1.20:8000',
    ),
    "lesson": Summary("Build the notebooks of your own lesson.", "votes.md"),
    "page": Summary("Run a notebook, and write it as an HTML page.", "talk.ipynb"),
    "site": Summary("Build a website of all lessons and lectures.", "-o site"),
    "figures": Summary(
        "Draw the figures of the course into a folder.", "kube-journey.svg -o figures"
    ),
    "homework": Summary(
        "Release, check and grade homework, and give feedback.", "release core --students class.csv"
    ),
    # In the order in which an instructor uses the commands during a term.
    "homework release": Summary("Create the students' notebooks.", "core --students class.csv"),
    "homework vary": Summary("Change the rules of some questions.", "raft --seed fall"),
    "homework new": Summary("Create your own assignment from Markdown.", "rain.md"),
    "homework import": Summary("Convert an Otter or nbgrader notebook.", "hw1.ipynb"),
    "homework check": Summary("Run the checks that a student can see.", "core.ipynb"),
    "homework collect": Summary(
        "Sort a platform's download by student.", "download.zip --students class.csv"
    ),
    "homework grade": Summary(
        "Grade a folder of submissions.", "submissions/ --students class.csv -o core.csv"
    ),
    "homework manual": Summary("Grade written answers, or change any grade.", "out raft.csv"),
    "homework manual out": Summary("Export the written answers as a table.", "raft.csv"),
    "homework manual in": Summary(
        "Import the points and comments from a filled table.", "raft.csv manual.csv"
    ),
    "homework manual set": Summary(
        "Set a student's points for one question.", 'raft.csv ada q2 5 --why "ambiguous task"'
    ),
    "homework manual settle": Summary(
        "List or settle the grades that need a decision.", "core.csv --keep"
    ),
    "homework manual withdraw": Summary(
        "Withdraw decisions or submissions.", 'core.csv 17 --why "wrong student"'
    ),
    "homework feedback": Summary("Write a page for every student.", "core.csv"),
    "homework report": Summary("Write a report about the class.", "core.csv"),
    "homework explain": Summary("Explain a student's grade line by line.", "core.csv ada"),
    "homework export": Summary(
        "Export the grades for a platform.", "canvas core.csv --students gradebook.csv"
    ),
    "homework similarity": Summary("Find submissions that share code.", "core.csv"),
    "quiz": Summary("Write variants of an exam, with an answer key.", "elections --variants 4"),
    "raft": Summary(
        "Solve a Raft situation, or repeat the papers' measurements.",
        "experiment fig16 --trials 100",
    ),
    "raft situation": Summary(
        "Say who can be elected and what is committed, and why.",
        "exam.txt -o figure.png --key key.png",
    ),
    "raft experiment": Summary(
        "Repeat the measurements of the Raft paper and thesis.", "fig16 --trials 100"
    ),
    "raft experiment fig16": Summary(
        "Measure the time without a leader after a crash.", "--trials 100"
    ),
    "raft experiment split": Summary("Calculate and count how often votes split.", "--n 5 --s 4"),
    "raft experiment wan": Summary("Measure elections across a continent.", "--failed 0,1"),
    "etcd": Summary("Read a real etcd's data, or serve the model as an etcd.", "serve --members 3"),
    "etcd inspect": Summary(
        "Show the keys, leases and terms in a real etcd's data.", "snapshot.db"
    ),
    "etcd replay": Summary(
        "Replay transcripts of a real etcd, and compare responses.", "transcript.jsonl"
    ),
    "etcd serve": Summary("Serve the model to etcdctl and other clients.", "--members 3"),
    "borg": Summary("Repeat the measurements of the Borg paper.", "experiment compaction"),
    "borg experiment": Summary("Run one of the experiments on a synthetic cell.", "compaction"),
    "borg experiment bucketing": Summary("Compare exact requests with rounded ones.", "--trials 3"),
    "borg experiment cells": Summary(
        "Compare one large cell with several small ones.", "--trials 3"
    ),
    "borg experiment compaction": Summary(
        "Count the machines that each scoring policy needs.", "--chart compaction.svg"
    ),
    "borg experiment segregation": Summary(
        "Compare a shared cell with cells for prod and non-prod.", "--trials 3"
    ),
    "borg experiment switches": Summary(
        "Measure what the scheduler's three optimizations save.", "--chart switches.svg"
    ),
    "schedule": Summary(
        "Compare cluster managers, or pack a real trace.", "compare --managers borg,kube"
    ),
    "schedule compare": Summary(
        "Run one workload under several cluster managers.", "--managers borg,kube"
    ),
    "schedule openb": Summary(
        "Pack Alibaba's GPU trace, and count the allocated GPUs.",
        "--nodes nodes.csv --pods pods.csv",
    ),
    "kube": Summary("Schedule Pods, trace a request, or serve a model cluster.", "serve"),
    "kube route": Summary(
        "Trace a request through the rules of a node.",
        "web.yaml --from pod/client --to http://web:80 --explain",
    ),
    "kube run": Summary(
        "Run your own controller on the cluster of your kubeconfig.",
        "shop.py --definition shop.yaml --apply",
    ),
    "kube schedule": Summary(
        "Show where Pods are placed, or why they stay Pending.",
        "web.yaml --nodes cluster.yaml --explain",
    ),
    "kube serve": Summary("Serve a model cluster to the real kubectl.", "--nodes 5"),
}
"""The words that name a command → its summary."""
