"""What a student's code finds in a sandbox on Linux: Python, the installed packages, the system's
programs, the models, and a few environment variables.
"""

import os
import sys
import sysconfig
from pathlib import Path

import k8sedu
from k8sedu.homework.sandbox.inside import PYTHONS, SCRATCH
from k8sedu.loading.library import LIBRARY

PACKAGE = Path(k8sedu.__file__).parent
INSIDE = "homework/sandbox/inside"
"""The only folder of the grader that exists in a sandbox."""
HEAVY_PACKAGES = (
    "random",
    "collections",
    "itertools",
    "heapq",
    "bisect",
    "statistics",
    "dataclasses",
    "datetime",
    "fractions",
    "decimal",
    "string",
    "asyncio",
    "threading",
    "concurrent.futures",
    "multiprocessing",
    "numpy",
    "pandas",
    "matplotlib.pyplot",
    "seaborn",
    "google.colab",
    "networkx",
    "scipy",
    "simpy",
    "k8sedu.language",
    "k8sedu.kube",
    "k8sedu.raft.sim",
    "k8sedu.etcd.sim",
    "k8sedu.kube.controllers.custom.every_call",
)
"""Packages that take longer to import than homework takes to run. They are imported once for all
submissions that name the same ones.
"""

DEVICES = ("/dev/null", "/dev/zero", "/dev/random", "/dev/urandom")
SYSTEM = (
    *("/usr/lib", "/usr/lib64", "/lib", "/lib64", "/etc/ld.so.cache"),
    *("/usr/bin", "/bin", "/etc/alternatives", "/usr/share/zoneinfo"),
)
"""The libraries, and the programs for shell commands."""
CONDA_STORES = ("envs", "pkgs")
"""Folders of conda's base environment with other environments, which may contain the course."""
PACKAGE_FOLDERS = ("site-packages", "dist-packages")
"""The names of the folders where pip and Debian install packages, for all users, one user or one
environment.
"""
SETTINGS = {
    "HOME": SCRATCH,
    "USER": "student",
    "PATH": f"{PYTHONS}:/usr/bin:/bin",
    "MPLCONFIGDIR": SCRATCH,
    "MPLBACKEND": "agg",
    "OPENBLAS_NUM_THREADS": "1",
    "OMP_NUM_THREADS": "1",
    "MKL_NUM_THREADS": "1",
    "MALLOC_ARENA_MAX": "2",
    "JOBLIB_MULTIPROCESSING": "0",
    "PYTHONHASHSEED": "0",
    "LD_BIND_NOW": "1",
}
"""The environment variables. NumPy calculates in one thread, because the other processors grade
other notebooks. All threads share two pools of memory, because 64 MB for each would use up the
limit. Matplotlib writes to an allowed folder, sets have the same order in each run, and library
functions are resolved once, not in every child.
"""
INHERITED_VARIABLES = ("LD_LIBRARY_PATH",)
"""Environment variables that Python needs to start if it was built by hand, or loaded as a module
on a cluster.
"""


def readable_parts() -> list[str]:
    """Return the files and folders of `PACKAGE` that a student's code may read."""
    return [part for part in (*LIBRARY, "__pycache__", INSIDE) if (PACKAGE / part).exists()]


def environment() -> dict[str, str]:
    """Return the environment variables."""
    return SETTINGS | {name: os.environ[name] for name in INHERITED_VARIABLES if name in os.environ}


def build_sitecustomize() -> str:
    """Return the module `sitecustomize` for each Python that a job starts."""
    source = Path(__file__).with_name("inside") / "stand_ins.py"
    return source.read_text(encoding="utf-8") + "\ninstall()\n"


def prefix() -> str:
    """Return the folder of the interpreter and its standard library."""
    return str(Path(sys.base_prefix).resolve())


def python() -> str:
    """Return the interpreter itself, not its link or its copy in a virtual environment."""
    original = getattr(sys, "_base_executable", sys.executable)
    paths = [Path(path).resolve() for path in (sys.executable, original)]
    folders = (prefix(), *SYSTEM)
    return str(next((path for path in paths if any(map(path.is_relative_to, folders))), paths[0]))


def other_environments() -> list[Path]:
    """Return the `CONDA_STORES`, if this Python is conda's base environment."""
    if not Path(prefix(), "conda-meta").is_dir():
        return []
    return [folder for name in CONDA_STORES if (folder := Path(prefix(), name)).is_dir()]


def package_folders() -> list[str]:
    """Return the folders of installed packages: those of this environment, of the user, and of the
    system.
    """
    environment_folder = sysconfig.get_path("purelib")
    folders = [
        environment_folder,
        *(path for path in sys.path if Path(path).name in PACKAGE_FOLDERS),
    ]
    return list(dict.fromkeys(str(Path(path).resolve()) for path in folders if Path(path).is_dir()))


def find_pip_targets() -> dict[str, list[str]]:
    """Return the folders to which `pip install --target` has installed packages, each with these
    packages. Only these packages are included, because the same folder may also contain marks and
    answers.
    """
    standard_folders = {Path(path) for path in package_folders()}
    folders = [Path(path).resolve() for path in dict.fromkeys(sys.path) if Path(path).is_dir()]
    packages = {
        str(folder): _list_installed_packages(folder)
        for folder in folders
        if folder not in standard_folders
    }
    return {folder: names for folder, names in packages.items() if names}


def _list_installed_packages(folder: Path) -> list[str]:
    """Return the packages in a folder according to their records, except for k8sedu, which has its
    own path inside.
    """
    lines = (
        line
        for record in folder.glob("*.dist-info/RECORD")
        for line in record.read_text(encoding="utf-8").splitlines()
    )
    names = {line.partition(",")[0].partition("/")[0] for line in lines}
    return sorted(
        name for name in names - {"..", "bin", "__pycache__", "k8sedu"} if (folder / name).exists()
    )
