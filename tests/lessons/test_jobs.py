"""The tasks of the lesson on Jobs reject wrong answers and accept other right ones."""

import pytest

TEN, THREE, INDEXED = "completions: 10", "parallelism: 3", "completionMode: Indexed"
FORBID = "concurrencyPolicy: Forbid"


@pytest.mark.parametrize(
    ("typed", "is_done", "case"),
    [
        (["delete job pictures"], False, "job"),
        (["run mine --image=web:1", "delete pod mine"], False, "other"),
        (["kubectl delete pods --all"], True, ""),
    ],
)
def test_a_pod_of_the_job_has_to_be_deleted(attempt, typed, is_done, case):
    """Neither the Job itself nor another Pod will do."""
    outcome = attempt("delete", typed=typed)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("fields", "is_done", "case"),
    [
        ([THREE], False, ""),
        ([TEN, THREE], False, "same"),
        ([TEN, INDEXED], False, "three"),
        ([TEN, INDEXED, "parallelism: -1"], False, "rejected"),
        ([INDEXED, "backoffLimit: 2", THREE, TEN], True, ""),
    ],
)
def test_the_job_is_judged_by_its_pods(attempt, fields, is_done, case):
    """Ten Pods must succeed, three at a time, each with its own index."""
    spec = "\n  ".join(["\nspec:", *fields])
    outcome = attempt("write-job", attempt.edited("job", "\nspec:", spec))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("fields", "is_done", "case"),
    [
        (['"* 3 * * *"', FORBID], False, "minute"),
        (['"3 0 * * *"', FORBID], False, ""),
        (['"0 3 * 1 *"', FORBID], False, ""),
        (['"0 3 * *"', FORBID], False, "rejected"),
        (['"0 3 * * *"'], False, "two"),
        (['"0 3 * * *"', "concurrencyPolicy: Replace"], False, "canceled"),
        (['"0 3 * * *"', FORBID, "suspend: true"], False, "never"),
        (['"00 03 */1 * SUN-SAT"', FORBID, "timeZone: Asia/Shanghai"], True, ""),
    ],
)
def test_the_cron_job_is_judged_by_when_it_runs(attempt, fields, is_done, case):
    """Any schedule with the right start times will do, and an overlap is tried."""
    outcome = attempt("write-cron", attempt.edited("backup", '"* * * * *"', "\n  ".join(fields)))
    assert (outcome.is_done, outcome.case) == (is_done, case)
