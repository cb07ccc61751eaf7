"""Tests for the time zones of CronJobs, with the responses of kube-apiserver 1.34.3."""

import pytest

from k8sedu.kube.api.objects import CronJob
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of

ZONE, SCHEDULE = "spec.timeZone: Invalid value: ", "spec.schedule: Invalid value: "
EXPLICIT = "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones"
NO_TZ = "cannot use TZ or CRON_TZ in schedule, use timeZone field instead"
ANSWERS = {
    ("* * * * *", "Europe/Berlin"): [],
    ("* * * * *", "EST5EDT"): [],
    ("@daily", "Etc/GMT+1"): [],
    ("* * * * *", "Europe/Nowhere"): [f'{ZONE}"Europe/Nowhere": unknown time zone Europe/Nowhere'],
    ("* * * * *", "europe/berlin"): [f'{ZONE}"europe/berlin": unknown time zone europe/berlin'],
    ("* * * * *", ""): [f'{ZONE}"": timeZone must be nil or non-empty string'],
    ("* * * * *", "Local"): [f'{ZONE}"Local": {EXPLICIT}'],
    ("* * * * *", "local"): [
        f'{ZONE}"local": {EXPLICIT}',
        f'{ZONE}"local": unknown time zone local',
    ],
    ("TZ=UTC * * * * *", None): [f'{SCHEDULE}"TZ=UTC * * * * *": {NO_TZ}'],
    ("CRON_TZ=Nope * * * * *", "UTC"): [
        f'{SCHEDULE}"CRON_TZ=Nope * * * * *": provided bad location Nope: unknown time zone Nope',
        f'{SCHEDULE}"CRON_TZ=Nope * * * * *": {NO_TZ}',
    ],
}


@pytest.mark.parametrize(("schedule", "zone"), ANSWERS)
def test_which_clock_a_cron_job_may_follow(schedule: str, zone: str | None) -> None:
    """A time zone needs a name from the time zone database, in its own field and not in the
    schedule.
    """
    pod = {"restartPolicy": "Never", "containers": [{"name": "a", "image": "a"}]}
    spec = {"schedule": schedule, "jobTemplate": {"spec": {"template": {"spec": pod}}}} | (
        {} if zone is None else {"timeZone": zone}
    )
    found = with_defaults(
        CronJob.of({"metadata": {"name": "tick", "namespace": "default"}, "spec": spec})
    )
    assert [each.sentence for each in problems_of(found)] == ANSWERS[schedule, zone]
