"""A slide shows what its caption and the script say."""

from support.picture_laws import said, shown

from k8sedu import etcd, raft, scheduler
from k8sedu.workload import Job, Machine, Resources, Workload


def test_a_row_of_servers_shows_a_link_that_is_cut_one_way():
    """With logs, a slide has no ring."""
    script = "at 0 timeout n1; at 50 block n1 to n2; at 60 request x=1"
    shapes = shown(raft.simulate(script, size=3, duration="120ms").play().short().film.frames[-1])
    assert shapes["cut/n1/n2"].label.en == "n1 cannot reach n2"
    assert "cut/n2/n1" not in shapes


def test_the_trees_list_the_faults():
    """They have no time axis to mark them on."""
    run = etcd.simulate("at 2s put a 1; at 2.5s crash n2", duration="3s")
    assert "n2 crashes at 2.5 s" in said(run.play("trees").short().film.frames[-1])["script/0"]


def test_a_binding_highlights_its_own_pod():
    """The Pod that still waits has the next step."""
    jobs = (Job("cart", "ann", Resources.of(cpu="1")), Job("db", "ann", Resources.of(cpu="9")))
    machines = (Machine("m1", Resources.of(cpu="4", memory="8Gi")),)
    film = scheduler.simulate(Workload(machines=machines, jobs=jobs), duration="3s").play().film
    (binding,) = (frame for frame in film.lecture.frames if frame.kind == "place")
    assert "chosen" in shown(binding)
    assert "still pending" not in str(said(binding))
    assert film.frame_at(2_000_000).scene.title.en == "db-0 is still pending"
