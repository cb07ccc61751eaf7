"""Measure the bytes and the time until a page with its own Python shows a picture and a film, is
ready, and responds: on a laptop, and on a slow phone.

The baselines are a page with only Pyodide, a plain page on the same slow phone, and CPython.
"""

import gzip
import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
from support.shop_labs import CUSTOMERS, MANIFEST
from timing.goals import Expect, Target

from k8sedu.course import lessons
from k8sedu.course.lesson_list import LESSONS
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.raft.lab import lab as raft_lab
from k8sedu.stage.widgets.explore import Event, Explorer
from k8sedu.web.live.bundle import NAME, write_python
from k8sedu.web.live.laboratories import LABORATORIES, open_from_recipe
from k8sedu.web.live.pyodide import pyodide
from k8sedu.web.pages.execution import execute
from k8sedu.web.pages.page import Surroundings, page_of

pytestmark = [pytest.mark.bench, pytest.mark.needs("chromium"), pytest.mark.timeout(1_800)]

IN_SMALL = None
"""Each test starts Python in a browser, which takes many seconds, so there is no small version."""
FIRST_CLICKS: dict[str, dict[str, object]] = {
    "raft.lab": {"action": "stop", "shape": "node/n5"},
    "etcd.lab": {"control": "script", "value": "put /a 1"},
    "etcd.member_lab": {"control": "write"},
    "etcd.request_lab": {"control": "stop_leader"},
    "etcd.term_lab": {"control": "stop_leader"},
    "etcd.lease_lab": {"control": "stop_leader"},
    "docker.lab": {"control": "run"},
    "protocol.lab": {"action": "crash", "shape": "node/p1"},
    "mesos.lab": {"control": "A/cpu", "value": 2},
    "swarm.lab": {"control": "small"},
    "swarm.update_lab": {"control": "bad", "value": True},
    "borg.lab": {"action": "crash", "shape": "machine/m1"},
    "kube.lab": {"control": "replicas", "value": 5},
    "kube.pod_lab": {"action": "delete", "shape": "pod/web"},
    "kube.practice": {"action": "cordon", "shape": "node/node-1"},
    "kube.replicas_lab": {"control": "replicas", "value": 5},
    "kube.proxy.lab": {"control": "rate", "value": 20},
    "kube.scheduler.lab": {"action": "cordon", "shape": "node/n1"},
}
"""Laboratory → an action that changes its run."""
CLICK_BOUNDS = dict.fromkeys(FIRST_CLICKS, 1.1) | {
    "borg.lab": 1.5,
    "kube.lab": 1.6,
    "kube.practice": 2.5,  # the task simulates its rollouts before it opens
    "kube.proxy.lab": 1.5,
    "kube.scheduler.lab": 1.5,
}
"""Laboratory → the longest wait for the response to that action, in starts of a bare Pyodide."""
SHOP = ["kube.lab", [MANIFEST], {"view": "shop", "prepared": [CUSTOMERS]}, "en", []]
"""The recipe of a cluster's shop."""
PLAYER = "document.querySelector('.k8sedu-film > div')?.k8sedu"
BARE = """<script type="module">
    import { loadPyodide } from "./pyodide.mjs";
    const begin = performance.now();
    await loadPyodide();
    document.documentElement.dataset.took = performance.now() - begin;
</script>"""
ANSWER = f"""(question) => new Promise((done) => {{
    const {{ model }} = {PLAYER}, begin = performance.now();
    const heard = () => (model.off("change:document", heard), done(performance.now() - begin));
    model.on("change:document", heard);
    model.send(question);
}})"""
CLICK = ANSWER.replace("model.send(question)", f"{PLAYER}.ask(question)")
"""Asks as a click does: the film stops, and the player adds its time."""
REPLY = f"""async (question) => {{
    const begin = performance.now();
    await {PLAYER}.model.send({{ ...question, time_us: 0, step: 0 }}, "action");
    return performance.now() - begin;
}}"""
"""Times a reply. After `ANSWER` has removed its listener, a player gets no further films."""

SLOW_NETWORK = {
    "offline": False,
    "latency": 150,
    "downloadThroughput": 1.6e6 / 8,
    "uploadThroughput": 0.75e6 / 8,
}
"""1.6 Mbit/s, as browsers call "slow 4G"."""
SLOWER = 4
"""How much slower a phone computes."""
PHONE = {"viewport": {"width": 390, "height": 844}, "is_mobile": True, "has_touch": True}
PAGE_BYTES = 400_000
PLAIN = """<!doctype html><meta charset="utf-8"><p>Text</p><!--{padding}--><script>
    for (let number = 0; number < 500; number++) {{
        document.body.appendChild(document.createElement("p")).textContent = `Line ${{number}}`;
    }}
    document.body.getBoundingClientRect();
    document.documentElement.dataset.took = performance.now();
</script>"""
"""A page that is as large as a lesson may be, and lays out some text once it has arrived."""


class Silent(SimpleHTTPRequestHandler):
    """A server without log messages."""

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 (as the real one has it)
        """Print nothing."""

    def guess_type(self, path: Any) -> str:
        """Give a compressed page the type of its content."""
        return super().guess_type(str(path).removesuffix(".gz"))

    def end_headers(self) -> None:
        """Tell the browser to unpack a compressed page."""
        if self.path.endswith(".gz"):
            self.send_header("Content-Encoding", "gzip")
        super().end_headers()


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a folder with pages with laboratories, their Python, and a page with only Pyodide."""
    place = tmp_path_factory.mktemp("pages")
    write_python(place)
    recipes = {name: [name, [], {}, "en", []] for name in LABORATORIES} | {"shop": SHOP}
    for name, recipe in recipes.items():
        shown = {"text/html": open_from_recipe(json.dumps(recipe)).page_part(beside=True)}
        cell = Cell(
            "a",
            "code",
            f"{name}()",
            {},
            ({"output_type": "display_data", "data": shown, "metadata": {}},),
        )
        page, _ = page_of(Notebook(Path("lab.ipynb"), (cell,)), around=Surroundings(python=NAME))
        (place / f"{name}.html").write_text(page, encoding="utf-8")
    for file, data in pyodide().items():
        (place / file).write_bytes(data)
    (place / "bare.html").write_text(BARE, encoding="utf-8")
    (place / "plain.html").write_text(PLAIN.format(padding="x" * PAGE_BYTES), encoding="utf-8")
    return place


@pytest.fixture(scope="module")
def address(folder: Path) -> Iterator[str]:
    """Serve the folder on a local port, because Pyodide alone does not start from a file."""
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Silent, directory=str(folder))) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def bare_s(browser: Any, address: str) -> float:
    """Return the time until Pyodide alone is ready."""
    page = browser.new_page()
    page.goto(f"{address}/bare.html")
    page.wait_for_function("document.documentElement.dataset.took", timeout=300_000)
    took = float(page.evaluate("document.documentElement.dataset.took"))
    page.close()
    return took / 1000


def opened(browser: Any, url: str) -> tuple[Any, float, float]:
    """Return a page whose Python is ready, with the times until the first picture and until Python
    was ready.
    """
    page, begin = browser.new_page(), time.perf_counter()
    page.goto(url, wait_until="commit")
    page.wait_for_function(f"!!{PLAYER}", timeout=300_000)
    picture_s = time.perf_counter() - begin
    page.wait_for_function("document.documentElement.dataset.python", timeout=300_000)
    return page, picture_s, time.perf_counter() - begin


def kernel_s(laboratory: Explorer, event: Event) -> float:
    """Return the time that CPython needs for the same response, and for the JSON that it sends."""
    begin = time.perf_counter()
    laboratory.act(event)
    is_patched = laboratory.patch.get("rest", {}).get("edition") == laboratory.document["edition"]
    json.dumps(laboratory.patch if is_patched else laboratory.document)
    return time.perf_counter() - begin


@pytest.mark.needs("npm")
@pytest.mark.parametrize("name", ["raft.lab", "kube.lab"])
def test_python_is_ready_about_as_soon_as_a_bare_pyodide(
    expect: Expect, browser: Any, folder: Path, address: str, name: str
) -> None:
    """The first picture appears long before Python is ready."""

    def measure() -> tuple[float, float]:
        page, picture_s, ready_s = opened(browser, (folder / f"{name}.html").as_uri())
        page.close()
        alone_s = bare_s(browser, address)
        return picture_s / alone_s, ready_s / alone_s

    targets = {
        f"the first picture of {name} / start of a bare Pyodide": 0.2,
        f"Python for {name} / start of a bare Pyodide": Target(goal=3, bound=1.2),
    }
    expect(measure, targets)


@pytest.mark.needs("npm")
@pytest.mark.parametrize("name", FIRST_CLICKS)
def test_a_first_click(expect: Expect, browser: Any, folder: Path, address: str, name: str) -> None:
    """The reader acts as soon as there is a picture, before Python has started."""

    def measure() -> float:
        page = browser.new_page()
        page.goto((folder / f"{name}.html").as_uri(), wait_until="commit")
        page.wait_for_function(f"!!{PLAYER}", timeout=300_000)
        click_s = page.evaluate(CLICK, FIRST_CLICKS[name]) / 1000
        page.close()
        return float(click_s) / bare_s(browser, address)

    what = f"a first click in {name} / start of a bare Pyodide"
    expect(measure, {what: CLICK_BOUNDS[name]})


@pytest.mark.needs("npm")
def test_a_shop_answers_soon_and_keeps_up(
    expect: Expect, browser: Any, folder: Path, address: str
) -> None:
    """A cluster's shop has the goals of `kube.lab`, and of a running lab with a kernel."""

    def measure() -> tuple[float, float]:
        page = browser.new_page()
        page.goto((folder / "shop.html").as_uri(), wait_until="commit")
        page.wait_for_function(f"!!{PLAYER}", timeout=300_000)
        click_s = page.evaluate(REPLY, FIRST_CLICKS["kube.lab"]) / 1000
        page.evaluate(f"{PLAYER}.clock.pause()")
        start_ms = page.evaluate(f"{PLAYER}.clock.length")
        busy_ms = sum(page.evaluate(REPLY, {"control": "extend"}) for _ in range(10))
        added_ms = page.evaluate(f"{PLAYER}.clock.length") - start_ms
        page.close()
        return float(click_s) / bare_s(browser, address), busy_ms / added_ms

    # Before it can answer, a shop also simulates its customers and draws a frame for each tick.
    click_target = Target(goal=CLICK_BOUNDS["kube.lab"], bound=2.2)
    targets = {
        "a first click in a shop / start of a bare Pyodide": click_target,
        "playing a shop on a live page / the time that it plays": Target(goal=1 / 3, bound=1 / 3),
    }
    expect(measure, targets)


def test_each_laboratory_has_a_first_click() -> None:
    """A new kind of laboratory is measured, too."""
    assert FIRST_CLICKS.keys() == set(LABORATORIES)


@contextmanager
def slow_phone(browser: Any) -> Iterator[Any]:
    """Yield a new page on a phone with a slow processor and a slow network."""
    context = browser.new_context(**PHONE)
    page = context.new_page()
    devtools = context.new_cdp_session(page)
    devtools.send("Network.enable")
    devtools.send("Network.emulateNetworkConditions", SLOW_NETWORK)
    devtools.send("Emulation.setCPUThrottlingRate", {"rate": SLOWER})
    yield page
    context.close()


@pytest.mark.needs("npm")
def test_a_slow_phone_shows_the_first_lesson_soon(
    expect: Expect, browser: Any, folder: Path, address: str
) -> None:
    """The text is there long before the page has arrived, and the first film soon after. Python is
    not loaded before the reader acts. The lesson travels in gzip, as GitHub Pages sends it.
    """
    notebook = execute(lessons.home() / LESSONS[1].file)
    page_text, _ = page_of(notebook, around=Surroundings(python=NAME))
    sent = gzip.compress(page_text.encode(), 6)
    (folder / "lesson.html.gz").write_bytes(sent)
    print(f"\nthe lesson: {len(page_text.encode()) // 1000} kB, in gzip {len(sent) // 1000} kB")
    assert len(sent) <= PAGE_BYTES

    def measure() -> tuple[float, float]:
        with slow_phone(browser) as page:
            asked: list[str] = []
            page.on("request", lambda request: asked.append(request.method))
            page.goto(f"{address}/lesson.html.gz", wait_until="commit")
            film = page.wait_for_function(f"{PLAYER} && performance.now()", timeout=300_000)
            film_ms = film.json_value()
            text = page.evaluate("performance.getEntriesByName('first-contentful-paint')[0]")
            page.wait_for_timeout(1_000)
            assert asked.count("GET") == 1
        with slow_phone(browser) as page:
            page.goto(f"{address}/plain.html")
            plain_ms = float(page.evaluate("document.documentElement.dataset.took"))
        return text["startTime"] / plain_ms, film_ms / plain_ms

    # The plain page mostly waits for the network, and the film also needs the processor. On a
    # shared machine, single turns with the same page therefore range from 1.3 to 1.9.
    film_target = Target(goal=1.5, bound=1.8)
    targets = {
        "a lesson's text on a slow phone / a plain page of 400 kB": 0.4,
        "a lesson's first film on a slow phone / a plain page of 400 kB": film_target,
    }
    expect(measure, targets, turns=5)


@pytest.mark.needs("npm")
def test_an_answer_comes_nearly_as_soon_as_from_a_kernel(
    expect: Expect, browser: Any, folder: Path
) -> None:
    """The leader is stopped and started again, in the page and in this process."""
    laboratory = raft_lab()
    leader = laboratory.trace.where("become_leader")[0]
    stop = Event(leader.time_us + 50_000, leader.index, "stop", f"node/{leader.actor}")
    undo = Event(stop.time_us, stop.step, control="undo")
    page, _, _ = opened(browser, (folder / "raft.lab.html").as_uri())

    def ratio(event: Event) -> float:
        return float(page.evaluate(ANSWER, event._asdict())) / 1000 / kernel_s(laboratory, event)

    def measure() -> float:
        stopping = ratio(stop)
        ratio(undo)
        return stopping

    # The ratio depends on the build of CPython, which is the baseline. The bound allows for an
    # optimized build, such as that of conda-forge.
    targets = {"the response to a click in a live page / with a kernel": Target(goal=3, bound=3)}
    # `expect` raises after a miss, and an open lab would keep both cores busy in later benchmarks.
    with page:
        expect(measure, targets, turns=7)


@pytest.mark.needs("npm")
def test_python_is_at_most_nine_megabytes(folder: Path) -> None:
    """This is the size in gzip, as sent by a server."""
    packed = len(gzip.compress((folder / NAME).read_bytes(), 6))
    print(f"\n{NAME}: {packed / 1e6:.2f} MB")
    assert packed <= 9e6
