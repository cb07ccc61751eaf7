"""Tests for the film of a scheduling cycle: it has the same content and order as the explanation,
and leaves nothing out.
"""

from pathlib import Path
from random import Random

import pytest
from support.picture_laws import broken, said, shown

from k8sedu.kube import scheduler
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.explain.explanation import Explanation
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.views import cycle, cycle_film, cycle_scene
from k8sedu.stage.animation.document import Document


@pytest.fixture(scope="module")
def films(placed: Explanation, pending: Explanation, room: Preemption) -> tuple[Document, Document]:
    return cycle_film(placed), cycle_film(pending, preemption=room)


def test_the_films_keep_the_laws_of_pictures(films: tuple[Document, Document]) -> None:
    """Every form is legible, and every title and caption has two languages."""
    for film in films:
        assert broken(film, most=4) == []
        for frame in film.frames:
            assert frame.scene.caption.en != frame.scene.caption.zh
            assert frame.scene.title.en != frame.scene.title.zh


def test_the_extension_points_come_in_their_order(films: tuple[Document, Document]) -> None:
    """Filters come before scores, with one picture per plugin, and the choice before the binding; a
    Pod that fits on no node gets its message instead.
    """
    kinds = list(dict.fromkeys(frame.kind for frame in films[0].frames))
    assert kinds == ["pop", "pre_filter", "filter", "pre_score", "score", "select_host", "bind"]
    kinds = list(dict.fromkeys(frame.kind for frame in films[1].frames))
    assert kinds == ["pop", "pre_filter", "filter", "fit_error", "post_filter", "nominate"]


def test_a_node_has_its_reason_from_its_first_rejection_on(
    placed: Explanation, films: tuple[Document, Document]
) -> None:
    """A row has a cross exactly when one of the filters that have run has rejected its node."""
    frames = [frame for frame in films[0].frames if frame.kind == "filter"]
    for place, frame in enumerate(frames, start=1):
        run = list(placed.filters)[:place]
        out = {name for name, status in placed.verdicts.items() if status.plugin in run}
        assert {name for name in placed.nodes if f"node/{name}/sign" in shown(frame)} == out


@pytest.mark.parametrize("seed", range(8))
def test_rows_agree_with_the_cluster(seed: int) -> None:
    """In a random cluster, a shortage names the request and the free room, requests are to scale,
    the totals are the scheduler's, and only the winner is highlighted.
    """
    rng = Random(seed)
    sizes = {f"n{n}": rng.choice([2, 4, 8]) for n in range(rng.randint(2, 6))}
    used = {name: rng.randint(1, size) for name, size in sizes.items()}
    asked = rng.randint(1, 3)
    objects = [builders.node(name, cpu=str(size)) for name, size in sizes.items()]
    objects += [builders.pod(f"on-{name}", cpu=str(used[name]), node=name) for name in sizes]
    found = scheduler.explain(builders.pod("web", cpu=str(asked)), scheduler.Cluster(objects))
    last = cycle_film(found).frames[-1]
    texts, shapes = said(last), shown(last)
    for name, size in sizes.items():
        free, cores = size - used[name], "core" if asked == 1 else "cores"
        verdict = "passes every filter" if asked <= free else f"needs {asked} {cores}, {free} free"
        topic = "comparison" if found.was_scored and asked <= free else "verdict"
        if asked <= free and name != found.node:
            assert shapes[f"node/{name}/{topic}"].label.en.startswith("passes, but ")
        else:
            assert texts[f"node/{name}/{topic}"] == verdict
        if asked > free:
            bar = shapes[f"node/{name}/cpu"]
            request = shapes[f"node/{name}/request/cpu"]
            assert request.x == pytest.approx(bar.x + bar.w * used[name] / size)
            assert request.x + request.w > bar.x + bar.w
        held = used[name] + asked * (name == found.node)
        assert texts[f"node/{name}/cpu/used"] == f"{held} of {size}"
        if found.was_scored and asked <= free:
            assert texts[f"score/{name}/total"].split()[-1] == str(found.totals[name])
    lit = [
        name
        for name in sizes
        if "chosen" in shapes
        and shapes[f"node/{name}"].y == shapes["chosen"].y
        and shapes[f"node/{name}"].x == shapes["chosen"].x
    ]
    assert lit == ([found.node] if found.node else [])


def test_the_message_of_a_pending_pod_is_on_its_pill(
    pending: Explanation, films: tuple[Document, Document]
) -> None:
    """Pointing at the Pod shows the message of `kubectl describe` word for word."""
    (frame,) = [frame for frame in films[1].frames if frame.kind == "fit_error"]
    assert frame.scene.find("pill").label == pending.message


def test_victims_appear_only_after_every_node_has_failed(
    room: Preemption, films: tuple[Document, Document]
) -> None:
    """No row speaks of victims before PostFilter; then the nominated node names its own."""
    for frame in films[1].frames:
        has_victims = any(text.startswith("fits without") for text in said(frame).values())
        assert has_victims == (frame.kind in {"post_filter", "nominate"})
    node = room.nominated_node
    assert all(victim.name in said(frame)[f"node/{node}/verdict"] for victim in room.victims)
    assert frame.scene.find(f"node/{node}/sign").name == "flag"


def test_a_gated_pod_is_checked_nowhere(cluster: scheduler.Cluster) -> None:
    """The rows of a Pod with a scheduling gate have no verdicts."""
    gated = scheduler.explain(builders.pod("shy", schedulingGates=[{"name": "x"}]), cluster)
    last = cycle_film(gated).frames[-1]
    assert last.scene.title.en == "shy is gated, so no node is checked"
    assert not any(name.endswith("/verdict") for name in said(last))


def test_a_gpu_gets_its_own_bar(cluster: scheduler.Cluster) -> None:
    """A shortage of an extended resource is given in numbers, too."""
    document = builders.pod("train").document()
    document["spec"]["containers"][0]["resources"] = {"requests": {"nvidia.com/gpu": "2"}}
    last = cycle_film(scheduler.explain(Pod.of(document), cluster)).frames[-1]
    assert said(last)["node/n1/verdict"] == "needs 2 GPUs, 0 free"


def test_a_single_node_is_taken_without_scores() -> None:
    """With a single feasible node, the film has no picture of scores."""
    alone = scheduler.explain(builders.pod("web"), scheduler.Cluster([builders.node("n1")]))
    kinds = [frame.kind for frame in cycle_film(alone).frames]
    assert "only" in kinds
    assert "score" not in kinds
    assert cycle_scene(alone).find("node/n1/sign")


def test_who_is_refused_before_the_filters_is_grey_at_once(cluster: scheduler.Cluster) -> None:
    """A Pod that names its node restricts the search; one with a missing PVC is rejected before any
    filter runs.
    """
    named = {
        "nodeSelectorTerms": [
            {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n5"]}]}
        ]
    }
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": named}}
    film = cycle_film(scheduler.explain(builders.pod("here", affinity=affinity), cluster))
    second = film.frames[1]
    assert "Only n5 can match" in str(second.scene.caption)
    assert second.scene.find("node/n1/verdict")
    assert film.frames[-1].scene.find("node/n5/sign")
    claim = [{"name": "data", "persistentVolumeClaim": {"claimName": "nowhere"}}]
    film = cycle_film(scheduler.explain(builders.pod("lost", volumes=claim), cluster))
    assert [frame.kind for frame in film.frames] == ["pop", "pre_filter", "fit_error"]
    assert 'persistentvolumeclaim "nowhere" not found' in str(film.frames[1].scene.caption)


def test_no_node_at_all_is_drawn() -> None:
    """An empty cluster can be drawn, too."""
    nobody = scheduler.explain(builders.pod("web"), scheduler.Cluster([]))
    assert "no nodes available" in str(cycle_film(nobody).frames[-1].scene.caption)


def test_a_film_can_be_saved(placed: Explanation, tmp_path: Path) -> None:
    """The film is saved as one file in the user's language."""
    text = (
        cycle(placed, language="zh", theme="dark")
        .save(tmp_path / "cycle.html")
        .read_text(encoding="utf-8")
    )
    assert "web-1 的一次调度" in text


@pytest.mark.parametrize(("cpu", "is_hopeless"), [("2", False), ("5", True)])
def test_eviction_is_ruled_out_only_if_it_helps_on_no_node(cpu, is_hopeless) -> None:
    """The small node never fits the Pod. The large one would fit 2 CPUs without its Pod."""
    cluster = scheduler.Cluster(
        [
            builders.node("small", cpu="1"),
            builders.node("large", cpu="4"),
            builders.pod("old", cpu="3", node="large"),
        ]
    )
    film = cycle_film(scheduler.explain(builders.pod("web", cpu=cpu), cluster))
    captions = [frame.scene.caption.en for frame in film.frames]
    (rejection,) = [caption for caption in captions if "NodeResourcesFit rejects" in caption]
    assert ("No eviction would change that" in rejection) == is_hopeless
