import pytest

from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.scheduler.framework.runtime import schedule
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.statuses import SchedulerError


def test_a_pod_with_claims_is_refused_with_a_sentence() -> None:
    """A Pod with resource claims is rejected instead of placed without them; before 1.34, they were
    ignored.
    """
    pod = Pod.of(
        {
            "metadata": {"name": "train"},
            "spec": {"resourceClaims": [{"name": "gpu", "resourceClaimName": "g"}]},
        }
    )
    node = Node.of({"metadata": {"name": "a"}, "status": {"allocatable": {"pods": "9"}}})
    with pytest.raises(
        SchedulerError,
        match=r"the Pod default/train has spec\.resourceClaims, which this model does not support",
    ):
        schedule(pod, Cluster([node]))
    assert schedule(pod, Cluster([node], release="1.33")).node == "a"
