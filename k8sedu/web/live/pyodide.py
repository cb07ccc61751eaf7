"""Provide Python for browsers: Pyodide from npm and NumPy from PyPI, or both from a folder.

npm and pip download them from the configured registries and cache them. The files must have the
checksums below, so a site is the same on every machine that builds it. Nothing is installed, and no
scripts from packages run.

Source: https://www.npmjs.com/package/pyodide, the files that `loadPyodide` loads; PEP 783 for
wheels that run in it.
Left out: other packages of Pyodide's own distribution.
"""

import base64
import hashlib
import io
import os
import shutil
import subprocess
import tarfile
import tempfile
import zipfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from k8sedu.errors import K8sEduError
from k8sedu.web.live.pip_command import index_variables, pip_command

VERSION = "314.0.8"
SHA512 = "74Wq1kXOC+CCEzAfxuRAO701nAcCMLjf8NrwvWpu8S41dVMXwXmLQ05dYB+F4e46AdnGo0oq7YHSVUpHsoarLQ=="
"""Checksum of the package's archive, as published by the registry."""
NUMPY = "2.6.0"
"""The first release with a wheel for this Pyodide."""
PLATFORM = "pyemscripten_2026_0_wasm32"
NUMPY_SHA512 = (
    "68ITROwuZ23oxw2NxQ14oA1FeC3JhFgJfdnUepLqeoRvghye2LdHGN9GmLp9Y+seaonlbI8rUK0J0DQehy+2Jw=="
)
FILES = (
    "pyodide.mjs",
    "pyodide.asm.mjs",
    "pyodide-lock.json",
    "pyodide.asm.wasm",
    "python_stdlib.zip",
)
"""The files of Pyodide, in the order in which it needs them."""
TIMEOUT_S = 600
OR_FOLDER = "or pass a folder with Pyodide as --pyodide"


class PyodideError(K8sEduError, RuntimeError):
    """Raised if Pyodide is not available."""


def pyodide(folder: Path | None = None) -> dict[str, bytes]:
    """Return the files of Pyodide by name, and NumPy as `numpy.whl`: from a folder, or from npm and
    PyPI.

    Raises:
        PyodideError: npm or pip cannot download the package, or a file is missing or damaged.
    """
    if folder is None:
        return from_archive(_download_pyodide()) | {"numpy.whl": _download_numpy()}
    files = {name: folder / name for name in FILES}
    # If there is no wheel, the error below names the pattern.
    files["numpy.whl"] = next(folder.glob("numpy-*wasm32.whl"), folder / "numpy-*wasm32.whl")
    missing = [path.name for path in files.values() if not path.is_file()]
    if missing:
        raise PyodideError(
            f"{folder} has no {missing[0]}, expected Pyodide with NumPy:"
            f" {', '.join(path.name for path in files.values())}"
        )
    damaged = [
        path
        for path in files.values()
        if path.suffix in {".zip", ".whl"} and not zipfile.is_zipfile(path)
    ]
    if damaged:
        raise PyodideError(f"{damaged[0]} is damaged, expected the archive as it was published")
    return {name: path.read_bytes() for name, path in files.items()}


def from_archive(archive: bytes, *, sha512: str = SHA512) -> dict[str, bytes]:
    """Return the files of Pyodide from npm's archive after checking it."""
    verified = verify_checksum(archive, sha512, f"pyodide {VERSION} from npm")
    with tarfile.open(fileobj=io.BytesIO(verified)) as members:
        return {
            name: file.read() for name in FILES if (file := members.extractfile(f"package/{name}"))
        }


def verify_checksum(data: bytes, sha512: str, name: str) -> bytes:
    """Return the data if its checksum is correct.

    >>> verify_checksum(b"something else", SHA512, "pyodide")
    Traceback (most recent call last):
        ...
    k8sedu.web.live.pyodide.PyodideError: pyodide has the SHA-512 KeHIFOvV…, expected 74Wq1kXO…
    """
    digest = base64.b64encode(hashlib.sha512(data).digest()).decode()
    if digest != sha512:
        raise PyodideError(f"{name} has the SHA-512 {digest[:8]}…, expected {sha512[:8]}…")
    return data


def _download_pyodide() -> bytes:
    npm = shutil.which("npm")
    if npm is None:
        raise PyodideError(
            "a live page needs Pyodide, and npm is not installed to download it: install Node.js,"
            f" {OR_FOLDER}"
        )
    options = (
        "--loglevel=error",
        "--prefer-offline",
        "--fetch-retries=1",
        "--fetch-retry-mintimeout=1000",
    )  # without a network, fail quickly
    return _download_file(
        (npm, "pack", f"pyodide@{VERSION}", *options, "--pack-destination"), f"pyodide {VERSION}"
    )


def _download_numpy() -> bytes:
    pip = pip_command()
    if not pip:
        raise PyodideError(
            "a live page needs NumPy, and neither pip nor uv is installed to download it: install"
            f" one of them, {OR_FOLDER}"
        )
    options = ("download", "--quiet", "--retries=1", "--disable-pip-version-check", "--no-input")
    wheel = (
        "--no-deps",
        "--only-binary=:all:",
        f"--platform={PLATFORM}",
        "--python-version=3.14",
        f"numpy=={NUMPY}",
        "--dest",
    )
    data = _download_file((*pip, *options, *wheel), f"numpy {NUMPY}", index_variables())
    return verify_checksum(data, NUMPY_SHA512, f"numpy {NUMPY} from PyPI")


def _download_file(
    command: Sequence[str], name: str, variables: Mapping[str, str] | None = None
) -> bytes:
    """Run a program that downloads one file to the folder in its last argument, and return the
    content of the file.
    """
    with tempfile.TemporaryDirectory() as folder:
        try:
            process = subprocess.run(
                [*command, folder],
                cwd=folder,
                env={**os.environ, **(variables or {})},
                capture_output=True,
                encoding="utf-8",
                errors="replace",
                check=False,
                timeout=TIMEOUT_S,
            )
        except subprocess.TimeoutExpired:
            raise PyodideError(
                f"{name} was not downloaded within {TIMEOUT_S // 60} minutes: try again,"
                f" {OR_FOLDER}"
            ) from None
        files = list(Path(folder).iterdir())
        if process.returncode or not files:
            reason = (process.stderr.strip().splitlines() or ["no reason was given"])[0]
            raise PyodideError(
                f"{name} cannot be downloaded ({reason}): check the settings of npm and of pip or uv,"
                f" {OR_FOLDER}"
            )
        return files[0].read_bytes()
