from collections.abc import Iterator
from random import Random

from k8sedu.kube.api.errors import ConflictError
from k8sedu.kube.api.objects import ConfigMap
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.controllers.runtime.loop import Loop


def test_a_refusal_is_tried_again() -> None:
    """A key whose sync failed is retried later, and its backoff is reset after a success."""
    tries: list[int] = []

    def sync(key: str, now_ms: int) -> Iterator[str]:
        tries.append(now_ms)
        yield f"try {key}"
        if len(tries) < 3:
            raise ConflictError.of(ConfigMap, key)

    loop = Loop(sync)
    loop.queue.add("a")
    assert [line.split()[0] for line in loop.run(now_ms=0)] == ["try", "retry"]
    assert loop.run(now_ms=4) == []
    assert len(loop.run(now_ms=5)) == 2
    assert loop.run(now_ms=15) == ["try a"]
    assert loop.queue.backoff.failures("a") == 0


def test_many_events_one_look() -> None:
    """Several changes before the next sync cause only one sync."""
    server, looked = ApiServer(Random(1)), []
    informer = Informer(server, ConfigMap)

    def sync(key: str, now_ms: int) -> Iterator[str]:
        looked.append(key)
        yield from ()

    loop = Loop(sync, informer)
    informer.handlers.append(lambda change: loop.queue.add(change.object.key))
    server.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}, now_ms=0)
    for number in range(5):
        server.patch("configmaps", "a", {"data": {"n": str(number)}})
    loop.run(now_ms=0)
    assert looked == ["default/a"]
