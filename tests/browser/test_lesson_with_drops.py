"""A student finishes lesson 1 in a real JupyterLab, while the connection keeps dropping."""

import os
import re
import threading
from contextlib import contextmanager
from itertools import cycle

import pytest
from support.moves import answer_to

from browser.chromium import PATIENCE_MS, open_lab
from browser.networks import UNRELIABLE, open_wifi
from browser.visits import LabVisit
from k8sedu.course import lesson_cells, source
from k8sedu.course.lesson_list import named
from k8sedu.course.reader import launch
from k8sedu.course.steps import progress
from k8sedu.course.steps.forms import form_of
from k8sedu.publishing import generate
from k8sedu.stage.widgets import sessions

pytestmark = [pytest.mark.needs("chromium"), pytest.mark.nightly]

LESSON = source.read_lesson_source("raft_election")
LOSSES = (("up", "down"), (), ("down",), ("up",))
"""What each drop loses before its connections break. A clean reset loses nothing."""
SET_SUBSHELLS = """(mode) => {
    jupyterapp.shell.currentWidget.sessionContext.session.kernel.commsOverSubshells = mode;
}"""
LOSE_FIRST = """(word) => {
    network.loses = (_, text) => !window.hasLost && (window.hasLost = text.includes(word));
}"""


def read_form(question):
    return form_of(LESSON.text(LESSON.step(question), "en"))


def wait_for_question(visit, question):
    """Wait until the question's cell has run to its end."""
    visit.page.wait_for_function(f"(id) => {LabVisit.CELL}.model.executionCount", arg=question)
    visit.cell(question).locator(".k8sedu-note.asks").wait_for()


@contextmanager
def keep_dropping(wifi, *, every_s):
    """Drop the connection regularly for a quarter of the time, and yield the drops so far."""
    drops = []
    is_over = threading.Event()

    def drop():
        for directions in cycle(LOSSES):
            wifi.lose(*directions)
            is_over.wait(every_s / 4)
            wifi.reset()
            drops.append(directions)
            if is_over.wait(every_s * 3 / 4):
                return

    thread = threading.Thread(target=drop)
    thread.start()
    try:
        yield drops
    finally:
        is_over.set()
        thread.join()


class Student:
    """Clicks through the lesson, and repeats nothing."""

    def __init__(self, visit, wifi, *, reading_s):
        self.visit = visit
        self.wifi = wifi
        self.reading_s = reading_s
        self.losses = cycle(filter(None, LOSSES))

    @contextmanager
    def acting(self):
        """Read, and then act just as the network fails, in addition to its regular drops."""
        page = self.visit.page
        page.wait_for_timeout(1000 * self.reading_s)
        self.wifi.lose(*next(self.losses))
        yield
        page.wait_for_timeout(1000)
        self.wifi.reset()

    def answer(self, section, result):
        """Answer a question, and see what happens."""
        form = read_form(section)
        wait_for_question(self.visit, section)
        with self.acting():
            self.visit.answer(section, form, answer_to(form, is_right=True))
        card = self.visit.card(result, "answer")
        self.visit.verdict(card, "right")
        self.visit.check_cell(result, has_picture="with-picture" in card.get_attribute("class"))

    def stop_leaders(self):
        """Solve the first task."""
        lab = self.visit.lab("stop")
        for crashes in range(3):
            # The lab keeps running, so only its picture shows when there is a new leader.
            lab.get_by_role("button", name=re.compile(r"^n\d, leader")).first.wait_for()
            with self.acting():
                lab.get_by_role("button", name="Crash the leader").click()
            lab.get_by_role("button", name=re.compile(r"^n\d, stopped")).nth(crashes).wait_for()
        self.visit.verdict(lab, "right")

    def choose(self, task, server, item):
        """Solve a task with an item of a server's menu."""
        lab = self.visit.lab(task)
        lab.get_by_role("button", name=f"{server}, ").first.click()
        with self.acting():
            lab.get_by_role("menuitem", name=item).click()
        self.visit.verdict(lab, "right")


@pytest.fixture
def opened(tmp_path, copied_kernels, browser):
    """Return the lesson in a JupyterLab behind a relay, the relay, and the lesson's folder."""
    path = named(LESSON.name).file
    folder = tmp_path / "course"
    settings = tmp_path / "settings"
    for made in (folder, settings):
        made.mkdir()
    launch.write(settings, {path: launch.known_cells(lesson_cells.cells(LESSON, "en"))})
    (folder / path).write_text(generate.notebook(LESSON, "en", {}), encoding="utf-8")
    paths = os.pathsep.join(map(str, (copied_kernels, settings)))
    with (
        open_lab(folder, JUPYTER_PATH=paths, JUPYTER_CONFIG_PATH=str(settings)) as lab,
        open_wifi(lab.url) as wifi,
        browser.new_page(viewport={"width": 1440, "height": 757}) as page,
    ):
        page.set_default_timeout(PATIENCE_MS)
        page.add_init_script(UNRELIABLE)
        page.goto(f"{wifi.url}/lab")
        page.wait_for_selector(".jp-Launcher")
        dialog = page.locator(".jp-Dialog", has_text="Server Connection Error")
        page.add_locator_handler(dialog, lambda shown: shown.get_by_role("button").last.click())
        visit = LabVisit(page, lab.url, path, {})
        visit.open()
        visit.lab("stop")  # JupyterLab has loaded all its parts
        yield visit, wifi, folder


@pytest.mark.parametrize(
    ("every_s", "reading_s", "subshells"), [(30, 10, "disabled"), (8, 0, "perCommTarget")]
)
def test_a_student_finishes_lesson_1(opened, every_s, reading_s, subshells):
    """Every answer and every action counts exactly once."""
    visit, wifi, folder = opened
    visit.page.evaluate(SET_SUBSHELLS, subshells)
    student = Student(visit, wifi, reading_s=reading_s)
    with keep_dropping(wifi, every_s=every_s) as drops:
        student.stop_leaders()
        student.answer("votes", "crash-film")
        student.choose("depose", "n2", "time out now")
        student.answer("split", "split-film")
        student.answer("sizes", "sizes-table")
        student.answer("half", "half-film")
        student.choose("crowns", "n5", "isolate")
        visit.card("finish", "score").get_by_text("Lesson finished").wait_for()
    assert len(drops) >= 3
    assert progress.read(folder)[LESSON.name]["finished"]
    stored = sessions.Session("", folder)._read_section("sessions").values()
    counts = [sum(action[4] != "extend" for action in actions) for actions in stored]
    assert sorted(counts) == [1, 1, 3]


@pytest.mark.parametrize("lost", ['"execute_request"', '"execute_reply"'])
def test_a_lesson_runs_a_cell_again_that_a_drop_has_cut_off(opened, lost):
    """JupyterLab alone would wait for that cell forever."""
    visit, wifi, _ = opened
    page = visit.page
    wait_for_question(visit, "votes")
    page.evaluate(LOSE_FIRST, lost)
    visit.answer("votes", read_form("votes"), 2)
    page.wait_for_function("() => window.hasLost")
    wifi.reset()
    visit.verdict(visit.card("crash-film", "answer"), "right")
