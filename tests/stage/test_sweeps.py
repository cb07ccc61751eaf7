import gc
import os
import random
import subprocess
import sys
import threading
import time
import warnings
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from itertools import count, product
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import numpy as np
import pandas as pd
import pytest

from k8sedu import raft, service, sweep
from k8sedu.host import batches
from k8sedu.host.batches import SweepError
from k8sedu.limits import TRIALS, LimitError

WITHOUT_FORK = """
import multiprocessing, os
from k8sedu.host import batches, processes

if hasattr(os, "fork"):
    del os.fork
processes.usable_cpus = lambda: 2
batches.SPAWN_S = 0
batches.TRIAL_S = 1e-9
from k8sedu import sweep
from k8sedu.raft.sim.experiments import fig16, runner

runner.MIN_PARALLEL_TRIALS = 0

print("start", flush=True)
FACTOR = 3

def measure(n):
    return {"product": FACTOR * n, "is_worker": multiprocessing.parent_process() is not None}

print(sweep(measure, n=range(4)).values.tolist())
print(len(fig16(["150-200", "150-300"], trials=2, progress=False)))
"""


@pytest.fixture
def at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let all calls after the first one run on two workers."""
    monkeypatch.setattr(batches, "TRIAL_S", 0)
    monkeypatch.setattr(batches, "FORK_S", -1)
    monkeypatch.setattr(batches, "SPAWN_S", -1)
    monkeypatch.setattr("k8sedu.host.processes.usable_cpus", lambda: 2)


def list_terms(size: int, seed: int) -> pd.DataFrame:
    run = raft.simulate("at 500 crash leader", size=size, seed=seed, duration="1s")
    return run.to_dataframe("terms")


def test_the_rows_are_those_of_a_plain_loop(at_once: None) -> None:
    """They are the same in this process, on workers, and with an executor."""
    grid = {"size": np.array([3, 5]), "seed": range(3)}
    tables = [list_terms(n, seed).assign(size=n, seed=seed) for n in (3, 5) for seed in range(3)]
    loop = pd.concat(tables, ignore_index=True)
    loop = loop[["size", "seed", *loop.columns[:-2]]]
    with ThreadPoolExecutor(2) as threads:
        for how in ({"workers": 1}, {}, {"executor": threads}):
            pd.testing.assert_frame_equal(sweep(list_terms, **grid, **how), loop)
    assert gc.isenabled()


def test_dask_gives_the_same_rows() -> None:
    """The function is one that no worker could import."""
    distributed = pytest.importorskip("distributed")
    options = {"processes": False, "dashboard_address": None, "protocol": "inproc://"}
    with distributed.Client(n_workers=1, **options) as client:
        table = sweep(lambda a, b: a * b, a=[1, 2], b=[3, 4], executor=client)
    assert table.result.tolist() == [3, 4, 6, 8]


@pytest.mark.parametrize(
    ("result", "columns"),
    [
        (np.float64(1.5), {"result": [1.5]}),
        ({"a": 1, "b": "x"}, {"a": [1], "b": ["x"]}),
        ({"n": 7, "a": 1}, {"a": [1]}),
        ({"n": 8}, {"result_n": [8]}),
        ([1, 2], {"result": [1, 2]}),
        ([{"a": 1}, {"a": 2}], {"a": [1, 2]}),
        (pd.Series({"a": 1, "b": 2}), {"a": [1], "b": [2]}),
        (pd.Series(["x", "x"], name="pod").value_counts(), {"pod": ["x"], "count": [2]}),
        (pd.DataFrame({"a": [1, 2]}, index=[5, 9]), {"a": [1, 2]}),
        (pd.DataFrame({"a": [1]}, index=["max"]), {"index": ["max"], "a": [1]}),
        (pd.DataFrame({"a": [1]}).set_index("a", drop=False), {"a": [1]}),
        (pd.DataFrame({"a": []}), {"a": []}),
        (pd.DataFrame({"a": [1, 3]}).quantile([0, 0.5]), {"index": [0, 0.5], "a": [1, 2]}),
        (pd.DataFrame({"a": [1, 3]}, index=[False, True]), {"index": [False, True], "a": [1, 3]}),
        (pd.DataFrame({"a": [1]}, index=[[0], [4]]), {"level_0": [0], "level_1": [4], "a": [1]}),
        (
            pd.DataFrame({"a": [1]}, index=[pd.Interval(0, 5)]),
            {"index": [pd.Interval(0, 5)], "a": [1]},
        ),
        (pd.DataFrame({"count": [4]}), {"count": [4]}),
        (pd.Series([3, 3, 5]).value_counts(), {"index": [3, 5], "count": [2, 1]}),
        (pd.Series([3, 3, 5]).value_counts().to_frame(), {"index": [3, 5], "count": [2, 1]}),
        (pd.Series([0]).value_counts(normalize=True), {"index": [0], "proportion": [1]}),
        (pd.Series({3: 2, 5: 3}), {"index": [3, 5], "result": [2, 3]}),
        (pd.Series([2, 3]), {"result": [2, 3]}),
        (pd.Series([2, 3], index=[5, 9], name="a"), {"a": [2, 3]}),
    ],
)
def test_each_kind_of_result(result: Any, columns: dict[str, list[Any]]) -> None:
    """The setting stands in front of each of its rows."""
    rows = len(next(iter(columns.values())))
    assert sweep(lambda n: result, n=7).to_dict("list") == {"n": [7] * rows, **columns}


@pytest.mark.parametrize("missing", [None, np.nan])
@pytest.mark.parametrize(
    ("other", "column"),
    [({"a": 1}, "a"), (pd.DataFrame({"a": [1]}), "a"), (1, "result"), (None, "result")],
)
def test_a_missing_result_adds_no_column(missing: Any, other: Any, column: str) -> None:
    """Its row has only the settings."""
    table = sweep(lambda n: other if n else missing, n=[0, 1])
    assert list(table) == ["n", column]
    assert table[column].isna().tolist() == [True, other is None]


def test_each_kind_of_setting() -> None:
    """Texts and groups of settings are single values, and pairs can be grouped by."""
    clients = raft.Clients(2)
    table = sweep(lambda **_: 1, a="xy", b=clients, c=[[1, 2], (3, 4)], d={10, 9}, e=iter([0.5]))
    assert table.values.tolist()[1] == ["xy", clients, (1, 2), 10, 0.5, 1]
    assert table.groupby("c").result.sum().tolist() == [2, 2]


def test_only_long_work_starts_workers(monkeypatch: pytest.MonkeyPatch) -> None:
    """Short work stays in this process."""
    monkeypatch.setattr("k8sedu.host.processes.usable_cpus", lambda: 2)
    monkeypatch.setattr(batches, "SPAWN_S", batches.FORK_S)
    assert set(sweep(lambda n: os.getpid(), n=range(3)).result) == {os.getpid()}
    pids = sweep(lambda n: time.sleep(0.05) or os.getpid(), n=range(12)).result
    assert pids.iloc[0] == os.getpid() != pids.iloc[-1]


@pytest.mark.parametrize("workers", [1, 2])
def test_an_error_names_the_first_settings_that_fail(at_once: None, workers: int) -> None:
    """A notebook also shows the line of the mistake."""
    with pytest.raises(SweepError, match="with a=2, b=0 failed: ZeroDivisionError") as caught:
        sweep(lambda a, b: int(a) / b, a=np.arange(2, 9), b=[1, 0], workers=workers)
    assert "lambda a, b: int(a) / b" in "".join(caught.value._render_traceback_())


def test_a_dead_worker_is_reported_with_its_settings(at_once: None) -> None:
    """The sweep does not wait for it."""
    with pytest.raises(SweepError, match=r"with n=3, .* worker process died"):
        sweep(lambda n: n == 3 and os._exit(1), n=range(5))


def test_each_warning_comes_once(at_once: None) -> None:
    """It also comes from a worker, and names the runs."""

    def measure(mode: str, seed: int) -> int:
        return len(service.simulate("", mode=mode, scheduler="lc", seed=seed, duration="0.3s"))

    with pytest.warns(UserWarning, match="in 2 of 4 runs, first with mode='nftables'") as caught:
        sweep(measure, mode=["ipvs", "nftables"], seed=range(2))
    assert [each.filename for each in caught] == [__file__]


def test_a_function_that_cannot_be_sent_runs_here(at_once: None) -> None:
    """A warning says why. A sweep inside a worker also stays in its process."""
    lock = threading.Lock()
    with pytest.warns(UserWarning, match="uses one core"):
        assert sweep(lambda n: n + lock.locked(), n=range(3)).result.tolist() == [0, 1, 2]
    with warnings.catch_warnings(action="error"):
        table = sweep(lambda n: sweep(lambda m: n * m, m=[1, 2, 3]).result.sum(), n=range(3))
    assert table.result.tolist() == [0, 6, 12]


def test_a_result_that_cannot_be_sent_names_its_settings(at_once: None) -> None:
    """The error also says what to do."""
    with pytest.raises(SweepError, match=r"with n=2, .* pass workers=1"):
        sweep(lambda n: n == 2 and threading.Lock(), n=range(4))


@pytest.mark.parametrize("create", [random.Random, np.random.default_rng, np.random.RandomState])
def test_a_shared_generator_keeps_the_calls_here(at_once: None, create: Any) -> None:
    """Its copies would repeat their numbers. A generator for each call may travel."""
    shared = create(7)
    with pytest.warns(UserWarning, match="share a random generator"):
        drawn = sweep(lambda n: shared.random(), n=range(5)).result.tolist()
    again = create(7)
    assert drawn == [again.random() for _ in range(5)]
    assert sweep(lambda own: own.random(), own=[create(1), create(7)]).result[1] == drawn[0]


def test_workers_do_not_repeat_numpys_numbers(at_once: None) -> None:
    """A forked worker inherits the state of the global generator."""
    table = sweep(lambda n: time.sleep(0.02) or (n and np.random.random()), n=range(9))
    assert table.result.is_unique


@pytest.mark.parametrize("module", [random, np.random])
def test_a_global_generator_keeps_the_calls_here(at_once: None, module: Any) -> None:
    """After a seed, the sweep draws the numbers of a plain loop."""
    module.seed(0)
    with pytest.warns(UserWarning, match="share the global generator"):
        table = sweep(lambda n: module.random(), n=range(5))
    module.seed(0)
    assert table.result.tolist() == [module.random() for _ in range(5)]


@pytest.mark.parametrize("module", [random, np.random])
def test_calls_that_seed_a_global_generator_may_travel(at_once: None, module: Any) -> None:
    """They depend only on their arguments."""

    def draw(seed: int) -> dict[str, float]:
        module.seed(seed)
        return {"number": module.random(), "pid": os.getpid()}

    table = sweep(draw, seed=range(3))
    assert table.number.tolist() == [draw(seed)["number"] for seed in range(3)]
    assert table.pid.iloc[-1] != os.getpid()


def test_an_executor_cannot_reuse_an_earlier_sweep() -> None:
    """Dask gives calls with equal arguments one result, which is wrong for a timed function."""
    with ThreadPoolExecutor(1) as threads:
        executor = SimpleNamespace(submit=cache(threads.submit))
        for _ in range(2):
            sweep(dict, n=range(3), executor=executor)
    assert executor.submit.cache_info()[:2] == (0, 6)


def test_progress_is_shown(capsys: pytest.CaptureFixture[str]) -> None:
    """It counts the runs."""
    sweep(lambda n: n, n=range(3), progress=True)
    assert "Sweeping: 0% (0/3 runs)" in capsys.readouterr().err


def test_mistakes_are_refused_with_a_sentence() -> None:
    """Too many combinations never start."""
    with pytest.raises(LimitError, match="combinations is 100,000,000"):
        sweep(pytest.fail, a=range(10_000), b=range(10_000))
    with pytest.raises(LimitError, match="a has more than"):
        sweep(pytest.fail, a=count())
    with pytest.raises(SweepError, match="a has no values"):
        sweep(pytest.fail, a=[])
    with pytest.raises(SweepError, match="returns a run"):
        sweep(raft.simulate, size=[1])


def test_a_script_needs_no_guard_where_processes_cannot_fork(tmp_path: Path) -> None:
    """The script runs once, and its function reaches the workers."""
    (tmp_path / "script.py").write_text(WITHOUT_FORK, encoding="utf-8")
    done = subprocess.run(
        [sys.executable, "script.py"], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    rows = [[n, 3 * n, n > 0] for n in range(4)]
    assert (done.stdout, done.stderr) == (f"start\n{rows}\n2\n", "")


def test_each_row_has_the_settings_of_its_call() -> None:
    """The last setting varies fastest, and a call can return any number of rows."""
    table = sweep(lambda a, b, c: [f"{a}{b}{c}"] * b, a=[7, 8], b=range(3), c=["x", "y"], workers=1)
    calls = product([7, 8], range(3), "xy")
    assert table.values.tolist() == [[a, b, c, f"{a}{b}{c}"] for a, b, c in calls for _ in range(b)]


@pytest.mark.parametrize("value", ["xy", b"xy", {"x": 1, "y": 2}, np.array(5), None])
def test_a_single_value_reaches_the_call_whole(value: Any) -> None:
    """It is not a list of values, even if Python could iterate over it."""
    assert sweep(lambda given: given is value, given=value).result.tolist() == [True]


def test_arrays_and_sets_as_values_and_results() -> None:
    """A set has its numbers first. The rows of a matrix are pairs, and a vector is several rows."""
    assert sweep(dict, n={"b", 10, "a", 9}, workers=1).n.tolist() == [9, 10, "a", "b"]
    table = sweep(lambda pair: 2 * pair, pair=np.array([[1, 2]]))
    assert table.values.tolist() == [[(1, 2), 2], [(1, 2), 4]]
    assert sweep(lambda: pd.Series([1, 2])).to_dict("list") == {"result": [1, 2]}
    assert len(sweep(lambda: np.array(5))) == 1


def test_wrong_arguments_are_refused_before_any_call() -> None:
    """Each error says what is expected."""
    with pytest.raises(SweepError, match="expected a function"):
        sweep(7, n=[1])
    with pytest.raises(SweepError, match="expected a Dask client"):
        sweep(pytest.fail, executor=4)
    with pytest.raises(ValueError, match="workers"):
        sweep(pytest.fail, workers=0)


def test_labels_of_a_result_become_columns_and_rows_are_renumbered() -> None:
    """One named level is enough. A set of numbers is sorted, although it iterates as 8, 1."""
    index = pd.MultiIndex.from_tuples([("n1", 4)], names=["node", None])
    table = sweep(lambda n: pd.Series([2 * n], index=index), n={8, 1}, workers=1)
    assert list(table) == ["n", "node", "level_1", "result"]
    assert list(table.itertuples()) == [(0, 1, "n1", 4, 2), (1, 8, "n1", 4, 16)]


def test_a_label_that_is_also_a_column_comes_once() -> None:
    """The other levels of the index still become columns."""
    result = pd.DataFrame({"node": ["n1"], "term": [2]}).set_index("term")
    table = sweep(lambda: result.set_index("node", drop=False, append=True))
    assert table.to_dict("list") == {"term": [2], "node": ["n1"]}


def test_groups_stay_beside_a_column_of_the_same_name() -> None:
    """This holds even in a call whose groups equal their counts by chance."""

    def count_per_period(first_ms: int) -> pd.DataFrame:
        steps = pd.DataFrame({"time_ms": [first_ms]})
        return steps.groupby(steps.time_ms // 500)[["time_ms"]].count()

    table = sweep(count_per_period, first_ms=[500, 1_500], workers=1)
    assert (list(table.index_time_ms), list(table.time_ms)) == ([1, 3], [1, 1])


def test_a_run_is_refused_among_other_results() -> None:
    """Thousands of runs would fill the memory."""
    with pytest.raises(SweepError, match="returns a run"):
        sweep(lambda: {"size": 1, "run": raft.simulate(size=1, duration="1ms")})


def test_a_setting_can_have_as_many_values_as_the_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    """One more is refused."""
    monkeypatch.setattr(TRIALS, "most", 2)
    assert len(sweep(dict, n=[1, 2], workers=1)) == 2
    with pytest.raises(LimitError, match="n has more than 2 values"):
        sweep(pytest.fail, n=[1, 2, 3])
