"""The main pictures can be shown in any choice of their parts."""

from dataclasses import replace
from functools import cache

import pytest
from support.part_laws import check_parts, find_orphans
from support.picture_laws import shown
from support.subjects import SUBJECTS

from k8sedu import borg, etcd, kube, raft, scheduler, service
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.scenes.parts import PartError

RUNS = {
    "election": lambda: raft.simulate(
        "at 0 timeout n1; at 350 crash n1", size=3, duration=700
    ).play(),
    "logs": lambda: raft.simulate(
        "at 0 timeout n1; at 50 request x=1; at 90 partition n1 | n2 n3 until 600",
        size=3,
        duration=800,
    ).play(),
    "terms": lambda: etcd.simulate("put a 1; at 3s crash leader until 7s; at 3.5s put a 3").play(),
    "trees": lambda: etcd.run_commands(
        "put a 1; put b 1; put c 1; put d 1; put e 1; delete a; put a 2; get a at 2; compact 7"
    ).play(),
    "leases": lambda: etcd.simulate(
        "grant 1 3; put a 1 lease 1; at 3s keep_alive 1; at 4s crash leader", duration="11s"
    ).play("leases"),
    "borg": lambda: borg.simulate(
        borg.small_cell.workload(web_priority=200), seed=borg.small_cell.SEED, duration="6s"
    ).play(only="web"),
    "cluster": lambda: kube.simulate(
        "create deployment web --image=web:1; at 3s set image deployment/web web=web:2",
        duration="6s",
    ).play(),
    "scheduler": lambda: scheduler.simulate(duration="500ms").play(),
    "service": lambda: service.simulate(
        "at 500 kill web-1", outside_per_s=3, duration="1.5s"
    ).play(),
    "shop": lambda: service.simulate(
        "customers to web: 40/s, each takes 100ms, timeout 1s, 1 retry; at 2s crash web-1",
        duration="4s",
    ).play("shop"),
}
LABS = {
    "raft": (raft.lab, "servers", "node/", "timer/"),
    "terms": (etcd.term_lab, "terms", "band/", "stairs"),
    "trees": (etcd.lab, "index", "index", "backend"),
    "leases": (etcd.lease_lab, "leases", "lease/", "band/"),
    "cluster": (kube.lab, "pods", "pod/", "node/"),
    "borg": (borg.lab, "nodes", "machine/", "queue/"),
    "scheduler": (scheduler.lab, "nodes", "node/", "queue/"),
    "service": (service.lab, "pods", "pod/", "rules"),
}


@cache
def film_of(name):
    return RUNS[name]().film


@pytest.mark.parametrize("name", RUNS)
def test_no_shape_lacks_a_part_and_no_label_its_object(name):
    """On a page, a phone and a slide."""
    check_parts(film_of(name))
    orphans = find_orphans(film_of(name))
    assert not orphans, str(sorted(orphans))


@pytest.mark.parametrize("name", ["election", "trees", "service"])
def test_the_law_finds_an_arrow_without_its_object(name):
    """The planted bug: no part needs another."""
    film = film_of(name)
    assert find_orphans(replace(film, parts=replace(film.parts, needs={})))


@pytest.mark.parametrize("name", LABS)
def test_a_lab_shows_only_its_parts(name):
    """A live page opens it from its recipe, and stored actions outlast the choice."""
    open_lab, part, present, absent = LABS[name]
    lab = open_lab(parts=[part])
    ids = shown(lab.film.frames[-1])
    assert any(own.startswith(present) for own in ids)
    assert not any(own.startswith(absent) for own in ids)
    assert f'"{part}"' in lab.recipe
    whole = open_lab(parts="all")
    check_parts(whole.film)
    assert lab._session_signature() == whole._session_signature()
    assert lab.show_parts().film.frames[-1] == whole.film.frames[-1]


def test_a_lab_keeps_its_parts_and_its_past_after_an_action():
    """Frames that the browser has are not sent again."""
    lab = raft.simulate("at 0 timeout n1", size=3, duration="3s").lab(parts="servers, caption")
    lab.stand_at(2_500_000)
    before = lab.film
    lab.press("stop_leader")
    ids = shown(lab.film.frames[-1])
    assert "node/n1/cross" in ids
    assert {own.partition("/")[0] for own in ids} == {"node", "role"}
    assert count_shared_frames(before.frames, lab.film.frames) > 0


@pytest.mark.parametrize("name", SUBJECTS)
def test_play_and_plot_take_the_names_that_parts_lists(name):
    """An unknown name gets the same list."""
    subject = SUBJECTS[name]
    run = subject.simulate(**{"duration": subject.duration} if subject.duration else {})
    names = run.parts(view=subject.view)
    with pytest.raises(PartError, match=f"no part 'x', expected one of {', '.join(names)}$"):
        run.play(subject.view, parts="x")
    whole, some = (
        {each.get_gid() for each in run.plot(subject.view, parts=parts).get_children()}
        for parts in (names, names[:2])
    )
    assert {None} < some < whole


def test_a_hidden_title_gives_nothing_away():
    """Nor does the scrubber, or the short version."""
    film = raft.simulate(size=3, duration=400).play(hide="title, caption, timers").film
    for frame in (*film.frames, *film.phone, *film.lecture.frames):
        assert frame.scene.title == frame.scene.caption == ""
        assert not any("time" in own for own in shown(frame) if not own.startswith("axis"))
    assert film.marks == film.bands == ()
