"""The lab on a cluster behaves alike in all its views."""

import pytest
from support.picture_laws import broken, said
from support.running_labs import Reader, check_menus, check_session

from k8sedu import etcd
from k8sedu.etcd.views.requests.history import NEVER, History
from k8sedu.stage.animation.pacing import stops

SCRIPT = """
at 0 timeout n1
at 0.3s alice: grant 7 3
at 0.5s alice: put /jobs/a up lease 7
at 0.6s alice: keep 7
at 0.8s bob: put n1 2
"""
in_every_view = pytest.mark.parametrize("view", ["terms", "leases", "requests", "trees", "member"])


def open_lab(view, **options):
    """Return a lab at the end of a user's own run."""
    lab = etcd.simulate(SCRIPT, duration="1s").lab(view, **options)
    lab.stand_at("1s")
    return lab


def read_picture(lab):
    """Return the texts on screen."""
    return " | ".join(said(lab.film.frames[lab.step]).values())


def list_items(lab, shape):
    """Return the actions in a shape's menu."""
    menu = lab.film.frames[lab.step].scene.find(shape).menu
    return [action.name for action in lab.film.menus[menu]]


@in_every_view
def test_every_menu_item_adds_a_line(view):
    """Members and clients have the same menu in every view."""
    lab = open_lab(view)
    for shape in ("member/n2", "clients/bob"):
        assert set(list_items(lab, shape)) == {"crash", "pause", "partition", "why"}
        assert not Reader(lab).send(action="why", shape=shape)
    check_menus(lab)


@in_every_view
def test_a_session_agrees_with_its_run(view):
    """A line may also name a new client."""
    check_session(lambda: open_lab(view), ["pause alice", "carol: put b 1"])


@in_every_view
def test_a_lost_quorum_is_visible(view):
    """The note appears with the second fault, and goes with its repair."""
    lab = open_lab(view)
    for line, is_lost in (("crash n2", False), ("isolate n3", True), ("reconnect n3", False)):
        lab.type(line)
        assert ("no quorum: nothing commits" in read_picture(lab)) is is_lost
    assert broken(lab.film, most=3) == []


@pytest.mark.parametrize("view", ["terms", "leases"])
def test_a_read_shows_its_result(view):
    """These pictures draw no reads, so the title and the script have the answer."""
    lab = open_lab(view)
    lab.type("bob: get n1")
    assert lab.film.frames[lab.step].scene.title.en == "“get n1” returns 2"
    assert lab.film.script.lines[-2].outcomes[-1].text.en == "done: revision 3"
    assert lab.film.script.lines[-1].outcomes[-1].text.en == "“get n1” returns 2"


def test_only_a_members_fault_reveals_the_members():
    """A lesson introduces them later than the clients."""
    lab = open_lab("leases", parts="leases, clients")
    lab.type("pause alice")
    assert "quorum" not in read_picture(lab)
    lab.type("pause n2")
    assert "quorum" in read_picture(lab)


def test_an_expiry_replaces_the_caption():
    """The player keeps the previous caption at a step where it does not stop."""
    lab = open_lab("leases", parts="leases")
    lab.type("crash alice")
    assert lab.film.frames[lab.step].kind == "lease_revoke"
    assert stops(lab.film)[lab.step].read_ms


def test_a_paused_client_can_crash():
    """It loses the request that it was about to send."""
    script = "at 0 timeout n1; at 1s pause c1 until 3s; at 1.5s c1: put a 1; at 2s crash c1"
    run = etcd.simulate(script, duration="4s")
    assert not run.where("put")
    assert [outage.end_us for outage in History(run).outages] == [2_000_000, NEVER]


def test_the_window_of_requests_moves_on():
    """It keeps its length, and still shows what was stored before it."""
    lab = etcd.request_lab()
    first = lab.film.frames[lab.step].scene.axis
    lab.wait(20)
    axis = lab.film.frames[lab.step].scene.axis
    assert axis.end_us - axis.start_us == first.end_us - first.start_us
    assert 0 < axis.start_us < lab.now_us < axis.end_us
    assert "/lock" in read_picture(lab)


def test_the_handle_of_the_trees_reads_the_past():
    """The read goes through the cluster."""
    lab = open_lab("trees")
    lab.type("bob: put n1 3")
    lab.press("at", value=3)
    assert lab.trace.where("client_reply")[-1].detail.answer == "2"


def test_the_stored_commands_of_a_single_store_become_requests():
    """They follow the script in their order. A cluster has no setting for the size of a tree."""
    lab = open_lab("trees")
    actions = [("command", "put b 1"), ("order", 3), ("command", "delete b")]
    lab.resume([[10_000, 2, None, None, control, value] for control, value in actions])
    lines = [(line.arguments.data, line.outcome) for line in lab.trace.script[-2:]]
    assert lines == [("put b 1", "done"), ("delete b", "done")]
    assert [words.en for words in lab.unrestored] == ["children per node: 3"]


@in_every_view
def test_losing_the_quorum_plays_until_the_leader_steps_down(view):
    """No election follows, so that is the effect to wait for."""
    lab = open_lab(view)
    lab.type("crash n2 n3")
    assert lab.trace.at(lab.now_us).frame.nodes.n1.role != "leader"


@pytest.mark.parametrize("line", ["alice: put a 1", "bob: use n3"])
def test_a_line_that_sends_nothing_has_a_title(line):
    """The picture has no arrow for it, so only the title can respond."""
    lab = open_lab("requests")
    lab.type("pause alice")
    lab.type(line)
    assert line in lab.title_at()
