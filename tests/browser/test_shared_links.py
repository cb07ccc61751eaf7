"""A shared link leaves the reader's work and points alone, and what they add survives a reload."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from browser.chromium import Watched
from k8sedu import raft
from k8sedu.course.steps.progress import Progress
from k8sedu.course.steps.tasks import Task
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.web.live.bundle import NAME, write_python
from k8sedu.web.pages.page import Surroundings, page_of

pytestmark = pytest.mark.needs("chromium", "npm")

PLAYER = "document.querySelector('.k8sedu-film > div').k8sedu"
STORED = "Object.fromEntries(Object.entries(localStorage))"
TEXT = "{}\nsolution: That.\nnot yet: Not that.\ndone: That is it."


def build_cell(name: str, code: str, *shown: str, **more: Any) -> Cell:
    outputs = tuple(
        {"output_type": "display_data", "data": {"text/html": html, **more}, "metadata": {}}
        for html in shown
    )
    return Cell(name, "code", code, {}, outputs)


def write_page(folder: Path, language: str = "en") -> Path:
    """Write a page with a task in a lab, and one about a variable."""
    lab = raft.lab(size=3, duration_ms=400)
    lab.stand_at(0)
    crash = Task(TEXT.format("Crash n3."), bool, lab, Progress(Path(), "", step="crash"))
    five = Task(TEXT.format("Make it five."), bool, "size", Progress(Path(), "", step="five"))
    check = "lambda lab: 'crash n3' in lab.film.source"
    cells = (
        build_cell("a", "lab = raft.lab(size=3, duration_ms=400)\nlab", lab.page_part(beside=True)),
        build_cell("b", f"lessons.task(TEXT, {check}, on=lab)", crash.card.to_html()),
        build_cell("c", "size = 1"),
        build_cell(
            "d", 'lessons.task(TEXT, lambda size: size == 5, on="size")', five.card.to_html()
        ),
    )
    notebook = Notebook(Path("tasks.ipynb"), cells)
    text, _ = page_of(notebook, language=language, around=Surroundings(python=NAME))
    path = folder / f"tasks-{language}.html"
    path.write_text(text, encoding="utf-8")
    return path


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Return the page's address."""
    folder = tmp_path_factory.mktemp("links")
    write_python(folder, compiling=False)
    return write_page(folder).as_uri()


def type_line(page: Any, line: str) -> None:
    prompt = page.get_by_placeholder("Type a line")
    prompt.fill(line)
    prompt.press("Enter")
    page.wait_for_function(f"(line) => JSON.stringify({STORED}).includes(line)", arg=line)


def expect_lines(page: Any, *lines: str) -> None:
    """Wait until the lab's script has these commands."""
    texts = "[...document.querySelectorAll('.k8sedu-film > div')].at(0)?.k8sedu?.film.source ?? ''"
    found = f"JSON.stringify(({texts}).match(/(crash|timeout) n\\d/g) ?? [])"
    page.wait_for_function(f"(lines) => {found} === JSON.stringify(lines)", arg=lines)


def run_code(page: Any, code: str | None, verdict: str) -> None:
    cell = page.locator(".k8sedu-cell[data-tasks]")
    if code:
        cell.locator("textarea").fill(code)
    cell.get_by_role("button", name="Run", exact=True).click()
    page.locator('[id="d"]').get_by_text(verdict).wait_for()
    cell.get_by_role("button", name="Run", exact=True).wait_for()


def count_points(page: Any) -> int:
    return sum('["point"' in key for key in page.evaluate(STORED))


def test_a_link_to_a_lab(address: str, watch: Callable[..., Watched]) -> None:
    """The friend has solved the task, and the reader has not."""
    page = watch(width=1440, height=757).page
    page.goto(address)
    type_line(page, "at 100ms crash n3")
    page.wait_for_function(f"JSON.stringify({STORED}).includes('point')")
    link = page.evaluate(f"{PLAYER}.model.link()")
    type_line(page, "at 900ms timeout n1")
    assert page.url == address  # a reload would go back to the copied link

    page.evaluate("localStorage.clear()")
    page.reload()
    type_line(page, "at 100ms crash n1")
    page.evaluate(f"{PLAYER}.model.send({{control: 'why'}})")  # waits for Python's last answer
    own = page.evaluate(STORED)
    page.goto(link)
    expect_lines(page, "crash n3")
    page.get_by_text("This comes from a shared link").wait_for()
    page.locator(".player").get_by_text("That is it.").first.wait_for()
    assert page.evaluate(STORED) == own

    type_line(page, "at 900ms timeout n2")
    page.reload()
    assert page.url == link
    expect_lines(page, "crash n3", "timeout n2")
    page.goto(address)
    expect_lines(page, "crash n3", "timeout n2")
    page.get_by_role("button", name="Back to my own work").click()
    expect_lines(page, "crash n1")
    assert count_points(page) == page.locator(".k8sedu-visit").count() == 0
    page.goto(link)
    expect_lines(page, "crash n3", "timeout n2")
    page.get_by_role("button", name="Back to my own work").click()
    expect_lines(page, "crash n1")
    assert count_points(page) == 0
    type_line(page, "at 900ms crash n3")
    page.wait_for_function(f"JSON.stringify({STORED}).includes('point')")


def test_a_link_to_code(address: str, watch: Callable[..., Watched]) -> None:
    """Running the friend's solution earns no point, and replaces no code."""
    page = watch(width=1440, height=757).page
    page.goto(address)
    page.evaluate("localStorage.clear()")  # the other test has the same browser profile
    page.reload()
    cell = page.locator(".k8sedu-cell[data-tasks]")
    code = cell.locator("textarea")
    code.fill("size = 5")
    cell.get_by_role("button", name="copy link").click()
    page.wait_for_function("location.hash")
    link = page.url
    run_code(page, "size = 2", "Not that.")
    assert page.url == address
    own = page.evaluate(STORED)
    page.goto(link)
    page.get_by_text("This comes from a shared link").wait_for()
    run_code(page, None, "That is it.")
    assert page.evaluate(STORED) == own
    run_code(page, "size = 2 + 3", "That is it.")
    page.reload()
    page.get_by_text("You are continuing from a shared link").wait_for()
    assert code.input_value() == "size = 2 + 3"
    page.get_by_role("button", name="Back to my own work").click()
    assert (code.input_value(), count_points(page), page.url) == ("size = 2", 0, address)
