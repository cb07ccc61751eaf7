"""What `make` calls to fill its environment: the versions that are locked for a purpose, and k8sedu
as it lies in this checkout.

    python requirements/install.py lab|docs|test [--newest]
    python requirements/install.py mutants|quick

With `--newest` they are the newest that pyproject.toml admits and the package index has. Where pip
fails, one sentence says why, and all that pip said is kept in a file.
"""

import os
import platform
import re
import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

HERE = Path(__file__).parent
EXTRAS = {"lab": "lab,slides,serve,homework", "docs": "docs", "test": "lab,slides,serve,docs,test"}
LOG = Path(sys.prefix) / "install.log"
PIP_OPTIONS = (
    "--disable-pip-version-check",
    "--no-input",
    "--no-compile",  # Python compiles what it loads
    "--upgrade-strategy=eager",  # applies only with --upgrade; uv always does this
)

MACHINE = f"Python {platform.python_version()} on {platform.system()} {platform.machine()}"
OPTION = "VERSIONS=newest" if "MAKELEVEL" in os.environ else "--newest"  # make sets this variable
NEWEST = f"add {OPTION} to your command, to install the newest versions."
REASONS = {
    r"(?s)Retrying \(Retry.*from versions: none": (
        "the package index does not answer. Is there a network?"
    ),
    r"No matching distribution found for ([\w.=-]+)": (
        f"the package index has no \\1 for {MACHINE}. If it is an old copy, {NEWEST}"
    ),
    r"(?s)No solution found.*?(?:no\s+version\s+of\s+|Because\s+(?=\S+\s+was\s+not))([\w.=-]+)": (
        f"the package index has no \\1 for {MACHINE}. If it is an old copy, {NEWEST}"
    ),
    r"Hash mismatch for `(\S+)`": (
        r"the package index has another file as \1 than the one that was locked."
    ),
    r"DO NOT MATCH THE HASHES[^\n]*\s+(\S+) from": (
        r"the package index has another file as \1 than the one that was locked."
    ),
    r"Failed (?:to build|building wheel for)\W+([\w.-]+)": (
        f"there is no \\1 ready for {MACHINE}, and it could not be built. Else {NEWEST}"
    ),
    r"(?:ERROR|error): ([^\n]*)": r"\1",
}
"""What pip or uv says, and what we make of it; the first that fits is told."""


def main(purpose: str, *, newest: bool = False) -> None:
    """Install for a purpose, or end with a sentence."""
    if sys.version_info < (3, 14):  # noqa: UP036 (the environment may be older than the checkout)
        sys.exit(
            f"k8sedu needs Python 3.14 or newer, but {sys.prefix} has {platform.python_version()};"
            " delete that folder, and try again."
        )
    if newest:
        pip("--upgrade", f"--editable=.[{EXTRAS[purpose]}]")
    else:
        pip("--no-deps", "--require-hashes", f"--requirement={HERE.name}/{purpose}.txt")
        pip("--no-deps", "--no-build-isolation", "--editable=.")


def installer() -> list[str]:
    """Return the command that installs packages. An environment that uv has made has no pip."""
    if find_spec("pip") is None:
        if uv := shutil.which("uv"):
            return [uv, "pip", "install", f"--python={sys.executable}"]
        call = [sys.executable, "-m", "ensurepip"]
        if subprocess.run(call, capture_output=True, check=False).returncode:
            sys.exit(
                f"The packages could not be installed: {sys.prefix} has no pip, and uv was not"
                " found. Put uv on the PATH, or call `make clean` and try again."
            )
    return [sys.executable, "-m", "pip", "install", *PIP_OPTIONS]


def pip(*arguments: str) -> None:
    """Call pip or `uv pip`, and keep what it says."""
    call = [*installer(), *arguments]
    with LOG.open("w", encoding="utf-8") as log:
        done = subprocess.run(
            call, cwd=HERE.parent, stdout=log, stderr=subprocess.STDOUT, check=False
        )
    if done.returncode:
        said = LOG.read_text(encoding="utf-8", errors="replace")
        sys.exit(
            f"The packages could not be installed: {reason(said)} All that pip said is in {LOG}"
        )


def reason(said: str) -> str:
    """Why pip failed."""
    found = ((re.search(pattern, said), sentence) for pattern, sentence in REASONS.items())
    return next(
        (match.expand(sentence) for match, sentence in found if match), "pip does not say why."
    )


if __name__ == "__main__":
    main(sys.argv[1], newest="--newest" in sys.argv[2:])
