"""The lab of a Service on the picture of its customers; this is `run.lab("shop")`.

Every control is a line of the script, so that the trials of a puzzle can repeat it.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Self, cast

from k8sedu.kube.customers.demand import read_demand
from k8sedu.kube.customers.lab import (
    CUSTOMER_MENU,
    RATE,
    ControlError,
    RateControl,
    list_customer_lines,
    read_position,
    write_rate_line,
)
from k8sedu.kube.proxy.faults import FAULTS
from k8sedu.kube.proxy.lab import controls as routing_controls
from k8sedu.kube.proxy.lab.run_lab import RunLaboratory
from k8sedu.kube.proxy.lab.shop_pace import choose_pace, read_window_us
from k8sedu.kube.proxy.run_objects import objects_of
from k8sedu.kube.proxy.setting_lines import read_settings
from k8sedu.kube.proxy.views.service.words import STATES
from k8sedu.kube.proxy.views.shop.live import LiveShop
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.stage.animation.document import Choice, Control, Document, Slider
from k8sedu.stage.scenes.parts import Names
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.script_lab import ScriptLab
from k8sedu.stage.widgets.script_listing import WHY, build_menu
from k8sedu.trace import Trace
from k8sedu.trace.scalars import Duration
from k8sedu.trace.view_options import takes

CONTROL_IDS = ("scale", RATE, "affinity", "connections", "mode", "rollout", "grace", "sync_period")
"""The controls in their default order."""
MODE_OPTIONS = ("iptables", "nftables", "ipvs rr", "ipvs lc", "ipvs sh", "userspace")
MAX_SLIDER_CONNECTIONS = 20


@takes("controls", "window", "language")
class ShopLaboratory(RunLaboratory):
    """A running Service with its customers. `trace` is the current run."""

    view = "shop"
    menus = {
        **{state: build_menu(FAULTS, state) for state in STATES},
        "customers": CUSTOMER_MENU,
        **dict.fromkeys(("rules", "node"), (WHY,)),
    }
    changed_parts = dict.fromkeys(FAULTS.kinds, "pods")

    def __init__(
        self,
        trace: Trace,
        *,
        controls: Sequence[str | RateControl] = CONTROL_IDS,
        window: Duration | None = None,
        language: str | None = None,
    ) -> None:
        """Open the lab at the end of a run."""
        offers = controls if isinstance(controls, list | tuple) else [controls]
        rates = [offer for offer in offers if isinstance(offer, RateControl)]
        self._rate = rates[0] if rates else RateControl()
        self._control_ids = [RATE if offer in rates else offer for offer in offers]
        for name in self._control_ids:
            if name not in CONTROL_IDS:
                raise ControlError(
                    f"got the control {name!r:.60}, expected a kube.RateControl or one of"
                    f" {', '.join(CONTROL_IDS)}; only a run of kube.simulate has fields"
                )
        self._window_us = read_window_us(window)
        self._unfolded: frozenset[str] = frozenset()
        pace = choose_pace(self._window_us)
        self.future_us = pace.future_us
        self.extension_us = pace.extension_us
        self.min_slowdown = pace.min_slowdown
        super().__init__(trace, language=language, is_story=False)
        self.show(replace(self.film, start=len(self.film.frames) - 1))
        self._beginning = self._capture_beginning()

    def draw_run(self, trace: Trace, title: Words | None) -> LiveShop:  # type: ignore[override]  # another picture
        """Return the film of a whole run."""
        return LiveShop.of(trace, title, window_us=self._window_us, unfolded=self._unfolded)

    def begin_trial(self, begin_us: int) -> None:
        """Count the customers from the beginning of a trial."""
        run = self.history.done
        live = cast("LiveShop", run.live).begin_trial(run.trace, begin_us)
        self.history.amend(run._replace(live=live))
        self.show(replace(self.build_film(), start=0))

    def show_parts(self, parts: Names | None = None, *, hide: Names | None = None) -> Self:
        """Show only some parts from now on. The EndpointSlice appears only if it is named."""
        self._unfolded = self.film.parts.find_named(parts or ())
        run = self.history.done
        self.history.amend(run._replace(live=self.draw_run(run.trace, run.title)))
        drawn = self.history.done.live.document
        self.film = replace(self.film, frames=drawn.frames, phone=drawn.phone)
        return super().show_parts(parts, hide=hide)

    def list_controls(self) -> Sequence[Control]:
        """Return the chosen controls, with the values at the end of the script."""
        trace = self.trace
        offers = (*routing_controls.list_controls(trace), *_list_spreading_controls(trace))
        by_id = {control.id: control for control in (*offers, self._rate.build(trace)) if control}
        return tuple(by_id[name] for name in map(str, self._control_ids) if name in by_id)

    def list_examples(self) -> tuple[str, ...]:
        """Return the lines that the prompt suggests. The shop does not draw the client Pods."""
        lines = (line for line in super().list_examples() if not line.startswith("rate "))
        return (*lines, "affinity None", "affinity ClientIP", "connections 6", "mode ipvs lc")

    def list_settings(self) -> Sequence[Control]:
        """Return no controls that start the run over."""
        return ()

    def name_thing(self, shape: str) -> str:
        """Return what a script and `explain` call a shape."""
        if shape == "customers":
            return objects_of(self.trace.parameters).service.name
        return self.node if shape == "rules" else shape.rpartition("/")[2]

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the line that a menu item or a control stands for."""
        if event.shape == "customers":
            line = write_rate_line(self.trace, event.action or "", event.time_us)
        elif event.control == RATE:
            line = self._rate.write_line(self.trace, event.value, event.time_us)
        elif event.control == "connections":
            line = f"connections {read_position(event.value)}"
        elif event.control in ("affinity", "mode"):
            line = f"{event.control} {event.value}"
        else:
            return super().make_faults(event)
        return self.read_lines(line, event.time_us)

    def handle_event(self, event: Event) -> Document | None:
        """Carry out an event. Here, the mode and the affinity are lines, and not settings."""
        return ScriptLab.handle_event(self, event)


def _list_spreading_controls(trace: Trace) -> list[Control]:
    """Return the controls that decide how the customers are spread over the Pods."""
    settings = read_settings(trace, trace.duration_us)
    mode = f"ipvs {settings.scheduler}" if settings.mode == "ipvs" else settings.mode
    affinity = "ClientIP" if settings.affinity_seconds else "None"
    count = _count_connections(trace)
    return [
        Choice("affinity", "sessionAffinity", _as_options("None", "ClientIP"), affinity),
        Slider(
            "connections",
            Words("open connections", "长连接数"),
            low=0,
            high=max(MAX_SLIDER_CONNECTIONS, count),
            step=1,
            value=count,
        ),
        Choice("mode", Words("mode", "模式"), _as_options(*MODE_OPTIONS, mode), mode),
    ]


def _as_options(*names: str) -> tuple[tuple[str, str], ...]:
    return tuple((name, name) for name in dict.fromkeys(names))


def _count_connections(trace: Trace) -> int:
    """Return the number of connections that the customers share at the end of the script."""
    for line in reversed(trace.script):
        if line.kind == "connections":
            return int(line.arguments.count)
    lines = list_customer_lines(trace.script)
    return read_demand(lines[-1].arguments.demand).connections if lines else 0
