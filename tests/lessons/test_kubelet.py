"""The tasks of the lesson on the kubelet reject wrong answers and accept other right ones."""

import pytest

from k8sedu import kube


def patch_probe(value: str) -> str:
    """Return a line that changes the liveness probe of the shop in the rush."""
    container = f"{{name: web, livenessProbe: {value}}}"
    return f"patch deployment web -p 'spec: {{template: {{spec: {{containers: [{container}]}}}}}}'"


PATIENT = patch_probe("{timeoutSeconds: 10}")
WRONG_PROBES = {
    "unchanged": "",
    "a slightly longer timeout": patch_probe("{timeoutSeconds: 2}"),
    "no probe": patch_probe("null"),
}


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
    ("line", "is_done", "words"),
    [
        (WRONG_PROBES["a slightly longer timeout"], False, "Look at the liveness probe"),
        (WRONG_PROBES["no probe"], False, "hangs, but still counts as ready"),
        (patch_probe("{timeoutSeconds: 20}"), False, "a Pod hangs"),
        (patch_probe("{httpGet: null, tcpSocket: {port: 8080}}"), False, "a Pod hangs"),
        (patch_probe("{httpGet: null, exec: {command: [check]}}"), True, "meets the par"),
        (patch_probe("{failureThreshold: 15}"), True, "meets the par"),
        ("scale deployment/web --replicas=9", True, "misses the par"),
    ],
    ids=["2 s", "no probe", "20 s", "tcpSocket", "exec", "threshold", "many Pods"],
)
def test_the_probe_has_to_tell_a_hang_from_a_rush(attempt, line, is_done, words):
    """Any probe that does both counts, and the reply says what the others got wrong."""
    outcome = attempt("survive-rush", typed=[line])
    assert outcome.is_done == is_done
    assert words in outcome.reply


@pytest.mark.parametrize("count", [2, pytest.param(100, marks=pytest.mark.nightly)])
def test_the_rush_has_margins(attempt, count):
    """With other customers, a patient probe still meets the par, and the wrong ones still fail."""
    rush = attempt.run("rush-lab").puzzle
    options = {"seeds": range(101, 101 + count), "workers": 1}
    assert rush.judge_seeds(PATIENT, **options).meets_par.mean() >= 0.99
    for name, line in WRONG_PROBES.items():
        assert rush.judge_seeds(line, **options).is_solved.mean() <= 0.01, name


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
