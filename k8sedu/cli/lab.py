"""`k8sedu lab`: open the lessons in JupyterLab.

The lessons are copied to `k8sedu-notebooks` in the current folder, also in a checkout. Files that a
student has changed there are never overwritten; an outdated lesson gets the current one beside it.
"""

import importlib.util
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import quote, urljoin

import click

from k8sedu.errors import K8sEduError
from k8sedu.host.installing import install_hint_for_extra
from k8sedu.host.operating_system import MAX_WAIT_S, end_process, is_root, stop_handler, wait_for

if TYPE_CHECKING:
    from k8sedu.course.reader.launch import KnownCellsByPath

MAP = "00_map.ipynb"
GRACE_S = 10
"""Time that JupyterLab has to stop its kernels before it is killed."""


class LabError(K8sEduError):
    """Raised if JupyterLab cannot be opened."""


@click.command()
@click.argument("sources", nargs=-1, type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--no-browser", is_flag=True, help="Only print the address; do not open a browser.")
@click.option(
    "--port",
    type=click.IntRange(1, 65_535),
    help="Port to listen on; by default, Jupyter picks a free one.",
)
@click.option(
    "--dry-run",
    is_flag=True,
    help="Prepare the lessons and print their folder, but do not start JupyterLab.",
)
def command(sources: tuple[Path, ...], no_browser: bool, port: int | None, dry_run: bool) -> None:
    """Open the course in JupyterLab.

    SOURCES are your own lessons, built with `k8sedu lesson`. Their code runs as soon as they are
    opened, so name only files that you trust.

    In a terminal on JupyterHub, the command only prepares the lessons and prints their link.
    """
    from k8sedu.course.reader import copies, launch, working_copies

    is_on_hub = bool(os.environ.get("JUPYTERHUB_SERVICE_PREFIX"))
    root = _hub_root() if is_on_hub else None
    course_copy = copies.install_lessons(Path.cwd())
    added_lessons: KnownCellsByPath = {}
    edited_files = course_copy.kept
    if sources:
        from k8sedu.publishing import own_lessons

        added_lessons, edited_lessons = own_lessons.add(sources, course_copy.folder)
        edited_files += edited_lessons
    map_copy = working_copies.list_redirects(course_copy.folder).get(MAP, MAP)
    first_notebook = next(iter(added_lessons), map_copy)
    click.echo(f"Lessons: {course_copy.folder}")
    outdated = copies.list_outdated(course_copy.folder)
    for name, working_copy in outdated.items():
        click.echo(
            f"kept, but it does not work with this release: {name}; continue in {working_copy}"
        )
    edited_files = tuple(name for name in edited_files if name not in outdated)
    for name in edited_files:
        click.echo(f"not updated, because you changed it: {name}")
    if edited_files and {*added_lessons, *launch.known_lessons(copies.home())}.intersection(
        edited_files
    ):
        click.echo("To get the latest text of a lesson, rename your copy and run this again.")
    if root is not None:
        click.echo(_hub_link((course_copy.folder / first_notebook).relative_to(root)))
        if sources:
            click.echo("On a hub, start your own lessons with Run > Run All Cells.")
    elif not dry_run:
        command_line = jupyter_command(
            course_copy.folder, browser=not no_browser, port=port, first=first_notebook
        )
        sys.exit(open_jupyter(command_line, added_lessons, course_copy.folder))


def _hub_root() -> Path:
    """Return the top folder that the user's server on JupyterHub shows.

    Raises:
        LabError: the current folder is not inside it.
    """
    # Jupyter sets the first variable in its terminals, and the hub may set the second one.
    configured_root = (
        os.environ.get("JUPYTER_SERVER_ROOT") or os.environ.get("JUPYTERHUB_ROOT_DIR") or "~"
    )
    root = Path(configured_root).expanduser().resolve()
    if not Path.cwd().is_relative_to(root):
        raise LabError(f"this hub shows only the files in {root}; run k8sedu lab there")
    return root


def _hub_link(notebook: Path) -> str:
    """Return the sentence with the address of a notebook on the user's server."""
    path = f"{os.environ['JUPYTERHUB_SERVICE_PREFIX']}lab/tree/{quote(notebook.as_posix())}"
    # A hub knows its own address only if the administrator has configured it.
    host = os.environ.get("JUPYTERHUB_PUBLIC_URL") or os.environ.get("JUPYTERHUB_HOST")
    if host:
        return f"Open {urljoin(host, path)}"
    return f"Open {notebook} in the file browser, or this path on your hub: {path}"


def open_jupyter(
    call: list[str], known: KnownCellsByPath | None = None, course: Path | None = None
) -> int:
    """Run JupyterLab until it exits and return its exit code. Its kernels ignore a student's file
    that has the same name as a library, such as `six.py`.

    Args:
        call: the command line.
        known: the user's own lessons, which run by themselves like those of the course.
        course: the student's folder, in which outdated lessons lead to the current ones.
    """
    from k8sedu.course.reader import launch
    from k8sedu.host.browser_files import SNAPS
    from k8sedu.markup.browser import create_browser_folder
    from k8sedu.web.pages import kernelspec

    has_snaps = SNAPS.is_dir()
    with (
        create_browser_folder()
        if has_snaps
        else tempfile.TemporaryDirectory(prefix="k8sedu-") as folder
    ):
        kernelspec.write(Path(folder))
        launch.write(Path(folder), known or {}, course)
        variables = {
            name: os.pathsep.join(filter(None, [str(folder), os.environ.get(name)]))
            for name in ("JUPYTER_PATH", "JUPYTER_CONFIG_PATH")
        }
        if has_snaps:
            # Jupyter passes its address to the browser in a file. By default, that file is in a
            # hidden folder, which a browser from a snap cannot read.
            variables["JUPYTER_RUNTIME_DIR"] = str(folder)
        return _run_until_stopped(call, os.environ | variables)


def _run_until_stopped(command_line: list[str], environment: dict[str, str]) -> int:
    """Run a program until it exits or this command is stopped. Return its exit code."""
    signals: list[int] = []
    with (
        stop_handler(lambda number, _: signals.append(number)),
        subprocess.Popen(command_line, env=environment) as process,
    ):
        while not signals:
            if (code := wait_for(process, MAX_WAIT_S)) is not None:
                return code
        end_process(process, GRACE_S)
    return 128 + signals[0]  # as shells report a signal


def jupyter_command(
    folder: Path, *, browser: bool, port: int | None, first: str = MAP
) -> list[str]:
    """Return the command line that starts JupyterLab and opens a notebook, by default the map.

    Raises:
        LabError: JupyterLab is not installed.
    """
    if importlib.util.find_spec("jupyterlab") is None:
        raise LabError(
            f"JupyterLab is not installed; install it with: {install_hint_for_extra('lab')}"
        )
    # -P: a file random.py in the current folder does not replace Python's random.
    command_line = [
        sys.executable,
        "-P",
        "-m",
        "jupyterlab",
        f"--ServerApp.root_dir={folder}",
        f"--LabApp.default_url=/lab/tree/{quote(first)}",
    ]
    if not browser:
        command_line.append("--no-browser")
    if port is not None:
        command_line.append(f"--port={port}")
    # In a container the only user is often root, and Jupyter would refuse to start. It is safe:
    # Jupyter listens only on this machine and asks for a token.
    return [*command_line, "--allow-root"] if is_root() else command_line
