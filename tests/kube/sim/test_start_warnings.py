"""Tests for the warnings that announce how a served cluster will start a manifest's containers."""

import json

import pytest
from recorded.real_node import ModelTerminal, Step

from k8sedu.kube.rest.messages import Request
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.settings import Settings

NOT_ROOT = """--overrides='{"spec": {"securityContext": {"runAsUser": 7}}}'"""


def warnings(terminal, command):
    """Run a command that succeeds, and return its warnings."""
    answer = terminal.answer(Step(command))
    assert answer.code == 0, answer
    return [line.removeprefix("Warning: ") for line in answer.stderr]


@pytest.mark.parametrize(
    ("command", "guess"),
    [
        ("run api --image=shop/api:1", "runs until it is stopped"),
        ("run api --image=shop/api:1 --restart=Never", "runs until it is stopped"),
        ("run api --image=shop/api:1 -- sleep 999", "a wrong name or tag goes unnoticed"),
        ("run web --image=nginx --image-pull-policy=Never", "ErrImageNeverPull"),
        (f"run web --image=httpd {NOT_ROOT}", "works without root"),
        ("create deployment api --image=registry.example/api:1 --replicas=2", "imagePullSecrets"),
        ("run web --image=shop/nginx:1.27", "behaves like the official image"),
        ("run web --image=nginx -- sh -c 'date; nginx'", "the real one may exit"),
        ("run web --image=nginx -- nginx -c /etc/nginx/own.conf", "check the configuration"),
        (f"run web --image=nginx {NOT_ROOT} -- sh -c 'exec nginx'", "securityContext"),
        ("run idle --image=perl", "runs until it is stopped"),
        ("create job once --image=shop/api:1", "succeeds after 5 s"),
        ("create cronjob often --image=shop/api:1 --schedule='* * * * *'", "succeeds after 5 s"),
    ],
)
def test_the_warnings_are_the_events_that_follow(command, guess):
    """A warning is a claim about the run."""
    terminal = ModelTerminal()
    warned = warnings(terminal, command)
    terminal.sleep(70)
    events = terminal.events(is_notice=True).splitlines()
    assert guess in "\n".join(warned)
    assert sorted(warned) == sorted({line.removeprefix("Simplified: ") for line in events})


@pytest.mark.parametrize(
    "kind", ["DaemonSet", "ReplicaSet", "ReplicationController", "StatefulSet"]
)
def test_other_workloads_announce_their_events(kind):
    """`kubectl create` has no subcommand for these kinds."""
    labels = {"app": "api"}
    containers = [{"name": "api", "image": "shop/api:1"}]
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
    is_core = kind == "ReplicationController"
    workload = {
        "apiVersion": "v1" if is_core else "apps/v1",
        "kind": kind,
        "metadata": {"name": "api"},
        "spec": {"selector": labels if is_core else {"matchLabels": labels}, "template": template},
    }
    terminal = ModelTerminal()
    (warning,) = terminal.answer(Step("apply -f -", (json.dumps(workload),))).stderr
    terminal.sleep(10)
    assert terminal.events(is_notice=True) == warning.replace("Warning: ", "Simplified: ")


def test_known_results_need_no_warning():
    """This includes the known failures, whose diagnosis is left to the learner."""
    terminal = ModelTerminal()
    for command in (
        "run a --image=nginx:1.27",
        "run b --image=busybox -- sleep 3600",
        "run c --image=ngnix",
        "run d --image=postgres",
        "run e --image=shop/api:broken",
        f"run f --image=nginx {NOT_ROOT}",
        "create deployment g --image=redis",
        "create job h --image=busybox -- date",
        "create configmap i",
        "run j --image=busybox --command -- 'sleep 5'",
        "run k --image=busybox --command -- /app/start",
        "run l --image=curlimages/curl -- sleep 3600",
        """run m --image=nginx -- sh -c 'echo starting nginx; nginx -g "daemon off;"'""",
    ):
        assert warnings(terminal, command) == [], command


def test_a_database_that_is_named_in_args_still_needs_a_password():
    """The entry point of the image runs in both cases."""
    terminal = ModelTerminal()
    assert warnings(terminal, "run db --image=postgres -- postgres -c fsync=off") == []
    terminal.sleep(5)
    assert "password is not specified" in terminal.answer(Step("logs db")).stdout[0]


def test_a_script_that_waits_with_an_unfit_client_gets_a_warning():
    """A real init container would wait forever, and nobody reads the log of one that finished."""
    terminal = ModelTerminal()
    scripts = (
        ("busybox:1.36", "until nslookup kubernetes.default; do sleep 1; done", "a full name"),
        ("busybox", "until curl -s web; do sleep 1; done", 'runs "curl"'),
        ("nginx", "wget -q web", 'runs "wget"'),
        ("busybox:1.28", "nslookup web", ""),
        ("busybox", "nslookup web.default.svc.cluster.local", ""),
        ("busybox", "nslookup web.$SPACE.svc.cluster.local", ""),
        ("busybox", "echo try curl later; wget -q web", ""),
        ("alpine", "apk add curl && curl web", ""),
    )
    for number, (image, script, guess) in enumerate(scripts):
        warned = warnings(terminal, f"run p{number} --image={image} -- sh -c '{script}'")
        assert [guess in warning for warning in warned] == [True] * bool(guess), script


def test_a_change_warns_only_about_what_it_adds():
    """Otherwise, every command on a workload would repeat its warnings."""
    terminal = ModelTerminal()
    assert warnings(terminal, "create deployment api --image=shop/api:1")
    for command in (
        "label deployment api tier=back",
        "scale deployment api --replicas=2",
        "rollout restart deployment api",
    ):
        assert warnings(terminal, command) == [], command
    (warning,) = warnings(terminal, "set image deployment api api=shop/api:2")
    assert '"shop/api:2"' in warning
    assert warnings(terminal, "delete deployment api") == []


def test_real_clients_get_a_header_unless_the_scenario_describes_the_image():
    """A practice task defines what its images do, so nothing is guessed about them."""
    live = ModelTerminal().live
    live.go_on(["at 20s image shop/known:1 crashes after 3s"], until_us=21_000_000)
    for name, count in {"known": 0, "unknown": 1}.items():
        spec = {"containers": [{"name": "app", "image": f"shop/{name}:1"}]}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
        path = "/api/v1/namespaces/default/pods"
        answer = live.people.send(Request.of("POST", path, body=json.dumps(pod).encode()))
        assert answer.status == 201
        assert [header for header, _ in answer.headers].count("Warning") == count


def test_a_notebook_cluster_does_not_warn():
    """Its images stand for any program."""
    live = LiveCluster(Settings(nodes=1, etcd_members=0), seed=0, frames=False)
    live.go_on(until_us=1_000_000)
    result = live.type("run api --image=shop/api:1")
    assert (result.lines, result.problem) == (("pod/api created",), "")


@pytest.mark.parametrize(
    ("command", "guess", "ready"),
    [
        ("cat /etc/ready", "cannot evaluate the readiness probe", "1/1"),
        ("wget -O- localhost", 'the real image "nginx" lacks it', "1/1"),
        ("curl localhost", "", "1/1"),
        ("/bin/cat /usr/share/nginx/html/index.html", "", "1/1"),
        ("/bin/cat /usr/share/nginx/html/ready", "", "0/1"),
    ],
)
def test_a_guess_about_a_probe_is_announced(command, guess, ready):
    """Nobody reads the events of a Pod that is ready."""
    terminal = ModelTerminal()
    probe = {"exec": {"command": command.split()}}
    spec = {"containers": [{"name": "web", "image": "nginx", "readinessProbe": probe}]}
    warned = warnings(terminal, f"run web --image=nginx --overrides='{json.dumps({'spec': spec})}'")
    terminal.sleep(20)
    assert len(warned) == bool(guess)
    assert guess in "".join(warned)
    assert ready in terminal.answer(Step("get pods")).stdout[1]
