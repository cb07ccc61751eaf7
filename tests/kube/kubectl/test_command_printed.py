"""Compare kubectl's output for the objects of a real cluster with that of the real one."""

import json
from pathlib import Path
from random import Random

import pytest
from recorded.canonical import Canon

from k8sedu.kube.api import kinds
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.kubectl import Kubectl


@pytest.mark.conformance("k8s/printed/*.jsonl")
def test_it_prints_what_the_real_one_printed(conformance_path: Path) -> None:
    """With the same objects on the server, each command prints the same lines to both streams and
    has the same exit status.
    """
    first, *steps = map(json.loads, conformance_path.read_text(encoding="utf-8").splitlines())
    server = ApiServer(Random(1))
    for cls in kinds.KINDS.values():
        for found in server.list(cls).items:
            server.storage.delete(found)
    for document in first["objects"]:
        assert server.storage.create(kinds.read(document)) is not None
    kubectl = Kubectl(server)
    for step in steps:
        result = kubectl.run(step["run"], now_ms=to_ms(first["now"]))
        canon = Canon(keeps_nodes=True)
        printed = [canon(text).rstrip("\n") for text in ("\n".join(result.lines), result.problem)]
        assert (step["run"], *printed, result.exit) == (
            step["run"],
            step["stdout"],
            step["stderr"],
            step["exit"],
        )
