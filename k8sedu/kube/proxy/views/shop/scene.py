"""Joins the parts of a shop into one picture, in any form."""

from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.proxy.views.service.labels import label_pods_and_nodes
from k8sedu.kube.proxy.views.shop import traffic
from k8sedu.kube.proxy.views.shop.description import describe_shop
from k8sedu.kube.proxy.views.shop.entrance import draw_entrance
from k8sedu.kube.proxy.views.shop.headlines import Headline, quote_line
from k8sedu.kube.proxy.views.shop.layout import lay_out, place_rows
from k8sedu.kube.proxy.views.shop.moment import Moment
from k8sedu.kube.proxy.views.shop.pods import draw_nodes, draw_pods
from k8sedu.kube.proxy.views.shop.queues import draw_queues
from k8sedu.kube.proxy.views.shop.strip import draw_strip, make_axis
from k8sedu.kube.views.looks import MESSAGE_LOOKS
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Legend
from k8sedu.stage.layout.labels import Labels, label_replicas
from k8sedu.stage.scenes.forms import Form, Period
from k8sedu.stage.scenes.scene import Scene

TITLE = Words("The shop", "商店")
LEGEND = (
    Legend(MESSAGE_LOOKS["request"].words, role="orange"),
    Legend(Words("a retry", "重试"), role="orange", hollow=True),
    Legend(Words("timed out and retried", "已超时并重试"), role="grey"),
    Legend(Words("timed out: a lost customer", "已超时，顾客流失"), role="vermillion"),
    Legend(Words("a probe", "探针"), icon="diamond", role="blue"),
    Legend(
        Words("a failed request", "失败的请求"),
        icon="cross",
        role="vermillion",
    ),
)


class Style(NamedTuple):
    """How the moments of a film are drawn."""

    form: Form
    unfolded: frozenset[str] = frozenset()
    """Those of `FOLDED_PARTS` that are visible."""
    has_menus: bool = False


def write_caption(moment: Moment, headline: Headline) -> Words:
    """Return the line of the script that has just run, or else the reason for the headline."""
    if moment.line is None:
        return headline.caption
    return say("**{line}**", "**{line}**", line=quote_line(moment.line))


def draw_shop(moment: Moment, headline: Headline, style: Style, period: Period) -> Scene:
    """Draw one moment. `period` is that of the strip."""
    layout = lay_out(style.form, style.unfolded)
    rows = place_rows(moment.lanes, headline.subject, layout)
    nodes = (moment.way.node, *(lane.pod.node for lane in moment.lanes))
    labels = _label_names(tuple(lane.pod.name for lane in moment.lanes), tuple(filter(None, nodes)))
    axis = make_axis(period, layout.strip)
    has_menus = style.has_menus
    rate = traffic.write_customer_rate(moment.rate)
    shapes = (
        *draw_nodes(rows, labels, has_menus=has_menus),
        traffic.draw_customers(rate, layout.customers, has_menu=has_menus),
        *draw_entrance(moment, rows, layout, labels, has_menus=has_menus),
        *draw_pods(moment, rows, layout, labels, has_menus=has_menus),
        *traffic.draw_lines(rows, layout),
        *traffic.draw_retries(moment, rows, layout),
        *traffic.draw_flights(moment, rows, layout),
        *draw_queues(moment, rows, layout),
        *traffic.draw_stride(moment.stride, layout),
        *draw_strip(moment, axis),
    )
    return layout.form.scene(
        shapes,
        title=headline.title,
        caption=write_caption(moment, headline),
        axis=axis,
        description=tuple(describe_shop(moment, rows, layout)),
    )


@lru_cache(maxsize=64)
def _label_names(pods: tuple[str, ...], nodes: tuple[str, ...]) -> Labels:
    return Labels(label_pods_and_nodes(pods, nodes) | label_replicas(pods))
