"""The moments of a running lab as a film. Each is laid out alone, so it hints at no later one."""

from collections.abc import Sequence
from functools import partial

from k8sedu.kube.scheduler.views.live.moments import TICK
from k8sedu.kube.scheduler.views.picture.film import LEGEND, PARTS
from k8sedu.kube.scheduler.views.picture.scene import MAX_PHONE_HEIGHT, Picture
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Legend
from k8sedu.stage.scenes.forms import LOW_PAGE, PAGE, PHONE, Form
from k8sedu.trace import Trace
from k8sedu.workload.views.decision.board import Moment

TITLE = Words("Scheduler lab", "调度器实验")
MAX_LOW_CARDS = 4
"""This many nodes lose nothing on the lowest paper, which is for a window of 650 px."""
SIX_CARD_PAGE = PAGE._replace(height=424.0)
"""This paper just fits that window, and six nodes keep the numbers beside their bars."""
MAX_PHONE_CARDS = 4
PHONE_HEADER = 170
PHONE_CARD = 165
PHONE_LINE = 66
"""The heights from which that of a phone's picture is chosen, once for the whole film."""
PREVIEW = Legend(
    Words("dashed, and not created yet: a preview", "虚线且尚未创建：预览"),
    role="orange",
    hollow=True,
)


def draw_film(moments: Sequence[Moment], run: Trace) -> Document:
    """Return the film of some moments of a run."""
    node_count = len(run.parameters.machines)
    page = LOW_PAGE if node_count <= MAX_LOW_CARDS else SIX_CARD_PAGE
    node_height = PHONE_CARD if node_count <= MAX_PHONE_CARDS else PHONE_LINE
    phone = PHONE._replace(height=min(PHONE_HEADER + node_count * node_height, MAX_PHONE_HEIGHT))

    def draw(form: Form, index: int) -> Frame:
        moment = moments[index]
        picture = Picture([moment.board], is_live=True, is_uniform=True)
        scene = picture.draw(moment.board, form, title=moment.title, caption=moment.caption)
        is_key = moment.kind != TICK
        reached = max(moment.step + 1, 1)
        return Frame(moment.time_us, moment.kind, moment.actor, scene, reached, is_key=is_key)

    times_us = [moment.time_us for moment in moments]
    return Document(
        title=TITLE,
        frames=FramesOnDemand(times_us, partial(draw, page)),
        phone=FramesOnDemand(times_us, partial(draw, phone)),
        legend=(*LEGEND, PREVIEW),
        parts=PARTS,
        slowdown=1,
        spotlight=False,
    )
