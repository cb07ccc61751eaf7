"""The shop in a cluster's lab: its film for each plan, its menus, and the lines behind them.

The shop's shapes are "pod/NAME" without a namespace, "node/NAME", "customers" and "rules".
"""

from dataclasses import replace
from itertools import zip_longest

from k8sedu.kube.apiserver.object_history import SubjectError
from k8sedu.kube.customers.lab import CUSTOMER_MENU, list_customer_lines, write_rate_line
from k8sedu.kube.lab.menu_commands import MENUS, command_for_click
from k8sedu.kube.lab.plan import Plan
from k8sedu.kube.proxy.lab.shop_pace import WINDOW_US
from k8sedu.kube.proxy.views.shop.live import LAB_PAGE, LiveShop
from k8sedu.kube.sim.container_faults import crash_container, hang
from k8sedu.kube.sim.faults import start, stop
from k8sedu.language import Words
from k8sedu.stage.animation.document import Action, Document
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.script_listing import WHY, build_menu
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.verbs import VerbError

SCALING_WINDOW_US = 300_000_000
PAPER = LAB_PAGE._replace(height=372.0)
"""With the kubectl prompt below it, the lab fits a notebook in a window of 650 px."""
_DELETE = MENUS["pod"][0]
_HARMS = build_menu((crash_container, hang), "container")
SHOP_MENUS = {
    **dict.fromkeys(("ready", "not ready"), (_DELETE, *_HARMS)),
    "starting": (_DELETE, WHY),
    "terminating": _HARMS,
    "dead": (WHY,),
    "node": (
        *build_menu((stop,), "node", has_why=False),
        Action("drain", Words("drain it", "腾空（drain）")),
        WHY,
    ),
    "node down": build_menu((start,), "node-off"),
    "customers": CUSTOMER_MENU,
    "rules": (WHY,),
}


class ShopDrawer:
    """Draws the shop of one plan after another, each time only from where the two differ."""

    def __init__(self, window_us: int) -> None:
        self._window_us = window_us
        self._unfolded: frozenset[str] = frozenset()
        self._latest: tuple[Plan, LiveShop] | None = None

    def unfold(self, named: frozenset[str]) -> None:
        """From now on, also draw those of these parts that appear only if they are named."""
        self._unfolded = named
        self._latest = None

    def begin_trial(self, run: Trace, begin_us: int) -> None:
        """Draw the latest plan's run again, as a puzzle's trial that begins at this time."""
        if self._latest is not None:
            plan, shop = self._latest
            self._latest = plan, shop.begin_trial(run, begin_us)

    def draw(self, plan: Plan, run: Trace) -> Document:
        """Return the film of a plan's run, or raise a SubjectError if it has no customers."""
        latest = self._latest
        self._latest = None
        try:
            if latest is None:
                shop = LiveShop.of(
                    run, window_us=self._window_us, page=PAPER, unfolded=self._unfolded
                )
            elif latest[0] == plan:
                shop = latest[1]
            else:
                shop = latest[1].after(run, _find_fork_us(latest[0], plan))
        except VerbError as error:
            raise SubjectError(str(error)) from None
        self._latest = plan, shop
        return replace(shop.document, menus=SHOP_MENUS)


def choose_window_us(run: Trace) -> int:
    """Return the period that the strip shows. An autoscaler takes minutes, so it needs more."""
    owners = (run[-1].frame or Frozen()).get("more_owners", ())
    has_autoscaler = any(key.startswith("HorizontalPodAutoscaler/") for key in owners)
    return SCALING_WINDOW_US if has_autoscaler else WINDOW_US


def _find_fork_us(old: Plan, new: Plan) -> int:
    """Return a time before which the runs of two plans are the same."""
    times_us = [old.end_us, new.end_us]
    for pair in zip_longest(old.list_inputs(), new.list_inputs()):
        if pair[0] != pair[1]:
            times_us += [line.at_us for line in pair if line is not None]
    return min(times_us)


def is_shop_shape(shape: str) -> bool:
    """Return whether only the shop has a shape with this id."""
    return shape in ("customers", "rules") or (shape.startswith("pod/") and shape.count("/") == 1)


def name_shop_shape(shape: str, run: Trace) -> str:
    """Return the name under which `explain` knows a shape of the shop."""
    lines = list_customer_lines(run.script)
    service = lines[0].targets[0].removeprefix("Service/") if lines else "default/"
    if shape.startswith("pod/"):
        return f"pod/{service.partition('/')[0]}/{shape.removeprefix('pod/')}"
    return f"service/{service}"


def write_shop_line(event: Event, run: Trace) -> str:
    """Return the line for an item in the menu of a shape that only the shop has."""
    action = event.action or ""
    if event.shape == "customers":
        return write_rate_line(run, action, event.time_us)
    pod = name_shop_shape(event.shape or "", run)
    name = pod.removeprefix("pod/").removeprefix("default/")
    lines = {hang.name: f"hang {name}", crash_container.name: f"crash container of {name}"}
    return lines.get(action) or command_for_click(action, pod, Frozen())
