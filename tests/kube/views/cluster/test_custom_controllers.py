"""Tests for what a film says about a person's own controller."""

import re
from typing import Any

import pytest
from support.legibility import Eye, faults
from support.picture_laws import said

from k8sedu import kube
from k8sedu.kube.views.cluster.film import film
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.trace import Frozen, Step, Trace

SHOP = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shops.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Shop, plural: shops, singular: shop}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
"""
WEB = "{apiVersion: example.com/v1, kind: Shop, metadata: {name: web}, spec: {size: %d}}"


def reconcile(shop: Any, api: Any) -> None:
    """Create as many Pods as are missing, by the number in the cache."""
    spec = {"containers": [{"name": "shop", "image": "shop:1"}]}
    for _ in range(shop["spec"]["size"] - len(api.list("Pod", owner=shop))):
        api.create({"kind": "Pod", "metadata": {"generateName": "web-"}, "spec": spec}, owner=shop)
    api.status(shop, pods=1 / (shop["spec"]["size"] - 3))


@pytest.fixture(scope="module")
def trace() -> Trace:
    """Return a run in which the notifications about Pods are two seconds late."""
    return kube.simulate(
        {"one.yaml": WEB % 1, "three.yaml": WEB % 3},
        controllers=[kube.Controller(reconcile, definition=SHOP)],
        faults=["at 0s delay notifications to shop-controller about Pod by 2s"],
        commands=["at 1s apply -f one.yaml", "at 2s apply -f three.yaml"],
        nodes=1,
        duration_s=5,
    )


def test_a_caption_says_what_a_controller_saw_and_what_it_did_not_know(trace: Trace) -> None:
    """It creates a Pod twice, because it is not yet notified of the first one."""
    captions = [frame.scene.caption for frame in trace.play().film.frames if frame.scene.caption]
    told = [caption.en for caption in captions]
    called = "**The shop controller** is called for the Shop web. It sees no Pods."
    assert called in told
    old = next(text for text in told if "old" in text and text.startswith(called))
    assert re.search(r"web-\w+ was created 8\sms earlier\.", old)
    assert "**kubectl** changes the Shop web: size is 3 instead of 1." in told
    line = reconcile.__code__.co_firstlineno + 5
    error = 'fails in line {} (api.status(shop, pods=1 / (shop["spec"]["size"] - 3))): ZeroDivision'
    assert any(error.format(line) in text for text in told)
    assert all(caption.zh for caption in captions)


def test_the_picture_shows_the_controller_and_its_object(trace: Trace) -> None:
    """The controller has a box, and the Shop has a row with its size and its Pods."""
    texts = said(film(trace).frames[-1])
    assert texts["part/own/name"] == "shop-controller"
    assert texts["owner/Shop/default/web/counts"] == f"size 3, has {len(trace[-1].frame.pods)}"


def test_a_card_says_why_a_pod_exists(trace: Trace) -> None:
    """The reason for the additional Pod is the old cache, not the command alone."""
    last = trace.where("create", actor="shop-controller")[-1]
    why = kube.views.explain(trace, last)
    assert "It sees no Pods. But its cache is old" in why


@pytest.mark.parametrize("number", [2, 3, 5])
def test_each_controller_has_a_box(number: int) -> None:
    """Only the box of a stopped controller has a cross, even if a fault has started that copy. From
    the fourth on, controllers share a box.
    """
    names = ["shop-controller", *(f"idle-{count}" for count in range(number - 2))]
    run = kube.simulate(
        {"one.yaml": WEB % 1},
        controllers=[kube.Controller(lambda *_: None, SHOP, name=name) for name in names],
        faults=["at 0s run two copies of shop-controller", "at 2s stop shop-controller"],
        commands=["at 1s apply -f one.yaml"],
        duration_s=3,
    )
    shapes = {shape.id: shape for shape in walk(film(run).frames[-1].scene.shapes)}
    boxes = [name for name in shapes if re.fullmatch(r"part/own(-\d)?", name)]
    assert len({(shapes[name].x, shapes[name].y) for name in boxes}) == min(number, 4)
    assert [name for name in boxes if f"{name}/broken" in shapes] == ["part/own"]


def test_a_long_name_stays_inside_the_card() -> None:
    """A name of 63 characters neither covers its object's fields nor leaves the list of causes."""
    name = "web-" + "0123456789" * 5 + "-the-last"
    run = kube.simulate(
        {"long.yaml": (WEB % 1).replace("web", name)},
        controllers=[kube.Controller(reconcile, definition=SHOP)],
        commands=["at 1s apply -f long.yaml"],
        nodes=1,
        duration_s=2,
    )
    frames = film(run).frames
    pods = [shape for shape in frames[-1].scene.shapes if shape.id.startswith("pod/")]
    causes = [words for pod in pods for label, words in pod.details[1:] if not label]
    pieces = {piece for words in causes for piece in words.en.split()}
    assert any(piece.startswith("web-") and "…" in piece for piece in pieces)
    assert max(map(text_width, pieces)) < 260
    assert not list(faults(frames[-1].scene, Eye(frames[-1].time_us, "light", "en")))


def test_the_short_animation_ends_with_the_finding_of_a_search(trace: Trace) -> None:
    """A phone and a slide have the headline of the mistake, in both languages."""
    story = "It saw no Pod. " * 20
    detail = Frozen(
        invariant="works once",
        message=f"**Its cache was old:** {story}",
        zh=f"**缓存旧了：**{story}",
    )
    last = Step(len(trace), trace.duration_us, "violation", "", detail, trace[-1].frame)
    run = Trace("kube", 0, trace.parameters, (*trace.steps, last))
    caption = kube.views.play(run).short().film.frames[-1].scene.caption
    assert tuple(caption) == ("**Its cache was old.**", "**缓存旧了。**")
