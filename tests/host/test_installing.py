"""Tests for the advice on how to install a missing part."""

import platform
import re
import shutil
import sys
import tomllib
from pathlib import Path

import pytest

from k8sedu.host import installing
from k8sedu.host.installing import install_hint_for_extra, install_hint_for_program

ROOT = Path(__file__).parents[2]
RELEASES = {
    "debian": {"ID": "debian"},
    "mint": {"ID": "linuxmint", "ID_LIKE": "ubuntu debian"},
    "rocky": {"ID": "rocky", "ID_LIKE": "rhel centos fedora"},
    "manjaro": {"ID": "manjaro", "ID_LIKE": "arch"},
    "nixos": {"ID": "nixos"},
}
MARKS = {"pip": "version = 3.12\n", "uv": "home = /usr/bin\nuv = 0.9.0\n"}


def pretend(monkeypatch: pytest.MonkeyPatch, prefix: Path, system: str, tool: str = "pip") -> None:
    """Simulate an ordinary user on a system, in an environment that this tool has created."""
    prefix.mkdir(exist_ok=True)
    if tool == "conda":
        (prefix / "conda-meta").mkdir()
    else:
        (prefix / "pyvenv.cfg").write_text(MARKS[tool], encoding="utf-8")
    monkeypatch.setattr(sys, "prefix", str(prefix))
    monkeypatch.setattr(sys, "executable", "/my env/python")
    monkeypatch.setattr(sys, "platform", "linux" if system in RELEASES else system)
    monkeypatch.setattr(platform, "freedesktop_os_release", lambda: RELEASES[system])
    monkeypatch.setattr(installing, "is_root", lambda: False)
    monkeypatch.setattr(shutil, "which", lambda name: name if name == "mamba" else None)


@pytest.mark.parametrize(
    ("system", "program", "advice"),
    [
        ("debian", "chromium", "sudo apt-get install chromium"),
        ("mint", "chromium", "sudo apt-get install chromium-browser"),
        ("mint", "bwrap", "sudo apt-get install bubblewrap"),
        ("rocky", "font", "sudo dnf install google-noto-sans-cjk-fonts"),
        ("manjaro", "kubectl", "sudo pacman -S kubectl"),
        ("darwin", "helm", "brew install helm"),
        ("win32", "kubectl", "winget install Kubernetes.kubectl"),
        ("win32", "bwrap", "install bubblewrap, which needs Linux (on Windows, use WSL)"),
        ("nixos", "npm", "install Node.js from https://nodejs.org/"),
    ],
)
def test_a_program_comes_from_the_systems_package_manager(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, system: str, program: str, advice: str
) -> None:
    """A derived distribution gets its parent's command; an unknown one gets a sentence."""
    pretend(monkeypatch, tmp_path, system)
    assert install_hint_for_program(program) == advice


@pytest.mark.parametrize(
    ("system", "tool", "advice"),
    [
        ("debian", "pip", "'/my env/python' -m pip install"),
        ("win32", "pip", '"/my env/python" -m pip install'),
        ("darwin", "uv", "uv pip install --python '/my env/python'"),
    ],
)
def test_a_package_goes_into_this_environment(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, system: str, tool: str, advice: str
) -> None:
    """The command works even if the environment is not activated, or has no pip."""
    pretend(monkeypatch, tmp_path, system, tool)
    assert install_hint_for_extra("controller") == f'{advice} "greenlet>=3.5.6" "kubernetes>=35"'


def test_conda_installs_what_conda_forge_has(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """Packages and programs have their names on conda-forge; the others come from pip."""
    pretend(monkeypatch, tmp_path, "debian", "conda")
    assert install_hint_for_extra("controller").startswith("mamba install -p ")
    assert install_hint_for_extra("controller").endswith(
        ' conda-forge "greenlet>=3.5.6" "python-kubernetes>=35"'
    )
    assert install_hint_for_program("kubectl").endswith(" -c conda-forge kubernetes-client")
    assert re.search(
        r' -m pip install .* "sphinx-revealjs>=3.2.1,<4"$', install_hint_for_extra("slides")
    )
    assert install_hint_for_program("bwrap") == "sudo apt-get install bubblewrap"


def test_the_extras_are_those_of_the_project() -> None:
    """The tables have the packages and the bounds of pyproject.toml."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    extras = project["optional-dependencies"]
    del extras["test"]  # only `make` needs it
    names = {extra: tuple(line.split(">")[0] for line in lines) for extra, lines in extras.items()}
    assert names == installing.EXTRAS
    bounded = (
        re.match(r"([\w-]+).*(<[\d.]+)", line) for lines in extras.values() for line in lines
    )
    assert dict(match.groups() for match in bounded if match) == installing.UPPER_BOUNDS
    declared = " ".join(sum(extras.values(), project["dependencies"]))
    assert dict(re.findall(r"([\w-]+)(>=[\d.]+)", declared)) == installing.LOWER_BOUNDS


def test_nothing_installs_k8sedu_by_its_name() -> None:
    """No message and no page of the manual sends users to a package index for k8sedu."""
    without_url = r"(?!\S* @ )"
    by_name = re.compile(rf"k8sedu\[\w{without_url}|pip install\W+k8sedu\b{without_url}")
    files = [*(ROOT / "k8sedu").rglob("*.py"), *(ROOT / "docs").rglob("*.md"), *ROOT.glob("*.md")]
    files.append(ROOT / "hatch_build.py")
    assert [path for path in files if by_name.search(path.read_text(encoding="utf-8"))] == []
