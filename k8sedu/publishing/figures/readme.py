"""The six subjects as the READMEs show them: small runs, with only the parts that decide.

Each file is a column of three pictures. The two columns stand side by side on a code host, and
below each other on a phone, so their labels stay legible on both.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from html import escape
from typing import NamedTuple

from k8sedu import Trace, Words, etcd, raft, scheduler, service
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.publishing.figures.manual import simulate_rollout
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.animation.partial import arrange_film
from k8sedu.stage.rendering.drawing import shapes_to_svg
from k8sedu.stage.rendering.marks import Pen
from k8sedu.stage.rendering.svg import FONT
from k8sedu.stage.scenes.forms import FULL_SLIDE, LETTER, PHONE, Form, Staging
from k8sedu.stage.scenes.gaps import Extents, Gaps
from k8sedu.stage.scenes.masks import Mask
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.walkthroughs.drawing import stage_frames

COLUMN_PX = 408
"""Two columns and the space between them fit a page of 830 px."""
WIDTH = 442
"""The width of a column's paper, at which the smallest letters are 12 px high."""
MARGIN = 8
HEADING_HEIGHT = 28
LOW_SLIDE = FULL_SLIDE._replace(width=WIDTH - 2 * MARGIN, height=230.0)


class Subject(NamedTuple):
    """One picture: these parts of a view, at the last step that `is_wanted`."""

    name: Words
    fact: Words
    run: Trace
    view: str
    parts: str
    form: Form = PHONE
    is_wanted: Callable[[Frame], bool] = bool
    omitted_ids: tuple[str, ...] = ()
    """Shapes of these parts that take more room than they are worth."""


def _describe_election() -> Subject:
    script = "at 0 timeout n1; at 350ms crash n1"
    return Subject(
        Words("Leader election", "领导者选举"),
        Words("n3 wins with 3 of 5 votes", "n3 以五票中的三票当选"),
        raft.simulate(script, seed=336, duration="820ms", delay_ms=(12, 24)),
        "election",
        "servers, votes, terms",
        is_wanted=lambda frame: frame.kind == "become_leader",
        omitted_ids=("votes",),
    )


def _describe_term_and_revision() -> Subject:
    script = "at 2s put a 1; at 3s put b 2; at 4s crash leader; at 7s put a 3"
    return Subject(
        Words("Term and revision", "任期与修订版本"),
        Words("only writes raise the revision", "只有写入才会增加修订版本"),
        etcd.simulate(script, duration="8s"),
        "terms",
        "writes, revisions, terms, timeline",
        LOW_SLIDE,
    )


def _describe_two_trees() -> Subject:
    return Subject(
        Words("etcd's two trees", "etcd 的两棵树"),
        Words("a read finds an old value", "读到旧值"),
        etcd.run_commands("put /db west; put /app v1; put /db north; get /db at 3"),
        "trees",
        "request, index, generations, backend, path, answer",
    )


def _describe_lease() -> Subject:
    return Subject(
        Words("Lease expiry", "租约过期"),
        Words("KeepAlives stop, so the key is deleted", "不再续约，键就被删除"),
        etcd.simulate("grant 1 5; put /lock me lease 1; at 3s keep_alive 1", duration="10s"),
        "leases",
        "leases, keys, keepalives, timeline, notes",
        PHONE._replace(width=LOW_SLIDE.width, height=277.0),
    )


def _describe_scheduling() -> Subject:
    nodes = [node("small", cpu="2"), node("medium", cpu="4"), node("large", cpu="8")]
    arrivals = [("1s", [pod("api", cpu="3")])]
    return Subject(
        Words("Scheduling", "调度"),
        Words("filter, then take the highest score", "先过滤，再选得分最高的节点"),
        scheduler.simulate(objects=nodes, arrivals=arrivals, duration="2s"),
        "scheduling",
        "nodes, request, filter, scores, placement",
        is_wanted=lambda frame: frame.kind == "place",
        omitted_ids=("outcome",),
    )


def _describe_routing() -> Subject:
    return Subject(
        Words("Service routing", "Service 路由"),
        Words("one address leads to the ready Pods", "一个地址通向就绪的 Pod"),
        service.simulate("at 1s unready web-2", duration="3s"),
        "routing",
        "pods, clients, rules, connections",
    )


def _draw_parts(subject: Subject) -> tuple[Scene, int, Gaps]:
    """Return the subject's scene without the other parts, its time, and the room that it takes."""
    film = subject.run.play(subject.view).film
    visible = film.parts.choose(show=subject.parts)
    film = arrange_film(film, visible, subject.parts)
    step = max(number for number, frame in enumerate(film.frames) if subject.is_wanted(frame))
    staging = Staging(subject.form, visible & film.parts.arranged, (film.time_of(0), film.last_us))
    frame = stage_frames(film, staging)[step]
    scene = Mask(film.parts, visible).apply(frame.scene)
    shapes = tuple(shape for shape in scene.shapes if shape.id not in subject.omitted_ids)
    scene = replace(scene, shapes=shapes)
    gaps = Gaps([scene], Extents(film.parts))
    return gaps.close(scene), frame.time_us, gaps


def draw_rollout(language: str) -> str:
    """Draw a Deployment that waits during a rolling update, without its history."""
    return simulate_rollout().play(hide="timeline, caption").still("11.6s", language=language)


def draw_column(describers: Sequence[Callable[[], Subject]], language: str) -> str:
    """Draw some subjects below each other, each below its name and its fact."""
    parts = []
    y = 0
    for describe in describers:
        subject = describe()
        scene, time_us, gaps = _draw_parts(subject)
        assert gaps.edges
        left, top, right, bottom = map(round, gaps.edges)
        right = min(right, round(scene.width))  # a drawing may keep shapes beside its paper
        name = escape(subject.name.in_(language))
        fact = escape(Words(": ", "：").in_(language) + subject.fact.in_(language))
        heading = f'<tspan font-weight="600">{name}</tspan>{fact}'
        parts.append(f'<text x="{MARGIN}" y="{y + 19}" font-size="15">{heading}</text>')
        shift = f"translate({(WIDTH - left - right) // 2},{y + HEADING_HEIGHT - top})"
        shapes = shapes_to_svg(scene.shapes, Pen(time_us, "light", language))
        parts.append(f'<g transform="{shift}">{shapes}</g>')
        y += HEADING_HEIGHT + bottom - top + MARGIN
    pen = Pen(0, "light", language)
    # By its role and its fonts, `k8sedu figures` knows the file as one that it may replace.
    opening_tag = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {y}" width="{COLUMN_PX}"'
        f' height="{round(y * COLUMN_PX / WIDTH)}" role="img" font-family="{FONT}"'
        f' font-size="{LETTER:g}" fill="{pen.colour("ink")}">'
    )
    paper = f'<rect width="{WIDTH}" height="{y}" fill="{pen.colour("paper")}"/>'
    return "\n".join([opening_tag, paper, *parts, "</svg>\n"])


LEFT = (_describe_election, _describe_term_and_revision, _describe_two_trees)
RIGHT = (_describe_lease, _describe_scheduling, _describe_routing)
FIGURES: dict[str, Draw] = {
    "readme-left.svg": add_svg_title(
        "Leader election, term and revision, and etcd's two trees", partial(draw_column, LEFT, "en")
    ),
    "readme-left-zh.svg": add_svg_title(
        "领导者选举、任期与修订版本、etcd 的两棵树", partial(draw_column, LEFT, "zh")
    ),
    "readme-right.svg": add_svg_title(
        "Lease expiry, scheduling and Service routing", partial(draw_column, RIGHT, "en")
    ),
    "readme-right-zh.svg": add_svg_title(
        "租约过期、调度、Service 路由", partial(draw_column, RIGHT, "zh")
    ),
    "readme-rollout.svg": add_svg_title("A rolling update waits", partial(draw_rollout, "en")),
    "readme-rollout-zh.svg": add_svg_title("滚动更新正在等待", partial(draw_rollout, "zh")),
}
