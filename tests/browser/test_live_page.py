import base64
import gzip
import json
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import pytest

from browser.chromium import Watched
from browser.firefox import open_firefox
from browser.players import choose_option
from browser.webdriver import Window
from browser.webkit import open_webkit
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.publishing.website.shared_files import extract_shared_files
from k8sedu.raft.lab import lab
from k8sedu.stage.browser.encoding import Encoder
from k8sedu.stage.widgets.explore import Event
from k8sedu.web.live.bundle import NAME, write_python
from k8sedu.web.pages.page import Surroundings, page_of

pytestmark = pytest.mark.needs("chromium")

PLAYER = "document.querySelector('.k8sedu-film > div').k8sedu"
FILM = f"(({{ edition, ...film }}) => film)({PLAYER}.model.get('document'))"
"""The film that the page shows, without the count of films that came before it."""
RUN: dict[str, Any] = {"size": 3, "seed": 7, "duration_ms": 400}


def write_paused_lab() -> str:
    """Return the output of a lab that asks for nothing before the reader acts."""
    laboratory = lab(**RUN)
    laboratory.stand_at(0)
    return laboratory.page_part(beside=True)


@pytest.fixture(
    scope="module",
    params=[False, pytest.param(True, marks=pytest.mark.nightly)],
    ids=["source", "bytecode"],
)
def folder(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a folder with a page with a laboratory, and its Python. With bytecode, the page has
    its player in a shared file, as in a site.
    """
    place = tmp_path_factory.mktemp("stick")
    write_python(place, compiling=request.param)
    shown = {"text/html": write_paused_lab()}
    cells = (
        Cell(
            "a",
            "code",
            "raft.lab()",
            {},
            ({"output_type": "display_data", "data": shown, "metadata": {}},),
        ),
        Cell("b", "code", "group = 3"),
        Cell(
            "c",
            "markdown",
            "## Try it\n\nAsk `raft.simulate(size=group, seed=7, duration_ms=400)`.",
        ),
    )
    page, _ = page_of(Notebook(Path("raft.ipynb"), cells), around=Surroundings(python=NAME))
    if request.param:
        page, _ = extract_shared_files(page, place, "raft.html")
    (place / "raft.html").write_text(page, encoding="utf-8")
    return place


@pytest.mark.needs("npm")
def test_a_page_on_a_stick_answers_as_python_does(
    folder: Path, watch: Callable[..., Watched]
) -> None:
    """A click on "stop" before Python is ready is stored, and the film equals that of CPython in
    every field.

    An address leads back to this run, and to one that a cell has opened. A cell below returns a
    table, a film or an error message, and an endless loop is stopped. The page can save itself, and
    makes no network request. All of this happens in one page, because Python needs seconds to
    start.
    """
    watched = watch(offline=True)
    page = watched.page
    page.goto((folder / "raft.html").as_uri())
    page.wait_for_selector(".player h2")
    laboratory = lab(**RUN)
    leader = laboratory.trace.where("become_leader")[0]
    page.evaluate(
        f"() => {{ const player = {PLAYER}; player.seek(() =>"
        f" player.clock.seek({leader.time_us + 50_000})); }}"
    )
    page.get_by_role("button", name=f"{leader.actor}, leader").first.click()
    page.get_by_role("menuitem", name="crash").click()
    page.get_by_role("button", name=f"{leader.actor}, stopped").first.wait_for()
    crash_us = page.evaluate(f"{PLAYER}.lab.panel.lines[0][0]")  # the player rounds it
    assert 35_000 < crash_us - leader.time_us <= 50_000
    laboratory.act(Event(crash_us, 0, "stop", f"node/{leader.actor}"))
    film = json.loads(json.dumps(Encoder().film(laboratory.film)))
    assert page.evaluate(FILM) == film
    address = _address(page)
    page.get_by_role("button", name="undo").click()
    page.get_by_role("button", name=f"{leader.actor}, leader").first.wait_for()
    page.evaluate("(address) => { location.hash = ''; location.href = address; }", address)
    page.get_by_role("button", name=f"{leader.actor}, stopped").first.wait_for()
    assert page.evaluate(FILM) == film
    page.locator(".player").first.press("End")
    page.wait_for_function(f"() => !{PLAYER}.clock.busy")
    page.get_by_role("button", name="Play", exact=True).click()
    page.wait_for_function(f"() => {PLAYER}.clock.time > {film['end_us']}")
    page.get_by_role("button", name="Pause", exact=True).click()
    _write_code(page)
    page.evaluate(
        "(hash) => { location.hash = hash; }",
        _held({"laboratory": "cell-1/9", "recipe": laboratory.recipe, "step": 0}),
    )
    page.locator(".k8sedu-cell").last.get_by_role("group", name="Raft lab").wait_for()
    with page.expect_download() as download:
        choose_option(page, "save as one HTML file")
    saved = download.value.path().read_text(encoding="utf-8")
    assert 'data-recipe="[&quot;raft.lab&quot;' in saved
    assert "window.k8seduPython = {" in saved
    watched.no_network()


def _address(page: Any) -> str:
    """Return the address that the button shows, which is also that of the page from then on. It
    fits on a phone's screen.
    """
    choose_option(page, "an address that opens this run")
    address = str(page.get_by_role("dialog").locator("textarea").input_value())
    assert address == page.url
    wide = page.viewport_size
    page.set_viewport_size({"width": 390, "height": 800})
    place = page.get_by_role("dialog").bounding_box()
    assert 0 <= place["x"] <= 390 - place["width"]
    page.set_viewport_size(wide)
    page.keyboard.press("Escape")
    return address


def _held(what: dict[str, Any]) -> str:
    """Return the part of an address that contains a run."""
    return "#k8sedu=" + base64.urlsafe_b64encode(
        gzip.compress(json.dumps(what).encode())
    ).decode().rstrip("=")


def _write_code(page: Any) -> None:
    """Run cells with a call from the lesson, a film, two errors, and an endless loop."""
    cell = page.locator(".k8sedu-cell").last
    code, answer = cell.locator("textarea"), cell.locator(".answer")
    assert code.input_value() == "raft.simulate(size=group, seed=7, duration_ms=400)"
    code.press("Shift+Enter")
    answer.get_by_text("raft, seed 7:").wait_for()
    answer.get_by_role("cell", name="become_leader").wait_for()
    for written, shown in (
        ("raft.simulate(size=group, duration_ms=50).play()", "Raft with 3 servers"),
        ("\nraft.simulate(siez=3)", "line 2: unknown setting 'siez'"),
        ("import pandas", "line 1: this needs pandas, which is not available in a page"),
        ("etcd.serve()", "line 1: a page cannot serve other programs"),
        ("print('on and on')\nwhile True: pass", "on and on"),
    ):
        code.fill(written)
        cell.get_by_role("button", name="Run").click()  # it appears when the previous run has ended
        answer.get_by_text(shown).or_(answer.get_by_label(shown)).first.wait_for()
    first_lab = page.locator(".player").first
    first_lab.get_by_role("button", name="client request").click()
    notice = first_lab.get_by_text("press its Stop button")
    notice.wait_for()
    cell.get_by_role("button", name="Stop").click()
    cell.get_by_text("Stopped.").wait_for()
    first_lab.locator(".script li", has_text="request").wait_for()  # in a new Python
    notice.wait_for(state="detached")


@pytest.mark.needs("npm")
@pytest.mark.parametrize(
    "policy", ["", "worker-src 'none'", "script-src 'unsafe-inline' file: data: blob:"]
)
def test_without_python_the_page_is_a_film(
    folder: Path, watch: Callable[..., Watched], policy: str
) -> None:
    """If `python.js` is missing, or workers or WebAssembly are disabled, a note says "recording",
    and the film still plays.

    An invalid address changes nothing, and the page says so.
    """
    alone, text = folder / "alone.html", (folder / "raft.html").read_text(encoding="utf-8")
    head = f'<head><meta http-equiv="Content-Security-Policy" content="{policy}">'
    text = text.replace("<head>", head, 1) if policy else text.replace(NAME, "missing.js")
    alone.write_text(text, encoding="utf-8")
    page = watch(offline=True).page
    page.goto(f"{alone.as_uri()}#k8sedu=broken")
    page.get_by_text("so the page is as usual").wait_for()
    page.get_by_text("This is a recording").wait_for()
    assert page.evaluate(f"{PLAYER}.root.getAttribute('aria-busy')") is None
    page.get_by_role("button", name="Run").first.click()
    page.get_by_text("Python cannot start in this page.").wait_for()
    page.locator(".player").focus()
    page.keyboard.press("ArrowRight")
    page.wait_for_function(f"() => {PLAYER}.clock.index === 1")


@pytest.mark.needs("npm")
@pytest.mark.parametrize(
    "opened",
    [
        pytest.param(open_firefox, marks=pytest.mark.needs("firefox", "geckodriver")),
        pytest.param(open_webkit, marks=[pytest.mark.nightly, pytest.mark.needs("webkit")]),
    ],
    ids=["firefox", "webkit"],
)
def test_another_browser_answers_as_python_does(
    folder: Path, opened: Callable[[], AbstractContextManager[Window]]
) -> None:
    """In a browser with a different JavaScript engine, stopping the leader gives the same film as
    CPython in every field.
    """
    laboratory = lab(**RUN)
    leader = laboratory.trace.where("become_leader")[0]
    event = Event(
        leader.time_us + 50_000,
        laboratory.trace.at(leader.time_us).index,
        "stop",
        f"node/{leader.actor}",
    )
    with opened() as window:
        window.goto((folder / "raft.html").as_uri())
        window.wait_for("document.querySelector('.k8sedu-film > div')?.k8sedu && true")
        window.evaluate(f"void {PLAYER}.model.send({json.dumps(event._asdict())})")
        window.wait_for(
            f"{PLAYER}.model.get('document').frames.length !== {len(laboratory.film.frames)}"
        )
        shown = window.evaluate(FILM)
        asked = window.evaluate("performance.getEntriesByType('resource').map((each) => each.name)")
    laboratory.act(event)
    assert shown == json.loads(json.dumps(Encoder().film(laboratory.film)))
    assert [url for url in asked if not url.startswith(("file:", "blob:", "data:"))] == []


SMALL_PYTHON = {
    "pyodide.mjs": """export const loadPyodide = async ({ createPyodideModule }) => ({
        runPython() {},
        pyimport: () => ({
            connect: (post) => (text) =>
                post(JSON.stringify([JSON.parse(text)[0], "text", createPyodideModule()])),
        }),
    });""",
    "pyodide.asm.mjs": "export default () => 'both modules were loaded';",
    "pyodide-lock.json": "{}",
}
"""Takes the place of Pyodide, which takes WebKit half a minute to start."""


def small_page(folder: Path) -> Path:
    """Write a page with one cell, and its small Python."""
    packed = {
        name: base64.b64encode(gzip.compress(text.encode())).decode()
        for name, text in SMALL_PYTHON.items()
    }
    cells = (Cell("a", "markdown", "## Try it\n\nAsk `1 + 1`."),)
    page, _ = page_of(Notebook(Path("small.ipynb"), cells), around=Surroundings(python=NAME))
    (folder / "small.html").write_text(page, encoding="utf-8")
    (folder / NAME).write_text(f"window.k8seduPython = {json.dumps(packed)};", encoding="utf-8")
    return folder / "small.html"


@pytest.mark.needs("webkit")
def test_safari_loads_the_modules_of_python(tmp_path: Path) -> None:
    """The worker of a page can import modules in WebKit, which refuses blob: addresses there."""
    path = small_page(tmp_path)
    with open_webkit() as safari:
        safari.goto(path.as_uri())
        safari.wait_for("document.querySelector('.k8sedu-cell button')")
        safari.evaluate("document.querySelector('.k8sedu-cell button').click()")
        answer = "document.querySelector('.k8sedu-cell .answer').textContent"
        assert safari.wait_for(answer) == "both modules were loaded"


@pytest.mark.needs("npm")
def test_a_phone_says_how_large_python_is(watch: Callable[..., Watched], tmp_path: Path) -> None:
    """On a web site, a phone loads Python only after the reader's first action, and says before how
    large it is.
    """
    small_page(tmp_path)
    page = watch(width=390, has_touch=True, is_mobile=True).page
    loaded: list[str] = []

    def answer(route: Any) -> None:
        name = route.request.url.rpartition("/")[2]
        if route.request.method == "HEAD":
            route.fulfill(headers={"content-length": "7900000"})
            return
        loaded.append(name)
        route.fulfill(path=tmp_path / name)

    page.route("**/*", answer)
    page.goto("http://course.invalid/small.html")
    page.get_by_text("The first run loads Python: 8 MB").wait_for()
    assert loaded == ["small.html"]
    page.get_by_role("button", name="Run").tap()
    page.get_by_text("both modules were loaded").wait_for()
    assert loaded == ["small.html", NAME]


@pytest.mark.needs("npm")
def test_a_click_comes_before_the_preparation_of_laboratories(
    watch: Callable[..., Watched], tmp_path: Path
) -> None:
    """While Python starts, an action in the second laboratory moves to the front of the queue."""
    small_page(tmp_path)
    shown = {"text/html": write_paused_lab()}
    outputs = ({"output_type": "display_data", "data": shown, "metadata": {}},)
    cells = tuple(Cell(name, "code", "raft.lab()", {}, outputs) for name in "ab")
    text, _ = page_of(Notebook(Path("two.ipynb"), cells), around=Surroundings(python=NAME))
    page, held = watch().page, []
    page.add_init_script("""
        window.asked = [];
        const post = Worker.prototype.postMessage;
        Worker.prototype.postMessage = function (message, ports) {
            if (!ports) asked.push(JSON.parse(message));
            post.call(this, message, ports);
        };
        window.requestIdleCallback = (act) => act();""")
    page.route("**/two.html", lambda route: route.fulfill(body=text, content_type="text/html"))
    page.route(f"**/{NAME}", lambda route: held.append(route))  # noqa: PLW0108 (Playwright marks the function)
    page.goto("http://course.invalid/two.html", wait_until="domcontentloaded")
    second = "document.querySelectorAll('.k8sedu-film > div')[1]?.k8sedu"
    page.wait_for_function(f"() => !!{second}")
    page.evaluate(f"void {second}.model.send({{control: 'undo'}})")
    held[0].fulfill(path=tmp_path / NAME)
    page.wait_for_function("asked.length === 3")
    asked = page.evaluate("asked.map(([key, , , question]) => [key, question?.request ?? null])")
    assert asked == [
        ["1", {"control": "undo", "is_phone": False, "can_patch": False}],
        ["0", None],
        ["1", None],
    ]
