"""A cluster for the real kubectl, with a film that shows the effect of each command in your
terminal.

    cluster = kube.serve()          # prints the commands for your terminal
    kube.follow(cluster)            # shows the film; `cluster.trace()` is the session as a run

While the cluster runs, the film shows only the last 90 simulated seconds. You can play the whole
session afterwards.
"""

import base64
import json
import sys
import tempfile
import threading
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import quote

from k8sedu.host.files import write_whole
from k8sedu.host.operating_system import make_private_folder
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.rest.messages import Answer, Request, refusal
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.views.cluster.film import film
from k8sedu.stage.animation.document import Document
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.browser.source import follow_script
from k8sedu.stage.widgets.player import PAGE, Player
from k8sedu.text.shell_words import variable_lines

SHOWN_S = 90
"""The length of the live film, in simulated seconds."""
REFRESH_INTERVAL_S = 0.7
"""The minimum time between two updates of the film, in seconds."""
USER_ACTION_KINDS = ("command", "fault")
"""The kinds of steps that are user actions."""
CONFIG = """\
apiVersion: v1
kind: Config
clusters:
- name: k8sedu
  cluster:
    server: "{address}"
    tls-server-name: localhost
    certificate-authority-data: {certificate}
users:
- name: k8sedu
  user: {{token: "{token}"}}
contexts:
- name: k8sedu
  context: {{cluster: k8sedu, user: k8sedu}}
current-context: k8sedu
"""
HTML = "text/html; charset=utf-8"


def serve(
    nodes: int = 3,
    *,
    speed: float = 1.0,
    seed: int = 0,
    port: int = 0,
    controllers: Controller | Iterable[Controller] = (),
) -> ServedCluster:
    """Serve a new cluster for the real kubectl in the background. Call `.stop()` to stop it.

    Args:
        nodes: the number of nodes.
        speed: the number of simulated seconds per real second.
        seed: the seed of all generated names and delays.
        port: the TCP port; 0 for any free one.
        controllers: controllers that you have written, as values of `kube.Controller`.
    """
    served = ServedCluster(
        Settings(nodes=nodes, system_objects=True),
        seed=seed,
        speed=speed,
        port=port,
        metrics=True,
        controllers=controllers,
    )
    config_path = write_config(served, Path(tempfile.mkdtemp(prefix="k8sedu-")) / "kubeconfig")
    lines = "\n                ".join([*environment_lines(config_path), "kubectl get nodes"])
    print(f"In a terminal:  {lines}")  # noqa: T201 (a notebook shows it)
    return served


def environment_lines(place: Path, system: str = sys.platform) -> list[str]:
    """Return the commands that select a kubeconfig, for each common shell of an operating system.
    The path is absolute, because the other terminal may be in another folder.
    """
    return variable_lines("KUBECONFIG", str(place.absolute()), system)


def write_config(served: ServedCluster, place: Path) -> Path:
    """Write the kubeconfig of a served cluster to a file that only its owner can read. A file that
    belongs to another user is never overwritten.
    """
    make_private_folder(place.parent)
    write_whole(place, config_of(served), private=True)
    return place


def config_of(served: ServedCluster) -> str:
    """Return the kubeconfig of a served cluster."""
    return CONFIG.format(
        address=served.secure_url,
        certificate=base64.b64encode(served.certificate.encode()).decode(),
        token=served.token or "none",
    )


def draw_recent_film(served: ServedCluster, *, seen: int = 0) -> Document:
    """Return the film of the last 90 simulated seconds.

    For a new viewer, the film opens at the end. If there is a new user action, it opens at the last
    one. Otherwise it continues from the viewer's position.

    Args:
        served: the cluster.
        seen: the number of steps in the viewer's film.
    """
    with served.changed:  # otherwise the clock may add steps, which would count as dropped
        trace = served.recent()
        dropped_steps = served.steps - len(trace)
    first_unseen = max(0, seen - dropped_steps)
    last_s = trace.duration_us / 1e6
    start_s = last_s
    if first_unseen:
        action_times_s = [
            step.time_us / 1e6 for step in trace[first_unseen:] if step.kind in USER_ACTION_KINDS
        ]
        start_s = action_times_s[-1] if action_times_s else 0
    document = film(trace, since_s=max(0.0, last_s - SHOWN_S), start_s=start_s)
    return replace(document, plays=bool(first_unseen))


class Followed(Player):
    """The live film of a served cluster."""

    is_private = True

    def __init__(self, served: ServedCluster) -> None:
        """Show the current state of the cluster, and watch for changes."""
        self.served = served
        self._shown_step_count = served.steps
        super().__init__(draw_recent_film(served))
        self._has_changed = threading.Event()
        served.told = self._has_changed.set
        threading.Thread(
            target=self._refresh_until_stopped, name="k8sedu-kube-film", daemon=True
        ).start()

    def _refresh_until_stopped(self) -> None:
        """Update the film after changes, at most once per `REFRESH_INTERVAL_S`."""
        while not self.served.is_over.wait(REFRESH_INTERVAL_S):
            if self._has_changed.is_set():
                self._has_changed.clear()
                previous_count = self._shown_step_count
                self._shown_step_count = self.served.steps
                self.show(draw_recent_film(self.served, seen=previous_count))


def follow(served: ServedCluster) -> Followed:
    """Show a served cluster as a live film."""
    return Followed(served)


def add_film_page(served: ServedCluster) -> str:
    """Serve the film at the cluster's own address, so that you can watch it in a browser next to
    the terminal. Return its URL.
    """
    served.pages["/film"] = _serve_film_page
    served.pages["/film.json"] = lambda request: _serve_film_json(served, request)
    return f"{served.url}/film?token={served.token}"


def _serve_film_page(request: Request) -> Answer:
    """Return the page of the film. It contains the viewer's own token, never another one."""
    token = quote(request.query.get("token", ""), safe="")
    placeholder = f'<div class="k8sedu-follow" data-source="/film.json?token={token}"></div>'
    body = f'{placeholder}<script type="module">\n{follow_script()}</script>'
    page = f"{PAGE.format(title='k8sedu')}{body}\n</body>\n</html>\n"
    return Answer(200, page.encode(), HTML)


def _serve_film_json(served: ServedCluster, request: Request) -> Answer:
    """Return the film if it has steps that the page does not show yet; otherwise return an empty
    response.
    """
    try:
        with served.changed:  # the film shows commands and their output, which can contain Secrets
            served.live.people.api.check(request._replace(path="/api/v1/secrets", query={}))
    except ApiError as error:
        return refusal(error)
    version = str(served.steps)
    client_version = request.query.get("version", "")
    if client_version == version:
        return Answer(204)
    film_data: Any = encode(
        draw_recent_film(served, seen=int(client_version) if client_version.isdecimal() else 0)
    )
    return Answer(
        200,
        json.dumps(film_data, ensure_ascii=False, separators=(",", ":")).encode(),
        headers=(("ETag", version),),
    )
