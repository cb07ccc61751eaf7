"""Plan a walkthrough: the moment of each frame, and what it shows.

A sentence can show or hide *parts* (classes of shapes, such as "timers") and single *labels*; the
two are tracked separately. A *form* is the layout for a page, a slide or a phone. A *cue* is the
line of the script that caused a sentence's step.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import cache, partial
from typing import NamedTuple

from k8sedu import limits
from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.loading.suggestions import did_you_mean
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.scenes.forms import FULL_SLIDE, PAGE, PHONE, Form
from k8sedu.stage.scenes.masks import Mask
from k8sedu.stage.scenes.parts import ALL, TITLE, Parts, split_names
from k8sedu.stage.walkthroughs.directions import (
    MissingAxisError,
    MissingNameError,
    Note,
    Reader,
    is_part,
)
from k8sedu.stage.walkthroughs.hiding import hide_names
from k8sedu.stage.walkthroughs.names import Name, Picture, mentions, reads_as
from k8sedu.stage.walkthroughs.places import Place, Playhead
from k8sedu.stage.walkthroughs.sentences import Say, WalkthroughError, write_words

type Stage = Callable[[Form, frozenset[str]], Sequence[Frame]]
"""Returns the steps of an animation in a form, arranged for the visible parts."""
MAX_TRANSITION_FRAMES = 8
"""More single steps between two sentences would only flicker, so some are skipped."""


class Shot(NamedTuple):
    """A frame of the walkthrough before it is drawn in a form."""

    place: Place
    caption: Words
    visible: frozenset[str]
    focus: tuple[str, ...] = ()
    is_sentence: bool = True
    added: tuple[str, ...] = ()
    """The names in the sentence's `show`."""
    answer: bool = False
    """Whether the answer to a question begins with this sentence."""
    highlighted: tuple[Name, ...] = ()
    """The labels and things in the `focus`."""
    hidden: tuple[Name, ...] = ()
    notes: tuple[Note, ...] = ()
    next_us: int | None = None
    """The time of the next sentence at a later moment."""

    @property
    def names(self) -> list[Name]:
        """All labels and things that the shot points at."""
        targets = (target for note in self.notes for target in note.targets)
        return [*self.highlighted, *(target.name for target in targets if target.name)]


def find_places(sentences: Sequence[Say], playhead: Playhead) -> Iterator[Place]:
    """Yield the moment of each sentence.

    Raises:
        WalkthroughError: the run has no such moment.
    """
    for number, sentence in enumerate(sentences):
        with _blame_sentence(number):
            yield playhead.move_to(sentence.at)


def plan_shots(
    film: Document, sentences: Sequence[Say], places: Sequence[Place], stage: Stage
) -> Iterator[Shot]:
    """Yield the shots of the sentences, and those between them.

    Raises:
        WalkthroughError: a sentence does not fit its picture.
    """
    planner = _Planner(film, places, stage, _choose_opening_parts(film.parts, sentences))
    for number, sentence in enumerate(sentences):
        with _blame_sentence(number):
            planner.add_sentence(sentence)
    for number, shot in enumerate(planner.shots):
        if number:
            yield from _plan_transition(film, planner.shots[number - 1], shot)
        yield shot


@contextmanager
def _blame_sentence(number: int) -> Iterator[None]:
    try:
        yield
    except MissingAxisError as error:
        raise MissingAxisError(f"sentence {number + 1}: {error}") from None
    except K8sEduError as error:
        raise WalkthroughError(f"sentence {number + 1}: {error}") from None


def _choose_opening_parts(parts: Parts, sentences: Sequence[Say]) -> frozenset[str]:
    """Return the parts that no sentence introduces, or none if the first sentence names parts."""
    if any(is_part(name, parts) for name in split_names(sentences[0].show)):
        return frozenset()
    introduced: set[str] = set()
    withdrawn: set[str] = set()
    for sentence in sentences:
        # A part that is hidden first and shown later must be visible at the start.
        introduced |= set(split_names(sentence.show)) - withdrawn
        withdrawn |= set(split_names(sentence.hide))
    return parts.choose(hide=[TITLE, *introduced.intersection(parts.names)])


class _Planner:
    """Follows what the sentences show, hide and keep."""

    def __init__(
        self, film: Document, places: Sequence[Place], stage: Stage, opening: frozenset[str]
    ) -> None:
        self.shots: list[Shot] = []
        self._parts = film.parts
        self._places = places
        self._stage = stage
        self._visible_parts = opening
        self._dismissed_parts: frozenset[str] = frozenset()
        """The parts that a `hide` has named, as opposed to those that were never shown."""
        self._hidden_labels: tuple[Name, ...] = ()
        self._kept_notes: list[Note] = []
        self._draw_picture_cached = cache(self._draw_picture)

    def add_sentence(self, sentence: Say) -> None:
        number = len(self.shots)
        place = self._places[number]
        reader = Reader(partial(self._list_all_pictures, number), self._parts, place)
        to_show = reader.list_meanings(sentence.show)
        to_hide = self._remove_notes(sentence.hide, reader)
        self._choose_parts(to_show, to_hide)
        for text in to_show:
            self._show_label(text, reader)
        for text in to_hide:
            if not is_part(text, self._parts):
                self._hide_label(text, reader, place)
        caption = write_words(sentence.text, place.values, limits.SENTENCE_LENGTH, "its length")
        later_times_us = (
            other_place.time_us
            for other_place in self._places
            if other_place.time_us > place.time_us
        )
        shot = Shot(
            place,
            caption,
            self._visible_parts,
            added=tuple(to_show),
            answer=sentence.answer,
            hidden=self._hidden_labels,
            next_us=next(later_times_us, None),
        )
        try:
            self.shots.append(self._add_focus_and_notes(shot, sentence))
        except MissingNameError as error:
            missing_parts = self._find_needed(error.name, number)
            if not missing_parts:
                raise
            raise MissingNameError(error.name, self._write_advice(missing_parts, to_hide)) from None

    def _write_advice(self, missing_parts: str, to_hide: list[str]) -> str:
        """Advise showing a part, unless the sentence hides another part that it is drawn on."""
        # `missing_parts` is written as a value of `show`: "servers, timers".
        for part in (name for name in split_names(missing_parts) if name in self._parts.names):
            parts = self._parts.detach(self._visible_parts | {part}, self._dismissed_parts)
            if hidden_bases := sorted(parts.choose(show=part).intersection(to_hide) - {part}):
                return f", because hide={hidden_bases[0]!r} also hides {part}"
        return f"; add show={missing_parts!r}"

    def _choose_parts(self, to_show: list[str], to_hide: list[str]) -> None:
        """Update the visible parts. `hide="all"` leaves only what the same sentence shows."""
        parts = self._parts
        new_parts = parts.read(text for text in to_show if is_part(text, parts))
        if ALL in to_show and TITLE not in to_show:
            new_parts -= {TITLE}  # a headline would compete with the sentence
        hidden_parts = parts.read(text for text in to_hide if text != ALL and is_part(text, parts))
        if ALL in to_hide:
            self._dismissed_parts = hidden_parts
            self._visible_parts = parts.detach(new_parts, hidden_parts).choose(show=new_parts)
            self._kept_notes = []
        else:
            self._dismissed_parts = (
                self._dismissed_parts - self._visible_parts - new_parts
            ) | hidden_parts
            requested_parts = self._visible_parts | new_parts
            self._visible_parts = parts.detach(requested_parts, self._dismissed_parts).choose(
                show=requested_parts, hide=hidden_parts
            )

    def _remove_notes(self, hide: object, reader: Reader) -> list[str]:
        """Remove the kept notes that a `hide` names, and return its other names."""
        # The text of a note may contain commas, so try it as a whole before splitting it.
        is_one_note = isinstance(hide, str) and any(
            reads_as(note.text, hide) for note in self._kept_notes
        )
        earlier_notes = [note for shot in self.shots for note in shot.notes]
        other_names = []
        texts = [str(hide)] if is_one_note else reader.list_meanings(hide)
        for text in texts:
            matching_notes = [note for note in self._kept_notes if reads_as(note.text, text)]
            if not matching_notes and not is_part(text, self._parts) and not reader.look_up(text):
                # As a last resort, accept some words of any earlier note, even one that is gone.
                matching_notes = [note for note in earlier_notes if mentions(note.text, text)]
            self._kept_notes = [note for note in self._kept_notes if note not in matching_notes]
            if not matching_notes:
                other_names.append(text)
        return other_names

    def _show_label(self, text: str, reader: Reader) -> None:
        """Reveal a hidden label. If it is not hidden, hide it in the earlier shots instead."""
        if text == ALL:
            self._hidden_labels = ()
        if is_part(text, self._parts):
            return
        name = reader.look_up(text)
        revealed_names = [
            hidden
            for hidden in self._hidden_labels
            if reads_as(hidden.text, text) or (name and hidden.ids & name.ids)
        ]
        if revealed_names:
            self._hidden_labels = tuple(
                hidden for hidden in self._hidden_labels if hidden not in revealed_names
            )
            return
        if name is None or (not name.is_whole and did_you_mean(text, self._parts.names)):
            self._parts.read(text)  # raises the error for a misspelled part
        name = reader.add_wordings(reader.read_name(text))
        if not any(picture.find(name) for picture in self._list_pictures(len(self.shots))):
            missing_parts = self._find_needed(text, len(self.shots))
            raise MissingNameError(text, f"; add show={missing_parts!r}" if missing_parts else "")
        # Like a part, a label stays hidden until the first sentence that introduces it.
        was_added = any(text in shot.added for shot in self.shots)
        was_target = any(text == target.text for shot in self.shots for target in shot.names)
        if not was_added and not was_target:
            self.shots = [shot._replace(hidden=(*shot.hidden, name)) for shot in self.shots]

    def _hide_label(self, text: str, reader: Reader, place: Place) -> None:
        if place.cue and mentions(place.cue.text, text) and not reader.look_up(text):
            # The view has no such label, but `label_step` would add one for the cue.
            self._hidden_labels += (Name(text),)
        else:
            self._hidden_labels += (reader.add_wordings(reader.read_name(text)),)

    def _add_focus_and_notes(self, shot: Shot, sentence: Say) -> Shot:
        """Return a shot with its focus and notes. A kept note ends when another replaces it, or
        when no form shows its targets.
        """
        pictures = partial(self._list_pictures, len(self.shots))
        reader = Reader(pictures, self._parts, shot.place)
        new_notes = list(reader.read_notes(sentence))
        notes = [
            note
            for note in self._kept_notes
            if not any(note.address == other.address for other in new_notes)
            and any(_has_targets(picture, note) for picture in pictures())
        ]
        notes += new_notes
        limits.NOTES.check("the number of its notes", len(notes))
        self._kept_notes = [note for note in notes if note.is_kept]
        focus = reader.list_meanings(sentence.focus)
        return shot._replace(
            focus=tuple(focus),
            highlighted=tuple(self._read_focus(focus, reader, notes, shot.place)),
            notes=tuple(notes),
        )

    def _read_focus(
        self, focus: list[str], reader: Reader, notes: list[Note], place: Place
    ) -> Iterator[Name]:
        """Yield the labels and things in a focus. A note's text stands for its targets. Visible
        parts and the words of the cue are valid, too, but yield nothing.
        """
        for text in focus:
            if text in self._visible_parts:
                continue
            name = reader.look_up(text)
            matching_notes = [note for note in notes if mentions(note.text, text)]
            if name and (name.is_whole or text not in self._parts.names):
                yield name
            elif text in self._parts.names:
                # The part is hidden; `add_sentence` adds the advice.
                raise MissingNameError(text, "")
            elif matching_notes:
                yield from (
                    target.name for note in matching_notes for target in note.targets if target.name
                )
            elif not place.cue or not mentions(place.cue.text, text):
                yield reader.read_name(text)

    def _find_needed(self, text: str, number: int) -> str:
        """Return what a sentence must show before it can point at a name."""
        if text in self._parts.names:
            return "" if text in self._visible_parts else text
        if any(reads_as(name.text, text) for name in self._hidden_labels):
            return text
        full_picture = self._draw_picture_cached(number, PAGE, self._parts.choose(), ())
        name = Reader(lambda: [full_picture], self._parts, self._places[number]).look_up(text)
        labels = full_picture.find(name) if name else []
        owners = self._parts.owners(labels[0].shape.id) if labels else frozenset()
        return ", ".join(sorted(owners - self._visible_parts))

    def _list_pictures(self, number: int) -> Iterator[Picture]:
        for form in (PAGE, FULL_SLIDE, PHONE):
            yield self._draw_picture_cached(number, form, self._visible_parts, self._hidden_labels)

    def _list_all_pictures(self, number: int) -> Iterator[Picture]:
        """A sentence can also hide what the one before has shown, or what is still to come."""
        for form in (PAGE, FULL_SLIDE, PHONE):
            yield self._draw_picture_cached(number, form, self._visible_parts, ())
        if self.shots:
            yield self._draw_picture_cached(number - 1, PAGE, self.shots[-1].visible, ())
        for later_number in range(number, len(self._places)):
            yield self._draw_picture_cached(later_number, PAGE, self._parts.choose(), ())

    def _draw_picture(
        self, number: int, form: Form, visible: frozenset[str], hidden: tuple[Name, ...]
    ) -> Picture:
        place = self._places[number]
        scene = Mask(self._parts, visible).apply(self._stage(form, visible)[place.frame].scene)
        scene = hide_names(scene, hidden, self._parts, place.time_us)
        return Picture(scene, self._parts, place.time_us)


def _has_targets(picture: Picture, note: Note) -> bool:
    has_time = picture.scene.axis or picture.scene.row_axis
    if not has_time and any(target.time_us is not None for target in note.targets):
        return False
    return all(picture.find_again(target.name) for target in note.targets if target.name)


def _plan_transition(film: Document, before: Shot, after: Shot) -> Iterator[Shot]:
    """Yield the frames between two sentences. They already have the later one's words and parts."""
    focus = after.focus if after.focus == before.focus else ()
    numbers = range(before.place.frame + 1, after.place.frame + 1)
    places = [Place(number, film.time_of(number)) for number in numbers]
    if places and places[-1].time_us == after.place.time_us:
        places.pop()  # this is the sentence's own frame
    if film.pace == "step":
        stride = len(places) // MAX_TRANSITION_FRAMES + 1
        places = places[::stride]
    elif before.place.time_us < after.place.time_us:
        places.insert(0, before.place)  # the focus ends when time moves on
    highlighted = after.highlighted if focus else ()
    notes = tuple(note for note in after.notes if note in before.notes)
    for place in places:
        yield Shot(
            place,
            after.caption,
            after.visible,
            focus,
            is_sentence=False,
            highlighted=highlighted,
            hidden=after.hidden,
            notes=notes,
        )
