"""Measure the memory of a served cluster over a long session."""

import gc
import json
import subprocess
import sys
from pathlib import Path
from statistics import mean
from typing import Any

import pytest

from k8sedu.kube.rest.messages import Request
from k8sedu.kube.sim.serving.etcd_persistence import PersistentStore
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(3_600)]

FIRST, LAST, EVERY = 100, 1_000, 50
"""The rounds after which the memory is read."""
READINGS = 5
"""The memory rises and falls by a tenth between compactions, so means of several readings count."""
SETTINGS = Settings(nodes=1, requests_per_s=0, start_ms=200, list_ms=200, system_objects=True)
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
STATUS = Path("/proc/self/status")


class Session:
    """A served cluster whose clock jumps."""

    def __init__(self, served: ServedCluster) -> None:
        self.served = served

    def send(self, method: str, path: str, document: Any = None) -> None:
        """Send a request, and let four simulated seconds pass."""
        body = b"" if document is None else json.dumps(document).encode()
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        answer = self.served.answer(Request.of(method, path, {"Content-Type": kind}, body))
        assert getattr(answer, "status", 0) in {200, 201}
        with self.served.changed:
            self.served.live.go_on(until_us=self.served.live.now_us + 4_000_000)

    def round(self, number: int) -> None:
        """Create a Deployment, update its image, and delete it."""
        name = f"web-{number}"

        def spec(image: str) -> dict[str, Any]:
            pod = {
                "terminationGracePeriodSeconds": 0,
                "containers": [{"name": "c", "image": image}],
            }
            return {"template": {"metadata": {"labels": {"app": name}}, "spec": pod}}

        chosen = {"selector": {"matchLabels": {"app": name}}}
        self.send("POST", DEPLOYMENTS, {"metadata": {"name": name}, "spec": spec("web:1") | chosen})
        self.send("PATCH", f"{DEPLOYMENTS}/{name}", {"spec": spec("web:2")})
        self.send("DELETE", f"{DEPLOYMENTS}/{name}")


def megabytes() -> int:
    """Return the memory of this process."""
    gc.collect()
    line = next(line for line in STATUS.read_text().splitlines() if line.startswith("VmRSS"))
    return int(line.split()[1]) // 1_024


def print_megabytes(first: int, last: int, every: int) -> None:
    """Print the memory of this process at regular intervals, from round `first` on."""
    with ServedCluster(SETTINGS, token="", store=PersistentStore()) as served:
        session = Session(served)
        for number in range(1, last + 1):
            session.round(number)
            if number >= first and number % every == 0:
                sys.stdout.write(f"{megabytes()}\n")


@pytest.mark.skipif(not STATUS.exists(), reason="only Linux shows the memory of a process there")
def test_memory_stays_level() -> None:
    """In rounds 800 to 1,000 of create, update and delete, a server uses at most a fifth more
    memory than in rounds 100 to 300. It runs in a new process, because a leak could hide in the
    memory that other tests have freed.
    """
    words = [sys.executable, __file__, str(FIRST), str(LAST), str(EVERY)]
    used = [int(word) for word in subprocess.check_output(words).split()]
    early, late = mean(used[:READINGS]), mean(used[-READINGS:])
    sys.stdout.write(f"\nmemory in MB: {used}; {early:.0f} at the start, {late:.0f} at the end\n")
    assert late <= 1.2 * early


if __name__ == "__main__":
    print_megabytes(*map(int, sys.argv[1:]))
