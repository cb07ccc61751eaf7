"""Tests that the guides and the reference of the models agree with the models."""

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
CLIENTS_GUIDE = (DOCS / "guides" / "clients.md").read_text(encoding="utf-8")
REFERENCE = (DOCS / "reference" / "models.md").read_text(encoding="utf-8")
SAMPLE_LINES = (
    (
        "raft, etcd",
        "crash n1 n2; restart n1; crash leader until 8s; pause follower; resume n1; slow_disk n1 "
        "takes 2s; clock_drift n1 50000",
    ),
    (
        "raft, etcd",
        "isolate leader; reconnect n1; partition n1 n2 | n3; block n1 to n2; heal; loss 0.3 until"
        " 8s",
    ),
    ("raft, etcd", "timeout n2; transfer to n2; align_timers; set_timeout n1 from 3s to 4s"),
    ("raft, etcd", "change n1 n2; change n1 n2 learners n3; force_new_cluster n1; snapshot n1"),
    ("raft", "x=4; request x=4 to n2"),
    (
        "etcd",
        "put a 1; get a; get a at 2; get /pods/ prefix; delete a; delete /pods/ prefix; etcdctl "
        "get a --rev=2",
    ),
    ("etcd", "watch a; watch /pods/ prefix from 2; compact 3; defrag; alarm list; alarm disarm"),
    ("etcd", "txn if create a = 0 then put a 1 and put b 2 else get a"),
    ("etcd", "grant 7 5; put a 1 lease 7; keep_alive 7; time_to_live 7; revoke 7"),
    ("etcd", "n2: put a 1; get a serializable"),
    ("borg, scheduler", "crash m1 until 8s; restart m1; pause m1; resume m1; crash scheduler"),
    ("borg", "crash master; crash masters; partition b1 | b2 b3 b4 b5; heal"),
    ("borg", "submit report tasks=3 cpu=2 duration=10s; usage web 100% until 20s; cancel web"),
    ("borg", "margin 50%; scorer best_fit"),
    (
        "scheduler",
        "cordon m1; uncordon m1; drain m1; taint m1 gpu=yes:NoExecute; untaint m1 gpu; label m1 "
        "disk=ssd; unlabel m1 disk",
    ),
    ("scheduler", "delete web; ungate web; bind web m1; crash apiserver"),
    (
        "service",
        "crash web-1; delete web-1; unready web-1 web-2 until 8s; ready web-1; start web-4; scale"
        " 5; rollout; rate 20; grace 2s; sync_period 1s; affinity ClientIP; connections 6; mode "
        "ipvs lc",
    ),
)
"""Models, and examples of the forms in docs/reference/faults.md that they accept."""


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
    """The model accepts each of its sample lines."""
    settings = {"objects": [node("m1"), pod("web")]} if model in {"borg", "scheduler"} else {}
    samples = [lines for names, lines in SAMPLE_LINES if model in names.split(", ")]
    for line in "; ".join(samples).split("; "):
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
    assert "`grant 7 1` gives a lease of 2 s" in CLIENTS_GUIDE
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
