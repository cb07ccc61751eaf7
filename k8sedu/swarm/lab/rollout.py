"""The laboratory of rolling updates: configure the rollout of a new version, choose whether this
version fails, and watch the update.

Left out: services of other sizes; `simulate_services` supports any size.
"""

from dataclasses import replace

from k8sedu.language import Words
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.stage.animation.document import Choice, Control, Document, Slider, Toggle
from k8sedu.stage.widgets.explore import Event, Explorer, opens
from k8sedu.swarm.mode.service import ACTIONS, ORDERS, Service, Spec
from k8sedu.swarm.sim import simulate_services
from k8sedu.swarm.sim import update as order_update
from k8sedu.swarm.views.update import update_film
from k8sedu.trace import Trace

UPDATE_MS = 5_000
LABELS = {
    "parallelism": Words("parallelism (0 = all)", "并行数（0 为全部）"),
    "delay_ms": Words("delay (ms)", "延迟（毫秒）"),
    "max_failure_ratio": Words("failures allowed (%)", "允许失败（%）"),
    "failure_action": Words("on failure", "失败时"),
    "order": Words("order", "顺序"),
    "bad": Words("the new image is bad", "新镜像有问题"),
}


class RolloutLaboratory(Explorer):
    """A service with six tasks that is updated once. The update starts with Docker's default
    settings.
    """

    def __init__(self, *, seed: int = 0, language: str | None = None) -> None:
        self.seed = seed
        self.language = language
        self.parallelism = 1
        self.delay_ms = 0
        self.percent = 0
        self.failure_action = "pause"
        self.order = "stop-first"
        self.bad = False
        self._trace = self._simulate_update()
        super().__init__(replace(self.picture(), plays=False), self._handle_event)

    def set(self, name: str, value: float | str) -> None:
        """Set a control: "parallelism", "delay_ms", "max_failure_ratio" (as a percentage),
        "failure_action", "order", "bad".
        """
        self.act(Event(time_us=0, step=0, control=name, value=value))

    @property
    def trace(self) -> Trace:
        """The run with the current settings."""
        return self._trace

    def _simulate_update(self) -> Trace:
        """Simulate the update with the current settings."""
        web = Service("web", Spec("web:1", cpu_millicores=500), replicas=6)
        order = order_update(
            "web",
            at_ms=UPDATE_MS,
            image="web:2",
            fails_after_ms=800 if self.bad else None,
            parallelism=self.parallelism,
            delay_ms=self.delay_ms,
            failure_action=self.failure_action,
            order=self.order,
            max_failure_ratio=self.percent / 100,
        )
        end_ms = UPDATE_MS + 20_000 + 6 * self.delay_ms
        return simulate_services([web], orders=[order], seed=self.seed, duration_ms=end_ms)

    def picture(self) -> Document:
        """Return the update as a film that starts to play at once, with the controls."""
        document = update_film(self.trace, language=self.language)
        return replace(document, controls=self._build_controls(), plays=True)

    def _build_controls(self) -> tuple[Control, ...]:
        def make_choice(name: str, values: tuple[str, ...], value: str) -> Choice:
            options = tuple((option, option) for option in values)
            return Choice(name, LABELS[name], options=options, value=value)

        def make_slider(name: str, value: int, *, high: int, step: int) -> Slider:
            return Slider(name, LABELS[name], low=0, high=high, step=step, value=value)

        choices = (
            make_choice("order", ORDERS, self.order),
            make_choice("failure_action", ACTIONS, self.failure_action),
        )
        sliders = (
            make_slider("parallelism", self.parallelism, high=6, step=1),
            make_slider("delay_ms", self.delay_ms, high=3_000, step=500),
            make_slider("max_failure_ratio", self.percent, high=100, step=10),
        )
        return Toggle("bad", LABELS["bad"], self.bad), *choices, *sliders

    def _handle_event(self, event: Event) -> Document | None:
        name = event.control
        value = event.value
        if name == "bad":
            self.bad = bool(value)
        elif name == "order" and value in ORDERS:
            self.order = str(value)
        elif name == "failure_action" and value in ACTIONS:
            self.failure_action = str(value)
        elif name == "max_failure_ratio" and isinstance(value, int | float):
            self.percent = round(value)
        elif name in {"parallelism", "delay_ms"} and isinstance(value, int | float):
            setattr(self, name, round(value))
        else:
            return None
        self._trace = self._simulate_update()
        return replace(self.picture(), start=0)


@suggests_keywords
@opens("swarm.update_lab")
def update_lab(*, seed: int = 0, language: str | None = None) -> RolloutLaboratory:
    """Open the laboratory of rolling updates with Docker's defaults."""
    return RolloutLaboratory(seed=seed, language=language)
