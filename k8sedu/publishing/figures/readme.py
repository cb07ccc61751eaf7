"""The six subjects and the shop as the READMEs show them: small runs, with only the parts that
decide.

The subjects form two files, each a column of three pictures. The columns stand side by side on a
code host, and below each other on a phone, so their labels stay legible on both. The pictures are
numbered, because a reader would otherwise go across the columns.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from html import escape
from typing import NamedTuple

from k8sedu import Trace, Words, etcd, raft, scheduler, service
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.animation.partial import arrange_film
from k8sedu.stage.rendering.drawing import shapes_to_svg
from k8sedu.stage.rendering.marks import Pen
from k8sedu.stage.rendering.svg import FONT
from k8sedu.stage.scenes.forms import FULL_SLIDE, LETTER, PAGE, PHONE, Form, Staging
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
GAP = 16
"""The space between a picture and the next heading, in addition to the margin."""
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
        Words("the key expires with its lease", "不再续约，键就被删除"),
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
        Words("filter, then take the best score", "先过滤，再选得分最高的节点"),
        scheduler.simulate(objects=nodes, arrivals=arrivals, duration="2s"),
        "scheduling",
        "nodes, request, filter, scores, placement",
        is_wanted=lambda frame: frame.kind == "place",
        omitted_ids=("outcome",),
    )


def _describe_routing() -> Subject:
    return Subject(
        Words("Service routing", "Service 路由"),
        Words("one address for the ready Pods", "一个地址通向就绪的 Pod"),
        service.simulate("at 1s unready web-2", duration="3s"),
        "routing",
        "pods, clients, rules, connections",
    )


def _describe_shop() -> Subject:
    load = "customers to web: 24/s, each takes 100ms, timeout 2s, 3 retries"
    return Subject(
        Words("The shop", "网店"),
        Words("retries add to the load", "重试加重了负载"),
        service.simulate(f"{load}; at 5s crash web-2", duration="14s"),
        "shop",
        "customers, rules, nodes, pods, requests, retries",
        PAGE,
        is_wanted=lambda frame: frame.time_us <= 13_000_000,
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


def _put_on_paper(parts: Sequence[str], *, width: int, height: int, width_px: int) -> str:
    """Return an SVG file with these elements, scaled to `width_px`."""
    pen = Pen(0, "light", "en")
    # By its role and its fonts, `k8sedu figures` knows the file as one that it may replace.
    opening_tag = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width_px}"'
        f' height="{round(height * width_px / width)}" role="img" font-family="{FONT}"'
        f' font-size="{LETTER:g}" fill="{pen.colour("ink")}">'
    )
    paper = f'<rect width="{width}" height="{height}" fill="{pen.colour("paper")}"/>'
    return "\n".join([opening_tag, paper, *parts, "</svg>\n"])


def draw_shop(language: str) -> str:
    """Draw the shop without a heading, because the README's text introduces it."""
    scene, time_us, gaps = _draw_parts(_describe_shop())
    assert gaps.edges
    _, top, _, bottom = map(round, gaps.edges)
    shapes = shapes_to_svg(scene.shapes, Pen(time_us, "light", language))
    group = f'<g transform="translate({MARGIN},{MARGIN - top})">{shapes}</g>'
    width = round(scene.width) + 2 * MARGIN
    return _put_on_paper([group], width=width, height=bottom - top + 2 * MARGIN, width_px=width)


def draw_column(describers: Sequence[Callable[[], Subject]], language: str) -> str:
    """Draw some subjects below each other, each below its number, its name and its fact."""
    parts: list[str] = []
    y = 0
    for describe in describers:
        if parts:
            y += GAP
        subject = describe()
        number = (*LEFT, *RIGHT).index(describe) + 1
        scene, time_us, gaps = _draw_parts(subject)
        assert gaps.edges
        left, top, right, bottom = map(round, gaps.edges)
        right = min(right, round(scene.width))  # a drawing may keep shapes beside its paper
        name = escape(subject.name.in_(language))
        fact = escape(Words(": ", "：").in_(language) + subject.fact.in_(language))
        heading = f'<tspan font-weight="600">{number}. {name}</tspan>{fact}'
        parts.append(f'<text x="{MARGIN}" y="{y + 19}" font-size="15">{heading}</text>')
        shift = f"translate({(WIDTH - left - right) // 2},{y + HEADING_HEIGHT - top})"
        shapes = shapes_to_svg(scene.shapes, Pen(time_us, "light", language))
        parts.append(f'<g transform="{shift}">{shapes}</g>')
        y += HEADING_HEIGHT + bottom - top + MARGIN
    return _put_on_paper(parts, width=WIDTH, height=y, width_px=COLUMN_PX)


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
    "readme-shop.svg": add_svg_title("Retries overload a shop", partial(draw_shop, "en")),
    "readme-shop-zh.svg": add_svg_title("重试让网店过载", partial(draw_shop, "zh")),
}
