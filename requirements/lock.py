"""`make lock`: choose once which versions everybody gets, and write them down with their hashes.

uv resolves all extras of pyproject.toml together, for every Python and system at once. What it
writes has names, versions and hashes and no address, so it serves with any mirror. Versions that
are locked already stay, unless `make lock LOCK_FLAGS=--upgrade` asks for newer ones.

- `all.txt`: every extra
- `lab.txt`, `docs.txt`, `test.txt`: what `make lab`, `make docs` and `make test` install of it
- `mutants.txt`, `quick.txt`: what `make mutants` and `make quick` add
- `overrides.in` is written by hand, and lifts version limits in those two files
- `lowest.txt`: the oldest versions that pyproject.toml admits, for the test that they work; without
  nbgrader
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
from functools import cache
from importlib.util import find_spec
from itertools import product
from pathlib import Path

from install import EXTRAS, installer

PYPROJECT = Path(__file__).parent.parent / "pyproject.toml"
OLDEST = tomllib.loads(PYPROJECT.read_text(encoding="utf-8"))["project"][
    "requires-python"
].removeprefix(">=")

LINTERS = {"mypy", "pandas-stubs", "ruff", "types-networkx", "types-tqdm"}
"""They judge by the rules of their version, so an old one has nothing to say about this code."""

NEEDS_NEWER = "nbgrader"
"""An extra that needs a newer IPython than Google Colab has. Without it, `lowest.txt` has the
versions of IPython, ipywidgets and traitlets with which Colab's own kernel runs.
"""

HELD = ["jsonschema>=4.24,<4.25"]
"""Held back: later ones compile a grammar for two seconds in each process that reads a notebook,
and whenever JupyterLab starts.
"""

NOT_HELD = ["cryptography>=49; sys_platform != 'darwin' or platform_machine != 'x86_64'"]
"""uv prefers one version for all systems, which would be the last one for Intel Macs."""

WITH_WHEELS = [
    "argon2-cffi-bindings<26",
    "google-re2<1.1.20261208; sys_platform == 'darwin' and python_version < '3.15'",
    "google-re2>=1.1.20261208; sys_platform != 'darwin' or python_version >= '3.15'",
    "nbconvert<7.18",
]
"""Held back, because some Macs would have to compile later ones, or what these depend on."""

STUDENTS_MACHINES = ("x86_64-pc-windows-msvc", "aarch64-apple-darwin", "x86_64-apple-darwin")
OLDEST_MACOS = "14.0"
NEWER_MACOS = {"3.15": "15.0"}
"""The Pythons for which google-re2 has no wheel on the oldest macOS."""


def main(flags: list[str]) -> None:
    """Write the files, and check that `make lab` needs no compiler."""
    project = tomllib.loads(PYPROJECT.read_text(encoding="utf-8"))
    extras, builders = (
        project["project"]["optional-dependencies"],
        project["build-system"]["requires"],
    )
    resolve("all.txt", [*builders, *HELD, *NOT_HELD, *WITH_WHEELS], "--all-extras", *flags)
    same = ("--constraints=requirements/all.txt", "--no-annotate", "--upgrade")
    for purpose, wanted in EXTRAS.items():
        options = [f"--extra={extra}" for extra in wanted.split(",")]
        resolve(f"{purpose}.txt", builders, *options, *same)
    for group, packages in project["dependency-groups"].items():
        resolve(f"{group}.txt", packages, "--overrides=requirements/overrides.in", *same)
    tools = [line for line in extras.pop("test") if name_of(line) not in LINTERS]
    del extras[NEEDS_NEWER]
    declared = sum(extras.values(), project["project"]["dependencies"] + tools + builders)
    again = [
        f"--upgrade-package={name_of(line)}" for line in declared
    ]  # or what was the lowest before would stay
    used = [f"--extra={extra}" for extra in extras]
    resolve(
        "lowest.txt",
        tools + builders + HELD,
        *used,
        "--resolution=lowest-direct",
        "--no-annotate",
        *again,
        *flags,
    )
    classifiers = " ".join(project["project"]["classifiers"])
    for machine, python in product(STUDENTS_MACHINES, re.findall(r"3\.\d+", classifiers)):
        expect_wheels(PYPROJECT.parent / "requirements" / "lab.txt", machine, python)


def expect_wheels(lock: Path, machine: str, python: str) -> None:
    """End with a sentence if a version in a lock file has no wheel for a machine."""
    macos = NEWER_MACOS.get(python, OLDEST_MACOS)
    with tempfile.TemporaryDirectory() as empty:
        call = [*uv(), "pip", "install", "--quiet", "--dry-run", "--no-deps", f"--target={empty}"]
        call += [f"--python-platform={machine}", f"--python-version={python}"]
        done = subprocess.run(
            [*call, "--only-binary=:all:", f"--requirements={lock}"],
            env=os.environ | mirror() | {"MACOSX_DEPLOYMENT_TARGET": macos},
            capture_output=True,
            text=True,
            check=False,
        )
    if package := re.search(r"Wheels are required for `(.*?)`", done.stderr):
        sys.exit(
            f"{package[1]} has no wheel for Python {python} on {machine}; hold it back in"
            " WITH_WHEELS in requirements/lock.py."
        )
    if done.returncode:
        sys.exit(f"The wheels for {machine} could not be checked: {done.stderr.strip()}")


def name_of(requirement: str) -> str:
    """The package in a line such as "simpy>=4.1"."""
    return re.split(r"[^\w.-]", requirement)[0]


def resolve(name: str, more: list[str], *options: str) -> None:
    """Let uv write one of the files: for pyproject.toml, and for more packages, which it reads from
    its standard input.
    """
    call = [
        *uv(),
        "pip",
        "compile",
        "--quiet",
        "pyproject.toml",
        "-",
        f"--output-file=requirements/{name}",
    ]
    call += [
        "--universal",
        f"--python-version={OLDEST}",
        "--generate-hashes",
        "--custom-compile-command=make lock",
        *options,
    ]
    subprocess.run(
        call,
        input="\n".join(more),
        text=True,
        check=True,
        cwd=PYPROJECT.parent,
        env=os.environ | mirror(),
    )


@cache
def uv() -> tuple[str, ...]:
    """Return the command that runs uv. If this machine has none, install it with pip."""
    if find_spec("uv") is None:
        if program := shutil.which("uv"):
            return (program,)
        subprocess.run([*installer(), "--quiet", "uv"], check=True)
    return sys.executable, "-m", "uv"


@cache
def mirror() -> dict[str, str]:
    """The package index that pip is configured for, in uv's words; uv does not read pip's
    settings.
    """
    if find_spec("pip") is None:
        return {}
    words = {"global.index-url": "UV_DEFAULT_INDEX", "global.cert": "SSL_CERT_FILE"}
    told = subprocess.run(
        [sys.executable, "-m", "pip", "config", "list"], capture_output=True, text=True, check=True
    ).stdout
    settings = dict(line.partition("=")[::2] for line in told.splitlines())
    return {
        ours: settings[theirs].strip("'\"")
        for theirs, ours in words.items()
        if theirs in settings and ours not in os.environ
    }


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except subprocess.CalledProcessError as error:
        sys.exit(
            f"The versions could not be locked; {'uv' if 'compile' in error.cmd else 'pip'} says why"
            " above."
        )
