"""Tests for the film next to a terminal: it shows the latest command, and otherwise continues from
the viewer's position.
"""

import json
import re
import threading
import urllib.error
import urllib.request
from collections.abc import Iterator

import pytest

from k8sedu.kube.lab.served import add_film_page, draw_recent_film, write_config
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings


@pytest.fixture(scope="module")
def served() -> Iterator[ServedCluster]:
    """Return a small cluster behind a server."""
    with ServedCluster(
        Settings(nodes=1, requests_per_s=0, start_ms=200, system_objects=True), speed=10
    ) as cluster:
        yield cluster


def test_the_film_shows_what_was_typed_last(served: ServedCluster) -> None:
    """A new command is shown at once; without one, the film continues."""
    seen = served.steps
    served.do("create deployment web --image=web:1")
    film = draw_recent_film(served, seen=seen)
    assert film.start is not None
    assert film.frames[film.start].kind == "command"
    assert film.plays
    assert draw_recent_film(served, seen=served.steps).start is None


def test_steps_that_happen_during_an_update_do_not_move_the_film(monkeypatch) -> None:
    """The clock has its own thread, and its new steps must not count as dropped ones."""
    with ServedCluster(Settings(nodes=1, requests_per_s=0)) as cluster:
        cluster.skip(1)
        seen = cluster.steps
        cluster.do("create deployment web --image=web:1 --replicas=10")
        clock = threading.Thread(target=cluster.skip, args=(5,))
        read_recent = cluster.recent

        def read_recent_and_run_clock():
            trace = read_recent()
            clock.start()
            clock.join(timeout=0.5)
            return trace

        monkeypatch.setattr(cluster, "recent", read_recent_and_run_clock)
        film = draw_recent_film(cluster, seen=seen)
        clock.join()
    assert film.plays
    assert film.frames[film.start or 0].kind == "command"


def test_the_film_has_a_page_for_those_who_know_the_token(served: ServedCluster) -> None:
    """The page requests the film from the same server, which requires its token."""
    address = add_film_page(served)
    source = re.search(r'data-source="([^"]+)"', urllib.request.urlopen(address).read().decode())
    assert source is not None
    with urllib.request.urlopen(f"{served.url}{source[1]}&version=") as answer:
        assert json.load(answer)["frames"]
        assert answer.headers["ETag"].isdecimal()
    with pytest.raises(urllib.error.HTTPError, match="401") as refusal:
        urllib.request.urlopen(f"{served.url}/film")
    refusal.value.close()


def test_a_kubeconfig_is_for_its_owner_alone(
    served: ServedCluster, tmp_path_factory: pytest.TempPathFactory
) -> None:
    """Only the owner can read the file, because it contains the token."""
    place = write_config(served, tmp_path_factory.mktemp("config") / "new" / "kubeconfig")
    assert place.stat().st_mode & 0o777 == 0o600
    text = place.read_text(encoding="utf-8")
    assert served.secure_url in text
    assert served.token in text
