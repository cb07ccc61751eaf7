"""Tests for the views of runs that were recorded without frames, as in long experiments."""

import importlib
import inspect
from annotationlib import Format
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from pkgutil import resolve_name
from typing import Any

import pytest

from k8sedu import K8sEduError, kube
from k8sedu.trace import NoFramesError, Trace
from k8sedu.trace.verbs import verbs_of

STORED = Path(__file__).parents[1] / "compat"
RUNS = {
    "docker": "0.1.0/traces/docker.jsonl",
    "raft": "0.1.0/traces/raft.jsonl",
    "etcd": "0.1.0/traces/etcd.jsonl",
    "mesos": "0.1.0/traces/mesos.jsonl",
    "swarm": "0.1.0/traces/swarm-services.jsonl",
    "borg": "0.1.0/traces/borg.jsonl",
    "kube": "0.2.0/traces/kube.jsonl",
    "kube.scheduler": "0.1.0/traces/kube-scheduler.jsonl",
    "kube.kubelet": "0.2.0/traces/kube-kubelet.jsonl",
    "kube.proxy": "0.1.0/traces/kube-proxy.jsonl",
}


def without_frames(system: str) -> Trace:
    trace = Trace.load(STORED / RUNS[system])
    return replace(trace, steps=tuple(step._replace(frame=None) for step in trace))


def views_of(system: str) -> dict[str, Callable[[Trace], Any]]:
    """Return the public functions in a system's views, and those behind its verbs, that need only a
    trace.
    """
    module = importlib.import_module(f"k8sedu.{system}.views")
    functions = {name: getattr(module, name) for name in module.__all__}
    for view in verbs_of(system).views.values():
        paths = filter(None, (view.animation, view.chart, view.table))
        functions |= {path: resolve_name(path) for path in paths}
    return {
        name: view
        for name, view in functions.items()
        if inspect.isfunction(view) and not name.startswith("_") and needs_only_a_trace(view)
    }


def needs_only_a_trace(view: Callable[..., Any]) -> bool:
    signature = inspect.signature(view, annotation_format=Format.STRING)
    first, *others = [*signature.parameters.values(), None]
    return (
        first is not None
        and first.annotation == "Trace"
        and all(
            each is None
            or each.default is not each.empty
            or each.kind in {each.VAR_POSITIONAL, each.VAR_KEYWORD}
            for each in others
        )
    )


@pytest.mark.parametrize("system", RUNS)
def test_a_view_works_without_frames_or_says_that_it_needs_them(system: str) -> None:
    """A view without frames raises no error of Python, but one sentence that tells the reader what
    to do.
    """
    trace, views = without_frames(system), views_of(system)
    assert views
    for view in views.values():
        with suppress(K8sEduError):
            view(trace)


def test_the_objects_of_a_run_need_frames() -> None:
    """The error names the step and the argument that records frames."""
    with pytest.raises(NoFramesError, match=r"^step 168 \(.*\) has no frame; .* frames=True\.$"):
        kube.object_graph(without_frames("kube"))
