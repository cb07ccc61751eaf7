"""Say how to install a missing part, with the commands of the user's own system.

k8sedu is on no package index, so no command asks one for k8sedu: a third party could publish a
package with that name. A command names the missing packages, and installs them into the Python
that runs now, with the tool that manages its environment: pip, uv or conda.

Left out: distributions other than the families of Debian, Fedora and Arch. Their users get the
name of the program.
"""

import re
import shlex
import sys
from pathlib import Path
from typing import NamedTuple

from k8sedu.host.operating_system import is_linux, is_root, is_windows, system_family

EXTRAS = {
    "lab": ("ipykernel", "jupyterlab", "nbclient", "nbformat"),
    "slides": (
        "ipykernel",
        "nbclient",
        "nbformat",
        "playwright",
        "pygments",
        "python-pptx",
        "sphinx-immaterial",
        "sphinx-revealjs",
    ),
    "homework": ("openpyxl", "python-calamine", "xlrd"),
    "sandbox": ("deno",),
    "serve": ("cel-python", "grpcio", "wsproto"),
    "controller": ("greenlet", "kubernetes"),
    "nbgrader": ("nbgrader",),
    "cluster": ("distributed",),
    "video": ("av",),
    "docs": ("myst-parser", "sphinx-immaterial"),
}
"""Extra of pyproject.toml → its packages."""

LOWER_BOUNDS = {
    "anywidget": ">=0.11",
    "av": ">=17",
    "cel-python": ">=0.5",
    "chardet": ">=7.4.3",
    "click": ">=8.3.1",
    "cloudpickle": ">=3.1.2",
    "cryptography": ">=47",
    "dateparser": ">=1.4.3",
    "deno": ">=2.9.10",
    "distributed": ">=2026.8",
    "filelock": ">=4.2",
    "fonttools": ">=4.62.1",
    "greenlet": ">=3.5.6",
    "grpcio": ">=1.80",
    "ipykernel": ">=7.4",
    "ipython": ">=9.12",
    "ipywidgets": ">=8.1.9",
    "jupyterlab": ">=4.6.4",
    "kubernetes": ">=35",
    "loky": ">=3.5.6",
    "matplotlib": ">=3.10.8",
    "mistune": ">=3.3.4",
    "myst-parser": ">=5",
    "nbclient": ">=0.11",
    "nbformat": ">=5.11.1",
    "nbgrader": ">=0.9.5",
    "networkx": ">=3.6.1",
    "numpy": ">=2.4.6",
    "openpyxl": ">=3.1.5",
    "pandas": ">=3.0.2",
    "pillow": ">=12.2",
    "playwright": ">=1.66.1",
    "pygments": ">=2.20",
    "pyjwt": ">=2.15.1",
    "python-calamine": ">=0.6.2",
    "python-pptx": ">=1.0.2",
    "pyyaml": ">=6.0.3",
    "simpy": ">=4.1.2",
    "sphinx-immaterial": ">=0.13.12",
    "sphinx-revealjs": ">=3.2.1",
    "tqdm": ">=4.67.3",
    "traitlets": ">=5.14.3",
    "wcwidth": ">=0.6",
    "wsproto": ">=1.3.2",
    "xlrd": ">=2.0.2",
}
"""The oldest versions that work. Without them, an installer would keep an older one."""
UPPER_BOUNDS = {
    "cel-python": "<0.6",
    "deno": "<3",
    "jupyterlab": "<5",
    "python-pptx": "<2",
    "sphinx-immaterial": "<0.14",
    "sphinx-revealjs": "<4",
}
"""Packages whose next major version is expected not to work."""
CONDA_NAMES = {"kubernetes": "python-kubernetes", "matplotlib": "matplotlib-base"}
"""Packages that have a different name on conda-forge."""
PIP_ONLY = {
    "cel-python",
    "deno",
    "playwright",
    "python-calamine",
    "sphinx-immaterial",
    "sphinx-revealjs",
}
"""Packages that come from pip in a conda environment, too, because conda-forge may lack them for
the newest Python. Its `playwright` is the program for Node.js, and its `deno` has no module.
"""

MANAGERS = {
    "debian": "apt-get install",
    "fedora": "dnf install",
    "arch": "pacman -S",
    "macos": "brew install",
    "windows": "winget install",
}
"""Family of systems → the command that installs a program."""


class Program(NamedTuple):
    """The package of a program in each package manager that has one, and advice for other
    systems.
    """

    otherwise: str
    packages: dict[str, str]


PROGRAMS = {
    "bwrap": Program(
        "install bubblewrap, which needs Linux (on Windows, use WSL)",
        {"debian": "bubblewrap", "fedora": "bubblewrap", "arch": "bubblewrap"}
        | {"conda": "bubblewrap"},
    ),
    "chromium": Program(
        "install Chromium, Google Chrome or Microsoft Edge",
        {"debian": "chromium", "ubuntu": "chromium-browser", "fedora": "chromium"}
        | {"arch": "chromium", "macos": "--cask google-chrome", "windows": "Google.Chrome"},
    ),
    "kubectl": Program(
        "see https://kubernetes.io/docs/tasks/tools/",
        {"fedora": "kubernetes-client", "arch": "kubectl", "macos": "kubernetes-cli"}
        | {"windows": "Kubernetes.kubectl", "conda": "kubernetes-client"},
    ),
    "helm": Program(
        "see https://helm.sh/docs/intro/install/",
        {"fedora": "helm", "arch": "helm", "macos": "helm", "windows": "Helm.Helm"}
        | {"conda": "kubernetes-helm"},
    ),
    "etcdctl": Program(
        "download it from https://github.com/etcd-io/etcd/releases",
        {"debian": "etcd-client", "fedora": "etcd", "macos": "etcd"},
    ),
    "etcd": Program(
        "download it from https://github.com/etcd-io/etcd/releases",
        {"debian": "etcd-server", "fedora": "etcd", "macos": "etcd"},
    ),
    "node": Program(
        "install Node.js from https://nodejs.org/",
        {"debian": "nodejs", "fedora": "nodejs", "arch": "nodejs", "macos": "node"}
        | {"windows": "OpenJS.NodeJS.LTS", "conda": "nodejs"},
    ),
    "npm": Program(
        "install Node.js from https://nodejs.org/",
        {"debian": "npm", "fedora": "npm", "arch": "npm", "macos": "node"}
        | {"windows": "OpenJS.NodeJS.LTS", "conda": "nodejs"},
    ),
    "font": Program(
        "install the font Noto Sans CJK SC",
        {"debian": "fonts-noto-cjk", "fedora": "google-noto-sans-cjk-fonts"}
        | {"arch": "noto-fonts-cjk", "macos": "--cask font-noto-sans-cjk-sc"},
    ),
    "noto": Program("see https://fonts.google.com/noto", {"debian": "fonts-noto-core"}),
    "symbols": Program("Noto Emoji has the emoji, too", {"debian": "fonts-symbola"}),
}


def install_hint_for_program(name: str) -> str:
    """Return how to install one of `PROGRAMS` on this system."""
    program = PROGRAMS[name]
    family = system_family()
    manager = "debian" if family == "ubuntu" else family
    is_linux = manager not in {"macos", "windows"}
    if name == "bwrap" and not is_linux:
        return program.otherwise
    # conda needs no administrator, but Ubuntu's AppArmor profile allows only /usr/bin/bwrap.
    prefers_conda = name != "bwrap" or manager not in MANAGERS
    if "conda" in program.packages and prefers_conda and installer() == "conda":
        return _build_conda_command([program.packages["conda"]])
    package = program.packages.get(family) or program.packages.get(manager)
    if package is None:
        return program.otherwise
    sudo = "sudo " if is_linux and not is_root() else ""
    return f"{sudo}{MANAGERS[manager]} {package}"


def install_hint_for_font(family: str) -> str:
    """Return how to install Symbola or a Noto font, or general advice if `family` is empty."""
    if not family:
        return "install the font that the text was written for"
    if family == "Symbola":
        return f"install a black-and-white symbol font such as Symbola ({install_hint_for_program('symbols')})"
    advice = f"install the font {family}"
    command = install_hint_for_program("font" if "CJK" in family else "noto")
    return advice if command == advice else f"{advice} ({command})"


def install_hint_for_extra(extra: str) -> str:
    """Return the command that installs the packages of one of `EXTRAS`."""
    return install_hint_for_packages(*EXTRAS[extra])


def install_hint_for_packages(*names: str) -> str:
    """Return the command that installs packages into the environment of this Python."""
    tool = installer()
    requirements = " ".join(map(_format_requirement, names))
    if tool == "uv":
        return f"uv pip install --python {_quote_path(sys.executable)} {requirements}"
    if tool == "conda" and PIP_ONLY.isdisjoint(names):
        return _build_conda_command(
            [_format_requirement(name, CONDA_NAMES.get(name)) for name in names]
        )
    return f"{_name_python()} -m pip install {requirements}"


def write_commands_for_release(release: str, commit: str) -> list[str]:
    """Return the commands that install a release from the user's clone into a new environment in
    the current folder, and then the one that starts it.
    """
    root = Path(__file__).resolve().parents[2]
    clone = root.as_uri() if (root / ".git").exists() else "file:///PATH/TO/YOUR/CLONE"
    folder = f"k8sedu-{release}"
    programs = f".\\{folder}\\Scripts\\" if is_windows() else f"./{folder}/bin/"
    extras = "homework" if is_linux() else "homework,sandbox"
    return [
        f"{_name_python()} -m venv {folder}",
        f'{programs}python -m pip install "k8sedu[{extras}] @ git+{clone}@{commit}"',
        f"{programs}k8sedu homework --help",
    ]


def installer() -> str:
    """Return the tool that manages the environment of this Python: "conda", "uv" or "pip"."""
    prefix = Path(sys.prefix)
    if (prefix / "conda-meta").is_dir():
        return "conda"
    try:
        settings = (prefix / "pyvenv.cfg").read_text(encoding="utf-8", errors="replace")
    except OSError:
        return "pip"
    return "uv" if re.search(r"^uv\s*=", settings, re.MULTILINE) else "pip"


def _format_requirement(name: str, conda_name: str | None = None) -> str:
    """Return a package with its bounds, in the quotes that every shell understands."""
    bounds = ",".join(table[name] for table in (LOWER_BOUNDS, UPPER_BOUNDS) if name in table)
    return f'"{conda_name or name}{bounds}"' if bounds else name


def _build_conda_command(names: list[str]) -> str:
    """Return the command for conda, or for mamba if the user has only that."""
    import shutil

    tool = next(filter(shutil.which, ("conda", "mamba", "micromamba")), "conda")
    return f"{tool} install -p {_quote_path(sys.prefix)} -c conda-forge {' '.join(names)}"


def _name_python() -> str:
    """Return "python" if that word starts this Python, and otherwise its path."""
    import shutil

    on_path = shutil.which("python")
    # Only the folder identifies an environment, because all of them link to the same program.
    if on_path is not None and Path(on_path).parent == Path(sys.executable).parent:
        return "python"
    return _quote_path(sys.executable)


def _quote_path(path: str) -> str:
    if not is_windows():
        return shlex.quote(path)
    return f'"{path}"' if " " in path else path
