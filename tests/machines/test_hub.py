"""A real JupyterHub on loopback, with the wheel and the nbgrader settings of docs/guides/hub.md.

The hub's one user is the user of this test, who is the student in one folder and the instructor in
another.
"""

import getpass
import json
import os
import re
import secrets
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from browser.chromium import PATIENCE_MS, starts_answering
from support.needs import has_sandbox, path_of

from k8sedu.homework.submissions.sources import list_variants

pytestmark = pytest.mark.needs("jupyterhub")

DOCS = Path(__file__).parents[2] / "docs"
USER = getpass.getuser()
SETTINGS = """
c.JupyterHub.bind_url = c.JupyterHub.public_url = "http://127.0.0.1:{ports[0]}"
c.JupyterHub.hub_bind_url = "http://127.0.0.1:{ports[1]}"
c.ConfigurableHTTPProxy.api_url = "http://127.0.0.1:{ports[2]}"
c.JupyterHub.authenticator_class = "dummy"
c.DummyAuthenticator.password = {password!r}
c.Authenticator.allowed_users = {{{user!r}}}
c.JupyterHub.spawner_class = "simple"
c.SimpleLocalProcessSpawner.home_dir_template = {home!r}
c.Spawner.env_keep = ["PATH", "PYTHONUSERBASE", "OPENBLAS_CORETYPE"]
c.Spawner.http_timeout = c.Spawner.start_timeout = 600
c.Spawner.args = [
    "--allow-root",
    "--LabApp.expose_app_in_browser=True",
    "--LabApp.news_url=",
    "--LabApp.check_for_updates_class=jupyterlab.NeverCheckForUpdate",
    "--LabApp.extension_manager=readonly",
]
"""
IN_TERMINAL = """async (command) => {
    const terminal = await jupyterapp.serviceManager.terminals.startNew();
    window.printed = "";
    terminal.messageReceived.connect((_, message) => (window.printed += message.content?.join("") ?? ""));
    terminal.send({ type: "stdin", content: [`${command}\\r`] });
}"""


class Campus(NamedTuple):
    """The installation that all users share."""

    folder: Path
    environment: dict[str, str]

    def run(self, place: str, line: str) -> str:
        """Run a shell command in a user's folder, and return what it prints."""
        (self.folder / place).mkdir(exist_ok=True)
        done = subprocess.run(
            ["sh", "-c", f"{line} 2>&1"],
            cwd=self.folder / place,
            env=self.environment | {"HOME": str(self.folder / place)},
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"{line}: {done.stdout}"
        return done.stdout


@pytest.fixture(scope="module")
def campus(wheel: Path, tmp_path_factory: pytest.TempPathFactory) -> Campus:
    """Install the wheel with pip, beside the hub's environment, which other test runs share."""
    folder = tmp_path_factory.mktemp("hub")
    programs = (folder / "base" / "bin", Path(path_of("jupyterhub"), "bin"), os.defpath)
    environment = {name: value for name, value in os.environ.items() if "OPENBLAS" in name} | {
        "PATH": os.pathsep.join(map(str, programs)),
        "PYTHONUSERBASE": str(folder / "base"),
        "LANG": "C.UTF-8",
    }
    campus = Campus(folder, environment)
    campus.run("admin", f"python -m pip install --user --no-index --no-deps --no-compile {wheel}")
    return campus


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        servers = [
            stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)
        ]
        return [server.getsockname()[1] for server in servers]


@pytest.fixture
def page(campus: Campus, browser: Any) -> Iterator[Any]:
    """Start the hub, and return a page on which the student has logged in."""
    ports, password, folder = free_ports(3), secrets.token_hex(), campus.folder / "admin"
    home = str(campus.folder / "home")
    # JupyterLab's question about news would cover a corner of the lesson.
    quiet = {"disabledExtensions": {"@jupyterlab/apputils-extension:announcements": True}}
    labconfig = Path(home, ".jupyter", "labconfig")
    labconfig.mkdir(parents=True)
    (labconfig / "page_config.json").write_text(json.dumps(quiet), encoding="utf-8")
    settings = SETTINGS.format(ports=ports, password=password, user=USER, home=home)
    (folder / "jupyterhub_config.py").write_text(settings, encoding="utf-8")
    url, log = f"http://127.0.0.1:{ports[0]}", folder / "log"
    with (
        log.open("w") as file,
        subprocess.Popen(
            ["jupyterhub"], cwd=folder, env=campus.environment, stdout=file, stderr=file
        ) as hub,
        browser.new_page(viewport={"width": 1440, "height": 757}) as page,
    ):
        try:
            assert starts_answering(f"{url}/hub", hub), log.read_text(encoding="utf-8")
            page.set_default_timeout(PATIENCE_MS)
            page.goto(url)
            page.get_by_label("Username").fill(USER)
            page.get_by_label("Password").fill(password)
            page.get_by_label("Password").press("Enter")
            page.wait_for_selector(".jp-Launcher")
            yield page
        finally:
            hub.terminate()  # it stops the proxy and the student's server
            sys.stdout.write(log.read_text(encoding="utf-8"))


def test_a_student_takes_a_lesson(campus: Campus, page: Any) -> None:
    """From the terminal's link to a live lab and an answer. Closed tabs leave no kernel."""
    program = campus.folder / "base" / "bin" / "k8sedu"
    page.evaluate(IN_TERMINAL, f"mkdir 'my course' && cd 'my course' && {program} lab")
    link = page.wait_for_function(r"printed.match(/Open (http\S+)\s/)?.[1]").json_value()
    assert link.endswith(f"/user/{USER}/lab/tree/my%20course/k8sedu-notebooks/00_map.ipynb")
    page.goto(link)
    start = page.locator(".k8sedu-map[data-mounted] .go a:visible")
    start.click(position={"x": 8, "y": 20})  # where the prompt of an output would be
    page.locator(".k8sedu-continue a").click()
    stop = page.get_by_role("button", name="Crash the leader", exact=True)
    lab = page.locator(".jp-OutputArea-output.lm-Panel .player", has=stop).first
    lab.locator(stop).click()
    lab.get_by_text("down", exact=True).first.wait_for()
    assert page.get_by_text("To start this lesson").locator("visible=true").count() == 0
    page.locator(".k8sedu-card.question:visible:not([inert] *) input").first.press("Enter")
    page.locator(".k8sedu-card.answer .task-reply:visible").first.wait_for()
    kernels = "[...jupyterapp.serviceManager.kernels.running()].length"
    page.wait_for_function(f"{kernels} === 2")
    page.evaluate("jupyterapp.commands.execute('application:close-all')")
    page.wait_for_function(f"{kernels} === 0")


def code_block(page: str, containing: str) -> str:
    """Return the first block of code with this text on a page of the manual."""
    text = (DOCS / page).read_text(encoding="utf-8")
    blocks = re.findall(r"^```\w*\n(.*?)^```", text, re.MULTILINE | re.DOTALL)
    return next(block for block in blocks if containing in block)


def test_homework_goes_out_and_back(campus: Campus) -> None:
    """With the manual's commands, the student gets only their own notebook, and their feedback."""
    exchange = campus.folder / "exchange"
    exchange.mkdir()
    settings = code_block("guides/hub.md", "exchange.configure").replace(
        "/srv/exchange", str(exchange)
    )
    for place in ("teacher", "student"):
        campus.run(place, "mkdir .jupyter")
        (campus.folder / place / ".jupyter" / "nbgrader_config.py").write_text(settings, "utf-8")
    (campus.folder / "teacher" / "class.csv").write_text(f"student\n{USER}\nada\n", "utf-8")

    def follow(place: str, containing: str) -> str:
        lines = code_block("guides/hub.md", containing).splitlines()
        commands = [line.partition("#")[0] for line in lines]
        unsandboxed = "grade " if has_sandbox() else "grade --unsandboxed "
        return "".join(campus.run(place, line.replace("grade ", unsandboxed)) for line in commands)

    follow("teacher", "nbgrader release_assignment")
    listed = campus.run("student", "nbgrader list")
    assert "systems etcd\n" in listed
    assert "WARNING" not in listed
    follow("student", "nbgrader fetch_assignment")
    (file,) = (campus.folder / "student").glob("etcd/**/*.ipynb")
    notebook = json.loads(file.read_text(encoding="utf-8"))
    assert notebook["metadata"]["k8sedu"]["homework"]["student"] == USER
    (cell,) = (each for each in notebook["cells"] if "def numbers(" in "".join(each["source"]))
    solutions = list_variants("etcd", "en")[0].data["cells"]
    (solution,) = (each for each in solutions if "def numbers(" in "".join(each["source"]))
    cell["source"] = solution["source"]
    file.write_text(json.dumps(notebook), encoding="utf-8")
    assert "WARNING" not in follow("student", "nbgrader submit")
    follow("teacher", "nbgrader collect")
    follow("student", "nbgrader fetch_feedback")
    (feedback,) = (campus.folder / "student").glob("etcd/feedback/*/etcd.html")
    assert re.search(r"\b8\b\D{1,40}\b40\b", feedback.read_text(encoding="utf-8"))
    written = campus.folder / "teacher" / "feedback" / "etcd" / f"{USER}.html"
    assert feedback.read_bytes() == written.read_bytes()

    follow("student", "nbgrader submit")
    campus.run("teacher", "nbgrader collect etcd --update")
    campus.run("teacher", "k8sedu homework feedback etcd.csv -o feedback/etcd")
    assert f"latest submission of {USER}" in campus.run("teacher", "nbgrader release_feedback etcd")
    assert campus.run("student", "nbgrader list --cached").count("no feedback available") == 1
    campus.run("teacher", "nbgrader list etcd --remove")
    assert not any(exchange.glob("systems/outbound/*"))
