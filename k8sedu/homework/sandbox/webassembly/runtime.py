"""Build the files of the WebAssembly sandbox in the user's cache, on first use.

One folder has Pyodide and the packages; it needs the network once. The other has k8sedu without the
course, and the snapshot. Each folder's name is a digest of what it is made of, and it gets this
name only when it is complete. So graders can build at the same time, and an update gets new
folders. No student's code runs while anything here is written.
"""

import hashlib
import json
import os
import shutil
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cache
from importlib.util import find_spec
from pathlib import Path

from k8sedu.homework.sandbox.contents import INSIDE
from k8sedu.homework.sandbox.job import SandboxError
from k8sedu.homework.sandbox.webassembly import deno
from k8sedu.homework.sandbox.webassembly.deno import Runtime
from k8sedu.host.installing import install_hint_for_program
from k8sedu.host.operating_system import cache_folder, make_private_folder
from k8sedu.web.live import bundle, pyodide
from k8sedu.web.live.bytecode import pack_archive, unpack_archive

VARIABLE = "K8SEDU_PYODIDE"
"""Names a folder with Pyodide and NumPy, for a machine without npm or without a network."""
PACKAGES = (
    *("networkx", "tqdm", "typing_extensions", "IPython", "ipython_pygments_lexers", "decorator"),
    *("pygments", "prompt_toolkit", "stack_data", "executing", "asttokens", "pure_eval"),
    *("pexpect", "ptyprocess", "chardet"),
)
"""Packages in pure Python that are copied if they are installed: some that homework uses,
IPython with what it imports, and chardet, whose compiled parts are optional.
"""
SKIPPED_SUFFIXES = (".pyc", ".so", ".pyd", ".dll", ".dylib")
"""The files of a package that work only on this machine. Its data files are copied."""
HERE = Path(__file__).parent
KINDS = ("python", "models", "partial")
"""The first words of the folders in the cache."""
UNUSED_S = 7 * 24 * 3600
"""The folders of other versions of k8sedu are deleted if nobody has used them for this time."""


def runtime() -> Runtime:
    """Return the runtime, and build what is missing.

    Raises:
        SandboxError: Deno or Pyodide is not available, or the cache is not writable.
    """
    deno.find_deno()
    root = cache_folder(os.environ).absolute() / "k8sedu" / "webassembly"
    python, models = (root / name for name in _name_folders(os.environ.get(VARIABLE, "")))
    try:
        _build_once(python, lambda folder: _write_files(folder, _collect_python_files()))
        _build_once(models, lambda folder: _write_models(Runtime(python, folder)))
    except OSError as error:
        raise SandboxError(
            f"the WebAssembly sandbox cannot write to {root} ({error.strerror}); set XDG_CACHE_HOME"
            " to a folder with 200 MB of free space"
        ) from None
    return Runtime(python, models)


def compile_once(built: Runtime, module: str) -> None:
    """Store the bytecode of a module and of all that it imports, so that jobs start faster."""
    marker = built.models / f"compiled-{module}"
    if marker.exists():
        return
    bytecode = unpack_archive(
        deno.output_of(built, "compile_modules", json.dumps([module]).encode())
    )
    with suppress(OSError):  # without bytecode, jobs only start more slowly
        for name, data in bytecode.items():
            top, *parts = name.strip("/").split("/")
            if top == "lesson":
                path = built.models.joinpath("library", *parts)
            else:  # below /lib/python3.X
                path = built.python.joinpath("library", *parts[1:])
            path.parent.mkdir(exist_ok=True)
            partial = path.with_suffix(f".{os.urandom(8).hex()}")
            partial.write_bytes(data)
            partial.replace(path)
        marker.touch()


@cache
def _name_folders(source: str) -> tuple[str, str]:
    """Return the names of both folders."""
    # A container image may keep only whole seconds, and its cache must stay valid.
    stamps = (f"{path} {int(path.stat().st_mtime)}" for path in _locate_packages().values())
    inputs = (pyodide.SHA512, pyodide.NUMPY_SHA512, source, *stamps, *SKIPPED_SUFFIXES)
    python = _compute_digest(map(str.encode, inputs))
    parts = (
        part for name, data in _collect_model_files().items() for part in (name.encode(), data)
    )
    return f"python-{python}", f"models-{_compute_digest((python.encode(), *parts))}"


def _compute_digest(parts: Iterable[bytes]) -> str:
    return hashlib.sha256(b"\0".join(parts)).hexdigest()[:12]


def _build_once(folder: Path, fill: Callable[[Path], None]) -> None:
    """Create and fill a folder unless it exists, and delete those that have long been unused."""
    if folder.is_dir():
        with suppress(OSError):  # a finished cache may be read-only
            os.utime(folder)
        return
    make_private_folder(folder.parent)
    for cached_folder in (path for kind in KINDS for path in folder.parent.glob(f"{kind}-*")):
        with suppress(OSError):  # another grader may be deleting it
            if cached_folder.stat().st_mtime < time.time() - UNUSED_S:
                shutil.rmtree(cached_folder)
    partial = Path(tempfile.mkdtemp(prefix="partial-", dir=folder.parent))
    try:
        fill(partial)
        try:
            partial.rename(folder)
        except OSError:
            if not folder.is_dir():  # or another grader was faster
                raise
    finally:
        shutil.rmtree(partial, ignore_errors=True)


def _write_files(folder: Path, files: Mapping[str, bytes]) -> None:
    for name, data in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(data)


def _write_models(built: Runtime) -> None:
    _write_files(built.models, _collect_model_files())
    (built.models / "snapshot").write_bytes(deno.output_of(built, "snapshot"))


def _collect_python_files() -> dict[str, bytes]:
    """Return Pyodide and the packages. The standard library is unpacked, so that it can have
    bytecode.
    """
    files = _fetch_pyodide()
    packages = unpack_archive(files.pop("numpy.whl")) | dict(_read_package_files())
    library = unpack_archive(files["python_stdlib.zip"]) | {
        f"site-packages/{name}": data for name, data in packages.items() if "/tests/" not in name
    }
    library_files = {
        f"library/{name}": data for name, data in library.items() if not name.endswith("/")
    }
    return files | library_files | {"python_stdlib.zip": pack_archive({})}


def _fetch_pyodide() -> dict[str, bytes]:
    folder = os.environ.get(VARIABLE)
    alternative = f"or set {VARIABLE} to a folder with Pyodide"
    if not folder and shutil.which("npm") is None:
        raise SandboxError(
            f"the WebAssembly sandbox needs npm to download Pyodide once: {install_hint_for_program('npm')},"
            f" {alternative}"
        )
    try:
        return pyodide.pyodide(Path(folder) if folder else None)
    except pyodide.PyodideError as error:
        message = str(error).replace(pyodide.OR_FOLDER, alternative).replace("a live page", "it")
        raise SandboxError(f"the WebAssembly sandbox has no Python: {message}") from None


def _locate_packages() -> dict[str, Path]:
    """Return the main file of each package that is copied."""
    specs = filter(None, map(find_spec, (*bundle.PACKAGES, *PACKAGES)))
    return {spec.name: Path(spec.origin) for spec in specs if spec.origin}


def _read_package_files() -> Iterator[tuple[str, bytes]]:
    for main_file in _locate_packages().values():
        is_folder = main_file.name == "__init__.py"
        root = main_file.parent.parent if is_folder else main_file.parent
        for path in main_file.parent.rglob("*") if is_folder else [main_file]:
            if path.suffix not in SKIPPED_SUFFIXES and path.is_file():
                yield path.relative_to(root).as_posix(), path.read_bytes()


@cache
def _collect_model_files() -> dict[str, bytes]:
    """Return the scripts for Deno, and the same part of k8sedu as in the other sandboxes."""
    library = {
        name: data
        for name, data in bundle.sources(packages=())
        if name.removeprefix("k8sedu/") not in bundle.EXTRA_FILES
    }
    for path in sorted((HERE.parent / "inside").glob("*.py")):
        library[f"k8sedu/{INSIDE}/{path.name}"] = path.read_bytes()
    scripts = {path.name: path.read_bytes() for path in sorted(HERE.glob("*.mjs"))}
    return scripts | {f"library/{name}": data for name, data in library.items()}
