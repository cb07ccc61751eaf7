"""Pack everything that Python in a page needs into scripts, because a page that is opened from a
USB stick can load only scripts.

`python.js` contains Pyodide, this package without its lessons, and what labs and tasks
use. Borg and Kubernetes need NumPy, PyYAML and wcwidth, which are in a second file,
`python-kube.js`, so that a page about Raft does not have to wait for them.

Left out: matplotlib and pandas. Charts in a page cannot be redrawn.
"""

import base64
import gzip
import io
import json
import re
import sys
import zipfile
from collections.abc import Iterator, Mapping
from functools import cache
from importlib.resources import files
from importlib.util import find_spec
from pathlib import Path

from k8sedu.host.files import write_whole
from k8sedu.loading.library import LIBRARY, TEACHING_TOOLS
from k8sedu.stage.browser.source import WIDGET_PARTS, strip_script_comments
from k8sedu.web.live.bytecode import (
    compile_modules,
    pack_archive,
    strip_comments,
    strip_source_notes,
    substitute_bytecode,
    unpack_archive,
)
from k8sedu.web.live.pyodide import FILES, pyodide

NAME = "python.js"
KUBE = "python-kube.js"
ONLY_KUBE = re.compile(r"(numpy|wcwidth|yaml|k8sedu/borg|k8sedu/cli|k8sedu/kube)/")
"""Matches the files that belong in the second script, `python-kube.js`."""
USES_KUBE = re.compile(
    r"\b(kube|borg|managers|packing|np)\.\w"
    r"|\bk8sedu(\.| import [\w, ]*)(kube|borg|scheduler|service)\b"
)
"""Matches what requires the second script, such as `kube.lab` or `from k8sedu import borg`."""
PACKAGES = ("simpy", "traitlets", "wcwidth", "yaml")
EXTRA_FILES = (
    "markup/__init__.py",
    "markup/needed.py",
    "web/__init__.py",
    *(f"web/live/{name}.py" for name in ("__init__", "laboratories", "cells", "limits", "compile")),
)
"""The files that a page needs in addition to the `LIBRARY`."""
WIDGET_SCRIPTS = {"stage/js/types.d.ts", *(f"stage/js/{name}.js" for name in WIDGET_PARTS)}
"""Python in a page sends no script to a widget, so it needs none of these."""
FOR_TASKS = re.compile(
    r"mistune/.*\.py|k8sedu/web/live/tasks\.py|k8sedu/course/(steps|sketch)/\w+\.(py|js|css)"
    r"|k8sedu/course/(__init__|lessons|lesson_list|lock_puzzle|managers|editions)\.py"
    r"|k8sedu/course/reader/(__init__|copies|digests|working_copies)\.py"
    r"|k8sedu/course/lesson_list\.txt"
    r"|k8sedu/markup/(bundles|formulas|notebook|notices)\.py"
    r"|k8sedu/cli/kube/route/(input_files|request)\.py"  # without their packages, which need click
)
"""Matches the files that check a lesson's tasks. They contain no solutions."""
CHART_IMPORT = re.compile(rb"^(?:from|import) (matplotlib|pandas|networkx)\b", re.MULTILINE)
UNUSED = re.compile(r"/tests/|^numpy/(distutils|f2py|fft|polynomial|random|testing)/")
"""Parts of NumPy that are left out, because NumPy loads them only on first use. `np.percentile`,
which explains a shop's latency, needs `numpy.ma`.
"""


def write_python(
    folder: Path, pyodide_folder: Path | None = None, *, compiling: bool = True, page: str = ""
) -> Path:
    """Write `python.js` and `python-kube.js` to a folder, with Pyodide from npm or from a local
    folder.

    Args:
        folder: the target folder.
        pyodide_folder: a folder with Pyodide and NumPy.
        compiling: include bytecode. This slows down the build, but every page starts faster.
        page: write only the scripts that this page loads, and replace existing ones, because both
            files must be from the same release.

    Raises:
        PyodideError: Pyodide is not available.
    """
    folder.mkdir(parents=True, exist_ok=True)
    for name, script in scripts(pyodide_folder, compiling=compiling).items():
        if not page or name in list_loaded_scripts(page) or (folder / name).exists():
            write_whole(folder / name, script)
    return folder / NAME


def list_required_scripts(page: str, python: str) -> list[str]:
    """Return the scripts that a page needs, relative to the page.

    >>> (
    ...     list_required_scripts("raft.lab()", "../python.js"),
    ...     list_required_scripts("kube.lab()", "../python.js"),
    ... )
    (['../python.js'], ['../python.js', '../python-kube.js'])
    """
    return [python, python.replace(NAME, KUBE)] if USES_KUBE.search(page) else [python]


def list_loaded_scripts(page: str) -> list[str]:
    """Return the scripts that a finished page loads.

    >>> list_loaded_scripts(
    ...     '<script id="k8sedu-player" type="module" data-python="python.js python-kube.js">'
    ... )
    ['python.js', 'python-kube.js']
    """
    return " ".join(re.findall(r'<script [^>]*data-python="([^"]*)"', page)).split()


@cache
def scripts(pyodide_folder: Path | None = None, *, compiling: bool = True) -> dict[str, str]:
    """Return the scripts with Python for a page, by name."""
    runtime = pyodide(pyodide_folder)
    package_sources = {name: shrink_chart_module(name, data) for name, data in sources()}
    modules = package_sources | task_sources() | numpy_of(runtime["numpy.whl"])
    stdlib = unpack_archive(runtime["python_stdlib.zip"])
    stdlib = stdlib | _read_top_level_module("sitecustomize.py")
    runtime |= {"python_stdlib.zip": pack_archive(stdlib)}
    bytecode = compile_modules(runtime, modules) if compiling else {}
    stdlib_archive = pack_archive(strip_comments(substitute_bytecode(stdlib, bytecode)))
    # A page cannot load other files, so the lock file must not list any packages.
    lock = json.dumps(json.loads(runtime["pyodide-lock.json"]) | {"packages": {}}).encode()
    common_modules = {}
    kube_modules = {}
    for name, data in substitute_bytecode(modules, bytecode).items():
        if ONLY_KUBE.match(name):
            kube_modules[name] = data
        elif name.startswith("k8sedu/stage/js/") and name.endswith(".js"):
            # A page that a reader saves would get these without their comments anyway.
            common_modules[name] = strip_script_comments(data.decode()).encode() + b"\n"
        else:
            common_modules[name] = strip_source_notes(name, data)
    runtime_files = {name: runtime[name] for name in FILES} | {
        "pyodide-lock.json": lock,
        "python_stdlib.zip": stdlib_archive,
    }
    licenses = _quote_for_javascript(collect_licenses(runtime["numpy.whl"]))
    main_files = runtime_files | {"k8sedu.zip": pack_archive(common_modules)}
    # Every live page waits for the first script, so it is worth the slowest compression.
    main_script = _pack_into_script(main_files, level=9)
    return {
        NAME: f"window.k8seduLicences = {licenses};\n{main_script}",
        KUBE: _pack_into_script({"kube.zip": pack_archive(kube_modules)}, level=7),
    }


def shrink_chart_module(name: str, data: bytes) -> bytes:
    r"""Return only the failing import of a module that cannot load in a page.

    >>> shrink_chart_module("k8sedu/a.py", b"import re\nfrom matplotlib.axes import Axes\nA = 1\n")
    b'import matplotlib\n'
    """
    missing = CHART_IMPORT.search(data) if name.endswith(".py") else None
    return b"import %s\n" % missing[1] if missing else data


def _pack_into_script(parts: Mapping[str, bytes], level: int) -> str:
    """Return a script that adds files to `window.k8seduPython`, compressed and in base64."""
    packed = {
        name: base64.b64encode(gzip.compress(data, level, mtime=0)).decode()
        for name, data in parts.items()
    }
    return f"Object.assign((window.k8seduPython ??= {{}}), {json.dumps(packed)});\n"


def collect_licenses(wheel: bytes) -> str:
    """Return the licenses of the included packages; NumPy's own wheel contains its licenses."""
    with zipfile.ZipFile(io.BytesIO(wheel)) as wheel_file:
        names = [name for name in wheel_file.namelist() if ".dist-info/licenses/" in name]
        texts = [
            f"NumPy: {name.partition('/licenses/')[2]}\n\n{wheel_file.read(name).decode()}"
            for name in names
        ]
    return "\n\n".join(
        [(files("k8sedu.web.live") / "licences.txt").read_text(encoding="utf-8"), *texts]
    )


def _quote_for_javascript(text: str) -> str:
    """Return a text as a JavaScript string that is safe inside a page."""
    return json.dumps(text).replace("</", "<\\/")


def sources(packages: tuple[str, ...] = PACKAGES) -> Iterator[tuple[str, bytes]]:
    """Return the files that Python in the page can import, by path."""
    yield from _read_top_level_module("anywidget.py").items()
    for package in ("k8sedu", *packages):
        folder = _locate_package(package)
        for path in sorted(folder.rglob("*")):
            name = path.relative_to(folder).as_posix()
            if (
                path.is_file()
                and path.suffix not in {".pyc", ".so", ".pyd"}
                and _is_bundled(package, name)
            ):
                yield f"{package}/{name}", path.read_bytes()


def task_sources() -> dict[str, bytes]:
    """Return the files `FOR_TASKS` and a small `chardet`, by path. A sandbox has only the other
    `sources`, and the real chardet.
    """
    paths = {
        path.relative_to(folder.parent).as_posix(): path
        for folder in map(_locate_package, ("k8sedu", "mistune"))
        for path in sorted(folder.rglob("*"))
    }
    tasks = {name: path.read_bytes() for name, path in paths.items() if FOR_TASKS.fullmatch(name)}
    return tasks | _read_top_level_module("chardet.py")


def has_module(name: str) -> bool:
    """Return whether Python in a page can import a module, or a name from one.

    >>> [has_module(name) for name in ("re", "pandas", "k8sedu.raft", "k8sedu.course.failover")]
    [True, False, True, False]
    """
    package, *submodules = name.split(".")
    if package != "k8sedu":
        return package in {*sys.stdlib_module_names, *PACKAGES, "numpy"}
    if not submodules or submodules[0] not in TEACHING_TOOLS:
        return True
    path = name.replace(".", "/")
    # The name may be a module, a package, or something inside a module.
    candidates = (f"{path}.py", f"{path}/__init__.py", f"{path.rpartition('/')[0]}.py")
    return any(map(FOR_TASKS.fullmatch, candidates))


def numpy_of(wheel: bytes) -> dict[str, bytes]:
    """Return the part of NumPy that the models use, the arrays, from NumPy's wheel."""
    with zipfile.ZipFile(io.BytesIO(wheel)) as wheel_file:
        names = (
            name
            for name in wheel_file.namelist()
            if name.endswith((".py", ".so")) and not UNUSED.search(name)
        )
        return {name: wheel_file.read(name) for name in names}


def _read_top_level_module(name: str) -> dict[str, bytes]:
    """Return a file of this folder that a page imports as a top-level module, by name."""
    return {name: (files("k8sedu.web.live") / name).read_bytes()}


def _locate_package(package: str) -> Path:
    spec = find_spec(package)
    assert spec is not None, f"{package} is installed with k8sedu"
    assert spec.origin is not None, f"{package} is a package with an __init__"
    return Path(spec.origin).parent


def _is_bundled(package: str, name: str) -> bool:
    if "tests/" in name or (package == "traitlets" and name.startswith("config/")):
        return False
    if package == "k8sedu" and name in WIDGET_SCRIPTS:
        return False
    return package != "k8sedu" or name in EXTRA_FILES or name.partition("/")[0] in LIBRARY
