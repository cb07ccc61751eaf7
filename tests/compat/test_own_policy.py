"""An admission policy written for 0.3.0, which knew no subresources, keeps working."""

from random import Random

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.server import ApiServer

POD = {
    "metadata": {"name": "web", "namespace": "default"},
    "spec": {"containers": [{"name": "web", "image": "web:1"}]},
}


class Listener:
    """A policy that allows everything and remembers the operations."""

    def __init__(self):
        """Begin without operations."""
        self.operations = []

    def mutated(self, server, operation, new, old):
        """Change nothing."""
        return new

    def __call__(self, server, operation, new, old):
        """Allow the write."""
        self.operations.append(operation)


def test_a_policy_without_subresources_sees_every_write_but_a_status():
    """It is called with four arguments."""
    server = ApiServer(Random(1))
    server.policy = listener = Listener()
    pod = server.create(Pod.of(POD), now_ms=0)
    pod = server.update(pod.evolve(metadata=pod.metadata.evolve(labels={"a": "b"})))
    server.update_status(pod.evolve(status=pod.status.evolve(phase="Running")))
    server.delete(Pod, "web", now_ms=0)
    assert listener.operations == ["CREATE", "UPDATE", "DELETE"]
