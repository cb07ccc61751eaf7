"""Tests for functions with the arguments `trace` and `step`: they accept a step in every form."""

import inspect
from collections.abc import Callable, Iterator
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import k8sedu
from k8sedu import kube
from k8sedu.errors import K8sEduError
from k8sedu.loading.lazy import public_names
from k8sedu.trace import Trace

ROOT = Path(k8sedu.__file__).parent
POD = """
apiVersion: v1
kind: Pod
metadata: {name: web}
spec: {containers: [{name: web, image: nginx}]}
"""
RUNS: dict[str, Callable[[], Trace]] = {
    "kube": lambda: kube.simulate(POD, duration_s=20),
    "kube.kubelet": lambda: kube.kubelet.simulate(POD, duration_s=20),
}


def _functions() -> Iterator[Any]:
    """Return every public function with the arguments `trace` and `step`."""
    found: dict[Any, str] = {}
    for file in sorted(ROOT.rglob("__init__.py")):
        if "attach(__name__" in file.read_text(encoding="utf-8"):
            package = import_module(".".join(["k8sedu", *file.parent.relative_to(ROOT).parts]))
            for name in public_names(package):
                value = getattr(package, name)
                if callable(value) and not inspect.isclass(value):
                    found.setdefault(value, f"{package.__name__.removeprefix('k8sedu.')}.{name}")
    for function, name in found.items():
        if {"trace", "step"} <= set(inspect.signature(function).parameters):
            yield pytest.param(function, name, id=name)


@cache
def _run(name: str) -> Trace:
    """Return a short run of the system that a function belongs to."""
    system = max((system for system in RUNS if name.startswith(system)), key=len)
    return RUNS[system]()


def _plain(value: Any) -> Any:
    """Return a comparable value, because graphs and tables have no suitable `==`."""
    if hasattr(value, "adjacency"):
        return dict(value.adjacency())
    return value.to_csv() if hasattr(value, "to_csv") else value


@pytest.mark.parametrize(("function", "name"), [*_functions()])
def test_a_step_is_taken_in_every_form(function: Callable[..., Any], name: str) -> None:
    """A step can be an index, a negative index, a row of a table, or the step itself."""
    trace = _run(name)
    index = len(trace) * 2 // 3
    expected = _plain(function(trace, step=index))
    for step in (index - len(trace), np.int64(index), trace[index]):
        assert _plain(function(trace, step=step)) == expected


@pytest.mark.parametrize(("function", "name"), [*_functions()])
def test_a_missing_step_is_named(function: Callable[..., Any], name: str) -> None:
    """The error for a missing step contains the last one."""
    trace = _run(name)
    for step in (len(trace), "noon"):
        with pytest.raises(
            K8sEduError, match=f"{step} is not in .* expected 0 to {len(trace) - 1}"
        ):
            function(trace, step=step)


def test_the_functions_are_found() -> None:
    """The test above covers every system with such functions."""
    names = {param.values[1].rpartition(".")[0] for param in _functions()}
    assert {"kube", "kube.kubelet.views"} <= names
