"""After a machine fails or returns, the lab stops on a true summary of what has come of it."""

import re
from random import Random

import pytest
from support.picture_laws import said
from support.small_cell import open_small_cell

from k8sedu.borg.lab import Laboratory, lab
from k8sedu.borg.lab.controls import MENUS
from k8sedu.stage.animation.document import Frame

TASK = r"[\w-]+/\d+"


def act(cell: Laboratory, machine: str, action: str) -> Frame:
    """Act on a machine where the lab has paused, and return the frame of the next pause."""
    cell.stand_at(cell.film.frames[cell.pause_step].time_us)
    cell.click(f"machine/{machine}", action)
    return cell.film.frames[cell.pause_step]


def test_the_summary_follows_the_tasks_of_the_machine() -> None:
    """It says who has lost m5, who was displaced, why web/0 waits, and who gets m5 back."""
    cell = open_small_cell()
    cell.press("submit")
    frame = act(cell, "m5", "crash")
    assert frame.scene.title.en == "m5 is down, so ads/0 and web/0 need a new machine"
    assert frame.scene.caption.en == (
        "ads/0 moves to m4, preempting scan/0 and scan/1; web/0 waits: no machine is feasible."
    )
    assert said(frame)["pill/text"].startswith("web/0 needs")
    frame = act(cell, "m5", "restart")
    assert frame.scene.title.en == "m5 is back, and gets api/0"
    assert said(frame)["machine/m5/verdict"].startswith("needs 4 cores, 1 free")


@pytest.mark.parametrize("seed", range(3))
def test_a_summary_agrees_with_the_run(seed: int) -> None:
    """After random actions, every task in the title and the caption is where they say it is."""
    rng = Random(seed)
    cell = lab(seed=seed) if seed % 2 else open_small_cell()
    if seed % 2:
        cell.stand_at(8_000_000)
    frame, summaries = cell.film.frames[cell.pause_step], 0
    for _ in range(3):
        machine = rng.choice(["m1", "m4", "m5"])
        action = rng.choice(MENUS[frame.scene.find(f"machine/{machine}").menu][:-1]).name
        seen = len(cell.trace_until(cell.pause_step))
        frame = act(cell, machine, action)
        if frame.kind != "summary":
            continue
        summaries += 1
        steps = cell.trace_until(cell.pause_step).steps[seen:]
        now, title, caption = steps[-1].frame, frame.scene.title.en, frame.scene.caption.en
        lost = {step.detail.task for step in steps if (step.kind, step.actor) == ("lost", machine)}
        named = set(re.findall(TASK, title))
        assert title.startswith(f"{machine} is ")
        assert ("new machine" in title or "has lost" in title) == bool(lost)
        assert not lost or named == lost or f"{len(lost)} tasks" in title
        assert "gets" not in title or named <= set(now.machines[machine].tasks)
        for task, target in re.findall(rf"({TASK}) moves to (\w+)", caption):
            assert task in lost
            assert task in now.machines[target].tasks
        victims = {s.detail.task for s in steps if s.kind == "preempt" and s.detail.by in lost}
        assert set(re.findall(TASK, " ".join(re.findall("preempting [^;]*", caption)))) <= victims
        assert (" wait" in caption and "None" not in caption) == bool(lost & set(now.queue))
        if "no machine is feasible" in caption:
            assert all(frame.scene.find(f"machine/{m}/sign").name == "cross" for m in now.machines)
    assert summaries
