"""The scheduler's and the Service's simulations load only the parts of a cluster that they use."""

import subprocess
import sys

PROGRAM = """
import sys
from k8sedu import scheduler, service
from k8sedu.kube.scheduler.builders import node

scheduler.simulate(duration="3s")
service.simulate(duration="3s")
print(*sys.modules)
spec = {"containers": [{"name": "main", "image": "busybox", "command": ["sleep", "9"]}]}
pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": spec}
scheduler.simulate("at 2s cordon a", objects=[node("a"), pod], duration="3s")
print(*sys.modules)
"""
SHELL = "k8sedu.kube.images.shell"
DEFERRED = (SHELL, "k8sedu.kube.kubectl", "k8sedu.kube.images.image_servers")


def test_kubectl_and_the_shell_load_on_first_use() -> None:
    """They load for a command in the script or in a container, and not before."""
    output = subprocess.check_output([sys.executable, "-c", PROGRAM], text=True)
    before, after = (set(line.split()) for line in output.splitlines())
    assert not {name for name in before if name.startswith(DEFERRED)}
    assert {"k8sedu.kube.kubectl", SHELL + ".running"} <= after
