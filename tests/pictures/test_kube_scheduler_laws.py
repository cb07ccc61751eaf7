"""kube-scheduler's picture keeps its facts and says them in words, in runs with cloud names."""

import re
from random import Random
from typing import NamedTuple

import pytest
from support.description_laws import check_descriptions, check_scenes_differ
from support.picture_laws import broken, said, shown
from support.seeds import seeds

from k8sedu import scheduler
from k8sedu.kube.scheduler.builders import ZONE, node, pod
from k8sedu.kube.scheduler.views.run import film as scheduler_film
from k8sedu.kube.scheduler.views.run import moments
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.descriptions import join_rows
from k8sedu.stage.scenes.masks import Mask
from k8sedu.trace import Trace

NAMES = ("gke-prod-default-pool-3f2a-x{:02}k", "ip-10-0-1-{:02}.eu-west-1.compute.internal")
LINES = (
    "crash {}",
    "pause {}",
    "drain {}",
    "cordon {}",
    "uncordon {}",
    "label {} disk=hdd",
    "taint {} example.com/maintenance=true:NoExecute",
)
CLUSTERS = ((2, 2), (6, 5), (14, 4), (50, 3), (4, 1), (9, 3))
"""The numbers of nodes and zones."""
SEEDS = seeds(18, daily=3)


class Sample(NamedTuple):
    """A generated run with its animation."""

    run: Trace
    film: Document
    lines: list[str]
    """The script, with one line in each second."""


def make_objects(rng, names, zones):
    for number, name in enumerate(names):
        yield node(name, zone=f"eu-west-1{'abcde'[number % zones]}", labels={"disk": "ssd"})
    labels = {"app": "checkout-service", "tier": "front"}
    selector = {"matchLabels": {"tier": "front"}}
    rule = {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule"}
    yield pod("nightly-report-builder", cpu="3", node=names[0])
    for number in range(3):
        yield pod(
            f"checkout-service-{number}",
            cpu=rng.choice(["500m", "3"]),
            priority=rng.choice([0, 1000]),
            labels=labels,
            nodeSelector={"disk": "ssd"},
            topologySpreadConstraints=[{**rule, "labelSelector": selector}],
        )
    yield {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "front"},
        "spec": {"minAvailable": 2, "selector": selector},
    }


@pytest.fixture(scope="module", params=SEEDS)
def sample(request) -> Sample:
    rng = Random(request.param)
    size, zones = CLUSTERS[request.param % len(CLUSTERS)]
    names = list(map(rng.choice(NAMES).format, range(size)))
    lines = [line.format(rng.choice(names)) for line in rng.sample(LINES, rng.randint(2, 7))]
    script = [f"at {second}s {line}" for second, line in enumerate(lines, start=1)]
    run = scheduler.simulate(script, objects=list(make_objects(rng, names, zones)), duration="12s")
    return Sample(run, scheduler_film(run), lines)


def list_forms(film):
    return film.frames, film.phone, film.lecture.frames


def read_footnote(frame, topic, language="en"):
    texts = said(frame, language)
    return " ".join(text for own, text in texts.items() if own.startswith(f"foot/{topic}/"))


def test_frames_that_differ_have_different_descriptions(sample) -> None:
    """This holds in every form, and each is legible."""
    check_descriptions(sample.film)
    for frames in list_forms(sample.film):
        check_scenes_differ((frame.scene for frame in frames), "")
    assert broken(sample.film, most=2, lines=2) == []


def test_the_description_agrees_with_the_table(sample) -> None:
    """A Pod stands in the row of its node or of the queue, and a Pod that is gone in neither."""
    for frames in list_forms(sample.film):
        rows = [row for row in frames[-1].scene.description if row.parts in {"nodes", "queue"}]
        for placement in sample.run.to_dataframe("placements").itertuples():
            subjects = [row.subject.en for row in rows if placement.pod in row.text.en]
            places = {"running": placement.machine, "pending": "Pending"}
            if placement.outcome in places:
                (subject,) = subjects
                assert places[placement.outcome] in subject
            elif f"default/{placement.pod}" not in sample.run[-1].frame.more.pods:
                assert not subjects


def test_no_line_of_the_script_is_dropped_or_foretold(sample) -> None:
    """Its verb is drawn from its time on, and the description has the whole line."""
    for frames in list_forms(sample.film):
        for frame in (frame for frame in frames if frame.is_key):
            for language in ("en", "zh"):
                drawn = re.findall("[a-z]+", read_footnote(frame, "script", language))
                for second, line in enumerate(sample.lines, start=1):
                    if frame.time_us != second * 10**6:
                        assert (line.split()[0] in drawn) == (frame.time_us > second * 10**6)
        assert all(line in join_rows(frames[-1].scene.description).en for line in sample.lines)


def test_what_a_rule_tests_is_shown(sample) -> None:
    """Those are the labels of the Pods and nodes, the zones, and the budget's healthy Pods."""
    pods = sample.run[-1].frame.more.pods
    healthy = sum("checkout" in key and state.phase == "Running" for key, state in pods.items())
    for frames in list_forms(sample.film):
        assert "tier=front on checkout-service" in read_footnote(frames[-1], "labels")
        assert f"{healthy} healthy, 2 required" in read_footnote(frames[-1], "budgets")
        assert ("not met" in read_footnote(frames[-1], "budgets")) == (healthy < 2)
    texts = str(said(sample.film.frames[-1]).values())
    for state in sample.run[-1].frame.more.nodes.values():
        assert state.labels[ZONE] in texts
        assert f"disk={state.labels['disk']}" in texts


def test_a_title_keeps_its_words_and_its_node(sample) -> None:
    """Only a long title loses a part of a name, and its node is never folded away."""
    forms = zip(moments(sample.run), sample.film.frames, sample.film.phone, strict=True)
    for moment, page, phone in list(forms)[:-1]:  # the film words the ending itself
        title = moment.title.en
        for whole, drawn in zip(title.split(), page.scene.title.en.split(), strict=True):
            assert whole == drawn or (len(title) > 55 and "-" in whole)
        for name in sample.run.parameters.machines:
            if name in title:
                assert f"node/{name}/name" in shown(page).keys() & shown(phone).keys()


def test_hidden_scores_give_no_winner_away() -> None:
    """Neither the cards nor their description say why a node loses."""
    names = [NAMES[0].format(number) for number in range(2)]
    cluster = scheduler.Cluster([*map(node, names), pod("db", cpu="2", node=names[0])])
    film = scheduler.views.cycle_film(scheduler.explain(pod("web", cpu="1"), cluster))
    frame = next(frame for frame in film.frames if frame.kind == "select_host")
    mask = Mask(film.parts, film.parts.choose(hide="scores, placement, queue"))
    masked = frame._replace(scene=mask.apply(frame.scene))
    assert set(names) <= set(said(masked).values())
    assert "passes, but" in join_rows(frame.scene.description).en
    assert not re.search("but|score|Chosen", f"{said(masked)} {masked.scene.description}")
