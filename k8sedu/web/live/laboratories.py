"""The Python side of a page with laboratories, which opens them from their recipes and exchanges
JSON messages with the page.

A recipe is the JSON list `[name, args, kwargs, language, events]`, followed by a digest of the run
if there are events; see `k8sedu.stage.widgets.explore.opens`. The page's *address*, its URL, can
hold one. Only the `LABORATORIES` can be opened, and no part of a recipe runs as code.

An argument can be a whole run; see `k8sedu.stage.widgets.run_recipes`.

Left out: laboratories that were opened with other Python objects, such as a custom plugin, unless
they have a task or are on a slide. The notebook's own code opens those.
"""

import base64
import json
from collections.abc import Callable
from dataclasses import replace
from functools import cache
from importlib import import_module
from typing import Any, cast

from k8sedu.errors import K8sEduError
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.language import Words, language
from k8sedu.sim.pins import drop_pins
from k8sedu.stage.browser.masking import map_strings
from k8sedu.stage.widgets.explore import OTHER_RUN, Explorer, Recipe
from k8sedu.stage.widgets.run_recipes import FROM_RUN, unpack_argument
from k8sedu.stage.widgets.stored_forms import has_other_run
from k8sedu.text.secret_masks import Masks
from k8sedu.trace import Trace
from k8sedu.web.live.cells import run
from k8sedu.web.live.limits import set_limits

LABORATORIES = (
    "raft.lab",
    "etcd.lab",
    "protocol.lab",
    "etcd.lease_lab",
    "etcd.term_lab",
    "etcd.member_lab",
    "etcd.request_lab",
    "docker.lab",
    "mesos.lab",
    "swarm.lab",
    "swarm.update_lab",
    "borg.lab",
    "kube.lab",
    "kube.pod_lab",
    "kube.practice",
    "kube.replicas_lab",
    "kube.proxy.lab",
    "kube.scheduler.lab",
)
"""The laboratories that a page can open. Each name is a function in the package of a system."""
FROM_LESSON = "lesson"
"""The name in the recipe of a lab that the lesson's code opens."""
type TaskSetup = dict[str, Any]
"""The `data-tasks` of a lab or an editor (see `task_markup`), with the code of the `lesson`. A lab
on a slide has no tasks, and its expression is in `on`.
"""
_EVENTS_INDEX = 4
"""The position of the events in a recipe."""
OTHER_LINKED_RUN = Words(
    "This link comes from another release of k8sedu, so its actions now have a different result.",
    "这个链接来自 k8sedu 的另一个版本，其中的操作现在得到了不同的结果。",
)


class RecipeError(K8sEduError, ValueError):
    """A laboratory that a page cannot open."""


def open_from_recipe(recipe: str, task_setup: TaskSetup | None = None) -> Explorer:
    """Open a laboratory from its recipe, and repeat its session.

    >>> laboratory = open_from_recipe('["raft.lab", [], {"size": 3}, "en", []]')
    >>> laboratory.film.title.en
    'Raft lab'
    >>> open_from_recipe('["os.system", ["ls"], {}, "en", []]')
    Traceback (most recent call last):
        ...
    k8sedu.web.live.laboratories.RecipeError: a page cannot open 'os.system', expected one of
    raft.lab, etcd.lab, …

    Raises:
        RecipeError: the table has no laboratory with this name.
    """
    name, positional, keywords, page_language, events, *_ = json.loads(recipe)
    if name not in (*LABORATORIES, FROM_RUN) and not (task_setup and name == FROM_LESSON):
        raise RecipeError(
            f"a page cannot open {name!r}, expected one of {', '.join(LABORATORIES[:2])}, …"
        )
    language(page_language)
    if task_setup and name == FROM_LESSON:
        laboratory = _open_from_lesson(task_setup)
    else:
        laboratory = _call_lab(Recipe(name, tuple(positional), keywords))
    laboratory.replay(events)
    return laboratory


def _note_other_run(laboratory: Explorer, recipe: str, notice: Words) -> None:
    """Show a notice if the events of a recipe have led to another run than when it was written."""
    _, *digest = json.loads(recipe)[_EVENTS_INDEX:]
    if has_other_run(laboratory, next(iter(digest), None)):
        laboratory.show(replace(laboratory.film, notice=notice))


def _call_lab(call: Recipe) -> Explorer:
    package, _, name = call.name.rpartition(".")
    owner = Trace if call.name == FROM_RUN else import_module(f"k8sedu.{package}")
    keywords = {key: unpack_argument(value) for key, value in drop_pins(call.named).items()}
    laboratory: Explorer = getattr(owner, name)(*map(unpack_argument, call.positional), **keywords)
    laboratory.opened = laboratory.opened or call  # a lab on a run has no recipe of its own
    return laboratory


def _open_from_lesson(task_setup: TaskSetup) -> Explorer:
    from k8sedu.web.live.tasks import evaluate  # a page without tasks need not load their cards

    earlier_cells = task_setup["lesson"][: task_setup["cell"] + 1]
    # A task's `on` is the Python expression for the lab that it checks.
    expression = task_setup.get("on") or task_setup["tasks"][0]["on"]
    laboratory = cast(Explorer, evaluate(expression, earlier_cells))
    laboratory.opened = Recipe(FROM_LESSON, (), {})
    laboratory.events.clear()  # the lesson's code repeats these itself
    return laboratory


class PageLabs:
    """The laboratories of a page, each with its own key.

    Args:
        post: receives messages from Python, `[key, kind, content]`: "state" for traits, "message",
            or "recipe" after a change.
        before_code: is called before each cell.
    """

    def __init__(
        self, post: Callable[[str], None], before_code: Callable[[], None] = lambda: None
    ) -> None:
        """Start without any laboratories."""
        self.opened: dict[str, Any] = {}
        """Key → lab. In a page, these are widgets of `k8sedu.web.live.anywidget`."""
        self.post = post
        self.before_code = before_code
        self._task_setups: dict[str, TaskSetup] = {}
        self._echo: dict[str, int] | None = None
        """A change of state that came from the page, and must not be sent back to it."""

    def hear(self, text: str) -> None:
        """Handle a message from the page: `[key, recipe, step, request]`. A lab or a cell with
        tasks adds its `TaskSetup`.

        A request with `resume` restores the reader's session, one with `code` runs a cell, and one
        with `show` opens the recipe from the address. Any other goes to the lab's widget.
        """
        key, recipe, step, request, *task_setup = json.loads(text)
        if any(task_setup):
            self._task_setups[key] = task_setup[0]
        if request and "resume" in request:
            self._resume_lab(key, recipe, step)
            self._send_state(key, "document", "step", "unrestored", "kept", "recipe")
            return
        if request and "code" in request:
            self._run_cell(key, **request)
            return
        if request and "show" in request:
            with pause_gc():
                self._open_from_address(key, recipe, step)
            return
        with pause_gc():
            laboratory = self._sync_lab(key, recipe, step)
            if request:
                laboratory.hear(request)
                self._send_to_page(key, "recipe", laboratory.recipe)

    def _open_from_address(self, key: str, recipe: str, step: int) -> None:
        """Open a laboratory with the recipe from the page's address. Addresses are untrusted, so if
        the recipe is not valid, the current laboratory is kept.
        """
        previous_lab = self.opened.pop(key, None)
        try:
            linked_lab = open_from_recipe(recipe, self._task_setups.get(key))
            _note_other_run(linked_lab, recipe, OTHER_LINKED_RUN)
            self._register_lab(key, linked_lab)
            laboratory = self._sync_lab(key, recipe, step)
            self._attach_tasks(key, is_attempted=bool(laboratory.events))
        except Exception:  # the page shows every error as one sentence
            if previous_lab is not None:
                self.opened[key] = previous_lab
            self._send_to_page(key, "refused", None)
        else:
            state = {"document": laboratory.document, "step": laboratory.step, "recipe": recipe}
            state["unrestored"] = laboratory.unrestored
            if getattr(laboratory, "puzzle", None):
                state["card"] = laboratory.card
            self._send_to_page(key, "state", state)

    def _sync_lab(self, key: str, recipe: str, step: int) -> Any:
        """Return a lab, opened if necessary, at the step that the page shows."""
        if key not in self.opened and key in self._task_setups:
            self._resume_lab(key, recipe, step)
        elif key not in self.opened:
            self._register_lab(key, open_from_recipe(recipe))
        # The page may have advanced since, and sending this step back would rewind it.
        self._echo = {"step": step}
        self.opened[key].step = min(step, len(self.opened[key].film.frames) - 1)
        self._echo = None
        return self.opened[key]

    def _resume_lab(self, key: str, recipe: str, step: int) -> None:
        """Open a lab as the lesson does, repeat the reader's actions, and set its tasks."""
        task_setup = self._task_setups[key]
        laboratory = open_from_recipe(task_setup["opening"], task_setup)
        laboratory.step = min(step, len(laboratory.film.frames) - 1)
        events = json.loads(recipe)[_EVENTS_INDEX]
        # The first events are the lesson's own, which opening the lab has already repeated.
        laboratory.resume(events[len(laboratory.recorded_events) :])
        _note_other_run(laboratory, recipe, OTHER_RUN)
        self._register_lab(key, laboratory)
        self._attach_tasks(key)

    def _attach_tasks(self, key: str, *, is_attempted: bool = False) -> None:
        task_setup = self._task_setups.get(key)
        if task_setup and task_setup["tasks"]:
            from k8sedu.web.live.tasks import pose_beside

            with self.opened[key].hold_sync():
                tasks = pose_beside(self.opened[key], task_setup["tasks"], task_setup["lesson"])
                # The page must learn of every task that a link has solved before the reader acts.
                for task in tasks if is_attempted else ():
                    task.look(is_attempt=task is tasks[0])

    def _send_state(self, key: str, *names: str) -> None:
        self._send_to_page(key, "state", {name: getattr(self.opened[key], name) for name in names})

    def _register_lab(self, key: str, laboratory: Any) -> None:
        self.opened[key] = laboratory
        # The widget sends its messages through `tell`.
        laboratory.tell = lambda kind, content: self._send_to_page(key, kind, content)

    def _send_to_page(self, key: str, kind: str, content: Any) -> None:
        recipe = content.get("recipe") if kind == "state" else kind == "recipe" and content
        if recipe and (masks := Masks(json.loads(recipe))):
            # The reader's own work keeps the values of Secrets, but a shared address does not.
            masked = json.dumps(map_strings(json.loads(recipe), masks.apply))
            self.post(json.dumps([key, "state", {"masked": {recipe: masked}}]))
        if kind != "state" or content != self._echo:
            self.post(json.dumps([key, kind, content]))

    def _run_cell(
        self, key: str, *, code: str, spoken: str, lesson: list[str], beside: list[Any] | None
    ) -> None:
        """Run a cell. It can use the laboratory above it as `laboratory`.

        `spoken` is the page's language. `beside` has that lab's key, recipe and step, and then its
        tasks if it has any.
        """
        self.before_code()
        language(spoken)

        def show(kind: str, content: Any) -> None:
            if kind == "file":
                content = [content.name, base64.b64encode(content.read_bytes()).decode()]
            elif kind == "film":
                content = self._export_player(f"{key}/{len(self.opened)}", content)
            self._send_to_page(key, kind, content)

        if task_setup := self._task_setups.get(key):
            from k8sedu.web.live.tasks import attempt

            attempt(code, show, task_setup["tasks"], lesson, task_setup["span"])
            return
        if not beside:
            run(code, show, lesson=lesson, known={})
            return
        lab_key, recipe, step, *lab_tasks = beside
        if any(lab_tasks):
            self._task_setups[lab_key] = lab_tasks[0]
        # The address of a cell stores the reader's code, which may use either name.
        providers = dict.fromkeys(
            ("lab", "laboratory"), lambda: self._sync_lab(lab_key, recipe, step)
        )
        run(code, show, lesson=lesson, known=providers)
        if lab_key in self.opened:
            self._send_to_page(lab_key, "recipe", self.opened[lab_key].recipe)

    def _export_player(self, key: str, player: Any) -> dict[str, Any]:
        """Return the data that a page needs to show a film. A laboratory keeps answering
        messages.
        """
        if player.live:
            self._register_lab(key, player)
        recipe = getattr(player, "recipe", "")
        return {
            "key": key,
            "recipe": recipe,
            "document": player.document if player.live else player.encoded(),
            "step": player.step,
            "live": player.live,
        }


def connect(post: Callable[[str], None]) -> Callable[[str], None]:
    """Return the function that handles messages from the page; see `PageLabs`. The limits of a page
    are set before the first cell runs. Laboratories do not need them, so they do not wait until the
    limits are set.
    """
    return PageLabs(post, cache(set_limits)).hear
