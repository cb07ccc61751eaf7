"""The six pictures, each at the step that shows its result, and all of them on one sheet."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial
from typing import TypeAlias

from k8sedu import borg, etcd, raft
from k8sedu.etcd.lab.store import SCENES
from k8sedu.kube import proxy
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.sim.network import Network
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.rendering.svg import FONT, still
from k8sedu.stage.scenes.forms import PHONE
from k8sedu.stage.widgets.player import Player

COLUMNS = 3
MARGIN = 6
GAP = 12

DrawStep: TypeAlias = Callable[[Player, int], str]


def _draw_wide(player: Player, step: int) -> str:
    return player.still(step, language="en")


def _draw_narrow(player: Player, step: int, *, language: str) -> str:
    film = player.film
    frame = (film.phone or film.frames)[step]
    return still(frame.scene, frame.time_us, title=film.title, language=language, margin=MARGIN)


def election(draw: DrawStep = _draw_wide) -> str:
    """Draw a split vote, at the moment when the next term has its leader."""
    faults = ["at 0 timeout n1", "at 350 crash n1"]
    network = Network(delay_ms=(12, 24))
    run = raft.simulate(seed=336, duration_ms=820, network=network, faults=faults)
    return _draw_last_step(
        draw, raft.views.play(run, start_ms=290), lambda frame: frame.kind == "become_leader"
    )


def term_and_revision(draw: DrawStep = _draw_wide) -> str:
    """Draw a leader's crash, a write that waits, and a member that catches up."""
    lab = etcd.term_lab()
    lab.stop()
    lab.wait(1.4)
    lab.start()
    return _draw_last_step(draw, etcd.views.play(lab.trace, "terms", start_ms=300, end_ms=7_800))


def two_trees(draw: DrawStep = _draw_wide) -> str:
    """Draw a read at an earlier revision, after a deletion and a compaction."""
    return _draw_last_step(draw, etcd.views.play(etcd.run_commands(SCENES["read"][1])))


def lease(draw: DrawStep = _draw_wide) -> str:
    """Draw a lease that expires late, because a new leader has reset it."""
    return _draw_last_step(draw, etcd.views.play(etcd.lease_lab(scene="reset").trace, "leases"))


def scheduling(draw: DrawStep = _draw_wide) -> str:
    """Draw a production task that preempts a batch task."""
    workload = borg.small_cell.workload(web_priority=200)
    run = borg.simulate(workload, seed=borg.small_cell.SEED, duration_ms=6_000)
    return _draw_last_step(
        draw, borg.views.play(run), lambda frame: (frame.kind, frame.actor) == ("place", "web/0")
    )


def service(draw: DrawStep = _draw_wide) -> str:
    """Draw a Service with four Pods, one of which is not ready."""
    run = proxy.simulate(["at 1000 unready web-4"], pods=4, outside_per_s=3, duration_ms=3_000)
    return _draw_last_step(draw, proxy.views.play(run))


def _draw_last_step(
    draw: DrawStep, player: Player, is_wanted: Callable[[Frame], bool] = bool
) -> str:
    """Return the last wanted step as SVG."""
    step = max(number for number, frame in enumerate(player.film.frames) if is_wanted(frame))
    return draw(player, step)


def draw_sheet(language: str) -> str:
    """Draw all subjects in their form for a phone, so that three fit the width of a README."""
    subjects = (election, term_and_revision, two_trees, lease, scheduling, service)
    pictures = [draw_subject(partial(_draw_narrow, language=language)) for draw_subject in subjects]
    column_width = int(PHONE.width) + 2 * MARGIN + GAP
    parts = []
    top = 0
    for first in range(0, len(pictures), COLUMNS):
        row = pictures[first : first + COLUMNS]
        for column, picture in enumerate(row):
            parts.append(f'<g transform="translate({column * column_width},{top})">{picture}</g>')
        top += max(map(_read_height, row))
    width = COLUMNS * column_width - GAP
    size = f'width="{width}" height="{top}"'
    # By its role and its fonts, `k8sedu figures` knows the file as one that it may replace.
    opening_tag = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {top}" {size}'
        f' role="img" font-family="{FONT}">'
    )
    return "\n".join([opening_tag, f'<rect {size} fill="white"/>', *parts, "</svg>\n"])


def _read_height(picture: str) -> int:
    return int(re.findall(r' height="(\d+)', picture)[0])


FIGURES: dict[str, Draw] = {
    "six-election.svg": add_svg_title("Raft: a split vote, then a new leader", election),
    "six-term-revision.svg": add_svg_title("etcd: term, revision and log index", term_and_revision),
    "six-two-trees.svg": add_svg_title("etcd: one read walks two trees", two_trees),
    "six-lease.svg": add_svg_title("etcd: a new leader resets every lease", lease),
    "six-scheduling.svg": add_svg_title(
        "Borg: feasibility checking, scoring and preemption", scheduling
    ),
    "six-service.svg": add_svg_title("Kubernetes: one address leads to the ready Pods", service),
    "six-subjects.svg": add_svg_title("The six subjects", partial(draw_sheet, "en")),
    "six-subjects-zh.svg": add_svg_title("六个主题", partial(draw_sheet, "zh")),
}
