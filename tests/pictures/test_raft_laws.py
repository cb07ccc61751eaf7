"""Raft's pictures on the runs that users write: every kind of line, with real names and sizes."""

import re
import warnings
from dataclasses import replace
from itertools import groupby

import matplotlib.pyplot as plt
import pytest
from hypothesis import given, note
from hypothesis import strategies as st
from support import run_laws, user_scripts
from support.description_laws import check_descriptions
from support.picture_laws import broken, shown
from support.sentence_laws import check_cuts_are_needed, read_rows, sample_frames

from k8sedu import raft
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.views.election.film import film as raft_film
from k8sedu.sim.faults import Fault
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.scene import walk

SIZES = (3, 5, 7, 4, 9, 2)


@st.composite
def runs(draw, family: int):
    """Draw a run with one family of names. All families together have every kind of line."""
    sizes = SIZES[family:] + SIZES[:family]
    names = draw(user_scripts.names([user_scripts.SERVERS[family]], sizes))
    words = {
        "node": [*names, "leader", "follower"],
        "nodes": [" ".join(names[1:]), " ".join(names[:2])],
        "learners": names[:1],
        "groups": ["leader", " ".join(names[::2]), f"{names[0]} | {names[1]}"],
        "text": user_scripts.WRITES,
        "name": ["heartbeat", "append_entries", "request_vote"],
        "number": ["1", "2", "9"],
        "time": ["20", "160", "250"],
        "ratio": ["0.1", "0.5"],
        "ppm": ["-200000", "500"],
        "switch": ["on", "off"],
    }
    own = list(FAULTS)[family :: len(user_scripts.SERVERS)]
    kinds = [*own, FAULTS["request"], FAULTS["request"], FAULTS["crash"]]
    lines = draw(user_scripts.scripts(FAULTS, words, range(0, 700, 50), including=kinds, most=3))
    with warnings.catch_warnings(action="ignore"):  # of a role that no server has
        return raft.simulate(
            [f"at 0 timeout {names[0]}", *lines],
            situation=raft.Situation(dict.fromkeys(names, "")),
            seed=draw(st.integers(0, 99)),
            pre_vote=draw(st.booleans()),
            check_quorum=draw(st.booleans()),
            duration="800ms",
        )


def check_roles(run, film) -> None:
    """Crowns, crosses and the claim of a lost quorum agree with a state at the frame's time."""
    for frame in run_laws.key_frames(film):
        steps = [run.at(max(frame.time_us - 1, 0)), *run.between(frame.time_us, frame.time_us + 1)]
        # A small disc has no room for an icon, which then stands only beside the log.
        icons = {re.sub("^(node|logs)/", "", shape_id) for shape_id in shown(frame)}
        assert any(
            all(
                (f"{name}/cross" in icons) == (node.status == "stopped")
                and (f"{name}/crown" in icons) == ((node.status, node.role) == ("up", "leader"))
                for name, node in step.frame.nodes.items()
            )
            for step in steps
        )
    nodes = run[-1].frame.nodes.values()
    up = [node for node in nodes if node.status == "up"]
    end = run_laws.slides_of(film)[-1][1]
    if end.startswith("In the end"):
        assert f"leads term {max(node.term for node in up if node.role == 'leader')}:" in end
    if run[-1].kind == "end" and all(
        len(node.voters) == len(nodes) and not node.outgoing for node in nodes
    ):
        is_stuck = 2 * len(up) <= len(nodes)
        assert end.endswith(("is running.", "are running.")) == is_stuck
        assert not is_stuck or film.frames[-1].scene.title.en.startswith(("No ", "Two leaders"))


def check_rows(run, film) -> None:
    """In every form, the last description has each server's state and the end of its log."""
    for frames in (film.frames, film.phone, film.lecture.frames):
        rows = read_rows(frames[-1].scene)
        for name, node in run[-1].frame.nodes.items():
            role, term, *more = rows[name]
            assert role.endswith("leader") == ((node.status, node.role) == ("up", "leader"))
            assert (role == "down") == (node.status == "stopped")
            assert term.endswith(f"term {node.term}")
            if node.voted_for not in (None, name):
                assert f"voted for {node.voted_for}" in more
            for entry in (entry for entry in node.log[-1:] if entry.kind == "normal"):
                pattern = rf"{entry.index} \(term {entry.term}\) \w+ {re.escape(entry.data)}"
                assert re.search(pattern, ", ".join(rows[f"Log of {name}"]))


def check_faults_are_named(run, film) -> None:
    """Each fault on a page's lanes has a label, or shares one with a fault of its kind."""
    for frame in (frame for frame in film.frames if frame.is_key):
        ids = " ".join(shape.id for shape in walk(frame.scene.shapes))
        marked = {run[int(index)].kind for index in re.findall(r"fault/\d+/(\d+)", ids)}
        named = {run[int(index)].kind for index in re.findall(r"note/(\d+)", ids)}
        assert marked <= named


def find_log_panel(frame):
    """Return the box around the logs, if there is one. Each layout has a different one."""
    return shown(frame).get("logs/box")


def check_run(run) -> None:
    """Apply all laws to one run."""
    film = raft_film(run)
    faults = [Fault.parse(line, "raft") for line in run.parameters.faults]
    faults = [fault for fault in faults if fault.at_us < run.duration_us]
    results = {"request": "committed|stored", "timeout": "made it time out|loses term"}
    wins = run.where("become_leader")
    rows = {
        f"{row.index}/{row.term}": row.data
        for step in run
        for node in step.frame.nodes.values()
        for row in node.log
        if row.kind == "normal"
    }
    run_laws.check_lines(film, [(fault.at_us, results.get(fault.kind, "")) for fault in faults])
    run_laws.check_total(film, r"^\S+ leads term", len(wins))
    run_laws.check_pauses(film)
    run_laws.check_labels(film, r"(?:node|switch)/(.+)/name")
    for form in (film, film.lecture):  # a slide has more room for a value
        alone = replace(form, lecture=form)
        run_laws.check_labels(alone, r"entry/.+/(\d+/\d+)/text", name_of=rows.get)
    run_laws.check_marks(film)
    crashed = {step.actor for step in run.where("crash")}
    run_laws.check_health(
        film, r"node/(.+)/disc", lambda _, name: "gone" if name in crashed else "healthy"
    )
    check_roles(run, film)
    check_rows(run, film)
    check_faults_are_named(run, film)
    check_cuts_are_needed(film)
    # A part that gets less room in another layout shows the same facts in a shorter form.
    for _, frames in groupby(sample_frames(film), key=find_log_panel):
        check_descriptions(Document(title="", frames=tuple(frames), parts=film.parts))
    assert broken(film, most=3, lines=2) == []
    marks = [
        *(("fault", fault.at_us) for fault in faults),
        *(("leader", step.time_us) for step in wins),
    ]
    try:
        run_laws.check_chart(run.plot(), marks)
    finally:
        plt.close("all")


@pytest.mark.parametrize("family", range(len(user_scripts.SERVERS)))
@user_scripts.examples(2)
@given(data=st.data())
def test_every_form_shows_the_run_truly(family, data) -> None:
    """Every line and leader is shown or counted, with distinct labels and marks at their time."""
    run = data.draw(runs(family))
    note(raft.scenario_of(run).format())
    check_run(run)


def test_a_leader_without_a_quorum_is_not_said_to_have_a_majority():
    """The new leader's side has most servers, but two of them have crashed."""
    script = "at 0ms timeout n1; at 50ms isolate n1; at 60ms timeout n2; at 150ms crash n4 n5"
    frames = raft.simulate(script, duration="300ms").play().film.frames
    claims_us = [frame.time_us for frame in frames if "has a majority" in str(frame.scene.title)]
    assert claims_us
    assert max(claims_us) <= 150_000
