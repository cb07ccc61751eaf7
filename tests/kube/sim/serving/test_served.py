"""Tests for a served cluster: the clients' requests form a run, acknowledged changes are kept, and
clients without the token are rejected.
"""

import json
import os
import signal
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from recorded.clients import Shell

from k8sedu.host.http_server import ListenError
from k8sedu.kube.rest.messages import Answer
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

MAPS = "/api/v1/namespaces/default/configmaps"
QUICK = Settings(nodes=1, requests_per_s=0, start_ms=200, list_ms=200, system_objects=True)


def ask(url: str, path: str, body: Any = None, *, token: str = "") -> tuple[int, Any]:
    """Send a request over HTTP."""
    headers = {"Content-Type": "application/json"} | (
        {"Authorization": f"Bearer {token}"} if token else {}
    )
    data = None if body is None else json.dumps(body).encode()
    try:
        with urllib.request.urlopen(
            urllib.request.Request(url + path, data=data, headers=headers), timeout=300
        ) as answer:
            return answer.status, json.load(answer)
    except urllib.error.HTTPError as refusal:
        with refusal:
            return refusal.code, json.load(refusal)


@pytest.fixture(scope="module")
def served() -> Iterator[ServedCluster]:
    """Return a cluster with one node that runs ten times as fast as the clock."""
    with ServedCluster(QUICK, token="secret", speed=10) as cluster:
        yield cluster


def test_new_objects_are_new_after_a_laptop_has_slept(monkeypatch: pytest.MonkeyPatch) -> None:
    """New objects get the current date. The clock of kubectl continues while the laptop sleeps."""
    with ServedCluster(QUICK, token="") as cluster:
        awake = SimpleNamespace(time=lambda: time.time() + 3_600, monotonic=time.monotonic)
        monkeypatch.setattr("k8sedu.kube.sim.serving.served.time", awake)
        with cluster.changed:
            cluster.catch_up()
        _, made = ask(cluster.url, MAPS, {"metadata": {"name": "new"}})
        created_s = datetime.fromisoformat(made["metadata"]["creationTimestamp"]).timestamp()
        assert abs(awake.time() - created_s) < 10


def test_a_body_that_is_too_large_gets_a_status(served: ServedCluster) -> None:
    """The client can send all of it, and then reads the real server's answer."""
    code, status = ask(served.url, MAPS, {"data": {"k": "x" * 8_000_000}}, token="secret")
    assert (code, status["reason"]) == (413, "RequestEntityTooLarge")
    assert status["message"] == "Request entity too large: limit is 3145728"


def test_only_who_knows_the_token_is_answered(served: ServedCluster) -> None:
    """The token may be in a header or in the path, as in the kubeconfig."""
    assert ask(served.url, "/api")[0] == ask(served.url, "/version", token="other")[0] == 401
    assert "403, as the user system:anonymous" in ask(served.url, "/api")[1]["message"]
    assert (
        ask(served.url, "/version", token="secret")[1]["minor"]
        == ask(f"{served.url}/secret", "/version")[1]["minor"]
        == "35"
    )


def test_version_and_health_need_no_token(served: ServedCluster) -> None:
    """As on a real server, a monitor can ask for them anonymously."""
    assert ask(served.url, "/version")[1]["minor"] == "35"
    for path in ("/healthz", "/livez", "/readyz?verbose"):
        with urllib.request.urlopen(served.url + path, timeout=300) as answer:
            assert answer.read().endswith((b"ok", b"check passed\n"))


def test_a_service_account_may_do_what_its_role_allows(served: ServedCluster) -> None:
    """Kubectl sends tokens over TLS only. The client verifies the certificate of the server."""
    context = ssl.create_default_context(cadata=served.certificate)
    accounts = "/api/v1/namespaces/default/serviceaccounts"
    ask(served.url, accounts, {"metadata": {"name": "robot"}}, token="secret")
    made = ask(served.url, f"{accounts}/robot/token", {"spec": {}}, token="secret")[1]["status"]

    def status_of(path: str) -> int:
        headers = {"Authorization": f"Bearer {made['token']}"}
        request = urllib.request.Request(served.secure_url + path, headers=headers)
        try:
            with urllib.request.urlopen(request, context=context, timeout=300) as answer:
                return int(answer.status)
        except urllib.error.HTTPError as refusal:
            with refusal:
                return refusal.code

    assert (status_of("/version"), status_of(MAPS)) == (200, 403)
    assert status_of("/api/v1/namespaces/default/pods/web/proxy/") == 403
    served.pages["/film"] = lambda _: Answer(200, b"{}")
    assert (status_of("/film"), ask(served.url, "/film", token="secret")[0]) == (403, 200)
    binding = {
        "metadata": {"name": "readers"},
        "roleRef": {"kind": "ClusterRole", "name": "view", "apiGroup": "rbac.authorization.k8s.io"},
        "subjects": [{"kind": "Group", "name": "system:serviceaccounts:default"}],
    }
    bindings = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings"
    ask(served.url, bindings, binding, token="secret")
    assert status_of(MAPS) == 200


def test_a_second_server_on_a_port_is_refused_in_a_sentence(served: ServedCluster) -> None:
    """The error of a second server names the port in use."""
    port = int(served.url.rpartition(":")[2])
    with pytest.raises(ListenError, match=f"cannot listen on 127.0.0.1:{port}"):
        ServedCluster(QUICK, port=port)


def test_a_session_can_be_run_again(served: ServedCluster) -> None:
    """Running the recorded lines of a session again gives exactly the same Pods."""
    pod = {
        "metadata": {"generateName": "web-"},
        "spec": {"containers": [{"name": "c", "image": "nginx:1.27"}]},
    }
    name = ask(served.url, "/api/v1/namespaces/default/pods", pod, token="secret")[1]["metadata"][
        "name"
    ]
    lines, end_us, _ = served.session()
    again = LiveCluster(QUICK, seed=0)
    again.cluster.metrics.stop()
    again.go_on(lines, until_us=end_us)
    assert name in [found.name for found in again.cluster.connect("kubectl").list("pods").items]


def test_what_was_acknowledged_survives_kill_9(tmp_path: Path) -> None:
    """A change is on disk before it is acknowledged, so a new server has it, with the same
    token.
    """
    call = [
        sys.executable,
        "-m",
        "k8sedu",
        "kube",
        "serve",
        "--listen",
        "127.0.0.1:0",
        "--nodes",
        "1",
        "--data",
        str(tmp_path / "data"),
    ]
    for created in (["a"], ["a", "b"]):
        with subprocess.Popen(
            call, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True
        ) as server:
            assert server.stdout is not None
            url = server.stdout.readline().split()[2].rstrip(",")
            token = (tmp_path / "data" / "token").read_text().strip()
            assert ask(url, MAPS, {"metadata": {"name": created[-1]}}, token=token)[0] == 201
            found = ask(url, MAPS, token=token)[1]["items"]
            assert [
                each["metadata"]["name"]
                for each in found
                if not each["metadata"]["name"].startswith("kube-")
            ] == created
            os.kill(server.pid, signal.SIGKILL)


@pytest.mark.needs("kubectl")
def test_the_real_kubectl_looks_into_containers(served: ServedCluster, tmp_path: Path) -> None:
    """`exec` runs a command and returns its exit code, `cp` copies files, `debug` adds a container,
    and a forwarded port responds.
    """
    shell = Shell(served, tmp_path, "1.35", address=f"{served.url}/secret")
    shell.run(
        "kubectl run box --image=nginx:1.27; kubectl wait --for=condition=Ready pod/box"
        " --timeout=300s"
    )
    assert shell.run("kubectl exec box -- hostname")[0] == "box\n"
    assert shell.run("kubectl exec box -- ls /nowhere")[2] == 2
    page = "/usr/share/nginx/html/index.html"
    copy = f"echo mine > new.html; kubectl cp new.html box:{page}; kubectl cp box:{page} old.html"
    assert shell.run(f"{copy}; cat old.html")[0] == "mine\n"
    assert shell.run("echo a b | kubectl exec -i box -- tee /tmp/a")[0] == "a b\n"
    assert shell.run("kubectl debug box --image=busybox -c tools -- sleep 9")[2] == 0
    call = ["bash", "-c", "exec timeout 30 kubectl port-forward pod/box :80"]
    with subprocess.Popen(call, env=shell.environment, stdout=subprocess.PIPE) as forward:
        assert forward.stdout is not None
        port = forward.stdout.readline().split()[2].rpartition(b":")[2].decode()
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/", timeout=300) as answer:
            assert answer.read() == b"mine\n"
        forward.terminate()


def test_a_cluster_without_an_api_server_answers_nobody(served: ServedCluster) -> None:
    """While the API server is stopped, its port is closed."""
    served.do("stop kube-apiserver")
    time.sleep(0.3)
    with pytest.raises((urllib.error.URLError, ConnectionError)):
        ask(served.url, "/version", token="secret")
    served.do("start kube-apiserver")
    time.sleep(0.3)
    assert ask(served.url, "/version", token="secret")[0] == 200


def test_a_log_is_followed_until_its_container_ends(served: ServedCluster) -> None:
    """`kubectl logs --follow` prints each line when it is written, and ends with the container."""
    served.do(
        "run talker --image=busybox --restart=Never -- sh -c 'echo one; sleep 5; echo two; sleep 1'"
    )
    path = "/api/v1/namespaces/default/pods/talker/log"
    deadline_s = time.monotonic() + 300
    while (
        ask(served.url, path.removesuffix("/log"), token="secret")[1]["status"]["phase"]
        == "Pending"
    ):
        assert time.monotonic() < deadline_s
    with urllib.request.urlopen(f"{served.address}{path}?follow=true", timeout=300) as log:
        assert log.read().decode().splitlines() == ["one", "two"]
