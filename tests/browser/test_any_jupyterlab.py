"""Tests for a JupyterLab that `k8sedu lab` has not started, with the wheel's extension and its
default settings, and for saved lessons without the extension.
"""

import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from browser.chromium import PATIENCE_MS, Lab, open_lab
from k8sedu.course.reader import copies, launch
from tests.homework.conftest import hand_in
from tests.homework.labs.test_question import LEADER, RIGHT

pytestmark = pytest.mark.needs("chromium")

LESSON = "01_raft_election.ipynb"
MARKER = "open('marker', 'w').close()"
OPEN = """async (path) => {
    window.tab = await jupyterapp.commands.execute("docmanager:open", { path });
    await tab.sessionContext.ready;
}"""
STALL = """() => {
    const create = URL.createObjectURL;
    URL.createObjectURL = (blob) => {
        if (/anywidget/.test(new Error().stack) && ++window.stalls <= 2) for (const end = Date.now() + 2500; Date.now() < end; );
        return create.call(URL, blob);
    };
    window.stalls = 0;
}"""
CELL = "jupyterapp.shell.currentWidget.content.widgets.find((cell) => cell.model.id === '{}')"
RUN_CHECK = """async () => {
    const { content } = jupyterapp.shell.currentWidget;
    content.deselectAll();
    content.activeCellIndex = content.widgets.length - 1;
    await jupyterapp.commands.execute("notebook:run-cell");
}"""
LIVE_LAB = ".jp-Cell:not(.k8sedu-stale) .jp-OutputArea-output.lm-Panel .player"


@pytest.fixture(scope="module")
def server(
    tmp_path_factory: pytest.TempPathFactory, copied_kernels: Path, browser: Any
) -> Iterator[tuple[Lab, Any]]:
    """Return JupyterLab and its page."""
    folder, data = (tmp_path_factory.mktemp(name) for name in ("any", "data"))
    for name, text in launch.extension_files().items():
        (data / name).parent.mkdir(parents=True, exist_ok=True)
        (data / name).write_text(text, encoding="utf-8")
    paths = os.pathsep.join(map(str, (copied_kernels, data)))
    with (
        open_lab(folder, JUPYTER_PATH=paths) as lab,
        browser.new_page(viewport={"width": 1440, "height": 757}) as page,
    ):
        page.set_default_timeout(PATIENCE_MS)
        page.goto(f"{lab.url}/lab")
        page.wait_for_selector(".jp-Launcher")
        yield lab, page


def lesson() -> dict[str, Any]:
    return dict(json.loads((copies.home() / LESSON).read_text(encoding="utf-8")))


def write(folder: Path, name: str, notebook: dict[str, Any]) -> None:
    (folder / name).parent.mkdir(parents=True, exist_ok=True)
    (folder / name).write_text(json.dumps(notebook), encoding="utf-8")


def test_only_a_lesson_runs_by_itself(server: tuple[Lab, Any]) -> None:
    """Notebooks with a lesson's name, ids and metadata stay as they are, and keep their kernels.
    The lesson runs under any name, without the modules in its folder, until the reader runs a cell.
    """
    lab, page = server
    for place, kept in (("other", ()), ("begun", ("begin",))):
        notebook = lesson()
        for cell in notebook["cells"]:
            if cell["cell_type"] == "code" and cell["id"] not in kept:
                cell["source"] = MARKER
        write(lab.folder, f"{place}/{LESSON}", notebook)
        page.evaluate(OPEN, f"{place}/{LESSON}")
    windowing = page.evaluate("(window.other = tab).content.notebookConfig.windowingMode")
    write(lab.folder, "pulled/week 1/election.ipynb", lesson())
    for module in ("k8sedu", "mistune", "helper"):
        (lab.folder / "pulled" / "week 1" / f"{module}.py").write_text(MARKER, encoding="utf-8")
    page.evaluate(OPEN, "pulled/week 1/election.ipynb")
    page.locator(LIVE_LAB).first.wait_for()
    page.locator(".k8sedu-card.question:visible:not([inert] *) input").first.wait_for()
    assert not [*lab.folder.rglob("marker")]
    assert page.locator(".k8sedu-lesson").count() == 1
    assert not page.evaluate("other.content.widgets.some((cell) => cell.model.executionCount)")
    assert page.evaluate("other.content.notebookConfig.windowingMode") == windowing != "none"
    assert page.locator(".jp-FileBrowser").first.is_visible()

    page.evaluate("""async () => {
        tab.content.model.sharedModel.insertCell(2, { cell_type: "code", source: "import helper" });
        tab.content.activeCellIndex = 2;
        await jupyterapp.commands.execute("notebook:run-cell");
    }""")
    assert [file.parent.name for file in lab.folder.rglob("marker")] == ["week 1"]
    page.evaluate("[...jupyterapp.shell.widgets('main')].forEach((each) => each.dispose())")
    while "pulled/" in (sessions := page.request.get(f"{lab.url}/api/sessions").text()):
        page.wait_for_timeout(100)
    assert len(json.loads(sessions)) == 2


def test_a_deleted_cell_returns_when_it_is_needed(server: tuple[Lab, Any]) -> None:
    """Each cell returns to its place, but not one that no other cell has missed."""
    lab, page = server
    name = "07_term_and_revision.ipynb"
    notebook = json.loads((copies.home() / name).read_text(encoding="utf-8"))
    expected = [cell["id"] for cell in notebook["cells"] if cell["id"] != "real"]
    deleted = {"cluster", "six-instruction", "real"}
    notebook["cells"] = [cell for cell in notebook["cells"] if cell["id"] not in deleted]
    write(lab.folder, name, notebook)
    page.evaluate(OPEN, name)
    page.locator(".k8sedu-card.question:visible:not([inert] *)").first.wait_for()
    assert page.evaluate("tab.content.widgets.map((cell) => cell.model.id)") == expected
    page.locator(LIVE_LAB).get_by_role("heading", name="A client writes to etcd").wait_for()
    assert page.get_by_text("NameError").count() == 0
    page.evaluate("tab.dispose()")


def test_use_as_my_answer_writes_the_cell(server: tuple[Lab, Any]) -> None:
    """The extension also runs the answer and its check. The check reads text that has not run yet,
    and the button repairs a cell that fails.
    """
    lab, page = server
    write(lab.folder, "leader.ipynb", dict(hand_in(LEADER, {}).data))
    lab.run_all(page, "leader.ipynb")
    page.get_by_text("is not answered yet").wait_for(state="attached")
    prompt = page.get_by_placeholder("Type a line").locator("visible=true")
    prompt.fill(RIGHT)
    prompt.press("Enter")
    page.get_by_role("button", name="Use as my answer").click()
    page.get_by_text("1 of 1 check passes").wait_for(state="attached")
    page.get_by_text("Your answer has this script.").wait_for()
    cells = page.evaluate("jupyterapp.shell.currentWidget.content.model.toJSON().cells")
    assert [cell["source"] for cell in cells if cell["id"] == "q1"] == [
        f"script = r'''\n{RIGHT}\n'''"
    ]
    button = page.get_by_role("button", name="Use as my answer")
    for text, in_check, in_lab in (
        ("at 300ms timeout n1", "does not reach this goal", "not your answer yet"),
        ("script = ('", "stops with an error", "The answer cell stops with an error"),
        ("", "is not answered yet", "not your answer yet"),
    ):
        page.evaluate(f"(text) => {CELL.format('q1')}.model.sharedModel.setSource(text)", text)
        page.get_by_text("You have edited the answer" if text else in_lab).wait_for()
        page.evaluate(RUN_CHECK)
        page.locator("td", has_text=in_check).first.wait_for(state="attached")
        page.locator(".own-answer", has_text=in_lab).wait_for()
        button.click()
        page.get_by_text("1 of 1 check passes").wait_for(state="attached")
        page.get_by_text("Your answer has this script.").wait_for()
    page.evaluate("jupyterapp.shell.currentWidget.dispose()")


def test_widgets_survive_a_stall(server: tuple[Lab, Any]) -> None:
    """After two seconds, anywidget gives up. The lab and the cards still reach the kernel."""
    lab, page = server
    write(lab.folder, f"stalled/{LESSON}", lesson())
    page.evaluate(STALL)
    page.evaluate(OPEN, f"stalled/{LESSON}")
    player = page.locator(LIVE_LAB).locator("visible=true").first
    player.get_by_role("button", name="Crash the leader", exact=True).click()
    player.get_by_text("down", exact=True).first.wait_for()
    page.locator(".k8sedu-card.question:visible:not([inert] *) input").first.press("Enter")
    page.locator(".k8sedu-card.answer .task-reply:visible").first.wait_for()
    assert page.evaluate("stalls") >= 2


def test_a_saved_lesson_without_the_extension(in_lab: Any, lab: Lab) -> None:
    """Two cells have each script. Without the first of them, the others still play, and a notebook
    that is not trusted shows stills.
    """
    film = "raft.simulate(size=3, duration_ms=300).play()"
    begin = "from k8sedu import raft\nfrom k8sedu.course import lessons\nlessons.begin('map')"
    page = in_lab("saved.ipynb", begin, film, film, film, "raft.lab(size=3, duration_ms=300)").page
    page.locator(".player h2").nth(3).wait_for()
    page.evaluate("""async () => {
        const { content, context } = jupyterapp.shell.currentWidget;
        window.saved = JSON.stringify(content.model.toJSON());
        content.model.sharedModel.deleteCell(1);
        await context.save();
        jupyterapp.shell.currentWidget.dispose();
    }""")
    saved = page.evaluate("saved")
    assert saved.count("DecompressionStream") == 2
    (lab.folder / "received.ipynb").write_text(saved.replace("size=3", "size = 3"), "utf-8")
    lab.end_kernels()
    page.reload()
    page.wait_for_function("window.jupyterapp?.commands.hasCommand('docmanager:open')")
    page.evaluate("jupyterapp.restored")
    page.evaluate(OPEN, "saved.ipynb")
    page.get_by_text("choose Run All").wait_for(state="attached")
    page.locator(".player h2").nth(2).wait_for(state="attached")
    assert page.locator(".k8sedu-film > img").count() == 0
    page.evaluate("tab.dispose()")
    page.evaluate(OPEN, "received.ipynb")
    page.wait_for_function("document.querySelector('.k8sedu-film > img')?.naturalWidth > 0")
    assert page.get_by_text("needs JavaScript").count() == 0
