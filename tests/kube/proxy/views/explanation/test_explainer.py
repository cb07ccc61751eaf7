"""`run.explain` answers the usual questions about a Service, and agrees with the run."""

import re
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.pod_scripts import SERVICE_SCRIPTS, simulate_service
from support.script_laws import check_explanation
from support.user_scripts import examples

from k8sedu import K8sEduError, service
from k8sedu.kube.proxy.views.runs.tables import connections_of

pytestmark = pytest.mark.filterwarnings("ignore::k8sedu.sim.settings.SettingWarning")
PUBLISHING = (
    "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: LoadBalancer,"
    " selector: {app: web}, ports: [{port: 80}], publishNotReadyAddresses: true}}"
)
LOCAL = {"outside_per_s": 10, "external_policy": "Local"}
SETTINGS = st.fixed_dictionaries(
    {
        "mode": st.sampled_from(["iptables", "ipvs", "nftables", "userspace"]),
        "pods": st.integers(1, 3),
        "outside_per_s": st.just(10),
    },
    optional={
        "internal_policy": st.just("Local"),
        "external_policy": st.just("Local"),
        "affinity_seconds": st.just(60),
        "protocol": st.just("UDP"),
        "objects": st.just(PUBLISHING),
    },
)


@pytest.mark.parametrize(
    ("line", "settings", "name", "pattern"),
    [
        ("kill web-1", {}, "svc/web", "kill web-1.*still sent to web-1.*no longer lead to web-1"),
        ("kill web-1", {"services": 10_000}, "node-2", "has not finished a sync"),
        ("kill web-1", {"services": 500}, "client-1", "500 Services, writing the rules took"),
        ("kill web-1", {"mode": "userspace"}, "web", "tries the next Pod"),
        ("unready web-2", {}, "pod/web-2", "0 of 3 nodes.*unready web-2.*no longer a ready"),
        ("unready web-2", {"objects": PUBLISHING}, "web-2", "publishNotReadyAddresses"),
        ("unready web-1", {"pods": 1}, "web", "unready web-1.*rejected.*has no endpoints"),
        ("scale 4", {"requests_per_s": 0}, "web-4", "0 long-lived.*only for a new connection"),
        ("scale 3", {"affinity_seconds": 9}, "10.244.2.10", "Session affinity"),
        ("scale 3", {"outside_per_s": 5}, "outside", "SNAT.*instead of the client"),
        ("scale 2", {"pods": 2, **LOCAL}, "node-3", "no Pod of the Service runs on node-3"),
        ("scale 3", {"nodes": 2, **LOCAL}, "web-2", r"node-1 \(2\) and node-2 \(1\)"),
        ("scale 0", {"pods": 0}, "web", "selector app=web matches no"),
    ],
)
def test_stories(line, settings, name, pattern):
    """The answer names the cause."""
    run = simulate_service([f"at 300 {line}"], **settings)
    assert re.search(pattern, str(check_explanation(run, name)), re.DOTALL)


def test_a_waiting_sync_names_the_period():
    """The first change is synced at once, and only the second one waits."""
    script = ["at 100 sync_period 5s", "at 200 unready web-1", "at 1000 kill web-2"]
    run = simulate_service(script, nodes=1)
    assert "sync period" not in str(run.explain("web-1", at="350ms"))
    assert "waiting for the minimum sync period of 5 s" in str(run.explain("web-2", at="2s"))


def test_names_that_do_not_exist():
    """A later Pod is not created yet, and a typo gets a suggestion."""
    run = simulate_service(["at 1s scale 4"], requests_per_s=0)
    assert run.explain("web-4", at="500ms").state.en == "web-4: not created yet"
    with pytest.raises(K8sEduError, match="'node-2'"):
        run.explain("nod-2")


@pytest.mark.parametrize(("scheduler", "key"), [("sh", "client"), ("dh", "node")])
def test_hashing_keeps_one_pod(scheduler, key):
    """What the explanation says about a hash is what the requests do."""
    run = simulate_service([], mode="ipvs", scheduler=scheduler)
    assert "hashes" in str(run.explain("web"))
    assert len({(step.detail[key], step.detail.endpoint) for step in run.where("request")}) == 3


@examples(5)
@given(SERVICE_SCRIPTS, SETTINGS, st.floats(0, 1))
def test_generated_runs(script, settings, share):
    """Counts agree with the table, claims agree with the frames, and the future changes nothing."""
    run = simulate_service(script, **settings)
    for step in (run[round(share * (len(run) - 1))], run[-1]):
        past = replace(run, steps=run[: step.index + 1])
        for name in ("web", "outside", "client-2", "node-1", *step.frame.pods):
            explanation = check_explanation(run, name, step)
            assert explanation == past.explain(name, at=step)
            assert explanation.draw().time_us <= step.time_us
            for entry in explanation.causes:
                check_claim(run, entry)
        failed = [
            row
            for row in connections_of(run, step)
            if row.outcome in ("lost", "rejected", "dropped", "refused")
        ]
        text = str(run.explain("web", at=step))
        assert sum(map(int, re.findall(r"(\d+) connections? (?:is|are) ", text))) == len(failed)


def check_claim(run, entry):
    """Compare a sentence with its step."""
    text = entry.text.en
    if "keeps the source" in text:
        assert run[entry.step].detail.reason_code == "delivered"
    if "(SNAT)" in text:
        assert run[entry.step].detail.reason_code == "masqueraded"
    if match := re.search(r"still sent to (web-\d+)", text):
        deaths = (*run.where("kill", actor=match[1]), *run.where("gone", actor=match[1]))
        assert min(deaths).time_us <= entry.time_us + 1_000
    if match := re.search(r"(web-\d+) is now a ready endpoint", text):
        assert any(is_ready for _, is_ready, *_ in run[entry.step].frame.slice), match[1]


def test_the_fallback_has_the_time_of_its_sync():
    """The time of the question does not matter."""
    run = service.simulate("at 1s delete web-1", pods=1, grace_ms=4000, duration="3s")
    (entry,) = (entry for entry in run.explain("web-1").causes if "fall back" in entry.text.en)
    assert entry.time_us == run.where("synced")[-1].time_us
