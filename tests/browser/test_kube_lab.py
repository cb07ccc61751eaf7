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

laboratory = scheduler.lab(parts="all")
laboratory.stand_at(0)
laboratory
"""


def answered(page: Any) -> None:
    """Wait until no request is pending and nothing moves."""
    page.wait_for_function(
        f"() => !{PLAYER}.root.hasAttribute('aria-busy') && !{PLAYER}.clock.busy"
    )


def test_a_preview_becomes_a_pod(in_lab: InLab) -> None:
    """A list and a node's menu change the preview. The created Pod has a menu of its own."""
    watched = in_lab("scheduler-lab.ipynb", SCHEDULER)
    page = watched.page
    until_said(page, "n4 beats n6")
    click(page, "More controls")
    page.get_by_role("combobox", name="node affinity").select_option("must zone=c")
    until_said(page, "web-1 would go to n6")
    page.locator(".player [aria-label^='node n6']").press("Enter")
    click(page, "cordon", role="menuitem")
    until_said(page, "cordon n6")
    click(page, "create the Pod")
    until_said(page, "web-1 runs on n5")
    page.locator(".player [role=button][aria-label^='web-1']").press("Enter")
    click(page, "delete", role="menuitem")
    until_said(page, "web-1 is gone from n5")
    watched.no_failed_requests()


SERVICES = """
from k8sedu.kube import proxy

laboratory = proxy.lab(parts="all")
laboratory.stand_at(0)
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
    click(page, "Back to the Service")
    until_said(page, "2 ready Pods")
    watched.no_failed_requests()


def test_a_cluster_does_what_is_typed(in_lab: InLab) -> None:
    """A command creates Pods while time goes on, and an error is shown below the input. A click on
    a node crashes it, "Why?" explains that, and its line can be removed again.
    """
    watched = in_lab(
        "cluster-lab.ipynb", "from k8sedu import kube\nlaboratory = kube.lab()\nlaboratory"
    )
    page = watched.page
    page.locator(".player").scroll_into_view_if_needed()
    page.evaluate(f"({PLAYER}).clock.speed = 5")
    page.wait_for_function(f"() => {PLAYER}.clock.time > 11e6")  # beyond its first film
    line = page.locator(".player input[name=command]")
    line.fill("scale deployment/web --replicas=5")
    line.press("Enter")
    page.get_by_text("deployment.apps/web scaled").wait_for()
    page.keyboard.type("get podz")  # the input still has the focus
    page.keyboard.press("Enter")
    page.get_by_text('the server doesn\'t have a resource type "podz"').wait_for()
    line.fill("")
    page.get_by_role("heading", name="Deployment web has 5 Pods ready").wait_for()
    lines = page.locator(".script li code")
    for item in ("crash it", "Why?"):
        page.locator(".player [role=button][aria-label^='node-2']").first.press("Enter")
        click(page, item, role="menuitem")
        lines.filter(has_text="node-2").wait_for()
        page.get_by_role("button", name="node-2").first.wait_for()
    page.locator(".why", has_text="node-2 crashes").wait_for()
    page.keyboard.press("Escape")
    page.get_by_role("button", name="Remove line").last.click()
    lines.filter(has_text="node-2").wait_for(state="detached")
    watched.no_failed_requests()


def test_the_pod_lab_runs_and_takes_a_probe(in_lab: InLab) -> None:
    """Time goes on, a click kills a container, and "Why?" explains its restart. A probe setting
    starts the run over with the same script.
    """
    watched = in_lab("pod-lab.ipynb", "from k8sedu import kube\nkube.pod_lab()")
    page = watched.page
    page.locator(".player").scroll_into_view_if_needed()
    page.evaluate(f"({PLAYER}).clock.speed = 5")
    page.wait_for_function(f"() => {PLAYER}.clock.time > 11e6")  # beyond its first film
    container = page.locator(".player [role=button][aria-label*='logs']").first
    container.press("Enter")
    click(page, "kill the process", role="menuitem")
    line = page.locator(".script li code", has_text="kill web/logs")
    line.wait_for()
    page.locator(".player svg text", has_text="1 restart").first.wait_for()
    container.press("Enter")
    click(page, "Why?", role="menuitem")
    page.locator(".why", has_text="kill").wait_for()
    page.keyboard.press("Escape")
    click(page, "Settings that start over")
    page.get_by_role("checkbox", name="startup probe").check()
    page.get_by_role("slider", name="startup threshold").wait_for()
    page.get_by_text("started over with your script").wait_for()
    assert line.count() == 1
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


def test_a_pods_behavior_can_be_changed(in_lab: InLab) -> None:
    """A new description of the containers starts the run over, and an error in it is shown."""
    watched = in_lab("pod-behavior.ipynb", "from k8sedu import kube\nkube.pod_lab()")
    page = watched.page
    page.locator(".player").scroll_into_view_if_needed()
    page.evaluate(f"({PLAYER}).clock.speed = 5")
    click(page, "Settings that start over")
    box = page.get_by_role("textbox", name="what the containers do")
    box.fill("app: exits 1 at 2s")
    page.keyboard.press("Control+Enter")
    page.locator(".player svg text", has_text="exit 1").first.wait_for()
    box.fill("app: sleeps")
    page.keyboard.press("Control+Enter")
    page.get_by_text("is not a known phrase").wait_for()
    watched.no_failed_requests()
