"""The lab of a member: send writes, cut the power at any step, and see what its disk has kept."""

from collections.abc import Sequence
from operator import itemgetter

from k8sedu.etcd.commands import words_of
from k8sedu.etcd.lab.cluster import ClusterLab, has_writer
from k8sedu.etcd.lab.menus import RESTART_MEMBERS, WRITE
from k8sedu.etcd.sim import simulate
from k8sedu.etcd.views.member.film import member_film, name_film
from k8sedu.etcd.views.member.live import LiveFilm
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.stage.animation.document import Button, Control, Document
from k8sedu.stage.widgets.explore import Event, opens
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

POWER_FAILURE = Button("power_failure", Words("Cut the power", "断电"), is_harmful=True)
SNAPSHOT = Button("snapshot", Words("Take a snapshot", "生成快照"))
ALL_DOWN = Words(
    "All members are down already; restart them first.", "所有成员都已停止，请先重启它们。"
)
EXAMPLE = "at 0 timeout n1; at 0.2s c1: put sold 40; at 0.5s c1: put sold 41"
OUTAGE_US = 600_000
"""How long a lab plays after a power failure, so that no message is in flight at the restart."""
CATCHING_UP = ("commit", "snapshot_installed")
CATCH_UP_US = 200_000
"""How long a restarted member takes to apply its entries, once it hears from a leader."""


@takes("member")
class MemberLaboratory(ClusterLab):
    """The memory and the disk of one member of a cluster. `trace` is the current run.

    >>> lab = member_lab()
    >>> lab.type("c1: put sold 42")
    >>> lab.type("crash n1 n2 n3")
    >>> lab.film.frames[lab.step].scene.caption.en
    'Entry 4 is committed and in the WAL, but not in the database.'
    """

    view = "member"
    min_slowdown = 2

    def __init__(self, trace: Trace, member: str = "n1") -> None:
        """Open the lab at the end of a run."""
        self.member = member
        self.default_title = name_film(member)
        super().__init__(trace)

    def draw_view(self, trace: Trace) -> LiveFilm:
        """Return the picture of the member."""
        return LiveFilm.of(trace, self.member, is_busy=has_writer(trace))

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return a period of the run, with its version for slides."""
        return member_film(self.trace, self.member, start_ms=start_us / 1000, end_ms=end_us / 1000)

    def write_experiment(self) -> tuple[str, str]:
        """Return the scenario, and a program that shows the same member."""
        source, program = super().write_experiment()
        head, view, tail = program.rpartition(f'"{self.view}"')
        return source, f'{head}{view}, member="{self.member}"{tail}'

    def list_controls(self) -> Sequence[Control]:
        """Return the controls that add lines."""
        return WRITE, POWER_FAILURE, RESTART_MEMBERS, SNAPSHOT

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the lines that a menu item or a control stands for."""
        now_us = event.time_us
        if event.control == WRITE.id:
            return self._send_write(now_us)
        if event.control == SNAPSHOT.id:
            return self.read_lines(f"snapshot {self.member}", now_us)
        if event.control != POWER_FAILURE.id:
            return super().make_faults(event)
        nodes = self._read_frame(now_us)["nodes"]
        names = [name for name, node in nodes.items() if node["status"] != "stopped"]
        if not names:
            raise self.refusal(ALL_DOWN.in_())
        return self.read_lines(f"crash {' '.join(names)}", now_us)

    def find_consequence_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Stop at a response, so that the reader can act before the database is saved. After a
        restart, play until the member has caught up.
        """
        kinds = {fault.kind for fault in faults}
        nodes = self._read_frame(now_us)["nodes"].values()
        future = self.trace.between(now_us, self.trace.duration_us)
        if kinds & {"restart", "restart_all"}:
            names = {step.actor for step in future if step.time_us == now_us}
            news = (step for step in future if step.kind in CATCHING_UP and step.actor in names)
            return next((step.time_us + CATCH_UP_US for step in news), now_us)
        if all(node["status"] == "stopped" for node in nodes):
            return now_us + OUTAGE_US
        if not kinds <= {"request", "snapshot"}:
            return super().find_consequence_us(faults, now_us)
        lines = [line for line in self.trace.script if line.time_us == now_us]
        return max([now_us, *(self.trace[index].time_us for line in lines for index in line.steps)])

    def _send_write(self, now_us: int) -> list[Fault]:
        """Return the lines of a write. After a timeout, its client is sent back to the member."""
        write = self._make_command(self._choose_write(now_us), now_us)
        frame = self._read_frame(now_us)
        client = frame["clients"].get(write.arguments["node"])
        may_have_left = client and (client["leader"] != self.member or client["request"])
        if may_have_left and frame["nodes"][self.member]["status"] == "up":
            return [self._make_command(f"use {self.member}", now_us), write]
        return [write]

    def _choose_write(self, now_us: int) -> str:
        """Return a put that counts up the key which has changed last."""
        nodes = self._read_frame(now_us)["nodes"].values()
        kvs = [row for node in nodes for row in node["kvs"]]
        key, value, *_ = max(kvs, key=itemgetter(3), default=("sold", "0"))
        numbers = [value]
        # A write that is still pending, or was lost, keeps its own number.
        for line in self.trace.script:
            head, _, last = str(line.arguments.get("data", "")).rpartition(" ")
            if head == words_of("put", key) and line.time_us <= now_us:
                numbers.append(last)
        highest = max((int(text) for text in numbers if text.isdecimal()), default=0)
        return words_of("put", key, highest + 1)


@opens("etcd.member_lab")
def member_lab(
    script: str = EXAMPLE,
    *,
    member: str = "n1",
    size: int = 3,
    seed: int = 0,
    duration: str | None = None,
    disk_ms: float = 10,
    snapshot_count: int = 0,
) -> MemberLaboratory:
    """Open the lab of one member's memory and disk. By default, a client has written twice.

    Args:
        script: what has happened so far, as in `etcd.simulate`.
        member: the member whose inside is shown.
        size: the number of members.
        seed: selects one of the possible runs.
        duration: the time at which the lab opens, such as "5s".
        disk_ms: the duration of a write to the WAL, including its fsync.
        snapshot_count: the number of entries between snapshots; 0 for none.
    """
    if duration is None and script == EXAMPLE:
        duration = "1s"
    run = simulate(
        script,
        size=size,
        seed=seed,
        duration=duration,
        disk_ms=disk_ms,
        snapshot_count=snapshot_count,
    )
    return MemberLaboratory(run, member)
