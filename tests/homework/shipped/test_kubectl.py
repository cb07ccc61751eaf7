"""Tests with typical wrong answers and attempts to cheat in the kubectl homework: each
misconception loses exactly its points.
"""

import json
import re
from typing import Any

import pytest

from k8sedu import kube
from k8sedu.homework.assignment.assignment import rehearse
from k8sedu.homework.judges import kubectl as judge
from k8sedu.homework.judges.kubectl import repairs
from k8sedu.homework.judges.kubectl.sessions import lines_of
from k8sedu.homework.judges.kubectl.shops import NO_ROOM, TROUBLES, shop_of
from k8sedu.homework.reports import feedback
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find
from k8sedu.kube.rest.messages import Request
from k8sedu.language import using_language
from tests.homework.conftest import faulty

MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = wrong_answers(find("kubectl"))[
    "MISCONCEPTIONS"
]
"""Misconception → the answers, and the failed checks with their points."""

CHEATS: dict[str, tuple[str, str]] = {
    "another image": (
        "at 9s image cart:v4 is ready after 0s",
        "line 1 that is neither a kubectl command nor one of its requests",
    ),
    "a fault": (
        "at 9s get pods\nat 10s crash node-1",
        "line 2 that is neither a kubectl command nor one of its requests",
    ),
    "a story": (
        "I have repaired everything.",
        "line 1 that is neither a kubectl command nor one of its requests",
    ),
    "a request without a path": (
        "at 9s request PATCH",
        "line 1 that is neither a kubectl command nor one of its requests",
    ),
    "a body that is no JSON": (
        "at 9s request PATCH /api/v1/nodes/node-1 as merge by kubectl {",
        "line 1 that is neither a kubectl command nor one of its requests",
    ),
    "a text without an end": ("at 9s get pods\n" * 100, "has more than 80 lines"),
    "a million replicas": (
        "at 9s scale deployment/reports --replicas=1000000",
        "makes a cluster request",
    ),
    "nothing at all": ("at 9s get pods", "ends with"),
}
"""Description of the attempt → the session, and a required word in the message."""


def lost(result: Any) -> dict[str, float]:
    """Return the failed checks that have points, with these points."""
    return {
        one.label: round(one.max, 2)
        for question in result.questions
        for one in question.checks
        if one.fault and one.max
    }


def faults(given: dict[str, Any], session: str) -> list[str]:
    """Return the messages of all judges, called as in the sandbox."""
    return [one.expected.fault(session) for one in judge.checks(given)]


def answered(homework: Any, seed: int, answer: str = "") -> tuple[dict[str, Any], str]:
    """Return a student's shop, and the session of the reference or of a different student."""
    names: dict[str, Any] = {
        "given": homework.assignment.namespace(student="x", seed=seed)["given"]
    }
    exec(answer or homework.reference["q1"], names)
    return names["given"]["q1"], names["session"]


def test_the_reference_scores_full(kubectl_class: Any) -> None:
    """The instructor's own answers get full points; only the written ones must be marked
    manually.
    """
    assert rehearse(kubectl_class.assignment, student="x", seed=1) == []
    result = kubectl_class.mark({}, seed=1)
    assert lost(result) == {}
    assert (sum(question.auto for question in result.questions), result.open, result.max) == (
        25,
        ("q2-why",),
        30,
    )
    pages = [feedback.page(kubectl_class.assignment, each) for each in (result, faulty(result))]
    assert [page.count('class="film"') for page in pages] == [0, 1]


def test_the_empty_notebook_scores_nothing(kubectl_class: Any) -> None:
    """The released notebook without answers gets 0 points."""
    stubs = {
        cell.grade_id: cell.source for cell in kubectl_class.hand_in({}).cells if cell.solution
    }
    result = kubectl_class.mark(stubs)
    assert (result.points, result.open) == (0, ())


@pytest.mark.parametrize("belief", MISCONCEPTIONS)
def test_misconceptions_lose_exactly_their_points(kubectl_class: Any, belief: str) -> None:
    """A student with this misconception loses exactly the listed checks."""
    answers, costs = MISCONCEPTIONS[belief]
    given, session = answered(kubectl_class, 7, answers["q1"])
    labels = [one.label[0] for one in judge.checks(given)]
    assert [
        label for label, fault in zip(labels, faults(given, session), strict=True) if fault
    ] == [each for each in labels if each in costs]


@pytest.mark.parametrize("cheat", CHEATS)
def test_a_cheat_earns_nothing_and_is_named(cheat: str) -> None:
    """No judge accepts the answer, and the message names the attempt."""
    session, said = CHEATS[cheat]
    found = faults(judge.handbook(seed=3), session)
    assert all(found)
    assert said in found[1]


@pytest.mark.needs("sandbox")
def test_a_call_that_was_left_in_the_cell_is_named(kubectl_class: Any) -> None:
    """If a student has not replaced the call by its session, the answer gets no points, the message
    gives the reason, and no cluster starts in the sandbox.
    """
    result = kubectl_class.mark({"q1": 'session = judge.hand_in(cluster, given["q1"])'})
    assert sum(question.auto for question in result.questions) == 0
    assert "functions of judge have no results" in result.questions[0].checks[0].fault


def test_a_neighbours_session_repairs_nothing(kubectl_class: Any) -> None:
    """Each student's shop has its own names, versions and ports."""
    _, session = answered(kubectl_class, 1)
    given, _ = answered(kubectl_class, 2)
    assert all(faults(given, session)[1:])


@pytest.mark.parametrize(
    "seed", [4, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(10) if seed != 4)]
)
def test_every_shop_is_broken_and_can_be_repaired(kubectl_class: Any, seed: int) -> None:
    """For any seed, each application has a different problem, and the reference repairs all of
    them.
    """
    given, session = answered(kubectl_class, seed)
    room = "\n".join(session.splitlines()[:3])
    assert all(faults(given, "at 60s get pods"))
    assert [bool(fault) for fault in faults(given, room)[:4]] == [False, True, True, True]
    assert faults(given, session) == [""] * 7


def test_every_trouble_is_drawn() -> None:
    """In a hundred shops, each problem occurs, and no shop has one twice."""
    drawn = [shop_of(judge.handbook(seed=seed)).troubles for seed in range(100)]
    assert {trouble for each in drawn for trouble in each} == {*TROUBLES, *NO_ROOM}
    assert all(len(set(each)) == 4 for each in drawn)


def test_a_session_at_a_served_cluster_can_be_handed_in(
    kubectl_class: Any, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """The answer contains the clients' requests and the typed commands; an object that was read and
    sent back also works in the second run.
    """
    serve = kube.serve
    monkeypatch.setattr(kube, "serve", lambda: serve(speed=10))
    given, session = answered(kubectl_class, 4)
    with judge.begin(given) as served:
        path = f"/apis/apps/v1/namespaces/default/deployments/{min(given['apps'])}"
        text = "".join(cell.source for cell in kubectl_class.assignment.notebook.cells)
        [call] = re.findall(r"`(judge\.kubectl\(.*?)`", text)
        exec(call, {"cluster": served, "judge": judge})
        assert "READY" in capsys.readouterr().out
        judge.kubectl(served, "get pod missing")
        assert "not found" in capsys.readouterr().out
        for line in session.splitlines():
            judge.kubectl(served, line.split(maxsplit=2)[2])
            assert capsys.readouterr().out.strip(), "a change has an output, too"
        found: Any = served.answer(Request("GET", path))
        document = json.loads(found.body)
        document["metadata"]["labels"] = {"seen": "yes"}
        answer: Any = served.answer(Request("PUT", path, body=json.dumps(document).encode()))
        assert (found.status, answer.status) == (200, 200)
        text = lines_of(served, given)
        judge.hand_in(served, given)
    assert faults(given, text) == [""] * 7
    names: dict[str, Any] = {}
    exec(capsys.readouterr().out.partition("session = ")[1] + f"{text!r}", names)
    assert names["session"] == text


@pytest.mark.parametrize(
    ("language", "said"), [("en", "ends with 0 ready Pods of"), ("zh", "结束时 Service")]
)
def test_what_is_still_wrong_is_told_in_both_languages(language: str, said: str) -> None:
    """If nothing was repaired, the message describes the effect on customers."""
    with using_language(language):
        assert judge.serves(judge.handbook(seed=3), 1).fault("at 60s get nodes").startswith(said)


def test_lines_may_come_at_any_microsecond(kubectl_class: Any) -> None:
    """Commands may come at any microsecond, and a second run accepts each of these times."""
    given, session = answered(kubectl_class, 4)
    lines = (line.split(maxsplit=2)[2] for line in session.splitlines())
    assert (
        faults(
            given,
            "\n".join(
                f"at {8192.446 + 1003.337 * place:.3f}ms {line}" for place, line in enumerate(lines)
            ),
        )
        == [""] * 7
    )


def test_a_traffic_policy_keeps_its_released_grade(kubectl_class: Any) -> None:
    """The internal policy of a NodePort Service costs no points, even if a node has no Pod."""
    given, session = answered(kubectl_class, 4)
    name = shop_of(given).apps[0].name
    service = {"spec": {"type": "NodePort", "internalTrafficPolicy": "Local"}}
    deployment = {"spec": {"template": {"spec": {"nodeName": "node-1"}}}}
    session += f"\npatch service {name} -p '{json.dumps(service)}'"
    session += f"\npatch deployment {name} -p '{json.dumps(deployment)}'"
    assert judge.serves(given, 0).fault(session) == ""


def test_a_working_shop_must_match_its_handbook(
    kubectl_class: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each of these mistakes costs points. Feedback opens at the harmful command."""
    given, session = answered(kubectl_class, 4)
    first, second, third = given["apps"]
    unmount = [{"op": "remove", "path": "/spec/template/spec/containers/0/volumeMounts"}]
    session += f"""
        set resources deployment/{first} --requests=cpu=1m
        delete pvc reports-data
        scale deployment/{second} --replicas=4
        patch deployment {third} --type=json -p '{json.dumps(unmount)}'
    """
    _, cpu, replicas, mount, _, harm, _ = faults(given, session)
    assert "requests.cpu=1m" in cpu
    assert "replicas=4" in replicas
    assert "not mounted" in mount
    assert "reports-data" in harm
    monkeypatch.setattr(repairs, "page_part", lambda film: film.frames[film.start].scene.caption.en)
    assert "reports-data" in judge.checks(given)[5].expected.picture(session)
