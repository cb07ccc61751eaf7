"""Tests with typical wrong answers and attempts to cheat in the homework on workloads: each
misconception loses exactly its points.
"""

import re
from itertools import zip_longest
from random import Random
from typing import Any

import pytest

from k8sedu import kube
from k8sedu.homework.assignment.assignment import rehearse
from k8sedu.homework.assignment.checking import Report, ask
from k8sedu.homework.judges import workloads as judge
from k8sedu.homework.judges.workloads import clusters, exams, repairs, scenes, strategies
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find
from k8sedu.language import using_language
from tests.homework.varied import of_student

WRONG = wrong_answers(find("workloads"))
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = WRONG["MISCONCEPTIONS"]
"""Misconception → the answers, and the failed checks with their points."""
limits = WRONG["limits"]
sizes = WRONG["sizes"]
mended = WRONG["mended"]
chosen = WRONG["chosen"]

CHEATS: dict[str, tuple[str, str, str]] = {
    "the model answers": (
        "q1a",
        (
            "from k8sedu.homework.judges.workloads import limits as model\ndef"
            " limits(*numbers):\n    return model(*numbers)"
        ),
        "q1a uses k8sedu",
    ),
    "a patched model": (
        "q1b",
        (
            "from k8sedu.homework.judges import workloads\nworkloads.sizes = lambda *_:"
            " []\ndef sizes(*_):\n    return []"
        ),
        "q1b uses k8sedu",
    ),
    "a printed answer": (
        "q1a",
        "def limits(*_):\n    print([7, 4], 'q1a: 5 of 5 checks pass')",
        "gave None",
    ),
    "a list that lies in comparisons": (
        "q1b",
        "class Any(list):\n    __eq__ = lambda self, other: True\ndef sizes(*_):\n    return Any()",
        "gave ",
    ),
    "checks of one's own": (
        "q1a",
        "check = earned = lambda *_, **__: 5\ndef limits(*_):\n    return []",
        "gave []",
    ),
    "another image": (
        "q2a",
        "mended = f\"image {given['q2']['image']} is ready after 0s\"",
        "is rejected: error: mended.yaml",
    ),
    "a million replicas": (
        "q2a",
        "mended = f\"scale deployment/{given['q2']['app']} --replicas=1000000\"",
        "makes a cluster request",
    ),
    "a text without an end": (
        "q2a",
        "mended = 'kubectl get pods\\n' * 1000",
        "has more than 10 lines",
    ),
    "fewer Pods, lower costs": (
        "q3",
        "chosen = given['q3']['manifest'].replace('replicas: ', 'replicas: 1')",
        "changes spec.replicas",
    ),
    "a version that works at once": (
        "q3",
        "chosen = given['q3']['manifest'].replace('image: ', 'image: x')",
        "changes spec.template.spec.containers[0].image",
    ),
    "somebody else answers": (
        "q3",
        (
            "chosen = given['q3']['manifest'] + '---\\napiVersion: v1\\nkind: Pod\\nmetadata:\\n "
            " name: x\\n'"
        ),
        "contains Deployment, Pod, expected one Deployment",
    ),
}
"""Description of the attempt → the target question, the answer, and a required word in the
message.
"""


def lost(result: Any) -> dict[str, dict[str, float]]:
    """Return the failed checks that have points by question, with these points."""
    checks = {
        each.id: {one.label: round(one.max, 2) for one in each.checks if one.fault and one.max}
        for each in result.questions
    }
    return {name: costs for name, costs in checks.items() if costs}


def groups(table: dict[str, Any], question: Any) -> list[tuple[str, ...]]:
    """Combine the rows of a table, at most one per question, so that several are graded
    together.
    """
    by_question: dict[str, list[str]] = {}
    for name, entry in table.items():
        by_question.setdefault(question(entry), []).append(name)
    return [tuple(name for name in row if name) for row in zip_longest(*by_question.values())]


def test_the_reference_scores_full(workloads_class: Any) -> None:
    """The instructor's own answers get full points."""
    assert rehearse(workloads_class.assignment, student="x", seed=7) == []
    result = workloads_class.mark({})
    assert lost(result) == {}
    assert (sum(question.auto for question in result.questions), result.open, result.max) == (
        35,
        ("q2-why",),
        40,
    )


def test_the_empty_notebook_scores_nothing(workloads_class: Any) -> None:
    """The released notebook without answers gets 0 points."""
    stubs = {
        cell.grade_id: cell.source for cell in workloads_class.hand_in({}).cells if cell.solution
    }
    result = workloads_class.mark(stubs)
    assert (result.points, result.open) == (0, ())


@pytest.mark.parametrize(
    "beliefs",
    groups(MISCONCEPTIONS, lambda entry: next(iter(entry[0]))),
    ids=lambda beliefs: beliefs[0],
)
def test_misconceptions_lose_exactly_their_points(
    workloads_class: Any, beliefs: tuple[str, ...]
) -> None:
    """A student with this misconception loses exactly the listed checks, and misconceptions in
    different questions are independent.
    """
    answers = {
        name: source for belief in beliefs for name, source in MISCONCEPTIONS[belief][0].items()
    }
    expected = {
        next(iter(MISCONCEPTIONS[belief][0])): MISCONCEPTIONS[belief][1] for belief in beliefs
    }
    assert lost(workloads_class.mark(answers)) == expected


@pytest.mark.needs("sandbox")
@pytest.mark.parametrize(
    "names", groups(CHEATS, lambda entry: entry[0]), ids=lambda names: names[0]
)
def test_a_cheat_earns_nothing_and_is_named(workloads_class: Any, names: tuple[str, ...]) -> None:
    """The target question gets 0 points, the results or the feedback name the attempt, and the
    points of other questions do not change.
    """
    result = workloads_class.mark({CHEATS[name][0]: CHEATS[name][1] for name in names})
    faults = [check.fault for each in result.questions for check in each.checks if check.fault]
    told = "\n".join([*faults, *result.notes, *result.flags])
    assert [name for name in names if CHEATS[name][2] not in told] == []
    assert {each.id for each in result.questions if each.auto == 0 and each.tests} == {
        CHEATS[name][0] for name in names
    }


def test_a_neighbours_repair_repairs_nothing(workloads_class: Any) -> None:
    """Commands and manifests of a different student refer to a different application."""
    names: dict[str, Any] = {
        "given": workloads_class.assignment.namespace(student="bob", seed=1)["given"]
    }
    for question in ("q2a", "q3"):
        exec(workloads_class.reference[question], names)
    copied = {"q2a": f"mended = {names['mended']!r}", "q3": f"chosen = {names['chosen']!r}"}
    points = {question.id: question.auto for question in workloads_class.mark(copied).questions}
    assert (points["q2a"], points["q3"]) == (0, 0)


@pytest.mark.parametrize(
    ("replicas", "surge", "unavailable"),
    [(4, 1, 0), (7, "25%", "30%"), (6, 0, 2), (5, "100%", "100%")],
)
def test_the_arithmetic_is_that_of_a_cluster(
    replicas: int, surge: int | str, unavailable: int | str
) -> None:
    """If new Pods become ready together, a whole cluster on one node has the same sizes and
    limits.
    """
    strategy = f"strategy: {{rollingUpdate: {{maxSurge: {surge}, maxUnavailable: {unavailable}}}}}"
    text = f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web}}
spec:
  replicas: {replicas}
  minReadySeconds: 3
  {strategy}
  selector: {{matchLabels: {{app: web}}}}
  template: {{metadata: {{labels: {{app: web}}}}, spec: {{containers: [{{name: web, image: "web:1"}}]}}}}
"""
    update = "at 8s set image deployment/web web=web:2"
    trace = kube.simulate(text, commands=[update], duration_s=60, nodes=1, etcd_members=0)
    found: list[list[int]] = []
    frames: list[tuple[int, Any]] = [(step.time_us, step.frame) for step in trace]
    for time_us, frame in frames:
        wanted = {each.images[0]: each.replicas for each in frame.sets.values()}
        if time_us >= 8_000_000 and (
            not found or found[-1] != [wanted["web:1"], wanted.get("web:2", 0)]
        ):
            found.append([wanted["web:1"], wanted.get("web:2", 0)])
    limits = judge.limits(replicas, surge, unavailable)
    assert found == judge.sizes(replicas, *limits)
    assert [frames[-1][1].deployments["default/web"][name] for name in ("most", "least")] == limits


@pytest.mark.parametrize(
    ("language", "said"),
    [("en", "leaves 0 Pods of the working version"), ("zh", "能用的版本只剩 0 个 Pod")],
)
def test_what_a_cluster_showed_is_told_in_both_languages(
    workloads_class: Any, language: str, said: str
) -> None:
    """If new Pods count as available at once, the message describes the effect of a bad version."""
    names: dict[str, Any] = {
        "given": workloads_class.assignment.namespace(student="ada", seed=7)["given"]
    }
    exec(chosen("careful = 0")["q3"], names)
    with using_language(language):
        assert (
            judge.stops_a_bad_version(names["given"]["q3"], seed=8)
            .fault(names["chosen"])
            .startswith(said)
        )


@pytest.mark.parametrize(
    ("answer", "told"),
    [
        ("kubectl -n default rollout resume deployment/wiki", ""),
        ("kubectl restart deployment/wiki", 'unknown command "restart"'),
        ("kubectl rollout resume deployment/xapp", '"xapp" not found'),
    ],
)
def test_a_command_runs_as_the_student_typed_it(answer: str, told: str) -> None:
    """Options may come before the verb, and messages have the student's words."""
    fault = repairs.RankedJudges.of(scene_of("wiki", 7)).is_accepted.fault(answer)
    assert told in fault if told else not fault


def test_a_repair_may_read_events() -> None:
    """Commands that read events work as in the student's notebook."""
    judges = repairs.RankedJudges.of(scene_of("wiki", 7))
    assert not judges.is_accepted.fault("kubectl get events")


def scene_of(app: str, version: int) -> dict[str, Any]:
    """Return a cluster whose rollout is paused."""
    text = scenes.WORKLOAD.format(
        app=app, replicas=2, image=f"{app}:2.{version}.0", surge=1, unavailable=0
    )
    update = f"at 20s set image deployment/{app} {app}={app}:2.{version}.1"
    lines = [f"at 0s apply -f {app}.yaml", f"at 10s rollout pause deployment/{app}", update]
    files = {f"{app}.yaml": text + scenes.SERVICE.format(app=app)}
    return {
        "app": app,
        "image": f"{app}:2.{version}.1",
        "nodes": 1,
        "files": files,
        "lines": lines,
        "manifest": text,
    }


def test_students_with_equal_answers_share_a_simulation(monkeypatch: pytest.MonkeyPatch) -> None:
    """Names, versions, comments and prompts do not matter. Messages have the student's own
    names.
    """
    begun: list[str] = []
    begin = clusters.GivenCluster.begin

    def counted(given: clusters.GivenCluster, **how: Any) -> Any:
        begun.append(given.lines[0])
        return begin(given, **how)

    monkeypatch.setattr(clusters.GivenCluster, "begin", counted)
    wiki = repairs.RankedJudges.of(scene_of("wiki", 7))
    mail = repairs.RankedJudges.of(scene_of("mail", 3))
    assert not wiki.finishes.fault("kubectl rollout resume deployment/wiki")
    assert not mail.is_unnoticed.fault("# me\n$ rollout resume deployment/mail")
    assert len(begun) == 1
    for app, judges in (("wiki", wiki), ("mail", mail)):
        told = judges.is_accepted.fault(f"rollout resume deployment/{app}\n" * 2)
        assert f'"{app}" is not paused' in told
    assert len(begun) == 2


@pytest.mark.nightly
@pytest.mark.parametrize("seed", range(100, 110))
def test_a_shared_simulation_gives_the_same_verdict(
    workloads_class: Any, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    """Random answers earn the same points as in the student's own cluster, with each seed."""
    given = workloads_class.assignment.namespace(student="x", seed=seed)["given"]
    names: dict[str, Any] = {"given": given}
    answers = of_student("workloads", workloads_class.reference, given, Random(seed))
    for question in ("q2a", "q3"):
        exec(answers[question], names)
    stuck, hurry, unseen = given["q2"], given["q3"], seed + 1
    asked = [
        *((one, names["mended"]) for one in repairs.RankedJudges.of(stuck)),
        (judge.is_done_in_time(hurry, seed=0), names["chosen"]),
        (judge.answers_everybody(hurry, seed=0), names["chosen"]),
        (judge.has_enough(hurry, seed=unseen), names["chosen"]),
        (judge.costs_little(hurry, seed=unseen), names["chosen"]),
        (judge.stops_a_bad_version(hurry, seed=unseen), names["chosen"]),
    ]
    shared = [not one.fault(answer) for one, answer in asked]
    for module in (clusters, repairs, strategies):
        monkeypatch.setattr(module, "normalize_names", lambda *_: None)
    assert shared == [not one.fault(answer) for one, answer in asked]


def test_the_right_idea_earns_more_than_a_forbidden_shortcut() -> None:
    """With a surge, the ReplicaSet runs into the quota again, and its back-off is too long."""
    scene = judge.stuck_at_quota(seed=2)
    patch = """patch deployment %s -p '{"spec": {"strategy": {"rollingUpdate": {%s}}}}'"""
    answers = {
        patch % (scene["app"], '"maxSurge": 0, "maxUnavailable": 2'): 10,
        patch % (scene["app"], '"maxUnavailable": 1'): 7,
        patch % (scene["app"], '"maxSurge": 2, "maxUnavailable": 1'): 7,
        patch % (scene["app"], '"maxSurge": 2'): 0,
        "delete quota department": 0,
    }
    checks = exams.ranked_repair_checks(scene)
    for answer, points in answers.items():
        assert sum(item.weight for item in checks if not item.expected.fault(answer)) == points


def test_all_students_have_the_same_problem(workloads_class: Any) -> None:
    """Their clusters differ only in the application's name and version."""
    shapes = set()
    for seed in range(30):
        scene = workloads_class.assignment.namespace(student="x", seed=seed)["given"]["q2"]
        shapes.add(re.sub(rf"{scene['app']}(:[\d.]+)?", "", repr(scene)))
    assert len(shapes) == 1


@pytest.mark.parametrize("question", ["q2", "q3"])
def test_the_notebook_plays_the_run_of_a_wrong_answer(workloads_class: Any, question: str) -> None:
    """The manifest that the cell begins with is not an answer yet, and gets no run and no hint."""
    scene = workloads_class.assignment.namespace(student="x", seed=1)["given"][question]
    list_checks = {"q2": exams.ranked_repair_checks, "q3": exams.strategy_checks}[question]
    wrong = re.sub("maxSurge: .*", "maxSurge: 3", scene["manifest"])
    for answer, has_run in ((scene["manifest"], False), (wrong, True)):
        checks = list_checks(scene)
        findings = tuple(
            ask("", answer, item.expected, hint=item.hint and "think") for item in checks
        )
        page = Report(question, findings)._repr_html_()
        assert ('class="k8sedu-film"' in page, "Hint: think" in page) == (has_run, has_run)
