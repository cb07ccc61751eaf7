"""A lab compresses its distant past, and the reader cannot tell."""

import gc
import json
from functools import partial

import pytest
from support.running_labs import Reader

from k8sedu import borg, etcd, kube, raft, scheduler, service
from k8sedu.sim import recorder
from k8sedu.stage.browser import patches
from k8sedu.stage.widgets import distant_past
from k8sedu.trace import Step, Trace
from k8sedu.trace.packing import PackedList

pytestmark = pytest.mark.usefixtures("small_heap")

LABS = {
    "raft": partial(raft.lab, size=3, hide="logs"),
    "terms": etcd.term_lab,
    "leases": partial(etcd.lease_lab, parts="leases, keys"),
    "requests": etcd.request_lab,
    "borg": borg.lab,
    "scheduler": scheduler.lab,
    "service": service.lab,
    "cluster": kube.lab,
}
LINES = {
    "borg": "usage web 100%",
    "scheduler": "cordon n1",
    "service": "unready web-1",
    "cluster": "scale deploy web --replicas=4",
}


def count_objects(kind):
    """Return how many objects of exactly this class are alive."""
    gc.collect()
    return sum(type(instance) is kind for instance in gc.get_objects())


@pytest.mark.parametrize("name", ["raft", "terms"])
def test_extensions_leave_no_old_runs_or_plain_frames_behind(name):
    """Each extension used to keep its whole run, and a second copy of its steps."""
    reader = Reader(LABS[name]())
    reader.extend(8)
    run_count = count_objects(Trace)
    plain_count = count_objects(Step)
    step_count = len(reader.lab.trace)
    reader.extend(8)
    assert count_objects(Trace) <= run_count + 1
    assert count_objects(Step) - plain_count < (len(reader.lab.trace) - step_count) / 2


def play_session(name):
    """Watch, act in the distant past, and undo. Return what the reader sees after each of these."""
    reader = Reader(LABS[name]())
    lab = reader.lab

    def look():
        film = json.loads(json.dumps(lab.get_state("document")["document"]))
        return film, list(lab.film.frames), list(lab.film.phone), lab.trace.steps

    reader.extend(7)
    views = [look()]
    lab.step = len(lab.film.frames) // 3
    assert not reader.type(LINES.get(name, "crash n2"))
    reader.extend()
    views.append(look())
    assert not reader.send(control="undo")
    return [*views, look()]


@pytest.mark.parametrize("name", LABS)
def test_compression_changes_no_picture_and_no_step(name, monkeypatch):
    """The same session gives the same results with and without it."""
    settings = (distant_past, "RECENT_PIECES"), (recorder, "RECENT_SEALS"), (patches, "RECENT_ROWS")
    sessions = []
    for count in (1, 1_000_000):
        for module, setting in settings:
            monkeypatch.setattr(module, setting, count)
        sessions.append(play_session(name))
    assert sessions[0] == sessions[1]


def test_the_old_rows_of_the_encoded_film_are_compressed():
    """A program, or a browser that connects later, still gets all of them as JSON."""
    reader = Reader(LABS["raft"]())
    while len(reader.lab.film.frames) < 3 * patches.RECENT_ROWS:
        reader.extend()
    frames = type(reader.lab).document.read_stored(reader.lab)["frames"]
    assert isinstance(frames, PackedList)
    assert len(frames.tail) < 2 * patches.RECENT_ROWS
    assert json.loads(json.dumps(reader.lab.document))["frames"][-1] == frames[-1]
    assert len(reader.lab.get_state()["document"]["frames"]) == len(reader.lab.film.frames)
