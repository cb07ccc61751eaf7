"""Write the first screen as HTML, and a plain version of it for GitHub and other viewers that run
no scripts.

Both orders of the parts are on the page, so that choosing one needs no kernel.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping
from html import escape
from importlib.resources import files
from typing import NamedTuple

from k8sedu.course import glossary
from k8sedu.course.first_screen import election
from k8sedu.course.first_screen.icons import icon
from k8sedu.course.lesson_list import LESSONS, Lesson
from k8sedu.course.syllabus import PARTS, PATHS, Part, Path, parts_of, span
from k8sedu.language import Words, language

HEADLINE = Words("See how Kubernetes works", "看见 Kubernetes 如何工作")
PITCH = Words(
    "Run Raft, etcd, schedulers and Services step by step. Break them, and see why they recover.",
    "一步步运行 Raft、etcd、调度器和 Service。让它们出故障，再看它们为什么能恢复。",
)
START = Words("Start", "开始")
CONTINUE = Words("Continue", "继续")
ALL_DONE = Words("You have finished every lesson.", "你已经学完了所有课程。")
LESSON = Words("Lesson {}", "第 {} 课")
LESSON_RANGE = Words("Lessons {}", "第 {} 课")
MINUTES = Words("{} min", "{} 分钟")
COURSE = Words("The course", "课程")
LENGTH = Words("{} lessons, {} hours", "{} 课，{} 小时")
DONE_OF = Words("{} of {} lessons done", "已完成 {} / {} 课")
COUNT = Words("{} of {}", "{} / {}")
DONE = Words("done", "已完成")
BEGUN = Words("started", "已开始")
ORDER = Words("Order:", "顺序：")
STOP = Words("Stop the leader", "停止领导者")
SLOWER = Words("{} times slower", "放慢 {} 倍")
PICTURE = Words(
    "Five Raft servers. The ring around a server is its election timer.",
    "五台 Raft 服务器。服务器外面的圆环是它的选举定时器。",
)
SCRIPT_WORDS = {
    "leader": Words("leader", "领导者"),
    "follower": Words("follower", "跟随者"),
    "candidate": Words("candidate", "候选人"),
    "stopped": Words("stopped", "已停止"),
    "timer": Words("election timer", "选举定时器"),
    "heartbeat": Words("heartbeat", "心跳"),
    "now": Words("now", "现在"),
    "ago": Words("{} ms ago", "{} 毫秒前"),
    "pause": Words("Pause", "暂停"),
    "play": Words("Play", "播放"),
}


STYLE, SCRIPT = (
    (files("k8sedu.course.first_screen") / name).read_text(encoding="utf-8")
    for name in ("screen.css", "screen.js")
)


class Standing(NamedTuple):
    """A reader's progress in the course."""

    path: Path
    next_on: Mapping[Path, Lesson | None]
    """For each path, the lesson to continue with; None if all are finished."""
    finished: frozenset[str]
    begun: Mapping[str, float]
    """The name of an unfinished lesson → the share of its questions and tasks that is done."""


def screen(standing: Standing, key: str = "") -> str:
    """Return the first screen.

    Args:
        standing: the reader's progress.
        key: the key of the widget that stores the order; empty on a page without a kernel.
    """
    buttons = "".join(_go(path, standing) for path in PATHS)
    cards = "".join(_card(part, standing) for part in parts_of(standing.path))
    return (
        f'<div class="k8sedu-map" data-key="{key}" data-order="{standing.path.title.en}">'
        f'<style>{STYLE}</style><div class="hero"><div>'
        f'<div class="headline" role="heading" aria-level="2">{HEADLINE.in_()}</div>'
        f'<div class="pitch">{PITCH.in_()}</div>{buttons}</div>{_election()}</div>'
        f'{_bar(standing, is_notebook=bool(key))}<div class="parts">{cards}</div>'
        f'<script type="module">\n{SCRIPT}</script></div>'
    )


def plain() -> str:
    """Return a still and the lessons in the default order, without styles and scripts."""
    # Only the generation of the notebook needs Raft's views.
    from k8sedu.web.website.front import picture

    first = PARTS[0].lessons[0]
    still = base64.b64encode(picture(language()).encode()).decode()
    alt = Words("Five servers and their leader", "五台服务器和它们的领导者").in_()
    parts = "".join(
        f"<p><b>{part.title.in_()}</b> · {part.about.in_()}</p>"
        f'<ol start="{part.lessons[0].number}">{"".join(map(_item, part.lessons))}</ol>'
        for part in PARTS
    )
    return (
        f'<div class="k8sedu-map-plain"><h2>{HEADLINE.in_()}</h2><p>{PITCH.in_()}</p>'
        f'<p><img width="520" alt="{alt}" src="data:image/svg+xml;base64,{still}"></p>'
        f'<p><a href="{first.file}"><b>{START.in_()} →</b></a> {_named(first)}</p>{parts}</div>'
    )


def _go(path: Path, standing: Standing) -> str:
    """Return the button that opens the next lesson of a path."""
    lesson = standing.next_on[path]
    content = ALL_DONE.in_()
    if lesson is not None:
        label = CONTINUE if standing.finished or standing.begun else START
        content = f'<a href="{lesson.file}">{label.in_()} →</a><div>{_named(lesson)}</div>'
    hidden = "" if path == standing.path else " hidden"
    return f'<div class="go" data-order="{path.title.en}"{hidden}>{content}</div>'


def _named(lesson: Lesson) -> str:
    number, minutes = LESSON.in_().format(lesson.number), MINUTES.in_().format(lesson.minutes)
    return f"<b>{number}</b> · {escape(lesson.title.in_())} · {minutes}"


def _election() -> str:
    words = {name: text.in_() for name, text in SCRIPT_WORDS.items()}
    run = json.dumps(election.recording(language()) | {"words": words}, separators=(",", ":"))
    return (
        f'<div class="election"><script type="application/json" class="run">{run}</script>'
        f'<svg class="ring" viewBox="0 0 310 274" role="img" aria-label="{PICTURE.in_()}"></svg>'
        '<div><div aria-live="polite"><div class="title"></div><div class="text"></div></div>'
        '<svg class="lanes" aria-hidden="true"></svg><div class="buttons">'
        f'<button type="button" class="stop">{STOP.in_()}</button>'
        f'<button type="button" class="pause" aria-label="{words["pause"]}"></button>'
        f"{SLOWER.in_().format(election.SLOWER)}</div></div></div>"
    )


def _bar(standing: Standing, *, is_notebook: bool) -> str:
    """Return the line above the parts: the progress, two links, and the choice of an order."""
    lessons = [lesson for part in PARTS for lesson in part.lessons]
    total = LENGTH.in_().format(len(lessons), round(sum(one.minutes for one in lessons) / 60))
    if standing.finished or standing.begun:
        total = DONE_OF.in_().format(len(standing.finished), len(lessons))
    links = f'<a href="{glossary.FILE}">{glossary.TITLE.in_()}</a>'
    if is_notebook:  # a page of the site has its own link to the other language
        folder, name = Words("zh", "..").in_(), Words("中文", "English").in_()
        links += f'<a href="{folder}/{LESSONS[0].file}">{name}</a>'
    orders = "".join(
        f'<button type="button" data-order="{path.title.en}"'
        f' data-parts="{" ".join(part.name for part in parts_of(path))}"'
        f' aria-pressed="{json.dumps(path == standing.path)}">{path.title.in_()}</button>'
        for path in PATHS
    )
    return (
        f'<div class="bar"><b role="heading" aria-level="2">{COURSE.in_()}</b><span>{total}</span>'
        f'{links}<span class="orders">{ORDER.in_()} {orders}</span></div>'
    )


def _card(part: Part, standing: Standing) -> str:
    """Return a part with one segment for each lesson. A click lists the lessons."""
    next_on = [path for path, lesson in standing.next_on.items() if lesson in part.lessons]
    look = ' class="now"' if standing.path in next_on else ""
    orders = ", ".join(path.title.en for path in next_on)
    segments = "".join(_segment(lesson, standing) for lesson in part.lessons)
    items = "".join(_item(lesson, _mark(lesson, standing)) for lesson in part.lessons)
    return (
        f'<details data-part="{part.name}" data-next="{orders}"{look}><summary>{icon(part.name)}'
        f'<b>{part.title.in_()}</b><span class="subject">{part.about.in_()}</span>'
        f'<span class="segments">{segments}</span><span class="count">'
        f"{LESSON_RANGE.in_().format(span(part))}{_count(part, standing)}</span></summary>"
        f"<ol>{items}</ol></details>"
    )


def _segment(lesson: Lesson, standing: Standing) -> str:
    look = ' class="done"' if lesson.name in standing.finished else ""
    share = standing.begun.get(lesson.name, 0)
    return f'<i{look} style="--share:{share:.0%}" title="{escape(lesson.title.in_())}"></i>'


def _count(part: Part, standing: Standing) -> str:
    names = {lesson.name for lesson in part.lessons}
    if names <= standing.finished:
        return f'<b class="done">✓ {DONE.in_()}</b>'
    if names.isdisjoint([*standing.finished, *standing.begun]):
        return ""
    return f"<b>{COUNT.in_().format(len(names & standing.finished), len(names))}</b>"


def _mark(lesson: Lesson, standing: Standing) -> str:
    if lesson.name in standing.finished:
        return f' <span class="done">✓ {DONE.in_()}</span>'
    return f" · {BEGUN.in_()}" if lesson.name in standing.begun else ""


def _item(lesson: Lesson, mark: str = "") -> str:
    return (
        f'<li value="{lesson.number}"><a href="{lesson.file}">{escape(lesson.title.in_())}</a>'
        f" <small>{MINUTES.in_().format(lesson.minutes)}{mark}</small></li>"
    )
