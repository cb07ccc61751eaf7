"""Figures of Docker, drawn from the model's own runs: port mapping, and the path of a packet into
and out of a container.
"""

from functools import cache, partial

from k8sedu import docker
from k8sedu.docker.views.charts import address_timeline, growth_chart
from k8sedu.docker.views.film import film as docker_film
from k8sedu.language import Words
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.stage.plots import charts
from k8sedu.stage.rendering.svg import still
from k8sedu.trace import Trace


@cache
def peers() -> Trace:
    """Return the run of two blockchain peers on one host, each with two ports."""
    return docker.simulate()


@cache
def simulate_port_conflicts() -> Trace:
    """Return a run with port conflicts: forty users each want a container on its usual ports."""
    return docker.simulate(containers=40, insist=True, every_ms=100, seed=7)


@cache
def simulate_address_reuse() -> Trace:
    """Return a run in which containers stop, start, and crash with their host; each address is
    assigned to the first container that requests one.
    """
    plan = (
        "docker run -d --restart always --name web nginx",
        "docker run -d --restart always --name db redis",
        "docker stop web",
        "docker run -d --restart always --name new nginx",
        "docker start web",
    )
    return docker.simulate(
        plan, faults=["at 7000 crash host", "at 8000 restart host"], seed=4, duration_ms=10_000
    )


def _draw_packet(kind: str, place: str, origin: str, title: Words, language: str) -> str:
    """Draw the first moment in the example when a packet from this origin reaches this place."""
    arrivals = (
        step
        for step in peers()
        if step.kind == kind and (step.detail.place, step.detail.origin) == (place, origin)
    )
    step = next(
        step for step in arrivals if step.detail.container == "peer1" or not step.detail.container
    )
    frame = docker_film(peers()).frames[step.index]
    return still(frame.scene, frame.time_us, title=title, language=language)


def port_mapping(language: str) -> str:
    """Draw a packet from outside to port 8051 of the host, which the table forwards to port 7051 of
    the second peer.
    """
    title = Words(
        "Docker port mapping: two peers on one host", "Docker 端口映射：一台宿主机上的两个 peer"
    )
    return _draw_packet("hop", "PREROUTING", "outside", title, language)


def draw_bridge_request(language: str) -> str:
    """Draw a request between two containers, which passes over the bridge but through none of the
    host's rules.
    """
    return _draw_packet(
        "hop",
        "docker0",
        "peer0",
        Words("From container to container: only the bridge", "容器到容器：只经过网桥"),
        language,
    )


def draw_outbound_request(language: str) -> str:
    """Draw a request from a container to the outside, which leaves the host with the host's address
    as its source.
    """
    return _draw_packet(
        "hop",
        "POSTROUTING",
        "peer1",
        Words("From a container to the outside: masquerade", "容器到外部：地址伪装"),
        language,
    )


FIGURES: dict[str, Draw] = {
    "docker-port-mapping.svg": add_svg_title(
        "The host forwards port 8051 to port 7051 of the second peer", partial(port_mapping, "en")
    ),
    "docker-port-mapping-zh.svg": add_svg_title(
        "访问宿主机 8051 端口的数据包被引到第二个 peer 的 7051 端口", partial(port_mapping, "zh")
    ),
    "docker-between-containers.svg": add_svg_title(
        "Between containers: over the bridge, without any rule", partial(draw_bridge_request, "en")
    ),
    "docker-between-containers-zh.svg": add_svg_title(
        "容器经由网桥直接访问相邻的容器，不经过任何规则", partial(draw_bridge_request, "zh")
    ),
    "docker-way-out.svg": add_svg_title(
        "A packet leaves a container with its host's address", partial(draw_outbound_request, "en")
    ),
    "docker-way-out-zh.svg": add_svg_title(
        "数据包以宿主机的地址离开容器", partial(draw_outbound_request, "zh")
    ),
    "docker-growth.svg": add_svg_title(
        "Table rows, rules and conflicts by number of containers on one host",
        lambda: charts.svg(growth_chart(simulate_port_conflicts(), language="en")),
    ),
    "docker-addresses.svg": add_svg_title(
        "Which container had which address, and when",
        lambda: charts.svg(address_timeline(simulate_address_reuse(), language="en")),
    ),
}
"""File name → figure. Matplotlib charts are only in English, because their text becomes outlines,
whose font depends on the machine.
"""
