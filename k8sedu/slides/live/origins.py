"""Note in each animation of a deck how a lab can continue it. This runs in the notebook's kernel.

An animation has a run, and a lab has a recipe. A puzzle, and a lab with the author's own objects,
have only the notebook's code, of which a page runs the necessary lines.
"""

import ast
import json
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from html import escape
from typing import Any, TypedDict

from k8sedu.errors import K8sEduError
from k8sedu.language import language
from k8sedu.markup.needed import free_names, lines_for
from k8sedu.stage.animation.document import Document
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.stage.widgets.player import Player
from k8sedu.stage.widgets.recipes import Recipe, is_json
from k8sedu.stage.widgets.run_recipes import (
    FROM_RUN,
    Origin,
    RunRecipeError,
    pack_call,
    write_run_recipe,
)
from k8sedu.trace import Trace
from k8sedu.trace.verbs import find_view, verbs_of
from k8sedu.trace.view_options import options_of

SETUP_CODE = (
    "from k8sedu.slides.live.origins import note_origins as _note_origins;"
    " _note_origins(get_ipython()); del _note_origins"
)
RECORDED_LAB = " data-recorded-lab"
"""Marks an animation that a lesson's deck has made of a lab."""


class LabSource(TypedDict, total=False):
    """The ways to open the lab of an animation, as the attribute `data-origin` stores them."""

    digest: str
    """The digest of the run on the slide; empty once the run's Secrets have been masked."""
    recipe: str
    problem: str
    """Why there is no recipe."""
    code: str
    expression: str
    """The lab, once the `code` has run."""
    hidden: list[list[str]]
    """The parts that each frame hides. The last entry also stands for all later frames."""
    step: int
    """The step at which a cell's own lab stands."""


def note_origins(shell: Any) -> None:
    """Add a `LabSource` to each animation that this shell shows from now on."""
    Player.write_origin = partial(_write_attribute, shell.user_ns)


def _write_attribute(names: dict[str, Any], player: Player, film: Document) -> str:
    source = describe_source(player, film, names)
    return f' data-origin="{escape(json.dumps(source))}"' if source else ""


def describe_source(player: Player, film: Document, names: dict[str, Any]) -> LabSource:
    """Return how to open the lab of a player that shows `film`. `names` is the notebook's
    namespace.
    """
    source = LabSource()
    try:
        if isinstance(player, Explorer):
            source |= LabSource(step=player.step, digest=digest_lab(player))
            source["recipe"] = player.recipe or write_run_recipe(player)
        elif player.origin:
            source |= _describe_run(player.origin, film)
    except K8sEduError as error:
        source["problem"] = str(error)
    if isinstance(player, Explorer) and not player.recipe and not player.is_private:
        source |= _find_code(player, names)
    return source


def digest_lab(lab: Explorer) -> str:
    """Return the digest of a lab's run. A lab without a run has only that of its film."""
    run = getattr(lab, "trace", None)
    return run.digest() if isinstance(run, Trace) else lab.run_digest


def _describe_run(origin: Origin, film: Document) -> LabSource:
    run = origin.run
    views = verbs_of(run.system).views
    if not any(view.lab for view in views.values()):
        raise RunRecipeError(f"a run of {run.system} has no lab")
    shown_view = origin.view or find_view(run, None, "animation").name
    has_own_lab = shown_view in views and bool(views[shown_view].lab)
    lab_view = find_view(run, shown_view if has_own_lab else None, "lab")
    # Such options choose what the picture is about, such as a node or a member.
    shared_names = origin.options.keys() & {*options_of(lab_view.function).listed}
    options = {name: origin.options[name] for name in sorted(shared_names)}
    options = {name: value for name, value in options.items() if is_json(value)}
    call = pack_call(Recipe(FROM_RUN, (run, lab_view.name), options))
    return LabSource(
        digest=run.digest(),
        recipe=json.dumps([*call, film.language or language(), []]),
        hidden=_list_hidden_parts(origin, film) if has_own_lab else [],
    )


def _list_hidden_parts(origin: Origin, film: Document) -> list[list[str]]:
    choices: Sequence[frozenset[str]] = film.visible_parts
    if not choices and origin.options.keys() & {"parts", "hide"}:
        parts = origin.options.get("parts", film.parts.names)
        choices = [film.parts.choose(show=parts, hide=origin.options.get("hide", ()))]
    return [[name for name in film.parts.names if name not in visible] for visible in choices]


def _find_code(lab: Explorer, names: dict[str, Any]) -> LabSource:
    """Return the lines so far that a lab depends on. IPython keeps all cells in `In`."""
    *cells, last_cell = names.get("In") or [""]
    variables = (name for name, value in names.items() if value is lab and name[0] != "_")
    expression = next(variables, "")
    if not expression:
        with suppress(SyntaxError, ValueError):
            *statements, last_statement = ast.parse(last_cell).body
            if isinstance(last_statement, ast.Expr):
                expression = ast.unparse(last_statement)
                last_cell = "\n".join(map(ast.unparse, statements))
    if not expression:
        return LabSource()
    lines, _ = lines_for(free_names(ast.parse(expression).body), [*cells, last_cell])
    return LabSource(code="\n".join(map(ast.unparse, lines)), expression=expression)
