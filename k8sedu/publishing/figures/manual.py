"""Figures of the manual. Each shows the result of an example on its page."""

from functools import partial
from typing import Any

from k8sedu import Say, Trace, Words, kube, raft
from k8sedu.homework.judges.controllers import DEFINITION
from k8sedu.kube.kubelet.story import HUNG_BEHAVIOR, HUNG_POD
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.raft.views.plots.charts import term_timeline
from k8sedu.stage.export.formats import FORMATS, export_to_bytes
from k8sedu.stage.export.options import Options
from k8sedu.stage.plots import charts
from k8sedu.stage.widgets.player import Player

README_WIDTH = 680
"""At this width, an animation leaves room for text on the first screen of a laptop."""
ELECTION = (
    Say(
        Words(
            "Three servers keep the same data. One is the **leader**.",
            "三台服务器保存同样的数据，其中一台是**领导者**。",
        ),
        at="250ms",
        show="servers",
    ),
    Say(
        Words("It sends **heartbeats** to its followers.", "它向跟随者发送**心跳**。"),
        at="heartbeat_timeout",
        show="messages",
    ),
    Say(
        Words("Each heartbeat resets an **election timer**.", "每次心跳都会重置**选举计时器**。"),
        at="320ms",
        show="timers",
    ),
    Say(
        Words("The leader crashes, so the timers run down.", "领导者崩溃了，计时器不再被重置。"),
        at="crash",
    ),
    Say(
        Words(
            "{actor}'s timer expires first, so it asks for **votes**.",
            "{actor} 的计时器最先到期，于是它请求**投票**。",
        ),
        at="become_candidate",
    ),
    Say(
        Words(
            "Two of three votes are a **quorum**: {actor} is the new leader.",
            "三票中得到两票就达到**法定人数**，{actor} 成为新的领导者。",
        ),
        at="become_leader",
    ),
)


def _play_split_vote() -> Player:
    script = "at 0 timeout n1; at 350ms crash n1"
    run = raft.simulate(script, seed=336, duration="820ms", delay_ms=(12, 24))
    return run.play(start="290ms").short()


def _export_animated_svg(player: Player, language: str) -> str:
    options = Options(language=language, theme="light", width=README_WIDTH)
    return export_to_bytes(player.film, FORMATS[".svg"], options).decode()


def moving_election(language: str = "en") -> str:
    """Export a split vote as an animated SVG."""
    return _export_animated_svg(_play_split_vote(), language)


def moving_walkthrough(language: str) -> str:
    """Export the walkthrough that opens the manual as an animated SVG."""
    run = raft.simulate("at 0 timeout n1; at 350ms crash n1", size=3, duration="800ms")
    return _export_animated_svg(run.walkthrough(ELECTION, language=language), language)


def _simulate_takeover() -> Trace:
    """Return the run that the Python guide uses throughout."""
    return raft.simulate("at 900ms crash leader", seed=7)


def explained_takeover() -> str:
    """Draw the last sentence of that guide's walkthrough."""
    sentences = [
        Say("n5 is the **leader**.", at="850ms", show="servers, timers"),
        Say("It crashes, and its heartbeats stop.", at="crash"),
        Say("{actor} times out, and wins term {term}.", at="become_leader", show="votes"),
    ]
    return _draw_last_step(_simulate_takeover().walkthrough(sentences))


def takeover_terms() -> str:
    """Chart the terms of that run."""
    return charts.svg(_simulate_takeover().plot("terms", language="en"))


def slide() -> str:
    """Draw the split vote as a slide shows it."""
    return _play_split_vote().still(6, language="en")


def takeover() -> str:
    """Draw the election that follows the crash of the first leader."""
    return _draw_last_step(_simulate_takeover().play(), "become_leader")


def partition() -> str:
    """Chart the terms of a server that is partitioned away and returns, without PreVote."""
    run = raft.simulate("at 600ms partition n1 | n2 n3 n4 n5 until 2s", seed=7, duration="3s")
    return charts.svg(term_timeline(run, language="en"))


def situation() -> str:
    """Draw Figure 8 (c) of the Raft paper with its answers, as on an answer key."""
    exam = raft.Situation("S1: 1 2 4, leader, term 4; S2: 1 2; S3: 1 2; S4: 1; S5: 1 3, crashed")
    return raft.views.situation_figure(exam, answers=True).svg()


def simulate_rollout() -> Trace:
    """Return the rolling update of the guide to workloads."""
    commands = [
        "at 0s create deployment web --image=web:1 --replicas=4",
        "at 10s set image deployment/web web=web:2",
    ]
    return kube.simulate(commands, duration="15s")


def rollout(language: str = "en") -> str:
    """Draw a cluster during a rolling update."""
    return simulate_rollout().play().still("11.6s", language=language)


def pod() -> str:
    """Draw a Pod just after its liveness probe has had a container restarted."""
    run = kube.kubelet.simulate(HUNG_POD, HUNG_BEHAVIOR, duration="32s")
    return run.play().still("27s", language="en")


def _reconcile(shop: Any, api: Any) -> None:
    for _ in range(shop["spec"]["size"] - len(api.list("Pod", owner=shop))):
        metadata = {"generateName": shop["metadata"]["name"] + "-"}
        spec = {"containers": [{"name": "shop", "image": "shop:1"}]}
        api.create({"kind": "Pod", "metadata": metadata, "spec": spec}, owner=shop)


def controller() -> str:
    """Draw the calls of a controller that replaces two deleted Pods."""
    shop = "{apiVersion: example.com/v1, kind: Shop, metadata: {name: web}, spec: {size: 2}}"
    run = kube.simulate(
        {"web.yaml": shop},
        commands=["at 1s apply -f web.yaml", "at 8s delete pods --all"],
        controllers=[kube.Controller(_reconcile, definition=DEFINITION, watches=["Pod"])],
        duration_s=15,
    )
    return _draw_last_step(kube.views.play(run))


def practice() -> str:
    """Draw the cluster at the beginning of the practice task `undo`."""
    return kube.practice("undo", seed=7).still(language="en")


def _draw_last_step(player: Player, kind: str = "") -> str:
    """Return the last step of this kind, or of any kind, as SVG."""
    step = max(index for index, frame in enumerate(player.film.frames) if kind in ("", frame.kind))
    return player.still(step, language="en")


FIGURES: dict[str, Draw] = {
    "manual-election.svg": add_svg_title("Raft: a split vote, then a new leader", moving_election),
    "manual-walkthrough.svg": add_svg_title(
        "Raft: an election, sentence by sentence", partial(moving_walkthrough, "en")
    ),
    "manual-walkthrough-zh.svg": add_svg_title(
        "Raft：逐句讲解一次选举", partial(moving_walkthrough, "zh")
    ),
    "manual-explained.svg": add_svg_title("A walkthrough: n1 wins term 2", explained_takeover),
    "manual-terms.svg": add_svg_title("Raft: the term of each server over time", takeover_terms),
    "manual-slide.svg": add_svg_title("A split vote on a slide", slide),
    "manual-takeover.svg": add_svg_title("Raft: n5 crashes, and n1 wins term 2", takeover),
    "manual-partition.svg": add_svg_title("Raft: a server returns with a higher term", partition),
    "manual-situation.svg": add_svg_title("Raft: five logs, and who can be elected", situation),
    "manual-rollout.svg": add_svg_title("Kubernetes: a rolling update", rollout),
    "manual-rollout-zh.svg": add_svg_title("Kubernetes：滚动更新", partial(rollout, "zh")),
    "manual-pod.svg": add_svg_title("Kubernetes: the kubelet restarts a container", pod),
    "manual-controller.svg": add_svg_title(
        "Kubernetes: a controller replaces deleted Pods", controller
    ),
    "manual-practice.svg": add_svg_title("Kubernetes: a practice task", practice),
}
