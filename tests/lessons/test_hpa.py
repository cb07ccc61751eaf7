"""The tasks of the lesson on autoscaling reject wrong answers and accept other right ones."""

import pytest
from support.picture_laws import said

EIGHT = "scale deployment/web --replicas=8"
NO_NUMBER = 'manifest = manifest.replace("replicas: 2", "# replicas: set by the HPA")'
RAISE_MAXIMUM = "patch hpa web -p 'spec: {maxReplicas: 12}'"
SEVEN_AT_MOST = "patch hpa web -p 'spec: {maxReplicas: 7}'"


def set_target(percent: int) -> str:
    """Return a line that changes the HPA's target."""
    target = f"{{type: Utilization, averageUtilization: {percent}}}"
    metric = f"{{type: Resource, resource: {{name: cpu, target: {target}}}}}"
    return f"patch hpa web -p 'spec: {{metrics: [{metric}]}}'"


def with_resources(kind: str, amount: str) -> str:
    """Return code that gives the container of the manifest a request or a limit."""
    text = f"        resources:\n          {kind}:\n            {amount}\n"
    return f"manifest += {text!r}"


@pytest.mark.parametrize(("replicas", "is_done"), [(3, False), (4, True), (10, True)])
def test_the_old_pods_clear_their_queues_with_spare_capacity(attempt, replicas, is_done):
    """New Pods take only new requests, so the lab has to run for a while."""
    line = f"""kubectl patch deploy web -p '{{"spec": {{"replicas": {replicas}}}}}'"""
    assert attempt("noon", f"shop.type({line!r}); shop.wait(30)").is_done == is_done


@pytest.mark.parametrize(
    ("task", "typed", "is_done", "case"),
    [
        ("noon", ["rollout restart deployment/web"], False, ""),
        ("noon", ["join node-4"], False, ""),
        ("noon", ["requests to web: 10/s", "scale deployment/web --replicas=3"], False, "early"),
        ("noon", ["scale deployment/web --replicas=3"], False, ""),
        ("pending-task", [EIGHT], False, "waits"),
        (
            "pending-task",
            ["set resources deployment/web --requests=cpu=1", EIGHT],
            False,
            "smaller",
        ),
        ("pending-task", ["join node-4", EIGHT], True, ""),
    ],
)
def test_capacity_has_to_be_added_where_it_is_missing(attempt, task, typed, is_done, case):
    """Busy Pods need more Pods, and full nodes need another node."""
    outcome = attempt(task, typed=typed)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        ([with_resources("requests", "cpu: 250m")], False, "number"),
        ([NO_NUMBER, with_resources("requests", "memory: 64Mi")], False, "share"),
        ([NO_NUMBER, with_resources("limits", "cpu: 500m")], True, ""),
    ],
    ids=["keeps replicas", "requests only memory", "a limit implies a request"],
)
def test_the_manifest_is_tried_with_an_autoscaler(attempt, lines, is_done, case):
    """The HPA must report a utilization, and a second `apply` must keep the replica count."""
    outcome = attempt("write-task", "\n".join(lines))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("typed", "is_done", "words"),
    [
        ([RAISE_MAXIMUM], False, "90 % target"),
        ([set_target(45)], False, "maxReplicas is 4"),
        (["delete hpa web", "scale deployment/web --replicas=5"], False, "p95 latency"),
        (["delete hpa web", "scale deployment/web --replicas=8"], True, "misses the par"),
        ([RAISE_MAXIMUM, set_target(45)], True, "misses the par"),
        ([SEVEN_AT_MOST, "set resources deployment/web --requests=cpu=600m"], True, "beats"),
    ],
    ids=["maximum", "target", "five Pods", "eight Pods", "both to excess", "a smaller request"],
)
def test_the_lunch_hour_needs_spare_capacity(attempt, typed, is_done, words):
    """Any way to get it counts, but only one that follows the load is cheap."""
    outcome = attempt("serve-lunch", typed=typed)
    assert outcome.is_done == is_done
    assert words in outcome.reply


@pytest.mark.parametrize("count", [1, pytest.param(100, marks=pytest.mark.nightly)])
def test_the_lunch_hour_has_margins(attempt, count):
    """With other customers, it still takes both a higher maximum and a lower target."""
    lunch = attempt.run("lunch-lab").puzzle
    options = {"seeds": range(101, 101 + count), "workers": 1}
    right = lunch.judge_seeds([SEVEN_AT_MOST, set_target(50)], **options)
    assert right.is_solved.mean() >= 0.99
    assert right.cost.median() <= lunch.cost.par
    for line in (RAISE_MAXIMUM, set_target(45)):
        assert lunch.judge_seeds(line, **options).is_solved.mean() <= 0.01, line


@pytest.mark.parametrize(
    ("step", "claims"),
    [
        ("morning", {"40 requests": "2 ready endpoints, 40 requests/s"}),
        (
            "rising",
            {
                "choose 2 to 10": "2 to 10 Pods",
                "63% is below": "63 %; leaves replicas at 2",
                "107%": "107 %; sets replicas to 3",
                "average 129%": "129 %",
            },
        ),
        (
            "limits",
            {
                "just below": "76 %; wants 5, has 5",
                "rises to 86%": "5 Pods × 86 % CPU ÷ 80 % target = 5.38; leaves replicas at 5",
                "72% to 88%": "close enough to the target",
                "A sale begins": "maxReplicas is 10; sets replicas to 10",
                "stay above": "100 %; wants 10, has 10",
            },
        ),
        (
            "calm-situation",
            {
                "At the peak": "wants 10, has 10",
                "almost idle": "10 Pods × 4 % CPU ÷ 80 % target = 0.5 → 1",
            },
        ),
    ],
)
def test_the_walkthroughs_show_what_they_say(attempt, step, claims):
    """The usage, the calculation and its limits are in the picture."""
    assert attempt.find_missing(step, claims) == []


@pytest.mark.parametrize(
    ("step", "answers"),
    [
        ("rising", ["÷", "wants 5", "replicas to 5", "web-5"]),
        ("calm-situation", ["300 s"]),
    ],
)
def test_a_situation_does_not_give_the_answer_away(attempt, step, answers):
    """The picture beside a question lacks the result that the question asks for."""
    labels = " ".join(said(attempt.run(step).film.frames[-1]).values())
    assert [answer for answer in answers if answer in labels] == []


@pytest.mark.parametrize(
    ("cell", "old", "new"),
    [
        ("overload-run", "300/s", "100/s"),
        ("rush-run", "cpu=80", "cpu=50"),
        ("room-run", "1150/s", "100/s"),
    ],
)
def test_an_edited_experiment_withdraws_the_answer(attempt, cell, old, new):
    """An explanation is shown only for a run of which it is true."""
    assert not attempt.rerun(cell, old, new).holds


def test_the_window_trades_cost_for_lost_requests(attempt):
    """Without a window, the shop pays for fewer Pods and loses far more requests."""
    attempt.run("window-costs")
    names = attempt.names
    patient = names["windows"][300]
    hasty = names["windows"][0]
    assert names["count_pod_minutes"](hasty) < names["count_pod_minutes"](patient)
    assert hasty.where("traffic")[-1].detail.lost > 3 * patient.where("traffic")[-1].detail.lost
