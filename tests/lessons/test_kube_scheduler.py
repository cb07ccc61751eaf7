"""The tasks of the lesson on the scheduler reject wrong answers and accept other right ones."""

import re

import pytest
from support.picture_laws import said

ZONE = "topology.kubernetes.io/zone"
IN_C = f"{{matchExpressions: [{{key: {ZONE}, operator: In, values: [c]}}]}}"
PREFERRED = (
    f"preferredDuringSchedulingIgnoredDuringExecution: [{{weight: 100, preference: {IN_C}}}]"
)
REQUIRED = f"requiredDuringSchedulingIgnoredDuringExecution: {{nodeSelectorTerms: [{IN_C}]}}"

WEB = "create web-2 cpu=1 apart=node"
CART = "create cart-2 cpu=2 apart=node"
RIGHT_DESIGNS = [
    f"{CART}; {WEB}",
    "cordon big; create cart-2 cpu=2; create web-2 cpu=1",
    f"{WEB}; {CART}; delete web-2; create front app=web cpu=1 spread=node",
]
WRONG_DESIGNS = {
    "create cart-2 cpu=2; create web-2 cpu=1": "“big fails” (applications online: 0",
    f"{WEB}; {CART}": "cart-2 stays Pending",
    f"{WEB}; create cart-2 cpu=1 apart=node": "requests the 2 CPU",
    f"delete report-2; {WEB}; {CART}": "report-2 had to keep running",
    "create cart-2 cpu=2 on=node=b1 priority=9": "report-2 had to keep running",
    "delete web-1": "No working node runs a replica of web",
}


@pytest.mark.parametrize("script", RIGHT_DESIGNS)
def test_the_shop_has_to_survive_any_node(attempt, script):
    """Replicas count if they run at full size on two nodes, however they have got there."""
    outcome = attempt("online", typed=script.split("; "))
    assert outcome.is_done
    assert outcome.names["shop"].verdict.meets_par


@pytest.mark.parametrize("script", WRONG_DESIGNS)
def test_a_failed_trial_gives_its_reason(attempt, script):
    """The reason comes from the trial's run."""
    outcome = attempt("online", typed=script.split("; "))
    assert not outcome.is_done
    assert WRONG_DESIGNS[script] in outcome.reply


def test_a_crash_does_not_take_a_success_back(attempt):
    """The text invites the student to crash nodes."""
    assert attempt("online", typed=[CART, WEB, "crash big", "crash a1"]).is_done


def test_more_replicas_miss_the_par(attempt):
    """They still keep the shop online."""
    outcome = attempt("online", typed=[CART, WEB, "create web-3 cpu=1"])
    assert outcome.is_done
    assert "misses the par" in outcome.reply


@pytest.mark.parametrize("seed_count", [2, pytest.param(100, marks=pytest.mark.nightly)])
def test_the_puzzle_has_a_margin(attempt, seed_count):
    """Other seeds break the scheduler's ties differently, but give the same verdicts."""
    attempt.run("shop")
    for script in (*RIGHT_DESIGNS, *WRONG_DESIGNS):
        verdicts = (
            attempt.names["online"].judge(script, seed=seed) for seed in range(2, seed_count + 2)
        )
        surprises = sum(verdict.is_solved != (script in RIGHT_DESIGNS) for verdict in verdicts)
        assert surprises <= seed_count // 100, script


def test_the_controls_solve_the_puzzle(attempt):
    """Afterward, a crash of any node really leaves both applications running."""
    code = """
        for app in ("cart", "web"):
            shop.press("template", value=app)
            shop.press("pod_affinity", value="apart")
            shop.press("place")
            shop.step = shop.pause_step
    """
    outcome = attempt("online", code)
    assert outcome.is_done
    for name in ("big", "a1", "b1"):
        (crash,) = outcome.names["shop"].trace.fork(f"crash {name}").where("node_crash")
        survivors = [pod.task for pod in crash.frame.more.pods.values() if pod.node != name]
        assert {task.partition("-")[0] for task in survivors} >= {"web", "cart"}


@pytest.mark.parametrize(
    ("code", "result"),
    [
        ("waiting.type('delete cart'); waiting.press('place')", (False, "other")),
        ("waiting.type('untaint a2 gpu'); waiting.press('place')", (False, "other")),
        ("waiting.press('place')", (False, "")),
        ("waiting.press('tolerations', value='gpu')", (False, "preview")),
        ("waiting.press('tolerations', value='everything'); waiting.press('place')", (True, "")),
    ],
)
def test_the_report_has_to_tolerate_the_taint(attempt, code, result):
    """Emptying another node is not the answer, but a wider toleration is."""
    assert attempt("tolerate", code)[:2] == result


@pytest.mark.parametrize(
    ("line", "result"),
    [
        (f"affinity: {{nodeAffinity: {{{PREFERRED}}}}}", (False, "preferred")),
        ("nodeSelector: {kubernetes.io/hostname: c1}", (False, "single")),
        ("nodeSelector: {zone: c}", (False, "none")),
        ("nodeName: c1", (False, "fixed")),
        (f"affinity: {{nodeAffinity: {{{REQUIRED}}}}}", (True, "")),
    ],
)
def test_the_pod_runs_in_zone_c_or_nowhere(attempt, line, result):
    """A preference and a single node both reach c1, but neither is what the task asks for."""
    assert attempt("write", f"manifest += '  {line}'")[:2] == result


@pytest.mark.parametrize("indent", [0, 4, 6])
def test_a_misplaced_selector_is_named(attempt, indent):
    """Kubernetes has no such field at the top, in a container, or in its resources."""
    outcome = attempt("write", f"manifest += '{' ' * indent}nodeSelector: {{{ZONE}: c}}'")
    assert not outcome.is_done
    assert "nodeSelector" in outcome.reply
    assert "line 13" in outcome.reply


CLAIMS = {
    "no-room": {
        "set aside": "3.5 of 4",
        "half a core": "node/a1/verdict=needs 1 core, 0.5 free",
    },
    "cycle": {
        "two more nodes": "node/b1/pod/cart/name=cart; node/b2/empty=no Pods",
        "too full": "node/a1/verdict=needs 1 core, 0.5 free",
        "emptier": "node/b1/comparison=passes, but would be fuller; score 422; score 473",
        "records the node": "sets spec.nodeName: b2",
    },
    "together": {
        "fills two": "node/a1/cpu/used=4 of 4; node/b1/cpu/used=4 of 4",
        "depend on one": "web ×3; report-1; report-2",
        "never moves": "node/a1/empty=no Pods; node/b1/empty=no Pods; web ×3",
        "offline": "node/b2/note/0=off; node/b2/cpu/used=3 of 4",
    },
    "apart": {
        "filters it out": "node/b2/verdict=this node already has app=web",
        "stay Pending": "queue/pod/web-2/name=web-2; queue/pod/web-3/name=web-3",
        "stays online": "node/b2/note/0=off; node/a1/cpu/used=1 of 4; node/b1/cpu/used=1 of 4",
    },
    "nothing": {
        "2 free cores": "node/a1/cpu/used=2 of 4; node/b1/verdict=needs 3 cores, 2 free",
        "expensive": "node/a2/verdict=taint gpu is not tolerated; node/a2/cpu/used=0 of 4",
        "retries": "node/b1/cpu/used=3 of 4",
    },
}


@pytest.mark.parametrize("step", CLAIMS)
def test_a_walkthrough_shows_what_it_says(attempt, step):
    """The names and numbers in its sentences are typed, so the run has to agree with them."""
    assert attempt.find_missing(step, CLAIMS[step]) == []


def test_the_sketch_puts_each_pod_into_its_zone(attempt):
    """Zones a and b get one Pod each."""
    labels = re.findall(r">(zone [abc]|Pending|web)[^<]*<", attempt.run("zones-table").svg())
    assert labels[-10:] == ["zone a", "web", "zone b", "web", "zone c", "Pending", *["web"] * 4]


def test_the_pending_pod_does_not_name_its_remedy(attempt):
    """The student has to find the node that has room, and what is special about it."""
    picture = attempt.run("waits").still()
    assert ">gpu=yes:NoSchedule<" in picture
    assert "not tolerated" not in re.sub("<title>.*?</title>|<desc>.*?</desc>", "", picture)


@pytest.mark.parametrize(("pods", "nodes"), [(8, 2), (9, 3)])
def test_packing_needs_nine_pods_to_use_every_node(attempt, pods, nodes):
    """The experiment asks for this number."""
    table = attempt.run("experiment-run", "range(6)", f"range({pods})")
    assert (table.loc["MostAllocated"] > 0).sum() == nodes


def test_a_tolerated_taint_stays_in_the_picture(attempt):
    """A toleration changes the Pod, and not the node."""
    outcome = attempt("tolerate", "waiting.press('tolerations', value='gpu')")
    assert "gpu=yes:NoSchedule" in said(outcome.names["waiting"].film.frames[-1]).values()


def test_a_request_is_not_shown_before_its_pod_arrives(attempt):
    """Until web is created, the box of requests has only db."""
    attempt.run("no-room")
    frames = attempt.names["stuck"].play(parts="nodes, request").film.frames
    assert [said(frames[place])["pill/pod/0/name"] for place in (0, -1)] == ["db", "web"]
