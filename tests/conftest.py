"""Shared settings of all tests: the number of random examples, recorded responses of real systems,
and the reports of failures.

`HYPOTHESIS_PROFILE` selects the number of examples per property: `dev` (the default), `ci` (in
`make test` and CI), `nightly`.

`K8SEDU_CONFORMANCE` is a folder with larger recordings in the form of tests/conformance/. A test
reads the files that it finds there, or else the project's own. Data that may not be copied into the
project (cluster traces without a license) is found only there; without it, its tests are skipped.
"""

import gc
import linecache
import os
import signal
import sys
import threading
from collections.abc import Generator, Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers
from support import needs
from timing import tiers
from timing.durations import Stopwatch

# If pytest loaded this package itself, for its doctests, it would lack its older names.
import k8sedu.kube  # noqa: F401 (see above)
from k8sedu.host.gc_pauses import free_memory, resident_bytes
from k8sedu.own_releases import set_defaults

KEPT_BYTES = pytest.StashKey[int]()
"""The memory of this process after its last full garbage collection."""
MAX_GARBAGE_BYTES = 1_000_000_000
CACHED = type(cache(print))
OWN_RECORDINGS = Path(__file__).parent / "conformance"
CONFORMANCE = Path(os.environ.get("K8SEDU_CONFORMANCE") or OWN_RECORDINGS)

# A shared machine may be slow, so examples have no deadline; pytest's timeout limits the test. A
# failure prints a blob to repeat it.
settings.register_profile(
    "dev",
    max_examples=60,
    derandomize=True,
    deadline=None,
    print_blob=True,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.register_profile("ci", settings.get_profile("dev"), max_examples=25)
# `make nightly` passes its SEED instead, which Hypothesis ignores if it derandomizes.
settings.register_profile(
    "nightly", settings.get_profile("dev"), derandomize=False, database=None, max_examples=200
)
settings.load_profile(os.environ.get("HYPOTHESIS_PROFILE", "ci" if os.environ.get("CI") else "dev"))
# Hypothesis parses each loaded module of the project, to use its constants in examples. That is
# slow, and the examples would depend on what other tests have imported. It has no setting.
providers.is_local_module_file = lambda _path: False


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options that time a tier and that update stored results."""
    parser.addoption(
        "--accept",
        action="store_true",
        help="store today's results as the expected ones, in tests/transcripts and tests/compat",
    )
    parser.addoption("--times", type=Path, help="write how long each test took to this JSON file")


def pytest_configure(config: pytest.Config) -> None:
    """Turn on the plugins. Run the garbage collector less often, because it would take a tenth of
    the suite's time. Benchmarks keep Python's setting, which users have.
    """
    config.pluginmanager.register(needs)
    config.pluginmanager.register(tiers)
    if path := config.getoption("--times", None):
        config.pluginmanager.register(Stopwatch(path))
    if config.option.markexpr != "bench":
        gc.set_threshold(50_000, 10, 20)


@pytest.hookimpl(wrapper=True)
def pytest_collect_file(file_path: Path) -> Generator[None, list[Any], list[Any]]:
    """Do not search a file of this folder for doctests if its text has none."""
    collectors = yield
    if collectors and b">>> " not in file_path.read_bytes():
        return [one for one in collectors if type(one).__name__ != "DoctestModule"]
    return collectors


def pytest_collection_finish() -> None:
    """Forget the source files that were read to find doctests. Otherwise, each doctest checks all
    of them for changes.
    """
    linecache.clearcache()


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Run a conformance test once for each file that matches its marker."""
    marker = metafunc.definition.get_closest_marker("conformance")
    if marker is None:
        return
    (pattern,) = marker.args
    files = sorted(CONFORMANCE.glob(pattern)) or sorted(OWN_RECORDINGS.glob(pattern))
    missing = pytest.param(
        None,
        id=f"conformance-{Path(pattern).name}",
        marks=pytest.mark.skip(reason=f"{CONFORMANCE} has no {pattern}; set K8SEDU_CONFORMANCE"),
    )
    metafunc.parametrize(
        "conformance_path",
        [pytest.param(file, id=f"conformance-{file.name}") for file in files] or [missing],
    )


@pytest.hookimpl(trylast=True)  # after `-m` has chosen the tests
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Run slow tests first in each half: two processes each start with one half, and the short
    tests at the end can be divided evenly.
    """
    first = [
        item
        for item in items
        if _is_long(item) and "[zh/" not in item.nodeid and "test_slides" not in item.nodeid
    ]
    early = set(first)
    second = [item for item in items if _is_long(item) and item not in early]
    short = [item for item in items if not _is_long(item)]
    middle = max(0, len(items) // 2 - len(first))
    items[:] = first + short[:middle] + second + short[middle:]


def _is_long(item: pytest.Item) -> bool:
    """Return whether a test runs a lesson or controls a browser."""
    fixtures = getattr(item, "fixturenames", ())
    return "copied_kernels" in fixtures or "chromium" in needs.needs_of(item)


@pytest.fixture(scope="session", autouse=True)
def _own_settings(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Keep commands out of the developer's data folder. Turn progress off, because a busy machine
    would add it to output that a test compares.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("K8SEDU_HOME", str(tmp_path_factory.mktemp("home")))
        patch.setenv("K8SEDU_PROGRESS", "off")
        yield


@pytest.fixture(autouse=True)
def _no_named_release() -> Iterator[None]:
    """Undo the `set_defaults` of a stored notebook."""
    yield
    set_defaults("")


@pytest.fixture(autouse=True)
def _no_open_figures() -> Iterator[None]:
    """Close the figures of a test, because Matplotlib warns from the 21st open figure on."""
    yield
    if "matplotlib.pyplot" in sys.modules:
        sys.modules["matplotlib.pyplot"].close("all")


@pytest.fixture
def small_heap() -> Iterator[None]:
    """Hide all earlier objects from the garbage collector, which would take seconds for them."""
    gc.freeze()
    with pytest.MonkeyPatch.context() as patch:
        for name in ("freeze", "unfreeze"):  # `pause_gc` would bring them back
            patch.setattr(gc, name, lambda: None)
        yield
    gc.unfreeze()


@pytest.fixture(scope="module", autouse=True)
def _no_leftovers(request: pytest.FixtureRequest) -> Iterator[None]:
    """Clean up after a test file. Which file comes next depends on slow.txt and on the workers."""
    yield
    # The runs and films that a file has cached would add up to gigabytes.
    for value in list(getattr(getattr(request.node, "obj", None), "__dict__", {}).values()):
        if isinstance(value, CACHED) and value.__module__ == request.node.obj.__name__:
            value.cache_clear()
    if "ipywidgets" in sys.modules:  # it keeps each open widget, with its whole film
        sys.modules["ipywidgets"].Widget.close_all()
    # With the suite's thresholds, old cycles are rarely collected, and a worker outgrows 10 GB.
    if resident_bytes() > request.config.stash.get(KEPT_BYTES, 0) + MAX_GARBAGE_BYTES:
        free_memory()
        request.config.stash[KEPT_BYTES] = resident_bytes()
    # After a kernel has failed to start, nbclient's event loop still collects signals. A later
    # test's Ctrl-C would then stop the next notebook.
    if threading.current_thread() is threading.main_thread():
        signal.set_wakeup_fd(-1)


@pytest.fixture(scope="session")
def browser() -> Iterator[Any]:
    """Return Chromium, which is started once. A process can only control one browser, so all tests
    share it.
    """
    from browser.chromium import (
        open_browser,
    )  # here, because a test suite without a browser may only use this file

    with open_browser() as chromium:
        yield chromium


@pytest.fixture(scope="session")
def copied_kernels(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """Return a folder for JUPYTER_PATH, whose kernels start at once because third-party packages
    are already loaded.
    """
    from browser.kernels import installed

    if not hasattr(os, "fork"):
        yield tmp_path_factory.mktemp("kernels")
        return
    folder = tmp_path_factory.mktemp("kernels")
    with installed(folder) as process:
        yield folder
        assert process.stdin is not None
        process.stdin.close()


@pytest.fixture
def quick_kernels(copied_kernels: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Use quick kernels in this test."""
    monkeypatch.setenv("JUPYTER_PATH", str(copied_kernels))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> object:
    """Add the seed of the run to the report of a failure, so that it can be repeated."""
    report = yield
    seeds = {
        name: value
        for name, value in getattr(item, "funcargs", {}).items()
        if name.endswith("seed")
    }
    seeds |= dict(item.user_properties)
    if report.when == "call" and report.failed and seeds:
        report.sections.append(
            (
                "to repeat this run",
                "\n".join(f"{name} = {value!r}" for name, value in seeds.items()),
            )
        )
    return report
