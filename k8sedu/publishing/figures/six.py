"""The six pictures, each at the step that shows its result."""

from collections.abc import Callable

from k8sedu import borg, etcd, raft
from k8sedu.etcd.lab.store import SCENES
from k8sedu.kube import proxy
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.sim.network import Network
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.widgets.player import Player


def election() -> str:
    """Draw a split vote, at the moment when the next term has its leader."""
    faults = ["at 0 timeout n1", "at 350 crash n1"]
    network = Network(delay_ms=(12, 24))
    run = raft.simulate(seed=336, duration_ms=820, network=network, faults=faults)
    return _draw_last_step(run.play(start=290), lambda frame: frame.kind == "become_leader")


def term_and_revision() -> str:
    """Draw a leader's crash, a write that waits, and a member that catches up."""
    lab = etcd.term_lab()
    lab.stop()
    lab.wait(1.4)
    lab.start()
    return _draw_last_step(etcd.views.play(lab.trace, "terms", start_ms=300, end_ms=7_800))


def two_trees() -> str:
    """Draw a read at an earlier revision, after a deletion and a compaction."""
    return _draw_last_step(etcd.views.play(etcd.run_commands(SCENES["read"][1])))


def lease() -> str:
    """Draw a lease that expires late, because a new leader has reset it."""
    return _draw_last_step(etcd.views.play(etcd.lease_lab(scene="reset").trace, "leases"))


def scheduling() -> str:
    """Draw a production task that preempts a batch task."""
    workload = borg.small_cell.workload(web_priority=200)
    run = borg.simulate(workload, seed=borg.small_cell.SEED, duration_ms=6_000)
    return _draw_last_step(
        run.play(), lambda frame: (frame.kind, frame.actor) == ("place", "web/0")
    )


def service() -> str:
    """Draw a Service with four Pods, one of which is not ready."""
    run = proxy.simulate(["at 1000 unready web-4"], pods=4, outside_per_s=3, duration_ms=3_000)
    return _draw_last_step(run.play())


def _draw_last_step(player: Player, is_wanted: Callable[[Frame], bool] = bool) -> str:
    """Return the last wanted step as SVG."""
    step = max(number for number, frame in enumerate(player.film.frames) if is_wanted(frame))
    return player.still(step, language="en")


FIGURES: dict[str, Draw] = {
    "six-election.svg": add_svg_title("Raft: a split vote, then a new leader", election),
    "six-term-revision.svg": add_svg_title("etcd: term, revision and log index", term_and_revision),
    "six-two-trees.svg": add_svg_title("etcd: one read walks two trees", two_trees),
    "six-lease.svg": add_svg_title("etcd: a new leader resets every lease", lease),
    "six-scheduling.svg": add_svg_title(
        "Borg: feasibility checking, scoring and preemption", scheduling
    ),
    "six-service.svg": add_svg_title("Kubernetes: one address leads to the ready Pods", service),
}
