"""The lines that crash or hang the containers of one Pod."""

import pytest

from k8sedu import kube
from k8sedu.trace import Trace

POD = """
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  containers:
  - name: web
    image: web:1
    ports: [{containerPort: 80}]
"""
PROBE = "    livenessProbe: {httpGet: {port: 80}, periodSeconds: 2, failureThreshold: 2}\n"
CUSTOMERS = "expose pod web --port=80; at 4s customers to web: 5/s, timeout 1s"


def list_answer_times_s(run: Trace) -> list[float]:
    """Return when the customers who got an answer have arrived."""
    table = run.to_dataframe("customers")
    return list(table[table.outcome == "answered"].time_ms / 1_000)


def test_a_kubelet_restarts_a_crashed_container() -> None:
    """The Pod stays the same, and serves again."""
    run = kube.simulate(POD, f"{CUSTOMERS}; at 6s crash container of web", duration="15s")
    assert run[-1].frame.pods["default/web"].restarts == 1
    assert max(list_answer_times_s(run)) > 12


def test_a_hang_lasts_without_a_liveness_probe() -> None:
    """The Pod stays ready, and `explain` says that it hangs."""
    run = kube.simulate(POD, f"{CUSTOMERS}; at 6s hang web; at 7s hang web", duration="15s")
    assert run[-1].frame.pods["default/web"].ready
    assert max(list_answer_times_s(run)) < 6
    assert run.script[-1].reason == "already_hung"
    assert "hangs, but still counts as ready" in str(run.explain("pod/web"))


def test_a_restart_ends_a_hang() -> None:
    """The new container answers, so the probe restarts it only once."""
    manifest = POD + PROBE + "  terminationGracePeriodSeconds: 1\n"
    run = kube.simulate(manifest, f"{CUSTOMERS}; at 6s hang web", duration="25s")
    assert run[-1].frame.pods["default/web"].restarts == 1
    assert max(list_answer_times_s(run)) > 22


@pytest.mark.parametrize("line", ["hang db", "crash container of db"])
def test_an_unknown_pod_is_refused(line: str) -> None:
    """The run goes on, because removing an earlier line can change the names of Pods."""
    run = kube.simulate(POD, f"at 3s {line}", duration="4s")
    assert (run.script[-1].outcome, run.script[-1].reason) == ("refused", "no_container")
