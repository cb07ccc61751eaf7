"""Tests for older module paths."""

import importlib
import pickle
import pkgutil
import subprocess
import sys
import warnings
from pathlib import Path

import pytest

from k8sedu.kube import scheduler
from k8sedu.kube.api.matching import volume_claims as claims
from k8sedu.kube.scheduler.state import table, volumes
from k8sedu.loading import renamed
from k8sedu.loading.renamed import RENAMED, current

OLD = "k8sedu.kube.scheduler.table"
ROOT = Path(__file__).parents[2]


def test_an_older_path_is_the_same_module() -> None:
    """A module is never loaded twice, so a class is the same object for every import path."""
    sys.modules.pop(OLD, None)
    with pytest.deprecated_call(match=f"{OLD} is called {table.__name__}"):
        assert importlib.import_module(OLD) is table
    assert table.__spec__ is not None
    assert (table.__name__, table.__spec__.name) == ("k8sedu.kube.scheduler.state.table",) * 2


def test_an_older_pickle_is_read() -> None:
    """A pickle contains the path that a class had when it was written."""
    stored = pickle.dumps(table.NodeTable, protocol=0).replace(
        table.__name__.encode(), OLD.encode()
    )
    with warnings.catch_warnings(action="ignore"):
        assert pickle.loads(stored) is table.NodeTable


def test_a_module_finds_the_names_that_it_has_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    """`package.module` and `module.name` lead to their current places."""
    monkeypatch.delattr(scheduler, "table", raising=False)  # an import of the older path sets it
    with pytest.deprecated_call(match="is called"):
        assert scheduler.table is table
    with pytest.deprecated_call(match="is called"):
        assert volumes.could_bind is claims.could_bind
    with pytest.raises(AttributeError, match="no attribute 'tabel'"):
        _ = scheduler.tabel


def test_the_warning_names_the_line_that_imports() -> None:
    """The warning refers to the line with the older path."""
    sys.modules.pop(OLD, None)
    with pytest.deprecated_call() as told:
        importlib.import_module(OLD)
    assert "importlib" not in told[0].filename


def test_only_developers_see_the_warning() -> None:
    """The output of a user's program does not change; `python -W default` shows the lines to
    change.
    """
    program = f"import {OLD} as table; print(table.NodeTable.__name__)"
    plain, told = (
        subprocess.run(
            [sys.executable, *flags, "-c", program],
            capture_output=True,
            text=True,
            check=True,
            cwd=ROOT,
            timeout=600,
        )
        for flags in ([], ["-W", "default"])
    )
    assert (plain.stdout, plain.stderr) == ("NodeTable\n", "")
    assert told.stderr.startswith("<string>:1: DeprecationWarning: ")


def test_python_runs_a_module_by_its_older_path() -> None:
    """`python -m` accepts an older path, too."""
    spec = renamed.Finder.find_spec(OLD)
    assert spec is not None
    assert spec.loader is not None
    assert spec.loader.get_code(OLD).co_filename == table.__file__  # type: ignore[attr-defined] # typeshed's loaders are abstract


def test_an_entry_ends_at_something_that_is_there() -> None:
    """No entry hides an existing file, and each leads to a module or a name."""
    for old in RENAMED:
        assert not (ROOT / old.replace(".", "/")).with_suffix(".py").exists(), old
        assert pkgutil.resolve_name(current(old)) is not None, old


OLDER_VIEW = """
from k8sedu.raft.views.film import film
from k8sedu.etcd.views.two_trees import two_trees
from k8sedu import etcd, raft
assert raft.views.film is film and etcd.views.two_trees is two_trees
raft.views.term_timeline(None, axx=1)
"""


def test_a_view_in_a_folder_behaves_as_before() -> None:
    """Its older module does not hide the function of that name, and typos get a suggestion."""
    call = [sys.executable, "-c", OLDER_VIEW]
    done = subprocess.run(call, capture_output=True, text=True, check=False)
    assert done.stderr.strip().endswith("did you mean 'ax'?"), done.stderr
