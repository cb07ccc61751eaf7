"""The tasks of the lesson on Services reject wrong answers and accept other right ones."""

from __future__ import annotations

import pytest

CURL = "exec client -- curl web"
DELETE = "delete service web"
EXPOSE = "expose deployment web --port=80"


@pytest.mark.parametrize(
    ("code", "is_done", "case"),
    [
        ('routing.click("pod/web-4", "kill")', False, "gone"),
        ('routing.click("pod/web-3", "unready")', False, "some"),
        ('routing.click("pod/web-4", "unready")', True, "open"),
    ],
    ids=["kill it", "another Pod", "the Pod's menu"],
)
def test_web_4_must_run_and_get_no_connection(attempt, code, is_done, case):
    """The connections are counted."""
    outcome = attempt("take-out", f'{code}\nrouting.press("many")')
    assert (outcome.is_done, outcome.case) == (is_done, "" if is_done else case)


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        ([CURL], False, "same"),
        ([f"exec client -- curl 10.244.{node}.2:8080" for node in (2, 3)], False, "direct"),
        (["kubectl exec client -- wget -qO- http://web.default"] * 4, True, ""),
    ],
    ids=["one request", "the Pods' addresses", "wget"],
)
def test_two_pods_must_answer_through_the_service(attempt, lines, is_done, case):
    """Requests that bypass the Service do not count."""
    outcome = attempt("two", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        (["set selector service web app=www"], False, "selector"),
        (["label pods -l app=web app=wep --overwrite"], False, "pods"),
        ([DELETE, EXPOSE], False, "port"),
        ([DELETE, f"{EXPOSE} --target-port=8080 --protocol=UDP"], False, "port"),
        ([DELETE, f"{EXPOSE} --target-port=8080"], True, ""),
    ],
    ids=["another typo", "relabel", "no targetPort", "UDP", "a new Service"],
)
def test_the_repaired_service_must_answer(attempt, lines, is_done, case):
    """Endpoints alone are not enough."""
    outcome = attempt("repair", typed=[*lines, CURL])
    assert (outcome.is_done, outcome.case) == (is_done, case)


def service(spec, metadata="name: api"):
    """Return the code that sets the manifest."""
    text = f"apiVersion: v1\nkind: Service\nmetadata: {{{metadata}}}\nspec: {{{spec}}}\n"
    return f"manifest = {text!r}"


API = "selector: {app: api}"
PORTS = "ports: [{port: 80, targetPort: 3000}]"


@pytest.mark.parametrize(
    ("code", "case"),
    [
        (service(f"{API}, ports: [{{port: 80, targetPort: 3000, protocol: UDP}}]"), ""),
        (service(f"{API}, clusterIP: None, {PORTS}"), "refused"),
        (service(f"{API}, ports: [{{port: 80}}]"), "refused"),
        (service(f"{API}, ports: [{{port: 3000}}]"), ""),
        (service(f"selector: {{app: web}}, {PORTS}"), "selector"),
        (service(f"{API}, {PORTS}", "name: backend"), "name"),
        (service(f"{API}, {PORTS}", "name: api, namespace: other"), "name"),
        (service(f"{API}, ports: [{{port: 80, targetPort: 3000}}, {{port: 81}}]"), "invalid"),
    ],
    ids=["UDP", "headless", "no targetPort", "port", "selector", "name", "namespace", "unnamed"],
)
def test_curl_must_reach_the_api(attempt, code, case):
    """The check sends the request."""
    outcome = attempt("write-task", code)
    assert (outcome.is_done, outcome.case) == (False, case)
    assert "check stopped" not in outcome.reply


def test_a_node_port_service_with_two_ports_works_too(attempt):
    """Port 80 does not have to come first."""
    ports = "ports: [{name: a, port: 3000}, {name: b, port: 80, targetPort: http}]"
    assert attempt("write-task", service(f"type: NodePort, {API}, {ports}")).is_done


def test_the_broken_service_does_not_name_its_fault(attempt):
    """The student has to compare the selector with the labels."""
    picture = attempt("repair", "broken").names["broken"].still(-1)
    assert "app=wep" in picture
    assert not any(words in picture for words in ("matches no Pod", "but the Pods"))


CPU = ("cpu: 500,", "cpu: 0.5,")
SELECTOR = ("app: shop", "app: web")


@pytest.mark.parametrize(
    ("edits", "is_done", "case"),
    [
        ([SELECTOR], False, "pending"),
        ([CPU], False, "unlisted"),
        ([CPU, SELECTOR, ("targetPort: 8080", "targetPort: 80")], False, ""),
        ([CPU, SELECTOR, ("port: 80,", "port: 8080,")], False, ""),
        (
            [CPU, ("Service\nmetadata: {name: web}", "Service\nmetadata: {name: w}")],
            False,
            "missing",
        ),
        ([("cpu: 500, ", ""), ("app: web", "app: shop")], True, ""),
    ],
    ids=["selector", "CPU", "targetPort", "port", "renamed", "no request and new labels"],
)
def test_the_shop_must_answer_a_customer(attempt, edits, is_done, case):
    """Both faults have to be repaired, in any way."""
    code = "shop = shop" + "".join(f".replace{edit!r}" for edit in edits)
    assert attempt("shop-task", code)[:2] == (is_done, case)


CLAIMS = {
    "addresses": {
        "remembers": "web-2; 10.244.2.10; direct/text=10.244.2.10:8080",
        "web-2 dies": "web-4; 10.244.1.11; gone, 3 lost",
        "one fixed address": "ClusterIP; app=web",
        "lists these Pods": "10.244.1.11:8080",
        "directory of names": "resolves to 10.96.0.7",
    },
}


@pytest.mark.parametrize("step", CLAIMS)
def test_a_walkthrough_shows_what_it_says(attempt, step):
    """The names and numbers in its sentences are typed, so the run has to agree with them."""
    assert attempt.find_missing(step, CLAIMS[step]) == []


@pytest.mark.parametrize(("grace_ms", "loses"), [(400, False), (1, True)])
def test_a_deletion_loses_requests_if_the_pod_stops_too_soon(attempt, grace_ms, loses):
    """The experiment asks for the limit."""
    table = attempt.run("experiment-run", "grace_ms=500", f"grace_ms={grace_ms}")
    assert bool((table.loc["delete"] > 0).sum() > 1) is loses
