"""A pytest plugin that marks the tests that slow.txt and nightly.txt list, and samples seeds and
the repetitions in sampled.txt. fast.txt overrides slow.txt.

The hooks of tests/conftest.py would not see the doctests of the package.
"""

from collections import defaultdict
from collections.abc import Container, Generator, Iterable
from pathlib import Path
from typing import Any

import pytest
from support.needs import needs_of

from timing.rotation import SAMPLE_NUMBER, VARIABLE, is_in_sample

TESTS = Path(__file__).parents[1]


def _read_ids(name: str) -> list[str]:
    lines = (TESTS / name).read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


FAST = frozenset(_read_ids("fast.txt"))
SLOW = frozenset(_read_ids("slow.txt"))
FILES_WITH_FAST_TESTS = frozenset(line.partition("::")[0] for line in FAST)
SLOW_FILES = frozenset(
    TESTS.parent / line for line in SLOW - FILES_WITH_FAST_TESTS if "::" not in line
)
NIGHTLY = tuple(_read_ids("nightly.txt"))
SAMPLED = tuple(_read_ids("sampled.txt"))
SAMPLE_STRIDE = 3


def is_listed(function: str, lines: Container[str]) -> bool:
    """Return whether a list names a test function or its file."""
    return function in lines or function.partition("::")[0] in lines


def add_to_list(path: Path, functions: Iterable[str]) -> None:
    """Add test functions to a list, and sort it below its comments."""
    lines = path.read_text(encoding="utf-8").splitlines()
    comments = [line for line in lines if line.startswith("#")]
    tests = {*lines, *functions} - {"", *comments}
    path.write_text("\n".join([*comments, *sorted(tests), ""]), encoding="utf-8", newline="\n")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Do not even import a module without examples, or a slow file if no slow test is wanted."""
    # Without its package loaded, pytest would run a module twice, and define its classes twice.
    if collection_path.name == "__init__.py":
        return None
    if config.option.markexpr.startswith("not slow") and collection_path in SLOW_FILES:
        return True
    if collection_path.suffix == ".py" and not collection_path.name.startswith("test_"):
        return b">>> " not in collection_path.read_bytes() or None
    return None


def _is_slow(item: pytest.Item) -> bool:
    function = item.nodeid.partition("[")[0]
    return is_listed(function, SLOW) and not is_listed(function, FAST)


def _is_fast(item: pytest.Item) -> bool:
    return not _is_slow(item) and not needs_of(item)


def _belongs_to_make_slow(item: pytest.Item) -> bool:
    return not item.nodeid.startswith(NIGHTLY) and not _is_fast(item)


def _group_repetitions(cases: list[pytest.Function]) -> Iterable[list[pytest.Function]]:
    """Return the groups of cases that only repeat each other: those that differ in nothing but
    their seed, and those that sampled.txt lists.
    """
    groups: dict[object, list[pytest.Function]] = defaultdict(list)
    for case in cases:
        parameters = getattr(getattr(case, "callspec", None), "params", {})
        # Parameters need not be hashable, and the cases of a product share their objects.
        subject = tuple(id(value) for name, value in parameters.items() if name != "seed")
        groups["listed" if case.nodeid.startswith(SAMPLED) else subject].append(case)
    return groups.values()


@pytest.hookimpl(wrapper=True)
def pytest_pycollect_makeitem() -> Generator[None, Any, Any]:
    """Leave two of three slow repetitions to `make nightly`. This hook gets all cases of one
    function, even if only one of them was asked for.
    """
    cases = yield
    # A function with nightly cases has chosen its sample itself.
    if isinstance(cases, list) and not any(case.get_closest_marker("nightly") for case in cases):
        for group in _group_repetitions(list(filter(_belongs_to_make_slow, cases))):
            for place, case in enumerate(group):
                if not is_in_sample(place, min(SAMPLE_STRIDE, len(group))):
                    case.add_marker(pytest.mark.nightly)
    return cases


def pytest_report_header() -> str:
    """Say how to run this sample again."""
    return f"sample of seeds and repetitions: {VARIABLE}={SAMPLE_NUMBER}"


@pytest.hookimpl(trylast=True)  # after `needs` has marked the test
def pytest_itemcollected(item: pytest.Item) -> None:
    """Mark a test that a list names."""
    if _is_slow(item):
        item.add_marker(pytest.mark.slow)
    if item.nodeid.startswith(NIGHTLY) and not _is_fast(item):
        item.add_marker(pytest.mark.nightly)
