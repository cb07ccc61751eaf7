import json
import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import pytest

from k8sedu.course import glossary, lessons, reference_pages
from k8sedu.course.lesson_list import LESSONS
from k8sedu.language import Words
from k8sedu.markup.browser import PAGE_TIMEOUT_MS, chromium
from k8sedu.markup.notebook import NotebookError
from k8sedu.outputs.kinds import PAGE
from k8sedu.publishing.website import build as site
from k8sedu.publishing.website import online, outline
from k8sedu.publishing.website.hosting import UNKNOWN_HOST
from k8sedu.publishing.website.outline import Entry
from k8sedu.web.live import bundle

COURSE = [
    Entry("1", "01_one", Words("One", "一"), "01_one.ipynb"),
    Entry("2", "02_two", Words("Two", "二"), "02_two.ipynb"),
    Entry("3", "03_three", Words("Three", "三"), None),
    Entry("", "lecture_raft", Words("An hour", "一小时"), "lectures/raft.ipynb", is_lecture=True),
]


def write_notebook(path: Path, words: str) -> None:
    cell = {"cell_type": "markdown", "id": "a", "metadata": {}, "source": words}
    notebook = {"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": [cell]}
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(notebook), encoding="utf-8")


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Build the site of a small course, whose notebooks have no code, so that no kernel starts."""
    home, folder = tmp_path_factory.mktemp("home"), tmp_path_factory.mktemp("site")
    for entry in COURSE:
        for part in ("", "zh"):
            if entry.file:
                path = home / Path(entry.file).parent / part / Path(entry.file).name
                words = f"# {entry.title.in_('zh' if part else 'en')}\n\n[next](./02_two.ipynb)"
                words += f" {glossary.terms()[0].link('term', 'zh' if part else 'en')}"
                write_notebook(path, f"{words} [more](reference_etcd.ipynb#cell-id=title)")
    patch = pytest.MonkeyPatch()
    patch.setattr(online, "repository", lambda: "https://github.com/example/k8sedu")
    told: list[tuple[int, int]] = []
    site.build(
        home,
        folder,
        course=COURSE,
        jobs=1,
        measured=False,
        on_progress=lambda done, of: told.append((done, of)),
    )
    patch.undo()
    assert told[-1] == (6, 6)
    return folder


def test_terms_link_to_the_glossary(built: Path) -> None:
    """Pages and slides link to the glossary and reference pages of their own language."""
    for page, up in (("01_one.html", ""), ("zh/01_one.html", ""), ("slides/01_one.html", "../")):
        assert f'<a href="{up}glossary.html#' in (built / page).read_text(encoding="utf-8")
        assert f'<a href="{up}reference_etcd.html#' in (built / page).read_text(encoding="utf-8")


def test_every_link_leads_to_a_file(built: Path) -> None:
    """All links are relative and lead to an existing page, so the folder works offline. Only
    sources and the services that open a notebook are on other sites.
    """
    for page in built.rglob("*.html"):
        body = re.sub(
            r"<(script|style)\b.*?</\1>", "", page.read_text(encoding="utf-8"), flags=re.DOTALL
        )
        for link in re.findall(r'<a [^>]*href="([^"#][^"]*)"', body):
            if link.startswith("https://"):
                continue
            assert "://" not in link, (page, link)
            file, _, anchor = unquote(link).partition("#")
            target = page.parent / file
            assert target.is_file(), (page, link)
            assert not anchor or f'id="{anchor}"' in target.read_text("utf-8"), (page, link)
        for part in re.findall(r'"([./]*shared/[^"#]+)["#]', page.read_text(encoding="utf-8")):
            assert (page.parent / part).resolve().is_file(), (page, part)


def test_only_a_changed_notebook_is_built_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Other pages are kept, unless their files have changed or are missing. After a failed build,
    the finished pages are kept, too. Files of a lesson that is no longer in the course are deleted.
    """
    home, folder, course, run = tmp_path / "home", tmp_path / "site", COURSE[:2], []
    for entry in course:
        for part in ("", "zh"):
            write_notebook(home / part / f"{entry.name}.ipynb", "# Before")

    def carry_out(task: site.Task) -> site.Written:
        run.append(task.name)
        return original(task)

    def built_again(course: list[Entry] = course) -> list[str]:
        run.clear()
        site.build(home, folder, course=course, jobs=1, measured=False)
        return list(run)

    original = site.publish_notebook
    monkeypatch.setattr(site, "publish_notebook", carry_out)
    monkeypatch.setattr(site, "notes_page", lambda _course, _language: "")
    assert built_again() == ["01_one", "02_two", "zh/01_one", "zh/02_two"]
    assert built_again() == []
    write_notebook(home / "02_two.ipynb", "# After")
    assert built_again() == ["02_two"]
    assert "After" in (folder / "02_two.html").read_text(encoding="utf-8")
    (folder / "zh/slides/01_one.html").write_text("damaged", encoding="utf-8")
    assert built_again() == ["zh/01_one"]
    write_notebook(home / "01_one.ipynb", "# Finished")
    two = home / "02_two.ipynb"
    correct = two.read_bytes()
    two.write_text("damaged", encoding="utf-8")
    with pytest.raises(NotebookError):
        built_again()
    two.write_bytes(correct)
    assert built_again() == []
    assert "Finished" in (folder / "01_one.html").read_text(encoding="utf-8")
    built_again(course[:1])
    assert not list(folder.rglob("02_two*"))


def test_python_for_laboratories_is_written_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The next build keeps it, and a build without laboratories deletes it."""
    written: list[Path] = []

    def write_python(folder: Path, _pyodide: Path | None) -> None:
        written.append(folder)
        for name in (bundle.NAME, bundle.KUBE):
            (folder / name).write_text("", encoding="utf-8")

    monkeypatch.setattr(bundle, "write_python", write_python)
    monkeypatch.setattr(site, "_write_start_pages", lambda *_, **__: [])
    for _ in range(2):
        python = site.write_python(tmp_path)
        site.build(tmp_path, tmp_path, course=[], python=python)
    assert written == [tmp_path]
    assert (tmp_path / bundle.KUBE).exists()
    site.build(tmp_path, tmp_path, course=[])
    assert not list(tmp_path.glob("python*.js"))


def troubles_on_a_telephone(folder: Path) -> list[str]:
    """Open each page at 390 px, and return the errors and the pages that are wider."""
    troubles: list[str] = []
    shown = "[...document.querySelectorAll('.k8sedu-film')].every((film) => film.querySelector(':scope > div')?.k8sedu)"

    def note_failure(request: Any) -> None:
        # A page loads Python in the background, and going to the next page cancels that request.
        if request.failure != "net::ERR_ABORTED":
            troubles.append(f"{request.url}: {request.failure}")

    with chromium() as browser:
        page = browser.new_page(viewport={"width": 390, "height": 844}, is_mobile=True)
        page.set_default_timeout(PAGE_TIMEOUT_MS)
        page.add_init_script("window.Worker = class { postMessage() {} terminate() {} }")
        page.on("pageerror", lambda error: troubles.append(f"{page.url}: {error}"))
        page.on("requestfailed", note_failure)
        for path in sorted(folder.rglob("*.html")):
            page.goto(path.as_uri())
            page.wait_for_function(shown)
            if page.evaluate("Math.max(innerWidth, document.documentElement.scrollWidth)") > 390:
                troubles.append(f"{path} is too wide")
    return troubles


@pytest.mark.needs("npm", "chinese-font")
@pytest.mark.nightly
@pytest.mark.needs("chromium")
@pytest.mark.timeout(7_200)
@pytest.mark.usefixtures("quick_kernels")
def test_the_whole_course_is_a_site(tmp_path: Path) -> None:
    """All lessons and lectures run, the lectures fit, all laboratories work, and the site has at
    most 60 MB with Python. On a telephone, no page is wider than the screen, and no request fails.
    A second build keeps every page.

    A thread can control only one browser, and other tests may have started theirs.
    """
    with ThreadPoolExecutor(1) as own_thread:
        own_thread.submit(build_and_visit, tmp_path).result()


def build_and_visit(tmp_path: Path) -> None:
    """Build the whole site, check it, and build it again."""
    address, python = "https://example.org/k8sedu/", site.write_python(tmp_path)
    assert site.build(lessons.home(), tmp_path, python=python, address=address) == []
    test_every_link_leads_to_a_file(tmp_path)
    assert sum(path.stat().st_size for path in tmp_path.rglob("*") if path.is_file()) < 60e6
    assert troubles_on_a_telephone(tmp_path) == []
    finished: list[int] = []
    site.build(
        lessons.home(),
        tmp_path,
        python=python,
        address=address,
        on_progress=lambda done, _: finished.append(done),
    )
    assert finished == [2 * sum(1 for entry in outline.entries() if entry.file)]


def test_both_languages_are_complete(built: Path) -> None:
    """Each page exists in both languages and links to its other version."""
    english = {
        path.relative_to(built).as_posix()
        for path in built.rglob("*.html")
        if "zh" not in path.relative_to(built).parts
    }
    chinese = {path.relative_to(built / "zh").as_posix() for path in (built / "zh").rglob("*.html")}
    assert english == chinese
    slides = {"slides/01_one.html", "slides/02_two.html", "slides/lecture_raft.html"}
    texts = {"index.html", "notes.html", "glossary.html"}
    texts |= {f"{Path(file).stem}.html" for file in reference_pages.FILES}
    assert {*texts, "01_one.html", "02_two.html", *slides} == english
    assert 'href="zh/01_one.html">中文' in (built / "01_one.html").read_text(encoding="utf-8")
    assert 'href="../01_one.html">English' in (built / "zh" / "01_one.html").read_text(
        encoding="utf-8"
    )


def test_a_lesson_opens_on_binder(built: Path) -> None:
    """Each lesson's page links to its own notebook, in its own language."""
    for page, notebook in (("01_one.html", "01_one.ipynb"), ("zh/01_one.html", "zh/01_one.ipynb")):
        text = (built / page).read_text(encoding="utf-8")
        assert f'/gh/example/k8sedu/HEAD?labpath=notebooks/{notebook}"' in text


def test_the_contents_show_the_whole_way(built: Path) -> None:
    """A planned lesson is listed without a link; lectures have their own list."""
    text = (built / "index.html").read_text(encoding="utf-8")
    assert '<span class="planned">Three (planned)</span>' in text
    assert 'href="slides/lecture_raft.html">An hour' in text
    assert 'href="02_two.html">Two' in text


def test_the_contents_begin_with_something_to_try(built: Path) -> None:
    """The page begins with a film in the page's language, whose leader the reader can stop,
    followed by the ways through the lessons.
    """
    for page, film, path in (
        ("index.html", "Crash the leader", "Core path"),
        ("zh/index.html", "使领导者崩溃", "核心路线"),
    ):
        text = (built / page).read_text(encoding="utf-8")
        assert (
            text.index('class="k8sedu-film"')
            < text.index(path)
            < text.index('02_two.html">Two' if page == "index.html" else ">二</a>")
        )
        assert film in text


def test_lessons_lead_to_their_neighbours(built: Path) -> None:
    """The first lesson has no link to a previous one, the last none to a next one."""
    pages = [(built / name).read_text(encoding="utf-8") for name in ("01_one.html", "02_two.html")]
    first, second = (page.partition('<nav class="bottom">')[2] for page in pages)
    assert "←" not in first
    assert 'href="02_two.html">Two →' in first
    assert 'href="01_one.html">← One' in second
    assert "→" not in second


@pytest.mark.parametrize(("language", "place"), [("en", "python.js"), ("zh", "../python.js")])
def test_all_pages_share_one_python(language: str, place: str) -> None:
    """If laboratories are enabled, the lessons of both languages use the same file at the top of
    the site.
    """
    tasks = site._plan_tasks(
        Path("home"),
        Path("site"),
        COURSE,
        language,
        measured=False,
        python="python.js",
        host=UNKNOWN_HOST,
    )
    assert [task.around.python for task in tasks if not task.entry.is_lecture] == [place, place]


@pytest.mark.needs("chromium")
def test_former_addresses_lead_to_the_new_pages(tmp_path: Path, browser: Any) -> None:
    """A site from an earlier release is updated in place. Its old pages then redirect with their
    anchors, are recognized as our own files, and are not in the sitemap.
    """
    home, folder = tmp_path / "home", tmp_path / "site"
    for name in ("34_write_raft", "04_write_raft"):
        for part in ("", "zh"):
            write_notebook(home / part / f"{name}.ipynb", "# Write Raft")
        course = [Entry(name[:2], name, Words("Write", "写"), f"{name}.ipynb")]
        site.build(home, folder, course=course, jobs=1, measured=False, address="https://a.example")
    written = {path.relative_to(folder).as_posix() for path in folder.rglob("*.html")}
    assert written == set(outline.pages_of(course))
    assert "34_" not in (folder / "sitemap.xml").read_text(encoding="utf-8")
    assert PAGE.has_form((folder / "34_write_raft.html").read_bytes())
    with browser.new_page() as page:
        for place in (folder, folder / "zh", folder / "zh" / "slides"):
            page.goto(f"{(place / '34_write_raft.html').as_uri()}#text", wait_until="commit")
            page.wait_for_url(
                f"{(place / '04_write_raft.html').as_uri()}#*", timeout=PAGE_TIMEOUT_MS
            )


def test_a_selection_has_no_broken_link(tmp_path: Path) -> None:
    """A link to a lesson that is left out becomes text; the contents list only the selection."""
    course = outline.select_entries(["lease", "1"])
    for entry in course:
        for part in ("", "zh"):
            words = "# A\n\n[left out](./02_raft_log.ipynb) [there](./10_lease.ipynb)"
            write_notebook(tmp_path / part / f"{entry.name}.ipynb", words)
    folder = tmp_path / "site"
    site.build(tmp_path, folder, course=course, jobs=1, measured=False)
    test_every_link_leads_to_a_file(folder)
    page = (folder / "01_raft_election.html").read_text(encoding="utf-8")
    assert 'left out <a href="10_lease.html">there</a>' in page
    contents = (folder / "index.html").read_text(encoding="utf-8")
    assert set(re.findall(r'href="(\d+)_\w+\.html"', contents)) == {"01", "10"}
    assert "One-hour lectures" not in contents


@pytest.mark.parametrize(("words", "following"), [("0-53", "07"), ("core", "07"), ("1-7", "02")])
def test_the_arrows_follow_the_core_path(words: str, following: str) -> None:
    """A site that has only a part of that path follows the numbers."""
    around = site.surroundings(
        outline.select_entries(["1"])[0], outline.select_entries([words]), "en", {}
    )
    assert re.findall(r'href="(\d+)[^<]*→', around.bottom) == [following]


@pytest.mark.parametrize(
    ("words", "following"), [("0-53", "22"), ("workloads_path", "22"), ("18-25", "21")]
)
def test_the_arrows_follow_the_path_workloads(words: str, following: str) -> None:
    """After lesson 20, it skips the lesson on kubectl."""
    around = site.surroundings(
        outline.select_entries(["20"])[0], outline.select_entries([words]), "en", {}
    )
    assert re.findall(r'href="(\d+)[^<]*→', around.bottom) == [following]


def test_the_core_path_begins_with_the_journey() -> None:
    """A site of the core path has the map, too."""
    assert 'href="00_map.html#shop"' in site.contents(
        outline.select_entries(["core"]), "en", is_live=False
    )


def test_a_part_selects_its_lessons() -> None:
    """A lesson that is selected twice is built once."""
    assert outline.select_entries(["etcd", "10_lease.ipynb"]) == outline.select_entries(["7-12"])


@pytest.mark.parametrize(
    ("word", "end"), [("leese", "did you mean 'lease'"), ("3-1", "a range"), ("999", "a number")]
)
def test_an_unknown_lesson_is_an_error(word: str, end: str) -> None:
    """The error suggests a name, or says what a selection looks like."""
    with pytest.raises(LookupError, match=f"no lesson '{word}'.*{end}"):
        outline.select_entries([word])


def test_the_real_course_is_the_syllabus() -> None:
    """The site's contents are the lessons in the syllabus and the finished lectures."""
    entries = outline.entries()
    assert [entry.title for entry in entries if not entry.is_lecture] == [
        lesson.title for lesson in LESSONS if lesson.ready
    ]
    lectures = ["raft", "raft_replication", "etcd", "borg_cell", "scheduler", "services"]
    lectures += ["workloads", "pods", "scaling"]
    assert [entry.name for entry in entries if entry.is_lecture] == [
        f"lecture_{name}" for name in lectures
    ]


def test_several_processes_do_the_same(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """With one job, no processes are started; with more, each notebook is a task."""
    used: list[int] = []
    nothing = site.Written([], [])

    class Pool:
        def map(self, act: object, tasks: list[object]) -> list[site.Written]:
            return [nothing for _ in tasks]

    @contextmanager
    def pool(count: int) -> Iterator[Pool]:
        used.append(count)
        yield Pool()

    monkeypatch.setattr(site, "pool", pool)
    assert list(site._run_tasks([1, 2, 3], 2)) == [nothing] * 3  # type: ignore[list-item]  # tasks are only counted here
    assert used == [2]
