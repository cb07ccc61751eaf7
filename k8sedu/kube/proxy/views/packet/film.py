"""One request as a film: from the client through chains and rules to a Pod, and the path of the
reply.
"""

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, Literal

from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.packet import Step, Walk
from k8sedu.kube.proxy.views.packet.lecture import walk_lecture
from k8sedu.kube.proxy.views.packet.scene import build_walk_context
from k8sedu.kube.proxy.views.packet.scene import walk_scene as drawn_scene
from k8sedu.kube.proxy.views.packet.words import caption
from k8sedu.kube.proxy.views.walk_pages import Moment, moments
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, Jump, Legend
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.widgets.player import player_of

if TYPE_CHECKING:
    import pandas as pd

STEP_US = 1_000_000


class WalkError(K8sEduError, ValueError):
    """Raised if walks are missing or empty, or belong to different packets."""


def packet_walk_film(
    walk: Walk,
    node: Any = None,
    *,
    names: Mapping[str, str] | None = None,
    requests: Mapping[str, int] | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return the film of one packet's path, rule by rule.

    Args:
        walk: the result of `route(…, with_misses=True)`; without misses, only matching rules are
            shown.
        node: the node of the walk, for its endpoints, its name and the unchecked rules.
        names: address → name of its Pod.
        requests: endpoint → the number of requests that it has answered. On a slide, the last step
            shows these numbers on the Pods.
        language: "en" or "zh"; by default, the chosen one.
        theme: the color theme.
        more: additional arguments of `Document`.

    Raises:
        WalkError: the walk has no steps.
    """
    walk_moments = tuple(_split_into_moments(walk, node))
    context = build_walk_context(walk, node, names)
    frames = tuple(
        Frame(
            number * STEP_US,
            moment.kind,
            "",
            drawn_scene(moment, context, caption=caption(moment, walk, node)),
        )
        for number, moment in enumerate(walk_moments)
    )
    more.setdefault("title", Words("One request finds its Pod", "一个请求如何找到它的 Pod"))
    more.setdefault("lecture", walk_lecture(walk, node, names, more["title"], requests))
    return Document(
        frames=frames,
        jumps=_build_jumps(walk_moments),
        legend=LEGEND,
        pace="step",
        end_us=len(frames) * STEP_US,
        language=language,
        theme=theme,
        **more,
    )


packet_walk = player_of(packet_walk_film, "packet_walk")


def packet_scene(walk: Walk, node: Any = None, *, names: Mapping[str, str] | None = None) -> Scene:
    """Return one picture of the walk for a slide or a page: the moment at which the destination is
    rewritten, or the end if it is not rewritten.
    """
    walk_moments = tuple(_split_into_moments(walk, node))
    rewrites = (moment for moment in walk_moments if moment.step and _chooses_endpoint(moment.step))
    key_moment = next(rewrites, walk_moments[-1])
    return drawn_scene(
        key_moment, build_walk_context(walk, node, names), caption=caption(key_moment, walk, node)
    )


def _chooses_endpoint(step: Step) -> bool:
    return step.verdict.action in {"DNAT", "connects"}


def _split_into_moments(walk: Walk, node: Any) -> Iterator[Moment]:
    if not walk.steps:
        raise WalkError(
            f"got a walk of {walk.packet} without steps, expected the result of route(packet, node,"
            " mode, rng=…)"
        )
    return moments(walk, node)


def _build_jumps(walk_moments: tuple[Moment, ...]) -> tuple[Jump, ...]:
    rewrites = [
        index
        for index, moment in enumerate(walk_moments)
        if moment.step and _changes_addresses(moment.step)
    ]
    arrivals = [index for index, moment in enumerate(walk_moments) if moment.kind == "arrive"]
    targets = {
        Words("rewriting", "改写"): rewrites,
        Words("Pod", "Pod"): arrivals,
        Words("end", "结束"): [len(walk_moments) - 1],
    }
    return tuple(Jump(label, tuple(steps)) for label, steps in targets.items() if steps)


def _changes_addresses(step: Step) -> bool:
    return step.verdict.action in REWRITING_ACTIONS


REWRITING_ACTIONS = {
    "DNAT",
    "SNAT",
    "MASQUERADE",
    "REDIRECT",
    "connects",
    "rewritten from",
    "rewritten to",
}
"""Actions that change the addresses of a packet."""


LEGEND = (
    Legend(Words("the packet in transit", "在途的数据包"), letter="?", role="blue"),
    Legend(
        Words("the reply on its way back", "返回的响应"), icon="plus", role="green", hollow=True
    ),
    Legend(Words("a rule that matches", "匹配的规则"), icon="check", role="orange"),
    Legend(
        Words("a checked rule that does not match", "已检查但不匹配的规则"),
        icon="cross",
        role="grey",
        hollow=True,
    ),
    Legend(
        Words("the packet ended here", "数据包在此结束"),
        icon="cross",
        role="vermillion",
        hollow=True,
    ),
)


def walk_table(walk: Walk) -> "pd.DataFrame":
    """Return a table with one row per step of the request and the reply.

    Columns: way ("there" or "back"), hook, table, chain, number int64, rule, is_match bool,
    verdict, packet, why.
    """
    import pandas as pd  # imported here, because a film does not need it

    # A step's first seven fields are the columns from "hook" to "verdict".
    rows = [
        (direction, *step[:7], str(step.packet), step.why)
        for direction, steps in (("there", walk.steps), ("back", walk.back))
        for step in steps
    ]
    columns = [
        "way",
        "hook",
        "table",
        "chain",
        "number",
        "rule",
        "is_match",
        "verdict",
        "packet",
        "why",
    ]
    return pd.DataFrame(rows, columns=columns).astype({"number": "int64", "is_match": "bool"})
