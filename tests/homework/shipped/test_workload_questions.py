"""What the questions on Pods, scaling and workloads suggest, accept and show."""

import gzip
import json
import re
from base64 import b64decode
from math import ceil
from typing import Any

import pytest
from support.seeds import seeds

from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.checking import Claim, intercepting_checks
from k8sedu.homework.assignment.judging import plain
from k8sedu.homework.judges import pods, scaling, workloads
from k8sedu.homework.judges.pods import exams, scenes
from k8sedu.homework.judges.scaling import days, disks
from k8sedu.homework.judges.scaling.exams import collector_checks
from k8sedu.homework.judges.workloads import clusters, repairs, strategies
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find, translation
from k8sedu.kube.kubelet.sim import simulate
from k8sedu.stage.animation.document import Document
from k8sedu.trace import Trace
from tests.homework.conftest import SEED

EVICTION_THRESHOLD_MI = 100
SUGGESTED = re.compile(r"(?:`|\n    )((?:print\(|given\[|judge\.|kube\.)[^`\n]*)")
MISTAKES = [
    ("pods", "readiness is enough", "After 44 s, the container has still not been restarted"),
    ("pods", "three failures are enough", "restarts a healthy container"),
    ("pods", "who is alive is ready", "the busy Pod still gets requests"),
    ("pods", "a leak is a crash", "cart differs after 9 s"),
    ("pods", "a Pod that recovers needs no explanation", "shop differs after 25 s"),
    ("pods", "what it uses today", "requests: 398Mi"),
    ("scaling", "who is not needed goes at once", "Requests to web are lost"),
    ("scaling", "as many Pods as the rush needs, all day long", "Pod-minutes"),
    ("scaling", "a claim stays whatever the policy says", "deletes the PVC"),
    ("scaling", "every taint keeps Pods away", "PreferNoSchedule"),
    ("scaling", "a label is enough", "The correct answer"),
    ("workloads", "everything is rounded up", "maxUnavailable: 5%"),
    ("workloads", "whoever is there is ready", "✗ [0, 1]"),
    ("workloads", "away with it, and anew", "is lost"),
    ("workloads", "half of them will do", "so it deletes 4"),
    ("scaling", "a volume is a disk", "/data/orders"),
    ("workloads", "fewer Pods will do", "kubectl scale"),
    ("workloads", "back is a repair", "has nothing to do"),
    ("workloads", "running is ready", "is lost"),
    ("workloads", "ready is good", "so it deletes 1"),
    ("workloads", "as much room as you like", "so it creates 6"),
    ("workloads", "better safe than sorry", "minReadySeconds"),
]


@pytest.mark.parametrize("name", ["pods", "scaling", "workloads"])
def test_every_suggested_call_runs_as_written(name: str) -> None:
    """Both languages suggest the same code, which needs only the setup cell and the answers."""
    english, chinese = (load(translation(find(name), language)) for language in ("en", "zh"))
    calls, translated = (
        {
            call
            for cell in own.notebook.cells
            if cell.kind != "code"
            for call in SUGGESTED.findall(cell.source)
        }
        for own in (english, chinese)
    )
    assert calls == translated != set()
    answers = [cell.source for cell in english.notebook.cells if cell.is_answer]
    exec("\n".join([*answers, *sorted(calls)]), english.namespace(student="ada", seed=SEED))


def decode_images(html: str) -> str:
    """Return the SVG of all pictures in a part of a page."""
    return "".join(b64decode(data).decode() for data in re.findall('base64,([^"]+)', html))


def opening_caption(film: Document) -> str:
    """Return the title and the caption that a player shows first."""
    scene = film.frames[film.start or 0].scene
    return f"{scene.title} {scene.caption}"


@pytest.mark.parametrize(("name", "belief", "words"), MISTAKES)
def test_feedback_opens_on_the_mistake(
    name: str,
    belief: str,
    words: str,
    request: pytest.FixtureRequest,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The first failing check draws a picture with these words, or a film that opens with them."""
    for module in (days, disks, clusters):
        monkeypatch.setattr(module, "page_part", opening_caption)
    for module in (repairs, strategies):  # no other test may get a remembered caption as its film
        monkeypatch.setattr(module, "_render_film", vars(module)["_render_film"].__wrapped__)
    assignment = request.getfixturevalue(f"{name}_class").assignment
    [(question, answer)] = wrong_answers(find(name))["MISCONCEPTIONS"][belief][0].items()
    [test] = next(one.tests for one in assignment.questions if one.id == question)
    visible = test.source.partition("### BEGIN HIDDEN")[0]
    claims: list[Claim] = []
    with intercepting_checks(claims.append):
        exec(f"{answer}\n{visible}", assignment.namespace(student="ada", seed=SEED))
    results = ((claim.judge, plain(claim.call())) for claim in claims)
    judge, value = next((judge, value) for judge, value in results if judge.fault(value))
    picture = judge.picture(judge.excerpt(value))
    assert words in (decode_images(picture) or picture)


def run_full_node(resources: dict[str, Any], program: dict[str, Any], memory_mi: float) -> Trace:
    """Run as many Pods as a node with this memory can support. The first one leaks memory."""
    spec = {"containers": [{"name": "app", "image": "app:1", "resources": resources}]}
    pods = (
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"app-{number}"}, "spec": spec}
        for number in range(program["copies"])
    )
    uses = f"uses {program['memory_mi']}Mi"
    return simulate(
        "\n---\n".join(map(json.dumps, pods)),
        f"app: {uses}, leaks {program['grows_ki_per_s']}Ki/s\napp-0/app: {uses}, leaks 8Mi/s",
        duration_s=program["lasts_s"],
        memory=str(round((memory_mi + EVICTION_THRESHOLD_MI) * 2**20)),
        frames=False,
    )


@pytest.mark.parametrize("seed", seeds(8, daily=1))
def test_the_bounds_of_the_question_work_on_a_node(seed: int) -> None:
    """The smallest and the largest right amounts fill a node, keep running and contain a leak."""
    program = scenes.program(seed=seed)
    needs_mi = program["memory_mi"] + program["grows_ki_per_s"] * program["lasts_s"] / 1024
    usage = {"cpu": program["cpu_milli"], "memory": needs_mi}
    node = {
        resource: amount * program["copies"] * exams.SPARE for resource, amount in usage.items()
    }
    for is_largest in (False, True):
        resources: dict[str, dict[str, str]] = {"requests": {}, "limits": {}}
        for section, resource, unit, most in exams.SIZE_RULES:
            amount = int(usage[resource] * most) if is_largest else ceil(usage[resource])
            resources[section][resource] = f"{amount}{unit}"
            if section == "requests":
                assert node[resource] // amount == program["copies"]
        assert exams.Fits(list(exams.SIZE_RULES), usage).fault(resources) == ""
        run = run_full_node(resources, program, node["memory"])
        assert {(step.actor, step.detail.reason) for step in run.where("exit")} == {
            ("app-0/app", "OOMKilled")
        }
        assert not run.where("event", reason="Evicted")


def test_a_right_limit_is_drawn_where_the_curve_ends() -> None:
    """The line and the curve use the same scale, which leaves a tenth of room above them."""
    judge = exams.size_checks()[2].expected
    case = judge.cases[0]
    resources = {"limits": {"memory": f"{case.expected.usage['memory']}Mi"}}
    svg = decode_images(judge.picture([repr(case.arguments), resources]))
    [line, *_] = re.findall("<path[^>]*dash[^>]*>", svg)
    y = float(re.findall(r' d="M[\d.]+[ ,]([\d.]+)', line)[0])
    assert y == pytest.approx(300 - 270 / 1.1, abs=1)


def test_a_liveness_probe_cannot_pass_by_luck() -> None:
    """A period of ten seconds is right on some days, and fails on those, too."""
    scene = pods.slow(seed=3)
    answer = scene["manifest"] + "".join(
        f"        {name}Probe: {{httpGet: {{port: {scene['port']}}}, failureThreshold: 4}}\n"
        for name in ("startup", "liveness")
    )
    faults = (pods.restarts_the_hung(scene, seed=day).fault(answer) for day in range(20))
    assert any("after 31 to 41 s" in fault for fault in faults)


def test_a_shared_film_has_the_student_s_names() -> None:
    """Even a shortened label does not show the name under which the run is shared."""
    scene = workloads.hurry(seed=3)
    page = workloads.has_enough(scene, seed=0).picture(scene["manifest"].replace("25%", "3"))
    data = gzip.decompress(b64decode(re.findall('k8sedu-data">([^<]+)', page)[0])).decode()
    assert f"{scene['app']}…" in data
    assert re.findall("xap|xa…", data) == []


def test_a_rejected_strategy_gets_the_server_s_reason() -> None:
    """The check and the trial both say it, with the student's own names."""
    scene: dict[str, Any] = workloads.hurry(seed=3)
    answer = scene["manifest"].replace("25%", "0")
    fault = workloads.is_done_in_time(scene, seed=0).fault(answer)
    assert "may not be 0" in fault
    assert workloads.trial(scene, answer) == {"fault": fault}


def test_causes_may_have_comments() -> None:
    """A comment changes neither the verdict nor what `tell` prints."""
    scene = pods.watched(seed=3)
    causes = "# my notes\n" + scenes.generate_failing_pods(seed=3)[1].replace(
        "\n", "  # see: RESTARTS\n"
    )
    assert [check.expected.fault(causes) for check in exams.cause_checks(scene)] == [""] * 5
    assert pods.tell(scene, causes) == pods.tell(scene)


@pytest.mark.parametrize(
    ("toleration", "words"),
    [
        ("key: node.kubernetes.io/not-ready", ""),
        ("key: node-role.kubernetes.io/control-plane", "also runs on nodes with the taint node-"),
        ("key: gpu, effect: NoExecute, tolerationSeconds: 60", "is evicted after 60 s"),
    ],
)
def test_a_collector_tolerates_only_its_taint_and_forever(toleration: str, words: str) -> None:
    """Each of these manifests starts Pods on the right nodes of the check."""
    scene = scaling.collector(seed=3) | {"label": ["rack", "blue"], "taint": "gpu"}
    answer = scene["manifest"] + (
        "      nodeSelector: {rack: blue}\n"
        f"      tolerations: [{{{toleration}, operator: Exists}}, {{key: gpu, operator: Exists}}]\n"
    )
    fault = collector_checks(scene)[2].expected.fault(answer)
    assert words in fault
    assert bool(fault) == bool(words)
