"""`make lock`: choose once which versions everybody gets, and write them down with their hashes.

uv resolves all extras of pyproject.toml together, for every Python and system at once. What it
writes has names, versions and hashes and no address, so it serves with any mirror. Versions that
are locked already stay, unless `make lock LOCK_FLAGS=--upgrade` asks for newer ones.

- `all.txt`: every extra
- `lab.txt`, `docs.txt`, `test.txt`: what `make lab`, `make docs` and `make test` install of it
- `mutants.txt`, `quick.txt`: what `make mutants` and `make quick` add
- `overrides.in` is written by hand, and lifts version limits in those two files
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

LEFT_OUT = "rfc3987-syntax"
"""jsonschema works without it. With it, each process that reads a notebook compiles a grammar for
two seconds, and so does JupyterLab.
"""

INTEL_MAC = "sys_platform == 'darwin' and platform_machine == 'x86_64'"
ELSEWHERE = "sys_platform != 'darwin' or platform_machine != 'x86_64'"
WITH_WHEELS = [
    f"argon2-cffi-bindings<26; {INTEL_MAC}",
    f"argon2-cffi-bindings>=26; {ELSEWHERE}",
    f"cryptography>=49; {ELSEWHERE}",
    "google-re2<1.1.20261208; sys_platform == 'darwin' and python_version < '3.15'",
    "google-re2>=1.1.20261208; sys_platform != 'darwin' or python_version >= '3.15'",
    f"nbconvert<7.18; {INTEL_MAC}",
    f"nbconvert>=7.18; {ELSEWHERE}",
]
"""Held back on the Macs that would have to compile later ones, or what these depend on. The other
machines are named, too, because uv prefers one version for all.
"""

STUDENTS_MACHINES = ("x86_64-pc-windows-msvc", "aarch64-apple-darwin", "x86_64-apple-darwin")
OLDEST_MACOS = "14.0"
NEWER_MACOS = {"3.15": "15.0"}
"""The Pythons for which google-re2 has no wheel on the oldest macOS."""


def main(flags: list[str]) -> None:
    """Write the files, and check that `make lab` needs no compiler."""
    project = tomllib.loads(PYPROJECT.read_text(encoding="utf-8"))
    builders = project["build-system"]["requires"]
    resolve("all.txt", [*builders, *WITH_WHEELS], "--all-extras", *flags)
    same = ("--constraints=requirements/all.txt", "--no-annotate", "--upgrade")
    for purpose, wanted in EXTRAS.items():
        options = [f"--extra={extra}" for extra in wanted.split(",")]
        resolve(f"{purpose}.txt", builders, *options, *same)
    for group, packages in project["dependency-groups"].items():
        resolve(f"{group}.txt", packages, "--overrides=requirements/overrides.in", *same)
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
        f"--no-emit-package={LEFT_OUT}",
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
