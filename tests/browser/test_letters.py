"""No picture of a lesson has letters below 12 px, in JupyterLab as `k8sedu lab` opens it on a
laptop. Pictures are measured while each question is open, and again after the tasks are solved.
"""

import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from support.central import CENTRAL_LESSONS, list_central_cases

from browser.chromium import PATIENCE_MS, Lab, open_lab
from browser.visits import LabVisit
from k8sedu.course import lesson_cells, source
from k8sedu.course.lesson_list import LESSONS, named
from k8sedu.course.reader import launch
from k8sedu.publishing import generate

pytestmark = pytest.mark.needs("chromium")

LAPTOP = {"width": 1440, "height": 757}
SMALLEST_PX = 12

HAS_STOPPED = """() => {
    const { content } = jupyterapp.shell.currentWidget;
    const cells = content.widgets.filter((cell) => cell.model.type === "code" && !cell.hasClass("k8sedu-held"));
    const hasRun = (cell) => !cell.hasClass("k8sedu-stale") && cell.model.executionCount;
    const films = cells.flatMap((cell) => [...cell.node.querySelectorAll(".k8sedu-film")]);
    const isDrawn = (film) => film.k8sedu || window.k8seduLive?.has(film.dataset.beside);
    const isDone = cells.every(hasRun) && films.every(isDrawn) && !content.node.querySelector(".k8sedu-still");
    return isDone || content.node.querySelector(".k8sedu-note.failed");
}"""
RUN_IN_KERNEL = """async (code) => {
    const { kernel } = jupyterapp.shell.currentWidget.sessionContext.session;
    return (await kernel.requestExecute({ code, store_history: false }).done).content.status;
}"""
MEASURE_LETTERS = """async () => {
    const nextPaint = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
    const scaleOf = (element) => Math.hypot(element.getScreenCTM().c, element.getScreenCTM().d);
    const measureTexts = (root) => [...root.querySelectorAll("svg text")]
        .filter((text) => text.textContent.trim() && text.getBoundingClientRect().width)
        .map((text) => [parseFloat(getComputedStyle(text).fontSize) * scaleOf(text), text.textContent]);
    // Matplotlib draws letters as outlines of 100 units, after a comment with their text.
    const measureOutlines = (root) => [...root.querySelectorAll("svg g[id^=text_] > g:has(> use)")]
        .filter((line) => line.getBoundingClientRect().width)
        .map((line) => [100 * scaleOf(line), line.previousSibling?.textContent]);
    const measureImage = async (image) => {
        const copy = document.createElement("div");
        copy.attachShadow({ mode: "open" }).innerHTML = await (await fetch(image.src)).text();
        copy.shadowRoot.querySelector("svg").style.cssText = `width: ${image.width}px; height: ${image.height}px`;
        document.body.append(copy);
        const letters = [...measureTexts(copy.shadowRoot), ...measureOutlines(copy.shadowRoot)];
        copy.remove();
        return letters;
    };
    // Each sentence of a walkthrough has its own zoom.
    const measurePlayer = (player) => {
        const { clock, film, root } = player;
        const letters = measureTexts(root);
        const shown = clock.index;
        for (const index of film.is_walkthrough ? [...film.frames.keys(), shown] : []) {
            clock.jump(index);
            player.show(performance.now());
            letters.push(...measureTexts(root));
        }
        return letters;
    };
    await nextPaint();
    await nextPaint();
    const smallest = [];
    for (const { node } of jupyterapp.shell.currentWidget.content.widgets) {
        const listVisible = (selector) => [...node.querySelectorAll(selector)].filter((element) => element.checkVisibility());
        const players = listVisible("div").flatMap((element) => element.k8sedu ?? []);
        const images = await Promise.all(listVisible("img[src^='data:image/svg']").map(measureImage));
        const letters = [...measureTexts(node), ...measureOutlines(node), ...players.flatMap(measurePlayer), ...images.flat()];
        if (letters.length) smallest.push([node.id, ...letters.sort(([first], [second]) => first - second)[0]]);
    }
    return smallest;
}"""


@pytest.fixture(scope="module")
def jupyterlab(
    tmp_path_factory: pytest.TempPathFactory, copied_kernels: Path, browser: Any
) -> Iterator[tuple[Lab, Any]]:
    """Start JupyterLab with the extension of `k8sedu lab`, and return it with its page."""
    folder = tmp_path_factory.mktemp("letters")
    settings = tmp_path_factory.mktemp("settings")
    known = {
        lesson.file: launch.known_cells(
            lesson_cells.cells(source.read_lesson_source(lesson.name), "en")
        )
        for lesson in LESSONS
    }
    launch.write(settings, known)
    paths = os.pathsep.join(map(str, (copied_kernels, settings)))
    with (
        open_lab(folder, JUPYTER_PATH=paths, JUPYTER_CONFIG_PATH=str(settings)) as lab,
        browser.new_page(viewport=LAPTOP, reduced_motion="reduce") as page,
    ):
        page.set_default_timeout(PATIENCE_MS)
        page.goto(f"{lab.url}/lab")
        page.wait_for_selector(".jp-Launcher")
        yield lab, page


def measure_pictures(page: Any) -> list[tuple[str, float, str]]:
    """Wait until the lesson stops, and return each picture's cell, its smallest size and text."""
    page.wait_for_function(HAS_STOPPED, polling=100)
    assert page.locator(".k8sedu-note.failed").count() == 0, "a cell has failed"
    # The kernel answers in order, so it has then also drawn what an answer reveals.
    page.evaluate(RUN_IN_KERNEL, "pass")
    page.wait_for_function(HAS_STOPPED, polling=100)
    return [tuple(picture) for picture in page.evaluate(MEASURE_LETTERS)]


def skip_question(visit: LabVisit, question: source.Section) -> None:
    """Skip a question, on its own card or beside its lab."""
    if re.search(r"\bon=", question.code):
        visit.lab(question.id).locator("[data-part=skip]").click()
    else:
        visit.card(question.id, "question").locator("button.quiet").click()
    visit.cell(question.id).locator(".k8sedu-note.asks").wait_for(state="detached")


@pytest.mark.parametrize("name", list_central_cases(source.names(), CENTRAL_LESSONS))
def test_letters_can_be_read_on_a_laptop(jupyterlab: tuple[Lab, Any], name: str) -> None:
    """This holds for animations, labs, stills and charts, whatever stands beside them."""
    lab, page = jupyterlab
    lesson = source.read_lesson_source(name)
    path = named(name).file
    (lab.folder / path).write_text(generate.notebook(lesson, "en", {}), encoding="utf-8")
    visit = LabVisit(page, lab.url, path, {})
    visit.open()
    pictures = measure_pictures(page)
    for question in lesson.questions:
        skip_question(visit, lesson.step(question))
        pictures += measure_pictures(page)
    assert page.evaluate(RUN_IN_KERNEL, "list(lessons.rehearse())") == "ok"
    pictures += measure_pictures(page)
    assert pictures, "no letters were measured"
    too_small = {
        f"{cell}: {size:.1f} px": text
        for cell, size, text in pictures
        if round(size, 1) < SMALLEST_PX
    }
    assert not too_small, too_small
