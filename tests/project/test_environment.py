"""Tests for the ways to install k8sedu: conda, pip and make install the same packages."""

import os
import re
import shutil
import subprocess
import tomllib
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[2]
PYPROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())
PYTHONS = re.findall(r"Python :: (3\.\d+)", " ".join(PYPROJECT["project"]["classifiers"]))
CONDA_NAMES = {"matplotlib": "matplotlib-base"}


def requirement(line: str) -> tuple[str, str]:
    """Split "simpy>=4.1" into name and versions."""
    match = re.fullmatch(r"([A-Za-z0-9_.-]+?)\s*((?:[<>=!~].*)?)", line)
    assert match is not None, line
    return match[1], match[2]


def conda_requirements() -> list[object]:
    """Return the requirements in environment.yml in order."""
    return list(yaml.safe_load((ROOT / "environment.yml").read_text())["dependencies"])


def test_conda_asks_for_what_pip_asks_for() -> None:
    """environment.yml contains exactly the packages of the core and of `lab`, with the same
    versions.
    """
    project = PYPROJECT["project"]
    lines = [*project["dependencies"], *project["optional-dependencies"]["lab"]]
    # conda-forge has its own builds, so an upper bound for a system without wheels does not apply.
    lines = [line.partition(";")[0] for line in lines if "sys_platform == " not in line]
    expected = {CONDA_NAMES.get(name, name): versions for name, versions in map(requirement, lines)}
    untested = int(PYTHONS[-1].removeprefix("3.")) + 1
    expected |= {"python": f"{project['requires-python']},<3.{untested}", "pip": ""}
    assert (
        dict(requirement(line) for line in conda_requirements() if isinstance(line, str))
        == expected
    )


def test_through_pip_comes_the_checkout_alone() -> None:
    """With conda, pip only installs k8sedu itself, so that it does not replace conda's packages."""
    assert conda_requirements()[-1] == {"pip": ["--editable ."]}


def test_only_conda_forge_is_asked() -> None:
    """Mixed channels are the most common reason for conflicts in an environment."""
    assert yaml.safe_load((ROOT / "environment.yml").read_text())["channels"] == ["conda-forge"]


def test_the_classifiers_start_at_the_oldest_python() -> None:
    """The minimum Python version equals the oldest classifier and ruff's target version."""
    oldest = PYPROJECT["project"]["requires-python"].removeprefix(">=")
    assert PYTHONS[0] == oldest
    assert PYPROJECT["tool"]["ruff"]["target-version"] == "py" + oldest.replace(".", "")


def test_every_promised_python_is_found_and_tried() -> None:
    """Make looks for each Python of the classifiers, and the workflow runs the first and last."""
    assert re.findall(r"python(3\.\d+)", (ROOT / "Makefile").read_text()) == PYTHONS[::-1]
    workflow = yaml.safe_load((ROOT / ".github" / "workflows" / "tests.yml").read_text())
    for job in workflow["jobs"].values():
        assert job["strategy"]["matrix"]["python"] == [PYTHONS[0], PYTHONS[-1]]


@pytest.fixture
def fresh(tmp_path: Path) -> Path:
    """Return a folder with the files that make needs, and without an environment."""
    (tmp_path / "requirements").mkdir()
    for name in (
        "Makefile",
        "pyproject.toml",
        "requirements/install.py",
        "requirements/lab.txt",
        "requirements/test.txt",
    ):
        (tmp_path / name).write_bytes((ROOT / name).read_bytes())
    return tmp_path


def make(folder: Path, *words: str) -> subprocess.CompletedProcess[str]:
    """Call make as a user would."""
    return subprocess.run(
        ["make", *words], cwd=folder, capture_output=True, text=True, check=False, timeout=600
    )


def test_make_alone_says_what_there_is(fresh: Path) -> None:
    """By default, make prints the list of targets and does nothing else."""
    said = make(fresh).stdout
    assert {
        "make lab",
        "make quick",
        "make test",
        "make slow",
        "make bench",
        "make nightly",
        "make figures",
        "make clean",
    } <= set(re.findall(r"make [a-z]+", said))
    assert not (fresh / ".venv").exists()


def test_one_target_generates_all_stored_files(fresh: Path) -> None:
    """`make generated` runs each generator once, and accepts only the records of pictures."""
    (fresh / ".venv/bin").mkdir(parents=True)
    (fresh / ".venv/bin/python").touch()
    for name in ("pyproject.toml", "requirements/lab.txt", "requirements/test.txt"):
        (fresh / name).parent.mkdir(exist_ok=True)
        (fresh / name).touch()
    answer = make(fresh, "--dry-run", "generated")
    assert answer.returncode == 0, answer.stderr
    steps = [
        "k8sedu figures",
        "k8sedu.publishing.generate",
        "tests/compat/test_pictures.py --accept",
        "generator.reference",
    ]
    assert re.findall("|".join(steps), answer.stdout) == steps


def test_make_without_python_says_which_is_needed(fresh: Path) -> None:
    """Without a suitable Python, the message says what to do."""
    answer = make(fresh, "lab", "PYTHON=")
    assert answer.returncode != 0
    assert "No Python 3.14 or newer was found" in answer.stderr


def test_make_without_venv_names_the_package(fresh: Path) -> None:
    """Debian has Python without venv; the message names the package to install."""
    python = fresh / "python-without-venv"
    python.write_text("#!/bin/sh\nexit 1\n")
    python.chmod(0o755)
    answer = make(fresh, "lab", f"PYTHON={python}")
    assert answer.returncode != 0
    assert "apt-get install python3-venv" in answer.stderr


@pytest.mark.parametrize("changed", ["pyproject.toml", "requirements/lab.txt"])
def test_second_runs_start_at_once(fresh: Path, changed: str) -> None:
    """If the stamp is newer than the requirements and the locked versions, nothing is installed;
    otherwise, packages are installed again.
    """
    (fresh / ".venv" / "bin").mkdir(parents=True)
    for name in ("bin/python", ".lab"):
        (fresh / ".venv" / name).touch()
    assert "install.py" not in make(fresh, "-n", "lab").stdout
    newer = (fresh / ".venv" / ".lab").stat().st_mtime + 10
    os.utime(fresh / changed, (newer, newer))
    assert "install.py lab" in make(fresh, "-n", "lab").stdout


def test_only_one_target_locks_anew(fresh: Path) -> None:
    """After any change, only `make lock` selects new versions."""
    for target in ("lab", "test", "bench", "nightly", "figures"):
        assert "lock.py" not in make(fresh, "-n", "-B", target, "PYTHON=python").stdout
    assert "lock.py" in make(fresh, "-n", "lock").stdout


CI_STEPS = ["bare make test", "wheel", "make slow"]


@pytest.mark.needs("bash")
@pytest.mark.parametrize("failing", ["none", *CI_STEPS])
def test_the_machine_script_runs_every_step(tmp_path: Path, failing: str) -> None:
    """`.ci/run` reports missing programs, continues after a failure, and returns its exit code; it
    works without apt-get, too.
    """
    scripts = tmp_path / ".ci"
    scripts.mkdir()
    for name in ("run", "equipped"):
        shutil.copy(ROOT / ".ci" / name, scripts)
    for program in ("bash", "dirname", "grep", "id"):
        (scripts / program).symlink_to(shutil.which(program) or "")
    for step in CI_STEPS:
        name = step.split()[0]
        code = 7 if step == failing else 0
        (scripts / name).write_text(f"#!/bin/sh\necho called {name} $*\nexit {code}\n")
        (scripts / name).chmod(0o755)
    answer = subprocess.run(
        [scripts / "run"],
        capture_output=True,
        text=True,
        check=False,
        env={"PATH": str(scripts)},
        timeout=600,
    )
    assert answer.returncode == (0 if failing == "none" else 7)
    assert "not installed: chromium webkit2gtk-driver xvfb bubblewrap etcd-server" in answer.stdout
    assert re.findall(r"called (.*)", answer.stdout) == CI_STEPS
