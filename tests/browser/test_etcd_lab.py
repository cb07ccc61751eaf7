from collections.abc import Callable
from typing import Any

import pytest

from browser.chromium import Watched
from browser.players import IN_LAB as PLAYER
from browser.players import click, until_said

pytestmark = pytest.mark.needs("chromium")

InLab = Callable[..., Watched]

STORE = """
from k8sedu import etcd

laboratory = etcd.lab(scene="txn")
laboratory
"""
LEASES = """
from k8sedu import etcd

laboratory = etcd.lease_lab(scene="renewed")
laboratory.stand_at("10s")
laboratory
"""


def go_to(page: Any, kind: str, number: int = 0) -> int:
    """Move the player to the n-th event of a kind, and return its position."""
    places = f"{PLAYER}.film.frames.flatMap((f, i) => (f.kind === '{kind}' ? [i] : []))"
    page.wait_for_function(f"() => {places}.length > {number}")
    place = int(page.evaluate(f"{places}[{number}]"))
    page.evaluate(f"() => {{ {PLAYER}.go({place}) }}")
    page.wait_for_function(f"() => {PLAYER}.clock.index === {place} && !{PLAYER}.clock.busy")
    return place


def past(page: Any, place: int) -> str:
    """Return all events up to a position as text."""
    return str(
        page.evaluate(
            f"JSON.stringify({PLAYER}.film.frames.slice(0, {place}).map((f) => [f.time, f.kind,"
            " f.actor]))"
        )
    )


def test_the_store_reads_the_past_when_its_handle_moves(in_lab: InLab) -> None:
    """A typed command makes a revision, and the left arrow on the handle reads the one before."""
    watched = in_lab("etcd-lab.ipynb", STORE)
    page = watched.page
    line = page.locator(".player .script input")
    line.fill("put /jobs v2")
    line.press("Enter")
    until_said(page, "Revision 4 sets /jobs to v2")
    page.locator(".script li").get_by_text("Revision 4 sets /jobs to v2").wait_for()
    page.locator(".player .stage").get_by_role("slider").press("ArrowLeft")
    until_said(page, "At revision 3, /jobs is v1")
    assert page.locator(".player .stage [role=slider]:focus").count() == 1
    watched.no_failed_requests()


def test_a_client_that_crashes_loses_its_lease(in_lab: InLab) -> None:
    """The user crashes a client in its menu, and the lab plays on until one revision deletes its
    keys. The past does not change, and undo brings the client back.
    """
    watched = in_lab("lease-lab.ipynb", LEASES)
    page = watched.page
    place = go_to(page, "put", 1)
    before = past(page, place)
    click(page, "client c1")
    click(page, "crash", role="menuitem")
    until_said(page, "deletes the key of lease 1")
    page.get_by_role("button", name="client c1, crashed").first.wait_for()
    assert past(page, place) == before
    click(page, "Undo")
    page.wait_for_function(f"() => {PLAYER}.film.frames.every((f) => f.kind !== 'client_crash')")
    watched.no_failed_requests()
