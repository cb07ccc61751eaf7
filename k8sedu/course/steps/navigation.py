"""Find the reader's way through the course: their path, and the next lesson.

The reader chooses a path on the first screen. Until then, they are on the core path and then on the
path Workloads, unless most of the lessons that they have begun are other electives.

Here, a `Path` is an order of lessons, not a file. `PATHS` has the two orders of the whole course:
Raft first, which follows the lessons' numbers, and Kubernetes first.
"""

from collections.abc import Mapping
from html import escape
from pathlib import Path as Folder
from typing import Any

from k8sedu.course import source, syllabus
from k8sedu.course.first_screen import page
from k8sedu.course.first_screen.page import MINUTES, CourseProgress
from k8sedu.course.lesson_list import LESSONS, Lesson, named
from k8sedu.course.reader.working_copies import redirect_links
from k8sedu.course.steps.predictions import display
from k8sedu.course.steps.progress import Progress, read_with_translations
from k8sedu.course.syllabus import (
    CORE,
    CORE_LESSONS,
    ELECTIVE_NAMES,
    FOUNDATIONS,
    KUBERNETES,
    PATHS,
    SHORT_PATHS,
    WORKLOAD_LESSONS,
    WORKLOADS,
    Path,
)
from k8sedu.language import Words
from k8sedu.stage.widgets.front_end import extension_check

NEXT = Words("Next", "下一课")
GO_ON = Words("Continue here", "从这里继续")
TOUR = Words(
    'To ask your own questions, take the <a href="toolkit.ipynb">tour of the toolkit</a>.',
    '想研究自己的问题，请看<a href="toolkit.ipynb">工具包导览</a>。',
)
HOMEWORK = Words(
    "To practice all six subjects, run <code>k8sedu homework release core</code> in a terminal, and"
    " open <code>release/everyone/core.ipynb</code>.",
    "想练习全部六个主题，请在终端运行 <code>k8sedu homework release core --language zh</code>，"
    "再打开 <code>release/everyone/core.ipynb</code>。",
)
SHOP_HOMEWORK = Words(
    "To practice all eight lessons, run <code>k8sedu homework release shop</code> in a terminal,"
    " and open <code>release/everyone/shop.ipynb</code>.",
    "想练习全部八节课，请在终端运行 <code>k8sedu homework release shop --language zh</code>，"
    "再打开 <code>release/everyone/shop.ipynb</code>。",
)
END = Words("This was the last lesson on your path.", "这是你这条路线上的最后一课。")
ONWARD = Words("Continue with the Workloads path:", "接下来可以学习“工作负载”路线：")
MAP = LESSONS[0]
"""The notebook with the first screen. Its progress entry stores the chosen path as "order"."""
PREVIEW = {"k8sedu": {"preview": True}}
"""The metadata of an output that is stored in the generated notebook."""


def path_of(done: Mapping[str, Any]) -> Path:
    """Return the reader's path.

    Args:
        done: lesson → the reader's progress in it, as returned by `progress.read`.

    >>> path_of({"raft_election": {}}).title.en, path_of({"one_cluster": {}}).title.en
    ('Core path', 'Kubernetes first')
    """
    for path in syllabus.ALL_PATHS:
        if done.get(MAP.name, {}).get("order") == path.title.en:
            return path
    electives = done.keys() & ELECTIVE_NAMES
    core_count = len(done.keys() & syllabus.CORE_SUBJECTS)
    if _is_past_core(done) and len(electives.difference(syllabus.AFTER_CORE)) <= core_count:
        return WORKLOADS
    if len(electives) <= core_count:
        return CORE
    raft_first, kubernetes_first = PATHS
    kubernetes = [lesson for part in KUBERNETES for lesson in part.lessons]
    foundations = [lesson for part in FOUNDATIONS for lesson in part.lessons]
    if all(_is_finished(lesson, done) for lesson in foundations):
        return raft_first
    kubernetes_begun = sum(lesson.name in done for lesson in kubernetes)
    foundations_begun = sum(lesson.name in done for lesson in foundations)
    return kubernetes_first if kubernetes_begun > foundations_begun else raft_first


def _is_past_core(done: Mapping[str, Any]) -> bool:
    """Return whether a reader has finished the core path, or gone on from its last lesson."""
    if all(_is_finished(lesson, done) for lesson in CORE_LESSONS):
        return True
    return _is_finished(CORE_LESSONS[-1], done) and WORKLOAD_LESSONS[0].name in done


def lessons_of(path: Path) -> list[Lesson]:
    """Return the lessons of a path in order."""
    return list(path.lessons)


def next_lesson_after(lesson: str, path: Path) -> Lesson | None:
    """Return the next lesson of the path, or None after its last one. On a short path, a lesson of
    the other one leads on along that path, and any other elective to the next number. The map and
    your own lessons lead to the start of the path.

    >>> [next_lesson_after("deployment", path).name for path in (CORE, PATHS[0])]
    ['pod', 'kubectl']
    """
    order = lessons_of(_find_leading_path(lesson, path))
    names = [entry.name for entry in order]
    index = names.index(lesson) + 1 if lesson in names else 0
    return order[index] if index < len(order) else None


def _find_leading_path(lesson: str, chosen_path: Path) -> Path:
    """Return the path that leads on from a lesson."""
    if chosen_path not in SHORT_PATHS:
        return chosen_path
    for path, subjects in SHORT_PATHS.items():
        if lesson in subjects:
            return path
    return PATHS[0] if lesson in ELECTIVE_NAMES else chosen_path


def standing_of(done: Mapping[str, Any]) -> CourseProgress:
    """Return what the first screen shows about a reader.

    The reader continues with the lesson that they worked on last, or with the next unfinished one.
    On another path, and right after choosing a path, they continue with its first unfinished one.

    >>> standing_of({"lease": {"finished": True}}).next_on[CORE].name
    'borg'
    """
    chosen_path = path_of(done)
    latest = next(reversed(list(done)), "")  # the most recent lesson is stored last
    next_on = {
        path: _find_unfinished(path, latest if path == chosen_path else "", done)
        for path in syllabus.ALL_PATHS
    }
    next_on[CORE] = next_on[CORE] or next_on[WORKLOADS]
    is_in_elective = latest in ELECTIVE_NAMES and not _is_finished(named(latest), done)
    if chosen_path in SHORT_PATHS and is_in_elective:
        # Let the reader finish an elective before returning to their path.
        next_on[chosen_path] = named(latest)
    visited = [lesson for lesson in lessons_of(PATHS[0]) if lesson.name in done]
    finished = frozenset(lesson.name for lesson in visited if _is_finished(lesson, done))
    begun = {
        lesson.name: _compute_share_done(lesson, done[lesson.name])
        for lesson in visited
        if lesson.name not in finished
    }
    return CourseProgress(chosen_path, next_on, finished, begun)


def _find_unfinished(path: Path, start: str, progress: Mapping[str, Any]) -> Lesson | None:
    """Return the first unfinished lesson from `start` on, or else from the beginning."""
    order = lessons_of(path)
    index = next((index for index, lesson in enumerate(order) if lesson.name == start), 0)
    return next(
        (lesson for lesson in [*order[index:], *order] if not _is_finished(lesson, progress)), None
    )


def _compute_share_done(lesson: Lesson, entry: Mapping[str, Any]) -> float:
    """Return the share of a lesson's required questions and tasks that the reader has done."""
    required = source.read_lesson_source(lesson.name).required_ids
    done = {*entry.get("answers", ()), *entry.get("tasks", ())}
    return len(done.intersection(required)) / max(1, len(required))


def _is_finished(lesson: Lesson, progress: Mapping[str, Any]) -> bool:
    entry = progress.get(lesson.name)
    return isinstance(entry, dict) and bool(entry.get("finished"))


def show_next(progress: Progress) -> None:
    """Show the next lesson with the question that it answers."""
    all_progress = read_with_translations(progress.folder) if progress.is_on else {}
    path = _find_leading_path(progress.lesson, path_of(all_progress))
    lesson = next_lesson_after(progress.lesson, path)
    homework = {CORE: [HOMEWORK], WORKLOADS: [SHOP_HOMEWORK]}.get(path, [])
    endings = (END, *homework, TOUR)
    html = f"<p>{' '.join(ending.in_() for ending in endings)}</p>"
    text = END.in_()
    if lesson is not None:
        title = lesson.title.in_()
        link = f'<a href="{lesson.file}">{escape(title)}</a>'
        minutes = MINUTES.in_().format(lesson.minutes)
        question = lesson.asks.in_()
        html = f"<p><strong>{NEXT.in_()}: {link}</strong> ({minutes})<br>{escape(question)}</p>"
        text = f"{NEXT.in_()}: {title}. {question}"
    if path == CORE and lesson is None:
        html += page.plain_list(ONWARD, WORKLOAD_LESSONS)
    elif progress.lesson in SHORT_PATHS.get(path, ()):
        html += page.plain_list(syllabus.ELECTIVES.title, _electives_after(progress.lesson, lesson))
    if progress.is_on:
        html = redirect_links(html, progress.folder)
    metadata = {} if progress.is_on else PREVIEW
    display({"text/html": html, "text/plain": text}, raw=True, metadata=metadata)


def _electives_after(name: str, next_lesson: Lesson | None) -> list[Lesson]:
    """Return the elective that a short path skips after a lesson, if there is one."""
    # A site stores no path, so this link is how its readers follow the numbers.
    following = LESSONS[named(name).number + 1]
    return [following] if following.name in ELECTIVE_NAMES and following != next_lesson else []


def show_overview(folder: Folder) -> None:
    """Show the first screen: an election, where to continue, and the progress in each part."""
    standing = standing_of(read_with_translations(folder) if Progress.is_on else {})
    next_lesson = standing.next_on[standing.path]
    text = "" if next_lesson is None else f"{GO_ON.in_()}: {next_lesson.title.in_()}"
    if not Progress.is_on:  # while a notebook or a page is generated
        display({"text/html": page.screen(standing), "text/plain": ""}, raw=True)
        display({"text/html": page.plain(), "text/plain": text}, raw=True, metadata=PREVIEW)
        return
    # A lesson that only shows its next link need not load the widget.
    from k8sedu.course.first_screen.order import Order

    order = Order(standing.path.title.en, Progress(folder, MAP.name).keep_order)
    html = redirect_links(page.screen(standing, order.key), folder)
    screen = {"text/html": html + extension_check(), "text/plain": text}
    display(screen, raw=True, metadata={"k8sedu": {"refreshes": True}})
    view = {"model_id": order.key, "version_major": 2, "version_minor": 1}
    bundle = {"application/vnd.jupyter.widget-view+json": view, "text/plain": ""}
    # Without this mark, `k8sedu lab` would cover the screen while it waits for the widget's height.
    display(bundle, raw=True, metadata={"k8sedu": {"invisible": True}})
