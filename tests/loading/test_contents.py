"""Tests for what users see of public modules."""

import importlib
import pickle
import pydoc
from pkgutil import resolve_name

import pytest

from k8sedu import kube, mesos, raft
from k8sedu.loading.lazy import public_names
from k8sedu.raft.faults import FAULTS
from k8sedu.sim import faults

SYSTEMS = ("protocol", "raft", "etcd", "docker", "mesos", "swarm", "borg", "workload", "kube")


def listed(value: object) -> set[str]:
    """Return the names that the Tab key offers."""
    return {name for name in dir(value) if not name.startswith("_")}


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_tab_key_lists_only_public_names(system: str) -> None:
    """Helpers and modules that happen to be loaded are not listed."""
    package = importlib.import_module(f"k8sedu.{system}")
    views = [package.views] if "views" in public_names(package) else []
    for module in (package, *views):
        assert all(hasattr(module, name) for name in public_names(module))
        assert listed(module) == set(public_names(module))


def test_other_names_still_work() -> None:
    """A name that is not listed can be imported and read."""
    tables = importlib.import_module("k8sedu.raft.views.tables")
    assert "tables" not in dir(raft.views)
    assert resolve_name("k8sedu.raft.views:tables") is tables


def test_a_module_without_a_table_lists_what_it_defines() -> None:
    """Imported names, such as `NamedTuple`, are not listed."""
    assert {"majority", "tolerated_failures"} <= listed(raft.quorum)
    assert "load" in listed(kube.manifest)
    assert not {"annotations", "K8sEduError"} & (listed(raft.quorum) | listed(kube.manifest))


def test_faults_are_listed() -> None:
    """Completion and `help` show every fault that can be imported."""
    assert {kind.name for kind in FAULTS} <= listed(faults)
    assert "at MS crash NAME" in pydoc.render_doc(faults)


@pytest.mark.parametrize(
    ("path", "advice"),
    [
        ("raft:play", "did you mean run.play(), where run is the result of simulate()?"),
        ("mesos:drf_ledger", "did you mean mesos.views.drf_ledger?"),
        ("raft.views:simulate", "did you mean raft.simulate?"),
        ("raft.views:diagram", "_diagram'?"),
        ("mesos.views:captoin", "did you mean 'caption'?"),
        ("kube:simualte", "did you mean 'simulate'?"),
        ("course:compare", "did you mean k8sedu.compare or course.managers.compare?"),
        ("sim.faults:crahs", "did you mean 'crash'?"),
        ("sim:Netwrk", "did you mean 'Network'?"),
        ("raft:xyzzy", "has no attribute 'xyzzy'"),
    ],
)
def test_a_missing_name_gets_a_suggestion(path: str, advice: str) -> None:
    """The error names a similar name, or the module that has this name."""
    with pytest.raises(AttributeError) as error:
        resolve_name(f"k8sedu.{path}")
    assert str(error.value).endswith(advice)


def test_public_functions_can_be_sent_to_other_processes() -> None:
    """A function that suggests keywords is the same object under each of its paths."""
    for function in (raft.simulate, kube.simulate, mesos.views.ledger_film, raft.views.verdict):
        assert pickle.loads(pickle.dumps(function)) is function
