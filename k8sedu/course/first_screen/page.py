"""Write the first screen as HTML, and a plain version of it for GitHub and other viewers that run
no scripts.

All paths are on the page, so that choosing one needs no kernel.
"""

import base64
import json
from collections.abc import Mapping, Sequence
from html import escape
from importlib.resources import files
from typing import NamedTuple

from k8sedu.course import glossary, reference_pages, syllabus
from k8sedu.course.first_screen import election
from k8sedu.course.first_screen.icons import SHAPES, icon
from k8sedu.course.lesson_list import LESSONS, Lesson
from k8sedu.course.syllabus import (
    ALL_PATHS,
    CORE,
    CORE_LESSONS,
    ELECTIVES,
    OTHER_ELECTIVES,
    SHORT_PATHS,
    WORKLOADS,
    Part,
    Path,
    parts_of,
)
from k8sedu.language import Words, inflect, language, language_tag

HEADLINE = Words("See how Kubernetes works", "看见 Kubernetes 如何工作")
PITCH = Words(
    "Run Raft, etcd, schedulers and Services step by step. Break them, and see why they recover.",
    "一步步运行 Raft、etcd、调度器和 Service。让它们出故障，再看它们为什么能恢复。",
)
START = Words("Start", "开始")
JOURNEY = Words("First the journey of your shop, then {}", "先看网店的旅程，再学{}")
JOURNEY_CELL = "shop"
"""The cell of the map with which the journey begins."""
CONTINUE = Words("Continue", "继续")
ALL_DONE = Words("You have finished every lesson.", "你已经学完了所有课程。")
CORE_DONE = Words("Core path finished. Choose an elective.", "核心路线已学完，请挑选选修课。")
WORKLOADS_DONE = Words(
    "Workloads path finished. Choose another elective.", "“工作负载”路线已学完，请挑选其他选修课。"
)
ADVICE = {
    CORE: Words(
        "After the core path, take the Workloads path.", "学完核心路线后，请学习“工作负载”路线。"
    ),
    WORKLOADS: Words("The Workloads path needs none of these.", "“工作负载”路线不依赖这些课。"),
}
"""A short path → the sentence above the electives that its lessons leave."""
LESSON = Words("Lesson {}", "第 {} 课")
LESSON_RANGE = Words("Lessons {}", "第 {} 课")
MINUTES = Words("{} min", "{} 分钟")
COURSE = Words("The course", "课程")
LENGTH = Words("{} {lessons}, about {} {hours}", "{} 课，约 {} 小时")
DONE_OF = Words("{} of {} {lessons} done", "已完成 {} / {} 课")
COUNT = Words("{} of {}", "{} / {}")
DONE = Words("done", "已完成")
BEGUN = Words("started", "已开始")
ORDER = Words("Path:", "路线：")
STOP = Words("Crash the leader", "使领导者崩溃")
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


_FOLDER = files("k8sedu.course.first_screen")
STYLE = (_FOLDER / "screen.css").read_text(encoding="utf-8")
SCRIPT = (_FOLDER / "screen.js").read_text(encoding="utf-8")


class CourseProgress(NamedTuple):
    """A reader's progress in the course."""

    path: Path
    next_on: Mapping[Path, Lesson | None]
    """For each path, the lesson to continue with; None if all are finished."""
    finished: frozenset[str]
    begun: Mapping[str, float]
    """The name of an unfinished lesson → the share of its questions and tasks that is done."""


def screen(standing: CourseProgress, key: str = "") -> str:
    """Return the first screen.

    Args:
        standing: the reader's progress.
        key: the key of the widget that stores the order; empty on a page without a kernel.
    """
    buttons = "".join(_render_start_button(path, standing) for path in ALL_PATHS)
    courses = "".join(_render_course(path, standing) for path in ALL_PATHS)
    attributes = f'data-key="{key}" data-order="{standing.path.title.en}" lang="{language_tag()}"'
    headline = f'<div class="headline" role="heading" aria-level="2">{HEADLINE.in_()}</div>'
    pitch = f'<div class="pitch">{PITCH.in_()}</div>'
    hero = f'<div class="hero"><div>{headline}{pitch}{buttons}</div>{_render_election()}</div>'
    toolbar = _render_toolbar(standing, is_notebook=bool(key))
    references = f"{reference_pages.TITLE.in_()}<span>{reference_pages.links(language())}</span>"
    return (
        f'<div class="k8sedu-map" {attributes}><style>{STYLE}</style>'
        f'{hero}{toolbar}{courses}<div class="bar">{references}</div>'
        f'<div class="end" tabindex="-1"></div><script type="module">\n{SCRIPT}</script></div>'
    )


def plain() -> str:
    """Return a still and the lessons, core path first, without styles and scripts."""
    # Only the generation of the notebook needs Raft's views.
    from k8sedu.course.first_screen.recorded import picture

    journey = f"{LESSONS[0].file}#cell-id={JOURNEY_CELL}"
    still = base64.b64encode(picture(language()).encode()).decode()
    alt = Words("Five servers and their leader", "五台服务器和它们的领导者").in_()
    header = f"<h2>{HEADLINE.in_()}</h2><p>{PITCH.in_()}</p>"
    image = f'<p><img width="520" alt="{alt}" src="data:image/svg+xml;base64,{still}"></p>'
    start = f'<p><a href="{journey}"><b>{START.in_()} →</b></a> {_describe_start()}</p>'
    paths = (*SHORT_PATHS, OTHER_ELECTIVES)
    lists = "".join(plain_list(path.title, path.lessons) for path in paths)
    return f'<div class="k8sedu-map-plain">{header}{image}{start}{lists}</div>'


def plain_list(title: Words, lessons: Sequence[Lesson]) -> str:
    """Return links to lessons below a title, or nothing if there are none."""
    items = "".join(
        f'<li><a href="{lesson.file}">{_describe_lesson(lesson)}</a></li>' for lesson in lessons
    )
    return f"<p>{title.in_()}</p><ul>{items}</ul>" if items else ""


def _show_only_on_path(path: Path, standing: CourseProgress, css_class: str, content: str) -> str:
    """Return an element that is visible only while this path is chosen."""
    hidden = "" if path == standing.path else " hidden"
    return f'<div class="{css_class}" data-order="{path.title.en}"{hidden}>{content}</div>'


def _render_start_button(path: Path, standing: CourseProgress) -> str:
    """Return the button that opens the next lesson of a path, or the journey before lesson 1."""
    lesson = standing.next_on.get(path, path.lessons[0])
    content = {CORE: CORE_DONE, WORKLOADS: WORKLOADS_DONE}.get(path, ALL_DONE).in_()
    is_newcomer = not (standing.finished or standing.begun)
    if is_newcomer and lesson == CORE_LESSONS[0]:
        start = f'<a class="journey" href="#{JOURNEY_CELL}">{START.in_()} →</a>'
        content = f"{start}<div>{_describe_start()}</div>"
    elif lesson is not None:
        label = START if is_newcomer else CONTINUE
        content = (
            f'<a href="{lesson.file}">{label.in_()} →</a><div>{_describe_lesson(lesson)}</div>'
        )
    return _show_only_on_path(path, standing, "go", content)


def _describe_start() -> str:
    lesson = LESSON.in_().format(CORE_LESSONS[0].number)
    return JOURNEY.in_().format(f"<b>{lesson}</b>")


def _describe_lesson(lesson: Lesson) -> str:
    number = LESSON.in_().format(lesson.number)
    minutes = MINUTES.in_().format(lesson.minutes)
    return f"<b>{number}</b> · {escape(lesson.title.in_())} · {minutes}"


def _render_election() -> str:
    labels = {name: text.in_() for name, text in SCRIPT_WORDS.items()}
    run = json.dumps(election.recording(language()) | {"words": labels}, separators=(",", ":"))
    return (
        f'<div class="election"><script type="application/json" class="run">{run}</script>'
        '<div class="servers">'
        f'<svg class="ring" viewBox="0 0 310 274" role="img" aria-label="{PICTURE.in_()}"></svg>'
        '<canvas aria-hidden="true"><i class="timer"></i><i class="beat"></i><i class="ask"></i>'
        '<i class="vote"></i></canvas></div>'
        '<div><div aria-live="polite"><div class="title"></div><div class="text"></div></div>'
        '<div class="timeline" aria-hidden="true"><div><div class="strip"><svg class="lanes">'
        '</svg></div></div><svg class="lanes labels"></svg></div><div class="buttons">'
        f'<button type="button" class="stop">{STOP.in_()}</button>'
        f'<button type="button" class="pause" aria-label="{labels["pause"]}"></button>'
        f"{SLOWER.in_().format(election.SLOWER)}</div></div></div>"
    )


def _render_toolbar(standing: CourseProgress, *, is_notebook: bool) -> str:
    """Return the line above the lessons: the progress, two links, and the choice of a path."""
    totals = "".join(
        _show_only_on_path(path, standing, "total", _render_path_heading(path, standing))
        for path in ALL_PATHS
    )
    links = f'<a href="{glossary.FILE}">{glossary.TITLE.in_()}</a>'
    if is_notebook:  # a page of the site has its own link to the other language
        folder = Words("zh", "..").in_()
        name = Words("中文", "English").in_()
        other_language = language_tag(Words("zh", "en").in_())
        links += f'<a lang="{other_language}" href="{folder}/{LESSONS[0].file}">{name}</a>'
    path_buttons = "".join(
        f'<button type="button" data-order="{path.title.en}"'
        f' aria-pressed="{json.dumps(path == standing.path)}">{path.title.in_()}</button>'
        for path in ALL_PATHS
    )
    return f'<div class="bar">{totals}{links}<span class="orders">{ORDER.in_()} {path_buttons}</span></div>'


def _render_path_heading(path: Path, standing: CourseProgress) -> str:
    """Return a heading for a path's lessons, with their length or the reader's progress."""
    lessons = path.lessons
    names = {lesson.name for lesson in lessons}
    hours = round(sum(lesson.minutes for lesson in lessons) / 60)
    nouns = {"lessons": inflect(len(lessons), "lesson"), "hours": inflect(hours, "hour")}
    total = LENGTH.in_().format(len(lessons), hours, **nouns)
    if not names.isdisjoint([*standing.finished, *standing.begun]):
        total = DONE_OF.in_().format(len(names & standing.finished), len(lessons), **nouns)
    title = COURSE if path in syllabus.PATHS else path.title
    return f'<b role="heading" aria-level="2">{title.in_()}</b><span>{total}</span>'


def _render_course(path: Path, standing: CourseProgress) -> str:
    """Return the parts in a path's order, or a short path's lessons above the electives."""
    next_lesson = standing.next_on.get(path)
    listed_path = {CORE: ELECTIVES, WORKLOADS: OTHER_ELECTIVES}.get(path, path)
    cards = "".join(
        _render_part_card(
            part, [LESSONS[number] for number in stage.lessons], next_lesson, standing
        )
        for part, stage in zip(parts_of(listed_path), listed_path.stages, strict=True)
    )
    head = ""
    if path in SHORT_PATHS:
        row = "".join(_render_lesson_card(lesson, path, standing) for lesson in path.lessons)
        heading = _render_path_heading(listed_path, standing)
        head = (
            f'<div class="core" style="--lessons:{len(path.lessons)}">{row}</div>'
            f'<div class="bar">{heading}<span>{ADVICE[path].in_()}</span></div>'
        )
    return _show_only_on_path(path, standing, "course", f'{head}<div class="parts">{cards}</div>')


def _render_lesson_card(lesson: Lesson, path: Path, standing: CourseProgress) -> str:
    class_attribute = ' class="now"' if lesson == standing.next_on.get(path) else ""
    state = _render_status(lesson, standing) or f" · {MINUTES.in_().format(lesson.minutes)}"
    picture = icon(lesson.name if lesson.name in SHAPES else lesson.part)
    subject = SHORT_PATHS[path][lesson.name].in_()
    number = LESSON.in_().format(lesson.number)
    return (
        f'<a href="{lesson.file}"{class_attribute}>{picture}<b>{subject}</b>'
        f'<span class="segments">{_render_segment(lesson, standing)}</span>'
        f"<span>{number}{state}</span></a>"
    )


def _render_part_card(
    part: Part, lessons: list[Lesson], next_lesson: Lesson | None, standing: CourseProgress
) -> str:
    """Return a part with one segment for each of these lessons. A click lists them."""
    class_attribute = ' class="now"' if next_lesson in lessons else ""
    segments = "".join(_render_segment(lesson, standing) for lesson in lessons)
    items = "".join(
        _render_list_item(lesson, _render_status(lesson, standing)) for lesson in lessons
    )
    numbers = syllabus.span(part)
    if len(lessons) < len(part.lessons):
        numbers = Words(", ", "、").in_().join(str(lesson.number) for lesson in lessons)
    heading = f'<b>{part.title.in_()}</b><span class="subject">{part.about.in_()}</span>'
    template = LESSON if len(lessons) == 1 else LESSON_RANGE
    count = template.in_().format(numbers) + _render_done_count(lessons, standing)
    return (
        f'<details data-part="{part.name}"{class_attribute}><summary>{icon(part.name)}{heading}'
        f'<span class="segments">{segments}</span><span class="count">{count}</span></summary>'
        f"<ol>{items}</ol></details>"
    )


def _render_segment(lesson: Lesson, standing: CourseProgress) -> str:
    class_attribute = ' class="done"' if lesson.name in standing.finished else ""
    share = standing.begun.get(lesson.name, 0)
    return (
        f'<i{class_attribute} style="--share:{share:.0%}" title="{escape(lesson.title.in_())}"></i>'
    )


def _render_done_count(lessons: list[Lesson], standing: CourseProgress) -> str:
    names = {lesson.name for lesson in lessons}
    if names <= standing.finished:
        return f'<b class="done">✓ {DONE.in_()}</b>'
    if names.isdisjoint([*standing.finished, *standing.begun]):
        return ""
    return f"<b>{COUNT.in_().format(len(names & standing.finished), len(names))}</b>"


def _render_status(lesson: Lesson, standing: CourseProgress) -> str:
    if lesson.name in standing.finished:
        return f' <span class="done">✓ {DONE.in_()}</span>'
    return f" · {BEGUN.in_()}" if lesson.name in standing.begun else ""


def _render_list_item(lesson: Lesson, status: str) -> str:
    return (
        f'<li value="{lesson.number}"><a href="{lesson.file}">{escape(lesson.title.in_())}</a>'
        f" <small>{MINUTES.in_().format(lesson.minutes)}{status}</small></li>"
    )
