"""Tests for the order of several errors, which is that of kube-apiserver 1.34."""

from k8sedu.kube.api.objects import CronJob
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of


def test_errors_come_in_the_order_of_the_real_server() -> None:
    """The order holds at every depth: in the object, its Job, its Pod and its container."""
    container = {
        "name": "c",
        "resources": {"requests": {"cpu": "2"}, "limits": {"cpu": "1"}},
        "envFrom": [{}],
        "securityContext": {"runAsUser": -1},
    }
    pod = {"hostname": "A_", "nodeName": "A_", "containers": [container]}
    job = {"spec": {"template": {"spec": pod}, "backoffLimit": -1}}
    spec = {"schedule": "x", "failedJobsHistoryLimit": -1, "jobTemplate": job}
    found = with_defaults(CronJob.of({"metadata": {"name": "A_"}, "spec": spec}))
    assert " ".join(problem.field.rpartition(".")[2] for problem in problems_of(found)) == (
        "name schedule backoffLimit image envFrom requests runAsUser nodeName hostname"
        " restartPolicy failedJobsHistoryLimit"
    )
