"""Every question and task of the core path goes through wrong, right, wrong again and reopen, in a
real JupyterLab on a laptop and on a live page on a phone. The moves come from the lesson's source.
"""

import ast
import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from support.central import is_language_in_turn, list_editions
from support.moves import answer_to, miss_in, return_to, solution_code
from timing.rotation import is_in_sample

from browser.chromium import PATIENCE_MS, Lab, Watched, open_lab
from browser.visits import LabVisit, PageVisit, Visit
from k8sedu.course import lesson_cells, lessons, source
from k8sedu.course.lesson_list import named
from k8sedu.course.reader import launch
from k8sedu.course.source import Section
from k8sedu.course.steps import instructions
from k8sedu.course.steps.forms import form_of
from k8sedu.course.steps.progress import Progress
from k8sedu.course.steps.tasks import Task
from k8sedu.course.syllabus import CORE_LESSONS, CORE_SUBJECTS
from k8sedu.markup.needed import assigned_names, free_names, task_arguments
from k8sedu.publishing import generate
from k8sedu.stage.widgets.explore import Event
from k8sedu.web.live.bundle import NAME, write_python
from k8sedu.web.live.cells import build_namespace
from k8sedu.web.pages.page import Surroundings, page_of

pytestmark = pytest.mark.needs("chromium")

HAS_RUN_ALL = """jupyterapp.shell.currentWidget.content.widgets.every((cell) =>
    cell.model.type !== "code" || cell.hasClass("k8sedu-held") || (!cell.hasClass("k8sedu-stale") && cell.model.executionCount))"""

LAB_EDITIONS = list_editions(
    CORE_SUBJECTS, lambda _, place, language: is_language_in_turn(place, language)
)
PAGE_EDITIONS = list_editions(
    CORE_SUBJECTS,
    lambda _, place, language: (
        is_in_sample(place, len(CORE_SUBJECTS)) and not is_language_in_turn(place, language)
    ),
)
"""A live page repeats the moves of JupyterLab, so CI takes only one lesson there."""


class Walk:
    """Takes a visit through a lesson."""

    def __init__(self, visit: Visit, name: str, language: str) -> None:
        self.visit = visit
        self.lesson = source.read_lesson_source(name)
        self.language = language
        self.events: dict[str, list[Event]] = {}
        """The events of the solutions so far, for each lab."""
        self.added: dict[str, str] = {}
        """The code of the solutions so far, for each cell."""
        self.solved: dict[str, tuple[Section, str]] = {}
        """A lab or a cell → the last task that was solved there, and its verdict."""
        self.results: dict[str, Section] = {}
        """The cell with a result → its question."""

    def take_lesson(self) -> None:
        """Go through all questions and tasks."""
        self.visit.open()
        for section in self.lesson.sections:
            if "ask" in section.calls:
                self._ask(section)
            elif instructions.variable_of(section):
                self._edit_code(section)
            elif "task" in section.calls:
                self._act_in_lab(section)
            if question := self.results.get(section.id):
                self._check_result(section.id, "wrong")
                for kind in ("right", "wrong"):
                    self._answer(question, is_right=kind == "right")
                    self._check_result(section.id, kind)

    def check_reopened(self) -> None:
        """Check that each card says what it said before."""
        for task, verdict in self.solved.values():
            is_code = instructions.variable_of(task)
            place = self.visit.card(task.id, "task") if is_code else self.visit.lab(task.id)
            assert self.visit.verdict(place, "right") == verdict
        for cell in self.results:
            self._check_result(cell, "wrong")

    def _text(self, section: Section) -> str:
        return self.lesson.text(section, self.language)

    def _answer(self, question: Section, *, is_right: bool) -> None:
        form = form_of(self._text(question))
        self.visit.answer(question.id, form, answer_to(form, is_right=is_right))

    def _ask(self, question: Section) -> None:
        if re.search(r"\bon=", question.code) and isinstance(self.visit, LabVisit):
            lab = self.visit.lab(question.id)  # beside a lab, a question takes one answer
            wrong = answer_to(form_of(self._text(question)), is_right=False)
            lab.locator(".task-choice").nth(wrong).click()
            self.visit.verdict(lab, "wrong")
            self.visit.check_lab(lab)
            return
        self._answer(question, is_right=False)
        names = re.findall(r"(\w+) = lessons\.ask", question.code)
        below = self.lesson.sections[self.lesson.sections.index(question) :]
        cells = (
            one for one in below for name in names if re.search(rf"\b{name}\.reveal", one.code)
        )
        self.results[next(cells, question).id] = question

    def _check_result(self, cell: str, kind: str) -> None:
        code = self.lesson.step(cell).code
        card = self.visit.card(cell, "answer" if ".reveal(" in code else "question")
        if form_of(self._text(self.results[cell]))["type"] != "words":
            self.visit.verdict(card, kind)
        self.visit.check_cell(cell, has_picture="with-picture" in card.get_attribute("class"))

    def _try_all(self, place: Any, miss: Callable[[], None], solve: Callable[[], None]) -> str:
        """Leave a task solved, and return its verdict."""
        verdicts = []
        for points in (0, 1):
            miss()
            self.visit.verdict(place, "open")
            place.locator(".task-point").wait_for(state="visible" if points else "detached")
            solve()
            verdicts.append(self.visit.verdict(place, "right"))
        assert verdicts[0] == verdicts[1]
        return verdicts[0]

    def _edit_code(self, task: Section) -> None:
        visit = self.visit
        variable = instructions.variable_of(task)
        cells = instructions.cells_to_edit(self.lesson, task)
        cell = [each.id for each in cells if variable in assigned_names(each.code)][-1]
        card = visit.card(task.id, "task")
        card.wait_for()
        assert cell in self.added or not card.locator(".task-reply").count(), task.id
        assert not visit.cell(task.id).locator("+ .remark").count(), f"{task.id} needs a notebook"
        first = card
        if task.id in instructions.instruction_places(self.lesson):
            first = visit.card(instructions.instruction_id(task.id), "instruction")
        assert first.bounding_box()["y"] < visit.editor(cell).bounding_box()["y"], task.id
        wrong = self.added.get(cell, "# my attempt")
        right = self.added[cell] = f"{wrong}\n{solution_code(self._text(task))}"
        moves = (lambda: visit.submit(cell, wrong), lambda: visit.submit(cell, right))
        self.solved[f"cell {cell}"] = (task, self._try_all(card, *moves))
        visit.check_cell(task.id, has_picture=False)

    def _act_in_lab(self, task: Section) -> None:
        visit = self.visit
        lab = visit.lab(task.id)
        assert not lab.locator(".task-reply").count(), f"{task.id}: a verdict before an attempt"
        key = lab.get_attribute("data-lab")
        wrong, right = self._moves_for(task, self.events.get(key, []))
        self.events[key] = right
        moves = (lambda: visit.act_afresh(lab, wrong), lambda: visit.act_afresh(lab, right))
        self.solved[key] = (task, self._try_all(lab, *moves))
        visit.check_lab(lab)

    def _moves_for(self, task: Section, earlier: list[Event]) -> tuple[list[Event], list[Event]]:
        """Return the events of a miss and of the solution, tried on a copy of the lab."""
        above = self.lesson.sections[: self.lesson.sections.index(task) + 1]
        subject = ast.unparse(task_arguments(task.code)["on"])
        wanted = free_names(ast.parse(f"{subject}\n{solution_code(self._text(task))}").body)
        names = build_namespace(wanted, [each.code for each in above], {"lessons": lambda: lessons})
        lab = eval(subject, names)
        count = len(lab.events)
        lab.resume(earlier)
        before = lab._capture_beginning()
        miss = miss_in(lab, re.findall(r'"([^"]*)"', task.code.partition("controls=")[2]))
        return_to(lab, before)
        copy = Task(self._text(task), bool, lab, Progress(Path(), ""))
        copy.names = names
        copy.solve()
        if getattr(lab, "puzzle", None):  # in a browser, only a test brings the verdict
            lab.press("test")
        return [*earlier, miss], lab.events[count:]


def path_of(name: str, language: str) -> str:
    """Return where a lesson is in a student's folder."""
    return named(name).file if language == "en" else f"{language}/{named(name).file}"


@pytest.fixture(scope="module")
def jupyterlab(
    tmp_path_factory: pytest.TempPathFactory, copied_kernels: Path, browser: Any
) -> Iterator[tuple[Lab, Any]]:
    """Start JupyterLab with the extension of `k8sedu lab`, and return it with its page."""
    folder, settings = (tmp_path_factory.mktemp(name) for name in ("core", "settings"))
    (folder / "zh").mkdir()
    known = {
        path_of(name, language): launch.known_cells(
            lesson_cells.cells(source.read_lesson_source(name), language)
        )
        for name in (lesson.name for lesson in CORE_LESSONS)
        for language in source.LANGUAGES
    }
    launch.write(settings, known)
    paths = os.pathsep.join(map(str, (copied_kernels, settings)))
    with (
        open_lab(folder, JUPYTER_PATH=paths, JUPYTER_CONFIG_PATH=str(settings)) as lab,
        browser.new_page(viewport={"width": 1440, "height": 757}, reduced_motion="reduce") as page,
    ):
        page.set_default_timeout(PATIENCE_MS)
        page.goto(f"{lab.url}/lab")
        page.wait_for_selector(".jp-Launcher")
        yield lab, page


@pytest.mark.parametrize(("name", "language"), LAB_EDITIONS)
def test_a_student_in_jupyterlab(jupyterlab: tuple[Lab, Any], name: str, language: str) -> None:
    """Each card gives the verdict on the current state, with its picture in view."""
    lab, page = jupyterlab
    lesson = source.read_lesson_source(name)
    path = path_of(name, language)
    (lab.folder / path).write_text(generate.notebook(lesson, language, {}), encoding="utf-8")
    visit = LabVisit(page, lab.url, path, {each.id: each.code for each in lesson.sections})
    walk = Walk(visit, name, language)
    walk.take_lesson()
    visit.open()
    for cell in walk.added:  # edited code runs only at the student's request
        visit.cell(cell).locator(".k8sedu-note.changed button").first.click()
    page.locator(".k8sedu-card.score:visible:not([inert] *)").wait_for()
    walk.check_reopened()
    assert page.evaluate("jupyterapp.shell.currentWidget.content.node.lang").startswith(language)
    page.wait_for_function(HAS_RUN_ALL)  # optional cells follow the score
    page.evaluate("jupyterapp.shell.currentWidget.context.save()")
    # The file is larger than the request that nginx limits, because Jupyter indents each line.
    assert (lab.folder / path).stat().st_size < 2**20
    visit.close()


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a folder with Python for pages."""
    return write_python(tmp_path_factory.mktemp("site"), compiling=False).parent


@pytest.mark.needs("npm")
@pytest.mark.usefixtures("quick_kernels")
@pytest.mark.parametrize(("name", "language"), PAGE_EDITIONS)
def test_a_student_on_a_live_page(
    site: Path, watch: Callable[..., Watched], name: str, language: str
) -> None:
    """A phone gives the same verdicts without a kernel, and remembers the student's work."""
    ran = generate.run(source.read_lesson_source(name), language)
    html, _ = page_of(ran, language=language, around=Surroundings(python=NAME))
    path = site / f"{name}-{language}.html"
    path.write_text(html, encoding="utf-8")
    watched = watch(width=390, height=757, has_touch=True, offline=True, reduced_motion="reduce")
    walk = Walk(PageVisit(watched.page, path.as_uri()), name, language)
    walk.take_lesson()
    walk.visit.open()
    walk.check_reopened()
    watched.no_network()
