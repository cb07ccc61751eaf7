"""Figures of Swarm, drawn from the model's own runs, so they always show its current behavior."""

from functools import cache, partial

from k8sedu import swarm
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.stage.plots import charts
from k8sedu.stage.rendering.svg import still
from k8sedu.swarm import views
from k8sedu.swarm.views.charts import manager_timeline, slot_timeline, version_timeline
from k8sedu.swarm.views.film import film as swarm_film
from k8sedu.swarm.views.update import update_film
from k8sedu.trace import Trace

WEB = swarm.Service(
    "web", swarm.Spec("web:1", cpu_millicores=500, ports=(swarm.Port(8080, 80),)), replicas=6
)


@cache
def bad_update() -> Trace:
    """Return a run with a version that crashes: the update pauses, and an operator rolls it
    back.
    """
    orders = [
        swarm.update("web", image="web:2", fails_after_ms=700, at_ms=5_000),
        swarm.rollback("web", at_ms=20_000),
    ]
    return swarm.simulate_services([WEB], orders=orders, duration_ms=40_000)


@cache
def simulate_lost_quorum() -> Trace:
    """Return a run in which two of three managers and a node fail, and one manager comes back."""
    faults = [
        "at 10000 crash manager-1",
        "at 12000 crash manager-2",
        "at 20000 crash n2",
        "at 40000 restart manager-1",
    ]
    return swarm.simulate_services([WEB], faults=faults, duration_ms=100_000)


def draw_paused_update(language: str) -> str:
    """Draw the service with half of its tasks updated."""
    film = update_film(bad_update())
    updates = bad_update().where("update_status")
    pause = next(step for step in updates if step.detail.status == "paused")
    frame = next(frame for frame in film.frames if frame.reached == pause.index + 1)
    return still(frame.scene, title=film.title, language=language)


def mesh(language: str) -> str:
    """Draw a packet that arrived at one node, on its way to a task on another."""
    before_update = bad_update().at_ms(4_000).frame
    assert before_update is not None
    film = views.mesh_film(views.mesh_of(before_update), [("n4", 8080)])
    return still(film.frames[3].scene, title=film.title, language=language)


def strategies(strategy: str, language: str) -> str:
    """Draw the same containers under one strategy."""
    run = swarm.simulate(seed=5, strategy=strategy, duration_ms=12_000)
    film = swarm_film(run)
    last = [frame for frame in film.frames if frame.kind == "place"][24]
    return still(last.scene, title=film.title, language=language)


def leaderless(language: str) -> str:
    """Draw a cluster that has lost two of its managers: its tasks keep running."""
    film = swarm_film(simulate_lost_quorum())
    frame = next(frame for frame in film.frames if frame.kind == "machine_down")
    return still(frame.scene, title=film.title, language=language)


FIGURES: dict[str, Draw] = {
    "swarm-spread.svg": add_svg_title(
        "Containers placed by classic Swarm's spread strategy", partial(strategies, "spread", "en")
    ),
    "swarm-spread-zh.svg": add_svg_title(
        "经典 Swarm 的 spread 策略下的容器", partial(strategies, "spread", "zh")
    ),
    "swarm-binpack.svg": add_svg_title(
        "The same containers placed by binpack", partial(strategies, "binpack", "en")
    ),
    "swarm-binpack-zh.svg": add_svg_title(
        "binpack 策略下的同样的容器", partial(strategies, "binpack", "zh")
    ),
    "swarm-update.svg": add_svg_title(
        "A rolling update that paused at the first failure", partial(draw_paused_update, "en")
    ),
    "swarm-update-zh.svg": add_svg_title(
        "在第一次失败时暂停的滚动更新", partial(draw_paused_update, "zh")
    ),
    "swarm-mesh.svg": add_svg_title(
        "A request enters the routing mesh at one node and is forwarded to another",
        partial(mesh, "en"),
    ),
    "swarm-mesh-zh.svg": add_svg_title(
        "请求从一个节点进入路由网格，再转到另一个节点", partial(mesh, "zh")
    ),
    "swarm-managers.svg": add_svg_title(
        "Two of three managers have failed, and every task on a working node keeps running",
        partial(leaderless, "en"),
    ),
    "swarm-managers-zh.svg": add_svg_title(
        "三个管理节点中有两个失效，正常节点上的任务继续运行", partial(leaderless, "zh")
    ),
    "swarm-versions.svg": add_svg_title(
        "The running versions: update, pause, rollback",
        lambda: charts.svg(version_timeline(bad_update(), "web", language="en")),
    ),
    "swarm-slots.svg": add_svg_title(
        "The tasks of each slot",
        lambda: charts.svg(slot_timeline(bad_update(), "web", language="en")),
    ),
    "swarm-reigns.svg": add_svg_title(
        "Which manager leads, and when none does",
        lambda: charts.svg(manager_timeline(simulate_lost_quorum(), language="en")),
    ),
}
"""File name → figure. Matplotlib charts are only in English, because their text becomes outlines,
whose font depends on the machine.
"""
