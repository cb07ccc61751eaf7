"""`k8sedu doctor`: show which parts are installed, what the missing ones are for, and how to
install them.

The exit code is 1 only if a `required` part is missing. If another part is missing, the
feature that needs it is unavailable. The command changes nothing and uses no network. For the
homework sandbox, it checks that the sandbox really runs, not only that it is installed.
"""

import json
import os
import platform
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

import click

from k8sedu import __version__
from k8sedu.cli.options import json_flag
from k8sedu.host.installing import (
    EXTRAS,
    install_hint_for_extra,
    install_hint_for_packages,
    install_hint_for_program,
)
from k8sedu.versions import version_of

OLDEST_PYTHON = (3, 14)


class Part(NamedTuple):
    """A program or package that k8sedu can use."""

    name: str
    purpose: str
    remedy: str
    find: Callable[[], str | None]
    """Returns the part's version or path, or None if it is missing."""
    required: bool = False


class Finding(NamedTuple):
    """The version or path of a part, or None if it is missing."""

    name: str
    found: str | None
    required: bool
    purpose: str
    remedy: str

    @property
    def fine(self) -> bool:
        """Whether the part is installed or optional."""
        return self.found is not None or not self.required


@click.command()
@json_flag()
def command(as_json: bool) -> None:
    """Show what is installed, and how to get what is missing."""
    findings = [
        Finding(
            part.name,
            found=part.find(),
            required=part.required,
            purpose=part.purpose,
            remedy=part.remedy,
        )
        for part in parts()
    ]
    ok = all(finding.fine for finding in findings)
    if as_json:
        click.echo(json.dumps({"ok": ok, "parts": [finding._asdict() for finding in findings]}))
    else:
        click.echo(report(findings))
    sys.exit(not ok)  # True is exit code 1


def report(findings: list[Finding]) -> str:
    """Format the findings as text: first the installed parts, then the missing ones and how to
    install them.

    >>> print(
    ...     report(
    ...         [
    ...             Finding("simpy", "4.1.2", True, "runs", "pip"),
    ...             Finding("etcd", None, False, "comparing with it", "apt-get"),
    ...         ]
    ...     )
    ... )
    installed:
      simpy              4.1.2
    missing, optional:
      etcd               for comparing with it
          apt-get
    """
    installed = [finding for finding in findings if finding.found]
    required = [finding for finding in findings if not finding.fine]
    optional = [finding for finding in findings if finding.fine and not finding.found]
    groups = {
        "installed:": [f"  {finding.name:<18} {finding.found}" for finding in installed],
        "missing, required:": _format_missing(required),
        "missing, optional:": _format_missing(optional),
    }
    return "\n".join(line for title, lines in groups.items() if lines for line in [title, *lines])


def _format_missing(findings: list[Finding]) -> list[str]:
    """Return a line for each part. Parts with the same remedy share one line for it, which can be
    copied whole.
    """
    lines = []
    for remedy, group in groupby(findings, key=lambda finding: finding.remedy):
        lines += [f"  {finding.name:<18} for {finding.purpose}" for finding in group]
        lines.append(f"      {remedy}")
    return lines


def parts() -> list[Part]:
    """Return all parts, required ones first, each with the remedy for this system."""
    problem = sandbox_trouble()
    sandbox = Part(
        "sandbox", "grading homework", problem, lambda: None if problem else _describe_sandbox()
    )
    return [*_list_required_parts(), *_list_optional_parts(), sandbox]


def _list_required_parts() -> Iterator[Part]:
    yield Part(
        "Python", "everything; 3.14 or newer", "install a newer Python", find_python, required=True
    )
    yield Part("k8sedu", "everything", "", lambda: __version__, required=True)
    for name, purpose in REQUIRED.items():
        yield _make_package_part(name, purpose, install_hint_for_packages(name), required=True)


def _list_optional_parts() -> Iterator[Part]:
    for name, purpose in OPTIONAL.items():
        yield _make_package_part(name, purpose, install_hint_for_extra(_extra_of(name)))
    yield Part(
        "widgets in Lab",
        "live animations in JupyterLab",
        "install anywidget into the environment that runs JupyterLab",
        widget_extension,
    )
    yield Part(
        "Chromium",
        "measuring and printing slides",
        f"{install_hint_for_program('chromium')}, or set K8SEDU_CHROMIUM to its path",
        chromium,
    )
    yield Part(
        "Chinese font", "Chinese labels in charts", install_hint_for_program("font"), chinese_font
    )
    for name, purpose in PROGRAMS.items():
        yield Part(name, purpose, install_hint_for_program(name), make_program_finder(name))
    yield Part(
        "pip or uv",
        "downloading NumPy for `page --live`",
        "install uv from https://docs.astral.sh/uv/",
        downloader,
    )
    yield Part(
        "bubblewrap",
        "the first choice of sandbox",
        install_hint_for_program("bwrap"),
        make_program_finder("bwrap"),
    )


REQUIRED = {
    "anywidget": "live animations and labs",
    "chardet": "files that are not in UTF-8",
    "click": "the command line",
    "cloudpickle": "a notebook's functions in worker processes",
    "cryptography": "the certificates of a served cluster",
    "dateparser": "dates in Moodle's worksheets",
    "filelock": "the data folders of servers",
    "fonttools": "pictures as figures for papers",
    "ipython": "output in notebooks",
    "ipywidgets": "the controls of labs",
    "loky": "worker processes",
    "matplotlib": "charts",
    "mistune": "the questions and tasks of lessons",
    "networkx": "graphs",
    "numpy": "schedulers",
    "pandas": "tables",
    "pillow": "GIF files and pictures in exports",
    "pyjwt": "the tokens of a served cluster",
    "pyyaml": "manifests",
    "simpy": "simulations",
    "tqdm": "progress bars",
    "traitlets": "widgets",
    "wcwidth": "the scheduler's tables",
}
"""Packages installed with k8sedu → what each is for."""

OPTIONAL = {
    "jupyterlab": "reading the lessons",
    "ipykernel": "running notebooks",
    "nbclient": "running notebooks for slides and pages",
    "nbformat": "reading notebooks for slides and pages",
    "sphinx-revealjs": "slides",
    "sphinx-immaterial": "formulas and diagrams in slides and pages",
    "pygments": "code in slides and pages",
    "playwright": "measuring and printing slides",
    "python-pptx": "PowerPoint files",
    "av": "MP4 files",
    "myst-parser": "building the manual",
    "openpyxl": "writing grades to Excel files",
    "python-calamine": "reading class lists from Excel files",
    "xlrd": "reading class lists from old Excel files",
    "deno": "the WebAssembly sandbox, to grade on macOS and Windows",
    "nbgrader": "nbgrader's gradebook",
    "grpcio": "serving etcdctl",
    "wsproto": "serving `kubectl exec`",
    "cel-python": "admission policies and validation rules",
    "kubernetes": "`kube run`",
    "greenlet": "a faster search for a controller's bugs",
    "distributed": "experiments and grading on many machines",
}
"""Packages of the extras → what each is for."""

PROGRAMS = {
    "kubectl": "`kube serve` and `practice` with the real client",
    "helm": "installing charts into `kube serve`, and two `practice` tasks",
    "etcdctl": "`etcd serve` with the real client, and a `practice` task",
    "etcd": "comparing the model with a real etcd",
    "npm": "downloading Pyodide for `page --live`",
    "node": "live pages that start faster",
}
"""Programs that only need to be on the PATH → what each is for."""


def _extra_of(package: str) -> str:
    return next(extra for extra, packages in EXTRAS.items() if package in packages)


def _make_package_part(name: str, purpose: str, remedy: str, *, required: bool = False) -> Part:
    return Part(name, purpose, remedy, lambda: version_of(name), required=required)


def find_python() -> str | None:
    """Return the version of Python if it is new enough."""
    return platform.python_version() if sys.version_info >= OLDEST_PYTHON else None


def make_program_finder(*names: str) -> Callable[[], str | None]:
    """Return a function that finds the first of these programs on the PATH."""
    return lambda: next((path for name in names if (path := shutil.which(name))), None)


def sandbox_trouble() -> str:
    """Return why the sandbox does not work and what to do about it, or an empty string if a trial
    run succeeds.
    """
    from k8sedu.homework import sandbox

    try:
        sandbox.require_sandbox()
    except sandbox.SandboxError as error:
        return str(error)
    return ""


def _describe_sandbox() -> str:
    from k8sedu.homework import sandbox

    return f"{sandbox.choose_kind()} works"


def chromium() -> str | None:
    """Return the path of a Chromium-based browser."""
    from k8sedu.markup import browser

    try:
        return browser.executable()
    except browser.BrowserError:
        return None


def downloader() -> str | None:
    """Return the command with which `page --live` runs pip."""
    from k8sedu.web.live.pip_command import pip_command

    return " ".join(pip_command()) or None


def widget_extension() -> str | None:
    """Return where JupyterLab finds the browser part of anywidget. Without it, widgets stay
    blank.
    """
    jupyter_path = os.environ.get("JUPYTER_PATH", "").split(os.pathsep)
    data_folders = [Path(sys.prefix) / "share" / "jupyter"]
    data_folders += [Path(entry) for entry in jupyter_path if entry]
    for folder in data_folders:
        extension = folder / "labextensions" / "anywidget"
        if extension.is_dir():
            return str(extension)
    return None


def chinese_font() -> str | None:
    """Return a font with Chinese characters, found by fontconfig or, without it, in matplotlib's
    list.
    """
    if shutil.which("fc-list") is None:
        return _font_of_matplotlib() if version_of("matplotlib") else None
    families = subprocess.run(
        ["fc-list", ":lang=zh-cn", "family"],
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        check=False,
    ).stdout
    # Each line has the names of one family, separated by commas.
    return next((line.split(",")[0] for line in sorted(families.splitlines())), None)


def _font_of_matplotlib() -> str | None:
    from k8sedu.stage.rendering.fonts import installed_cjk_font

    return installed_cjk_font()
