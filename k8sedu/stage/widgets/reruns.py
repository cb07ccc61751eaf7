"""Release the widgets of a cell that has run again, unless they are still shown or held.

ipywidgets keeps every widget until it is closed, and IPython keeps every cell's result. Only the
garbage collector knows whether the user's code holds a widget, too. So this module takes those
references away, collects the garbage, and gives them back to the widgets that have survived.

Left out: front ends that send no id with a cell, and widgets that a click has displayed.
"""

import gc
import sys
import threading
import weakref
from itertools import islice
from typing import Any, NamedTuple

from k8sedu.host.running_notebook import find_shell, follow_cells, read_cell_id
from k8sedu.stage.widgets.turns import takes_turn

NO_CELL = ""
"""Stands for an output that may stay on the screen for good."""
BATCH = 10
"""How many cards and animations wait for one collection, which takes a tenth of a second."""


class ShownRun(NamedTuple):
    """What the latest run of a cell has shown."""

    widget_ids: frozenset[str] = frozenset()
    result_number: int | None = None
    """The number under which IPython keeps its result, if that has widgets."""


class CellWidgets:
    """The players and cards of a kernel, and the boxes around them, by the cell that shows them."""

    def __init__(self) -> None:
        """Begin without widgets."""
        self._runs: dict[str, ShownRun] = {}
        self._known_ids: set[str] = set()
        self._held_ids: set[str] = set()
        """The widgets that the last collection has tried to release."""
        self._new: list[tuple[int, str]] = []
        """The thread and the id of each widget that was shown since a cell began or ended."""

    def note_shown(self, widget: Any) -> None:
        """Note that the running cell has sent or displayed a widget."""
        if getattr(widget, "comm", None) is not None and find_shell() is not None:
            follow_cells("pre_run_cell", self._begin_cell)
            follow_cells("post_run_cell", self._end_cell)
            self._new.append((threading.get_ident(), widget.comm.comm_id))

    @takes_turn
    def _begin_cell(self, _info: object = None) -> None:
        self._keep_for_good(self._take_new_ids())

    @takes_turn
    def _end_cell(self, result: Any = None) -> None:
        cell = read_cell_id(getattr(result, "info", None))
        shown_ids = self._take_new_ids()
        if not cell:
            self._keep_for_good(shown_ids)
            return
        result_ids = self._find_ids_in(result.result)
        number = result.execution_count if result_ids else None
        earlier = self._runs.pop(cell, ShownRun())
        if shown_ids or result_ids:
            self._runs[cell] = ShownRun(frozenset(shown_ids | result_ids), number)
        if earlier.result_number not in (None, number):
            _forget_result(earlier.result_number)
        if earlier.widget_ids:
            self._release_unshown()

    def _release_unshown(self) -> None:
        widgets = _find_open_widgets()
        unshown_ids = self._known_ids.difference(*(run.widget_ids for run in self._runs.values()))
        has_lab = any(getattr(widgets.get(name), "live", False) for name in unshown_ids)
        if has_lab or len(unshown_ids - self._held_ids) >= BATCH:
            _release(unshown_ids)
            self._held_ids = unshown_ids

    def _take_new_ids(self) -> set[str]:
        """Return the widgets that this thread has shown, and the new boxes around any widget."""
        new = [self._new.pop() for _ in range(len(self._new))]
        own_ids = {widget_id for thread, widget_id in new if thread == threading.get_ident()}
        self._keep_for_good({widget_id for _, widget_id in new} - own_ids)
        self._known_ids |= own_ids
        widgets = _find_open_widgets()
        for widget_id in sorted(widgets.keys() - self._known_ids):
            content_ids = _list_tree_ids(widgets.get(widget_id))
            if content_ids & self._known_ids:
                own_ids |= content_ids
        self._known_ids = (self._known_ids | own_ids) & widgets.keys()
        return own_ids

    def _keep_for_good(self, widget_ids: set[str]) -> None:
        self._known_ids |= widget_ids
        kept = self._runs.get(NO_CELL, ShownRun())
        self._runs[NO_CELL] = ShownRun(kept.widget_ids | widget_ids)

    def _find_ids_in(self, result: Any) -> set[str]:
        """Return the known widgets in a result, such as a lab, a box or a pair of labs."""
        values = result.values() if type(result) is dict else [result]
        if type(result) in (list, tuple):
            values = result
        first_values = islice(values, 100)  # a long result has data, not widgets
        return self._known_ids & {name for value in first_values for name in _list_tree_ids(value)}


def _find_open_widgets() -> dict[str, Any]:
    """Return ipywidgets' own table of widgets by id."""
    table: dict[str, Any] = sys.modules["ipywidgets.widgets.widget"]._instances
    return table


def _list_tree_ids(value: Any) -> set[str]:
    """Return the ids of an open widget and of those inside it. Any other value has none."""
    ipywidgets = sys.modules["ipywidgets"]
    if not isinstance(value, ipywidgets.Widget) or value.comm is None:
        return set()
    children = value.children if isinstance(value, ipywidgets.Box) else ()
    return {value.comm.comm_id}.union(*map(_list_tree_ids, children))


def _forget_result(number: int | None) -> None:
    """Remove a cell's result from `Out`, and from the variables `_`, `__`, `___` and `_1`."""
    shell = find_shell()
    result = shell.user_ns.get("_oh", {}).pop(number, None)
    if result is None:
        return
    for names in (shell.user_ns, shell.user_ns_hidden, vars(shell.displayhook)):
        if names.get(f"_{number}") is result:
            del names[f"_{number}"]
        # IPython stops updating these three unless they agree with those of its display hook.
        names.update({name: "" for name in ("_", "__", "___") if names.get(name) is result})


def _release(widget_ids: set[str]) -> None:
    """Close those of the widgets that only ipywidgets refers to."""
    widgets = _find_open_widgets()
    # Every widget has a layout, which is a widget itself.
    layouts = (getattr(widgets.get(widget_id), "layout", None) for widget_id in sorted(widget_ids))
    all_ids = widget_ids.union(*map(_list_tree_ids, layouts)) & widgets.keys()
    if not all_ids:
        return
    detached = [(weakref.ref(widgets[name]), widgets.pop(name).comm) for name in all_ids]
    try:
        for _, comm in detached:
            comm.on_msg(None)
        gc.collect()
    finally:
        for reference, comm in detached:
            if (widget := reference()) is None:
                comm.close()
            else:
                widgets[comm.comm_id] = widget
                comm.on_msg(widget._handle_msg)


CELL_WIDGETS = CellWidgets()
