"""Tests for the locked versions: they match pyproject.toml, are available from any mirror, and a
failure has a clear message.
"""

import hashlib
import os
import re
import subprocess
import sys
import tomllib
import zipfile
from importlib.util import find_spec
from pathlib import Path

import pytest
from packaging.markers import Marker
from packaging.requirements import Requirement

ROOT = Path(__file__).parents[2]
PYPROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
EXTRAS = PYPROJECT["project"]["optional-dependencies"]
FILES = {
    "all": tuple(EXTRAS),
    "lowest": tuple(extra for extra in EXTRAS if extra != "nbgrader"),
    "lab": ("lab", "slides", "serve", "homework"),
    "docs": ("docs",),
    "test": ("lab", "slides", "docs", "test"),
}
LINTERS = {"mypy", "pandas-stubs", "ruff", "types-networkx", "types-tqdm"}
"""Linters are not tested with their lowest versions, because old ones do not support this code."""
REMEDY = "run `make lock`, and commit what it writes"


def asked(name: str) -> list[Requirement]:
    """Return the requirements in pyproject.toml for one of the files."""
    lines = PYPROJECT["project"]["dependencies"] + [
        line for extra in FILES[name] for line in EXTRAS[extra]
    ]
    wishes = map(Requirement, [*lines, *PYPROJECT["build-system"]["requires"]])
    return [wish for wish in wishes if name != "lowest" or wish.name not in LINTERS]


def locked(name: str) -> dict[str, list[Requirement]]:
    """Return the locked versions in a file: some packages have several, for different Pythons."""
    found: dict[str, list[Requirement]] = {}
    for line in re.findall(
        r"^([a-z].*?) \\$",
        (ROOT / "requirements" / f"{name}.txt").read_text(encoding="utf-8"),
        re.MULTILINE,
    ):
        found.setdefault(Requirement(line).name, []).append(Requirement(line))
    return found


def version(pinned: Requirement) -> str:
    """Return the only allowed version."""
    (only,) = pinned.specifier
    return only.version


@pytest.mark.parametrize("name", FILES)
def test_every_dependency_is_locked(name: str) -> None:
    """After a dependency is added or updated, it must be locked."""
    pinned = {package: [*map(version, pins)] for package, pins in locked(name).items()}
    unmet = [
        str(wish)
        for wish in asked(name)
        if not any(wish.specifier.filter(pinned.get(wish.name.lower(), ())))
    ]
    assert unmet == [], (
        f"requirements/{name}.txt does not have what pyproject.toml asks for: {REMEDY}"
    )


@pytest.mark.parametrize("name", [*FILES, "mutants", "quick"])
def test_any_mirror_serves(name: str) -> None:
    """A lock file contains versions and hashes, but no addresses."""
    text = (ROOT / "requirements" / f"{name}.txt").read_text(encoding="utf-8")
    assert "://" not in text
    assert "index" not in re.sub(r"#.*", "", text)
    lines = text.replace("\\\n", "").splitlines()
    assert [
        line
        for line in lines
        if line[:1].isalpha()
        and not re.match(r"[a-z0-9.-]+==\S+ .*--hash=sha256:[0-9a-f]{64}", line)
    ] == []


@pytest.mark.parametrize("name", ["lab", "docs", "test"])
def test_the_parts_agree(name: str) -> None:
    """The versions for `make lab`, `make docs` and `make test` are those that were resolved
    together with all extras.
    """
    whole = locked("all")
    differing = [
        package
        for package, pins in locked(name).items()
        if {*map(version, pins)} - {*map(version, whole[package])}
    ]
    assert differing == [], REMEDY


@pytest.mark.parametrize("python", ["3.11", "3.12", "3.13", "3.14", "3.15"])
@pytest.mark.parametrize("system", ["linux", "darwin", "win32"])
def test_each_machine_gets_one_version(python: str, system: str) -> None:
    """On every supported Python and system, each dependency has exactly one locked version."""
    here = {"python_version": python, "python_full_version": f"{python}.9", "sys_platform": system}
    here |= {"os_name": "nt" if system == "win32" else "posix", "implementation_name": "cpython"}

    def serves(marker: Marker | None) -> bool:
        return marker is None or marker.evaluate(here)

    pinned = {
        name: [version(pin) for pin in pins if serves(pin.marker)]
        for name, pins in locked("all").items()
    }
    assert {wish.name: len(pinned[wish.name.lower()]) for wish in asked("all")} == {
        wish.name: 1 for wish in asked("all")
    }
    assert max(map(len, pinned.values())) == 1


def test_the_lowest_are_what_is_declared() -> None:
    """The lowest tested versions equal the lower bounds in pyproject.toml."""
    pinned = locked("lowest")
    bounds = {
        wish.name.lower(): spec.version
        for wish in asked("lowest")
        for spec in wish.specifier
        if spec.operator == ">="
    }
    tried = {name: version(pinned[name][0]) for name in bounds}
    newer = {
        name: bound
        for name, bound in bounds.items()
        if not Requirement(f"x=={bound}.*").specifier.contains(tried[name])
    }
    assert newer == {}, (
        "requirements/lowest.txt has newer versions, so these bounds are not tried: raise them, or"
        f" {REMEDY}"
    )


COLAB = {
    "ipython": "7.34.0",
    "ipywidgets": "7.7.1",
    "traitlets": "5.7.1",
    "anywidget": "0.9.21",
    "click": "8.5.0",
    "cloudpickle": "3.1.2",
    "cryptography": "50.0.2",
    "fonttools": "4.67.0",
    "matplotlib": "3.10.0",
    "mistune": "3.4.0",
    "networkx": "3.7",
    "numpy": "2.1.3",
    "pandas": "2.2.3",
    "pillow": "11.3.0",
    "pyyaml": "6.0.3",
    "tqdm": "4.67.3",
}
"""What Google Colab has installed.

Source: googlecolab/backend-info, pip-freeze.txt (2026-08-19; cloudpickle, fonttools, pillow:
commit 003ff57).
"""


def test_colab_keeps_its_packages() -> None:
    """`pip install k8sedu` replaces no package of Google Colab. Its kernel does not start with a
    newer IPython, so `test_the_lowest_versions_serve` runs with exactly Colab's.
    """
    wishes = map(Requirement, PYPROJECT["project"]["dependencies"])
    replaced = [
        wish.name
        for wish in wishes
        if wish.marker is None or wish.marker.evaluate({"sys_platform": "linux"})
        if not wish.specifier.contains(COLAB.get(wish.name, "0"))
    ]
    assert replaced == ["loky", "simpy"]  # the only ones that Colab does not have
    kernel = ("ipython", "ipywidgets", "traitlets")
    assert [version(locked("lowest")[name][0]) for name in kernel] == [
        COLAB[name] for name in kernel
    ]


def wheel(folder: Path, version: str) -> None:
    """Return an empty package."""
    with zipfile.ZipFile(folder / f"tiny-{version}-py3-none-any.whl", "w") as file:
        file.writestr(
            f"tiny-{version}.dist-info/METADATA",
            f"Metadata-Version: 2.1\nName: tiny\nVersion: {version}\n",
        )
        file.writestr(
            f"tiny-{version}.dist-info/WHEEL",
            "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
        )
        file.writestr(f"tiny-{version}.dist-info/RECORD", "")


def test_a_package_that_cannot_be_had_is_named(tmp_path: Path) -> None:
    """If an index is outdated, or has a file that differs from the locked one, the message says
    what to do.
    """
    (tmp_path / "requirements").mkdir()
    (tmp_path / "requirements" / "install.py").write_bytes(
        (ROOT / "requirements" / "install.py").read_bytes()
    )
    wheel(tmp_path, "1.0")
    environment = os.environ | {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(tmp_path)}
    expected = {
        "1.0": "another file as tiny==1.0 than the one that was locked",
        "2.0": "no tiny==2.0 for Python .* add --newest",
        "3.0": "no tiny==3.0 for Python .* add VERSIONS=newest",
    }
    environment.pop("MAKELEVEL", None)
    for wanted, sentence in expected.items():
        if "VERSIONS" in sentence:
            environment["MAKELEVEL"] = "1"
        (tmp_path / "requirements" / "lab.txt").write_text(
            f"tiny=={wanted} --hash=sha256:{'0' * 64}\n"
        )
        call = [sys.executable, "requirements/install.py", "lab"]
        done = subprocess.run(
            call, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False
        )
        assert done.returncode == 1
        assert re.fullmatch(
            f"The packages could not be installed: [^\n]*{sentence}[^\n]*\n", done.stderr
        )


TRIED_ON_THE_LOWEST = (
    *(
        "tests/cli/test_main.py",
        "tests/stage/plots/test_charts.py",
        "tests/stage/widgets/test_player.py",
        "tests/stage/widgets/test_explore.py",
        "tests/stage/widgets/test_clocks.py",
    ),
    *("tests/course/steps/test_predictions.py", "tests/course/steps"),
    *("tests/slides/test_deck.py", "tests/slides/test_powerpoint.py"),
)
"""The command line, charts, the player, widgets, predictions, tasks, a notebook that runs, and
slides.
"""


def environment_of_the_lowest() -> Path:
    """Return a Python with the versions in lowest.txt, in a folder of this environment that is kept
    until they change.
    """
    lock = ROOT / "requirements" / "lowest.txt"
    folder, state = Path(sys.prefix) / "lowest", hashlib.sha256(lock.read_bytes()).hexdigest()
    python = folder / ("Scripts/python.exe" if os.name == "nt" else "bin/python")
    if (folder / "state").exists() and (folder / "state").read_text() == state:
        return python
    if find_spec("pip") is None:
        pytest.skip("this environment has no pip, which installs the lowest versions")
    subprocess.run([sys.executable, "-m", "venv", "--clear", "--without-pip", folder], check=True)
    pip = [sys.executable, "-m", "pip", "--python", python, "install", "--no-input", "--no-compile"]
    done = subprocess.run(
        [*pip, "--no-deps", "--require-hashes", "-r", lock],
        capture_output=True,
        text=True,
        check=False,
    )
    if "No matching distribution" in done.stderr:
        pytest.skip(
            "the package index does not answer, or lacks an old version:"
            f" {done.stderr.strip().splitlines()[-1]}"
        )
    assert done.returncode == 0, done.stderr
    (folder / "state").write_text(state)
    return python


@pytest.mark.timeout(3_600)
@pytest.mark.skipif(
    sys.version_info[:2] != (3, 11),
    reason="the oldest versions that are admitted were made for Python 3.11",
)
@pytest.mark.nightly
def test_the_lowest_versions_serve() -> None:
    """With the lowest allowed versions, tests for all of these areas pass."""
    environment = {
        name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")
    } | {"PYTHONPATH": str(ROOT)}
    call = [
        environment_of_the_lowest(),
        "-m",
        "pytest",
        "-q",
        "-p",
        "no:cacheprovider",
        "-p",
        "no:xdist",
        "-W",
        "default",
    ]
    done = subprocess.run(
        [*call, *TRIED_ON_THE_LOWEST],
        cwd=ROOT,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout[-5_000:]
