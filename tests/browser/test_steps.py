"""Tests for questions and tasks in a real JupyterLab: the result appears after the answer, a task
notices what the reader does, and a lesson continues the next day.
"""

from collections.abc import Callable
from typing import Any

import pytest

from browser.chromium import Lab, Watched
from browser.test_predictions import SLOW_MS, reopened
from k8sedu.course.steps.card import Card
from k8sedu.course.steps.forms import form_of
from k8sedu.course.steps.markup import parts

pytestmark = pytest.mark.needs("chromium")

ASK = '''from k8sedu.course import lessons
from k8sedu.stage import Document, Frame, Scene
lessons.begin("map")
who = lessons.ask("""
Who leads?

( ) n1
    It crashed.
(x) n2
    Right.

---
**{leader}** leads.
""")'''
SHOW = """from k8sedu.stage.widgets.player import Player
film = Player(Document(title="The election", frames=(Frame(0, "start", "", Scene(shapes=())),)))
who.reveal(film, leader="n2")"""
TASK = '''guess = 0
lessons.task("""
Set the number to 2.

hint: It is in the next cell.
solution:
    ```python
    guess = 2
    ```
done: Two it is.
""", lambda value: value == 2, on="guess")'''


def test_a_film_waits_for_the_answer(in_lab: Callable[..., Watched], lab: Lab) -> None:
    """After the answer, the film and the reply appear. They are still there the next day, without a
    kernel.
    """
    page = in_lab("ask.ipynb", ASK, SHOW, shows=".k8sedu-card .waits").page
    assert page.locator(".player h2").locator("visible=true").count() == 0
    card = page.locator('.k8sedu-card.question[lang="en"]:visible')
    question = card.locator("div").first.inner_text()
    card.get_by_role("radiogroup", name=question, exact=True).wait_for()
    page.locator(".k8sedu-card label").filter(has_text="n1").locator("visible=true").click()
    page.get_by_role("button", name="This is my answer").locator("visible=true").click()
    page.locator(".k8sedu-card .task-reply").locator("visible=true").wait_for(timeout=SLOW_MS)
    page.locator(".player h2").locator("visible=true").first.wait_for(timeout=SLOW_MS)
    reopened(page, lab, "ask.ipynb")
    page.locator(".k8sedu-card .task-reply").locator("visible=true").wait_for(timeout=SLOW_MS)
    page.locator(".player h2").locator("visible=true").first.wait_for(timeout=SLOW_MS)
    errors = page.get_by_text("model not found")
    errors.nth(1).wait_for(state="attached", timeout=SLOW_MS)
    assert errors.first.is_hidden(), "the copy of the question takes the widget's place"


ROWS = """rows = lessons.ask('''
How many may crash?

places: one, two
of three -> one
of five -> two

---
A majority must remain.
''')
rows.reveal()"""


def test_a_matching_question_shows_the_wrong_choices(in_lab: Callable[..., Watched]) -> None:
    """Only a wrong row repeats what the reader chose."""
    page = in_lab("rows.ipynb", ASK, ROWS, shows=".k8sedu-card select").page
    card = page.locator(".k8sedu-card:has(select)").locator("visible=true").last
    for row in card.locator("select").all():
        row.select_option(label="two")
    card.get_by_role("button", name="This is my answer").click()
    given = page.locator(".k8sedu-card tr .given").locator("visible=true")
    given.wait_for(timeout=SLOW_MS)
    assert given.all_inner_texts() == ["✕ Your answer: two"]


def test_a_code_task_says_how_to_run_it(in_lab: Callable[..., Watched]) -> None:
    """A newcomer does not know the keys."""
    page = in_lab("open-task.ipynb", ASK, TASK, shows=".k8sedu-card.task").page
    advice = page.locator(".k8sedu-card.task .advice").locator("visible=true").first
    advice.get_by_text("Run All").wait_for(state="hidden")  # the copy, until the widget has come
    assert "Shift+Enter" in advice.inner_text()


def test_a_task_sees_the_next_cell(in_lab: Callable[..., Watched]) -> None:
    """The reader sets a variable, and the task above replies."""
    watched = in_lab("task.ipynb", ASK, TASK, "guess = 2", shows=".k8sedu-card.task")
    page: Any = watched.page
    page.locator(".k8sedu-card .task-reply.right").locator("visible=true").wait_for(timeout=SLOW_MS)
    assert (
        "Solved"
        in page.locator(".k8sedu-card .task-reply.right").locator("visible=true").inner_text()
    )
    watched.no_failed_requests()


WIDGET = """async (values) => {
    const listeners = {}, stamp = values.k8sedu_stamp;
    window.update = (name, change) => {
        const versions = { ...values.k8sedu_stamp.versions };
        versions[name] += 1;
        values[name] = { ...values[name], ...change };
        values.k8sedu_stamp = { ...stamp, number: Math.random(), versions };
        listeners["change:k8sedu_stamp"]();
    };
    window.model = {
        get: (name) => values[name],
        on: (event, listener) => (listeners[event] = listener),
        send: ({ sender, number, request }) => {
            update("state", request.change);
            listeners["msg:custom"]({ sender, number, versions: values.k8sedu_stamp.versions });
        },
    };
    const module = await import(URL.createObjectURL(new Blob([values._esm], { type: "text/javascript" })));
    module.default.initialize({ model });
    module.default.render({ model, el: document.body });
}"""
UPDATE = "(change) => update('card', change)"


def test_a_late_update_keeps_the_focus_and_the_choice(browser: Any) -> None:
    """A slow kernel updates the score while the reader is already at the next control."""
    form = form_of(parts("Who leads?\n\n( ) n1\n    No.\n(x) n2\n    Yes.\n\n---\nn2."))
    questions = {name: {"form": form, "answer": ""} for name in "abc"}
    content = {"title": "", "counts": [], "retry": "Retry", "questions": questions}
    card = Card("score", {**content, "missed": ["a", "c"]}, plain="", state={})
    with browser.new_page() as page:
        page.evaluate(WIDGET, card.get_state())
        page.evaluate(UPDATE, {"missed": ["a", "b"]})
        page.get_by_role("button", name="Retry").press("Enter")
        assert page.evaluate("model.get('state').queue") == ["a", "b"]
        page.get_by_role("radio").last.press("Enter")
        page.keyboard.press("Tab")
        page.evaluate(UPDATE, {"missed": ["b"]})
        page.keyboard.press("Enter")
        assert page.evaluate("model.get('state').queue") == ["b"]
        page.get_by_role("radio").last.check()
        page.evaluate(UPDATE, {"title": "Lesson finished"})
        page.keyboard.press("Enter")
        assert page.evaluate("model.get('state').answer") == 1
