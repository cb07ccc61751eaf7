"""Run a small version of every benchmark in CI; see tests/bench/conftest.py."""

import re
import shutil
import subprocess
import sys
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path

import pytest


def test_a_bench_without_small_sizes_fails(tmp_path: Path) -> None:
    """For a file without small sizes, there is a test that fails and says what is missing."""
    spec = spec_from_file_location("benches", Path(__file__).parents[1] / "bench" / "conftest.py")
    assert spec is not None
    assert spec.loader is not None
    benches = module_from_spec(spec)
    spec.loader.exec_module(benches)
    (tmp_path / "test_new_bench.py").write_text("def test_nothing():\n    assert False\n")
    module = benches.in_small(tmp_path / "test_new_bench.py", "test_new_bench")
    module.test_nothing()
    with pytest.raises(pytest.fail.Exception, match=r"test_new_bench\.py has no IN_SMALL"):
        module.test_has_small_sizes()


NOISY_BENCHMARKS = """
import pytest

pytestmark = pytest.mark.bench
RATIOS = {"noisy": [1.1, 0.9], "slower": [1.1, 1.05], "broken": [2, 0.9], "steady": [0.5]}

@pytest.mark.parametrize("name", RATIOS)
def test_ratio(name, expect):
    ratio = RATIOS[name].pop(0)
    expect(lambda: ratio, {name: 1})
"""


def test_a_narrow_miss_is_repeated_once_at_the_end(tmp_path: Path) -> None:
    """The second result decides, and both are printed. A wide miss gets no second chance."""
    tests = Path(__file__).parents[1]
    shutil.copy(tests / "bench" / "conftest.py", tmp_path)
    shutil.copytree(tests / "timing", tmp_path / "timing")
    (tmp_path / "test_noise.py").write_text(NOISY_BENCHMARKS)
    command = [sys.executable, "-m", "pytest", "-v", "-m", "bench", "--color=no"]
    process = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    outcomes = re.findall(r"\[(\w+)\] (PASSED|FAILED)", process.stdout)
    assert outcomes == [
        ("broken", "FAILED"),
        ("steady", "PASSED"),
        ("noisy", "PASSED"),
        ("slower", "FAILED"),
    ]
    ratios = re.findall(r"^(first|second) +(\S+).* noisy$", process.stdout, re.MULTILINE)
    assert ratios == [("first", "1.1"), ("second", "0.9")]
    assert "Regression bounds exceeded: 2 of 4." in process.stdout
