"""The search for manifests that the API server accepts, but that another part of the cluster cannot
handle: objects with odd values are created, changed, read and deleted at random.

`make nightly` tries more and longer sessions.
"""

import copy
import json
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import Any

import pytest
import yaml

from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.serving.supervisor import Supervisor
from k8sedu.kube.sim.settings import Settings

FILE = Path(__file__).with_name("manifests_with_all_fields.yaml")
ODD: tuple[Any, ...] = (
    *(0, 1, -1, 2, 65_536, 2**31, 10**15, 0.5, True, False, None),
    *("", "x", "-1", "0", "1", "100%", "-5%", "a/b", "ä", "Never", "1Gi", "1m", "*", "x" * 300),
    *([], {}, [""], {"a": "b"}),
)
PATCHES = ("application/merge-patch+json", "application/strategic-merge-patch+json")
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
FIRST_SERVER_ERROR = 500
REAL_ERRORS = (
    "does not contain declared merge key",
    "failed to create typed patch object",
    "failed to convert new object",
)
"""For such a patch, the real server reports an internal error, too."""

Keys = tuple[str | int, ...]


def places(part: Any, path: Keys = ()) -> Iterator[Keys]:
    """Yield the path of every value in a document."""
    yield path
    items: Any = part.items() if isinstance(part, dict) else ()
    for key, value in enumerate(part) if isinstance(part, list) else items:
        yield from places(value, (*path, key))


def changed(document: dict[str, Any], rng: Random) -> dict[str, Any]:
    """Return a document in which up to three values are missing, repeated or odd."""
    document = copy.deepcopy(document)
    for _ in range(rng.choice((0, 1, 1, 1, 2, 3))):
        known = ("apiVersion", "kind", "metadata")
        paths = [path for path in places(document) if path and path[0] not in known]
        if not paths:  # an earlier change has removed the whole spec
            break
        path = rng.choice(paths)
        part: Any = document
        for key in path[:-1]:
            part = part[key]
        old, chance = part[path[-1]], rng.random()
        if chance < 0.25:
            del part[path[-1]]
        elif chance < 0.35 and isinstance(part, list):
            part.append(copy.deepcopy(old))
        elif chance > 0.8 or not isinstance(old, dict | list):
            alike = [value for value in ODD if type(value) is type(old)]
            part[path[-1]] = copy.deepcopy(
                rng.choice(alike if alike and rng.random() < 0.85 else ODD)
            )
    return document


def search(seed: int, *, requests: int) -> list[str]:
    """Send random requests. If there was an error, return the last requests and the error."""
    rng, said, sent = Random(seed), list[str](), list[str]()
    settings = Settings(nodes=2, requests_per_s=0, start_ms=500, system_objects=True)
    live = LiveCluster(settings, seed=seed, clock_ms=rng.randrange(10**10) * 1_000)
    Supervisor(live.cluster, said.append)
    documents = list(yaml.safe_load_all(FILE.read_text(encoding="utf-8")))

    def send(method: str, path: str, document: Any = None, kind: str = "application/json") -> None:
        headers = {"Content-Type": kind, "Accept": TABLE if method == "GET" else "application/json"}
        body = b"" if document is None else json.dumps(document).encode()
        sent.append(f"{live.now_us / 1e6:.3f} {method} {path} {body.decode()}")
        answer = live.send(Request.of(method, path, headers, body))
        if isinstance(answer, Answer) and answer.status >= FIRST_SERVER_ERROR:
            text = answer.body.decode()
            if not any(error in text for error in REAL_ERRORS):
                said.append(text)

    for _ in range(requests):
        document = changed(rng.choice(documents), rng)
        name = document["metadata"]["name"] = f"{document['metadata']['name']}-{rng.randrange(3)}"
        resource = live.cluster.catalog.of_kind(document["apiVersion"], document["kind"])
        assert resource is not None
        path, chance = resource.path("default"), rng.random()
        if chance < 0.6:
            send("POST", path, document)
        elif chance < 0.7:
            send("DELETE", f"{path}/{name}")
        elif chance < 0.85:
            query = "?fieldManager=x&force=true"
            send("PATCH", f"{path}/{name}{query}", document, "application/apply-patch+yaml")
        else:
            part = {key: value for key, value in document.items() if key != "metadata"}
            send("PATCH", f"{path}/{name}", part, rng.choice(PATCHES))
        send("GET", path)
        live.go_on(until_us=live.now_us + rng.randrange(15_000_000))
        if said:
            return [*sent[-4:], said[0]]
    return []


@pytest.mark.parametrize("seed", [1])
def test_odd_manifests_raise_no_error(seed: int) -> None:
    """A manifest is refused, or every part of the cluster can handle it."""
    assert search(seed, requests=10) == []


@pytest.mark.nightly
@pytest.mark.parametrize("seed", range(1_000, 1_020))
def test_many_odd_manifests_raise_no_error(seed: int) -> None:
    """The same holds for longer sessions."""
    assert search(seed, requests=60) == []
