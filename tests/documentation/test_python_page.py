"""Tests that the guide to Python and the reference of the models agree with the models."""

from __future__ import annotations

import ast
import inspect
import re
from pathlib import Path

import pytest
from generator import models
from generator.models import MODELS, sample_run

import k8sedu
from k8sedu import etcd
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.trace.verbs import verbs_of

DOCS = Path(__file__).parents[2] / "docs"
PAGE = (DOCS / "guides" / "python.md").read_text(encoding="utf-8")
REFERENCE = (DOCS / "reference" / "models.md").read_text(encoding="utf-8")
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


@pytest.mark.parametrize("model", ["raft", "etcd"])
def test_defaults_in_words(model: str) -> None:
    """Every argument has a row, and passing the defaults that the rows state changes nothing."""
    simulate = getattr(k8sedu, model).simulate
    rows = dict(
        re.findall(r"^\| `(\w+)` \|.*?\| (.*) \|$", models.setting_table(model), re.MULTILINE)
    )
    assert rows.keys() == inspect.signature(simulate).parameters.keys() - models.SPELLED_OTHERWISE
    settings = {}
    for name, meaning in rows.items():
        if stated := re.search(r", by default (\(.*?\)|\d+|\"[\d.]+\")", meaning):
            settings[name] = ast.literal_eval(stated[1])
        elif stated := re.search(r"; (on|off) by default", meaning):
            settings[name] = stated[1] == "on"
    assert len(settings.keys() - {"release"}) == 7
    assert simulate(duration="3s", **settings).parameters == sample_run(model).parameters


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
    assert "the tables `terms`, `placements` and etcd's `requests`;" in REFERENCE
    scripts = {"raft": "x=1", "etcd": 'put a 1; request "put a 2" to n2; get a'}
    settings = {"script": scripts[model], "clients": 1} if model in scripts else {}
    simulate = getattr(k8sedu, model).simulate
    full, bare = (simulate(duration="3s", frames=on, **settings) for on in (True, False))
    for name in (name for name, view in verbs_of(full.system).views.items() if view.table):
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
    """Before 1.34, the first two syncs start as they would without a limit."""
    script = "at 100 unready web-1; at 400 ready web-1; at 700 unready web-1"
    runs = [
        k8sedu.service.simulate(script, nodes=1, min_sync_ms=ms, release="1.33")
        for ms in (0, 2_000)
    ]
    free, limited = ([step.time_ms for step in run.where("sync_started")] for run in runs)
    assert limited == pytest.approx([*free[:2], free[0] + 2_000])


@pytest.mark.filterwarnings("ignore:grace_ms= has no effect")
@pytest.mark.parametrize("line", ["kill web-1", "delete web-1", "scale 2", "rollout"])
def test_only_kill_ignores_the_grace(line: str) -> None:
    """The other lines that stop a Pod delete it gracefully."""
    short, long = (
        k8sedu.service.simulate(f"at 100 {line}", grace_ms=ms, duration="3s", frames=False)
        for ms in (0, 500)
    )
    assert (short.steps == long.steps) == line.startswith("kill")
