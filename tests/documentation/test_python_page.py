"""Tests that the tables of docs/guides/python.md agree with the models."""

from __future__ import annotations

import ast
import re
from functools import cache
from pathlib import Path

import pytest

import k8sedu
from k8sedu import Trace, etcd
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.trace.verbs import VERB_OF, View, verbs_of

PAGE = (Path(__file__).parents[2] / "docs" / "guides" / "python.md").read_text(encoding="utf-8")
MODELS = ("raft", "etcd", "store", "borg", "scheduler", "service")
CODE = re.compile(r"`([^`]+)`")


def read_rows(last_heading: str, model: str) -> list[list[str]]:
    """Return a model's rows, without their first cell, in the tables with this last column."""
    tables = re.findall(
        rf"^\| models .*\| {last_heading} \|\n.*\n((?:\|.*\n)+)", PAGE, re.MULTILINE
    )
    rows = [line.strip("| ").split(" | ") for line in "".join(tables).splitlines()]
    chosen = [cells for models, *cells in rows if model in models.split(", ")]
    assert chosen
    return chosen


@cache
def sample_run(model: str) -> Trace:
    """Return a short run with the default settings."""
    if model == "store":
        return etcd.run_commands("put a 1")
    return getattr(k8sedu, model).simulate(duration="3s")


def list_verbs(view: View) -> str:
    """Return the verbs of a view. `plot` can draw a moment of any animation."""
    view = view._replace(chart=view.chart or view.animation)
    return ", ".join(verb for form, verb in VERB_OF.items() if getattr(view, form))


@pytest.mark.parametrize("model", MODELS)
def test_views(model: str) -> None:
    """The page has each view with exactly its verbs, and the default view comes first."""
    views = verbs_of(sample_run(model).system).views
    rows = read_rows("verbs", model)
    listed = {name: verbs for names, verbs in rows for name in CODE.findall(names)}
    assert listed == {name: list_verbs(view) for name, view in views.items()}
    assert next(iter(listed)) == next(iter(views))


@pytest.mark.parametrize("model", MODELS)
def test_columns(model: str) -> None:
    """The page has each table with all its columns, except those named after plugins."""
    run = sample_run(model)
    listed = {name.strip("`"): text.split(", ") for name, _, text in read_rows("columns", model)}
    assert listed == {
        name: [column for column in run.to_dataframe(name) if column.islower()]
        for name, view in verbs_of(run.system).views.items()
        if view.table
    }


@pytest.mark.parametrize("model", [model for model in MODELS if model != "store"])
def test_defaults(model: str) -> None:
    """Passing the listed defaults changes nothing."""
    rows = read_rows("settings, with their defaults", model)
    pairs = [setting.split("=") for (cell,) in rows for setting in CODE.findall(cell)]
    settings = {name: ast.literal_eval(value) for name, value in pairs}
    run = getattr(k8sedu, model).simulate(duration="3s", **settings)
    assert run.parameters == sample_run(model).parameters


@pytest.mark.parametrize("model", [model for model in MODELS if model != "store"])
def test_script_lines(model: str) -> None:
    """The model accepts each listed line."""
    settings = {"objects": [node("m1"), pod("web")]} if model in {"borg", "scheduler"} else {}
    for _, cell in read_rows("lines", model):
        for line in CODE.findall(cell.replace(r"\|", "|")):
            run = getattr(k8sedu, model).simulate(f"at 2s {line}", frames=False, **settings)
            assert len(run) > 0


@pytest.mark.parametrize("model", [model for model in MODELS if model != "store"])
def test_tables_without_frames(model: str) -> None:
    """Exactly the tables that the page names stay the same."""
    assert "the tables `terms`, `placements` and etcd's `requests`;" in PAGE
    scripts = {"raft": "x=1", "etcd": 'put a 1; request "put a 2" to n2; get a'}
    settings = {"script": scripts[model], "clients": 1} if model in scripts else {}
    simulate = getattr(k8sedu, model).simulate
    full, bare = (simulate(duration="3s", frames=on, **settings) for on in (True, False))
    for name in (name.strip("`") for name, *_ in read_rows("columns", model)):
        try:
            stays = bare.to_dataframe(name).equals(full.to_dataframe(name))
        except k8sedu.K8sEduError:
            stays = False
        assert stays == (name in {"terms", "placements"} or (model, name) == ("etcd", "requests"))


def test_a_short_ttl_is_raised() -> None:
    """The page says what `grant 7 1` gives."""
    assert "`grant 7 1` gives a lease of 2 s" in PAGE
    assert etcd.simulate("grant 7 1").to_dataframe("leases").ttl_s.tolist() == [2]


def test_min_sync_delays_the_third_change() -> None:
    """The first two syncs start as they would without a limit."""
    script = "at 100 unready web-1; at 400 ready web-1; at 700 unready web-1"
    runs = [k8sedu.service.simulate(script, nodes=1, min_sync_ms=ms) for ms in (0, 2_000)]
    free, limited = ([step.time_ms for step in run.where("sync_started")] for run in runs)
    assert limited == pytest.approx([*free[:2], free[0] + 2_000])


@pytest.mark.parametrize("line", ["kill web-1", "delete web-1", "scale 2", "rollout"])
def test_only_kill_ignores_the_grace(line: str) -> None:
    """The other lines that stop a Pod delete it gracefully."""
    short, long = (
        k8sedu.service.simulate(f"at 100 {line}", grace_ms=ms, duration="3s", frames=False)
        for ms in (0, 500)
    )
    assert (short.steps == long.steps) == line.startswith("kill")
