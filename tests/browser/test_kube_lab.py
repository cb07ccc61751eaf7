from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from browser.chromium import Watched
from browser.players import IN_LAB as PLAYER
from browser.players import click, until_said

pytestmark = pytest.mark.needs("chromium")

InLab = Callable[..., Watched]

SCHEDULER = """
from k8sedu.kube import scheduler

laboratory = scheduler.lab()
laboratory
"""


def answered(page: Any) -> None:
    """Wait until no request is pending and nothing moves."""
    page.wait_for_function(
        f"() => !{PLAYER}.root.hasAttribute('aria-busy') && !{PLAYER}.clock.busy"
    )


def test_the_scheduler_answers_to_every_hand(in_lab: InLab) -> None:
    """A list, a node's menu and the manifest change the verdicts at the current time; an error in
    the manifest is shown; placing the Pod continues, and undo goes back.
    """
    watched = in_lab("scheduler-lab.ipynb", SCHEDULER)
    page = watched.page
    until_said(page, "n4 beats n6")
    page.get_by_role("combobox", name="node affinity").select_option("must zone=b")
    until_said(page, "Only n4 passes the filter")
    click(page, "node n4")
    click(page, "cordon it", role="menuitem")
    until_said(page, "web-1 stays Pending")
    box = page.locator(".player textarea")
    box.fill(box.input_value().replace("- b\n", "- c\n"))
    page.keyboard.press("Control+Enter")
    until_said(page, "web-1 is bound to n6")
    box.fill("apiVersion: v1\nkind: Pod\nspec:\n  priority: high\n")
    click(page, "apply")
    page.get_by_text('pod.yaml, line 4: spec.priority is "high"').wait_for()
    page.keyboard.press("Escape")
    click(page, "place it")
    page.wait_for_function(f"() => {PLAYER}.film.bands.length === 2")
    answered(page)
    page.locator(".player .stage").get_by_text("web-2").first.wait_for()
    click(page, "undo")
    page.wait_for_function(f"() => {PLAYER}.film.bands.length === 1")
    watched.no_failed_requests()


def test_a_preemption_leads_on_to_the_binding(in_lab: InLab) -> None:
    """The button that the caption names is in sight without scrolling."""
    cell = "from k8sedu import kube\nlab = kube.scheduler.lab(); lab.press('cpu', value=3700); lab"
    page = in_lab("preemption-lab.ipynb", cell).page
    before = page.viewport_size
    page.set_viewport_size({"width": 1440, "height": 757})
    click(page, "1000", role="radio")
    until_said(page, "Press “evict the victims”")
    card = page.locator(".player .side").bounding_box()
    for name in ("evict", "undo", "spread"):
        box = page.locator(f".player [data-control={name}]").bounding_box()
        assert card["y"] <= box["y"] <= min(card["y"] + card["height"], 727) - box["height"]
    click(page, "evict the victims")
    until_said(page, "web-1 is bound to n5")
    page.set_viewport_size(before)


SERVICES = """
from k8sedu.kube import proxy

laboratory = proxy.lab()
laboratory
"""


def test_services_answer_to_every_hand(in_lab: InLab) -> None:
    """The Service heals after a crash, and a rule opens a packet's walk."""
    watched = in_lab("services-lab.ipynb", SERVICES)
    page = watched.page
    until_said(page, "3 ready Pods")
    click(page, "pod web-1")
    click(page, "crash", role="menuitem")
    until_said(page, "2 ready Pods")
    click(page, "rule for web-2")
    click(page, "follow a packet", role="menuitem")
    until_said(page, "One packet in the chains")
    click(page, "Back to the Service")
    until_said(page, "2 ready Pods")
    watched.no_failed_requests()


def test_a_cluster_does_what_is_typed(in_lab: InLab) -> None:
    """A command creates Pods, and the input is ready for the next one; an error is shown below it;
    a click on a node crashes it.
    """
    watched = in_lab(
        "cluster-lab.ipynb", "from k8sedu import kube\nlaboratory = kube.lab()\nlaboratory"
    )
    page = watched.page
    until_said(page, "3 of 3 Pods are ready")
    line = page.locator(".player input[name=command]")
    line.fill("scale deployment/web --replicas=5")
    line.press("Enter")
    page.get_by_text("deployment.apps/web scaled").wait_for()
    page.wait_for_function(f"() => {PLAYER}.clock.playing")
    page.keyboard.type("get podz")  # the input still has the focus
    page.keyboard.press("Enter")
    page.get_by_text('the server doesn\'t have a resource type "podz"').wait_for()
    page.locator(".player").focus()
    page.keyboard.press("End")
    until_said(page, "5 of 5 Pods are ready")
    assert page.locator(".player [aria-label^='web-'][aria-label*=': ready']").count() == 5
    page.locator(".player [aria-label^='node-2']").first.press("Enter")
    click(page, "crash it", role="menuitem")
    page.get_by_text("node-2 crashes").wait_for()
    watched.no_failed_requests()


def test_a_deleted_pod_comes_back(in_lab: InLab) -> None:
    """The user deletes a Pod and continues the film: there are three again; the slider changes the
    desired number.
    """
    page = in_lab(
        "reconciliation.ipynb",
        "from k8sedu import kube\nlaboratory = kube.replicas_lab()\nlaboratory",
    ).page
    page.locator(".player").focus()
    page.keyboard.press("End")
    answered(page)
    before = page.evaluate(f"{PLAYER}.clock.last")
    page.locator(".player [aria-label^='web-']").first.click()
    click(page, "delete", role="menuitem")
    page.wait_for_function(f"() => {PLAYER}.clock.last > {before}")
    page.locator(".player").focus()
    page.keyboard.press("End")
    until_said(page, "3 desired, 3 exist")
    slider = page.locator(".player").get_by_role("slider", name="desired Pods")
    slider.focus()
    page.keyboard.press("ArrowRight")
    until_said(page, "4 desired, 4 exist")


def test_a_pod_is_broken_and_recovers(in_lab: InLab) -> None:
    """The user kills a container, and it restarts. The description of its behaviour can be changed;
    an error in it is shown.
    """
    watched = in_lab(
        "pod-lab.ipynb", "from k8sedu import kube\nlaboratory = kube.pod_lab()\nlaboratory"
    )
    page = watched.page
    until_said(page, "What next?")
    page.locator(".player [aria-label^='web/app: ready']").first.click()
    click(page, "kill the process", role="menuitem")
    page.get_by_text("A user kills").first.wait_for()
    page.locator(".player").focus()
    page.keyboard.press("End")
    until_said(page, "What next?")
    assert page.locator(".player [aria-label^='web/app: ready']").count() == 1
    box = page.locator(".player textarea").first
    box.fill("app: exits 1 at 5s")
    page.keyboard.press("Control+Enter")
    page.wait_for_function(
        f"() => {PLAYER}.film.frames.some((frame) => frame.kind === 'backing off')"
    )
    box.fill("app: sleeps")
    page.keyboard.press("Control+Enter")
    page.get_by_text("is not a known phrase").wait_for()
    watched.no_failed_requests()
