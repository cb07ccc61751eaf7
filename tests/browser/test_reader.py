"""Tests for the extension of `k8sedu lab` in a real JupyterLab: a lesson is live without a key, and
only its own unchanged cells run by themselves.
"""

import json
import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from browser.chromium import PATIENCE_MS, Lab, open_lab
from k8sedu.course import source
from k8sedu.course.reader import copies, launch
from k8sedu.course.steps.progress import FILE, read
from k8sedu.publishing import generate, own_lessons

pytestmark = pytest.mark.needs("chromium")

SOURCE = """<!-- text title -->
# Votes

<!-- step visits -->
```python
from IPython.display import HTML, display

visits = globals().get("visits", 0) + 1
display(HTML(f"visit {visits}"), metadata={"k8sedu": {"refreshes": True}})
```

<!-- step who -->
```python
who = lessons.ask(TEXT)
```
<!-- en -->
How many votes are needed?

( ) one
( ) two
    Two pairs could win.
(x) a majority
    Right. Two majorities overlap.

---
It takes {needed} votes.

<!-- cell size -->
```python
size = 5
```

<!-- step result -->
```python
who.reveal(HTML(f"<p>{size} servers</p>"), needed=size // 2 + 1)
```

<!-- text keep -->
## Sentences to keep

<!-- step finish -->
```python
lessons.finish()
```
"""
LONG = """<!-- text title -->
# Sizes

{paragraphs}

<!-- step situation -->
```python
from k8sedu import raft

raft.simulate(duration="300ms").play()
```

<!-- step who -->
```python
who = lessons.ask(TEXT)
```
<!-- en -->
Who leads?

( ) no server
(x) one server

<!-- step result -->
```python
who.reveal()
```

<!-- text reading -->
[A link](https://example.org) that is no action.

<!-- cell size -->
```python
size = 1
```

<!-- step five -->
```python
from IPython.display import HTML

lessons.task(TEXT, lambda size: size == 5, on="size", draw=lambda size: HTML(f"drawn: {{size}}"))
```
<!-- en -->
Make it five.

hint: Count.
solution: Five:
    ```python
    size = 5
    ```
done: Five it is.

<!-- text end -->
{paragraphs}

The last line.
""".format(paragraphs="Words.\n\n" * 40)
MAP = "00_map.ipynb"
MARKER = "open('marker', 'w').close()"
CELL = "jupyterapp.shell.currentWidget.content.widgets.find((cell) => cell.model.id === '{}')"


class Reader:
    """A student with JupyterLab in a browser."""

    def __init__(self, page: Any, lab: Lab) -> None:
        """Remember the lesson's notebook as it was built."""
        self.page, self.lab, self.folder = page, lab, lab.folder
        self.original = (self.folder / "votes.ipynb").read_text(encoding="utf-8")

    def command(self, name: str, **arguments: str) -> None:
        """Run a command of JupyterLab."""
        call = "async ([name, args]) => void (await jupyterapp.commands.execute(name, args))"
        self.page.evaluate(call, [name, arguments])

    def open(self, path: str = "votes.ipynb") -> None:
        """Open a notebook, as a link does."""
        self.command("docmanager:open", path=path)

    def close(self) -> None:
        """Close all tabs without saving. The lesson's kernel ends with its tab."""
        self.page.evaluate("[...jupyterapp.shell.widgets('main')].forEach((tab) => tab.dispose())")
        while "votes.ipynb" in self.page.request.get(f"{self.lab.url}/api/sessions").text():
            self.page.wait_for_timeout(100)

    def sees(self, text: str) -> Any:
        """Wait for a text, and return its element."""
        element = self.page.get_by_text(text).locator("visible=true").first
        element.wait_for()
        return element

    def run(self, cell: str, code: str) -> None:
        """Edit a cell, and press Shift+Enter."""
        self.page.evaluate(f"(code) => {CELL.format(cell)}.model.sharedModel.setSource(code)", code)
        self.page.evaluate(f"{CELL.format(cell)}.editor.focus()")
        self.page.keyboard.press("Shift+Enter")


@pytest.fixture(scope="module")
def started(
    tmp_path_factory: pytest.TempPathFactory, copied_kernels: Path, browser: Any
) -> Iterator[Reader]:
    """Start JupyterLab with the extension and two lessons."""
    folder, settings, written = (tmp_path_factory.mktemp(name) for name in ("lab", "set", "own"))
    sources = {written / "votes.md": SOURCE, written / "sizes.md": LONG}
    for path, text in sources.items():
        path.write_text(text, encoding="utf-8")
        notebook = generate.rebuild_without_running(source.read(path), "en")
        path.with_suffix(".ipynb").write_text(notebook, encoding="utf-8")
    shutil.copy(copies.home() / MAP, folder)
    launch.write(settings, own_lessons.add(list(sources), folder).known)
    # A hub has JupyterLab's own defaults. `test_core_path.py` has those of `k8sedu lab`.
    (settings / "labconfig" / "default_setting_overrides.json").unlink()
    paths = os.pathsep.join(map(str, (copied_kernels, settings)))
    with open_lab(folder, JUPYTER_PATH=paths, JUPYTER_CONFIG_PATH=str(settings)) as lab:
        context = browser.new_context(viewport={"width": 1440, "height": 757})
        context.set_default_timeout(PATIENCE_MS)
        page = context.new_page()
        page.goto(f"{lab.url}/lab")
        page.wait_for_selector(".jp-Launcher")
        yield Reader(page, lab)
        context.close()


@pytest.fixture
def reader(started: Reader) -> Iterator[Reader]:
    """A student who has not begun the lesson."""
    yield started
    started.close()
    (started.folder / "votes.ipynb").write_text(started.original, encoding="utf-8")
    for name in (FILE, "marker"):
        (started.folder / name).unlink(missing_ok=True)


def test_a_lesson_by_keyboard(reader: Reader) -> None:
    """The lesson runs up to its question, and continues after the answer. The picture follows an
    edit, and the score offers the missed question again.
    """
    page, keys = reader.page, reader.page.keyboard
    reader.open()
    page.get_by_role("radio").first.focus()
    assert page.locator(".jp-InputArea-editor:visible").count() == 0, "a stub is shown"
    assert page.get_by_text("Sentences to keep").first.is_hidden()
    assert page.evaluate(f"{CELL.format('size')}.model.executionCount") is None
    keys.press("ArrowDown")
    keys.press("Enter")
    verdict, picture = reader.sees("Not quite"), reader.sees("5 servers")
    reader.sees("Correct answers: 0 of 1")
    assert verdict.bounding_box()["x"] > picture.bounding_box()["x"] + 50, "not side by side"
    assert read(reader.folder)["votes"]["finished"]
    page.wait_for_function("!jupyterapp.shell.currentWidget.context.model.dirty")

    reader.run("size", "size = None")
    reader.sees("This cell failed")
    assert page.get_by_text("Sentences to keep").first.is_hidden()
    reader.run("size", "size = 9")
    reader.sees("It takes 5 votes.")
    assert page.evaluate("jupyterapp.shell.currentWidget.context.model.dirty")

    reader.sees("Try the missed question again").press("Enter")
    page.get_by_role("radio").first.wait_for()
    for key in ("Tab", "ArrowUp", "Enter"):
        keys.press(key)
    page.locator(".k8sedu-card.score .task-reply.right").locator("visible=true").wait_for()
    keys.press("Tab")
    keys.press("Enter")
    reader.sees("Correct answers: 1 of 1")


def test_a_student_keeps_their_bearings(reader: Reader) -> None:
    """A question stands beside its picture, the keyboard skips to the next action, an attempt is
    drawn, and a restart returns to the place.
    """
    page = reader.page
    reader.open("sizes.ipynb")
    page.get_by_role("radio").last.wait_for()
    picture, card = (page.locator(each).last for each in ("svg.stage", ".k8sedu-card.question"))
    picture, card = picture.bounding_box(), card.bounding_box()
    assert card["x"] > picture["x"] + picture["width"]
    assert card["y"] < picture["y"]

    page.get_by_role("radio").last.press("Enter")
    page.wait_for_function("document.activeElement.matches('.k8sedu-card.answer')")
    reader.sees("Edit the code, then press")
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    assert page.evaluate(f"{CELL.format('size')}.editor.hasFocus()")
    reader.run("size", "size = 3")
    reader.sees("drawn: 3")

    counts = [f"{CELL.format(cell)}.model.executionCount" for cell in ("five", "size")]
    page.wait_for_function(" > ".join(counts))
    reader.sees("Not yet")
    end = f"{CELL.format('end')}.node"
    stored = "JSON.parse(sessionStorage['k8sedu-place sizes.ipynb'])"
    page.evaluate(f"{end}.scrollIntoView({{ block: 'end' }})")
    page.wait_for_function(f"{stored}.id === 'end'")
    page.evaluate("jupyterapp.shell.currentWidget.sessionContext.restartKernel()")
    button = reader.sees("Run it and continue")
    page.wait_for_function(
        "(button) => button.getBoundingClientRect().top > 400", arg=button.element_handle()
    )
    button.click()
    reader.sees("drawn: 3")
    outer = "jupyterapp.shell.currentWidget.content.outerNode"
    top = f"{end}.getBoundingClientRect().top - {outer}.getBoundingClientRect().top"
    page.wait_for_function(f"{end}.offsetHeight && Math.abs({top} - {stored}.top) < 2")


def test_a_reopened_lesson_is_live(reader: Reader) -> None:
    """Run All does not finish the lesson. After it is saved and opened again, an answer reaches the
    new kernel. An output that shows progress is drawn again on return to its tab, and after a
    restart.
    """
    page = reader.page
    reader.open()
    page.get_by_role("radio").first.wait_for()
    reader.command("notebook:run-all-cells")
    page.wait_for_function(f"{CELL.format('finish')}.model.outputs.length > 1")
    assert page.get_by_text("Sentences to keep").first.is_hidden()
    assert "finished" not in read(reader.folder).get("votes", {})
    reader.command("docmanager:save")
    reader.close()
    reader.open()
    reader.sees("visit 1")
    page.get_by_role("radio").last.press("Enter")
    reader.sees("Lesson finished")
    assert read(reader.folder)["votes"]["answers"] == {"who": 2}
    reader.command("launcher:create")
    page.wait_for_function("!jupyterapp.shell.currentWidget.context")
    reader.open()
    reader.sees("visit 2")
    page.evaluate("jupyterapp.shell.currentWidget.sessionContext.restartKernel()")
    reader.sees("visit 1")


def test_only_unchanged_cells_run(reader: Reader) -> None:
    """A renamed notebook, an added cell, a cell with a new id and a changed cell do not run. The
    reader can run the changed cell with a button.
    """
    page, file = reader.page, reader.folder / "votes.ipynb"
    shutil.copy(file, reader.folder / "renamed.ipynb")
    reader.open("renamed.ipynb")
    page.evaluate("() => (window.renamed = jupyterapp.shell.currentWidget).sessionContext.ready")
    notebook = json.loads(reader.original)
    cells = {cell["id"]: cell for cell in notebook["cells"]}
    cells["size"]["source"] = f"size = 3\n{MARKER}"
    cells["visits"]["id"] = "my-visits"
    added = {**cells["who"], "id": "added", "source": MARKER, "outputs": []}
    notebook["cells"].insert(2, added)
    file.write_text(json.dumps(notebook), encoding="utf-8")
    reader.open()
    reader.sees("Skip the guess and show me").click()
    button = reader.sees("Run it and continue")
    counts = "(tab) => tab.content.widgets.filter((cell) => cell.model.executionCount)"
    ran = page.evaluate(
        f"[renamed, jupyterapp.shell.currentWidget].map({counts})"
        ".map((cells) => cells.map((cell) => cell.model.id))"
    )
    assert ran == [[], ["begin", "who"]]
    assert not (reader.folder / "marker").exists()
    button.press("Enter")
    page.wait_for_function(f"{CELL.format('result')}.model.executionCount")
    assert (reader.folder / "marker").exists()


def test_the_first_screen_is_never_blank(reader: Reader) -> None:
    """The preview stays until the live screen is drawn, and the lesson does not wait for the
    screen's invisible widget. With a clock that stands still, such a wait would never end.
    """
    page = reader.page
    page.evaluate("""() => {
        const still = () => document.querySelector(".k8sedu-still .k8sedu-map-plain");
        window.watcher = new MutationObserver(() => (window.wasBlank ||= still()?.offsetHeight === 0));
        watcher.observe(document.body, { childList: true, subtree: true });
        const now = (window.realNow = Date.now)();
        Date.now = () => now;
    }""")
    reader.open(MAP)
    page.wait_for_selector(".k8sedu-map[data-mounted]")
    page.wait_for_selector(".k8sedu-still .k8sedu-map-plain", state="detached")
    assert not page.evaluate("(Date.now = realNow, watcher.disconnect(), wasBlank)")


def test_a_link_starts_one_kernel(reader: Reader) -> None:
    """The lesson takes the kernel that was started for its link, and its widgets work."""
    reader.command("rendermime:handle-local-link", path="votes.ipynb")
    reader.page.get_by_role("radio").last.press("Enter")
    reader.sees("Lesson finished")
    sessions, kernels = (
        reader.page.request.get(f"{reader.lab.url}/api/{kind}").json()
        for kind in ("sessions", "kernels")
    )
    assert [one["path"] for one in sessions].count("votes.ipynb") == 1
    assert len(kernels) == len(sessions)


def test_former_addresses_lead_to_the_lesson(reader: Reader) -> None:
    """An address and a link with the former number open today's file, unless the reader has kept a
    copy under that name.
    """
    page, shows = reader.page, "(path) => jupyterapp.shell.currentWidget?.context?.path === path"
    text = {"cell_type": "markdown", "id": "a", "metadata": {}}
    text["source"] = "[old](zh/22_one_cluster.ipynb) [mine](07_lease.ipynb)"
    notebook = json.dumps(json.loads(reader.original) | {"cells": [text]})
    (reader.folder / "zh").mkdir()
    for name in ("04_write_raft", "zh/18_one_cluster", "07_lease", "10_lease"):
        (reader.folder / f"{name}.ipynb").write_text(notebook, encoding="utf-8")
    page.goto(f"{reader.lab.url}/lab/tree/34_write_raft.ipynb")
    for link, path in (("old", "zh/18_one_cluster.ipynb"), ("mine", "07_lease.ipynb")):
        page.wait_for_function(f"window.jupyterapp && ({shows})('04_write_raft.ipynb')")
        page.get_by_role("link", name=link, exact=True).click()
        page.wait_for_function(shows, arg=path)
        reader.open("34_write_raft.ipynb")


def test_a_shared_kernel_is_left_alone(reader: Reader) -> None:
    """In another notebook's kernel, a lesson waits for consent, and closing it keeps the kernel."""
    page = reader.page
    page.evaluate("""async () => {
        const { sessions } = jupyterapp.serviceManager;
        const start = (path, kernel) => sessions.startNew(
            { path, name: path, type: "notebook", kernel },
            { kernelConnectionOptions: { handleComms: false } });
        window.mine = await start("mine.ipynb", { name: "python3" });
        await mine.kernel.requestExecute({ code: "visits = 41" }).done;
        await start("votes.ipynb", { id: mine.kernel.id });
    }""")
    run_code = "async (code) => (await mine.kernel.requestExecute({ code }).done).content.status"
    reader.open()
    consent = reader.sees("Run the lesson in this kernel")
    assert page.evaluate(run_code, "assert visits == 41") == "ok"
    consent.click()
    reader.sees("visit 42")
    reader.sees("Skip the guess and show me")
    reader.command("application:close-all")
    page.wait_for_selector(".k8sedu-lesson", state="detached")
    page.evaluate("jupyterapp.serviceManager.sessions.refreshRunning()")
    assert page.evaluate(run_code, "assert visits == 42") == "ok"
    # The fixture waits until the lesson's session has ended.
    page.evaluate("mine.dispose()")
    page.evaluate("jupyterapp.serviceManager.sessions.stopIfNeeded('votes.ipynb')")
