"""Draws the picture that a cluster's lab shows, and keeps what the next film can reuse."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from k8sedu.kube.apiserver.object_history import SubjectError
from k8sedu.kube.customers.lab import list_customer_lines
from k8sedu.kube.lab.menu_commands import MENUS, SHOP, Menus, Picture
from k8sedu.kube.lab.plan import SECOND_US, Plan, Runs
from k8sedu.kube.lab.shop_picture import ShopDrawer
from k8sedu.kube.proxy.lab.shop_pace import choose_pace
from k8sedu.kube.views.cluster.film import film_period
from k8sedu.kube.views.cluster.picture.arrangement import Wishes
from k8sedu.kube.views.cluster.picture.live import LiveFilm, draw_live_film
from k8sedu.kube.views.scaling_run import ScalingError
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Document
from k8sedu.stage.widgets.running_lab import Pace

TITLE = Words("Your cluster", "你的集群")
WHOLE_CLUSTER = Picture()
"""Every other picture is a close-up."""
CLOSE_UP_S = 5
"""How many seconds a close-up plays after an action."""
LEAD_US = 5 * SECOND_US
"""A close-up opens with the effect of the prepared lines, but without the lines."""
PACE = Pace(future_us=10 * SECOND_US, extension_us=20 * SECOND_US, min_slowdown=0.25)
"""A cluster waits for minutes, so its idle time passes faster."""


class Drawing(NamedTuple):
    """A film, the times of its frames, and the view that it shows."""

    film: Document
    times_us: Sequence[int]
    view: str


class Drawer:
    """Draws the plans of one lab, from `since_us` on. The shop's strip shows `window_us`."""

    def __init__(self, runs: Runs, since_us: int, window_us: int) -> None:
        self._window_us = window_us
        self.shop = ShopDrawer(window_us)
        self._runs = runs
        self._since_us = since_us
        self._menus = Menus()
        self._cluster: LiveFilm | None = None
        self._close_up: tuple[tuple[Plan, Picture], Document] | None = None

    def choose_pace(self, view: str) -> Pace:
        """Return how time passes in a view. None does in the picture of a single decision."""
        if view == SHOP:
            return choose_pace(self._window_us)
        return PACE._replace(min_slowdown=0) if view == "scheduling" else PACE

    def draw(self, plan: Plan, picture: Picture, wishes: Wishes) -> Drawing:
        """Return the chosen picture, or the cluster while that picture has nothing to show."""
        notice: str | Words = ""
        if picture != WHOLE_CLUSTER:
            try:
                film = self._draw_close_up(plan, picture)
                return Drawing(film, list(map(film.time_of, range(len(film.frames)))), picture.view)
            except (SubjectError, ScalingError) as error:
                notice = say("Showing the cluster: {x}", "暂时显示整个集群：{x}", x=str(error))
        self._cluster = draw_live_film(
            self._runs.run(plan),
            wishes,
            self._menus.add_to,
            since_us=self._since_us,
            before=self._cluster,
        )
        film = replace(self._cluster.document, title=TITLE, menus=MENUS, notice=notice)
        return Drawing(film, self._cluster.times_us, WHOLE_CLUSTER.view)

    def draw_slides(self, plan: Plan, picture: Picture, wishes: Wishes, start_us: int) -> Document:
        """Return the run from a time to its end, with its version for slides."""
        from k8sedu.kube.lab.close_ups import draw_close_up

        start_us = max(start_us, self._since_us - LEAD_US)
        run = self._runs.run(plan)
        if picture.view == SHOP and list_customer_lines(run.script):
            return run.play(SHOP, start=max(start_us, 0) / 1_000).film
        if picture not in (WHOLE_CLUSTER, Picture(SHOP)):
            with suppress(SubjectError, ScalingError):  # as on screen, the cluster is shown instead
                return draw_close_up(self._runs, plan, *picture, start_us, is_whole=True)
        filming = film_period(run, start_s=0, start_ms=start_us / 1e3, end_ms=None)
        return filming.make_film(wishes, title=TITLE)

    def _draw_close_up(self, plan: Plan, picture: Picture) -> Document:
        if picture.view == SHOP:
            return self.shop.draw(plan, self._runs.run(plan))
        # The shop needs none of the close-ups' modules, which a live page would have to compile.
        from k8sedu.kube.lab.close_ups import draw_close_up

        if self._close_up is None or self._close_up[0] != (plan, picture):
            film = draw_close_up(self._runs, plan, *picture, self._since_us - LEAD_US)
            self._close_up = (plan, picture), replace(film, lecture=None, lasts_s=CLOSE_UP_S)
        return self._close_up[1]
