"""A student's visit to a lesson, in JupyterLab or on a live page."""

from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import Any

from support.moves import PLACEHOLDER

from k8sedu.course.steps.forms import Form
from k8sedu.stage.widgets.explore import AFRESH, Event

FIND_LAB = """(cell) => {
    const key = [...document.querySelectorAll(`${cell} .k8sedu-card-place`)].at(-1)?.dataset.beside;
    for (const home of document.querySelectorAll(".k8sedu-film > div, .jp-OutputArea-output div")) {
        const posing = JSON.parse(home.parentElement.dataset.tasks ?? "null");
        const keys = home.k8sedu && (posing?.card ?? home.k8sedu.task.card)?.keys;
        if (keys?.includes(key)) return [(home.dataset.lab = keys[0]), keys.indexOf(key)];
    }
}"""
SEND = "async ({ k8sedu: player }, event) => (await player.model.send(event)).error"
WATCH_TO_THE_END = """async ({ k8sedu: player }) => {
    if (player.clock.playing) player.seek(() => player.clock.jump(player.clock.last));
    for (const _ of [1, 2]) await new Promise(requestAnimationFrame);
}"""
FLAWS = """(cell) => {
    const all = (selector) => [...cell.querySelectorAll(selector)].filter((one) => one.checkVisibility());
    const boxes = all(".jp-OutputArea, .jp-OutputArea-child, .jp-OutputArea-output, .k8sedu-card");
    const cut = boxes.filter((box) => box.scrollHeight > box.offsetHeight + 12);
    const wide = all(".k8sedu-card").filter((card) => card.getBoundingClientRect().right > innerWidth);
    return [...cut, ...wide].map((box) => [box.className, box.offsetHeight, box.scrollHeight]);
}"""
PICTURE = ":is(svg.stage, svg[role=img], img, table, pre.text, .k8sedu-on-light, .k8sedu-on-dark)"


class Visit(ABC):
    """What a student does and sees in both places."""

    def __init__(self, page: Any) -> None:
        self.page = page

    @abstractmethod
    def open(self) -> None:
        """Open the lesson, or open it again with a new Python."""

    @abstractmethod
    def editor(self, cell: str) -> Any:
        """Return the editor with a cell's code."""

    @abstractmethod
    def submit(self, cell: str, added: str) -> None:
        """Run a cell's original code with these lines at its end."""

    def cell(self, name: str) -> Any:
        """Return a cell with its outputs."""
        return self.page.locator(f'[id="{name}"]')

    def card(self, cell: str, kind: str) -> Any:
        """Return the visible card of a cell."""
        return self.cell(cell).locator(f".k8sedu-card.{kind}:visible:not([inert] *)")

    def answer(self, cell: str, form: Form, answer: Any) -> None:
        """Answer a question, or answer it again."""
        card = self.card(cell, "question")
        card.locator("button").first.wait_for()
        if card.locator(".yours").count():
            card.locator(".yours button").click()
        card.locator("button.strong").wait_for()
        if form["type"] == "choice":
            card.locator("input").nth(answer).check()
        elif form["type"] == "rows":
            for menu, place in zip(card.locator("select").all(), answer, strict=True):
                menu.select_option(value=str(place))
        elif form["type"] == "order":
            order = list(form["shown"])
            for goal, item in enumerate(answer):
                for place in range(order.index(item), goal, -1):
                    card.locator(".up").nth(place).click()
                    order.insert(place - 1, order.pop(place))
        else:
            card.locator("input, textarea").fill(str(answer))
        card.locator("button.strong").click()

    def lab(self, cell: str) -> Any:
        """Return the lab that carries a cell's card, and turn to that card."""
        found = self.page.wait_for_function(FIND_LAB, arg=f'[id="{cell}"]', polling=200)
        key, number = found.json_value()
        lab = self.page.locator(f'[data-lab="{key}"]')
        while (progress := lab.evaluate("(el) => el.k8sedu.task.card.progress"))[number] != "now":
            lab.locator("[data-part=next]").click()
            following = (progress.index("now") + 1) % len(progress)
            lab.locator(f".task-head i.now:nth-of-type({following + 1})").wait_for()
        return lab

    def act_afresh(self, lab: Any, events: Iterable[Event]) -> None:
        """Start a lab afresh, send what its controls would send, and watch each result."""
        for message in [{"control": AFRESH}, *(event._asdict() for event in events)]:
            error = lab.evaluate(SEND, message)
            assert error is None, (message, error)
            lab.evaluate(WATCH_TO_THE_END)

    def verdict(self, place: Any, kind: str) -> str:
        """Wait for a verdict in a card or a lab, and return its text."""
        box = place.locator(f".task-reply.{kind}:visible")
        text = str(box.inner_text())
        assert not PLACEHOLDER.search(text)
        return text

    def check_cell(self, name: str, *, has_picture: bool) -> None:
        """Check that a cell shows its picture, and that nothing in it is cut off."""
        cell = self.cell(name)
        if has_picture:
            picture = cell.locator(f"{PICTURE}:not(.k8sedu-card *):visible").first
            assert picture.bounding_box()["height"] > 40, f"{name}: the picture has collapsed"
        assert cell.evaluate(FLAWS) == [], name

    def check_lab(self, lab: Any) -> None:
        """Check that the card touches the picture, and that the verdict is on screen with it."""
        lab.locator(".picture").evaluate("(picture) => picture.scrollIntoView()")
        stage, card, text, verdict = (
            lab.locator(part).bounding_box()
            for part in ("svg.stage", ".side", ".task-body", ".task-word")
        )
        assert min(stage["width"], stage["height"]) > 100, "the picture has collapsed"
        assert text["height"] > 14, "the instruction has collapsed"
        assert card["y"] < stage["y"] < card["y"] + card["height"] + 250
        assert 0 < verdict["y"] < self.page.viewport_size["height"] - verdict["height"]


class LabVisit(Visit):
    """A visit in JupyterLab, with the extension of `k8sedu lab`."""

    CELL = "jupyterapp.shell.currentWidget.content.widgets.find((cell) => cell.model.id === id)"

    def __init__(self, page: Any, url: str, path: str, code: dict[str, str]) -> None:
        super().__init__(page)
        self.url = url
        self.path = path
        self.code = code

    def open(self) -> None:
        """Save and close the lesson if it is open, and open it."""
        self.page.evaluate("async () => void await jupyterapp.shell.currentWidget?.context?.save()")
        self.close()
        self.page.evaluate(
            """async (path) => {
                const panel = await jupyterapp.commands.execute("docmanager:open", { path });
                await panel.context.ready;
                for (const cell of panel.content.widgets) cell.node.id = cell.model.id;
            }""",
            self.path,
        )
        self.page.wait_for_selector(".k8sedu-lesson")

    def close(self) -> None:
        """Close all tabs, and wait until the lesson's kernel has ended."""
        self.page.evaluate("[...jupyterapp.shell.widgets('main')].forEach((tab) => tab.dispose())")
        while self.path in self.page.request.get(f"{self.url}/api/sessions").text():
            self.page.wait_for_timeout(100)

    def editor(self, cell: str) -> Any:
        """Return the editor with a cell's code."""
        return self.cell(cell).locator(".jp-InputArea-editor")

    def submit(self, cell: str, added: str) -> None:
        """Edit a cell, and press Shift+Enter."""
        self.editor(cell).scroll_into_view_if_needed()
        self.page.evaluate(
            f"""([id, code]) => {{
                const cell = {self.CELL};
                cell.model.sharedModel.setSource(code);
                cell.editor.focus();
            }}""",
            [cell, f"{self.code[cell]}\n{added}"],
        )
        self.page.keyboard.press("Shift+Enter")


class PageVisit(Visit):
    """A visit to a page with its own Python."""

    def __init__(self, page: Any, url: str) -> None:
        super().__init__(page)
        self.url = url

    def open(self) -> None:
        """Load the page."""
        self.page.goto(self.url)

    def editor(self, cell: str) -> Any:
        """Return the editor with a cell's code."""
        return self.page.locator(f'xpath=//*[@id="{cell}"]/preceding-sibling::*[@data-tasks][1]')

    def submit(self, cell: str, added: str) -> None:
        """Edit the code, and press Run."""
        editor = self.editor(cell)
        editor.locator("> textarea").fill(f"{editor.get_attribute('data-code')}\n{added}")
        editor.locator("> .row .strong").click()

    def lab(self, cell: str) -> Any:
        """Return a lab as soon as Python has opened it."""
        found = self.page.wait_for_function(FIND_LAB, arg=f'[id="{cell}"]', polling=200)
        key = found.json_value()[0]  # a card that Python has sent has other keys than the page's
        card = f'document.querySelector(`[data-lab="{key}"]`).k8sedu.task.card'
        self.page.wait_for_function(f"{card}.keys[0] !== '{key}'", polling=200)
        return super().lab(cell)
