"""Lessons, lectures and the manual use scripts and verbs, and not the older functions."""

import re
from pathlib import Path

import pytest
from support.taught_names import names_in, teaching_texts

ROOT = Path(__file__).parents[2]
TEXTS = {
    path.relative_to(ROOT): text
    for path, text in teaching_texts(ROOT)
    if {"sources", "lectures"} & {*path.relative_to(ROOT).parts}
}
MANUAL = {
    path.relative_to(ROOT): path.read_text(encoding="utf-8")
    for path in sorted([*ROOT.glob("README*.md"), *ROOT.glob("docs/**/*.md")])
    if path.name != "upgrading.md"  # it lists the older forms
}
WITHOUT_A_VERB = {
    # These draw recorded data or the result of a search, and neither is a run.
    "a_real_etcd.md": ["etcd.views.play([(file.name"],
    "term_and_revision.md": ["etcd.views.term_revision_timeline(etcd.specimens.responses())"],
    "consistency.md": ["protocol.play(inversion)"],
    "paxos.md": ["protocol.play(forgotten)"],
    "two_phase_commit.md": ["protocol.play(forgotten)"],
    # A search that finds nothing returns None, for which the function shows a sentence.
    "break_controller.md": ["kube.views.play(run)  # says that the search found nothing"],
    "objects_and_api.md": ["else kube.views.play(wrong)"],
    # These replay what a student has typed. A script would read the files that it names from disk.
    "access_control.md": ["dict(before.files), commands="],
    "configmaps_and_secrets.md": ["dict(before.files), commands="],
}
"""File → the calls whose picture no verb gives."""
NOT_FOR_RUNS = {
    "k8sedu.etcd.views.play",
    "k8sedu.etcd.views.term_revision_timeline",
    "k8sedu.kube.kubelet.views.play",
    "k8sedu.kube.views.play",
    "k8sedu.kube.views.scaling_timeline",
    "k8sedu.protocol.play",
}
"""The public functions that also accept a run, for which a verb does the same."""
OLDER_KEYWORD = re.compile(
    r"\b(?:raft|etcd|borg|scheduler|service|proxy|kube)\.simulate\("
    r"(?:[^()]|\((?:[^()]|\([^()]*\))*\))*?\b(faults|commands|changes|duration_ms|duration_s)="
)
"""A keyword that the script or `duration=` replaces. Keywords of nested calls do not count."""


def find_older_forms(text: str) -> list[str]:
    """Return the functions, fault objects and keywords that a verb or a script replaces."""
    names = {
        f"{module}.{name}"
        for module, name in names_in(text)
        if f"{module}.{name}" in NOT_FOR_RUNS or module == "k8sedu.sim.faults"
    }
    return sorted(names | {f"simulate({keyword}=)" for keyword in OLDER_KEYWORD.findall(text)})


@pytest.mark.parametrize("path", TEXTS, ids=Path.as_posix)
def test_a_lesson_or_lecture_uses_scripts_and_verbs(path: Path) -> None:
    """This includes hidden steps and solutions. An exception must still be needed."""
    text = TEXTS[path]
    for call in WITHOUT_A_VERB.get(path.name, []):
        assert call in text, "remove the call from WITHOUT_A_VERB"
        text = text.replace(call, "")
    assert find_older_forms(text) == []


@pytest.mark.parametrize("path", MANUAL, ids=Path.as_posix)
def test_the_manual_uses_scripts_and_verbs(path: Path) -> None:
    """This includes the generated pages. Only the chart of a real etcd's responses has no verb."""
    (recorded,) = WITHOUT_A_VERB["term_and_revision.md"]
    assert find_older_forms(MANUAL[path].replace(recorded, "")) == []
    assert "k8sedu.sim.faults" not in MANUAL[path]


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("from k8sedu import kube\nkube.views.play(run)", ["k8sedu.kube.views.play"]),
        ("from k8sedu.etcd import views\nviews.play(run)", ["k8sedu.etcd.views.play"]),
        ("from k8sedu.sim.faults import crash", ["k8sedu.sim.faults.crash"]),
        ("etcd.simulate(\n    clients=Clients(), faults=lines\n)", ["simulate(faults=)"]),
        ("kube.simulate(web, commands=lines)", ["simulate(commands=)"]),
        ("kube.kubelet.simulate(web, duration_s=9)", []),
        ("from k8sedu import raft\nraft.views.verdict(result)", []),
        ("borg.simulate(Workload.of(machines, [Job(duration_ms=9)]), duration='1s')", []),
    ],
)
def test_only_older_forms_are_reported(code: str, expected: list[str]) -> None:
    """A function without a verb is allowed, and so is the duration of a job."""
    assert find_older_forms(code) == expected
