"""The tasks of the lesson on Deployments reject wrong answers and accept other right ones."""

import pytest

IMAGE = "kubectl set image deployment/web"
UNDO = "rollout undo deployment/web"


def limits(surge: object, unavailable: object) -> str:
    """Return the student's cell with these two limits."""
    fields = f"      maxSurge: {surge}\n      maxUnavailable: {unavailable}"
    text = f"  strategy:\n    rollingUpdate:\n{fields}"
    return f"strategy = {text!r}"


@pytest.mark.parametrize(
    ("task", "typed", "case"),
    [
        ("roll", [f"{IMAGE} web=web:22"], "template"),
        ("roll", ["rollout restart deployment/web"], "template"),
        ("roll", ["scale deployment/web --replicas=0", f"{IMAGE} web=web:2"], "lost"),
        ("roll", ["rollout pause deployment/web", f"{IMAGE} web=web:2"], ""),
        ("undo-task", [UNDO], "previous"),
        ("undo-task", [UNDO, UNDO], "template"),
        ("undo-task", [f"{UNDO} --to-revision=1"], "old"),
        ("undo-task", ["scale deployment/web --replicas=5"], "template"),
    ],
)
def test_a_wrong_command_gets_its_reply(attempt, task, typed, case):
    """New Pods, or more old ones, are not yet the version that the task asks for."""
    outcome = attempt(task, typed=typed)
    assert (outcome.is_done, outcome.case) == (False, case)


def test_a_rollback_may_follow_a_wrong_one(attempt):
    """A plain undo renumbers the broken ReplicaSet, and leaves revision 2 as it is."""
    assert attempt("undo-task", typed=[UNDO, f"{UNDO} --to-revision=2"]).is_done


@pytest.mark.parametrize("task", ["roll", "undo-task"])
def test_any_way_to_the_image_is_accepted(attempt, task):
    """Setting the image of all containers updates a Deployment, and also rolls it back."""
    assert attempt(task, typed=[f"{IMAGE} '*=web:2'"]).is_done


@pytest.mark.parametrize(
    ("surge", "unavailable", "case"),
    [(2, 1, "room"), (1, 3, ""), (1, 1, "slow"), (0, 0, "rejected")],
)
def test_a_wrong_strategy_gets_its_reply(attempt, surge, unavailable, case):
    """The check counts the Pods during a rollout."""
    outcome = attempt("write", limits(surge, unavailable))
    assert (outcome.is_done, outcome.case) == (False, case)
    assert outcome.reply


def test_percentages_are_rounded_as_kubernetes_rounds_them(attempt):
    """Of ten replicas, 5% is one extra Pod, and 25% is two unavailable ones."""
    assert attempt("write", limits("5%", "25%")).is_done


@pytest.mark.parametrize(
    ("step", "claims"),
    [
        (
            "by-hand",
            {
                "nothing happens": "wants 4, has 4; web:1",
                "delete all four": "wants 4, has 0",
                "loses every request": "0 ready endpoints; not ready",
                "The shop is back": "4 ready endpoints",
            },
        ),
        (
            "rolling",
            {
                "This starts": "wants 4 Pods of web:2; wants 4, has 4 · rev. 1",
                "a second ReplicaSet": "ReplicaSet for web:2; wants 1, has 0 · rev. 2",
                "creates that Pod": "wants 1, has 1 · rev. 2; wants 4, has 4 · rev. 1; not ready",
                "from four Pods to three": "wants 3, has 4 · rev. 1",
                "so it deletes one": "wants 3, has 3 · rev. 1",
                "happens again": "wants 2, has 2 · rev. 1; wants 2, has 2 · rev. 2",
                "three Pods are new": "wants 1, has 1 · rev. 1; wants 3, has 3 · rev. 2",
                "is kept": "wants 0, has 0 · rev. 1; wants 4, has 4 · rev. 2",
                "no request was lost": "573 answered, 0 lost",
            },
        ),
        (
            "pace",
            {
                "how many extra": "4 Pods, at most 5",
                "may be unready": "4 available, at least 3",
                "makes five": "5 Pods, at most 5",
                "needs only three": "4 available, at least 3",
                "before any new one": "4 Pods, at most 5; 3 available, at least 3",
                "second new one": "5 Pods, at most 5; wants 2, has 2 · rev. 2",
                "both limits": "5 Pods, at most 5; 3 available, at least 3",
                "makes four available": "4 available, at least 3",
                "another old Pod": "wants 2, has 2 · rev. 1; terminating",
                "no request was lost": "377 answered, 0 lost",
            },
        ),
        (
            "lunch-picture",
            {
                "keep crashing": "wants 3, has 3 · rev. 2; wants 2, has 2 · rev. 3",
                "a sixth Pod": "5 Pods, at most 5; 3 available, at least 3",
                "An hour later": "3 ready endpoints; 54,322 answered, 0 lost",
            },
        ),
        (
            "rollback",
            {
                "keeps the template": "wants 4 Pods of web:3; wants 3, has 3 · rev. 2",
                "copies the template": "wants 4 Pods of web:2",
                "renumbers it": "wants 3, has 3 · rev. 4",
                "both go": "wants 0, has 0 · rev. 3; terminating",
                "a fourth": "wants 4, has 4 · rev. 4; pending",
                "is complete": "wants 4, has 4 · rev. 4; wants 0, has 0 · rev. 3",
            },
        ),
    ],
)
def test_the_walkthroughs_show_what_they_say(attempt, step, claims):
    """The counts, limits and revisions in the sentences are those in their pictures."""
    assert attempt.find_missing(step, claims) == []


def test_the_stuck_rollout_reports_its_deadline(attempt):
    """The report comes after ten minutes, and the template stays as it is."""
    attempt.run("lunch-situation")
    hour = attempt.names["hour"]
    early, late = (hour.at(time).frame.deployments["default/web"] for time in ("610s", "640s"))
    assert early.condition != late.condition == "ProgressDeadlineExceeded"
    assert late.images == ("web:3",)


@pytest.mark.parametrize(("seconds", "old_pods"), [(0, 0), (30, 3)])
def test_min_ready_seconds_catches_a_late_crash(attempt, seconds, old_pods):
    """Without the field, the broken version replaces every Pod."""
    attempt.run("late-crash", "minReadySeconds: 0", f"minReadySeconds: {seconds}")
    pods = attempt.names["late"][-1].frame.pods.values()
    assert sum(pod.images == ("web:1",) for pod in pods) == old_pods


def test_the_strategies_are_measured_in_the_order_of_the_question(attempt):
    """The chart counts the unavailable replicas, as the question does."""
    revealed = attempt.rerun("strategies", "Recreate", "Recreate")
    assert revealed.holds
    assert list(revealed.names["unavailable"].items()) == [
        ("maxSurge: 0, maxUnavailable: 1", 1),
        ("type: Recreate", 4),
        ("maxSurge: 1, maxUnavailable: 0", 0),
    ]


@pytest.mark.parametrize(
    ("step", "name", "fewest"), [("rolling", "one_by_one", 4), ("pace", "rollout", 3)]
)
def test_the_rollouts_keep_as_many_pods_ready_as_they_say(attempt, step, name, fewest):
    """The last sentence of each walkthrough holds between its pictures too."""
    attempt.run(step)
    frames = [moment.frame for moment in attempt.names[name] if moment.time_ms > 9_000]
    assert min(sum(pod.ready for pod in frame.pods.values()) for frame in frames) == fewest
