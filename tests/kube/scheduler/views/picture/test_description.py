"""Single cycles, preemptions and charts describe their state, too."""

from support.description_laws import check_descriptions

from k8sedu import scheduler
from k8sedu.kube.scheduler import views
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.stage.scenes.descriptions import join_rows


def test_a_cycle_is_described_with_its_scores(placed) -> None:
    """The picture and the heat map give each node's total."""
    film = views.cycle_film(placed)
    check_descriptions(film)
    picture = join_rows(film.frames[-1].scene.description).en
    chart = read_description(views.heat_map(placed))
    assert f"Chosen node: {placed.node}" in picture
    for name, total in placed.totals.items():
        assert f"{name}: score {total}" in picture
        assert f"total {total}" in chart


def test_a_preemption_is_described_with_its_victims(pending, room, crowded) -> None:
    """This holds for both of its animations."""
    for film in (views.cycle_film(pending, preemption=room), views.preemption_film(room, crowded)):
        check_descriptions(film)
        text = join_rows(film.frames[-1].scene.description).en
        assert f"{room.nominated_node}: nominated, fits without {room.victims[0].name}" in text


def test_charts_say_what_their_bars_show(cluster) -> None:
    """A zone has its Pods, and a lane its periods."""
    assert "c: 2 Pods, 1 on n5, 1 on n6" in read_description(views.spread_chart(cluster, "app=web"))
    objects = [node("a"), pod("big", cpu="9")]
    run = scheduler.simulate("at 2s cordon a", objects=objects, duration="3s")
    text = read_description(run.plot("queue", start="1s"))
    assert text.startswith("big: 0 attempts, unschedulable from 1 to 3 s")
