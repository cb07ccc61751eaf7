"""The first screen of the site: a film in which a visitor can stop the leader, and three ways to
begin.

The film is a recorded run in acts (`k8sedu.raft.views.election.outages`), so the button has an
immediate effect, even on a phone, and nothing has to be loaded.

Left out: choosing which server to stop. The lab in the first lesson offers this choice.
"""

import json
from collections.abc import Container
from dataclasses import replace
from functools import cache
from html import escape
from importlib.resources import files
from typing import NamedTuple

from k8sedu.course.first_screen.page import JOURNEY_CELL
from k8sedu.course.first_screen.recorded import recorded_acts
from k8sedu.course.lesson_list import named
from k8sedu.language import Words
from k8sedu.stage.browser.embedding import page_part
from k8sedu.stage.scenes.theme import PALETTE
from k8sedu.web.pages.outputs import render_mime_bundle

TITLE = Words("See how Kubernetes works", "看见 Kubernetes 如何工作")
LEAD = Words(
    "A course whose animations you can stop, change and break, here on the page.",
    "一门能动手的课程：就在这个网页里，你可以暂停、改变、甚至弄坏每一段动画。",
)


class Action(NamedTuple):
    """A button below the film, and the question that is answered when the reader clicks it."""

    button: Words
    question: Words


STOP = Words("Crash the leader", "使领导者崩溃")
ACTIONS = (
    Action(STOP, Words("Who leads next?", "接下来谁领导？")),
    Action(STOP, Words("Does it work again?", "还能再选出一个吗？")),
    Action(STOP, Words("That leaves two servers.", "这样只剩两个节点。")),
    Action(
        Words("Start all servers", "启动所有节点"), Words("Do they agree?", "它们能达成一致吗？")
    ),
)
"""The actions, one for the end of each act. After the last act, there is a link to the lesson."""
YOUR_TURN = Words("Now break it your way", "现在按你的想法弄坏它")
YOUR_TURN_HINT = Words("Partition the network, drop messages.", "制造网络分区，丢弃消息。")
MAP = named("map").file.removesuffix(".ipynb")
FIRST_LESSON = named("raft_election").file.removesuffix(".ipynb")


class Way(NamedTuple):
    """One way to begin: the target of its link, its picture, and a sentence in two parts, of which
    the first is bold.
    """

    target: str
    picture: str
    name: Words
    rest: Words


WAYS = (
    Way(
        FIRST_LESSON,
        '<circle cx="50" cy="50" r="39" class="ring"/>'
        '<rect x="20" y="36" width="60" height="28" rx="5" class="blue"/>'
        '<text x="50" y="55.5" class="on-blue">web=3</text>',
        Words("Take the core path:", "学习核心路线："),
        Words("six subjects in about four hours.", "六个主题，约四小时。"),
    ),
    Way(
        named("deployment").file.removesuffix(".ipynb"),
        '<rect x="12" y="12" width="36" height="36" rx="5" class="blue"/>'
        '<rect x="52" y="12" width="36" height="36" rx="5" class="orange"/>'
        '<rect x="12" y="52" width="36" height="36" rx="5" class="orange"/>'
        '<rect x="52" y="52" width="36" height="36" rx="5" class="orange"/>'
        '<text x="30" y="35.5" class="on-blue">v1</text><text x="70" y="35.5">v2</text>'
        '<text x="30" y="75.5">v2</text><text x="70" y="75.5">v2</text>',
        Words("Follow an update", "跟随一次更新"),
        Words("through a whole cluster.", "走遍整个集群。"),
    ),
    Way(
        "#class",
        '<rect x="10" y="14" width="80" height="50" rx="5" class="ring"/>'
        '<path d="M50 64V82M33 82H67M42 39H58" class="ring"/>'
        '<circle cx="33" cy="39" r="9" class="blue"/><circle cx="67" cy="39" r="9" class="ring"/>',
        Words("Teach a class:", "给一个班上课："),
        Words("every lesson has slides.", "每一课都有幻灯片。"),
    ),
)

ACTIVITIES = (
    (
        Words("Break things", "随便弄坏"),
        Words(
            "Stop servers, partition the network, fill disks. One click on “undo” repairs everything.",
            "停止节点，制造网络分区，写满磁盘。点一下“撤销”，一切恢复原样。",
        ),
    ),
    (
        Words("Write code", "动手写代码"),
        Words(
            "Each lesson has Python cells. Your code runs on the page.",
            "每一课都有 Python 单元格，代码就在网页里运行。",
        ),
    ),
    (
        Words("Install nothing", "无需安装"),
        Words(
            "A browser is enough, on a laptop, a tablet or a phone.",
            "只要有浏览器：笔记本电脑、平板、手机都可以。",
        ),
    ),
)
"""What a reader can do on a site with Python: for each activity, its name and a sentence."""


def opening(pages: Container[str], language: str, *, is_live: bool) -> str:
    """Return the first screen.

    Args:
        pages: names of the lessons on the site; a lesson that is not on the site gets no link.
        language: the language of the page.
        is_live: whether the pages have Python, so that readers can change runs and write code.
    """
    colors = ";".join(f"--{name}:{PALETTE[name]}" for name in ("blue", "orange"))
    ways = "".join(_render_starting_point(way, pages, language) for way in WAYS)
    items = (
        f"<li><b>{name.in_(language)}</b> {escape(text.in_(language))}</li>"
        for name, text in ACTIVITIES
    )
    activities = f'<ul class="can">{"".join(items)}</ul>' if is_live else ""
    header = f'<h1>{TITLE.in_(language)}</h1><p class="lead">{LEAD.in_(language)}</p>'
    demo = f"<div>{_render_film(language)}{_render_actions(pages, language)}</div>"
    body = f'<div class="first">{demo}<ul class="ways">{ways}</ul></div>'
    script = f'<script type="module">\n{_read_asset("front.js")}</script>'
    return f'<section class="opening" style="{colors}">{header}{body}{activities}</section>{script}'


def style() -> str:
    """Return the style sheet of the first screen."""
    return _read_asset("front.css")


@cache
def _render_film(language: str) -> str:
    film, acts = recorded_acts()
    acts_json = escape(json.dumps([act._asdict() for act in acts]))
    html = page_part(replace(film, language=language), f' data-bare data-acts="{acts_json}"')
    return render_mime_bundle({"text/html": html}, {}).html


def _render_actions(pages: Container[str], language: str) -> str:
    rows = [
        f'<button type="button">{action.button.in_(language)}</button> {action.question.in_(language)}'
        for action in ACTIONS
    ]
    if FIRST_LESSON in pages:
        link = f'<a class="button" href="{FIRST_LESSON}.html">{YOUR_TURN.in_(language)}</a>'
        rows.append(f"{link} {YOUR_TURN_HINT.in_(language)}")
    return "".join(
        f'<p class="action"{" hidden" if number else ""}>{row}</p>'
        for number, row in enumerate(rows)
    )


def _render_starting_point(way: Way, pages: Container[str], language: str) -> str:
    picture = f'<svg viewBox="0 0 100 100" aria-hidden="true">{way.picture}</svg>'
    text = f"<span><b>{way.name.in_(language)}</b> {way.rest.in_(language)}</span>"
    if way.target.startswith("#"):
        return f'<li><a href="{way.target}">{picture}{text}</a></li>'
    if way.target not in pages:
        return f"<li>{picture}{text}</li>"
    if way.target == FIRST_LESSON and MAP in pages:  # the journey leads on to that lesson
        return f'<li><a href="{MAP}.html#{JOURNEY_CELL}">{picture}{text}</a></li>'
    return f'<li><a href="{way.target}.html">{picture}{text}</a></li>'


def _read_asset(name: str) -> str:
    return (files("k8sedu.publishing.website") / name).read_text(encoding="utf-8")
