"""The note below the picture of a Service that counts its customers, who have no dots."""

from collections.abc import Iterator

from k8sedu.kube.proxy.views.service.moment import CustomerFacts
from k8sedu.language import Words, say
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.stage.scenes.text_metrics import widest

_NAME_WIDTH = 100
_GAP = 16


def draw_customer_note(customers: CustomerFacts, box: Box, *, is_stacked: bool) -> Iterator[Shape]:
    """Draw the counts, and the balancer beside or below them."""
    pitch = box.h / 2 if is_stacked else box.h
    room = box.w
    if customers.balancer:
        bypass = _describe_bypass(label_name(customers.balancer, _NAME_WIDTH))
        if is_stacked:
            yield body_text("customers/balancer", box.x, box.y + 1.5 * pitch, bypass)
        else:
            yield body_text("customers/balancer", box.x + box.w, box.level, bypass, anchor="end")
            room -= widest(bypass) + _GAP
    counts = _count_outcomes(customers)
    wordings = (
        say("Customers (not drawn): {counts}", "顾客（未画出）：{counts}", counts=counts),
        say("Customers: {counts}", "顾客：{counts}", counts=counts),
    )
    text = next((text for text in wordings if widest(text) <= room), wordings[-1])
    ink = "text:vermillion" if customers.lost else "ink"
    yield body_text("customers/counts", box.x, box.y + pitch / 2, text, fill=ink)


def describe_customer_note(customers: CustomerFacts) -> StateRow:
    """Return the note in words."""
    facts = [Fact(_count_outcomes(customers))]
    if customers.balancer:
        facts.append(Fact(_describe_bypass(customers.balancer)))
    return StateRow(Words("Customers", "顾客"), tuple(facts), "counters")


def _count_outcomes(customers: CustomerFacts) -> Words:
    """Return the counts with their time, because a run reports them only once a second.

    >>> _count_outcomes(CustomerFacts(2_000_000, answered=1_200, lost=3)).en
    '1,200 answered, 3 lost by 2 s'
    """
    return say(
        "{answered:,} answered, {lost:,} lost by {s:g} s",
        "截至 {s:g} 秒，已响应 {answered:,}，流失 {lost:,}",
        answered=customers.answered,
        lost=customers.lost,
        s=customers.time_us // 1_000 / 1_000,
    )


def _describe_bypass(name: str) -> Words:
    return say(
        "Their balancer {name}() bypasses kube-proxy",
        "顾客的 balancer {name}() 绕过 kube-proxy",
        name=name,
    )
