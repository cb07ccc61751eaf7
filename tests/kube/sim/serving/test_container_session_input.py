"""Tests for the input and output of `kubectl exec` and `kubectl cp` in a served cluster."""

from collections.abc import Iterator
from random import Random

import pytest

from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.rest.routes import place_of
from k8sedu.kube.rest.terminal import ERR, OUT, STATUS, status_of
from k8sedu.kube.sim.serving.container_session import Session
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.limits import EXEC_INPUT, MIB

FILES = {
    "binary": Random(0).randbytes(2 * MIB),
    "text": b"it's a line\n" * 100_000,
    "continued line": b"echo a \\\n  b\n",
}


@pytest.fixture(scope="module")
def served() -> Iterator[ServedCluster]:
    """A cluster with the Pod `box`."""
    with ServedCluster() as cluster:
        cluster.do("run box --image=nginx:1.27")
        cluster.skip(20)
        yield cluster


def execute(served: ServedCluster, words: list[str], given: bytes = b"") -> dict[int, bytes]:
    """Run a command with an input. Return what the client receives on each channel."""
    received = {channel: bytearray() for channel in (OUT, ERR, STATUS)}
    place = place_of("/api/v1/namespaces/default/pods/box/exec", Catalog())
    terminal = Session(served, place, {"command": words, "stdin": ["true"]}).terminal(
        lambda channel, data: received[channel].extend(data), lambda _: False
    )
    assert terminal.begin() or terminal.type(given) or terminal.end_of_input()
    return {channel: bytes(data) for channel, data in received.items()}


@pytest.mark.timeout(120)
@pytest.mark.parametrize("name", FILES)
def test_a_file_comes_back_whole(served: ServedCluster, name: str) -> None:
    """Megabytes go into a container and out of it, unchanged."""
    assert execute(served, ["sh", "-c", "cat > /tmp/f"], FILES[name])[STATUS] == status_of(0)
    is_same = execute(served, ["cat", "/tmp/f"])[OUT] == FILES[name]
    assert is_same
    assert max(len(repr(step.detail)) for step in served.recent().steps) < 100_000


@pytest.mark.parametrize("words", [["tar", "xmf", "-"], ["sh"]])
def test_too_much_input_is_refused(served: ServedCluster, words: list[str]) -> None:
    """The client gets one sentence and an exit code."""
    received = execute(served, words, bytes(EXEC_INPUT.most * MIB + 1))
    assert b"too large, but the limit is 8 MiB" in received[ERR]
    assert received[STATUS] == status_of(1)
