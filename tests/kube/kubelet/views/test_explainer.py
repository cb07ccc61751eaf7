"""`run.explain` answers the usual questions about a node's Pods, and agrees with the run."""

import re
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.pod_scripts import NODE_SCRIPTS, simulate_node
from support.script_laws import check_explanation
from support.user_scripts import examples

from k8sedu import K8sEduError


@pytest.mark.parametrize(
    ("behavior", "script", "name", "pattern"),
    [
        ("app: serves after 50s", [], "web", "startup probe of app fails.*3 of 3.*SIGTERM"),
        ("app: exits 0 at 2s", [], "app", "restart policy applies"),
        ("image app:1: cannot be pulled", [], "pod/web", "manifest unknown"),
        ("", ["at 5s fill app"], "web/app", "fill app.*limit of 200Mi.*restarts app"),
        ("", ["at 5s break app liveness"], "web", "break app liveness.*3 of 3.*restarts app"),
        ("", ["at 5s break app readiness"], "web", "READY 0/1.*break app.*gets no requests"),
        ("", ["at 5s kill web/pause"], "web", "kill web/pause.*new address"),
        ("", ["at 5s kill job"], "job", "kill job.*137.*not restarted"),
        (
            "app: ignores SIGTERM",
            ["at 5s delete web"],
            "web",
            "gone.*delete web.*grace period is over",
        ),
        ("", ["at 5s disconnect", "at 6s delete web"], "web", "Terminating.*unplugged"),
        ("app: answers 10 requests/s", ["at 5s send web 50"], "web", "send web 50.*queue"),
        ("work: uses 1900Mi, leaks 5Mi/s", [], "node-1", "MemoryPressure.*evicts job"),
    ],
)
def test_stories(behavior, script, name, pattern):
    """The state and the causes give the answer."""
    explanation = check_explanation(simulate_node(script, behavior), name)
    assert re.search(pattern, str(replace(explanation, history=())), re.DOTALL)


def test_a_mended_fault_is_not_blamed():
    """The container hangs by itself, long after its probe was mended."""
    run = simulate_node(["at 5s break app liveness until 6s"], "app: hangs at 20s")
    causes = run.explain("app").causes
    assert "times out" in causes[0].text.en
    assert not any(entry.line for entry in causes)


def test_pods_without_a_cause():
    """A healthy Pod has only a history, a later Pod has nothing, and a shared name is refused."""
    run = simulate_node(["at 20s create job"])
    assert run.explain("web").history
    assert not run.explain("web").causes
    assert run.explain("job", at="9s").state.en == "job: not created yet"
    with pytest.raises(K8sEduError, match="web/pause, job/pause"):
        run.explain("pause")


@examples(5)
@given(NODE_SCRIPTS, st.floats(0, 1), st.booleans())
def test_generated_runs(script, share, all_probes):
    """The future changes nothing, and a Pod that only a line can have restarted cites a line."""
    run = simulate_node(script, all_probes=all_probes)
    for step in (run[round(share * (len(run) - 1))], run[-1]):
        past = replace(run, steps=run[: step.index + 1])
        for name in ("web", "app", "web/pause", "node"):
            explanation = check_explanation(run, name, step)
            assert explanation.causes == past.explain(name, at=step).causes
            assert explanation.draw().time_us <= step.time_us
    if run.where("exit", actor="web/app"):
        assert any(entry.line for entry in run.explain("app").causes)
