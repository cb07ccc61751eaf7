"""Build the whole course as a folder of static pages: contents, lessons and slides in both
languages. The folder works from a USB stick.

Every link is relative, so you can open the folder with a double click, copy it to any server, or
hand it out. Pages share their scripts and charts (`k8sedu.publishing.website.shared_files`). For a
single page that works without the folder, use `k8sedu page` or `k8sedu slides`.

A lesson runs twice: for its page, and with its tasks solved for its slides. The next build
runs only notebooks that have changed (`k8sedu.publishing.website.build_cache`). The `Record` is
that cache: `record.remarks(name, key)` is None if a page has to be built, and otherwise returns the
warnings of its last build. A page without a notebook passes an empty `Path()` to `key_of`.

The start pages are written last, so they never list a lesson that an interrupted build has not
written.

With a shared `python.js` in the top folder, the labs of the site run in the reader's browser
(`k8sedu.web.live`).

Left out: a search function, because the contents fit on one screen.
"""

import os
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from html import escape
from pathlib import Path
from typing import NamedTuple

from k8sedu.course import glossary, reference_pages, source
from k8sedu.course.lesson_cells import source_of
from k8sedu.course.lesson_list import Lesson
from k8sedu.course.notes import CHAPTERS
from k8sedu.course.notes.page import TITLE as NOTES
from k8sedu.course.notes.page import page as notes
from k8sedu.course.syllabus import OTHER_ELECTIVES, PATHS, SHORT_PATHS, Stage
from k8sedu.host.files import write_whole
from k8sedu.host.processes import pool
from k8sedu.language import LANGUAGES, Words
from k8sedu.markup.prose import html_of
from k8sedu.outputs.fingerprints import digest, digest_installation
from k8sedu.publishing import generate
from k8sedu.publishing.website import front, hosting, online
from k8sedu.publishing.website.build_cache import Record, key_of
from k8sedu.publishing.website.hosting import UNKNOWN_HOST, Host
from k8sedu.publishing.website.outline import (
    Entry,
    build_redirects,
    entries,
    folder_of,
    language_folder,
    select_entries,
)
from k8sedu.publishing.website.shared_files import extract_shared_files
from k8sedu.slides.build import DeckOptions, render_notebook_deck
from k8sedu.slides.lessons.running import run_for_deck
from k8sedu.slides.live.origins import SETUP_CODE
from k8sedu.web.live import bundle
from k8sedu.web.pages.execution import execute
from k8sedu.web.pages.notebook import read
from k8sedu.web.pages.page import Surroundings, page_of, render_full_page, rewrite_notebook_links

GLOSSARY_PAGE = "glossary.html"
REDIRECTS_RECORD = "former addresses"
"""The name under which the record of a site lists its redirects."""
HOME = Words("Contents", "目录")
SLIDES = Words("Slides", "幻灯片")
PLANNED = Words("planned", "筹备中")
OTHER_LANGUAGE = Words("中文", "English")
SKIP = Words("Skip to content", "跳到正文")
LESSON_LIST = Words("All lessons", "全部课程")
CLASS = Words("For a class", "给一个班上课")
EACH_HOUR = Words(
    "One-hour lectures. Every lesson has slides, too: the link is at its top.",
    "每场讲座一小时。每一课也有幻灯片，链接在页面顶部。",
)
EACH_LESSON = Words(
    "Every lesson has slides: the link is at its top.", "每一课都有幻灯片，链接在页面顶部。"
)


class Task(NamedTuple):
    """One notebook in one language, with the paths of its page and its slides."""

    entry: Entry
    language: str
    notebook: Path
    site: Path
    around: Surroundings
    """The navigation above and below the page."""
    targets: dict[str, str]
    """The file name of each notebook → its page, for rewriting links."""
    measured: bool
    """Whether a browser measures the slides."""
    host: Host = UNKNOWN_HOST

    @property
    def name(self) -> str:
        """Return the path of the page in the site, without the extension."""
        return f"{folder_of(self.language)}{self.entry.name}"

    @property
    def key(self) -> str:
        """Return the page's cache key. If it has not changed, the existing page is kept."""
        source_path = self.entry.own_source
        digests = map(digest, source.read(source_path).files().values() if source_path else ())
        # Without the two paths, the key stays the same when a folder is moved.
        return key_of(self.notebook, self._replace(notebook=Path(), site=Path()), *digests)


class Written(NamedTuple):
    """The files of a finished notebook, and the remarks for its author."""

    paths: list[str]
    remarks: list[str]


def build(
    home: Path,
    folder: Path,
    *,
    course: Sequence[Entry] | None = None,
    jobs: int | None = None,
    measured: bool = True,
    python: str = "",
    address: str = "",
    compressed: bool = False,
    on_progress: Callable[[int, int], None] = lambda done, of: None,  # noqa: ARG005 (nobody listens)
) -> list[str]:
    """Write the site, and return remarks for its authors.

    Args:
        home: the folder of the lessons.
        folder: the folder of the site. Pages whose sources have not changed are kept, and older
            files are replaced.
        course: the notebooks; by default the whole course.
        jobs: number of notebooks that run at once; by default one per processor.
        measured: whether a browser measures the slides.
        python: the file in the site's folder with Python for the labs; without it, they are shown
            as animations.
        address: the address of the site on the web, for its sitemap and its preview picture.
        compressed: whether to write a compressed copy of each file, for servers that send it.
        on_progress: called with the number of finished notebooks and of all notebooks.
    """
    course = entries() if course is None else course
    host = Host(address, has_preview=measured)
    tasks = [
        task
        for language in LANGUAGES
        for task in _plan_tasks(
            home, folder, course, language, measured=measured, python=python, host=host
        )
    ]
    record = Record(folder)
    keys = {task.name: task.key for task in tasks}
    remarks = {name: record.remarks(name, key) for name, key in keys.items()}
    changed = [task for task in tasks if remarks[task.name] is None]
    cached_count = len(tasks) - len(changed)
    on_progress(cached_count, len(tasks))
    results = zip(changed, _run_tasks(changed, jobs), strict=True)
    for done, (task, result) in enumerate(results, start=cached_count + 1):
        record.add(task.name, keys[task.name], result.paths, result.remarks)
        remarks[task.name] = result.remarks
        on_progress(done, len(tasks))
    start_pages = _write_start_pages(folder, course, record, host, is_live=bool(python))
    shared = [python] if python in record.pages else []
    redirect_paths = _write_redirects(folder, course, record)
    # Delete the files of earlier builds that are not part of this one.
    paths = record.tidy([*keys, *start_pages, *shared, REDIRECTS_RECORD])
    if address:
        sitemap_paths = [path for path in paths if path not in redirect_paths]
        write_whole(folder / hosting.SITEMAP, hosting.sitemap(sitemap_paths, address))
    else:
        (folder / hosting.SITEMAP).unlink(missing_ok=True)
    scripts = [path.name for path in folder.glob("python*.js")] if python else []
    hosting.compress(folder, {*paths, *scripts}, wanted=compressed)
    return [remark for page in remarks.values() for remark in page or ()]


def _write_redirects(folder: Path, course: Sequence[Entry], record: Record) -> list[str]:
    """Write the pages at the former addresses of lessons, and return their paths."""
    pages = build_redirects(course)
    key = key_of(Path(), list(pages))
    if record.remarks(REDIRECTS_RECORD, key) is None:
        for path, page in pages.items():
            write_whole(folder / path, page)
        record.add(REDIRECTS_RECORD, key, pages)
    return list(pages)


def write_python(folder: Path, pyodide: Path | None = None) -> str:
    """Write Python for the labs of a site, unless an earlier build has already written the
    same version. Return the name of its file.

    Args:
        folder: the folder of the site.
        pyodide: a folder with Pyodide and NumPy, whose files may have changed since then.
    """
    record = Record(folder)
    if pyodide or record.remarks(bundle.NAME, digest_installation()) is None:
        bundle.write_python(folder, pyodide)
        record.add(bundle.NAME, digest_installation(), [bundle.NAME, bundle.KUBE])
    return bundle.NAME


def _write_start_pages(
    folder: Path, course: Sequence[Entry], record: Record, host: Host, *, is_live: bool
) -> list[str]:
    """Write the pages that need no run of a notebook, and for a site on the web also its preview
    picture. Return the names under which the record lists these files.
    """
    names: list[str] = []
    for language in LANGUAGES:
        prefix = folder_of(language)
        description = front.LEAD.in_(language)
        key = key_of(Path(), course, host, is_live)
        pages = {
            f"{prefix}index": partial(contents, course, language, is_live=is_live),
            f"{prefix}notes": partial(notes_page, course, language),
            f"{prefix}glossary": partial(glossary_page, language),
        }
        for file in reference_pages.FILES:
            pages[prefix + Path(file).stem] = partial(
                _render_reference_page, file, course, language
            )
        for name, render in pages.items():
            if record.remarks(name, key) is None:
                paths = publish(render(), folder, f"{name}.html", about=description, host=host)
                record.add(name, key, paths)
        names += pages
    if host.address and host.has_preview:
        names.append(hosting.PREVIEW)
        if record.remarks(hosting.PREVIEW, digest_installation()) is None:
            write_whole(folder / hosting.PREVIEW, hosting.preview())
            record.add(hosting.PREVIEW, digest_installation(), [hosting.PREVIEW])
    return names


def publish(page: str, site: Path, path: str, *, about: str, host: Host) -> list[str]:
    """Write a page with its description to a site, and return the paths of its files."""
    page, paths = extract_shared_files(hosting.add_meta_tags(page, about, path, host), site, path)
    (site / path).parent.mkdir(parents=True, exist_ok=True)
    write_whole(site / path, page)
    return [path, *paths]


def _run_tasks(tasks: Sequence[Task], jobs: int | None) -> Iterable[Written]:
    workers = min(jobs or os.cpu_count() or 1, max(1, len(tasks)))
    if workers == 1:
        yield from map(publish_notebook, tasks)
        return
    with pool(workers) as processes:
        yield from processes.map(publish_notebook, tasks)


def publish_notebook(task: Task) -> Written:
    """Run one notebook. Write its slides, and its page if it is a lesson."""
    if task.entry.own_source:
        lesson = source.read(task.entry.own_source)
        language = task.language if task.language in lesson.languages else lesson.languages[0]
        path = generate.notebook_path(lesson, language)
        notebook = replace(generate.run(lesson, language), path=path)
    else:
        setup_code = SETUP_CODE if task.around.python and task.entry.is_lecture else ""
        notebook = execute(task.notebook, language=task.language, setup_code=setup_code)
    entry = task.entry
    prefix = folder_of(task.language)
    description = entry.about.in_(task.language) or entry.title.in_(task.language)

    def write_page(page: str, path: str) -> list[str]:
        return publish(page, task.site, path, about=description, host=task.host)

    deck_targets = {file: f"../{target}" for file, target in task.targets.items()}
    slides_path = f"{prefix}slides/{entry.name}.html"
    deck_options = DeckOptions(
        html=task.site / slides_path,
        language=task.language,
        measured=task.measured,
        targets=deck_targets,
        python=task.around.python and f"../{task.around.python}",
    )
    deck_notebook = notebook
    is_live = bool(task.around.python)
    if entry.own_source or source_of(read(task.notebook)) or (is_live and not entry.is_lecture):
        # A lesson runs again: with its tasks solved, and with the runs that a live deck embeds.
        deck_notebook = run_for_deck(
            entry.own_source or task.notebook, language=task.language, is_live=is_live
        )
    deck, html = render_notebook_deck(deck_notebook, deck_options)
    paths = write_page(html, slides_path)
    remarks = list(deck.remarks)
    if not entry.is_lecture:
        page, remarks = page_of(notebook, around=task.around)
        paths += write_page(page, f"{prefix}{entry.name}.html")
    return Written(paths, [f"{task.notebook}: {remark}" for remark in remarks])


def _plan_tasks(
    home: Path,
    folder: Path,
    course: Sequence[Entry],
    language: str,
    *,
    measured: bool,
    python: str,
    host: Host,
) -> list[Task]:
    ready = [entry for entry in course if entry.file]
    lessons = [entry for entry in ready if not entry.is_lecture]
    targets = _map_notebooks_to_pages(course)
    tasks = []
    for entry in ready:
        file = Path(entry.file or "")
        notebook = entry.own_source or home / file.parent / language_folder(language) / file.name
        navigation = (
            Surroundings() if entry.is_lecture else surroundings(entry, lessons, language, targets)
        )
        if python:
            navigation = replace(
                navigation, python=f"../{python}" if language_folder(language) != "." else python
            )
        tasks.append(
            Task(
                entry,
                language,
                notebook,
                site=folder,
                around=navigation,
                targets=targets,
                measured=measured,
                host=host,
            )
        )
    return tasks


def _map_notebooks_to_pages(course: Sequence[Entry]) -> dict[str, str]:
    """Return the file name of each notebook that has a page on the site → that page."""
    texts = {file: f"{Path(file).stem}.html" for file in (glossary.FILE, *reference_pages.FILES)}
    lessons = [entry for entry in course if not entry.is_lecture]
    return texts | {
        Path(lesson.file).name: f"{lesson.name}.html" for lesson in lessons if lesson.file
    }


def surroundings(
    entry: Entry, lessons: Sequence[Entry], language: str, targets: dict[str, str]
) -> Surroundings:
    """Return the links around a lesson: contents, slides, services that open its notebook, the
    other language, the previous and the next lesson. A site with a whole short path follows it.
    """
    for path in (select_entries(["core"]), select_entries(["workloads_path"])):
        # The core path counts as whole even without its first entry, lesson 0.
        is_whole = all(lesson in lessons for lesson in path if lesson.number != "0")
        if entry in path and is_whole:
            lessons = [lesson for lesson in lessons if lesson in path or lesson.own_source]
    index = lessons.index(entry)
    previous = lessons[index - 1] if index else None
    following = lessons[index + 1] if index + 1 < len(lessons) else None
    slides = _render_link(f"slides/{entry.name}.html", SLIDES.in_(language))
    file = Path(entry.file or "")
    notebook = (file.parent / language_folder(language) / file.name).as_posix()
    services = "".join(
        _render_link(link, name.in_(language))
        for name, link in online.links(notebook, online.repository())
        if not entry.own_source
    )
    middle = _render_link("index.html", f"k8sedu · {HOME.in_(language)}") + slides + services
    previous_link = "<span></span>"  # keeps the next link on the right
    if previous:
        previous_link = _render_link(f"{previous.name}.html", f"← {previous.title.in_(language)}")
    next_link = (
        _render_link(f"{following.name}.html", f"{following.title.in_(language)} →")
        if following
        else ""
    )
    bottom = previous_link + next_link
    return Surroundings(
        _render_top_bar(middle, f"{entry.name}.html", language),
        f'<nav class="bottom">{bottom}</nav>',
        targets,
    )


def _render_top_bar(links: str, page: str, language: str) -> str:
    """Return the line above a page, with a link to the same page in the other language."""
    translation = f"../{page}" if language == "zh" else f"zh/{page}"
    code = "en" if language == "zh" else "zh-Hans"
    skip = f'<a class="skip" href="#text">{SKIP.in_(language)}</a>'
    switch = (
        f'<a class="away" lang="{code}" href="{translation}">{OTHER_LANGUAGE.in_(language)}</a>'
    )
    return f'<nav class="top">{skip}{links}{switch}</nav><span id="text"></span>'


def _render_link(target: str, text: str) -> str:
    return f'<a href="{target}">{escape(text)}</a>'


def contents(course: Sequence[Entry], language: str, *, is_live: bool = False) -> str:
    """Return the start page: something to try, the paths through the lessons, and the lectures."""
    pages = {entry.name for entry in course if entry.file and not entry.is_lecture}
    opening = front.opening(pages, language, is_live=is_live)
    lessons = f"<h2>{LESSON_LIST.in_(language)}</h2>{_render_paths(course, language)}"
    reference_links = rewrite_notebook_links(
        reference_pages.links(language), _map_notebooks_to_pages(course)
    )
    references = f"<h2>{reference_pages.TITLE.in_(language)}</h2><p>{reference_links}</p>"
    teaching = _render_teaching_section(course, language)
    body = f'<main class="contents">{opening}{lessons}{references}{teaching}</main>'
    return render_full_page(
        _render_top_bar("<span>k8sedu</span>", "index.html", language) + body,
        title=f"k8sedu · {front.TITLE.in_(language)}",
        language=language,
        style=front.style(),
    )


def _render_teaching_section(course: Sequence[Entry], language: str) -> str:
    links = [
        _render_link(f"slides/{entry.name}.html", entry.title.in_(language))
        for entry in course
        if entry.is_lecture
    ]
    if links:
        items = "".join(f"<li>{link}</li>" for link in links)
        slides = f'<p>{EACH_HOUR.in_(language)}</p><ul class="class">{items}</ul>'
    else:
        slides = f"<p>{EACH_LESSON.in_(language)}</p>"
    heading = f'<h2 id="class">{CLASS.in_(language)}</h2>'
    notes_link = _render_link("notes.html", NOTES.in_(language))
    glossary_link = _render_link(GLOSSARY_PAGE, glossary.TITLE.in_(language))
    return f"{heading}{slides}<p>{notes_link}</p><p>{glossary_link}</p>"


def notes_page(course: Sequence[Entry], language: str) -> str:
    """Return the page of the notes, sentence by sentence, with links to the lessons of this
    site.
    """
    available = {entry.name for entry in course if entry.file}

    def link(lesson: Lesson) -> str:
        name = lesson.file.removesuffix(".ipynb")
        return f"{name}.html" if name in available else ""

    html, _ = html_of(notes(CHAPTERS, language, link))
    return _render_text_page(html, "notes.html", NOTES, language)


def glossary_page(language: str) -> str:
    """Return the page to which the terms in the lessons link."""
    body = f'<section class="prose">{glossary.html(language)}</section>'
    return _render_text_page(body, GLOSSARY_PAGE, glossary.TITLE, language)


def _render_reference_page(file: str, course: Sequence[Entry], language: str) -> str:
    html = glossary.text_html(reference_pages.cells(file, language))
    targets = _map_notebooks_to_pages(course)
    body = f'<section class="prose">{html}</section>'
    return _render_text_page(
        rewrite_notebook_links(body, targets), targets[file], reference_pages.title(file), language
    )


def _render_text_page(html: str, name: str, title: Words, language: str) -> str:
    """Return a page that has only text, with links to the contents and the other language."""
    top = _render_top_bar(
        _render_link("index.html", f"k8sedu · {HOME.in_(language)}"), name, language
    )
    return render_full_page(
        f'{top}<main class="lesson">{html}</main>',
        title=f"k8sedu · {title.in_(language)}",
        language=language,
    )


def _render_paths(course: Sequence[Entry], language: str) -> str:
    """Return the paths through the lessons, each as a list of links to the pages of this site.
    Lessons that are not on any path come first.
    """
    entries_by_number = {entry.number: entry for entry in course if not entry.is_lecture}
    # Each of `PATHS` is an order of the whole course, so the first one has all lessons.
    on_a_path = {str(number) for stage in PATHS[0].stages for number in stage.lessons}
    parts = [
        f"<p>{_render_lesson_link(entry, language)}</p>"
        for number, entry in entries_by_number.items()
        if number not in on_a_path
    ]
    for path in (*SHORT_PATHS, OTHER_ELECTIVES, *PATHS):
        stages = "".join(_render_stage(stage, entries_by_number, language) for stage in path.stages)
        if not stages:
            continue
        parts.append(
            f"<details{'' if path in PATHS else ' open'}><summary>{escape(path.title.in_(language))}"
            f'</summary><div class="parts">{stages}</div></details>'
        )
    return f'<div class="paths">{"".join(parts)}</div>'


def _render_stage(stage: Stage, entries_by_number: dict[str, Entry], language: str) -> str:
    """Return a part with those of its lessons that the site has, under their numbers."""
    items = "".join(
        f'<li value="{number}">{_render_lesson_link(entries_by_number[str(number)], language)}</li>'
        for number in stage.lessons
        if str(number) in entries_by_number
    )
    if not items:
        return ""
    return f"<section><h3>{escape(stage.title.in_(language))}</h3><ol>{items}</ol></section>"


def _render_lesson_link(entry: Entry, language: str) -> str:
    title = entry.title.in_(language)
    if entry.file is None:
        planned = f"{title} ({PLANNED.in_(language)})"
        return f'<span class="planned">{escape(planned)}</span>'
    return _render_link(f"{entry.name}.html", title)
