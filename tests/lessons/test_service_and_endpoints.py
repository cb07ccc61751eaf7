"""The tasks of the lesson on Services reject wrong answers and accept other right ones."""

import re
from collections import Counter
from textwrap import indent
from types import SimpleNamespace

import pytest
from support.picture_laws import said

from k8sedu.kube.customers.records import list_departures
from k8sedu.stage.scenes.scene import walk

CURL = "exec client -- curl web"
DELETE = "delete service web"
EXPOSE = "expose deployment web --port=80"

POD = "web-6bd658495d-p8w8k"


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        ([f"delete pod {POD}"], False, ""),
        (["scale deployment/web --replicas=2"], False, ""),
        (["scale deployment/web --replicas=0"], False, "quiet"),
        ([f"label pod {POD} app-"], True, ""),
    ],
    ids=["delete it", "fewer Pods", "no Pods", "no label"],
)
def test_a_pod_must_run_and_get_no_connection(attempt, lines, is_done, case):
    """The other Pods must still answer."""
    outcome = attempt("take-out", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize("line", [f"delete pod {POD}", f"crash container of {POD}"])
def test_a_starting_container_is_not_taken_out(attempt, line):
    """It runs without being ready for a moment, at which a student may pause."""
    names = attempt("take-out", typed=[line]).names
    steps = names["routing"].trace.steps
    runs = (steps[: step.index + 1] for step in steps if step.time_ms > 6_000)
    verdicts = (names["gets_none"](SimpleNamespace(trace=run)) for run in runs)
    assert not any(verdict.is_done for verdict in verdicts)


def test_a_deleted_pod_of_the_first_lab_is_replaced(attempt):
    """The lesson says so."""
    lab = attempt.run("routing")
    lab.type(f"delete pod {POD}")
    lab.wait(5)
    endpoints = lab.trace[-1].frame.services["default/web"].endpoints
    assert len(endpoints) == 3
    assert f"default/{POD}" not in endpoints


def patch(fields):
    """Return the line that adds fields to the shop's container."""
    containers = f"containers: [{{name: web, {fields}}}]"
    return f"patch deployment/web -p 'spec: {{template: {{spec: {{{containers}}}}}}}'"


PROBE = patch("readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 1}")
SLEEP = patch("lifecycle: {preStop: {sleep: {seconds: 3}}}")
GRACE = "patch deployment/web -p 'spec: {template: {spec: {terminationGracePeriodSeconds: 60}}}'"
MANY = "scale deployment/web --replicas=8"
NOT_LISTENING, STOPPED = "was not listening", "already stopped"
CAUSES = {"not listening": NOT_LISTENING, "no pod": STOPPED}
WRONG_DESIGNS = {
    "nothing": ([], {NOT_LISTENING, STOPPED}),
    "only a probe": ([PROBE], {STOPPED}),
    "only a sleep": ([SLEEP], {NOT_LISTENING}),
    "a long grace period": ([PROBE, GRACE], {STOPPED}),
    "more Pods": ([MANY], {NOT_LISTENING, STOPPED}),
}
"""The lines of a design, and the causes of its losses."""


@pytest.mark.parametrize("name", WRONG_DESIGNS)
def test_a_release_needs_both_remedies(attempt, name):
    """The run has the causes that are left, and no other. The advice names the commonest."""
    lines, causes = WRONG_DESIGNS[name]
    verdict = attempt.run("release").puzzle.judge(lines)
    assert not verdict.is_solved
    rows = (row for _, row in list_departures(*verdict.failed_trial.period))
    counts = Counter(CAUSES[row.cause] for row in rows if row.cause in CAUSES)
    assert counts.keys() == causes
    named = [cause for cause in CAUSES.values() if cause in verdict.text.en]
    assert named == [max(counts, key=counts.get)]


def test_the_broken_version_never_gets_a_customer(attempt):
    """The second trial is what its name says: the rollout stalls, and the old Pods serve on."""
    trial = attempt.run("release").puzzle.judge([PROBE, SLEEP]).results[1]
    pods = trial.run[-1].frame.pods.values()
    assert trial.is_passed
    assert sorted(bool(pod.ready) for pod in pods) == [False, True, True, True]
    assert trial.run.to_dataframe("customers").query("time_ms > 45_000").pod.nunique() == 3


def test_the_lessons_fields_work_in_the_editor(attempt):
    """A student pastes them below the image, perhaps after trying a release."""
    (section,) = (section for section in attempt.lesson.sections if section.id == "rolling")
    fields = indent(section.texts["en"].split("```")[1].removeprefix("yaml"), " " * 8)
    code = f"""
        release.press("image", value="web:2")
        text = unprepared.replace("web:1\\n", "web:2" + {fields!r})
        release.press("edit", value=text)
    """
    outcome = attempt("release-task", code)
    assert outcome.is_done
    assert outcome.names["release"].verdict.meets_par


@pytest.mark.parametrize(
    ("lines", "meets_par"),
    [
        ([patch("readinessProbe: {tcpSocket: {port: 8080}}"), SLEEP.replace("3", "10")], True),
        ([PROBE, SLEEP, MANY], False),
    ],
    ids=["a slow TCP probe", "more Pods"],
)
def test_other_releases_lose_nobody_either(attempt, lines, meets_par):
    """Only the goal counts."""
    verdict = attempt.run("release").puzzle.judge(lines)
    assert (verdict.is_solved, verdict.meets_par) == (True, meets_par)


@pytest.mark.parametrize("count", [2, pytest.param(100, marks=pytest.mark.nightly)])
@pytest.mark.parametrize("name", ["both remedies", *WRONG_DESIGNS])
def test_the_release_has_a_margin(attempt, name, count):
    """At most one seed in a hundred gives another verdict."""
    lines = WRONG_DESIGNS[name][0] if name in WRONG_DESIGNS else [PROBE, SLEEP]
    puzzle = attempt.run("release").puzzle
    verdicts = puzzle.judge_seeds(lines, seeds=range(1, count + 1), workers=1)
    assert (verdicts.is_solved == (name in WRONG_DESIGNS)).sum() <= count // 100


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


def service(spec, metadata="name: cart"):
    """Return the code that sets the manifest."""
    text = f"apiVersion: v1\nkind: Service\nmetadata: {{{metadata}}}\nspec: {{{spec}}}\n"
    return f"manifest = {text!r}"


CART = "selector: {app: cart}"
PORTS = "ports: [{port: 80, targetPort: 3000}]"


@pytest.mark.parametrize(
    ("code", "reason"),
    [
        (service(f"{CART}, ports: [{{port: 80, targetPort: 3000, protocol: UDP}}]"), "UDP"),
        (service(f"{CART}, clusterIP: None, {PORTS}"), "port 80"),
        (service(f"{CART}, ports: [{{port: 80}}]"), "3000"),
        (service(f"{CART}, ports: [{{port: 3000}}]"), "port 80"),
        (service(f"selector: {{app: web}}, {PORTS}"), "does not select"),
        (service(f"{CART}, {PORTS}", "name: backend"), "resolve"),
        (service(f"{CART}, {PORTS}", "name: cart, namespace: other"), "namespace"),
        (service(f"{CART}, ports: [{{port: 80, targetPort: 3000}}, {{port: 81}}]"), "rejects"),
    ],
    ids=["UDP", "headless", "no targetPort", "port", "selector", "name", "namespace", "unnamed"],
)
def test_curl_must_reach_the_cart(attempt, code, reason):
    """The check sends the request, and passes on the model's reason."""
    outcome = attempt("write-task", code)
    assert not outcome.is_done
    assert reason in outcome.reply


def test_a_request_to_the_wrong_port_is_not_drawn_as_a_success(attempt):
    """The Service itself is healthy."""
    names = attempt("write-task", service(f"{CART}, ports: [{{port: 3000}}]")).names
    picture = names["draw_call"](names["call_cart"](names["manifest"]))
    assert "No rule matches" in picture.still(-1)
    assert "step/2/address" not in said(picture.film.frames[-1])


def test_a_node_port_service_with_two_ports_works_too(attempt):
    """Port 80 does not have to come first."""
    ports = "ports: [{name: a, port: 3000}, {name: b, port: 80, targetPort: http}]"
    assert attempt("write-task", service(f"type: NodePort, {CART}, {ports}")).is_done


def test_the_broken_service_does_not_name_its_fault(attempt):
    """The student has to compare the selector with the labels."""
    picture = attempt("repair", "broken").names["broken"].still(-1)
    assert "app=wep" in picture
    assert not any(words in picture for words in ("matches no Pod", "but the Pods"))


def test_the_lab_draws_and_counts_the_students_requests(attempt):
    """Each Pod's counter equals its answers in the terminal, and the last request travels."""
    lab = attempt("repair", typed=["set selector service web app=web", *[CURL] * 4]).names["broken"]
    lab.show_parts()
    answers = Counter(step.detail.lines[0].split()[0] for step in lab.trace.where("answer")[-4:])
    *_, sending, last = lab.film.frames
    labels = said(last)
    for pod, count in answers.items():
        address = lab.trace[-1].frame.pods[f"default/{pod}"].ip
        assert labels[f"pod/{address}:8080/client"] == str(count)
    assert "dot/4" in {shape.id for shape in walk(sending.scene.shapes)}
    assert "dot/4/arrived" in {shape.id for shape in walk(last.scene.shapes)}


SCALE = "at 10s scale deployment/web --replicas=2"
QUORUM = (SCALE, f"{SCALE}; at 5s start etcd-2")
CPU = ("cpu: 500,", "cpu: 0.5,")
SELECTOR = ("app: shop", "app: web")
SOLVED = "The sale can begin"
REPAIRS = {
    "nothing": ([], "quorum.*still answers"),
    "quorum": ([QUORUM], "(?i)cpu"),
    "quorum and CPU": ([QUORUM, CPU], "does not select"),
    "only the manifest": ([CPU, SELECTOR], "quorum"),
    "only the template": (
        [CPU, ("{labels: {app: web", "{labels: {app: shop")],
        "rejects.*selector",
    ),
    "a low limit": ([QUORUM, CPU, ("1Gi}", "1Gi}, limits: {cpu: 100m}")], "rejects.*limit"),
    "targetPort": ([QUORUM, CPU, SELECTOR, ("targetPort: 8080", "targetPort: 80")], "8080"),
    "one Pod": ([QUORUM, CPU, SELECTOR, ("replicas=2", "replicas=1")], "it has 1"),
    "no crash": ([CPU, SELECTOR, ("; at 3s stop etcd-2", "")], "Keep the two crashes"),
    "no write": ([CPU, SELECTOR, (SCALE, ""), ("replicas: 0", "replicas: 2")], "quorum"),
    "no request and new labels": ([QUORUM, ("cpu: 500, ", ""), ("app: web", "app: shop")], SOLVED),
    "another port": ([QUORUM, CPU, SELECTOR, ("port: 80,", "port: 8080,")], SOLVED),
}
"""The edits of the final task's cell, and a pattern for the reply."""


@pytest.mark.parametrize("name", REPAIRS)
def test_the_sale_needs_all_three_stations(attempt, name):
    """The faults appear in the order of the path, each with the model's reason."""
    edits, reply = REPAIRS[name]
    code, _, _picture = attempt.edited("shop", "", "").rpartition("\n")
    for old, new in edits:
        code = code.replace(old, new)
    outcome = attempt("sale-task", code)
    assert re.search(reply, outcome.reply), outcome.reply
    assert outcome.is_done is (reply == SOLVED)


CLAIMS = {
    "addresses": {
        "remembers": "web-2; 10.244.2.10; direct/text=10.244.2.10:8080",
        "web-2 crashes": "web-4; 10.244.1.11; gone, 3 lost",
        "one fixed address": "ClusterIP; app=web",
        "lists these Pods": "10.244.1.11:8080",
        "know the name": "resolves to 10.96.0.7",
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
