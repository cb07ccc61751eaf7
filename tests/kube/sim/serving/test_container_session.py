"""Tests for `kubectl exec -it`: a prompt appears only in a container that is running."""

import json
from collections import defaultdict
from collections.abc import Iterator
from functools import partial

import pytest

from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.rest.messages import Request, Upgrade
from k8sedu.kube.rest.routes import place_of
from k8sedu.kube.rest.terminal import ERR, OUT, STATUS
from k8sedu.kube.sim.serving.container_session import Session
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

SHELL = {"command": ["sh"], "stdin": ["true"], "stdout": ["true"], "tty": ["true"]}


@pytest.fixture
def served() -> Iterator[ServedCluster]:
    """Return a cluster with a running Pod, and one whose image cannot be pulled."""
    with ServedCluster(Settings(nodes=1, requests_per_s=0, system_objects=True)) as cluster:
        cluster.do("run web --image=nginx")
        cluster.do("run typo --image=ngnix")
        cluster.skip(20)
        yield cluster


def open_shell(served: ServedCluster, name: str) -> tuple[bool, str]:
    """Return whether the session ends at once, and what the client receives."""
    received: list[bytes] = []
    place = place_of(f"/api/v1/namespaces/default/pods/{name}/exec", Catalog())
    session = Session(served, place, SHELL)
    terminal = session.terminal(lambda _, data: received.append(data), lambda _: False)
    return terminal.begin(), b"".join(received).decode()


def test_a_shell_opens_only_in_a_running_container(served: ServedCluster) -> None:
    """A prompt in a container that has not started would accept lines that have no effect."""
    assert open_shell(served, "web") == (False, "# ")
    has_ended, text = open_shell(served, "typo")
    assert has_ended
    assert 'container not found ("typo")' in text


def test_a_missing_program_is_an_error_of_the_runtime(served: ServedCluster) -> None:
    """As on a real node, kubectl gets an internal error instead of the exit code 127."""
    served.do("run box --image=busybox -- sleep 3600")
    served.skip(20)
    received: dict[int, bytes] = defaultdict(bytes)
    place = place_of("/api/v1/namespaces/default/pods/box/exec", Catalog())
    session = Session(served, place, {**SHELL, "command": ["bash"]})
    assert session.terminal(partial(_receive, received), lambda _: False).begin()
    assert list(received) == [STATUS]
    assert "OCI runtime exec failed" in json.loads(received[STATUS])["message"]


def test_a_shell_on_a_crashed_node_ends_with_an_error(served: ServedCluster) -> None:
    """The kubelet does not respond."""
    served.do("crash node-1")
    has_ended, text = open_shell(served, "web")
    assert has_ended
    assert "i/o timeout" in text


def test_exec_and_attach_print_notices_apart_from_the_output(served: ServedCluster) -> None:
    """A notice goes to stderr, so the output can still be piped."""
    served.do("run job --image=python:3.12 --restart=Never --command -- python -c pass")
    served.skip(20)
    grep = ["sh", "-c", "echo one | grep -w one; echo two | grep -w two"]
    unknown = b'this simulation does not know "python", and takes it for'
    cases = {
        "web/exec": (b"one\ntwo\n", b'k8sedu: this simulation ignores -w in "grep"\n'),
        "job/attach": (b"", b"k8sedu: " + unknown + b" a program that runs for 5 s\n"),
    }
    for path, expected in cases.items():
        received: dict[int, bytes] = defaultdict(bytes)
        place = place_of(f"/api/v1/namespaces/default/pods/{path}", Catalog())
        session = Session(served, place, {"command": grep, "stdout": ["true"], "stderr": ["true"]})
        session.terminal(partial(_receive, received), lambda _: False).begin()
        assert (received[OUT], received[ERR]) == expected


def test_attach_loses_nothing_of_a_line_that_grows(served: ServedCluster) -> None:
    """A load generator prints its responses without line breaks."""
    served.do("run dots --image=busybox -- sh -c 'while true; do printf ab; sleep 1; done'")
    served.skip(10)
    place = place_of("/api/v1/namespaces/default/pods/dots/attach", Catalog())
    before, _ = served.printed(place, "dots")
    served.skip(3)
    after, _ = served.printed(place, "dots")
    assert before
    assert after.startswith(f"{before}ab")


def attach(served: ServedCluster, pod: str, container: str, keys: bytes) -> str:
    """Attach to a container, type, and disconnect. Return what the client receives."""
    received: dict[int, bytes] = defaultdict(bytes)
    place = place_of(f"/api/v1/namespaces/default/pods/{pod}/attach", Catalog())
    session = Session(served, place, {**SHELL, "container": [container]})
    terminal = session.terminal(partial(_receive, received), lambda _: True)
    terminal.begin()
    terminal.type(keys)
    session.end()
    served.skip(5)
    return received[OUT].decode()


@pytest.mark.parametrize(
    ("command", "keys", "lines"),
    [
        ([], b"ps\recho shell $$\rexit\r", ["    8 root      0:00 sh", "shell 8"]),
        (["sleep", "999"], b"\x03", ["^C"]),
    ],
)
def test_leaving_a_debug_container_ends_it_and_not_its_target(
    served: ServedCluster, command: list[str], keys: bytes, lines: list[str]
) -> None:
    """Process 1 belongs to the target."""
    debugger = {"name": "look", "image": "busybox", "targetContainerName": "web"}
    more = {"stdin": True, "tty": True, "command": command}
    body = json.dumps({"spec": {"ephemeralContainers": [{**debugger, **more}]}}).encode()
    path = "/api/v1/namespaces/default/pods/web/ephemeralcontainers"
    headers = {"content-type": "application/merge-patch+json"}
    served.answer(Request.of("PATCH", path, headers, body))
    served.skip(10)
    assert set(lines) <= set(attach(served, "web", "look", keys).splitlines())
    status = json.loads("".join(served.do("get pod web -o json").lines))["status"]
    assert list(status["ephemeralContainerStatuses"][0]["state"]) == ["terminated"]
    assert list(status["containerStatuses"][0]["state"]) == ["running"]
    assert status["containerStatuses"][0]["restartCount"] == 0


@pytest.mark.parametrize(
    ("keys", "code", "phase"),
    [(b"exit 3\r", 3, "Failed"), (b"false\r\x04", 1, "Failed"), (b"true\rexit\r", 0, "Succeeded")],
)
def test_a_container_ends_with_the_exit_code_of_its_shell(
    served: ServedCluster, keys: bytes, code: int, phase: str
) -> None:
    """Without a number, the shell exits with the code of its last command."""
    container = {"name": "box", "image": "busybox", "stdin": True, "tty": True}
    spec = {"restartPolicy": "Never", "containers": [container]}
    body = json.dumps({"metadata": {"name": "box"}, "spec": spec}).encode()
    served.answer(Request.of("POST", "/api/v1/namespaces/default/pods", {}, body))
    served.skip(10)
    attach(served, "box", "box", keys)
    status = json.loads("".join(served.do("get pod box -o json").lines))["status"]
    assert status["containerStatuses"][0]["state"]["terminated"]["exitCode"] == code
    assert status["phase"] == phase
    place = place_of("/api/v1/namespaces/default/pods/box/log", Catalog())
    assert "out of the log" in " ".join(served.guesses(place, "box"))


def test_each_shell_has_its_process_id(served: ServedCluster) -> None:
    """A subshell keeps `$$`, and a nested shell does not. A manifest writes `$$` for one `$`."""
    served.do("""run own --image=busybox -- sh -c 'echo $$$$ `echo $$$$`; sleep 99'""")
    served.skip(10)
    assert list(served.do("logs own").lines) == ["1 1"]
    place = place_of("/api/v1/namespaces/default/pods/own/exec", Catalog())
    output = served.run(place, "", ["sh", "-c", "echo $$; sh -c 'echo $$'"])
    assert output.text.split() == ["2", "3"]


def test_the_default_program_of_an_image_is_known_or_has_a_notice(served: ServedCluster) -> None:
    """An attached client must not wait silently for a prompt that never comes."""
    for name, image in (("plus", "radial/busyboxplus:curl"), ("tool", "shop/tool:1")):
        container = {"name": name, "image": image, "stdin": True, "tty": True}
        pod = {"metadata": {"name": name}, "spec": {"containers": [container]}}
        body = json.dumps(pod).encode()
        served.answer(Request.of("POST", "/api/v1/namespaces/default/pods", {}, body))
    served.skip(20)
    assert "42" in attach(served, "plus", "plus", b"echo $((6*7))\rexit\r")
    assert 'not to the program of "shop/tool:1"' in attach(served, "tool", "tool", b"")
    place = place_of("/api/v1/namespaces/default/pods/tool/exec", Catalog())
    assert any("processes of" in notice for notice in served.run(place, "", ["ps"]).notices)


def _receive(received: dict[int, bytes], channel: int, data: bytes) -> None:
    received[channel] += data


@pytest.mark.parametrize("query", ["", "?follow=true"])
def test_a_log_has_its_guesses_as_warnings(served: ServedCluster, query: str) -> None:
    """The real kubectl prints these headers, also with `logs -f`."""
    served.do("run api --image=shop/api:1")
    served.skip(20)
    answer = served.answer(Request.of("GET", f"/api/v1/namespaces/default/pods/api/log{query}"))
    assert not isinstance(answer, Upgrade)
    assert "writes to its log" in dict(answer.headers)["Warning"]


def forwarded(served: ServedCluster, name: str, port: int, data: bytes) -> tuple[bytes, str]:
    """Return the response and the error for data on a forwarded port."""
    place = place_of(f"/api/v1/namespaces/default/pods/{name}/portforward", Catalog())
    return Session(served, place, {}).forward(port, data)


def test_a_forwarded_connection_never_waits_for_an_unknown_protocol(served: ServedCluster) -> None:
    """A browser that opens `https://` gets an error that names the limit of the simulation."""
    served.do("run gate --image=shop/gate:1 --port=8443")
    served.skip(20)
    response, error = forwarded(served, "gate", 8443, b"\x16\x03\x01\x00\x04\x01\x00\x00\x00")
    assert not response
    assert "does not know the protocol on port 8443 of pod gate" in error
    response, error = forwarded(served, "gate", 8443, b"GET / HTTP/1.1\r\n\r\n")
    assert b"gate answers" in response
    assert not error
    assert forwarded(served, "gate", 8443, b"GET / HTTP/1.1\r\n") == (b"", "")


def test_a_database_that_a_script_starts_answers(served: ServedCluster) -> None:
    """Its options come from the script, and an event names those that have no effect."""
    script = 'A=("--port" "7000"); A+=("--requirepass" "rose"); exec redis-server "${A[@]}"'
    served.do(f"run cache --image=shop/cache:1 --port=6379 --command -- bash -c '{script}'")
    served.skip(20)
    commands = b"*2\r\n$4\r\nAUTH\r\n$4\r\nrose\r\n*1\r\n$4\r\nPING\r\n"
    assert forwarded(served, "cache", 7000, commands) == (b"+OK\r\n+PONG\r\n", "")
    served.skip(20)
    events = served.do("get events --field-selector reason=Simplified").lines
    assert any("does not check Redis passwords" in line for line in events)


def typed(served: ServedCluster, lines: str, *, stdin: str = "true") -> tuple[str, str]:
    """Return the stdout and the stderr of a shell that gets these lines."""
    received: dict[int, bytes] = defaultdict(bytes)
    place = place_of("/api/v1/namespaces/default/pods/web/exec", Catalog())
    session = Session(served, place, {"command": ["sh"], "stdin": [stdin], "stdout": ["true"]})
    terminal = session.terminal(partial(_receive, received), lambda _: False)
    if not terminal.begin():
        terminal.type(lines.encode())
    return received[OUT].decode(), received[ERR].decode()


def test_a_shell_remembers_the_last_exit_code(served: ServedCluster) -> None:
    """Candidates test a connection, and then type `echo $?`."""
    assert typed(served, "curl -s localhost:81\necho $?\necho $?\n")[0] == "7\n0\n"


def test_a_shell_without_input_ends_at_once(served: ServedCluster) -> None:
    """`kubectl exec web -- sh` returns if you forget `-it`."""
    assert typed(served, "echo hello\n", stdin="false") == ("", "")


def test_a_shell_says_what_it_forgets(served: ServedCluster) -> None:
    """A change to the shell either lasts or has a notice."""
    assert typed(served, "cd /tmp\nA=1\nf() { B=2; }\necho $A; pwd\n") == ("1\n/tmp\n", "")
    assert "following lines" not in typed(served, "cd /nowhere\n")[1]
    _, notice = typed(served, "if true; then cd /tmp; fi\n")
    assert '"cd /tmp" has no effect on the following lines' in notice
