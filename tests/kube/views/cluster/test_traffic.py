"""Tests for captions about requests from outside, which only report changes."""

import pytest
from support.picture_laws import broken, said

from k8sedu import kube
from k8sedu.kube.api.examples import WEB
from k8sedu.kube.views.cluster.film import film as kube_film
from k8sedu.kube.views.cluster.traffic import classify_traffic_report, traffic
from k8sedu.kube.views.scaling_run import scaling_run
from k8sedu.trace import Frozen, Step, Trace


def reports(*found: tuple[int, int]) -> Trace:
    """Return reports with a number of requests per second, and the total of lost ones."""
    steps = (
        Step(
            place,
            5_000_000 * place,
            "traffic",
            "clients",
            Frozen(service="default/web", per_s=rate, pods=2, latency_us=9_000, lost=lost),
            None,
        )
        for place, (rate, lost) in enumerate(found)
    )
    return Trace("kube", 0, Frozen(), tuple(steps))


def test_only_news_are_told() -> None:
    """The film reports the first value, a load that doubles or halves, and the first and last loss
    of a series.
    """
    run = reports((50, 0), (60, 0), (120, 0), (125, 40), (125, 90), (125, 90), (20, 90))
    assert [classify_traffic_report(run, step) for step in run] == [
        "traffic",
        "",
        "traffic",
        "traffic lost",
        "",
        "traffic answered",
        "traffic",
    ]


def test_a_loss_has_its_real_cause(shop: Trace) -> None:
    """A Pod on a failed node may still receive requests while the others have free capacity, or it
    may be the only Pod of the Service.
    """
    losses = [
        traffic(shop, step).en
        for step in shop.where("traffic")
        if classify_traffic_report(shop, step) == "traffic lost"
    ]
    assert losses == [
        "**Requests to web are lost.** 4 of 12 Pods do not respond, but still get their share.",
        "**All requests to queue are lost.** No Pod responds.",
    ]


@pytest.mark.parametrize(("service", "lost"), [("web", 200 * 51), ("queue", 20 * 352)])
def test_every_picture_counts_the_same_lost_requests(shop: Trace, service: str, lost: int) -> None:
    """At noon, web loses a third of 600 requests a second until the node counts as lost, and queue
    loses all 20 until its next Pod is ready. The film, its panel, the slide and the chart agree.
    """
    assert kube.views.lost_requests(shop, service) == lost
    assert scaling_run(shop, service).lost == lost
    film = kube.views.play(shop, start_s=355).film
    assert film.lecture is not None
    for frame in (film.frames[-1], film.lecture.frames[-1]):
        assert said(frame)[f"service/default/{service}/requests"].endswith(f" {lost:,} lost")


def test_the_film_has_the_numbers_of_the_table() -> None:
    """With requests from outside, the card and the caption count them all, and their text does not
    overlap.
    """
    scenario = ["at 5s requests to web: 40000/s", "at 20s crash node-1 until 30s"]
    run = kube.simulate(WEB, nodes=1, faults=scenario, duration_s=60)
    last = run.where("traffic")[-1].detail
    assert last.lost > 100_000
    film = kube_film(run)
    count = said(film.frames[-1])["service/default/web/requests"]
    assert count.startswith(f"{last.answered:,} answered, {last.lost:,} lost")
    assert not broken(film, most=3, lines=2)


def test_a_film_that_begins_later_counts_from_there() -> None:
    """Caption, panel and slide leave out what was lost earlier."""
    faults = ["at 10s crash node-1 until 20s", "at 40s crash node-1 until 45s"]
    run = kube.simulate(WEB, nodes=1, faults=faults, duration_s=70)
    early = run.at(35_000_000).frame
    assert early is not None
    lost = kube.views.lost_requests(run, "web") - early.services["default/web"].lost
    assert 0 < lost < kube.views.lost_requests(run, "web")
    film = kube.views.play(run, start_s=35).film
    assert film.lecture is not None
    captions = [frame.scene.caption.en for frame in film.frames if frame.scene.caption]
    assert any(f"This outage lost {lost} of them" in caption for caption in captions)
    for frame in (film.frames[-1], film.lecture.frames[-1]):
        assert said(frame)["service/default/web/requests"].endswith(f" {lost:,} lost")
