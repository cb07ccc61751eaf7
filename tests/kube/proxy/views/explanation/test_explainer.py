"""`run.explain` answers the usual questions about a Service, and agrees with the run."""

import re
from dataclasses import replace

import pytest
from hypothesis import example, given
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
@example(
    ["at 200 start web-2", "at 400 kill web-1"],
    {"mode": "ipvs", "protocol": "UDP", "internal_policy": "Local", **LOCAL},
    0.5,
)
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
    if match := re.search(r"still sent to (.+), which", text):
        # The sentence has the step of the first loss, and names the Pods of the later ones, too.
        losses = [list_losses_after_death(run, pod) for pod in re.findall(r"web-\d+", match[1])]
        assert all(indexes and max(indexes) >= entry.step for indexes in losses)
        assert any(entry.step in indexes for indexes in losses) or "more" in match[1]
    if match := re.search(r"(web-\d+) is now a ready endpoint", text):
        assert any(is_ready for _, is_ready, *_ in run[entry.step].frame.slice), match[1]


def list_losses_after_death(run, pod):
    return [
        request.index
        for death in (*run.where("kill", actor=pod), *run.where("gone", actor=pod))
        for request in run.where("request")
        if request.detail.outcome == "lost"
        and request.detail.endpoint.startswith(f"{death.detail.ip}:")
        and death.time_us <= request.time_us + 1_000
    ]


def test_the_fallback_has_the_time_of_its_sync():
    """The time of the question does not matter."""
    run = service.simulate("at 1s delete web-1", pods=1, grace_ms=4000, duration="3s")
    (entry,) = (entry for entry in run.explain("web-1").causes if "fall back" in entry.text.en)
    assert entry.time_us == run.where("synced")[-1].time_us
