"""What tests need besides Python packages: programs, fonts and sandboxes.

A test says `@pytest.mark.needs("node")`, or uses one of the `FIXTURES`. It then belongs to
`make slow`, and is skipped on a machine that lacks something.

    python tests/support/needs.py

prints one line for each thing that is missing.
"""

import os
import shutil
import sys
from collections.abc import Callable, Iterator
from functools import cache, partial
from importlib.util import find_spec
from pathlib import Path
from typing import NamedTuple

import pytest

Finder = Callable[[], str | None]


class Need(NamedTuple):
    """Something that a machine may lack."""

    find: Finder
    """Returns its path or name, or None. It downloads nothing."""
    remedy: str


def _on_path(*names: str) -> Finder:
    """Look for all of these programs; the result is the first one."""
    return lambda: shutil.which(names[0]) if all(map(shutil.which, names)) else None


def _under(variable: str, file: str = "") -> Finder:
    """Look for a file under the path in an environment variable."""

    def find() -> str | None:
        path = Path(os.environ.get(variable, ""), file).absolute()
        return str(path) if os.environ.get(variable) and path.exists() else None

    return find


def _client(name: str) -> Need:
    return Need(_under("K8SEDU_CLIENTS", name), ".ci/clients DIR, then set K8SEDU_CLIENTS=DIR")


def _shell(name: str, remedy: str) -> Need:
    return Need(lambda: shutil.which(name) if os.name == "posix" else None, remedy)


def _find_chromium() -> str | None:
    from k8sedu.markup.browser import BrowserError, executable

    try:
        return executable()
    except BrowserError:
        return None


def _find_firefox() -> str | None:
    named = os.environ.get("K8SEDU_FIREFOX")
    return named or shutil.which("firefox") or shutil.which("firefox-esr")


def _find_geckodriver() -> str | None:
    firefox = _find_firefox()
    beside = str(Path(firefox).parent) if firefox else ""
    return shutil.which("geckodriver") or shutil.which("geckodriver", path=beside)


def _find_webkit() -> str | None:
    binary = next(Path("/usr/lib").glob("*/webkit2gtk-4.*/MiniBrowser"), None)
    return str(binary) if binary and _on_path("WebKitWebDriver", "Xvfb")() else None


def _find_chinese_font() -> str | None:
    from k8sedu.stage.rendering.fonts import installed_cjk_font

    return installed_cjk_font()


def _find_uv() -> str | None:
    return shutil.which("uv") or shutil.which("uv", path=Path(sys.executable).parent)


def _find_checkout() -> str | None:
    return shutil.which("git") if (Path(__file__).parents[2] / ".git").exists() else None


def _find_history() -> str | None:
    is_shallow = (Path(__file__).parents[2] / ".git/shallow").exists()
    return None if is_shallow else _find_checkout()


def _find_webassembly() -> str | None:
    source = os.environ.get("K8SEDU_PYODIDE") or shutil.which("npm")
    return source if find_spec("deno") else None


def _try_sandbox(kind: str) -> str | None:
    """Run a job, because a container may forbid a sandbox that is installed."""
    from k8sedu.homework import sandbox

    try:
        with sandbox.use_only(kind):
            return kind
    except sandbox.SandboxError:
        return None


NEEDS = {
    "bash": _shell("bash", "apt-get install bash"),
    "bubblewrap": Need(
        lambda: _try_sandbox("bubblewrap") and shutil.which("bwrap"),
        "apt-get install bubblewrap, and allow user namespaces",
    ),
    "chinese-font": Need(_find_chinese_font, "apt-get install fonts-noto-cjk"),
    "chromium": Need(_find_chromium, "apt-get install chromium, or set K8SEDU_CHROMIUM"),
    "conda": Need(_under("K8SEDU_CONDA"), "set K8SEDU_CONDA to an environment of environment.yml"),
    "dash": _shell("dash", "apt-get install dash"),
    "etcd": Need(_on_path("etcd"), "apt-get install etcd-server"),
    "etcdctl": _client("etcdctl"),
    "firefox": Need(_find_firefox, "install firefox from conda-forge, or set K8SEDU_FIREFOX"),
    "fish": _shell("fish", "apt-get install fish"),
    "geckodriver": Need(_find_geckodriver, "install geckodriver from conda-forge"),
    "git": Need(_find_checkout, "apt-get install git, and work in a clone"),
    "history": Need(_find_history, "git fetch --unshallow"),
    "helm": _client("helm"),
    "js-tools": Need(
        _under("K8SEDU_JS_TOOLS", "node_modules"), ".ci/js-tools DIR, then set K8SEDU_JS_TOOLS=DIR"
    ),
    "jupyterhub": Need(
        _under("K8SEDU_HUB"),
        "set K8SEDU_HUB to an environment of environment.yml with jupyterhub and nbgrader",
    ),
    "kube-apiserver": Need(
        _on_path("kube-apiserver", "kube-controller-manager", "openssl"),
        "install kubernetes-server from conda-forge",
    ),
    "kubectl": _client("kubectl-1.35"),
    "kubectl-1.20": _client("kubectl-1.20"),
    "landlock": Need(partial(_try_sandbox, "landlock"), "use a Linux kernel with Landlock"),
    "libreoffice": Need(_on_path("soffice"), "apt-get install libreoffice-impress"),
    "nbgrader": Need(
        _under("K8SEDU_NBGRADER"), "set K8SEDU_NBGRADER to a Python with nbgrader and k8sedu"
    ),
    "node": Need(_on_path("node"), "apt-get install nodejs"),
    "npm": Need(_on_path("npm"), "apt-get install npm"),
    "poppler": Need(_on_path("pdftotext", "pdftoppm"), "apt-get install poppler-utils"),
    "pwsh": _shell("pwsh", "install powershell from conda-forge"),
    "sandbox": Need(
        lambda: _find("bubblewrap") or _find("landlock"), "use Linux with bubblewrap or Landlock"
    ),
    "setpriv": Need(_on_path("setpriv"), "apt-get install util-linux"),
    "uv": Need(_find_uv, "pip install uv"),
    "webassembly": Need(_find_webassembly, "pip install deno, and apt-get install npm"),
    "webkit": Need(_find_webkit, "apt-get install webkit2gtk-driver xvfb"),
    "wine": Need(
        _under("K8SEDU_WINE"), ".ci/windows-python DIR python -V, then set K8SEDU_WINE=DIR"
    ),
    "zsh": _shell("zsh", "apt-get install zsh"),
}
FIXTURES = {"browser": "chromium", "real_etcd": "etcd"}
"""A fixture → what each test needs that uses it, even through another fixture."""
DRAWN_LANGUAGES = ("en", pytest.param("zh", marks=pytest.mark.needs("chinese-font")))
"""The cases of a test that draws letters in each language."""

_running: list[pytest.Item] = []


@cache
def _find(name: str) -> str | None:
    return NEEDS[name].find()


def case_needing(name: str) -> object:
    """Return a case for `parametrize` whose value is also what it needs."""
    return pytest.param(name, marks=pytest.mark.needs(name))


def path_of(name: str) -> str:
    """Return the path of something that the running test has declared.

    An undeclared use fails on every machine, not only on one that lacks the program.
    """
    if not _running:
        pytest.fail(f"the path of {name} is known only inside a test or a fixture")
    if name not in needs_of(_running[-1]):
        pytest.fail(f'this test uses {name}; add @pytest.mark.needs("{name}")')
    path = _find(name)
    assert path is not None, describe_missing(name)
    return path


def has_sandbox() -> bool:
    """Return whether to grade in a sandbox, in a test that also works without one.

    WebAssembly does not count, because it would download Pyodide and slow down every grading.
    """
    return _find("sandbox") is not None


def needs_of(item: pytest.Item) -> list[str]:
    """Return the names of all that a test needs."""
    return sorted({name for marker in item.iter_markers("needs") for name in marker.args})


def describe_missing(name: str) -> str:
    """Return the line that says how to get something."""
    return f"no {name}: {NEEDS[name].remedy}"


def pytest_itemcollected(item: pytest.Item) -> None:
    """Mark a test with the needs of its fixtures, and reject names that are not in the table."""
    for fixture in FIXTURES.keys() & getattr(item, "fixturenames", ()):
        item.add_marker(pytest.mark.needs(FIXTURES[fixture]))
    for name in needs_of(item):
        if name not in NEEDS:
            raise pytest.UsageError(
                f"{item.nodeid} needs {name!r}, expected one of {', '.join(NEEDS)}"
            )


def pytest_collection_finish(session: pytest.Session) -> None:
    """Look for everything now, before a fixture changes the PATH or the fonts."""
    for item in session.items:
        for name in needs_of(item):
            _find(name)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Iterator[None]:
    """Remember which test runs, and give it the WebAssembly sandbox only if it has asked."""
    _running.append(item)
    try:
        with pytest.MonkeyPatch.context() as patch:
            if "webassembly" not in needs_of(item):
                # With npm and no other sandbox, `doctor` and `check` would download Pyodide.
                patch.setenv("K8SEDU_PYODIDE", "needs-webassembly-is-not-declared")
            return (yield)
    finally:
        _running.pop()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip a test before its fixtures start. Pytest groups skips by their place and reason, so it
    reports one line for each missing program.
    """
    for name in needs_of(item):
        if _find(name) is None:
            pytest.skip(describe_missing(name))


if __name__ == "__main__":
    if missing := [name for name in NEEDS if _find(name) is None]:
        sys.stdout.write(
            "On this machine, `make slow` skips the tests of these optional programs:\n"
        )
        sys.stdout.writelines(f"  {describe_missing(name)}\n" for name in missing)
