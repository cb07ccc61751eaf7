"""The tasks of the lesson on ReplicaSets reject wrong answers and accept other right ones."""

import pytest

REMOVE = "label pod web-w8kfz app-"
RELEASE = "label pod trial track-"
FIVE = 'manifest = manifest.replace("replicas: 3", "replicas: 5")'


@pytest.mark.parametrize(
    ("task", "typed", "case"),
    [
        ("take", ["delete pod web-w8kfz"], "deleted"),
        ("take", ["label pod web-7xs6b app-"], "other"),
        ("take", ["label pod web-w8kfz debug=yes"], ""),
        ("take", ["scale rs/web --replicas=2", "label pods --all app-"], "waits"),
        ("give", [REMOVE, "label pod web-w8kfz app=shop"], ""),
        ("give", [REMOVE, "delete pod web-w8kfz"], "none"),
        ("give", ["scale rs/web --replicas=4", "scale rs/web --replicas=3"], "none"),
        ("trial-task", ["label pod trial app-"], "idle"),
        ("trial-task", ["scale rs/web --replicas=4"], ""),
        ("trial-task", ["delete pod trial"], "deleted"),
        ("trial-task", ["scale rs/web --replicas=4", RELEASE], "count"),
    ],
)
def test_a_wrong_command_gets_its_reply(attempt, task, typed, case):
    """The right number of Pods is not enough: the right Pod must leave or join the ReplicaSet."""
    outcome = attempt(task, typed=typed)
    assert (outcome.is_done, outcome.case) == (False, case)


@pytest.mark.parametrize(
    ("task", "typed"),
    [
        ("take", ["kubectl label pod web-w8kfz app=debug --overwrite"]),
        ("take", ["label pods --all app-"]),
        ("give", [REMOVE, "kubectl label pods --all app=web --overwrite"]),
        ("trial-task", ["label pod trial track=canary --overwrite"]),
        ("trial-task", ["delete pod trial", "run trial --image=web:2 --labels=app=web"]),
    ],
)
def test_another_right_command_is_accepted(attempt, task, typed):
    """Any way of changing which selectors match will do."""
    assert attempt(task, typed=typed).is_done


def test_the_labs_open_as_their_tasks_say(attempt):
    """The slow Pod is on node-2, and the ReplicaSet counts the colleague's Pod among its three."""
    assert attempt.run("cluster").trace[-1].frame.pods["default/web-w8kfz"].node == "node-2"
    pods = attempt.run("trial-lab").trace[-1].frame.pods
    assert [bool(pod.owner) for pod in pods.values()] == [True] * 3
    assert pods["default/trial"].images == ("web:2",)
    assert dict(pods["default/trial"].labels) == {"app": "web", "track": "stable"}


@pytest.mark.parametrize(
    ("code", "case"),
    [
        (FIVE, "rejected"),
        (FIVE + '.replace("app: api", "app: web")', "label"),
        ('manifest = manifest.replace("app: web", "app: api")', ""),
    ],
    ids=["only the number", "the selector instead of the template", "only the label"],
)
def test_the_manifest_needs_both_corrections(attempt, code, case):
    """The check runs the manifest, and reads the labels of its Pods."""
    outcome = attempt("write", code)
    assert (outcome.is_done, outcome.case) == (False, case)


def test_the_pods_may_have_more_labels(attempt):
    """A template may have labels that the selector does not name."""
    assert attempt("write", FIVE + r'.replace("app: web", "app: api\n        tier: back")').is_done


@pytest.mark.parametrize(
    ("step", "claims"),
    [
        (
            "counting",
            {
                "just deleted one": "terminating",
                "finds its Pods": "selects app=web; app=web",
                "has only two": "wants 3, has 2",
                "from its": "wants 3, has 3; pending",
                "its own selector": "selects app=web, 3 ready endpoints",
            },
        ),
        (
            "released",
            {
                "You remove": "no app label; wants 3, has 3",
                "no more requests": "selects app=web, 2 ready endpoints",
                "counts only two": "No owner; wants 3, has 2",
                "creates a Pod": "pending; wants 3, has 3",
                "examine the fourth": "selects app=web, 3 ready endpoints; no app label",
            },
        ),
        (
            "adopted",
            {
                "matches the selector again": "No owner; wants 3, has 3",
                "counts four": "wants 3, has 4",
                "deletes one": "wants 3, has 3; f5vbh",
            },
        ),
        (
            "cases",
            {
                "by mistake": "No owner; blog; app=web",
                "adopts the blog": "wants 3, has 1; blog:1; template: web:1",
                "the count is right": "wants 3, has 3; blog",
                "selects the blog": "selects app=web, 3 ready endpoints",
                "you delete": "wants 3, has 2; terminating",
                "does not wait": "wants 3, has 3; blog; ljccm; 6dkmf; dj89h",
                "never replaced": "wants 3, has 3; error",
            },
        ),
        (
            "outage",
            {
                "still listed as ready": "listed ready; off",
                "After 50 seconds": "NotReady; not ready; wants 1, has 1",
                "five more minutes": "wants 1, has 1; not ready",
                "count drop": "wants 1, has 0; terminating",
                "the shop is back": "wants 1, has 1; ready",
                "stays terminating": "7xs6b; terminating",
            },
        ),
    ],
)
def test_the_walkthroughs_show_what_they_say(attempt, step, claims):
    """The counts, labels and states in the sentences are those in their pictures."""
    assert attempt.find_missing(step, claims) == []


def test_a_second_replica_ends_the_losses_early(attempt):
    """Requests are lost only until the nodes learn that the Pod on node-1 is not ready."""
    attempt.run("experiment-run")
    requests = attempt.names["pair"].to_dataframe("requests")
    lost = requests[requests.outcome != "answered"]
    assert 55_000 < lost.time_ms.max() < 66_000


def test_the_two_timers_are_those_of_the_run(attempt):
    """The Pod is not ready 50 seconds after the crash, and is deleted five minutes later."""
    attempt.run("wait-situation")
    outage = attempt.names["outage"]
    pods = [
        outage.at(time).frame.pods["default/web-7xs6b"] for time in ("59s", "61s", "359s", "361s")
    ]
    assert [pod.ready for pod in pods] == [True, False, False, False]
    assert [pod.counts for pod in pods] == [True, True, True, False]
