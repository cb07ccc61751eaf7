"""Install k8sedu into .venv, and open the course: `make lab` for a machine without make.

    python start.py [--newest] [OPTIONS OF k8sedu lab]

Later calls start at once, until pyproject.toml or the locked versions change.
"""

import os
import subprocess
import sys
from pathlib import Path

CHECKOUT = Path(__file__).absolute().parent
VENV = CHECKOUT / ".venv"
PYTHON = VENV / ("Scripts/python.exe" if os.name == "nt" else "bin/python")
STAMP = VENV / ".lab"
"""Says, as for make, that the environment holds what is locked."""
LOCKED = (CHECKOUT / "pyproject.toml", CHECKOUT / "requirements" / "lab.txt")
NEWEST = "--newest"
"""Installs the newest versions, for a package index that lacks a locked one."""


def is_installed() -> bool:
    """Return whether the environment is newer than the files that describe it."""
    if not (PYTHON.exists() and STAMP.exists()):
        return False
    return all(file.stat().st_mtime <= STAMP.stat().st_mtime for file in LOCKED)


def install() -> None:
    """Create the environment if it is missing, and install the locked versions."""
    sys.stderr.write("Installing k8sedu into .venv; the first time takes a minute or two.\n")
    if not PYTHON.exists():
        subprocess.check_call([sys.executable, "-m", "venv", VENV])
    options = [NEWEST] if NEWEST in sys.argv else []
    subprocess.check_call([PYTHON, CHECKOUT / "requirements" / "install.py", "lab", *options])
    STAMP.touch()


def open_course() -> int:
    """Run `k8sedu lab`, and return its exit code."""
    options = [option for option in sys.argv[1:] if option != NEWEST]
    with subprocess.Popen([PYTHON, "-P", "-m", "k8sedu", "lab", *options]) as lab:
        try:
            return lab.wait()
        except KeyboardInterrupt:  # it has received Ctrl-C, too, and is stopping the kernels
            return lab.wait()


if __name__ == "__main__":
    if sys.version_info < (3, 14):  # noqa: UP036 (any Python may run this file)
        sys.exit(f"k8sedu needs Python 3.14 or newer, but this is {sys.version.split()[0]}.")
    try:
        if not is_installed():
            install()
    except subprocess.CalledProcessError as error:  # the step has said why
        sys.exit(error.returncode)
    sys.exit(open_course())
