"""The tasks of the lesson on the kubelet reject wrong answers and accept other right ones."""

from __future__ import annotations

import pytest

from k8sedu import kube

GRACE = "terminationGracePeriodSeconds: 30"


@pytest.mark.parametrize(
    ("line", "is_done"),
    [("get pods", False), ("logs nothing", False), ("kubectl logs shop -c shop", True)],
)
def test_the_error_message_has_to_be_printed(attempt, line, is_done):
    """Any command that shows the message counts."""
    assert attempt("read", typed=[line]).is_done == is_done


@pytest.mark.parametrize(
    ("old", "new", "result"),
    [
        ("mysql", "postgres", (False, "")),
        ("${DATABASE:?is not set}", "nothing", (False, "command")),
        ("    env:\n", "    env:\n    - {name: DATABASE, value: db}\n", (True, "")),
    ],
)
def test_the_shop_has_to_get_its_variable(attempt, old, new, result):
    """Removing the test from the command is no repair, but a second variable is."""
    code = f"broken.press('manifest', value=crashing.replace({old!r}, {new!r}))"
    assert attempt("repair", code)[:2] == result


@pytest.mark.parametrize(
    ("settings", "result"),
    [
        ({"liveness_threshold": 4}, (False, "slow")),
        ({"liveness_threshold": 8}, (False, "late")),
        ({"liveness_delay": 35}, (False, "late")),
        ({"liveness_delay": 30, "liveness_threshold": 2}, (False, "late")),
        ({"liveness": False}, (False, "late")),
        ({"liveness_period": 1, "liveness_threshold": 1}, (False, "early")),
        ({"startup": True}, (False, "slow")),
        ({"startup": True, "startup_threshold": 6}, (False, "slow")),
        ({"liveness_threshold": 6, "startup": True, "startup_threshold": 10}, (False, "late")),
        ({"startup": True, "liveness": False, "startup_threshold": 10}, (False, "late")),
        ({"startup": True, "startup_threshold": 7}, (True, "")),
        ({"startup": True, "startup_period": 12}, (False, "late")),
        ({"startup": True, "startup_period": 9, "startup_threshold": 4}, (True, "")),
        ({"liveness_threshold": 1, "startup": True, "startup_threshold": 20}, (True, "")),
        ({"readiness": True, "startup": True, "startup_threshold": 9}, (True, "")),
    ],
    ids=str,
)
def test_the_probes_have_to_tell_a_hang_from_a_slow_start(attempt, settings, result):
    """The run decides, whichever numbers lead to it."""
    code = "\n".join(f"replicas.press({name!r}, value={value})" for name, value in settings.items())
    assert attempt("choose-probes", code)[:2] == result


@pytest.mark.parametrize(
    "code",
    [
        "replicas.press('liveness', value=False); replicas.type('at 15s kill hung/web')",
        "replicas.press('behavior', value='hung/web: hangs at 10s')",
        "replicas.press('manifest', value=pair.replace('Threshold: 3', 'Threshold: 9', 1))",
    ],
    ids=["a kill by hand", "another application", "different probes"],
)
def test_only_common_probes_count(attempt, code):
    """Each of these restarts only `hung`, but not because the probes tell the two apart."""
    assert attempt("choose-probes", code)[:2] == (False, "script")


@pytest.mark.parametrize(
    ("grace_s", "is_done", "seconds"),
    [(45, False, 45), (54, False, 54), (56, True, 55), (3_600, True, 55)],
)
def test_the_shop_finishes_its_orders(attempt, grace_s, is_done, seconds):
    """The grace period has to cover the hook, too. The reply has the time of this run."""
    code = attempt.edited("manifest", GRACE, GRACE.replace("30", str(grace_s)))
    outcome = attempt("write-end", code)
    assert outcome.is_done == is_done
    assert f"{seconds} seconds" in outcome.reply


def test_the_hook_has_to_stay(attempt):
    """A shorter hook would let the orders fit."""
    code = attempt.edited("manifest", GRACE, GRACE.replace("30", "50"))
    assert attempt("write-end", code.replace("seconds: 10", "seconds: 1"))[:2] == (False, "hook")


POD = "{apiVersion: v1, kind: Pod, metadata: {name: shop}, spec: {containers: [{name: web, image: web, FIELDS}]}}"
LIVENESS = "livenessProbe: {tcpSocket: {port: 8080}, periodSeconds: 5}"


def list_times_s(run, kind, **details):
    """Return the times of some steps in seconds."""
    return [step.time_ms / 1_000 for step in run.where(kind, **details)]


def test_a_process_that_ignores_sigterm_is_restarted_later():
    """The text says that a failed liveness probe uses the grace period, too."""
    pod = POD.replace("FIELDS", LIVENESS.replace("tcpSocket", "httpGet"))
    behaviors = ("web: hangs at 12s", "web: hangs at 12s, ignores SIGTERM")
    quick, slow = (list_times_s(kube.kubelet.simulate(pod, text), "exit") for text in behaviors)
    assert slow[0] - quick[0] == 30


def test_a_hook_that_uses_up_the_grace_period_leaves_two_seconds():
    """The answer about the hook says so."""
    pod = POD.replace("FIELDS", "lifecycle: {preStop: {exec: {command: [drain]}}}")
    run = kube.kubelet.simulate(
        pod, "web: preStop takes 50s, ignores SIGTERM", "at 10s delete shop"
    )
    assert list_times_s(run, "exit") == [42]


def test_ten_minutes_of_running_reset_the_back_off():
    """Every restart is then immediate."""
    pod = POD.replace(", FIELDS", "")
    run = kube.kubelet.simulate(pod, "web: crashes at 610s", duration="2000s", frames=False)
    starts_s = list_times_s(run, "call", call="StartContainer")[1:]
    delays_s = [start - end for start, end in zip(starts_s, list_times_s(run, "exit"), strict=True)]
    assert len(delays_s) == 3
    assert max(delays_s) < 1


CLAIMS = {
    "opening": {"deadlock": "hung, but ready", "does nothing": "hung, but ready"},
    "readiness": {
        "two failures": "2/2; hung, not ready",
        "three in a row": "3 of 3; liveness, every 5 s",
        "new container": "1 restart",
        "requests again": "1 of 1 ready: a Service sends it requests",
    },
    "slow-start": {"counts as ready": "loading, but ready", "third time": "3 of 3"},
    "back-off": {
        "second crash": "back-off: 10 s left",
        "third crash": "back-off: 20 s left",
        "next delay": "waits 40 s",
    },
    "termination": {
        "SIGTERM": "SIGTERM",
        "grace period": "grace period 30 s",
        "SIGKILL": "SIGKILL",
    },
}
"""A walkthrough → words of a sentence → labels of its picture."""


@pytest.mark.parametrize("step", CLAIMS)
def test_the_picture_shows_what_the_sentence_says(attempt, step):
    """Each claim has its labels beside it."""
    assert attempt.find_missing(step, CLAIMS[step]) == []
