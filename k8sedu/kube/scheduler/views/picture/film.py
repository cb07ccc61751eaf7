"""The moments of kube-scheduler as an animation, with its named parts and its legend."""

from collections.abc import Sequence
from typing import Any

from k8sedu.kube.scheduler.views.picture.scene import Picture
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Legend
from k8sedu.stage.layout.labels import NO_LABELS
from k8sedu.stage.scenes.parts import Parts
from k8sedu.workload.views.decision.board import Moment, Task
from k8sedu.workload.views.decision.film import decision_film

PARTS = Parts(
    {
        "nodes": "node|zone|rest|color|foot",
        "queue": "queue|rule",
        "request": "pill",
        "filter": "(node|rest)/[^/]+/(sign|verdict)|stage/1",
        "scores": "score|stage/2",
        "placement": "chosen|outcome|stage/3",
        "status": "clock|status|foot/script",
        "scores filter": "(node|rest)/[^/]+/comparison",
        "request nodes": "node/[^/]+/request",
    },
    needs=dict.fromkeys(["filter", "scores", "placement"], "nodes"),
    arranged=frozenset({"nodes"}),
    has_rows=True,
    things={
        "(?:node|rest)/([^/]+)/name": "(node|rest)/{}",
        "((?:queue|pill|(?:node|rest)/[^/]+)/pod/.+)/name": "{}",
    },
    separator="[:,] ",
)
LEGEND = (
    Legend(Words("Pods of one owner, and their requests", "同一属主的 Pod 及其请求"), role="blue"),
    Legend(
        Words("being placed; dashed: nominated", "正在调度；虚线：已提名"),
        role="orange",
        hollow=True,
    ),
    Legend(Words("feasible", "可行"), icon="check", role="green"),
    Legend(Words("rejected, with the reason", "被排除，附原因"), icon="cross", role="vermillion"),
    Legend(Words("a victim, or terminating", "牺牲者，或正在终止"), role="vermillion", hollow=True),
)


def draw_film(
    moments: Sequence[Moment], *, is_live: bool = False, pods: Sequence[Task] = (), **more: Any
) -> Document:
    """Return the moments as a film. `more` has fields of `Document`, among them the title.

    If the boards are sketches, `pods` lists their Pods.
    """
    picture = Picture([moment.board for moment in moments], is_live=is_live, pods=pods)
    settings = {"legend": LEGEND, "parts": PARTS, **more}
    # The picture gets whole names, and shortens them itself.
    return decision_film(
        moments,
        is_live=is_live,
        draw_board=picture.draw,
        labels=NO_LABELS,
        choose_drawing=picture.choose_drawing,
        **settings,
    )
