"""The tasks of the lesson on troubleshooting end only when the symptom is gone."""

import pytest
from support.picture_laws import said

MEMORY = "set resources deployment/api --limits=memory=1Gi"
PORT = """patch service api -p '{"spec":{"ports":[{"port":80,"targetPort":8080}]}}'"""
EXPOSE = "expose deployment api --target-port=8080"
CURL = "exec client -- curl api"


@pytest.mark.parametrize(
    ("line", "is_done", "case"),
    [
        ("rollout restart deployment/web", False, ""),
        ("delete quota team", False, "quota"),
        ("""patch quota team -p '{"spec":{"hard":{"requests.cpu":"9"}}}'""", False, "quota"),
        ("set resources deployment/web --requests=cpu=1", False, "some"),
        ("set resources deployment/web --limits=cpu=100m", True, ""),
    ],
    ids=["restart", "delete the quota", "raise it", "too large", "a limit implies a request"],
)
def test_the_pods_must_fit_the_quota(attempt, line, is_done, case):
    """Three Pods must run while the quota still exists."""
    outcome = attempt("missing", typed=[line])
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        (["rollout restart deployment/web", "exec ann -- curl web"], False, ""),
        (["start kube-proxy/node-2", "exec ann -- curl web"], False, ""),
        (["exec ben -- curl web"], False, "other"),
        ([f"exec ann -- curl -m 1 10.244.2.{host}:8080" for host in (3, 4)], False, "direct"),
        (["start kube-proxy/node-1", "exec pod/ann -- curl http://web.default"], True, ""),
    ],
    ids=["restart", "the other node", "the other client", "a Pod's address", "a longer name"],
)
def test_the_affected_client_must_reach_the_service(attempt, lines, is_done, case):
    """A test that skips the broken stage is a clue, not a repair."""
    outcome = attempt("stale", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        ([MEMORY, CURL], False, "ready"),
        ([PORT, CURL], False, ""),
        ([MEMORY, f"{EXPOSE} --name=api2 --port=80", f"{CURL}2"], False, "ready"),
        ([MEMORY, "delete service api", f"{EXPOSE} --port=8080", f"{CURL}:8080"], False, "ready"),
        ([PORT, MEMORY, CURL], True, ""),
    ],
    ids=[
        "only the limit",
        "only the port",
        "a second Service",
        "another port",
        "a patch, and the other order",
    ],
)
def test_both_causes_must_be_fixed(attempt, lines, is_done, case):
    """The request must succeed through the Service."""
    outcome = attempt("outage", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, case)


def test_a_rollout_that_the_quota_blocks_is_explained(attempt):
    """Two large Pods fill the quota, and the reply's way out works."""
    lines = [f"set resources deployment/web --requests=cpu={cpu}" for cpu in ("1", "500m")]
    assert attempt("missing", typed=lines).case == "stalled"
    lines += [f"scale deployment/web --replicas={count}" for count in (0, 3)]
    assert attempt("missing", typed=lines).is_done


@pytest.mark.parametrize(
    ("step", "symptom", "cause"),
    [("cluster", "3 missing", "quota"), ("partial", "lost", "proxy")],
)
def test_a_lab_shows_the_symptom_but_not_the_cause(attempt, step, symptom, cause):
    """The student is to find the cause with kubectl."""
    frame = attempt.run(step).film.frames[-1]
    picture = str([frame.scene.title, frame.scene.caption, *said(frame).values()])
    assert symptom in picture
    assert cause not in picture
