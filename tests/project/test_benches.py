"""Run a small version of every benchmark in CI; see tests/bench/conftest.py."""

from __future__ import annotations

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
