"""Find a pip that can download a file, even if this environment has none.

An environment that uv has made has no pip, and uv has no command that only downloads. So a pip from
elsewhere does the work, with the package indexes that are configured for uv. Nothing is installed
into the environment.

Source: docs.astral.sh/uv, "Package indexes"; pip.pypa.io, "Configuration".
Left out: passwords that uv takes from its keyring or from UV_INDEX_NAME_PASSWORD.
"""

import os
import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

from k8sedu.host.installing import installer

_VARIABLES = {
    "--index-url": "PIP_INDEX_URL",
    "--extra-index-url": "PIP_EXTRA_INDEX_URL",
    "--find-links": "PIP_FIND_LINKS",
}
"""An option that uv prints → the variable that gives pip the same option."""
TIMEOUT_S = 60


def pip_command() -> tuple[str, ...]:
    """Return the command that runs pip, or an empty tuple if there is neither pip nor uv."""
    if find_spec("pip") is not None:
        return sys.executable, "-m", "pip"
    spec = find_spec("ensurepip")
    folders = spec.submodule_search_locations if spec else None
    for folder in folders or ():
        for wheel in Path(folder).glob("_bundled/pip-*.whl"):
            return sys.executable, str(wheel / "pip")  # pip runs from within its archive
    if program := shutil.which("pip3") or shutil.which("pip"):
        return (program,)
    if uv := _find_uv():
        return uv, "tool", "run", "--quiet", "--python", sys.executable, "pip"
    return ()


def index_variables() -> dict[str, str]:
    """Return the environment variables that lead pip to the indexes of uv, if uv manages this
    environment. Unlike arguments, variables do not show a password to other users of the machine.
    """
    if installer() != "uv" and find_spec("pip") is not None:
        return {}
    addresses_by_variable: dict[str, list[str]] = {}
    for line in _read_uv_indexes():
        option, _, location = line.partition(" ")
        if option in _VARIABLES and location:
            address = location if "://" in location else Path(location).absolute().as_uri()
            addresses_by_variable.setdefault(_VARIABLES[option], []).append(address)
    return {name: " ".join(addresses) for name, addresses in addresses_by_variable.items()}


def _find_uv() -> str | None:
    return shutil.which(os.environ.get("UV", "uv"))  # `uv run` sets this variable


def _read_uv_indexes() -> list[str]:
    """Return the indexes of uv as options of a requirements file. uv combines them from its
    variables, uv.toml and pyproject.toml.
    """
    uv = _find_uv()
    configured = _run_uv_compile(uv) if uv else []
    if uv is None or not configured:
        index = os.environ.get("UV_DEFAULT_INDEX") or os.environ.get("UV_INDEX_URL") or ""
        return [f"--index-url {index}"]
    # uv prints its built-in index, too, which must not replace an index in pip's own settings.
    clean_environment = {
        name: value for name, value in os.environ.items() if not name.startswith("UV_")
    }
    built_in = _run_uv_compile(uv, "--no-config", environment=clean_environment)
    return [line for line in configured if line not in built_in]


def _run_uv_compile(uv: str, *options: str, environment: dict[str, str] | None = None) -> list[str]:
    """Let uv resolve an empty list of packages, and return the lines that it prints."""
    command = (uv, "pip", "compile", "--offline", "--emit-index-url", "--emit-find-links", *options)
    try:
        process = subprocess.run(
            [*command, "--python", sys.executable, "-"],
            input="",
            env=environment,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            check=True,
            timeout=TIMEOUT_S,
        )
    except OSError, subprocess.SubprocessError:
        return []
    return process.stdout.splitlines()
