"""Recipes with a whole run among their arguments, for the labs of live pages and decks.

The recipe holds the file that `Trace.save` writes, so the lab continues the very run that the page
shows. Running the notebook again would be slow, and could give another run. Like every recipe, it
is only data.

Left out: notebooks, whose outputs and stored sessions do not need the run a second time.
"""

import base64
import json
from collections.abc import Mapping
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.language import language
from k8sedu.stage.widgets.recipes import Event, Recipe, is_json
from k8sedu.trace import Trace
from k8sedu.trace.verbs import TABLES, package_of

FROM_RUN = "run.lab"
"""The name in the recipe of `Trace.lab`."""
RUN_FILE = "run.jsonl.gz"
MAX_RUN_BYTES = 2_000_000
"""A recipe travels with each of the reader's actions, so a larger one would slow them down."""
OWN_OBJECT = "it was opened with a Python object that exists only in the notebook"


class RunRecipeError(K8sEduError, ValueError):
    """A page cannot hold a run, or the arguments of its lab."""


class Origin(NamedTuple):
    """The run that an animation shows, with the view and the options of `Trace.play`."""

    run: Trace
    view: str | None = None
    options: Mapping[str, Any] = {}


class OpenedLab(Protocol):
    """What this module uses of an `Explorer`."""

    opening_call: Recipe | None
    events: list[Event]

    @property
    def run_digest(self) -> str:
        """A short text that identifies the run."""


def note_call(lab: OpenedLab, run: Trace, view: str | None, options: dict[str, Any]) -> None:
    """Store in a lab that `Trace.lab` has opened it."""
    lab.opening_call = Recipe(FROM_RUN, (run, view), options)


def pack_call(call: Recipe) -> Recipe:
    """Return the call of a lab with each run as JSON.

    Raises:
        RunRecipeError: JSON cannot represent an argument.
    """
    positional = tuple(map(_pack_argument, call.positional))
    named = {name: _pack_argument(value) for name, value in call.named.items()}
    return Recipe(call.name, positional, named)


def _pack_argument(argument: object) -> object:
    if isinstance(argument, Trace):
        return _pack_run(argument)
    if not is_json(argument):
        raise RunRecipeError(OWN_OBJECT)
    return argument


def _pack_run(run: Trace) -> dict[str, str]:
    if run.is_private:
        raise RunRecipeError("its run is private, and could contain passwords")
    if run.processes_until_us:
        raise RunRecipeError("its run has processes of your own, which a lab does not run")
    if run.system not in TABLES:
        raise RunRecipeError(f"a run of {run.system} has no lab")
    with TemporaryDirectory() as folder:
        path = Path(folder, RUN_FILE)
        run.save(path)
        content = path.read_bytes()
    if len(content) > MAX_RUN_BYTES:
        raise RunRecipeError(f"its run takes more than {MAX_RUN_BYTES // 1_000_000} MB")
    # A page loads its Python by the packages that it names; see `list_required_scripts`.
    return {"package": package_of(run.system), RUN_FILE: base64.b64encode(content).decode()}


def unpack_argument(argument: object) -> Any:
    """Return the run that an argument of a recipe stands for, or else the argument itself."""
    if not isinstance(argument, dict) or RUN_FILE not in argument:
        return argument
    with TemporaryDirectory() as folder:
        path = Path(folder, RUN_FILE)
        path.write_bytes(base64.b64decode(argument[RUN_FILE]))
        return Trace.load(path)


def write_run_recipe(lab: OpenedLab) -> str:
    """Return the recipe of a lab that was opened on a run, in the form of `Explorer.recipe`.

    Raises:
        K8sEduError: a page cannot open the lab in this way.
    """
    if lab.opening_call is None:
        raise RunRecipeError(OWN_OBJECT)
    result = [lab.run_digest] if lab.events else []
    recipe = [*pack_call(lab.opening_call), language(), lab.events, *result]
    return json.dumps(recipe, ensure_ascii=False)


def find_page_recipe(player: Any) -> str:
    """Return the recipe with which a live page opens a player, or an empty string."""
    if player.recipe or not getattr(player, "opening_call", None):
        return str(player.recipe)
    try:
        return write_run_recipe(player)
    except K8sEduError:
        return ""
