"""A part can be shown without the others. It then uses their room, and stays true."""

from functools import cache

import pytest
from support.picture_laws import said

from k8sedu import Say, borg, etcd, raft, scheduler
from k8sedu.borg.views.architecture import architecture_film
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.raft.views.words import term_role
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Label, Token
from k8sedu.stage.scenes.theme import canonical
from k8sedu.workload import Job, Machine, Resources, Workload

pytestmark = pytest.mark.filterwarnings("ignore:reclamation= has no effect")

SLIDE_PT = 900
"""The width that a slide has for a picture."""


def list_frames(player, sentence=-1):
    """Return the frames of a sentence on a page, a slide and a phone."""
    film = player.film
    step = list(player.captions())[sentence]
    return [form[step] for form in (film.frames, film.lecture.frames, film.phone)]


def list_shapes(frame, prefix):
    return [shape for shape in walk(frame.scene.shapes) if shape.id.startswith(prefix)]


def measure_least_pt(scene):
    sizes = (shape.size for shape in walk(scene.shapes) if isinstance(shape, Label))
    return min(sizes) * SLIDE_PT / scene.width


@cache
def crash_leader():
    script = "at 0 timeout n1; at 140 partition n1; at 150 request x=1; at 200 crash n1"
    return raft.simulate(script, size=3, duration=220)


def test_a_crash_neither_commits_an_entry_nor_takes_a_commit_back():
    """The edge of a gray entry still says whether it is committed."""
    run = crash_leader()
    film = run.play().film
    talk = run.walkthrough([Say("So.", at="end", show="logs")])
    for frame in (*list_frames(talk), film.frames[-1], film.phone[-1]):
        assert not frame.scene.find("entry/n1/1/1/box").dashed
        assert frame.scene.find("entry/n1/2/1/box").dashed
    assert film.lecture.frames[-1].scene.find("entry/n1/2/1/box").dashed


def test_the_logs_stay_without_the_ring_until_a_part_needs_it():
    """Their entries widen, and a focus on a server finds its row."""
    talk = crash_leader().walkthrough(
        [
            Say("Both.", at=190, show="logs"),
            Say("Logs.", hide="servers"),
            Say("Still logs.", at="end", focus="n2"),
            Say("Votes.", show="votes"),
        ]
    )
    for both, alone, again in zip(*(list_frames(talk, n) for n in (0, 2, 3)), strict=True):
        assert list_shapes(both, "node/")
        assert list_shapes(again, "node/")
        assert not list_shapes(alone, "node/")
        assert alone.scene.find("entry/n2/1/1/box").opacity == 1
        assert alone.scene.find("entry/n3/1/1/box").opacity < 1
        assert alone.scene.find("entry/n2/1/1/box").w > 2 * both.scene.find("entry/n2/1/1/box").w


def test_the_timeline_without_the_ring_has_the_replies():
    """The ring stays hidden when a later sentence adds the messages."""
    first = Say("Lanes.", at=10, show="timeline", hide="servers")
    talk = crash_leader().walkthrough([first, Say("Arrows.", at=130, show="messages")])
    for frame in list_frames(talk):
        assert not list_shapes(frame, ("node/", "message/"))
        arrows = [shape.label.en for shape in list_shapes(frame, "arrow/")]
        requests = sum(text.endswith("n1 to n2") for text in arrows)
        assert sum(text.endswith("n2 to n1") for text in arrows) >= requests - 1 > 1


def test_a_crowded_sequence_diagram_says_that_it_omits_replies():
    """A short one has no such note."""
    sentences = [Say("So.", at="end", show="timeline, messages", hide="servers")]
    for frame in list_frames(
        raft.simulate(duration="3s").walkthrough(sentences, start=0, end="3s")
    ):
        assert said(frame)["arrows/key/omitted"] == "Over 200 messages: not all are drawn"
    assert "arrows/key/omitted" not in said(crash_leader().walkthrough(sentences).film.frames[-1])


def test_five_terms_have_five_colors_and_one_blue():
    """The tints of blue and sky look alike."""
    colors = {canonical(term_role(term)) for term in range(1, 6)}
    assert len(colors) == 5
    assert not colors >= {"blue", "sky"}


def test_a_pod_moves_between_the_boxes_of_the_queue():
    """Without the nodes, its chip stands in active, unschedulable and then backoff."""
    run = scheduler.simulate(
        "at 1.3s uncordon n1",
        objects=[node("n1", unschedulable=True)],
        arrivals=[("1s", [pod("web", cpu="2")])],
        duration="3s",
    )
    talk = run.walkthrough([Say("So.", at=at, show="queue") for at in ("pop", "refuse", "move")])
    for sentence, part in enumerate((0, 2, 1)):
        for frame in list_frames(talk, sentence):
            box = frame.scene.find(f"queue/part/{part}")
            chip = frame.scene.find("queue/pod/web")
            assert box.x < chip.x < box.x + box.w
            assert box.y < chip.y < box.y + box.h


@cache
def reclaim():
    size = Resources.of(cpu="4", memory="8Gi")
    workload = Workload.of([Machine("m1", size)], [Job("web", "ann", size, priority=200)])
    return borg.simulate(workload, reclamation=True, duration="5s")


def test_the_usage_of_a_lone_machine_is_a_bar():
    """It grows with the room of its row, in every form."""
    for frame in list_frames(reclaim().walkthrough([Say("So.", at="end", show="nodes")])):
        assert frame.scene.find("machine/m1/usage/web/0").h > 20


def test_borgs_architecture_has_parts_and_explains_its_signs():
    """The machines can be shown alone, and every message has a readable key."""
    talk = reclaim().walkthrough([Say("So.", at="end", show="machines")], "architecture")
    assert {shape.id for shape in list_shapes(talk.film.frames[0], "")} == {
        "row/machines",
        "machine/m1",
        "machine/m1/name",
    }
    for frame in architecture_film(reclaim()).frames:
        assert measure_least_pt(frame.scene) >= 16
        explained = {text.partition(":")[0] for text in said(frame).values() if ":" in text}
        signs = (shape.text for shape in frame.scene.shapes if isinstance(shape, Token))
        assert {"number" if sign.isdigit() else sign for sign in signs} <= explained


def test_the_role_diagram_has_16_pt_at_the_width_of_a_slide():
    """This holds for its smallest label."""
    assert measure_least_pt(raft.views.role_diagram().scene) >= 16


def test_a_compaction_keeps_the_number_of_a_generation():
    """The description agrees, and a hole has its range on one line."""
    run = etcd.run_commands(
        "put a 1; put a 2; delete a; put a 3; delete a; compact 5; put b 1; compact 7"
    )
    talk = run.walkthrough([Say("So.", at="compact 5"), Say("So.", at="compact 7")])
    for frame in list_frames(talk, 0):
        assert list_shapes(frame, "generation/2")
        assert not list_shapes(frame, "generation/1")
        assert any("generation 2" in row.text.en for row in frame.scene.description)
    for frame in list_frames(talk):
        assert "2–5" in said(frame).values()


def test_failed_keepalives_have_their_own_label_in_every_form():
    """On a phone, the label of the renewals must leave room for it."""
    run = etcd.simulate(
        "at 0 timeout n1; at 1s c1: grant 1 5; c1: keep 1; at 5s crash n1 n2 until 12s",
        duration="19s",
        clients=etcd.Clients(renews_forever=True),
    )
    talk = run.walkthrough([Say("So.", at="4s"), Say("So.", at="18s")], "leases")
    for frame in list_frames(talk):
        texts = set(said(frame).values())
        assert texts & {"failed KeepAlive", "failed"}
        assert texts & {"KeepAlive", "renewed"}


def test_the_logs_alone_write_the_term_beside_a_value():
    """The number appears with the part `terms`."""
    talk = crash_leader().walkthrough(
        [Say("Logs.", at=190, show="logs", hide="servers"), Say("Terms.", show="terms")]
    )
    assert "entry/n1/2/1/term" not in said(list_frames(talk, 0)[0])
    for frame in list_frames(talk):
        assert said(frame)["entry/n1/2/1/term"] == "t1"


def test_a_low_lane_keeps_its_remaining_ttl_readable():
    """With three leases on a slide, the word "keys" gives way."""
    lines = [f"at 1s c{n}: grant {n} 9; at 1.2s c{n}: put /{n} a lease {n}" for n in (1, 2, 3)]
    run = etcd.simulate("; ".join(["at 0 timeout n1", *lines]), duration="1.5s")
    talk = run.walkthrough([Say("So.", at="end", show="keys, clients")], view="leases")
    shapes = {shape.id: shape for shape in list_shapes(list_frames(talk)[1], "")}
    for lease in (1, 2, 3):
        ttl = shapes[f"lease/{lease}/rest"]
        word = shapes.get(f"lane/{lease}/keys")
        assert word is None or word.y - ttl.y >= ttl.size
