"""The tasks of the lesson on kube-proxy reject wrong answers and accept other right ones."""

import pytest
from support.picture_laws import said

TYPE, LOCAL = "  type: NodePort\n", "  externalTrafficPolicy: Local\n"


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        (["delete web-1"], False, ""),
        (["crash web-1"], False, "few"),
        (["crash web-1 web-2 web-3"], False, "down"),
        (["sync_period 6s; unready web-3", "crash web-1"], True, ""),
    ],
    ids=["graceful", "one crash", "no Pod left", "a slow sync"],
)
def test_requests_must_be_lost_and_then_arrive(attempt, lines, is_done, case):
    """Both halves of the experiment are needed."""
    outcome = attempt("lose", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("chances", "is_done", "case"),
    [
        ("1/4, 1/2, 3/4, 1", False, ""),
        ("1/4, 1/3, 1/2, 0.99", False, "left"),
        ("25, 33, 50, 100", False, "range"),
        ("0.25, 0.33, 0.5, 1.0", True, ""),
    ],
    ids=["cumulative", "a gap", "percent", "rounded"],
)
def test_each_pod_must_get_a_quarter(attempt, chances, is_done, case):
    """The shares follow from the rules, and no connection is left over."""
    outcome = attempt("four-task", f"probabilities = [{chances}]")
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("old", "new", "is_done", "case"),
    [
        (TYPE, f"{TYPE}  internalTrafficPolicy: Local\n", False, ""),
        (TYPE, f"{TYPE}  sessionAffinity: ClientIP\n", False, ""),
        (
            "    targetPort: 8080\n    nodePort: 30080\n",
            f"    nodePort: 30080\n{LOCAL}",
            False,
            "failed",
        ),
        ("30080\n", f"30080\n    protocol: UDP\n{LOCAL}", False, "failed"),
        (TYPE, LOCAL, False, "invalid"),
        (TYPE, f"  type: LoadBalancer\n{LOCAL}", True, ""),
    ],
    ids=["internal", "affinity", "no targetPort", "UDP", "ClusterIP", "LoadBalancer"],
)
def test_the_pod_must_answer_and_see_the_client(attempt, old, new, is_done, case):
    """The check sends a request from outside."""
    outcome = attempt("client-task", attempt.edited("manifest", old, new))
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "check stopped" not in outcome.reply


SPREAD = "affinity None; connections 0"
AFFINITY, CONNECTION = "session affinity", "a connection stays with its Pod"
WRONG_DESIGNS = {
    "": {AFFINITY, CONNECTION},
    "scale 8": {AFFINITY, CONNECTION},
    "mode ipvs lc": {AFFINITY, CONNECTION},
    "affinity None": {CONNECTION},
    "connections 0": {AFFINITY},
}
"""A design → the causes of the imbalance that it leaves."""


@pytest.mark.parametrize("design", WRONG_DESIGNS)
def test_the_imbalance_has_two_causes(attempt, design):
    """The advice names those that are left, and no other."""
    verdict = attempt.run("shop").puzzle.judge(design)
    assert not verdict.is_solved
    causes = {cause for cause in (AFFINITY, CONNECTION) if cause in verdict.text.en}
    assert causes == WRONG_DESIGNS[design]


@pytest.mark.parametrize(
    ("lines", "meets_par"),
    [(["affinity None", "mode ipvs rr", "connections 6"], True), ([SPREAD, "scale 8"], False)],
    ids=["open connections in turn", "more Pods"],
)
def test_other_designs_spread_the_load_too(attempt, lines, meets_par):
    """Only the goal counts."""
    outcome = attempt("spread", typed=lines)
    assert (outcome.is_done, outcome.names["shop"].verdict.meets_par) == (True, meets_par)


@pytest.mark.parametrize("count", [2, pytest.param(100, marks=pytest.mark.nightly)])
@pytest.mark.parametrize("design", [SPREAD, *WRONG_DESIGNS])
def test_the_imbalance_has_a_margin(attempt, design, count):
    """At most one seed in a hundred gives another verdict."""
    verdicts = attempt.run("shop").puzzle.judge_seeds(design, seeds=range(1, count + 1), workers=1)
    assert (verdicts.is_solved != (design == SPREAD)).sum() <= count // 100


def test_connections_are_lost_until_the_sync(attempt):
    """The walkthrough shows a loss when it mentions one, and none after the sync."""
    claims = {"a third": "3 lost", "not enough": "stale; 4 lost", "no more": "1/2; 4 lost"}
    assert attempt.find_missing("stale", claims) == []


def test_the_node_port_shows_the_addresses_of_its_run(attempt):
    """Each sentence about the packet adds one row, in which the addresses are those it names."""
    attempt.run("fourth-picture")
    frame = attempt.names["request"].frame
    client, node_port = frame.packets["sent"]
    node, pod = frame.packets["arrived"]
    rows = {
        "on port 30080": ("send", client, node_port),
        "chooses web-2": ("dnat", client, pod),
        "**SNAT**": ("snat", node, pod),
        "replies to node-4": ("reply", pod, node),
        "undoes both": ("answer", node_port, client),
    }
    pictures = [picture for picture in attempt.names["way"].film.frames if picture.is_key][-5:]
    for count, (words, (kind, *addresses)) in enumerate(rows.items(), start=1):
        picture = pictures[count - 1]
        texts = said(picture)
        assert words in picture.scene.caption.en
        assert [texts[f"table/{kind}/{end}"] for end in ("source", "destination")] == addresses
        assert sum(name.endswith("/source") for name in texts) == 1 + count  # with the heading
    assert (texts["node/name"], node_port) == ("node-4", f"{texts['node/ip']}:30080")
    assert node.startswith(f"{texts['node/ip']}:")
    assert pod == f"{frame.pods['web-2'].ip}:8080"
    assert "node-4" not in {web.node for web in frame.pods.values()}
