"""The placement laboratory: choose a strategy, run containers, stop hosts and the manager, and see
the result.

Every click is added to a list, and the run is simulated again with all clicks in this list. So when
you select a different strategy, you immediately see its result for the same clicks.

Left out: constraints; `k8sedu.swarm.filters.select` supports them.
"""

from dataclasses import replace

from k8sedu.language import Words
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.stage.animation.document import Button, Choice, Control, Document, Toggle
from k8sedu.stage.widgets.explore import Event, Explorer, opens
from k8sedu.stage.widgets.history import UNDO, History
from k8sedu.swarm.classic import STRATEGIES
from k8sedu.swarm.sim.by_hand import GAP_MS, HOSTS, SIZES, Click, simulate_clicks
from k8sedu.swarm.views.film import film
from k8sedu.trace import Trace


class Laboratory(Explorer):
    """Four hosts, a manager, and a list of clicks."""

    def __init__(self, *, seed: int = 0, language: str | None = None) -> None:
        self.seed = seed
        self.language = language
        self.strategy = "spread"
        self.reschedules = False
        self.history = History[tuple[Click, ...], Trace]((), self._simulate_clicks)
        for click in (Click("small"), Click("large")):
            self._add_click(click)
        super().__init__(self.picture(), self._handle_event)

    def do(self, what: str, target: str = "") -> None:
        """Press a button: `do("small")`, `do("host", "m2")`, `do("manager")`, `do("undo")`,
        `do("strategy", "binpack")`.
        """
        if what == "strategy":
            self.act(Event(time_us=0, step=0, control="strategy", value=target))
        else:
            self.act(
                Event(time_us=0, step=0, control=f"{what}/{target}" if target else what, value=True)
            )

    @property
    def clicks(self) -> list[Click]:
        """All clicks so far."""
        return list(self.history.done)

    @property
    def trace(self) -> Trace:
        """The run with these clicks, one per second."""
        return self.history.run

    def _simulate_clicks(self, clicks: tuple[Click, ...]) -> Trace:
        return simulate_clicks(
            clicks, strategy=self.strategy, reschedules=self.reschedules, seed=self.seed
        )

    def picture(self) -> Document:
        """Return the run as a film that opens at the last click, with the controls."""
        document = film(self.trace, language=self.language)
        return replace(document, controls=self._build_controls(), start=len(document.frames) - 2)

    def _build_controls(self) -> tuple[Control, ...]:
        down = self._list_stopped()
        strategies = tuple((name, name) for name in STRATEGIES)
        hosts: list[Button] = []
        for name, _ in HOSTS:
            if name in down:
                label = Words(f"start {name}", f"启动 {name}")
            else:
                label = Words(f"stop {name}", f"停止 {name}")
            hosts.append(Button(f"host/{name}", label))
        manager_label = (
            Words("start the manager", "启动管理者")
            if "manager" in down
            else Words("stop the manager", "停止管理者")
        )
        strategy = Choice(
            "strategy", Words("strategy", "策略"), options=strategies, value=self.strategy
        )
        reschedule_label = Words("reschedule on node failure", "节点失效时重新调度")
        reschedule = Toggle("reschedule", reschedule_label, self.reschedules)
        small = Button("small", Words("run a small container (1 core)", "运行小容器（1 核）"))
        large = Button("large", Words("run a large container (3 cores)", "运行大容器（3 核）"))
        return strategy, reschedule, small, large, *hosts, Button("manager", manager_label), UNDO

    def _list_stopped(self) -> list[str]:
        """Return the hosts that are stopped after the last click, and the manager if it is
        stopped.
        """
        last_actions: dict[str, str] = {
            click.target: click.what for click in self.clicks if click.target
        }
        return [target for target, action in last_actions.items() if action == "crash"]

    def _handle_event(self, event: Event) -> Document | None:
        name, _, target = (event.control or "").partition("/")
        old_click_count = len(self.clicks)
        if name == "strategy" and event.value in STRATEGIES:
            self.strategy = str(event.value)
            self.history.again()
        elif name == "reschedule":
            self.reschedules = bool(event.value)
            self.history.again()
        elif name in SIZES:
            self._add_click(Click(name))
        elif name in {"host", "manager"}:
            target = target or "manager"
            self._add_click(Click("restart" if target in self._list_stopped() else "crash", target))
        elif name != UNDO.id or not self.history.undo():
            return None
        document = self.picture()
        if len(self.clicks) <= old_click_count:
            return document
        click_us = len(self.clicks) * GAP_MS * 1000
        return replace(document, start=max(document.steps_before(click_us) - 1, 0), plays=True)

    def _add_click(self, click: Click) -> None:
        self.history.change((*self.history.done, click))


@suggests_keywords
@opens("swarm.lab")
def lab(*, seed: int = 0, language: str | None = None) -> Laboratory:
    """Open the laboratory of classic Swarm with strategies, containers and failures."""
    return Laboratory(seed=seed, language=language)
