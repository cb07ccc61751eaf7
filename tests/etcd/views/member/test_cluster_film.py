import pytest
from support.picture_laws import said

from k8sedu import etcd
from k8sedu.etcd.sim.frames import STEPS
from k8sedu.etcd.views.film import FILMS, ViewError
from k8sedu.etcd.views.member.captions import SENTENCES
from k8sedu.etcd.views.member.cluster_film import members_film
from k8sedu.language import Words
from k8sedu.raft.views.narration.captions import CAPTIONS
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Label
from k8sedu.trace import Trace


@pytest.fixture(scope="module")
def run() -> Trace:
    """Return a run with clients that write, watch, renew leases and count, and with a crash and a
    restart.
    """
    clients = etcd.Clients(writers=1, watchers=1, keepers=1, counters=1)
    return etcd.simulate(
        seed=3,
        duration_ms=9_000,
        clients=clients,
        faults=["at 5000 crash n2", "at 7000 restart n2"],
    )


def test_every_member_shows_its_revision(run: Trace) -> None:
    """At every step, the revision of its store is at each member, and the details list its
    leases.
    """
    film = members_film(run)
    for frame in film.frames:
        frame.scene.check()
    last, state = film.frames[-1].scene, run[-1].frame
    for name, node in state["nodes"].items():
        texts = [text for own, text in said(film.frames[-1]).items() if f"role/{name}" in own]
        assert f"revision {node['revision']}" in texts
        rows = dict(last.find(f"node/{name}").details)
        told = rows["revision"]
        assert isinstance(told, Words)
        assert told.en.startswith(
            f"{node['revision']}; 1 lease, {'' if node['is_primary'] else 'not '}counting down here"
        )


def test_a_request_is_told_in_etcds_words(run: Trace) -> None:
    """No caption contains the JSON of an entry; a keep-alive is not described as a log entry, and
    for a forwarded write, the leader is named.
    """
    said = [(frame.kind, frame.scene.caption.en) for frame in members_film(run).frames]  # type: ignore[union-attr]  # two languages
    assert not [text for _, text in said if '{"id"' in text]
    taken = [text for kind, text in said if kind == "receive_client_request"]
    assert any("forwards" in text and " to " in text for text in taken)
    assert all(
        "appends" not in text for text in taken if "keep_alive" in text or "keep-alive" in text
    )


def test_every_step_has_a_sentence() -> None:
    """Each kind of step that etcd adds has a caption, of Raft or of etcd."""
    assert STEPS.keys() - CAPTIONS.keys() - SENTENCES.keys() == set()


def test_what_did_not_change_is_shared(run: Trace) -> None:
    """The shapes of an unchanged member are shared between frames, so a film with thousands of
    steps is small.
    """
    film = members_film(run)
    pairs = zip(film.frames, film.frames[1:], strict=False)
    shared = [one.scene.find("node/n1") is other.scene.find("node/n1") for one, other in pairs]
    assert sum(shared) > len(shared) / 3
    assert all(
        not isinstance(shape, Label) or shape.size >= 12
        for shape in walk(film.frames[-1].scene.shapes)
    )


@pytest.mark.parametrize(
    ("system", "view"), [(system, view) for system, views in FILMS.items() for view in views]
)
def test_every_trace_can_be_played(run: Trace, system: str, view: str) -> None:
    """Each view of each kind of trace creates a self-contained page."""
    stories = {
        "etcd-store": etcd.run_commands(["put a 1", "txn if mod a = 2 then put a 2"]),
        "etcd-wal": etcd.write_log(["append 1 1 put a 1"]),
    }
    trace = run if system == "etcd" else stories[system]
    stretch = {"start_ms": 1_000, "end_ms": 3_000} if view in ("members", "leases") else {}
    assert etcd.views.play(trace, view, **stretch).to_html().startswith("<!doctype html>")  # type: ignore[arg-type]  # of the table


def test_a_view_that_a_trace_does_not_have_is_refused(run: Trace) -> None:
    """The error lists the available views."""
    with pytest.raises(ViewError, match="expected one of members, terms, "):
        etcd.views.play(run, "trees")
    with pytest.raises(ViewError, match="expected one of trees, txn"):
        etcd.views.play(etcd.run_commands("put a 1"), "leases")
    with pytest.raises(ViewError, match="expected one of members, member, terms, leases"):
        etcd.views.play(etcd.run_commands("put a 1"), start_ms=0)
    with pytest.raises(ViewError, match="expected a trace with frames"):
        etcd.views.play(etcd.simulate(duration_ms=100, frames=False))
    with pytest.raises(ViewError, match="got a trace of 'raft'"):
        etcd.views.play(Trace("raft", 0, {}, run.steps))
