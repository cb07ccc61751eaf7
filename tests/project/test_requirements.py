"""Tests for the locked versions: they match pyproject.toml, are available from any mirror, and a
failure has a clear message.
"""

import os
import re
import subprocess
import sys
import tomllib
import zipfile
from pathlib import Path

import pytest
from packaging.markers import Marker
from packaging.requirements import Requirement

ROOT = Path(__file__).parents[2]
PYPROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
EXTRAS = PYPROJECT["project"]["optional-dependencies"]
FILES = {
    "all": tuple(EXTRAS),
    "lab": ("lab", "slides", "serve", "homework"),
    "docs": ("docs",),
    "test": ("lab", "slides", "docs", "test"),
}
REMEDY = "run `make lock`, and commit what it writes"


def asked(name: str) -> list[Requirement]:
    """Return the requirements in pyproject.toml for one of the files."""
    lines = PYPROJECT["project"]["dependencies"] + [
        line for extra in FILES[name] for line in EXTRAS[extra]
    ]
    return [Requirement(line) for line in [*lines, *PYPROJECT["build-system"]["requires"]]]


def locked(name: str) -> dict[str, list[Requirement]]:
    """Return the locked versions in a file: some packages have several, for different machines."""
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


@pytest.mark.parametrize("python", ["3.14", "3.15"])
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
