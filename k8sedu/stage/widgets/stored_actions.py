"""Repeat the actions of a saved lab or a page's address, whichever release has stored them.

Each action is translated by the tables in `stored_forms` when its turn comes. One that then fails
is listed for the reader. Only the translations reach the lab: what is saved again are the stored
actions themselves, so a later release may still restore them.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.widgets import stored_forms
from k8sedu.stage.widgets.history import UNDO
from k8sedu.stage.widgets.recipes import IGNORED, PROMPT, RECORDED_CALL, Event
from k8sedu.stage.widgets.stored_forms import Form, StoredAction, key_of

BOUNDARY = Event(0, 0, IGNORED)
"""Follows stored actions that the reader's next actions must not be confused with: those in
chapters, and failed ones, which a later undo does not refer to.
"""
MAX_VALUE_LENGTH = 60


class Replay:
    """The repetition of stored actions in a lab, which is an `Explorer`."""

    def __init__(self, lab: Any, *, draws_each: bool) -> None:
        """Begin with the lab as it was opened. Without `draws_each`, only the end is drawn."""
        self.lab = lab
        self._draws_each = draws_each
        self._is_film_stale = False
        self.unrestored: list[Words] = []
        """The actions that have no effect today, in the reader's words."""
        view = stored_forms.name_view(lab)
        self._forms = stored_forms.FORMS.get(view, {})
        self._picks = dict(stored_forms.OPENING_PICKS.get(view, {}))
        self._outcomes: list[bool] = []
        """For each action that an undo would take back, whether it was restored."""

    def repeat(self, events: Sequence[Event]) -> list[Event]:
        """Repeat the actions, and return what to store in their place: all of them, and perhaps a
        `BOUNDARY`.
        """
        lab = self.lab
        for event in stored_forms.list_preparations(lab, events):
            lab.act(event)
        count = events.index(BOUNDARY) if BOUNDARY in events else len(events)
        if not stored_forms.has_chapters(lab, events[:count]):
            count = 0
        chapter_forms = stored_forms.CHAPTER_FORMS.get(stored_forms.name_opening(lab), {})
        chapters = stored_forms.read_chapters(lab, events[:count]) if count else []
        turns = [
            *((event, chapter_forms) for event in chapters),
            *((event, self._forms) for event in events[count:]),
        ]
        for number, (event, forms) in enumerate(turns, start=1):
            lab.is_resuming = not self._draws_each and number < len(turns)
            self._repeat_action(event, forms)
        if self._is_film_stale and hasattr(lab, "build_film"):  # the last action has drawn nothing
            lab.show(lab.build_film())
        needs_boundary = 0 < count == len(events) or not all(self._outcomes)
        return [*events, BOUNDARY] if needs_boundary else [*events]

    def _repeat_action(self, event: Event, forms: Mapping[str, Form]) -> None:
        if event == BOUNDARY:
            self._outcomes.clear()
            return
        is_undo = key_of(event) in (UNDO.id, "call:undo")
        if is_undo and self._outcomes and not self._outcomes.pop():
            # It belongs to a failed action, and would take back the one before that.
            self.unrestored.append(self._describe_action(event))
            return
        if event.control:
            self._picks[key_of(event)] = event.value
        change_count = self._count_changes()
        is_restored = False
        with suppress(Exception):  # k8sedu or the reader's files have changed since then
            is_restored = all(map(self._act, self._translate(event, forms)))
        if not is_restored:
            self.unrestored.append(self._describe_action(event))
        if not is_undo and (not is_restored or self._count_changes() > change_count):
            self._outcomes.append(is_restored)

    def _translate(self, event: Event, forms: Mapping[str, Form]) -> list[Event]:
        event = stored_forms.rename_example_pod(self.lab, event)
        form = forms.get(key_of(event))
        if form is None:
            return [event]
        action = StoredAction(event, self.lab, self._picks)
        if callable(form):
            return form(action)
        return action.type(*form.format_map({**self._picks, "name": action.name}).splitlines())

    def _act(self, event: Event) -> bool:
        """Return whether the lab accepts an event. It records only those."""
        last_event = self.lab.events[-1] if self.lab.events else None
        self.lab.act(event)
        is_accepted = bool(self.lab.events) and self.lab.events[-1] is not last_event
        if is_accepted:
            self._is_film_stale = self.lab.is_resuming
        return is_accepted

    def _count_changes(self) -> int:
        """In a lab without a history of its own, every event counts as a change."""
        history = getattr(self.lab, "history", None)
        return history.change_count if history else len(self.lab.events)

    def _describe_action(self, event: Event) -> Words:
        """Return the label of an action's control or menu item, with its thing or value."""
        film = self.lab.film
        labels = {
            **{control.id: control.label for control in film.controls},
            **{f"menu:{item.name}": item.label for menu in film.menus.values() for item in menu},
        }
        key = key_of(event)
        label = labels.get(key) or stored_forms.LABELS.get(key) or key.rpartition(":")[2]
        subject = _name_subject(event)
        if not subject:
            return as_bilingual(label)
        text = " ".join(subject.split())
        if len(text) > MAX_VALUE_LENGTH:
            text = f"{text[:MAX_VALUE_LENGTH]}…"
        if key == PROMPT:
            return as_bilingual(text)
        return say("{label}: {text}", "{label}：{text}", label=label, text=text)


def _name_subject(event: Event) -> str:
    """Return the clicked thing, the value of a control, or the arguments of a call."""
    if event.action == RECORDED_CALL:
        return str(event.value).strip("[]{}, ")
    if event.action:
        return str(event.shape or "").partition("/")[2]
    return "" if event.value is None or event.value is True else str(event.value)
