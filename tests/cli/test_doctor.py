"""Tests for `k8sedu doctor`."""

import json
import re
import sys
import tomllib
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import doctor, main
from k8sedu.cli.doctor import Part
from k8sedu.host import installing

ROOT = Path(__file__).parents[2]


def with_parts(monkeypatch: pytest.MonkeyPatch, *parts: Part) -> None:
    """Replace the parts that the command checks."""
    monkeypatch.setattr(doctor, "parts", lambda: list(parts))


PRESENT = Part("simpy", "simulations", "pip install simpy", lambda: "4.1", required=True)
OPTIONAL = Part("etcd", "comparing", "apt-get install etcd-server", lambda: None)
NEEDED = Part("pandas", "tables", "pip install pandas", lambda: None, required=True)


def test_this_machine_has_what_is_required() -> None:
    """The machine that runs the tests has all required parts."""
    result = CliRunner().invoke(main, ["doctor", "--json"])
    told = json.loads(result.stdout)
    assert (result.exit_code, told["ok"]) == (0, True)
    assert {"name", "found", "required", "purpose", "remedy"} == set(told["parts"][0])


def test_an_optional_part_may_be_missing(monkeypatch: pytest.MonkeyPatch) -> None:
    """A missing optional part is reported with its purpose and how to install it, and the exit code
    is 0.
    """
    with_parts(monkeypatch, PRESENT, OPTIONAL)
    result = CliRunner().invoke(main, ["doctor"])
    assert result.exit_code == 0
    assert "for comparing\n      apt-get install etcd-server\n" in result.stdout


def test_a_required_part_may_not(monkeypatch: pytest.MonkeyPatch) -> None:
    """A missing required part gives the exit code 1, with and without JSON."""
    with_parts(monkeypatch, PRESENT, OPTIONAL, NEEDED)
    assert CliRunner().invoke(main, ["doctor"]).exit_code == 1
    result = CliRunner().invoke(main, ["doctor", "--json"])
    assert (result.exit_code, json.loads(result.stdout)["ok"]) == (1, False)


def test_an_old_python_is_missing_python(monkeypatch: pytest.MonkeyPatch) -> None:
    """A Python that is too old counts as missing."""
    monkeypatch.setattr(doctor, "OLDEST_PYTHON", (99, 0))
    assert doctor.find_python() is None


def test_a_program_is_found_by_any_of_its_names() -> None:
    """The first existing name counts; if none exists, the program is missing."""
    assert doctor.make_program_finder("no-such-program", sys.executable)() is not None
    assert doctor.make_program_finder("no-such-program")() is None


@pytest.fixture
def without_trial(monkeypatch: pytest.MonkeyPatch) -> None:
    """Skip the trial run of the sandbox."""
    monkeypatch.setattr(doctor, "sandbox_trouble", str)


def names_in(requirements: list[str]) -> set[str]:
    """Return the names of the packages, without their versions."""
    return {re.split(r"[<>=;\[ ]", line)[0] for line in requirements}


def test_every_package_of_the_project_is_listed(without_trial: None) -> None:
    """The command knows each dependency as required, and each package of an extra as optional."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    required = names_in(project["dependencies"])
    extras = [lines for extra, lines in project["optional-dependencies"].items() if extra != "test"]
    optional = set().union(*map(names_in, extras)) - required
    parts = doctor.parts()
    assert {part.name for part in parts if part.required} == {"Python", "k8sedu", *required}
    assert optional <= {part.name for part in parts if not part.required}


def test_every_program_that_the_package_looks_for_is_listed(without_trial: None) -> None:
    """A new `shutil.which("name")` needs a part, and so does each real client in the manual."""
    sources = (path.read_text(encoding="utf-8") for path in (ROOT / "k8sedu").rglob("*.py"))
    sought = {name for text in sources for name in re.findall(r'which\("([\w.-]+)"\)', text)}
    assert {"bwrap", "npm", "kubectl"} <= sought
    parts = {"bwrap": "bubblewrap", "fc-list": "Chinese font", "python": "Python"}
    parts |= dict.fromkeys(("pip", "pip3", "uv"), "pip or uv")
    expected = {parts.get(name, name) for name in sought} | {"helm", "etcdctl", "Chromium"}
    assert expected <= {part.name for part in doctor.parts()}


@pytest.mark.parametrize("family", ["fedora", "arch", "macos", "windows", ""])
def test_other_systems_get_no_advice_for_debian(
    without_trial: None, monkeypatch: pytest.MonkeyPatch, family: str
) -> None:
    """No remedy needs a package manager that the system lacks, or k8sedu on a package index."""
    monkeypatch.setattr(installing, "system_family", lambda: family)
    remedies = [part.remedy for part in doctor.parts()]
    assert [line for line in remedies if re.search(r"apt-get|install .?k8sedu", line)] == []


def test_the_browser_is_the_one_that_slides_use(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """K8SEDU_CHROMIUM counts, and a wrong path in it counts as missing."""
    monkeypatch.setenv("K8SEDU_CHROMIUM", sys.executable)
    assert doctor.chromium() == sys.executable
    monkeypatch.setenv("K8SEDU_CHROMIUM", str(tmp_path / "none"))
    assert doctor.chromium() is None
