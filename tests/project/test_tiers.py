"""Tests for the tiers: how tests are timed, which ones count as slow, and that each tier is run."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from timing.durations import Duration, read_durations
from timing.slow_list import CENTER, list_slow
from timing.tiers import FAST, NIGHTLY, SAMPLED, SLOW, add_to_list

ROOT = Path(__file__).parents[2]
SUITE = """
import time, pytest

@pytest.fixture(scope="module")
def shared():
    end_s = time.process_time() + 0.1
    while time.process_time() < end_s:
        pass

@pytest.mark.parametrize("case", [1, 2, pytest.param(3, marks=pytest.mark.needs("bash"))])
def test_first(shared, case): pass

def test_second(): pass
"""
FIVE_CASES = """
import pytest

@pytest.mark.parametrize("case", range(5))
def test_slow(case): pass

@pytest.mark.parametrize("case", range(5))
def test_fast(case): pass
"""
LABS = """
import pytest

@pytest.mark.parametrize("lab", "abc")
def test_law(lab): pass

@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("lab", ["a", "b", "c"])
def test_random_law(lab, seed): pass
"""


def taking(cpu_s: float, **more: object) -> Duration:
    """Return the time of a function with one case that never waits."""
    return Duration(**{"wall_s": cpu_s, "cpu_s": cpu_s, "cases": 1} | more)


@pytest.mark.parametrize(
    ("third", "expected"),
    [
        (taking(1), []),
        (taking(9), ["a.py::three"]),
        (taking(0, wall_s=60), ["a.py::three"]),
    ],
    ids=["fits", "computes", "sleeps"],
)
def test_what_exceeds_the_budget_is_slow(third: Duration, expected: list[str]) -> None:
    """The other tests of its file stay fast."""
    durations = {"a.py::one": taking(1), "a.py::two": taking(1), "a.py::three": third}
    assert list(list_slow(durations, budget_s=5)) == expected


@pytest.mark.parametrize(
    ("budget_s", "expected"), [(5, ["a.py::builds", "a.py::reuses"]), (11, [])]
)
def test_the_users_of_a_costly_fixture_go_together(budget_s: int, expected: list[str]) -> None:
    """The fixture counts once. A test without it stays fast, even if most of its file is slow."""
    durations = {
        "a.py::builds": taking(9, fixtures_s={"a.py::run": 8}),
        "a.py::reuses": taking(0.5, fixtures_s={"a.py::run": 0}),
        "a.py::alone": taking(1),
    }
    assert list(list_slow(durations, budget_s)) == expected


def test_a_list_stays_sorted_below_its_comments(tmp_path: Path) -> None:
    """No test is listed twice."""
    path = tmp_path / "fast.txt"
    path.write_text("# why\n# how\nb.py::one\n", encoding="utf-8")
    add_to_list(path, ["b.py::one", "a.py::two"])
    assert path.read_text(encoding="utf-8") == "# why\n# how\na.py::two\nb.py::one\n"


def collect_with_lists(
    folder: Path, suite: str, markers: str, sample: int = 0, **lists: str
) -> list[str]:
    """Return the tests of a suite that a marker expression selects, given the lists of tiers."""
    tests = folder / "tests"
    shutil.copytree(ROOT / "tests/timing", tests / "timing", dirs_exist_ok=True)
    (tests / "test_suite.py").write_text(suite, encoding="utf-8")
    for name in ("slow", "fast", "nightly", "sampled"):
        (tests / f"{name}.txt").write_text(lists.get(name, ""), encoding="utf-8")
    flags = ["-p", "tests.timing.tiers", "-m", markers, "--collect-only", "-q"]
    output = subprocess.check_output(
        [sys.executable, "-m", "pytest", *flags],
        cwd=folder,
        env=os.environ | {"PYTHONPATH": str(ROOT / "tests"), "K8SEDU_SAMPLE": str(sample)},
        text=True,
    )
    return [line.partition("::")[2] for line in output.partition("\n\n")[0].splitlines()]


def test_the_fast_list_overrides_the_slow_list(tmp_path: Path) -> None:
    """A listed function is fast, even if its file is slow as a whole."""
    lists = {"slow": "tests/test_suite.py", "fast": "tests/test_suite.py::test_second"}
    assert collect_with_lists(tmp_path, SUITE, "not slow", **lists) == ["test_second"]


def test_a_sample_has_every_third_slow_case(tmp_path: Path) -> None:
    """Fast cases all stay, and a case that is nightly anyway does not count."""
    lists = {
        "slow": "tests/test_suite.py::test_slow",
        "nightly": "tests/test_suite.py::test_slow[0]",
        "sampled": "tests/",
    }
    selected = collect_with_lists(tmp_path, FIVE_CASES, "not nightly", **lists)
    assert selected == ["test_slow[1]", "test_slow[4]", *(f"test_fast[{n}]" for n in range(5))]


def test_a_line_can_sample_some_cases_of_a_function(tmp_path: Path) -> None:
    """The cases that the line does not name all stay."""
    suite = FIVE_CASES.replace("range(5)", '["a", "b", "old/a", "old/b", "old/c"]')
    lists = {"slow": "tests/test_suite.py", "sampled": "tests/test_suite.py::test_slow[old/"}
    selected = collect_with_lists(tmp_path, suite, "not nightly", sample=1, **lists)
    slow_cases = [case for case in selected if case.startswith("test_slow")]
    assert slow_cases == ["test_slow[a]", "test_slow[b]", "test_slow[old/b]"]


def test_only_seeds_are_sampled_and_they_rotate(tmp_path: Path) -> None:
    """Each lab runs with a third of its seeds, and three commits cover all of them."""
    samples = [
        collect_with_lists(tmp_path, LABS, "not nightly", number, slow="tests/test_suite.py")
        for number in (0, 1, 2)
    ]
    for seed, sample in enumerate(samples):
        assert sample == [
            *(f"test_law[{lab}]" for lab in "abc"),
            *(f"test_random_law[{lab}-{seed}]" for lab in "abc"),
        ]


def test_the_nightly_list_takes_no_fast_test(tmp_path: Path) -> None:
    """A listed folder keeps its fast tests in `make test`."""
    lists = {"slow": "tests/test_suite.py::test_slow", "nightly": "tests/"}
    selected = collect_with_lists(tmp_path, FIVE_CASES, "not nightly", **lists)
    assert selected == [f"test_fast[{n}]" for n in range(5)]


def test_the_rules_and_the_center_come_first() -> None:
    """Both stay in `make test`, although another test is cheaper."""
    durations = {
        "tests/project/test_architecture.py::rule": taking(9),
        "tests/raft/algorithm/test_log.py::log": taking(2),
        "tests/mesos/test_master.py::offer": taking(1),
    }
    assert list(list_slow(durations, budget_s=11)) == ["tests/mesos/test_master.py"]


@pytest.mark.parametrize("name", CENTER)
def test_make_test_covers_each_subject_and_use(name: str) -> None:
    """A new list must not take all tests of one of them."""
    for place in CENTER[name]:
        paths = ROOT.glob(place if place.endswith(".py") else f"{place}**/test_*.py")
        assert {path.relative_to(ROOT).as_posix() for path in paths} - SLOW, place


def test_every_listed_test_exists() -> None:
    """A renamed test must not change its tier unnoticed; give its line the new name, too."""
    folders = {line for line in (*SAMPLED, *NIGHTLY) if line.endswith("/") and "::" not in line}
    assert [folder for folder in folders if not (ROOT / folder).is_dir()] == []
    for line in {*SLOW, *NIGHTLY, *FAST, *SAMPLED} - folders:
        file, *names = line.partition("[")[0].split("::")
        text = (ROOT / file).read_text(encoding="utf-8")
        if names and file.startswith("tests/"):
            assert f"{names[0]}(" in text or f"{names[0]} =" in text, line


def test_only_the_list_marks_a_test_as_slow() -> None:
    """A mark in the code would stay after its test has become fast."""
    files = set(ROOT.glob("tests/**/*.py")) - {Path(__file__)}
    marking = {path.name for path in files if b"mark.slow" in path.read_bytes()}
    assert marking == {"tiers.py", "test_needs.py"}


def test_a_whole_run_records_its_times(tmp_path: Path) -> None:
    """The times leave their worker, and a part of the tier does not replace them."""
    shutil.copy(ROOT / "tests/conftest.py", tmp_path)
    (tmp_path / "test_suite.py").write_text(SUITE, encoding="utf-8")
    for flags in (["-n", "1"], ["-k", "second"]):
        # Without its own folder, pytest would also delete the files of earlier runs.
        subprocess.run(
            [sys.executable, "-m", "pytest", "--times=times.json", "--basetemp=temp", *flags],
            cwd=tmp_path,
            env=os.environ | {"PYTHONPATH": str(ROOT / "tests")},
            check=True,
        )
    first, second = read_durations(tmp_path / "times.json").values()
    assert (first.cases, second.cases) == (2, 1)
    assert first.cpu_s >= first.fixtures_s["test_suite.py::shared"] >= 0.1
    assert "test_suite.py::shared" not in second.fixtures_s


def test_a_workflow_runs_the_nightly_tests() -> None:
    """It has a schedule and the optional programs."""
    text = (ROOT / ".github/workflows/nightly.yml").read_text(encoding="utf-8")
    workflow = yaml.load(text, Loader=yaml.BaseLoader)
    assert workflow["on"]["schedule"]
    assert workflow["jobs"]["nightly"]["steps"][-1]["run"] == ".ci/equipped make nightly"
